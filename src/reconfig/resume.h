/* SPDX-License-Identifier: BSD-2-Clause */
/* Finds out at a start which configurations are active, and what an earlier process has left. */
#ifndef RECONFIG_RESUME_H
#define RECONFIG_RESUME_H

#include <svip/settings.h>

/* Comment lines at the top of FILE.before and FILE.next. */
#define RESUME_WITHDRAWN "# svipd: this node holds nothing until the change is over\n"
#define RESUME_HEARD "# svipd: the added node %s has been heard\n"

/* What the files beside FILE say at a start. */
struct resumed {
	struct settings *before; /* a change is under way from this one to state.next; else NULL */
	bool before_there;       /* FILE.before exists, perhaps as a leftover */
	bool withdrawn;          /* core_withdraw() */
	uint32_t heard;          /* added nodes that an earlier process has heard */
};

/* *set is FILE, and becomes the active settings: during a change, both configurations together.
 * False: *why says what is wrong. */
bool resume_files(struct settings **set, struct resumed *, const char **why);

/* Removes addresses that FILE no longer has, but FILE.old or FILE.inforce has: svipd ended before
 * it could load FILE, and has left them. */
void resume_sweep(void);

#endif
