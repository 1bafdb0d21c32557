/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Plays a blackout. The hosts always go down with svipd. A control run then boots them without it,
 * so that Sentinel alone finds the same disks.
 */
#include <string.h>

#include "search.h"

enum { STEP_MS = 20, WARM_UP_MS = 8000, STOP_TIMEOUT_MS = 100000 };
/* From the end of the last master's load, or from a forced handover, until clients are served. */
enum { RECOVERY_MS = 100000 };
/* Sentinel's choice may rest on what a Redis has said so long before. */
enum { CHOICE_AGE_MS = 4000 };
/* A promotion takes about a second. One that takes so long only ends with failover-timeout. */
enum { HUNG_MS = 20000 };

static const struct schedule *schedule;
static struct blackout_result *result;
static bool with_svipd;
static uint32_t last_write;    /* before the boot */
static int64_t last_epoch;     /* before the boot */
static int64_t unblockable_at; /* when a Redis that nobody could block last ran; 0: never */
static struct {
	bool is_stopping;
	int64_t svipd_at;  /* when its svipd is to start; 0: never */
	int64_t ran_until; /* when its Redis last ran before the blackout */
	int64_t loaded_at; /* when its Redis was last loading */
} hosts[HOSTS];

static bool
has_sentinel(int h)
{
	return schedule->blackout.layout != SENTINELS_APART || h > C;
}

static int
count_missing(int h, uint32_t first, uint32_t last)
{
	const struct data *data = &world->redis[h].data;
	int n = 0;

	for (uint32_t id = first; id <= last; id++)
		n += world->acknowledged[id];
	for (const struct write *w = data->write; w < data->write + data->n; w++)
		n -= w->id >= first && w->id <= last && world->acknowledged[w->id];
	return n;
}

static int
count_lack(int h)
{
	return world->redis[h].data.write[0].keys == 0 ? ALL_DATA : count_missing(h, 1, last_write);
}

/* Returns the master if that has just acknowledged a write of the first client; or NOBODY. */
static int
find_server(void)
{
	const struct client *c = &world->client[0];

	if (world_ms() - c->acknowledged > 3 * TICK_MS || c->link == NULL ||
	    c->link->port != REDIS_PORT)
		return NOBODY;
	return c->link->end[SERVER].host == master() ? master() : NOBODY;
}

/* ---- time ---- */

/* Takes the next step of an orderly shutdown, in systemd's order. */
static void
keep_stopping(int h)
{
	if (world->host[h].running)
		return;
	if (world->sentinel[h].running) {
		crash_sentinel(h);
	} else if (!world->redis[h].running) {
		power_off(h);
		hosts[h].is_stopping = false;
	} else if (world->redis[h].shutdown_at == 0) {
		stop_redis(h);
	}
}

/* Returns true if no svipd can keep Sentinel from promoting this Redis. */
static bool
is_unblockable(int h)
{
	const struct redis *r = &world->redis[h];

	if (!r->running || h == result->last_master)
		return false;
	if (!world->host[h].running || (r->master == NOBODY && fake_redis_loading(r)))
		return true;
	/* A block would only expose it to an empty master, which it would copy at once. */
	return schedule->syncs_by_disk && !(result->noted & BIT(h));
}

/* Sentinel chooses a replica by an earlier reply, and a Redis that loads refuses the promotion. */
static void
observe_promotion(const struct fake_sentinel *s)
{
	if (!s->running || s->state != WAIT_PROMOTION || world_ms() - s->state_since < HUNG_MS ||
	    result->promotion != NO_HANG || find_server() != NOBODY)
		return;
	result->promotion = !s->forced && hosts[s->promoted].loaded_at + STEP_MS >= s->state_since
	                        ? HUNG_IN_LOAD
	                        : HUNG;
}

static void
observe_survivors(void)
{
	bool is_replaced = master() != NOBODY && master() != result->last_master;

	EACH_HOST(h)
	{
		result->was_blocked |= world->redis[h].running && world->redis[h].priority == 0;
		if (is_unblockable(h) && !is_replaced)
			unblockable_at = world_ms();
		if (world->redis[h].running && fake_redis_loading(&world->redis[h]))
			hosts[h].loaded_at = world_ms();
		observe_promotion(&world->sentinel[h]);
	}
	result->had_unblockable |=
	    is_replaced && unblockable_at != 0 && world_ms() - unblockable_at < CHOICE_AGE_MS;
}

static void
take_step(void)
{
	EACH_HOST(h)
	{
		if (hosts[h].is_stopping)
			keep_stopping(h);
		if (hosts[h].svipd_at != 0 && world_ms() >= hosts[h].svipd_at) {
			hosts[h].svipd_at = 0;
			start_svipd(h);
		}
		if (world->redis[h].running && result->last_master == NOBODY)
			hosts[h].ran_until = world_ms();
	}
	run(STEP_MS);
	if (result->last_master != NOBODY)
		observe_survivors();
}

