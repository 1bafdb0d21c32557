/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Keeps the roster's entries, and reads the servers' settings into them. Must not keep a password,
 * nor ask another host for one.
 */
#include "roster.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "os/clock.h"
#include "os/crypto.h"
#include "runtime/context.h"
#include "target_share.h"
#include "user_list.h"
#include "util/text.h"
#include "wire/config_reply.h"

enum {
	/* A master that restarts lists no replica for a while, and may have to be replaced then. */
	FORGET_MS = 60000,
	EVICTING_MS = 60000,  /* a cache may evict in bursts */
	REJECTING_MS = 30000, /* clients wait between their attempts to log in */
	REREAD_MS = 2000,     /* the least time between two readings of the settings */
	VALUE_MAX = 1024,     /* a longer value counts as unknown */
	STARTING_S = 20,      /* with up to 15 masters, svipd asks each replica twice meanwhile */
	TAG_USERS = PROFILE_SETTINGS,
	TAG_MASTERAUTH,
	TAG_PASSWORDS,
	/* What a thorough survey reads. The rest matters only if INFO says so. */
	COMPARED =
	    ((1 << TAG_MASTERAUTH) - 1) &
	    ~(1 << PROFILE_APPENDONLY | 1 << PROFILE_STOP_WRITES | 1 << PROFILE_MIN_REPLICAS),
};

static void
empty(struct roster_entry *e)
{
	probe_close(&e->probe);
	for (int i = 0; i < PROFILE_SETTINGS; i++)
		free(e->profile.setting[i]);
	free(e->users);
	memset(e, 0, sizeof(*e));
}

/* Replaces a server's list of users, and repeats the comparisons that depend on it. */
static void
store_users(struct roster_entry *e, struct user_list *users)
{
	struct roster_entry *master = &e->of->master;

	free(e->users);
	e->users = users;
	for (struct roster_entry *r = e->of->replicas; r != NULL; r = r->next) {
		if (e != master && e != r)
			continue;
		r->profile.missing_users =
		    user_list_missing(master->users, r->users, &r->profile.missing_user);
		if (user_list_missing(r->users, master->users, &r->profile.extra_user) == 0)
			r->profile.extra_user = NULL;
	}
}

void
roster_change_master(struct roster *all, const struct svip_host *host)
{
	if (all->master.of != NULL && svip_host_same(&all->master.answer.listed.host, host))
		return;
	empty(&all->master);
	all->master.answer.listed.host = *host;
	all->master.of = all;
	store_users(&all->master, NULL);
}

struct roster_entry *
roster_find(const struct roster *all, const struct svip_host *host)
{
	struct roster_entry *e = all->replicas;

	while (e != NULL && !svip_host_same(&e->answer.listed.host, host))
		e = e->next;
	return e;
}

struct roster_entry *
roster_note(struct roster *all, const struct svip_host *host, svip_ms now)
{
	struct roster_entry *e = roster_find(all, host);

	if (e == NULL && (e = malloc(sizeof(*e))) != NULL) {
		*e = (struct roster_entry){
			.next = all->replicas, .of = all, .answer.listed.host = *host
		};
		all->replicas = e;
	}
	if (e != NULL)
		e->listed = now;
	return e;
}

static void
forget_before(struct roster *all, svip_ms limit)
{
	for (struct roster_entry **at = &all->replicas, *e; (e = *at) != NULL;) {
		if (e->listed >= limit) {
			at = &e->next;
			continue;
		}
		*at = e->next;
		empty(e);
		free(e);
	}
}

void
roster_prune(struct roster *all, svip_ms now)
{
	forget_before(all, now - FORGET_MS);
}

void
roster_retry_denied(struct roster *all)
{
	all->master.denied = 0;
	for (struct roster_entry *e = all->replicas; e != NULL; e = e->next)
		e->refused = e->denied = 0;
}

void
roster_close_idle(struct roster *all)
{
	if (probe_idle(&all->master.probe))
		probe_close(&all->master.probe);
	for (struct roster_entry *e = all->replicas; e != NULL; e = e->next) {
		if (probe_idle(&e->probe))
			probe_close(&e->probe);
	}
}

void
roster_forget_query(struct roster_entry *e)
{
	probe_close(&e->probe);
	e->asked = (struct query){ 0 };
	e->answer = (struct replica){ .listed.host = e->answer.listed.host };
}

