/* SPDX-License-Identifier: BSD-2-Clause */
/* Puts a plan's verdict into words. Must not judge. */
#include "plan.h"

#include <inttypes.h>

#include "util/text.h"

static const char *
exclusion_text(const struct replica *r)
{
	return r->blocked ? "max-data-loss has blocked it" : plan_excluded(&r->listed) ?: "its priority is 0";
}

static const char *
obstacle_text(const struct plan_facts *f, const struct plan *p, int i)
{
	const struct replica *r = &f->replica[i];

	switch (p->obstacle[i]) {
	case OBSTACLE_NONE:
		if (dataset_reach(&r->data, f->needed.replid) == 0)
			return "has less data than another";
		return text_of("is %" PRIu64 " bytes behind another",
		    dataset_reach(&f->replica[p->target].data, f->needed.replid) -
		        dataset_reach(&r->data, f->needed.replid));
	case OBSTACLE_EXCLUDED:
		return text_of("cannot be promoted: %s", exclusion_text(r));
	case OBSTACLE_UNKNOWN:
	case OBSTACLE_SILENT:
		return "does not answer";
	case OBSTACLE_DISCONNECTED:
		if (r->answered && r->profile != NULL && r->profile->linked &&
		    svip_host_addr(&r->listed.host, &(struct svip_addr){ 0 }))
			return "has a link, but this master does not list it: it follows another Redis, or announces another address or port";
		return svip_host_addr(&r->listed.host, &(struct svip_addr){ 0 })
		           ? "is not connected to this master"
		           : "is not connected to this master under that name: `announce` must name each node's Redis";
	case OBSTACLE_DISK:
		return "cannot write to its disk either";
	case OBSTACLE_DIFFERS:
		return "would not serve like the master";
	case OBSTACLE_OTHER:
		return "is not the one that was named";
	case OBSTACLE_LOADING:
		return "is loading its data";
	case OBSTACLE_SYNCING:
		return "is in a full resync";
	case OBSTACLE_FOREIGN:
		return "has not synchronised with this master";
	case OBSTACLE_EMPTIED:
		return "is empty, as after a full resync that broke off";
	case OBSTACLE_BEHIND:
		return f->restart != NULL
		           ? "has no more data than the restarted master"
		           : text_of("is at least %" PRIu64 " bytes behind the master",
		                 f->needed.offset - r->data.at.offset);
	case OBSTACLE_UNFIT:
		break;
	}
	if (r->outside)
		return "is on a host that is not in `nodes`";
	return text_of("is on a node that could not hold the VIP: %s", r->unfit);
}

static const char *
culprit_text(const struct plan_facts *f, const struct plan *p)
{
	return text_of("Sentinel could choose the replica %s, which %s",
	    text_host(&f->replica[p->culprit].listed.host), obstacle_text(f, p, p->culprit));
}

static const char *
rival_text(const struct plan_facts *f, const struct plan *p)
{
	const struct replica *target = &f->replica[p->target];

	if (p->obstacle[p->culprit] == OBSTACLE_NONE ||
	    (!target->steerable && target->unsteerable == NULL))
		return culprit_text(f, p);
	return text_of("%s; svipd cannot make it prefer %s: %s", culprit_text(f, p),
	    text_host(&target->listed.host),
	    target->steerable ? "another replica may have priority 1, too" : target->unsteerable);
}

/* Says what a failover to the target would discard, compared with the culprit. */
static const char *
stake_text(const struct plan_facts *f, const struct plan *p)
{
	const struct position *most = &f->replica[p->culprit].data.at;
	uint64_t has = dataset_reach(&f->replica[p->target].data, most->replid);

	return has != 0 && has < most->offset
	           ? text_of(
	                 "lacks %" PRIu64 " bytes of its replication stream", most->offset - has)
	           : "may lack any number of them";
}

/* Says why the culprit is not the target, although it has more writes. */
static const char *
passed_over_text(const struct plan_facts *f, const struct plan *p)
{
	const struct replica *best = &f->replica[p->culprit];
	const char *why = p->obstacle[p->culprit] == OBSTACLE_NONE
	                      ? "svipd cannot make Sentinel prefer it"
	                      : text_of("it %s", obstacle_text(f, p, p->culprit));

	if (best->unfit != NULL && !best->outside)
		why = text_of("its node could not hold the VIP: %s", best->unfit);
	return text_of("the replica %s has the most writes, but %s; %s %s",
	    text_host(&best->listed.host), why, text_host(&f->replica[p->target].listed.host),
	    stake_text(f, p));
}

