/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The table of recommended settings, and the commands that restore them. Must say nothing of a
 * value that could not be read.
 */
#include "recommended.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "cause_in.h"
#include "failover/trigger.h"

enum {
	PROBE_MS = 1000, /* the time for the last probe of a silent host to time out */
	DOWN_AFTER_MS = 10000,
	TOLERATED_DOWN_AFTER_MS = 5000, /* without auto-failover */
	FAILOVER_TIMEOUT_MS = 10000,
	DISKLESS_DELAY_S = 5,
	INSTANCES_MAX = 4, /* for one setting; further ones are only counted */
};

struct rule {
	int least, most; /* the values that are fine; the first is the recommended one */
	bool boolean;
	const char *effect;    /* of another value */
	const char *condition; /* what precedes the commands, or NULL */
	int tolerated;         /* unless 0, a value from here up is fine if all servers have it */
};

static struct rule
rule_of(const struct report *r, enum setup_key key)
{
	svip_ms before_sentinel = r->set->auto_failover_after_ms + TRIGGER_MARGIN_MS + PROBE_MS;
	svip_ms tolerated_ms = r->set->auto_failover ? before_sentinel : TOLERATED_DOWN_AFTER_MS;
	int majority = core_majority(r->core);
	const struct rule rules[SETUP_KEYS] = {
		[SETUP_APPENDONLY] = { 1, 1, true, "a master that restarts lacks its latest writes",
		    .condition = NULL },
		[SETUP_MIN_REPLICAS] = { r->set->n_nodes >= 3, INT_MAX, false,
		    "a master that is cut off from its replicas keeps accepting writes",
		    .condition =
		        "only while a replica is connected, because writes fail without one" },
		[SETUP_DISKLESS] = { 1, 1, true,
		    "the replicas may at once copy a master that has restarted with old data",
		    .condition = NULL },
		[SETUP_DISKLESS_DELAY] = { DISKLESS_DELAY_S, INT_MAX, false,
		    "svipd has less time to keep the replicas from copying old data",
		    .condition = NULL },
		[SETUP_IGNORE_DISK_ERRORS] = { 1, 1, true,
		    "a replica that cannot save aborts, and restarts with old data that Sentinel may promote",
		    .condition =
		        "if you accept that such a replica keeps running while its disk falls behind" },
		[SETUP_CRASH_MEMCHECK] = { 0, 0, true,
		    "a master that crashes tests its memory before it exits, and clients wait several seconds for each GB",
		    .condition =
		        "if you accept that a crash report no longer tells whether the RAM is faulty" },
		[SETUP_QUORUM] = { majority, majority, false,
		    "the quorum is not the smallest majority of the Sentinels", .condition = NULL },
		[SETUP_DOWN_AFTER] = { (int)max_ms(tolerated_ms, DOWN_AFTER_MS), INT_MAX, false,
		    r->set->auto_failover
		        ? "svipd leaves some failovers to Sentinel, which can take longer"
		        : "a short stall can cause a failover",
		    .tolerated = (int)tolerated_ms },
		[SETUP_FAILOVER_TIMEOUT] = { FAILOVER_TIMEOUT_MS, FAILOVER_TIMEOUT_MS, false,
		    "Sentinel waits twice that long before it repeats a failed failover",
		    .condition = NULL },
	};

	return rules[key];
}

static bool
is_fine(const struct rule *rule, int value)
{
	return value >= rule->least && value <= rule->most;
}

/*
 * Returns the value that all servers should have: the commonest of theirs that is fine, the larger
 * in a tie, or else the recommended one.
 */
static int
wanted(const struct rule *rule, const int *value, int n)
{
	int best = rule->least, most = 0;

	for (int i = 0; i < n; i++) {
		int same = 0;

		for (int k = 0; k < n && is_fine(rule, value[i]); k++)
			same += value[k] == value[i];
		if (same > most || (same == most && same > 0 && value[i] > best)) {
			best = value[i];
			most = same;
		}
	}
	return best;
}

/* Returns true if all servers that have answered have the same value, and that is tolerated. */
static bool
is_tolerated(const struct rule *rule, const int *value, int n)
{
	int common = SETTING_UNKNOWN;

	for (int i = 0; i < n; i++) {
		if (common == SETTING_UNKNOWN)
			common = value[i];
		if (value[i] != SETTING_UNKNOWN && value[i] != common)
			return false;
	}
	return rule->tolerated != 0 && common >= rule->tolerated;
}

static const char *
value_text(const struct rule *rule, int value)
{
	return !rule->boolean ? text_of("%d", value) : value != 0 ? "yes" : "no";
}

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
name_of(enum setup_key key)
{
	return key == SETUP_DOWN_AFTER ? "down-after" : setup_name(key);
}

