/* SPDX-License-Identifier: BSD-2-Clause */
/* Token bucket that limits CPU time. Must not sleep: that is left to the caller. */
#include "cpu_budget.h"

#include "clock.h"

enum {
	PRICE = 5,   /* each µs of CPU time takes this many µs to refill */
	WAKE_US = 3, /* CPU time added to each charge, for the wake-up itself */
	CREDIT_US = PRICE * 50000,
	SCAN_PRICE = 50, /* like PRICE */
};

svip_ms
cpu_budget_spent(struct cpu_budget *r, uint64_t begin_us)
{
	uint64_t now = clock_us();

	if (r->paid_us < now)
		r->paid_us = now;
	r->paid_us += PRICE * (clock_work_us() - begin_us + WAKE_US);
	return r->paid_us > now + CREDIT_US ? (svip_ms)(r->paid_us - now - CREDIT_US) / 1000 + 1
	                                    : 0;
}

svip_ms
cpu_budget_scan_pause_ms(uint64_t begin_us)
{
	return (svip_ms)((clock_work_us() - begin_us) * SCAN_PRICE / 1000);
}
