/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Gives an event to the core and carries out what it decides. The order of things is here and
 * nowhere else: what the kernel must do comes first, then words to the peers, then questions to the
 * Sentinels, then logs and scripts.
 */
#ifndef NODE_EVENTS_H
#define NODE_EVENTS_H

#include <svip/core.h>

/* Begins to wake up in time for the core. 0 or -errno. */
int events_start(void);

/* What has happened, as the members of struct core_event: events_post(.kind = EV_TICK). While
 * decisions are being carried out it is queued. */
#define events_post(...) events_take(&(struct core_event){ __VA_ARGS__ })
void events_take(const struct core_event *);

/* An empty list, for the decisions of any call to the core but core_step(). Events wait until
 * events_carry_out() has carried them out. */
struct core_actions *events_list(void);
void events_carry_out(void);

/* all: sends all instances; else those that have news, if any, with what fits beside them. */
void events_send(bool all);

/* When the alarm is set for. */
svip_ms events_alarm(void);

#endif
