/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Applies the recommended settings to a running Redis, and then saves them. Must change no value
 * that is fine, and set none that makes the master refuse writes.
 */
#include "tune_in.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "redis_file.h"
#include "units.h"
#include "util/text.h"

enum { REPLICAS_NEEDED = 2 }; /* one must remain after any host has failed */

/* ---- min-replicas-to-write ---- */

/* Returns a field of a line such as "ip=10.0.0.12,port=6379,state=online", or "". */
static const char *
read_replica_field(const char *line, const char *name)
{
	const char *label = text_of(",%s=", name), *at = strstr(text_of(",%s", line), label);

	if (at == NULL)
		return "";
	at += strlen(label);
	return text_of("%.*s", (int)strcspn(at, ","), at);
}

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
	long long listed = tune_info_number(info, "connected_slaves");
	json_t *hosts = json_object();
	int n;

	for (int i = 0; i < listed; i++) {
		const char *line = tune_info_text(info, text_of("slave%d", i));
		const char *host = read_replica_field(line, "ip");

		if (strcmp(read_replica_field(line, "state"), "online") == 0 &&
		    atoi(read_replica_field(line, "lag")) <= max_lag_s &&
		    is_on_other_node(t, s, host, master))
			json_object_set_new(hosts, host, json_true());
	}
	n = (int)json_object_size(hosts);
	json_decref(hosts);
	return n;
}

static struct svip_host
locate_master(struct tune_server *s)
{
	redisReply *info = conn_command(&s->conn, "INFO replication");
	struct svip_host master = s->instance->redis;

	if (strcmp(tune_info_text(info, "role"), "slave") == 0) {
		snprintf(
		    master.name, sizeof(master.name), "%s", tune_info_text(info, "master_host"));
		master.port = (uint16_t)tune_info_number(info, "master_port");
	}
	freeReplyObject(info);
	return master;
}

/* A replica needs the same proof as the master, because it may be promoted at any moment. */
static const char *
check_replicas(const struct tune *t, struct tune_server *s)
{
	struct svip_host master = locate_master(s);
	const char *max_lag, *why = tune_server_get(s, "min-replicas-max-lag", &max_lag);
	int max_lag_s = config_value_number(max_lag), n = 0;
	redisReply *info;
	struct conn c;

	if (why != NULL)
		return why;
	why = tune_connect(&c, set_redis_auth(t->set, s->instance), &master);
	info = conn_command(&c, "INFO replication");
	why = why ?: tune_check_reply(&c, info);
	if (why != NULL)
		why = text_of(
		    "the master %s cannot be asked for its replicas: %s", text_host(&master), why);
	else if (strcmp(tune_info_text(info, "role"), "master") != 0)
		why = text_of("it replicates %s, which is not a master", text_host(&master));
	else if ((n = count_replica_hosts(t, s, info, &master, max_lag_s)) < REPLICAS_NEEDED)
		why = text_of(
		    "the master has replicas on %d of the other nodes, so it would refuse writes %s",
		    n, n == 0 ? "now" : "after a host has failed");
	freeReplyObject(info);
	conn_close(&c);
	return why;
}

/* Returns true if min-replicas-to-write does no harm. Otherwise it records why it is left. */
static bool
may_require_replica(struct tune *t, struct tune_server *s, bool restarts_early)
{
	const char *name = setup_name(SETUP_MIN_REPLICAS), *why;

	if (restarts_early) {
		tune_leave(t, s->name, name,
		    "without RestartSec=1, a crash would cost seconds of NOREPLICAS errors",
		    "correct the unit first; " TUNE_AGAIN);
		return false;
	}
	why = check_replicas(t, s);
	if (why != NULL)
		tune_leave(t, s->name, name, why,
		    "wait until two replicas on other nodes are connected; " TUNE_AGAIN);
	return why == NULL;
}

/* ---- one setting ---- */

struct setting {
	enum setup_key key;
	const char *name;
	struct recommendation rule;
	int running, saved;
	bool must_set, must_save;
	struct redis_conf_setting line;
};

/* Returns the value with which Redis would start, or SETTING_UNKNOWN. */
static int
read_saved_value(const struct tune_server *s, struct setting *x)
{
	const char *rest = x->line.value;
	char word[PATH_MAX];

	if (redis_conf_find(s->file, x->name, x->rule.alias, &x->line) != NULL)
		return SETTING_UNKNOWN;
	if (!x->line.is_found)
		return x->key == SETUP_DISKLESS && s->before_7 ? 0 : x->rule.built_in;
	(void)redis_file_read_word(&rest, word);
	if (x->rule.boolean)
		return strcasecmp(word, "yes") == 0;
	return config_value_number(word);
}

