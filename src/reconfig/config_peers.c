/* SPDX-License-Identifier: BSD-2-Clause */
/* Reads the peers' configurations and serials from the core. Must not change the core. */
#include "config_peers.h"

#include <string.h>

#include "cluster/liveness.h"
#include "os/clock.h"

/* A bit mask of the nodes being added from which this host has received a heartbeat. */
static uint32_t heard;

static bool
same_digest(const uint8_t *a, const uint8_t *b)
{
	return memcmp(a, b, SVIP_DIGEST_LEN) == 0;
}

bool
config_peers_heads_for(const struct peer *peer, const struct settings *set)
{
	return same_digest(
	    peer->joint ? peer->digest_next : peer->digest_safety, set->digest_safety);
}

uint64_t
config_peers_serial_max(const struct context *d)
{
	uint64_t most = (d->next ?: d->set)->serial;

	for (int p = 0; p < d->core.conf.n_nodes; p++)
		most = d->core.peer[p].serial > most ? d->core.peer[p].serial : most;
	return most;
}

bool
config_peers_agree(const struct context *d, const struct settings *next)
{
	for (int p = 0; p < d->core.conf.n_nodes; p++) {
		const struct peer *peer = &d->core.peer[p];
		bool ours = same_digest(peer->digest_safety, d->set->digest_safety);

		if (!liveness_is_live_peer(&d->core, p, clock_ms()) || (ours && !peer->joint))
			continue;
		if (!config_peers_heads_for(peer, next) ||
		    !(ours || same_digest(peer->digest_safety, next->digest_safety)))
			return false;
	}
	return true;
}

uint32_t
config_peers_never_heard(void)
{
	const struct core *c = &context_get()->core;

	if (!c->joint.on)
		return 0;
	for (int p = 0; p < c->conf.n_nodes; p++) {
		if (c->peer[p].heard_config || c->peer[p].cand_incarnation != 0)
			heard |= (1u << p) & ~c->joint.nodes;
	}
	return c->joint.next.nodes & ~c->joint.nodes & ~heard;
}

uint32_t
config_peers_heard(void)
{
	(void)config_peers_never_heard();
	return heard;
}

void
config_peers_set_heard(uint32_t nodes)
{
	heard = nodes;
}
