/* SPDX-License-Identifier: BSD-2-Clause */
/* The commands of a fake Redis 7.0, with the checks of processCommand() in its server.c. A command
 * that is unknown here fails the story, so that a new one cannot go unnoticed. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "world.h"

enum { WRITE_BYTES = 40, HELLO_BYTES = 140 };

#define OK "+OK\r\n"

bool
fake_redis_loading(const struct redis *r)
{
	return world_ms() < r->loading_until;
}

/* ---- commands ---- */

static void
replicaof(int h, const struct words *w, struct reply *out)
{
	bool none = strcasecmp(w->word[1], "NO") == 0;
	int master = none ? NOBODY : net_host(w->word[1]);

	if (!none && atoi(w->word[2]) == 0) {
		reply_raw(out, "-ERR Invalid master port\r\n");
	} else if (!none && master == NOBODY) {
		world_fail("redis.%c is to replicate the unknown host %s", 'A' + h, w->word[1]);
	} else if (!none && master == world->redis[h].master) {
		reply_raw(out, "+OK Already connected to specified master\r\n");
	} else {
		fake_replication_follow(h, master);
		reply_raw(out, OK);
	}
}

/* Of two pauses the stricter kind and the later end count (pauseClients()). */
static void
pause_clients(struct redis *r, const struct words *w)
{
	enum pause kind = strcasecmp(w->word[3], "WRITE") == 0 ? PAUSE_WRITE : PAUSE_ALL;
	int64_t end = world_ms() + atoi(w->word[2]);

	if (r->pause == PAUSE_OFF && end == world_ms())
		return;
	if (r->pause == PAUSE_OFF || end > r->pause_end)
		r->pause_end = end;
	if (kind > r->pause) {
		r->pause = kind;
		world_record("redis.%c pauses %s", 'A' + (int)(r - world->redis),
		    kind == PAUSE_ALL ? "all" : "writes");
	}
}

static void
serve_all(int h)
{
	EACH_LINK(l)
	{
		if (net_serves(l, h, REDIS_PORT))
			fake_redis_serve(l);
	}
}

static void
unpause(int h)
{
	if (world->redis[h].pause == PAUSE_OFF)
		return;
	world->redis[h].pause = PAUSE_OFF;
	world_record("redis.%c resumes", 'A' + h);
	world_after(0, serve_all, h);
}

static int
kill_clients(int h, const struct link *caller, const struct words *w)
{
	bool normal = words_are(w, "CLIENT KILL TYPE normal");
	bool at_vip = words_are(w, "CLIENT KILL LADDR " VIP ":6379");
	int n = 0;

	if (words_are(w, "CLIENT KILL TYPE slave") || words_are(w, "CLIENT KILL TYPE replica")) {
		for (int i = 0; i < HOSTS; i++) {
			n += world->redis[h].follower[i].link != LINK_DOWN;
			world->redis[h].follower[i].link = LINK_DOWN;
		}
	}
	EACH_LINK(l)
	{
		if (l != caller && net_serves(l, h, REDIS_PORT) &&
		    (normal || (at_vip && l->to_vip))) {
			net_close(l, SERVER, FIN);
			n++;
		}
	}
	return n;
}

static void
config(struct redis *r, const struct words *w, struct reply *out)
{
	const char *key = w->word[2];
	int *value = strcmp(key, "replica-priority") == 0        ? &r->priority
	             : strcmp(key, "min-replicas-to-write") == 0 ? &r->min_replicas
	                                                         : NULL;

	if (words_are(w, "CONFIG REWRITE")) {
		r->file.master = r->master;
		r->file.priority = r->priority;
		reply_raw(out, OK);
	} else if (value == NULL) {
		world_fail("the fake Redis does not know the setting in \"%s\"", w->line);
	} else if (words_are(w, "CONFIG GET")) {
		reply_raw(out, "*2\r\n");
		reply_bulk(out, key);
		reply_decimal(out, *value);
	} else if (w->word[3][strspn(w->word[3], "0123456789")] != '\0') {
		reply_raw(out,
		    "-ERR CONFIG SET failed (possibly related to argument '%s') - argument couldn't be parsed into an integer\r\n",
		    key);
	} else {
		*value = atoi(w->word[3]);
		reply_raw(out, OK);
	}
}

