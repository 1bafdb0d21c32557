/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Logs when the clients of a master are no longer served, and how long that has lasted. It runs in
 * the main process, because the control process diagnoses too rarely to see a short outage.
 */
#ifndef HISTORY_OUTAGE_LOG_H
#define HISTORY_OUTAGE_LOG_H

#include <svip/types.h>

struct outage_log {
	bool was_held;    /* this process has seen a holder */
	svip_ms last_end; /* of the previous outage; before the first, when watching began */

	struct outage_span {
		svip_ms began;  /* 0 if there is no outage */
		svip_ms seen;   /* the last time at which there was evidence of it */
		svip_ms served; /* since when clients are served again; 0 if they are not */
		bool logged;
	} current;

	/* The rate limit. */
	svip_ms period_end;
	int allowed;        /* how many more short outages may be logged in this period */
	int skipped;        /* how many were not */
	svip_ms skipped_ms; /* their total duration */
};

/* Checks all instances. Call it with every heartbeat. */
void outage_log_tick(void);

#endif
