/* SPDX-License-Identifier: BSD-2-Clause */
/* Judges the replicas, and predicts Sentinel's choice. Must not leave out a replica that Sentinel
 * could choose, nor call one eligible without evidence. */
#include "plan.h"

#include <inttypes.h>
#include <limits.h>

#include "util/text.h"

enum {
	PONG_VALID_MS = 5000, /* five ping periods */
	/* The first tick of a failover refreshes every INFO that is older, and the second one
	 * chooses (sentinelSendPeriodicCommands()). */
	REFRESHED_MS = 1000,
};

const char *
plan_excluded(const struct replication_candidate *c)
{
	return c->priority == 0             ? "its priority is 0"
	       : c->down                    ? "it is down"
	       : c->pong_ms > PONG_VALID_MS ? "it does not answer Sentinel"
	       : !c->linked                 ? "it has lost its master"
	                                    : NULL;
}

/* ---- eligibility ---- */

/* salvage: it need only have more than the restarted master. */
static enum plan_flaw
judge(const struct plan_facts *f, const struct plan_replica *r, bool salvage)
{
	const struct dataset *d = &r->data;

	if (plan_excluded(&r->listed) != NULL || r->priority == 0)
		return FLAW_EXCLUDED;
	if (!r->answered)
		return FLAW_SILENT;
	if (d->loading)
		return FLAW_LOADING;
	if (d->syncing)
		return FLAW_SYNCING;
	if (f->restart != NULL && !dataset_restart_lost(f->restart, d))
		return FLAW_BEHIND;
	if (!salvage && !dataset_contains(d, &f->needed))
		return d->at.history == f->needed.history ? FLAW_BEHIND : FLAW_FOREIGN;
	return r->unfit != NULL ? FLAW_UNFIT : FLAW_NONE;
}

/* ---- Sentinel's choice ---- */

/* How Sentinel orders the replicas. */
struct rank {
	int priority; /* the lower, the better */
	uint64_t offset;
};

static bool
precedes(struct rank a, struct rank b)
{
	return a.priority != b.priority ? a.priority < b.priority : a.offset > b.offset;
}

static int
priority_of(const struct plan_replica *r)
{
	return r->priority >= 0 ? r->priority : r->listed.priority;
}

/* Sentinel chooses by what it has listed, or by the next INFO. That one is certain to come in time
 * only if the last one is old. best: the better of the two, else the worse. */
static struct rank
rank_of(const struct plan_facts *f, const struct plan_replica *r, bool best)
{
	struct rank listed = { r->listed.priority, r->listed.offset };
	struct rank next = { priority_of(r), r->data.master ? listed.offset : r->rated_offset };

	if (r->hidden && r->priority < 0)
		return best ? (struct rank){ 1, UINT64_MAX } : (struct rank){ INT_MAX, 0 };
	if (!f->settled || !r->answered)
		listed.offset = next.offset = best ? UINT64_MAX : 0;
	if (listed.priority == 0 || r->hidden)
		listed = best ? next : (struct rank){ INT_MAX, 0 };
	if (next.priority == 0)
		return listed;
	if (r->listed.age_ms > REFRESHED_MS && !best)
		return next;
	return precedes(listed, next) == best ? listed : next;
}

static bool
may_be_chosen(const struct plan_facts *f, const struct plan_replica *r)
{
	struct replication_candidate c = r->listed;

	c.linked |= f->seen_down;
	if (c.priority == 0 && r->priority > 0)
		c.priority = r->priority;
	return plan_excluded(&c) == NULL;
}

/* By the operator's priorities, then by the data. */
static bool
is_better(const struct plan_facts *f, const struct plan_replica *a, const struct plan_replica *b)
{
	if (priority_of(a) != priority_of(b))
		return priority_of(a) < priority_of(b);
	return f->settled && a->data.at.offset > b->data.at.offset;
}

/* An eligible replica with less data than the target would lose writes that can be saved. */
static bool
is_wanted(const struct plan_facts *f, const struct plan *p, int i)
{
	return p->flaw[i] == FLAW_NONE && (!f->settled || f->replica[i].data.at.offset >=
	                                                      f->replica[p->target].data.at.offset);
}

