/* SPDX-License-Identifier: BSD-2-Clause */
/* The readiness verdict: each obstacle, on the holder and on another node. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "cluster/master_view.h"
#include "readiness/readiness.h"

static struct survey f;
static struct readiness v;
static struct svip_host host[3];

/* Three healthy hosts. Host 0 holds; this one is `self`. */
static void
healthy(int self)
{
	static const char *const names[] = { "10.0.0.11", "10.0.0.12", "10.0.0.13" };
	static struct settings set = { .n_nodes = 3 };
	static const struct slot_names untold;

	f = (struct survey){ .name = "m",
		.set = &set,
		.names = &untold,
		.subject = "this host",
		.master = &host[0],
		.self = self,
		.replid = 5,
		.n_nodes = 3,
		.tried_ms = -1,
		.holds = self == 0,
		.holder = names[0],
		.majority = 2,
		.n_sentinels = 3,
		.target = 100,
		.offset = 120,
		.n_replicas = 2 };
	for (int i = 0; i < 3; i++)
		assert_true(svip_host_parse(names[i], 6379, &host[i]) &&
		            svip_host_addr(&host[i], &f.node[i].addr) &&
		            svip_host_addr(&host[i], &set.node[i]));
	f.node[0].master = true;
	for (int k = 0; k < 3; k++) {
		f.sentinel[k] = (struct survey_sentinel){ .host = &host[k],
			.local = k == self,
			.with_master = k == 0,
			.node = k,
			.names = &host[0],
			.monitor = { .quorum = 2,
			    .down_after_ms = 5000,
			    .failover_timeout_ms = 60000 },
			.voters = 3,
			.reached = 3,
			.remaining = 2,
			.confirms = true,
			.answered = true,
			.n_replicas = 2 };
		for (int i = 0; i < 2; i++)
			f.sentinel[k].replica[i] = (struct replication_candidate){
				.host = host[i + 1], .priority = 100, .linked = true
			};
	}
	for (int i = 0; i < 2; i++)
		f.replica[i] = (struct replication_replica){
			.lag_s = 2, .host = host[i + 1], .online = true, .offset = 100
		};
	f.own = host[self];
}

static const char *
cause(void)
{
	readiness_judge(&f, &v);
	assert_true(v.ready == (v.cause == CODE_NONE));
	assert_true(v.text[0] != '\0' && (v.ready ? !v.pending : v.advice[0] != '\0'));
	return cause_code_word(v.cause) ?: "ready";
}

/* After this change to a healthy cluster: the causes on the holder and on host 1. */
#define EXPECT(change, on_holder, on_replica)                                                      \
	for (int self = 0; self < 2; self++) {                                                     \
		healthy(self);                                                                     \
		change;                                                                            \
		assert_string_equal(cause(), self == 0 ? on_holder : on_replica);                  \
	}

#define ALL(change) (f.sentinel[0].change, f.sentinel[1].change, f.sentinel[2].change)

/* The master lists it like a replica, but no Sentinel can connect to it. */
static void
add_tool(void)
{
	struct replication_replica *tool = &f.replica[f.n_replicas++];

	*tool = (struct replication_replica){ .online = true, .offset = 110 };
	assert_true(svip_host_parse("10.0.0.99", 10007, &tool->host));
}

static void
nodes_must_be_fit(void **state)
{
	EXPECT((void)0, "ready", "ready");
	EXPECT(f.holder = NULL, "no-holder", "no-holder");
	EXPECT(f.own.port = 0, "ready", "replica-behind");
	EXPECT((f.own.port = 0, f.bystander = self == 1), "ready", "ready");
	EXPECT(f.handover_runs = true, "failover-running", "failover-running");
	EXPECT(f.handover_waits = true, "failover-running", "failover-running");
	EXPECT((f.handover_waits = true, f.holder = NULL), "no-holder", "no-holder");
	EXPECT(f.node[1].unfit = "maintenance is on", "node-unfit", "node-unfit");
	EXPECT(f.node[2].unfit = "it is in fault", "node-unfit", "ready");
	EXPECT(
	    (f.node[2].unfit = "it is in fault", f.automatic = true), "node-unfit", "node-unfit");
	EXPECT((f.node[2].unfit = "it is in fault", f.automatic = true, ALL(replica[0].run_id = 1)),
	    "ready", "ready");
}

