/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Parses and checks hosts and addresses: the Sentinels, the nodes and which of them this host is,
 * and each instance's Redis, interface and virtual addresses. Refuses what would break a majority,
 * and addresses that cannot be virtual ones.
 */
#include <net/if.h>
#include <string.h>

#include "conf_in.h"
#include "interfaces.h"
#include "util/host_address.h"
#include "util/route.h"

enum { SENTINEL_PORT = 26379, REDIS_PORT = 6379 };

/* ---- Sentinels and nodes ---- */

static bool
is_local(const struct conf_host *host, const struct svip_addr *a)
{
	return svip_addr_find(a, host->address, host->n_addresses) != -1;
}

const char *
conf_sentinel(struct conf_loader *l, const struct conf_value *v, void *to)
{
	struct settings *s = to;
	struct svip_host h;
	int twice;

	if (!svip_host_parse(v->text, SENTINEL_PORT, &h))
		return "is not HOST, HOST:PORT or [IPv6]:PORT";
	twice = svip_host_find(&h, s->sentinel, s->n_sentinels);
	if (twice != -1)
		return text_of("is given twice, first at %s: a majority counts each Sentinel once",
		    conf_place(l, v->at, l->sentinel[twice]->at));
	l->sentinel[s->n_sentinels] = v;
	s->sentinel[s->n_sentinels++] = h;
	return NULL;
}

const char *
conf_node(struct conf_loader *l, const struct conf_value *v, void *to)
{
	struct settings *s = to;
	struct svip_addr a;
	const char *why;
	int twice;

	if (strchr(v->text, '/') != NULL || !svip_addr_parse(v->text, &a))
		return "is not an IP address: write each node's own address, without port and prefix";
	why = host_address_fault(&a);
	if (why != NULL)
		return why;
	if (s->n_nodes > 0 && a.family != s->node[0].family)
		return "has a different address family than the first node: heartbeats need the same family on all nodes";
	twice = svip_addr_find(&a, s->node, s->n_nodes);
	if (twice != -1)
		return text_of(
		    "is given twice, first at %s", conf_place(l, v->at, l->node[twice]->at));
	l->node[s->n_nodes] = v;
	s->node[s->n_nodes++] = a;
	return NULL;
}

/*
 * Checks the list of Sentinels. A loopback entry is an error, because each node would reach a
 * different Sentinel there. A list that tolerates few failures gets a warning.
 */
static void
check_sentinels(struct conf_loader *l)
{
	const struct settings *s = l->set;
	int majority = s->n_sentinels / 2 + 1, n = s->n_sentinels;

	for (int i = 0; i < n; i++) {
		const char *name = s->sentinel[i].name;
		int same = 0, first = -1;

		if (s->n_nodes > 1 && svip_host_loopback(&s->sentinel[i]))
			conf_fault(l, l->sentinel[i]->at,
			    "\"%s\" is a different Sentinel on each node: write the address at which all nodes reach it",
			    name);
		for (int k = 0; k < n; k++) {
			if (strcmp(s->sentinel[k].name, name) == 0 && same++ == 0)
				first = k;
		}
		if (n > 1 && same >= majority && first == i)
			conf_say(l, CONF_WARNING, l->sentinel[i]->at,
			    "%d of %d are on \"%s\": without that host there is no majority", same,
			    n, name);
	}
	if (n == 0 || conf_get(&l->global, "sentinels")->state == CONF_SPOILT)
		return;
	if (n == 1)
		conf_say(l, CONF_WARNING, l->sentinel[0]->at,
		    "only one is listed: if it fails, no node can hold the addresses; three on different hosts are usual");
	else if (n % 2 == 0)
		conf_say(l, CONF_WARNING, l->sentinel[0]->at,
		    "%d is an even number: a majority is %d, so %d can be lost, no more than with %d",
		    n, majority, n - majority, n - 1);
}

void
conf_nodes_check(struct conf_loader *l)
{
	const struct settings *known = l->host != NULL ? l->host->known : NULL;
	struct settings *s = l->set;

	s->self = -1;
	for (int i = 0; i < s->n_nodes; i++) {
		if (s->n_nodes > 1 && svip_addr_loopback(&s->node[i]))
			conf_wrong(l, l->node[i],
			    "is a loopback address: every host would treat it as its own");
		if (l->host == NULL || !is_local(l->host, &s->node[i]))
			continue;
		if (s->self < 0)
			s->self = i;
		else
			conf_fault(l, l->node[i]->at,
			    "\"%s\" and \"%s\" both belong to this host: list one address per host",
			    l->node[s->self]->text, l->node[i]->text);
	}
	/* This host may lack its own address for a moment, as when the network is restarted. Then
	 * it stays the node that it was. */
	if (s->self < 0 && known != NULL && known->self >= 0)
		s->self = svip_addr_find(&known->node[known->self], s->node, s->n_nodes);
	if (s->n_nodes == 1 && conf_get(&l->global, "nodes")->state != CONF_SPOILT)
		conf_say(l, CONF_WARNING, l->node[0]->at,
		    "only one node is listed: no other node can take over from it");
	check_sentinels(l);
}

/* ---- heartbeats and metrics ---- */

