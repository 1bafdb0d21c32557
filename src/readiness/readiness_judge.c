/* SPDX-License-Identifier: BSD-2-Clause */
/* Gives the verdict of `svipctl wait-ready`: the first obstacle to the loss of this host. Must not
 * do I/O: readiness_watch.c gathers the facts. */
#include "readiness.h"

#include <stdio.h>

#include "readiness_in.h"
#include "util/markup.h"
#include "util/text.h"

static bool
refuse_own_node(const char *why, struct readiness *v)
{
	return readiness_refuse(v, CODE_NODE_UNFIT,
	    text_of("this node could not take the address: %s", why), "«svipctl status»");
}

static bool
refuse_handover(struct readiness *v)
{
	return readiness_refuse(
	    v, CODE_FAILOVER_RUNNING, "a handover is in progress", "wait for it");
}

static bool
check_nodes(const struct survey *f, struct readiness *v)
{
	if (f->handover_runs)
		return refuse_handover(v);
	if (f->holder == NULL)
		return readiness_refuse(
		    v, CODE_NO_HOLDER, "no node reports holding the address", "«svipctl why»");
	if (!f->holds && f->node[f->self].unfit != NULL)
		return refuse_own_node(f->node[f->self].unfit, v);
	if (f->node[f->self].wrong_interface)
		return readiness_refuse(v, CODE_WRONG_INTERFACE,
		    "the VIP is configured on the wrong interface of this node",
		    "«svipctl status»");
	if (!f->holds && f->node[f->self].refuses_clients)
		return readiness_refuse(v, CODE_NODE_UNFIT,
		    "if this node held the VIP, clients would be refused: nothing would listen at that address",
		    "«svipctl status»");
	return true;
}

/*
 * Checks that a majority of the Sentinels would remain, and that they could fail over now. One in
 * TILT counts for the majority, but at least one must not be in TILT.
 */
static bool
check_sentinels(const struct survey *f, struct readiness *v)
{
	const struct survey_sentinel *end = f->sentinel + f->n_sentinels;
	int active = 0;

	for (const struct survey_sentinel *s = f->sentinel; s < end; s++) {
		if (s->failing)
			return readiness_refuse(v, CODE_FAILOVER_RUNNING,
			    text_of("Sentinel %s is running a failover", text_host(s->host)),
			    "wait for it; Sentinel ends it within its failover-timeout");
	}
	if (!readiness_check_majority(f, THIS_HOST, v))
		return false;
	for (const struct survey_sentinel *s = f->sentinel; s < end; s++) {
		if (!s->confirms || s->tilt)
			continue;
		v->pending = !s->answered && f->measuring;
		if (!s->answered)
			return readiness_refuse(v, CODE_SENTINEL_UNREADY,
			    text_of("Sentinel %s has not listed the replicas", text_host(s->host)),
			    "«svipctl sentinels»; its ACL must allow SENTINEL REPLICAS");
		if (s->no_quorum[0] != '\0')
			return readiness_refuse(v, CODE_SENTINEL_UNREADY,
			    text_of("Sentinel %s could not fail over: %s", text_host(s->host),
			        s->no_quorum),
			    "«svipctl sentinels»");
		active++;
	}
	return active > 0 ||
	       readiness_refuse(v, CODE_SENTINEL_UNREADY, "all Sentinels are in TILT mode",
	           "wait: TILT ends 30 s after the last clock step or stall");
}

/* On the node that holds the VIP: checks that a handover through this Sentinel would work. */
static bool
check_successors(const struct survey *f, const struct survey_sentinel *s, struct readiness *v)
{
	return readiness_check_roles(s, v) && readiness_check_plan(f, s, FACTS_LIVE, v);
}

/*
 * On a standby: checks that no block keeps this Sentinel from the local Redis. The operator's
 * priority 0 is no obstacle: it is a setting, and waiting does not change it.
 */
