/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The state machine of a configuration change: finds the state, and takes its next step. Must not
 * start a new change, or commit one, during a failover or while svipd is stopping.
 */
#include "config_change.h"

#include "conf/change.h"
#include "config_approach.h"
#include "config_cancel.h"
#include "config_joint.h"
#include "config_peers.h"
#include "config_store.h"
#include "failover/failover.h"
#include "failover/request_watch.h"
#include "net/rtnl.h"
#include "os/clock.h"
#include "os/log.h"
#include "pending.h"
#include "runtime/context.h"
#include "runtime/ipc_server.h"

/*
 * The states of a configuration change. FILE is the configuration file. The state is computed each
 * time from the core, the pending FILE and the state files, because a reload, a heartbeat or a
 * restart may change any of these.
 *
 *   STABLE -> PENDING -> JOINT -> COMMITTING -> COMMITTED -> STABLE
 *             PENDING <- ABANDONING <- JOINT
 *                        JOINT -> WITHDRAWING -> JOINT (a new change, to the pending FILE)
 *   LEFTOVER -> STABLE or PENDING
 *
 * `config apply` goes from STABLE to JOINT at once. A PENDING node may also withdraw, that is, give
 * up its VIPs to force the change; it stays PENDING until that step is on disk. COMMITTING and
 * COMMITTED return to JOINT if the core must again wait for a peer, or for old leases to expire.
 */
enum change_state {
	CHANGE_STABLE,      /* one configuration is active, and it is FILE's */
	CHANGE_PENDING,     /* one is active; a changed FILE waits for the other nodes */
	CHANGE_LEFTOVER,    /* one is active, but FILE.before exists and must be removed */
	CHANGE_JOINT,       /* old and new are active; a node may still have only the old */
	CHANGE_COMMITTING,  /* all nodes have the new one: store it as the only one */
	CHANGE_COMMITTED,   /* that is stored: the core may drop the old one */
	CHANGE_ABANDONING,  /* the change cannot finish: store the return to the old one */
	CHANGE_WITHDRAWING, /* the change cannot finish: store that this node holds no VIP */
};

static enum change_state
state_of(const struct context *d)
{
	if (d->core.joint.cancelled == CORE_CANCEL_RETURN)
		return CHANGE_ABANDONING;
	if (d->core.joint.cancelled == CORE_CANCEL_WITHDRAW || config_store_lacks_withdrawal())
		return CHANGE_WITHDRAWING;
	if (d->next == NULL && config_store_has_before())
		return CHANGE_LEFTOVER;
	if (d->next == NULL)
		return d->file != NULL ? CHANGE_PENDING : CHANGE_STABLE;
	if (core_change_at(&d->core) > clock_ms())
		return CHANGE_JOINT;
	return config_store_has_before() ? CHANGE_COMMITTING : CHANGE_COMMITTED;
}

/* Returns true if all nodes have the pending file, and its addresses are not active here yet. */
static bool
addresses_due(const struct context *d)
{
	return state_of(d) == CHANGE_PENDING && d->file->self >= 0 &&
	       !change_same_addresses_all(d->set, d->file) && pending_missing() == 0;
}

void
config_change_addresses(void)
{
	struct context *d = context_get();

	if (!addresses_due(d))
		return;
	/*
	 * If this node holds a VIP, wait until the kernel's RTNL lock is free: removing an address
	 * would block while another program changes interfaces.
	 */
	if ((!context_holds_any() || rtnl_free()) && config_joint_put_one(d, d->file, true))
		log_notice("all nodes have %s: its virtual addresses are active", d->options.file);
}

/*
 * Stores at most one file for the next step. A change is started or committed only if `calm`, which
 * means that no failover is running and svipd is not stopping.
 */
static void
store_step(struct context *d, bool calm)
{
	switch (state_of(d)) {
	case CHANGE_ABANDONING:
		config_cancel_store(d, false);
		return;
	case CHANGE_WITHDRAWING:
		config_cancel_store(d, true);
		return;
	case CHANGE_LEFTOVER:
	case CHANGE_COMMITTING:
		if (!calm)
			break;
		config_store_commit(d->next ?: d->set, config_change_tick);
		return;
	case CHANGE_STABLE:
	case CHANGE_PENDING:
	case CHANGE_JOINT:
	case CHANGE_COMMITTED:
		break;
	}
	/*
	 * Store the active configuration if necessary, or else go on towards the pending file. The
	 * file's virtual addresses must be active first, as on the peers, or those could not join
	 * the change.
	 */
	if (!config_store_active(config_peers_heard()) && calm && d->file != NULL &&
	    !addresses_due(d))
		config_approach_step(d);
}

void
config_change_tick(void)
{
	struct context *d = context_get();
	bool calm = d->phase == PHASE_RUNNING && !failover_runs() && !request_watch_any();

	if (calm && state_of(d) == CHANGE_COMMITTED)
		config_joint_settle(d);
	if (calm)
		config_change_addresses();
	if (d->phase == PHASE_STOPPING || ipc_server_busy())
		return;
	if (d->core.joint.cancelled == CORE_CANCEL_NO)
		config_approach_serial(d);
	if (!config_store_backs_off())
		store_step(d, calm);
}

static void
on_advance_change(struct ev_loop *loop, ev_timer *w, int revents)
{
	config_change_tick();
}

void
config_change_heard(void)
{
	static ev_timer soon;
	struct context *d = context_get();

	if (d->file == NULL || ev_is_active(&soon) || ev_is_pending(&soon))
		return;
	ev_timer_init(&soon, on_advance_change, 0, 0);
	ev_timer_start(d->loop, &soon);
}
