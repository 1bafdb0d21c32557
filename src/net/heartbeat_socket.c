/* SPDX-License-Identifier: BSD-2-Clause */
/* Sets up the heartbeat sockets; see ip(7) and ipv6(7). Must neither read nor send a datagram. */
#include "heartbeat_socket.h"

#include <errno.h>
#include <linux/filter.h>
#include <netinet/in.h>
#include <string.h>
#include <unistd.h>

#include "os/log.h"

#ifndef IPV6_MULTICAST_ALL
#define IPV6_MULTICAST_ALL 29 /* linux/in6.h, since Linux 4.20; not in every libc's headers */
#endif

enum {
	/*
	 * Heartbeats are sent with the highest TTL, so that a receiver can tell if they passed a
	 * router.
	 */
	TTL = 255,
	TRAFFIC_CLASS = 0xc0, /* CS6, network control (RFC 4594 section 3.1) */
	PRIORITY = 6,         /* TC_PRIO_INTERACTIVE: the highest that needs no privilege */
	/*
	 * The receive buffer, in bytes. It holds one round of heartbeats from 15 peers with many
	 * instances.
	 */
	RECEIVE_BUFFER = 1 << 20,
};

static const struct {
	int level, name, value;
	bool needed; /* false: carry on if the kernel lacks the option */
	const char *what;
} options[] = {
	{ IPPROTO_IP, IP_TTL, TTL, true, "IP_TTL" },
	{ IPPROTO_IP, IP_MULTICAST_TTL, TTL, true, "IP_MULTICAST_TTL" },
	{ IPPROTO_IP, IP_RECVTTL, 1, true, "IP_RECVTTL" },
	{ IPPROTO_IP, IP_PKTINFO, 1, false, "IP_PKTINFO" },
	{ IPPROTO_IP, IP_MULTICAST_ALL, 0, true, "IP_MULTICAST_ALL" },
	{ IPPROTO_IP, IP_MULTICAST_LOOP, 0, true, "IP_MULTICAST_LOOP" },
	{ IPPROTO_IP, IP_TOS, TRAFFIC_CLASS, false, "IP_TOS" },
	{ IPPROTO_IPV6, IPV6_V6ONLY, 1, true, "IPV6_V6ONLY" },
	{ IPPROTO_IPV6, IPV6_UNICAST_HOPS, TTL, true, "IPV6_UNICAST_HOPS" },
	{ IPPROTO_IPV6, IPV6_MULTICAST_HOPS, TTL, true, "IPV6_MULTICAST_HOPS" },
	{ IPPROTO_IPV6, IPV6_RECVHOPLIMIT, 1, true, "IPV6_RECVHOPLIMIT" },
	{ IPPROTO_IPV6, IPV6_RECVPKTINFO, 1, false, "IPV6_RECVPKTINFO" },
	{ IPPROTO_IPV6, IPV6_MULTICAST_LOOP, 0, true, "IPV6_MULTICAST_LOOP" },
	{ IPPROTO_IPV6, IPV6_MULTICAST_ALL, 0, false, "IPV6_MULTICAST_ALL" },
	{ IPPROTO_IPV6, IPV6_TCLASS, TRAFFIC_CLASS, false, "IPV6_TCLASS" },
	{ SOL_SOCKET, SO_PRIORITY, PRIORITY, false, "SO_PRIORITY" },
};

static int
level_of(const struct svip_addr *a)
{
	return a->family == 4 ? IPPROTO_IP : IPPROTO_IPV6;
}

static int
set_up(int fd, int family, uint16_t port)
{
	const struct svip_addr any = { .family = (uint8_t)family };
	int buffer = RECEIVE_BUFFER;
	struct sockaddr_storage at;
	socklen_t len = svip_addr_to(&any, port, &at);

	for (size_t i = 0; i < sizeof(options) / sizeof(options[0]); i++) {
		int value = options[i].value;

		if ((options[i].level != level_of(&any) && options[i].level != SOL_SOCKET) ||
		    setsockopt(fd, options[i].level, options[i].name, &value, sizeof(value)) == 0)
			continue;
		if (options[i].needed)
			return -errno;
		log_info("heartbeats: %s: %s", options[i].what, strerror(errno));
	}
	if (setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &buffer, sizeof(buffer)) == -1 &&
	    setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &buffer, sizeof(buffer)) == -1)
		log_info("heartbeats: SO_RCVBUF: %s", strerror(errno));
	/* No SO_REUSEADDR: a second daemon on the port would take the unicasts away, and must fail
	 * instead. */
	return bind(fd, (struct sockaddr *)&at, len) == -1 ? -errno : 0;
}

