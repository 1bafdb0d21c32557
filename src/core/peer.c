/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Checks incoming heartbeats and fills outgoing ones. A heartbeat counts only if it comes from the
 * peer's established process. A process becomes established by echoing a recent heartbeat of this
 * process, so a replay from an earlier process of either node is never taken as current.
 */
#include "peer.h"

#include <string.h>

#include "consent.h"
#include "joint.h"
#include "lease.h"

enum {
	/*
	 * An echo of one of our heartbeats is stale after this time, or after two heartbeat
	 * intervals if that is longer.
	 */
	FRESH_MS = 5000,
	/* Minimum interval between replies to different new processes of a peer. */
	GREET_US = 100000,
	/*
	 * A peer counts as not responding after SILENT_MS_MIN or SILENT_BEATS heartbeat intervals,
	 * whichever is longer.
	 */
	SILENT_MS_MIN = 1500,
	SILENT_BEATS = 3,
};

void
peer_init(struct peer *p)
{
	memset(p, 0, sizeof(*p));
	p->heard = p->echoed = p->unknown = SVIP_LONG_AGO;
	p->joined = SVIP_NEVER;
}

static int
index_of(const struct core *c, const uint8_t node[16])
{
	for (int i = 0; i < c->conf.n_nodes; i++) {
		if (i != c->conf.self && memcmp(c->conf.node[i], node, 16) == 0)
			return i;
	}
	return -1;
}

static uint64_t
fresh_us(const struct core *c)
{
	return (uint64_t)max_ms(FRESH_MS, 2 * c->conf.heartbeat_ms) * 1000;
}

/* Returns the heartbeat's echo of a recent heartbeat of this process, or NULL if it has none. */
static const struct hb_echo *
fresh_echo(const struct core *c, const struct heartbeat *hb, uint64_t now_us)
{
	for (int i = 0; i < hb->n_echoes; i++) {
		const struct hb_echo *e = &hb->echo[i];

		if (e->incarnation != c->conf.incarnation || e->held_us == UINT32_MAX ||
		    memcmp(e->node, c->conf.node[c->conf.self], 16) != 0)
			continue;
		if (e->sent_us <= now_us && now_us - e->sent_us <= fresh_us(c))
			return e;
	}
	return NULL;
}

static bool
retired(const struct peer *p, uint64_t incarnation)
{
	for (int i = 0; i < CORE_RETIRED_MAX; i++) {
		if (p->retired[i] == incarnation)
			return true;
	}
	return false;
}

/*
 * Remembers a new process of a peer that has not echoed our heartbeats yet, so that our next
 * heartbeat echoes that process. Returns PEER_NEW the first time, and otherwise PEER_REFUSED.
 */
static enum peer_verdict
hear_candidate(struct peer *p, const struct heartbeat *hb, uint64_t now_us)
{
	bool met = hb->incarnation == p->cand_incarnation;
	bool another = p->cand_incarnation != 0 && !met && now_us - p->cand_heard_us < GREET_US;

	/* Refuse replays. `another` rate-limits replies to replays of several old processes. */
	if (another || retired(p, hb->incarnation) || (met && hb->sequence <= p->cand_sequence)) {
		p->refused_count++;
		return PEER_REFUSED;
	}
	p->cand_incarnation = hb->incarnation;
	p->cand_sequence = hb->sequence;
	p->cand_sent_us = hb->sent_us;
	p->cand_heard_us = now_us;
	/*
	 * Allow for the new process's guard (how late it may release) from now on. Our next
	 * heartbeat echoes that process, which then assumes that this node knows its guard.
	 */
	if (hb->guard_ms > p->cand_guard_ms)
		p->cand_guard_ms = hb->guard_ms;
	return met ? PEER_REFUSED : PEER_NEW;
}

static void
establish(struct core *c, int i, const struct heartbeat *hb)
{
	struct peer *p = &c->peer[i];

	if (p->incarnation != 0) {
		p->retired[p->retired_next] = p->incarnation;
		p->retired_next = (p->retired_next + 1) % CORE_RETIRED_MAX;
	}
	if (hb->incarnation == p->cand_incarnation)
		p->cand_guard_ms = 0;
	p->incarnation = hb->incarnation;
	p->cand_incarnation = 0;
	p->file = 0;
	p->joined = SVIP_NEVER; /* only the new process's reports count */
	CORE_EACH(n, c)
		memset(&c->inst[n].peer[i], 0, sizeof(c->inst[n].peer[i]));
}

