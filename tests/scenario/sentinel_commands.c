/* SPDX-License-Identifier: BSD-2-Clause */
/* The commands and events of a fake Sentinel, with the fields that Redis 7.0 prints. A command that
 * is unknown here fails the story, so that a new one cannot go unnoticed. */
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "world.h"

static const char *
id_of(int host)
{
	return reply_id(0x5e000001u + (unsigned)host);
}

void
fake_sentinel_publish(struct fake_sentinel *s, const char *channel, const char *text)
{
	struct reply out;
	char word[64];

	world_record("sentinel.%c event: %s %s", 'A' + s->host, channel, text);
	snprintf(word, sizeof(word), " %s ", channel);
	out.len = 0;
	reply_raw(&out, "*3\r\n$7\r\nmessage\r\n");
	reply_bulk(&out, channel);
	reply_bulk(&out, text);
	EACH_LINK(l)
	{
		if (net_serves(l, s->host, SENTINEL_PORT) && strstr(l->channels, word) != NULL)
			net_send(l, SERVER, 0, out.bytes, out.len);
	}
}

/* ---- instances ---- */

struct fields {
	int n;
	struct reply text;
};

static void
put(struct fields *f, const char *name, const char *value)
{
	f->n += 2;
	reply_bulk(&f->text, name);
	reply_bulk(&f->text, value);
}

static void
put_number(struct fields *f, const char *name, int64_t value)
{
	f->n += 2;
	reply_bulk(&f->text, name);
	reply_decimal(&f->text, value);
}

static void
put_age(struct fields *f, const char *name, int64_t since)
{
	put_number(f, name, since != 0 ? world_ms() - since : 0);
}

static void
put_flags(struct fields *f, const struct fake_sentinel *s, const struct watched *w, bool peer)
{
	static const char *const reconf[] = { "", ",reconf_sent", ",reconf_inprog",
		",reconf_done" };
	bool master = w == &s->redis[s->master];
	char flags[160];

	snprintf(flags, sizeof(flags), "%s%s%s%s%s%s%s%s%s", w->s_down ? "s_down," : "",
	    master && s->o_down ? "o_down," : "",
	    master ? "master"
	    : peer ? "sentinel"
	           : "slave",
	    w->link == NULL ? ",disconnected" : "", w->master_down ? ",master_down" : "",
	    master && s->state != NO_FAILOVER ? ",failover_in_progress" : "",
	    s->promoted != NOBODY && w == &s->redis[s->promoted] ? ",promoted" : "",
	    reconf[w->reconf], master && s->forced ? ",force_failover" : "");
	put(f, "flags", flags);
}

static int
count_known(const struct watched *all)
{
	int n = 0;

	for (int h = 0; h < HOSTS; h++)
		n += all[h].known;
	return n;
}

static void
put_redis(struct fields *f, const struct fake_sentinel *s, const struct watched *w)
{
	put_age(f, "info-refresh", w->refreshed);
	put(f, "role-reported", w->says_master ? "master" : "slave");
	put_age(f, "role-reported-time", w->role_since);
	if (w == &s->redis[s->master]) {
		put_number(f, "config-epoch", s->config_epoch);
		put_number(f, "num-slaves", count_known(s->redis) - 1 + (s->alias[0] != '\0'));
		put_number(f, "num-other-sentinels", count_known(s->peer));
		put_number(f, "quorum", s->quorum);
		put_number(f, "failover-timeout", s->failover_timeout_ms);
		put_number(f, "parallel-syncs", s->parallel_syncs);
		return;
	}
	put_number(f, "master-link-down-time", w->info.link_down_ms);
	put(f, "master-link-status", w->info.linked ? "ok" : "err");
	put(f, "master-host", w->info.master != NOBODY ? net_name(w->info.master) : "?");
	put_number(f, "master-port", w->info.master != NOBODY ? REDIS_PORT : 0);
	put_number(f, "slave-priority", w->info.priority);
	put_number(f, "slave-repl-offset", w->info.offset);
	put_number(f, "replica-announced", !w->info.unannounced);
}

