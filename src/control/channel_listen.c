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
	GUEST_S = 30,
	/* Slots for connections, including answered ones whose jobs still run. */
	PLACES = JOBS_MAX / 2,
};
static const double accept_pause_s = 0.01, again_s = 10;

static struct door {
	struct ev_loop *loop;
	ev_io io;
	ev_timer again;
	/* The listening socket; -1 while the port cannot be bound. */
	int fd;
	const struct settings *(*now)(void), *set;
	channel_server_ask *ask;
	struct guest {
		/* The client's address; family 0 if this connection slot is free. */
		struct svip_addr from;
		int node;
		_Atomic bool answered;
	} * guest;                    /* PLACES of them, in memory that the jobs share */
	svip_ms paid[SVIP_NODES_MAX]; /* each node's rate limit state: see pay() */
	struct channel_listen_counters counters;
	struct log_limit listen_limit, closed_limit;
} door;

/* ---- admission ---- */

/*
 * Returns a free connection slot, or NULL if a limit is reached. Answered connections do not count,
 * because on a busy host a node's next request arrives before the last job has ended.
 */
static struct guest *
place_for(const struct svip_addr *from)
{
	struct guest *found = NULL;
	int all = 0, same = 0;

	for (struct guest *g = door.guest; g < door.guest + PLACES; g++) {
		if (g->from.family == 0) {
			found = g;
		} else if (!g->answered) {
			all++;
			same += svip_addr_same(from, &g->from);
		}
	}
	return all < CHANNEL_LISTEN_GUESTS_MAX && same < CHANNEL_LISTEN_GUESTS_NODE_MAX ? found
	                                                                                : NULL;
}

/*
 * Applies the per-node rate limit: one connection per CHANNEL_LISTEN_EVERY_MS, in bursts of up to
 * CHANNEL_LISTEN_AHEAD. Returns false if it is exceeded. Answered connections are refunded later.
 */
static bool
pay(int node)
{
	svip_ms now = clock_ms();

	door.paid[node] = max_ms(door.paid[node], now);
	if (door.paid[node] + CHANNEL_LISTEN_EVERY_MS >
	    now + CHANNEL_LISTEN_AHEAD * CHANNEL_LISTEN_EVERY_MS)
		return false;
	door.paid[node] += CHANNEL_LISTEN_EVERY_MS;
	return true;
}

static void
turn_away(int fd, const struct svip_addr *from, const char *why)
{
	const struct linger at_once = { .l_onoff = 1 }; /* close() resets: no TIME_WAIT is left */

	(void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof(at_once));
	log_seldom_as(SET_LOG_INFO, &door.closed_limit, LOG_EVERY_MS,
	    "peer channel: connection from %s closed: %s", text_addr(from), why);
}

static int
serve(void *arg, int fd)
{
	struct guest *g = arg;

	return (int)channel_server_serve(door.set, fd, g->node, door.ask, &g->answered);
}

static void
on_left(void *arg, int end)
{
	struct guest *g = arg;

	g->from.family = 0;
	if (end == GUEST_ANSWERED)
		door.paid[g->node] -= CHANNEL_LISTEN_EVERY_MS;
	door.counters.answers += end == GUEST_ANSWERED;
	door.counters.unproven += end == CHANNEL_SERVER_UNPROVEN;
	door.counters.late += end == CHANNEL_SERVER_LATE;
}

static void
look_at(int fd, const struct svip_addr *from)
{
	int node = svip_addr_find(from, door.set->node, door.set->n_nodes);
	struct guest *guest = place_for(from);

	if (node == -1 || node == door.set->self) {
		door.counters.strangers++;
		turn_away(fd, from, "not in `nodes`");
	} else if (guest == NULL || !pay(node)) {
		door.counters.crowded++;
		turn_away(fd, from, "too many connections");
	} else {
		door.counters.guests++;
		*guest = (struct guest){ *from, node, false };
		job_begin(serve, on_left, guest, fd, GUEST_S);
	}
	close(fd);
}

/* ---- the socket ---- */

static void
pause_for(double seconds)
{
	ev_io_stop(door.loop, &door.io);
	door.again.repeat = seconds;
	ev_timer_again(door.loop, &door.again);
}

static void
on_accept(struct ev_loop *loop, ev_io *w, int revents)
{
	struct svip_addr from;
	int fd = 0;

	door.set = door.now();
	for (int i = 0; i < ACCEPTS && fd >= 0; i++) {
		fd = tcp_accept(door.fd, &from);
		if (fd >= 0)
			look_at(fd, &from);
	}
	/* Out of descriptors or memory: the socket stays readable, so pause for longer. */
	pause_for(
	    fd == -EMFILE || fd == -ENFILE || fd == -ENOBUFS || fd == -ENOMEM ? 1 : accept_pause_s);
}

static void
begin_to_listen(void)
{
	const struct svip_addr *own = &door.set->node[door.set->self];
	int rc = tcp_listen(own, door.set->port, BACKLOG, &door.fd);

	if (rc == 0) {
		ev_io_set(&door.io, door.fd, EV_READ);
		ev_io_start(door.loop, &door.io);
		return;
	}
	log_seldom(&door.listen_limit, 60 * LOG_EVERY_MS,
	    "peer channel: TCP port %u at %s: %s; the other nodes can't query this one",
	    door.set->port, text_addr(own), strerror(-rc));
	pause_for(again_s);
}

static void
on_again(struct ev_loop *loop, ev_timer *w, int revents)
{
	ev_timer_stop(loop, w);
	door.set = door.now();
	if (door.fd == -1)
		begin_to_listen();
	else
		ev_io_start(loop, &door.io);
}

/* ---- setup ---- */

void
channel_listen_init(
    struct ev_loop *loop, const struct settings *(*now)(void), channel_server_ask *ask)
{
	door = (struct door){ .loop = loop, .fd = -1, .now = now, .set = now(), .ask = ask };
	door.guest = mmap(NULL, PLACES * sizeof(*door.guest), PROT_READ | PROT_WRITE,
	    MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (door.guest == MAP_FAILED)
		/* The supervisor then starts a new control process, which tries again. */
		abort();
	ev_init(&door.io, on_accept);
	/*
	 * Accept last in each loop iteration, so that ended jobs free their connection slots first.
	 */
	ev_set_priority(&door.io, EV_MINPRI);
	ev_init(&door.again, on_again);
	begin_to_listen();
}

const struct channel_listen_counters *
channel_listen_counters(void)
{
	return &door.counters;
}
