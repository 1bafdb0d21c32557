/* SPDX-License-Identifier: BSD-2-Clause */
/* Builds the JSON answers. Must not change or decide anything. */
#include "status_json.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "channel_io.h"
#include "channel_listen.h"
#include "diagnosis/causes.h"
#include "diagnosis/certificates.h"
#include "diagnosis/readiness_report.h"
#include "diagnosis/write_pause.h"
#include "move_store.h"
#include "util/text.h"
#include "wire/advice_json.h"

enum { SCHEMA = 1 };

/* ---- values ---- */

/* Sets a member of the object, and takes ownership of the value. */
static void
put(json_t *object, const char *key, json_t *value)
{
	json_object_set_new(object, key, value);
}

static void
put_int(json_t *object, const char *key, json_int_t n)
{
	put(object, key, json_integer(n));
}

static void
put_bool(json_t *object, const char *key, bool yes)
{
	put(object, key, json_boolean(yes));
}

/*
 * Replaces unprintable bytes with '?', because jansson refuses invalid UTF-8. NULL and "" become
 * JSON null.
 */
json_t *
report_string(const char *s)
{
	char clean[WHY_TEXT_MAX];

	if (s == NULL || s[0] == '\0')
		return json_null();
	return json_string(svip_clean(s, strlen(s), clean, sizeof(clean)));
}

static void
put_text(json_t *object, const char *key, const char *s)
{
	put(object, key, report_string(s));
}

static void
put_next(json_t *object, const char *next)
{
	advice_json_put(object, "next", next != NULL && next[0] != '\0' ? next : NULL);
}

static json_t *
host(const struct svip_host *h)
{
	return h->name[0] == '\0' ? json_null() : report_string(text_host(h));
}

/* Returns an array with the addresses of the nodes in the bit mask `which`. */
static json_t *
nodes(const struct report *r, uint32_t which)
{
	json_t *all = json_array();

	for (int i = 0; i < r->set->n_nodes; i++) {
		if (which >> i & 1)
			json_array_append_new(all, report_string(text_addr(&r->set->node[i])));
	}
	return all;
}

/* Returns the milliseconds since t, or JSON null if t is SVIP_LONG_AGO, which means never. */
static json_t *
age(const struct report *r, svip_ms t)
{
	return t == SVIP_LONG_AGO ? json_null() : json_integer(r->now - t);
}

static json_int_t
left(const struct report *r, svip_ms t)
{
	return t == SVIP_NEVER || t <= r->now ? 0 : t - r->now;
}

char *
report_text(json_t *answer)
{
	char *text;

	if (json_object_get(answer, "ok") == NULL)
		put_bool(answer, "ok", true);
	put_int(answer, "schema", SCHEMA);
	text = json_dumps(answer, JSON_COMPACT | JSON_ENSURE_ASCII);
	json_decref(answer);
	return text;
}

/* ---- instances ---- */

json_t *
report_instances(const struct report *r, report_teller *tell, int who)
{
	json_t *all = json_array();

	for (int i = 0; i < r->set->n_instances; i++) {
		const struct set_instance *conf = &r->set->instance[i];
		int index = -1;

		/*
		 * Start the search at index i: the core and the settings have their instances in
		 * the same order, unless a reload has changed that order.
		 */
		if (r->name == NULL || strcmp(r->name, conf->name) == 0)
			index = core_find(r->core, conf->id, i);
		if (index != -1)
			json_array_append_new(all, tell(r, index, who));
	}
	return all;
}

/* Returns an instance's state and its explanation, for the replies to `why` and `status`. */
static json_t *
instance_why(const struct report *r, int instance, int who)
{
	const struct instance *in = &r->core->inst[instance];
	char words[WHY_TEXT_MAX];
	json_t *j = json_object();

	put_text(j, "name", r->slot[instance].conf->name);
	put_text(j, "state", core_state_word(in->state));
	put_bool(j, "holding", core_holds(r->core, in));
	put_text(j, "reason", core_reason_word(in->reason));
	put_int(j, "since_ms", r->now - in->since);
	put_text(j, "why", why_text(r, instance, words));
	put_next(j, problems_next(r, instance));
	return j;
}

