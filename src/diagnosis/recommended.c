/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Notes the servers that lack a recommended setting, and names `svipctl tune` or the commands that
 * correct them. Must say nothing of a value that could not be read.
 */
#include "recommended.h"

#include <stdio.h>
#include <string.h>

#include "cause_in.h"
#include "cluster/recommendation.h"

enum { INSTANCES_MAX = 4 }; /* for one setting; further ones are only counted */

/* Appends a part to a text of TEXT_MAX bytes, if it fits and leaves room for a last remark. */
static bool
append(char *text, const char *separator, const char *part)
{
	enum { REMARK_MAX = 100 };
	size_t len = strlen(text);

	if (len + strlen(separator) + strlen(part) >= TEXT_MAX - REMARK_MAX)
		return false;
	snprintf(text + len, TEXT_MAX - len, "%s%s", len > 0 ? separator : "", part);
	return true;
}

static const char *
name_of(enum recommended_key key)
{
	return key == RECOMMENDED_DOWN_AFTER ? "down-after" : recommended_name(key);
}

static const char *
commands_text(const struct cause *c, enum recommended_key key, const char *host, uint16_t port,
    const char *value)
{
	bool redis = key < RECOMMENDED_REDIS_KEYS;
	const char *cli = markup_cli(
	    c->set, redis ? set_redis_auth(c->set, c->conf) : &c->set->sentinel_auth, host, port);

	if (redis)
		return text_of("«%s CONFIG SET %s %s»; «%s CONFIG REWRITE»", cli,
		    recommended_name(key), value, cli);
	return text_of("«%s SENTINEL SET %s %s %s»", cli, text_shell(c->conf->name),
	    recommended_name(key), value);
}

/* The servers that lack the wanted value of a setting, and what to do about it. */
struct lack {
	int n;
	bool all_fine;   /* their values differ only from those of the other servers */
	bool needs_tune; /* `svipctl tune` would correct one of them */
	bool one_value;  /* they all have `value` */
	bool one_port;   /* they all have `port` */
	int value;
	uint16_t port;
	char where[TEXT_MAX], remedy[TEXT_MAX];
};

/* `tune` runs only on nodes, and changes no value that is fine. */
static bool
is_for_tune(const struct cause *c, enum recommended_key key, int server, int value)
{
	struct recommendation rule = recommendation_get(c->set, key);
	bool is_on_node =
	    key < RECOMMENDED_REDIS_KEYS || report_sentinel_node(c->report, server) != -1;

	return is_on_node && !rule.by_hand && !recommendation_accepts(&rule, value);
}

static const char *
advise_tune(enum recommended_key key, bool everywhere)
{
	const char *hosts = everywhere ? "on each node" : "on each such node";

	if (key == RECOMMENDED_MIN_REPLICAS)
		return text_of("unless it is a cache, %s: «svipctl tune»", hosts);
	return text_of("%s: «svipctl tune»", hosts);
}

/* Returns what must be true before the commands for a setting, or NULL. */
static const char *
name_condition(enum recommended_key key)
{
	return key == RECOMMENDED_MIN_REPLICAS
	           ? "only while that many replicas are connected, because writes fail otherwise"
	           : NULL;
}

static void
find_lack(const struct cause *c, enum recommended_key key, int servers, int want, struct lack *l)
{
	const struct setup *setup = &c->report->snapshot->setup[c->index];
	struct recommendation rule = recommendation_get(c->set, key);
	bool all_fit = true;

	*l = (struct lack){ .all_fine = true, .one_value = true, .one_port = true };
	if (name_condition(key) != NULL)
		(void)append(l->remedy, "", text_of("%s:", name_condition(key)));
	for (int i = 0; i < servers && setup->id == c->conf->id; i++) {
		int value = setup->value[key][i];
		struct svip_host host = key < RECOMMENDED_REDIS_KEYS
		                            ? setup_redis(c->set, c->conf, i)
		                            : c->set->sentinel[i];

		if (value == SETTING_UNKNOWN || value == want)
			continue;
		(void)append(l->where, ", ",
		    l->n > 0 && value == l->value
		        ? text_host(&host)
		        : text_of(
		              "%s on %s", recommendation_format(&rule, value), text_host(&host)));
		all_fit &= append(l->remedy, l->n > 0 ? "; " : " ",
		    commands_text(
		        c, key, host.name, host.port, recommendation_format(&rule, want)));
		l->all_fine &= recommendation_accepts(&rule, value);
		l->needs_tune |= is_for_tune(c, key, i, value);
		l->one_value &= l->n == 0 || value == l->value;
		l->one_port &= l->n == 0 || host.port == l->port;
		l->value = value;
		l->port = host.port;
		l->n++;
	}
	if (!all_fit)
		strcat(l->remedy, "; then check again, for the other servers");
}

