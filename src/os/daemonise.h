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
 * Forks twice, and returns 0 in the daemon, or -errno. The original process does not return: it
 * exits 0 when the daemon calls daemonise_ready(). Otherwise it prints the message of
 * daemonise_failed() to stderr and exits 1.
 */
int daemonise_fork(void);

/*
 * Reports readiness: detaches from the terminal, and lets the original process exit. Does nothing
 * if svipd runs in the foreground (-n).
 */
void daemonise_ready(void);

/*
 * Tells the process that waits in daemonise_fork(), if there is one, why the daemon cannot start.
 * The caller should then exit.
 */
void daemonise_failed(const char *why);

/*
 * Locks (flock) and writes the pid file, replacing a stale one. The lock lasts as long as the
 * process. Returns 0 or -errno. -EEXIST means that another daemon has it, and *why names its pid.
 */
int daemonise_pidfile(const char *path, const char **why);

/*
 * Returns an id that is unique to this pid file on this host. A restarted svipd uses it to
 * recognise what the previous process left in the kernel. Call it after daemonise_pidfile().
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
