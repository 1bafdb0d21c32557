/* SPDX-License-Identifier: BSD-2-Clause */
/* Sends the frames of address probes, and reads the answers. Must not block beyond the wait. */
#include "address_probe.h"

#include <err.h>
#include <errno.h>
#include <netinet/in.h> /* before the kernel's headers, for musl */

#include <linux/filter.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <poll.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <unistd.h>

enum {
	TRIES = 3,           /* PROBE_NUM of RFC 5227 */
	AT_NEXT_HEADER = 20, /* the offset of IPv6's protocol number in a frame */
	AT_PROTOCOL = 23,    /* that of IPv4's */
	READS_MAX = 4096,    /* frames between two looks at the timer */
};

static int arp_fd = -1, nd_fd = -1, echo_fd = -1;

/* Opens a packet socket that gets only ICMP, because Redis' traffic could crowd out the answers. */
static int
open_icmp_socket(uint16_t ether_type, uint32_t at_protocol, uint32_t protocol)
{
	struct sock_filter only_icmp[] = {
		BPF_STMT(BPF_LD | BPF_B | BPF_ABS, at_protocol),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, protocol, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, ETH_FRAME_LEN),
		BPF_STMT(BPF_RET | BPF_K, 0),
	};
	const struct sock_fprog filter = { sizeof(only_icmp) / sizeof(only_icmp[0]), only_icmp };
	int fd = socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC, htons(ether_type));

	if (fd != -1 &&
	    setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter)) == -1) {
		close(fd);
		return -1;
	}
	return fd;
}

bool
address_probe_open(void)
{
	if (arp_fd == -1)
		arp_fd = socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC, htons(ETH_P_ARP));
	if (nd_fd == -1)
		nd_fd = open_icmp_socket(ETH_P_IPV6, AT_NEXT_HEADER, IPPROTO_ICMPV6);
	if (echo_fd == -1)
		echo_fd = open_icmp_socket(ETH_P_IP, AT_PROTOCOL, IPPROTO_ICMP);
	return arp_fd != -1 && nd_fd != -1 && echo_fd != -1;
}

bool
address_probe_has_answer(const struct address_probe *p, const uint8_t mac[ARP_ND_MAC_LEN])
{
	for (int i = 0; i < p->n_answers; i++) {
		if (memcmp(p->answer[i], mac, ARP_ND_MAC_LEN) == 0)
			return true;
	}
	return false;
}

static void
note_answer(
    struct address_probe *p, const struct sockaddr_ll *from, const struct arp_nd_claim *claim)
{
	if (from->sll_ifindex != p->ifindex || !svip_addr_same(&claim->addr, &p->target))
		return;
	/* The kernel also gives this type to the frames of other VLANs on a trunk. */
	if (from->sll_pkttype == PACKET_OTHERHOST)
		return;
	if (p->n_answers < ADDRESS_PROBE_ANSWERS_MAX && !address_probe_has_answer(p, claim->mac))
		memcpy(p->answer[p->n_answers++], claim->mac, ARP_ND_MAC_LEN);
}

static void
read_answers(int fd, struct address_probe *all, int n)
{
	for (int i = 0; i < READS_MAX; i++) {
		uint8_t frame[ETH_FRAME_LEN];
		struct sockaddr_ll from = { 0 };
		struct arp_nd_claim claim;
		ssize_t len = recvfrom(fd, frame, sizeof(frame), MSG_DONTWAIT,
		    (struct sockaddr *)&from, &(socklen_t){ sizeof(from) });
		bool is_echo;

		if (len == -1)
			return;
		is_echo = arp_nd_echo_read(frame, (size_t)len, &claim);
		if (!is_echo && !arp_nd_claim_read(frame, (size_t)len, &claim))
			continue;
		for (int k = 0; k < n; k++) {
			if (all[k].is_echo == is_echo)
				note_answer(&all[k], &from, &claim);
		}
	}
}

static void
send_question(struct address_probe *p)
{
	struct sockaddr_ll to = { .sll_family = AF_PACKET, .sll_ifindex = p->ifindex };

	memcpy(
	    &to.sll_protocol, &p->frame[offsetof(struct ethhdr, h_proto)], sizeof(to.sll_protocol));
	if (sendto(arp_fd, p->frame, p->len, 0, (const struct sockaddr *)&to, sizeof(to)) == -1)
		p->error = errno;
}

static void
wait_for_answers(struct address_probe *all, int n, long ms)
{
	const struct itimerspec after = { .it_value = { ms / 1000, ms % 1000 * 1000000 } };
	int timer = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC);
	struct pollfd ready[] = { { timer, POLLIN, 0 }, { arp_fd, POLLIN, 0 }, { nd_fd, POLLIN, 0 },
		{ echo_fd, POLLIN, 0 } };

	if (timer == -1 || timerfd_settime(timer, 0, &after, NULL) == -1)
		err(EXIT_FAILURE, "timerfd");
	while (ready[0].revents == 0) {
		if (poll(ready, sizeof(ready) / sizeof(ready[0]), -1) == -1 && errno != EINTR)
			err(EXIT_FAILURE, "poll");
		read_answers(arp_fd, all, n);
		read_answers(nd_fd, all, n);
		read_answers(echo_fd, all, n);
	}
	close(timer);
}

void
address_probe_run(struct address_probe *all, int n, int wait_ms)
{
	/* Discard what has arrived before the questions. */
	read_answers(arp_fd, all, 0);
	read_answers(nd_fd, all, 0);
	read_answers(echo_fd, all, 0);
	for (int attempt = 0; attempt < TRIES && n > 0; attempt++) {
		for (int i = 0; i < n; i++)
			send_question(&all[i]);
		wait_for_answers(all, n, wait_ms / TRIES);
	}
}
