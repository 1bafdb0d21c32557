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
void movers_look(int instance);                /* its state or its settings may have changed */
void movers_forget(int instance);              /* it is about to be removed */
void movers_forget_peers(void);                /* nodes have new numbers */

void movers_say(struct heartbeat *);
void movers_heard(int node, const struct heartbeat *); /* after client_probe_heard() */

/* ---- for failovers ---- */

/* If clients can't reach this holder, its mover is the likely reason. It is given time, and tells
 * auto_failover_report() itself when it keeps failing. */
bool movers_at_work(int instance);

void movers_request(int instance);   /* asks the standbys to check their movers now */
bool movers_requested(int instance); /* one of them has not answered yet */
bool movers_peer_fails(int instance, int node);
/* Why that node, which holds at this epoch, is not known to be attached; NULL: it is, or it has no
 * mover. */
const char *movers_unattached(int instance, int node, uint64_t epoch);

#endif
