/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sends a survey's queries to the master and the replicas, and keeps the answers in the roster.
 * Must not fill a server's ACL LOG with refused logins.
 */
#include "survey_in.h"

#include "address.h"
#include "os/clock.h"
#include "runtime/context.h"
#include "runtime/host_names.h"
#include "status/node_report.h"
#include "wire/hiredis_codec.h"

enum {
	RETRY_MS = 100,
	/* The periodic check tries a refused login ever more rarely, down to this interval. */
	LOGIN_RETRY_MS = 60000,
};

/* ---- the answers of the master and the replicas ---- */

static struct surveyor *
surveyor_of(const struct roster_entry *e)
{
	return master_of(e->of->instance)->survey;
}

static bool
is_master(const struct roster_entry *e)
{
	return e == &e->of->master;
}

/* After an error, only an urgent survey goes on with the same connection. */
static void
finish_query(struct roster_entry *e, bool good)
{
	struct surveyor *v = surveyor_of(e);

	survey_finish(v, &e->asked, good);
	if (!good && is_master(e))
		redis_record_note(
		    &slot_of(e->of->instance)->remote, FACT_ROLE, ROLE_UNKNOWN, clock_ms());
	if (!good && (v == NULL || survey_get_start(v, URGENT) == 0))
		probe_close(&e->probe);
}

static void send_query(struct roster_entry *);

/* Repeats the query and returns true if this INFO needs settings that were not read with it. */
static bool
lacks_settings(struct roster_entry *e, const struct replication_info *info)
{
	e->needed = (unsigned)info->needs_replicas << PROFILE_MIN_REPLICAS;
	if (!is_master(e) && info->snapshot_error)
		e->needed |= 1 << PROFILE_SAVE | 1 << PROFILE_STOP_WRITES;
	if (!is_master(e) && !info->aof)
		e->needed |= 1 << PROFILE_SAVE;
	if (!is_master(e) && durability_needs_appendonly(info))
		e->needed |= 1 << PROFILE_APPENDONLY;
	if ((e->needed & ~e->current) == 0)
		return false;
	send_query(e);
	return true;
}

static void
note_local_aof(const struct roster_entry *e, const struct replication_info *info, svip_ms asked)
{
	struct slot *slot = slot_of(e->of->instance);

	if (e->record == &slot->redis)
		aof_damage_observe(&slot->aof_damage, info, asked);
}

/* Remembers how the master is set up, and which replicas it has. */
static void
note_master(struct surveyor *v, const struct redisReply *reply, svip_ms now)
{
	struct redis_record *remote = &slot_of(v->instance)->remote;
	enum redis_role role = v->info.loading ? ROLE_LOADING : ROLE_MASTER;

	if (roster_of(v)->master.record == remote) {
		redis_record_note(remote, FACT_ROLE, v->info.master ? role : ROLE_REPLICA, now);
		redis_record_note(remote, FACT_RUN_ID, replication_run_id(&v->info), now);
	}
	if (!v->info.loading) /* its size and its append-only file do not show yet */
		roster_read_info(&roster_of(v)->master, reply, now);
	if (!v->info.loading && v->info.master)
		dataset_read(&roster_of(v)->master.answer.data, &v->info);
	for (int i = 0; i < v->info.n && i < REPLICATION_MAX; i++) {
		struct svip_host host = v->info.replica[i].host;
		struct roster_entry *e =
		    host_names_resolve(&host) ? roster_note(roster_of(v), &host, now) : NULL;

		if (e != NULL)
			e->acknowledges = replication_acknowledges(&v->info.replica[i]);
	}
	roster_prune(roster_of(v), now);
}

/* The master's query never outlasts its survey. */
static void
on_master(void *ctx, uint64_t target, const struct redisReply *reply, svip_ms asked)
{
	struct roster_entry *e = ((struct probe *)ctx)->ctx;
	struct surveyor *v = surveyor_of(e);
	enum reply_fault fault;

	if (reply == NULL)
		return;
	fault = replication_reply_info(reply, &v->info);
	v->info.min_replicas = roster_number(e, PROFILE_MIN_REPLICAS);
	v->target = target;
	e->profile.too_long = reply_is_too_large(reply);
	reply_text(reply, fault, v->error);
	if (fault == REPLY_FINE) {
		timeline_observe(&master_of(v->instance)->observed, &v->info, asked);
		note_master(v, reply, asked);
		note_local_aof(e, &v->info, asked);
	}
	markup_set_server(v->info.server, MARKUP_MASTER);
	if (fault != REPLY_FINE || !lacks_settings(e, &v->info))
		finish_query(e, fault == REPLY_FINE);
}