static bool
check_unblocked(const struct survey *f, const struct survey_sentinel *s, struct readiness *v)
{
	const struct replication_candidate *c = facts_listed(s, &f->own);

	if (c == NULL || !readiness_is_blocked(f, c))
		return true;
	return readiness_refuse(v, CODE_SENTINEL_UNREADY,
	    text_of("Sentinel %s does not see yet that the local Redis may be promoted again",
	        text_host(s->host)),
	    "wait: Sentinel reads a replica's priority every 10 s");
}

/* On a standby: checks that this Sentinel knows the local Redis as a working replica. */
static bool
check_known(const struct survey_sentinel *s, const struct svip_host *own, struct readiness *v)
{
	const struct replication_candidate *c = facts_listed(s, own);

	if (c != NULL ? c->down || !c->linked : s->hidden == 0)
		return readiness_refuse(v, CODE_SENTINEL_UNREADY,
		    text_of("Sentinel %s does not see the local Redis, %s, as a working replica",
		        text_host(s->host), text_host(own)),
		    "wait: Sentinel notices a replica within 10 s if it can connect to it");
	return c == NULL || readiness_check_role(s, c, v);
}

/*
 * Checks the failover that the master's death would cause now. Without steering, Sentinel may
 * always choose a node that is in maintenance, and planned work must be able to go on meanwhile.
 */
static bool
check_takeover(const struct survey *f, const struct survey_sentinel *s, struct readiness *v)
{
	struct readiness found = { 0 };

	if (readiness_check_plan(f, s, FACTS_IF_DEAD, &found) ||
	    (found.note && !facts_can_steer_takeover(f)))
		return true;
	*v = found;
	return false;
}

/* Checks that the local Redis has stored the data of its last resynchronisation. */
static bool
check_stored(const struct replica *own, struct readiness *v)
{
	if (!replica_awaits_aof(own))
		return true;
	if (own->aof_fails)
		return readiness_refuse(v, CODE_REPLICA_PERSISTENCE,
		    "the local Redis fails to write a new append-only file, so a restart may load old data",
		    "check its log, its free memory, and the free space of its directory");
	return readiness_refuse(v, CODE_REPLICA_PERSISTENCE,
	    "the local Redis may be writing its first append-only file: until that is complete, a restart would load old data",
	    "wait; to see the progress: «INFO persistence»");
}

/*
 * Checks that the plan has no obstacle for the local Redis. Those of its link and its data have
 * been checked before, with more exact messages. Priority 0 is deliberate.
 */
static bool
check_eligible(const struct survey *f, const struct plan_facts *facts, const struct replica *own,
    struct readiness *v)
{
	enum obstacle obstacle = plan_obstacle(facts, own);

	if (obstacle == OBSTACLE_SILENT)
		return readiness_check_answer(f, &own->listed.host, v);
	if (obstacle != OBSTACLE_DIFFERS && obstacle != OBSTACLE_UNFIT)
		return true;
	if (own->differs > DIFFERENCE_TOLERATED)
		return readiness_refuse_difference(f, own, v);
	return refuse_own_node(own->unfit, v);
}

/* On a standby: checks that the local Redis could take over, and could be restarted. */
static bool
check_own(const struct survey *f, const struct survey_sentinel *s, struct readiness *v)
{
	static struct plan_facts facts;

	facts_for_report(f, s, &facts);
	for (const struct replica *r = facts.replica; r < facts.replica + facts.n; r++) {
		if (svip_host_same(&r->listed.host, &f->own) &&
		    (!check_eligible(f, &facts, r, v) || !check_stored(r, v)))
			return false;
	}
	return true;
}

/* Checks that every running Redis could log in to the next master. */
static bool
check_masterauth(const struct survey *f, const struct survey_sentinel *s, struct readiness *v)
{
	static struct plan_facts facts;

	facts_for_report(f, s, &facts);
	for (const struct replica *r = facts.replica; r < facts.replica + facts.n; r++) {
		struct difference_pair pair = facts_pair(f, r);
		int row = difference_find_stale(&pair);

		if (row != -1 && !readiness_is_silent(&r->listed)) {
			struct difference d = difference_describe(&pair, row);

			return readiness_refuse(v, d.code, d.text, d.next);
		}
	}
	return true;
}

