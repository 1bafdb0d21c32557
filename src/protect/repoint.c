/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Points the local Redis at the master. REPLICAOF destroys data, so it must never go to a Redis to
 * which Sentinel would not send it, too.
 */
#include "repoint.h"

#include <string.h>

#include "cluster/master.h"
#include "cluster/sample.h"
#include "cluster/survey.h"
#include "os/clock.h"
#include "os/log.h"
#include "priority/max_loss_watch.h"
#include "runtime/context.h"
#include "runtime/host_names.h"
#include "runtime/permit.h"

enum {
	/* The first delay between attempts. It doubles each time. */
	ATTEMPT_MS = 500,
	ATTEMPT_MAX_MS = 16000,
	/*
	 * Sentinel has this long to repoint a replica. Replicas that need a full resynchronisation
	 * take turns of the same length, in which the master comes to show the previous one.
	 */
	TURN_MS = 3000,
};

static bool
may_act(int instance)
{
	return (permit_allows(PERMIT_AUTOMATIC) || master_of(instance)->repoint.repair.demotes) &&
	       !context_get()->slot[instance].may_not_demote;
}

/* ---- whom a replica follows ---- */

static void
note_upstream(int instance)
{
	struct repoint *u = &master_of(instance)->repoint;
	const struct sample *now = sample_of(instance);
	uint64_t run_id = slot_of(instance)->redis.run_id;

	/*
	 * A change is the operator's, unless the Sentinels turn out to name that master. A Redis
	 * that was hanging may also obey the order of an earlier failover, and miss the last one.
	 */
	if (now->upstream != u->follows)
		u->origin = run_id == u->run_id ? ORIGIN_OPERATOR : ORIGIN_UNKNOWN;
	if (now->upstream == u->named || now->upstream == u->former)
		u->origin = ORIGIN_SENTINEL;
	if (now->upstream == u->named)
		u->former = 0;
	u->run_id = run_id;
	u->follows = now->upstream;
}

/* After a boot, only this host's Sentinel may still know which Redis was the master. */
static void
note_masters(struct repoint *u, const struct master_view *m)
{
	for (int k = 0; k < m->core->conf.n_sentinels && u->origin == ORIGIN_UNKNOWN; k++) {
		if (m->in->view[k].valid && m->in->view[k].epoch < m->epoch)
			u->former = m->in->view[k].master;
	}
	if (u->named != 0 && u->named != m->id)
		u->former = u->named;
	u->named = m->id;
}

bool
repoint_is_unsure(int instance)
{
	return context_get()->slot[instance].redis.role == ROLE_REPLICA &&
	       master_of(instance)->repoint.named != 0 &&
	       sample_of(instance)->upstream != master_of(instance)->repoint.named;
}

bool
repoint_is_likely(int instance)
{
	const struct repoint *u = &master_of(instance)->repoint;

	return repoint_is_unsure(instance) && u->origin != ORIGIN_OPERATOR && !u->repair.elsewhere;
}

/*
 * Records whom the Sentinels name, and whom a local replica follows. Returns true if the local
 * Redis should be pointed at the master.
 */
static bool
track_and_assess_upstream(const struct master_view *m, bool replaced)
{
	struct repoint *u = &master_of(m->instance)->repoint;
	const struct sample *local = sample_of(m->instance);

	/* 1. A majority must name another Redis. */
	if (!m->majority)
		return false;
	note_masters(u, m);
	if (m->me)
		return false;

	/* 2. A master is demoted only if protect.c says so. */
	if (replaced)
		return true;
	if (context_get()->slot[m->instance].redis.role != ROLE_REPLICA)
		return false;

	/* 3. A replica must follow another Redis than the master, and not by hand. */
	if (local->asked != 0)
		note_upstream(m->instance);
	return repoint_is_unsure(m->instance) && local->upstream != 0 &&
	       u->origin != ORIGIN_OPERATOR;
}

/*
 * Returns true if some Sentinel lists the host as a replica that is down, or is still a master. A
 * working replica may be seeding the local Redis.
 */
