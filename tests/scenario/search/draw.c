/* SPDX-License-Identifier: BSD-2-Clause */
/* Makes the schedule of a seed. Any change here gives the seeds other meanings, so the rates in
 * verdict.c must then be measured again. */
#include "draw.h"

/* These count as one fault even if they hit all hosts. */
enum {
	COMMON_CAUSE = SVIPD_DOWN | BIT(HEARTBEATS_LOST) | BIT(LOCKED_OUT) | BIT(LOGIN_REFUSED) |
	               BIT(LAGGING) | BIT(DISK_STALL)
};

static uint64_t state;

void
draw_restart(uint64_t seed)
{
	state = seed * 0x9e3779b97f4a7c15u;
}

int
below(int n)
{
	state = state * 6364136223846793005u + 1442695040888963407u;
	state ^= state >> 29;
	return (int)(state >> 33) % n;
}

bool
percent(int p)
{
	return below(100) < p;
}

int
spread(int low, int high)
{
	int doublings = 0, step, from;

	while (low << doublings < high)
		doublings++;
	step = below(doublings + 2);
	if (step >= doublings)
		return step == doublings ? low : high;
	from = low << step;
	return from + below(2 * from < high ? from : high - from);
}

void
persist_alike(struct schedule *s, int disk)
{
	for (int h = 0; h < s->hosts; h++)
		s->disk[h] = (enum disk)disk;
}

static void
draw_persistence(struct schedule *s)
{
	persist_alike(s, ONE_OF(AOF, AOF, AOF, AOF, SNAPSHOT, SNAPSHOT, SNAPSHOT, EMPTY));
	if (!percent(15))
		return;
	for (int h = 0; h < s->hosts; h++)
		s->disk[h] = (enum disk)ONE_OF(AOF, SNAPSHOT, EMPTY);
}

static bool
all_persist(const struct schedule *s)
{
	for (int h = 0; h < s->hosts && has_redis(s, h); h++) {
		if (s->disk[h] == EMPTY)
			return false;
	}
	return true;
}

static void
draw_servers(struct schedule *s)
{
	bool ranked = percent(25);

	s->hosts = percent(15) ? 5 : 3;
	s->witness = s->hosts == 3 && percent(15);
	draw_persistence(s);
	s->min_replicas = !s->witness && percent(40);
	for (int h = 0; h < s->hosts; h++)
		s->priority[h] = !ranked ? 100 : h >= C && percent(20) ? 0 : ONE_OF(10, 100, 200);
	s->load_ms = ONE_OF(20, 20, 300, 300, 3000, 12000);
	s->backlog_bytes = percent(30) ? 16384 : 1 << 20;
	s->backlog_ttl_s = percent(25) ? 3 : 3600;
	s->diskless = percent(25);
	s->estimates_offset = percent(30);
	s->down_after_ms = ONE_OF(30000, 30000, 30000, 10000, 5000, 5000);
	s->failover_timeout_ms = ONE_OF(180000, 180000, 60000);
	s->workload = (enum workload)ONE_OF(
	    INSERTS, INSERTS, INSERTS, UPDATES, DELETES, IDLES, SESSIONS, APPENDS);
	if (s->workload != SESSIONS && percent(20))
		s->cache_ttl_ms = spread(500, 30000);
	s->bypass = percent(25);
}

static void
draw_unlike_replicas(struct schedule *s)
{
	enum unlikeness how = (enum unlikeness)(percent(25) ? 1 + below(OTHER_PORT) : ALIKE);
	bool all = percent(25);

	for (int h = 0; h < s->hosts; h++)
		s->unlike[h] = all || percent(50) ? how : ALIKE;
}

/*
 * The ranges are those of svipd.conf(5). on-quorum-loss = hold is left out: it allows two holders.
 */
static void
draw_settings(struct schedule *s)
{
	int varied = s->one_fault ? 0 : ONE_OF(0, 20, 50);

	s->auto_failover = !percent(varied / 4);
	s->lease_ms = percent(varied) ? spread(500, 60000) : 2000;
	s->poll_ms = percent(varied / 2) ? spread(20, s->lease_ms / 3) : s->lease_ms / 5;
	s->heartbeat_ms = percent(varied) ? spread(50, 10000) : 500;
	s->guard_ms = percent(varied / 4) ? spread(60, 60000) : 60;
	s->hold_writes = !percent(varied / 4);
	s->take_at_promotion = percent(varied);
	s->consent = !percent(varied / 2);
	s->handover_on_stop = s->auto_failover != percent(varied / 4);
	if (!s->auto_failover)
		return;
	s->after_ms = percent(varied / 2) ? spread(1000, 600000) : DEFAULT_AFTER_MS;
	s->expedite_ms = !percent(varied / 2) ? 300 : percent(20) ? 0 : spread(100, 60000);
	if (s->one_fault && s->seed % 7 == 0) /* the choice that the manual offers */
		s->expedite_ms = 20000;
	if (!s->one_fault && all_persist(s) && percent(35))
		s->max_loss_ms = spread(2000, percent(70) ? 10000 : 3600000);
}

static unsigned
draw_replicas(const struct schedule *s)
{
	return percent(45) ? BIT(s->hosts) - 1 - BIT(A) : BIT(B + below(s->hosts - 1));
}

