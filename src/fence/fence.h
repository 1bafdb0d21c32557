/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The packet filter's lease: nftables tables of this daemon's own that drop all traffic for the
 * virtual addresses (IP, ARP, neighbour discovery, both directions) unless they are in a set whose
 * elements time out; only TCP resets may leave all the same. The kernel looks at the time-out when
 * a packet arrives, so a hold ends to the millisecond whatever became of the process.
 *
 * Every update is dated: one that is delayed (the process was stopped after it had looked at the
 * clock) does nothing. Updates go by packets (fence_packet.h) where the kernel can, else by
 * transactions (fence_batch.h). Decides nothing; must never prolong what has run out.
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
 * Opens the sockets; touches no table. `cluster` names the tables; id: which svipd they belong to
 * (nft_put_fenced()). 0 or -errno. torn(0): another program has changed or removed the tables. They
 * have been made again, but what was open may be shut: open again what is still held. torn(err), a
 * positive errno: they could not be made, and nothing is fenced.
 */
int fence_init(struct ev_loop *, const char *cluster, uint64_t id, void (*torn)(int err));

/* The tables' name; NULL: there is no fence. */
const char *fence_name(void);

/* Removes the tables unless `leave` (a successor takes over, or nothing may be touched); closes the
 * sockets. */
void fence_fini(bool leave);

/* Makes the instance's addresses and interface known to fence_make(), also before fence_init().
 * They aren't copied, and must stay until fence_remove(). */
void fence_add(int instance, const char *interface, const struct svip_addr *, int n);
void fence_remove(int instance);

/*
 * Makes the tables as the instances want them, in one transaction: all or nothing. Does nothing
 * before fence_init(). What is open stays open, also what a predecessor left open. But a table of
 * another shape (another version's) is replaced; then everything is shut. Also to be called when an
 * interface has come. 0 or -errno: this kernel or namespace doesn't grant it.
 */
int fence_make(void);

/* From now on no update lasts longer than this: one that is for longer ends early. May be called
 * at any time. */
void fence_lease(svip_ms lease_ms);

/* To be called when the loop begins. From then on fence_make() doesn't wait for another program's
 * transaction: it returns 0, and torn() tells later what came of it. Until then svipd itself waits:
 * a restart while another program holds the kernel's lock may cost the hold. */
void fence_aside(void);

/* Connections whose destination is translated, to a container, say, are fenced, too. Only where
 * connections were tracked when the tables were made last. */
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
 * fence_open() lets an instance's traffic pass until `until`, or a little less
 * (clock_kernel_span()). fence_renew() only prolongs what is still open; after an error other
 * instances may have been renewed. Both return 0 or -errno:
 *
 * -ETIME: `until` is over, or less than 10 ms away (a tick; in older kernels a shorter time-out
 * never ends).
 *
 * -ENOENT, by fence_renew(): the time requested before is over. Or, where updates are transactions,
 * an address was taken out of the set. The instance stays as it was.
 *
 * -EINPROGRESS, by fence_open(): the tables can't be made before another program's transaction has
 * ended. After that torn() is called.
 */
enum { FENCE_UPDATES_MAX = 128 };
struct fence_update {
	int instance;
	svip_ms until;
};
int fence_open(int instance, svip_ms until);
int fence_renew(const struct fence_update *, int n);

/* Shuts these instances. Not being open is no error. 0 or -errno. */
int fence_close(const int *instances, int n);

/* Asks the kernel until when all of the instance's addresses are open, as a predecessor has left
 * them; until then the instance can be renewed. SVIP_LONG_AGO: not all of them are. */
svip_ms fence_ends(int instance);

/* The self-test, in scratch tables: start, and FENCE_PROBE_MS later end. */
enum { FENCE_PROBE_MS = 200 };

/* 0 or -errno: this kernel or namespace doesn't grant it, and fence_probe_end() isn't due. *egress:
 * the kernel can filter what goes out of an interface below IP (since 5.16); else the daemon's own
 * announcements are not fenced, but everything else is. */
int fence_probe_start(bool *egress);

/* 0; -ETIME: the element has not timed out; other -errno. Removes the tables. */
int fence_probe_end(void);

#endif
