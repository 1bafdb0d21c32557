/* SPDX-License-Identifier: BSD-2-Clause */
/* Opens and reads packet sockets. Does not parse frames. */
#include "packet_socket.h"

#include <errno.h>
#include <linux/if_packet.h>
#include <sys/socket.h>

enum {
	/* At most this many frames are read per wake-up, which takes about 0.5 ms. */
	READS_MAX = 64,
	/*
	 * The receive buffer, in bytes, sized for bursts. The kernel uses the memory only for
	 * queued frames.
	 */
	RECEIVE_BUFFER = 2 << 20,
};

static void
on_readable(struct ev_loop *loop, ev_io *io, int revents)
{
	const struct packet_socket *t = io->data;
	uint8_t frame[PACKET_SOCKET_READ];

	for (int i = 0; i < READS_MAX; i++) {
		struct sockaddr_ll from;
		socklen_t len = sizeof(from);
		ssize_t n = recvfrom(
		    t->fd, frame, sizeof(frame), MSG_DONTWAIT, (struct sockaddr *)&from, &len);

		if (n == -1)
			return;
		if (from.sll_pkttype != PACKET_OTHERHOST)
			t->heard(from.sll_ifindex, frame, (size_t)n);
	}
}

void
packet_socket_init(struct packet_socket *t, struct ev_loop *loop, uint16_t protocol,
    void (*heard)(int, const uint8_t *, size_t))
{
	*t = (struct packet_socket){ .loop = loop, .protocol = protocol, .fd = -1, .heard = heard };
}

static int
open_socket(struct packet_socket *t)
{
	/*
	 * With protocol 0 the socket receives nothing until it is bound, and by then it has a
	 * filter.
	 */
	t->fd = socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (t->fd == -1)
		return -errno;
	(void)setsockopt(t->fd, SOL_SOCKET, SO_RCVBUFFORCE, &(int){ RECEIVE_BUFFER }, sizeof(int));
	ev_io_init(&t->io, on_readable, t->fd, EV_READ);
	t->io.data = t;
	ev_io_start(t->loop, &t->io);
	return 0;
}

int
packet_socket_hear(struct packet_socket *t, const struct sock_filter *code, size_t n)
{
	const struct sock_fprog prog = { (unsigned short)n, (struct sock_filter *)code };
	const struct sockaddr_ll all = { .sll_family = AF_PACKET,
		.sll_protocol = htons(t->protocol) };
	int rc = t->fd == -1 ? open_socket(t) : 0;

	/* Attach the filter, then bind. Binding a socket that is already bound costs nothing. */
	if (rc == 0 &&
	    (setsockopt(t->fd, SOL_SOCKET, SO_ATTACH_FILTER, &prog, sizeof(prog)) == -1 ||
	        bind(t->fd, (const struct sockaddr *)&all, sizeof(all)) == -1))
		rc = -errno;
	t->hears |= rc == 0;
	return rc;
}

/* Installs a filter that accepts nothing. Frames that are already queued are still delivered. */
void
packet_socket_shut(struct packet_socket *t)
{
	static const struct sock_filter nothing = BPF_STMT(BPF_RET | BPF_K, 0);

	if (t->hears)
		(void)packet_socket_hear(t, &nothing, 1);
	t->hears = false;
}

int
packet_socket_send(
    const struct packet_socket *t, int ifindex, uint16_t protocol, const uint8_t *frame, size_t len)
{
	const struct sockaddr_ll to = {
		.sll_family = AF_PACKET, .sll_protocol = htons(protocol), .sll_ifindex = ifindex
	};

	if (sendto(t->fd, frame, len, MSG_DONTWAIT, (const struct sockaddr *)&to, sizeof(to)) !=
	        -1 ||
	    errno == ENETDOWN || errno == ENXIO)
		return 0;
	return -errno;
}
