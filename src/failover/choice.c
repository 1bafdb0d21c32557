/* SPDX-License-Identifier: BSD-2-Clause */
/* Sentinel's rule for whom it promotes (sentinelSelectSlave() in sentinel.c), as far as it can be
 * known from outside. Must not leave out a replica that could be chosen. */
#include "handover.h"

#include <stdarg.h>
#include <stdio.h>

int
choice_best(const struct replication_candidate *told, int n,
    struct replication_candidate best[REPLICATION_MAX])
{
	int found = 0;

	for (int i = 0; i < n && i < REPLICATION_MAX; i++) {
		if (plan_excluded(&told[i]) != NULL ||
		    (found > 0 && told[i].priority > best[0].priority))
			continue;
		if (found > 0 && told[i].priority < best[0].priority)
			found = 0;
		best[found++] = told[i];
	}
	return found;
}

/* The replica as its master sees it; NULL: it doesn't. */
static const struct replication_replica *
seen(const struct handover *h, const struct svip_host *host)
{
	for (int i = 0; i < h->latest.n && i < REPLICATION_MAX; i++) {
		if (svip_host_same(&h->latest.replica[i].host, host))
			return &h->latest.replica[i];
	}
	return NULL;
}

const struct handover_peer *
choice_unfit(const struct handover_facts *f, const struct svip_host *host)
{
	const struct handover_peer *bad = NULL;
	struct svip_addr addr;
	bool numeric = svip_host_addr(host, &addr);

	for (int i = 0; i < f->n_peers; i++) {
		const struct handover_peer *p = &f->peer[i];

		if (numeric && svip_addr_same(&p->addr, &addr))
			return p->unfit != NULL ? p : NULL;
		if (bad == NULL && p->unfit != NULL)
			bad = p;
	}
	return bad;
}

static bool
is_among(const struct replication_candidate *list, int n, const struct svip_host *host)
{
	for (int i = 0; i < n; i++) {
		if (svip_host_same(&list[i].host, host))
			return true;
	}
	return false;
}

/* Replicas that Sentinel doesn't tell of are known from their master alone. Sentinel might choose
 * any of them, at a priority that isn't known, so all become candidates. False: the master doesn't
 * know all of them either. */
static bool
add_hidden(struct handover *h)
{
	int n = 0;

	for (int i = 0; i < h->latest.n && i < REPLICATION_MAX; i++) {
		const struct svip_host *host = &h->latest.replica[i].host;

		if (is_among(h->told, h->n_told, host))
			continue;
		n++;
		if (h->n_candidates < REPLICATION_MAX)
			h->candidate[h->n_candidates++] = (struct replication_candidate){
				.host = *host, .linked = true, .age_ms = -1
			};
	}
	return n >= h->n_hidden;
}

static const struct svip_host *
known_twice(const struct handover *h)
{
	for (int i = 0; i < h->n_told; i++) {
		for (int k = 0; k < i; k++) {
			if (!h->told[i].down && !h->told[k].down &&
			    svip_host_same(&h->told[i].host, &h->told[k].host))
				return &h->told[i].host;
		}
	}
	return NULL;
}

void
choice_refuse(struct handover *h, const char *next, const char *fmt, ...)
{
	va_list ap;

	if (h->refusal[0] != '\0')
		return;
	h->refusal_next = next;
	va_start(ap, fmt);
	vsnprintf(h->refusal, sizeof(h->refusal), fmt, ap);
	va_end(ap);
}

/* Sentinel could choose this replica: refuses the handover if it isn't ready. */
static void
check(struct handover *h, const struct handover_facts *f, const struct svip_host *c)
{
	const struct replication_replica *r = seen(h, c);
	const struct handover_peer *p = choice_unfit(f, c);
	const char *host = svip_host_shown(c);
	struct svip_addr addr;

	if (r == NULL || !r->online)
		choice_refuse(h,
		    "try again when INFO replication here shows that replica as online",
		    "Sentinel could choose the replica %s, which is not connected to this master%s",
		    host,
		    svip_host_addr(c, &addr)
		        ? ""
		        : " under that name: `announce` must name each node's Redis");
	else if (p != NULL)
		choice_refuse(h,
		    "run svipctl status on that node, or set replica-priority 0 on its Redis",
		    "Sentinel could choose the replica %s, and the addresses could not follow: node %s: %s",
		    host, svip_addr_shown(&p->addr), p->unfit);
}

