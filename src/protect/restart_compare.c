/* SPDX-License-Identifier: BSD-2-Clause */
/* Compares a restarted master with its replicas. Must distrust it only for a replica that
 * Sentinel could promote. */
#include "cluster/master.h"
#include "cluster/persistence.h"
#include "cluster/survey.h"
#include "os/clock.h"
#include "os/log.h"
#include "priority/max_loss_watch.h"
#include "restart_in.h"
#include "runtime/context.h"

enum {
	/* A replica that has been down for longer was not restarted together with the master. */
	AWAY_MS = 60000,
	/* Hosts that boot together after a power cut start their Redis within this time. */
	HEAD_START_MS = 10000,
	/* A new svipd has heard every node's past_share.h by then. */
	PASTS_HEARD_MS = 1000,
};

/* Returns true if a priority 0 may be a block, which svipd would lift for this failover. */
static bool
may_be_unblocked(int instance, const struct survey *f, const struct svip_host *host)
{
	return max_loss_watch_may_block(instance, facts_node(f, host));
}

/*
 * Returns true if Sentinel could promote this replica; no other is worth keeping clients waiting
 * for. A blocked replica counts too, and so does a link that has been down for too long, because
 * svipd would reset it.
 */
static bool
could_be_promoted(int instance, const struct survey *f, const struct svip_host *host)
{
	for (int k = 0; k < f->n_sentinels; k++) {
		const struct replication_candidate *c = facts_listed(&f->sentinel[k], host);
		struct replication_candidate relinked;

		if (!f->sentinel[k].listed || c == NULL)
			continue;
		relinked = *c;
		relinked.linked = true;
		if (plan_excluded(&relinked) == NULL ||
		    (c->priority == 0 && !c->down && may_be_unblocked(instance, f, host)))
			return true;
	}
	return false;
}

bool
restart_is_cache(const struct restart_check *c)
{
	return persistence_judge(c->instance, !c->remote, c->master) == PERSISTENCE_NONE;
}

bool
restart_is_emptied(const struct restart_check *c)
{
	const struct dataset_restart *r = &restart_status_of(c)->data;

	return !r->was_empty && (r->now.started_empty || r->now.first_aof || restart_is_cache(c));
}

/* Returns true if the replica is loading a dump that will not count as data. */
static bool
loads_leftover(const struct replica *a)
{
	return a != NULL && a->data.loading && a->durability == DURABILITY_NOTHING &&
	       !a->data.syncing;
}

svip_ms
restart_estimate_start(const struct dataset *data)
{
	return clock_ms() - ((svip_ms)data->uptime_s + 1) * 1000;
}

/*
 * Returns true if the replica is loading its own files, and has started at about the same time as
 * the master. So one that crashes while it loads is waited for only once.
 *
 * When Redis restarts on all hosts at once, a master that is empty has nothing to load, and is back
 * first. Such a replica may then have the only copy of the data. Writes are paused for only
 * RESTART_YOUNG_S of the wait, so a failover discards what clients that bypass the VIP write later.
 */
static bool
is_loading(const struct restart_check *c, const struct replica *a)
{
	return a->answered && a->data.loading && !a->data.syncing && !loads_leftover(a) &&
	       restart_estimate_start(&a->data) <= c->since + PLAN_PATIENCE_MS;
}

static void
await_load(struct restart_check *c, const struct replica *a)
{
	if (!restart_status_of(c)->awaits_load)
		log_warning(
		    "%s: %s has restarted without its data: waiting for the replica %s, which is loading and may have more",
		    slot_of(c->instance)->name, restart_describe(c),
		    svip_host_shown(&a->listed.host));
	restart_status_of(c)->awaits_load = true;
	c->hopeful = clock_ms();
}

/* Returns true if a replica that Sentinel has lately heard from has not shown its data yet. */
static bool
may_be_starting(int instance, const struct survey *f, const struct replication_candidate *listed)
{
	const struct replica *a = facts_answer(f, &listed->host);

	if (loads_leftover(a) || listed->pong_ms >= AWAY_MS)
		return false;
	if (listed->priority == 0 && !may_be_unblocked(instance, f, &listed->host))
		return false;
	if (a == NULL || !a->answered || a->data.loading)
		return true;
	/* It is back, but Sentinel has yet to notice that. */
	return !could_be_promoted(instance, f, &listed->host);
}

