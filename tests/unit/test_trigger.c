/* SPDX-License-Identifier: BSD-2-Clause */
/* When a node requests a failover, and when it must not: evidence and time in, a verdict out. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "failover/trigger.h"
#include "view_fixture.h"

enum { STEP_MS = 50, NEVER = -1 };

static struct core c;
static struct instance *const in = &c.inst[0];
static struct trigger t;
static struct tracker tracker;
static struct sentinel_ping ping[SVIP_SENTINELS_MAX];
static struct trigger_facts f;
static svip_ms now;

/* The world, a bit for each of three hosts. */
static unsigned heard, answering, unanswered, failing, deaf;
static enum trigger_reach host, vip;
static int master;
static uint64_t epoch;

static void
weigh(void)
{
	struct master_view *view = view_of(&c, ping, now);

	view->node = master;
	tracker_update(&tracker, view);
	trigger_next(&t, view, &f);
}

static void
step(void)
{
	now += STEP_MS;
	in->role_asked = now;
	for (int k = 0; k < 3; k++) {
		struct sentinel_ping *p = &ping[k];

		if ((heard >> k & 1) && k != c.conf.self)
			c.peer[k].heard = c.peer[k].echoed = now;
		if ((heard & ~deaf) >> k & 1)
			c.peer[k].echo_us = (uint64_t)now * 1000;
		p->waiting_ms = unanswered >> k & 1 ? p->waiting_ms + STEP_MS : 0;
		p->reply_ms = p->pong_ms = p->waiting_ms + 500;
		if (answering >> k & 1)
			in->view[k] = (struct view){ .valid = true,
				.asked = now,
				.heard = now,
				.failing = (failing >> k & 1) != 0,
				.epoch = epoch,
				.master = (uint64_t)master + 1,
				.me = master == c.conf.self };
	}
	if (!t.probe) {
		f.host = f.vip = (struct trigger_probe){ 0 };
	} else {
		svip_ms ms = f.host.result == REACH_SILENT ? 100 : 500;

		if (now % ms == 0 && now - ms >= t.suspect)
			trigger_probed(&f.host, host, now - ms);
		if (now % 500 == 0 && now - 500 >= t.suspect)
			trigger_probed(&f.vip, vip, now - 500);
	}
	weigh();
}

/* After how many ms it asks; NEVER: not within `ms`. */
static svip_ms
asks(svip_ms ms)
{
	for (svip_ms began = now; now - began < ms;) {
		step();
		if (t.verdict == TRIGGER_ASK)
			return now - began;
	}
	return NEVER;
}

/* Node 0 is the master and holds; this is node `self`. */
static void
start(int self)
{
	memset(&c, 0, offsetof(struct core, inst[1]));
	c.conf = (struct core_conf){ .terms = { 2000, { 60, 60, 2200 }, 10000 },
		.heartbeat_ms = 500,
		.n_sentinels = 3,
		.n_nodes = 3,
		.self = self };
	f = (struct trigger_facts){ .after_ms = 2000, .expedite_ms = 300 };
	for (int k = 0; k < 3; k++) {
		c.conf.node[k][15] = (uint8_t)(k + 1);
		c.peer[k].heard = c.peer[k].unknown = SVIP_LONG_AGO;
		c.peer[k].heard_config = true;
		in->peer[k] = (struct peer_instance){ .known = k != self,
			.holding = k == 0,
			.state = k == 0 ? CORE_MASTER : CORE_BACKUP };
		ping[k] = (struct sentinel_ping){ .down_after_ms = 30000, .quorum = 2 };
	}
	in->link_up = true;
	in->role_master = self == 0;
	in->kernel = self == 0 ? KERNEL_HELD : KERNEL_CLEAR;
	now = c.started = 100000;
	heard = answering = 7;
	unanswered = failing = deaf = 0;
	host = vip = REACH_CONNECTED;
	master = 0;
	epoch = 5;
	trigger_init(&t);
	tracker = (struct tracker){ 0 };
	assert_int_equal(asks(1000), NEVER);
	assert_int_equal(t.verdict, TRIGGER_IDLE);
}

