/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sends the tickle ACKs that the control process asks for. Must not trust that process: a packet
 * leaves only from a VIP that this node has just acquired, and the requester cannot choose its
 * content.
 */
#include "tickle_request.h"

#include <stdatomic.h>
#include <string.h>

#include "ipc/ipc.h"
#include "net/ifcache.h"
#include "os/clock.h"
#include "runtime/context.h"
#include "vip/vip.h"

enum { LOG_EVERY_MS = 60000 };

void
tickle_request_allow(int instance)
{
	struct context *d = context_get();
	/*
	 * Allow none if the VIP was taken over from the previous svipd process on this host: the
	 * clients' connections are still alive then.
	 */
	bool resumed = d->core.inst[instance].take_reason == WHY_TAKEN_OVER;

	d->slot[instance].announced_at = clock_ms();
	d->slot[instance].tickles_left =
	    resumed ? 0 : TICKLE_ROUNDS * ARP_ND_TICKLE_VARIANTS * CONN_LIST_MAX;
}

static void
send_if_allowed(const struct tickle *t)
{
	static struct log_limit limit;
	const struct conn *c = &t->conn;
	int s = conn_list_valid(c) ? ifcache_owner(&c->server.addr) : -1, rc;
	struct slot *slot;

	if (s == -1 || !context_holds(s) || vip_link(s) == NULL)
		return;
	slot = &context_get()->slot[s];
	if (!slot->conf->reset_connections || !slot->announced || slot->tickles_left == 0 ||
	    clock_ms() - max_ms(slot->announced_at, slot->mover.own.arrived) > TICKLE_WINDOW_MS)
		return;
	slot->tickles_left--;
	rc = tickle_send(t, vip_link(s)->ifindex, vip_link(s)->vrf);
	if (rc == 0)
		slot->tickles++;
	else
		log_seldom(&limit, LOG_EVERY_MS,
		    "%s: cannot send a tickle ACK to %s: %s; that client may not notice that the VIP has moved",
		    slot->name, svip_addr_shown(&c->client.addr), strerror(-rc));
}

void
tickle_request_run(const struct tickle *shared, int n)
{
	for (int i = 0; i < n; i++) {
		struct tickle t = shared[i];

		/*
		 * Force a real copy, so that the control process cannot change it after the checks.
		 */
		atomic_signal_fence(memory_order_seq_cst);
		send_if_allowed(&t);
	}
}
