/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Updates the fence by sending loopback packets that make svipd's nftables rules change the set of
 * allowed addresses (wire/fence_cmd.h). They never wait for another program's transaction, and take
 * about 5 µs each.
 *
 * Every update expires quickly. svipd first sends a token that is valid for FENCE_TOKEN_MS, then
 * reads the clock, then sends the update with the token. The kernel checks the token before and
 * after it sets the timeout. So an update that was delayed, for example because the process was
 * stopped, extends nothing.
 */
#ifndef FENCE_FENCE_PACKET_H
#define FENCE_FENCE_PACKET_H

#include <svip/types.h>

/*
 * Opens the socket for the tables with this name. Returns 0 or -errno, for example if there is no
 * loopback interface or SO_MARK is not permitted.
 */
int fence_packet_init(const char *name);
void fence_packet_fini(void);

/*
 * The nftables rules offer only FENCE_STEPS fixed timeouts. Returns those for holds of up to
 * most_ms, for fence_cmd_rules(). The table id for those rules is crypto_id64() of the tables'
 * name.
 */
const uint32_t *fence_packet_steps(svip_ms most_ms);

/*
 * Allows these addresses until `until`, rounded down to one of the rules' timeouts. Sends nothing
 * once the time `by` has come. A renewal passes the end of the current hold as `by`, so that it
 * cannot revive an expired one; other callers pass SVIP_NEVER. Sets *end to the time until which
 * all are certainly allowed, or to SVIP_LONG_AGO after an error. The caller keeps *timeout_ms
 * between calls: it is the shortest timeout that these set elements were created with, or 0 if
 * unknown. Elements that must last longer are replaced (`replace` in wire/fence_cmd.h).
 *
 * Returns 0, or:
 * - -ETIME if `until` has passed, or nearly;
 * - -ENOENT if `by` has come, or svipd's rules or another firewall refused the update;
 * - -ESTALE if the rules are missing;
 * - -EPERM if another firewall refuses even the token, or another -errno if sending fails.
 */
int fence_packet_open(
    const struct svip_addr *, int n, svip_ms until, svip_ms by, svip_ms *end, uint32_t *timeout_ms);

/*
 * Returns when an update sent now for `until` would expire, after rounding down to one of the
 * rules' fixed timeouts.
 */
svip_ms fence_packet_end(svip_ms until);

/* Blocks these addresses at once. Returns 0 or -errno. */
int fence_packet_shut(const struct svip_addr *, int n);

#endif