/* Ends a replica's query. `error` is NULL if it is good. */
static void
finish_replica(struct roster_entry *e, const char *error, bool login_refused)
{
	finish_query(e, error == NULL);
	e->answer.answered = error == NULL;
	e->profile.login_refused = login_refused;
	e->refused = login_refused ? e->refused ?: e->asked.sent : 0;
	text_fit(e->profile.error, sizeof(e->profile.error), error ?: "");
}

/* Notes what an INFO says of how the replica is set up, and since when its rank is unchanged. */
static void
note_replica(struct roster_entry *e, const struct replication_info *info,
    const struct redisReply *reply, svip_ms asked)
{
	if (!e->answer.answered || info->priority != e->answer.priority)
		e->priority_since = clock_ms();
	if (!e->answer.answered || info->rated_offset != e->answer.rated_offset)
		e->offset_since = clock_ms();
	e->answer.min_replicas = replication_count_required(
	    info->needs_replicas, roster_number(e, PROFILE_MIN_REPLICAS));
	e->answer.priority_ms = asked - e->priority_since;
	e->answer.offset_ms = asked - e->offset_since;
	e->answer.listed.priority = info->priority;
	e->answer.run_id = replication_run_id(info);
	roster_read_info(e, reply, asked);
	roster_read_link(e, info);
	note_local_aof(e, info, asked);
}

static void
note_disk(struct roster_entry *e, const struct replication_info *info)
{
	struct replica *r = &e->answer;
	bool only_loaded =
	    info->unlinked_s == INT32_MAX && info->changes == 0 && r->data.fork.replid == 0;
	/*
	 * A failed snapshot stops writes only with both settings on
	 * (writeCommandsDeniedByDiskError()). One that cannot be read counts as on.
	 */
	bool needs_snapshots =
	    roster_number(e, PROFILE_SAVE) != 0 && roster_number(e, PROFILE_STOP_WRITES) != 0;

	durability_observe(&e->disk, info);
	r->durability = durability_judge_replica(&e->disk, info,
	    e->profile.setting[PROFILE_APPENDONLY], e->profile.setting[PROFILE_SAVE]);
	r->aof_fails = r->durability == DURABILITY_UNFINISHED_AOF && info->aof_rewrite_failed;
	r->data.leftover = only_loaded && r->durability == DURABILITY_NOTHING;
	r->disk_error = info->aof_error || (info->snapshot_error && needs_snapshots);
}

static bool
follows_named_master(int instance, const struct replication_info *info)
{
	struct master_view named = context_master(instance, clock_ms());

	return !info->master && named.majority && svip_host_id(&info->upstream) == named.id;
}

static void
on_replica(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	static struct replication_info info;
	struct roster_entry *e = ((struct probe *)ctx)->ctx;
	char text[REPLY_TEXT_MAX];
	enum reply_fault fault;
	bool good;

	if (reply == NULL)
		return;
	fault = replication_reply_info(reply, &info);
	good = fault == REPLY_FINE;
	e->profile.too_long = reply_is_too_large(reply);
	if (good && lacks_settings(e, &info))
		return;
	if (good)
		note_replica(e, &info, reply, asked);
	/*
	 * After a slow command, a replica may answer before it has read what its master had sent.
	 */
	e->answer.busy =
	    good ? info.linked && info.offset != e->answer.data.at.offset : fault == REPLY_BUSY;
	dataset_read(&e->answer.data, &info);
	e->answer.data.follows_master = good && follows_named_master(e->of->instance, &info);
	e->answer.priority = info.priority;
	e->answer.rated_offset = info.rated_offset;
	if (good)
		note_disk(e, &info);
	finish_replica(e, good ? NULL : reply_text(reply, fault, text), fault == REPLY_NO_AUTH);
}

static void
fail_query(struct roster_entry *e, enum rconn_why why, const char *text)
{
	struct surveyor *v = surveyor_of(e);

	if (is_master(e)) {
		text_fit(v->error, sizeof(v->error), text);
		finish_query(e, false);
	} else {
		/* An error on this host proves no more about the replica than a timeout. */
		e->answer.busy =
		    why == RCONN_TIMEOUT || why == RCONN_CONNECT_TIMEOUT || why == RCONN_SYSTEM;
		finish_replica(e, text, why == RCONN_AUTH_REFUSED);
	}
	e->profile.too_long = why == RCONN_TOO_LARGE;
}

