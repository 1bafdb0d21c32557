/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Announces an instance's addresses while they are held. For IPv4 it sends gratuitous ARP as both
 * request and reply, because some devices ignore one form. For IPv6 it sends unsolicited neighbour
 * advertisements. It decides nothing: before a timer sends anything, it asks the caller's may().
 *
 * Some caches ignore announcements, but are updated by an ARP request or neighbour solicitation
 * from the virtual address (a "question", arp_nd_ask()). So it sends those to the gateways, and
 * then to all neighbours that the kernel knows on the link: up to 1024 of each family, and up to
 * 4096 questions per instance. They never delay an announcement: they start in the next loop
 * iteration, 256 at a time with pauses. They are sent at the start of a burst and once more with
 * its third step, because a frame may be lost and new neighbours may be known by then.
 *
 * A burst follows the schedule in struct set_arp: first its steps, then a periodic refresh with 10
 * % jitter until announcer_stop(). Frames pass the nftables egress hook, so they are fenced too.
 */
#ifndef VIP_ANNOUNCER_H
#define VIP_ANNOUNCER_H

#include <svip/settings.h>

struct ev_loop;
struct rtnl_link;

/*
 * Opens the packet socket and copies the schedule of announcements. may() must return whether this
 * node holds the instance's addresses right now; false ends the burst. may() is allowed to start
 * and stop bursts. Returns 0, or -errno if there is no packet socket (CAP_NET_RAW).
 */
int announcer_init(struct ev_loop *, const struct set_arp *, bool (*may)(int instance));

/* Replaces the schedule, for future bursts and for the rest of running ones. */
void announcer_schedule(const struct set_arp *);

/*
 * Registers an instance (vip.h) before its first burst, and again when its index is reused; no
 * burst may be running. `name` is for the log, and is not copied.
 */
void announcer_add(int instance, const char *name);

/*
 * Starts or restarts a burst. The first frames are sent before it returns, so the caller must just
 * have checked that the instance is held. On a link that is not Ethernet it only logs, once.
 */
void announcer_start(int instance, const struct rtnl_link *);

/* Announces the IPv6 addresses now that they are reachable, if a burst began without them. */
void announcer_ready(int instance);

/*
 * Announces an address that another host claims, at most every 10 s (RFC 5227 section 2.4 (c)). A
 * claim within those 10 s is answered when they are over, or by an earlier scheduled announcement.
 * The caller must just have checked that the instance is held.
 */
void announcer_defend(int instance, const struct svip_addr *);

/*
 * Announces again after a slave of a balance-alb bond has changed its state, if a burst is running.
 * Such a bond gives each neighbour the MAC of one slave. Its own corrections for a virtual address
 * leave directly on a slave, where the fence must drop them: a former holder sends them, too.
 */
void announcer_repair_caches(int instance);

/* Stops the instance's burst. No further frame is sent for it. */
void announcer_stop(int instance);

/* Reports how many frames were sent, and how many the kernel refused. */
void announcer_count(int instance, uint64_t *sent, uint64_t *errors);

#endif
