/* SPDX-License-Identifier: BSD-2-Clause */
/* Replication between the fake Redis servers, after Redis's replication.c. A server's data is the
 * list of writes that it has applied, so that a story can count those that were lost. */
#include <string.h>

#include "world.h"

enum {
	CRON_MS = 1000,     /* between two attempts to connect, and two acknowledgements */
	PING_MS = 10000,    /* repl-ping-replica-period */
	TIMEOUT_MS = 60000, /* repl-timeout */
	MAX_LAG_MS = 10000, /* min-replicas-max-lag */
	PING_BYTES = 14,
};

const struct write *
fake_redis_last(const struct redis *r)
{
	return &r->data.write[r->data.n - 1];
}

int
fake_redis_good_replicas(const struct redis *r)
{
	int n = 0;

	for (const struct follower *f = r->follower; f < r->follower + HOSTS; f++)
		n += f->link == LINK_UP && world_ms() - f->acknowledged <= MAX_LAG_MS;
	return n;
}

void
fake_data_copy(struct data *to, const struct data *from)
{
	memcpy(to, from, offsetof(struct data, write) + (size_t)from->n * sizeof(from->write[0]));
}

unsigned
fake_replication_new_id(void)
{
	return world_random(UINT32_MAX) + 1;
}

static void
change_id(struct redis *r, unsigned id)
{
	r->data.previous_id = r->data.id;
	r->data.second_offset = fake_redis_last(r)->offset + 1;
	r->data.id = id;
	memset(r->follower, 0, sizeof(r->follower));
}

/* ---- the stream ---- */

static bool
reaches_master(int h)
{
	return !world->replication_cut[h] && net_both_ways(h, world->redis[h].master);
}

/* Any pause of a replica holds back its master's stream, too. */
static void
apply_stream(int h)
{
	struct redis *r = &world->redis[h];
	const struct redis *m = &world->redis[r->master];

	if (r->link != LINK_UP || m->follower[h].link != LINK_UP || !reaches_master(h) ||
	    r->frozen || r->stalled || r->pause != PAUSE_OFF || fake_redis_loading(r))
		return;
	while (r->data.n < m->data.n && m->data.write[r->data.n].at_ms + r->lag_ms <= world_ms()) {
		r->data.write[r->data.n] = m->data.write[r->data.n];
		r->data.n++;
	}
}

void
fake_replication_feed(int h, uint32_t id, uint32_t bytes, uint32_t keys)
{
	struct redis *r = &world->redis[h];
	uint32_t offset = fake_redis_last(r)->offset + (r->backlog ? bytes : 0);

	if (r->data.n == WRITES_MAX)
		world_fail("the story has too many writes");
	r->data.write[r->data.n++] = (struct write){ id, offset, keys, (uint32_t)world_ms() };
	for (int i = 0; i < HOSTS; i++) {
		if (world->redis[i].running && world->redis[i].master == h)
			apply_stream(i);
	}
}

/* ---- the link ---- */

static void
lose_link(int h)
{
	struct redis *r = &world->redis[h];

	if (r->link == LINK_UP)
		r->link_lost = world_ms();
	r->link_next = world_ms() + (r->link == LINK_UP ? 0 : CRON_MS);
	r->link = LINK_DOWN;
}

static void
link_up(int h)
{
	struct redis *r = &world->redis[h];

	r->link = LINK_UP;
	r->backlog = true;
	r->link_heard = r->link_next = world_ms();
	world->redis[r->master].follower[h] =
	    (struct follower){ LINK_UP, fake_redis_last(r)->offset, world_ms() };
}

static bool
can_continue(const struct redis *r, const struct redis *m)
{
	return m->backlog && r->data.n <= m->data.n &&
	       (r->data.id == m->data.id ||
	           (r->data.id == m->data.previous_id &&
	               fake_redis_last(r)->offset < m->data.second_offset));
}

