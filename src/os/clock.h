/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The program's only clock: CLOCK_MONOTONIC_RAW plus the time spent suspended. It is never stepped
 * or slewed.
 *
 * The kernel's other clocks can be slewed by up to a tenth (kernel/time/ntp.c: 10 % by ADJ_TICK,
 * and 0.05 % each by ADJ_FREQUENCY and adjtime()). Jiffies follow them, and so do nftables
 * timeouts, address lifetimes and timers. Durations to or from the kernel are converted here.
 */
#ifndef OS_CLOCK_H
#define OS_CLOCK_H

#include <svip/types.h>
#include <time.h>

struct ev_loop;
struct ev_timer;

svip_ms clock_ms(void);       /* milliseconds, rounded down */
uint64_t clock_us(void);      /* microseconds, rounded down */
uint64_t clock_work_us(void); /* processor time used by this process; costs a system call */

/*
 * Returns 0.89 of a duration. A kernel timeout of that length ends within the original duration,
 * even at the kernel's slowest rate of 0.899. The result is also the least that a duration measured
 * by the kernel has lasted on this clock, because its fastest rate is 1.101.
 */
svip_ms clock_kernel_span(svip_ms);

/* Returns the longest that a duration measured by the kernel can last on this clock. */
svip_ms clock_kernel_most(svip_ms);

/*
 * Converts a future time of clock_ms() to CLOCK_BOOTTIME, in ms. The result may be early but is
 * never late, however CLOCK_BOOTTIME is slewed until then.
 */
svip_ms clock_boottime(svip_ms);

/*
 * Returns CLOCK_REALTIME minus CLOCK_BOOTTIME, in ms. Both are slewed alike, so the result changes
 * only when the clock is stepped.
 */
int64_t clock_offset_ms(void);

/* Returns the time of day in microseconds since 1970, for display. */
int64_t clock_wall_us(void);

/* Computes the CLOCK_MONOTONIC time this many ms from now, for timed waits between threads. */
void clock_after(svip_ms, struct timespec *);

/* Sets the timer to go off once, so many milliseconds from now; below 0: as soon as it can. */
void clock_alarm(struct ev_loop *, struct ev_timer *, svip_ms);
/* Like clock_alarm(), but leaves a running timer alone. */
void clock_alarm_unless_set(struct ev_loop *, struct ev_timer *, svip_ms);

/*
 * clock_tell() is clock_us() with the clocks passed in as read(). *suspended keeps the time spent
 * suspended, and must start as CLOCK_NEVER_READ.
 */
#define CLOCK_NEVER_READ (INT64_MIN / 2)
int64_t clock_tell(int64_t (*read)(clockid_t), int64_t *suspended);

#endif
