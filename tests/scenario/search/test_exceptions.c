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
		.hosts = 3,
		.disk = { EMPTY, at == 0 ? SNAPSHOT : AOF, AOF },
		.priority = { 100, 100, 100 },
		.load_ms = 3000,
		.backlog_bytes = 1 << 20,
		.backlog_ttl_s = 3600,
		.down_after_ms = 30000,
		.failover_timeout_ms = 180000,
		.lease_ms = 2000,
		.poll_ms = 400,
		.heartbeat_ms = 500,
		.guard_ms = 60,
		.after_ms = 2000,
		.expedite_ms = 300,
		.auto_failover = true,
		.hold_writes = true,
		.handover_on_stop = true,
		.consent = true,
		.n_events = 1,
		.event = { { .kind = POWER_LOSS, .hosts = BIT(3) - 1, .lasts_ms = 3000 } } };

	CHECK(verdict_init(NULL, false, true));
	verdict_begin(&s);
	play_schedule(&s);
	verdict_end(&s, "", true);
	CHECK(verdict_failures() == 0 && verdict_exceptions(THREE_DISKS) == (at == 0));
}
