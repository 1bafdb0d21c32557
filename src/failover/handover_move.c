/* SPDX-License-Identifier: BSD-2-Clause */
/* Keeps writes paused while a failover can complete, demotes the old master, and verifies the
 * outcome. Must not report success for what it has not seen. */
#include "handover_in.h"

#include <inttypes.h>
#include <string.h>

#include "util/text.h"

enum {
	/* A paused master still sends its replicas "*1 $4 PING", once a second at most
	 * (replicationCron()). Nothing else advances its offset. */
	PING_BYTES = 14,
	/* A safety margin on the pause of writes, in case a timer fires late. */
	MARGIN_MS = 500,
};

/* ---- the pause ---- */

/*
 * Returns the length of the next CLIENT PAUSE. Once Sentinel may promote a replica, the pause must
 * last longer than the VIP would stay on this host if svipd were killed.
 */
static svip_ms
pause_length(const struct handover *h, const struct handover_facts *f)
{
	svip_ms outlasts = f->hold_ms + HANDOVER_RENEW_MS + MARGIN_MS;

	return handover_may_move(h) ? max_ms(HANDOVER_PAUSE_MS, outlasts) : HANDOVER_PAUSE_MS;
}

unsigned
handover_pause(struct handover *h, const struct handover_facts *f)
{
	if (!h->pause.on) {
		h->pause.since = h->now;
		h->pause.lapsed = false;
	}
	h->pause.on = true;
	h->pause.at = h->now;
	h->pause.ms = pause_length(h, f);
	return HANDOVER_PAUSE;
}

static unsigned
resume(struct handover *h)
{
	h->pause.on = false;
	return HANDOVER_RESUME;
}

/* Returns true if the old master would accept writes without a pause, as far as is known. */
static bool
may_be_master(const struct handover_facts *f)
{
	return !f->master.gone && (f->master.is_master || f->master.error != NULL);
}

/* After the move: returns true if only the pause shows where the old master's writes end. */
static bool
relies_on_pause(const struct handover *h, const struct handover_facts *f)
{
	return may_be_master(f) && !handover_answered(h, HANDOVER_ASK_INFO);
}

/*
 * After the master has moved: reads the old master's last offset, demotes it, and ends the pause of
 * writes. Returns actions. If the demotion were left to Sentinel, 10 s later, hello messages would
 * make the old master diverge and need a full resynchronisation.
 */
static unsigned
maintain_pause_after_move(struct handover *h, const struct handover_facts *f)
{
	unsigned actions = handover_ask(h, HANDOVER_DEMOTE);

	if (actions != 0)
		return actions | handover_ask(h, HANDOVER_ASK_INFO);
	if (h->now >= h->pause.at + h->pause.ms) {
		h->pause.on = false;
		return 0;
	}
	/*
	 * Resume at once for a replica, which applies nothing while it is paused. For a Redis that
	 * is still a master, resume as late as possible, but before the pause expires, so that
	 * svipd can first close the clients' connections and so discard their queued commands.
	 */
	if (!f->master.is_master || h->now - h->pause.since >= HANDOVER_PAUSE_MAX_MS ||
	    (!f->master.may_demote && h->now >= h->pause.at + h->pause.ms - MARGIN_MS))
		return resume(h);
	return 0;
}

unsigned
handover_maintain_pause(struct handover *h, const struct handover_facts *f)
{
	bool needed = handover_ended(h) ? handover_may_move(h) : h->step >= HANDOVER_PAUSING;

	if (!h->pause.on)
		return 0;
	if (h->moved != 0) {
		unsigned actions = maintain_pause_after_move(h, f);

		h->pause.lapsed |= !h->pause.on && relies_on_pause(h, f);
		return actions;
	}
	if (!needed)
		return resume(h);
	h->pause.lapsed |= h->now >= h->pause.at + h->pause.ms && may_be_master(f);
	if (h->now - h->pause.since >= HANDOVER_PAUSE_MAX_MS && handover_ended(h) && !f->pending) {
		h->pause.on = false;
		/*
		 * Do not resume writes if svipd is stopping: it releases the VIP next, and no write
		 * may slip in before that.
		 */
		return h->opt.kind == HANDOVER_STOPPING ? 0 : HANDOVER_RESUME;
	}
	if (f->master.error == NULL && f->master.is_master &&
	    (h->now - h->pause.at >= HANDOVER_RENEW_MS || h->pause.ms < pause_length(h, f)))
		return handover_pause(h, f);
	return 0;
}

