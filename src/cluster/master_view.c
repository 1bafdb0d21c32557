/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sums up the Sentinels' reports. The master that it finds need not have a majority, so a caller
 * that acts on it must check that.
 */
#include "master_view.h"

/*
 * The master counts as down for a Sentinel whose ping has waited for this long, or for a third of
 * down-after-milliseconds if that is less.
 */
enum { UNANSWERED_MS = 2000 };

/* Sentinel sends INFO every 10 s, so a last reply older than this means that INFO fails. */
enum { INFO_LATE_MS = 11000 };

static void
count_reports(struct master_view *m)
{
	const struct core *c = m->core;
	const struct view *all = m->in->view, *end = all + c->conf.n_sentinels;

	for (const struct view *v = all; v < end; v++) {
		int count = 0, up = 0;

		if (!core_fresh(c, m->in, v, m->now))
			continue;
		for (const struct view *w = all; w < end; w++) {
			if (!core_fresh(c, m->in, w, m->now) || w->epoch != v->epoch ||
			    w->master != v->master)
				continue;
			count++;
			up += !w->down;
		}
		if (count < m->count || (count == m->count && v->epoch <= m->epoch))
			continue;
		m->count = count;
		m->up = up;
		m->sentinel = (int)(v - all);
		m->epoch = v->epoch;
		m->master = &c->master[m->sentinel][m->instance];
		m->id = v->master;
		m->me = v->me;
	}
	m->majority = 2 * m->count > c->conf.n_sentinels;
}

int
master_view_node(const struct settings *set, const struct svip_host *h)
{
	struct svip_addr a;

	return svip_host_addr(h, &a) ? svip_addr_find(&a, set->node, set->n_nodes) : -1;
}

uint64_t
master_view_pack_address(const struct svip_host *given, const struct svip_host *resolved)
{
	return svip_host_id(given) << 32 | (uint32_t)svip_host_id(resolved);
}

bool
master_view_has_told(const struct slot_names *names, int node, const struct svip_host *h)
{
	uint64_t told = names->told[node];

	return told != 0 && ((uint32_t)svip_host_id(h) == told >> 32 ||
	                        (uint32_t)svip_host_id(h) == (uint32_t)told);
}

int
master_view_redis_node(
    const struct settings *set, const struct slot_names *names, const struct svip_host *h)
{
	int node = names->master != 0 && names->master == svip_host_id(h)
	               ? svip_addr_find(&names->node, set->node, set->n_nodes)
	               : master_view_node(set, h);
	uint32_t possible = 0;

	/* 1. It has a node's address in `nodes`, or is a master whose name resolves to that. */
	if (node != -1)
		return node;

	/* 2. A node has told that address. Two may do so by mistake. */
	for (int p = 0; p < set->n_nodes; p++)
		possible |= (uint32_t)master_view_has_told(names, p, h) << p;

	/* 3. Otherwise it is on the one node that could not tell, as when a host is still off. */
	possible = possible ?: names->unheard;
	return __builtin_popcount(possible) == 1 ? __builtin_ctz(possible) : -1;
}

static int
find_node(const struct master_view *m, const struct settings *set, const struct slot_names *names)
{
	int node = m->me ? m->core->conf.self : master_view_redis_node(set, names, m->master);

	/* A node also recognises addresses that it does not tell. It then has or claims the VIP. */
	for (int p = 0; node == -1 && p < m->core->conf.n_nodes; p++) {
		const struct peer_instance *pi = &m->in->peer[p];

		if (pi->known && ((pi->holding && pi->hold_epoch == m->epoch) ||
		                     (pi->claim_id != 0 && pi->claim_epoch == m->epoch)))
			node = p;
	}
	return node;
}

static bool
is_unanswered(const struct view *v, const struct sentinel_ping *p)
{
	return v->down ||
	       (p->waiting_ms > 0 && p->waiting_ms >= min_ms(UNANSWERED_MS, p->down_after_ms / 3));
}

/* Sentinel allows ten times its timeout, plus the time since s_down (sentinelSelectSlave()). */
static svip_ms
link_limit_ms(const struct view *v, const struct sentinel_ping *p, svip_ms now)
{
	svip_ms down_ms = v->down ? p->waiting_ms - p->down_after_ms + now - v->asked : 0;

	return 10 * (svip_ms)p->down_after_ms + max_ms(down_ms, 0);
}

static void
read_pings(struct master_view *m)
{
	int majority = m->core->conf.n_sentinels / 2 + 1, least_quorum = majority;
	int answered = 0, unanswered = 0, lost = 0, errors = 0, no_info = 0, silent = 0;

	for (int k = 0; k < m->core->conf.n_sentinels; k++) {
		const struct view *v = &m->in->view[k];
		const struct sentinel_ping *p = &m->ping[k];
		bool late = v->down || p->pong_ms > SENTINEL_PING_LATE_MS;

		if (!core_fresh(m->core, m->in, v, m->now))
			continue;
		m->failing |= (uint32_t)v->failing << k;
		m->overtaken |= v->epoch > m->epoch;
		if (v->master != m->id)
			continue;
		answered += !v->down && p->waiting_ms == 0;
		unanswered += is_unanswered(v, p);
		lost += late;
		silent += p->reply_ms > SENTINEL_PING_LATE_MS;
		errors += late && p->reply_ms <= SENTINEL_PING_LATE_MS && p->reply_ms < p->pong_ms;
		no_info += p->info_ms == 0 || p->info_ms > INFO_LATE_MS;
		m->alive = max_ms(m->alive, v->asked - p->pong_ms);
		m->left_ms = max_ms(m->left_ms, v->heard - p->pong_ms + p->down_after_ms - m->now);
		if (p->down_after_ms > 0)
			m->link_limit_ms =
			    min_ms(m->link_limit_ms ?: SVIP_NEVER, link_limit_ms(v, p, m->now));
		if (p->quorum > m->quorum)
			m->quorum = p->quorum;
		if (p->quorum > 0 && p->quorum < least_quorum)
			least_quorum = p->quorum;
	}
	m->down = m->majority && unanswered >= least_quorum;
	m->well = m->majority && !m->down && answered >= majority;
	m->silent = silent >= majority;
	m->seen_down = m->count - m->up >= majority;
	m->lost = 2 * lost > m->count;
	m->errors = 2 * errors > m->count;
	m->rejected = m->errors && 2 * no_info > m->count;
}

struct master_view
master_view_read(const struct core *c, const struct settings *set, int instance,
    const struct slot_names *names, const struct sentinel_ping *ping, svip_ms now)
{
	struct master_view m = { .core = c,
		.instance = instance,
		.in = &c->inst[instance],
		.ping = ping,
		.now = now,
		.node = -1,
		.alive = SVIP_LONG_AGO,
		.left_ms = SVIP_LONG_AGO };

	count_reports(&m);
	if (m.count > 0)
		m.node = find_node(&m, set, names);
	read_pings(&m);
	return m;
}
