/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Passes an event to the core and carries out its decisions. This file alone sets their order:
 * first changes in the kernel, then heartbeats, then queries to the Sentinels, then logs and
 * scripts.
 */
#ifndef NODE_EVENTS_H
#define NODE_EVENTS_H

#include <svip/core.h>

/* Starts the timer for the core's deadlines. Returns 0 or -errno. */
int events_start(void);

/*
 * Posts an event, given as members of struct core_event: events_post(.kind = EV_TICK). It is queued
 * if decisions are being carried out.
 */
#define events_post(...) events_take(&(struct core_event){ __VA_ARGS__ })
void events_take(const struct core_event *);

/*
 * Returns an empty list for the actions of a core function other than core_step(). New events are
 * queued until the caller has called events_carry_out().
 */
struct core_actions *events_list(void);
void events_carry_out(void);

/* Returns the time for which the timer is set, or SVIP_NEVER. */
svip_ms events_alarm(void);

#endif
