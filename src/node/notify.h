/* SPDX-License-Identifier: BSD-2-Clause */
/* Tells people and scripts what has happened: log, history, notify scripts, service manager.
 * Decides nothing. */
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

/* What a script is told about an instance. To be used at once: its texts are text_of()'s. */
struct script_news notify_news(
    const struct slot *, const char *word, const char *state, const char *reason, uint64_t epoch);

/* A step on the way from one state to another, for the history. who: the Sentinel, or NULL. */
void notify_step(int instance, enum history_step, const struct svip_host *who);

/* Some node has requested an automatic failover: history, log and the `notify` script. */
void notify_auto_failover(int instance, const struct trigger_request *);

/* The move at this epoch has lost writes, or may have: the `notify` script. */
void notify_loss(int instance, uint64_t epoch, const struct loss *);

/* Under observe: whether what another program does with the addresses is still what svipd would
 * do. */
void notify_compare(int instance);

#endif