static void
host_dies(void)
{
	heard = answering = 6;
	unanswered = 7;
	host = vip = REACH_SILENT;
}

static void
redis_crashes(void)
{
	f.redis_down = in->role_other = true;
	in->role_master = false;
	unanswered = 7;
}

static void
a_dead_host_is_replaced_by_one_node_after_the_other(void **state)
{
	svip_ms first;

	start(1);
	host_dies();
	first = asks(10000);
	assert_in_range(first, 2000, 2700);
	assert_int_equal(t.kind, TRIGGER_HOST_DOWN);
	start(2);
	host_dies();
	assert_int_equal(asks(10000), first + TRIGGER_STAGGER_MS);
}

static void
each_part_of_the_evidence_for_a_dead_host_is_needed(void **state)
{
	for (int missing = 0; missing < 5; missing++) {
		start(1);
		host_dies();
		if (missing == 0)
			heard = 7;
		else if (missing == 1)
			host = vip = REACH_CONNECTED;
		else if (missing == 2)
			unanswered = 2;
		else if (missing == 3)
			answering = 2;
		else
			vip = REACH_CONNECTED;
		assert_int_equal(asks(20000), NEVER);
	}
}

static void
vetoes_hold_back_complete_evidence(void **state)
{
	bool *const vetoes[] = { &f.paused, &f.busy, &c.conf.observe, &c.stopping,
		&c.peer[0].observe, &c.conf.hold_on_quorum_loss };

	for (size_t i = 0; i < sizeof(vetoes) / sizeof(vetoes[0]); i++) {
		start(1);
		host_dies();
		*vetoes[i] = true;
		assert_int_equal(asks(10000), NEVER);
		*vetoes[i] = false;
		assert_in_range(asks(10000), 0, 2700);
	}
}

static void
sentinel_goes_first_if_it_is_due(void **state)
{
	start(1);
	ping[1].down_after_ms = ping[2].down_after_ms = 3000;
	host_dies();
	assert_int_equal(asks(TRACKER_OVERDUE_MS), NEVER);
	assert_non_null(strstr(t.veto, "by itself"));
	ping[2].down_after_ms = 60000; /* one alone has no quorum */
	assert_int_not_equal(asks(1000), NEVER);
}

/* Sentinel 1 is due, and Sentinel 2 has not been heard for longer than a lease. */
static void
an_unheard_sentinel_may_complete_the_quorum(void **state)
{
	start(0);
	ping[1].down_after_ms = ping[2].down_after_ms = 2000;
	answering = 3;
	assert_int_equal(asks(3000), NEVER);
	redis_crashes();
	assert_int_equal(asks(TRACKER_OVERDUE_MS - STEP_MS), NEVER);
	assert_non_null(strstr(t.veto, "by itself"));
	assert_int_not_equal(asks(2000), NEVER);

	start(0); /* it counts only beside one that is heard */
	ping[0].quorum = ping[1].quorum = 1;
	ping[2].down_after_ms = 2000;
	answering = 3;
	assert_int_equal(asks(3000), NEVER);
	redis_crashes();
	assert_int_not_equal(asks(1000), NEVER);
}

static void
the_sentinel_of_a_dead_host_completes_no_quorum(void **state)
{
	start(1);
	ping[0].down_after_ms = ping[1].down_after_ms = 3000;
	host_dies();
	assert_in_range(asks(10000), 2000, 2700);
}

static void
a_missing_svipd_counts_only_with_a_silent_vip(void **state)
{
	start(1);
	heard = 6;
	assert_int_equal(asks(20000), NEVER);
	vip = REACH_SILENT;
	f.vip_seen = true;
	assert_int_equal(asks(20000), NEVER);
	f.vip_seen = false;
	f.vip_never_reached = true;
	assert_int_equal(asks(20000), NEVER);
	c.peer[0].leaving = true;
	assert_int_not_equal(asks(1000), NEVER);
	assert_int_equal(t.kind, TRIGGER_SVIPD_DOWN);
}

