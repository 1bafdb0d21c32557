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

#include <svip/ports.h>
#include <svip/types.h>

struct ev_loop;

/*
 * A table's name is FENCE_NAME followed by the cluster's name. The self-test's tables use
 * FENCE_PROBE_NAME with the process id.
 */
#define FENCE_NAME "svipd-"
#define FENCE_PROBE_NAME FENCE_NAME "check-%d"

/*
 * Opens the sockets, but touches no table. `cluster` names the tables, and `id` marks them as this
 * svipd's (nft_put_fenced()). Returns 0 or -errno.
 *
 * torn(0) is called when the tables have been re-created, for example after another program changed
 * them. The callback must then call fence_open() for each instance that is still held. torn() with
 * a positive errno means that re-creating them failed, and nothing is fenced.
 */
int fence_init(struct ev_loop *, const char *cluster, uint64_t id, void (*torn)(int err));

/* Returns the tables' name, or NULL if there is no fence. */
const char *fence_name(void);

/*
 * Closes the sockets, and removes the nftables tables unless `leave` is set. Set it if the next
 * svipd inherits the tables, or if nothing may be changed.
 */
void fence_fini(bool leave);

/*
 * Registers the instance's addresses and interface for fence_make(). May be called before
 * fence_init(). They are not copied, and must stay valid until fence_remove().
 */
void fence_add(int instance, const char *interface, const struct svip_addr *, int n);
void fence_remove(int instance);

/*
 * Creates or updates the tables for the registered instances, in one transaction. Call it also when
 * an interface has appeared. Does nothing before fence_init(). Addresses whose traffic is allowed
 * stay allowed, even a previous svipd's, unless a table from another svipd version must be
 * replaced. Returns 0, or -errno if this kernel or namespace does not permit it.
 */
int fence_make(void);

/*
 * Sets the longest time for which one update allows an address; a longer hold is cut short. May be
 * called at any time.
 */
void fence_lease(svip_ms lease_ms);

/*
 * Moves table changes to a worker thread; call it when the event loop starts. If fence_make() then
 * has to wait for another program's transaction, it returns 0, and torn() reports the result later.
 * Before this call fence_make() blocks, so a lease may expire if svipd restarts during such a
 * transaction.
 */
void fence_aside(void);

/*
 * Returns true if the tables also fence connections that go through NAT, such as to a container.
 * They do only if conntrack was active when they were last made.
 */
bool fence_translated(void);

/*
 * These add rules for load balancers with the next fence_make(). fence_forward_port() forwards TCP
 * for `port` at any address of this host to port `to` at a virtual address of the instance; port 0
 * turns that off. With fence_resets(), packets of established connections to a blocked address are
 * answered with a reset instead of being dropped.
 *
 * If the kernel refuses these rules, the tables are created without them, and fence_balanced()
 * returns false.
 */
void fence_forward_port(int instance, uint16_t port, uint16_t to);
void fence_resets(bool on);
bool fence_balanced(void);

/*
 * With the next fence_make(), the instance's addresses refuse new TCP connections except at these
 * ports, which are not copied. While fence_delay_refusals() is on, such attempts get no answer
 * instead, so that a client at a port that is about to be opened tries again.
 *
 * If the kernel refuses these rules, the tables are created without them, and fence_closes_ports()
 * returns false.
 */
void fence_open_ports(int instance, const struct svip_ports *);
void fence_delay_refusals(bool on);
bool fence_closes_ports(void);
bool fence_refuses_port(int instance, uint16_t port);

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

/*
 * Blocks traffic for these instances' addresses, even if it is blocked already. Returns 0 or
 * -errno.
 */
int fence_close(const int *instances, int n);

/*
 * Returns until when the nftables tables that a previous svipd left allow all of the instance's
 * addresses. The hold can be renewed until then. Returns SVIP_LONG_AGO if an address is blocked.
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
 * Ends the self-test and removes its tables. Returns 0, -ETIME if the test's set element has failed
 * to expire, or another -errno.
 */
int fence_probe_end(void);

#endif
