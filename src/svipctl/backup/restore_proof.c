/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Waits for the proof that a restore has succeeded. Must not take silence for success.
 */
#include "restore_in.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "os/clock.h"
#include "svipctl/field.h"
#include "util/text.h"
#include "wire/replication_reply.h"

enum { LIMIT_MS = 300000, LIMIT_MS_PER_MB = 1000, UNIT_POLL_MS = 500 };
enum { CONNECT_MS = 3000 }; /* A replica tries to reach its master once a second. */

static svip_ms
compute_deadline(const struct restore *r)
{
	return clock_ms() + LIMIT_MS + r->snapshot.bytes / MB * LIMIT_MS_PER_MB;
}

/* ---- the master ---- */

/*
 * Redis exits if it cannot load all of a file that it has begun to read. The number of keys would
 * prove less, because keys expire, and clients can write at once.
 */
static const char *
check_load(struct restore *r, const redisReply *info)
{
	const char *setting = restore_server_find_difference(r, info);

	if (setting != NULL)
		return text_of(
		    "%s has started with another value of %s than its configuration has shown: see «systemctl cat %s»",
		    r->target.name, setting, text_shell(r->unit));
	if (server_info_number(info, "process_id") != atoll(restore_server_read_unit(r, "MainPID")))
		return text_of("%s answers, but is not the process of %s", r->target.name, r->unit);
	if (!restore_files_were_read(r))
		return text_of(
		    "%s has started without reading the backup: see its log", r->target.name);
	text_fit(r->run_id, sizeof(r->run_id), server_info_text(info, "run_id"));
	return NULL;
}

/* systemd may start the unit again and again. The start was preceded by a reset of that count. */
static bool
has_ended(const struct restore *r)
{
	const char *state = restore_server_read_unit(r, "SubState");

	return strcmp(state, "failed") == 0 || strcmp(state, "auto-restart") == 0 ||
	       atoi(restore_server_read_unit(r, "NRestarts")) > 0;
}

enum restore_load
restore_proof_await_load(struct restore *r, const char **why)
{
	svip_ms deadline = compute_deadline(r), unit_read = clock_ms();

	do {
		struct target_info info = target_read_info(&r->target, &r->target.instance->redis);
		bool is_loaded = server_info_is(info.reply, "loading", "0");

		if (info.reply == NULL)
			r->silent_ms = clock_ms() - r->stop_began;
		*why = is_loaded ? check_load(r, info.reply) : NULL;
		progress_show(info.reply == NULL
		                  ? "starting Redis"
		                  : text_of("loading the snapshot: %s",
		                        server_info_text(info.reply, "loading_loaded_perc")));
		freeReplyObject(info.reply);
		if (is_loaded)
			return *why == NULL ? LOAD_DONE : LOAD_UNKNOWN;
		if (clock_ms() - unit_read >= UNIT_POLL_MS) {
			unit_read = clock_ms();
			if (has_ended(r)) {
				*why = text_of(
				    "%s has ended instead of loading the backup, for example for lack of a module or of memory, or for a mistake in its configuration: see its log, and «journalctl -u %s»",
				    r->target.name, text_shell(r->unit));
				return LOAD_FAILED;
			}
		}
		*why = progress_wait() > 0 ? PROGRESS_INTERRUPTED
		       : clock_ms() >= deadline
		           ? text_of("%s has not finished loading in time%s%s", r->target.name,
		                 info.why[0] != '\0' ? ": " : "", info.why)
		           : NULL;
	} while (*why == NULL);
	return LOAD_UNKNOWN;
}

/* ---- who the replicas are ---- */

/* Sentinel may list a backup, too, with port 0. */
static json_t *
add_replica(struct restore *r, const struct svip_host *host)
{
	const char *address = text_host(host);

	if (host->port != 0 && json_object_get(r->replicas, address) == NULL)
		json_object_set_new(r->replicas, address,
		    json_pack("{s:s, s:i}", "host", host->name, "port", host->port));
	return json_object_get(r->replicas, address);
}

/* A replica reports its offset only after it has loaded the data. */
static void
add_connected_replicas(struct restore *r, const redisReply *info)
{
	const char *address;
	json_t *replica;

	json_object_foreach(r->replicas, address, replica)
		json_object_del(replica, "confirms");
	for (int i = 0; i < server_info_number(info, "connected_slaves"); i++) {
		struct replication_replica listed;

		if (replication_reply_replica(info, i, &listed))
			json_object_set_new(add_replica(r, &listed.host), "confirms",
			    json_boolean(listed.online && listed.offset > 0));
	}
}

