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
 * Returns 0.89 of a duration, because the kernel's clocks run at 0.899 to 1.101 times the rate of
 * clock_ms(). A kernel timeout of the returned length therefore ends within the original duration.
 * Likewise, a duration that the kernel has measured has lasted at least the returned length on
 * clock_ms().
 */
svip_ms clock_kernel_span(svip_ms);

/*
 * Returns the longest time on clock_ms() that a duration measured by the kernel's slewed clocks can
 * take.
 */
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

/*
 * Sets the timer to fire once, this many milliseconds from now. A negative time fires it as soon as
 * possible.
 */
void clock_alarm(struct ev_loop *, struct ev_timer *, svip_ms);
/* Like clock_alarm(), but leaves a running timer alone. */
void clock_alarm_unless_set(struct ev_loop *, struct ev_timer *, svip_ms);

/*
 * clock_tell() implements clock_us(), and reads the kernel's clocks through read(). *suspended
 * keeps the time spent suspended, and must start as CLOCK_NEVER_READ.
 */
#define CLOCK_NEVER_READ (INT64_MIN / 2)
int64_t clock_tell(int64_t (*read)(clockid_t), int64_t *suspended);

#endif