static bool
a_replica_may_be_starting(int instance, const struct survey *f)
{
	for (const struct survey_sentinel *by = f->sentinel; by < f->sentinel + f->n_sentinels;
	     by++) {
		for (int i = 0; by->listed && i < by->n_replicas; i++) {
			if (may_be_starting(instance, f, &by->replica[i]))
				return true;
		}
	}
	return false;
}

/*
 * Returns true if a replica may still show more data. A busy one always counts. One that is
 * starting counts only if the master has lost its data, or if the Sentinels have just returned and
 * may not have reached it yet.
 */
static bool
a_replica_is_late(const struct restart_check *c, const struct survey *f)
{
	for (const struct replica *a = f->answer; a < f->answer + f->n_answers; a++) {
		if (!a->answered && facts_is_busy(f, a) &&
		    could_be_promoted(c->instance, f, &a->listed.host))
			return true;
	}
	return (restart_is_emptied(c) || c->waited) && a_replica_may_be_starting(c->instance, f);
}

/*
 * Returns true if a majority of the Sentinels has listed the replicas, and no query is pending.
 * After a boot the local Sentinel answers first, and has not reached any replica yet.
 */
static bool
has_all_answers(const struct survey *f)
{
	int listed = 0;

	for (int k = 0; k < f->n_sentinels; k++)
		listed += f->sentinel[k].listed;
	return listed >= f->majority && !f->asking && !f->resolving;
}

bool
restart_is_intact(const struct restart_check *c)
{
	const struct slot *slot = slot_of(c->instance);
	const struct dataset_restart *r = &restart_status_of(c)->data;

	if (restart_is_emptied(c))
		return false;
	if (r->now.aof)
		return !r->other_aof;
	return r->needed.replid != 0 &&
	       dataset_contains(&r->now,
	           &(struct position){ r->needed.replid, timeline_last(&slot->timeline)->end });
}

/*
 * Leaves Redis alone after RESTART_YOUNG_S. Clients that bypass the VIP may then write, so the
 * check must begin anew.
 */
static void
postpone_if_due(struct restart_check *c)
{
	if (clock_ms() - c->hopeful > RESTART_YOUNG_S * 1000) {
		c->loading = false;
		restart_enter(c, RESTART_POSTPONED);
	}
}

/*
 * Returns true if the master was started with data well before this replica, and svipd has no
 * samples from before. That is how an operator restores a backup into a cluster that is stopped.
 */
static bool
was_started_first(const struct restart_check *c, const struct replica *a)
{
	if (restart_status_of(c)->data.needed.replid != 0 || restart_is_emptied(c))
		return false;
	return a->data.uptime_s >= 0 &&
	       restart_estimate_start(&a->data) - c->started > HEAD_START_MS;
}

static enum dataset_verdict
judge_by_replica(const struct restart_check *c, const struct replica *a)
{
	if (!a->answered || a->data.loading)
		return DATASET_NO_LOSS;
	return dataset_judge_restart(&restart_status_of(c)->data, &a->data);
}

/* Returns the best replica that has more data than the master, or NULL. None undoes a restore. */
static const struct replica *
find_replacement(const struct restart_check *c, const struct survey *f)
{
	const struct replica *best = NULL;

	for (const struct replica *a = f->answer; a < f->answer + f->n_answers; a++) {
		if (!could_be_promoted(c->instance, f, &a->listed.host) ||
		    judge_by_replica(c, a) != DATASET_LOST || was_started_first(c, a))
			continue;
		if (best == NULL || replica_compare_data(f->answer, f->n_answers, a, best, 0) > 0)
			best = a;
	}
	return best;
}

/* Returns a replica that is loading, and whose past puts it before `best`, which may be NULL. */
static const struct replica *
find_better_loading(
    const struct restart_check *c, const struct survey *f, const struct replica *best)
{
	for (const struct replica *a = f->answer; a < f->answer + f->n_answers; a++) {
		if (could_be_promoted(c->instance, f, &a->listed.host) && is_loading(c, a) &&
		    (best == NULL || replica_compare_data(f->answer, f->n_answers, a, best, 0) > 0))
			return a;
	}
	return NULL;
}

/*
 * Returns true if a blocked replica may only seem to be the best, because svipd has just started.
 * A failover that changes its target leaves Sentinel with several replicas of priority 1.
 */
static bool
may_lack_pasts(const struct replica *best)
{
	return best->data.priority_0 && clock_ms() - context_get()->core.started < PASTS_HEARD_MS;
}

static const char *
explain_trust(const struct restart_check *c, const struct replica *a, enum dataset_verdict verdict)
{
	if (verdict != DATASET_LOST)
		return "nothing shows whose data is newer";
	if (was_started_first(c, a))
		return "the master was started well before that replica, as in a restore";
	return "Sentinel could not promote that replica";
}

