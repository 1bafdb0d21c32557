/* SPDX-License-Identifier: BSD-2-Clause */
/* Reads clocks. Nothing else in the program may. */
#include "clock.h"

#include <ev.h>
#include <stdlib.h>

enum {
	/* The clocks are read again if the time spent suspended has grown by more than this. */
	AGAIN_US = 1000,
	/* The slowest rate of the kernel's slewed clocks, in percent of CLOCK_MONOTONIC_RAW's. */
	SLOWEST = 89,
};

static int64_t
read_us(clockid_t id)
{
	struct timespec ts;

	/*
	 * Abort, because no lease can be timed without a clock. The kernel removes the addresses
	 * when their lifetimes expire.
	 */
	if (clock_gettime(id, &ts) == -1)
		abort();
	return (int64_t)ts.tv_sec * 1000000 + ts.tv_nsec / 1000;
}

/*
 * Returns CLOCK_MONOTONIC_RAW plus the time spent suspended, in µs. That time is CLOCK_BOOTTIME
 * minus CLOCK_MONOTONIC. A delay between the two readings can only make the difference too small,
 * so the largest difference seen is kept. The first one after a suspend may be too small, so the
 * clocks are then read again.
 */
int64_t
clock_tell(int64_t (*read)(clockid_t), int64_t *suspended)
{
	int64_t more;

	do {
		more = read(CLOCK_BOOTTIME);
		more -= read(CLOCK_MONOTONIC) + *suspended;
		if (more > 0)
			*suspended += more;
	} while (more > AGAIN_US);
	return read(CLOCK_MONOTONIC_RAW) + *suspended;
}

uint64_t
clock_us(void)
{
	static _Thread_local int64_t suspended = CLOCK_NEVER_READ;

	return (uint64_t)clock_tell(read_us, &suspended);
}

svip_ms
clock_ms(void)
{
	return (svip_ms)(clock_us() / 1000);
}

svip_ms
clock_kernel_span(svip_ms span)
{
	return span / 100 * SLOWEST + span % 100 * SLOWEST / 100; /* split, to avoid overflow */
}

svip_ms
clock_kernel_most(svip_ms span)
{
	return span / SLOWEST * 100 + (span % SLOWEST * 100 + SLOWEST - 1) / SLOWEST;
}

svip_ms
clock_boottime(svip_ms when)
{
	/*
	 * Read CLOCK_BOOTTIME before clock_ms(). If the process is stalled in between, the result
	 * is then too early, never too late.
	 */
	svip_ms boottime = read_us(CLOCK_BOOTTIME) / 1000;

	return boottime + clock_kernel_span(when - clock_ms());
}

uint64_t
clock_work_us(void)
{
	return (uint64_t)read_us(CLOCK_PROCESS_CPUTIME_ID);
}

int64_t
clock_offset_ms(void)
{
	return (read_us(CLOCK_REALTIME) - read_us(CLOCK_BOOTTIME)) / 1000;
}

int64_t
clock_wall_us(void)
{
	return read_us(CLOCK_REALTIME);
}

void
clock_after(svip_ms ms, struct timespec *out)
{
	int64_t then = read_us(CLOCK_MONOTONIC) + ms * 1000;

	*out = (struct timespec){ .tv_sec = (time_t)(then / 1000000),
		.tv_nsec = (long)(then % 1000000 * 1000) };
}

void
clock_alarm(struct ev_loop *loop, struct ev_timer *w, svip_ms ms)
{
	ev_timer_stop(loop, w);
	ev_timer_set(w, ms > 0 ? (double)ms / 1000 : 0, 0);
	ev_timer_start(loop, w);
}

void
clock_alarm_unless_set(struct ev_loop *loop, struct ev_timer *w, svip_ms ms)
{
	if (!ev_is_active(w))
		clock_alarm(loop, w, ms);
}