static void
connect_to_master(int h)
{
	struct redis *r = &world->redis[h], *m = &world->redis[r->master];

	r->link_next = world_ms() + CRON_MS;
	if (!reaches_master(h) || !m->running || fake_redis_loading(m) ||
	    (m->master != NOBODY && m->link != LINK_UP))
		return;
	/* The handshake waits for these, and goes on as soon as they answer. */
	if (m->frozen || m->pause == PAUSE_ALL) {
		r->link_next = world_ms();
	} else if (can_continue(r, m)) {
		if (r->data.id != m->data.id)
			change_id(r, m->data.id);
		link_up(h);
		world_record("redis.%c continues from redis.%c", 'A' + h, 'A' + r->master);
	} else {
		m->backlog = true;
		m->follower[h] = (struct follower){ .link = LINK_SYNCING };
		r->link = LINK_SYNCING;
		r->link_heard = world_ms();
		r->link_next = world_ms() + r->sync_ms;
		world_record("redis.%c asks redis.%c for all data", 'A' + h, 'A' + r->master);
	}
}

static void
finish_sync(int h)
{
	struct redis *r = &world->redis[h];

	fake_data_copy(&r->data, &world->redis[r->master].data);
	r->data.previous_id = 0;
	r->data.second_offset = -1;
	r->stalled = false;
	memset(r->follower, 0, sizeof(r->follower));
	link_up(h);
	world_record(
	    "redis.%c has replaced its data with that of redis.%c", 'A' + h, 'A' + r->master);
}

static void
tend_link(int h)
{
	struct redis *r = &world->redis[h], *m = &world->redis[r->master];
	int64_t now = world_ms();

	if (r->link == LINK_DOWN) {
		if (now >= r->link_next)
			connect_to_master(h);
	} else if (reaches_master(h) && (!m->running || m->follower[h].link == LINK_DOWN)) {
		lose_link(h);
	} else if (!reaches_master(h) || m->frozen) {
		if (now - r->link_heard > TIMEOUT_MS)
			lose_link(h);
	} else if (r->link == LINK_SYNCING) {
		if (now >= r->link_next)
			finish_sync(h);
	} else {
		r->link_heard = now;
		apply_stream(h);
		if (now < r->link_next)
			return;
		r->link_next = now + CRON_MS;
		m->follower[h] = (struct follower){ LINK_UP, fake_redis_last(r)->offset, now };
	}
}

static void
tend_followers(int h)
{
	struct redis *m = &world->redis[h];
	bool any = false;

	for (int i = 0; i < HOSTS; i++) {
		const struct redis *r = &world->redis[i];
		struct follower *f = &m->follower[i];

		if (f->link == LINK_DOWN)
			continue;
		if ((net_passes(i, h) && (!r->running || r->master != h || r->link == LINK_DOWN)) ||
		    (f->link == LINK_UP && world_ms() - f->acknowledged > TIMEOUT_MS))
			f->link = LINK_DOWN;
		any = true;
	}
	if (any && m->master == NOBODY && m->pause == PAUSE_OFF &&
	    world_ms() - m->pinged >= PING_MS) {
		m->pinged = world_ms();
		fake_replication_feed(h, 0, PING_BYTES, fake_redis_last(m)->keys);
	}
}

void
fake_replication_tick(int h)
{
	if (fake_redis_loading(&world->redis[h]))
		return;
	tend_followers(h);
	if (world->redis[h].master != NOBODY)
		tend_link(h);
}

void
fake_replication_follow(int h, int master)
{
	struct redis *r = &world->redis[h];

	if (master == r->master)
		return;
	lose_link(h);
	if (r->master == NOBODY)
		r->link_lost = 0;
	r->master = master;
	r->link_next = world_ms();
	if (master == NOBODY) {
		change_id(r, fake_replication_new_id());
		r->stalled = false;
		world_record("redis.%c becomes a master", 'A' + h);
	} else {
		world_record("redis.%c becomes a replica of redis.%c", 'A' + h, 'A' + master);
	}
}