/* Sentinel also knows replicas that have not connected yet. Returns false if it does not say. */
static bool
add_known_replicas(struct restore *r, const struct svip_host *sentinel)
{
	struct conn c;
	redisReply *list;
	bool is_listed;

	(void)server_connect(&c, &r->target.set->sentinel_auth, sentinel);
	list = conn_command(&c, "SENTINEL REPLICAS %s", r->target.instance->name);
	is_listed = list != NULL && list->type == REDIS_REPLY_ARRAY;
	for (size_t i = 0; is_listed && i < list->elements; i++) {
		uint16_t port = (uint16_t)atoi(conn_field(list->element[i], "port"));
		struct svip_host host;

		if (svip_host_parse(conn_field(list->element[i], "ip"), port, &host))
			(void)add_replica(r, &host);
	}
	freeReplyObject(list);
	conn_close(&c);
	return is_listed;
}

static bool
ask_sentinels(struct restore *r)
{
	for (int i = 0; i < r->target.set->n_sentinels; i++) {
		if (add_known_replicas(r, &r->target.set->sentinel[i]))
			return true;
	}
	return false;
}

/* ---- whether they have the data ---- */

static bool
was_connected(const struct restore *r, const struct svip_host *host)
{
	for (int i = 0; i < server_info_number(r->before, "connected_slaves"); i++) {
		struct replication_replica listed;

		if (replication_reply_replica(r->before, i, &listed) &&
		    svip_host_same(&listed.host, host))
			return true;
	}
	return false;
}

bool
restore_proof_are_replicas_current(const struct restore *r)
{
	struct replication_info before;
	bool are_current;

	(void)replication_reply_info(r->before, &before);
	are_current = before.n > 0 && before.n <= REPLICATION_MAX;
	for (int i = 0; are_current && i < before.n; i++) {
		struct target_info info = target_read_info(&r->target, &before.replica[i].host);

		are_current =
		    before.replica[i].online &&
		    server_info_number(info.reply, "slave_repl_offset") >= (long long)before.offset;
		freeReplyObject(info.reply);
	}
	return are_current;
}

/* A replica without a link does not show whose it is. One with a link has its master's id. */
static bool
may_be_own_replica(const struct restore *r, const redisReply *info)
{
	return server_info_is(info, "role", "slave") &&
	       (!server_info_is(info, "master_link_status", "up") ||
	           server_info_is(
	               info, "master_replid", server_info_text(r->before, "master_replid")));
}

/* Sentinel never forgets a replica, and another server may have that address by now. */
static bool
is_absent(const struct restore *r, const struct svip_host *host, const struct target_info *info)
{
	return info->failure == CONN_UNREACHABLE ||
	       (!was_connected(r, host) && !may_be_own_replica(r, info->reply));
}

/* Each start of a master makes a new replication id, and a replica adopts it only with the data. */
static void
examine_replica(const struct restore *r, json_t *replica, const redisReply *master)
{
	struct svip_host host = { .port = (uint16_t)field_int(replica, "port", 0) };
	struct target_info info = { 0 };
	bool has_copied = field_true(replica, "confirms");

	snprintf(host.name, sizeof(host.name), "%s", field_text(replica, "host", ""));
	if (!has_copied) {
		info = target_read_info(&r->target, &host);
		has_copied = server_info_is(info.reply, "master_link_status", "up") &&
		             server_info_is(info.reply, "master_replid",
		                 server_info_text(master, "master_replid"));
	}
	json_object_set_new(replica, "copied", json_boolean(has_copied));
	json_object_set_new(replica, "is_down",
	    json_boolean(
	        json_object_get(replica, "confirms") == NULL && is_absent(r, &host, &info)));
	freeReplyObject(info.reply);
}

/* Examines those that were down, or the others. Returns one that runs without the data, if any. */
static const char *
find_lagging_replica(struct restore *r, const redisReply *master, bool among_down)
{
	const char *address, *lagging = NULL;
	json_t *replica;

	json_object_foreach(r->replicas, address, replica) {
		if (field_true(replica, "is_down") != among_down || field_true(replica, "copied"))
			continue;
		examine_replica(r, replica, master);
		if (!field_true(replica, "copied") && !field_true(replica, "is_down"))
			lagging = address;
	}
	return lagging;
}