static void
a_new_master_that_is_not_heard_has_time_for_the_old_lease(void **state)
{
	start(1);
	heard = 3;
	vip = REACH_SILENT;
	in->peer[0].holding = false;
	c.peer[2].heard_config = false;
	master = 2;
	epoch++;
	assert_in_range(asks(20000), 2000 + 2200, 7000);
}

static void
the_others_step_in_late_for_a_node_that_is_heard(void **state)
{
	start(1);
	vip = REACH_SILENT;
	in->peer[0] = (struct peer_instance){ .known = true, .state = CORE_WAITING };
	assert_int_equal(asks(20000), NEVER);
	in->peer[0].state = CORE_FAULT;
	assert_in_range(asks(20000), 5500, 6500);
	assert_int_equal(t.kind, TRIGGER_CANNOT_HOLD);
}

static void
local_faults_have_their_delays(void **state)
{
	start(0);
	redis_crashes();
	assert_in_range(asks(10000), 300, 400);
	assert_int_equal(t.kind, TRIGGER_REDIS_DOWN);
	start(0);
	f.redis_restarted = true;
	assert_int_equal(asks(10000), STEP_MS);
	start(0);
	in->role_master = false;
	in->role_other = f.redis_replica = true;
	assert_in_range(asks(10000), 2000, 2100);
	assert_int_equal(t.kind, TRIGGER_REDIS_REPLICA);
	start(0);
	in->state = CORE_FAULT;
	in->reason = WHY_CONFIG_MISMATCH;
	assert_int_equal(asks(10000), NEVER);
	in->reason = WHY_LINK_DOWN;
	assert_in_range(asks(10000), 2000, 2100);
	start(0);
	f.reported = true;
	assert_in_range(asks(10000), 2000, 2100);
	assert_int_equal(t.kind, TRIGGER_CANNOT_SERVE);
}

static void
views_from_before_a_partition_do_not_count(void **state)
{
	start(0);
	redis_crashes();
	answering = 1;
	assert_int_equal(asks(10000), NEVER);
}

static void
futile_failovers_back_off_ever_longer(void **state)
{
	start(0);
	f.clients_fail = true;
	assert_in_range(asks(10000), 3500, 3600);
	for (int i = 0; i < 3; i++) {
		trigger_requested(&t, &(struct trigger_request){ t.kind, 0, epoch++, now });
		assert_int_equal(asks(10000), NEVER);
		assert_int_equal(t.verdict, TRIGGER_BACK_OFF);
		assert_int_equal(asks(1000000), (TRIGGER_BACK_OFF_MS << i) - 10000);
	}
	trigger_requested(&t, &(struct trigger_request){ t.kind, 0, epoch++, now });
	redis_crashes(); /* a dead master is replaced all the same */
	assert_int_not_equal(asks(1000), NEVER);
}

static void
a_failover_that_helps_is_forgotten(void **state)
{
	struct trigger_request r = { TRIGGER_CANNOT_HOLD, 2, 4, 0 };

	start(0);
	r.at = now;
	assert_true(trigger_heard(&t, &r, 2));
	assert_false(trigger_heard(&t, &r, 2));
	assert_int_equal(asks(3000), NEVER);
	assert_int_equal(t.ineffective, 0);
	r.at = now;
	assert_false(trigger_heard(&t, &r, 2)); /* still being repeated */
}

static void
a_cut_shorter_than_the_delay_is_sat_out(void **state)
{
	/* At each phase of the heartbeats and probes. */
	for (svip_ms phase = 0; phase < 500; phase += STEP_MS) {
		start(1);
		assert_int_equal(asks(phase), NEVER);
		host_dies();
		assert_int_equal(asks(f.after_ms), NEVER);
		unanswered = 0;
		host = vip = REACH_CONNECTED; /* the heartbeats may come last */
		assert_int_equal(asks(500), NEVER);
	}
}

static void
a_node_that_was_cut_off_itself_starts_counting_anew(void **state)
{
	start(1);
	host_dies();
	heard = answering = 2;
	assert_int_equal(asks(5000), NEVER);
	heard = answering = 6;
	assert_int_equal(asks(1000), NEVER);
	assert_int_not_equal(asks(2000), NEVER);
}

