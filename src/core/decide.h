/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Decides for one instance, from the facts that core.c has recorded. Nothing else sets its state.
 */
#ifndef CORE_DECIDE_H
#define CORE_DECIDE_H

#include <svip/core.h>

/* Decide what to do now for one instance, or for all. The lease is checked first. */
void decide(struct core *, int instance, svip_ms now, struct core_actions *);
void decide_all(struct core *, svip_ms now, struct core_actions *);

/* Handle EV_HELD, EV_REFUSED, EV_CLEAR, EV_STUCK and EV_LOST, the reports from the kernel. */
void decide_held(struct core *, int instance, svip_ms now, struct core_actions *);
void decide_refused(struct core *, int instance, int error, svip_ms now, struct core_actions *);
void decide_clear(struct core *, int instance, svip_ms now, struct core_actions *);
void decide_stuck(struct core *, int instance, int error, svip_ms now, struct core_actions *);
void decide_lost(struct core *, int instance, svip_ms now, struct core_actions *);

/*
 * Continues, at startup, the hold of a dead svipd on this host for the rest of its lease. A newer
 * epoch ends it like any other hold. A hold by consent remains a hold by consent.
 */
void decide_inherit(struct core *, int instance, uint64_t epoch, svip_ms until, bool by_consent,
    svip_ms now, struct core_actions *);

/* Releases after a clock step, however long the lease seems to last. */
void decide_jump(struct core *, int instance, svip_ms now, struct core_actions *);

#endif
