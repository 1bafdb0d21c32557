/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Moves the event loop to another CPU if the kernel does not let it run on its current one. A
 * kernel without preemption may work for another program for seconds, for example on a firewall
 * ruleset with 300,000 networks. Even real-time threads on that CPU wait meanwhile, and the kernel
 * does not migrate a lone one.
 */
#ifndef OS_CPU_WATCHDOG_H
#define OS_CPU_WATCHDOG_H

#include <svip/types.h>

/* Starts a thread that watches the calling one. Without that thread, or with one processor only,
 * the loop is never moved. */
void cpu_watchdog_start(void);

/* Reports that the loop is about to sleep, and must be awake by `due`. */
void cpu_watchdog_sleeping(svip_ms due);
/* Reports that the loop is awake. Returns how often it was moved since the last call. */
int cpu_watchdog_awake(void);

#endif