/* Adds the instance's master, the VIP's holder, the remaining lease and the Sentinels' votes. */
static void
put_hold(json_t *j, const struct report *r, int instance)
{
	const struct instance *in = &r->core->inst[instance];
	bool has_lease = in->kernel == KERNEL_ADDING || in->kernel == KERNEL_HELD;
	bool waits = in->state == CORE_WAITING && in->reason == WHY_LEASE_RUNS;
	int holder = core_holder(r->core, instance, r->now);
	struct master_view named = report_master(r, instance);

	put(j, "master", named.count > 0 ? host(named.master) : json_null());
	put_text(j, "holder", holder == -1 ? NULL : text_addr(&r->set->node[holder]));
	put_bool(j, "holder_unknown", problems_holder_unknown(r, instance));
	put_int(j, "epoch", in->kernel == KERNEL_CLEAR ? named.epoch : in->hold_epoch);
	put_int(j, "lease_left_ms", has_lease ? left(r, in->lease_end) : 0);
	put_int(j, "wait_left_ms",
	    waits ? left(r, core_free_at(r->core, instance, named.epoch, r->now)) : 0);
	put_int(j, "confirmations", named.up);
	put_int(j, "majority", core_majority(r->core));
	put_bool(j, "named_here", named.me && named.up >= core_majority(r->core));
	put_int(j, "sentinels_fresh", core_sentinels_fresh(r->core, instance, r->now));
}

/* Adds the instance's counters and last errors. */
static void
put_hands(json_t *j, const struct report *r, int instance)
{
	const struct slot *s = &r->slot[instance];
	json_t *entered = json_object(), *released = json_object();

	for (int i = 0; i <= CORE_FAULT; i++)
		put_int(entered, core_state_word((enum core_state)i), s->entered[i]);
	for (int i = 0; i < WHY_REASONS; i++) {
		if (s->released[i] > 0)
			put_int(released, core_reason_word((enum core_reason)i), s->released[i]);
	}
	put_int(j, "announcements", s->snapshot.announcements);
	put_int(j, "announcement_errors", s->snapshot.announcement_errors);
	put_int(j, "conflicts", s->conflicts);
	put(j, "conflict_ms", s->conflicts > 0 ? age(r, s->conflict_at) : json_null());
	put_text(j, "conflict", s->errors->conflict);
	put_text(j, "redis_error", s->errors->redis_error);
	put_text(j, "writes_error", s->errors->writes_error);
	put(j, "agrees", r->core->conf.observe ? json_boolean(s->differs == 0) : json_null());
	put_int(j, "resets", s->resets);
	put_int(j, "tickles", s->tickles);
	put_text(j, "reset_error", s->reset_error != 0 ? strerror(s->reset_error) : NULL);
	put(j, "entered", entered);
	put(j, "released", released);
}

/* Adds the results of the probes that test whether clients can reach the instance's addresses. */
static void
put_clients(json_t *j, const struct report *r, const struct clients *about)
{
	json_t *nodes = json_object(), *reachable;
	struct clients_verdict v;

	clients_verdict(r->core, about, r->now, &v);
	for (int p = 0; p < r->core->conf.n_nodes; p++) {
		const struct clients_found *f = clients_found_by(r->core, about, p, r->now);

		if (f != NULL)
			put_text(nodes, text_addr(&r->set->node[p]), clients_word_text(f->word));
	}
	reachable = v.word == CLIENTS_UNKNOWN ? json_null() : json_boolean(v.word == CLIENTS_FINE);
	put(j, "reachable", reachable);
	put(j, "clients",
	    json_pack("{s:O, s:s, s:o, s:s}", "reachable", reachable, "word",
	        clients_word_text(v.word), "nodes", nodes, "here", clients_word_text(v.here)));
}

static void
put_request(json_t *j, const struct svip_addr *node, enum trigger_kind kind)
{
	put_text(j, "requested_by", text_addr(node));
	put_text(j, "trigger", trigger_word(kind));
	put_text(j, "evidence", trigger_evidence(kind));
}

