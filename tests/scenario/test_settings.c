/* SPDX-License-Identifier: BSD-2-Clause */
/* The promises hold at every lease, poll and heartbeat that svipd accepts. */
#include "scenario.h"

static const char *const settings[] = { "lease = 500ms", "lease = 10s", "lease = 30s",
	"lease = 60s\npoll = 20s", "heartbeat = 10s", "lease = 30s\nheartbeat = 10s" };

SWEEP_BY(a_master_that_is_cut_off_is_paused_within_a_second_at_any_setting, 0, 5, 1)
{
	start(.conf = settings[at]);
	isolate(A);
	expect(1250, PAUSE);
	run(27000);
	heal();
	run(20000);
	CHECK(healthy() && master() != A);
	BETWEEN(lost_writes(), 0, 1250 / TICK_MS);
}

SWEEP_BY(a_healthy_master_is_never_paused_at_any_setting, 0, 5, 1)
{
	start(.conf = settings[at]);
	run(15000);
	crash_sentinel(B);
	crash_sentinel(C);
	run(25000);
	hands_off();
}

SWEEP_BY(rare_heartbeats_do_not_delay_a_failover, 0, 1, 1)
{
	start(.conf = "heartbeat = 10s");
	(at == 0 ? power_off : kill_svipd)(A);
	expect(9000, "host.[BC] takes the VIP");
}
