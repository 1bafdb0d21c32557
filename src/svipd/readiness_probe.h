/* SPDX-License-Identifier: BSD-2-Clause */
/* Measures an instance's readiness. Changes nothing, and never blocks. */
#ifndef SVIPD_READINESS_PROBE_H
#define SVIPD_READINESS_PROBE_H

#include "failover/readiness.h"
#include "ipc/tally.h"

/* Sends the queries that are due and judges the answers so far; the caller polls. restart: discard
 * earlier measurements. A probe that nobody polls ends by itself. */
void readiness_probe_poll(int instance, bool restart, struct readiness *);

/* ---- the periodic check: one round of queries, for one instance at a time ---- */

/* What the master reported at the previous check. */
struct readiness_previous {
	bool valid, config_denied;
	char id[REPLICATION_ID_MAX];
	uint64_t offset, refused[REFUSALS];
};

bool readiness_probe_start(int instance, const struct tally *, const struct readiness_previous *);
/* NULL: answers are still missing; call again. Otherwise updates *previous; the facts are valid
 * until the next call of any function here. */
struct readiness_facts *readiness_probe_collect(
    int instance, const struct tally *, struct readiness_previous *);
void readiness_probe_stop(void);

#endif
