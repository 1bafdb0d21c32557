/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Builds the table of `svipctl check` from the self-test (vip/selftest.c) and this node's state.
 * "missing" means that svipd cannot keep its promises; "degraded" that it keeps them less well.
 * These rows appear only in `check` and the log: whatever `status` and `why` should show belongs in
 * causes.c. No decision depends on them.
 */
#include "check.h"

#include <errno.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "causes.h"
#include "exposure.h"
#include "recommended.h"
#include "routes.h"
#include "util/route.h"
#include "util/text.h"
#include "wire/advice_json.h"

enum {
	/*
	 * A peer's heartbeats are expected within this time; until then their absence is no fault.
	 */
	SOON_MS = 10000,
};

enum grade { OK, DEGRADED, MISSING }; /* in the order of enum cause_severity */
static const char *const words[] = { "ok", "degraded", "missing" };

/* The output table of `svipctl check`, while it is being built. */
struct table {
	json_t *rows;
	enum grade worst;
};

/*
 * Adds a row. `remedy` is shown unless the grade is OK. The remaining arguments format the detail.
 */
#define put(t, name, grade, remedy, ...) add_row(t, name, grade, remedy, text_of(__VA_ARGS__))
static void
add_row(struct table *t, const char *name, enum grade v, const char *remedy, const char *detail)
{
	json_t *row = json_pack("{s:s, s:s}", "name", name, "verdict", words[v]);

	advice_json_put(row, "detail", markup_escape(detail));
	json_array_append_new(t->rows, advice_json_put(row, "remedy", v == OK ? NULL : remedy));
	t->worst = v > t->worst ? v : t->worst;
}

/* Adds a row that has a remedy, but does not change the verdict. */
static void
add_note(void *table, const char *name, const char *detail, const char *remedy, const char *brief)
{
	json_t *row = json_pack("{s:s, s:s, s:b}", "name", name, "verdict", words[OK], "note", 1);

	advice_json_put(row, "detail", markup_escape(detail));
	if (brief != NULL)
		advice_json_put(row, "brief", brief);
	json_array_append_new(
	    ((struct table *)table)->rows, advice_json_put(row, "remedy", remedy));
}

static bool
needs_ipv6(const struct report *r)
{
	CORE_EACH(i, r->core) {
		for (int k = 0; k < r->slot[i].conf->n_addresses; k++) {
			if (r->slot[i].conf->address[k].family == 6)
				return true;
		}
	}
	return false;
}

static void
put_addresses(struct table *t, const struct report *r)
{
	const struct selftest *s = &r->snapshot->selftest;

	if (s->address4 == SELFTEST_SKIPPED)
		put(t, "address", OK, NULL, "not tested: observe is on");
	else if (s->address4 != 0)
		put(t, "address", MISSING,
		    "svipd needs CAP_NET_ADMIN in this network namespace; a container must be given it",
		    "an address can't be added: %s", strerror(s->address4));
	else
		put(t, "address", OK, NULL, "svipd can add IPv4%s addresses",
		    s->address6 == 0 ? " and IPv6" : "");
	if (s->address4 == 0 && s->address6 > 0 && needs_ipv6(r))
		put(t, "address-ipv6", DEGRADED,
		    "a virtual address needs IPv6: enable it (net.ipv6.conf.*.disable_ipv6)",
		    "an IPv6 address can't be added: %s", strerror(s->address6));
}

static void
put_arp(struct table *t, const struct report *r)
{
	CORE_EACH(i, r->core) {
		const struct slot *slot = &r->slot[i];

		if (slot->snapshot.deaf == 0)
			continue;
		put(t, "arp", MISSING,
		    "set it to 1, and also check net.ipv4.conf.all.arp_ignore: the larger value applies",
		    "ARP requests for virtual addresses on %s are not answered: net.ipv4.conf.%s.arp_ignore is %d",
		    slot->conf->interface, slot->snapshot.network.device, slot->snapshot.deaf);
		return;
	}
}

/*
 * Adds a row for each route that the kernel would delete when a VIP is released. Adds none during a
 * self-test, which may be waiting for the kernel's RTNL lock: reading the routes would then block,
 * too.
 */