static void
note_node(
    const struct core *c, struct peer *p, const struct heartbeat *hb, svip_ms now, uint64_t now_us)
{
	p->sequence = hb->sequence;
	p->sent_us = hb->sent_us;
	p->heard_us = now_us;
	p->heard = now;
	p->version = hb->version;
	p->lease_ms = hb->lease_ms;
	p->guard_ms = hb->guard_ms;
	p->serial = hb->serial;
	for (int i = 0; i < hb->n_words; i++) {
		if (hb->word[i].key == HB_WORD_FILE)
			p->file = hb->word[i].value;
	}
	p->maintenance = hb->maintenance;
	p->observe = hb->observe;
	p->leaving = hb->leaving;
	p->heard_config = true;
	p->joint = hb->joint;
	memcpy(p->digest_next, hb->digest_next, SVIP_DIGEST_LEN);
	memcpy(p->digest_safety, hb->digest_safety, SVIP_DIGEST_LEN);
	memcpy(p->digest_all, hb->digest_all, SVIP_DIGEST_LEN);
	peer_compare(c, p);
}

void
peer_compare(const struct core *c, struct peer *p)
{
	if (!p->heard_config)
		return;
	if (c->joint.on && p->joined == SVIP_NEVER && joint_follows(c, p))
		p->joined = p->heard;
	if (!joint_shared(c, p))
		p->config = CONFIG_UNSAFE;
	else if (!joint_same(c, p))
		p->config = CONFIG_DIFFERS;
	else
		p->config = CONFIG_SAME;
}

enum peer_verdict
peer_hear(struct core *c, const struct heartbeat *hb, svip_ms now, uint64_t now_us, int *index)
{
	int i = index_of(c, hb->node);
	uint64_t joint_us = (uint64_t)c->joint.since * 1000;
	const struct hb_echo *echo;
	struct peer *p;

	*index = i;
	if (i == -1 || hb->incarnation == c->conf.incarnation)
		return PEER_REFUSED;
	p = &c->peer[i];
	echo = fresh_echo(c, hb, now_us);
	if (hb->incarnation != p->incarnation) {
		enum peer_verdict v = hear_candidate(p, hb, now_us);

		/*
		 * Of two processes of one peer, accept the one that has echoed the later heartbeat
		 * of this node. A delayed datagram can let a dead process win, but only briefly:
		 * the running process soon echoes a still later heartbeat.
		 */
		if (echo == NULL || echo->sent_us <= p->echo_us)
			return v;
		establish(c, i, hb);
	} else if (hb->sequence <= p->sequence) {
		/*
		 * Count only lower numbers as errors. A heartbeat arrives twice if it is sent by
		 * both multicast and unicast.
		 */
		if (hb->sequence < p->sequence)
			p->refused_count++;
		return PEER_REFUSED;
	}
	/*
	 * An operator may have declared the peer absent. Cancel that if this heartbeat was sent
	 * after the declaration; merely arriving after it proves nothing.
	 */
	if (now_us > joint_us + FRESH_MS * 1000 || (echo != NULL && echo->sent_us > joint_us))
		c->joint.absent &= ~(1u << i);
	note_node(c, p, hb, now, now_us);
	if (echo == NULL)
		return PEER_KNOWN;
	p->echoed = now;
	if (p->echo_us < echo->sent_us)
		p->echo_us = echo->sent_us;
	if (now_us - echo->sent_us >= echo->held_us)
		p->rtt_us = (uint32_t)(now_us - echo->sent_us - echo->held_us);
	return PEER_FRESH;
}

static svip_ms
silence_ms(const struct core *c)
{
	return max_ms(SILENT_BEATS * c->conf.heartbeat_ms, SILENT_MS_MIN);
}

bool
peer_alive(const struct core *c, int p, svip_ms now)
{
	return now - c->peer[p].heard <= silence_ms(c);
}

enum core_peer_state
core_peer_state(const struct core *c, int p, svip_ms now)
{
	if (peer_alive(c, p, now))
		return PEER_ALIVE;
	return now - c->peer[p].unknown <= silence_ms(c) ? PEER_UNKNOWN : PEER_SILENT;
}

