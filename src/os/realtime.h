/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Keeps the process running when the machine is short of CPU time or memory, because a late lease
 * renewal loses the VIP. Must never let the process monopolise a core.
 */
#ifndef OS_REALTIME_H
#define OS_REALTIME_H

#include <pthread.h>
#include <svip/types.h>

enum {
	/* the lowest real-time priority: above ordinary processes, below kernel threads */
	REALTIME_PRIORITY = 1,
	/*
	 * The kernel kills a process that runs this long without sleeping (RLIMIT_RTTIME). Spinning
	 * on a kernel lock counts as running.
	 */
	REALTIME_RUNAWAY_MS = 10000,
	/* realtime_turn() checks this often whether the thread has slept. */
	REALTIME_LOOK_MS = 125,
};

/* The results of realtime_init(): each is 0 or -errno. */
struct realtime {
	int memory;   /* of mlockall(), which keeps used pages in memory */
	int schedule; /* of selecting SCHED_FIFO */
};

/*
 * Locks memory and selects real-time scheduling. Call it before dropping privileges, but after
 * forking the processes that must not inherit these. Without root it works as far as the limits
 * allow. RLIMIT_MEMLOCK must be unlimited, or malloc could fail later. A real-time policy set by
 * systemd is kept.
 */
void realtime_init(struct realtime *);

/*
 * realtime_start() starts a thread with the main thread's scheduling, and with all signals blocked.
 * If systemd has set SCHED_RESET_ON_FORK, RLIMIT_RTPRIO must allow that scheduling. Returns 0 or a
 * positive errno.
 */
/* A thread's stack size in bytes. It is small because memory is locked. */
enum { REALTIME_STACK = 64 << 10 };
int realtime_start(pthread_t *, void *(*work)(void *), void *arg);

/* Returns the main thread's scheduling policy: SCHED_OTHER, SCHED_FIFO, ... */
int realtime_policy(void);

/* Restores ordinary scheduling in a forked child. */
void realtime_child(void);

/*
 * Sleeps for 1 ms if the thread has not slept lately. Call it in each event loop iteration. In a
 * flood the loop always has input and never sleeps, and the kernel would kill it (RLIMIT_RTTIME).
 */
void realtime_turn(svip_ms now);

#endif
