/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sets up fencing with nftables, or logs the consequences if that fails. A failure must prevent the
 * start only with fence = "required".
 */
#include "fencing.h"

#include <assert.h>
#include <string.h>

#include "conf/conf.h"
#include "fence/fence.h"
#include "node/open_ports.h"
#include "os/log.h"
#include "runtime/context.h"
#include "util/text.h"
#include "vip/vip.h"

/*
 * Returns the configuration file as it was last loaded, even if it is not active yet. Its `fence`
 * changes only with a restart.
 */
static const struct settings *
file_of(const struct context *d)
{
	return d->file ?: d->set;
}

static bool
wants_filter(const struct settings *set)
{
	return set != NULL && set->fence != SET_FENCE_LIFETIME;
}

/* Returns true if this `fence` setting lets a node hold a VIP only with nftables. */
static bool
needs_filter(const struct settings *set)
{
	return wants_filter(set) && set->fence != SET_FENCE_AUTO;
}

bool
fencing_start(const struct settings *before, const char **why)
{
	const struct settings *set = context_get()->set, *file = file_of(context_get());
	bool must = needs_filter(before) || needs_filter(set) || needs_filter(file);
	int rc;

	if (set->observe || !(wants_filter(before) || wants_filter(set) || wants_filter(file)))
		return true;
	fence_lease(set->lease_ms);
	open_ports_follow();
	rc = vip_fence(set->cluster, must);
	if (rc == 0)
		fence_aside();
	else if (file->fence == SET_FENCE_REQUIRED)
		*why = text_of("nftables: %s; fence = \"required\" needs it", strerror(-rc));
	else if (must)
		log_error(
		    "nftables: %s; this node acquires no VIP without it (fence = \"nftables\")",
		    strerror(-rc));
	else
		log_warning(
		    "nftables: %s; fencing by address lifetime only, which is up to %d ms late; the other nodes wait that much longer",
		    strerror(-rc), (int)conf_guard_lifetime_ms(set));
	return rc == 0 || file->fence != SET_FENCE_REQUIRED;
}

void
fencing_follow(void)
{
	const struct settings *set = context_get()->set, *file = file_of(context_get());

	if (!needs_filter(set) && !needs_filter(file))
		vip_fence_relax(wants_filter(set) || wants_filter(file));
}

/*
 * The only place that computes the guard: the time that peers wait after this node's lease has
 * ended, until its addresses are surely gone. It depends on the fencing that is really in place.
 */
struct core_terms
fencing_terms(const struct settings *set)
{
	bool sure = needs_filter(set);
	bool exact = set->observe || vip_fenced() || (sure && vip_refuses());
	svip_ms late = conf_guard_lifetime_ms(set),
	        least = set->fence == SET_FENCE_LIFETIME ? late : set->guard_ms;

	/* If `fence` demands nftables, peers assume the short guard, so it must be true here. */
	assert(exact || !sure);
	return (struct core_terms){ .lease_ms = set->lease_ms,
		.guard = { .own_ms = exact ? least : late,
		    .least_ms = least,
		    .unheard_ms = sure ? least : late },
		.drift_ppm = set->drift_ppm };
}
