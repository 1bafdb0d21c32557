/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * A clock that stands still until the test moves it. It replaces the C library's clock_gettime(),
 * so libev follows it too. Until fake_clock_start(), and after fake_clock_stop(), time is real.
 */
#ifndef SVIP_FAKE_CLOCK_H
#define SVIP_FAKE_CLOCK_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static struct {
	bool on;
	int64_t passed_us, cpu_us;
	struct timespec start[CLOCK_BOOTTIME + 1];
} fake_clock;

static inline int
real_clock_gettime(clockid_t id, struct timespec *ts)
{
#ifdef SYS_clock_gettime64
	if (sizeof(ts->tv_sec) == 8)
		return (int)syscall(SYS_clock_gettime64, id, ts);
#endif
	return (int)syscall(SYS_clock_gettime, id, ts);
}

int
clock_gettime(clockid_t id, struct timespec *ts)
{
	int64_t us = id == CLOCK_PROCESS_CPUTIME_ID ? fake_clock.cpu_us : fake_clock.passed_us;

	if (!fake_clock.on || id < 0 || id > CLOCK_BOOTTIME)
		return real_clock_gettime(id, ts);
	us += fake_clock.start[id].tv_nsec / 1000;
	ts->tv_sec = fake_clock.start[id].tv_sec + (time_t)(us / 1000000);
	ts->tv_nsec = (long)(us % 1000000 * 1000);
	return 0;
}

static inline void
fake_clock_start(void)
{
	/* CLOCK_BOOTTIME comes first, so that a delay here does not look like a suspension. */
	for (clockid_t id = CLOCK_BOOTTIME; id >= 0; id--)
		real_clock_gettime(id, &fake_clock.start[id]);
	fake_clock.passed_us = fake_clock.cpu_us = 0;
	fake_clock.on = true;
}

static inline void
fake_clock_stop(void)
{
	fake_clock.on = false;
}

static inline void
fake_clock_wait(int64_t ms)
{
	fake_clock.passed_us += ms * 1000;
}

/* Lets time pass as if this process had computed meanwhile. */
static inline void
fake_clock_work(int64_t ms)
{
	fake_clock.cpu_us += ms * 1000;
	fake_clock_wait(ms);
}

#endif
