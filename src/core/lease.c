/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The fencing arithmetic. A change here must update the argument below and PROOF.md, and
 * needs a test that fails without it.
 *
 *   Sentinel i    ──answers O──────────────(down, or names X)───────────────
 *                   ▲       │                          │
 *   holder O      asked     ▼                          │
 *                   ├──────────── L ───────────┤ + G   │      O's lease counts from its query
 *   taker X                                     d_i ◄──┘ heard
 *                                                ├──── L(1+ρ)/(1−ρ) + G ────┤ X may take
 *
 * O's lease rests on m of the n Sentinels, a majority. X's wait rests on k = n − m + 1. So there is
 * a Sentinel i on which both rest. From its cut-off time d_i on, i confirms nobody but X below X's
 * epoch. O's epoch is below that, so O has asked i before d_i. O counts the lease L from its query,
 * by its own clock. X counts from d_i, and a little longer, as its clock may be the quicker one: ρ
 * is `clock-drift`. The guard G allows for a release that comes late.
 */
#include "lease.h"

#include <assert.h>

int
lease_majority(int n)
{
	return n / 2 + 1;
}

int
lease_blocking(int n)
{
	return n - lease_majority(n) + 1;
}

svip_ms
lease_wait(svip_ms lease_ms, svip_ms guard_ms, int drift_ppm)
{
	assert(drift_ppm >= 0 && drift_ppm < 1000000);
	return drifted_ms(lease_ms, drift_ppm) + guard_ms;
}

bool
lease_confirms(const struct view *v, uint64_t epoch, svip_ms not_before)
{
	return v->valid && v->me && !v->down && v->epoch == epoch && v->asked >= not_before;
}

/* Inserts a value into the n ascending elements of t, which must have room for it. */
static void
insert(svip_ms *t, int n, svip_ms value)
{
	while (n > 0 && t[n - 1] > value) {
		t[n] = t[n - 1];
		n--;
	}
	t[n] = value;
}

svip_ms
lease_end(const struct view *v, int n, uint64_t epoch, svip_ms not_before, svip_ms lease_ms)
{
	svip_ms asked[SVIP_SENTINELS_MAX];
	int count = 0;

	assert(n <= SVIP_SENTINELS_MAX);
	for (int i = 0; i < n; i++) {
		if (lease_confirms(&v[i], epoch, not_before))
			insert(asked, count++, v[i].asked);
	}
	if (count < lease_majority(n))
		return SVIP_LONG_AGO;
	return asked[count - lease_majority(n)] + lease_ms;
}

svip_ms
lease_free_at(const struct evidence *e, int n, uint64_t epoch, svip_ms wait_ms)
{
	svip_ms since[SVIP_SENTINELS_MAX];
	int count = 0;

	assert(n <= SVIP_SENTINELS_MAX);
	for (int i = 0; i < n; i++) {
		if (e[i].since != SVIP_NEVER && e[i].since_epoch == epoch)
			insert(since, count++, e[i].since);
	}
	if (count < lease_blocking(n))
		return SVIP_NEVER;
	return since[lease_blocking(n) - 1] + wait_ms;
}
