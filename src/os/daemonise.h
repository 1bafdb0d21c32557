/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Daemonising, and the pid file that keeps a second daemon out. The command returns only when the
 * daemon is ready, so its exit status shows whether the start succeeded.
 */
#ifndef OS_DAEMONISE_H
#define OS_DAEMONISE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/*
 * Forks twice and returns in the daemon only: 0 or -errno. The calling process waits inside: it
 * exits 0 at daemonise_ready(), else with 1 after printing daemonise_failed()'s words to stderr.
 */
int daemonise_fork(void);

/*
 * Reports readiness: detaches from the terminal, and lets the waiting process exit. No-op with -n.
 */
void daemonise_ready(void);

/* Tells the waiting process, if there is one, why the daemon can't start. Exit soon. */
void daemonise_failed(const char *why);

/*
 * Locks (flock) and writes the pid file, replacing a stale one. The lock lasts as long as the
 * process. Returns 0 or -errno. -EEXIST means that another daemon has it, and *why names its pid.
 */
int daemonise_pidfile(const char *path, const char **why);

/*
 * Returns an id that is unique to this pid file on this host. A process recognises its
 * predecessor's leftovers by it. Call it after daemonise_pidfile().
 */
uint64_t daemonise_id(void);

/* Removes the pid file, if this process wrote it. */
void daemonise_fini(void);

/* Redirects stdin, stdout and stderr to /dev/null. Returns false on failure. */
bool daemonise_no_terminal(void);

/*
 * Closes all descriptors except these n and the standard three, so that a forked child keeps no
 * lock file or log open.
 */
void daemonise_close_but(const int *fd, int n);

/* Resets all signals to their default action, and unblocks them. */
void daemonise_signals(void);

#endif