void
roster_clear(struct roster *all)
{
	forget_before(all, SVIP_NEVER);
	empty(&all->master);
}

void
roster_read_info(struct roster_entry *e, const struct redisReply *reply, svip_ms now)
{
	struct readiness_writes before = e->profile.info, *info = &e->profile.info;
	enum reply_aof aof = replication_reply_aof(reply);

	if (e->record != NULL && aof != AOF_UNKNOWN)
		redis_record_note(e->record, FACT_AOF, aof, now);
	readiness_reply_writes(reply, info);
	e->profile.asked = now;
	e->profile.received = clock_ms();
	if (info->maxmemory != before.maxmemory)
		e->evicted = 0;
	else if (info->evicted > before.evicted)
		e->evicted = now;
	e->profile.evicting = e->evicted != 0 && now - e->evicted < EVICTING_MS;
	/* The first answer shows no rise: its count may be months old. */
	if (before.failed_logins != 0 && info->failed_logins > before.failed_logins)
		e->login_failed = now;
	e->profile.rejects_logins = e->login_failed != 0 && now - e->login_failed < REJECTING_MS;
}

static void
deny(struct roster_entry *e, uint64_t tag)
{
	e->denied |= 1u << tag;
	e->denied_until = clock_ms() + RCONN_DENIED_MS;
}

static void
share_masterauth(const struct roster *all, enum masterauth found)
{
	target_share_flag(
	    all->instance, TARGET_MASTERAUTH, found == MASTERAUTH_SET || found == MASTERAUTH_STALE);
	target_share_flag(all->instance, TARGET_NO_MASTERAUTH,
	    found == MASTERAUTH_EMPTY || found == MASTERAUTH_STALE);
}

static void
on_passwords(void *ctx, uint64_t hash, const struct redisReply *reply, svip_ms asked)
{
	struct roster_entry *e = ((struct probe *)ctx)->ctx;

	if (reply == NULL)
		return;
	if (replication_reply_forbidden(reply))
		deny(e, TAG_PASSWORDS);
	share_masterauth(e->of, config_reply_lacks_password(reply, text_of("%016" PRIx64, hash))
	                            ? MASTERAUTH_STALE
	                            : MASTERAUTH_SET);
}

/* A denied command adds to ACL LOG. The ACL user of svipd.conf(5) may not send ACL GETUSER. */
static bool
may_read_passwords(const struct roster_entry *e)
{
	const struct context *d = context_get();
	const char *user = set_redis_auth(d->set, d->slot[e->of->instance].conf)->user;

	return (user[0] == '\0' || strcmp(user, "default") == 0) &&
	       (e->denied & (1u << TAG_USERS | 1u << TAG_PASSWORDS)) == 0;
}

static void
on_masteruser(void *ctx, uint64_t hash, const struct redisReply *reply, svip_ms asked)
{
	struct roster_entry *e = ((struct probe *)ctx)->ctx;
	char user[VALUE_MAX];
	int length;

	if (reply == NULL)
		return;
	length = config_reply_text(reply, user, sizeof(user));
	if (length >= 0 && length < VALUE_MAX && may_read_passwords(e))
		(void)rconn_ask(e->probe.conn,
		    RCONN_WORDS("ACL", "GETUSER", length > 0 ? user : "default"), on_passwords,
		    hash);
	else
		share_masterauth(e->of, MASTERAUTH_SET);
}

/* Looks masterauth up among the hashes of the local Redis' own passwords, which needs no login. */
static void
read_masterauth(struct roster_entry *e, const struct redisReply *reply)
{
	size_t length;
	const char *password = config_reply_secret(reply, &length);

	if (password == NULL || length == 0)
		share_masterauth(e->of, password == NULL ? MASTERAUTH_UNKNOWN : MASTERAUTH_EMPTY);
	else if (!may_read_passwords(e))
		share_masterauth(e->of, MASTERAUTH_SET);
	else
		(void)rconn_ask(e->probe.conn, RCONN_WORDS("CONFIG", "GET", "masteruser"),
		    on_masteruser, crypto_sha256_start(password, length));
}