static void
a_majority_of_sentinels_must_remain(void **state)
{
	EXPECT(f.sentinel[2].confirms = false, "sentinel-majority", "sentinel-majority");
	EXPECT(f.sentinel[1].confirms = false, "sentinel-majority", "sentinel-majority");
	EXPECT(f.sentinel[2].failing = true, "failover-running", "failover-running");
	EXPECT(f.sentinel[2].answered = false, "sentinel-unready", "sentinel-unready");
	EXPECT(strcpy(f.sentinel[2].no_quorum, "NOQUORUM"), "sentinel-unready", "sentinel-unready");
	EXPECT(f.sentinel[2].tilt = true, "ready", "ready");
	/* Sentinels announce the address of a Redis: all do, or so few that an election works. */
	EXPECT((ALL(remaining = 1), ALL(unreached = &host[2])), "sentinel-votes", "sentinel-votes");
	EXPECT((f.sentinel[2].remaining = 1, f.sentinel[2].unreached = &host[1]), "ready", "ready");
	EXPECT(f.sentinel[0].tilt = f.sentinel[1].tilt = f.sentinel[2].tilt = true,
	    "sentinel-unready", "sentinel-unready");
}

static void
an_info_that_is_too_long_is_not_blamed_on_the_network(void **state)
{
	static const struct profile too_long = { .too_long = true, .error = "a reply exceeds" };
	static struct settings set;
	struct readiness_assessment all;

	for (int of_master = 0; of_master < 2; of_master++) {
		healthy(0);
		f.set = &set;
		f.auth = &set.sentinel_auth;
		f.automatic = true;
		if (of_master) {
			f.master_error = too_long.error;
			f.profile = &too_long;
		} else {
			f.answer[f.n_answers++] = (struct replica){
				.listed.host = host[1], .priority = -1, .profile = &too_long
			};
		}
		for (int k = 0; k < 3; k++)
			f.sentinel[k].listed = true;
		readiness_assess(&f, &all);
		assert_non_null(strstr(all.aspect[READINESS_REPLICAS].text, too_long.error));
		assert_non_null(strstr(
		    all.aspect[READINESS_REPLICAS].advice, of_master ? "10.0.0.11" : "10.0.0.12"));
		assert_non_null(strstr(all.aspect[READINESS_REPLICAS].advice, "which section"));
	}
}

static void
whoever_could_be_promoted_must_be_in_sync(void **state)
{
	EXPECT(f.master_error = "NOAUTH", "master-unknown", "master-unknown");
	EXPECT(f.replica[0].offset = 99, "replica-behind", "replica-behind");
	EXPECT(f.replica[0].online = false, "replica-behind", "replica-behind");
	EXPECT(f.replica[1].offset = 99, "replica-behind", "ready");
	EXPECT(f.n_replicas = 0, "replica-behind", "replica-behind");
	EXPECT(f.min_replicas = 1, "ready", "ready");
	EXPECT(f.min_replicas = 2, "min-replicas", "min-replicas");
	EXPECT((f.min_replicas = 2, add_tool()), "min-replicas", "min-replicas");

	healthy(0);
	f.replica[1].offset = 0;
	f.measuring = true;
	assert_string_equal(cause(), "replica-behind");
	assert_true(v.pending);
	for (int k = 0; k < 3; k++)
		f.sentinel[k].replica[1].priority = 200;
	assert_string_equal(cause(), "ready");
}

