/* SPDX-License-Identifier: BSD-2-Clause */
/* Gathers the facts for priority/doubt.c. Must change nothing in Redis. */
#include "doubt_watch.h"

#include <string.h>

#include "cluster/liveness.h"
#include "cluster/master.h"
#include "cluster/remote_check.h"
#include "cluster/target_share.h"
#include "os/clock.h"
#include "runtime/context.h"
#include "runtime/host_names.h"

enum {
	/*
	 * A node reports its Redis several times a second, unless that is in step with its master.
	 */
	REPORT_VALID_MS = 2000,
	STRANGER = SVIP_NODES_MAX,
	COPIES = DOUBT_COPIES_MAX,
};

static struct doubt_watch *
watch_of(int instance)
{
	return &master_of(instance)->doubt;
}

void
doubt_watch_resume(int instance, const struct doubt_note *note)
{
	watch_of(instance)->doubt.note = *note;
	watch_of(instance)->at_start = note->past;
	if (note->kind == DOUBT_SHARED)
		remote_check_resume(instance);
}

void
doubt_watch_clear(int instance)
{
	watch_of(instance)->doubt = (struct doubt){ .blocks = false };
	watch_of(instance)->is_waived = false;
}

static bool
has_peer_with(int instance, unsigned flags, unsigned without)
{
	const struct core *c = &context_get()->core;

	for (int node = 0; node < c->conf.n_nodes; node++) {
		if (node != c->conf.self &&
		    (target_share_flags(instance, node) & (flags | without)) == flags)
			return true;
	}
	return false;
}

static bool
is_doubt_offered(int instance)
{
	return has_peer_with(instance, TARGET_LOSS_DOUBT, 0);
}

bool
doubt_watch_peer_waits(int instance)
{
	return is_doubt_offered(instance) ||
	       has_peer_with(instance, TARGET_LOSS_BEYOND, TARGET_LOSS_EMPTY);
}

/* ---- the local Redis ---- */

/* An upstream that is on no node may be the master under another address. */
static bool
follows_other_node(const struct replication_info *info, const struct master_view *m)
{
	struct svip_host upstream = info->upstream;
	int node;

	if (info->master || m->node == -1 || svip_host_id(&upstream) == m->id)
		return false;
	(void)host_names_resolve(&upstream);
	node = master_view_redis_node(context_get()->set, &slot_of(m->instance)->names, &upstream);
	return node != -1 && node != m->node;
}

bool
doubt_watch_sample(int instance, const struct replication_info *info,
    const struct record_replica *own, bool within)
{
	struct doubt_watch *w = watch_of(instance);
	const struct master_view m = context_master(instance, clock_ms());
	const struct doubt_facts f = { .master = &m,
		.data = &sample_of(instance)->data,
		.follows_other = follows_other_node(info, &m),
		.within = within,
		.peer_doubts = !w->doubt.had_contact && is_doubt_offered(instance),
		.is_remote_check_working = remote_check_judge(instance) == REMOTE_CHECK_WORKS };

	doubt_judge(&w->doubt, &f);
	if (w->doubt.note.kind == DOUBT_SHARED || doubt_may_share(&w->doubt, &f))
		remote_check_read_settings(instance, m.now);
	doubt_watch_hear_replica(instance, m.core->conf.self, own);
	if (!doubt_has_met_master(&f) && m.majority)
		past_share_send(instance, &w->doubt.note.past);
	return w->doubt.blocks;
}

/* ---- the other copies ---- */

void
doubt_watch_hear_replica(int instance, int node, const struct record_replica *said)
{
	struct doubt_peer *p = &watch_of(instance)->peer[node];

	p->said = *said;
	p->said_at = clock_ms();
}

void
doubt_watch_listed(int instance, const struct survey *f)
{
	struct doubt_watch *w = watch_of(instance);

	for (int i = 0; i < COPIES; i++)
		w->peer[i].promotable = false;
	for (const struct survey_sentinel *s = f->sentinel; s < f->sentinel + f->n_sentinels; s++) {
		for (int i = 0; s->listed && i < s->n_replicas; i++) {
			const struct replication_candidate *c = &s->replica[i];
			const struct roster_entry *e =
			    roster_find(&master_of(instance)->roster, &c->host);
			int node = facts_node(f, &c->host);
			struct doubt_peer *p = &w->peer[node == -1 ? STRANGER : node];

			if (c->down || c->priority == 0 || !c->linked)
				continue;
			p->promotable = true;
			/* A replica that has no offset reports 1. */
			p->listed.at.offset = c->offset > 1 ? c->offset : 0;
			p->listed.keys =
			    e == NULL || !e->answer.answered || dataset_has_keys(&e->answer.data);
		}
	}
}