static bool
is_defunct(const struct survey *f, struct svip_host host, bool *resolving)
{
	*resolving |= !host_names_resolve(&host);
	for (const struct survey_sentinel *s = f->sentinel; s < f->sentinel + f->n_sentinels; s++) {
		for (int i = 0; s->listed && s->confirms && i < s->n_replicas; i++) {
			struct svip_host listed = s->replica[i].host;

			*resolving |= !host_names_resolve(&listed);
			if (svip_host_same(&listed, &host) &&
			    (s->replica[i].down || s->replica[i].master))
				return true;
		}
	}
	return false;
}

/* ---- whether it may be pointed at the master now; these functions are pure ---- */

/* Returns true if svipd should look whether the local replica can be repointed. */
static bool
is_repointing_due(const struct repair *r, const struct slot *slot, const struct master_view *m,
    const struct dataset *own, bool permitted)
{
	/* 1. Sentinel goes first. */
	if (m->now - r->since < TURN_MS)
		return false;

	/* 2. Leave a replica alone that follows a Redis on purpose, or is still loading. */
	if (r->elsewhere || own->loading)
		return false;

	/* 3. If svipd may not act, it looks only until `status` can tell the operator. */
	if (!permitted && slot->stranded_since != 0)
		return false;

	/* 4. A failover may be about to change the master again. */
	return tracker_stage(&slot->tracker, m, r->epoch, 0) == FAILOVER_NONE;
}

/* Returns true if the survey shows enough for the last step, which is to ask the local Redis. */
static bool
is_survey_sufficient(const struct repair *r, const struct replication_info *master,
    const struct survey *f, svip_ms now)
{
	/* 1. The master must answer as one, and have loaded its data. */
	if (master == NULL || !master->master || master->loading)
		return false;

	/*
	 * 2. Sentinel must list the local Redis as a live replica. Sentinel itself repoints only a
	 * Redis that it lists so, and an operator may have hidden the local one on purpose, for
	 * example to rescue writes from its append-only file.
	 */
	if (f->own.port == 0)
		return false;

	/* 3. A demotion does not wait for its turn, so it needs no answer of the other replicas. */
	if (r->demotes)
		return true;
	return !f->asking || now - r->began >= ATTEMPT_MS / 2;
}

/* Returns true if the INFOs show a master and another server, and both have loaded their data. */
static bool
may_follow(const struct replication_info *other, const struct replication_info *master)
{
	if (master == NULL || !master->master || master->loading || other->loading)
		return false;
	/* The run ids are equal if the "master" is the same Redis under another address. */
	return strcmp(other->run_id, master->run_id) != 0;
}

bool
repoint_may_demote(const struct replication_info *former, const struct replication_info *master)
{
	/* Do not demote a Redis that has just been promoted in that master's place. */
	return may_follow(former, master) && former->master &&
	       strcmp(former->previous_id, master->id) != 0;
}

/* Returns true if the master may have lost in a restart what the replica still has. */
static bool
may_have_lost(const struct dataset *master, bool has_backlog, const struct dataset *replica)
{
	/* 1. An empty replica has nothing to lose. */
	if (replica->keys == 0)
		return false;

	/* 2. The master was promoted, or has loaded an offset or an append-only file with data. */
	if (master->fork.offset != 0 || (master->aof && !master->new_aof))
		return false;

	/* 3. It knows the replica's replication id. */
	if (dataset_reach(master, replica->at.replid) != 0)
		return false;

	/*
	 * 4. A master that frees its backlog also forgets its previous replication id, but it keeps
	 * its offset (replicationCron()). With a backlog, that offset proves nothing, because it
	 * advances from 0 after a restart.
	 */
	return has_backlog || replica->at.offset == 0 || master->at.offset < replica->at.offset;
}

/* What REPLICAOF would do to the local replica. */
enum resync {
	RESYNC_PARTIAL,
	RESYNC_FULL,
	RESYNC_MAY_LOSE_DATA, /* a full one, from a master that may have less data */
};

static enum resync
predict_resync(const struct replication_info *master, const struct dataset *own)
{
	struct dataset its;

	dataset_read(&its, master);
	if (dataset_contains(&its, &own->at) && own->at.offset + 1 >= master->backlog_from)
		return RESYNC_PARTIAL;
	if (may_have_lost(&its, master->backlog_from != 0, own))
		return RESYNC_MAY_LOSE_DATA;
	return RESYNC_FULL;
}