static void
sentinel_must_know_the_replicas(void **state)
{
	struct survey_sentinel *s = &f.sentinel[2];

	EXPECT(s->replica[0].down = true, "ready", "sentinel-unready");
	EXPECT(s->replica[0].master = true, "sentinel-unready", "sentinel-unready");
	EXPECT(s->replica[0].priority = s->replica[1].priority = 0, "no-replica", "no-replica");
	EXPECT(s->replica[0].priority = 0, "ready", "ready");
	EXPECT(s->n_replicas = 0, "no-replica", "sentinel-unready");
	EXPECT((s->n_replicas = 0, s->hidden = 2), "ready", "ready");
	EXPECT((s->n_replicas = 1, s->hidden = true, f.replica[1].offset = 0), "replica-behind",
	    "replica-behind");
}

static struct readiness_assessment survey;

/* The first obstacle of the survey; "unknown" if there is none, but something was not measured. */
static const char *
surveyed(unsigned *blocks)
{
	const char *word = "ready";

	readiness_assess(&f, &survey);
	*blocks = 0;
	for (const struct readiness *a = survey.aspect; a < survey.aspect + READINESS_ASPECTS;
	     a++) {
		if (a->pending) {
			word = "unknown";
		} else if (!a->ready) {
			assert_true(a->text[0] != '\0' && a->advice[0] != '\0');
			*blocks = a->prevents;
			return cause_code_word(a->cause);
		}
	}
	return word;
}

#define SURVEY(change, word, what)                                                                 \
	do {                                                                                       \
		unsigned prevents;                                                                 \
		healthy(0);                                                                        \
		change;                                                                            \
		assert_string_equal(surveyed(&prevents), word);                                    \
		assert_int_equal(prevents, what);                                                  \
	} while (0)

static void
a_remaining_sentinel_must_be_able_to_win_an_election(void **state)
{
	const struct svip_host peer = { "10.0.0.12", 26379 };
	struct survey_sentinel *s = &f.sentinel[2];

	SURVEY((void)0, "ready", 0);
	assert_int_equal(survey.in_sync, 2);
	SURVEY(s->monitor.down_after_ms = 9000, "ready", 0);
	assert_int_equal(survey.down_after_ms, 9000);
	SURVEY(ALL(monitor.quorum = 3), "sentinel-quorum", PREVENTS_TAKEOVER);
	SURVEY(s->monitor.quorum = 3, "ready", 0);
	SURVEY((ALL(voters = 4), ALL(unreached = &host[1])), "sentinel-votes", PREVENTS_TAKEOVER);
	SURVEY((ALL(voters = 4), ALL(unreached = &peer)), "sentinel-votes", PREVENTS_TAKEOVER);
	assert_non_null(strstr(survey.aspect[READINESS_SENTINELS].advice, "sentinel-pass"));
	SURVEY(s->reached = 1, "sentinel-unready", PREVENTS_HANDOVER);
	assert_non_null(strstr(survey.aspect[READINESS_SENTINELS].advice, "sentinel-pass"));
	SURVEY((ALL(voters = 1), ALL(reached = 1), ALL(remaining = 1)), "sentinel-votes",
	    PREVENTS_BOTH);
	SURVEY(s->tilt = true, "sentinel-tilt", PREVENTS_TAKEOVER);
	SURVEY(f.sentinel[0].tilt = true, "ready", 0);
	SURVEY(ALL(tilt = true), "sentinel-tilt", PREVENTS_BOTH);
	SURVEY((s->confirms = false, s->names = NULL), "sentinel-majority", PREVENTS_TAKEOVER);
	SURVEY((s->confirms = false, s->names = &host[2]), "sentinel-disagrees", PREVENTS_TAKEOVER);
	SURVEY((f.sentinel[0].confirms = false, f.sentinel[0].sees_down = true),
	    "sentinel-disagrees", 0);
	SURVEY(s->node = 1, "sentinel-placement", 0);
	SURVEY(strcpy(s->monitor.failover_state, "wait_promotion"), "failover-stuck",
	    PREVENTS_HANDOVER);
	SURVEY((s->voted = 1, f.tried_ms = 1000), "failover-delayed", 0);
	assert_int_equal(survey.delay_ms, 119000);
	SURVEY((s->voted = 1, f.tried_ms = 120000), "ready", 0);
	SURVEY(f.tried_ms = 1000, "ready", 0);
	/* The first Sentinel that may try again ends the delay, unless it dies with the master. */
	for (int odd = 0; odd < 3; odd++) {
		SURVEY((s->voted = 2, f.tried_ms = 1000,
		           f.sentinel[odd].monitor.failover_timeout_ms = 10000),
		    "failover-delayed", 0);
		assert_int_equal(survey.delay_ms, odd == 0 ? 119000 : 19000);
	}
}

