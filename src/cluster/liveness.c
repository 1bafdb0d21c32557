/* SPDX-License-Identifier: BSD-2-Clause */
/* Tells the features whether a peer's svipd is there. Must not decide who holds the VIP. */
#include "liveness.h"

#include "util/timing.h"

bool
liveness_is_live_peer(const struct core *c, int node, svip_ms now)
{
	return node != c->conf.self && core_peer_state(c, node, now) == PEER_ALIVE;
}

bool
liveness_is_alive(const struct core *c, int node, svip_ms now)
{
	return node == c->conf.self || core_peer_state(c, node, now) == PEER_ALIVE;
}

bool
liveness_may_run(const struct core *c, int node, svip_ms now)
{
	return node == c->conf.self ||
	       (core_peer_state(c, node, now) != PEER_SILENT && !liveness_has_left(c, node, now));
}

bool
liveness_has_left(const struct core *c, int node, svip_ms now)
{
	return node != -1 && c->peer[node].leaving && core_peer_state(c, node, now) != PEER_UNKNOWN;
}

bool
liveness_is_heard(const struct core *c, int node, svip_ms now)
{
	return node != -1 && core_peer_state(c, node, now) == PEER_ALIVE &&
	       now - c->peer[node].heard <= TIMING_NO_REPLY_MS && !c->peer[node].leaving;
}

bool
liveness_is_unattended(const struct core *c, int node, svip_ms now)
{
	for (int p = 0; p < c->conf.n_nodes; p++) {
		if ((p == node || node == -1) && p != c->conf.self && !liveness_is_heard(c, p, now))
			return true;
	}
	return false;
}

bool
liveness_is_missing(const struct core *c, int node, svip_ms now)
{
	return node != c->conf.self && !c->peer[node].leaving &&
	       now - c->peer[node].heard > TIMING_NO_REPLY_MS;
}

svip_ms
liveness_get_heartbeat_ms(const struct core *c)
{
	return min_ms(c->conf.heartbeat_ms, TIMING_HEARTBEAT_MS);
}

svip_ms
liveness_get_last_exchange(const struct core *c, int node)
{
	const struct peer *p = &c->peer[node];

	/*
	 * The timestamp that the peer echoes is up to one heartbeat interval older than the
	 * datagram that carries it, so add that interval.
	 */
	return min_ms(p->heard, (svip_ms)(p->echo_us / 1000) + liveness_get_heartbeat_ms(c));
}

bool
liveness_is_deaf(const struct core *c, int node, svip_ms now)
{
	return node != -1 && now - liveness_get_last_exchange(c, node) >
	                         liveness_get_heartbeat_ms(c) + LIVENESS_LATE_MS;
}