static void
put_auto_failover(json_t *j, const struct report *r, int instance)
{
	const struct slot *slot = &r->slot[instance];
	const struct trigger_request *last = &slot->trigger.last;
	const struct timeline *log = &slot->timeline;
	json_t *counts = json_object(), *request = json_null();

	for (int k = TRIGGER_NONE + 1; k < TRIGGER_KINDS && r->set->auto_failover; k++)
		put_int(
		    counts, trigger_word((enum trigger_kind)k), slot->auto_failover.requests[k]);
	if (last->kind != TRIGGER_NONE && last->node < r->set->n_nodes) {
		request = json_object();
		put_request(request, &r->set->node[last->node], last->kind);
		put(request, "age_ms", age(r, last->at));
	}
	put(j, "auto_failovers", counts);
	put(j, "auto_failover_last", request);
	put(j, "master_offset",
	    log->n > 0 && log->epoch == slot->trigger.epoch && r->set->auto_failover
	        ? json_integer((json_int_t)(log->sample[log->n - 1].offset & INT64_MAX))
	        : json_null());
	put_bool(j, "restart_risk",
	    slot->redis.aof == AOF_OFF && !r->set->auto_failover && r->set->n_nodes > 1);
}

static void
put_mover(json_t *j, const struct report *r, int instance)
{
	const struct mover *m = &r->slot[instance].mover.own;

	put_text(j, "mover", mover_state_word(m->state));
	put_int(j, "mover_since_ms", r->now - m->since);
	put_text(j, "mover_message", r->slot[instance].errors->mover);
	put_bool(j, "mover_detached", mover_away(m));
	put(j, "mover_runs",
	    json_pack("{s:I, s:I, s:I, s:I}", "here", (json_int_t)m->runs[MOVER_HERE], "elsewhere",
	        (json_int_t)m->runs[MOVER_NOT_HERE], "unknown", (json_int_t)m->runs[MOVER_UNKNOWN],
	        "fatal", (json_int_t)m->runs[MOVER_FATAL]));
}

static void
put_track(json_t *j, const struct report *r, int instance)
{
	const struct track_status *t = &r->slot[instance].track;

	put_text(j, "track", track_status_word(t->verdict));
	put_int(j, "track_since_ms", r->now - t->since);
	put_text(j, "track_message", r->slot[instance].errors->track);
}

static void
put_move(json_t *j, const char *key, const struct report *r, json_t *move)
{
	if (move == NULL)
		return;
	put_int(move, "age_ms",
	    max_ms(r->wall_ms - json_integer_value(json_object_get(move, "time_us")) / 1000, 0));
	put(j, key, move);
}

/* Returns the ports that are open while this node holds the VIP, "all", or null in a dry run. */
static json_t *
open_ports(const struct report *r, int instance)
{
	const struct svip_ports *open = &r->slot[instance].ports.open;
	json_t *list;

	if (r->set->observe)
		return json_null();
	if (!r->slot[instance].snapshot.closes_ports)
		return json_string("all");
	list = json_array();
	for (int i = 0; i < open->n; i++)
		json_array_append_new(list, json_integer(open->port[i]));
	return list;
}

static json_t *
instance_json(const struct report *r, int instance, int who)
{
	const struct instance *in = &r->core->inst[instance];
	const struct set_instance *conf = r->slot[instance].conf;
	char prefixed[SVIP_TEXT_MAX];
	bool refused = in->reason == WHY_ADDRESS_REFUSED || in->reason == WHY_ADDRESS_STUCK;
	json_t *j = instance_why(r, instance, who), *addresses = json_array();

	for (int k = 0; k < conf->n_addresses; k++)
		json_array_append_new(
		    addresses, report_string(svip_addr_text(&conf->address[k], true, prefixed)));
	put(j, "addresses", addresses);
	put(j, "ports", open_ports(r, instance));
	put_text(j, "interface", conf->interface);
	put_bool(j, "link", in->link_up);
	put_text(j, "error", refused ? strerror(in->error) : NULL);
	put(j, "redis", host(&conf->redis));
	put_bool(j, "redis_master", in->role_master);
	put(j, "redis_heard_ms", age(r, in->role_asked));
	put_int(j, "writes_held_ms", write_pause_left_ms(r, instance));
	put_hold(j, r, instance);
	put_hands(j, r, instance);
	readiness_report_put(j, r, instance);
	if (r->slot[instance].mover.own.state != MOVER_OFF)
		put_mover(j, r, instance);
	if (r->slot[instance].track.verdict != TRACK_OFF)
		put_track(j, r, instance);
	put_auto_failover(j, r, instance);
	put_move(j, "last_move", r, move_store_last(conf->name, false));
	put_move(j, "last_loss", r, move_store_last(conf->name, true));
	if (r->set->client_check)
		put_clients(j, r, &r->slot[instance].clients);
	return j;
}

