/* SPDX-License-Identifier: BSD-2-Clause */
/* The two ways out of a change that cannot finish (doc/SAFETY.md, "Changes"): to abandon it, and to
 * withdraw. */
#ifndef RECONFIG_CONFIG_CANCEL_H
#define RECONFIG_CONFIG_CANCEL_H

#include "node/context.h"

/* Stores the old configuration: as the active one, or as the one that this node withdraws from.
 * The core follows once that is on the disk. During a change, core_cancel() must have agreed,
 * unless this node has started withdrawn. */
void config_cancel_store(const struct context *, bool withdraw);

/*
 * Withdraws this node: it holds nothing until it has changed to the pending file. Does nothing
 * while the core or a peer running an older release prevents that.
 */
void config_cancel_withdraw(struct context *);

#endif