/* The append-only file is the operator's decision, who has made it if only one server lacks it. */
static void
note_persistence(const struct cause *c, const struct lack *l, recommended_note *note, void *ctx)
{
	const int *value = c->report->snapshot->setup[c->index].value[RECOMMENDED_APPENDONLY];
	bool saves_nothing = c->slot->redis.save == DURABILITY_NOTHING;
	int with_file = 0;

	for (int i = 0; i < c->set->n_nodes; i++)
		with_file += value[i] == 1;
	if (with_file == 0)
		note(ctx, name_of(RECOMMENDED_APPENDONLY),
		    text_of("%s: %s", c->conf->name,
		        recommendation_describe_loss(saves_nothing ? "" : NULL)),
		    RECOMMENDATION_ADVISE_AOF, NULL);
	else
		note(ctx, name_of(RECOMMENDED_APPENDONLY),
		    text_of("%s: appendonly is %s: " RECOMMENDATION_MIXED_FILES, c->conf->name,
		        l->where),
		    with_file == c->set->n_nodes - 1
		        ? "on that node: «svipctl tune»"
		        : "give the file to all servers or to none. For all, on each such node: «svipctl tune --append-only»",
		    NULL);
}

/* Returns true if a server lacks the wanted value, and then calls note() unless that is NULL. */
static bool
compare(const struct cause *c, enum recommended_key key, recommended_note *note, void *ctx)
{
	struct recommendation rule = recommendation_get(c->set, key);
	int servers = key < RECOMMENDED_REDIS_KEYS ? c->set->n_nodes : c->set->n_sentinels;
	const int *value = c->report->snapshot->setup[c->index].value[key];
	int want = recommendation_choose_value(&rule, value, servers);
	const char *remedy, *brief = NULL;
	static struct lack l;

	if (recommendation_tolerates(&rule, value, servers))
		return false;
	find_lack(c, key, servers, want, &l);
	if (l.n == 0 || note == NULL)
		return l.n > 0;
	if (key == RECOMMENDED_APPENDONLY) {
		note_persistence(c, &l, note, ctx);
		return true;
	}
	remedy = l.remedy;
	if (l.needs_tune)
		remedy = advise_tune(key, l.n == servers);
	else if (l.n > 1 && l.one_port)
		brief = text_of("for each %s%s: %s", l.n == servers ? "host" : "of these hosts",
		    name_condition(key) != NULL ? text_of(", %s", name_condition(key)) : "",
		    commands_text(c, key, "HOST", l.port, recommendation_format(&rule, want)));
	note(ctx, name_of(key),
	    text_of("%s: %s is %s, and not %s%s", c->conf->name, recommended_name(key),
	        l.n == servers && l.one_value
	            ? text_of("%s on each host", recommendation_format(&rule, l.value))
	            : l.where,
	        recommendation_format(&rule, want),
	        l.all_fine ? " as on the others" : text_of(": %s", rule.effect)),
	    remedy, brief);
	return true;
}

static void
compare_servers(const struct report *r, enum recommended_key key, recommended_note *note, void *ctx)
{
	static struct cause c;
	int n = 0;

	CORE_EACH(i, r->core) {
		c = (struct cause){ .report = r,
			.set = r->set,
			.index = i,
			.slot = &r->slot[i],
			.conf = r->slot[i].conf };
		n += compare(&c, key, n < INSTANCES_MAX ? note : NULL, ctx);
	}
	if (n > INSTANCES_MAX)
		note(ctx, name_of(key),
		    text_of("%s also differs for %d more of the masters", recommended_name(key),
		        n - INSTANCES_MAX),
		    "correct those above, and check again", NULL);
}

/* A node without nftables advertises a longer guard. */
static bool
all_have_nftables(const struct report *r)
{
	for (int p = 0; p < r->set->n_nodes; p++) {
		const struct peer *peer = &r->core->peer[p];

		if (p != r->set->self && (!peer->heard_config || peer->guard_ms > r->set->guard_ms))
			return false;
	}
	return r->snapshot->fenced;
}

void
recommended_each(const struct report *r, recommended_note *note, void *ctx)
{
	if (r->set->n_nodes == 1)
		return;
	for (int key = 0; key < RECOMMENDED_KEYS; key++)
		compare_servers(r, (enum recommended_key)key, note, ctx);
	if (!r->set->auto_failover)
		note(ctx, "auto-failover",
		    "auto-failover is off: a failover waits for Sentinel's timeout",
		    text_of(
		        "in svipd.conf: auto-failover = \"on\"; then: «svipctl config apply %s»",
		        text_shell(r->set->file)),
		    NULL);
	if (r->set->fence == SET_FENCE_AUTO && all_have_nftables(r))
		note(ctx, "fence",
		    "fence is auto, although all nodes have nftables: the VIP comes up 2 s later if the cluster starts without one host",
		    "set fence = \"nftables\" as described under \"Change the configuration\" in OPERATE.md",
		    NULL);
}
