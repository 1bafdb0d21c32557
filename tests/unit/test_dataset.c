/* SPDX-License-Identifier: BSD-2-Clause */
/* What a replica must have, and when a restarted master has lost data. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "failover/dataset.h"

enum { A = 1, B = 3, C = 5 }; /* histories */

static void
offsets_count_only_within_their_history(void **state)
{
	struct dataset promoted = { .at = { B, 900 }, .fork = { A, 500 } }, d;

	assert_true(dataset_contains(&promoted, &(struct position){ B, 900 }));
	assert_true(dataset_contains(&promoted, &(struct position){ A, 500 }));
	assert_false(dataset_contains(&promoted, &(struct position){ A, 501 }));
	assert_false(dataset_contains(&promoted, &(struct position){ C, 1 }));
	dataset_read(&d, &(struct replication_info){ .id = "0a", .previous_id = "0000" });
	assert_true(d.at.history != 0 && d.fork.history == 0);
	assert_false(dataset_contains(&d, &(struct position){ 0 }));
}

static void
a_restart_loses_data_only_if_a_replica_proves_it(void **state)
{
	static const struct dataset snapshot = { .at = { B, 520 }, .fork = { A, 500 }, .keys = 90 };
	/* 100 keys had expired when it loaded the snapshot; 20 writes may have followed. */
	static const struct dataset purged = {
		.at = { B, 3500 }, .fork = { A, 500 }, .keys = 90, .expired = 100
	};
	static const struct dataset purged_and_used = {
		.at = { B, 4100 }, .fork = { A, 500 }, .keys = 90, .expired = 100, .changes = 20
	};
	/* 60 hashes have lost their last field while Redis was down. */
	static const struct dataset fields = {
		.at = { B, 0 }, .aof = true, .keys = 30, .expired = 60
	};
	static const struct dataset both = {
		.at = { B, 0 }, .aof = true, .keys = 150, .expiring = 60, .partly_expiring = 60
	};
	static const struct dataset older = { .at = { B, 100 }, .fork = { C, 100 }, .keys = 90 };
	static const struct dataset empty = { .at = { B, 0 } }, few = { .at = { B, 0 }, .keys = 3 };
	static const struct dataset aof = { .at = { B, 0 }, .aof = true, .keys = 90 };
	static const struct dataset expired = { .at = { B, 0 }, .aof = true, .expired = 90 };
	static const struct dataset drained = { .at = { B, 0 }, .aof = true, .aof_size = 90000 };
	static const struct dataset cache6 = { .at = { B, 0 }, .keys = 9, .expiring = 9 };
	static const struct dataset redis6 = { .at = { B, 0 }, .keys = 90, .expiring = 10 };
	static const struct {
		const struct dataset *master;
		uint64_t keys_before;
		struct dataset replica; /* from offset 600 on it is current */
		bool lost;
	} cases[] = {
		{ &snapshot, 90, { .at = { A, 550 }, .keys = 90 }, true },
		{ &snapshot, 90, { .at = { A, 500 }, .keys = 90 }, false },
		{ &snapshot, 90, { .at = { A, 400 }, .keys = 999 }, false },
		{ &snapshot, 90, { .at = { B, 950 }, .keys = 95 }, false },
		{ &snapshot, 90, { .at = { C, 950 }, .keys = 95 }, false }, /* a former master */
		{ &purged, 190, { .at = { A, 550 }, .keys = 191 }, true },
		{ &purged, 190, { .at = { A, 500 }, .keys = 190 }, false },
		{ &purged_and_used, 190, { .at = { A, 700 }, .keys = 191 }, false },
		{ &purged_and_used, 190, { .at = { A, 2000 }, .keys = 240 }, true },
		{ &fields, 90, { .at = { A, 600 }, .keys = 90, .partly_expiring = 60 }, false },
		{ &fields, 190, { .at = { A, 600 }, .keys = 190, .partly_expiring = 60 }, true },
		{ &both, 150, { .at = { A, 600 }, .keys = 90 }, false },
		{ &older, 90, { .at = { A, 600 }, .keys = 90 }, true },
		{ &empty, 90, { .at = { A, 600 }, .keys = 1 }, true },
		{ &empty, 90, { .at = { A, 10 }, .keys = 50 }, true },
		{ &empty, UINT64_MAX, { .at = { C, 0 }, .keys = 50, .expiring = 50 }, true },
		{ &few, 90, { .at = { A, 10 }, .keys = 50 }, true },
		/* A former master has more keys, but not those that the master has loaded. */
		{ &snapshot, 200, { .at = { C, 950 }, .keys = 190 }, false },
		{ &few, 90, { .at = { C, 950 }, .fork = { A, 10 }, .keys = 50 }, false },
		{ &older, 200, { .at = { A, 10 }, .keys = 190 }, true },
		{ &empty, 0, { .at = { A, 10 }, .keys = 50 }, false }, /* they had been deleted */
		{ &empty, 90, { .at = { C, 0 } }, false },
		{ &empty, 90, { .at = { A, 600 }, .keys = 90, .master = true }, false },
		{ &aof, 90, { .at = { A, 600 }, .keys = 90 }, false },
		{ &aof, 90, { .at = { A, 600 }, .keys = 91 }, false },
		{ &aof, 110, { .at = { A, 600 }, .keys = 110 }, true },
		{ &aof, 90, { .at = { A, 10 }, .keys = 500 }, false },
		{ &drained, UINT64_MAX, { .at = { A, 10 }, .keys = 500 }, false },
		{ &cache6, 900, { .at = { A, 600 }, .keys = 900, .expiring = 900 }, false },
		{ &snapshot, 90, { .at = { A, 600 } }, false },
		{ &expired, 90, { .at = { A, 600 }, .keys = 90, .expiring = 90 }, false },
		{ &redis6, 99, { .at = { A, 600 }, .keys = 99, .expiring = 19 }, false },
		{ &redis6, 99, { .at = { A, 600 }, .keys = 99, .expiring = 10 }, true },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct dataset_restart r = { *cases[i].master, { A, 600 }, cases[i].keys_before };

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
}

static void
a_replica_is_in_sync_with_the_last_write_and_a_link_to_the_end(void **state)
{
	const struct dataset_end end = { .written = { 1, 900 }, .fault_ms = 700 };

	assert_true(dataset_in_sync(&(struct dataset){ .at = { 1, 900 }, .unlinked_s = 1 }, &end));
	assert_false(dataset_in_sync(&(struct dataset){ .at = { 1, 900 }, .unlinked_s = 2 }, &end));
	assert_false(dataset_in_sync(&(struct dataset){ .at = { 1, 899 } }, &end));
}

static void
keys_do_not_count_against_a_snapshot_that_is_ahead_of_the_replica(void **state)
{
	const struct dataset_restart r = {
		.now = { .at = { 3, 900 }, .fork = { 1, 900 }, .keys = 5 },
		.keys_before = UINT64_MAX
	};

	assert_false(dataset_restart_lost(&r, &(struct dataset){ .at = { 1, 500 }, .keys = 400 }));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(keys_do_not_count_against_a_snapshot_that_is_ahead_of_the_replica),
		cmocka_unit_test(copies_are_ranked_by_the_writes_of_their_master),
		cmocka_unit_test(a_replica_is_in_sync_with_the_last_write_and_a_link_to_the_end),
		cmocka_unit_test(offsets_count_only_within_their_history),
		cmocka_unit_test(a_restart_loses_data_only_if_a_replica_proves_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
