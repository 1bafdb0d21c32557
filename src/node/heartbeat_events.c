/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Passes each heartbeat of a peer to the core, and then to the features. Must not pass a heartbeat
 * to a feature unless the core has accepted it as new.
 */
#include "heartbeat_events.h"

#include "client_probe.h"
#include "conflict_share.h"
#include "endpoints.h"
#include "events.h"
#include "failover/request_watch.h"
#include "heartbeat_send.h"
#include "history/loss_watch.h"
#include "history/move_log.h"
#include "movers.h"
#include "net/heartbeat_io.h"
#include "priority/steering.h"
#include "runtime/context.h"
#include "runtime/permit.h"
#include "timeline_share.h"
#include "trigger_share.h"

static void (*after_heartbeat)(void);

static bool
on_heard(int node, const struct heartbeat *hb)
{
	const struct peer *peer = &context_get()->core.peer[node];
	uint64_t before = peer->sequence, process = peer->incarnation;

	events_post(.kind = EV_HEARTBEAT, .hb = hb);
	if (peer->sequence == before)
		return false;
	/*
	 * The peer accepts the next heartbeat as the first of this process. If that carried only
	 * records, the peer would see no holder until the one after it.
	 */
	if (peer->incarnation != process)
		heartbeat_send_mark_held();
	permit_heard(hb);
	client_probe_heard(node, hb);
	conflict_share_read(node, hb);
	endpoints_heard(node, hb);
	loss_watch_heard(node, hb);
	move_log_heard(node, hb);
	timeline_share_heard(node, hb);
	trigger_share_read_reports(node, hb);
	movers_heard(node, hb);
	steering_heard(node, hb);
	request_watch_heard(hb);
	after_heartbeat();
	return true;
}

static void
on_unknown(int node)
{
	events_post(.kind = EV_UNKNOWN, .peer = node);
}

int
heartbeat_events_open(void (*heard)(void))
{
	struct context *d = context_get();

	after_heartbeat = heard;
	return heartbeat_io_init(d->loop, d->set, on_heard, on_unknown);
}
