/* SPDX-License-Identifier: BSD-2-Clause */
/* Facts that the diagnoses and the status derive from a snapshot. Must call no diagnosis. */
#include "report.h"

bool
report_held_by_consent(const struct report *r, int instance)
{
	const struct instance *in = &r->core->inst[instance];
	int holder = core_holder(r->core, instance, r->now);
	struct master_view named;

	if (holder == -1 || holder == r->core->conf.self)
		return in->reason == WHY_CONSENT;
	named = report_master(r, instance);
	return in->peer[holder].want_keep && in->peer[holder].want_id != 0 &&
	       named.up < core_majority(r->core);
}

bool
report_name_unusable(const struct report *r, int instance)
{
	const struct slot_names *names = &r->slot[instance].names;

	return names->fault != NAME_FINE && names->fault != NAME_OTHER_REDIS &&
	       r->now < names->fault_until;
}