static bool
check_replicas(const struct survey *f, struct readiness *v)
{
	const struct replication_replica *own = facts_connected(f, &f->own);

	if (!readiness_check_master(f, v)) {
		v->pending = f->measuring;
		return false;
	}
	if (f->holds && !readiness_check_pause(f, v))
		return false;
	if (!f->holds && !readiness_check_sync(f, &f->own, "the local Redis", v))
		return false;
	if (f->asking && f->measuring) {
		v->pending = true;
		return readiness_refuse(
		    v, CODE_MEASURING, "waiting for the replicas' answers", "try again");
	}
	for (int i = 0; i < f->n_sentinels; i++) {
		const struct survey_sentinel *s = &f->sentinel[i];

		if (!s->confirms || s->tilt)
			continue;
		if (!f->holds && !readiness_check_replica_reached(f, s, own, v))
			return false;
		if (!(f->holds ? check_successors(f, s, v)
		               : check_known(s, &own->host, v) && check_unblocked(f, s, v) &&
		                     check_own(f, s, v)) ||
		    !check_takeover(f, s, v) || !check_masterauth(f, s, v))
			return false;
	}
	return readiness_check_min_replicas(f, v);
}

/*
 * SENTINEL CKQUORUM finds the Sentinels that cannot reach each other, but not those whose pings a
 * Redis answers in their place.
 */
static bool
check_votes_arrive(const struct survey *f, struct readiness *v)
{
	struct readiness scratch = { 0 };

	if (readiness_check_election(f, &scratch))
		return true;
	for (const struct survey_sentinel *s = f->sentinel; s < f->sentinel + f->n_sentinels; s++) {
		if (!readiness_check_announced(f, s, v))
			return false;
	}
	return true;
}

/* On a standby: checks that a majority of the Sentinels would outlive the master's host. */
static bool
check_sentinels_for_takeover(const struct survey *f, struct readiness *v)
{
	return f->holds || f->bystander || readiness_check_majority(f, MASTERS_HOST, v);
}

/*
 * Neither a handover nor auto-failover needs an election, so any other obstacle to one does not
 * hold up planned work.
 */
static void
mention_election(const struct survey *f, struct readiness *v)
{
	struct readiness election = { 0 };

	if (readiness_check_election(f, &election))
		return;
	text_fit(v->text, sizeof(v->text), text_of("%s; but %s", v->text, election.text));
	if (v->advice[0] == '\0')
		markup_fit(v->advice, sizeof(v->advice), election.advice);
}

static void
describe_ready(const struct survey *f, struct readiness *v)
{
	int n = readiness_count_in_sync(f);

	if (!f->holds) {
		snprintf(v->text, sizeof(v->text), "%s holds the VIP, and the local Redis %s",
		    f->holder, f->bystander ? "belongs to another master" : "is in sync");
		return;
	}
	snprintf(v->text, sizeof(v->text),
	    "this node holds the VIP and can hand over; %d replica%s in sync", n,
	    n == 1 ? " is" : "s are");
	if (!f->handover_on_stop)
		snprintf(v->advice, sizeof(v->advice),
		    "before you stop this host: «svipctl handover --all» (handover-on-stop is off)");
}

/* A handover that only waits is named last, because it may be waiting for any other obstacle. */
void
readiness_judge(const struct survey *f, struct readiness *v)
{
	*v = (struct readiness){ 0 };
	v->ready = check_nodes(f, v) && readiness_check_enabled(f, v) && check_sentinels(f, v) &&
	           readiness_check_hellos(f, v) && check_votes_arrive(f, v) &&
	           check_sentinels_for_takeover(f, v) && (f->bystander || check_replicas(f, v)) &&
	           (!f->handover_waits || refuse_handover(v));
	if (!v->ready)
		return;
	describe_ready(f, v);
	mention_election(f, v);
}
