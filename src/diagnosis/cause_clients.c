/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Diagnoses why clients cannot reach a virtual address, or could not if this node held it. The
 * measurements come from node/client_probe.c.
 */
#include "cause_in.h"
#include "status/node_report.h"

static const char bind_line[] =
    "on each node: «svipctl tune». It adds only the VIP to Redis' bind, or says why it cannot. If a tool writes ‹redis›.conf, also put the lines that it prints into the template";

static const char proxy_line[] =
    "if clients use a proxy on another port, set client-check = PORT in svipd.conf";

static const char on_holder[] = "on the holder: «svipctl why»";

/* For each result of the client probe: its description, and the operator's next step. */
static const struct {
	const char *text, *next;
} answers[CLIENTS_WORDS] = {
	[CLIENTS_REFUSED] = { "nothing listens there", "" },
	[CLIENTS_SILENT] = { "the connection times out",
	    "let only your clients and the nodes reach the address through the holder's firewall; if the network filters unknown addresses (port security, anti-spoofing), allow this one address there; check the routes to the address and back (ip route get)" },
	[CLIENTS_UNREACHABLE] = { "the network reports it as unreachable",
	    "check that the address is in the subnet of its interface, or that a route leads to its holder (ip route get)" },
	[CLIENTS_READONLY] = { "the Redis there is a replica: writes are refused", on_holder },
	[CLIENTS_LOADING] = { "the Redis there is still loading its data", "" },
	[CLIENTS_FULL] = { "maxclients is reached there",
	    "on the holder, close idle clients; then raise the limit with CONFIG SET maxclients" },
	[CLIENTS_PROTECTED] = { "the Redis there is in protected mode",
	    "set a password, which all clients, replicas and Sentinels then need, too; or, only on trusted networks, let in everybody who can reach Redis: set protected-mode no in ‹redis›.conf" },
	[CLIENTS_FAILS] = { "Redis does not answer, or closes the connection", on_holder },
};

static const char *
address(const struct cause *c, int i)
{
	return text_addr(&c->conf->address[i < c->conf->n_addresses ? i : 0]);
}

/* Returns a description of the address or port to which the client probe connects. */
static const char *
target(const struct cause *c, int i)
{
	uint16_t port = clients_fenced_port(c->set, c->conf);

	return port != 0 ? text_of("the holder's fenced port %u", port) : address(c, i);
}

/* The proxy's port is open at the VIP only because client-check names it. */
static const char *
advise_off(const struct cause *c)
{
	uint16_t proxy = c->set->client_port;

	return text_of(
	    "if clients are served, and only the nodes may not connect there, %sset client-check = off in svipd.conf on all nodes, then: «svipctl reload»",
	    proxy != 0 ? text_of("add %u to `ports` in each vip block, and ", proxy) : "");
}

/* Writes the next step for when nothing listens at the VIP. Always returns true. */
static bool
listen_there(struct cause *c)
{
	if (set_client_port(c->set, c->conf) != 0)
		return cause_next(c,
		    "start the proxy, and let it listen at port %u of the VIP; if it listens on all addresses for that, it opens Redis on every network of the host",
		    set_client_port(c->set, c->conf));
	return cause_next(c, "%s; %s", bind_line, proxy_line);
}

/*
 * Returns true if the holder's Redis is not running: the holder reports that, or it reports nothing
 * and the Sentinels get no answer from that Redis either.
 */
static bool
holder_stopped(const struct cause *c, int holder)
{
	enum node_redis says;
	struct master_view o;

	if (holder == -1)
		return false;
	says = node_report_of(c->core, c->slot, c->index, holder, c->report->now).redis;
	o = report_master(c->report, c->index);
	return says == NODE_REDIS_STOPPED || (says == NODE_REDIS_UNKNOWN && o.lost && !o.errors);
}

/*
 * Returns true if the VIP's holder finds its own port listening, although the client probes from
 * `node` are refused. More than CLIENTS_SURE probes must have failed, so that the holder's report
 * is recent.
 */
static bool
holder_listens(const struct cause *c, int node)
{
	const struct clients *all = &c->slot->clients;
	svip_ms now = c->report->now;
	const struct clients_found *says = clients_found_by(c->core, all, node, now);
	int holder = core_holder(c->core, c->index, now);

	if (says == NULL || says->failures <= CLIENTS_SURE || holder == -1)
		return false;
	return (core_holds(c->core, c->in) ? all->own.here : all->peer[holder].here) ==
	       CLIENTS_FINE;
}

static bool
blame_proxy(struct cause *c, const struct clients_verdict *v, uint16_t port)
{
	cause_next(c,
	    "on the holder, check the proxy's log, that its backend is the local Redis, and that it admits the nodes; %s",
	    advise_off(c));
	return cause_say(c,
	    "%s can't connect to %s port %u as a client: the proxy does not answer, or closes the connection",
	    text_addr(&c->set->node[v->node]), target(c, v->address), port);
}

/* Puts the failing node's own network before the advice in c->next, if another node connects. */
static void
suspect_own_network(struct cause *c, const struct clients_verdict *v)
{
	if (v->fine > 0)
		cause_next(c,
		    "another node can connect, so first check the network of %s: its link, the VLAN on its switch port, its routes and its firewall; otherwise %s",
		    text_addr(&c->set->node[v->node]), c->next);
}

