/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Starts the control process's jobs that write to disk, on behalf of other nodes, operators and the
 * main process.
 */
#ifndef CONTROL_DISPATCH_H
#define CONTROL_DISPATCH_H

#include "process.h"
#include "wire/ctl_request.h"

/*
 * Maps the memory that all control processes share. Call it in the supervisor, before the first
 * control process is forked.
 */
void dispatch_share(const struct process_args *);

/*
 * Starts the peer channel, on which other nodes may use the CTL_NODES commands. Call it in each
 * control process, after the first ipc_client_report().
 */
void dispatch_init(struct ev_loop *, ctl_commands *);

/* Starts apply_catch_up() in a job if there is something to do. Call it twice a second. */
void dispatch_tick(void);

/*
 * Starts a job that writes the state file which the main process's notification asks for, and sends
 * the result on this socket.
 */
void dispatch_store(const struct ipc_notification *, int socket);

/* Answer svipctl: the first request starts the work, and those with `progress` poll it. */
char *dispatch_apply(const struct ctl_request *);
char *dispatch_rotate(const struct ctl_request *);

#endif
