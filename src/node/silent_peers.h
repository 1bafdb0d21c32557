/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Lets replication resume as soon as the network returns after an outage.
 *
 * TCP doubles its delay at each retransmission, so after an outage of 15 s it may wait for 15 s
 * more. Linux undoes that backoff if a retransmission fails with "host unreachable" (RFC 6069),
 * which happens once the neighbour entry has failed. By itself, the kernel probes an entry only
 * after half a minute. So svipd has it probe the entry of a peer that has fallen silent. If that
 * host is there, it answers, and nothing changes.
 */
#ifndef NODE_SILENT_PEERS_H
#define NODE_SILENT_PEERS_H

/* Call it at each heartbeat interval. It never waits. */
void silent_peers_tick(void);

#endif
