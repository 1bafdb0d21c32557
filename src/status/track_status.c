/* SPDX-License-Identifier: BSD-2-Clause */
/* Turns the results of a track-script into its verdict. Must not do I/O. */
#include "track_status.h"

bool
track_status_count(struct track_status *t, bool passed, int fall, int rise, svip_ms now)
{
	enum track_verdict result = passed ? TRACK_OK : TRACK_FAILING;
	int needed = !passed ? fall : t->verdict == TRACK_FAILING ? rise : 1;

	t->passed = passed;
	t->streak = result == t->verdict ? 0 : t->streak + 1;
	if (t->streak < needed)
		return false;
	*t = (struct track_status){ .verdict = result, .since = now, .passed = passed };
	return true;
}

const char *
track_status_word(enum track_verdict verdict)
{
	static const char *const words[] = { "off", "checking", "ok", "failing" };

	return words[verdict];
}
