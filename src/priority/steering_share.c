/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Shares this node's request to promote a replica, and says which of the peers' requests are still
 * valid. Must not act on them.
 */
#include "steering_share.h"

#include "cluster/target_share.h"
#include "os/clock.h"
#include "runtime/context.h"

/* A peer's request expires after this long, as its withdrawal may be lost. */
enum { REQUEST_VALID_MS = 6 * TARGET_REQUEST_REPEAT_MS };

void
steering_share_request(int instance, uint64_t epoch, uint64_t run_id)
{
	const struct target_report *own =
	    target_share_report(instance, context_get()->core.conf.self);

	if (run_id != own->run_id || (run_id != 0 && epoch != own->epoch))
		target_share_request(instance, epoch, run_id);
}

uint64_t
steering_share_requested(int instance, int node, uint64_t *epoch)
{
	const struct target_report *r = target_share_report(instance, node);
	bool is_peer = node != context_get()->core.conf.self;

	if (r == NULL || (is_peer && clock_ms() - r->at > REQUEST_VALID_MS))
		return 0;
	*epoch = r->epoch;
	return r->run_id;
}
