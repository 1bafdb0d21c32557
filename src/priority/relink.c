/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Resets the link of a replica that is to be promoted. That costs a full resynchronisation, and
 * could undo a promotion, so it must be done only while Sentinel cannot choose that replica.
 */
#include "relink.h"

#include "cluster/dataset.h"
#include "cluster/master.h"
#include "cluster/sample.h"
#include "os/clock.h"
#include "os/log.h"
#include "runtime/context.h"
#include "runtime/permit.h"

enum {
	FRESH_MS = 250, /* an older reply may be from before a promotion */
};

void
relink_sample(int instance, svip_ms asked, const struct replication_info *info)
{
	struct relink *r = &master_of(instance)->relink;
	const struct context *d = context_get();
	struct master_view master;

	if (!relink_is_wanted(instance) || info->master || info->loading ||
	    info->upstream.port == 0 || clock_ms() - asked > FRESH_MS ||
	    d->slot[instance].may_not_demote)
		return;
	master = context_master(instance, clock_ms());
	if (!master.majority || master.failing != 0 || master.epoch != r->epoch ||
	    !dataset_link_expired(&sample_of(instance)->data, master.link_limit_ms))
		return;
	log_notice(
	    "%s: resetting the local Redis' link to %s, so that Sentinel can promote it: that link has been down for %s",
	    d->slot[instance].name, text_host(&info->upstream),
	    text_age((svip_ms)info->unlinked_s * 1000));
	r->run_id = slot_of(instance)->redis.run_id;
	r->origin = sample_of(instance)->data.at;
	(void)redis_server_relink(d->redis, instance, &info->upstream);
}

void
relink_want(int instance, bool wanted, uint64_t epoch)
{
	master_of(instance)->relink.wanted = wanted;
	master_of(instance)->relink.epoch = epoch;
}

bool
relink_is_wanted(int instance)
{
	return master_of(instance)->relink.wanted && permit_allows(PERMIT_REQUESTED);
}

struct position
relink_origin(int instance, struct position fork)
{
	const struct relink *r = &master_of(instance)->relink;

	return r->run_id != 0 && r->run_id == slot_of(instance)->redis.run_id &&
	               r->origin.offset == fork.offset
	           ? r->origin
	           : fork;
}
