/* SPDX-License-Identifier: BSD-2-Clause */
/* Allows, renews and blocks addresses by transactions. Must never renew an expired hold. */
#include "fence_batch.h"

#include <errno.h>

#include "os/clock.h"
#include "wire/fence_cmd.h"

enum {
	TRIES = 3, /* an update is repeated if it takes longer than FENCE_TOKEN_MS */
	LATE = 1,  /* a result of try(): the update was executed, but perhaps too late */
};

static bool
counts(const struct fence_batch *f, enum nft_table t)
{
	return t == NFT_INET || (t == NFT_ARP ? f->arp : f->egress);
}

/* Returns true if updates for this address must go to this table. */
static bool
concerns(const struct fence_batch *f, enum nft_table t, const struct svip_addr *addr)
{
	return nft_has_family(t, addr->family) && counts(f, t);
}

static void
put_alive(struct fence_batch *f, struct nft_batch *b, const struct fence_instance *s, svip_ms left)
{
	for (b->t = NFT_INET; b->t < NFT_TABLES; b->t++) {
		if (!counts(f, b->t))
			continue;
		if (left > 0)
			nft_put_alive(b, s->addr, s->n, left);
		else
			nft_put_not_alive(b, s->addr, s->n);
	}
}

/*
 * Tries an update once: adds a token (a set element with a short timeout), reads the clock, and
 * commits the update. The update removes the token last, so if the token is still valid, all
 * timeouts before it were set in time. Returns 0 or -errno; -EAGAIN is worth a retry. Returns LATE
 * if it succeeded but perhaps too late, so that it must be repeated as a renewal.
 */
static int
try(struct fence_batch *f, struct fence_instance *const *s, const svip_ms *until, int n, bool renew)
{
	struct nft_batch *b = nft_socket_begin(f->talk, f->name);
	svip_ms now;
	int rc;

	nft_put_token(b, ++f->token, FENCE_TOKEN_MS);
	rc = nft_socket_commit(f->talk);
	if (rc != 0)
		return rc == -EEXIST ? -EAGAIN : rc;
	now = clock_ms();
	b = nft_socket_begin(f->talk, f->name);
	for (int k = 0; k < n; k++) {
		svip_ms left = clock_kernel_span(until[k] - now);

		if (left < FENCE_TICK_MS)
			return -ETIME;
		if (renew)
			put_alive(f, b, s[k], 0);
		put_alive(f, b, s[k], left);
	}
	b->t = NFT_INET;
	nft_put_token(b, f->token, 0);
	rc = nft_socket_commit(f->talk);
	for (int k = 0; k < n; k++) /* after an error the state is unknown: the reply may be lost */
		s[k]->ends = rc == 0 ? until[k] : FENCE_UNKNOWN;
	/*
	 * Check the delay here as well. Newer kernels compare the token's timeout with the start of
	 * the transaction (nft_net_tstamp()), and so miss a delay within it.
	 */
	if (rc == 0 && clock_ms() - now > FENCE_TOKEN_MS)
		return LATE;
	/* If the last message failed, the token had expired. The update was late, so retry it. */
	return rc == -ENOENT && f->talk->refused == b->seq - b->first ? -EAGAIN : rc;
}

int
fence_batch_open(
    struct fence_batch *f, struct fence_instance *const *s, const svip_ms *until, int n, bool renew)
{
	int rc = -EAGAIN;

	for (int i = 0; i < TRIES && (rc == -EAGAIN || rc == LATE); i++) {
		renew |= rc == LATE;
		rc = try(f, s, until, n, renew);
	}
	return rc == LATE ? 0 : rc; /* accept LATE: with 1000 addresses every try is that slow */
}

/* Blocks an instance, one set element at a time, because an address may be in only some tables. */
static int
shut(struct fence_batch *f, const struct fence_instance *s)
{
	int worst = 0;

	for (int i = 0; i < s->n * NFT_TABLES; i++) {
		enum nft_table t = (enum nft_table)(i % NFT_TABLES);
		const struct svip_addr *addr = &s->addr[i / NFT_TABLES];
		svip_ms left;
		int rc;

		if (!concerns(f, t, addr) ||
		    (nft_socket_left(f->talk, t, f->name, addr, &left) == 0 && left == -1))
			continue;
		nft_socket_begin(f->talk, f->name)->t = t;
		nft_put_not_alive(&f->talk->batch, addr, 1);
		rc = nft_socket_commit(f->talk);
		if (rc != 0 && rc != -ENOENT)
			worst = rc;
	}
	return worst;
}

/*
 * A failed transaction takes 10 ms or more (synchronize_rcu() in __nf_tables_abort()), and a query
 * does not. So the state is queried before any update is tried.
 */
int
fence_batch_look(struct fence_batch *f, struct fence_instance *s)
{
	svip_ms first = SVIP_NEVER;
	bool any = false;

	for (int i = 0; i < s->n * NFT_TABLES; i++) {
		enum nft_table t = (enum nft_table)(i % NFT_TABLES);
		const struct svip_addr *addr = &s->addr[i / NFT_TABLES];
		svip_ms now = clock_ms(), left;
		int rc;

		if (!concerns(f, t, addr))
			continue;
		rc = nft_socket_left(f->talk, t, f->name, addr, &left);
		if (rc != 0)
			return rc;
		any |= left != -1;
		first = min_ms(first, left != -1 ? now + clock_kernel_most(left) : SVIP_LONG_AGO);
	}
	s->ends = first;
	return first == SVIP_LONG_AGO && any ? shut(f, s) : 0;
}

int
fence_batch_shut(struct fence_batch *f, struct fence_instance *const *s, int n)
{
	struct nft_batch *b;
	int rc, worst = 0, open = 0;

	/*
	 * Query unknown states before starting the transaction, because both use the same buffer.
	 */
	for (int k = 0; k < n; k++) {
		rc = s[k]->ends == FENCE_UNKNOWN ? fence_batch_look(f, s[k]) : 0;
		worst = rc != 0 ? rc : worst;
	}
	b = nft_socket_begin(f->talk, f->name);
	for (int k = 0; k < n; k++) {
		/* Skip an instance whose set elements have expired, or could not be read. */
		if (s[k]->ends <= clock_ms() || s[k]->ends == FENCE_UNKNOWN)
			continue;
		put_alive(f, b, s[k], 0);
		open++;
	}
	rc = open > 0 ? nft_socket_commit(f->talk) : 0;
	for (int k = 0; k < n && open > 0; k++) {
		int one;

		/* This instance's state could not be read, so do not record it as blocked. */
		if (s[k]->ends == FENCE_UNKNOWN)
			continue;
		one = rc == 0 ? 0 : shut(f, s[k]); /* the batch failed: remove each element alone */
		s[k]->ends = one == 0 ? SVIP_LONG_AGO : FENCE_UNKNOWN;
		worst = one != 0 ? one : worst;
	}
	return worst;
}
