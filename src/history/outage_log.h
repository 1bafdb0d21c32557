/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Logs when the clients of a master are no longer served, and how long that has lasted. It runs in
 * the main process, because the control process diagnoses too rarely to see a short outage.
 */
#ifndef HISTORY_OUTAGE_LOG_H
#define HISTORY_OUTAGE_LOG_H

#include <svip/types.h>

/* Two faults with less service between them are one outage. */
enum { OUTAGE_SERVED_MS = 1000 };

struct outage_start {
	svip_ms at; /* 0 if there is no outage */
	bool
	    may_be_earlier; /* the outage was only noticed then, so its duration is a lower bound */
};

struct outage_log {
	bool was_held;       /* this process has seen a holder */
	svip_ms last_end;    /* of the previous outage; before the first, when watching began */
	svip_ms short_began; /* when that outage began, if it was too short to be logged; or 0 */

	/* Evidence that dates an outage, but does not prove one. */
	struct outage_start
	    stopped;          /* since when the master, which has exited, has served nobody */
	svip_ms probe_failed; /* when the first client probe failed; 0 if none fails */

	struct outage_span {
		struct outage_start start;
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

/*
 * Notes the state of Redis at `holder`, which has just lost the VIP, and returns since when clients
 * have not been served there. The history counts from then, so that it agrees with the log.
 */
struct outage_start outage_log_note_release(int instance, int holder, svip_ms now);

#endif
