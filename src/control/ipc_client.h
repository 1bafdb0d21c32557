/* SPDX-License-Identifier: BSD-2-Clause */
/* How the control process and its jobs ask the main process. Each call may wait some seconds for
 * it. */
#ifndef CONTROL_IPC_CLIENT_H
#define CONTROL_IPC_CLIENT_H

#include "status_json.h"

/* At the start of each control process. Returns the control socket, or -errno. */
int ipc_client_hello(struct snapshot *, int requests);

int ipc_client_line(void); /* descriptor of the socket to the main process */

/* Sends a request of ipc.h, with a text or NULL. The reply isn't ok if the main process refuses, or
 * doesn't answer: only then *why is set, and good until the next refusal. why may be NULL. */
struct ipc_reply ipc_client_try(const struct ipc_request *, const char *text, const char **why);
/* Has the main process load FILE. While another program changes interfaces it can't: then
 * this tries again, for some 2 s at most. */
bool ipc_client_reload(const char **why);

/* ---- for the control process itself ---- */

/* The main process's state as it is now; good until the next call. NULL: the main process doesn't
 * answer. name: only of this instance; NULL: all. */
const struct report *ipc_client_report(const char *name);

/* Renews the history, the self-test and the settings, but not all instances: news comes in crowds
 * just when the main process has most to do. */
void ipc_client_glance(void);

/* The settings in force at the last ipc_client_report(), in this process's own memory: so a job
 * keeps those that it was begun with. */
struct settings *ipc_client_settings(void);
/* The active settings. Sends a request to the main process only if they have changed. */
const struct settings *ipc_client_settings_current(void);
/* As ipc_client_settings(), but while a change is under way the settings that it leads to. */
const struct settings *ipc_client_next(void);

/* The snapshot itself, for what is in no report. It is as old as the last report. */
const struct snapshot *ipc_client_snapshot(void);

/* Has the main process send n tickle ACKs, at most TICKLE_BATCH. Not for jobs.
 * False: it does not answer. */
bool ipc_client_tickle(const struct tickle *, size_t n);

/* ---- what jobs need ---- */

/* What heartbeats say of a node at this moment; -1: all zero. This node counts as heard, and has a
 * new configuration's serial as soon as REQUEST_RELOAD was ok. */
struct snapshot_node ipc_client_node(int node);
/* Two configurations are in force: a change of Sentinels, nodes, lease or guards is under way. */
bool ipc_client_changes(void);

/* The keys that the main process uses at this moment, whichever process has changed them. */
struct set_keys ipc_client_keys_now(void);

/* ---- for HTTP, which must answer while the main process hangs ---- */

/* Is called every few milliseconds while this process waits for the main process. Of this module it
 * may use only the function below. */
void ipc_client_meanwhile(void (*)(void));

/* ipc_client_report(NULL), but NULL rather than a long wait. Only with metrics-listen. */
const struct report *ipc_client_report_soon(void);

#endif
