/* SPDX-License-Identifier: BSD-2-Clause */
/* track-script: the operator's check whether this host can serve clients. Never releases a VIP. */
#ifndef SVIPD_TRACK_H
#define SVIPD_TRACK_H

/* Why its track-script makes that node, which may be this one, ineligible; NULL: it does not. */
const char *track_failing(int instance, int node);

#endif
