/* SPDX-License-Identifier: BSD-2-Clause */
/* Keeps situations of the search's exceptions that few seeds draw, because a seed may change its
 * course. If svipd learns to prevent one, remove its story together with its exception. */
#include "search.h"

/*
 * All hosts lose power. A persists nothing, B has a snapshot, and C has an append-only file. With
 * at 1, B has such a file too, and nothing needs an exception.
 */
SWEEP_BY(a_snapshot_is_preferred_to_a_newer_aof_only_with_three_kinds_of_disks, 0, 1, 1)
{
	const struct schedule s = { .one_fault = true,
		USUAL_CLUSTER,
		.disk = { EMPTY, at == 0 ? SNAPSHOT : AOF, AOF },
		.load_ms = 3000,
		.n_events = 1,
		.event = { { .kind = POWER_LOSS, .hosts = BIT(3) - 1, .lasts_ms = 3000 } } };

	CHECK(verdict_init(NULL, false, ONE_FAULT));
	verdict_begin(&s);
	play_schedule(&s);
	verdict_end(&s, "", true);
	CHECK(verdict_failures() == 0 && verdict_exceptions(THREE_DISKS) == (at == 0));
}

static int
count_false_reports(const struct schedule *s, const struct outcome *o, int epoch)
{
	world_record("svipd.B warning: mymaster: the master moved to 10.0.0.12 at epoch %d", epoch);
	verdict_begin(s);
	rule_true_history(s, o);
	verdict_end(s, "", true);
	return verdict_failures();
}

/* A is the master twice. In its first or second term, it accepts a write that nobody hears of. */
SWEEP_BY(a_lost_write_without_a_reply_excuses_only_the_report_of_its_own_takeover, 1, 3, 2)
{
	static const struct schedule s = { .hosts = 3 };
	struct outcome *o;

	CHECK(verdict_init(NULL, false, SEVERAL_FAULTS));
	start(.cold = true);
	o = ledger_open(&s);
	(void)events_play(&s, o, true);
	for (int epoch = 1; epoch <= 3; epoch++) {
		run(12000);
		if (epoch == at)
			world->accepted_by[++world->n_writes] = BIT(A);
		SAYS(svipctl_handover(master(), epoch == 2 ? "to=10.0.0.11" : "to=10.0.0.12"),
		    SUCCESS);
	}
	run(1000);
	ledger_close();
	CHECK(count_false_reports(&s, o, at) == 0);
	CHECK(count_false_reports(&s, o, 4 - at) == 1);
}

/* The peers must wait 18 s longer than by default. Every run may take 15 s more by chance. */
SWEEP_BY(a_raised_auto_failover_after_excuses_only_its_own_wait, 33000, 33001, 1)
{
	static const struct schedule s = { .one_fault = true, .hosts = 3, .after_ms = 20000 };
	static struct outcome with, alone;

	start(.cold = true);
	with.outage_ms = with.unattended_ms = at;
	CHECK(verdict_init(NULL, false, ONE_FAULT));
	verdict_begin(&s);
	rule_no_harm(&s, &with, &alone);
	verdict_end(&s, "", true);
	CHECK(verdict_failures() == (at > 18000 + 15000));
}

/* The master restarts empty, and the Sentinels return about 22 s later. */
static const struct schedule late_sentinels = { USUAL_CLUSTER, .load_ms = 300, .bypass = true,
	.n_events = 2,
	.event = { { .kind = SENTINEL_CRASH, .hosts = BIT(3) - 1, .lasts_ms = 28000 },
	    { .kind = REDIS_CRASH, .hosts = BIT(A), .at = 6000, .lasts_ms = 200 } } };

/* With at 1, no client bypasses the VIP. With at 2, the Sentinels return within 10 s. */
SWEEP_BY(a_client_that_bypasses_the_vip_late_in_the_wait_keeps_a_stale_master, 0, 2, 1)
{
	struct schedule s = late_sentinels;

	s.bypass = at != 1;
	if (at == 2)
		s.event[0].lasts_ms = 12000;
	CHECK(verdict_init("most-data", false, false));
	verdict_begin(&s);
	play_schedule(&s);
	verdict_end(&s, "", true);
	CHECK(verdict_failures() == 0 && verdict_exceptions(WAIT_BYPASSED) == (at == 0));
}

/* Only the first of these restarts is excused. Each of the others lacks one condition. */
SWEEP_BY(a_bypassing_write_excuses_a_stale_master_only_after_10_s_without_sentinels, 0, 4, 1)
{
	static const struct takeover restarts[] = {
		{ .no_majority_ms = 20000, .bypassed_after_ms = 20100 },
		{ .no_majority_ms = 20000 },
		{ .no_majority_ms = 20000, .bypassed_after_ms = 9000 },
		{ .no_majority_ms = 9000, .bypassed_after_ms = 20100 },
		{ .no_majority_ms = 20000, .bypassed_after_ms = 20100, .copied_after_ms = 15000 },
	};
	static struct outcome o;

	start(.cold = true);
	o.takeover[0] = restarts[at];
	o.takeover[0].lost = 1000;
	CHECK(verdict_init(NULL, false, SEVERAL_FAULTS));
	verdict_begin(&late_sentinels);
	rule_restart(&late_sentinels, &o);
	verdict_end(&late_sentinels, "", true);
	CHECK(verdict_failures() == (at != 0) && verdict_exceptions(WAIT_BYPASSED) == (at == 0));
}