json_t *
report_why(const struct report *r)
{
	return report_instances(r, instance_why, 0);
}

/* ---- Sentinels ---- */

static json_t *
view(const struct report *r, int instance, int sentinel)
{
	const struct view *v = &r->core->inst[instance].view[sentinel];
	json_t *j = json_object();

	put_text(j, "name", r->slot[instance].conf->name);
	put(j, "master", v->valid ? host(&r->core->master[sentinel][instance]) : json_null());
	put_int(j, "epoch", v->valid ? v->epoch : 0);
	put_bool(j, "down", v->valid && v->down);
	put_bool(j, "here", v->valid && v->me);
	put(j, "asked_ms", v->valid ? age(r, v->asked) : json_null());
	put_text(j, "fault", r->slot[instance].errors->fault[sentinel]);
	return j;
}

/* Returns an array of the first n hosts, at most SENTINEL_ODD_MAX. */
static json_t *
hosts(const struct svip_host h[SENTINEL_ODD_MAX], int n)
{
	json_t *all = json_array();

	for (int i = 0; i < n && i < SENTINEL_ODD_MAX; i++)
		json_array_append_new(all, host(&h[i]));
	return all;
}

json_t *
report_sentinels(const struct report *r)
{
	json_t *all = json_array(), *j;

	for (int s = 0; s < r->set->n_sentinels && s < r->core->conf.n_sentinels; s++) {
		const struct sentinel_status *st = &r->sentinel[s];
		bool heard = st->last_reply_ms >= 0;
		int node = report_sentinel_node(r, s);

		j = json_object();
		put(j, "address", host(&r->set->sentinel[s]));
		put_text(j, "state", st->state);
		put(j, "last_reply_ms", heard ? json_integer(st->last_reply_ms) : json_null());
		put(j, "views", report_instances(r, view, s));
		put_text(j, "error", st->error);
		put_bool(j, "host_down", node != -1 && cause_host_is_down(r, node));
		put_bool(j, "listening", r->core->listening[s] != SVIP_NEVER);
		put_text(j, "listening_state", st->listening_state);
		put(j, "rtt_ms", heard ? json_integer(st->rtt_ms) : json_null());
		put_text(j, "id", st->id);
		/*
		 * List the nodes that have yet to confirm that they see the same Sentinel id at
		 * this address.
		 */
		put(j, "waits_for",
		    nodes(r,
		        core_identity_counts(r->core, s) ? 0 : core_identity_missing(r->core, s)));
		put_int(j, "reconnects", st->reconnects);
		put_int(j, "unknown", st->n_unknown);
		put(j, "unknown_sentinels", hosts(st->unknown, st->n_unknown));
		put_int(j, "missing", st->n_missing);
		put(j, "missing_sentinels", hosts(st->missing, st->n_missing));
		json_array_append_new(all, j);
	}
	return all;
}

/* ---- peers ---- */

const char *
report_peer_version(const struct peer *p)
{
	return p->heard_config ? text_of("%u.%u.%u", p->version >> 16, p->version >> 8 & 0xff,
	                             p->version & 0xff)
	                       : NULL;
}