/*
 * Records since when no other replica is in a full resynchronisation, and returns true once it is
 * the local replica's turn. That keeps the purpose of parallel-syncs: a replica serves no reads
 * during a full resynchronisation.
 */
static bool
try_take_turn(struct repair *r, const struct survey *f, svip_ms now)
{
	bool syncing = false;
	int before = 0;

	for (int i = 0; i < f->n_replicas; i++)
		syncing |= !f->replica[i].online;
	for (const struct replica *a = f->answer; a < f->answer + f->n_answers; a++) {
		if (!a->answered || svip_host_same(&a->listed.host, &f->own) || a->data.master)
			continue;
		syncing |= a->data.syncing;
		before +=
		    a->data.at.replid != f->replid && svip_host_order(&a->listed.host, &f->own) < 0;
	}
	r->attempt_ms = ATTEMPT_MS;
	if (syncing) {
		r->slot_free = 0;
		return false;
	}
	if (r->slot_free == 0)
		r->slot_free = now;
	return now - r->slot_free >= (svip_ms)before * TURN_MS;
}

/* ---- sending REPLICAOF ---- */

static void
demote_if_safe(
    int instance, const struct replication_info *local, const struct replication_info *master)
{
	const struct context *d = context_get();
	const struct svip_host *host = survey_master_host(instance);

	if (!repoint_may_demote(local, master) || !may_act(instance))
		return;
	log_notice("%s: the local Redis has been replaced by %s: demoting it at offset %llu",
	    d->slot[instance].name, text_host(host), (unsigned long long)local->offset);
	(void)redis_server_demote(d->redis, instance, host);
}

static void
repoint_if_safe(
    int instance, const struct replication_info *local, const struct replication_info *master)
{
	struct context *d = context_get();
	struct slot *slot = &d->slot[instance];
	struct repoint *u = &master_of(instance)->repoint;
	const struct svip_host *host = survey_master_host(instance);
	const struct survey *f = survey_read(instance, SURVEY_REPOINT, NULL, clock_ms());
	bool resolving = false;
	enum resync resync;

	/*
	 * 1. If it is unknown who has chosen the replica's upstream, that Redis must be defunct.
	 * Stop looking once the attempts have reached their longest interval.
	 */
	if (u->origin == ORIGIN_UNKNOWN && !is_defunct(f, local->upstream, &resolving)) {
		u->repair.elsewhere = !resolving && u->repair.attempt_ms == ATTEMPT_MAX_MS;
		return;
	}

	/* 2. An operator or Sentinel may have repointed it meanwhile. */
	if (u->origin == ORIGIN_OPERATOR || u->follows == u->named)
		return;

	/* 3. It is stranded. `status` reports that, even if svipd cannot repair it. */
	resync = predict_resync(master, &sample_of(instance)->data);
	slot->stranded_since = u->repair.since;
	slot->stranded_with_data = resync == RESYNC_MAY_LOSE_DATA;

	/* 4. Never overwrite data that the master may lack. Full resynchronisations take turns. */
	if (resync == RESYNC_MAY_LOSE_DATA)
		return;
	if (resync == RESYNC_FULL && !try_take_turn(&u->repair, f, clock_ms()))
		return;

	/* 5. Repoint it, if the settings and Redis' permissions allow that. */
	if (!may_act(instance))
		return;
	log_notice(
	    "%s: the local Redis still follows %s, which is no longer the master or is down: pointing it at %s",
	    slot->name, text_host(&local->upstream), text_host(host));
	(void)redis_server_demote(d->redis, instance, host);
}

/* Ends an attempt with the local Redis' reply to INFO. */
static void
on_local(int instance, svip_ms asked, const struct replication_info *local, enum reply_fault fault,
    const char *text)
{
	const struct repair *r = &master_of(instance)->repoint.repair;
	const struct replication_info *master = survey_master(instance, SURVEY_REPOINT);
	/* The survey follows the Sentinels, which may have named another Redis meanwhile. */
	bool is_named =
	    svip_host_id(survey_master_host(instance)) == master_of(instance)->repoint.named;

	if (fault == REPLY_FINE)
		note_upstream(instance);
	if (fault == REPLY_FINE && is_named) {
		if (r->demotes)
			demote_if_safe(instance, local, master);
		else if (!local->master && may_follow(local, master))
			repoint_if_safe(instance, local, master);
	}
	survey_end(instance, SURVEY_REPOINT);
}

