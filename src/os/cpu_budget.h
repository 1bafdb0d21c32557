/* SPDX-License-Identifier: BSD-2-Clause */
/* Limits the CPU time spent on untrusted input, and on scans of the host's sockets. */
#ifndef OS_CPU_BUDGET_H
#define OS_CPU_BUDGET_H

#include <svip/types.h>

/* A token bucket for CPU time. All zeros is a full bucket. */
struct cpu_budget {
	uint64_t paid_us; /* when the token bucket will be full again */
};

/*
 * Charges the CPU time used since clock_work_us() was begin_us. Returns for how many ms the caller
 * must pause such work, or 0. The budget is a fifth of a core, with bursts of 50 ms.
 */
svip_ms cpu_budget_spent(struct cpu_budget *, uint64_t begin_us);

/*
 * For a scan whose cost grows with the host's sockets, and that began when clock_work_us() was
 * begin_us. Returns the pause before the next one, with which such scans take a fiftieth of a core.
 */
svip_ms cpu_budget_scan_pause_ms(uint64_t begin_us);

#endif