static void
the_survey_tells_a_lost_reserve_from_a_lost_failover(void **state)
{
	SURVEY(f.replica[1].offset = 99, "replica-behind", PREVENTS_HANDOVER);
	SURVEY(f.n_replicas = 0, "replica-behind", PREVENTS_BOTH);
	SURVEY((f.replica[1].offset = f.stalled = 99, f.replica[1].lag_s = 0), "replica-stalled",
	    PREVENTS_HANDOVER);
	assert_non_null(strstr(survey.aspect[READINESS_REPLICAS].advice, "«ping -M do -s 1472 "));
	assert_non_null(strstr(survey.aspect[READINESS_REPLICAS].advice, "MTU"));
	SURVEY(f.replica[1].offset = f.stalled = 99, "replica-behind", PREVENTS_HANDOVER);
	SURVEY((f.n_replicas = 1, ALL(replica[1].linked = false)), "replica-behind", 0);
	SURVEY((f.n_replicas = 1, ALL(replica[1].down = true)), "ready", 0);
	SURVEY((f.n_replicas = 1, ALL(replica[1].priority = 0)), "ready", 0);
	SURVEY((f.n_replicas = 1, ALL(replica[0].priority = 200)), "replica-behind", PREVENTS_BOTH);
	SURVEY(ALL(n_replicas = 0), "no-replica", PREVENTS_BOTH);
	SURVEY((ALL(n_replicas = 0), ALL(hidden = true)), "ready", 0);
	SURVEY(f.min_replicas = f.good_replicas = 2, "min-replicas", PREVENTS_TAKEOVER);
	SURVEY(f.node[1].unfit = "maintenance is on there", "node-unfit", PREVENTS_BOTH);
	assert_true(survey.aspect[READINESS_REPLICAS].note);
	SURVEY((f.node[1].unfit = "maintenance is on there", ALL(replica[1].run_id = 1)),
	    "node-unfit", PREVENTS_TAKEOVER);
	SURVEY((f.node[1].unfit = "maintenance is on there", ALL(replica[1].run_id = 1),
	           f.automatic = true),
	    "ready", 0);
	SURVEY((f.n_replicas = 1, ALL(replica[0].priority = 200), ALL(replica[0].run_id = 1),
	           f.automatic = true),
	    "replica-behind", 0);
	SURVEY((ALL(n_replicas = 0), ALL(confirms = false)), "no-replica", PREVENTS_BOTH);
	SURVEY((f.missing_command = "CONFIG", f.command_disabled = true), "redis-command",
	    PREVENTS_BOTH);
}

