/* SPDX-License-Identifier: BSD-2-Clause */
/* Determines at startup which configurations are active, and cleans up after an earlier process. */
#ifndef RECONFIG_RESUME_H
#define RECONFIG_RESUME_H

#include <svip/settings.h>

/* Comment lines at the top of FILE.before and FILE.next. */
#define RESUME_WITHDRAWN "# svipd: this node holds nothing until the change is over\n"
#define RESUME_HEARD "# svipd: the added node %s has been heard\n"

/* What the state files (FILE.before, FILE.next, FILE.inforce) show at startup. */
struct resumed {
	struct settings *before; /* the old configuration if a change is under way; else NULL */
	bool before_there;       /* FILE.before exists, perhaps as a leftover */
	bool withdrawn;          /* this node holds no VIP for now; see core_withdraw() */
	uint32_t heard;          /* added nodes from which an earlier process received heartbeats */
};

/*
 * Replaces *set, which is FILE's settings, with the active settings. During a change these combine
 * both configurations. Returns false and sets *why on failure.
 */
bool resume_files(struct settings **set, struct resumed *, const char **why);

/*
 * Removes addresses that are in FILE.old or FILE.inforce but no longer in FILE. They are left over
 * if svipd exited before it could load FILE.
 */
void resume_sweep(void);

#endif
