/* SPDX-License-Identifier: BSD-2-Clause */
/* The verdict of a track-script, with its hysteresis. Plain data. */
#ifndef STATUS_TRACK_STATUS_H
#define STATUS_TRACK_STATUS_H

#include <svip/types.h>

enum track_verdict {
	TRACK_OFF,
	/* The script has not passed yet, and has not failed often enough to count as failing. */
	TRACK_CHECKING,
	TRACK_OK,
	TRACK_FAILING,
};

struct track_status {
	enum track_verdict verdict;
	/* When the verdict last changed. */
	svip_ms since;
	/* The script's last run succeeded. */
	bool passed;
	int streak; /* runs in a row that contradict the verdict */
};

/*
 * Counts a run. It takes `fall` failures in a row to fail, and then `rise` passes to be ok again.
 * Returns true if the verdict has changed.
 */
bool track_status_count(struct track_status *, bool passed, int fall, int rise, svip_ms now);

const char *track_status_word(enum track_verdict);

#endif