/* ---- the outcome ---- */

/* Returns true if the bytes between these offsets can only be the master's pings, not writes. */
static bool
only_pings(const struct handover *h, uint64_t from, uint64_t to)
{
	/*
	 * If this handover joined a running failover, hold-writes may have paused the master
	 * earlier.
	 */
	svip_ms ms = h->now - h->pause.since + (h->attempt.following ? TRACKER_ELECTED_MS : 0);

	return to <= from || ((to - from) % PING_BYTES == 0 &&
	                         (to - from) / PING_BYTES <= (uint64_t)ms / 1000 + 1);
}

static bool
was_waited_for(const struct handover *h, const struct svip_host *host)
{
	for (int i = 0; i < h->n_choices && !h->attempt.following && !handover_is_forced(h); i++) {
		if (svip_host_same(&h->choice[i], host))
			return true;
	}
	return false;
}

/* Returns why acknowledged writes may be lost, or NULL if none is. */
static const char *
loss(const struct handover *h, const struct handover_facts *f)
{
	const struct replication_info *old = &h->info, *new = &h->promoted;
	/*
	 * If the old master is a replica or dead by now, it has acknowledged nothing since the
	 * pause.
	 */
	uint64_t last = old->master ? old->offset : h->target;
	uint64_t has = new->promoted_at;

	if (h->target == UINT64_MAX)
		return "the old master's offset is unknown";
	if (h->pause.lapsed || relies_on_pause(h, f))
		return "the pause could not be renewed, and the old master's final offset is unknown";
	if (last < h->target)
		return "the old master has been restarted";
	if (!handover_answered(h, HANDOVER_PROBE)) {
		if (!was_waited_for(h, &f->successor.host))
			return "the new master does not answer INFO";
		has = h->target;
	} else if (old->master && strcmp(old->id, new->previous_id) != 0) {
		return "the new master was not replicating the old one";
	}
	if (only_pings(h, has, last) && (has >= h->target || h->attempt.following))
		return NULL;
	return text_of("the new master lacks the last %" PRIu64 " bytes of the replication stream",
	    last - has);
}

/* Returns why the new master is not known to accept writes, or NULL if it does. */
static const char *
unwritable(const struct handover *h)
{
	const struct replication_info *new = &h->promoted;
	int needed = h->min_replicas > 0 ? h->min_replicas : 1;
	bool patient = h->now - h->moved <= HANDOVER_ANSWER_MS;

	/*
	 * If the new master does not answer INFO, assume after a while that it accepts writes: its
	 * node saw ROLE master before it acquired the VIP.
	 */
	if (!handover_answered(h, HANDOVER_PROBE))
		return patient || h->min_replicas > 0 ? "it does not answer INFO" : NULL;
	if (!new->master)
		return "it is a replica again";
	/*
	 * The new master's min-replicas-to-write may differ from the old one's, so give all
	 * replicas some time to connect.
	 */
	if (new->needs_replicas &&
	    (new->good_replicas < needed || (patient && new->good_replicas < h->replicas_before)))
		return text_of("min-replicas-to-write is set, and %d replicas count for it",
		    new->good_replicas);
	return NULL;
}

static bool
acquired(const struct handover *h, const struct handover_facts *f)
{
	return f->successor.epoch > h->epoch && f->successor.holds &&
	       f->successor.hold_epoch >= f->successor.epoch;
}

