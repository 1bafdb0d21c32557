/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Starts the control process, replies to its requests and sends it notifications (ipc.h). The main
 * process goes on whether it is there or not.
 */
#ifndef NODE_IPC_SERVER_H
#define NODE_IPC_SERVER_H

#include "ipc/ipc.h"

/* Starts the control process, before privileges are dropped and before there is an event loop.
 * False: *why says what is wrong. It is restarted whenever it dies, with a back-off. */
bool ipc_server_start(struct settings *, const char **why);

/* Serves the control process from the loop. control: the control socket, which each new control
 * process gets. carry_out(): carries out a request; its text, and the reply's, are in
 * snapshot->text. came(): a control process has begun, and people are answered. */
typedef struct ipc_reply ipc_server_handler(const struct ipc_request *, struct snapshot *);
void ipc_server_init(int control, ipc_server_handler *carry_out, void (*came)(void));
void ipc_server_fini(void); /* returns when it has ended */

/* something has happened that isn't in the history; told at the end of the turn */
void ipc_server_news(void);
void ipc_server_status(void);

/* Stores a text, which is copied; one at a time. True: done is called later, once; with EPIPE when
 * the control process has ended, and nobody knows how far it got. Never blocks. */
typedef void ipc_server_stored(const struct stored *);
bool ipc_server_store(enum store, const char *text, ipc_server_stored *done);
enum { IPC_SERVER_AGAIN_MS = 1000 }; /* after an error: the disk may have room by then */
bool ipc_server_busy(void);
bool ipc_server_cannot_store(void); /* the disk has refused the last text */

struct snapshot *ipc_server_snapshot(void);

#endif
