/* SPDX-License-Identifier: BSD-2-Clause */
/* What diagnoses and status are built from: one snapshot of the main process, and the time. */
#ifndef DIAGNOSIS_REPORT_H
#define DIAGNOSIS_REPORT_H

#include "ipc/ipc.h"

struct channel_listen_counters;
struct json_t;

/* What answers are built from. */
struct report {
	const struct snapshot *snapshot; /* of the main process: all that isn't below */
	const struct core *core;
	const struct settings *set;
	const struct slot *slot; /* of the core's instance with the same number */
	const struct history *history;
	const struct sentinel_status *sentinel;     /* set->n_sentinels */
	const struct channel_listen_counters *door; /* the peers' channel: who asks here */
	svip_ms now;
	int64_t wall_ms;  /* the wall clock at now, since 1970 */
	const char *name; /* only this instance; NULL: all */
};

bool report_auto_failover_paused(const struct report *);

#endif