static const char *
copy_text(const struct replica *r)
{
	return text_of("%s %s", text_host(&r->listed.host), dataset_describe(r->data.keys));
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
		                       exclusion_text(&f->replica[0]));
	case PLAN_NONE_ELIGIBLE:
		return text_of("no replica is eligible: %s", culprit_text(f, p));
	case PLAN_STEER:
		if (f->replica[p->target].link_expired)
			return text_of(
			    "Sentinel passes over %s, which has lost its master too long ago",
			    text_host(&f->replica[p->target].listed.host));
		return f->replica[p->target].blocked
		           ? text_of(
		                 "Sentinel still sees the priority 0 that max-data-loss has given %s",
		                 text_host(&f->replica[p->target].listed.host))
		           : culprit_text(f, p);
	case PLAN_WAIT:
		return text_of("the replica %s may have the most writes, and is not ready",
		    text_host(&f->replica[p->culprit].listed.host));
	case PLAN_RIVAL:
		return rival_text(f, p);
	case PLAN_PASSES_OVER:
		return passed_over_text(f, p);
	case PLAN_UNRANKED:
		return text_of("nothing shows which replica has the most writes: %s, and %s",
		    copy_text(&f->replica[p->target]), copy_text(&f->replica[p->culprit]));
	case PLAN_NOT_TARGET:
		return p->culprit == -1
		           ? text_of("Sentinel knows no replica at %s", text_addr(&f->to))
		           : text_of("the replica %s %s",
		                 text_host(&f->replica[p->culprit].listed.host),
		                 obstacle_text(f, p, p->culprit));
	case PLAN_TWICE:
		return text_of(
		    "Sentinel knows the replica %s twice, under different names: it would make it a replica of itself",
		    text_host(&f->replica[p->culprit].listed.host));
	case PLAN_UNLISTED:
		return f->n == REPLICATION_MAX
		           ? text_of("there are more replicas than the %d that svipd can check",
		                 REPLICATION_MAX)
		           : "Sentinel could choose a replica that it does not list (replica-announced no), and that is not connected to this master";
	}
	return "Sentinel can choose only an eligible replica";
}

static bool
is_any_loading(const struct plan_facts *f)
{
	for (int i = 0; i < f->n; i++) {
		if (f->replica[i].data.loading)
			return true;
	}
	return false;
}

static bool
has_priority_0(const struct plan_facts *f)
{
	for (int i = 0; i < f->n; i++) {
		if (!f->replica[i].listed.down && f->replica[i].listed.priority == 0 &&
		    !f->replica[i].blocked)
			return true;
	}
	return false;
}

const char *
plan_next(const struct plan_facts *f, const struct plan *p)
{
	bool unfit = p->culprit != -1 && p->obstacle[p->culprit] == OBSTACLE_UNFIT;

	if (p->verdict == PLAN_PASSES_OVER)
		return "to keep those writes, remove that obstacle and try again; to discard them, name the other replica with «--force --to HOST»";
	if (p->verdict == PLAN_UNRANKED)
		return "find out which of them has run last, or has the application's latest data, and name it with «--force --to HOST»";
	if (p->target == -1 && f->data_first && is_any_loading(f))
		return "try again when the replica has loaded its data; one that was loading from the dead master gives up after repl-timeout, or when you restart it";
	if (p->verdict == PLAN_STEER && f->replica[p->target].link_expired)
		return PLAN_RELINK;
	if ((p->verdict == PLAN_STEER && f->replica[p->target].blocked) ||
	    (p->verdict == PLAN_NO_REPLICA && f->data_first && has_priority_0(f)))
		return "if you accept the loss of what it lacks, run «CONFIG SET replica-priority 100» on the best replica, then try again in 10 s";
	if (p->verdict == PLAN_STEER)
		return "see the log of svipd on the node whose replica did not get priority 1";
	if (p->verdict == PLAN_TWICE)
		return DIFFERENCE_RESET;
	if (p->verdict == PLAN_UNLISTED && f->n == REPLICATION_MAX)
		return "remove replicas that are no longer needed, then follow \"Reset the Sentinels\" in OPERATE.md";
	if (p->verdict == PLAN_UNLISTED)
		return "reconnect that replica, or set replica-priority 0 on it";
	if (p->verdict == PLAN_RIVAL && p->obstacle[p->culprit] == OBSTACLE_OTHER)
		return f->replica[p->target].steerable
		           ? "give every other replica a replica-priority above 1, then try again in 10 s"
		           : "give every other replica a greater replica-priority than the one that you named, then try again in 10 s";
	if (unfit && f->replica[p->culprit].outside)
		return "set replica-priority 0 on that Redis, or add its host to `nodes`";
	if (unfit)
		return p->target == -1
		           ? "run «svipctl status» on that node"
		           : "run «svipctl status» on that node, or set replica-priority 0 on its Redis";
	return "check the replicas with «INFO replication» and SENTINEL REPLICAS, then try again";
}
