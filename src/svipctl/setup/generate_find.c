/* SPDX-License-Identifier: BSD-2-Clause */
/* Queries a Sentinel for the replicas and the other Sentinels. Must change nothing. */
#include "generate_in.h"

#include <net/if.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "svipctl/probe/interfaces.h"
#include "util/text.h"
#include "wire/replication_reply.h"

enum { SILENT_MS = 3000 }; /* a Sentinel that has answered within this time is not down */

enum { HELLO_MS = 3000 }; /* Sentinels announce themselves every 2 s */

enum replica_kind {
	REPLICA_ORDINARY,
	REPLICA_READER, /* priority 0, and it follows its master: a backup or read replica */
	REPLICA_UNSURE, /* priority 0, but it does not follow, so max-data-loss may have set that */
};

static bool
is_down(const redisReply *r)
{
	return strstr(conn_field(r, "flags"), "s_down") != NULL ||
	       strstr(conn_field(r, "flags"), "disconnected") != NULL;
}

/*
 * Looks a name up. Chooses a loopback address only if the name has no other, and prefers the first
 * node's address family, because all nodes must have the same family. The result is that of
 * getaddrinfo().
 */
static int
look_up(const struct generate_found *f, const char *name, struct svip_addr *best)
{
	struct addrinfo hints = { .ai_socktype = SOCK_STREAM }, *list;
	struct svip_addr a;
	int rc, most = -1;

	if (svip_addr_parse(name, best))
		return 0;
	rc = getaddrinfo(name, NULL, &hints, &list);
	if (rc != 0)
		return rc;
	for (const struct addrinfo *one = list; one != NULL; one = one->ai_next) {
		int merit;

		if (!svip_addr_from(one->ai_addr, &a))
			continue;
		merit = 2 * !svip_addr_loopback(&a) + (a.family == f->node[0].family);
		if (merit > most) {
			most = merit;
			*best = a;
		}
	}
	freeaddrinfo(list);
	return most == -1 ? EAI_FAMILY : 0;
}

/* Does the same, but exits on an error. */
static struct svip_addr
resolve(const struct generate_found *f, const char *name)
{
	struct svip_addr a;
	int rc = look_up(f, name, &a);

	if (rc != 0)
		generate_fail(name,
		    text_of(
		        "this name does not resolve here (%s): put it into /etc/hosts on every node; if that host is gone for good, " GENERATE_FORGET,
		        gai_strerror(rc)));
	return a;
}

/* Returns the node's index. */
static int
add_node(struct generate_found *f, const char *host, uint16_t port, bool up)
{
	struct svip_addr a = resolve(f, host);
	int i = svip_addr_find(&a, f->node, f->n_nodes);

	f->by_name |= !svip_addr_parse(host, &(struct svip_addr){ 0 });
	if (svip_addr_loopback(&a))
		generate_fail(host,
		    text_of(
		        "this name resolves to %s here, which does not tell one node from another: in /etc/hosts, give it the host's network address instead",
		        text_addr(&a)));
	if (i == -1 && f->n_nodes == SVIP_NODES_MAX)
		generate_fail(text_host(&f->asked),
		    text_of(
		        "svipd supports at most %d nodes, but these masters have a Redis on more hosts. If a host is gone for good, " GENERATE_FORGET
		        ". To leave out a host that runs, give its replica replica-priority 0, run no Sentinel on it, and wait 10 s. Then run the command again",
		        SVIP_NODES_MAX));
	if (i == -1)
		i = f->n_nodes++;
	f->node[i] = a;
	f->added |= 1u << i;
	if (!f->node_up[i])
		f->node_port[i] = port;
	f->node_up[i] = f->node_up[i] || up;
	return i;
}

static void
add_reader(struct generate_found *f, const struct svip_host *h)
{
	struct svip_addr a = resolve(f, h->name);
	int i = 0;

	while (i < f->n_readers && !svip_addr_same(&a, &f->reader[i].addr))
		i++;
	if (i == GENERATE_READERS_MAX)
		generate_fail(h->name,
		    text_of(
		        "more than %d hosts have a replica with priority 0: write svipd.conf by hand",
		        GENERATE_READERS_MAX));
	if (i == f->n_readers)
		f->reader[f->n_readers++] = (struct generate_reader){ .addr = a, .host = *h };
	f->reader[i].of_master[f->current] = true;
}