bool
core_peer_two_way(const struct core *c, int p, svip_ms now)
{
	return peer_alive(c, p, now) && now - c->peer[p].echoed <= silence_ms(c);
}

uint32_t
peer_missing(const struct core *c, uint32_t nodes)
{
	return ((1u << c->conf.n_nodes) - 1) & ~(nodes | 1u << c->conf.self);
}

svip_ms
peer_lease_max(const struct core *c)
{
	svip_ms max = c->joint.on ? c->joint.terms.lease_ms : c->conf.terms.lease_ms;

	for (int i = 0; i < c->conf.n_nodes; i++) {
		if (c->peer[i].heard_config)
			max = max_ms(max, c->peer[i].lease_ms);
	}
	return max;
}

svip_ms
peer_guard_max(const struct core *c)
{
	const struct core_joint *j = &c->joint;
	const struct core_guards *guard = j->on ? &j->terms.guard : &c->conf.terms.guard;
	svip_ms max = guard->least_ms;

	for (int i = 0; i < c->conf.n_nodes; i++) {
		const struct peer *p = &c->peer[i];
		svip_ms theirs = p->guard_ms;

		if (i == c->conf.self)
			continue;
		/*
		 * A peer that advertises more than the least guard has no nftables. Assume at least
		 * unheard_ms, so that safety does not depend on its allowing for clock-drift.
		 */
		if (!p->heard_config || theirs > guard->least_ms)
			theirs = max_ms(theirs, guard->unheard_ms);
		/* The peer may already use the next configuration, so allow for that guard too. */
		if (j->on && p->joined == SVIP_NEVER)
			theirs = max_ms(theirs, j->next.terms.guard.unheard_ms);
		max = max_ms(max, max_ms(theirs, p->cand_guard_ms));
	}
	return max;
}

svip_ms
peer_wait(const struct core *c)
{
	return lease_wait(peer_lease_max(c), peer_guard_max(c), c->conf.terms.drift_ppm);
}

bool
peer_guard_known(const struct core *c)
{
	if (c->conf.terms.guard.own_ms <= c->conf.terms.guard.least_ms)
		return true;
	/*
	 * Each peer must have echoed a heartbeat of this process, which proves that it has received
	 * this node's guard.
	 */
	for (int i = 0; i < c->conf.n_nodes; i++) {
		if (i != c->conf.self && c->peer[i].incarnation == 0)
			return false;
	}
	return true;
}

bool
peer_config_unsafe(const struct core *c, svip_ms now)
{
	svip_ms wait = peer_wait(c);
	/*
	 * Ignore nodes that an operator has declared absent, once their leases have expired. They
	 * will come back with this node's configuration.
	 */
	uint32_t gone = now >= c->joint.since + wait ? c->joint.absent : 0;

	for (int i = 0; i < c->conf.n_nodes; i++) {
		if (c->peer[i].heard_config && c->peer[i].config == CONFIG_UNSAFE &&
		    (gone >> i & 1) == 0)
			return true;
	}
	return false;
}

/*
 * RECORDS is the most records that one instance needs: its own and one for consent. Every heartbeat
 * has room for both. OTHERS is the number of extension fields that core_heartbeat() leaves free for
 * its caller to add with hb_say().
 */
enum { RECORDS = 2, OTHERS = 2 };

/* Adds as many extension fields as fit beside one instance, rotating through all of them. */
static void
put_words(struct core *c, struct heartbeat *hb, int fit)
{
	struct hb_word all[SVIP_SENTINELS_MAX + 1];
	unsigned n = 0;

	for (int s = 0; s < c->conf.n_sentinels; s++) {
		if (c->who[s].stored && c->who[s].seen)
			all[n++] = (struct hb_word){ c->who[s].entry, c->who[s].id };
	}
	/* Send c->file even if it is 0, so that peers learn when a pending file is reverted. */
	all[n++] = (struct hb_word){ HB_WORD_FILE, c->file };
	while (hb->n_words < (int)n && hb->n_words < HB_WORDS_MAX - OTHERS &&
	       hb->n_words / 2 + RECORDS < fit)
		hb->word[hb->n_words++] = all[c->next_word++ % n];
}