static void
on_setting(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	struct roster_entry *e = ((struct probe *)ctx)->ctx;
	char value[VALUE_MAX];
	int length;

	if (reply == NULL)
		return;
	if (replication_reply_forbidden(reply) || reply_is_too_large(reply))
		deny(e, tag);
	if (tag == TAG_USERS) {
		store_users(e, user_list_read(reply));
		e->profile.too_many_users = reply_is_too_large(reply);
		return;
	}
	if (tag == TAG_MASTERAUTH) {
		read_masterauth(e, reply);
		rconn_wipe(e->probe.conn, reply);
		return;
	}
	length = config_reply_text(reply, value, sizeof(value));
	free(e->profile.setting[tag]);
	e->profile.setting[tag] = length >= 0 && length < VALUE_MAX ? strdup(value) : NULL;
	if (tag == PROFILE_SAVE && e->record != NULL &&
	    (length >= 0 || replication_reply_forbidden(reply)))
		redis_record_note(
		    e->record, FACT_SAVE, durability_judge_save(e->profile.setting[tag]), asked);
}

/*
 * With `user default off`, Redis 7.0 and Valkey refuse the transactions in their own append-only
 * file, count that like rejected commands, and then resynchronise in full. So a count is no
 * evidence before a Redis' first link. Nor is it just after that link, if the ACL has refused as
 * many commands. A svipd that comes later cannot tell, and keeps the warning.
 */
void
roster_read_link(struct roster_entry *e, const struct replication_info *info)
{
	struct profile *p = &e->profile;
	uint64_t run = replication_run_id(info);
	bool never_linked = info->master || info->unlinked_s == INT32_MAX;
	bool seen_starting = e->unlinked_run == run;
	bool by_acl = info->aof && p->info.denied >= info->rejected &&
	              (seen_starting || info->uptime_s <= STARTING_S);

	p->linked = info->linked && !info->loading;
	if (e->linked_run != run && (never_linked || by_acl))
		e->own_errors = info->rejected;
	else if (e->linked_run != run && !seen_starting)
		e->own_errors = 0;
	if (never_linked)
		e->unlinked_run = run;
	if (p->linked)
		e->linked_run = run;
	if (info->rejected < e->own_errors) /* after CONFIG RESETSTAT */
		e->own_errors = 0;
	p->rejected = info->rejected - e->own_errors;
}

bool
roster_has_rejected(const struct roster *all, const struct replication_info *info)
{
	const struct roster_entry *e = all->replicas;

	while (e != NULL && e->linked_run != replication_run_id(info))
		e = e->next;
	return info->rejected > 0 && (e == NULL || info->rejected != e->own_errors);
}

void
roster_ask(struct roster_entry *e, bool local, rconn_answer *on_info, uint64_t info_tag)
{
	static const char *const names[] = { [PROFILE_TLS_REPLICATION] = "tls-replication",
		[PROFILE_SAVE] = "save",
		[PROFILE_APPENDONLY] = "appendonly",
		[PROFILE_STOP_WRITES] = "stop-writes-on-bgsave-error",
		[PROFILE_MIN_REPLICAS] = "min-replicas-to-write",
		[PROFILE_TLS_PORT] = "tls-port",
		[PROFILE_EVENTS] = "notify-keyspace-events",
		[PROFILE_ANNOUNCE_IP] = "replica-announce-ip",
		[TAG_MASTERAUTH] = "masterauth" };
	unsigned settings = e->needed & ~e->current;
	svip_ms now = clock_ms();

	if (e->read < e->thorough && (e->read == 0 || now - e->read >= REREAD_MS)) {
		e->read = now;
		settings |= COMPARED | (unsigned)local << TAG_MASTERAUTH;
	}
	if (now >= e->denied_until)
		e->denied = 0;
	e->current |= settings;
	settings &= ~e->denied;
	/* masterauth must come first: see rconn_wipe(). */
	for (int tag = TAG_MASTERAUTH; tag >= 0; tag--) {
		if ((settings >> tag & 1) != 0 && tag != TAG_USERS)
			(void)rconn_command(e->probe.conn, RCONN_WORDS("CONFIG", "GET", names[tag]),
			    on_setting, (uint64_t)tag);
	}
	(void)info_query_queue(e->probe.conn, &e->style, SECTIONS_ALL, on_info, info_tag);
	/* This comes last, so that a long list does not delay the INFO. */
	if ((settings >> TAG_USERS & 1) != 0)
		(void)rconn_command(
		    e->probe.conn, RCONN_WORDS("ACL", "USERS"), on_setting, TAG_USERS);
	rconn_flush(e->probe.conn);
}

int
roster_number(const struct roster_entry *e, enum profile_setting setting)
{
	return config_value_number(e->profile.setting[setting]);
}