/* One host may be off. If all replicas are, the cluster is only being started. */
static bool
lacks_any_copy(const struct restore *r)
{
	const char *address;
	const json_t *replica;

	json_object_foreach(r->replicas, address, replica) {
		if (field_true(replica, "copied"))
			return false;
	}
	return json_object_size(r->replicas) > 1;
}

/* Returns what the proof still lacks, or NULL. A host that is off is slow to ask, so it is last. */
static const char *
find_obstacle(struct restore *r, const redisReply *master, enum target_place where, bool *is_listed)
{
	const char *lagging;

	if (where != MASTER_HERE)
		return "no majority of the Sentinels confirms this master yet. If the cluster is stopped, start Redis, Sentinel and svipd on all hosts now";
	*is_listed = *is_listed || ask_sentinels(r);
	if (!*is_listed)
		return "no Sentinel lists the replicas: give the login in svipd.conf '+sentinel|replicas'";
	add_connected_replicas(r, master);
	lagging = find_lagging_replica(r, master, false) ?: find_lagging_replica(r, master, true);
	if (lagging != NULL)
		return text_of("the replica %s has not copied the data yet", lagging);
	if (lacks_any_copy(r))
		return "no replica runs: start Redis on the other hosts";
	return restore_save_is_due(r) && r->save != SAVE_REFUSED
	           ? "Redis has not saved the restored data yet"
	           : NULL;
}

/*
 * Redis writes one snapshot at a time, and clients may be waiting for a replica. So the replicas'
 * snapshot comes first, and Redis saves its own while they load that.
 */
static bool
has_served_replicas(const redisReply *master, svip_ms began)
{
	struct replication_info info;

	(void)replication_reply_info(master, &info);
	return replication_count_online(&info) > 0 ||
	       (info.n == 0 && clock_ms() - began >= CONNECT_MS);
}

static const char *
check_master(struct restore *r, const redisReply *info, enum target_place where)
{
	struct svip_host followed = server_info_master(info);

	if (server_info_is(info, "role", "slave"))
		text_fit(r->new_master, sizeof(r->new_master), text_host(&followed));
	if (where == MASTER_ELSEWHERE || r->new_master[0] != '\0')
		return RESTORE_REPLACED;
	if (info != NULL && !server_info_is(info, "run_id", r->run_id))
		return text_of(
		    "%s has restarted since it has loaded the backup: see its log", r->target.name);
	return NULL;
}

static void
show_obstacle(const struct restore *r, const char *obstacle, svip_ms began)
{
	static char last[TEXT_MAX];

	if (strcmp(obstacle, last) != 0)
		progress_say(r->target.given, "waiting:  ", obstacle);
	text_fit(last, sizeof(last), obstacle);
	progress_show(text_of("waiting for the other hosts: %s", text_age(clock_ms() - began)));
}

const char *
restore_proof_await_replicas(struct restore *r)
{
	svip_ms began = clock_ms(), deadline = compute_deadline(r);
	bool is_listed = false, is_complete = false;

	/* Asking the replicas takes time, so one more round then checks the master again. */
	for (;;) {
		struct target_info info = target_read_info(&r->target, &r->target.instance->redis);
		const char *named, *why, *obstacle = NULL;
		enum target_place where = target_find_master(&r->target, &named);
		bool is_proven;

		why = check_master(r, info.reply, where);
		if (why == NULL && has_served_replicas(info.reply, began))
			why = restore_save_request(r, info.reply);
		is_proven =
		    why == NULL && is_complete && info.reply != NULL && where == MASTER_HERE;
		if (why == NULL && !is_proven)
			obstacle =
			    info.reply != NULL
			        ? find_obstacle(r, info.reply, where, &is_listed)
			        : text_of("%s does not answer (%s)", r->target.name, info.why);
		r->evicted_keys = server_info_number(info.reply, "evicted_keys");
		freeReplyObject(info.reply);
		if (why != NULL || is_proven)
			return why;
		is_complete = obstacle == NULL;
		if (is_complete)
			continue;
		if (clock_ms() >= deadline)
			return text_of("after %s, %s", text_age(clock_ms() - began), obstacle);
		show_obstacle(r, obstacle, began);
		if (progress_wait() > 0)
			return PROGRESS_INTERRUPTED;
	}
}
