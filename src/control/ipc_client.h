/* SPDX-License-Identifier: BSD-2-Clause */
/* How the office's processes ask the holder. Each call may wait some seconds for it. */
#ifndef CONTROL_IPC_CLIENT_H
#define CONTROL_IPC_CLIENT_H

#include "status_json.h"

/* At the start of each office. Returns the control socket, or -errno. */
int ipc_client_hello(struct snapshot *, int requests);

int ipc_client_line(void); /* descriptor of the socket to the holder */

/* Gives an order of ipc.h, with a text or NULL. The verdict isn't fine if the holder refuses, or
 * doesn't answer: only then *why is set, and good until the next refusal. why may be NULL. */
struct ipc_reply ipc_client_try(const struct ipc_request *, const char *text, const char **why);
/* Has the holder take FILE over. While another program changes interfaces the holder can't: then
 * this tries again, for some 2 s at most. */
bool ipc_client_reload(const char **why);

/* ---- what the office's main process sees ---- */

/* The holder's state as it is now; good until the next call. NULL: the holder doesn't answer. name:
 * only of this instance; NULL: all. */
const struct report *ipc_client_report(const char *name);

/* Renews the history, the self-test and the settings, but not all instances: news comes in crowds
 * just when the holder has most to do. */
void ipc_client_glance(void);

/* The settings in force at the last ipc_client_report(), in this process's own memory: so a job
 * keeps those that it was begun with. */
struct settings *ipc_client_settings(void);
/* The active settings. Sends a request to the main process only if they have changed. */
const struct settings *ipc_client_settings_current(void);
/* As ipc_client_settings(), but while a change is under way the settings that it leads to. */
const struct settings *ipc_client_next(void);

/* The copy itself, for what is in no report. It is as old as the last report. */
const struct snapshot *ipc_client_snapshot(void);

/* Has the main process send n tickle ACKs, at most TICKLE_BATCH. Not for jobs.
 * False: it does not answer. */
bool ipc_client_tickle(const struct tickle *, size_t n);

/* ---- what jobs need ---- */

/* What heartbeats say of a node at this moment; -1: all zero. This node counts as heard, and has a
 * new configuration's serial as soon as REQUEST_RELOAD was fine. */
struct snapshot_node ipc_client_node(int node);
/* Two configurations are in force: a change of Sentinels, nodes, lease or guards is under way. */
bool ipc_client_changes(void);

/* The keys that the holder uses at this moment, whichever process has changed them. */
struct set_keys ipc_client_keys_now(void);

/* ---- for HTTP, which must answer while the main process hangs ---- */

/* Is called every few milliseconds while this process waits for the main process. Of this module it
 * may use only the function below. */
void ipc_client_meanwhile(void (*)(void));

/* ipc_client_report(NULL), but NULL rather than a long wait. Only with metrics-listen. */
const struct report *ipc_client_report_soon(void);

#endif
