/* SPDX-License-Identifier: BSD-2-Clause */
/* Has the kernel resolve addresses. Must not take a stale or static cache entry for an answer. */
#include "address_resolve.h"

#include <errno.h>
#include <netinet/in.h> /* before the kernel's headers, for musl */

#include <linux/neighbour.h>
#include <linux/rtnetlink.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "wire/rtnl_msg.h"

enum {
	DISCARD_PORT = 9,
	/* The kernel has then sent its second request, and a proxy has had time to answer. */
	WAIT_S = 2,
	/* The kernel verifies a stale entry after 5 s, with three requests in 3 s: see arp(7). */
	WAIT_MAX_S = 10,
	DUMP_MAX = 32768, /* the most that the kernel puts into one datagram: netlink_dump() */
};

struct reading {
	struct address_probe *probe;
	int n;
	bool has_ended;
	bool is_verifying; /* the kernel has yet to confirm or drop an old entry */
};

static int
send_datagram(const struct address_probe *p)
{
	const bool v4 = p->target.family == 4;
	const uint32_t ifindex = htonl((uint32_t)p->ifindex);
	struct sockaddr_storage to;
	socklen_t len = svip_addr_to(&p->target, DISCARD_PORT, &to);
	int error = 0, fd = socket(to.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (fd == -1)
		return errno;
	if (setsockopt(fd, v4 ? IPPROTO_IP : IPPROTO_IPV6, v4 ? IP_UNICAST_IF : IPV6_UNICAST_IF,
	        &ifindex, sizeof(ifindex)) == -1 ||
	    sendto(fd, "", 0, MSG_DONTROUTE | MSG_DONTWAIT, (struct sockaddr *)&to, len) == -1)
		error = errno;
	close(fd);
	return error;
}

static void
on_message(void *ctx, const struct rtnl_info *info)
{
	const struct rtnl_neighbour *entry = &info->neighbour;
	struct reading *r = ctx;

	r->has_ended |= info->kind == RTNL_END;
	if (info->kind != RTNL_NEIGHBOUR)
		return;
	for (struct address_probe *p = r->probe; p < r->probe + r->n; p++) {
		if (entry->ifindex != p->ifindex || !svip_addr_same(&entry->addr, &p->target) ||
		    p->n_answers > 0 || (p->error != 0 && p->error != ENODATA))
			continue;
		if (entry->state == NUD_REACHABLE && entry->has_mac)
			memcpy(p->answer[p->n_answers++], entry->mac, ARP_ND_MAC_LEN);
		if ((entry->state & (NUD_REACHABLE | NUD_INCOMPLETE | NUD_FAILED)) != 0)
			p->error = 0;
		if ((entry->state & (NUD_STALE | NUD_DELAY | NUD_PROBE)) != 0) {
			p->error = EINPROGRESS;
			r->is_verifying = true;
		}
	}
}

static void
read_table(struct reading *r, int family)
{
	static uint32_t buffer[DUMP_MAX / sizeof(uint32_t)];
	size_t len = rtnl_put_dump_on(buffer, 1, RTM_GETNEIGH, family, 0);
	int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);

	if (fd == -1)
		return;
	r->has_ended = send(fd, buffer, len, 0) == -1;
	while (!r->has_ended) {
		ssize_t got = recv(fd, buffer, sizeof(buffer), 0);

		if (got <= 0 || !rtnl_parse(buffer, (size_t)got, on_message, r))
			break;
	}
	close(fd);
}

void
address_resolve_run(struct address_probe *all, int n)
{
	struct reading r = { .probe = all, .n = n };

	/* A probe keeps the error ENODATA unless the table shows an answer, or that none came. */
	for (struct address_probe *p = all; p < all + n; p++) {
		if (p->error == 0)
			p->error = send_datagram(p) ?: ENODATA;
		r.is_verifying |= p->error == ENODATA;
	}
	for (int waited_s = 0; waited_s < WAIT_MAX_S && r.is_verifying; waited_s += WAIT_S) {
		sleep(WAIT_S);
		r.is_verifying = false;
		/* An entry that has failed may be gone already: see neigh_periodic_work(). */
		for (struct address_probe *p = all; p < all + n; p++) {
			if (p->error == EINPROGRESS)
				p->error = 0;
		}
		read_table(&r, 4);
		read_table(&r, 6);
	}
}
