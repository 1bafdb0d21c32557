/* SPDX-License-Identifier: BSD-2-Clause */
/* How far Sentinel is with a failover of an instance's master, whoever has started it. */
#ifndef CLUSTER_TRACKER_H
#define CLUSTER_TRACKER_H

#include "failover/handover.h"

struct progress {
	svip_ms elected; /* when a leader was elected; 0 if none was, or it has aborted */
	int leader;
	uint64_t epoch;  /* the master's epoch at that election */
	svip_ms tried;   /* time of the last +try-failover event */
	int trier;       /* the Sentinel that sent it */
	bool selects_me; /* that leader has chosen the local Redis */
	bool expedited;
};

/*
 * Returns how far a failover of the master at this epoch has got. Failovers pending on the
 * Sentinels in the bit set `hung` are ignored.
 */
enum handover_failover failover_progress(int instance, uint64_t epoch, uint32_t hung);
/* Returns true if some Sentinel is moving the master away from this node, or trying to. */
bool failover_progress_under_way(int instance);
bool failover_progress_elected(int instance);    /* a leader was elected recently */
bool failover_progress_selects_me(int instance); /* that leader chose the local Redis */

/* Notes a Sentinel's event. `me` is true if it names the local Redis as the new master. */
void failover_progress_news(int instance, int sentinel, enum sentinel_news, bool me);
void failover_progress_expedited(int instance, bool asking); /* expedite-failover is asking */

#endif
