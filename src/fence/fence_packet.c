/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sends fence updates as packets to its own socket, and learns each result from the errno of
 * send(2). Keeps no record of what is allowed.
 */
#include "fence_packet.h"

#include <errno.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "os/clock.h"
#include "os/crypto.h"
#include "wire/fence_cmd.h"

enum {
	/*
	 * How long one token (see fence_packet.h) is reused for further updates. It must still be
	 * valid when they arrive. Reuse is safe, because each update reads the clock after the
	 * token was sent.
	 */
	FRESH_MS = 5,
	TRIES = 3,     /* tries of an update that reaches the kernel too late */
	LATE_MAX = 20, /* the most extra tries after this process was descheduled */
};

static struct {
	int fd; /* -1: not open */
	uint64_t table;
	uint32_t token;
	svip_ms dated; /* when the current token was sent */
	/*
	 * The fixed timeouts that the newest nftables rules offer, and those of the previous rules.
	 * The previous rules stay active until the transaction that replaces them has finished.
	 */
	uint32_t step[2][FENCE_STEPS];
	int active; /* the index in `step` of the rules that are believed to be active */
} p = { .fd = -1 };

static int
open_socket(void)
{
	const struct sockaddr_in any = { .sin_family = AF_INET,
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	const int mark = FENCE_CMD_MARK, on = 1, least = 1;
	struct sockaddr_in self;
	socklen_t len = sizeof(self);

	/* Connect the socket to itself, so that a packet that no rule drops just comes back. */
	p.fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (p.fd == -1 || setsockopt(p.fd, SOL_SOCKET, SO_MARK, &mark, sizeof(mark)) == -1 ||
	    setsockopt(p.fd, IPPROTO_IP, IP_RECVERR, &on, sizeof(on)) == -1 ||
	    setsockopt(p.fd, SOL_SOCKET, SO_RCVBUF, &least, sizeof(least)) == -1 ||
	    bind(p.fd, (const struct sockaddr *)&any, sizeof(any)) == -1 ||
	    getsockname(p.fd, (struct sockaddr *)&self, &len) == -1 ||
	    connect(p.fd, (const struct sockaddr *)&self, len) == -1)
		return -errno;
	return 0;
}

int
fence_packet_init(const char *name)
{
	int rc = open_socket();

	if (rc != 0)
		fence_packet_fini();
	p.table = crypto_id64(name);
	p.token = (uint32_t)crypto_random64();
	p.dated = SVIP_LONG_AGO;
	return rc;
}

void
fence_packet_fini(void)
{
	if (p.fd != -1)
		close(p.fd);
	p.fd = -1;
}

const uint32_t *
fence_packet_steps(svip_ms most_ms)
{
	uint32_t step[FENCE_STEPS];

	fence_cmd_steps(most_ms, step);
	if (memcmp(step, p.step[0], sizeof(step)) != 0) {
		memmove(p.step[1], p.step[0][0] != 0 ? p.step[p.active] : step, sizeof(step));
		memcpy(p.step[0], step, sizeof(step));
		p.active = 0;
	}
	return p.step[0];
}

/*
 * Sends one update packet. Returns 0 if both the inet and the netdev table executed it, or -EPERM
 * if it was refused. The rules drop a packet that they have executed, so a successful send() gives
 * -ESTALE: the rules are missing, or the token expired on the way.
 */
static int
send_update(struct fence_cmd_packet *o)
{
	uint8_t out[FENCE_CMD_LEN];

	o->table = p.table;
	o->token = p.token;
	fence_cmd_write(o, out);
	if (send(p.fd, out, sizeof(out), MSG_DONTWAIT) != -1)
		return -ESTALE;
	return errno == ENOBUFS ? 0 : -errno;
}

/*
 * Sends a new token, which lets updates pass for FENCE_TOKEN_MS. Each has a new number, so old ones
 * need no removal. Returns 0 or -errno.
 */
static int
date(void)
{
	struct fence_cmd_packet o = { .ms = FENCE_DATE };
	int rc;

	p.token++;
	p.dated = clock_ms();
	rc = send_update(&o);
	if (rc != 0)
		p.dated = SVIP_LONG_AGO;
	return rc;
}

/*
 * Sends a token if needed, reads the clock, and sends the update. A refused update may just have
 * been late, so each retry gets a new token. The last try uses the other row of p.step, in case the
 * rules were being replaced. Returns as fence_packet_open() does.
 */
static int
dated_update(struct fence_cmd_packet *o, svip_ms until, svip_ms by, uint32_t timeout_ms)
{
	int rc = -EPERM, late = 0;
	svip_ms now;

	for (int i = 0; i < TRIES && (rc == -EPERM || rc == -ESTALE); i++) {
		bool last = i == TRIES - 1;
		int set = last ? !p.active : p.active, dated;

		dated = i > 0 || clock_ms() - p.dated > FRESH_MS ? date() : 0;
		if (dated != 0)
			return dated;
		now = clock_ms();
		if (now >= by)
			return -ENOENT;
		o->ms = fence_cmd_step(p.step[set], clock_kernel_span(until - now));
		if (o->ms == 0 && last)
			break;
		if (o->ms == 0)
			return -ETIME;
		o->replace = o->ms > timeout_ms;
		rc = send_update(o);
		if (rc == 0)
			p.active = set;
		/* A refusal after the process was descheduled does not count as a try. */
		if (rc == -EPERM && clock_ms() - p.dated >= FENCE_TOKEN_MS / 2 && late++ < LATE_MAX)
			i--;
	}
	return rc == -EPERM ? -ENOENT : rc;
}

svip_ms
fence_packet_end(svip_ms until)
{
	svip_ms now = clock_ms();

	return now + fence_cmd_step(p.step[p.active], clock_kernel_span(until - now));
}

int
fence_packet_open(
    const struct svip_addr *a, int n, svip_ms until, svip_ms by, svip_ms *end, uint32_t *timeout_ms)
{
	svip_ms begun = clock_ms();
	/* 0: the elements may have expired */
	const uint32_t before = *end > begun ? *timeout_ms : 0;
	int rc = 0;

	*end = SVIP_NEVER;
	*timeout_ms = UINT32_MAX;
	for (int i = 0; i < n && rc == 0; i++) {
		struct fence_cmd_packet o = { .addr = &a[i] };

		rc = dated_update(&o, until, by, before);
		*end = rc == 0 ? min_ms(*end, begun + o.ms) : SVIP_LONG_AGO;
		*timeout_ms = (uint32_t)min_ms(*timeout_ms, o.replace ? o.ms : before);
	}
	return rc;
}

int
fence_packet_shut(const struct svip_addr *a, int n)
{
	int rc = 0;

	for (int i = 0; i < n && rc == 0; i++)
		rc = send_update(&(struct fence_cmd_packet){ .addr = &a[i], .ms = FENCE_SHUT });
	return rc;
}
