/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Connects to the VIPs as a client would, one connection at a time. Sends only ROLE and INFO, which
 * svipd's documented ACL permits, and PING to a proxy. Must not report a fault that clients do not
 * have.
 */
#include "client_probe.h"

#include <string.h>

#include "net/ifcache.h"
#include "net/listen_probe.h"
#include "net/route_probe.h"
#include "notify.h"
#include "os/clock.h"
#include "os/log.h"
#include "os/sysctl.h"
#include "redis/probe.h"
#include "runtime/context.h"
#include "status/node_report.h"
#include "vip/vip.h"
#include "wire/record.h"
#include "wire/replication_reply.h"

enum {
	/* The least time for which a proxy must keep an idle connection open. */
	IDLE_MS = 250,
	COMPLAIN_MS = 600000,
	/* The most instances that one tick checks; each check costs a query to the kernel. */
	AT_ONCE_MAX = 50,
};

static struct {
	struct probe probe;
	svip_ms began;
	svip_ms idle_until; /* the end of begin_idle_probe()'s connection; 0 in other probes */
	bool ponged;        /* a proxy has answered PING; it may hang up on other commands */
	bool on_interface;  /* the route to the probed VIP leads through the instance's interface */
	int slot;           /* the instance that the probe is about */
	/*
	 * The next instance to probe, and the next to report to the peers. Both only count up, and
	 * are taken modulo the number of instances.
	 */
	unsigned turn, told;
} c;

/* ---- one probe ---- */

static void
note_reached(struct clients_found *f)
{
	f->ever |= CLIENTS_REACHED | (c.on_interface ? CLIENTS_REACHED_ON_INTERFACE : 0);
}

static void
end(enum clients_word w)
{
	struct slot *slot = &context_get()->slot[c.slot];
	struct clients_found *f = &slot->clients.own;

	probe_close(&c.probe);
	f->at = clock_ms();
	f->word = (uint8_t)w;
	if (clients_served(w)) {
		note_reached(f);
		f->failures = 0;
	} else if (w != CLIENTS_UNKNOWN && f->failures < UINT8_MAX) {
		f->failures++;
	}
	if (f->failures > 0)
		slot->clients.next = f->at + CLIENTS_RETRY_MS;
	else
		slot->clients.next =
		    f->at + client_probe_period_ms(context_get()->set->auto_failover);
	/* Go on to the instance's next address, but after a failure probe the same one again. */
	if (clients_served(w))
		f->address = (uint8_t)((f->address + 1) % slot->conf->n_addresses);
}

static void
on_replicas(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	if (reply != NULL)
		end(replication_reply_lonely(reply) ? CLIENTS_NO_REPLICAS : CLIENTS_FINE);
}

static void
on_info(void *ctx, uint64_t master, const struct redisReply *reply, svip_ms asked)
{
	if (reply == NULL)
		return;
	if (replication_reply_loading(reply))
		end(CLIENTS_LOADING);
	else if (!master)
		end(CLIENTS_READONLY);
	else
		rconn_ask(c.probe.conn, RCONN_WORDS("INFO", "replication"), on_replicas, 0);
}

static void
on_role(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	bool master = false;
	enum reply_fault fault;

	if (reply == NULL)
		return;
	fault = sentinel_reply_role(reply, &master);
	if (fault == REPLY_LOADING) {
		end(CLIENTS_LOADING);
	} else if (fault != REPLY_FINE) {
		/*
		 * svipd lacks a password or permission. That is no fault for clients, who have
		 * their own.
		 */
		end(CLIENTS_FINE);
	} else {
		rconn_ask(c.probe.conn, RCONN_WORDS("INFO", "persistence"), on_info, master);
	}
}

static void
on_pong(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	if (reply == NULL)
		return;
	c.ponged = true;
	context_get()->slot[c.slot].clients.proxy_port = c.probe.port;
	rconn_ask(c.probe.conn, RCONN_WORDS("ROLE"), on_role, 0);
}

