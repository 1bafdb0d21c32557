/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Chooses the questions that show who uses an address, and judges the answers. Must not call an
 * address unused unless a question has reached its subnet.
 */
#include "address_use.h"

#include <err.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "address_probe.h"
#include "address_resolve.h"
#include "interfaces.h"
#include "util/text.h"

enum {
	PROBE_WAIT_MS = 600,
	/* Linux delays an answer by proxy for up to 0.8 s: proxy_delay in arp(7). */
	REQUEST_WAIT_MS = 1200,
};

/* The questions of one round. The array grows. */
struct round {
	struct address_probe *probe;
	int n;
};

struct inquiry {
	const struct svip_addr *node;
	int n_nodes;
	struct round probes;   /* for the addresses and the nodes */
	struct round requests; /* for the addresses that the probes have left open */
};

/* ---- this host ---- */

/* Finds the interface's first IPv4 address. Returns false if it has none. */
static bool
find_ipv4_address(const char *interface, struct svip_addr *found)
{
	const struct interfaces *own = interfaces_get();

	for (int i = 0; i < own->n_addresses; i++) {
		if (own->address[i].addr.family == 4 &&
		    strcmp(own->address[i].interface, interface) == 0) {
			*found = own->address[i].addr;
			return true;
		}
	}
	return false;
}

static bool
is_own_mac(const uint8_t *mac)
{
	const struct interfaces *own = interfaces_get();

	for (int i = 0; i < own->n_interfaces; i++) {
		if (memcmp(own->interface[i].mac, mac, ARP_ND_MAC_LEN) == 0)
			return true;
	}
	return false;
}

static bool
is_node(const struct inquiry *q)
{
	for (int i = 0; i < q->n_nodes; i++) {
		if (interfaces_have_address(&q->node[i]))
			return true;
	}
	return false;
}

/* Returns why nobody can be asked on the address's interface, or NULL. */
static const char *
find_obstacle(const struct address_use *u)
{
	const struct interface *link = interfaces_find(u->interface);

	if (interfaces_get()->n_interfaces == 0)
		return "the interfaces cannot be listed";
	if (u->interface[0] == '\0')
		return "the address is in none of this host's subnets";
	if (link == NULL)
		return "this host has no such interface";
	if (!link->is_ethernet || (link->flags & IFF_NOARP) != 0)
		return "that interface uses neither ARP nor neighbour discovery";
	return (link->flags & IFF_RUNNING) == 0 ? "that interface is down" : NULL;
}

/* ---- the questions ---- */

static const struct address_probe *
find_question(const struct round *r, int ifindex, const struct svip_addr *target)
{
	for (int i = 0; i < r->n; i++) {
		if (r->probe[i].ifindex == ifindex && svip_addr_same(&r->probe[i].target, target))
			return &r->probe[i];
	}
	return NULL;
}

static struct address_probe *
add_question(struct round *r, int ifindex, const struct svip_addr *target)
{
	r->probe = reallocarray(r->probe, (size_t)r->n + 1, sizeof(*r->probe));
	if (r->probe == NULL)
		err(EXIT_FAILURE, NULL);
	r->probe[r->n] = (struct address_probe){ .ifindex = ifindex, .target = *target };
	return &r->probe[r->n++];
}

/*
 * Returns the interface's link-local address. If it has none, this makes one from its MAC address
 * (RFC 4291, appendix A).
 */
static struct svip_addr
choose_link_local(const char *interface)
{
	const uint8_t *mac = interfaces_find(interface)->mac;
	struct svip_addr addr = { 6, 128,
		{ 0xfe, 0x80, [8] = mac[0] ^ 2, mac[1], mac[2], 0xff, 0xfe, mac[3], mac[4],
		    mac[5] } };
	const struct interface_address *own = interfaces_find_subnet(&addr, interface);

	return own != NULL ? own->addr : addr;
}

/*
 * A probe needs no sender in the target's subnet, so it works on any link. Linux answers it for an
 * address of its own, and for IPv4 on every interface (arp_process()). So a probe for a node's
 * address shows the MAC address that this node has on the VIP's link.
 *
 * An IPv4 probe has no sender address. One for IPv6 must have one, or it would make an address that
 * is still tentative a duplicate for good (RFC 4862, section 5.4.3).
 */