static void
refused_writes_are_found_by_state_or_by_errors(void **state)
{
	SURVEY((f.writes.maxmemory = 1, f.writes.used_memory = 2), "ready", 0);
	SURVEY((f.writes.maxmemory = 1, f.writes.used_memory = 2, f.writes.noeviction = true),
	    "writes-oom", PREVENTS_WRITES);
	SURVEY((f.writes.used_memory = 2, f.writes.noeviction = true), "ready", 0);
	SURVEY(f.refusing[REFUSAL_OOM] = true, "writes-oom", PREVENTS_WRITES);
	SURVEY(f.writes.aof_error = true, "writes-misconf", PREVENTS_WRITES);
	assert_non_null(strstr(survey.aspect[READINESS_WRITES].advice, "A disk was full"));
	SURVEY(f.refusing[REFUSAL_NOREPLICAS] = true, "writes-min-replicas", PREVENTS_WRITES);
	SURVEY(f.refusing[REFUSAL_NOREPLICAS] = f.recovering = true, "ready", 0);
	SURVEY((f.refusing[REFUSAL_NOREPLICAS] = true, f.min_replicas = 1, f.good_replicas = 2),
	    "ready", 0);
	SURVEY(f.min_replicas = 1, "writes-min-replicas", PREVENTS_WRITES);
}

static void
what_was_not_measured_is_no_obstacle(void **state)
{
	SURVEY(f.master_error = "NOPERM", "unknown", 0);
	SURVEY((ALL(answered = false), ALL(n_replicas = 0), ALL(remaining = 0)), "unknown", 0);
	SURVEY((f.measuring = true, f.n_replicas = 0), "unknown", 0);
	SURVEY((f.unresolved = true, f.n_replicas = 0), "unknown", 0);
	SURVEY(ALL(confirms = false), "unknown", 0);
}

static void
a_missing_majority_is_explained_in_order(void **state)
{
	healthy(0);
	f.sentinel[1].confirms = false;
	f.sentinel[1].names = NULL;
	assert_string_equal(cause(), "sentinel-majority");
	assert_string_equal(v.text,
	    "if this host failed, no node could acquire the VIP: that needs 2 of the 3 Sentinels, and only 1 would be left, because Sentinel 10.0.0.12:6379 does not answer");
}

static void
a_stalled_replica_that_sentinel_prefers_blocks_a_takeover(void **state)
{
#define STALLED                                                                                    \
	(f.replica[1].offset = f.stalled = 99, f.replica[1].lag_s = 0,                             \
	    ALL(replica[1].priority = 50), ALL(replica[0].run_id = 1), f.automatic = true)
	SURVEY(STALLED, "replica-stalled", 0);
	SURVEY((STALLED, f.node[1].unsteerable = "CONFIG is renamed"), "replica-stalled",
	    PREVENTS_BOTH);
}

static void
a_tool_that_poses_as_a_replica_does_not_count(void **state)
{
	SURVEY(add_tool(), "ready", 0);
	assert_int_equal(survey.in_sync, 2);
	SURVEY((add_tool(), f.replica[2].offset = f.stalled = 99), "ready", 0);
	/* It may be a Redis with replica-announced no. */
	SURVEY((add_tool(), ALL(unannounced = 1)), "ready", 0);
	assert_int_equal(survey.in_sync, 3);
}

static void
a_failover_that_waits_for_a_dead_host_is_no_alarm(void **state)
{
	struct survey_sentinel *s = &f.sentinel[1];
	const struct readiness *found = &survey.aspect[READINESS_SENTINELS];

#define FINISHING                                                                                  \
	(strcpy(s->monitor.failover_state, "reconf_slaves"), s->monitor.down_after_ms = 30000)
	SURVEY(FINISHING, "failover-stuck", PREVENTS_HANDOVER);
	assert_true(found->settle_ms < 30000);
	SURVEY((FINISHING, s->dead = 1), "failover-stuck", PREVENTS_HANDOVER);
	assert_true(found->settle_ms > 30000);
	assert_non_null(strstr(found->text, "has promoted the new master"));
	SURVEY((FINISHING, s->replica[1].pong_ms = 6000), "failover-stuck", PREVENTS_HANDOVER);
	assert_true(found->settle_ms > 30000);
	SURVEY((FINISHING, f.sentinel[2].confirms = false, f.sentinel[2].names = NULL),
	    "sentinel-majority", PREVENTS_TAKEOVER);
}

