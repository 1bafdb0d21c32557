/* SPDX-License-Identifier: BSD-2-Clause */
/* What a replica must have, and when a restarted master has lost data. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "cluster/dataset.h"

enum { A = 1, B = 3, C = 5 }; /* replication ids */

static void
offsets_count_only_within_their_history(void **state)
{
	struct dataset promoted = { .at = { B, 900 }, .fork = { A, 500 } }, d;

	assert_true(dataset_contains(&promoted, &(struct position){ B, 900 }));
	assert_true(dataset_contains(&promoted, &(struct position){ A, 500 }));
	assert_false(dataset_contains(&promoted, &(struct position){ A, 501 }));
	assert_false(dataset_contains(&promoted, &(struct position){ C, 1 }));
	dataset_read(&d, &(struct replication_info){ .id = "0a", .previous_id = "0000" });
	assert_true(d.at.replid != 0 && d.fork.replid == 0);
	assert_false(dataset_contains(&d, &(struct position){ 0 }));
}

static void
a_restart_loses_data_only_if_a_replica_proves_it(void **state)
{
	static const struct dataset snapshot = {
		.at = { B, 3500 }, .fork = { A, 500 }, .keys = 90
	};
	static const struct dataset drained = {
		.at = { B, 500 }, .fork = { A, 500 }, .started_empty = true
	};
	static const struct dataset older = { .at = { B, 100 }, .fork = { C, 100 }, .keys = 90 };
	static const struct dataset empty = { .at = { B, 0 }, .keys = 1, .started_empty = true };
	static const struct dataset aof = { .at = { B, 0 }, .aof = true, .keys = 90 };
	static const struct dataset new_aof = {
		.at = { B, 0 }, .aof = true, .new_aof = true, .keys = 1
	};
	static const struct dataset no_offset = { .at = { B, 0 }, .keys = 90 };
	static const struct {
		const struct dataset *master;
		enum { USUAL, WAS_EMPTY, OTHER_AOF } before;
		struct dataset replica; /* from offset 600 on it was in sync */
		bool lost;
	} cases[] = {
		{ &snapshot, USUAL, { .at = { A, 550 }, .keys = 1 }, true },
		{ &snapshot, USUAL, { .at = { A, 500 }, .keys = 90 }, false },
		{ &snapshot, USUAL, { .at = { A, 400 }, .keys = 999 }, false },
		{ &snapshot, USUAL, { .at = { B, 950 }, .keys = 95 }, false },
		{ &snapshot, USUAL, { .at = { C, 950 }, .keys = 999 },
		    false }, /* a former master */
		{ &snapshot, USUAL, { .at = { A, 600 } }, false },
		{ &snapshot, WAS_EMPTY, { .at = { A, 600 } }, true },
		{ &drained, USUAL, { .at = { A, 400 }, .keys = 50 }, false },
		{ &drained, USUAL, { .at = { C, 400 }, .keys = 50 }, false },
		{ &drained, USUAL, { .at = { C, 900 }, .keys = 50 }, true },
		{ &new_aof, USUAL, { .at = { A, 10 }, .keys = 50 }, false },
		{ &new_aof, OTHER_AOF, { .at = { A, 10 }, .keys = 50 }, true },
		{ &older, USUAL, { .at = { A, 200 }, .keys = 90 }, true },
		{ &empty, USUAL, { .at = { A, 10 }, .keys = 1 }, true },
		{ &empty, USUAL, { .at = { C, 0 }, .keys = 50 }, true },
		{ &empty, WAS_EMPTY, { .at = { A, 10 }, .keys = 50 }, false },
		{ &empty, USUAL, { .at = { A, 10 }, .keys = 50, .leftover = true }, false },
		{ &empty, USUAL, { .at = { A, 600 }, .keys = 50, .leftover = true }, true },
		{ &empty, USUAL, { .at = { C, 0 } }, false },
		{ &empty, USUAL, { .at = { A, 600 }, .keys = 90, .master = true }, false },
		{ &aof, USUAL, { .at = { A, 600 }, .keys = 999 }, false },
		{ &aof, OTHER_AOF, { .at = { A, 600 }, .keys = 1 }, true },
		{ &aof, OTHER_AOF, { .at = { A, 10 }, .keys = 999 }, false },
		{ &no_offset, USUAL, { .at = { A, 600 }, .keys = 1 }, true },
		{ &no_offset, USUAL, { .at = { A, 10 }, .keys = 999 }, false },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct dataset_restart r = { .now = *cases[i].master,
			.needed = { A, 600 },
			.was_empty = cases[i].before == WAS_EMPTY,
			.other_aof = cases[i].before == OTHER_AOF };

		if (dataset_restart_lost(&r, &cases[i].replica) != cases[i].lost)
			fail_msg("case %zu", i);
	}
}

static int
compare_two(const struct dataset *a, const struct dataset *b, uint64_t replid)
{
	int rank[2];

	dataset_rank((const struct dataset *[]){ a, b }, 2, replid, rank);
	return rank[0] - rank[1];
}

