/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Dumps the kernel's TCP connections and destroys the matching ones, a few dozen at a time. Checks
 * every reply, but must not block for one.
 */
#include "reset.h"

#include <errno.h>
#include <linux/netlink.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include "net/netlink.h"
#include "os/clock.h"
#include "wire/diag_msg.h"

enum {
	/*
	 * The bytes in one part of a connection dump, which is about 70 connections. Destroying
	 * them takes about 2 ms, and the error replies fit into any receive buffer.
	 */
	READ_BYTES = 8192,
	REQUESTS_MAX = READ_BYTES / (sizeof(struct nlmsghdr) + sizeof(struct inet_diag_msg)),
	ATTEMPTS_MS = 2,
	PAUSE = 4, /* the time budget for resets refills by 1 ms in this many ms */
};

static struct {
	int fd;
	uint32_t seq;
	/* Earlier resets have used `spent` ms of the time budget, as of `when`. */
	svip_ms spent, when;
} r = { .fd = -1 };

static _Alignas(8) char answer_buf[READ_BYTES];
static _Alignas(8) char request_buf[REQUESTS_MAX * DIAG_DESTROY_MAX];

/* One dump of the kernel's connections, and the destroy requests that result from it. */
struct look {
	bool (*mine)(const struct svip_addr *);
	svip_ms end;
	uint32_t seq; /* the dump request's netlink sequence number */
	bool done;    /* the dump has ended, or there is none */
	int error;    /* the dump's result, 0 or -errno */
	int refused;  /* -errno of the last destroy request that the kernel refused */
	int ended;    /* connections destroyed: requests minus refusals */
	size_t len;   /* bytes of requests in request_buf */
};

int
reset_init(void)
{
	r.fd = netlink_open(NETLINK_SOCK_DIAG, 0, 0);
	return r.fd < 0 ? r.fd : 0;
}

static void
on_answer(void *ctx, const struct diag_info *info)
{
	struct svip_addr local = diag_local(&info->socket);
	struct look *l = ctx;

	if (info->kind == DIAG_SOCKET && (l->mine == NULL || l->mine(&local))) {
		l->len += diag_put_destroy(request_buf + l->len, ++r.seq, &info->socket);
		l->ended++;
	} else if (info->kind == DIAG_END && info->seq == l->seq) {
		l->done = true;
		l->error = -info->error;
	} else if (info->kind == DIAG_END) {
		l->ended--;
		if (info->error != ENOENT) /* ENOENT: the connection had already closed */
			l->refused = -info->error;
	}
}

/*
 * Sends the dump request (len bytes of request_buf), and destroys the matching connections after
 * each part of the dump. The kernel holds no lock between parts. This function never has to wait:
 * each read makes the kernel write the next part, and errors are queued before send() returns.
 * Returns 0 or -errno.
 */
static int
look(struct look *l, size_t len)
{
	int rc = netlink_send(r.fd, request_buf, len), n;

	while (rc == 0 && (n = netlink_read(r.fd, answer_buf, sizeof(answer_buf))) != -EAGAIN) {
		l->len = 0;
		if (n < 0)
			rc = n;
		else if (!diag_parse(answer_buf, (size_t)n, on_answer, l))
			rc = -EBADMSG;
		else if (l->len > 0)
			rc = netlink_send(r.fd, request_buf, l->len);
		if (rc == 0 && !l->done && clock_ms() >= l->end)
			rc = -ETIME;
	}
	if (!l->done) { /* reopen, because an unfinished dump would block the next one */
		close(r.fd);
		(void)reset_init();
	}
	rc = rc != 0 ? rc : l->error;
	return rc != 0 || l->ended > 0 ? rc : l->refused;
}

/* Refills the time budget for resets, and returns how much of budget_ms is available now. */
static svip_ms
granted(svip_ms budget_ms, svip_ms now)
{
	svip_ms back = (now - r.when) / PAUSE;

	r.spent = r.spent > back ? r.spent - back : 0;
	r.when = now;
	return budget_ms - r.spent;
}

int
reset_clients(const struct svip_addr *addr, int n_addr, svip_ms budget_ms,
    bool (*mine)(const struct svip_addr *))
{
	svip_ms now = clock_ms(), left = granted(budget_ms, now);
	struct look l = { .mine = mine, .end = now + left, .seq = ++r.seq };
	int rc = r.fd < 0 ? reset_init() : 0;

	if (rc != 0)
		return rc;
	if (left <= 0)
		return -ETIME;
	rc = look(&l, diag_put_dump(request_buf, l.seq, 0, addr, n_addr));
	now = clock_ms();
	r.spent += now - r.when;
	r.when = now;
	return rc;
}

int
reset_attempts(bool (*mine)(const struct svip_addr *))
{
	struct look l = { .mine = mine, .end = clock_ms() + ATTEMPTS_MS, .seq = ++r.seq };

	return r.fd < 0 ? r.fd : look(&l, diag_put_dump(request_buf, l.seq, TCP_SYN_SENT, NULL, 0));
}

/* ---- the self-test ---- */

int
reset_probe(void)
{
	const int pid = getpid(), kind = SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK;
	/* Use an unusual address in 127.0.0.0/8, so that no other connection is reset. */
	const uint8_t own[] = { 127, 83, (uint8_t)(pid >> 8), (uint8_t)(1 + pid % 254) };
	const struct svip_addr addr = svip_addr_make(4, own);
	struct sockaddr_storage at, far;
	socklen_t len = svip_addr_to(&addr, 0, &far);
	int listener = socket(AF_INET, kind, 0), client = socket(AF_INET, kind, 0), rc = 0;
	char byte;

	if (listener == -1 || client == -1 || bind(listener, (struct sockaddr *)&far, len) == -1 ||
	    listen(listener, 1) == -1 ||
	    getsockname(listener, (struct sockaddr *)&at, &len) == -1 ||
	    bind(client, (struct sockaddr *)&far, len) == -1 ||
	    (connect(client, (struct sockaddr *)&at, len) == -1 && errno != EINPROGRESS))
		rc = errno;
	else
		rc = -reset_clients(&addr, 1, 1000, NULL);
	if (rc == 0 && (recv(client, &byte, 1, MSG_DONTWAIT) != -1 || errno == EAGAIN))
		rc = ENOTSUP; /* accepted, but the connection lives */
	if (listener != -1)
		close(listener);
	if (client != -1)
		close(client);
	return rc;
}
