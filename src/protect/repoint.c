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

	/*
	 * A change is the operator's, unless the Sentinels turn out to name that master. A Redis
	 * that was hanging may also obey the order of an earlier failover, and miss the last one.
	 */
	if (now->upstream != u->follows)
		u->origin = now->run_id == u->run_id ? ORIGIN_OPERATOR : ORIGIN_UNKNOWN;
	if (now->upstream == u->named || now->upstream == u->former)
		u->origin = ORIGIN_SENTINEL;
	if (now->upstream == u->named)
		u->former = 0;
	u->run_id = now->run_id;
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
	return context_get()->slot[instance].redis_replica &&
	       master_of(instance)->repoint.named != 0 &&
	       sample_of(instance)->upstream != master_of(instance)->repoint.named;
}

bool
repoint_is_likely(int instance)
{
	const struct repoint *u = &master_of(instance)->repoint;

	return repoint_is_unsure(instance) && u->origin != ORIGIN_OPERATOR && !u->repair.elsewhere;
}

/* Returns true if the local replica follows another Redis than the master, and not by hand. */
static bool
follows_another(int instance)
{
	if (sample_of(instance)->asked != 0)
		note_upstream(instance);
	return repoint_is_unsure(instance) && sample_of(instance)->upstream != 0 &&
	       master_of(instance)->repoint.origin != ORIGIN_OPERATOR;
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

/* ---- whether it may be pointed at the master now ---- */

/*
 * Keeps the purpose of parallel-syncs: a replica serves no reads during a full resynchronisation.
 */
static bool
has_turn(struct repair *r, const struct survey *f, svip_ms now)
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
	r->slot_free = syncing ? 0 : r->slot_free ?: now;
	return !syncing && now - r->slot_free >= (svip_ms)before * TURN_MS;
}

/*
 * A master that has loaded neither an offset nor an AOF may have lost what the replica still has.
 * One that frees its backlog also forgets its previous replication id, but it keeps its offset
 * (replicationCron()). With a backlog, that offset proves nothing, because it advances from 0 after
 * a restart.
 */
static bool
may_have_lost(const struct dataset *master, bool has_backlog, const struct dataset *replica)
{
	if (!has_backlog && replica->at.offset != 0 && master->at.offset >= replica->at.offset)
		return false;
	return master->fork.offset == 0 && (!master->aof || master->new_aof) &&
	       dataset_reach(master, replica->at.replid) == 0 && replica->keys > 0;
}

static bool
may_repoint(
    int instance, const struct replication_info *local, const struct replication_info *master)
{
	struct repoint *u = &master_of(instance)->repoint;
	const struct survey *f = survey_read(instance, SURVEY_REPOINT, NULL, clock_ms());
	const struct dataset *own = &sample_of(instance)->data;
	struct slot *slot = &context_get()->slot[instance];
	bool resolving = false;
	struct dataset its;

	if (u->origin == ORIGIN_UNKNOWN && !is_defunct(f, local->upstream, &resolving)) {
		u->repair.elsewhere = !resolving && u->repair.attempt_ms == ATTEMPT_MAX_MS;
		return false;
	}
	if (u->origin == ORIGIN_OPERATOR || u->follows == u->named)
		return false;
	slot->stranded_since = u->repair.since;
	slot->stranded_with_data = false;
	dataset_read(&its, master);
	if (dataset_contains(&its, &own->at) && own->at.offset + 1 >= master->backlog_from)
		return true;
	slot->stranded_with_data = may_have_lost(&its, master->backlog_from != 0, own);
	return !slot->stranded_with_data && has_turn(&u->repair, f, clock_ms());
}

/* Do not demote a Redis that has just been promoted in that master's place. */
static bool
may_demote(const struct replication_info *local, const struct replication_info *master)
{
	return strcmp(local->previous_id, master->id) != 0;
}

static void
on_local(int instance, svip_ms asked, const struct replication_info *local, enum reply_fault fault,
    const char *text)
{
	const struct context *d = context_get();
	const struct repair *r = &master_of(instance)->repoint.repair;
	const struct replication_info *master = survey_master(instance, SURVEY_REPOINT);
	const struct svip_host *host = &d->core.master[r->sentinel][instance];

	if (fault == REPLY_FINE)
		note_upstream(instance);
	/* The run ids are equal if the "master" is the local Redis under another address. */
	if (fault == REPLY_FINE && master != NULL && master->master &&
	    local->master == r->demotes && !local->loading &&
	    strcmp(local->run_id, master->run_id) != 0 &&
	    (r->demotes ? may_demote(local, master) : may_repoint(instance, local, master)) &&
	    may_act(instance)) {
		if (r->demotes)
			log_notice(
			    "%s: the local Redis has been replaced by %s: demoting it at offset %llu",
			    d->slot[instance].name, text_host(host),
			    (unsigned long long)local->offset);
		else
			log_notice(
			    "%s: the local Redis still follows %s, which is no longer the master or is down: pointing it at %s",
			    d->slot[instance].name, text_host(&local->upstream), text_host(host));
		(void)redis_server_demote(d->redis, instance, host);
	}
	survey_end(instance, SURVEY_REPOINT);
}

/*
 * Goes on once the master answers and Sentinel lists the local Redis as a live replica. Sentinel
 * itself repoints only a Redis that it lists so, and an operator may have hidden the local one on
 * purpose, for example to rescue writes from its append-only file.
 */
static void
on_survey(int instance)
{
	struct repair *r = &master_of(instance)->repoint.repair;
	const struct replication_info *master = survey_master(instance, SURVEY_REPOINT);
	const struct survey *f = survey_read(instance, SURVEY_REPOINT, NULL, clock_ms());
	svip_ms now = clock_ms();

	if (master != NULL && master->master && !master->loading && !r->asked && f->own.port != 0 &&
	    (r->demotes || !f->asking || now - r->began >= ATTEMPT_MS / 2))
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
		return may_act(instance) && permit_pause_known() && !slot->redis_loading;
	/* If svipd may not act, it looks only until `status` can tell the operator. */
	return m->now - r->since >= TURN_MS && !r->elsewhere &&
	       !sample_of(instance)->data.loading &&
	       (may_act(instance) || slot->stranded_since == 0) &&
	       tracker_stage(&slot->tracker, m, r->epoch, 0) == FAILOVER_NONE;
}

void
repoint_check(const struct master_view *m, bool replaced)
{
	const struct context *d = context_get();
	int s = m->instance;
	struct repair *r = &master_of(s)->repoint.repair;
	svip_ms now = m->now;

	if (m->majority)
		note_masters(&master_of(s)->repoint, m);
	if (!m->majority || m->me ||
	    !(replaced || (d->slot[s].redis_replica && follows_another(s)))) {
		end_repair(s);
		return;
	}
	if (r->since == 0 || r->epoch != m->epoch || r->demotes != replaced) {
		end_repair(s);
		*r = (struct repair){ .epoch = m->epoch, .demotes = replaced, .since = now };
	}
	r->sentinel = m->sentinel;
	if (is_due(s, r, m))
		attempt(s, r, now);
	else
		survey_end(s, SURVEY_REPOINT);
}
