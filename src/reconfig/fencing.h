/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Decides whether this node fences with nftables, and computes the resulting guard: the time that
 * peers must wait after this node's lease has ended.
 */
#ifndef RECONFIG_FENCING_H
#define RECONFIG_FENCING_H

#include <svip/core.h>
#include <svip/settings.h>

/*
 * Sets up nftables for all instances, if `fence` asks for it in FILE or in an active configuration.
 * `before` is the old configuration during a change, or else NULL. Returns false and sets *why if
 * svipd must not start.
 */
bool fencing_start(const struct settings *before, const char **why);

/* Removes svipd's nftables rules after a change, if no configuration asks for them any more. */
void fencing_follow(void);

/* Returns the lease, guards and drift for these settings, given how this node is fenced now. */
struct core_terms fencing_terms(const struct settings *);

#endif
