/* SPDX-License-Identifier: BSD-2-Clause */
/* How far Sentinel is with a failover of an instance's master, whoever has started it. */
#ifndef MONITOR_FAILOVER_PROGRESS_H
#define MONITOR_FAILOVER_PROGRESS_H

#include "failover/handover.h"

/* Of the master at this epoch. hung: Sentinels (a bit each) whose failover does not count. */
enum handover_failover failover_progress(int instance, uint64_t epoch, uint32_t hung);
/* Some Sentinel is moving the master away from this node, or trying to. */
bool failover_progress_under_way(int instance);
bool failover_progress_elected(int instance);    /* a Sentinel has just been */
bool failover_progress_selects_me(int instance); /* and it has chosen the local Redis */

/* me: the event names the local Redis as the new master. */
void failover_progress_news(int instance, int sentinel, enum sentinel_news, bool me);
void failover_progress_expedited(int instance, bool asking); /* by expedite-failover */
void failover_progress_forget(int instance);

#endif