/* Classifies an element of the reply to SENTINEL REPLICAS. */
static enum replica_kind
classify_replica(const redisReply *r)
{
	if (strcmp(conn_field(r, "slave-priority"), "0") != 0)
		return REPLICA_ORDINARY;
	return !is_down(r) && strcmp(conn_field(r, "master-link-status"), "ok") == 0
	           ? REPLICA_READER
	           : REPLICA_UNSURE;
}

/*
 * Counts the unannounced readers in a valid reply to SENTINEL INFO-CACHE. Its entries have no
 * addresses, so that helps only if all unannounced replicas are readers.
 */
static long
count_unlisted_readers(const redisReply *cache)
{
	long n = 0;

	for (size_t i = 0; i < cache->element[1]->elements; i++) {
		const redisReply *entry = cache->element[1]->element[i];
		const char *info = entry->elements == 2 ? entry->element[1]->str : NULL;

		n += info != NULL && strstr(info, "\nreplica_announced:0\r") != NULL &&
		     strstr(info, "\nslave_priority:0\r") != NULL &&
		     strstr(info, "\nmaster_link_status:up\r") != NULL;
	}
	return n;
}

static void
add_replica(struct generate_found *f, const struct given *g, const char *name, const char *host,
    int port, bool up, enum replica_kind kind)
{
	struct svip_host h;
	bool valid = svip_host_parse(host, (uint16_t)port, &h);

	/* Sentinel also remembers a backup client (redis-cli --rdb) as a replica, with port 0. */
	if (port == 0)
		return;
	if (valid && svip_host_loopback(&h))
		generate_fail(name,
		    text_of(
		        "Sentinel knows a replica at %s, a loopback address, which other hosts can't reach: let it follow its master's network address, and then send this to one Sentinel after the other, and " GENERATE_RESET_WAIT
		        ": %s SENTINEL RESET %s",
		        text_host(&h), generate_masters_cli(&f->sentinel, g), name));
	if (kind == REPLICA_READER && valid)
		add_reader(f, &h);
	else if (kind == REPLICA_UNSURE)
		f->unsure |= 1u << add_node(f, host, (uint16_t)port, up);
	else
		add_node(f, host, (uint16_t)port, up);
}

/*
 * Adds the replicas with `replica-announced no`, which Sentinel may promote but does not list. The
 * master does list them, and Sentinel's copy of its INFO can be read without Redis' password.
 */
static void
add_unlisted(struct generate_found *f, const struct given *g, const char *name,
    const redisReply *listed, long missing)
{
	static struct replication_info info;
	redisReply *r = generate_command(&f->sentinel, "SENTINEL INFO-CACHE %s", name);
	enum replica_kind kind = REPLICA_ORDINARY;

	if (r == NULL || replication_reply_cached_master(r, &info) != REPLY_FINE)
		info.n = 0;
	else if (count_unlisted_readers(r) == missing)
		kind = REPLICA_READER;
	for (int i = 0; i < info.n && i < REPLICATION_MAX; i++) {
		const struct svip_host *h = &info.replica[i].host;
		struct svip_addr a = resolve(f, h->name);
		bool known = false;

		for (size_t k = 0; k < listed->elements && !known; k++) {
			const redisReply *one = listed->element[k];
			struct svip_addr b;

			if (atoi(conn_field(one, "port")) != h->port)
				continue;
			b = resolve(f, conn_field(one, "ip"));
			known = svip_addr_same(&a, &b);
		}
		if (!known)
			add_replica(f, g, name, h->name, h->port, true, kind);
		missing -= !known;
	}
	if (missing > 0)
		f->incomplete = name;
	freeReplyObject(r);
}