/* A node that doubts blocks its Redis, or waives that, unless it lacks the permission. */
static bool
is_under_control(unsigned flags)
{
	if ((flags & (TARGET_CONFIG_DENIED | TARGET_CONFIG_RENAMED)) != 0)
		return false;
	return (flags & (TARGET_LOSS_DOUBT | TARGET_LOSS_BLOCKED)) != 0;
}

static struct doubt_copy
read_node_copy(int instance, int node)
{
	const struct doubt_peer *p = &watch_of(instance)->peer[node];
	const struct past_report report = past_share_get(instance, node);
	struct doubt_copy copy = {
		.runs = p->promotable, .unblockable = p->promotable, .data = p->listed
	};

	if (p->said_at == 0 || clock_ms() - p->said_at > REPORT_VALID_MS)
		return copy;
	copy.runs = copy.reported = true;
	copy.blocked = is_under_control(target_share_flags(instance, node));
	/* Sentinel reads no priority of a master, and one that loads cannot be demoted. */
	copy.unblockable = p->said.master || (p->promotable && !copy.blocked);
	copy.data = (struct dataset){ .at = { p->said.replid, p->said.offset },
		.keys = p->said.keys,
		.loading = p->said.loading,
		.priority_0 = copy.blocked,
		.unlinked_s = report.at != 0 ? INT32_MAX : 0,
		.past = report.past };
	return copy;
}

static void
read_copies(const struct master_view *m, struct doubt_copy copy[COPIES])
{
	const struct doubt_peer *stranger = &watch_of(m->instance)->peer[STRANGER];

	memset(copy, 0, COPIES * sizeof(copy[0]));
	for (int node = 0; node < m->core->conf.n_nodes; node++) {
		if (node != m->node)
			copy[node] = read_node_copy(m->instance, node);
	}
	/* Behind NAT, a Redis that seems to be on no node may be that of a peer with a waiver. */
	if (stranger->promotable &&
	    !has_peer_with(m->instance, TARGET_LOSS_DOUBT, TARGET_LOSS_BLOCKED))
		copy[STRANGER] = (struct doubt_copy){
			.runs = true, .unblockable = true, .data = stranger->listed
		};
}

bool
doubt_watch_is_suspended(int instance)
{
	const struct master *m = master_of(instance);

	return m->doubt.doubt.note.kind == DOUBT_SHARED && !m->max_loss.block.proven &&
	       remote_check_judge(instance) != REMOTE_CHECK_WORKS &&
	       liveness_is_unattended(
	           &context_get()->core, slot_of(instance)->trigger.node, clock_ms());
}

void
doubt_watch_update_waiver(int instance, bool is_proven)
{
	struct doubt_watch *w = watch_of(instance);
	struct doubt_copy copy[COPIES];
	struct master_view m;

	w->is_waived = false;
	if (!w->doubt.blocks || is_proven)
		return;
	m = context_master(instance, clock_ms());
	read_copies(&m, copy);
	w->is_waived = doubt_must_waive(copy, COPIES, m.core->conf.self, &m);
}

void
doubt_watch_report(int instance, struct max_loss_status *status)
{
	const struct master_view m = context_master(instance, clock_ms());
	struct doubt_copy copy[COPIES];

	read_copies(&m, copy);
	for (int node = 0; node < m.core->conf.n_nodes; node++) {
		/* Any other Redis has priority 0 by the operator's choice. */
		copy[node].runs &=
		    copy[node].reported && (copy[node].blocked || copy[node].unblockable);
		status->node[node].has_copy = copy[node].runs;
		status->node[node].keys = copy[node].data.keys;
	}
	status->best = doubt_find_best(copy, COPIES);
	status->unranked = status->best != -1 && !doubt_is_surely_best(copy, COPIES, status->best);
}