static json_t *
peer_instance(const struct report *r, int instance, int node)
{
	const struct peer_instance *p = &r->core->inst[instance].peer[node];
	json_t *j;

	/* The state comes from a peer's heartbeat, so check its range. */
	if (!p->known || p->state > CORE_FAULT)
		return NULL;
	j = json_object();
	put_text(j, "name", r->slot[instance].conf->name);
	put_text(j, "state", core_state_word(p->state));
	put_bool(j, "holding", p->holding);
	put_int(j, "epoch", p->holding ? p->hold_epoch : p->claim_epoch);
	put_int(j, "lease_left_ms", p->lease_left_ms);
	put_int(j, "yield_epoch", p->yield_epoch);
	return j;
}

json_t *
report_peers(const struct report *r)
{
	static const char *const states[] = {
		[PEER_ALIVE] = "alive", [PEER_SILENT] = "silent", [PEER_UNKNOWN] = "unknown"
	};
	static const char *const configs[] = {
		[CONFIG_SAME] = "same", [CONFIG_DIFFERS] = "differs", [CONFIG_UNSAFE] = "unsafe"
	};
	json_t *all = json_array(), *j;

	for (int i = 0; i < r->set->n_nodes && i < r->core->conf.n_nodes; i++) {
		const struct peer *p = &r->core->peer[i];

		if (i == r->core->conf.self)
			continue;
		j = json_object();
		put_text(j, "node", text_addr(&r->set->node[i]));
		put_text(j, "state", states[core_peer_state(r->core, i, r->now)]);
		put(j, "heard_ms", age(r, p->heard));
		put_bool(j, "host_down", cause_host_is_down(r, i));
		put(j, "rtt_us",
		    p->echoed != SVIP_LONG_AGO ? json_integer(p->rtt_us) : json_null());
		put_bool(j, "two_way", core_peer_two_way(r->core, i, r->now));
		put_text(j, "version", report_peer_version(p));
		put_text(j, "config", p->heard_config ? configs[p->config] : NULL);
		put(j, "instances", report_instances(r, peer_instance, i));
		put_bool(j, "maintenance", p->maintenance);
		put_bool(j, "observe", p->observe);
		put_int(j, "lease_ms", p->lease_ms);
		put_int(j, "guard_ms", p->guard_ms);
		put_int(j, "stale", p->refused_count);
		json_array_append_new(all, j);
	}
	return all;
}

/* ---- answers ---- */

/*
 * Returns the state of the configuration change, or JSON null unless an old and a new configuration
 * are both active.
 */
static json_t *
change(const struct report *r)
{
	const struct core *c = r->core;
	svip_ms at = core_change_at(c);
	uint32_t waits = 0;

	if (!c->joint.on)
		return json_null();
	for (int i = 0; i < c->conf.n_nodes; i++) {
		if (i != c->conf.self && (c->joint.absent >> i & 1) == 0 &&
		    c->peer[i].joined == SVIP_NEVER)
			waits |= 1u << i;
	}
	return json_pack("{s:I, s:b, s:o, s:o}", "serial", (json_int_t)c->joint.next.serial,
	    "removed", (c->joint.next.nodes >> c->conf.self & 1) == 0, "waits_for", nodes(r, waits),
	    "left_ms", at == SVIP_NEVER ? json_null() : json_integer(left(r, at)));
}

static json_t *
cause_list(const struct causes *all)
{
	static const char *const whose[] = { [CAUSE_OF_INSTANCE] = "vip",
		[CAUSE_OF_SENTINEL] = "sentinel",
		[CAUSE_OF_PEER] = "peer" };
	json_t *list = json_array(), *one;

	for (int i = 0; i < all->n; i++) {
		const struct cause *c = &all->cause[i];

		one = json_object();
		put_text(one, "cause", cause_code_word(c->code));
		put_text(one, "severity", cause_severity_word(c->severity));
		put_text(one, "text", c->text);
		put_next(one, c->next);
		if (c->about != CAUSE_OF_NODE)
			put_text(one, whose[c->about], cause_whose(c));
		json_array_append_new(list, one);
	}
	return list;
}

/*
 * Adds the lists "causes" and "problems", each with the worst first. They are the same in every
 * reply that has them.
 */