static void
put_routes(struct table *t, const struct report *r)
{
	struct routes_at_risk found[ROUTES_AT_RISK_MAX];
	int n = r->snapshot->selftest.running ? 0 : routes_at_risk(r->set, found);

	for (const struct routes_at_risk *f = found; f < found + n; f++)
		put(t, "routes", DEGRADED,
		    text_of("add to vip \"%s\": route = { \"%s\" }", f->instance->name,
		        route_text(&f->route)),
		    "the kernel will delete the route \"%s\" when %s is released: %s",
		    route_text(&f->route), f->instance->name,
		    f->by_source ? "its source is a virtual address"
		                 : text_of("%s has no other IPv4 address", f->instance->interface));
}

static void
put_expiry(struct table *t, const struct report *r)
{
	const struct selftest *s = &r->snapshot->selftest;

	if (s->address4 != 0)
		return;
	if (s->expiry4 == ETIME || s->expiry6 == ETIME)
		put(t, "expiry", MISSING,
		    "report this kernel version as a bug; don't rely on it without nftables",
		    "the kernel did not remove an address when its lifetime expired");
	else if (s->expiry4 == 0)
		put(t, "expiry", OK, NULL, "the kernel removed a test address after %lld ms",
		    (long long)s->gone4);
}

static void
put_nftables(struct table *t, const struct report *r)
{
	const struct selftest *s = &r->snapshot->selftest;
	const struct settings *set = r->set;
	static const char remedy[] =
	    "load nf_tables (CONFIG_NF_TABLES, NF_TABLES_INET, NF_TABLES_ARP, NFT_FIB_INET) in the kernel";
	enum grade without = set->fence == SET_FENCE_NFTABLES || set->fence == SET_FENCE_REQUIRED
	                         ? MISSING
	                         : DEGRADED;

	if (s->nftables == SELFTEST_SKIPPED) {
		put(t, "nftables", OK, NULL, "not tested: observe is on");
	} else if (s->nftables == ETIME) {
		put(t, "nftables", MISSING,
		    "report this kernel version as a bug, and set fence = \"lifetime\"",
		    "a set element did not time out");
	} else if (s->nftables != 0) {
		put(t, "nftables", without, remedy,
		    "%s: if svipd dies, its addresses stay reachable for up to %d ms longer",
		    strerror(s->nftables), (int)r->core->conf.terms.guard.own_ms);
	} else if (!r->snapshot->fenced) {
		put(t, "nftables", set->fence == SET_FENCE_LIFETIME ? OK : without,
		    "restart svipd; its log says why", "available, but not in use%s",
		    set->fence == SET_FENCE_LIFETIME ? ": fence = lifetime" : "");
	} else {
		put(t, "nftables", OK, NULL, "the kernel blocks the VIP when the lease expires");
		if (s->egress == 0)
			return;
		put(t, "nftables-egress", DEGRADED, "use Linux 5.16 or later",
		    "no egress hook: if svipd is stalled, an announcement may be sent late by as long as the stall");
		put(t, "nftables-renewal", DEGRADED,
		    "use Linux 5.16 or later; until then, list large rulesets on a standby",
		    "the holder renews its lease by nftables transactions: auditing logs each of them, and listing a large ruleset takes several times as long, or does not end");
	}
}

/* Adds the row on the fencing of NAT connections, such as those to a container's published port. */
static void
put_translated(struct table *t, const struct report *r)
{
	int n = r->snapshot->n_translated;
	const char *now = n > 0 ? text_of(" (%d now)", n) : "";

	if (!r->snapshot->tracks_connections)
		put(t, "translated", OK, NULL,
		    "no address translation (NAT) is in use on this host");
	else if (r->snapshot->fence_translated)
		put(t, "translated", OK, NULL,
		    "the kernel also blocks NAT connections to the VIP%s", now);
	else if (r->set->observe)
		put(t, "translated", OK, NULL, "not tested: observe is on%s", now);
	else
		put(t, "translated", DEGRADED,
		    "this needs nftables with nft_ct and nft_reject_inet in the kernel, and a fence other than \"lifetime\"",
		    "conntrack is active, but NAT connections are not fenced: clients of a published container port are still served after a release%s",
		    now);
}

