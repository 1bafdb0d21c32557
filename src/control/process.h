/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The control process, which answers svipctl, HTTP and other nodes from a snapshot of the main
 * process's state (ipc/ipc.h). It has no privileges and may block. If it dies, its parent starts a
 * new one.
 */
#ifndef CONTROL_PROCESS_H
#define CONTROL_PROCESS_H

#include <sys/types.h>

#include "ipc/ipc.h"

struct process_args {
	pid_t holder;
	struct snapshot *snapshot;
	int requests, notifications; /* sockets to the main process */
	const struct settings *set;  /* the active settings at startup */
	const char *socket;          /* path of the control socket */
	bool to_syslog;              /* else the log goes to stderr */
	/*
	 * The supervisor is forked from the running main process, and so inherits its user, system
	 * call filter and event loop.
	 */
	bool restarted;
};

/*
 * Runs the supervisor of the control process until the main process exits. Call it in a child of
 * the main process. Unless `restarted` is set, that child must be forked before privileges are
 * dropped and before there is an event loop.
 */
void process_run(const struct process_args *) __attribute__((noreturn));

/*
 * Returns the delay before a dead process is restarted, which doubles while processes are
 * short-lived. last_ms is the previous delay, or 0.
 */
svip_ms process_backoff(svip_ms last_ms, svip_ms lived_ms);

#endif
