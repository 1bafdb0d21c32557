/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Updates to the fence by packets (wire/fence_cmd.h): they never wait for another program's
 * transaction, and take some 5 µs each.
 *
 * Every update is dated. A token that is valid for FENCE_TOKEN_MS is sent first, then the clock is
 * read, then the update leaves with the token. The kernel looks at the token before and after it
 * changes anything. So an update that was delayed, because the process was stopped in between, say,
 * does nothing.
 */
#ifndef FENCE_FENCE_PACKET_H
#define FENCE_FENCE_PACKET_H

#include <svip/types.h>

/* Opens the socket, for the rules of this table. 0 or -errno: no loopback interface, or the mark
 * isn't granted. */
int fence_packet_init(const char *name);
void fence_packet_fini(void);

/* The time-outs that the table's rules have to know (fence_cmd_rules()), for spans of up to
 * most_ms; the table's number is its name's crypto_id64(). */
const uint32_t *fence_packet_steps(svip_ms most_ms);

/*
 * Lets these addresses through until `until`, or a little less: time-outs go by steps. Nothing is
 * requested from the moment `by` on. For a renewal that is the end of the time that it prolongs, so
 * that it can't bring back what has run out; else SVIP_NEVER. *end: until when the kernel surely
 * lets all of them through; long ago after an error. *timeout_ms is the caller's to keep between
 * calls: the shortest timeout that these set elements were created with, 0 if unknown. Elements
 * are replaced when they must last longer than that (`replace` in wire/fence_cmd.h).
 *
 * -ETIME: `until` is over, or nearly. -ENOENT: `by` has come, or the update is refused, by the
 * rules or by another packet filter. -ESTALE: the rules aren't there. Other -errno: it can't be
 * sent, or (-EPERM) another packet filter refuses even the token.
 */
int fence_packet_open(
    const struct svip_addr *, int n, svip_ms until, svip_ms by, svip_ms *end, uint32_t *timeout_ms);

/* When the kernel would shut what is opened now until `until`: time-outs go by steps. */
svip_ms fence_packet_end(svip_ms until);

/* Shuts them at once. 0, or as above. */
int fence_packet_shut(const struct svip_addr *, int n);

#endif
