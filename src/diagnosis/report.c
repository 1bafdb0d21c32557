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

svip_ms
report_sentinel_idle_ms(const struct report *r, int instance, int sentinel)
{
	const struct instance *in = &r->core->inst[instance];

	if (!core_fresh(r->core, in, &in->view[sentinel], r->now))
		return 0;
	return r->slot[instance].ping[sentinel].clock_behind_ms;
}

int
report_sentinel_node(const struct report *r, int sentinel)
{
	struct svip_addr addr;

	if (!svip_host_addr(&r->set->sentinel[sentinel], &addr))
		addr = r->sentinel[sentinel].addr;
	if (addr.family == 0)
		return -1;
	return svip_addr_loopback(&addr) ? r->set->self
	                                 : svip_addr_find(&addr, r->set->node, r->set->n_nodes);
}

int
report_redis_node(const struct report *r, int instance, const struct svip_host *host)
{
	return master_view_redis_node(r->set, &r->slot[instance].names, host);
}