int
heartbeat_socket_open(int family, uint16_t port)
{
	int fd =
	    socket(family == 4 ? AF_INET : AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	int rc;

	if (fd == -1)
		return -errno;
	rc = set_up(fd, family, port);
	if (rc == 0)
		return fd;
	close(fd);
	return rc;
}

int
heartbeat_socket_group(int fd, int what, const struct svip_addr *group, int ifindex)
{
	struct group_req r = { .gr_interface = (unsigned)ifindex };

	svip_addr_to(group, 0, &r.gr_group);
	return setsockopt(fd, level_of(group), what, &r, sizeof(r)) == -1 ? -errno : 0;
}

int
heartbeat_socket_only(int fd, const struct svip_addr *from, int n)
{
	enum { SOURCE4 = 12, SOURCE6 = 8 }; /* offsets of the source address */
	struct sock_filter f[SVIP_NODES_MAX * 9 + 1];
	struct sock_fprog p = { .filter = f };
	int rc = 0;

	for (int i = 0; i < n; i++) {
		int words = from[i].family == 4 ? 1 : 4, at = words == 1 ? SOURCE4 : SOURCE6;

		for (int w = 0; w < words; w++) {
			uint32_t word;

			memcpy(&word, &from[i].bytes[4 * w], sizeof(word));
			f[p.len++] = (struct sock_filter)BPF_STMT(
			    BPF_LD | BPF_W | BPF_ABS, (uint32_t)(SKF_NET_OFF + at + 4 * w));
			f[p.len++] = (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K,
			    ntohl(word), 0, (uint8_t)(2 * (words - w) - 1));
		}
		f[p.len++] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, UINT32_MAX);
	}
	f[p.len++] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, 0);
	rc = n > 0 ? setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &p, sizeof(p))
	           : setsockopt(fd, SOL_SOCKET, SO_DETACH_FILTER, &rc, sizeof(rc));
	return rc == -1 ? -errno : 0;
}

void
heartbeat_socket_source(struct msghdr *msg, const struct svip_addr *from, int ifindex)
{
	struct in_pktinfo p = { .ipi_ifindex = ifindex };
	struct in6_pktinfo p6 = { .ipi6_ifindex = (unsigned)ifindex };
	bool v4 = from->family == 4;
	size_t len = v4 ? sizeof(p) : sizeof(p6);
	struct cmsghdr *c;

	memcpy(&p.ipi_spec_dst, from->bytes, sizeof(p.ipi_spec_dst));
	memcpy(&p6.ipi6_addr, from->bytes, sizeof(p6.ipi6_addr));
	msg->msg_controllen = CMSG_SPACE(len);
	c = CMSG_FIRSTHDR(msg);
	c->cmsg_level = level_of(from);
	c->cmsg_type = v4 ? IP_PKTINFO : IPV6_PKTINFO;
	c->cmsg_len = CMSG_LEN(len);
	memcpy(CMSG_DATA(c), v4 ? (void *)&p : &p6, len);
}

int
heartbeat_socket_ttl(struct msghdr *msg, bool *group)
{
	struct in6_pktinfo p6;
	struct in_pktinfo p;
	int ttl = -1;

	*group = false;
	for (struct cmsghdr *c = CMSG_FIRSTHDR(msg); c != NULL; c = CMSG_NXTHDR(msg, c)) {
		if (c->cmsg_type == IP_TTL || c->cmsg_type == IPV6_HOPLIMIT) {
			memcpy(&ttl, CMSG_DATA(c), sizeof(ttl));
		} else if (c->cmsg_type == IP_PKTINFO) {
			memcpy(&p, CMSG_DATA(c), sizeof(p));
			*group = IN_MULTICAST(ntohl(p.ipi_addr.s_addr));
		} else if (c->cmsg_type == IPV6_PKTINFO) {
			memcpy(&p6, CMSG_DATA(c), sizeof(p6));
			*group = IN6_IS_ADDR_MULTICAST(&p6.ipi6_addr);
		}
	}
	return ttl;
}
