/* SPDX-License-Identifier: BSD-2-Clause */
/* Starts the parts of the main process in order, and stops them in reverse. */
#ifndef SVIPD_DAEMON_H
#define SVIPD_DAEMON_H

#include <svip/settings.h>

/*
 * Opens everything that needs root, drops privileges, and opens the rest. Takes ownership of the
 * settings. Returns false and sets *why on failure; no address has been acquired then.
 */
bool daemon_init(struct settings *, const char **why);

/*
 * Keeps or removes the addresses that the previous svipd process has left in the kernel, and starts
 * the heartbeats.
 */
void daemon_start(void);

/*
 * Releases everything, notifies the peers and the scripts, and then ends the loop. With hand_over
 * and `handover-on-stop`, it first hands the masters over; a second call cuts that short.
 */
void daemon_stop(const char *cause, bool hand_over);

/* Ends the loop and leaves everything in the kernel as it is, for a successor that starts at once.
 * Without a successor the addresses go when their leases end. */
void daemon_leave(void);

void daemon_fini(void);

#endif
