/* SPDX-License-Identifier: BSD-2-Clause */
/* Starts the parts of the main process in order, and stops them in reverse. */
#ifndef SVIPD_DAEMON_H
#define SVIPD_DAEMON_H

#include <svip/settings.h>

/* Opens everything that needs root, drops privileges, opens the rest. Owns the settings from now
 * on. False: *why says what is missing; no address has been taken. */
bool daemon_init(struct settings *, const char **why);

/* Takes over or removes what a predecessor has left in the kernel, and starts the heartbeats. */
void daemon_start(void);

/* Lets everything go, tells the peers and the scripts, and ends the loop when that is done.
 * hand_over: hands masters over first, if `handover-on-stop` is set; a second call doesn't wait for
 * that. */
void daemon_stop(const char *cause, bool hand_over);

/* Ends the loop and leaves everything in the kernel as it is, for a successor that starts at once.
 * Without a successor the addresses go when their leases end. */
void daemon_leave(void);

void daemon_fini(void);

#endif