/* Logs that a master which is about to be trusted may overwrite newer data, if that is so. */
static void
warn_of_possible_loss(const struct restart_check *c, const struct survey *f)
{
	for (const struct replica *a = f->answer; a < f->answer + f->n_answers; a++) {
		enum dataset_verdict verdict = judge_by_replica(c, a);

		if (verdict == DATASET_NO_LOSS || !restart_may_be_named(c))
			continue;
		log_warning(
		    "%s: %s has restarted, and may lack writes that the replica %s has: svipd requests no failover, because %s; a replica that resynchronises loses such writes",
		    slot_of(c->instance)->name, restart_describe(c),
		    svip_host_shown(&a->listed.host), explain_trust(c, a, verdict));
		return;
	}
	if (!c->remote && !c->intact && restart_has_lost_majority(c->instance, clock_ms()))
		log_warning(
		    "%s: the local Redis has restarted, and may lack data: svipd could not compare it with its replicas, because no majority of the Sentinels answers; it serves clients again, and a replica that resynchronises loses any newer data",
		    slot_of(c->instance)->name);
}

static void
on_survey(int instance)
{
	bool is_local = restart_of(instance)->step == RESTART_COMPARING;

	restart_compare_with_replicas(
	    is_local ? restart_of(instance) : restart_remote_of(instance));
}

/*
 * Records and returns whether a local master must wait for a majority of the Sentinels.
 *
 * The comparison needs them, because they list the replicas. If they have failed while this Redis
 * was the master, the wait is limited, and the node can then get the VIP back by consent. A node
 * that cannot get consent either, as when its network comes up late after a boot, cannot have the
 * VIP anyway. It waits until a majority answers or consent becomes possible.
 */
static bool
update_deferral(struct restart_check *c)
{
	if (c->remote)
		return false;
	restart_update_wait_for_sentinels(c->instance, clock_ms());
	return restart_status_of(c)->awaits_sentinels || restart_awaits_majority(c->instance);
}

void
restart_compare_with_replicas(struct restart_check *c)
{
	const struct replica *best, *loading;
	const struct survey *f;
	bool was_deferred = c->deferred;

	c->deferred = update_deferral(c);
	/* Answers from before there was a majority cannot tell whose replica has given them. */
	if (was_deferred && !c->deferred)
		survey_end(c->instance, SURVEY_RESTART);
	f = survey_read(c->instance, SURVEY_RESTART, NULL, clock_ms());
	if (f == NULL) { /* the queries have not started yet */
		if (survey_begin(c->instance, SURVEY_RESTART, on_survey))
			c->since = c->hopeful = clock_ms();
		return;
	}
	best = find_replacement(c, f);

	/*
	 * 1. A replica that is loading, and may be the best, renews an emptied master's patience.
	 */
	loading = restart_is_emptied(c) ? find_better_loading(c, f, best) : NULL;
	if (loading != NULL)
		await_load(c, loading);

	/*
	 * 2. No replica can copy an emptied master meanwhile, so there is time to rank them. The
	 * blocks may end by then, if the master turns out to persist nothing.
	 */
	if (best != NULL && restart_is_emptied(c) && may_lack_pasts(best)) {
		restart_status_of(c)->data.has_blocked = true;
		return;
	}

	/* 3. Otherwise one replica with more data replaces the master. */
	if (best != NULL && (loading == NULL || !restart_may_be_named(c))) {
		restart_distrust(c, best);
		return;
	}

	/* 4. Without a majority, the lack of a proof means nothing. */
	if (c->deferred) {
		postpone_if_due(c);
		return;
	}

	/* 5. A late replica gets a few seconds, unless the Sentinels name another master. */
	if (a_replica_is_late(c, f) && clock_ms() - c->hopeful < PLAN_PATIENCE_MS &&
	    restart_may_be_named(c))
		return;

	/* 6. Unanswered queries get COMPARE_MS, on the same condition. */
	if (!has_all_answers(f) && restart_may_be_named(c) && clock_ms() - c->since <= COMPARE_MS)
		return;

	/* 7. If the Sentinels have failed together with Redis, rule 4 will apply in a moment. */
	if (!c->remote && !c->intact && !has_all_answers(f) &&
	    restart_is_majority_unconfirmed(c->instance, clock_ms()))
		return;

	/* 8. Nothing proves a loss that a failover could prevent. */
	warn_of_possible_loss(c, f);
	restart_trust(c);
}