static void
describe(const struct fake_sentinel *s, int h, const char *address, bool peer, struct reply *out)
{
	static const char *const states[] = { "none", "wait_start", "select_slave",
		"send_slaveof_noone", "wait_promotion", "reconf_slaves", "update_config" };
	const struct watched *w = peer ? &s->peer[h] : &s->redis[h];
	bool master = !peer && h == s->master;
	struct fields f;
	char name[64];

	f.n = 0;
	f.text.len = 0;
	stpcpy(stpcpy(name, address), ":6379");
	put(&f, "name", master ? MASTER_NAME : peer ? id_of(h) : name);
	put(&f, "ip", address);
	put_number(&f, "port", peer ? SENTINEL_PORT : fake_redis_port(h));
	put(&f, "runid", peer ? id_of(h) : w->info.run_id != 0 ? reply_id(w->info.run_id) : "");
	put_flags(&f, s, w, peer);
	put_number(&f, "link-pending-commands", w->pending);
	if (master && s->state != NO_FAILOVER)
		put(&f, "failover-state", states[s->state]);
	put_age(&f, "last-ping-sent", w->ping_waits);
	put_age(&f, "last-ok-ping-reply", w->good_pong);
	put_age(&f, "last-ping-reply", w->pong);
	if (w->s_down)
		put_age(&f, "s-down-time", w->s_down_since);
	if (master && s->o_down)
		put_age(&f, "o-down-time", s->o_down_since);
	put_number(&f, "down-after-milliseconds", s->down_after_ms);
	if (peer) {
		put_age(&f, "last-hello-message", w->hello);
		put(&f, "voted-leader", w->leader != NOBODY ? id_of(w->leader) : "?");
		put_number(&f, "voted-leader-epoch", w->leader_epoch);
	} else {
		put_redis(&f, s, w);
	}
	reply_raw(out, "*%d\r\n%s", f.n, f.text.bytes);
}

static void
list(const struct fake_sentinel *s, bool peers, struct reply *out)
{
	int listed[HOSTS], n = 0;
	bool alias = !peers && s->alias[0] != '\0';

	for (int h = 0; h < HOSTS; h++) {
		if (peers ? s->peer[h].known
		          : s->redis[h].known && h != s->master && !s->redis[h].info.unannounced)
			listed[n++] = h;
	}
	reply_raw(out, "*%d\r\n", n + alias);
	if (alias)
		describe(s, s->host, s->alias, false, out);
	for (int i = 0; i < n; i++)
		describe(s, listed[i], net_name(listed[i]), peers, out);
}

static void
info_cache(const struct fake_sentinel *s, struct reply *out)
{
	char text[96];

	reply_raw(out, "*2\r\n$8\r\n" MASTER_NAME "\r\n*%d\r\n", count_known(s->redis));
	for (int i = 0; i < HOSTS; i++) {
		const struct watched *w = &s->redis[(s->master + i) % HOSTS];

		if (!w->known)
			continue;
		reply_raw(out, "*2\r\n:%lld\r\n",
		    w->refreshed != 0 ? (long long)(world_ms() - w->refreshed) : 0);
		snprintf(text, sizeof(text),
		    "role:slave\r\nslave_priority:%d\r\nreplica_announced:%d\r\n", w->info.priority,
		    !w->info.unannounced);
		if (w->refreshed == 0)
			reply_raw(out, "$-1\r\n");
		else
			reply_bulk(out, w->says_master ? "role:master\r\n" : text);
	}
}

/* ---- commands ---- */

static void
check_quorum(const struct fake_sentinel *s, struct reply *out)
{
	int usable = 1;

	for (int h = 0; h < HOSTS; h++)
		usable += s->peer[h].known && !s->peer[h].s_down;
	if (usable >= s->quorum && usable > (count_known(s->peer) + 1) / 2)
		reply_raw(out,
		    "+OK %d usable Sentinels. Quorum and failover authorization can be reached\r\n",
		    usable);
	else
		reply_raw(out,
		    "-NOQUORUM %d usable Sentinels. Not enough available Sentinels to reach the specified quorum for this master\r\n",
		    usable);
}

static void
force_failover(struct fake_sentinel *s, struct reply *out)
{
	if (s->state != NO_FAILOVER) {
		reply_raw(out, "-INPROG Failover already in progress\r\n");
	} else if (fake_failover_select(s) == NOBODY) {
		reply_raw(out, "-NOGOODSLAVE No suitable replica to promote\r\n");
	} else {
		fake_failover_start(s);
		s->forced = true;
		reply_raw(out, "+OK\r\n");
	}
}