/* Returns false if there is nothing to do, or the setting cannot be read. */
static bool
read_setting(struct tune *t, struct tune_server *s, struct setting *x)
{
	const char *value, *why = tune_server_get(s, x->name, &value);

	if (why != NULL)
		tune_leave(t, s->name, x->name, why, "correct that; " TUNE_AGAIN);
	if (value == NULL)
		return false;
	x->running = config_value_number(value);
	x->must_set = !recommendation_accepts(&x->rule, x->running);
	if (s->file[0] == '\0')
		return x->must_set;
	/* The command line prevails, and the running value shows what it says. */
	if (!x->must_set && s->unit != NULL &&
	    units_has_argument(s->unit, text_of("--%s", x->name)))
		return false;
	x->saved = read_saved_value(s, x);
	x->must_save = !recommendation_accepts(&x->rule, x->saved);
	return x->must_set || x->must_save;
}

/* Returns true if the change is safe and will last. Otherwise it records why it is left. */
static bool
may_change(struct tune *t, struct tune_server *s, const struct setting *x, bool restarts_early)
{
	const char *why = x->must_save ? tune_server_check_saving(s, x->name, &x->line) : NULL;

	if (why != NULL) {
		tune_leave(t, s->name, x->name, why, "correct that; " TUNE_AGAIN);
		return false;
	}
	if (x->key == SETUP_APPENDONLY && x->must_set)
		return tune_aof_check(t, s);
	if (x->key == SETUP_MIN_REPLICAS)
		return may_require_replica(t, s, restarts_early);
	return true;
}

/*
 * Without a complete file, `appendonly yes` in redis.conf would make Redis start empty. Any
 * failover saves the running value there, and one may have done so during the wait.
 */
static const char *
turn_off_aof(struct tune_server *s, const struct setting *x, const char *failure)
{
	char why[TEXT_MAX];
	struct setting now = *x;

	snprintf(why, sizeof(why), "%s", failure);
	if (tune_server_set(s, x->name, "no") != NULL)
		return text_of("%s. The setting is still on, without a complete file", why);
	if (read_saved_value(s, &now) == 1 && tune_server_save(s, x->name, "no") != NULL)
		return text_of(
		    "%s. %s has appendonly yes, so Redis would start empty", why, s->file);
	return text_of("%s", why);
}

static const char *
change_setting(
    const struct tune *t, struct tune_server *s, const struct setting *x, const char *value)
{
	const char *why = x->must_set ? tune_server_set(s, x->name, value) : NULL;

	if (why == NULL && x->key == SETUP_APPENDONLY) {
		if (!t->given->json)
			printf("wait  %s writes its append-only file\n", s->name);
		fflush(stdout);
		why = tune_aof_wait(s);
		/* An interrupted run may have turned it on. */
		if (why != NULL && (x->must_set || !tune_aof_has_base(s)))
			return turn_off_aof(s, x, why);
	}
	return why == NULL && x->must_save ? tune_server_save(s, x->name, value) : why;
}

static void
tune_setting(struct tune *t, struct tune_server *s, enum setup_key key, bool restarts_early)
{
	struct setting x = { key, setup_name(key), .rule = recommendation_get(t->set, key) };
	const char *why = NULL;
	char value[16];

	if (!read_setting(t, s, &x) || !may_change(t, s, &x, restarts_early))
		return;
	snprintf(value, sizeof(value), "%s", recommendation_format(&x.rule, x.rule.least));
	if (tune_begin(t, &(struct tune_change){ x.must_set ? s->name : s->file, x.name,
	                      recommendation_format(&x.rule, x.must_set ? x.running : x.saved),
	                      value, x.rule.effect, x.rule.price }))
		why = change_setting(t, s, &x, value);
	(void)tune_end(t, why, "correct that; " TUNE_AGAIN);
}

void
tune_redis(struct tune *t, struct tune_server *s, bool restarts_early)
{
	for (int key = 0; key < SETUP_REDIS_KEYS; key++) {
		if (key != SETUP_APPENDONLY || !t->given->cache)
			tune_setting(t, s, (enum setup_key)key, restarts_early);
	}
}
