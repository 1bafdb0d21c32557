/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Tracks a Sentinel's cut-off time, called its date or d_i in src/core. Since that time it cannot
 * have confirmed any node but this one (PROOF.md, "The cut-off time").
 */
#ifndef CORE_EVIDENCE_H
#define CORE_EVIDENCE_H

#include <svip/core.h>

void evidence_init(struct evidence *);

/*
 * Updates evidence.named from a new view, even if the Sentinel has just started and so does not
 * count yet.
 */
void evidence_named(struct evidence *, const struct view *);

/*
 * Updates the cut-off time from a new view that counts. `listening` is when this node subscribed to
 * the Sentinel's events, or SVIP_NEVER.
 */
void evidence_view(struct evidence *, const struct view *, svip_ms listening);

/*
 * Discards the evidence that an event from the Sentinel invalidates. `me` is true if the event
 * reports this node's Redis as the new master. The caller rounds `now` up.
 */
void evidence_news(struct evidence *, enum sentinel_news, bool me, svip_ms now);

/*
 * Records that the PING sent at `asked` on the event connection was answered, so all earlier events
 * have been received. Returns true if that moves the cut-off time earlier.
 */
bool evidence_pong(struct evidence *, svip_ms asked);

/* Discards all evidence, because the Sentinel has restarted or lost its state. */
void evidence_forget(struct evidence *);

/* Discards the "down" evidence after a connection broke, because events may have been missed. */
void evidence_broken(struct evidence *);

#endif