static void
put_causes(json_t *j, const struct report *r)
{
	const struct causes *all = causes_find(r);

	put(j, "causes", cause_list(all));
	put_int(j, "causes_more", all->more);
	if (all->n > 0)
		all = problems_find(r);
	put(j, "problems", cause_list(all));
	put_int(j, "problems_more", all->more);
}

/* Returns a new object with the fields that most replies start with. */
static json_t *
head(const struct report *r)
{
	const struct core *c = r->core;
	const char *differs = r->snapshot->file_what;
	json_t *j = json_object();

	put_text(j, "version", PACKAGE_VERSION);
	put_text(j, "cluster", r->set->cluster);
	put_text(j, "node", text_addr(&r->set->node[c->conf.self]));
	put_int(j, "pid", r->snapshot->pid);
	put_int(j, "uptime_ms", r->now - c->started);
	put_bool(j, "maintenance", c->maintenance);
	put_bool(j, "observe", c->conf.observe);
	put_text(j, "fence",
	    r->set->observe       ? "none"
	    : r->snapshot->fenced ? "nftables"
	                          : "lifetime");
	put_int(j, "guard_ms", c->conf.terms.guard.own_ms);
	put_int(j, "serial", r->set->serial);
	put(j, "change", change(r));
	/*
	 * Report an edited configuration file whose safety settings cannot take effect until other
	 * nodes have them too.
	 */
	put(j, "file",
	    differs == NULL ? json_null()
	                    : json_pack("{s:s, s:o}", "differs", differs, "waits_for",
	                          nodes(r, r->snapshot->file_missing)));
	return j;
}

json_t *
report_with(const struct report *r, const char *key, json_t *value)
{
	json_t *j = head(r);

	put_causes(j, r);
	put(j, key, value);
	return j;
}

/* Adds the counters of the heartbeats, the peer channel and the scripts, since svipd started. */
static void
put_counters(json_t *j, const struct report *r)
{
	const struct heartbeat_io_counters *beats = &r->snapshot->heartbeats;
	const struct script_counts *runs = &r->snapshot->scripts;
	const struct channel_io_shared *talk = channel_io_shared();
	const struct channel_listen_counters *listener = r->listener;
	json_t *refused = json_object();

	for (int i = 0; i < HEARTBEAT_IO_REFUSALS; i++)
		put_int(refused, heartbeat_io_refusal_word((enum heartbeat_io_refusal)i),
		    beats->refused[i]);
	put(j, "heartbeats",
	    json_pack("{s:I, s:I, s:I, s:I, s:o}", "sent", (json_int_t)beats->sent, "send_errors",
	        (json_int_t)beats->send_errors, "received", (json_int_t)beats->received, "accepted",
	        (json_int_t)beats->accepted, "refused", refused));
	put(j, "channel",
	    json_pack("{s:I, s:I, s:I, s:I, s:{s:I, s:I, s:I, s:I}}", "guests",
	        (json_int_t)listener->admitted, "answers", (json_int_t)listener->answers, "calls",
	        (json_int_t)talk->calls, "calls_failed", (json_int_t)talk->calls_failed, "refused",
	        "stranger", (json_int_t)listener->strangers, "crowded",
	        (json_int_t)listener->crowded, "unproven", (json_int_t)listener->unproven, "late",
	        (json_int_t)listener->late));
	put(j, "scripts",
	    json_pack("{s:{s:I, s:I, s:I, s:I}, s:i}", "runs", "done", (json_int_t)runs->done,
	        "failed", (json_int_t)runs->failed, "timed-out", (json_int_t)runs->timed_out,
	        "dropped", (json_int_t)runs->dropped, "queued", r->snapshot->scripts_queued));
}

json_t *
report_status(const struct report *r)
{
	char digest[2 * SVIP_DIGEST_LEN + 1] = "";
	json_t *j = head(r);

	for (int i = 0; i < SVIP_DIGEST_LEN; i++)
		snprintf(digest + 2 * i, 3, "%02x", r->set->digest_all[i]);
	put_int(j, "time_ms", r->wall_ms);
	put_text(j, "digest", digest);
	put_causes(j, r);
	put_text(j, "auto_failover",
	    !r->set->auto_failover           ? "off"
	    : report_auto_failover_paused(r) ? "paused"
	                                     : "on");
	put_counters(j, r);
	put(j, "certificates", certificates_json(r));
	put(j, "instances", report_instances(r, instance_json, 0));
	put(j, "sentinels", report_sentinels(r));
	put(j, "peers", report_peers(r));
	return j;
}

