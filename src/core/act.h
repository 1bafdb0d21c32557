/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Builds the ordered list of actions that the core returns.
 */
#ifndef CORE_ACT_H
#define CORE_ACT_H

#include <svip/core.h>

#include <assert.h>

/*
 * Appends an action and returns it, so that the caller can fill in more fields. CORE_ACTIONS_MAX is
 * enough for any one step.
 */
static inline struct core_action *
act(struct core_actions *out, enum core_action_kind kind, int instance)
{
	struct core_action *a = &out->a[out->n++];

	assert(out->n <= CORE_ACTIONS_MAX);
	*a = (struct core_action){ .kind = (uint8_t)kind, .instance = (int16_t)instance };
	return a;
}

#endif