static void
set(struct fake_sentinel *s, const struct words *w, struct reply *out)
{
	const char *key = w->word[3];
	int *value = strcmp(key, "failover-timeout") == 0          ? &s->failover_timeout_ms
	             : strcmp(key, "down-after-milliseconds") == 0 ? &s->down_after_ms
	             : strcmp(key, "quorum") == 0                  ? &s->quorum
	             : strcmp(key, "parallel-syncs") == 0          ? &s->parallel_syncs
	                                                           : NULL;
	char text[160];

	if (value == NULL) {
		reply_raw(out,
		    "-ERR Unknown option or number of arguments for SENTINEL SET '%s'\r\n", key);
	} else if (atoi(w->word[4]) <= 0) {
		reply_raw(
		    out, "-ERR Invalid argument '%s' for SENTINEL SET '%s'\r\n", w->word[4], key);
	} else {
		*value = atoi(w->word[4]);
		snprintf(text, sizeof(text), "master " MASTER_NAME " %s 6379 %s %d",
		    net_name(s->master), key, *value);
		fake_sentinel_publish(s, "+set", text);
		reply_raw(out, "%s\r\n",
		    fake_sentinel_flush(s) ? "+OK" : "-ERR Failed to save config file");
	}
}

static void
reset(struct fake_sentinel *s, const char *pattern, struct reply *out)
{
	bool matches = fnmatch(pattern, MASTER_NAME, 0) == 0;

	if (matches) {
		s->alias[0] = '\0';
		fake_sentinel_reset(s, true);
		fake_sentinel_event(s, "+reset-master", s->master);
	}
	reply_raw(out, ":%d\r\n", matches);
}

/* Only fake Sentinels ask this, so hosts are numbers and the reply is one line. */
static void
is_master_down(struct fake_sentinel *s, const struct words *w, struct reply *out)
{
	bool same = atoi(w->word[2]) == s->master, votes = same && atoi(w->word[4]) != NOBODY;

	if (votes)
		fake_failover_vote(s, atoll(w->word[3]), atoi(w->word[4]));
	reply_raw(out, "+%d %d %lld\r\n", same && s->tilt_since == 0 && s->redis[s->master].s_down,
	    votes ? s->leader : NOBODY, (long long)s->leader_epoch);
}

static void
about_master(struct fake_sentinel *s, const struct words *w, struct reply *out)
{
	bool address = words_are(w, "SENTINEL GET-MASTER-ADDR-BY-NAME");

	if (strcmp(w->word[2], MASTER_NAME) != 0) {
		reply_raw(out, "%s\r\n", address ? "*-1" : "-ERR No such master with that name");
	} else if (address) {
		reply_raw(out, "*2\r\n");
		reply_bulk(out, net_name(fake_sentinel_named(s)));
		reply_decimal(out, fake_redis_port(fake_sentinel_named(s)));
	} else if (words_are(w, "SENTINEL MASTER")) {
		describe(s, s->master, net_name(s->master), false, out);
	} else if (words_are(w, "SENTINEL REPLICAS") || words_are(w, "SENTINEL SLAVES")) {
		list(s, false, out);
	} else if (words_are(w, "SENTINEL SENTINELS")) {
		list(s, true, out);
	} else if (words_are(w, "SENTINEL CKQUORUM")) {
		check_quorum(s, out);
	} else if (words_are(w, "SENTINEL INFO-CACHE")) {
		info_cache(s, out);
	} else if (words_are(w, "SENTINEL FAILOVER")) {
		force_failover(s, out);
	} else if (words_are(w, "SENTINEL SET")) {
		set(s, w, out);
	} else {
		world_fail("the fake Sentinel does not know \"%s\"", w->line);
	}
}