static void
on_up(struct probe *p)
{
	if (set_client_port(context_get()->set, context_get()->slot[c.slot].conf) != 0)
		rconn_ask(c.probe.conn, RCONN_WORDS("PING"), on_pong, 0);
	else
		rconn_ask(c.probe.conn, RCONN_WORDS("ROLE"), on_role, 0);
}

/*
 * Returns true if the probe was for a proxy that has never answered a PING. That one may need
 * another protocol than Redis does, such as TLS.
 */
static bool
is_opaque_proxy(void)
{
	const struct slot *slot = &context_get()->slot[c.slot];

	return set_client_port(context_get()->set, slot->conf) != 0 &&
	       slot->clients.proxy_port != c.probe.port;
}

static void
on_idle_down(struct probe *p, enum rconn_why why, const char *text)
{
	end(why == RCONN_EOF || why == RCONN_RESET ? CLIENTS_FAILS : CLIENTS_FINE);
}

/*
 * Connects to such a proxy again, and sends nothing. One that needs another protocol waits for the
 * client. One without a backend hangs up, after about as long as it did the first time.
 */
static void
begin_idle_probe(void)
{
	static const struct probe_owner owner = { CLIENT_PROBE_ANSWER_MS, 0, NULL, on_idle_down };
	static const struct set_auth none;
	svip_ms now = clock_ms();

	note_reached(&context_get()->slot[c.slot].clients.own);
	c.idle_until = now + 2 * (now - c.began) + IDLE_MS;
	if (!probe_open(&c.probe, context_get()->loop, &owner, &none, &c.probe.addr, c.probe.port))
		end(CLIENTS_UNKNOWN);
}

static void
on_down(struct probe *p, enum rconn_why why, const char *text)
{
	static const enum clients_word words[RCONN_SYSTEM + 1] = {
		[RCONN_REFUSED] = CLIENTS_REFUSED,
		[RCONN_UNREACHABLE] = CLIENTS_UNREACHABLE,
		[RCONN_BLACKHOLE] = CLIENTS_FAILS,
		[RCONN_CONNECT_TIMEOUT] = CLIENTS_SILENT,
		[RCONN_AUTH_REFUSED] = CLIENTS_FINE, /* clients have their own password */
		[RCONN_FULL] = CLIENTS_FULL,
		[RCONN_DENIED] = CLIENTS_PROTECTED,
		[RCONN_TLS] = CLIENTS_CERTIFICATE,
	};
	static struct log_limit limit;
	bool unanswered = words[why] == CLIENTS_UNKNOWN || p->error == CONN_ERROR_TLS_UNSUPPORTED ||
	                  p->error == CONN_ERROR_TLS_SILENT;

	if (why == RCONN_SYSTEM) {
		log_seldom(
		    &limit, COMPLAIN_MS, "client-check: this host cannot send a probe: %s", text);
		end(CLIENTS_UNKNOWN);
	} else if (c.ponged) {
		end(CLIENTS_FINE);
	} else if (unanswered && is_opaque_proxy()) {
		begin_idle_probe();
	} else {
		end(words[why] != CLIENTS_UNKNOWN ? words[why] : CLIENTS_FAILS);
	}
}

int
client_probe_choose_vrf(int instance, const struct svip_addr *addr)
{
	const struct rtnl_link *link = vip_link(instance), *out;
	int via;

	if (link == NULL || link->vrf == 0)
		return 0;
	/* Check where the route leads, because a lookup that fails goes on in the main table. */
	via = route_probe(addr, link->vrf);
	out = ifcache_link(via);
	return via == ROUTE_PROBE_LOCAL || (out != NULL && out->vrf == link->vrf) ? link->vrf : 0;
}

struct target {
	struct svip_addr addr;
	uint16_t port;
	int vrf;
};

/*
 * Chooses the address and port to probe. Returns false if a failure there would say nothing about
 * clients.
 */