/*
 * Starts waiting for the new holder's mover script to attach the VIP, and extends the time limit by
 * that script's timeout. There is no extension if svipd is stopping, because staying would not help
 * the script.
 */
static void
await_attach(struct handover *h, const struct handover_facts *f)
{
	if (h->attaching)
		return;
	h->attaching = true;
	if (h->opt.kind != HANDOVER_STOPPING)
		h->limit = max_ms(h->limit, h->now + f->attach_ms);
	handover_enter(h, HANDOVER_MOVING, "waiting for the mover on %s", f->successor.node);
}

/*
 * Ends the handover of a dead master once another node holds the VIP. The dead master's last writes
 * cannot be verified. If it comes back, protect.c has it demoted.
 */
static unsigned
verify_dead(struct handover *h, const struct handover_facts *f)
{
	if (acquired(h, f) && h->opt.kind == HANDOVER_STOPPING)
		return handover_fail(h, "have the application verify its latest writes",
		    "%s has the addresses at epoch %" PRIu64
		    ", but acknowledged writes may be lost: the old master's offset is unknown",
		    f->successor.node, f->successor.hold_epoch);
	if (acquired(h, f))
		handover_enter(h, HANDOVER_DONE, "%s holds at epoch %" PRIu64, f->successor.node,
		    f->successor.hold_epoch);
	return 0;
}

unsigned
handover_verify(struct handover *h, const struct handover_facts *f)
{
	bool local = handover_answered(h, HANDOVER_ASK_INFO | HANDOVER_DEMOTE) ||
	             f->master.error != NULL || h->now - h->moved > HANDOVER_ANSWER_MS;
	const char *lost;

	if (handover_is_dead(h))
		return verify_dead(h, f);
	if (!local || !acquired(h, f) || unwritable(h) != NULL)
		return handover_ask(h, HANDOVER_PROBE);
	lost = loss(h, f);
	if (lost == NULL && f->successor.unattached != NULL)
		await_attach(h, f);
	else if (lost != NULL && handover_is_forced(h) && h->opt.kind == HANDOVER_OPERATOR)
		handover_enter(h, HANDOVER_DONE,
		    "%s has the addresses at epoch %" PRIu64
		    "; acknowledged writes may be lost: %s",
		    f->successor.node, f->successor.hold_epoch, lost);
	else if (lost != NULL)
		handover_fail(h, "have the application verify its latest writes",
		    "%s has the addresses at epoch %" PRIu64
		    ", but acknowledged writes may be lost: %s",
		    f->successor.node, f->successor.hold_epoch, lost);
	else
		handover_enter(h, HANDOVER_DONE, "%s has the addresses at epoch %" PRIu64,
		    f->successor.node, f->successor.hold_epoch);
	return 0;
}

void
handover_overdue(struct handover *h, const struct handover_facts *f)
{
	const char *late =
	    text_of("not done within %lld ms", (long long)(h->now - h->began) / 100 * 100);

	if (h->moved == 0)
		handover_fail(h,
		    "see the logs of Sentinel and the replicas; «svipctl status» shows whether the failover is still pending",
		    "%s: no majority reports a new master; probably the chosen replica is frozen or rejects Sentinel's commands (rename-command CONFIG or REPLICAOF, an ACL), or %s has stopped",
		    late, h->attempt.following ? "the leading Sentinel" : h->request.name);
	else if (!acquired(h, f))
		handover_fail(h, "run «svipctl why» on the new master's node",
		    "%s: the master has moved, but no node has acquired the addresses", late);
	else if (f->successor.unattached != NULL)
		handover_fail(h, "run «svipctl why» on the new master's node",
		    "%s: %s has the addresses, but clients may not reach it: its mover %s", late,
		    f->successor.node, f->successor.unattached);
	else
		handover_fail(h,
		    "check «INFO replication» on the new master, and masterauth on its replicas",
		    "%s: %s has the addresses, but its Redis is not known to accept writes: %s",
		    late, f->successor.node,
		    unwritable(h) != NULL ? unwritable(h) : "no time was left");
}