static void
on_survey(int instance)
{
	struct repair *r = &master_of(instance)->repoint.repair;
	const struct replication_info *master = survey_master(instance, SURVEY_REPOINT);
	const struct survey *f = survey_read(instance, SURVEY_REPOINT, NULL, clock_ms());
	svip_ms now = clock_ms();

	if (!r->asked && is_survey_sufficient(r, master, f, now))
		r->asked = sample_request(instance, now, on_local) == 0;
}

/* ---- attempts ---- */

static void
attempt(int instance, struct repair *r, svip_ms now)
{
	if (now - r->began >= SURVEY_VALID_MS)
		survey_end(instance, SURVEY_REPOINT);
	if (now - r->began < r->attempt_ms || !survey_begin(instance, SURVEY_REPOINT, on_survey))
		return;
	r->asked = false;
	r->began = now;
	r->attempt_ms = min_ms(max_ms(2 * r->attempt_ms, ATTEMPT_MS), ATTEMPT_MAX_MS);
}

static void
end_repair(int instance)
{
	if (master_of(instance)->repoint.repair.since == 0)
		return;
	master_of(instance)->repoint.repair = (struct repair){ 0 };
	context_get()->slot[instance].stranded_since = 0;
	survey_end(instance, SURVEY_REPOINT);
}

static bool
is_due(int instance, const struct repair *r, const struct master_view *m)
{
	const struct slot *slot = &context_get()->slot[instance];

	if (r->demotes)
		return may_act(instance) && permit_pause_known() &&
		       slot->redis.role != ROLE_LOADING;
	return is_repointing_due(r, slot, m, &sample_of(instance)->data, may_act(instance));
}

/*
 * Returns true if the local Redis has started as a master, but must be blocked while the real one
 * is down. Sentinel reads no priority of a master, so it would prefer that to any blocked replica.
 */
static bool
is_unblockable(const struct master_view *m)
{
	/* After a restart, a host name may confirm the local Redis only later. */
	bool is_replaced = m->down && m->node != -1 && m->node != m->core->conf.self;
	bool has_started_so = slot_of(m->instance)->redis.role == ROLE_MASTER &&
	                      !master_of(m->instance)->restart.demoted;

	return is_replaced && !m->overtaken && has_started_so && max_loss_watch_blocks(m->instance);
}

/* The Redis keeps its data until that master returns, and Sentinel would then demote it, too. */
static void
demote_for_block(const struct master_view *m)
{
	struct repoint *u = &master_of(m->instance)->repoint;

	if (!may_act(m->instance) || !permit_pause_known())
		return;
	/*
	 * A replica that has missed the same failover still follows this Redis, and may have more.
	 */
	(void)redis_server_drop_replicas(context_get()->redis, m->instance);
	if (m->now < u->next_demotion || m->failing != 0)
		return;
	u->next_demotion = m->now + TURN_MS;
	log_notice(
	    "%s: the local Redis has been replaced by %s, which is down: demoting it, so that max-data-loss can keep Sentinel from promoting it",
	    slot_of(m->instance)->name, text_host(m->master));
	(void)redis_server_demote(context_get()->redis, m->instance, m->master);
}

void
repoint_check(const struct master_view *m, bool replaced)
{
	int s = m->instance;
	struct repair *r = &master_of(s)->repoint.repair;
	svip_ms now = m->now;

	if (is_unblockable(m))
		demote_for_block(m);
	if (!track_and_assess_upstream(m, replaced)) {
		end_repair(s);
		return;
	}
	if (r->since == 0 || r->epoch != m->epoch || r->demotes != replaced) {
		end_repair(s);
		*r = (struct repair){ .epoch = m->epoch, .demotes = replaced, .since = now };
	}
	if (is_due(s, r, m))
		attempt(s, r, now);
	else
		survey_end(s, SURVEY_REPOINT);
}