static void
add_sentinel(struct generate_found *f, const struct svip_host *h)
{
	if (svip_host_find(h, f->sentinels, f->n_sentinels) != -1)
		return;
	if (f->n_sentinels == SVIP_SENTINELS_MAX)
		generate_fail(text_host(&f->asked),
		    text_of(
		        "svipd supports at most %d Sentinels, but more than that monitor these masters. Keep three or five, such as those on the Redis hosts, and let the applications ask only these. Stop the others for good. On each that remains, lower every master's quorum to a majority of them (for three: SENTINEL SET NAME quorum 2). Then " GENERATE_FORGET
		        ", and run the command again",
		        SVIP_SENTINELS_MAX));
	f->sentinels[f->n_sentinels++] = *h;
}

static bool
is_port(const char *text)
{
	char *rest;
	long port = strtol(text, &rest, 10);

	return *rest == '\0' && port >= 1 && port <= UINT16_MAX;
}

/* `redis` is the master, or an element of the reply to SENTINEL REPLICAS. */
static void
note_local_redis(struct generate_found *f, const char *name, const redisReply *redis)
{
	struct svip_addr a;

	if (!is_down(redis) && look_up(f, conn_field(redis, "ip"), &a) == 0 &&
	    interfaces_have_address(&a))
		generate_includes_add(&f->includes, &f->sentinel, name, redis);
}

static bool
has_same_address(const redisReply *a, const redisReply *b)
{
	return strcmp(conn_field(a, "ip"), conn_field(b, "ip")) == 0 &&
	       strcmp(conn_field(a, "port"), conn_field(b, "port")) == 0;
}

/* Returns true if a Sentinel announces the address of the master, or of a connected replica. */
static bool
announces_redis(const redisReply *sentinel, const redisReply *master, const redisReply *replicas)
{
	for (size_t i = 0; i < replicas->elements; i++) {
		const redisReply *replica = replicas->element[i];

		if (has_same_address(sentinel, replica) && !is_down(replica) &&
		    strcmp(conn_field(replica, "master-link-status"), "ok") == 0)
			return true;
	}
	return has_same_address(sentinel, master) && !is_down(master);
}

/* Collects the other Sentinels that the queried one knows for this master. */
static void
add_other_sentinels(struct generate_found *f, const redisReply *master, const redisReply *replicas)
{
	const char *name = conn_field(master, "name");
	redisReply *r = generate_ask(&f->sentinel, name, "SENTINEL SENTINELS %s", name);

	for (size_t i = 0; i < r->elements; i++) {
		uint16_t port = (uint16_t)atoi(conn_field(r->element[i], "port"));
		struct svip_host h;

		if (port == 0 || !svip_host_parse(conn_field(r->element[i], "ip"), port, &h))
			continue;
		if (announces_redis(r->element[i], master, replicas))
			generate_fail(text_host(&h),
			    "a Sentinel announces this as its address, but it is a Redis, so that Sentinel can't be asked for its vote: in each sentinel.conf, remove `sentinel announce-port`, or give it the port at which the others reach that Sentinel; then restart the changed Sentinels, one at a time");
		if (!is_down(r->element[i]) ||
		    atoll(conn_field(r->element[i], "last-ok-ping-reply")) < SILENT_MS)
			add_sentinel(f, &h);
		else if (f->n_down < GENERATE_DOWN_MAX &&
		         svip_host_find(&h, f->down, f->n_down) == -1)
			f->down[f->n_down++] = h;
	}
	freeReplyObject(r);
}

/*
 * SENTINEL RESET clears the master's run id and the age of its role, too. The run id returns with
 * the replicas, at the next INFO within 10 s. The other Sentinels return with their hellos.
 */
static bool
is_learning(const redisReply *master)
{
	const char *age = conn_field(master, "role-reported-time");

	if (conn_field(master, "runid")[0] == '\0' &&
	    strcmp(conn_field(master, "num-slaves"), "0") == 0)
		return true;
	/* The usual quorum is the smallest majority. */
	return age[0] != '\0' && atoll(age) < HELLO_MS &&
	       generate_count_sentinels(master) < 2LL * atoi(conn_field(master, "quorum")) - 1;
}

