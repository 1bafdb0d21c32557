/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The data of the Redis servers: clients' writes, replication with its histories and offsets, and
 * what survives a restart (Redis' replication.c, and loadDataFromDisk()). Knows nothing of svipd.
 */
#include <stdlib.h>
#include <string.h>

#include "data.h"

enum { WRITE_BYTES = 100, FIRST_KEYS = 20000 };

static struct position
new_history(struct data *d, uint64_t offset)
{
	return (struct position){ ++d->histories, offset };
}

bool
redis_ready(const struct sim *s, int x)
{
	const struct redis *r = &s->data->redis[x];

	return s->redis_up[x] && r->up && s->now >= r->loaded;
}

/* A new connection begins with a PING, which is answered. */
bool
redis_blocks(const struct sim *s, int i)
{
	const struct sentinel *t = &s->sentinel[i];
	const struct redis *r = &s->data->redis[t->master];

	return s->now < r->paused_until && t->answered > r->started;
}

int
redis_lacks(const struct sim *s, int a, int b)
{
	int oldest = 0;

	while (a != b) {
		if (a > b) {
			oldest = a;
			a = s->data->write[a].parent;
		} else {
			b = s->data->write[b].parent;
		}
	}
	return oldest;
}

void
redis_info(const struct sim *s, int x, struct dataset *to)
{
	const struct redis *r = &s->data->redis[x];

	*to = (struct dataset){ .at = r->has.at,
		.fork = r->fork,
		.keys = s->data->write[r->has.last].keys,
		.master = s->redis_master[x],
		.aof = r->keeps == KEEPS_AOF,
		.aof_size =
		    r->keeps == KEEPS_AOF ? s->data->write[r->has.last].keys * WRITE_BYTES : 0,
		.loading = !redis_ready(s, x),
		.syncing = r->link == LINK_SYNC };
}

uint64_t
redis_rated_offset(const struct sim *s, int x)
{
	return s->redis_master[x] ? 0 : s->data->redis[x].has.at.offset;
}

/* ---- roles ---- */

void
redis_promote(struct sim *s, int x)
{
	struct redis *r = &s->data->redis[x];

	if (r->master)
		return;
	r->master = true;
	r->link = LINK_DOWN;
	r->fork = r->has.at;
	r->has.at = new_history(s->data, r->has.at.offset);
	say(s, "redis %d is a master, at offset %llu", x, (unsigned long long)r->has.at.offset);
}

void
redis_follow(struct sim *s, int x, int master)
{
	struct redis *r = &s->data->redis[x];

	if (r->master)
		r->linked = SIM_NEVER;
	s->redis_master[x] = r->master = false;
	r->follows = master;
	r->link = LINK_DOWN;
	r->next = s->now;
	say(s, "redis %d follows %d", x, master);
}

/* ---- restarts ---- */

static void
restart(struct sim *s, int x)
{
	struct data *d = s->data;
	struct redis *r = &d->redis[x];
	int had = r->has.last;

	r->has = r->keeps == KEEPS_SNAPSHOT
	             ? r->snapshot
	             : (struct image){ .last = r->keeps == KEEPS_AOF ? had : 0 };
	r->fork = (struct position){ 0 };
	if (r->master && !d->old_release)
		r->fork = r->has.at;
	if (r->master || r->has.at.history == 0)
		r->has.at = new_history(d, r->fork.offset);
	for (int w = had; r->master && w > r->has.last; w = d->write[w].parent)
		d->write[w].dropped = true;
	r->started = s->now;
	r->run_id = draw64(s) | 1;
	r->loaded = s->now + (r->has.last != 0 ? draw_us(s, 0, d->load) : 0);
	r->link = LINK_DOWN;
	r->linked = SIM_NEVER;
	r->paused_until = r->drops_until = 0;
	say(s, "redis %d starts with write %d of %d, and loads for %.3f s", x, r->has.last, had,
	    (double)(r->loaded - s->now) / SECOND);
}

void
redis_ail(struct sim *s, int x, sim_us lasts)
{
	struct redis *r = &s->data->redis[x];
	int how = draw(s, 6);

	if (s->redis_master[x] || !r->up)
		return;
	say(s, "redis %d %s", x, how < 2 ? "lags" : how < 4 ? "loses its link" : "restarts");
	if (how < 2) {
		r->lag = draw_us(s, 0, 6 * SECOND);
		r->lags_until = s->now + lasts;
	} else if (how < 4) {
		r->broken_until = s->now + lasts;
	} else {
		if (how == 4) /* rebuilt */
			r->has = (struct image){ 0 };
		r->snapshot = r->has;
		restart(s, x);
	}
}

void
redis_fall_behind(struct sim *s, int x, sim_us lasts)
{
	if (chance(s, 0.3))
		redis_ail(s, x, lasts);
	s->data->redis[x].broken_until = s->now + lasts;
}

/* ---- replication ---- */

/* masterTryPartialResynchronization() */
static bool
continues(const struct data *d, const struct redis *m, const struct position *at)
{
	return (at->history == m->has.at.history ||
	           (at->history == m->fork.history && at->offset <= m->fork.offset)) &&
	       m->has.at.offset - at->offset <= d->backlog;
}

static void
attach(struct sim *s, int x, const struct redis *m)
{
	struct redis *r = &s->data->redis[x];

	if (!continues(s->data, m, &r->has.at)) {
		say(s, "redis %d begins a full sync", x);
		r->link = LINK_SYNC;
		r->transfer = m->has;
		r->next = s->now + draw_us(s, 300 * MS, s->data->sync);
		return;
	}
	r->link = LINK_UP;
	if (r->has.at.history != m->has.at.history)
		r->fork = r->has.at;
	r->has.at.history = m->has.at.history;
}

static void
receive(struct sim *s, struct redis *r, const struct redis *m)
{
	const struct write *write = s->data->write;
	sim_us sent = s->now - (s->now < r->lags_until ? r->lag : draw_us(s, 0, 2 * DATA_TICK_US));
	int w = m->has.last;

	while (w > r->has.last && write[w].at > sent)
		w = write[w].parent;
	r->linked = s->now;
	if (w <= r->has.last)
		return;
	r->has.last = w;
	r->has.at.offset = write[w].offset;
}

static void
replicate(struct sim *s, int x)
{
	struct redis *r = &s->data->redis[x];
	const struct redis *m = &s->data->redis[r->follows];
	const struct image *from = r->link == LINK_SYNC ? &r->transfer : &r->has;

	if (!redis_ready(s, r->follows) || !m->master || !both_ways(s, x, r->follows) ||
	    s->now < r->broken_until || s->now < m->drops_until ||
	    (r->link != LINK_DOWN && from->at.history != m->has.at.history)) {
		if (r->link != LINK_DOWN || s->now >= r->next)
			r->next = s->now + draw_us(s, 0, SECOND);
		r->link = LINK_DOWN;
	} else if (s->now < r->next) {
		return;
	} else if (r->link == LINK_DOWN) {
		attach(s, x, m);
	} else if (r->link == LINK_SYNC) {
		say(s, "redis %d loads write %d in place of %d", x, r->transfer.last, r->has.last);
		r->has = r->snapshot = r->transfer;
		r->fork = (struct position){ 0 };
		r->loaded = s->now + draw_us(s, 0, s->data->load);
		r->link = LINK_UP;
	} else {
		receive(s, r, m);
	}
}

/* ---- clients ---- */

static void
serve(struct sim *s, int x)
{
	struct data *d = s->data;
	struct redis *r = &d->redis[x];
	uint64_t keys = d->write[r->has.last].keys;

	if (s->now < r->paused_until || !(d->direct || kernel_answers(s, x)))
		return;
	if (d->n_writes == WRITES_MAX)
		abort();
	r->has.at.offset += WRITE_BYTES;
	d->write[d->n_writes] = (struct write){ .parent = r->has.last,
		.at = s->now,
		.offset = r->has.at.offset,
		.keys = keys + (uint64_t)(keys > FIRST_KEYS / 2 ? d->growth : 1) };
	r->has.last = d->n_writes++;
	r->acknowledged = s->now;
}

static void
run_tick(struct sim *s, struct event *e)
{
	for (int x = 0; x < s->n_nodes; x++) {
		struct redis *r = &s->data->redis[x];

		if (s->redis_up[x] && !r->up)
			restart(s, x);
		r->up = s->redis_up[x];

		if (!redis_ready(s, x))
			continue;
		if (r->master)
			serve(s, x);
		else
			replicate(s, x);
		if (s->now >= r->saves) {
			r->snapshot = r->has;
			r->saves = s->now + draw_us(s, 0, 30 * SECOND);
		}
	}
	for (int i = 0; i < s->n_sentinels; i++)
		replicas_tick(s, i);
	harm_tick(s);
	queue_add(s, s->now + DATA_TICK_US, *e);
}

void
redis_start(struct sim *s)
{
	static const sim_us loads[] = { 100 * MS, 2 * SECOND, 15 * SECOND };
	static struct data data;
	bool ranked = chance(s, 0.5), alike = chance(s, 0.7);
	struct data *d = s->data = &data;

	memset(d, 0, offsetof(struct data, write));
	d->old_release = chance(s, 0.3);
	d->direct = chance(s, 0.6);
	d->growth = draw(s, 3) - 1;
	d->load = loads[draw(s, 3)];
	d->sync = 500 * MS + loads[draw(s, 3)];
	d->backlog = (chance(s, 0.5) ? 40 : 4000) * WRITE_BYTES;
	d->histories = 1;
	if (fault_has_bound(s->mix))
		d->bound = (2 + draw(s, 6)) * (sim_us)SECOND;
	d->write[FIRST_WRITE] = (struct write){ .at = -3600 * (sim_us)SECOND, .keys = FIRST_KEYS };
	d->n_writes = FIRST_WRITE + 1;
	for (int x = 0; x < s->n_nodes; x++) {
		d->redis[x] = (struct redis){ .priority = ranked ? 50 * draw(s, 4) : 100,
			.keeps = alike && x > 0 ? d->redis[0].keeps : (unsigned)draw(s, 3),
			.up = true,
			.master = x == 0,
			.started = d->write[FIRST_WRITE].at,
			.has = { FIRST_WRITE, { d->histories, 0 } },
			.link = x == 0 ? LINK_DOWN : LINK_UP };
		d->redis[x].run_id = draw64(s) | 1;
	}
	replicas_start();
	watch_start();
	harm_start();
	queue_add(s, 0, (struct event){ .run = run_tick });
}
