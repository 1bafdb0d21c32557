/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Reports events to the log, the history, the notify scripts and systemd. Decides nothing.
 */
#ifndef NODE_NOTIFY_H
#define NODE_NOTIFY_H

#include <svip/core.h>

#include "history/loss.h"
#include "ipc/history.h"
#include "os/script.h"
#include "status/slot.h"

/* Reports a change of an instance's state (ACT_STATE). */
void notify_state(const struct core_action *);
/* Warns of the VIPs that this node still holds. Call it before svipd stops. */
void notify_abandon(void);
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

/* Tells the `notify` script that the failover at this epoch has lost writes, or may have. */
void notify_loss(int instance, uint64_t epoch, const struct loss *);

/*
 * With `observe`, where another program manages the VIP: logs when the address's presence on this
 * host starts or stops differing from what svipd would do.
 */
void notify_compare(int instance);

#endif
