/* SPDX-License-Identifier: BSD-2-Clause */
/* What the control process does for other nodes, for operators who change something, and for the
 * main process: jobs that write to the disk. */
#ifndef CONTROL_DISPATCH_H
#define CONTROL_DISPATCH_H

#include "process.h"
#include "wire/ctl_request.h"

/* In the supervisor, before the first control process: maps what all processes share. */
void dispatch_share(const struct process_args *);

/* In each control process, after the first ipc_client_report(). Other nodes may ask the commands of
 * CTL_NODES. */
void dispatch_init(struct ev_loop *, ctl_commands *);

/* Twice a second: begins apply_catch_up() when there is something to do. */
void dispatch_tick(void);

/* Stores what the main process's notification says, and answers it on this socket. */
void dispatch_store(const struct ipc_notification *, int socket);

/* svipctl's answers: the first request begins the work, those with `progress` ask how far it is. */
char *dispatch_apply(const struct ctl_request *);
char *dispatch_rotate(const struct ctl_request *);

#endif
