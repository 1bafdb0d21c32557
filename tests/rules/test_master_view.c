/* SPDX-License-Identifier: BSD-2-Clause */
/* The rules that say which node runs a given Redis. */
#include "cluster/master_view.c"

#include "table.h"

enum { FIRST, SECOND, THIRD, NODES, UNKNOWN = -1 };

static struct settings set;
static struct slot_names names;
static struct svip_host redis;

static void
ask_for(const char *address)
{
	(void)svip_host_parse(address, 6379, &redis);
}

static void
tell_address(int node)
{
	names.told[node] = master_view_pack_address(&redis, &redis);
}

/* `nodes` has a management network's addresses, and Sentinel knows the Redis by another one. */
static void
start_with_two_networks(void)
{
	static const char *const nodes[NODES] = { "10.9.0.11", "10.9.0.12", "10.9.0.13" };

	set.n_nodes = NODES;
	for (int node = 0; node < NODES; node++)
		(void)svip_addr_parse(nodes[node], &set.node[node]);
	names = (struct slot_names){ 0 };
	ask_for("10.0.0.12");
}

TABLE(master_view_redis_node, start_with_two_networks, master_view_redis_node(&set, &names, &redis))
{
	ROW(1, "it has a node's own address", ask_for("10.9.0.12"), result == SECOND);
	ROW(2, "a node has told the address", tell_address(SECOND), result == SECOND);
	ROW(2, "another node is not heard", (tell_address(SECOND), names.unheard = 1 << THIRD),
	    result == SECOND);
	ROW(3, "two nodes have told it", (tell_address(SECOND), tell_address(THIRD)),
	    result == UNKNOWN);
	ROW(3, "one node could not tell", names.unheard = 1 << THIRD, result == THIRD);
	ROW(3, "two nodes could not tell", names.unheard = 1 << SECOND | 1 << THIRD,
	    result == UNKNOWN);
	ROW(3, "all nodes have told other addresses", USUAL, result == UNKNOWN);
}
