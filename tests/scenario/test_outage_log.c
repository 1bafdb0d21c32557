/* SPDX-License-Identifier: BSD-2-Clause */
/* What the journal says about outages. A sweep from 0 to 1 runs with and without auto-failover. */
#include <stdlib.h>
#include <string.h>

#include "scenario.h"

#define BEGINS "warning: mymaster: outage: clients are not served: "
#define ENDS "notice: mymaster: outage: clients are served again after "

/* Checks that so many nodes have logged one outage, and that it has the client's duration. */
static void
check_ends(int nodes, int tolerance_s)
{
	int right = 0, seconds = (longest_outage() + 500) / 1000;

	for (int s = seconds - tolerance_s; s <= seconds + tolerance_s; s++)
		right += count(text(ENDS "about %d s", s));
	CHECK(count(BEGINS) == nodes && count(ENDS) == nodes);
	if (right != nodes)
		world_fail("the outage has lasted %d s", seconds);
}

static void
hang(int ms, int rest_ms)
{
	freeze_redis(A, true);
	run(ms);
	freeze_redis(A, false);
	run(rest_ms);
}

SWEEP_BY(every_node_logs_a_hang_of_redis_with_its_duration, 0, 1, 1)
{
	start(.manual = at);
	for (int i = 0; i < 5; i++) {
		mark();
		hang(15000, 10300);
		BETWEEN(last(BEGINS "Redis on 10.0.0.11 does not answer"), 1000, 5000);
		check_ends(3, 1);
	}
}

STORY(a_restart_of_redis_and_its_load_are_one_outage)
{
	start(.manual = true, .before = aof_on_a);
	crash_redis(A);
	expect(2500, BEGINS "Redis on 10.0.0.11 is not running");
	run(3000);
	start_redis(A, disk_of(A), 5000);
	run(15000);
	check_ends(3, 1);
}

SWEEP_BY(the_survivors_log_the_outage_of_a_dead_host, 0, 1, 1)
{
	start(.manual = at);
	power_off(A);
	expect(3500, BEGINS);
	run(45000);
	check_ends(2, 1);
}

STORY(a_vip_without_a_holder_is_an_outage)
{
	start(.manual = true);
	set_interface(A, false);
	expect(3000, BEGINS "no node holds the VIP");
	run(5000);
	set_interface(A, true);
	run(8000);
	check_ends(3, 1);
}

SWEEP_BY(refused_writes_are_an_outage, 0, 1, 1)
{
	start(.manual = at);
	tell_redis(A, "CONFIG SET min-replicas-to-write 3");
	expect(7000, BEGINS "*NOREPLICAS");
	run(6000);
	tell_redis(A, "CONFIG SET min-replicas-to-write 0");
	run(8000);
	check_ends(3, 3);
}

STORY(a_failing_client_check_is_an_outage)
{
	start(.manual = true, .down_after_ms = 300000);
	filter_redis_port(A, PORT_DROPS);
	expect(30000, "svipd.A " BEGINS "the client check from");
	filter_redis_port(A, PORT_OPEN);
	expect(5000, "svipd.A " ENDS);
}

STORY(a_node_that_was_cut_off_logs_only_the_duration_that_it_knows)
{
	start(.manual = true);
	freeze_redis(A, true);
	run(6000);
	isolate(C);
	freeze_redis(A, false);
	run(30000);
	never("svipd.C " ENDS);
	heal();
	expect(10000, "svipd.C " ENDS "at least ? s");
}

/* ---- the journal, the history and the client ---- */

struct figure {
	int ms;
	bool lower_bound;
};

/* Adds up the outages of all moves but the first, which is the start of svipd. */
static struct figure
add_up_history(int host)
{
	static const char key[] = "\"outage_ms\":";
	const char *json = svipctl(host, "history");
	struct figure sum = { .lower_bound = story_contains(json, "_bound\":\"lower") };

	for (const char *at = json; (at = strstr(at, key)) != NULL;)
		sum.ms += atoi(at += strlen(key));
	return sum;
}

static struct figure
add_up_journal(int host)
{
	struct figure sum = { .lower_bound = count(text("svipd.%c " ENDS "at least", 'A' + host)) };

	for (int s = 1; s < 120; s++)
		sum.ms += 1000 * s * count(text("svipd.%c " ENDS "* %d s", 'A' + host, s));
	return sum;
}

/* After SIGTERM, Redis answers nobody while it saves its data. */
static void
stop_and_save_briefly(void)
{
	freeze_redis(A, true);
	run(1300);
	crash_redis(A);
}

/* Here it answers for a moment before it exits. */
static void
stop_and_save_for_long(void)
{
	stall_disk(A, 6000);
	stop_redis(A);
}

/* Redis then pauses writes for 10 s, but answers svipd. */
static void
stop_and_wait_for_a_replica(void)
{
	world->redis[C].stalled = true;
	run(100);
	stop_redis(A);
}

static void
block_the_holder(void)
{
	world->host[A].vip_blocked = true;
}

static void
block_the_holder_and_hand_over(void)
{
	block_the_holder();
	run(30000);
	SAYS(svipctl_handover(A, "now"), SUCCESS);
}