static void
a_crashed_host_is_presumed_to_have_outlived_a_stopped_one(void **state)
{
	const struct dataset stopped = { .keys = 9, .past.at = { A, 900 } },
	                     crashed = { .keys = 9 };
	const struct dataset older = { .keys = 9, .at = { A, 800 } };
	int rank[3];

	assert_true(compare_two(&crashed, &stopped, 0) > 0);
	assert_true(compare_two(&stopped, &older, 0) > 0);
	assert_true(compare_two(&older, &crashed, 0) > 0);
	/* Among all three, the copy with an offset is shown not to be the best. */
	dataset_rank((const struct dataset *[]){ &crashed, &stopped, &older }, 3, 0, rank);
	assert_true(rank[0] > rank[1] && rank[1] > rank[2]);
}

static struct position
draw_position(unsigned *seed)
{
	static const uint64_t ids[] = { A, B, C };

	if (rand_r(seed) % 2 == 0)
		return (struct position){ 0 };
	return (struct position){ ids[rand_r(seed) % 3], 1 + (uint64_t)(rand_r(seed) % 4) };
}

static struct dataset
draw_copy(unsigned *seed)
{
	struct dataset d = { .at = draw_position(seed) };

	d.fork = d.at.replid != 0 ? draw_position(seed) : d.at;
	d.keys = (uint64_t)(rand_r(seed) % 4);
	d.master = rand_r(seed) % 5 == 0;
	d.unlinked_s = rand_r(seed) % 2 == 0 ? INT32_MAX : rand_r(seed) % 5;
	d.past.at = draw_position(seed);
	d.past.knows_epoch = rand_r(seed) % 2 == 0;
	d.past.epoch = (uint64_t)(rand_r(seed) % 3);
	return d;
}

/* Returns true if copy i beats all others when it is compared with each alone. */
static bool
beats_each(const struct dataset *copy, int n, int i, uint64_t replid)
{
	for (int k = 0; k < n; k++) {
		if (k != i && compare_two(&copy[i], &copy[k], replid) <= 0)
			return false;
	}
	return true;
}

/* Ranks are numbers, so they have no cycle. They must not depend on the order of the list. */
static void
any_copies_have_one_order(void **state)
{
	enum { COPIES = 5, ROUNDS = 20000 };
	const char *given = getenv("SEED");
	unsigned seed = given != NULL ? (unsigned)strtoul(given, NULL, 0) : 20270109;

	print_message("# SEED=%u\n", seed);
	for (int round = 0; round < ROUNDS; round++) {
		int n = 2 + rand_r(&seed) % (COPIES - 1), rank[COPIES], shuffled_rank[COPIES];
		uint64_t replid = draw_position(&seed).replid;
		const struct dataset *list[COPIES], *shuffled[COPIES];
		struct dataset copy[COPIES];

		for (int i = 0; i < n; i++) {
			int k = rand_r(&seed) % (i + 1);

			copy[i] = draw_copy(&seed);
			list[i] = shuffled[i] = &copy[i];
			shuffled[i] = shuffled[k];
			shuffled[k] = &copy[i];
		}
		dataset_rank(list, n, replid, rank);
		dataset_rank(shuffled, n, replid, shuffled_rank);
		for (int i = 0; i < n; i++) {
			bool is_best = beats_each(copy, n, i, replid);

			assert_int_equal(shuffled_rank[i], rank[shuffled[i] - copy]);
			for (int k = 0; is_best && k < n; k++)
				assert_true(k == i || rank[i] > rank[k]);
		}
	}
}

static void
copies_are_ranked_by_the_writes_of_their_master(void **state)
{
	const struct dataset replica = { .at = { 1, 900 } }, foreign = { .at = { 7, 9000 } };
	const struct dataset abandoned = { .at = { 3, 5000 }, .fork = { 1, 900 }, .master = true };
	const struct dataset follower = { .at = { 5, 950 }, .fork = { 1, 900 } };

	assert_int_equal(compare_two(&replica, &abandoned, 1), 0);
	assert_true(compare_two(&replica, &foreign, 1) > 0);
	assert_true(compare_two(&replica, &follower, 1) < 0);
	assert_true(compare_two(&(struct dataset){ .keys = 1 }, &(struct dataset){ 0 }, 0) > 0);
	assert_int_equal(
	    compare_two(&(struct dataset){ .keys = 9 }, &(struct dataset){ .keys = 1 }, 0), 0);
	assert_true(compare_two(&replica, &follower, 0) < 0);
	assert_int_equal(compare_two(&replica, &foreign, 0), 0);
	assert_true(
	    compare_two(&replica, &(struct dataset){ .at = { 7, 9000 }, .unlinked_s = 2 }, 0) > 0);
}

static void
a_replica_is_in_sync_with_the_last_write_and_a_link_to_the_end(void **state)
{
	const struct dataset_end end = { .written = { 1, 900 }, .fault_ms = 700 };

	assert_true(dataset_in_sync(&(struct dataset){ .at = { 1, 900 }, .unlinked_s = 1 }, &end));
	assert_false(dataset_in_sync(&(struct dataset){ .at = { 1, 900 }, .unlinked_s = 2 }, &end));
	assert_false(dataset_in_sync(&(struct dataset){ .at = { 1, 899 } }, &end));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_crashed_host_is_presumed_to_have_outlived_a_stopped_one),
		cmocka_unit_test(any_copies_have_one_order),
		cmocka_unit_test(copies_are_ranked_by_the_writes_of_their_master),
		cmocka_unit_test(a_replica_is_in_sync_with_the_last_write_and_a_link_to_the_end),
		cmocka_unit_test(offsets_count_only_within_their_history),
		cmocka_unit_test(a_restart_loses_data_only_if_a_replica_proves_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