static json_t *
entry_json(const struct history_entry *e)
{
	static const char *const steps[HISTORY_STEPS] = {
		[STEP_TRIES] = "failover-tried",
		[STEP_ELECTED] = "failover-begun",
		[STEP_ABORTED] = "failover-given-up",
		[STEP_SWITCHED] = "master-switched",
		[STEP_WRITES_WAIT] = "writes-wait",
		[STEP_WRITES_GO_ON] = "writes-go-on",
		[STEP_RELEASED] = "released",
		[STEP_TAKEN] = "taken",
		[STEP_ANNOUNCED] = "announced",
		[STEP_DISAGREES_HERE] = "disagrees-here",
		[STEP_DISAGREES_MISSING] = "disagrees-missing",
		[STEP_AGREES] = "agrees",
		[STEP_CLIENTS_LOST] = "clients-lost",
		[STEP_CLIENTS_BACK] = "clients-back",
		[STEP_AUTO_FAILOVER] = "auto-failover",
	};
	json_t *j = json_object();

	put_int(j, "time_us", e->wall_us);
	put_text(j, "name", e->name);
	if (e->step != STEP_STATE) {
		put_text(j, "step", steps[e->step]);
		put(j, "sentinel", e->who.port != 0 ? host(&e->who) : json_null());
		if (e->step == STEP_AUTO_FAILOVER) {
			put_request(j, &e->node, e->trigger);
			put_int(j, "epoch", e->epoch);
		}
		return j;
	}
	put_int(j, "time_ms", e->wall_us / 1000);
	put_text(j, "from", core_state_word(e->from));
	put_text(j, "to", core_state_word(e->to));
	put_text(j, "reason", core_reason_word(e->reason));
	put_int(j, "epoch", e->epoch);
	put_int(j, "waited_ms", e->waited_ms);
	put_int(j, "confirmations", e->confirmations);
	return j;
}

json_t *
report_history(const struct report *r)
{
	const struct history *h = r->history;
	json_t *j = head(r), *changes = json_array(), *steps = json_array();

	for (uint64_t n = history_from(h, 0); n <= h->number; n++) {
		const struct history_entry *e = history_get(h, n);

		if (r->name == NULL || strcmp(r->name, e->name) == 0)
			json_array_append_new(
			    e->step == STEP_STATE ? changes : steps, entry_json(e));
	}
	put(j, "history", changes);
	put(j, "steps", steps);
	put(j, "moves", move_store_json(r->name));
	return j;
}

char *
report_done(const char *message)
{
	return report_text(json_pack("{s:o}", "message", report_string(message)));
}

char *
report_errors(const char *word, const char *message, const char *lines)
{
	json_t *all = lines != NULL ? json_array() : NULL;

	for (const char *p = lines; p != NULL && *p != '\0';) {
		size_t len = strcspn(p, "\n");

		if (len > 0)
			json_array_append_new(all, report_string(text_of("%.*s", (int)len, p)));
		p += len + (p[len] == '\n');
	}
	return report_text(json_pack("{s:b, s:s, s:o, s:o*}", "ok", 0, "error", word, "message",
	    report_string(message), "errors", all));
}

char *
report_event(const struct history *h, uint64_t *at)
{
	uint64_t number = history_from(h, *at);
	const struct history_entry *e = history_get(h, number);
	json_t *j;

	if (number > h->number)
		return NULL;
	if (number > *at) {
		j = json_pack(
		    "{s:s, s:I}", "event", "missed", "missed", (json_int_t)(number - *at));
		number--;
	} else {
		j = entry_json(e);
		put_text(j, "event", e->step == STEP_STATE ? "change" : "step");
	}
	*at = number + 1;
	put_int(j, "seq", number);
	return report_text(j);
}