static void
move_to_a_blocked_host(void)
{
	world->host[B].vip_blocked = true;
	svipctl_handover(A, "now to=10.0.0.12");
	CHECK(holder() == B);
}

static void
move_to_a_blocked_host_and_repair_it(void)
{
	move_to_a_blocked_host();
	run(20000);
	world->host[B].vip_blocked = false;
}

static void
crash_before_a_blocked_host(void)
{
	tell_redis(B, "CONFIG SET replica-priority 1");
	run(11000);
	world->host[B].vip_blocked = true;
	crash_redis(A);
	expect(2000, "host.B takes the VIP");
}

static const struct {
	void (*cause)(void);
	bool manual;
	int unseen_ms; /* how much of the outage svipd may not know of */
} outages[] = {
	{ stop_and_save_briefly, false, 0 },
	{ stop_and_save_briefly, true, 0 },
	{ stop_and_save_for_long, false, 0 },
	/* Each Sentinel's pings get stuck only behind its next hello message. */
	{ stop_and_wait_for_a_replica, false, 3000 },
	{ stop_and_wait_for_a_replica, true, 3000 },
	/* These begin between two probes. */
	{ block_the_holder, false, 5000 },
	{ block_the_holder_and_hand_over, true, 15000 },
	{ move_to_a_blocked_host, false, 0 },
	{ move_to_a_blocked_host_and_repair_it, true, 0 },
	{ crash_before_a_blocked_host, false, 0 },
};

enum { OUTAGES = sizeof(outages) / sizeof(outages[0]), PHASES = 3 };

SWEEP_BY(the_history_and_the_journal_have_all_that_is_known_of_an_outage, 0, OUTAGES *PHASES - 1, 1)
{
	int unseen_ms = outages[at / PHASES].unseen_ms;

	start(.manual = outages[at / PHASES].manual);
	run(at % PHASES * 1700);
	outages[at / PHASES].cause();
	run(60000);
	for (int h = A; h <= C; h++) {
		struct figure history = add_up_history(h), journal = add_up_journal(h);

		BETWEEN(history.ms, longest_outage() - unseen_ms - 1000, longest_outage() + 600);
		CHECK(history.lower_bound == (unseen_ms > 0));
		/* The journal leaves out short outages, such as the pause of a handover. */
		if (journal.ms == 0 && history.ms < 3500)
			continue;
		BETWEEN(journal.ms, history.ms - 2000, history.ms + 2000);
		CHECK(journal.lower_bound || !history.lower_bound);
	}
}

/* While Redis rejects its login, svipd cannot tell whether clients are served. */
SWEEP_BY(an_outage_that_a_password_hides_in_part_is_a_lower_bound, 0, 1, 1)
{
	start(.manual = at, .before = aof_on_a);
	lock_out(B, true);
	lock_out(C, true);
	run(8000);
	crash_redis(A);
	run(2500);
	for (enum user u = BY_SVIPD; u <= BY_CLIENT; u++)
		refuse(A, REDIS_PORT, u, "", "NOAUTH Authentication required.");
	start_redis(A, AOF, 12000);
	run(4000);
	permit(A);
	run(20000);
	CHECK(healthy() && holder() == A && longest_outage() > 14000);
	for (int h = A; h <= C; h++) {
		struct figure history = add_up_history(h);

		/* Without auto-failover the VIP stays, so there is no move. */
		CHECK(at ? history.ms == 0 : history.lower_bound);
		BETWEEN(history.ms, 0, longest_outage());
		BETWEEN(add_up_journal(h).ms, 1, longest_outage());
	}
	never(ENDS "about");
}

STORY(short_outages_that_repeat_are_counted)
{
	int counted = 0;

	start();
	for (int i = 0; i < 15; i++)
		hang(5000, 4000);
	CHECK(count("svipd.A " BEGINS) == 3);
	hang(15000, 60000);
	CHECK(count("svipd.A " BEGINS) == 4 && count("svipd.A " ENDS) == 4);
	for (int n = 1; n < 15; n++)
		counted += n * count(text("svipd.A warning: mymaster: %d more outage", n));
	CHECK(counted == 12);
	run(60000);
	hang(5000, 4000);
	CHECK(count("svipd.A " ENDS) == 5);
}

SWEEP_BY(planned_work_logs_no_outage, 0, 1, 1)
{
	start(.manual = at, .cold = true);
	for (int h = A; h <= C; h++) {
		world->redis[h].min_replicas = 1;
		start_svipd(h);
	}
	run(20000);
	leave_svipd(A);
	run(700);
	start_svipd(A);
	restart_redis(B, 3000);
	run(15000);
	for (int i = 0; i < 4; i++) {
		SAYS(svipctl_handover(holder(), i % 2 ? "now" : ""), SUCCESS);
		run(12000);
	}
	never("outage");
}

SWEEP_BY(faults_that_spare_the_clients_log_no_outage, 0, 1, 1)
{
	start(.manual = at);
	cut_heartbeats(A);
	run(15000);
	heal();
	run(5000);
	isolate(C);
	run(15000);
	heal();
	run(5000);
	refuse(A, REDIS_PORT, BY_SVIPD, "", NOPERM);
	run(15000);
	CHECK(longest_outage() <= TICK_MS + 1);
	never("outage");
}
