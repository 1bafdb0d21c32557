/* SPDX-License-Identifier: BSD-2-Clause */
/* Follows how the local master persists. Must rarely repeat a query that Redis has denied. */
#include "master_disk.h"

#include "master.h"
#include "os/clock.h"
#include "runtime/context.h"

static void
on_save_points(int instance, svip_ms asked, const char *save)
{
	struct master_disk *disk = &master_of(instance)->disk;

	disk->without_aof = durability_judge_master(false, save);
	redis_record_note(&slot_of(instance)->redis, FACT_SAVE, disk->without_aof, asked);
	disk->denied_until = save == NULL ? clock_ms() + RCONN_DENIED_MS : 0;
}

int
master_disk_ask(int instance)
{
	return redis_server_get_setting(context_get()->redis, instance, "save", on_save_points);
}

/* INFO shows an append-only file, but no save points. */
void
master_disk_poll(int instance, svip_ms now)
{
	if (!slot_of(instance)->timeline.disk.aof && now >= master_of(instance)->disk.denied_until)
		(void)master_disk_ask(instance);
}

bool
master_disk_may_persist(int instance, bool local)
{
	const struct master *m = master_of(instance);
	bool is_sampled = local && context_get()->set->auto_failover;

	if (is_sampled && slot_of(instance)->timeline.disk.aof)
		return true;
	if (is_sampled && m->disk.without_aof != DURABILITY_UNKNOWN)
		return m->disk.without_aof != DURABILITY_NOTHING;
	return roster_master_durability(&m->roster) != DURABILITY_NOTHING;
}
