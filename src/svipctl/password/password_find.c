/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Finds the Sentinels and the Redis servers, also on hosts without svipd. Must take a Redis only
 * from the lists of its cluster: the same port on another node may belong to another master.
 */
#include "password_in.h"

#include <stdio.h>
#include <stdlib.h>

#include "svipctl/shared/command.h"
#include "util/text.h"

enum { ADDRESSES_MAX = 16384 }; /* each server names more of them */

struct search {
	struct password *p;
	json_t *tried;                     /* the addresses, as keys */
	const struct set_instance *master; /* whose servers are sought; NULL: the Sentinels */
	bool has_master;                   /* one of them has that role */
};

static struct password_server *
find_by_id(const struct password *p, const char *id)
{
	PASSWORD_EACH(s, p) {
		if (strcmp(s->id, id) == 0)
			return s;
	}
	return NULL;
}

/* Appends a server, unless it is known under another address. */
static void
add_server(struct password *p, struct password_server *s)
{
	struct password_server **end = &p->servers;

	if (find_by_id(p, s->id) != NULL) {
		password_server_close(s);
		return;
	}
	while (*end != NULL)
		end = &(*end)->next;
	*end = s;
}

/* Returns false if the server is absent. */
static bool
visit(struct search *f, const struct svip_host *host)
{
	struct password_server *s;

	if (json_object_get(f->tried, text_host(host)) != NULL)
		return true;
	if (json_object_size(f->tried) == ADDRESSES_MAX)
		password_fail(f->p, "the servers list too many others: " PASSWORD_BY_HAND);
	json_object_set_new(f->tried, text_host(host), json_true());
	s = password_server_open(f->p, f->master, host);
	if (s == NULL)
		return false;
	f->has_master |= server_info_is(s->info, "role", "master");
	add_server(f->p, s);
	return true;
}

/* A tool that reads the replication stream has no port, and is no server. */
static void
visit_address(struct search *f, const char *name, const char *port)
{
	const char *text = text_of(strchr(name, ':') != NULL ? "[%s]:%s" : "%s:%s", name, port);
	struct svip_host host;

	if (atoi(port) <= 0)
		return;
	if (!svip_host_parse(text, 0, &host))
		password_fail(
		    f->p, text_of("a server lists the invalid address %s: " PASSWORD_BY_HAND,
		              markup_escape(text)));
	(void)visit(f, &host);
}

/* A known server is not tried at another address, for which its certificate may not be valid. */
static void
visit_listed(struct search *f, const redisReply *entry)
{
	if (find_by_id(f->p, conn_field(entry, "runid")) == NULL)
		visit_address(f, conn_field(entry, "ip"), conn_field(entry, "port"));
}

static void
visit_list(struct search *f, const redisReply *list)
{
	for (size_t i = 0; i < list->elements; i++)
		visit_listed(f, list->element[i]);
}

/* ---- the Sentinels ---- */

/* Sentinels log in to each other for all their masters, also for those that svipd does not know. */
static void
visit_peers(struct search *f, struct password_server *s)
{
	for (size_t i = 0; i < s->masters->elements; i++) {
		const char *name = conn_field(s->masters->element[i], "name");

		if (password_scope_has_sentinels(f->p) ||
		    password_scope_has_master_named(f->p, name))
			visit_list(f, password_server_ask(f->p, s, "SENTINEL SENTINELS %s", name));
	}
}

static void
find_sentinels(struct search *f)
{
	const struct settings *set = f->p->set;
	int present = 0;

	for (int k = 0; k < set->n_sentinels; k++)
		present += visit(f, &set->sentinel[k]);
	if (present <= set->n_sentinels / 2)
		password_fail(f->p,
		    text_of(
		        "only %d of the %d Sentinels answer, and this command needs a majority: start the others",
		        present, set->n_sentinels));
	PASSWORD_EACH(s, f->p)
		visit_peers(f, s);
}

/* A master that only this host cannot reach would be left with the old password. */
static void
check_masters_present(struct password *p, const struct password_server *sentinel)
{
	for (size_t i = 0; i < sentinel->masters->elements; i++) {
		const redisReply *master = sentinel->masters->element[i];
		const char *name = conn_field(master, "name"), *host = conn_field(master, "ip");

		if (command_find_master(p->set, name) != NULL && password_scope_is_absent(p, host))
			password_fail(p,
			    text_of(
			        "%s names %s as the master of %s, so that host cannot be absent: wait for the failover",
			        sentinel->name, markup_escape(host), name));
	}
}

/* ---- the Redis servers ---- */

static void
visit_monitored(struct search *f, struct password_server *sentinel)
{
	const char *name = f->master->name;
	const redisReply *master;

	if (!password_server_monitors(sentinel, name))
		return;
	master = password_server_ask(f->p, sentinel, "SENTINEL MASTER %s", name);
	visit_address(f, conn_field(master, "ip"), conn_field(master, "port"));
	visit_list(f, password_server_ask(f->p, sentinel, "SENTINEL REPLICAS %s", name));
}

/* Sentinel lists no replica of a replica, and none with `replica-announced no`. */
static void
visit_connected(struct search *f, const struct password_server *s)
{
	char name[256], port[8];

	for (int i = 0; i < server_info_number(s->info, "connected_slaves"); i++) {
		const char *line = server_info_text(s->info, text_of("slave%d", i));

		if (sscanf(line, "ip=%255[^,],port=%7[^,]", name, port) == 2)
			visit_address(f, name, port);
	}
}

static void
find_redis_servers(struct search *f)
{
	PASSWORD_EACH(s, f->p) {
		if (s->master == NULL)
			visit_monitored(f, s);
		else if (s->master == f->master)
			visit_connected(f, s);
	}
	if (!f->has_master)
		password_fail(f->p,
		    text_of(
		        "no Redis of %s is a master: repair that first, with the help of svipctl status",
		        f->master->name));
}

/* A replica that has been away may be in no list, and be unable to log in to its master. */
static void
find_local_redis(struct search *f, const struct set_instance *in)
{
	struct password_server *s = password_server_open(f->p, in, &in->redis), *known;
	struct svip_host followed;

	if (s == NULL)
		password_fail(f->p, "this node's own Redis cannot be absent: start it");
	known = find_by_id(f->p, s->id);
	followed = server_info_master(s->info);
	(known ?: s)->is_local = true;
	add_server(f->p, s);
	if (known == NULL &&
	    (followed.port == 0 || json_object_get(f->tried, text_host(&followed)) == NULL))
		password_fail(f->p,
		    text_of(
		        "svipd logs in to %s with %s, but that is no server of a master that uses this file: see svipctl status, or " PASSWORD_BY_HAND,
		        s->name, f->p->file));
}

void
password_find_servers(struct password *p)
{
	static struct search f; /* static: a failure exits, and that is no leak */
	const struct set_instance *end = p->set->instance + p->set->n_instances;

	f = (struct search){ .p = p, .tried = json_object() };
	find_sentinels(&f);
	PASSWORD_EACH(s, p)
		check_masters_present(p, s);
	for (f.master = p->set->instance; f.master < end; f.master++) {
		f.has_master = false;
		if (password_scope_has_master(p, f.master))
			find_redis_servers(&f);
	}
	for (const struct set_instance *in = p->set->instance; in < end; in++) {
		if (password_scope_has_master(p, in))
			find_local_redis(&f, in);
	}
	json_decref(f.tried);
}