/* A Sentinel hears the hellos on every Redis that it is connected to. */
static void
publish(int h, const char *hello)
{
	if (world->redis[h].master == NOBODY)
		fake_replication_feed(h, 0, HELLO_BYTES, fake_redis_last(&world->redis[h])->keys);
	for (struct fake_sentinel *s = world->sentinel; s < world->sentinel + HOSTS; s++) {
		if (s->running && !s->frozen && s->redis[h].link != NULL && net_passes(h, s->host))
			fake_sentinel_hello(s, hello);
	}
}

static void
role(const struct redis *r, struct reply *out)
{
	static const char *const states[] = { "connect", "sync", "connected" };

	if (r->master == NOBODY) {
		reply_raw(out, "*3\r\n$6\r\nmaster\r\n:%u\r\n*0\r\n", fake_redis_last(r)->offset);
		return;
	}
	reply_raw(out, "*5\r\n$5\r\nslave\r\n");
	reply_bulk(out, net_name(r->master));
	reply_raw(out, ":%d\r\n", REDIS_PORT);
	reply_bulk(out, states[r->link]);
	reply_raw(out, ":%lld\r\n", r->link == LINK_UP ? fake_redis_last(r)->offset : -1LL);
}

static void
execute(int h, const struct link *l, const struct words *w, struct reply *out)
{
	struct redis *r = &world->redis[h];
	struct redis_report report;

	if (words_are(w, "SET")) {
		fake_replication_feed(
		    h, (uint32_t)atoi(w->word[1]), WRITE_BYTES, fake_redis_last(r)->keys + 1);
		reply_raw(out, OK);
	} else if (words_are(w, "PING")) {
		reply_raw(out, "+PONG\r\n");
	} else if (words_are(w, "INFO") && l != NULL && l->user == BY_SENTINEL) {
		fake_redis_report(h, &report);
		memcpy(out->bytes, &report, out->len = sizeof(report));
	} else if (words_are(w, "INFO")) {
		fake_redis_info(h, w, out);
	} else if (words_are(w, "ROLE")) {
		role(r, out);
	} else if (words_are(w, "PUBLISH")) {
		publish(h, w->word[2]);
		reply_raw(out, ":1\r\n");
	} else if (words_are(w, "REPLICAOF") || words_are(w, "SLAVEOF")) {
		replicaof(h, w, out);
	} else if (words_are(w, "CONFIG")) {
		config(r, w, out);
	} else if (words_are(w, "CLIENT KILL")) {
		reply_raw(out, ":%d\r\n", kill_clients(h, l, w));
	} else if (words_are(w, "COMMAND LIST")) {
		reply_raw(out, "*0\r\n");
	} else {
		if (words_are(w, "CLIENT PAUSE"))
			pause_clients(r, w);
		else if (words_are(w, "CLIENT UNPAUSE"))
			unpause(h);
		else if (words_are(w, "SAVE"))
			fake_data_copy(&r->snapshot, &r->data);
		else if (words_are(w, "FLUSHALL"))
			fake_replication_feed(h, 0, WRITE_BYTES, 0);
		else if (!words_are(w, "AUTH"))
			world_fail("the fake Redis does not know \"%s\"", w->line);
		reply_raw(out, OK);
	}
}

void
fake_redis_execute(int h, const char *line)
{
	struct reply out = { 0 };
	struct words w;

	words_split(&w, line);
	execute(h, NULL, &w, &out);
}

/* ---- checks before a command ---- */