/* The kinds of command that svipd sends to the local Redis, and that Redis may refuse. */
enum requester { END_CONNECTIONS, HOLD_WRITES, DEMOTE };

/* Returns the error with which some instance's Redis has refused the request, or NULL. */
static const char *
refused(const struct report *r, enum requester request)
{
	CORE_EACH(i, r->core) {
		const struct slot *s = &r->slot[i];
		const char *error = request == DEMOTE        ? s->errors->demote_error
		                    : request == HOLD_WRITES ? s->errors->writes_error
		                                             : s->errors->end_error;

		if (error[0] != '\0')
			return error;
	}
	return NULL;
}

static void
put_sockets(struct table *t, const struct report *r)
{
	const struct selftest *s = &r->snapshot->selftest;
	const char *error = refused(r, END_CONNECTIONS);
	const char *remedy =
	    s->destroy == EPERM
	        ? "svipd needs CAP_NET_ADMIN in this network namespace"
	        : "CONFIG_INET_DIAG_DESTROY in the kernel (module tcp_diag); or Redis 6.2, and the permission '+client|kill' for redis-user";

	/* Always OK, because svipd does not start without a packet socket. */
	put(t, "packet-socket", OK, NULL, "svipd can announce the VIP and detect conflicts");
	if (s->destroy == 0)
		put(t, "sock-destroy", OK, NULL,
		    "client connections can be reset before the VIP moves");
	else if (error == NULL)
		put(t, "sock-destroy", DEGRADED, remedy,
		    "%s: the local Redis closes client connections instead (CLIENT KILL)",
		    strerror(s->destroy));
	else
		put(t, "sock-destroy", DEGRADED, remedy,
		    "%s, and Redis can't close them either (%s): idle clients will not notice that the VIP has moved",
		    strerror(s->destroy), error);
}

/* Adds the rows on what could delay the renewal of a lease: clock, swapping and scheduling. */
static void
put_steady(struct table *t, const struct report *r)
{
	const struct realtime *s = &r->snapshot->steady;
	const char *source = r->snapshot->selftest.clocksource;
	bool coarse = strcmp(source, "jiffies") == 0 || strcmp(source, "refined-jiffies") == 0 ||
	              strcmp(source, "pit") == 0;

	if (coarse)
		put(t, "clock", DEGRADED, "choose a better clocksource (tsc, kvm-clock, hpet)",
		    "the kernel's clocksource is %s", source);
	else
		put(t, "clock", OK, NULL, "the clock%s is precise enough",
		    source[0] != '\0' ? text_of(" (%s)", source) : "");
	if (s->memory == 0)
		put(t, "memory", OK, NULL, "svipd is never swapped out");
	else
		put(t, "memory", DEGRADED,
		    "start as root, or set LimitMEMLOCK=infinity in the unit; in a container, the host must allow it",
		    "not locked (%s): under memory pressure a lease may expire",
		    strerror(-s->memory));
	if (s->schedule == 0)
		put(t, "scheduling", OK, NULL, "svipd has real-time priority");
	else
		put(t, "scheduling", DEGRADED,
		    "start as root, or set LimitRTPRIO=1 in the unit; in a container, the host must allow it",
		    "normal priority (%s): on a busy machine a lease may expire",
		    strerror(-s->schedule));
}

static void
put_writes(struct table *t, const struct report *r)
{
	const char *error = refused(r, HOLD_WRITES), *refusal = NULL;

	CORE_EACH(i, r->core)
		refusal = refusal ?: slot_pause_refusal(&r->slot[i]);
	if (!r->set->hold_writes)
		put(t, "hold-writes", OK, NULL, "off in the configuration");
	else if (error == NULL)
		put(t, "hold-writes", OK, NULL, "the local Redis has not refused to pause writes");
	else if (refusal == NULL)
		put(t, "hold-writes", OK, NULL, "not tested: the local Redis executes no commands");
	else
		put(t, "hold-writes", DEGRADED,
		    "Redis 6.2 or later, and the permissions '+client|pause' '+client|unpause' for redis-user",
		    "%s: a planned failover loses writes", refusal);
	if (refused(r, DEMOTE) != NULL)
		put(t, "replicaof", DEGRADED,
		    "give redis-user the permissions +replicaof '+config|rewrite', which also let that user replace or copy the data",
		    "%s: after a handover the old master stays a master for 10 s, and then needs a full resynchronisation",
		    refused(r, DEMOTE));
}

