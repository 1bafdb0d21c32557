/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Runs each instance's mover, the script that attaches the VIP to this host at a cloud provider, as
 * mover/mover.c decides. Exchanges the results with the peers. Never delays or ends a lease.
 */
#ifndef NODE_MOVERS_H
#define NODE_MOVERS_H

#include <svip/heartbeat.h>

struct movers_owner {
	void (*send_heartbeat)(bool all);                    /* heartbeat_send() */
	void (*cannot_serve)(int instance, const char *why); /* auto_failover_report() */
};

void movers_init(const struct movers_owner *); /* keeps the pointer */
/* Starts or stops the mover as needed. Call it when the instance's state or settings change. */
void movers_look(int instance);
void movers_close(int instance); /* call before the instance is removed */
void movers_forget_peers(void);  /* call when the nodes' indexes change */

void movers_say(struct heartbeat *);
/* Stores a peer's mover reports. Call it after client_probe_heard(). */
void movers_heard(int node, const struct heartbeat *);

/* ---- for failovers ---- */

/*
 * Returns true if this node holds the VIP, and its mover script has not attached the addresses, or
 * only just has. That explains unreachable clients, so auto-failover waits; a mover that keeps
 * failing is reported through auto_failover_report().
 */
bool movers_at_work(int instance);

/* Asks the other nodes to run the check of their mover scripts now. */
void movers_request(int instance);
/* Returns true while another node has not answered movers_request(). */
bool movers_requested(int instance);
bool movers_peer_fails(int instance, int node);
/*
 * Returns why the addresses are not known to be attached to `node`, which holds the VIP at this
 * epoch. Returns NULL if they are, or if that node has no mover script.
 */
const char *movers_unattached(int instance, int node, uint64_t epoch);

#endif
