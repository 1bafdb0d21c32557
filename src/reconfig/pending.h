/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * A copied or edited FILE is pending while its safety part differs from the active one. The safety
 * part is Sentinels, nodes, lease, fence, guard, clock drift and virtual addresses; all other keys
 * take effect at once. Heartbeats advertise the pending file, and config_change.c activates it when
 * all nodes have the same one. Until then, restoring the old file undoes it.
 */
#ifndef RECONFIG_PENDING_H
#define RECONFIG_PENDING_H

#include <svip/core.h>
#include <svip/settings.h>

/*
 * Returns true if `config apply` distributed this file after the configuration `now`. All nodes
 * have then agreed to it.
 */
static inline bool
pending_applied(const struct settings *file, const struct settings *now)
{
	return !file->edited && file->serial > now->serial;
}

/*
 * Returns the settings to run with, given a newly read FILE and the active settings `now`. If their
 * safety parts agree, that is `file` itself. Otherwise `file` becomes pending (context.file), and
 * the result is a copy with the safety part of `now`. With `addresses`, FILE's virtual addresses
 * take effect at once. Returns NULL if out of memory; the caller then keeps `file`.
 */
struct settings *pending_split(struct settings *file, const struct settings *now, bool addresses);

/*
 * Tells the peers which configuration file is pending here. `blocked` means that this node cannot
 * write its state files, so the peers must not begin a change.
 */
void pending_advertise(bool blocked);

/*
 * Returns true if the peer's heartbeats show that its configuration file has the same safety
 * settings as `set`.
 */
bool pending_peer_has(const struct peer *, const struct settings *);

/*
 * Returns a bit mask of the nodes that the pending file waits for: those that are silent or have a
 * different file.
 */
uint32_t pending_missing(void);

/*
 * pending_stuck_ms() returns how long the pending file has been unable to take effect, counted from
 * its first call after pending_progress(). pending_progress() resets that time.
 */
svip_ms pending_stuck_ms(void);
void pending_progress(void);

/* Returns a bit mask of the nodes that an operator has declared absent and that are silent. */
uint32_t pending_absent(void);

/* Returns a bit mask, by index in the core, of the nodes that `set` lists. */
uint32_t pending_listed(const struct settings *set);

#endif