/*
 * Says whether svipd has put replica-priority into redis.conf. CONFIG REWRITE appends a setting
 * that is not at its default, and never removes the line (rewriteConfigRewriteLine() in Redis'
 * config.c).
 */
static void
put_priority(struct table *t, const struct report *r)
{
	bool written = false;

	if (r->set->observe || r->set->n_nodes == 1)
		return;
	CORE_EACH(i, r->core)
		written |= r->slot[i].priority_in_file;
	put(t, "replica-priority", OK, NULL, "%s",
	    written ? markup_plain("svipd has restored it, and saved it in ‹redis›.conf")
	            : "svipd may change it for a failover, and then restores it");
}

static void
put_rewrite(struct table *t, const struct report *r)
{
	CORE_EACH(i, r->core) {
		if (!r->slot[i].snapshot.rewrite_failed)
			continue;
		put(t, "config-rewrite", DEGRADED,
		    "let Redis write ‹redis›.conf and its directory, and run «CONFIG REWRITE»; with Redis 6.2, this warning then stays until svipd restarts",
		    "CONFIG REWRITE has failed on the local Redis, %s, so a restart may give it an outdated role",
		    text_host(&r->slot[i].conf->redis));
		return;
	}
}

/* Adds a row for each peer, on whether multicast works. Silent peers are left to put_causes(). */
static void
put_peers(struct table *t, const struct report *r)
{
	const struct settings *set = r->set;
	const struct core *c = r->core;
	svip_ms now = r->now;
	bool early = now - c->started < SOON_MS;

	if (!set->multicast && set->n_nodes > 1)
		put(t, "multicast", OK, NULL, "off in the configuration");
	for (int i = 0; i < set->n_nodes; i++) {
		const char *node = text_addr(&set->node[i]);

		if (i == c->conf.self)
			continue;
		if (core_peer_state(c, i, now) != PEER_ALIVE && early)
			put(t, "peer", OK, NULL, "no heartbeat from %s yet", node);
		else if (!core_peer_two_way(c, i, now))
			continue;
		else if (!set->multicast)
			put(t, "peer", OK, NULL, "heartbeats from %s arrive", node);
		else if (now - r->snapshot->heartbeats.group_heard[i] > SOON_MS)
			put(t, "multicast", early ? OK : DEGRADED,
			    text_of(
			        "check whether a firewall drops UDP port %u, or a switch with IGMP snooping lacks a querier; or set multicast = \"off\"",
			        set->port),
			    "heartbeats from %s arrive by unicast, but not by multicast", node);
		else
			put(t, "multicast", OK, NULL, "heartbeats from %s arrive", node);
	}
}

static const char host_first[] = "this follows from its host being unreachable; see to that first";

/* A host that has never been heard may well be up, behind a firewall that drops everything. */
static bool
has_gone_down(const struct report *r, int node)
{
	return node != -1 && cause_host_is_down(r, node) &&
	       r->core->peer[node].heard != SVIP_LONG_AGO;
}

static bool
follows_from_its_host(const struct cause *c)
{
	if (c->code == CODE_SENTINEL_SILENT)
		return has_gone_down(c->report, report_sentinel_node(c->report, c->index));
	return c->code == CODE_PEER_SILENT && has_gone_down(c->report, c->index);
}

/*
 * Adds a row for each peer that cannot be reached over TCP. That would otherwise go unnoticed until
 * `config`, `key rotate` or --cluster needs the peer channel. Frees `diff`.
 */
