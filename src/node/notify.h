/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Reports events to the log, the history, the notify scripts and systemd. Decides nothing.
 */
#ifndef NODE_NOTIFY_H
#define NODE_NOTIFY_H

#include <svip/core.h>

#include "failover/loss.h"
#include "ipc/history.h"
#include "ipc/slot.h"
#include "os/script.h"

void notify_state(const struct core_action *); /* ACT_STATE */
void notify_abandon(void); /* before a stop: warns of the VIPs that are still held */
void notify_stop(void);

/* Builds the data that a script gets about an instance. Use it at once: its texts are temporary. */
struct script_news notify_news(
    const struct slot *, const char *word, const char *state, const char *reason, uint64_t epoch);

/* Adds an intermediate step to the history. `who` is the Sentinel involved, or NULL. */
void notify_step(int instance, enum history_step, const struct svip_host *who);

/*
 * Reports some node's request for an automatic failover in the history and the log. On the
 * requesting node it also runs the `notify` script.
 */
void notify_auto_failover(int instance, const struct trigger_request *);

/* Tells the `notify` script that the move at this epoch has lost writes, or may have. */
void notify_loss(int instance, uint64_t epoch, const struct loss *);

/*
 * With observe: logs when the address's presence starts or stops differing from svipd's decision.
 */
void notify_compare(int instance);

#endif
