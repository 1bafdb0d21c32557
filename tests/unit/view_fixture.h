/* SPDX-License-Identifier: BSD-2-Clause */
/* The view of a core's first instance, for tests that fill in the Sentinels' reports by hand. */
#ifndef VIEW_FIXTURE_H
#define VIEW_FIXTURE_H

#include "cluster/master_view.h"

/* The result is valid until the next call. */
static inline struct master_view *
view_of(const struct core *core, const struct sentinel_ping *pings, svip_ms at)
{
	static struct settings no_nodes;
	static struct master_view view;

	view = master_view_read(core, &no_nodes, 0, &(struct slot_names){ 0 }, pings, at);
	return &view;
}

#endif