const char *
conf_group(struct conf_loader *l, const struct conf_value *v, void *to)
{
	struct settings *s = to;
	struct svip_host h;

	s->multicast = !conf_off(v->text);
	memset(&s->group, 0, sizeof(s->group));
	if (!s->multicast)
		return NULL;
	if (!svip_host_parse(v->text, 0, &h) || !svip_host_addr(&h, &s->group))
		return "is not GROUP, GROUP:PORT, [GROUP]:PORT or off";
	if (!host_address_is_multicast(&s->group))
		return "is not a multicast address: 239.0.0.0/8 and ff15::/16 are for use within a site";
	return NULL;
}

const char *
conf_metrics(struct conf_loader *l, const struct conf_value *v, void *to)
{
	struct svip_addr a;
	struct svip_host h = { .port = 0 };

	if (conf_port(l, v, &h.port) == NULL) {
		*(struct svip_host *)to = h;
		return NULL;
	}
	if (!svip_host_parse(v->text, 0, &h) || !svip_host_addr(&h, &a) || h.port == 0)
		return "is not PORT, ADDRESS:PORT or [IPv6]:PORT";
	if (host_address_is_multicast(&a))
		return "is a multicast address";
	*(struct svip_host *)to = h;
	return NULL;
}

/* ---- instances ---- */

const char *
conf_redis(struct conf_loader *l, const struct conf_value *v, void *to)
{
	struct set_instance *in = to;
	struct svip_host h = { .port = 0 };
	struct svip_addr a;

	in->redis_given = false;
	if (conf_port(l, v, &h.port) == NULL) {
		in->redis = h;
		return NULL;
	}
	if (!svip_host_parse(v->text, REDIS_PORT, &h) || !svip_host_addr(&h, &a))
		return "is neither a port nor an IP address and port, such as 10.0.0.11:6379";
	/*
	 * Reject another host's address, unless even this node's own address is missing, as during
	 * a network restart.
	 */
	if (!svip_addr_loopback(&a) && l->set->self >= 0 && !is_local(l->host, &a) &&
	    is_local(l->host, &l->set->node[l->set->self]))
		return "is not an address of this host; in a file shared by all nodes, write only the port";
	in->redis = h;
	in->redis_given = !svip_addr_loopback(&a);
	return NULL;
}

/* Parses `announce`. The port stays 0 if none is written. */
const char *
conf_announce(struct conf_loader *l, const struct conf_value *v, void *to)
{
	return svip_host_parse(v->text, 0, to) ? NULL : "is not HOST or HOST:PORT";
}

const char *
conf_address(struct conf_loader *l, const struct conf_value *v, void *to)
{
	struct set_instance *in = to;
	struct svip_addr a;
	const char *why;

	if (!svip_addr_parse(v->text, &a))
		return "is not an IP address, with or without /PREFIX";
	why = host_address_check_vip(&a);
	if (why != NULL)
		return why;
	if (a.family == 4 && a.prefix != 32)
		conf_say(l, CONF_WARNING, v->at,
		    "\"%s\": with a prefix other than /32 the address becomes the source of this host's connections to that subnet, unless the host has another one there",
		    v->text);
	in->address[in->n_addresses++] = a;
	return NULL;
}

/*
 * Parses a route. It needs the instance's addresses, so `address` must precede it in the key table.
 */
const char *
conf_route(struct conf_loader *l, const struct conf_value *v, void *to)
{
	struct set_instance *in = to;
	struct svip_route r;
	const char *why;
	int family = in->n_addresses > 0 ? 6 : 4;

	for (int i = 0; i < in->n_addresses; i++)
		family = in->address[i].family == 4 ? 4 : family;
	why = route_parse(v->text, family, &r);
	if (why != NULL)
		return why;
	if (route_find(&r, in->route, in->n_routes) != -1)
		return "is listed twice";
	in->route[in->n_routes++] = r;
	return NULL;
}

/*
 * Returns a hint such as "; there are eth0, eth1". Listing interfaces may block, so it returns ""
 * unless the caller allows that.
 */
static const char *
other_interfaces(struct conf_loader *l, const char *name)
{
	char near[IF_NAMESIZE], list[160];

	if (!l->host->may_wait)
		return "";
	interfaces_list(name, near, list, sizeof(list));
	return text_of("; there %s %s%s%s%s", strchr(list, ',') != NULL ? "are" : "is", list,
	    *near != '\0' ? "; did you mean \"" : "", near, *near != '\0' ? "\"?" : "");
}

const char *
conf_interface(struct conf_loader *l, const struct conf_value *v, void *to)
{
	if (*v->text == '\0' || strlen(v->text) >= IF_NAMESIZE ||
	    strpbrk(v->text, " \t/:%") != NULL || strcmp(v->text, ".") == 0 ||
	    strcmp(v->text, "..") == 0)
		return "is not a valid interface name";
	if (l->host != NULL && if_nametoindex(v->text) == 0 && !charset_odd(v->text))
		conf_say(l, CONF_WATCHED, v->at,
		    "\"%s\" does not exist (yet): the instance stays in the state fault until it appears%s",
		    v->text, other_interfaces(l, v->text));
	snprintf(to, IF_NAMESIZE, "%s", v->text);
	return NULL;
}
