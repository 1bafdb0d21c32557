/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Compares the run id that a Sentinel reports for a host name with the run ids of the local Redis.
 * Must not trust a DNS lookup that the run ids contradict: hosts may get different answers.
 */
#include "named_master.h"

#include <string.h>

#include "node/context.h"
#include "node/host_names.h"
#include "node/redis.h"
#include "os/clock.h"
#include "redis/redis_server.h"
#include "redis/sentinel.h"

enum {
	/*
	 * How many run ids of the local Redis are remembered. After a restart of Redis, Sentinel
	 * reports the old run id until its next INFO.
	 */
	IDS_MAX = 4,
	RETRY_MS = 10000,
};

static struct local {
	uint64_t id[IDS_MAX]; /* run ids that the local Redis has had, the newest first */
	bool current;         /* id[0] was read on the present connection */
	svip_ms next;         /* earliest time for the next attempt to read the run id */
} local[SVIP_INSTANCES_MAX];

static void
on_info(int s, svip_ms asked, const struct replication_info *info, enum reply_fault fault,
    const char *text)
{
	struct local *l = &local[s];
	uint64_t id;

	if (fault != REPLY_FINE || info->run_id[0] == '\0')
		return;
	id = svip_hash(info->run_id, strlen(info->run_id)) | 1;
	if (id != l->id[0])
		memmove(&l->id[1], &l->id[0], sizeof(l->id) - sizeof(l->id[0]));
	l->id[0] = id;
	l->current = true;
	sentinel_poll(context_get()->sentinels, s);
}

static void
read_if_due(int s)
{
	struct local *l = &local[s];

	if (!l->current && clock_ms() >= l->next &&
	    redis_server_info(context_get()->redis, s, INFO_ALL, on_info) == 0)
		l->next = clock_ms() + RETRY_MS;
}

static bool
is_local(int s, uint64_t run_id)
{
	for (int i = 0; i < IDS_MAX; i++) {
		if (local[s].id[i] == run_id)
			return true;
	}
	return false;
}

/*
 * Stores which node the master's name resolves to, for the diagnoses: they run in the control
 * process, which does no lookups.
 */
static void
note_node(struct slot *slot, const struct svip_host *host)
{
	const struct settings *set = context_get()->set;
	const struct svip_addr *addr;
	int n = host_names_last(host->name, &addr);

	for (int i = 0; i < n; i++) {
		if (svip_addr_find(&addr[i], set->node, set->n_nodes) != -1) {
			slot->names.master = svip_host_id(host);
			slot->names.node = addr[i];
			return;
		}
	}
	if (slot->names.master == svip_host_id(host))
		slot->names.master = 0;
}

bool
named_master_is_own(int s, const struct svip_host *host, uint64_t run_id)
{
	struct slot *slot = &context_get()->slot[s];
	enum name_fault fault;
	bool resolves_here = redis_name_is_own(s, host, &fault);

	note_node(slot, host);
	if (host->port != slot->conf->redis.port || fault == NAME_VIRTUAL)
		return false;
	read_if_due(s);
	if (run_id != 0 && is_local(s, run_id))
		return true;
	if (run_id == 0 || !local[s].current)
		return resolves_here;
	if (resolves_here)
		redis_note_name(s, host, NAME_OTHER_REDIS);
	return false;
}

void
named_master_connection(int s)
{
	local[s].current = false;
	local[s].next = SVIP_LONG_AGO;
}
