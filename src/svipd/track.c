/* SPDX-License-Identifier: BSD-2-Clause */
/* Reports the verdict of each node's track-script. Must not post an event to the core. */
#include "track.h"

#include "steering_share.h"

const char *
track_failing(int s, int node)
{
	return steering_share_flags(s, node) & STEERING_TRACK_FAILS ? "its track-script fails"
	                                                            : NULL;
}