static const char *
commands_text(
    const struct cause *c, enum setup_key key, const char *host, uint16_t port, const char *value)
{
	bool redis = key < SETUP_REDIS_KEYS;
	const char *cli = markup_cli(
	    c->set, redis ? set_redis_auth(c->set, c->conf) : &c->set->sentinel_auth, host, port);

	if (redis)
		return text_of(
		    "«%s CONFIG SET %s %s»; «%s CONFIG REWRITE»", cli, setup_name(key), value, cli);
	return text_of(
	    "«%s SENTINEL SET %s %s %s»", cli, text_shell(c->conf->name), setup_name(key), value);
}

/* The servers that lack the wanted value of a setting, and what to do about it. */
struct lack {
	int n;
	bool all_fine;  /* their values differ only from those of the other servers */
	bool one_value; /* they all have `value` */
	bool one_port;  /* they all have `port` */
	int value;
	uint16_t port;
	char where[TEXT_MAX], remedy[TEXT_MAX];
};

static void
find_lack(const struct cause *c, enum setup_key key, int servers, int want, struct lack *l)
{
	const struct setup *setup = &c->report->snapshot->setup[c->index];
	struct rule rule = rule_of(c->report, key);
	bool all_fit = true;

	*l = (struct lack){ .all_fine = true, .one_value = true, .one_port = true };
	if (rule.condition != NULL)
		(void)append(l->remedy, "", text_of("%s:", rule.condition));
	for (int i = 0; i < servers && setup->id == c->conf->id; i++) {
		int value = setup->value[key][i];
		struct svip_host host =
		    key < SETUP_REDIS_KEYS ? setup_redis(c->set, c->conf, i) : c->set->sentinel[i];

		if (value == SETTING_UNKNOWN || value == want)
			continue;
		(void)append(l->where, ", ",
		    l->n > 0 && value == l->value
		        ? text_host(&host)
		        : text_of("%s on %s", value_text(&rule, value), text_host(&host)));
		all_fit &= append(l->remedy, l->n > 0 ? "; " : " ",
		    commands_text(c, key, host.name, host.port, value_text(&rule, want)));
		l->all_fine &= is_fine(&rule, value);
		l->one_value &= l->n == 0 || value == l->value;
		l->one_port &= l->n == 0 || host.port == l->port;
		l->value = value;
		l->port = host.port;
		l->n++;
	}
	if (!all_fit)
		strcat(l->remedy, "; then check again, for the other servers");
}

/* Returns true if a server lacks the wanted value, and then calls note() unless that is NULL. */
static bool
compare(const struct cause *c, enum setup_key key, recommended_note *note, void *ctx)
{
	struct rule rule = rule_of(c->report, key);
	int servers = key < SETUP_REDIS_KEYS ? c->set->n_nodes : c->set->n_sentinels;
	const int *value = c->report->snapshot->setup[c->index].value[key];
	int want = wanted(&rule, value, servers);
	const char *remedy, *brief = NULL;
	static struct lack l;

	if (is_tolerated(&rule, value, servers))
		return false;
	find_lack(c, key, servers, want, &l);
	if (l.n == 0 || note == NULL)
		return l.n > 0;
	remedy = l.remedy;
	if (key == SETUP_APPENDONLY) /* a CONFIG REWRITE that comes too early can lose all data */
		remedy =
		    "unless it is a cache, follow \"Turn on the append-only file\" in OPERATE.md";
	else if (l.n > 1 && l.one_port)
		brief = text_of("for each %s%s: %s", l.n == servers ? "host" : "of these hosts",
		    rule.condition != NULL ? text_of(", %s", rule.condition) : "",
		    commands_text(c, key, "HOST", l.port, value_text(&rule, want)));
	note(ctx, name_of(key),
	    text_of("%s: %s is %s, and not %s%s", c->conf->name, setup_name(key),
	        l.n == servers && l.one_value
	            ? text_of("%s on each host", value_text(&rule, l.value))
	            : l.where,
	        value_text(&rule, want),
	        l.all_fine ? " as on the others" : text_of(": %s", rule.effect)),
	    remedy, brief);
	return true;
}

static void
compare_servers(const struct report *r, enum setup_key key, recommended_note *note, void *ctx)
{
	static struct cause c;
	int n = 0;

	CORE_EACH(i, r->core) {
		c = (struct cause){
			.report = r, .set = r->set, .index = i, .conf = r->slot[i].conf
		};
		n += compare(&c, key, n < INSTANCES_MAX ? note : NULL, ctx);
	}
	if (n > INSTANCES_MAX)
		note(ctx, name_of(key),
		    text_of("%s also differs for %d more of the masters", setup_name(key),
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
	for (int key = 0; key < SETUP_KEYS; key++)
		compare_servers(r, (enum setup_key)key, note, ctx);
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