static void
an_overdue_sentinel_is_not_waited_for(void **state)
{
	start(1);
	ping[1].down_after_ms = ping[2].down_after_ms = 3000;
	host_dies();
	assert_in_range(asks(30000), TRACKER_OVERDUE_MS + 2000, TRACKER_OVERDUE_MS + 3000);
	assert_true(trigger_overdue(&t, now));
}

static void
a_leader_that_hangs_is_not_waited_for(void **state)
{
	start(1);
	failing = 4;
	(void)asks(TRACKER_OVERDUE_MS - STEP_MS);
	assert_int_equal(tracker_hung(&tracker, now), 0);
	(void)asks(2 * STEP_MS);
	assert_int_equal(tracker_hung(&tracker, now), 4);
	failing = 6; /* another one begins */
	step();
	assert_int_equal(tracker_hung(&tracker, now), 0);
}

static void
a_redis_is_down_until_it_reports_its_role(void **state)
{
	start(0);
	redis_crashes();
	step();
	f.redis_down = false; /* connected, with the refusal as its last word */
	assert_in_range(asks(10000), 250, 350);
	assert_int_equal(t.kind, TRIGGER_REDIS_DOWN);
	in->role_master = true;
	step();
	assert_int_equal(t.verdict, TRIGGER_IDLE);
}

static void
pongs_count_even_if_this_node_has_lost_the_host_earlier(void **state)
{
	start(1);
	host_dies();
	unanswered = 2;
	assert_int_equal(asks(10000), NEVER);
	unanswered = 7;
	assert_int_not_equal(asks(5000), NEVER);
	assert_in_range(now - t.alive, 2000, 4000);
}

static void
a_host_that_is_heard_but_hears_nothing_is_down(void **state)
{
	start(1);
	deaf = 1;
	assert_int_equal(asks(20000), NEVER); /* only the heartbeats are lost */
	start(1);
	host_dies();
	heard = 7;
	deaf = 1;
	assert_in_range(asks(10000), 2000, 3500);
	assert_int_equal(t.kind, TRIGGER_HOST_DOWN);
}

static void
a_full_disk_and_a_failing_script_are_handovers(void **state)
{
	start(0);
	f.misconf_ms = 1999;
	assert_int_equal(asks(5000), NEVER);
	f.misconf_ms = 3000;
	assert_int_equal(asks(5000), STEP_MS);
	assert_true(t.kind == TRIGGER_CANNOT_WRITE && trigger_master_lives(t.kind));
	start(0);
	f.track_fails = true;
	assert_in_range(asks(10000), 2000, 2100);
	assert_true(t.kind == TRIGGER_TRACK_SCRIPT && trigger_master_lives(t.kind));
}

static void
pongs_of_a_loading_redis_are_no_sign_of_life(void **state)
{
	svip_ms crashed;

	start(0);
	redis_crashes();
	crashed = now + STEP_MS;
	unanswered = 0;
	(void)asks(5000);
	for (int i = 0; i < 100; i++)
		step();
	assert_int_equal(t.alive, crashed);
}

static void
a_crash_before_the_first_look_is_not_taken_for_a_boot(void **state)
{
	for (int held = 0; held < 2; held++) {
		start(0);
		trigger_init(&t);
		in->kernel = KERNEL_CLEAR;
		in->state = CORE_BACKUP;
		in->has_held = held;
		f.redis_down = true;
		assert_int_equal(asks(TRIGGER_START_MS / 2) != NEVER, held);
	}
}

static void
a_hung_master_is_replaced_once_sentinel_is_overdue(void **state)
{
	for (int paused = 0; paused < 2; paused++) {
		start(1);
		f.paused = paused;
		vip = REACH_SILENT;
		f.vip_seen = true; /* or else a handover would be tried, in vain */
		unanswered = 7;
		in->peer[0].holding = false;
		assert_int_equal(asks(30000 + TRACKER_OVERDUE_MS - 1000), NEVER);
		assert_int_equal(asks(10000) == NEVER, paused);
	}
	assert_true(t.kind == TRIGGER_MASTER_DOWN && !trigger_master_lives(t.kind));
}

