/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The pause of a master's writes. Redis has one pause for all who ask, and CLIENT UNPAUSE ends it
 * for all. So only this module pauses and resumes writes. It keeps a set of reasons, and resumes
 * when none is left. A reason that is not renewed expires, as the pause does if svipd dies.
 */
#ifndef CLUSTER_PAUSE_H
#define CLUSTER_PAUSE_H

#include <svip/types.h>

struct redis_server;

enum pause_reason {
	PAUSE_SENTINEL, /* a Sentinel has announced a failover (core/writes.c) */
	PAUSE_HANDOVER, /* failover/handover.h */
	PAUSE_PROTECT,  /* protect/protect.h */
	PAUSE_REASONS   /* how many */
};

struct pause {
	svip_ms until[PAUSE_REASONS]; /* when each reason expires; 0 if it has been removed */
	svip_ms expires;              /* Redis keeps the latest end that it was given */
	svip_ms began;                /* when that pause began */
	svip_ms ended;                /* when the pause before that one has ended */
	bool resume;                  /* CLIENT UNPAUSE is to be sent when no reason is left */
};

/* Pauses the local Redis for `ms`, or renews that reason. Returns 0, -ENOTCONN or -ENOBUFS. */
int pause_for(int instance, enum pause_reason, svip_ms ms);
/* Removes the reason. Writes resume as soon as no other one is left. */
void pause_end(int instance, enum pause_reason);
/*
 * Removes the reason, but lets its pause expire, which spares a pause that an operator has begun.
 */
void pause_let_expire(int instance, enum pause_reason);
/*
 * Resumes writes if that is due. Call it a few times a second, and when the instance's state or
 * Redis's role may have changed.
 */
void pause_resume_if_due(int instance);
/* Returns since when svipd has kept the local Redis paused; 0 if it is not paused. */
svip_ms pause_since(int instance);
/* Returns when a pause of svipd's has last expired or been ended; 0 if none has. */
svip_ms pause_last_end(int instance);
/* Carries out the core's ACT_WRITES; 0 or less ends that pause. */
void pause_for_sentinel(int instance, svip_ms ms);

/*
 * Pause and resume a master on another host, for which a handover is the only reason. `left_behind`
 * means that it has been replaced, and cannot be demoted.
 */
void pause_remote(struct redis_server *, int instance, svip_ms ms);
void pause_remote_end(struct redis_server *, int instance, bool left_behind);

#endif