static const char *
refusal(struct redis *r, const struct link *l, const struct words *w)
{
	const char *rule = words_refused(l, w);
	bool write = words_are(w, "SET"), ping = words_are(w, "PING");
	bool follows = words_are(w, "SLAVEOF") || words_are(w, "REPLICAOF");

	if (rule != NULL)
		return rule;
	if (w->n == 1 && (follows || words_are(w, "CONFIG") || words_are(w, "CLIENT")))
		return "ERR wrong number of arguments for this command";
	if (write && r->out_of_memory) {
		r->refused_oom++;
		return "OOM command not allowed when used memory > 'maxmemory'.";
	}
	if ((write || ping) && r->disk_error && r->master == NOBODY) {
		r->refused_misconf++;
		return "MISCONF Redis is configured to save RDB snapshots, but it's currently unable to persist to disk.";
	}
	if (write && r->master == NOBODY && fake_redis_good_replicas(r) < r->min_replicas) {
		r->refused_noreplicas++;
		return "NOREPLICAS Not enough good replicas to write.";
	}
	if (write && r->master != NOBODY)
		return "READONLY You can't write against a read only replica.";
	if (fake_redis_loading(r) && (write || ping || follows))
		return "LOADING Redis is loading the dataset in memory";
	return NULL;
}

static bool
must_wait(const struct redis *r, const struct words *w)
{
	return r->pause == PAUSE_ALL ||
	       (r->pause == PAUSE_WRITE && (words_are(w, "SET") || words_are(w, "PUBLISH")));
}

static void
exec(int h, struct link *l, struct reply *out)
{
	char *rest = l->queued, *line;
	struct words w;
	int n = 0;

	l->multi = false;
	if (l->multi_failed) {
		reply_raw(out, "-EXECABORT Transaction discarded because of previous errors.\r\n");
		return;
	}
	for (const char *at = rest; *at != '\0'; at++)
		n += *at == '\n';
	reply_raw(out, "*%d\r\n", n);
	while ((line = strsep(&rest, "\n")) != NULL && *line != '\0') {
		words_split(&w, line);
		execute(h, l, &w, out);
	}
}

static void
accept_command(int h, struct link *l, const struct words *w, struct reply *out)
{
	size_t used = strlen(l->queued);

	if (words_are(w, "MULTI")) {
		l->multi = true;
		l->multi_failed = false;
		l->queued[0] = '\0';
		reply_raw(out, OK);
	} else if (!l->multi) {
		execute(h, l, w, out);
	} else if (words_are(w, "EXEC")) {
		exec(h, l, out);
	} else {
		snprintf(l->queued + used, sizeof(l->queued) - used, "%s\n", w->line);
		reply_raw(out, "+QUEUED\r\n");
	}
}

void
fake_redis_serve(struct link *l)
{
	int h = l->end[SERVER].host;
	struct redis *r = &world->redis[h];
	struct message *m;
	struct reply out;
	struct words w;

	while (!r->frozen && (m = l->end[SERVER].inbox.first) != NULL) {
		const char *error;

		if (m->kind != DATA) {
			net_close(l, SERVER, DATA);
			return;
		}
		words_split(&w, m->bytes);
		error = refusal(r, l, &w);
		if (error != NULL ? *error == '\0' : must_wait(r, &w))
			return;
		queue_take(&l->end[SERVER].inbox);
		out.len = 0;
		if (error != NULL) {
			l->multi_failed = true;
			reply_raw(&out, "-%s\r\n", error);
		} else {
			accept_command(h, l, &w, &out);
		}
		if (l->end[SERVER].open)
			net_send(l, SERVER, m->tag, out.bytes, out.len);
		world_free(m);
	}
}

void
fake_redis_tick(int h)
{
	struct redis *r = &world->redis[h];

	world_after(TICK_MS * 1000, fake_redis_tick, h);
	if (!r->running || r->frozen)
		return;
	if (world_ms() >= r->pause_end)
		unpause(h);
	fake_replication_tick(h);
}
