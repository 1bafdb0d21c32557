/* SPDX-License-Identifier: BSD-2-Clause */
/* Runs each instance's mover as mover/mover.c decides, and exchanges its state with the peers.
 * Never delays or ends a lease. */
#ifndef NODE_MOVERS_H
#define NODE_MOVERS_H

#include <svip/heartbeat.h>

struct movers_owner {
	void (*send_heartbeat)(bool all);                    /* events_send() */
	void (*cannot_serve)(int instance, const char *why); /* auto_failover_report() */
};

void movers_init(const struct movers_owner *); /* keeps the pointer */
void movers_look(int instance);   /* call when its state or settings may have changed */
void movers_forget(int instance); /* call before the instance is removed */
void movers_forget_peers(void);   /* call when the nodes' indexes change */

void movers_say(struct heartbeat *);
void movers_heard(int node, const struct heartbeat *); /* after client_probe_heard() */

/* ---- for failovers ---- */

/*
 * Returns true if this holder's mover has not attached the addresses, or only just has. That
 * explains unreachable clients, so auto-failover waits; a mover that keeps failing is reported
 * through auto_failover_report().
 */
bool movers_at_work(int instance);

void movers_request(int instance);   /* asks the standbys to check their movers now */
bool movers_requested(int instance); /* true while a standby has not answered */
bool movers_peer_fails(int instance, int node);
/*
 * Returns why the addresses are not known to be attached to `node`, which holds at this epoch.
 * Returns NULL if they are, or if it has no mover.
 */
const char *movers_unattached(int instance, int node, uint64_t epoch);

#endif
