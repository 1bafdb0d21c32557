/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Varies a schedule that is already complete. The random numbers come from a stream of their own,
 * so a seed that draws no variation keeps its course. Add a new variation at the end.
 */
#include "draw.h"

/* Many crashes begin with a hang. A container takes svipd down with Redis, and is soon back. */
static void
vary_event(struct scheduled_event *e)
{
	if (e->kind == REDIS_CRASH && percent(15))
		e->kind = JOINT_CRASH;
	if (BIT(e->kind) & CRASHES && percent(25))
		e->hangs_ms = spread(200, 10000);
	if (e->kind == POWER_LOSS && e->lasts_ms < 4000 && percent(30))
		e->lasts_ms -= 2000;
}

/* A change that svipd has had no time to sample coincides with the fault, and is a second one. */
static void
vary_persistence(struct schedule *s)
{
	s->changed_hosts = percent(70) ? BIT(s->hosts) - 1 : BIT(A);
	s->former_disk = (enum disk)((s->disk[A] + 1u + (unsigned)below(2)) % (AOF + 1));
	s->changed_ago_ms = spread(s->one_fault ? 1000 : 200, 20000);
}

/* Redis syncs its append-only file every second. Everything else is drawn for some seeds only. */
static void
vary_boots(struct schedule *s)
{
	bool is_slow = percent(40);

	for (int h = 0; h < s->hosts; h++) {
		s->boot[h].unsynced_ms = below(1001);
		if (is_slow)
			draw_boot(&s->boot[h]);
	}
}

static void
vary_shutdown(struct shutdown *how)
{
	how->final_save_ms = percent(40) ? spread(200, 20000) : 0;
	how->skips_replicas = percent(25);
	how->redis_after_ms = percent(30) ? spread(200, 5000) : 0;
	how->power_after_ms = percent(30) ? spread(200, 5000) : 0;
}

/* SENTINEL SET reaches only one Sentinel. */
static void
vary_one_timeout(struct schedule *s)
{
	int ms = ONE_OF(1000, 3000, 5000, 5000, 10000, 30000, 60000);

	s->odd_sentinel = below(s->hosts);
	s->odd_down_after_ms = ms != s->down_after_ms ? ms : 0;
}

/* An operator shuts all hosts down in any order, and starts them in any other. */
static void
stop_in_turn(struct schedule *s)
{
	unsigned running = BIT(s->hosts) - 1;
	int at = 0;

	s->stops_in_turn = true;
	for (s->n_events = 0; running != 0; s->n_events++) {
		int h = below(s->hosts);

		while (!(running & BIT(h)))
			h = (h + 1) % s->hosts;
		running &= ~BIT(h);
		at += s->n_events == 0 ? 0 : spread(500, 20000);
		s->event[s->n_events] =
		    (struct scheduled_event){ .kind = REBOOT, .hosts = BIT(h), .at = at };
	}
	for (struct scheduled_event *e = s->event; e < s->event + s->n_events; e++)
		e->lasts_ms = at - e->at + s->shutdown.final_save_ms + spread(10000, 80000);
}

void
draw_boot(struct boot *b)
{
	b->svipd_after_load = percent(50);
	b->network_ms = percent(40) ? spread(200, 15000) : 0;
	b->load_ms = percent(50) ? spread(2000, 120000) : 0;
}

void
draw_variations(struct schedule *s, bool is_rare)
{
	s->names |= percent(20);
	s->sentinel_names = s->names && percent(30);
	if (percent(25) && s->moves == 0) {
		s->moves = 1 + below(3);
		s->moves_since_snapshot = below(s->moves + 1);
	}
	if (percent(12))
		vary_persistence(s);
	/* A rare situation depends on its timing. */
	if (is_rare)
		return;
	if (percent(15))
		s->down_after_ms = ONE_OF(1000, 2000, 3000);
	for (int i = 0; i < s->n_events; i++)
		vary_event(&s->event[i]);
	vary_boots(s);
	if (percent(10) && s->auto_failover)
		s->after_ms = ONE_OF(5000, 10000, 20000);
	s->syncs_by_disk = percent(35);
	vary_shutdown(&s->shutdown);
	if (percent(10))
		vary_one_timeout(s);
	if (s->one_fault && percent(8))
		stop_in_turn(s);
}
