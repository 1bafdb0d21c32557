/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sets the recommended timeouts on the Sentinels of this host, which save them by themselves. Must
 * only read the other Sentinels, and change nothing during a failover.
 */
#include "tune_in.h"

#include <netdb.h>
#include <stdio.h>
#include <string.h>

#include "svipctl/probe/interfaces.h"
#include "util/text.h"

/* The connections are opened when they are first needed. */
struct sentinels {
	struct conn conn[SVIP_SENTINELS_MAX];
	bool is_open[SVIP_SENTINELS_MAX];
	char why[SVIP_SENTINELS_MAX][2 * SVIP_TEXT_MAX]; /* the login has failed; or empty */
};

static bool
is_on_this_host(const struct svip_host *host)
{
	struct addrinfo *all;
	struct svip_addr addr;
	bool found = false;

	if (getaddrinfo(host->name, NULL, &(struct addrinfo){ .ai_socktype = SOCK_STREAM }, &all) !=
	    0)
		return false;
	for (const struct addrinfo *a = all; a != NULL && !found; a = a->ai_next)
		found = svip_addr_from(a->ai_addr, &addr) &&
		        (svip_addr_loopback(&addr) || interfaces_have_address(&addr));
	freeaddrinfo(all);
	return found;
}

/* Returns the reply to SENTINEL MASTER, which the caller frees; or NULL, and sets *why. */
static redisReply *
ask_master(
    const struct tune *t, struct sentinels *all, int sentinel, const char *master, const char **why)
{
	struct conn *c = &all->conn[sentinel];
	redisReply *reply;

	if (!all->is_open[sentinel])
		text_fit(all->why[sentinel], sizeof(all->why[0]),
		    server_connect(c, &t->set->sentinel_auth, &t->set->sentinel[sentinel]) ?: "");
	all->is_open[sentinel] = true;
	*why = all->why[sentinel];
	if (**why != '\0')
		return NULL;
	reply = conn_command(c, "SENTINEL MASTER %s", master);
	*why = server_check_reply(c, reply);
	if (*why == NULL)
		return reply;
	freeReplyObject(reply);
	return NULL;
}

/* Returns true if any Sentinel is failing over. A new timeout could abort that failover. */
static bool
read_values(const struct tune *t, struct sentinels *all, const char *master,
    enum recommended_key key, int value[SVIP_SENTINELS_MAX])
{
	bool fails_over = false;

	for (int i = 0; i < t->set->n_sentinels; i++) {
		const char *why;
		redisReply *reply = ask_master(t, all, i, master, &why);

		value[i] = SETTING_UNKNOWN;
		if (reply == NULL)
			continue;
		value[i] = config_value_number(conn_field(reply, recommended_name(key)));
		fails_over |= strstr(conn_field(reply, "flags"), "failover_in_progress") != NULL;
		freeReplyObject(reply);
	}
	return fails_over;
}

static const char *
set_value(struct conn *c, const char *master, enum recommended_key key, const char *value)
{
	redisReply *reply =
	    conn_command(c, "SENTINEL SET %s %s %s", master, recommended_name(key), value);
	const char *why = server_check_reply(c, reply);

	freeReplyObject(reply);
	return why;
}

/* One master on one local Sentinel. */
struct monitor {
	int sentinel;
	const char *master;
	char name[SVIP_TEXT_MAX + 2 * SVIP_NAME_MAX];
};

static void
tune_timeout(struct tune *t, struct sentinels *all, const struct monitor *m,
    enum recommended_key key, int own)
{
	struct recommendation rule = recommendation_get(t->set, key);
	int value[SVIP_SENTINELS_MAX], n = t->set->n_sentinels;
	const char *wanted, *why;
	bool fails_over;

	if (rule.by_hand || recommendation_accepts(&rule, own))
		return;
	fails_over = read_values(t, all, m->master, key, value);
	if (recommendation_tolerates(&rule, value, n))
		return;
	if (fails_over) {
		tune_leave(t, m->name, recommended_name(key), "a failover is in progress",
		    "wait until it has ended; " TUNE_AGAIN);
		return;
	}
	why = server_check_permission(&all->conn[m->sentinel], "SENTINEL");
	wanted = recommendation_format(&rule, recommendation_choose_value(&rule, value, n));
	if (tune_begin(
	        t, &(struct tune_change){ m->name, recommended_name(key),
	               recommendation_format(&rule, own), wanted, rule.effect, rule.price }) &&
	    why == NULL)
		why = set_value(&all->conn[m->sentinel], m->master, key, wanted);
	(void)tune_end(t, why,
	    "let Sentinel write its file, and give the login in svipd.conf '+sentinel|set'; " TUNE_AGAIN);
}

static void
tune_monitor(struct tune *t, struct sentinels *all, int sentinel, const char *master)
{
	struct monitor m = { .sentinel = sentinel, .master = master };
	const char *why;
	redisReply *reply = ask_master(t, all, sentinel, master, &why);

	snprintf(m.name, sizeof(m.name), "Sentinel %s, master %s",
	    svip_host_shown(&t->set->sentinel[sentinel]), master);
	if (reply == NULL) {
		tune_leave(t, m.name, NULL, why,
		    "make sure that it runs, monitors this master, and accepts the login in svipd.conf; " TUNE_AGAIN);
		return;
	}
	for (int key = RECOMMENDED_REDIS_KEYS; key < RECOMMENDED_KEYS; key++)
		tune_timeout(t, all, &m, (enum recommended_key)key,
		    config_value_number(
		        conn_field(reply, recommended_name((enum recommended_key)key))));
	freeReplyObject(reply);
}

void
tune_sentinels(struct tune *t)
{
	struct sentinels all = { .is_open = { false } };

	for (int k = 0; k < t->set->n_sentinels; k++) {
		if (!is_on_this_host(&t->set->sentinel[k]))
			continue;
		for (int i = 0; i < t->set->n_instances; i++) {
			if (tune_covers(t, &t->set->instance[i]))
				tune_monitor(t, &all, k, t->set->instance[i].name);
		}
	}
	for (int k = 0; k < t->set->n_sentinels; k++) {
		if (all.is_open[k])
			conn_close(&all.conn[k]);
	}
}
