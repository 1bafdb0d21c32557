/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Compares the run id that a Sentinel reports for a host name with the run ids of the local Redis.
 * Must not trust a DNS lookup that the run ids contradict: hosts may get different answers.
 */
#include "named_master.h"

#include "address.h"
#include "master.h"
#include "os/clock.h"
#include "redis/sentinel.h"
#include "runtime/context.h"
#include "runtime/host_names.h"
#include "sample.h"

enum { RETRY_MS = 10000 };

static void
on_info(int instance, svip_ms asked, const struct replication_info *info, enum reply_fault fault,
    const char *text)
{
	if (slot_of(instance)->redis.run_id != 0)
		sentinel_poll(context_get()->sentinels, instance);
}

static void
read_if_due(int instance)
{
	if (slot_of(instance)->redis.run_id == 0 && clock_ms() >= master_of(instance)->run_id_due &&
	    sample_request(instance, SVIP_LONG_AGO, on_info) == 0)
		master_of(instance)->run_id_due = clock_ms() + RETRY_MS;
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
named_master_is_own(int instance, const struct svip_host *host, uint64_t run_id)
{
	struct slot *slot = &context_get()->slot[instance];
	enum name_fault fault;
	bool resolves_here = redis_name_is_own(instance, host, &fault);

	note_node(slot, host);
	if (host->port != slot->conf->redis.port || fault == NAME_VIRTUAL)
		return false;
	read_if_due(instance);
	if (sample_had_run_id(instance, run_id))
		return true;
	if (run_id == 0 || slot_of(instance)->redis.run_id == 0)
		return resolves_here;
	if (resolves_here)
		redis_note_name(instance, host, NAME_OTHER_REDIS);
	return false;
}

void
named_master_connection(int instance)
{
	master_of(instance)->run_id_due = SVIP_LONG_AGO;
}
