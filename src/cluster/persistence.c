/* SPDX-License-Identifier: BSD-2-Clause */
/* Says whether a master persists its data. Must never presume that it does not. */
#include "persistence.h"

#include "master.h"
#include "os/clock.h"
#include "runtime/context.h"

static bool
does_any_redis_persist(int instance)
{
	for (const struct roster_entry *e = master_of(instance)->roster.replicas; e != NULL;
	     e = e->next) {
		if (e->answer.data.aof ||
		    durability_judge_save(e->profile.setting[PROFILE_SAVE]) == DURABILITY_SNAPSHOT)
			return true;
	}
	return redis_record_durability(&slot_of(instance)->redis) > DURABILITY_NOTHING;
}

enum persistence
persistence_judge(int instance, bool local, uint64_t id)
{
	enum durability kept =
	    redis_record_durability(slot_master_record(slot_of(instance), local, id));

	if (kept != DURABILITY_UNKNOWN)
		return kept == DURABILITY_NOTHING ? PERSISTENCE_NONE : PERSISTENCE_SOME;
	/* After a boot or a failover, the master may be any of the hosts. */
	return does_any_redis_persist(instance) ? PERSISTENCE_SOME : PERSISTENCE_UNKNOWN;
}

enum persistence
persistence_judge_named(int instance)
{
	const struct master_view m = context_master(instance, clock_ms());
	const struct slot *slot = slot_of(instance);

	if (m.majority)
		return persistence_judge(instance, m.me, m.id);
	return persistence_judge(
	    instance, master_of(instance)->roster.master.record == &slot->redis, slot->remote_id);
}