static bool
choose_target(const struct context *d, struct slot *slot, struct target *to)
{
	const struct set_instance *conf = slot->conf;
	struct clients_found *own = &slot->clients.own;
	const struct rtnl_link *link = vip_link((int)(slot - d->slot));
	struct vip_network network = vip_network((int)(slot - d->slot));
	int via;

	if (own->address >= conf->n_addresses)
		own->address = 0;
	to->vrf = client_probe_choose_vrf((int)(slot - d->slot), &conf->address[own->address]);
	via = route_probe(&conf->address[own->address], to->vrf);
	/*
	 * If one address seems to belong on another interface, the others prove nothing about it.
	 */
	c.on_interface = link != NULL && via == link->ifindex &&
	                 (network.other[0] == '\0' ||
	                     svip_addr_same(&network.address, &conf->address[own->address]));
	if (clients_fenced_port(d->set, conf) == 0) {
		to->addr = conf->address[own->address];
		to->port = set_client_port(d->set, conf) ?: slot->master.port;
		/*
		 * Skip an address that is routed locally: the probe would only reach this node's
		 * own nftables rules. Also skip a link that is down, and IPv6 where it is disabled.
		 */
		return d->core.inst[slot - d->slot].link_up &&
		       !(to->addr.family == 6 && link != NULL &&
		           sysctl_ipv6_disabled(link->name)) &&
		       via != ROUTE_PROBE_LOCAL;
	}
	to->addr = d->set->node[slot->clients.holder];
	to->port = conf->fenced_port;
	to->vrf = 0;
	for (int i = 0; i < conf->n_addresses; i++) {
		if (conf->address[i].family == to->addr.family)
			return true;
	}
	return false;
}

static void
ask(struct context *d, int instance)
{
	static const struct probe_owner owner = { CLIENT_PROBE_ANSWER_MS, 0, on_up, on_down };
	struct slot *slot = &d->slot[instance];
	struct clients_found *own = &slot->clients.own;
	struct target to;

	if (!choose_target(d, slot, &to)) {
		own->word = CLIENTS_UNKNOWN;
		own->address++;
		return;
	}
	c.slot = instance;
	c.probe.vrf = to.vrf;
	c.ponged = false;
	c.began = clock_ms();
	c.idle_until = 0;
	(void)probe_open(
	    &c.probe, d->loop, &owner, set_redis_auth(d->set, slot->conf), &to.addr, to.port);
}

/* ---- would clients be served if this node held the VIP? ---- */

/*
 * Checks that a local program listens at each virtual address. If nothing listens on the port at
 * all, the result is unknown: it may be a container's published port.
 */
static void
look_for_listener(struct slot *slot)
{
	const struct set_instance *conf = slot->conf;
	struct clients_found *f = &slot->clients.own;

	f->here = CLIENTS_FINE;
	for (int i = 0; i < conf->n_addresses && f->here == CLIENTS_FINE; i++) {
		int there = listen_probe_at(&conf->address[i],
		    set_client_port(context_get()->set, conf) ?: conf->redis.port);

		f->here = there < 0 ? CLIENTS_UNKNOWN : there > 0 ? CLIENTS_FINE : CLIENTS_REFUSED;
		f->here_address = (uint8_t)i;
	}
}

/* The subnets only suggest that the VIP is on the wrong interface. The probes must confirm it. */
static void
look_here(struct context *d, int instance)
{
	struct clients *about = &d->slot[instance].clients;

	look_for_listener(&d->slot[instance]);
	if (about->own.here != CLIENTS_REFUSED && clients_use_interface(&d->core, about) == 0 &&
	    vip_network(instance).apart)
		about->own.here = CLIENTS_UNREACHABLE;
}

/* ---- scheduling ---- */

/* Adds a history entry when clients lose or regain access to an instance. */
static void
note_changes(struct context *d, svip_ms now)
{
	struct clients_verdict v;

	CORE_EACH(i, &d->core) {
		struct clients *about = &d->slot[i].clients;

		clients_verdict(&d->core, about, now, &v);
		if (v.word == CLIENTS_UNKNOWN || about->lost == (v.word != CLIENTS_FINE))
			continue;
		about->lost = v.word != CLIENTS_FINE;
		notify_step(i, about->lost ? STEP_CLIENTS_LOST : STEP_CLIENTS_BACK, NULL);
	}
}

