/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Hands tasks to a worker thread and collects their results. Must never block the loop for longer
 * than the caller allows.
 */
#include "worker.h"

#include <errno.h>
#include <ev.h>
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "clock.h"
#include "realtime.h"

/*
 * Sleeping and waking on another core takes about 0.1 ms each way, and most tasks take a tenth of
 * that. So the event loop and the worker thread both spin for a while before they sleep.
 */
enum {
	DONE_US = 150, /* the loop spins this long for a task to end */
	/*
	 * The worker spins this long for the next task. It is short, because the kernel may need
	 * this core.
	 */
	NEXT_US = 30,
	CALLED_US = 1000, /* the worker spins this long after worker_wake() */
};

enum state {
	IDLE,
	REQUESTED, /* a task has been given to the thread */
	ENDED,     /* the task is done, and its result not fetched yet */
};

struct aside {
	struct ev_loop *loop;
	void (*ended)(void *, int);
	void *ctx;
	pthread_t thread;
	ev_async wake;
	/*
	 * True under SCHED_OTHER. Spinning then avoids sched_yield(), which would let all other
	 * processes run first.
	 */
	bool ordinary;

	pthread_mutex_t lock; /* protects all that follows; `state` may be read without it */
	pthread_cond_t requested, done;
	_Atomic enum state state;
	int (*work)(void *);
	void *arg;
	int result;
	bool called;       /* worker_wake() has announced a task */
	_Atomic bool late; /* nobody is in worker_wait(), so the loop must be notified */
	bool stop;
};

/* Spins until the worker is in this state, for at most for_us. */
static void
look_for(struct aside *a, enum state state, unsigned for_us)
{
	for (uint64_t end = clock_us() + for_us;
	     atomic_load(&a->state) != state && clock_us() < end;) {
		if (!a->ordinary) /* yield: the other thread may need this core */
			sched_yield();
	}
}

/* ---- the thread ---- */

/* Waits for the next task. Returns false if the thread must exit. */
static bool
next_piece(struct aside *a)
{
	unsigned for_us = a->late ? 0 : NEXT_US;
	bool stop;

	do {
		look_for(a, REQUESTED, for_us);
		pthread_mutex_lock(&a->lock);
		/*
		 * If the spin above was for a worker_wake(), it has served all such calls so far.
		 */
		if (for_us == CALLED_US)
			a->called = false;
		while (a->state != REQUESTED && !a->called && !a->stop)
			pthread_cond_wait(&a->requested, &a->lock);
		a->called = false;
		for_us = CALLED_US;
		stop = a->stop;
		pthread_mutex_unlock(&a->lock);
	} while (a->state != REQUESTED && !stop);
	return !stop;
}

static void *
run(void *arg)
{
	struct aside *a = arg;

	while (next_piece(a)) {
		int result = a->work(a->arg);

		pthread_mutex_lock(&a->lock);
		a->result = result;
		a->state = ENDED;
		if (!a->late)
			pthread_cond_signal(&a->done);
		else if (!a->stop)
			ev_async_send(a->loop, &a->wake);
		pthread_mutex_unlock(&a->lock);
	}
	return NULL;
}

/* ---- the loop's side ---- */

static void
on_wake(struct ev_loop *loop, ev_async *w, int revents)
{
	struct aside *a = w->data;
	bool due;
	int result;

	pthread_mutex_lock(&a->lock);
	result = a->result;
	due = a->late && a->state == ENDED; /* unless worker_wait() fetched it */
	if (due)
		a->state = IDLE;
	pthread_mutex_unlock(&a->lock);
	if (due)
		a->ended(a->ctx, result);
}

void
worker_wake(struct aside *a)
{
	pthread_mutex_lock(&a->lock);
	a->called = a->state == IDLE;
	pthread_cond_signal(&a->requested);
	pthread_mutex_unlock(&a->lock);
}

int
worker_do(struct aside *a, int (*work)(void *), void *arg)
{
	if (worker_busy(a))
		return -EBUSY;
	pthread_mutex_lock(&a->lock);
	a->work = work;
	a->arg = arg;
	a->late = true;
	a->state = REQUESTED;
	pthread_cond_signal(&a->requested);
	pthread_mutex_unlock(&a->lock);
	return 0;
}

int
worker_wait(struct aside *a, svip_ms patience_ms, int *result)
{
	struct timespec end;
	int rc = 0;

	clock_after(patience_ms, &end);
	pthread_mutex_lock(&a->lock);
	a->late = false;
	pthread_mutex_unlock(&a->lock);
	look_for(a, ENDED, DONE_US);
	pthread_mutex_lock(&a->lock);
	while (a->state != ENDED && rc == 0)
		rc = pthread_cond_timedwait(&a->done, &a->lock, &end);
	a->late = a->state != ENDED;
	if (!a->late) {
		*result = a->result;
		a->state = IDLE;
	}
	rc = a->late ? -EINPROGRESS : 0;
	pthread_mutex_unlock(&a->lock);
	return rc;
}

bool
worker_busy(const struct aside *a)
{
	return atomic_load(&a->state) != IDLE;
}

/* ---- setup and teardown ---- */

struct aside *
worker_start(struct ev_loop *loop, void (*ended)(void *, int), void *ctx)
{
	struct aside *a = calloc(1, sizeof(*a));
	pthread_condattr_t attr;

	if (a == NULL)
		return NULL;
	a->loop = loop;
	a->ended = ended;
	a->ctx = ctx;
	a->ordinary = realtime_policy() == SCHED_OTHER;
	pthread_mutex_init(&a->lock, NULL);
	pthread_cond_init(&a->requested, NULL);
	pthread_condattr_init(&attr);
	pthread_condattr_setclock(&attr, CLOCK_MONOTONIC); /* the clock of clock_after() */
	pthread_cond_init(&a->done, &attr);
	pthread_condattr_destroy(&attr);
	errno = realtime_start(&a->thread, run, a);
	if (errno != 0) {
		free(a);
		return NULL;
	}
	ev_async_init(&a->wake, on_wake);
	a->wake.data = a;
	ev_async_start(loop, &a->wake);
	return a;
}

void
worker_stop(struct aside *a)
{
	bool busy;

	if (a == NULL)
		return;
	ev_async_stop(a->loop, &a->wake);
	pthread_mutex_lock(&a->lock);
	a->stop = true;
	busy = a->state == REQUESTED;
	pthread_cond_signal(&a->requested);
	pthread_mutex_unlock(&a->lock);
	if (busy) { /* the running task still uses *a, so do not free it */
		pthread_detach(a->thread);
		return;
	}
	pthread_join(a->thread, NULL);
	pthread_cond_destroy(&a->requested);
	pthread_cond_destroy(&a->done);
	pthread_mutex_destroy(&a->lock);
	free(a);
}
