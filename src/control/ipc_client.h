/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sends requests to the main process, for the control process and its jobs. Each call may block for
 * some seconds.
 */
#ifndef CONTROL_IPC_CLIENT_H
#define CONTROL_IPC_CLIENT_H

#include "status_json.h"

/* Connects a new control process to the main process. Returns the control socket, or -errno. */
int ipc_client_hello(struct snapshot *, int requests);

int ipc_client_line(void); /* descriptor of the socket to the main process */

/*
 * Sends a request (ipc.h), with a text or NULL, and returns the reply. If the main process refuses
 * or does not answer, the reply is not ok and *why is set, valid until the next failure. `why` may
 * be NULL.
 */
struct ipc_reply ipc_client_try(const struct ipc_request *, const char *text, const char **why);
/*
 * Has the main process load FILE. Retries for about 2 s while the kernel or the disk is busy.
 * Returns false and sets *why on failure.
 */
bool ipc_client_reload(const char **why);

/* ---- for the control process itself ---- */

/*
 * Fetches the main process's current state, valid until the next call. `name` limits the report to
 * one instance, or is NULL. Returns NULL if the main process does not answer.
 */
const struct report *ipc_client_report(const char *name);

/*
 * Refreshes the history, the self-test and the settings, but not all instances. That is cheaper for
 * the main process, which is busiest just when it has many events to report.
 */
void ipc_client_glance(void);

/*
 * Returns the active settings as of the last ipc_client_report(). They are a private copy, so a job
 * keeps those that it started with.
 */
struct settings *ipc_client_settings(void);
/* Returns the active settings. Sends a request to the main process only if they have changed. */
const struct settings *ipc_client_settings_current(void);
/* Like ipc_client_settings(), but returns the next settings during a change. */
const struct settings *ipc_client_next(void);

/* Returns the snapshot in shared memory, as the last ipc_client_report() has left it. */
const struct snapshot *ipc_client_snapshot(void);

/*
 * Has the main process send n tickle ACKs, at most TICKLE_BATCH. Not for jobs. Returns false on
 * failure.
 */
bool ipc_client_tickle(const struct tickle *, size_t n);

/* ---- what jobs need ---- */

/*
 * Returns a node's current status from heartbeats, or all zeros for -1. This node counts as heard,
 * and has a new configuration's serial as soon as REQUEST_RELOAD has succeeded.
 */
struct snapshot_node ipc_client_node(int node);
/* Returns true while an old and a new configuration are both active during a change. */
bool ipc_client_changes(void);

/* Returns the keys that the main process uses now, or none if it does not answer. */
struct set_keys ipc_client_keys_now(void);

/* ---- for HTTP, which must answer while the main process hangs ---- */

/*
 * Sets a function to call every few milliseconds while this process waits for the main process. The
 * only function of this module that it may call is ipc_client_report_soon().
 */
void ipc_client_meanwhile(void (*)(void));

/*
 * Like ipc_client_report(NULL), but returns NULL instead of waiting long. It works only if
 * metrics-listen is set.
 */
const struct report *ipc_client_report_soon(void);

/* Sets the function by which reports consult the history of moves. */
void ipc_client_set_past(struct report_past (*)(const char *name));

#endif
