/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Starts the control process, replies to its requests and sends it notifications (ipc.h). The main
 * process goes on whether or not the control process is running.
 */
#ifndef RUNTIME_IPC_SERVER_H
#define RUNTIME_IPC_SERVER_H

#include "ipc/ipc.h"

/*
 * Starts the control process, which is then restarted with a back-off whenever it dies. Call it
 * before dropping privileges and creating the event loop. Returns false with the error in *why.
 */
bool ipc_server_start(struct settings *, const char **why);

/*
 * ipc_server_init() starts serving the control process from the event loop. `control` is the
 * control socket, which each new control process receives. carry_out() executes a request; the
 * texts of the request and the reply are in snapshot->text. came() is called whenever a control
 * process has started.
 */
typedef struct ipc_reply ipc_server_handler(const struct ipc_request *, struct snapshot *);
void ipc_server_init(int control, ipc_server_handler *carry_out, void (*came)(void));
void ipc_server_fini(void); /* waits until the control process has exited */

/*
 * Notifies the control process, at the end of this loop iteration, of a change that is not in the
 * history.
 */
void ipc_server_news(void);
void ipc_server_status(void);

/*
 * ipc_server_store() has the control process write a copy of `text` to a file, one at a time, and
 * never blocks. If it returns true, done() is called once later. The error EPIPE there means that
 * the control process exited, and the outcome is unknown.
 */
typedef void ipc_server_stored(const struct stored *);
bool ipc_server_store(enum store, const char *text, size_t len, ipc_server_stored *done);
/* The delay before a failed ipc_server_store() is tried again. */
enum { IPC_SERVER_AGAIN_MS = 1000 };
bool ipc_server_busy(void);
/* Returns true if the last ipc_server_store() failed with a disk error. */
bool ipc_server_cannot_store(void);

struct snapshot *ipc_server_snapshot(void);

#endif
