/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * A thread that checks, from another CPU, whether the event loop wakes up on time. It changes
 * nothing but the CPU affinity of the loop's thread and of itself.
 */
#include "cpu_watchdog.h"

#include <poll.h>
#include <sched.h>
#include <stdatomic.h>
#include <unistd.h>

#include "clock.h"
#include "realtime.h"

enum {
	/*
	 * The event loop is moved to another CPU if it wakes up more than this late. A shorter
	 * delay is normal on a busy host.
	 */
	LATE_MS = 10,
	AWAKE_MS = 50, /* interval of checks while the loop is awake */
};

static struct {
	pid_t loop; /* the id of the event loop's thread */
	_Atomic svip_ms due;
	atomic_int cpu; /* the CPU on which the loop went to sleep */
	atomic_int taken;
} e = { .due = SVIP_NEVER };

/*
 * Sets *all to the thread's CPUs, and *others to those except `cpu`. Returns false if none is left.
 */
static bool
all_but(pid_t thread, int cpu, cpu_set_t *all, cpu_set_t *others)
{
	if (cpu < 0 || cpu >= CPU_SETSIZE || sched_getaffinity(thread, sizeof(*all), all) == -1)
		return false;
	*others = *all;
	CPU_CLR(cpu, others);
	return CPU_COUNT(others) > 0;
}

static void *
watch(void *arg)
{
	int away_from = -1;

	for (;;) {
		int cpu = atomic_load(&e.cpu);
		svip_ms due = atomic_load(&e.due), left = AWAKE_MS;
		cpu_set_t all, others;

		if (cpu != away_from && all_but(e.loop, cpu, &all, &others)) {
			(void)sched_setaffinity(0, sizeof(others), &others);
			away_from = cpu;
		}
		if (due != SVIP_NEVER)
			left = due + LATE_MS - clock_ms();
		if (left <= 0) {
			/*
			 * Force the loop's thread onto another CPU by removing its current one from
			 * its affinity mask. Then restore the mask.
			 */
			if (all_but(e.loop, cpu, &all, &others) &&
			    sched_setaffinity(e.loop, sizeof(others), &others) == 0) {
				(void)sched_setaffinity(e.loop, sizeof(all), &all);
				atomic_fetch_add(&e.taken, 1);
			}
			left = AWAKE_MS;
		}
		(void)poll(NULL, 0, (int)(left < 1000 ? left : 1000));
	}
	return NULL;
}

void
cpu_watchdog_start(void)
{
	pthread_t thread;

	e.loop = getpid();
	atomic_store(&e.cpu, sched_getcpu());
	if (realtime_start(&thread, watch, NULL) == 0)
		pthread_detach(thread);
}

void
cpu_watchdog_sleeping(svip_ms due)
{
	atomic_store(&e.cpu, sched_getcpu());
	atomic_store(&e.due, due);
}

int
cpu_watchdog_awake(void)
{
	atomic_store(&e.due, SVIP_NEVER);
	return atomic_load(&e.taken) > 0 ? atomic_exchange(&e.taken, 0) : 0;
}