static void
a_sentinel_that_starts_during_the_outage_shows_no_sign_of_life(void **state)
{
	svip_ms alive;

	start(1);
	heard = answering = 6;
	unanswered = 7;
	host = vip = REACH_SILENT;
	assert_int_not_equal(asks(10000), NEVER);
	alive = t.alive;
	now += 500;
	ping[2].waiting_ms = ping[2].pong_ms = ping[2].reply_ms = 300;
	in->view[2].asked = now;
	weigh();
	assert_int_equal(t.alive, alive);
}

static void
a_sentinel_that_restarts_does_not_take_a_sign_of_life_back(void **state)
{
	svip_ms alive;

	start(1);
	heard = answering = 6;
	unanswered = 7;
	host = vip = REACH_SILENT;
	assert_int_not_equal(asks(10000), NEVER);
	ping[2] = (struct sentinel_ping){ .pong_ms = 100 };
	weigh();
	alive = t.alive;
	assert_int_equal(alive, in->view[2].asked - 100);
	now += 500;
	ping[2].waiting_ms = ping[2].pong_ms = ping[2].reply_ms = 300;
	in->view[2].asked = now;
	weigh();
	assert_int_equal(t.alive, alive);
}

/* The check withdraws the attempt to replace the absent master, which therefore fails after it. */
static void
a_withdrawn_attempt_does_not_delay_the_failover_of_a_restarted_master(void **state)
{
	start(1);
	host_dies();
	assert_int_not_equal(asks(5000), NEVER);
	unanswered = 0;
	host = REACH_CONNECTED;
	f.master_checked = true;
	step();
	trigger_failed(&t, true, now);
	step();
	f.master_restarted = true;
	assert_int_not_equal(asks(1000), NEVER);
	assert_int_equal(t.kind, TRIGGER_REDIS_RESTARTED);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_hung_master_is_replaced_once_sentinel_is_overdue),
		cmocka_unit_test(a_sentinel_that_starts_during_the_outage_shows_no_sign_of_life),
		cmocka_unit_test(a_sentinel_that_restarts_does_not_take_a_sign_of_life_back),
		cmocka_unit_test(a_crash_before_the_first_look_is_not_taken_for_a_boot),
		cmocka_unit_test(a_dead_host_is_replaced_by_one_node_after_the_other),
		cmocka_unit_test(each_part_of_the_evidence_for_a_dead_host_is_needed),
		cmocka_unit_test(vetoes_hold_back_complete_evidence),
		cmocka_unit_test(sentinel_goes_first_if_it_is_due),
		cmocka_unit_test(an_unheard_sentinel_may_complete_the_quorum),
		cmocka_unit_test(the_sentinel_of_a_dead_host_completes_no_quorum),
		cmocka_unit_test(a_missing_svipd_counts_only_with_a_silent_vip),
		cmocka_unit_test(a_new_master_that_is_not_heard_has_time_for_the_old_lease),
		cmocka_unit_test(the_others_step_in_late_for_a_node_that_is_heard),
		cmocka_unit_test(local_faults_have_their_delays),
		cmocka_unit_test(views_from_before_a_partition_do_not_count),
		cmocka_unit_test(futile_failovers_back_off_ever_longer),
		cmocka_unit_test(a_failover_that_helps_is_forgotten),
		cmocka_unit_test(a_cut_shorter_than_the_delay_is_sat_out),
		cmocka_unit_test(a_node_that_was_cut_off_itself_starts_counting_anew),
		cmocka_unit_test(an_overdue_sentinel_is_not_waited_for),
		cmocka_unit_test(a_leader_that_hangs_is_not_waited_for),
		cmocka_unit_test(a_redis_is_down_until_it_reports_its_role),
		cmocka_unit_test(pongs_count_even_if_this_node_has_lost_the_host_earlier),
		cmocka_unit_test(a_host_that_is_heard_but_hears_nothing_is_down),
		cmocka_unit_test(a_full_disk_and_a_failing_script_are_handovers),
		cmocka_unit_test(
		    a_withdrawn_attempt_does_not_delay_the_failover_of_a_restarted_master),
		cmocka_unit_test(pongs_of_a_loading_redis_are_no_sign_of_life),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
