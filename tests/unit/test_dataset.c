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
a_replica_needs_what_the_master_had_a_second_before_its_end(void **state)
{
	struct dataset_log log = { 0 };

	assert_int_equal(dataset_log_needed(&log, 0, 0).history, 0);
	for (svip_ms at = 400; at <= 10000; at += 400)
		dataset_log_add(&log, 7, &(struct position){ A, (uint64_t)at }, at);
	assert_int_equal(dataset_log_needed(&log, 7, 9000).offset, 8800);
	assert_int_equal(dataset_log_needed(&log, 7, 10400).offset, 9200);
	assert_int_equal(dataset_log_needed(&log, 7, 11200).offset, 10000);
	assert_int_equal(dataset_log_needed(&log, 7, 11300).history, 0); /* it lived on unseen */
	assert_int_equal(dataset_log_needed(&log, 8, 10000).history, 0);
	dataset_log_add(&log, 7, &(struct position){ B, 5 }, 10400);
	assert_int_equal(dataset_log_needed(&log, 7, 10400).history, B);
	assert_int_equal(dataset_log_needed(&log, 7, 10400).offset, 5);
}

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

/* In these tests the offset of a sample equals its time. */
static void
older_samples_reach_back_an_hour_and_err_towards_waiting(void **state)
{
	static struct dataset_log log;

	for (svip_ms now = 0; now <= 5 * DATASET_SPAN_MS; now += DATASET_POLL_MS) {
		dataset_log_add(&log, 7, &(struct position){ A, (uint64_t)now }, now);
		for (svip_ms lag = 2000; lag <= min_ms(now, DATASET_SPAN_MS) && now % 9200 == 0;
		     lag += lag / 3) {
			svip_ms slack = lag / 6 + 2 * DATASET_POLL_MS;

			assert_in_range(dataset_log_within(&log, 7, now, lag).offset, now - lag,
			    now - lag + slack);
			assert_in_range(
			    dataset_log_lag(&log, (uint64_t)(now - lag)), lag - slack, lag);
		}
	}
}

static void
time_without_writes_is_no_lag(void **state)
{
	struct dataset_log log = { 0 };

	assert_int_equal(dataset_log_lag(&log, 0), 0);
	for (svip_ms at = 0; at <= 20000; at += DATASET_POLL_MS)
		dataset_log_add(&log, 7, &(struct position){ A, (uint64_t)min_ms(at, 4000) }, at);
	assert_int_equal(dataset_log_lag(&log, 1000), 3600 - 1200);
	assert_int_equal(dataset_log_lag(&log, 3999), 0);
	assert_int_equal(dataset_log_lag(&log, 4000), 0);
	assert_int_equal(dataset_log_offset_at(&log, 1000), 1200);
	assert_true(dataset_log_offset_at(&log, 20001) == UINT64_MAX);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(older_samples_reach_back_an_hour_and_err_towards_waiting),
		cmocka_unit_test(time_without_writes_is_no_lag),
		cmocka_unit_test(a_replica_needs_what_the_master_had_a_second_before_its_end),
		cmocka_unit_test(offsets_count_only_within_their_history),
		cmocka_unit_test(a_restart_loses_data_only_if_a_replica_proves_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
