/* SPDX-License-Identifier: BSD-2-Clause */
/* The part of libev that svipd uses, on the fake clock. Must never wait for real time. */
#include <ev.h>
#include <string.h>

#include "node.h"

enum {
	WATCHERS_MAX = 512,
	TURN_US = 10, /* each turn takes time, so a busy loop cannot stop the clock */
};

static struct watcher {
	ev_watcher *w;
	int kind;       /* EV_TIMER, EV_IO, EV_SIGNAL, EV_PREPARE or EV_CHECK */
	int64_t due_us; /* of a timer */
} active[WATCHERS_MAX];
static struct pending {
	ev_watcher *w; /* NULL: it was stopped meanwhile */
	int events;
} pending[WATCHERS_MAX];
static int n_active, n_pending;
static unsigned turns;
static bool broken;

/* ---- watchers ---- */

static void
start(void *any, int kind, double after)
{
	ev_watcher *w = any;

	if (w->active)
		return;
	if (n_active == WATCHERS_MAX)
		world_fail("svipd.%c has too many watchers", 'A' + this_host);
	active[n_active] = (struct watcher){ w, kind, world->now_us + (int64_t)(after * 1e6 + .5) };
	w->active = ++n_active;
}

static void
stop(void *any)
{
	ev_watcher *w = any;

	if (w->pending)
		pending[w->pending - 1].w = NULL;
	w->pending = 0;
	if (!w->active)
		return;
	active[w->active - 1] = active[--n_active];
	active[w->active - 1].w->active = w->active;
	w->active = 0;
}

#define WATCHER(type, kind, after)                                                                 \
	void type##_start(struct ev_loop *loop, type *w)                                           \
	{                                                                                          \
		start(w, kind, after);                                                             \
	}                                                                                          \
	void type##_stop(struct ev_loop *loop, type *w)                                            \
	{                                                                                          \
		stop(w);                                                                           \
	}
WATCHER(ev_timer, EV_TIMER, w->at)
WATCHER(ev_io, EV_IO, 0)
WATCHER(ev_signal, EV_SIGNAL, 0)
WATCHER(ev_prepare, EV_PREPARE, 0)
WATCHER(ev_check, EV_CHECK, 0)

void
ev_timer_again(struct ev_loop *loop, ev_timer *w)
{
	stop(w);
	if (w->repeat > 0)
		start(w, EV_TIMER, w->repeat);
}

/* ---- a turn ---- */

static void
feed(ev_watcher *w, int events)
{
	pending[n_pending] = (struct pending){ w, events };
	w->pending = ++n_pending;
}

static void
feed_all(int kind)
{
	for (int i = 0; i < n_active; i++) {
		if (active[i].kind == kind)
			feed(active[i].w, kind);
	}
}

static void
invoke(void)
{
	for (int priority = EV_MAXPRI; priority >= EV_MINPRI; priority--) {
		for (int i = 0; i < n_pending; i++) {
			ev_watcher *w = pending[i].w;

			if (w == NULL || w->priority != priority)
				continue;
			pending[i].w = NULL;
			w->pending = 0;
			w->cb(ev_default_loop(0), w, pending[i].events);
		}
	}
	n_pending = 0;
}

/* Returns when the watcher is due, and for which events. */
static int64_t
due_us(const struct watcher *a, int *events)
{
	const ev_io *io = (const ev_io *)a->w;

	*events = a->kind;
	if (a->kind == EV_TIMER)
		return a->due_us;
	if (a->kind == EV_SIGNAL)
		return (HERE->signals >> ((const ev_signal *)a->w)->signum & 1) != 0 ? 0 : NEVER;
	if (a->kind != EV_IO)
		return NEVER;
	*events = (io->events & EV_WRITE) != 0 ? EV_WRITE : EV_READ;
	return sockets_ready_us(io->fd, *events == EV_WRITE);
}

static int64_t
next_us(void)
{
	int64_t next = NEVER;
	int events;

	for (int i = 0; i < n_active; i++) {
		int64_t due = due_us(&active[i], &events);

		next = due < next ? due : next;
	}
	return next;
}

/* As in libev, timers come before descriptors of the same priority, the earliest first. */
static void
feed_timers(void)
{
	for (;;) {
		struct watcher *first = NULL;
		ev_timer *w;

		for (struct watcher *a = active; a < active + n_active; a++) {
			if (a->kind == EV_TIMER && a->due_us <= world->now_us && !a->w->pending &&
			    (first == NULL || a->due_us < first->due_us))
				first = a;
		}
		if (first == NULL)
			return;
		w = (ev_timer *)first->w;
		first->due_us += (int64_t)(w->repeat * 1e6 + .5);
		if (first->due_us < world->now_us)
			first->due_us = world->now_us;
		if (w->repeat <= 0)
			stop(w);
		feed((ev_watcher *)w, EV_TIMER);
	}
}

int
ev_run(struct ev_loop *loop, int flags)
{
	int events;

	for (broken = false; !broken; turns++) {
		feed_all(EV_PREPARE);
		invoke();
		if (broken)
			break;
		world->now_us += TURN_US;
		do
			node_sleep(next_us());
		while (next_us() > world->now_us);
		feed_all(EV_CHECK);
		feed_timers();
		for (struct watcher *a = active; a < active + n_active; a++) {
			if (a->kind != EV_TIMER && due_us(a, &events) <= world->now_us)
				feed(a->w, events);
		}
		HERE->signals = 0;
		invoke();
	}
	return 0;
}

void
ev_break(struct ev_loop *loop, int how)
{
	broken = true;
}

unsigned
ev_iteration(struct ev_loop *loop)
{
	return turns;
}

struct ev_loop *
ev_default_loop(unsigned flags)
{
	return (struct ev_loop *)&turns; /* any address will do */
}