/* Some eligible replica is certain to come before it. */
static bool
is_outranked(const struct plan_facts *f, const struct plan *p, int i)
{
	for (int k = 0; k < f->n; k++) {
		if (k != i && p->flaw[k] == FLAW_NONE &&
		    precedes(rank_of(f, &f->replica[k], false), rank_of(f, &f->replica[i], true)))
			return true;
	}
	return false;
}

static void
make(const struct plan_facts *f, bool salvage, struct plan *p)
{
	*p = (struct plan){ .target = -1, .culprit = -1 };
	for (int i = 0; i < f->n; i++) {
		p->flaw[i] = judge(f, &f->replica[i], salvage);
		if (p->flaw[i] == FLAW_NONE &&
		    (p->target == -1 || is_better(f, &f->replica[i], &f->replica[p->target])))
			p->target = i;
	}
	for (int i = 0; i < f->n; i++) {
		if (!may_be_chosen(f, &f->replica[i]) || is_outranked(f, p, i))
			continue;
		p->choices |= 1u << i;
		if (!is_wanted(f, p, i) &&
		    (p->culprit == -1 || is_better(f, &f->replica[i], &f->replica[p->culprit])))
			p->culprit = i;
	}
	p->verdict = f->unlisted                          ? PLAN_UNLISTED
	             : p->choices == 0                    ? PLAN_NO_REPLICA
	             : !salvage && f->needed.history == 0 ? PLAN_NO_POSITION
	             : p->target == -1                    ? PLAN_NONE_ELIGIBLE
	             : p->culprit != -1                   ? PLAN_RIVAL
	                                                  : PLAN_GO;
}

void
plan_make(const struct plan_facts *f, struct plan *p)
{
	make(f, false, p);
	if (p->verdict != PLAN_GO && f->restart != NULL)
		make(f, true, p);
}

/* ---- for people ---- */

static const char *
flaw_text(const struct plan_facts *f, const struct plan *p, int i)
{
	const struct plan_replica *r = &f->replica[i];

	switch (p->flaw[i]) {
	case FLAW_NONE:
		return text_of("is %" PRIu64 " bytes behind another",
		    f->replica[p->target].data.at.offset - r->data.at.offset);
	case FLAW_EXCLUDED:
		return r->priority == 0 ? "has priority 0" : "has lost its master";
	case FLAW_SILENT:
		return f->settled ? "does not answer" : "is not connected to this master";
	case FLAW_LOADING:
		return "is loading its data";
	case FLAW_SYNCING:
		return "is in a full resync";
	case FLAW_FOREIGN:
		return "has not synchronised with this master";
	case FLAW_BEHIND:
		return f->restart != NULL
		           ? "has no more data than the restarted master"
		           : text_of("is at least %" PRIu64 " bytes behind the master",
		                 f->needed.offset - r->data.at.offset);
	case FLAW_UNFIT:
		break;
	}
	return text_of("is on a node that could not hold the VIP: %s", r->unfit);
}

const char *
plan_text(const struct plan_facts *f, const struct plan *p)
{
	switch (p->verdict) {
	case PLAN_GO:
		break;
	case PLAN_NO_POSITION:
		return "this node does not know the master's last replication offset, so a failover could lose data that the master still has";
	case PLAN_NO_REPLICA:
		return f->n == 0 ? "Sentinel knows of no replica"
		                 : text_of("none of %d replica%s could be chosen: %s: %s", f->n,
		                       f->n == 1 ? "" : "s", text_host(&f->replica[0].listed.host),
		                       plan_excluded(&f->replica[0].listed));
	case PLAN_NONE_ELIGIBLE:
	case PLAN_RIVAL:
		return text_of("%sSentinel could choose the replica %s, which %s",
		    p->verdict == PLAN_RIVAL ? "" : "no replica is eligible: ",
		    text_host(&f->replica[p->culprit].listed.host), flaw_text(f, p, p->culprit));
	case PLAN_UNLISTED:
		return "Sentinel could choose a replica that it does not list (replica-announced no), and that is not connected to this master";
	}
	return "Sentinel can choose only an eligible replica";
}
