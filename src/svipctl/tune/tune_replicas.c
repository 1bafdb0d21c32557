/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Asks the master of a local Redis about its replicas. Must change nothing on another host.
 */
#include "tune_in.h"

#include <stdio.h>

#include "util/text.h"
#include "wire/replication_reply.h"

enum { REPLICAS_NEEDED = 2 }; /* one must remain after any host has failed */

/* A replica on the master's host fails with it. One outside the nodes may not be meant to stay. */
static bool
is_on_other_node(const struct tune *t, const struct tune_server *s, const char *replica,
    const struct svip_host *master)
{
	struct svip_addr addr;

	if (strcmp(replica, master->name) == 0)
		return false;
	if (!svip_addr_parse(replica, &addr))
		return true;
	return !svip_addr_loopback(&addr) &&
	       (!set_nodes_tell(s->instance) ||
	           svip_addr_find(&addr, t->set->node, t->set->n_nodes) != -1);
}

/* Counts the hosts with a replica that Redis counts, too: refreshGoodSlavesCount(). */
static int
count_replica_hosts(const struct tune *t, const struct tune_server *s, const redisReply *info,
    const struct svip_host *master, int max_lag_s)
{
	long long listed = server_info_number(info, "connected_slaves");
	json_t *hosts = json_object();
	int n;

	for (int i = 0; i < listed; i++) {
		struct replication_replica r;

		if (replication_reply_replica(info, i, &r) && r.online && r.lag_s <= max_lag_s &&
		    is_on_other_node(t, s, r.host.name, master))
			json_object_set_new(hosts, r.host.name, json_true());
	}
	n = (int)json_object_size(hosts);
	json_decref(hosts);
	return n;
}

static struct svip_host
locate_master(struct tune_server *s)
{
	redisReply *reply = conn_command(&s->conn, "INFO replication");
	struct replication_info info;
	bool is_replica = replication_reply_info(reply, &info) == REPLY_FINE && !info.master;

	freeReplyObject(reply);
	return is_replica ? info.upstream : s->instance->redis;
}

/* Returns the master's reply to INFO, which the caller frees; or NULL, and sets *why. */
static redisReply *
ask_master(const struct tune *t, const struct tune_server *s, const struct svip_host *master,
    const char **why)
{
	redisReply *info;
	struct conn c;

	*why = server_connect(&c, set_redis_auth(t->set, s->instance), master);
	info = conn_command(&c, "INFO replication");
	*why = *why ?: server_check_reply(&c, info);
	conn_close(&c);
	if (*why != NULL)
		*why = text_of(
		    "the master %s cannot be asked for its replicas: %s", text_host(master), *why);
	else if (strcmp(server_info_text(info, "role"), "master") != 0)
		*why = text_of("it replicates %s, which is not a master", text_host(master));
	else
		return info;
	freeReplyObject(info);
	return NULL;
}

/* A replica needs the same proof as the master, because it may be promoted at any moment. */
const char *
tune_replicas_check_count(const struct tune *t, struct tune_server *s)
{
	struct svip_host master = locate_master(s);
	const char *max_lag, *why = tune_server_get(s, "min-replicas-max-lag", &max_lag);
	int max_lag_s = config_value_number(max_lag), n;
	redisReply *info = why == NULL ? ask_master(t, s, &master, &why) : NULL;

	if (info == NULL)
		return why;
	n = count_replica_hosts(t, s, info, &master, max_lag_s);
	freeReplyObject(info);
	if (n >= REPLICAS_NEEDED)
		return NULL;
	return text_of(
	    "the master has replicas on %d of the other nodes, so it would refuse writes %s", n,
	    n == 0 ? "now" : "after a host has failed");
}

/* ---- who has an append-only file ---- */

static void
read_run_id(struct conn *c, char id[SVIP_NAME_MAX])
{
	redisReply *info = conn_command(c, "INFO server");

	snprintf(id, SVIP_NAME_MAX, "%s", server_info_text(info, "run_id"));
	freeReplyObject(info);
}

/* This reads the setting, because INFO shows no file while a replica loads its master's data. */
static void
count_file(const struct tune *t, struct tune_server *s, const struct svip_host *host,
    struct tune_others *others)
{
	char own_id[SVIP_NAME_MAX], id[SVIP_NAME_MAX];
	redisReply *reply;
	struct conn c;

	(void)server_connect(&c, set_redis_auth(t->set, s->instance), host);
	read_run_id(&s->conn, own_id);
	read_run_id(&c, id);
	reply = conn_command(&c, "CONFIG GET appendonly");
	if (reply != NULL && strcmp(id, own_id) != 0) {
		others->with_aof += config_reply_number(reply) == 1;
		others->without_aof += config_reply_number(reply) == 0;
	}
	freeReplyObject(reply);
	conn_close(&c);
}

struct tune_others
tune_replicas_count_files(const struct tune *t, struct tune_server *s)
{
	struct svip_host master = locate_master(s);
	struct tune_others others = { 0 };
	const char *why;
	redisReply *info = ask_master(t, s, &master, &why);
	long long listed = server_info_number(info, "connected_slaves");

	if (info != NULL)
		count_file(t, s, &master, &others);
	for (int i = 0; i < listed; i++) {
		struct replication_replica r;

		if (replication_reply_replica(info, i, &r) &&
		    is_on_other_node(t, s, r.host.name, &master))
			count_file(t, s, &r.host, &others);
	}
	freeReplyObject(info);
	if (others.with_aof + others.without_aof < t->set->n_nodes - 1)
		others.unknown = t->set->n_nodes - 1 - others.with_aof - others.without_aof;
	return others;
}
