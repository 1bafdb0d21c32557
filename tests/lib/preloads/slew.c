/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * LD_PRELOAD: CLOCK_MONOTONIC_RAW goes $SLEW times as quickly as the kernel's other clocks. A
 * process can't tell that from a host whose clocks a time service slews the other way.
 */
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static double rate;

__attribute__((constructor)) static void
start(void)
{
	const char *text = getenv("SLEW");

	rate = text != NULL ? atof(text) : 0;
	if (rate <= 0)
		abort();
}

int
clock_gettime(clockid_t id, struct timespec *ts)
{
	long rc = syscall(SYS_clock_gettime, id, ts);

	if (rc == 0 && id == CLOCK_MONOTONIC_RAW) {
		double s = ((double)ts->tv_sec + (double)ts->tv_nsec / 1e9) * rate;

		ts->tv_sec = (time_t)s;
		ts->tv_nsec = (long)((s - (double)ts->tv_sec) * 1e9);
	}
	return (int)rc;
}
