/* SPDX-License-Identifier: BSD-2-Clause */
/* Makes the blackout of a seed. With three hosts, the seed also counts through all orders. */
#include "draw.h"

enum way { CLEANLY, BY_POWER_LOSS, REDIS_FIRST, SVIPD_FIRST, WAYS };
enum pace { IN_TURN, WITH_A_RETURN, AT_ONCE };

/* How the hosts go down. A host that is not in `order` loses power after all others. */
struct descent {
	enum pace pace;
	int n, order[HOSTS];
	enum way way[HOSTS];
};

static void
draw_hosts(struct schedule *s, enum layout layout)
{
	s->hosts = layout == FIVE_HOSTS ? 5 : layout == SENTINELS_APART ? 6 : 3;
	s->witness = layout == TWO_HOSTS;
	persist_alike(s, ONE_OF(AOF, AOF, SNAPSHOT));
	if (percent(20)) /* Only the first master persists nothing, or only the others do. */
		s->disk[A] = EMPTY;
	else if (percent(10))
		for (int h = B; h < s->hosts; h++)
			s->disk[h] = EMPTY;
	for (int h = 0; h < s->hosts; h++) {
		s->priority[h] = percent(25) ? 99 : 100;
		s->boot[h].unsynced_ms = below(1001);
	}
	s->min_replicas = !s->witness && percent(40);
	s->estimates_offset = percent(30);
	s->syncs_by_disk = percent(15);
	s->down_after_ms = ONE_OF(30000, 30000, 10000, 5000);
	s->bypass = percent(30);
}

static void
draw_loads(struct schedule *s)
{
	int load_ms = percent(30) ? spread(3000, 45000) : 20;

	for (int h = 0; h < s->hosts; h++) {
		s->boot[h].load_ms = load_ms - below(load_ms / 4);
		s->boot[h].svipd_after_load = percent(10);
	}
}

/* Takes the digits of one of THREE_HOST_ORDERS numbers. At once, the order makes no difference. */
static struct descent
count_descent(int seed)
{
	enum { ALL_WAYS = WAYS * WAYS * WAYS, STRIDE = 331 };
	static const int orders[][3] = { { A, B, C }, { A, C, B }, { B, A, C }, { B, C, A },
		{ C, A, B }, { C, B, A } };
	/* The stride gives a few seeds in a row very different numbers. */
	int number = seed % THREE_HOST_ORDERS * STRIDE % THREE_HOST_ORDERS;
	int ways = number % ALL_WAYS, order = number / ALL_WAYS % 6;
	struct descent d = { .pace = (enum pace)(number / ALL_WAYS / 6), .n = 3 };

	for (int i = 0; i < d.n; i++, ways /= WAYS) {
		d.order[i] = orders[order][i];
		d.way[i] = (enum way)(ways % WAYS);
	}
	return d;
}

static struct descent
draw_descent(const struct schedule *s, enum layout layout)
{
	struct descent d = { .pace = (enum pace)ONE_OF(IN_TURN, IN_TURN, WITH_A_RETURN, AT_ONCE) };

	d.n = layout == SENTINELS_APART && percent(70) ? 3 : s->hosts;
	for (int i = 0; i < d.n; i++) {
		int place = below(i + 1);

		d.order[i] = d.order[place];
		d.order[place] = i;
	}
	for (int i = 0; i < d.n; i++)
		d.way[i] = (enum way)(percent(30) ? CLEANLY : below(WAYS));
	return d;
}

static void
add_step(struct blackout *b, enum blackout_action action, int host, int after_ms)
{
	b->step[b->n_steps++] = (struct blackout_step){ action, host, after_ms };
}

static int
draw_gap_ms(void)
{
	return spread(1000, 20000);
}

/* Adds the loss of a single program, if that comes before the host goes down. */
static void
add_first_step(struct blackout *b, enum way way, int host)
{
	if (way == REDIS_FIRST)
		add_step(b, LOSES_REDIS, host, draw_gap_ms());
	else if (way == SVIPD_FIRST)
		add_step(b, percent(70) ? STOPS_SVIPD : LOSES_SVIPD, host, draw_gap_ms());
}

static void
add_last_step(struct blackout *b, enum way way, int host, int after_ms)
{
	bool is_clean = way == CLEANLY || (way != BY_POWER_LOSS && percent(50));

	add_step(b, is_clean ? SHUTS_DOWN : LOSES_POWER, host, after_ms);
}

static void
add_steps(struct blackout *b, const struct descent *d)
{
	for (int i = 0; i < d->n; i++) {
		add_first_step(b, d->way[i], d->order[i]);
		if (d->pace != AT_ONCE)
			add_last_step(b, d->way[i], d->order[i], draw_gap_ms());
		if (d->pace == WITH_A_RETURN && i == d->n - 2) {
			add_step(b, BOOTS, d->order[0], draw_gap_ms());
			add_last_step(b, d->way[0], d->order[0], draw_gap_ms());
		}
	}
	for (int i = 0; i < d->n && d->pace == AT_ONCE; i++)
		add_last_step(b, d->way[i], d->order[i], i == 0 ? draw_gap_ms() : 0);
}

static void
draw_boots(struct schedule *s)
{
	struct blackout *b = &s->blackout;
	bool is_staggered = percent(30);

	for (int h = 0; h < s->hosts; h++)
		b->boot_ms[h] = below(is_staggered ? 15000 : 1000);
	b->fate = (enum master_fate)below(MASTER_FATES);
	b->return_ms = b->fate == RETURNS_IN_TIME ? below(s->down_after_ms / 2)
	                                          : 15000 + s->down_after_ms + spread(5000, 40000);
	b->svipd_late_ms = spread(1000, 30000);
}

void
draw_blackout(struct schedule *s, int seed, enum layout layout)
{
	struct descent descent;

	draw_restart((uint64_t)seed * LAYOUTS + layout);
	*s = (struct schedule){ USUAL_CLUSTER, .seed = seed, .load_ms = 20,
		.blackout.layout = layout };
	draw_hosts(s, layout);
	draw_loads(s);
	descent = layout == THREE_HOSTS ? count_descent(seed) : draw_descent(s, layout);
	add_steps(&s->blackout, &descent);
	draw_boots(s);
	s->names = percent(15);
	s->announces = percent(20);
}