/* ---- the queries of the master and the replicas ---- */

/* A server may close an idle connection. The next query opens another. */
static void
on_down(struct probe *p, enum rconn_why why, const char *text)
{
	struct roster_entry *e = p->ctx;

	if (e->asked.finished < e->asked.sent)
		fail_query(e, why, text);
}

/*
 * The master's reply has the offsets that the replicas have acknowledged by now. So its tag is the
 * offset that auto-failover would require of them now, or 0 if that is unknown.
 */
static void
send_query(struct roster_entry *e)
{
	struct slot *slot = &context_get()->slot[e->of->instance];
	const struct svip_host *host = &e->answer.listed.host;
	const char *why;

	if (is_master(e)) {
		roster_ask(e, svip_host_same(host, &slot->conf->redis), on_master,
		    slot->timeline.n == TIMELINE_SAMPLES ? slot->timeline.sample[0].offset : 0);
	} else {
		e->record = redis_is_own(e->of->instance, host, &why) ? &slot->redis : NULL;
		roster_ask(e, e->record != NULL, on_replica, 0);
	}
}

static void
on_up(struct probe *p)
{
	send_query(p->ctx);
}

/* Queries a Redis at this address, on its open connection or else on a new one. */
static void
start_query(struct roster_entry *e, const struct svip_host *host, svip_ms now)
{
	static const struct probe_owner owner = { SURVEY_VALID_MS, 0, on_up, on_down };
	const struct context *d = context_get();

	/* An urgent survey reads each setting once. wait-ready may be waiting for one to change. */
	if (!e->asked.good || survey_get_start(surveyor_of(e), URGENT) == 0)
		e->current = 0;
	e->asked.sent = now;
	e->thorough = e->of->thorough;
	e->probe.ctx = e;
	if (!probe_open_host(&e->probe, d->loop, &owner,
	        set_redis_auth(d->set, d->slot[e->of->instance].conf), host))
		fail_query(e, RCONN_UNREACHABLE, "its name cannot be resolved");
	else if (e->probe.up)
		send_query(e);
}

/* The local Redis is reached at its address in svipd.conf. */
static const struct svip_host *
choose_master_address(const struct master_view *named)
{
	return named->me ? &slot_of(named->instance)->conf->redis : named->master;
}

bool
survey_has_asked(const struct master_view *named)
{
	const struct roster_entry *asked = &master_of(named->instance)->roster.master;

	return svip_host_same(&asked->answer.listed.host, choose_master_address(named));
}

void
survey_ask_master(struct surveyor *v, const struct master_view *named, svip_ms now)
{
	struct roster *all = roster_of(v);
	struct svip_host host = *choose_master_address(named);

	if (!svip_host_same(&host, &all->master.answer.listed.host)) {
		v->error[0] = '\0';
		slot_of(v->instance)->remote = (struct redis_record){ 0 };
		slot_of(v->instance)->remote_id = named->id;
	}
	roster_change_master(all, &host);
	all->master.record =
	    named->me ? &slot_of(v->instance)->redis : &slot_of(v->instance)->remote;
	if (survey_is_due(&all->master.asked, max_ms(survey_get_start(v, OF_MASTER), all->thorough),
	        survey_get_start(v, OF_MASTER & REPEATING) != 0 ? INFO_EVERY_MS : 0, now) &&
	    host_names_resolve(&host))
		start_query(&all->master, &host, now);
}

/* Returns the interval between two queries of a replica; 0 for a single one. */
static svip_ms
replica_every_ms(const struct surveyor *v, const struct roster_entry *e)
{
	if (survey_get_start(v, URGENT) != 0)
		return survey_stretch_ms(e->asked.good ? TICK_MS : RETRY_MS);
	return survey_get_start(v, 1 << SURVEY_WAIT) != 0 ? SENTINEL_EVERY_MS : 0;
}

/*
 * Returns true if the replica's last result will do. A refused login is rarely tried again, because
 * each attempt makes an entry in the server's ACL LOG.
 */
static bool
is_known(const struct surveyor *v, const struct roster_entry *e, bool promotable, svip_ms now)
{
	bool periodic = survey_get_start(v, OF_REPLICAS & REPEATING) == 0;
	svip_ms age_ms = now - e->asked.sent;

	if (e->refused == 0)
		return periodic && e->of->thorough == 0 && e->answer.answered;
	if (!promotable)
		return age_ms < RCONN_DENIED_MS;
	return periodic && age_ms < min_ms(e->asked.sent - e->refused, LOGIN_RETRY_MS);
}

