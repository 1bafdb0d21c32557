/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Handles client connections to a virtual address that go through NAT (DNAT), for example to a
 * container's published port. It makes sure that they are fenced (fence_translated()), and resets
 * both ends after a release, even of idle connections. reset.c cannot do that, because their
 * sockets are in other network namespaces or have another local address.
 *
 * If the server is unreachable, or its host's firewall drops outgoing packets that conntrack does
 * not know, an idle client keeps its connection for a while; ended() reports that.
 *
 * Works in small steps from the event loop. Must never block, or touch a connection to a held
 * address.
 */
#ifndef VIP_TRANSLATED_H
#define VIP_TRANSLATED_H

#include <svip/ports.h>
#include <svip/types.h>

struct ev_loop;

/*
 * Initialises the module. ended() reports that n connections to an instance's addresses were
 * closed. err is 0, or why some may be left; ETIME means that their servers did not answer.
 */
void translated_init(
    struct ev_loop *, void (*ended)(int instance, int n, int err, svip_ms took_ms));

/*
 * Starts to close the instance's NAT connections. Call it once the addresses are gone and fenced.
 * Does nothing unless fence_translated() is true.
 */
void translated_end(int instance);

/* Returns true if no connections are being listed or closed. */
bool translated_idle(void);

/*
 * translated_look() starts to count the NAT connections to held addresses. translated_count()
 * returns the last count, or -1 if it is unknown.
 */
void translated_look(void);
int translated_count(void);

/*
 * translated_check_ports() starts to look for NAT connections to closed ports of held addresses,
 * and goes on until there are none. Call it when the open ports have changed.
 * translated_closed_ports() returns the ports at which the last look has found some.
 */
void translated_check_ports(void);
struct svip_ports translated_closed_ports(int instance);

#endif
