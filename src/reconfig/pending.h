/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * A pushed or edited FILE is pending while its safety part is not the active one: Sentinels, nodes,
 * lease, fence, guard, clock drift, virtual addresses. All its other keys take effect at once.
 * Heartbeats tell which file is pending, and when all nodes have the same one, config_change.c
 * activates it. Until then, putting the old file back undoes it.
 */
#ifndef RECONFIG_PENDING_H
#define RECONFIG_PENDING_H

#include <svip/core.h>
#include <svip/settings.h>

/* `config apply` has distributed this file after `now`, so all nodes have agreed to it. */
static inline bool
pending_applied(const struct settings *file, const struct settings *now)
{
	return !file->edited && file->serial > now->serial;
}

/*
 * Takes FILE as read, and returns the settings to run with beside the safety part of `now`: FILE
 * itself, or a copy while FILE is pending (state.file). addresses: FILE's virtual addresses take
 * effect at once. NULL: out of memory, and the caller keeps `file`.
 */
struct settings *pending_split(struct settings *file, const struct settings *now, bool addresses);

/* Tells the peers which file is pending. blocked: this node cannot store its next step, so they
 * must not begin a change. */
void pending_advertise(bool blocked);

/* Whether the peer's FILE has this safety part, as far as its heartbeats tell. */
bool pending_peer_has(const struct peer *, const struct settings *);

/* The nodes, a bit each, that the pending file waits for: they are silent or have another one. */
uint32_t pending_missing(void);

/* For how long the pending file has been out of reach: since the first call after
 * pending_progress(). */
svip_ms pending_stuck_ms(void);
void pending_progress(void);

/* The nodes that an operator has declared absent, and that are silent. */
uint32_t pending_absent(void);

/* The nodes that `set` lists, by their index in the core. */
uint32_t pending_listed(const struct settings *set);

#endif
