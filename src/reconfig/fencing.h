/* SPDX-License-Identifier: BSD-2-Clause */
/* Whether nftables ends a lease on this node, and so how late a release may come. */
#ifndef RECONFIG_FENCING_H
#define RECONFIG_FENCING_H

#include <svip/core.h>
#include <svip/settings.h>

/* Sets up the packet filter for all instances, if `fence` asks for it in FILE or in an active
 * configuration. False: why says what is missing.
 * before: the old configuration during a change; else NULL. */
bool fencing_start(const struct settings *before, const char **why);

/* After a change: removes the packet filter if no configuration asks for it any more. */
void fencing_follow(void);

/* The terms of a lease with these settings, as this node is fenced now. */
struct core_terms fencing_terms(const struct settings *);

#endif