static void
look_at_master(struct generate_found *f, const struct given *g, const redisReply *master)
{
	/* These fields are copied into the file verbatim, so validate them like names. */
	static const char *const told[] = { "port", "quorum", "down-after-milliseconds" };
	const char *name = conn_field(master, "name");
	redisReply *r;
	long unlisted;

	for (size_t i = 0; i < sizeof(told) / sizeof(told[0]); i++) {
		if (svip_name_fault(conn_field(master, told[i])) != NULL)
			generate_fail(text_host(&f->asked),
			    text_of("a master's %s is not valid for svipd", told[i]));
	}
	if (!is_port(conn_field(master, "port")))
		generate_fail(name,
		    text_of(
		        "Sentinel monitors this master at port %s: give it a port from 1 to 65535",
		        conn_field(master, "port")));
	r = generate_ask(&f->sentinel, name, "SENTINEL REPLICAS %s", name);
	add_node(f, conn_field(master, "ip"), (uint16_t)atoi(conn_field(master, "port")),
	    !is_down(master));
	for (size_t i = 0; i < r->elements; i++)
		add_replica(f, g, name, conn_field(r->element[i], "ip"),
		    atoi(conn_field(r->element[i], "port")), !is_down(r->element[i]),
		    classify_replica(r->element[i]));
	note_local_redis(f, name, master);
	for (size_t i = 0; i < r->elements; i++)
		note_local_redis(f, name, r->element[i]);
	unlisted = atol(conn_field(master, "num-slaves")) - (long)r->elements;
	if (unlisted > 0)
		add_unlisted(f, g, name, r, unlisted);
	add_other_sentinels(f, master, r);
	if (is_learning(master))
		f->learning = name;
	if (generate_count_sentinels(master) < atoi(conn_field(master, "quorum")))
		f->below_quorum = master;
	freeReplyObject(r);
}

/* Returns true if one of these servers runs on the host with that address. */
static bool
any_runs_on(const struct generate_found *f, const struct svip_host *server, int n,
    const struct svip_addr *addr)
{
	for (int i = 0; i < n; i++) {
		struct svip_addr a;

		if (look_up(f, server[i].name, &a) == 0 &&
		    (svip_addr_same(&a, addr) ||
		        (svip_addr_loopback(&a) && interfaces_have_address(addr))))
			return true;
	}
	return false;
}

bool
generate_runs_at(
    const struct generate_found *f, const redisReply *server, const struct svip_addr *addr)
{
	struct svip_addr a;

	return look_up(f, conn_field(server, "ip"), &a) == 0 && svip_addr_same(&a, addr);
}

bool
generate_has_sentinel_at(const struct generate_found *f, const struct svip_addr *addr)
{
	return any_runs_on(f, &f->asked, 1, addr) ||
	       any_runs_on(f, f->sentinels, f->n_sentinels, addr) ||
	       any_runs_on(f, f->down, f->n_down, addr);
}

/* Makes nodes of the readers' hosts that have a Sentinel or another Redis, too. */
static void
add_readers_with_other_roles(struct generate_found *f)
{
	for (const struct generate_reader *r = f->reader; r < f->reader + f->n_readers; r++) {
		int node;

		if (svip_addr_find(&r->addr, f->node, f->n_nodes) == -1 &&
		    !generate_has_sentinel_at(f, &r->addr))
			continue;
		node = add_node(f, r->host.name, r->host.port, true);
		for (size_t i = 0; i < f->masters.n; i++)
			f->hosts[i] |= (uint32_t)r->of_master[i] << node;
	}
}

/* Warns if a node has no Redis at a master's port, not even one that belongs to another master. */
static void
check_hosts(const struct generate_found *f, size_t i)
{
	const redisReply *master = f->masters.master[i];
	const char *port = conn_field(master, "port");
	uint32_t hosts = f->hosts[i], all = (1u << f->n_nodes) - 1;

	for (size_t k = 0; k < f->masters.n && hosts != all; k++) {
		if (strcmp(conn_field(f->masters.master[k], "port"), port) == 0)
			hosts |= f->hosts[k];
	}
	if (hosts != all && !is_learning(master))
		generate_complain(conn_field(master, "name"),
		    text_of(
		        "Sentinel knows no Redis of this master on %s, so that node would never be ready: run a replica there, or split this file into one for each set of hosts, with its own cluster name and nodes",
		        text_addr(&f->node[__builtin_ctz(~hosts)])));
}

