/* SPDX-License-Identifier: BSD-2-Clause */
/* Persistence that is changed at run time: reports and decisions follow the same, newest answer. */
#include "scenario.h"

static void
aof_everywhere(void)
{
	for (int h = A; h <= C; h++)
		persist(h, AOF);
}

SWEEP_BY(status_warns_once_the_append_only_file_is_turned_off, A, B, 1)
{
	start(.manual = true, .before = aof_everywhere);
	SAYS(svipctl(at, "status"), "\"restart_risk\":false");
	tell_redis(at, "CONFIG SET appendonly no");
	run(12000);
	SAYS(svipctl(at, "status"), "\"restart_risk\":true");
}

SWEEP_BY(advice_does_not_count_on_a_file_that_was_just_turned_off, 0, 2000, 1000)
{
	start(.before = aof_everywhere);
	svipctl(A, "auto-failover pause");
	run(6000 + at);
	tell_redis(A, "CONFIG SET appendonly no");
	run(600);
	crash_redis(A);
	run(4000);
	SAYS(svipctl_status(A), "Without appendonly, an earlier start can lose data");
}
