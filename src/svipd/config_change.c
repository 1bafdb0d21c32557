/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Drives the core from one configuration to the next, and stores each step before peers hear of it.
 * While both are active, FILE.before has the old one and FILE.next the new one; otherwise
 * FILE.inforce has the active one. So a restart continues where this process was, or one step
 * further, which no other node has heard of yet.
 */
#include "config_change.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "active_config.h"
#include "conf/change.h"
#include "conf/conf.h"
#include "config_store.h"
#include "context.h"
#include "events.h"
#include "failover.h"
#include "fencing.h"
#include "file.h"
#include "ipc_server.h"
#include "net/rtnl.h"
#include "os/clock.h"
#include "os/log.h"
#include "pending.h"
#include "resume.h"
#include "sentinel_id_store.h"
#include "util/text.h"

enum {
	SELDOM_MS = 600000,
	HOLDER_PATIENCE =
	    3, /* a holder waits so many times as long as a standby, which goes first */
};

static struct {
	struct settings *before; /* the old configuration, while both are active */
	uint32_t heard;          /* added nodes that this host has heard */
	uint64_t beginning;      /* stamp of the file that a change is about to begin with */
} t;

/*
 * The state follows from the core, the pending file and what is known to be on the disk. It is
 * derived, not recorded, because a reload, a heartbeat or a restart may change any of these.
 *
 *   STABLE -> PENDING -> JOINT -> COMMITTING -> COMMITTED -> STABLE
 *             PENDING <- ABANDONING <- JOINT
 *                        JOINT -> WITHDRAWING -> JOINT, towards the pending file
 *
 * `config apply` goes from STABLE to JOINT at once. A PENDING node that withdraws stays PENDING
 * until that is stored. COMMITTING and COMMITTED return to JOINT if the core has to wait again.
 */