void
client_probe_tick(void)
{
	struct context *d = context_get();
	int n = d->core.end;
	svip_ms now = clock_ms();

	if (c.probe.conn != NULL && c.idle_until != 0 && now >= c.idle_until)
		end(CLIENTS_FINE);
	CORE_EACH(i, &d->core) {
		struct clients *about = &d->slot[i].clients;
		int holder = core_holder(&d->core, i, now);

		if (about->next == 0 || about->holder != holder)
			about->holder_since = now;
		/* Discard the earlier results if the holder has changed, or nothing renews them. */
		if (about->next != 0 && about->holder == holder && d->set->client_check)
			continue;
		about->holder = (int8_t)holder;
		about->own.word = CLIENTS_UNKNOWN;
		about->own.failures = 0;
		about->next = now + CLIENT_PROBE_SOON_MS;
	}
	for (int k = 0; k < n && k < AT_ONCE_MAX && c.probe.conn == NULL && d->set->client_check;
	     k++) {
		int s = (int)(c.turn++ % (unsigned)n), holder = d->slot[s].clients.holder;
		bool elsewhere;

		if (!d->core.inst[s].used || now < d->slot[s].clients.next)
			continue;
		look_here(d, s);
		/*
		 * Find out whether another host has the VIP. With `observe` another program manages
		 * it, so look at the cached list of local addresses.
		 */
		elsewhere = d->core.conf.observe ? ifcache_first(s) == NULL
		                                 : holder != -1 && holder != d->core.conf.self;
		d->slot[s].clients.next = now + CLIENT_PROBE_EVERY_MS;
		if (elsewhere && d->slot[s].master.port != 0)
			ask(d, s);
	}
	if (d->set->client_check)
		note_changes(d, now);
}

void
client_probe_soon(void)
{
	struct context *d = context_get();

	CORE_EACH(i, &d->core)
		d->slot[i].clients.next = 1; /* due at once; 0 means "not initialised" */
}

/* ---- exchanging results with the peers ---- */

void
client_probe_say(struct heartbeat *hb)
{
	const struct context *d = context_get();
	int n = d->core.end;

	for (int k = 0; k < n; k++, c.told++) {
		int s = (int)(c.told % (unsigned)n);
		struct clients_found found;
		struct node_report own;
		uint64_t value;

		if (!d->core.inst[s].used)
			continue;
		own = node_report_of(&d->core, &d->slot[s], s, d->core.conf.self, clock_ms());
		found = d->slot[s].clients.own;
		found.redis = (uint8_t)own.redis;
		found.obstacle = (uint8_t)own.obstacle;
		memcpy(&value, &found, sizeof(value));
		if (!hb_say(hb, record_get_word_key(WORD_CLIENTS, d->slot[s].conf->id), value))
			return;
	}
}

void
client_probe_heard(int node, const struct heartbeat *hb)
{
	struct context *d = context_get();

	for (int w = 0; w < hb->n_words; w++) {
		int i = core_find(&d->core, record_get_word_key(WORD_CLIENTS, hb->word[w].key), 0);
		struct clients_found *f;
		uint8_t failures;

		if (i == -1)
			continue;
		f = &d->slot[i].clients.peer[node];
		failures = f->failures;
		memcpy(f, &hb->word[w].value, sizeof(hb->word[w].value));
		f->word = f->word < CLIENTS_WORDS ? f->word : CLIENTS_FAILS;
		f->here = f->here < CLIENTS_WORDS ? f->here : CLIENTS_FAILS;
		f->at = clock_ms();
		/* Check again where Redis listens: that tells a wrong `bind` from a firewall. */
		if (f->word == CLIENTS_REFUSED && f->failures != failures && context_holds(i))
			d->slot[i].clients.next = 1;
	}
}

void
client_probe_close(int instance)
{
	if (c.slot == instance)
		probe_close(&c.probe);
}
