/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Checks whether clients can use the virtual addresses. Each standby periodically connects to them
 * as a client would, and sends the result to its peers. It also reports whether clients could
 * connect here if this node held the VIP. The core ignores the results; diagnoses and auto-failover
 * use them.
 */
#ifndef NODE_CLIENT_PROBE_H
#define NODE_CLIENT_PROBE_H

#include "status/client_status.h"

enum {
	CLIENT_PROBE_EVERY_MS = 15000,
	CLIENT_PROBE_OFTEN_MS = 5000, /* with auto-failover, which acts on the results */
	CLIENT_PROBE_SOON_MS = 1000,  /* the delay of the next probe after the VIP has moved */
	CLIENT_PROBE_ANSWER_MS = 2000,
};

/* Returns the interval between two probes that pass. */
static inline svip_ms
client_probe_period_ms(bool auto_failover)
{
	return auto_failover ? CLIENT_PROBE_OFTEN_MS : CLIENT_PROBE_EVERY_MS;
}

/*
 * Returns the VRF in which to probe this address of the instance, for tcp_connect(). That is the
 * VRF of its interface, if it has a route there. A standby may have none, and reach the address
 * through a router outside the VRF.
 */
int client_probe_choose_vrf(int instance, const struct svip_addr *);

/* Starts a probe if one is due. Call it with each heartbeat. */
void client_probe_tick(void);
void client_probe_soon(void); /* makes every instance's probe due */
void client_probe_say(struct heartbeat *);
void client_probe_heard(int node, const struct heartbeat *); /* only accepted heartbeats */
void client_probe_close(int instance); /* call before the instance is removed */

#endif