/* Finds this host among the nodes, with its interface and netmask. */
static void
find_own(struct generate_found *f)
{
	const struct interfaces *all = interfaces_get();

	f->own = -1;
	for (int i = 0; i < all->n_addresses; i++) {
		const struct interface_address *own = &all->address[i];

		f->own = svip_addr_find(&own->addr, f->node, f->n_nodes);
		if (f->own == -1)
			continue;
		f->mask = own->mask;
		snprintf(f->interface, IFNAMSIZ, "%s", own->interface);
		generate_check_interface(f->interface);
		return;
	}
}

/* Replaces the given address of the queried Sentinel by the one that the others know. */
static void
identify_asked(struct generate_found *f, const struct given *g)
{
	const struct generate_access access = {
		.tls = { g->ca_file, g->cert_file, g->key_file, g->server_name },
		.user = g->user,
		.password = f->sentinel.logged_in ? generate_get_sentinel_password() : NULL,
	};
	struct svip_addr a = resolve(f, f->asked.name);
	struct svip_host known;

	if (f->n_sentinels + f->n_down == 0)
		return;
	if (generate_address_find(
	        &f->sentinel, &access, &f->masters, f->sentinels, f->n_sentinels, &known))
		f->asked = known;
	else if (!svip_addr_loopback(&a) && svip_addr_find(&a, f->node, f->n_nodes) == -1)
		generate_complain(text_host(&f->asked),
		    "no other Sentinel has confirmed this address: if it is a VIP or a proxy, run the command again with a Sentinel's own address");
}

/*
 * Adds the Sentinel that was queried, because it lists only the others. A loopback address is
 * replaced by this node's address.
 */
static void
add_asked(struct generate_found *f)
{
	struct svip_addr a = resolve(f, f->asked.name);

	if (svip_addr_loopback(&a) && f->own == -1)
		generate_fail(text_host(&f->asked),
		    "a loopback address, and this host is not a node: give the Sentinel's network address");
	if (svip_addr_loopback(&a))
		snprintf(f->asked.name, sizeof(f->asked.name), "%s", text_addr(&f->node[f->own]));
	add_sentinel(f, &f->asked);
}

/*
 * Returns the endpoint at a numeric address: svipd connects to a Redis that way, even if Sentinel
 * uses a name.
 */
static struct svip_host
host_at(struct svip_addr a, uint16_t port)
{
	struct svip_host h = { .port = port };

	snprintf(h.name, sizeof(h.name), "%s", svip_addr_shown(&a));
	return h;
}

/* Checks the certificates of the Sentinels, and of one Redis on each node. */
static void
check_certificates(struct generate_found *f, const struct given *g)
{
	struct generate_servers servers = { .n = f->n_sentinels, .n_sentinels = f->n_sentinels };

	memcpy(servers.host, f->sentinels, sizeof(f->sentinels));
	for (int i = 0; i < f->n_nodes; i++) {
		if (f->node_up[i])
			servers.host[servers.n++] = host_at(f->node[i], f->node_port[i]);
	}
	if (generate_tls_settle(&f->tls, g->server_name, &servers))
		f->redis_tls = f->tls;
}

struct svip_host
generate_locate_master(const struct generate_found *f, size_t i)
{
	return host_at(resolve(f, conn_field(f->masters.master[i], "ip")),
	    (uint16_t)atoi(conn_field(f->masters.master[i], "port")));
}

void
generate_find_hosts(struct generate_found *f, const struct given *g)
{
	for (size_t i = 0; i < f->masters.n; i++) {
		f->added = 0;
		f->current = i;
		look_at_master(f, g, f->masters.master[i]);
		f->hosts[i] = f->added;
	}
	generate_includes_check(&f->includes);
	identify_asked(f, g);
	add_readers_with_other_roles(f);
	generate_check_nodes(f->node, f->n_nodes);
	for (size_t i = 0; i < f->masters.n; i++)
		check_hosts(f, i);
	find_own(f);
	add_asked(f);
	generate_check_sentinels(f->sentinels, f->n_sentinels, f->n_nodes);
	generate_close(&f->sentinel);
	if (g->ca_file != NULL)
		check_certificates(f, g);
}
