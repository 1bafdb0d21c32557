/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Carries what is known about each replica from one readiness check to the next. Must not overstate
 * how far a replica is behind.
 */
#include "member_list.h"

#include <stddef.h>
#include <string.h>

#include "readiness_in.h"

size_t
member_list_size(const struct member_list *all)
{
	return offsetof(struct member_list, replica) + (size_t)all->n * sizeof(all->replica[0]);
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

const struct survey_sentinel *
readiness_best_informed(const struct survey *f)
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

/* A replica that has restarted has only what was on its disk, and so counts as new. */
static struct member_replica
recall(const struct member_list *previous, const struct replication_candidate *c)
{
	for (int i = 0; previous != NULL && i < previous->n; i++) {
		if (svip_host_same(&previous->replica[i].row.listed.host, &c->host) &&
		    previous->replica[i].row.listed.run_id == c->run_id)
			return previous->replica[i];
	}
	return (struct member_replica){ .link = OBSTACLE_UNKNOWN, .behind_ms = -1 };
}

/* Updates a replica from the master's answer, which is the latest sample. */
static void
measure(const struct timeline *offsets, const struct survey *f, struct member_replica *r)
{
	const struct replication_replica *seen = facts_connected(f, &r->row.listed.host);
	svip_ms now = timeline_last(offsets)->at;
	struct timeline_cutoff cutoff = { .missing = SVIP_NEVER };
	uint64_t before = r->offset;

	/* It may have received writes until just now, when the master has ceased to list it. */
	if (r->link == OBSTACLE_NONE && (seen == NULL || !seen->online) && f->offset > r->offset)
		r->offset = f->offset - 1;
	r->link = seen == NULL                  ? OBSTACLE_DISCONNECTED
	          : !seen->online               ? OBSTACLE_SYNCING
	          : !readiness_in_sync(f, seen) ? OBSTACLE_BEHIND
	                                        : OBSTACLE_NONE;
	if (seen != NULL && seen->online && seen->offset != 0)
		r->offset = seen->offset;
	if (r->offset == 0)
		return;
	(void)timeline_locate(offsets, &(struct position){ f->replid, r->offset }, now, &cutoff);
	/* Old samples are thinned out, so keep the exact time for a replica that stands still. */
	if (r->offset != before || r->behind_ms <= 0)
		r->behind_since = min_ms(cutoff.missing, now);
	r->behind_ms = now - r->behind_since;
}

/* Returns true if another entry stands for this Redis: one at a node's address, or the first. */
static bool
is_second_entry(const struct plan_facts *facts, const struct replica *p)
{
	for (const struct replica *q = facts->replica; q < facts->replica + facts->n; q++) {
		if (p->twice && replica_same_redis(&p->listed, &q->listed) && !q->listed.down &&
		    (q->node != p->node ? q->node > p->node : q < p))
			return true;
	}
	return false;
}

static bool
depends_only_on_node(const struct survey *f, const struct plan_facts *facts, struct replica r)
{
	r.unfit = NULL;
	return r.node != -1 && !f->node[r.node].mover_fails &&
	       plan_obstacle(facts, &r) == OBSTACLE_NONE;
}

/*
 * max-data-loss blocks every replica that catches up. So while the master answers, another obstacle
 * says more.
 */
static enum obstacle
find_obstacle(const struct survey *f, const struct plan_facts *facts, struct replica r)
{
	enum obstacle obstacle = plan_obstacle(facts, &r);

	if (!r.blocked || f->master_error != NULL)
		return obstacle;
	r.priority = r.listed.priority = 1;
	return plan_obstacle(facts, &r) != OBSTACLE_NONE ? plan_obstacle(facts, &r) : obstacle;
}

void
member_list_update(const struct member_list *previous, const struct survey *f,
    const struct timeline *offsets, struct member_list *next)
{
	static struct plan_facts facts;
	const struct survey_sentinel *s = readiness_best_informed(f);
	bool answers = f->master_error == NULL;
	struct plan plan;

	if (previous != NULL && answers && previous->replid != f->replid)
		previous = NULL;
	memset(next, 0, offsetof(struct member_list, replica));
	if (previous != NULL)
		memcpy(next, previous, member_list_size(previous));
	if (s == NULL)
		return;
	facts_for_report(f, s, &facts);
	if (answers) {
		next->replid = f->replid;
		next->needed = facts.needed;
	}
	facts.needed = next->needed;
	plan_make(&facts, &plan);
	next->list_refused = plan.verdict == PLAN_TWICE || plan.verdict == PLAN_UNLISTED;
	next->n = 0;
	for (struct replica *p = facts.replica; p < facts.replica + facts.n; p++) {
		struct member_replica *r = &next->replica[next->n];
		const struct replication_replica *seen = facts_connected(f, &p->listed.host);

		if (is_second_entry(&facts, p))
			continue;
		next->n++;
		*r = recall(previous, &p->listed);
		if (!answers) { /* judge by the master's last answer */
			p->disconnected = r->row.disconnected;
			p->data = r->row.data;
		}
		r->row = *p;
		r->row.profile = NULL;
		if (answers)
			measure(offsets, f, r);
		r->row.listed.master &= r->link != OBSTACLE_NONE;
		r->down = readiness_is_silent(&p->listed);
		r->just_down = r->down && p->listed.pong_ms <= READINESS_SILENT_MS;
		r->obstacle = find_obstacle(f, &facts, *p);
		if (r->link == OBSTACLE_UNKNOWN && obstacle_is_lack_of_data(r->obstacle))
			r->obstacle = OBSTACLE_UNKNOWN;
		if (!r->down && r->obstacle == OBSTACLE_SILENT && !replica_has_failed_query(p))
			r->obstacle = OBSTACLE_UNKNOWN;
		if (r->down && facts_cannot_save(f, p))
			r->obstacle = OBSTACLE_DISK;
		r->unreached =
		    r->down && seen != NULL && replication_acknowledges(seen) && !p->disk_error;
		r->node_decides = depends_only_on_node(f, &facts, *p);
	}
}

void
member_list_clear_obstacles(
    struct member_list *all, const struct survey *f, const struct timeline *offsets)
{
	static struct member_list later;

	if (f->master_error != NULL || f->replid != all->replid)
		return;
	member_list_update(all, f, offsets, &later);
	for (const struct member_replica *r = later.replica; r < later.replica + later.n; r++) {
		for (int i = 0; i < all->n && r->obstacle == OBSTACLE_NONE; i++) {
			if (svip_host_same(&all->replica[i].row.listed.host, &r->row.listed.host))
				all->replica[i] = *r;
		}
	}
}

static bool
is_better(const struct member_replica *a, const struct member_replica *b)
{
	if (a->link == OBSTACLE_NONE && b->link == OBSTACLE_NONE)
		return a->row.listed.priority != 0 && b->row.listed.priority == 0;
	/* If neither was measured, as after a restart of svipd, Sentinel has their offsets. */
	if (a->link == OBSTACLE_UNKNOWN && b->link == OBSTACLE_UNKNOWN)
		return a->row.listed.offset > b->row.listed.offset;
	return b->link != OBSTACLE_NONE && (a->link == OBSTACLE_NONE || a->offset > b->offset);
}

struct best_copy
member_list_best(const struct member_list *all)
{
	const struct member_replica *best = NULL;
	struct best_copy found;

	for (const struct member_replica *r = all->replica; r < all->replica + all->n; r++) {
		if (!r->down && (best == NULL || is_better(r, best)))
			best = r;
	}
	if (best == NULL)
		return (struct best_copy){ .copy = all->n > 0 || all->replid != 0 ? COPY_NONE
			                                                          : COPY_UNKNOWN };
	found = (struct best_copy){ .copy = best->link == OBSTACLE_NONE      ? COPY_COMPLETE
		                            : best->link == OBSTACLE_UNKNOWN ? COPY_UNKNOWN
		                                                             : COPY_BEHIND,
		.port = best->row.listed.host.port,
		.behind_ms = best->behind_ms,
		.excluded = best->row.listed.priority == 0 };
	if (!svip_host_addr(&best->row.listed.host, &found.addr))
		found.addr.family = 0;
	return found;
}