/* Leaves the master at work, but makes it harder to replace. */
static void
draw_weakness(const struct schedule *s, struct scheduled_event *e)
{
	e->kind = (enum event_kind)ONE_OF(LOCKED_OUT, LOCKED_OUT, LOCKED_OUT, LOCKED_OUT, LAGGING,
	    REDIS_RESTART, REDIS_CRASH, MAINTENANCE, SVIPD_STOP, DISK_STALL, FAILOVER_PAUSE,
	    LOGIN_REFUSED);
	e->hosts = e->kind == LOGIN_REFUSED && percent(50) ? BIT(A) : draw_replicas(s);
	e->lasts_ms = BIT(e->kind) & REDIS_DOWN ? spread(100, 5000) : spread(4000, 60000);
}

static void
draw_master_fault(struct scheduled_event *e)
{
	e->kind = (enum event_kind)ONE_OF(REDIS_CRASH, REDIS_CRASH, REDIS_CRASH, REDIS_RESTART,
	    POWER_LOSS, POWER_LOSS, REBOOT, CUT_OFF, CUT_WITH_CLIENTS, REDIS_HANG, HANDOVER);
	e->hosts = BIT(A);
	e->lasts_ms = spread(100, 60000);
}

static void
draw_any_event(const struct schedule *s, struct scheduled_event *e)
{
	e->kind = (enum event_kind)(
	    percent(25) ? ONE_OF(REDIS_CRASH, REDIS_RESTART, POWER_LOSS) : below(PLAIN_KINDS));
	e->hosts = BIT(below(s->hosts));
	if (percent(s->hosts > 3 ? 40 : 10))
		e->hosts |= BIT(below(s->hosts));
	if (percent(e->kind == DISK_STALL ? 50 : 12) && !(BIT(e->kind) & CUTS))
		e->hosts = BIT(s->hosts) - 1;
	if (s->one_fault && !(e->hosts == BIT(s->hosts) - 1 && BIT(e->kind) & COMMON_CAUSE))
		e->hosts = BIT(below(s->hosts));
	e->lasts_ms = spread(100, e->kind == REDIS_BUSY ? 2000 : 60000);
}

/* Aims at the failover that the previous event causes, at its duration, and at the recovery. */
static int
draw_gap(const struct schedule *s, const struct scheduled_event *previous)
{
	switch (below(8)) {
	case 0:
		return spread(5, 1500);
	case 1:
		return (previous->kind == POWER_LOSS || BIT(previous->kind) & CUTS ? 2000 : 0) +
		       below(1200);
	case 2:
	case 3:
	case 4:
		return below(previous->lasts_ms + 1);
	case 5:
	case 6:
		return previous->lasts_ms + below(s->load_ms + 6000);
	}
	return spread(1000, percent(20) ? 180000 : 30000);
}

/*
 * Rarely drawn by chance: the master fails while its replicas are far behind, or as they catch up.
 */
static void
leave_replicas_behind(
    const struct schedule *s, struct scheduled_event *first, struct scheduled_event *fault)
{
	first->kind = LOCKED_OUT;
	first->hosts = percent(60) ? BIT(s->hosts) - 1 - BIT(A) : draw_replicas(s);
	first->lasts_ms = MAX(fault[-1].at, 6000) + below(20000);
	fault->at = MAX(fault[-1].at,
	    first->lasts_ms + (percent(60) ? -below(2000) : 5000 + below(s->load_ms + 1000)));
	if (percent(60))
		fault->lasts_ms += s->down_after_ms;
}

static void
draw_events(struct schedule *s)
{
	unsigned gone = 0;
	int weaknesses;

	s->n_events = s->one_fault ? 1 : 2 + below(SCHEDULE_EVENTS_MAX - 1);
	weaknesses = ONE_OF(0, 0, 1, 1, 2) % s->n_events;
	for (int i = 0; i < s->n_events; i++) {
		struct scheduled_event *e = &s->event[i];

		if (i < weaknesses)
			draw_weakness(s, e);
		else if (i == weaknesses && percent(s->one_fault ? 50 : 80))
			draw_master_fault(e);
		else if (i == weaknesses + 1 && BIT(e[-1].kind) & REDIS_AWAY && percent(15))
			*e = (struct scheduled_event){ .kind = FORCED_HANDOVER, .hosts = BIT(B) };
		else
			draw_any_event(s, e);
		if (BIT(e->kind) & COMMANDS || e->kind == SVIPD_RESTART)
			e->lasts_ms = 50;
		if (BIT(e->kind) & HOST_DOWN)
			e->lasts_ms += 2000;
		e->at = i == 0 ? 0 : e[-1].at + draw_gap(s, e - 1);
		if (i > 0 && i == weaknesses && BIT(e->kind) & REDIS_AWAY &&
		    percent(s->max_loss_ms > 0 ? 60 : 15))
			leave_replicas_behind(s, s->event, e);
		e->stays = i >= weaknesses && BIT(e->kind) & REDIS_DOWN &&
		           __builtin_popcount(gone | e->hosts) <= s->hosts / 2 && percent(30);
		gone |= e->stays ? e->hosts : 0;
	}
}

void
draw_schedule(struct schedule *s, int seed, bool one_fault)
{
	bool is_rare;

	draw_restart((uint64_t)seed);
	*s = (struct schedule){ .seed = seed, .one_fault = one_fault };
	draw_servers(s);
	draw_settings(s);
	draw_unlike_replicas(s);
	is_rare = draw_rare(s);
	if (!is_rare)
		draw_events(s);
	state = (uint64_t)seed * 0xd1342543de82ef95u;
	draw_variations(s, is_rare);
}
