/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Locks memory and selects real-time scheduling: mlockall(2), sched(7). Must never fail the start.
 */
#include "realtime.h"

#include <errno.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

static int
lock_memory(void)
{
	struct rlimit all = { RLIM_INFINITY, RLIM_INFINITY }, now;

	(void)setrlimit(RLIMIT_MEMLOCK, &all);
	if (getrlimit(RLIMIT_MEMLOCK, &now) == -1 || now.rlim_cur != RLIM_INFINITY)
		return -EPERM; /* the limit cannot be raised, as in a container */
	/*
	 * Lock pages only on first use: most of the tables, sized for the largest cluster, stay
	 * untouched.
	 */
	return mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT) == -1 ? -errno : 0;
}

/* musl's sched_getscheduler(), sched_getparam() and sched_setscheduler() fail with ENOSYS. The
 * pthread calls set a policy. It is read by system call, as glibc's pthread_getschedparam() caches
 * it and misses what chrt(1) or SCHED_RESET_ON_FORK have changed. */
int
realtime_policy(void)
{
	return (int)syscall(SYS_sched_getscheduler, getpid()) & ~SCHED_RESET_ON_FORK;
}

static int
schedule(void)
{
	struct sched_param p = { .sched_priority = REALTIME_PRIORITY };
	struct rlimit runaway = { REALTIME_RUNAWAY_MS * 1000, REALTIME_RUNAWAY_MS * 1000 };
	int policy = realtime_policy(), rc = 0;

	if (policy != SCHED_FIFO && policy != SCHED_RR)
		rc = pthread_setschedparam(pthread_self(), SCHED_FIFO, &p);
	if (rc != 0)
		return -rc;
	return setrlimit(RLIMIT_RTTIME, &runaway) == -1 ? -errno : 0;
}

void
realtime_init(struct realtime *out)
{
	struct rlimit files;

	/* Each master needs a connection, so raise the usual limit of 1024 descriptors. */
	if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
		files.rlim_cur = files.rlim_max;
		(void)setrlimit(RLIMIT_NOFILE, &files);
	}
	out->memory = lock_memory();
	out->schedule = schedule();
}

int
realtime_start(pthread_t *thread, void *(*work)(void *), void *arg)
{
	int policy = realtime_policy();
	struct sched_param p = { 0 };
	pthread_attr_t attr;
	sigset_t all, before;
	int rc = pthread_attr_init(&attr);

	if (rc != 0)
		return rc;
	/* If this fails, the thread gets the default stack size. */
	(void)pthread_attr_setstacksize(&attr, REALTIME_STACK);
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	rc = pthread_create(thread, &attr, work, arg);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	pthread_attr_destroy(&attr);
	/*
	 * Set the scheduling policy on the running thread. Setting it through thread attributes
	 * would need system calls that sandbox.c forbids.
	 */
	if (rc == 0 && (policy == SCHED_FIFO || policy == SCHED_RR) &&
	    syscall(SYS_sched_getparam, getpid(), &p) == 0)
		(void)pthread_setschedparam(*thread, policy, &p);
	return rc;
}

void
realtime_child(void)
{
	const struct sched_param none = { 0 };

	(void)pthread_setschedparam(pthread_self(), SCHED_OTHER, &none);
}

void
realtime_turn(svip_ms now)
{
	static svip_ms looked;
	static long slept;
	struct rusage use;

	if (now - looked < REALTIME_LOOK_MS)
		return;
	looked = now;
	(void)getrusage(RUSAGE_THREAD, &use);
	if (use.ru_nvcsw == slept)
		(void)poll(NULL, 0, 1);
	slept = use.ru_nvcsw;
}