static void
run_until(int ms)
{
	while (elapsed() < ms)
		take_step();
}

static bool
is_served_within(int ms)
{
	for (int end = elapsed() + ms; find_server() == NOBODY && elapsed() < end;)
		take_step();
	return find_server() != NOBODY;
}

/* ---- the hosts ---- */

/* Its svipd starts so long after it otherwise would; with -1, never. */
static void
boot(int h, int svipd_late_ms)
{
	int load_ms = disk_of(h) == EMPTY || svipd_late_ms != 0 ? 0 : start_load_ms(schedule, h);

	world->host[h].on = true;
	if (has_sentinel(h))
		start_sentinel(h);
	if (!has_redis(schedule, h))
		return;
	start_redis(h, disk_of(h), load_ms);
	if (with_svipd && svipd_late_ms != -1)
		hosts[h].svipd_at =
		    world_ms() + svipd_late_ms + (schedule->boot[h].svipd_after_load ? load_ms : 0);
}

static void
cut_power(int h)
{
	bool was_running = world->redis[h].running;

	power_off(h);
	hosts[h].is_stopping = false;
	hosts[h].svipd_at = 0;
	if (was_running)
		fake_persistence_drop_unsynced(h, schedule->boot[h].unsynced_ms);
}

static void
begin_action(enum blackout_action action, int h)
{
	bool has_svipd = world->host[h].running;

	switch (action) {
	case LOSES_REDIS:
		if (world->redis[h].running)
			crash_redis(h);
		break;
	case LOSES_SVIPD:
		if (has_svipd)
			kill_svipd(h);
		break;
	case STOPS_SVIPD:
	case SHUTS_DOWN:
		if (has_svipd)
			stop_svipd(h);
		hosts[h].is_stopping = action == SHUTS_DOWN;
		hosts[h].svipd_at = 0;
		break;
	case LOSES_POWER:
		cut_power(h);
		break;
	case BOOTS:
		boot(h, 0);
		break;
	}
}

static void
await_shutdowns(void)
{
	int end = elapsed() + STOP_TIMEOUT_MS;

	EACH_HOST(h)
	{
		while (hosts[h].is_stopping && elapsed() < end)
			take_step();
		if (hosts[h].is_stopping)
			cut_power(h);
	}
}

static void
go_down(const struct blackout *b)
{
	for (const struct blackout_step *step = b->step; step < b->step + b->n_steps; step++) {
		if (step->after_ms > 0)
			await_shutdowns();
		run_until(elapsed() + step->after_ms);
		begin_action(step->action, step->host);
	}
	await_shutdowns();
	EACH_HOST(h)
	{
		if (world->host[h].on)
			cut_power(h);
	}
	run(2000);
}

/* The Sentinels agree on the master of the latest epoch once they have all booted. */
static int
find_last_master(void)
{
	int named = NOBODY;

	last_epoch = -1;
	EACH_HOST(h)
	{
		const struct fake_sentinel *s = &world->sentinel[h];

		if (has_sentinel(h) && s->config_epoch > last_epoch) {
			last_epoch = s->config_epoch;
			named = fake_sentinel_named(s);
		}
	}
	return named;
}

static void
boot_last_master(const struct blackout *b, int h)
{
	bool is_empty = b->fate == EMPTY_BEFORE_SVIPD || b->fate == EMPTY_WITHOUT_SVIPD;

	result->served_alone = find_server() != NOBODY;
	if (is_empty)
		wipe_disk(h);
	boot(h, !is_empty ? 0 : b->fate == EMPTY_BEFORE_SVIPD ? b->svipd_late_ms : -1);
}

static bool
has_sentinel_chosen(void)
{
	EACH_HOST(h)
	{
		const struct fake_sentinel *s = &world->sentinel[h];

		if (s->running && (s->state >= WAIT_PROMOTION || s->config_epoch > last_epoch))
			return true;
	}
	return false;
}

/* Boots every host that returns, each at its time. */
static void
boot_all(const struct blackout *b)
{
	for (bool is_waiting = true; is_waiting; take_step()) {
		is_waiting = false;
		EACH_HOST(h)
		{
			bool is_last = h == result->last_master;

			if (world->host[h].on || (is_last && b->fate == NEVER_RETURNS))
				continue;
			if (elapsed() < (is_last ? b->return_ms : b->boot_ms[h])) {
				is_waiting = true;
				continue;
			}
			if (is_last)
				boot_last_master(b, h);
			else
				boot(h, 0);
			if (has_redis(schedule, h))
				result->lacks[h] = count_lack(h);
			if (!is_last && has_sentinel_chosen())
				result->latecomers |= BIT(h);
		}
	}
}

/* ---- the operator ---- */

static int
find_longest_load_ms(void)
{
	int ms = 0;

	EACH_HOST(h)
	{
		ms = MAX(ms, start_load_ms(schedule, h));
	}
	return ms;
}

