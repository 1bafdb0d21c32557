/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Carries what is known about each replica from one readiness check to the next. Must not overstate
 * how far a replica is behind.
 */
#include "roster.h"

#include <stddef.h>
#include <string.h>

#include "readiness_in.h"

size_t
roster_size(const struct roster *all)
{
	return offsetof(struct roster, replica) + (size_t)all->n * sizeof(all->replica[0]);
}

/* Rates a Sentinel's list. The leader of a failover lists the old master's replicas to the end. */
static int
merit(const struct survey_sentinel *s)
{
	int live = 0;

	for (int i = 0; i < s->n_replicas; i++)
		live += !readiness_is_silent(&s->replica[i]);
	return s->monitor.failover_state[0] != '\0' ? -1 : live;
}

/* Returns the Sentinel that reaches the most replicas of this master, or NULL if none answers. */
static const struct survey_sentinel *
best_informed(const struct survey *f)
{
	const struct survey_sentinel *best = NULL;

	for (const struct survey_sentinel *s = f->sentinel; s < f->sentinel + f->n_sentinels; s++) {
		if (!s->listed || s->names == NULL || !svip_host_same(s->names, f->master))
			continue;
		if (best == NULL || merit(s) > merit(best))
			best = s;
	}
	return best;
}

static struct roster_replica
recall(const struct roster *previous, const struct svip_host *host)
{
	for (int i = 0; previous != NULL && i < previous->n; i++) {
		if (svip_host_same(&previous->replica[i].host, host))
			return previous->replica[i];
	}
	return (struct roster_replica){ .host = *host, .link = ROSTER_UNKNOWN, .behind_ms = -1 };
}

static void
add_sample(struct roster *all, const struct survey *f, svip_ms now)
{
	all->replid = f->replid;
	all->n_samples += all->n_samples < ROSTER_SAMPLES;
	memmove(all->sample + 1, all->sample, sizeof(all->sample) - sizeof(all->sample[0]));
	all->sample[0] = (struct roster_sample){ now, f->offset };
}

/* Updates a replica from the master's answer, which is the latest sample. */
static void
measure(const struct roster *all, const struct survey *f, struct roster_replica *r)
{
	const struct survey_replica *seen = facts_connected(f, &r->host);
	uint64_t before = r->offset;

	/* It may have received writes until just now, when the master has ceased to list it. */
	if (r->link == ROSTER_FREE && (seen == NULL || !seen->info.online) && f->offset > r->offset)
		r->offset = f->offset - 1;
	r->link = seen == NULL                  ? ROSTER_UNLINKED
	          : !seen->info.online          ? ROSTER_SYNCING
	          : !readiness_in_sync(f, seen) ? ROSTER_BEHIND
	                                        : ROSTER_FREE;
	if (seen != NULL && seen->info.online && seen->info.offset != 0)
		r->offset = seen->info.offset;
	if (r->offset == 0)
		return;
	/* A replica may stand still for longer than the samples reach back. */
	if (r->offset == before && r->behind_ms > 0) {
		r->behind_ms += all->sample[0].at - all->sample[1].at;
		return;
	}
	r->behind_ms = 0;
	for (int i = 1; i < all->n_samples && all->sample[i].offset > r->offset; i++)
		r->behind_ms = all->sample[0].at - all->sample[i].at;
}

static enum roster_obstacle
find_obstacle(const struct plan_replica *p, enum roster_obstacle link)
{
	if (readiness_is_silent(&p->listed))
		return ROSTER_DOWN;
	if (p->blocked)
		return ROSTER_BLOCKED;
	if (link != ROSTER_FREE && link != ROSTER_UNKNOWN)
		return link;
	if (p->listed.priority == 0)
		return ROSTER_PRIORITY;
	return p->outside ? ROSTER_OUTSIDE : p->unfit != NULL ? ROSTER_UNFIT : link;
}

void
roster_update(
    const struct roster *previous, const struct survey *f, svip_ms now, struct roster *next)
{
	static struct plan_facts facts;
	const struct survey_sentinel *s = best_informed(f);
	bool answers = f->master_error == NULL;

	if (previous != NULL && answers && previous->replid != f->replid)
		previous = NULL;
	memset(next, 0, offsetof(struct roster, replica));
	if (previous != NULL)
		memcpy(next, previous, roster_size(previous));
	if (s == NULL)
		return;
	if (answers)
		add_sample(next, f, now);
	facts_for_plan(f, s, FACTS_IF_DEAD, &facts);
	next->n = facts.n;
	for (int i = 0; i < facts.n; i++) {
		const struct plan_replica *p = &facts.replica[i];
		struct roster_replica *r = &next->replica[i];

		*r = recall(previous, &p->listed.host);
		/* After a restart, it has only what was on its disk. */
		if (r->run_id != p->listed.run_id)
			*r = recall(NULL, &p->listed.host);
		r->run_id = p->listed.run_id;
		if (answers)
			measure(next, f, r);
		r->node = facts_node(f, &r->host);
		r->master = p->listed.master && r->link != ROSTER_FREE;
		r->priority = p->listed.priority;
		r->unfit = p->unfit;
		r->obstacle = find_obstacle(p, r->link);
	}
}

static bool
has_more(const struct roster_replica *a, const struct roster_replica *b)
{
	if ((a->link == ROSTER_FREE) != (b->link == ROSTER_FREE))
		return a->link == ROSTER_FREE;
	return a->link == ROSTER_FREE ? a->priority != 0 && b->priority == 0
	                              : a->offset > b->offset;
}

struct roster_best
roster_best(const struct roster *all)
{
	const struct roster_replica *best = NULL;
	struct roster_best found;

	for (const struct roster_replica *r = all->replica; r < all->replica + all->n; r++) {
		if (r->obstacle != ROSTER_DOWN && (best == NULL || has_more(r, best)))
			best = r;
	}
	if (best == NULL)
		return (struct roster_best){ .copy = all->n + all->n_samples > 0 ? COPY_NONE
			                                                         : COPY_UNKNOWN };
	found = (struct roster_best){ .copy = best->link == ROSTER_FREE      ? COPY_COMPLETE
		                              : best->link == ROSTER_UNKNOWN ? COPY_UNKNOWN
		                                                             : COPY_BEHIND,
		.port = best->host.port,
		.behind_ms = best->behind_ms,
		.excluded = best->priority == 0 };
	if (!svip_host_addr(&best->host, &found.addr))
		found.addr.family = 0;
	return found;
}
