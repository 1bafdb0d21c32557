/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Assembles heartbeats from the core's state and the features' records, and sends them. Must not
 * post events: events.c calls this file.
 */
#include "heartbeat_send.h"

#include <string.h>

#include "client_probe.h"
#include "endpoints.h"
#include "movers.h"
#include "net/heartbeat_io.h"
#include "os/clock.h"
#include "runtime/context.h"
#include "runtime/permit.h"
#include "runtime/records.h"
#include "trigger_share.h"

enum {
	/* A heartbeat is sent at once if this many instances have changed; fewer are sent later. */
	SEND_EARLY = HB_INSTANCES_MAX,
};

static bool to_send[SVIP_INSTANCES_MAX]; /* by instance */
static int n_to_send;

/* Returns the first marked instance at index `from` or later, or -1. */
static int
find_next_marked(int from)
{
	const bool *at = memchr(to_send + from, true, (size_t)(context_get()->core.end - from));

	return at != NULL ? (int)(at - to_send) : -1;
}

/* Sends the queued records (records.h) in extra heartbeats, which carry no instance states. */
static void
send_records(struct heartbeat *hb)
{
	struct core *c = &context_get()->core;

	while (records_queued()) {
		(void)core_heartbeat(c, c->end, clock_ms(), clock_us(), hb);
		records_put(hb);
		heartbeat_io_send(hb);
	}
}

void
heartbeat_send(bool all)
{
	struct context *d = context_get();
	static struct heartbeat hb;

	for (int i = all ? 0 : find_next_marked(0); i != -1;) {
		int next = core_heartbeat(&d->core, i, clock_ms(), clock_us(), &hb);

		permit_say(&hb, false);
		if (all && i == 0) {
			trigger_share_add_report(&hb);
			movers_say(&hb);
			endpoints_add_to_heartbeat(&hb);
			client_probe_say(&hb);
		}
		permit_say(&hb, true);
		heartbeat_io_send(&hb);
		i = all && next < d->core.end ? next : find_next_marked(next);
	}
	send_records(&hb);
	memset(to_send, 0, sizeof(to_send));
	n_to_send = 0;
}

void
heartbeat_send_mark(int instance)
{
	n_to_send += !to_send[instance];
	to_send[instance] = true;
}

void
heartbeat_send_mark_held(void)
{
	CORE_EACH(i, &context_get()->core) {
		if (context_holds(i))
			heartbeat_send_mark(i);
	}
}

void
heartbeat_send_if_full(void)
{
	if (n_to_send >= SEND_EARLY)
		heartbeat_send(false);
}