static void
put_channel(struct table *t, const struct report *r, json_t *diff)
{
	const char *node, *error;
	json_t *n;
	size_t i;

	json_array_foreach(json_object_get(diff, "nodes"), i, n) {
		struct svip_addr addr;

		if (json_unpack(n, "{s:s, s:s}", "node", &node, "error", &error) != 0)
			continue;
		if (svip_addr_parse(node, &addr) &&
		    has_gone_down(r, svip_addr_find(&addr, r->set->node, r->set->n_nodes)))
			put(t, "peer-channel", DEGRADED, host_first,
			    "%s can't be queried (config, --cluster)", node);
		else
			put(t, "peer-channel", DEGRADED,
			    text_of("allow TCP port %u between the nodes", r->set->port),
			    "%s can't be queried (config, --cluster): %s", node, error);
	}
	json_decref(diff);
}

static void
put_config_file(struct table *t, const struct report *r, const struct check_file *file)
{
	const char *path = r->set->file;

	switch (file->verdict) {
	case CHECK_FILE_VALID:
	case CHECK_FILE_PENDING:
		break;
	case CHECK_FILE_UNKNOWN:
		put(t, "config-file", OK, NULL, "not checked: %s could not be read in time", path);
		break;
	case CHECK_FILE_DENIED:
		put(t, "config-file", OK, NULL,
		    "not checked: svipd's user may not read %s, or a file that it includes", path);
		break;
	case CHECK_FILE_INVALID:
		put(t, "config-file", DEGRADED,
		    text_of("correct or restore the file, until «svipd -t -f %s» finds no error",
		        text_shell(path)),
		    "svipd will not start again: %s", file->error);
		break;
	case CHECK_FILE_OTHER_HOST:
		put(t, "config-file", DEGRADED,
		    "unless this host is leaving the cluster or changing its address, correct that list",
		    "`nodes` in %s has no address of this host, so after its next start svipd only waits for one",
		    path);
		break;
	}
}

/* Adds a row for each cause that `status` and `health` report. */
static void
put_causes(struct table *t, const struct report *r)
{
	const struct causes *all = causes_find(r);

	for (int i = 0; i < all->n; i++) {
		const struct cause *c = &all->cause[i];
		const char *name = c->about == CAUSE_OF_PEER ? "peer" : cause_code_word(c->code);

		if (c->severity == CAUSE_NOTE)
			add_note(t, name, c->text, c->next, NULL);
		else
			add_row(t, name, (enum grade)c->severity,
			    follows_from_its_host(c) ? host_first : c->next, c->text);
	}
}

static struct table
make_table(const struct report *r)
{
	struct table made = { .rows = json_array() }, *t = &made;

	put_addresses(t, r);
	put_arp(t, r);
	put_routes(t, r);
	put_expiry(t, r);
	put_nftables(t, r);
	put_translated(t, r);
	put_sockets(t, r);
	/* Always OK, because svipd does not start without these capabilities. */
	put(t, "capabilities", OK, NULL, "svipd has only CAP_NET_ADMIN and CAP_NET_RAW");
	put_steady(t, r);
	put_writes(t, r);
	put_priority(t, r);
	put_rewrite(t, r);
	put_peers(t, r);
	return made;
}

static svip_ms told; /* the time of the last self-test that was logged */

bool
check_has_news(const struct selftest *test)
{
	return !test->running && test->when != told;
}

/*
 * Logs only the self-test verdicts that have changed, because monitoring may run a self-test every
 * minute.
 */
void
check_tell(const struct report *report)
{
	/* The previous self-test's verdicts other than ok, by row name; NULL before the first. */
	static json_t *said;
	const struct selftest *test = &report->snapshot->selftest;
	const char *name, *verdict, *detail, *remedy;
	struct table t;
	json_t *row, *now;
	size_t i;

	if (!check_has_news(test))
		return;
	told = test->when;
	t = make_table(report);
	now = json_object();
	json_array_foreach(t.rows, i, row) {
		if (json_unpack(row, "{s:s, s:s, s:s, s:s}", "name", &name, "verdict", &verdict,
		        "detail", &detail, "remedy", &remedy) != 0)
			continue; /* a row without a remedy is ok */
		json_object_set(now, name, json_object_get(row, "verdict"));
		if (!json_equal(json_object_get(now, name), json_object_get(said, name)))
			log_warning("self-test: %s %s: %s; %s", name, verdict, detail, remedy);
	}
	if (t.worst == OK && (said == NULL || json_object_size(said) > 0))
		log_notice("self-test: this kernel supports all required features");
	json_decref(t.rows);
	json_decref(said);
	said = now;
}

