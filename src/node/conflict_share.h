/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Lets every node know that another machine answers for a VIP. Only the holder can find that out,
 * but `svipctl wait-ready` must fail on all nodes meanwhile.
 */
#ifndef NODE_CONFLICT_SHARE_H
#define NODE_CONFLICT_SHARE_H

#include <svip/heartbeat.h>

/* Notes in the slot that this node has just seen a conflict, and tells the peers. */
void conflict_share_tell(int instance, const struct svip_addr *, const uint8_t mac[6]);

/* Notes the conflicts that a peer's heartbeat reports. */
void conflict_share_read(int node, const struct heartbeat *);

#endif