static void
add_probe(struct inquiry *q, const char *interface, const struct svip_addr *target)
{
	const struct interface *link = interfaces_find(interface);
	const struct svip_addr from =
	    target->family == 6 ? choose_link_local(interface) : (struct svip_addr){ .family = 4 };
	struct address_probe *p;

	if (find_question(&q->probes, link->index, target) != NULL)
		return;
	p = add_question(&q->probes, link->index, target);
	p->len = arp_nd_ask(link->mac, &from, target, NULL, p->frame);
	if (!address_probe_open() && target->family == 6 &&
	    interfaces_find_subnet(target, interface) == NULL)
		p->error = ENETUNREACH;
}

/* Asks as a client would, because a proxy for another machine may ignore probes. */
static void
add_request(struct inquiry *q, const struct address_use *u, const struct interface *link)
{
	const struct interface_address *subnet = interfaces_find_subnet(&u->addr, u->interface);
	struct address_probe *p;

	if (subnet == NULL || svip_addr_same(&subnet->addr, &u->addr))
		return;
	p = add_question(&q->requests, link->index, &u->addr);
	p->len = arp_nd_ask(link->mac, &subnet->addr, &u->addr, NULL, p->frame);
}

/*
 * The probes do not show every MAC address of a node. It may have a virtual one, as with
 * keepalived's use_vmac. On another link than that of its own address, it also ignores the probe if
 * that is for IPv6, or if it has arp_ignore. So send an echo request to each node through this MAC.
 * The sender is an address of this host on the link, so that the reply returns there.
 */
static void
add_node_echoes(struct inquiry *q, const struct address_use *u, const struct interface *link,
    const uint8_t *mac)
{
	for (const struct svip_addr *node = q->node; node < q->node + q->n_nodes; node++) {
		struct svip_addr from = choose_link_local(u->interface);
		struct address_probe *p;

		if (interfaces_have_address(node) ||
		    (node->family == 4 && !find_ipv4_address(u->interface, &from)))
			continue;
		p = add_question(&q->requests, link->index, node);
		p->len = arp_nd_echo(link->mac, &from, node, mac, p->frame);
		p->is_echo = true;
	}
}

/* ---- the answers ---- */

static bool
is_nodes_mac(const struct inquiry *q, int ifindex, const uint8_t *mac)
{
	for (int i = 0; i < q->n_nodes; i++) {
		const struct address_probe *p = find_question(&q->probes, ifindex, &q->node[i]);

		if (p != NULL && address_probe_has_answer(p, mac))
			return true;
	}
	for (int i = 0; i < q->requests.n; i++) {
		const struct address_probe *p = &q->requests.probe[i];

		if (p->is_echo && p->ifindex == ifindex && address_probe_has_answer(p, mac))
			return true;
	}
	return is_own_mac(mac) && is_node(q);
}

/* Returns the first MAC address that has answered and is foreign, or NULL. */
static const uint8_t *
find_foreign_mac(const struct inquiry *q, const struct address_probe *p)
{
	for (int i = 0; p != NULL && i < p->n_answers; i++) {
		if (!is_nodes_mac(q, p->ifindex, p->answer[i]))
			return p->answer[i];
	}
	return NULL;
}

static void
follow_up(struct inquiry *q, const struct address_use *u)
{
	const struct interface *link = interfaces_find(u->interface);
	const struct address_probe *p = find_question(&q->probes, link->index, &u->addr);
	const uint8_t *mac = find_foreign_mac(q, p);

	if (p->n_answers == 0)
		add_request(q, u, link);
	else if (mac != NULL)
		add_node_echoes(q, u, link, mac);
}

