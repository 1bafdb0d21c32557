/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Samples the local Redis from its promotion until it is a replica again, and sends the peers the
 * offset of its last write, because this host may be dead by the time they need it. Sends only
 * INFO.
 */
#include "loss_watch.h"

#include <string.h>

#include "cluster/master.h"
#include "cluster/pause.h"
#include "cluster/sample.h"
#include "move_log.h"
#include "os/clock.h"
#include "priority/relink.h"
#include "runtime/context.h"
#include "runtime/records.h"

enum {
	/* The interval for resending an unchanged offset of the last write to the peers. */
	REPEAT_MS = 5000,
	/* A Redis that has not answered INFO for this long has hung. */
	HANG_MS = 1000,
};

static uint64_t greeted[SVIP_NODES_MAX]; /* each peer's incarnation when last heard */

/*
 * Stores the offset of a master's last write in its history entry. Returns false if `end` is not
 * newer than what is stored.
 */
static bool
note_end(int instance, struct move *m, const struct loss_end *end)
{
	if (end->replid == m->end.replid && !loss_end_newer(end, &m->end))
		return false;
	/* A restart must not make the history forget the last write before it. */
	if (m->end.least != 0 && end->least == 0)
		move_log_put(instance, m);
	m->end = *end;
	m->end_us = clock_wall_us();
	return true;
}

/* ---- the local Redis ---- */

static bool
fill_end(int instance, struct record *r)
{
	const struct move *own = &master_of(instance)->loss.own;

	r->write_end = (struct record_write_end){ .epoch = own->epoch,
		.replid = own->end.replid,
		.least = own->end.least,
		.most = own->end.most,
		.rate = own->end.rate,
		.final = own->end.final };
	return own->end.replid != 0;
}

static void
send_end(int instance, struct loss_watch *w)
{
	if (w->own.end.replid == 0)
		return;
	records_queue(RECORD_WRITE_END, instance, fill_end);
	w->sent = clock_ms();
}

/* Returns false if the promoted Redis was not in the stream that clients last wrote to. */
static bool
has_followed_previous(int instance, const struct loss_watch *w, const struct dataset *data)
{
	if (w->previous_replid == 0)
		return data->fork.replid != 0;
	return relink_origin(instance, data->fork).replid == w->previous_replid;
}

static void
read_fork(int instance, struct loss_watch *w, const struct dataset *data, bool has_backlog)
{
	if (!w->promoted || !data->master || data->loading)
		return;
	w->promoted = false;
	/* A replica that drops its data for a load frees its backlog, but keeps its position. */
	w->master.has_keys = !dataset_emptied(
	    data, w->previous_keys, has_backlog && has_followed_previous(instance, w, data));
	/*
	 * Record the offset at which Redis was promoted. One that has never been a replica reports
	 * none, and that of an emptied one means nothing, so use their current offset. One that
	 * has not been demoted since it was last the master still reports that earlier promotion.
	 */
	w->master.fork =
	    data->fork.replid != 0 && w->master.has_keys && data->at.replid != w->earlier_replid
	        ? relink_origin(instance, data->fork)
	        : data->at;
	move_log_put(instance, &w->master);
}

static void
read_rejected(int instance, struct loss_watch *w, const struct replication_info *info)
{
	if (!w->uncounted || info->run_id[0] == '\0')
		return;
	w->uncounted = false;
	w->master.rejected = roster_has_rejected(&master_of(instance)->roster, info);
	if (w->master.rejected)
		move_log_put(instance, &w->master);
}

static void
read_link(int instance, struct loss_watch *w, const struct dataset *data)
{
	if (loss_links_add(&w->own.links, &(struct loss_link){ data->at.replid, data->fork }))
		move_log_put(instance, &w->own);
}

/* The peers learn this from the history, so it is recorded as soon as it changes. */
static void
note_in_sync(int instance, struct loss_watch *w)
{
	/* Only a write takes a replica out of sync, and a restart does not. */
	uint64_t in_sync = w->track.in_sync | (w->track.end.least == 0 ? w->own.in_sync : 0);
	struct move m;

	if (w->own.in_sync_us != 0 ? in_sync == w->own.in_sync : w->track.end.least == 0)
		return;
	w->own.in_sync = in_sync;
	w->own.in_sync_us = clock_wall_us();
	m = w->own;
	m.end = (struct loss_end){ 0 }; /* The file must not keep an end that is soon outdated. */
	m.end_us = 0;
	move_log_put(instance, &m);
}

/*
 * Returns true if a failover is still judged by the last write before the master's restart. That
 * ends with a new write, or when the master has passed its check and a replica follows it.
 */
static bool
keeps_earlier_end(int instance, const struct loss_watch *w, const struct replication_info *info)
{
	bool may_serve = context_get()->core.inst[instance].role_master;

	if (w->own.end.replid == w->track.end.replid || w->track.end.least != 0)
		return false;
	/* This is the first sample since a promotion, or else since svipd has started. */
	if (w->own.end.replid == 0)
		return !may_serve && w->master.fork.replid == 0;
	return !may_serve || replication_count_online(info) == 0;
}