static void
ask_replica(struct surveyor *v, struct roster_entry *e, bool promotable, svip_ms now)
{
	if (e == NULL || (!e->surveyed && v->n_replicas == REPLICATION_MAX))
		return;
	v->n_replicas += !e->surveyed;
	e->surveyed = true;
	if (!is_known(v, e, promotable, now) &&
	    survey_is_due(&e->asked, survey_get_start(v, OF_REPLICAS), replica_every_ms(v, e), now))
		start_query(e, &e->answer.listed.host, now);
}

/* Returns true if the node at this address reports that its Redis answers. */
static bool
answers_its_node(int instance, const struct svip_host *host, svip_ms now)
{
	const struct context *d = context_get();
	const struct slot *slot = &d->slot[instance];
	int node = master_view_redis_node(d->set, &slot->names, host);
	enum node_redis redis;

	if (node == -1 || host->port != slot->conf->redis.port)
		return false;
	redis = node_report_of(&d->core, slot, instance, node, now).redis;
	return redis == NODE_REDIS_REPLICA || redis == NODE_REDIS_MASTER;
}

/*
 * Asks a replica that does not answer Sentinel's PING, if its master or its own node hears it. It
 * may only be unable to save, or be a former master whose own FAILOVER has paused it.
 */
static void
ask_if_alive(struct surveyor *v, const struct replication_candidate *c, svip_ms now)
{
	struct svip_host host = c->host;
	struct roster_entry *e;

	host_names_recall(&host);
	e = roster_find(roster_of(v), &host);
	if (e != NULL && e->acknowledges && c->run_id != 0 && c->priority != 0)
		ask_replica(v, e, true, now);
	else if (answers_its_node(v->instance, &host, now))
		ask_replica(v, roster_note(roster_of(v), &host, now), c->priority != 0, now);
}

/*
 * Asks the replicas that this Sentinel could choose. Only a failover waits for one that does not
 * answer Sentinel either.
 */
void
survey_ask_replicas(struct surveyor *v, const struct surveyed_sentinel *s, svip_ms now)
{
	const struct query *cache = &s->asked[ASK_HIDDEN];
	bool hides_promotable = s->facts.hidden > 0 || (cache->finished != 0 && !cache->good);
	struct master_view named;
	struct svip_host host;

	if (survey_get_start(v, OF_REPLICAS) == 0)
		return;
	for (int i = 0; i < s->facts.n_replicas; i++) {
		const struct replication_candidate *c = &s->facts.replica[i];

		host = c->host;
		if (survey_get_start(v, REPEATING) == 0 &&
		    (c->down || c->pong_ms > SURVEY_VALID_MS))
			ask_if_alive(v, c, now);
		else if (!c->down &&
		         (survey_get_start(v, URGENT) != 0 || c->pong_ms <= SURVEY_VALID_MS) &&
		         host_names_resolve(&host))
			ask_replica(
			    v, roster_note(roster_of(v), &host, now), c->priority != 0, now);
	}
	if (!s->asked[ASK_REPLICAS].good || s->facts.monitor.replicas <= s->listed)
		return;
	/* It hides some (replica-announced no), so ask all that a master has lately listed. */
	named = context_master(v->instance, now);
	host = named.count > 0 ? *named.master : (struct svip_host){ 0 };
	host_names_recall(&host);
	for (struct roster_entry *e = roster_of(v)->replicas; e != NULL; e = e->next) {
		if (!svip_host_same(&e->answer.listed.host, &host))
			ask_replica(v, e, hides_promotable, now);
	}
}

/* Ignores the reply to CLIENT PAUSE: if it is refused, the failover only takes longer. */
static void
on_paused(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
}

void
survey_pause(int instance, const struct svip_host *host, svip_ms ms, bool close_link)
{
	struct roster_entry *r = roster_find(&master_of(instance)->roster, host);
	char number[24];

	snprintf(number, sizeof(number), "%lld", (long long)ms);
	if (r != NULL && close_link)
		(void)rconn_command(
		    r->probe.conn, RCONN_WORDS("CLIENT", "KILL", "TYPE", "master"), on_paused, 0);
	if (r != NULL)
		(void)rconn_ask(
		    r->probe.conn, RCONN_WORDS("CLIENT", "PAUSE", number, "ALL"), on_paused, 0);
}
