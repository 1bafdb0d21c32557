/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Chooses those of Sentinel's masters that svipd can follow, and says how to remove the others.
 * Must not change Sentinel itself.
 */
#include "generate_in.h"

#include <err.h>
#include <stdlib.h>
#include <string.h>

#include "util/text.h"

/* The master in the sentinel.conf that Redis and Valkey ship. */
static const char example_name[] = "mymaster";

static const char *
name_of(const redisReply *master)
{
	return conn_field(master, "name");
}

/* Returns port 0 if the address is not valid. */
static struct svip_host
host_of(const redisReply *master)
{
	struct svip_host host;

	return svip_host_parse(
	           conn_field(master, "ip"), (uint16_t)atoi(conn_field(master, "port")), &host)
	           ? host
	           : (struct svip_host){ .port = 0 };
}

static int
name_order(const void *a, const void *b)
{
	return strcmp(
	    name_of(*(const redisReply *const *)a), name_of(*(const redisReply *const *)b));
}

const char *
generate_masters_cli(struct generate_conn *sentinel, const struct given *g)
{
	redisReply *r = generate_command(sentinel, "INFO server");
	bool valkey =
	    r != NULL && r->type == REDIS_REPLY_STRING && strstr(r->str, "valkey_version:") != NULL;
	const char *tls = g->ca_file == NULL ? ""
	                                     : markup_cli_tls(g->ca_file, g->cert_file, g->key_file,
	                                           g->server_name);

	freeReplyObject(r);
	return text_of("%s%s-cli -h %s -p %u%s%s%s",
	    !sentinel->logged_in && getenv("REDISCLI_AUTH") != NULL ? MARKUP_NO_AUTH : "",
	    valkey ? "valkey" : "redis", sentinel->host.name, sentinel->host.port, tls,
	    sentinel->logged_in && g->user != NULL ? text_of(" --user %s", text_shell(g->user))
	                                           : "",
	    sentinel->logged_in ? " --askpass" : "");
}

static void
advise_removal(struct generate_conn *sentinel, const struct given *g, const redisReply *master)
{
	warnx("to remove it, send this to each Sentinel that has it: %s SENTINEL REMOVE %s",
	    generate_masters_cli(sentinel, g), name_of(master));
}

/*
 * Exits if a master is monitored at a loopback address. Skipping it is not enough: Sentinel then
 * announces itself at that address, too, so its list of the other Sentinels can't be trusted.
 */
static void
refuse_loopback(
    const struct generate_masters *all, struct generate_conn *sentinel, const struct given *g)
{
	bool found = false;

	for (size_t i = 0; i < all->n; i++) {
		const redisReply *master = all->master[i];
		struct svip_host host = host_of(master);

		if (!svip_host_loopback(&host))
			continue;
		found = true;
		generate_complain(name_of(master),
		    text_of(
		        "Sentinel monitors this master at %s, a loopback address, which other hosts can't reach%s",
		        text_host(&host),
		        strcmp(name_of(master), example_name) == 0
		            ? "; the packaged sentinel.conf has such a line"
		            : ""));
		advise_removal(sentinel, g, master);
		warnx(
		    "if you need it, add it again with its host's network address, and restore its settings with SENTINEL SET: %s SENTINEL MONITOR %s ADDRESS %u %d",
		    generate_masters_cli(sentinel, g), name_of(master), host.port,
		    atoi(conn_field(master, "quorum")));
	}
	if (found)
		exit(FAILED);
}

/*
 * Keeps one name for each Redis. Sentinel fails over each name by itself, so two names can give the
 * same servers two masters.
 */
static void
skip_second_names(
    struct generate_masters *all, struct generate_conn *sentinel, const struct given *g)
{
	static struct svip_host seen[SVIP_INSTANCES_MAX];
	size_t kept = 0;

	for (size_t i = 0; i < all->n; i++) {
		const redisReply *skipped = all->master[i];
		struct svip_host host = host_of(skipped);
		int k = svip_host_find(&host, seen, (int)kept);

		if (k == -1) {
			seen[kept] = host;
			all->master[kept++] = all->master[i];
			continue;
		}
		if (strcmp(name_of(all->master[k]), example_name) == 0) {
			skipped = all->master[k];
			all->master[k] = all->master[i];
		}
		generate_complain(name_of(skipped),
		    text_of(
		        "this master is skipped: it is the same Redis as %s, %s, and the failovers of two names can promote different replicas",
		        name_of(all->master[k]), text_host(&host)));
		advise_removal(sentinel, g, skipped);
	}
	all->n = kept;
}

void
generate_masters_choose(struct generate_masters *all, const redisReply *masters,
    struct generate_conn *sentinel, const struct given *g)
{
	for (size_t i = 0; masters->type == REDIS_REPLY_ARRAY && i < masters->elements; i++) {
		const char *name = name_of(masters->element[i]);

		/* Validate the name, or a Sentinel could inject lines into the configuration. */
		if (svip_name_fault(name) == NULL && all->n < SVIP_INSTANCES_MAX)
			all->master[all->n++] = masters->element[i];
		else
			generate_complain(name,
			    "this master is skipped: svipd supports up to 1024, with names of at most 63 letters, digits, '_', '.' and '-'");
	}
	qsort(all->master, all->n, sizeof(all->master[0]), name_order);
	refuse_loopback(all, sentinel, g);
	skip_second_names(all, sentinel, g);
	qsort(all->master, all->n, sizeof(all->master[0]), name_order);
}
