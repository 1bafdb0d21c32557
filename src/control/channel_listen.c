/* SPDX-License-Identifier: BSD-2-Clause */
/* Accepts connections from other nodes. Must not block, and must reject connections cheaply. */
#include "channel_listen.h"

#include <errno.h>
#include <ev.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include "job.h"
#include "net/tcp.h"
#include "os/clock.h"
#include "os/log.h"
#include "util/text.h"

enum {
	BACKLOG = 64,
	/* At most this many connections are accepted in one wake-up; a pause follows. */
	ACCEPTS = 16,
	LOG_EVERY_MS = 10000,
	JOB_LIMIT_S = 30,
	/* Slots for connections, including answered ones whose jobs still run. */
	SLOTS = JOBS_MAX / 2,
};
static const double accept_pause_s = 0.01, again_s = 10;

static struct listener {
	struct ev_loop *loop;
	ev_io io;
	ev_timer again;
	/* The listening socket; -1 while the port cannot be bound. */
	int fd;
	const struct settings *(*now)(void), *set;
	channel_server_ask *ask;
	struct connection {
		/* The client's address; family 0 if this connection slot is free. */
		struct svip_addr from;
		int node;
		_Atomic bool answered;
	} * connection;                         /* SLOTS of them, in memory that the jobs share */
	svip_ms bucket_full_at[SVIP_NODES_MAX]; /* each node's rate limit state: see take_token() */
	struct channel_listen_counters counters;
	struct log_limit listen_limit, closed_limit;
} listener;

/* ---- admission ---- */

/*
 * Returns a free connection slot, or NULL if a limit is reached. Answered connections do not count,
 * because on a busy host a node's next request arrives before the last job has ended.
 */
static struct connection *
find_free_slot(const struct svip_addr *from)
{
	struct connection *found = NULL;
	int all = 0, same = 0;

	for (struct connection *c = listener.connection; c < listener.connection + SLOTS; c++) {
		if (c->from.family == 0) {
			found = c;
		} else if (!c->answered) {
			all++;
			same += svip_addr_same(from, &c->from);
		}
	}
	return all < CHANNEL_LISTEN_PENDING_MAX && same < CHANNEL_LISTEN_PENDING_NODE_MAX ? found
	                                                                                  : NULL;
}

/*
 * Applies the per-node rate limit: one connection per CHANNEL_LISTEN_EVERY_MS, in bursts of up to
 * CHANNEL_LISTEN_AHEAD. Returns false if it is exceeded. Answered connections are refunded later.
 */
static bool
take_token(int node)
{
	svip_ms now = clock_ms();

	listener.bucket_full_at[node] = max_ms(listener.bucket_full_at[node], now);
	if (listener.bucket_full_at[node] + CHANNEL_LISTEN_EVERY_MS >
	    now + CHANNEL_LISTEN_AHEAD * CHANNEL_LISTEN_EVERY_MS)
		return false;
	listener.bucket_full_at[node] += CHANNEL_LISTEN_EVERY_MS;
	return true;
}

static void
reject(int fd, const struct svip_addr *from, const char *why)
{
	const struct linger at_once = { .l_onoff = 1 }; /* close() resets: no TIME_WAIT is left */

	(void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof(at_once));
	log_seldom_as(SET_LOG_INFO, &listener.closed_limit, LOG_EVERY_MS,
	    "peer channel: connection from %s closed: %s", text_addr(from), why);
}

static int
serve(void *arg, int fd)
{
	struct connection *c = arg;

	return (int)channel_server_serve(listener.set, fd, c->node, listener.ask, &c->answered);
}

static void
on_job_exit(void *arg, int end)
{
	struct connection *c = arg;

	c->from.family = 0;
	if (end == CHANNEL_SERVER_ANSWERED)
		listener.bucket_full_at[c->node] -= CHANNEL_LISTEN_EVERY_MS;
	listener.counters.answers += end == CHANNEL_SERVER_ANSWERED;
	listener.counters.unproven += end == CHANNEL_SERVER_UNPROVEN;
	listener.counters.late += end == CHANNEL_SERVER_LATE;
}

static void
admit(int fd, const struct svip_addr *from)
{
	int node = svip_addr_find(from, listener.set->node, listener.set->n_nodes);
	struct connection *connection = find_free_slot(from);

	if (node == -1 || node == listener.set->self) {
		listener.counters.strangers++;
		reject(fd, from, "not in `nodes`");
	} else if (connection == NULL || !take_token(node)) {
		listener.counters.crowded++;
		reject(fd, from, "too many connections");
	} else {
		listener.counters.admitted++;
		*connection = (struct connection){ *from, node, false };
		job_begin(serve, on_job_exit, connection, fd, JOB_LIMIT_S);
	}
	close(fd);
}

/* ---- the socket ---- */

static void
pause_for(double seconds)
{
	ev_io_stop(listener.loop, &listener.io);
	listener.again.repeat = seconds;
	ev_timer_again(listener.loop, &listener.again);
}

static void
on_accept(struct ev_loop *loop, ev_io *w, int revents)
{
	struct svip_addr from;
	int fd = 0;

	listener.set = listener.now();
	for (int i = 0; i < ACCEPTS && fd >= 0; i++) {
		fd = tcp_accept(listener.fd, &from);
		if (fd >= 0)
			admit(fd, &from);
	}
	/* Out of descriptors or memory: the socket stays readable, so pause for longer. */
	pause_for(
	    fd == -EMFILE || fd == -ENFILE || fd == -ENOBUFS || fd == -ENOMEM ? 1 : accept_pause_s);
}

static void
begin_to_listen(void)
{
	const struct svip_addr *own = &listener.set->node[listener.set->self];
	int rc = tcp_listen(own, listener.set->port, BACKLOG, &listener.fd);

	if (rc == 0) {
		ev_io_set(&listener.io, listener.fd, EV_READ);
		ev_io_start(listener.loop, &listener.io);
		return;
	}
	log_seldom(&listener.listen_limit, 60 * LOG_EVERY_MS,
	    "peer channel: TCP port %u at %s: %s; the other nodes can't query this one",
	    listener.set->port, text_addr(own), strerror(-rc));
	pause_for(again_s);
}

static void
on_resume_listening(struct ev_loop *loop, ev_timer *w, int revents)
{
	ev_timer_stop(loop, w);
	listener.set = listener.now();
	if (listener.fd == -1)
		begin_to_listen();
	else
		ev_io_start(loop, &listener.io);
}

/* ---- setup ---- */

void
channel_listen_init(
    struct ev_loop *loop, const struct settings *(*now)(void), channel_server_ask *ask)
{
	listener =
	    (struct listener){ .loop = loop, .fd = -1, .now = now, .set = now(), .ask = ask };
	listener.connection = mmap(NULL, SLOTS * sizeof(*listener.connection),
	    PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (listener.connection == MAP_FAILED)
		/* The supervisor then starts a new control process, which tries again. */
		abort();
	ev_init(&listener.io, on_accept);
	/*
	 * Accept last in each loop iteration, so that ended jobs free their connection slots first.
	 */
	ev_set_priority(&listener.io, EV_MINPRI);
	ev_init(&listener.again, on_resume_listening);
	begin_to_listen();
}

const struct channel_listen_counters *
channel_listen_counters(void)
{
	return &listener.counters;
}