static void
info(const struct fake_sentinel *s, struct reply *out)
{
	char text[576];
	bool two = s->second_name[0] != '\0';

	snprintf(text, sizeof(text),
	    "# Sentinel\r\nsentinel_masters:%d\r\nsentinel_tilt:%d\r\n"
	    "sentinel_tilt_since_seconds:%lld\r\n"
	    "master0:name=" MASTER_NAME ",status=%s,address=%s:6379,slaves=%d,sentinels=%d\r\n",
	    1 + two, s->tilt_since != 0,
	    s->tilt_since != 0 ? (long long)(world_ms() - s->tilt_since) / 1000 : -1,
	    s->o_down                    ? "odown"
	    : s->redis[s->master].s_down ? "sdown"
	                                 : "ok",
	    net_name(s->master), count_known(s->redis) - 1, count_known(s->peer) + 1);
	if (two)
		snprintf(text + strlen(text), sizeof(text) - strlen(text),
		    "master1:name=spare,status=ok,address=%s,slaves=0,sentinels=1\r\n",
		    s->second_name);
	if (s->valkey_version[0] != '\0')
		snprintf(text + strlen(text), sizeof(text) - strlen(text),
		    "valkey_version:%s\r\nacl_access_denied_channel:%lld\r\n", s->valkey_version,
		    s->denies_every_ms != 0 ? (long long)world_ms() / s->denies_every_ms : 0);
	reply_bulk(out, text);
}

static void
execute(struct fake_sentinel *s, struct link *l, const struct words *w, struct reply *out)
{
	size_t used = strlen(l->channels);

	if (words_are(w, "PING")) {
		reply_raw(out, "%s\r\n", used > 0 ? "*2\r\n$4\r\npong\r\n$0\r\n" : "+PONG");
	} else if (words_are(w, "AUTH")) {
		reply_raw(out, "+OK\r\n");
	} else if (words_are(w, "INFO")) {
		info(s, out);
	} else if (words_are(w, "PUBLISH")) {
		fake_sentinel_hello(s, w->word[2]);
		reply_raw(out, ":1\r\n");
	} else if (words_are(w, "SUBSCRIBE")) {
		snprintf(l->channels + used, sizeof(l->channels) - used, " %s ", w->word[1]);
		reply_raw(out, "*3\r\n$9\r\nsubscribe\r\n");
		reply_bulk(out, w->word[1]);
		reply_raw(out, ":1\r\n");
	} else if (words_are(w, "SENTINEL RESET")) {
		reset(s, w->word[2], out);
	} else if (words_are(w, "SENTINEL MYID")) {
		reply_bulk(out, id_of(s->cloned ? A : s->host));
	} else if (words_are(w, "SENTINEL IS-MASTER-DOWN-BY-ADDR")) {
		is_master_down(s, w, out);
	} else if (words_are(w, "SENTINEL")) {
		about_master(s, w, out);
	} else {
		world_fail("the fake Sentinel does not know \"%s\"", w->line);
	}
}

void
fake_sentinel_execute(int h, const char *line)
{
	struct reply out = { 0 };
	struct words w;

	words_split(&w, line);
	execute(&world->sentinel[h], &(struct link){ 0 }, &w, &out);
	if (out.bytes[0] == '-')
		world_record(
		    "sentinel.%c refuses %s: %.*s", 'A' + h, line, (int)out.len - 3, out.bytes + 1);
}

void
fake_sentinel_serve(struct link *l)
{
	struct fake_sentinel *s = &world->sentinel[l->end[SERVER].host];
	struct message *m;
	struct reply out;
	struct words w;

	while (!fake_sentinel_blocked(s) && (m = l->end[SERVER].inbox.first) != NULL) {
		const char *error;

		if (m->kind != DATA) {
			net_close(l, SERVER, DATA);
			return;
		}
		words_split(&w, m->bytes);
		error = words_refused(l, &w);
		if (error != NULL && *error == '\0')
			return;
		queue_take(&l->end[SERVER].inbox);
		out.len = 0;
		if (error != NULL)
			reply_raw(&out, "-%s\r\n", error);
		else
			execute(s, l, &w, &out);
		if (out.bytes[0] == '-' && words_are(&w, "SENTINEL FAILOVER"))
			world_record("sentinel.%c refuses: %.*s", 'A' + s->host, (int)out.len - 3,
			    out.bytes + 1);
		net_send(l, SERVER, m->tag, out.bytes, out.len);
		world_free(m);
	}
}