/* Sentinel may monitor one Redis under two names. */
static bool
repeats_redis(const struct report *r, int instance)
{
	CORE_EACH(i, r->core) {
		if (i < instance &&
		    svip_host_order(&r->slot[i].conf->redis, &r->slot[instance].conf->redis) == 0)
			return true;
	}
	return false;
}

/* Lists the local servers' configuration files, for svipctl: svipd's user may not read them. */
static json_t *
list_redis_files(const struct report *r, bool before_7)
{
	json_t *files = json_array();

	CORE_EACH(i, r->core) {
		const struct setup *setup = &r->snapshot->setup[i];

		if (setup->id == r->slot[i].conf->id && setup->config_file[0] != '\0' &&
		    setup->accepts_duplicates == before_7 && !repeats_redis(r, i))
			json_array_append_new(
			    files, json_stringn(setup->config_file,
			               strnlen(setup->config_file, SET_PATH_MAX)));
	}
	return files;
}

/* Adds the numbers of modules by file, and the addresses of the servers that name no file. */
static json_t *
put_redis_facts(json_t *answer, const struct report *r)
{
	json_t *modules = json_object(), *without_file = json_array();

	CORE_EACH(i, r->core) {
		const struct setup *setup = &r->snapshot->setup[i];

		if (setup->id != r->slot[i].conf->id || !setup->answered || repeats_redis(r, i))
			continue;
		if (setup->config_file[0] == '\0')
			json_array_append_new(
			    without_file, json_string(text_host(&r->slot[i].conf->redis)));
		else if (setup->modules > 0)
			json_object_set_new(modules,
			    text_of("%.*s", SET_PATH_MAX, setup->config_file),
			    json_integer(setup->modules));
	}
	json_object_set_new(answer, "redis_modules", modules);
	json_object_set_new(answer, "redis_without_file", without_file);
	return answer;
}

/* Lists the configuration files of the Sentinels on this host, likewise for svipctl. */
static json_t *
list_sentinel_files(const struct report *r)
{
	json_t *files = json_array();

	for (int k = 0; k < r->set->n_sentinels; k++) {
		const struct setup_sentinel *s = &r->snapshot->setup_sentinel[k];

		if (s->config_file[0] != '\0')
			json_array_append_new(
			    files, json_pack("{s:s, s:s, s:s, s:s, s:i}", "file",
			               text_of("%.*s", SET_PATH_MAX, s->config_file), "id",
			               r->sentinel[k].id, "server", s->valkey ? "valkey" : "redis",
			               "version",
			               text_of("%.*s", (int)sizeof(s->version), s->version), "pid",
			               (int)strtol(text_of("%.*s", (int)sizeof(s->pid), s->pid),
			                   NULL, 10)));
	}
	return files;
}

json_t *
check_json(const struct report *report, const struct check_file *file, json_t *diff, bool diff_runs)
{
	const struct selftest *s = &report->snapshot->selftest;
	struct table t = make_table(report);
	json_t *answer;

	put_channel(&t, report, diff);
	put_config_file(&t, report, file);
	put_causes(&t, report);
	exposure_each(report, add_note, &t);
	recommended_each(report, add_note, &t);
	answer = json_pack("{s:b, s:I, s:s, s:o, s:o, s:o, s:i, s:b}", "running",
	    s->running || diff_runs || report->snapshot->setup_runs ||
	        file->verdict == CHECK_FILE_PENDING,
	    "age_ms", (json_int_t)(report->now - s->when), "verdict", words[t.worst], "checks",
	    t.rows, "redis_files", list_redis_files(report, false), "redis6_files",
	    list_redis_files(report, true), "pid", (int)report->snapshot->pid, "handover_on_stop",
	    report->set->handover_on_stop && report->set->n_nodes > 1);
	json_object_set_new(answer, "config_file", json_string(report->set->file));
	json_object_set_new(answer, "sentinel_files", list_sentinel_files(report));
	return put_redis_facts(answer, report);
}
