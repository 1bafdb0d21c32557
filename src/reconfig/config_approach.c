/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Chooses how to activate a changed configuration file that waits for the other nodes (pending.h):
 * by an ordinary change, or by first cancelling another change. Must not give up the VIPs
 * (withdraw) before an ordinary change has had time to finish.
 */
#include "config_approach.h"

#include "active_config.h"
#include "cluster/liveness.h"
#include "conf/change.h"
#include "config_cancel.h"
#include "config_joint.h"
#include "config_peers.h"
#include "config_store.h"
#include "os/clock.h"
#include "os/log.h"
#include "pending.h"

enum {
	SELDOM_MS = 600000,
	/*
	 * Before it forces a stuck change, a node that holds a VIP waits this many times as long as
	 * one that holds none.
	 */
	HOLDER_PATIENCE = 3,
};

/*
 * The config_store_stamp() of the configuration whose change is being stored and will begin next.
 */
static uint64_t beginning;

/*
 * Returns true if the Sentinels and nodes of the old configuration and of `next` together are
 * within the core's limits.
 */
static bool
can_join(const struct context *d, const struct settings *next, const char **why)
{
	struct settings *both = change_both(config_joint_before() ?: d->set, next, why);
	bool fits = both != NULL;

	settings_free(both);
	return fits;
}

/*
 * Starts the change once FILE.before is stored. If it does not start, a later tick removes that
 * file.
 */
static void
on_begun(void)
{
	struct context *d = context_get();
	const char *why;

	if (d->file == NULL || d->next != NULL || config_store_stamp(d->file) != beginning)
		return; /* FILE has been reverted or replaced meanwhile */
	if (!config_joint_begin(d, d->file, &why))
		log_error("the configuration change cannot begin: %s", why);
}

/*
 * Writes to disk that the change to the pending file (d->file) begins. The file gets the serial
 * number of a peer that has already started that change, or else one above all known serials.
 */
static void
store_begin(const struct context *d)
{
	uint64_t serial = config_peers_serial_max(d) + 1;

	for (int p = 0; p < d->core.conf.n_nodes; p++) {
		const struct peer *peer = &d->core.peer[p];

		if (peer->joint && peer->serial > d->set->serial &&
		    config_peers_heads_for(peer, d->file))
			serial = peer->serial;
	}
	if (d->file->serial < serial)
		d->file->serial = serial;
	beginning = config_store_stamp(d->file);
	config_store_begin(d->file, on_begun);
}

/*
 * Returns true if a peer already runs the pending file, and cannot acquire a VIP because this
 * node's configuration differs.
 */
static bool
blocks_a_peer(const struct context *d)
{
	for (int p = 0; p < d->core.conf.n_nodes; p++) {
		const struct peer *peer = &d->core.peer[p];

		if (liveness_is_live_peer(&d->core, p, clock_ms()) &&
		    peer->config == CONFIG_UNSAFE && config_peers_heads_for(peer, d->file) &&
		    pending_peer_has(peer, d->file))
			return true;
	}
	return false;
}

/*
 * Returns true if the pending file has been stuck for longer than a normal change takes. Nodes
 * without a VIP time out first. Those with one follow one at a time, because the next step may cost
 * their addresses.
 */
static bool
patience_over(const struct context *d)
{
	const struct core_terms *terms = &d->core.conf.terms;
	svip_ms beats = 2 * d->set->heartbeat_ms;
	svip_ms patience = terms->lease_ms + terms->guard.own_ms + beats;

	if (context_holds_any())
		patience = HOLDER_PATIENCE * patience + beats * d->core.conf.self;
	return pending_stuck_ms() >= patience;
}

void
config_approach_step(struct context *d)
{
	static struct log_limit limit;
	bool all = pending_missing() == 0, joint = d->next != NULL;
	bool stuck = (all || (!context_holds_any() && blocks_a_peer(d))) &&
	             core_change_at(&d->core) == SVIP_NEVER;
	bool over;
	const char *why;

	if (!stuck) {
		pending_progress();
		return;
	}
	over = patience_over(d);
	if (!can_join(d, d->file, &why))
		log_seldom(&limit, SELDOM_MS, "%s: cannot take effect: %s", d->options.file, why);
	else if (!joint && all && (config_peers_agree(d, d->file) || (over && context_holds_any())))
		store_begin(d);
	else if (joint && all &&
	         core_cancel(&d->core, CORE_CANCEL_RETURN, config_peers_never_heard(), clock_ms()))
		config_cancel_store(d, false);
	else if (over || d->core.joint.withdrawn)
		config_cancel_withdraw(d);
}

void
config_approach_serial(struct context *d)
{
	struct settings *own = d->next ?: d->set;
	uint64_t told = d->next != NULL ? d->core.joint.next.serial : own->serial, serial = told;

	for (int p = 0; p < d->core.conf.n_nodes; p++) {
		const struct peer *peer = &d->core.peer[p];

		if (!peer->joint || peer->serial < serial || peer->serial >= INT64_MAX)
			continue;
		if (config_peers_heads_for(peer, own))
			serial = peer->serial;
		else if (d->file == NULL
		             ? pending_peer_has(peer, own)
		             : d->next == NULL && !config_peers_heads_for(peer, d->file) &&
		                   pending_peer_has(peer, d->file))
			serial = peer->serial + 1;
	}
	if (serial == told)
		return;
	own->serial = own->serial > serial ? own->serial : serial;
	d->set->serial = own->serial;
	d->settings_made++;
	if (d->next != NULL)
		core_renumber(&d->core, serial, clock_ms());
	active_config_tell_core();
}