enum change_state {
	CHANGE_STABLE,     /* one configuration is active, and it is FILE's */
	CHANGE_PENDING,    /* one is active, and FILE waits for the other nodes */
	CHANGE_LEFTOVER,   /* one is active, but FILE.before exists and has to go */
	CHANGE_JOINT,      /* both are active, and some node may still have the old one alone */
	CHANGE_COMMITTING, /* no node has: the new one is to be stored as the only one */
	CHANGE_COMMITTED,  /* that is stored: the core may drop the old one */
	/* the change cannot finish: the return to the old one is to be stored */
	CHANGE_ABANDONING,
	CHANGE_WITHDRAWING, /* it cannot finish: that this node holds nothing is to be stored */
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

static bool
same_digest(const uint8_t *a, const uint8_t *b)
{
	return memcmp(a, b, SVIP_DIGEST_LEN) == 0;
}

/* The peer has this configuration, alone or as its next one. */
static bool
heads_for(const struct peer *peer, const struct settings *set)
{
	return same_digest(
	    peer->joint ? peer->digest_next : peer->digest_safety, set->digest_safety);
}

static bool
is_alive(const struct context *d, int p)
{
	return p != d->core.conf.self && core_peer_state(&d->core, p, clock_ms()) == PEER_ALIVE;
}

/* The greatest serial that this node has told or heard. */
static uint64_t
serial_max(const struct context *d)
{
	uint64_t most = (d->next ?: d->set)->serial;

	for (int p = 0; p < d->core.conf.n_nodes; p++)
		most = d->core.peer[p].serial > most ? d->core.peer[p].serial : most;
	return most;
}

static bool
holds_any(const struct context *d)
{
	CORE_EACH(i, &d->core) {
		if (context_holds(i))
			return true;
	}
	return false;
}

uint32_t
config_change_never_heard(void)
{
	const struct core *c = &context_get()->core;

	if (!c->joint.on)
		return 0;
	for (int p = 0; p < c->conf.n_nodes; p++) {
		if (c->peer[p].heard_config || c->peer[p].cand_incarnation != 0)
			t.heard |= (1u << p) & ~c->joint.nodes;
	}
	return c->joint.next.nodes & ~c->joint.nodes & ~t.heard;
}

/* The added nodes that this host has heard. */
static uint32_t
heard_nodes(void)
{
	(void)config_change_never_heard();
	return t.heard;
}

/* ---- from one configuration to both, and on to one ---- */

static void
tell_core(struct context *d, const struct settings *next)
{
	int had = d->core.conf.n_sentinels;
	struct core_next n = { .terms = fencing_terms(next), .serial = next->serial };

	memcpy(n.digest_safety, next->digest_safety, SVIP_DIGEST_LEN);
	memcpy(n.digest_all, next->digest_all, SVIP_DIGEST_LEN);
	change_lists(d->set, next, &n);
	core_change(&d->core, &n, clock_ms(), events_list());
	sentinel_id_store_start(had);
	active_config_tell_absent(next);
	config_store_joint_began();
	pending_progress();
	events_carry_out();
}

bool
config_change_resume(struct settings **set, struct settings **before, const char **why)
{
	struct resumed r;

	if (!resume_files(set, &r, why))
		return false;
	t.before = r.before;
	config_store_init(r.before_there, r.withdrawn);
	t.heard = r.heard;
	*before = r.before != NULL ? change_both(r.before, r.before, why) : NULL;
	return r.before == NULL || *before != NULL;
}

const struct settings *
config_change_before(void)
{
	return t.before;
}

void
config_change_go_on(void)
{
	struct context *d = context_get();

	config_store_advertise();
	if (d->next == NULL)
		return;
	if (config_store_lacks_withdrawal()) {
		core_withdraw(&d->core, clock_ms(), events_list());
		events_carry_out();
	}
	tell_core(d, d->next);
	if (d->file != NULL)
		active_config_tell_absent(d->file);
	active_config_tell_io();
	log_notice(
	    "resuming the change to configuration %llu", (unsigned long long)d->next->serial);
}

/* FILE.before is stored. Both are active from now on, and `next` is taken over. */
static bool
begin(struct context *d, struct settings *next, const char **why)
{
	const char *what = change_differs(d->set, next);
	struct settings *both = change_both(d->set, next, why);

	t.before = both != NULL ? change_both(d->set, d->set, why) : NULL;
	if (t.before == NULL) {
		settings_free(both);
		return false;
	}
	if (d->file != next)
		settings_free(d->file);
	d->file = NULL;
	d->next = next;
	config_store_advertise();
	active_config_put(both);
	tell_core(d, next);
	if (d->core.joint.withdrawn)
		log_warning(
		    "configuration %llu: the nodes disagree on what is active; this node holds nothing until all have this one",
		    (unsigned long long)next->serial);
	else
		log_notice(
		    "configuration %llu: %s: it and the previous one are active until all nodes have both",
		    (unsigned long long)next->serial, what);
	return true;
}

/* Keeps what nodes have found of clients, under the nodes' new numbers. Those that stay have the
 * same order as before. */
static void
keep_found(struct clients *c, const struct settings *both, const struct settings *next)
{
	int n = next->n_nodes;

	for (int i = 0; i < n; i++)
		c->peer[i] = c->peer[svip_addr_find(&next->node[i], both->node, both->n_nodes)];
	memset(&c->peer[n], 0, (size_t)(SVIP_NODES_MAX - n) * sizeof(c->peer[n]));
}

/* Ends a change. `set` alone is active from now on: d->next, or else the old configuration. */
static void
end(struct context *d, struct settings *set)
{
	struct settings *both = d->set;

	/* Sentinels get other numbers now, and answers that are still to come have the old ones. */
	CORE_EACH(i, &d->core) {
		struct slot *slot = &d->slot[i];

		failover_forget(i);
		for (int s = 0; s < SVIP_SENTINELS_MAX; s++)
			trouble_say(slot->trouble->fault[s], "");
		slot->failover_check.virtual_at = SVIP_SENTINELS_MAX; /* none says so yet */
	}
	change_reorder(both, set);
	if (set == d->next) {
		core_settle(&d->core, clock_ms(), events_list());
	} else {
		core_abandon(&d->core, clock_ms(), events_list());
		settings_free(d->next);
	}
	CORE_EACH(i, &d->core)
		keep_found(&d->slot[i].clients, both, set);
	d->set = set;
	d->next = NULL;
	assert(d->core.conf.n_nodes == set->n_nodes && d->core.conf.self == set->self &&
	       d->core.conf.n_sentinels == set->n_sentinels);
	active_config_tell_io();
	events_carry_out();
	active_config_tell_core(); /* a reload during the change may have changed other keys */
	settings_free(both);
	settings_free(t.before);
	t.before = NULL;
	t.heard = 0;
	config_store_joint_ended();
	pending_progress();
}

/* Loads FILE beside the active safety part. addresses: its virtual addresses take effect now. */
static bool
put(struct context *d, struct settings *file, bool addresses)
{
	struct settings *set = pending_split(file, d->set, addresses);
	bool step;

	if (set == NULL)
		return false;
	step = !change_same_safety(set, d->set);
	active_config_put(set);
	if (step)
		active_config_tell_absent(file);
	config_store_advertise();
	return true;
}

static void
settle(struct context *d)
{
	end(d, d->next);
	fencing_follow();
	log_notice("configuration %llu is active", (unsigned long long)d->set->serial);
}

/* ---- out of a change that cannot finish ---- */

/* The active settings without the next configuration's safety part. NULL: out of memory. */
static struct settings *
old_alone(const struct context *d)
{
	struct settings *set = change_keep(d->set, t.before ?: d->set, false);

	if (set != NULL)
		set->serial = serial_max(d);
	return set;
}

static void
on_abandoned(void)
{
	struct context *d = context_get();
	struct settings *old = old_alone(d);

	if (old == NULL)
		return;
	log_notice("the change to configuration %llu cannot finish, and is abandoned",
	    (unsigned long long)d->next->serial);
	if (d->file == NULL) /* FILE is that of the change again */
		d->file = change_both(d->next, d->next, &(const char *){ NULL });
	end(d, old);
	if (d->file != NULL)
		(void)put(d, d->file, false);
	fencing_follow();
}

static void
on_withdrawn(void)
{
	struct context *d = context_get();
	const struct settings *file = d->file ?: d->next ?: d->set;
	struct settings *next, *old;
	const char *why;

	if (d->next != NULL && d->core.joint.cancelled == CORE_CANCEL_NO) {
		/* Unless it had withdrawn, `config apply` has begun a change meanwhile, and
		 * rewritten FILE.before. */
		return;
	}
	next = change_both(file, file, &why);
	old = d->next != NULL ? old_alone(d) : NULL;
	if (next == NULL || (d->next != NULL && old == NULL))
		abort(); /* out of memory; the next process continues from the disk */
	if (next->serial <= serial_max(d))
		next->serial = serial_max(d) + 1;
	core_withdraw(&d->core, clock_ms(), events_list());
	events_carry_out();
	if (old != NULL)
		end(d, old);
	if (!begin(d, next, &why))
		abort(); /* the same: can_join() has checked the lists */
}

/* Stores the old configuration: as the active one, or as the one that this node withdraws from. */
static void
store_old(const struct context *d, bool withdraw)
{
	struct settings *old = old_alone(d);

	if (old != NULL && withdraw)
		config_store_withdraw(old, on_withdrawn);
	else if (old != NULL)
		config_store_abandon(old, on_abandoned);
	settings_free(old);
}

/* The lists of the old configuration and of `next` fit into the core together. */
static bool
can_join(const struct context *d, const struct settings *next, const char **why)
{
	struct settings *both = change_both(t.before ?: d->set, next, why);
	bool fits = both != NULL;

	settings_free(both);
	return fits;
}

/* A peer of an earlier release is in another change, which it cannot leave. */
static bool
old_release_blocks(const struct context *d)
{
	for (int p = 0; p < d->core.conf.n_nodes; p++) {
		const struct peer *peer = &d->core.peer[p];

		if (is_alive(d, p) && peer->version < CORE_ABANDONS_SINCE && peer->joint &&
		    !heads_for(peer, d->file))
			return true;
	}
	return false;
}

/* Holds nothing from now on, and goes to the pending file from whatever is active. */
static void
withdraw(struct context *d)
{
	uint32_t kept = pending_listed(d->file) | config_change_never_heard();

	if (!old_release_blocks(d) &&
	    (d->next == NULL || core_cancel(&d->core, CORE_CANCEL_WITHDRAW, kept, clock_ms())))
		store_old(d, true);
}

/* ---- a file that all nodes have ---- */

/* FILE.before is there now. It goes again if the change doesn't begin. */
static void
on_begun(void)
{
	struct context *d = context_get();
	const char *why;

	if (d->file == NULL || d->next != NULL || config_store_stamp(d->file) != t.beginning)
		return; /* the file has been taken back meanwhile, or is another one */
	if (!begin(d, d->file, &why))
		log_error("the configuration change cannot begin: %s", why);
}

/* Under the serial that another node has begun it with, or a greater one than any node has. */
static void
store_begin(const struct context *d)
{
	uint64_t serial = serial_max(d) + 1;

	for (int p = 0; p < d->core.conf.n_nodes; p++) {
		const struct peer *peer = &d->core.peer[p];

		if (peer->joint && peer->serial > d->set->serial && heads_for(peer, d->file))
			serial = peer->serial;
	}
	if (d->file->serial < serial)
		d->file->serial = serial;
	t.beginning = config_store_stamp(d->file);
	config_store_begin(d->file, on_begun);
}

/* Every peer that is heard has this node's active configuration, or has gone on to `next`. */
static bool
peers_agree(const struct context *d, const struct settings *next)
{
	for (int p = 0; p < d->core.conf.n_nodes; p++) {
		const struct peer *peer = &d->core.peer[p];
		bool ours = same_digest(peer->digest_safety, d->set->digest_safety);

		if (!is_alive(d, p) || (ours && !peer->joint))
			continue;
		if (!heads_for(peer, next) ||
		    !(ours || same_digest(peer->digest_safety, next->digest_safety)))
			return false;
	}
	return true;
}

/* A peer runs the pending file already, and takes nothing because of this node. */
static bool
blocks_a_peer(const struct context *d)
{
	for (int p = 0; p < d->core.conf.n_nodes; p++) {
		const struct peer *peer = &d->core.peer[p];

		if (is_alive(d, p) && peer->config == CONFIG_UNSAFE && heads_for(peer, d->file) &&
		    pending_peer_has(peer, d->file))
			return true;
	}
	return false;
}

/* The pending file has been out of reach for longer than the nodes can be out of step in a change
 * that goes well. Standbys act first, and holders one after the other, as that may cost their
 * addresses. */
static bool
patience_over(const struct context *d)
{
	const struct core_terms *terms = &d->core.conf.terms;
	svip_ms beats = 2 * d->set->heartbeat_ms;
	svip_ms patience = terms->lease_ms + terms->guard.own_ms + beats;

	if (holds_any(d))
		patience = HOLDER_PATIENCE * patience + beats * d->core.conf.self;
	return pending_stuck_ms() >= patience;
}

/* Takes the next step towards the pending file. */
static void
approach(struct context *d)
{
	static struct log_limit limit;
	bool all = pending_missing() == 0, joint = d->next != NULL;
	bool stuck =
	    (all || (!holds_any(d) && blocks_a_peer(d))) && core_change_at(&d->core) == SVIP_NEVER;
	bool over;
	const char *why;

	if (!stuck) {
		pending_progress();
		return;
	}
	over = patience_over(d);
	if (!can_join(d, d->file, &why))
		log_seldom(&limit, SELDOM_MS, "%s: cannot take effect: %s", d->options.file, why);
	else if (!joint && all && (peers_agree(d, d->file) || (over && holds_any(d))))
		store_begin(d);
	else if (joint && all &&
	         core_cancel(&d->core, CORE_CANCEL_RETURN, config_change_never_heard(), clock_ms()))
		store_old(d, false);
	else if (over || d->core.joint.withdrawn)
		withdraw(d);
}

/* Virtual addresses need no joint phase, and change first when all nodes have the file. */
static void
switch_addresses(struct context *d)
{
	if (state_of(d) != CHANGE_PENDING || d->file->self < 0 ||
	    change_same_addresses_all(d->set, d->file) || pending_missing() != 0)
		return;
	/* Removing an address would block while another program changes interfaces. */
	if ((!holds_any(d) || rtnl_free()) && put(d, d->file, true))
		log_notice("all nodes have %s: its virtual addresses are active", d->options.file);
}

/* Peers count this node only at their serial or a greater one. So it takes the serial of those who
 * are changing to its configuration, and exceeds that of those who want to abandon another one. */
static void
take_number(struct context *d)
{
	struct settings *own = d->next ?: d->set;
	uint64_t told = d->next != NULL ? d->core.joint.next.serial : own->serial, serial = told;

	for (int p = 0; p < d->core.conf.n_nodes; p++) {
		const struct peer *peer = &d->core.peer[p];

		if (!peer->joint || peer->serial < serial || peer->serial >= INT64_MAX)
			continue;
		if (heads_for(peer, own))
			serial = peer->serial;
		else if (d->file == NULL ? pending_peer_has(peer, own)
		                         : d->next == NULL && !heads_for(peer, d->file) &&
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

/* Has at most one file stored. Unless `calm`, no change begins or ends. */
static void
store_step(struct context *d, bool calm)
{
	switch (state_of(d)) {
	case CHANGE_ABANDONING:
		store_old(d, false);
		return;
	case CHANGE_WITHDRAWING:
		store_old(d, true);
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
	if (!config_store_active(heard_nodes()) && calm && d->file != NULL)
		approach(d);
}

void
config_change_tick(void)
{
	struct context *d = context_get();
	bool calm = d->phase == PHASE_RUNNING && !failover_runs();

	if (calm && state_of(d) == CHANGE_COMMITTED)
		settle(d);
	if (calm)
		switch_addresses(d);
	if (d->phase == PHASE_STOPPING || ipc_server_busy())
		return;
	if (d->core.joint.cancelled == CORE_CANCEL_NO)
		take_number(d);
	if (!config_store_backs_off())
		store_step(d, calm);
}

static void
on_soon(struct ev_loop *loop, ev_timer *w, int revents)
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
	ev_timer_init(&soon, on_soon, 0, 0);
	ev_timer_start(d->loop, &soon);
}

/* ---- a reload, and `config apply` ---- */

/* svipd must not run on a new node before all others know that node. */
static bool
joins_unseen(const struct settings *both, const struct settings *next, const char **why)
{
	int stranger;
	uint32_t absent = change_absent(both, next, &stranger);

	if (stranger != -1)
		return text_refuse(why, "--absent-ok %s: there is no such node, before or after",
		    svip_addr_shown(&next->absent[stranger]));
	for (int i = context_get()->set->n_nodes; i < both->n_nodes; i++) {
		const char *text = svip_addr_shown(&both->node[i]);

		if ((absent >> i & 1) == 0)
			return text_refuse(why,
			    "nodes: %s is new: svipd must not run there until the change is over on the others; if it does not, add --absent-ok %s",
			    text, text);
	}
	return true;
}

/* A node is not removed while it holds. */
static bool
may_leave(const struct context *d, const struct settings *next, const char **why)
{
	CORE_EACH(i, &d->core) {
		if ((pending_listed(next) >> d->core.conf.self & 1) == 0 && context_holds(i))
			return text_refuse(why,
			    "nodes: this node is to be removed, and holds \"%s\": hand it over first (svipctl handover %s)",
			    d->slot[i].name, d->slot[i].name);
	}
	return true;
}

bool
config_change_fits(const struct settings *next, bool decided, bool *change, const char **why)
{
	const struct context *d = context_get();
	const char *what = change_what(d->set, next);
	/* New nodes may run already, as after a push. */
	bool known = decided || (d->file != NULL && change_same_safety(d->file, next));
	struct settings *both;
	bool fine;

	*change = false;
	/* A change that cannot finish may be superseded. The same file may always be applied again,
	 * with --absent-ok for a lost node. */
	if (d->next != NULL && !change_same_safety(next, d->next) && !known &&
	    core_change_at(&d->core) != SVIP_NEVER)
		return text_refuse(why,
		    "the change to configuration %llu is not over yet: try again when svipctl status no longer shows it",
		    (unsigned long long)d->next->serial);
	if (!may_leave(d, next, why))
		return false;
	if (d->next != NULL || what == NULL)
		return true;
	if (!change_same_addresses_all(d->set, next))
		return known ||
		       text_refuse(why,
		           "%s: cannot be changed together with the virtual addresses: apply one, and then the other",
		           what);
	if (next->serial <= d->core.conf.serial)
		return text_refuse(why, "%s: can only be changed by a later configuration", what);
	both = change_both(d->set, next, why);
	if (both == NULL)
		return text_refuse(why, "%s: %s", what, *why);
	*change = peers_agree(d, next);
	fine = known || !*change || joins_unseen(both, next, why);
	settings_free(both);
	return fine;
}

/* `config apply` has written FILE.before for this file. */
static bool
is_committed(const struct context *d, const struct settings *file)
{
	struct settings *before;
	bool stored;

	if (!pending_applied(file, d->set) || change_what(d->set, file) == NULL ||
	    !change_same_addresses_all(d->set, file))
		return false;
	before = file_read_beside(".before");
	stored = before != NULL && change_same_safety(before, d->set);
	settings_free(before);
	return stored;
}

/* During a change FILE may be the next configuration, or wait until the change is over. */
static bool
load_next(struct context *d, struct settings *file)
{
	bool applied = pending_applied(file, d->next);
	struct settings *next = pending_split(file, d->next, false);
	struct settings *both =
	    next != NULL ? change_both(d->set, next, &(const char *){ NULL }) : NULL;

	if (next == NULL)
		return false;
	if (both == NULL)
		abort(); /* out of memory: the lists are those that are active */
	settings_free(d->next);
	d->next = next;
	active_config_put(both);
	if (applied)
		active_config_tell_absent(file);
	config_store_advertise();
	return true;
}

bool
config_change_load(struct settings *file, const char **why)
{
	struct context *d = context_get();

	if (d->next == NULL && is_committed(d, file))
		return begin(d, file, why);
	if (!pending_applied(file, d->next ?: d->set) && !may_leave(d, file, why))
		return false;
	if (d->next != NULL ? !load_next(d, file) : !put(d, file, pending_applied(file, d->set)))
		return text_refuse(why, "out of memory");
	events_send(true);
	switch_addresses(d);
	return true;
}