static void
judge(const struct inquiry *q, struct address_use *u)
{
	const struct interface *link = interfaces_find(u->interface);
	const struct address_probe *p = find_question(&q->probes, link->index, &u->addr);
	const struct address_probe *request = find_question(&q->requests, link->index, &u->addr);
	const uint8_t *mac = find_foreign_mac(q, p) ?: find_foreign_mac(q, request);
	const bool is_here = interfaces_have_address(&u->addr);

	/* A host does not answer its own questions. */
	if (mac == NULL && is_here && !is_node(q))
		mac = link->mac;
	if (mac != NULL) {
		u->verdict = ADDRESS_FOREIGN;
		memcpy(u->mac, mac, sizeof(u->mac));
	} else if (is_here || p->n_answers > 0) {
		u->verdict = ADDRESS_USABLE;
	} else if (interfaces_find_subnet(&u->addr, u->interface) == NULL) {
		u->obstacle =
		    "nobody answers there, but that interface is not in the address's subnet";
	} else if (p->error != 0) {
		u->obstacle = address_probe_open() ? "that interface does not send the probes"
		                                   : "that needs root, or CAP_NET_RAW";
	} else {
		u->verdict = ADDRESS_USABLE;
	}
}

/* ---- the check ---- */

/* Finds the interface, and prepares the first round. The verdict is unknown until judge(). */
static void
begin(struct inquiry *q, struct address_use *u)
{
	const struct interface_address *subnet = interfaces_find_subnet(&u->addr, "");

	if (u->interface[0] == '\0' && subnet != NULL)
		snprintf(u->interface, sizeof(u->interface), "%s", subnet->interface);
	u->verdict = ADDRESS_UNKNOWN;
	u->obstacle = find_obstacle(u);
	if (u->obstacle != NULL)
		return;
	add_probe(q, u->interface, &u->addr);
	for (int i = 0; i < q->n_nodes; i++) {
		if (!interfaces_have_address(&q->node[i]))
			add_probe(q, u->interface, &q->node[i]);
	}
}

void
address_use_check(struct address_use *all, int n, const struct svip_addr *node, int n_nodes)
{
	struct inquiry q = { .node = node, .n_nodes = n_nodes };

	for (int i = 0; i < n; i++)
		begin(&q, &all[i]);
	if (address_probe_open()) {
		address_probe_run(q.probes.probe, q.probes.n, PROBE_WAIT_MS);
		for (int i = 0; i < n; i++) {
			if (all[i].obstacle == NULL)
				follow_up(&q, &all[i]);
		}
		address_probe_run(q.requests.probe, q.requests.n, REQUEST_WAIT_MS);
	} else {
		address_resolve_run(q.probes.probe, q.probes.n);
	}
	for (int i = 0; i < n; i++) {
		if (all[i].obstacle == NULL)
			judge(&q, &all[i]);
	}
	free(q.probes.probe);
	free(q.requests.probe);
}

const char *
address_use_describe(const struct address_use *u)
{
	const char *addr = text_addr(&u->addr);
	const char *where = u->interface[0] != '\0' ? text_of(" on %s", u->interface) : "";

	switch (u->verdict) {
	case ADDRESS_USABLE:
		break;
	case ADDRESS_UNKNOWN:
		return text_of(
		    "cannot tell whether another machine uses %s%s: %s; make sure that none does",
		    addr, where, u->obstacle);
	case ADDRESS_FOREIGN:
		return text_of(
		    "%s is in use%s by the machine with the MAC address %s, and svipd would take its clients; choose an unused address",
		    addr, where, arp_nd_format_mac(u->mac));
	}
	return text_of("no other machine answers for %s%s", addr, where);
}

const char *
address_use_find_refusal(struct address_use *all, int n, const struct svip_addr *node, int n_nodes)
{
	address_use_check(all, n, node, n_nodes);
	for (int i = 0; i < n; i++) {
		if (all[i].verdict == ADDRESS_FOREIGN)
			return text_of(
			    "%s. If that is one of the nodes, or the network answers for every address, add --allow-used-address",
			    address_use_describe(&all[i]));
	}
	for (int i = 0; i < n; i++) {
		if (all[i].verdict == ADDRESS_UNKNOWN)
			warnx("%s", address_use_describe(&all[i]));
	}
	return NULL;
}