int
core_heartbeat(struct core *c, int first, svip_ms now, uint64_t now_us, struct heartbeat *hb)
{
	int n = 0, fit, next = first;

	memset(hb, 0, offsetof(struct heartbeat, echo));
	hb->cluster = c->conf.cluster;
	memcpy(hb->node, c->conf.node[c->conf.self], 16);
	hb->incarnation = c->conf.incarnation;
	hb->sequence = ++c->sequence;
	hb->sent_us = now_us;
	hb->version = c->conf.version;
	hb->lease_ms = (uint32_t)c->conf.terms.lease_ms;
	/*
	 * During a configuration change, advertise the larger of the two guards, because peers keep
	 * relying on the value afterwards.
	 */
	hb->guard_ms =
	    (uint32_t)(c->joint.on ? c->joint.terms.guard.own_ms : c->conf.terms.guard.own_ms);
	/*
	 * During a change, advertise the next configuration's serial, so that nodes without that
	 * configuration learn of it.
	 */
	hb->serial = c->joint.on ? c->joint.next.serial : c->conf.serial;
	memcpy(hb->digest_safety, c->conf.digest_safety, SVIP_DIGEST_LEN);
	memcpy(hb->digest_all, c->conf.digest_all, SVIP_DIGEST_LEN);
	hb->joint = c->joint.on;
	if (c->joint.on)
		memcpy(hb->digest_next, c->joint.next.digest_safety, SVIP_DIGEST_LEN);
	joint_tell(c, hb);
	hb->maintenance = c->maintenance;
	hb->observe = c->conf.observe;
	hb->leaving = c->stopping;
	for (int i = 0; i < c->conf.n_nodes; i++) {
		const struct peer *p = &c->peer[i];
		struct {
			uint64_t incarnation, sent_us, heard_us;
		} e[2] = {
			{ p->incarnation, p->sent_us, p->heard_us },
			{ p->cand_incarnation, p->cand_sent_us, p->cand_heard_us },
		};

		for (int k = 0; k < 2; k++) {
			struct hb_echo *echo = &hb->echo[n];
			uint64_t held = now_us - e[k].heard_us;

			if (e[k].incarnation == 0 || held > fresh_us(c))
				continue;
			memcpy(echo->node, c->conf.node[i], 16);
			echo->incarnation = e[k].incarnation;
			echo->sent_us = e[k].sent_us;
			echo->held_us = (uint32_t)held;
			n++;
		}
	}
	hb->n_echoes = n;
	fit = hb_instances_fit(n, hb->joint);
	hb->n_instances = hb->n_words = 0;
	/*
	 * Extension fields are not urgent, so they are sent at most twice per heartbeat interval,
	 * and not with every claim or yield. Some room is left for the caller's hb_say().
	 */
	if (first == 0 && now >= c->words_at) {
		c->words_at = now + c->conf.heartbeat_ms / 2;
		put_words(c, hb, fit);
		fit -= fit > HB_WORDS_MAX ? HB_WORDS_MAX / 2 : (hb->n_words + 1) / 2;
	}
	while (next < c->end && hb->n_instances < fit) {
		const struct instance *in = &c->inst[next];
		struct hb_instance *out = &hb->instance[hb->n_instances], more;
		bool both = in->used && consent_tell(in, now, &more);

		if (both && hb->n_instances + RECORDS > fit)
			break;
		next++;
		if (!in->used)
			continue;
		hb->n_instances += 1 + both;
		if (both)
			out[1] = more;
		memset(out, 0, sizeof(*out));
		out->id = in->id;
		out->state = (uint8_t)in->state;
		out->holding =
		    in->kernel != KERNEL_CLEAR && in->kernel != KERNEL_UNKNOWN && !c->conf.observe;
		out->hold_epoch = out->holding ? in->hold_epoch : 0;
		out->lease_left_ms = out->holding ? (uint32_t)max_ms(in->lease_end - now, 0) : 0;
		out->claim_epoch = in->claim_id != 0 ? in->claim_epoch : 0;
		out->claim_id = in->claim_id;
		out->yield_epoch = in->yield_id != 0 ? in->yield_epoch : 0;
		out->yield_id = in->yield_id;
	}
	return next;
}