/* Completes the next step for a probe that does not get as far as the holder's port. */
static void
advise_on_path(struct cause *c, const struct clients_verdict *v)
{
	if (c->slot->snapshot.network.other[0] != '\0') {
		cause_interface_next(c);
	} else {
		if (v->word == CLIENTS_SILENT && set_client_port(c->set, c->conf) == 0)
			cause_next(c, "%s; %s", c->next, proxy_line);
		suspect_own_network(c, v);
	}
	cause_next(c, "%s; %s", c->next, advise_off(c));
}

bool
cause_clients(struct cause *c)
{
	int holder = core_holder(c->core, c->index, c->report->now);
	uint16_t proxy = set_client_port(c->set, c->conf);
	struct clients_verdict v;

	if (!c->set->client_check)
		return false;
	clients_verdict(c->core, &c->slot->clients, c->report->now, &v);
	if (core_holds(c->core, c->in) &&
	    v.here == CLIENTS_REFUSED) { /* seen locally: no peer needs to confirm */
		listen_there(c);
		return cause_say(c,
		    "clients are refused at %s: %s listens on port %u, but only at other addresses",
		    address(c, v.here_address), proxy != 0 ? "the proxy" : "the local Redis",
		    proxy ?: c->conf->redis.port);
	}
	if (v.word == CLIENTS_FINE || v.word == CLIENTS_UNKNOWN ||
	    mover_status_away(c->core, &c->slot->mover, c->index, c->report->now))
		return false;
	if (v.fine > 0)
		c->severity = CAUSE_WARNING;
	if (v.word == CLIENTS_NO_REPLICAS) {
		cause_next(c,
		    "run «svipctl status», and check «INFO replication», on each replica (master_link_status); to accept writes until one is connected, at the risk of losing them, run on the holder: «CONFIG SET min-replicas-to-write 0»");
		return cause_say(c,
		    "%s: clients can't write (NOREPLICAS): min-replicas-to-write is set, and no replica is connected to the master",
		    c->conf->name);
	}
	if (v.word == CLIENTS_REFUSED && proxy == 0 && holder_stopped(c, holder)) {
		cause_next(c, "see the Redis log on that host");
		return cause_say(c, "clients are refused at %s: Redis on %s is not running",
		    target(c, v.address), text_addr(&c->set->node[holder]));
	}
	if (v.word == CLIENTS_REFUSED && holder_listens(c, v.node)) {
		cause_next(c,
		    "check whether a firewall on the holder rejects them, or another host has this address; %s",
		    advise_off(c));
		suspect_own_network(c, &v);
		return cause_say(c,
		    "%s can't connect to %s as a client: refused, though %s listens there",
		    text_addr(&c->set->node[v.node]), target(c, v.address),
		    proxy != 0 ? "the proxy" : "Redis");
	}
	if (v.word == CLIENTS_FAILS && proxy != 0)
		return blame_proxy(c, &v, proxy);
	cause_next(c, "%s",
	    core_holds(c->core, c->in) && answers[v.word].next == on_holder
	        ? text_of("«%s%s PING»", markup_timeout(set_redis_auth(c->set, c->conf)),
	              cause_cli(c, CLI_REDIS))
	        : answers[v.word].next);
	if (v.word == CLIENTS_REFUSED)
		listen_there(c);
	else if (v.word == CLIENTS_SILENT || v.word == CLIENTS_UNREACHABLE)
		advise_on_path(c, &v);
	return cause_say(c, "%s can't connect to %s%s as a client: %s",
	    text_addr(&c->set->node[v.node]), target(c, v.address),
	    proxy != 0 ? text_of(" port %u", proxy) : "", answers[v.word].text);
}

bool
cause_standby(struct cause *c)
{
	struct clients_verdict v;

	if (!c->set->client_check || core_holds(c->core, c->in))
		return false;
	clients_verdict(c->core, &c->slot->clients, c->report->now, &v);
	if (v.here != CLIENTS_REFUSED)
		return false;
	listen_there(c);
	/* An operator may be hiding a former master from the Sentinels, to rescue its writes. */
	if (c->in->role_master && set_client_port(c->set, c->conf) == 0 &&
	    cause_master_node(c->report, c->index) != c->core->conf.self)
		cause_next(c,
		    "first copy any writes that you need from it: once the Sentinels reach it, it becomes a replica, and its data is discarded. Then restart it with its host's address first in `bind`, and follow \"Add only the VIP to bind\" in COMPATIBILITY.md");
	return cause_say(c,
	    "if this node held %s, clients would be refused: %s doesn't listen there",
	    address(c, v.here_address),
	    set_client_port(c->set, c->conf) != 0 ? "the proxy" : "the local Redis");
}

bool
cause_fence_rules(struct cause *c)
{
	bool ports = false;

	for (int i = 0; i < c->set->n_instances; i++)
		ports |= c->set->instance[i].fenced_port != 0;
	if ((!ports && !c->set->fence_resets) || c->set->observe ||
	    c->report->snapshot->fence_balanced)
		return false;
	if (ports)
		c->severity = CAUSE_CRITICAL;
	cause_next(c,
	    "«modprobe -a nf_tables nft_nat nft_chain_nat nft_ct nft_reject_inet», then restart svipd");
	return cause_say(c, "%s does not work on this node: the kernel refuses its nftables rules",
	    ports ? "fenced-port" : "fence-action = reset");
}
