/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sends tickle ACKs through raw sockets; svipd's nftables rules filter them like any other packet.
 * Must not hide them from conntrack, so that a stateful firewall on this host lets the client's
 * answer in.
 */
#include "tickle.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>

/*
 * The raw sockets' send buffer. Packets for a neighbour that does not answer stay in it until ARP
 * gives up. With the default size, one dead client host would block the packets to all other
 * clients.
 */
enum { SEND_BUFFER_BYTES = 16 << 20 };

/* Returns the raw socket, which it opens on first use, or -errno. */
static int
raw_socket(bool six)
{
	static int raw[2] = { -1, -1 };
	const int bytes = SEND_BUFFER_BYTES;

	if (raw[six] != -1)
		return raw[six];
	raw[six] = socket(six ? AF_INET6 : AF_INET, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_RAW);
	if (raw[six] == -1)
		return -errno;
	/* Try both options: a user namespace allows only SO_SNDBUF, up to net.core.wmem_max. */
	(void)setsockopt(raw[six], SOL_SOCKET, SO_SNDBUF, &bytes, sizeof(bytes));
	(void)setsockopt(raw[six], SOL_SOCKET, SO_SNDBUFFORCE, &bytes, sizeof(bytes));
	return raw[six];
}

static void
put_control(struct msghdr *m, int level, int type, const void *data, size_t len)
{
	struct cmsghdr *h = m->msg_control;

	*h = (struct cmsghdr){ .cmsg_len = CMSG_LEN(len), .cmsg_level = level, .cmsg_type = type };
	memcpy(CMSG_DATA(h), data, len);
	m->msg_controllen = CMSG_SPACE(len);
}

int
tickle_send(const struct tickle *t, int ifindex, int vrf)
{
	const struct conn *c = &t->conn;
	_Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(struct in6_pktinfo))] = "";
	const bool six = c->client.addr.family == 6;
	uint8_t packet[ARP_ND_TCP_PROBE_MAX];
	struct iovec iov = { packet, arp_nd_tickle(&c->server, &c->client, t->variant, packet) };
	struct sockaddr_storage to;
	struct msghdr m = { .msg_name = &to,
		.msg_namelen = svip_addr_to(&c->client.addr, 0, &to),
		.msg_iov = &iov,
		.msg_iovlen = 1,
		.msg_control = control };
	int fd = raw_socket(six);

	if (fd < 0)
		return fd;
	/*
	 * Pass the source address as packet info too. Routing rules may select by source address,
	 * and they ignore the IP header that we wrote.
	 */
	if (six) {
		struct sockaddr_in6 *to6 = (struct sockaddr_in6 *)&to;
		struct in6_pktinfo info = { .ipi6_ifindex = 0 };

		if (IN6_IS_ADDR_LINKLOCAL(&to6->sin6_addr))
			to6->sin6_scope_id = (uint32_t)ifindex;
		else
			info.ipi6_ifindex = (unsigned)vrf;
		memcpy(&info.ipi6_addr, c->server.addr.bytes, sizeof(info.ipi6_addr));
		put_control(&m, IPPROTO_IPV6, IPV6_PKTINFO, &info, sizeof(info));
	} else {
		struct in_pktinfo info = { .ipi_ifindex = vrf };

		memcpy(&info.ipi_spec_dst, c->server.addr.bytes, sizeof(info.ipi_spec_dst));
		put_control(&m, IPPROTO_IP, IP_PKTINFO, &info, sizeof(info));
	}
	return sendmsg(fd, &m, MSG_DONTWAIT) == -1 ? -errno : 0;
}