static void
what_would_stop_a_handover_is_reported_beforehand(void **state)
{
	struct survey_sentinel *s = &f.sentinel[0];

	EXPECT((f.missing_command = "CONFIG", f.command_disabled = true), "redis-command",
	    "redis-command");
	EXPECT(f.missing_command = "CONFIG", "ready", "ready");
	SURVEY(s->monitor.quorum = 4, "sentinel-unready", PREVENTS_HANDOVER);
	SURVEY(s->voters = 6, "sentinel-unready", PREVENTS_HANDOVER);
	SURVEY(s->replica[1].master = true, "sentinel-unready", PREVENTS_HANDOVER);
	SURVEY((f.min_replicas = f.good_replicas = 2, f.demote_refused = true), "min-replicas",
	    PREVENTS_BOTH);
}

static void
what_the_other_nodes_report_counts(void **state)
{
	SURVEY(f.node[2].config_renamed = true, "redis-command", 0);
	assert_non_null(
	    strstr(survey.aspect[READINESS_COMMANDS].text, "on 10.0.0.13 has no CONFIG"));
	EXPECT(f.node[1].refuses_clients = true, "node-unfit", "node-unfit");
	SURVEY((f.node[0].accepts_clients = f.node[1].refuses_clients = true), "node-unfit",
	    PREVENTS_BOTH);
	/* No node is known to be better, so a handover would go on. */
	SURVEY(f.node[1].refuses_clients = true, "node-unfit", PREVENTS_TAKEOVER);
	SURVEY((f.node[1].refuses_clients = true, ALL(replica[0].priority = 200)), "ready", 0);
}

static void
a_master_that_cannot_pause_cannot_hand_over(void **state)
{
	EXPECT(f.writes.cannot_pause = true, "cannot-pause", "ready");
	EXPECT(f.pause_error = "NOPERM", "cannot-pause", "ready");
	SURVEY(f.writes.cannot_pause = f.hold_writes = true, "cannot-pause", PREVENTS_HANDOVER);
	assert_false(survey.aspect[READINESS_COMMANDS].note);
	SURVEY((f.writes.cannot_pause = true, f.holds = false), "cannot-pause", PREVENTS_HANDOVER);
	assert_true(survey.aspect[READINESS_COMMANDS].note);
	SURVEY(f.pause_error = "NOPERM", "cannot-pause", PREVENTS_HANDOVER);
	SURVEY((f.pause_error = "NOPERM", f.holds = false), "cannot-pause", 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(nodes_must_be_fit),
		cmocka_unit_test(a_majority_of_sentinels_must_remain),
		cmocka_unit_test(an_info_that_is_too_long_is_not_blamed_on_the_network),
		cmocka_unit_test(whoever_could_be_promoted_must_be_in_sync),
		cmocka_unit_test(sentinel_must_know_the_replicas),
		cmocka_unit_test(a_remaining_sentinel_must_be_able_to_win_an_election),
		cmocka_unit_test(the_survey_tells_a_lost_reserve_from_a_lost_failover),
		cmocka_unit_test(refused_writes_are_found_by_state_or_by_errors),
		cmocka_unit_test(what_was_not_measured_is_no_obstacle),
		cmocka_unit_test(a_missing_majority_is_explained_in_order),
		cmocka_unit_test(a_stalled_replica_that_sentinel_prefers_blocks_a_takeover),
		cmocka_unit_test(a_tool_that_poses_as_a_replica_does_not_count),
		cmocka_unit_test(a_failover_that_waits_for_a_dead_host_is_no_alarm),
		cmocka_unit_test(what_would_stop_a_handover_is_reported_beforehand),
		cmocka_unit_test(what_the_other_nodes_report_counts),
		cmocka_unit_test(a_master_that_cannot_pause_cannot_hand_over),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
