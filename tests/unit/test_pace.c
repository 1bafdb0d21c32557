/* SPDX-License-Identifier: BSD-2-Clause */
/* How many failovers start, while three Sentinels are queried without a break. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "failover/pace.h"

enum { SENTINELS = 3, FULL_RATE = 1000 / PACE_INTERVAL_MS };

static struct pace pace;
static svip_ms now;
static uint32_t alive;
static bool dead;
/* The last Sentinel is this far away, and busy for this long in every 100 ms. */
static svip_ms distance_ms, busy_ms;

static int
start_all(void)
{
	int n = 0;

	for (; n < 1000 && pace_allows(&pace, PACE_FREE); n++)
		pace_started(&pace, dead);
	return n;
}

static bool
replies(int k)
{
	return k != SENTINELS - 1 ||
	       (now - pace.sentinel[k].asked >= distance_ms && now % 100 >= busy_ms);
}

static int
starts_in_a_second(void)
{
	int n = 0;

	for (svip_ms end = now + 1000; now < end; now++) {
		for (int k = 0; k < SENTINELS; k++) {
			if (!pace.sentinel[k].pending)
				pace_asked(&pace, k, now);
			if (replies(k))
				pace_answered(&pace, k, true, now);
		}
		pace_advance(&pace, alive, 1, now);
		n += start_all();
	}
	return n;
}

static int
set_up(void **state)
{
	pace.urgent = dead = false;
	pace_begin(&pace, now);
	now += 1000;
	alive = (1 << SENTINELS) - 1;
	distance_ms = busy_ms = 0;
	return 0;
}

static void
a_few_failovers_never_wait(void **state)
{
	assert_true(pace_allows(&pace, PACE_FREE - 1));
	assert_false(pace_allows(&pace, PACE_FREE));
}

static void
the_others_wait_for_the_first_tick_of_sentinel(void **state)
{
	pace_begin(&pace, now);
	pace_advance(&pace, alive, 100, now += 100);
	assert_int_equal(start_all(), 0);
}

static void
a_long_rest_earns_only_one_burst(void **state)
{
	pace_advance(&pace, alive, 60000, now += 60000);
	assert_int_equal(start_all(), PACE_BURST);
}

static void
the_slowest_sentinel_sets_the_pace_until_it_recovers(void **state)
{
	assert_in_range(starts_in_a_second(), FULL_RATE - 1, FULL_RATE);
	busy_ms = 50;
	assert_in_range(starts_in_a_second(), 19, 25);
	busy_ms = 0;
	assert_in_range(starts_in_a_second(), FULL_RATE - 15, FULL_RATE);
}

static void
dead_masters_are_replaced_faster_but_not_beside_a_stalled_sentinel(void **state)
{
	dead = true;
	(void)starts_in_a_second();
	busy_ms = 90;
	assert_in_range(starts_in_a_second(), 60, 75);
	busy_ms = 100;
	(void)starts_in_a_second();
	assert_int_equal(starts_in_a_second(), 0);
}

static void
a_disk_that_is_slow_from_the_start_keeps_the_cautious_pace(void **state)
{
	pace_started(&pace, dead = true);
	pace_begin(&pace, now);
	busy_ms = 90;
	assert_in_range(starts_in_a_second(), 8, 12);
}

static void
fewer_failovers_run_at_a_time_if_each_costs_more(void **state)
{
	pace_advance(&pace, alive, 100, now);
	assert_true(pace_allows(&pace, 99));
	pace_asked(&pace, 0, now - 100);
	pace_advance(&pace, alive, 0, now);
	assert_true(pace_allows(&pace, 9));
	assert_false(pace_allows(&pace, 10));
}

static void
a_stalled_sentinel_stops_the_starts_until_it_counts_as_dead(void **state)
{
	busy_ms = 100;
	assert_in_range(starts_in_a_second(), 0, 6);
	assert_int_equal(starts_in_a_second(), 0);
	alive >>= 1;
	assert_in_range(starts_in_a_second(), FULL_RATE - 1, FULL_RATE + PACE_BURST);
}

static void
a_distant_sentinel_is_not_a_busy_one(void **state)
{
	distance_ms = 80;
	(void)starts_in_a_second();
	/* Neither a lost connection nor a reply that nobody waits for makes it seem near. */
	pace_asked(&pace, SENTINELS - 1, now);
	pace_answered(&pace, SENTINELS - 1, false, now);
	pace_answered(&pace, SENTINELS - 1, true, now);
	assert_in_range(starts_in_a_second(), FULL_RATE - 1, FULL_RATE);
}

int
main(void)
{
#define TEST(name) cmocka_unit_test_setup(name, set_up)
	const struct CMUnitTest tests[] = {
		TEST(a_disk_that_is_slow_from_the_start_keeps_the_cautious_pace),
		TEST(dead_masters_are_replaced_faster_but_not_beside_a_stalled_sentinel),
		TEST(a_few_failovers_never_wait),
		TEST(the_others_wait_for_the_first_tick_of_sentinel),
		TEST(a_long_rest_earns_only_one_burst),
		TEST(the_slowest_sentinel_sets_the_pace_until_it_recovers),
		TEST(fewer_failovers_run_at_a_time_if_each_costs_more),
		TEST(a_stalled_sentinel_stops_the_starts_until_it_counts_as_dead),
		TEST(a_distant_sentinel_is_not_a_busy_one),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
