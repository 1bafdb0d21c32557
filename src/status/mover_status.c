/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Reads the nodes' reports about their movers, the programs that make the network deliver a VIP to
 * a host. Must not use a report that may be outdated.
 */
#include "mover_status.h"

/*
 * A peer's report is ignored after this time. It is long, because one heartbeat carries the reports
 * of only some instances.
 */
enum { STALE_MS = 120000 };

struct mover_report
mover_status_of(
    const struct core *core, const struct mover_status *s, int instance, int node, svip_ms now)
{
	if (node == core->conf.self)
		return (struct mover_report){ .state = (uint8_t)s->own.state,
			.away = mover_away(&s->own),
			.epoch = s->own.holding ? (uint16_t)core->inst[instance].hold_epoch : 0,
			.request = s->request,
			.answered = s->own.answered };
	if (now - s->peer[node].at > STALE_MS || core_peer_state(core, node, now) != PEER_ALIVE)
		return (struct mover_report){ .state = MOVER_OFF };
	return s->peer[node].report;
}

bool
mover_status_away(const struct core *core, const struct mover_status *s, int instance, svip_ms now)
{
	int holder = core_holder(core, instance, now);

	return holder != -1 && mover_status_of(core, s, instance, holder, now).away;
}
