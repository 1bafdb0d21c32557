/* SPDX-License-Identifier: BSD-2-Clause */
/* What a replica must have, and when a restarted master has lost data. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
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

static void
copies_are_ranked_by_the_writes_of_their_master(void **state)
{
	const struct dataset replica = { .at = { 1, 900 } }, foreign = { .at = { 7, 9000 } };
	const struct dataset abandoned = { .at = { 3, 5000 }, .fork = { 1, 900 }, .master = true };
	const struct dataset follower = { .at = { 5, 950 }, .fork = { 1, 900 } };

	assert_int_equal(dataset_compare(&replica, &abandoned, 1), 0);
	assert_true(dataset_compare(&replica, &foreign, 1) > 0);
	assert_true(dataset_compare(&replica, &follower, 1) < 0);
	assert_true(dataset_compare(&(struct dataset){ .keys = 1 }, &(struct dataset){ 0 }, 0) > 0);
	assert_int_equal(
	    dataset_compare(&(struct dataset){ .keys = 9 }, &(struct dataset){ .keys = 1 }, 0), 0);
	assert_true(dataset_compare(&replica, &follower, 0) < 0);
	assert_int_equal(dataset_compare(&replica, &foreign, 0), 0);
	assert_true(dataset_compare(
	                &replica, &(struct dataset){ .at = { 7, 9000 }, .unlinked_s = 2 }, 0) > 0);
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
		cmocka_unit_test(copies_are_ranked_by_the_writes_of_their_master),
		cmocka_unit_test(a_replica_is_in_sync_with_the_last_write_and_a_link_to_the_end),
		cmocka_unit_test(offsets_count_only_within_their_history),
		cmocka_unit_test(a_restart_loses_data_only_if_a_replica_proves_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
