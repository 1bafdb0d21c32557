/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Predicts the moment at which a request is followed by the shortest failover. Pure.
 *
 * Sentinel learns of a promotion only from an INFO. It sends one to each replica every 10 s, and
 * during a failover as soon as the last answer is a second old (sentinelSendPeriodicCommands()).
 * It needs three of its ticks, of 50 to 100 ms each, to promote a replica:
 *
 *   age of the last answer   0         0.72 s                          1 s          10 s
 *                            |----------|-----:-------:---------:-------|- - - - - - -|
 *                                    request  elected  chosen  promoted  INFO
 *
 * After a later request, the INFO may come just before the promotion, and the next one a second
 * later. Under load Sentinel chooses the replica that it asked last, so no answer may be too old.
 */
#ifndef FAILOVER_MOMENT_H
#define FAILOVER_MOMENT_H

#include <svip/types.h>

struct moment {
	svip_ms in_ms;   /* from now; SVIP_NEVER: there is no good moment */
	svip_ms loss_ms; /* how much longer the failover takes than it does at best */
};

/*
 * Returns the next good moment. For each of the n replicas that a Sentinel could choose, age[] has
 * the age of its last INFO.
 */
struct moment moment_find(const svip_ms *age, int n);

#endif
