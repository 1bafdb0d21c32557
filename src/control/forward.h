/* SPDX-License-Identifier: BSD-2-Clause */
/* Forwards a handover to the node that runs the master, over the peer channel. That node checks and
 * carries out the request as if it had been typed there, and never forwards it again. */
#ifndef CONTROL_FORWARD_H
#define CONTROL_FORWARD_H

#include "status_json.h"
#include "wire/ctl_request.h"

/*
 * Returns the peer that should hand this instance over, or -1 if this node answers the request.
 * This node answers a forced handover itself if the master's host is down.
 */
int forward_target(const struct report *, const char *name, bool force);

/* Starts a job that sends the request to that node and polls its progress. Returns the first
 * answer, as report_text() does. */
char *forward_begin(const struct report *, const struct ctl_request *, int node);

/*
 * Returns the latest reply about this instance's last forwarded handover, or NULL if there is none.
 */
char *forward_progress(const char *name);

/* Forgets the instance's forwarded handover, because a local one has started. */
void forward_forget(const char *name);

#endif
