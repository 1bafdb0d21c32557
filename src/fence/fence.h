/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Fencing with nftables. svipd's own tables drop all traffic for the virtual addresses (IP, ARP and
 * neighbour discovery, in both directions) unless the address is in a set whose elements time out.
 * Only outgoing TCP resets always pass. The kernel checks the timeout for each packet, so a hold
 * ends on time whatever happens to the process. An address in the set is "open", any other is
 * "shut".
 *
 * An update that is delayed after svipd has read the clock has no effect. Updates are sent as
 * packets (fence_packet.h) where the kernel supports that, or else as transactions (fence_batch.h).
 * This module decides nothing, and must never renew an expired hold.
 */
#ifndef FENCE_FENCE_H
#define FENCE_FENCE_H

#include <svip/types.h>

struct ev_loop;

/* A table's name is FENCE_NAME and the cluster's name; in a self-test it is FENCE_PROBE_NAME with
 * the process' number. */
#define FENCE_NAME "svipd-"
#define FENCE_PROBE_NAME FENCE_NAME "check-%d"

/*
 * Opens the sockets, but touches no table. `cluster` names the tables, and `id` marks them as this
 * svipd's (nft_put_fenced()). Returns 0 or -errno.
 *
 * torn(0) is called when the tables have been re-created, for example after another program changed
 * them. The caller must then reopen what it still holds. torn() with a positive errno means that
 * re-creating them failed, and nothing is fenced.
 */
int fence_init(struct ev_loop *, const char *cluster, uint64_t id, void (*torn)(int err));

/* Returns the tables' name, or NULL if there is no fence. */
const char *fence_name(void);

/* Removes the tables unless `leave` (a successor takes over, or nothing may be touched); closes the
 * sockets. */
void fence_fini(bool leave);

/* Makes the instance's addresses and interface known to fence_make(), also before fence_init().
 * They aren't copied, and must stay until fence_remove(). */
void fence_add(int instance, const char *interface, const struct svip_addr *, int n);
void fence_remove(int instance);

/*
 * Creates or updates the tables for the registered instances, in one transaction. Call it also when
 * an interface has appeared. Does nothing before fence_init(). Open addresses stay open, even a
 * previous svipd's, unless another version's table must be replaced. Returns 0, or -errno if this
 * kernel or namespace does not permit it.
 */
int fence_make(void);

/* Sets the longest timeout of one update; a longer hold is cut short. May be called at any time. */
void fence_lease(svip_ms lease_ms);

/*
 * Moves table changes to a worker thread; call it when the event loop starts. If fence_make() then
 * has to wait for another program's transaction, it returns 0, and torn() reports the result later.
 * Before this call it blocks, so a restart during such a transaction may cost the hold.
 */
void fence_aside(void);

/*
 * Returns true if the tables also fence connections that go through NAT, such as to a container.
 * They do only if conntrack was active when they were last made.
 */
bool fence_translated(void);

/*
 * For load balancers; both take effect with the next fence_make(). fence_port(): TCP to `port` at
 * any address of this host goes to port `to` at a virtual address of the instance; 0: none.
 * fence_resets(): established connections to a shut address get a reset instead of silence.
 *
 * A kernel that refuses their rules gets the fence without them: fence_balanced() is false then.
 */
void fence_port(int instance, uint16_t port, uint16_t to);
void fence_resets(bool on);
bool fence_balanced(void);

/*
 * fence_open() allows an instance's traffic until `until`, or a little less (clock_kernel_span()).
 * fence_renew() only extends what is still open; after an error, some instances may have been
 * renewed. Both return 0 or -errno:
 *
 * -ETIME: `until` has passed, or is less than 10 ms away. That is one tick, and in older kernels a
 * shorter timeout never expires.
 *
 * -ENOENT, from fence_renew(): the previous hold has expired or, with updates by transactions, an
 * address was removed from the set. The instance is unchanged.
 *
 * -EINPROGRESS, from fence_open(): the tables must wait for another program's transaction. torn()
 * is called afterwards.
 */
enum { FENCE_UPDATES_MAX = 128 };
struct fence_update {
	int instance;
	svip_ms until;
};
int fence_open(int instance, svip_ms until);
int fence_renew(const struct fence_update *, int n);

/* Blocks these instances, whether or not they are open. Returns 0 or -errno. */
int fence_close(const int *instances, int n);

/*
 * Returns until when all of the instance's addresses are open, as a previous svipd left them. It
 * can be renewed until then. Returns SVIP_LONG_AGO if some are not open.
 */
svip_ms fence_ends(int instance);

/*
 * The self-test uses temporary tables. Call fence_probe_end() this long after fence_probe_start().
 */
enum { FENCE_PROBE_MS = 200 };

/*
 * Starts the self-test. Sets *egress if the kernel can filter outgoing frames below IP (Linux
 * 5.16); without that, svipd's own announcements are not fenced. Returns 0, or -errno if nftables
 * is unavailable; do not call fence_probe_end() then.
 */
int fence_probe_start(bool *egress);

/*
 * Removes the test's tables. Returns 0, -ETIME if the element has not expired, or another -errno.
 */
int fence_probe_end(void);

#endif
