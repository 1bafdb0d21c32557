/* SPDX-License-Identifier: BSD-2-Clause */
/* What a replica must have, by the samples of its master. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "failover/dataset_log.h"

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
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