void
loss_watch_sample(int instance, svip_ms asked, const struct replication_info *info)
{
	const struct context *d = context_get();
	struct loss_watch *w = &master_of(instance)->loss;
	struct dataset data;

	if (!d->core.inst[instance].used || !w->tracking)
		return;
	if (clock_ms() - min_ms(w->unanswered ?: asked, asked) > HANG_MS ||
	    (w->track.at != 0 && pause_last_end(instance) > w->track.at))
		loss_track_woke(&w->track, clock_ms());
	w->unanswered = 0;
	dataset_read(&data, info);
	read_rejected(instance, w, info);
	read_fork(instance, w, &data, info->backlog_from != 0);
	read_link(instance, w, &data);
	if (!loss_track_add(&w->track, info, d->set->n_sentinels, asked)) {
		w->tracking = w->me;
		w->track = (struct loss_track){ 0 };
		return;
	}
	note_in_sync(instance, w);
	if (keeps_earlier_end(instance, w, info)) {
		w->tracking = w->me || !w->track.end.final;
		return;
	}
	if (!note_end(instance, &w->own, &w->track.end))
		return;
	send_end(instance, w);
	if (w->me) {
		(void)note_end(instance, &w->master, &w->own.end);
		return;
	}
	move_log_put(instance, &w->own);
	w->tracking = !w->own.end.final;
}

static void
on_info(int instance, svip_ms asked, const struct replication_info *info, enum reply_fault fault,
    const char *text)
{
	if (fault == REPLY_FINE)
		loss_watch_sample(instance, asked, info);
}

bool
loss_watch_is_tracking(int instance)
{
	return master_of(instance)->loss.tracking;
}

void
loss_watch_asked(int instance, svip_ms now)
{
	if (master_of(instance)->loss.unanswered == 0)
		master_of(instance)->loss.unanswered = now;
}

void
loss_watch_poll(int instance)
{
	struct loss_watch *w = &master_of(instance)->loss;

	if (w->tracking && w->uncounted)
		(void)sample_request_full(instance, on_info);
	else if (w->tracking && !w->own.end.final)
		(void)sample_request(instance, clock_ms(), on_info);
}

/* ---- changes of master ---- */

static void
next_master(int instance, struct loss_watch *w, const struct master_view *named)
{
	struct context *d = context_get();
	const struct timeline *log = &d->slot[instance].timeline;

	if (w->master.end.replid != 0)
		move_log_put(instance, &w->master);
	d->slot[instance].epochs = (struct slot_epochs){ .known = true,
		.follows = d->slot[instance].epochs.known,
		.current = named->epoch,
		.previous = w->master.epoch,
		.since = clock_ms() };
	w->previous_us = w->master.wall_us;
	w->previous_keys = log->epoch == w->master.epoch ? timeline_keys(log) : UINT64_MAX;
	w->previous_replid = log->epoch == w->master.epoch ? log->replid : 0;
	w->promoted = w->uncounted = named->me && d->slot[instance].epochs.follows && !w->me;
	w->me = named->me;
	w->master = (struct move){ .wall_us = clock_wall_us(),
		.epoch = named->epoch,
		.gap_ms = -1,
		.observed = d->set->observe };
	if (named->epoch < d->slot[instance].epochs.previous)
		w->master.reset_us = w->master.wall_us;
	if (!w->me || d->set->n_nodes == 1)
		return;
	w->tracking = true;
	w->unanswered = 0;
	w->earlier_replid = w->track.end.replid;
	w->own = w->master;
	w->own.to = d->set->node[d->set->self];
	w->track = (struct loss_track){ 0 };
	loss_watch_poll(instance);
}

void
loss_watch_look(int instance, svip_ms now)
{
	const struct context *d = context_get();
	struct loss_watch *w = &master_of(instance)->loss;
	struct master_view named = context_master(instance, now);

	if (w->me && now - w->sent >= REPEAT_MS)
		send_end(instance, w);
	if (!named.majority)
		return;
	if (!d->slot[instance].epochs.known || named.epoch != w->master.epoch || named.me != w->me)
		next_master(instance, w, &named);
	if (w->master.to.family != 0 || named.node == -1)
		return;
	w->master.to = d->set->node[named.node];
	w->master.lacked_ms = (svip_ms)d->slot[instance].max_loss.node[named.node].lacks_s * 1000;
	move_log_put(instance, &w->master);
}

/* ---- heartbeats ---- */

static void
hear_end(int node, int instance, const struct record_write_end *r)
{
	struct loss_watch *w = &master_of(instance)->loss;
	const struct loss_end end = { .replid = r->replid,
		.least = r->least,
		.most = r->most,
		.rate = r->rate,
		.final = r->final };
	struct move former = { .wall_us = w->previous_us,
		.epoch = r->epoch,
		.to = context_get()->set->node[node],
		.gap_ms = -1,
		.observed = context_get()->set->observe };
	const struct slot_epochs *epochs = &context_get()->slot[instance].epochs;

	if (!epochs->known)
		return;
	if (r->epoch == w->master.epoch && svip_addr_same(&former.to, &w->master.to))
		(void)note_end(instance, &w->master, &end);
	/*
	 * Record the previous master's last write, too: its svipd may stop after a handover, before
	 * it has sent its history. A late report may be from Sentinels that have reset their
	 * epochs.
	 */
	else if (epochs->follows && r->epoch == epochs->previous &&
	         (end.final || clock_ms() - epochs->since < REPEAT_MS) &&
	         note_end(instance, &former, &end))
		move_log_put(instance, &former);
}

void
loss_watch_heard(int node, const struct heartbeat *hb)
{
	const struct core *core = &context_get()->core;
	struct records_reader r = { 0 };

	/* Resend the last-write offsets to a peer that has restarted, and so has lost them. */
	if (greeted[node] != hb->incarnation) {
		greeted[node] = hb->incarnation;
		CORE_EACH(s, core) {
			if (master_of(s)->loss.me)
				send_end(s, &master_of(s)->loss);
		}
	}
	while (records_next(&r, hb, RECORD_WRITE_END))
		hear_end(node, r.instance, &r.record.write_end);
}