int
choice_online(const struct handover *h)
{
	int n = 0;

	for (int i = 0; i < h->latest.n && i < REPLICATION_MAX; i++)
		n += h->latest.replica[i].online;
	return n;
}

/* The new master gets the other replicas at once, and this Redis only if svipd may demote it. */
static void
check_min_replicas(struct handover *h, const struct handover_facts *f)
{
	int online = choice_online(h), left = online - 1 + f->may_demote;

	if (left < h->min_replicas)
		choice_refuse(h,
		    online < h->min_replicas
		        ? "bring the missing replicas back, or lower min-replicas-to-write"
		        : "permit svipd's Redis user +replicaof, or bring another replica online",
		    "the new master would refuse writes: min-replicas-to-write needs %d, and it would have %d",
		    h->min_replicas, left);
}

/* Even a forced failover needs one replica that has the data, as far as is known, and whose node
 * can acquire the addresses. */
static bool
any_ready(const struct handover *h, const struct handover_facts *f)
{
	for (int i = 0; i < h->n_candidates; i++) {
		const struct svip_host *c = &h->candidate[i].host;
		const struct replication_replica *r = seen(h, c);

		if (choice_unfit(f, c) == NULL && (!h->latest.master || (r != NULL && r->online)))
			return true;
	}
	return false;
}

bool
choice_make(struct handover *h, const struct handover_facts *f)
{
	h->n_candidates = choice_best(h->told, h->n_told, h->candidate);
	if (h->n_told > REPLICATION_MAX)
		choice_refuse(h,
		    "remove replicas that are no longer needed, then SENTINEL RESET on each Sentinel",
		    "there are %d replicas, and svipd can check only %d", h->n_told,
		    REPLICATION_MAX);
	else if (known_twice(h) != NULL)
		choice_refuse(h,
		    "set replica-announce-ip on that replica, then SENTINEL RESET on each Sentinel",
		    "Sentinel knows the replica %s twice, by name and by address: it would make it a replica of itself",
		    svip_host_shown(known_twice(h)));
	else if (h->forced && any_ready(h, f))
		return true;
	else if (h->n_hidden != 0 && !add_hidden(h))
		choice_refuse(h, "reconnect that replica, or set replica-priority 0 on it",
		    "Sentinel could choose a replica that it does not list (replica-announced no), and that is not connected to this master");
	for (int i = 0; i < h->n_candidates && h->refusal[0] == '\0'; i++)
		check(h, f, &h->candidate[i].host);
	if (h->n_candidates > 0)
		check_min_replicas(h, f);
	return h->refusal[0] == '\0';
}

bool
choice_other(const struct handover *h, struct svip_host *which)
{
	struct replication_candidate best[REPLICATION_MAX];
	int n = choice_best(h->told, h->n_told, best);

	for (int i = 0; i < n; i++) {
		*which = best[i].host;
		if (!is_among(h->candidate, h->n_candidates, which))
			return true;
	}
	return false;
}

uint64_t
choice_behind(const struct handover *h, const struct svip_host **which)
{
	uint64_t most = 0, lag, has;

	for (int i = 0; i < h->n_candidates; i++) {
		const struct replication_replica *r = seen(h, &h->candidate[i].host);

		if (r == NULL || !r->online) {
			lag = UINT64_MAX;
		} else {
			has = r->offset > h->own[i] ? r->offset : h->own[i];
			lag = has < h->target ? h->target - has : 0;
		}
		if (lag > most) {
			most = lag;
			*which = &h->candidate[i].host;
		}
	}
	return most;
}