static int
find_last_survivor(void)
{
	int last = NOBODY;

	EACH_HOST(h)
	{
		if (result->lacks[h] != -1 &&
		    (last == NOBODY || hosts[h].ran_until > hosts[last].ran_until))
			last = h;
	}
	return last;
}

/* Returns true if `status` leaves the choice of a replica to the operator. */
static bool
read_status(int h)
{
	const char *said = svipctl_status(h);

	result->told_to_wait = story_contains(said, "next: wait for the failover");
	EACH_HOST(other)
	{
		if (story_contains(said, text("the best replica, on %s,", net_node_address(other))))
			result->called_best = other;
	}
	return story_contains(said, "--to HOST");
}

/* The operator does what svipctl says, and cannot see the data. To choose, "find who ran last". */
static void
accept_loss(int h)
{
	bool must_choose;

	result->forced = true;
	result->called_best = NOBODY;
	must_choose = read_status(h);
	if (!must_choose) {
		svipctl_handover(h, "force");
		result->was_misled = count("handover: failed*nothing shows which replica") > 0;
	}
	if (must_choose || result->was_misled)
		svipctl_handover(h, text("force to=%s", net_address(find_last_survivor())));
}

/* A Sentinel that has chosen a replica while that was loading waits for its failover-timeout. */
static void
outlast_failover(void)
{
	for (int end = elapsed() + schedule->failover_timeout_ms; elapsed() < end; take_step()) {
		bool is_failing_over = false;

		EACH_HOST(h)
		{
			is_failing_over |= world->sentinel[h].state != NO_FAILOVER;
		}
		if (!is_failing_over)
			break;
	}
}

static void
go_on_without_last_master(const struct blackout *b)
{
	int h = result->last_master == A ? B : A;

	run_until(elapsed() + schedule->down_after_ms / 2);
	if (world->host[h].running && find_server() == NOBODY)
		(void)read_status(h);
	result->served_alone = is_served_within(b->return_ms + find_longest_load_ms() - elapsed());
	if (result->served_alone || !with_svipd)
		return;
	outlast_failover();
	result->served_alone = is_served_within(CHOICE_AGE_MS);
	if (!result->served_alone)
		accept_loss(h);
}

/* ---- a run ---- */

static void
prepare(void)
{
	EACH_HOST(h)
	{
		prepare_redis(schedule, h);
	}
}

static void
build_cluster(const struct schedule *s)
{
	unsigned no_redis = 0, no_sentinel = 0;

	for (int h = 0; h < s->hosts; h++) {
		no_redis |= has_redis(s, h) ? 0 : BIT(h);
		no_sentinel |= has_sentinel(h) ? 0 : BIT(h);
	}
	start(.seed = s->seed, .hosts = s->hosts, .no_redis = no_redis, .no_svipd = no_redis,
	    .no_sentinel = no_sentinel, .down_after_ms = s->down_after_ms, .names = s->names,
	    .announces = s->announces, .before = prepare);
	if (s->bypass) {
		struct client *c = add_client();

		c->asks_sentinels = c->eager = true;
	}
	run(WARM_UP_MS);
}

static void
note_disks(void)
{
	result->last_master = find_last_master();
	last_write = world->n_writes;
	EACH_HOST(h)
	{
		if (h != result->last_master && state_file(h, ".stale") != NULL)
			result->noted |= BIT(h);
		/* Sentinel breaks a tie by the run id, so each control run needs others. */
		world->redis[h].run_id_seed +=
		    2 * (unsigned)schedule->shift * world_random(1 << 20);
	}
	world_record("== all hosts are down; the last master is %c", 'A' + result->last_master);
}

static void
note_end(void)
{
	result->server =
	    is_served_within(find_longest_load_ms() + RECOVERY_MS) ? find_server() : NOBODY;
	result->outage_ms = elapsed();
	if (result->server == NOBODY)
		return;
	/* A master that serves too early may yet be replaced, or be copied. */
	run_until(elapsed() + 10000);
	result->server = is_served_within(RECOVERY_MS) ? find_server() : NOBODY;
	if (result->server == NOBODY)
		return;
	result->lost = count_lack(result->server);
	result->lost_later = count_missing(result->server, last_write + 1, world->n_writes);
}

void
play_blackout(const struct schedule *s, bool boots_with_svipd, struct blackout_result *r)
{
	schedule = s;
	result = r;
	*r = (struct blackout_result){ .last_master = NOBODY, .called_best = NOBODY };
	for (int h = 0; h < HOSTS; h++)
		r->lacks[h] = -1;
	memset(hosts, 0, sizeof(hosts));
	unblockable_at = 0;
	with_svipd = true;
	build_cluster(s);
	go_down(&s->blackout);
	note_disks();
	with_svipd = boots_with_svipd;
	world->client[0].asks_sentinels = !with_svipd;
	mark();
	boot_all(&s->blackout);
	if (s->blackout.fate == NEVER_RETURNS)
		go_on_without_last_master(&s->blackout);
	note_end();
}
