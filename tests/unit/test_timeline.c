/* SPDX-License-Identifier: BSD-2-Clause */
/* What a replica must have, by the samples of its master. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cluster/timeline.h"

enum { A = 1, B = 3, C = 5 }; /* replication ids */

static void
a_replica_needs_what_the_master_had_a_second_before_its_end(void **state)
{
	struct timeline log = { 0 };

	assert_int_equal(timeline_needed(&log, 0, 0).replid, 0);
	for (svip_ms at = 400; at <= 10000; at += 400)
		timeline_add(&log, 7, &(struct position){ A, (uint64_t)at }, at);
	assert_int_equal(timeline_needed(&log, 7, 9000).offset, 8800);
	assert_int_equal(timeline_needed(&log, 7, 10400).offset, 9200);
	assert_int_equal(timeline_needed(&log, 7, 11200).offset, 10000);
	assert_int_equal(timeline_needed(&log, 7, 11300).replid, 0); /* it lived on unseen */
	assert_int_equal(timeline_needed(&log, 8, 10000).replid, 0);
	timeline_add(&log, 7, &(struct position){ B, 5 }, 10400);
	assert_int_equal(timeline_needed(&log, 7, 10400).replid, B);
	assert_int_equal(timeline_needed(&log, 7, 10400).offset, 5);
}

static svip_ms
lack_at(const struct timeline *log, uint64_t replid, uint64_t offset)
{
	struct timeline_cutoff cutoff;

	assert_true(timeline_locate(
	    log, &(struct position){ replid, offset }, timeline_last(log)->at, &cutoff));
	return timeline_lack(log, &cutoff);
}

/* In these tests the offset of a sample equals its time. */
static void
older_samples_reach_back_an_hour_and_err_towards_waiting(void **state)
{
	static struct timeline log;

	for (svip_ms now = 0; now <= 5 * TIMELINE_SPAN_MS; now += TIMELINE_POLL_MS) {
		timeline_add(&log, 7, &(struct position){ A, (uint64_t)now }, now);
		for (svip_ms lag = 2000; lag <= min_ms(now, TIMELINE_SPAN_MS) && now % 9200 == 0;
		     lag += lag / 3) {
			svip_ms slack = lag / 6 + 2 * TIMELINE_POLL_MS;

			assert_in_range(timeline_within(&log, 7, now, lag).offset, now - lag,
			    now - lag + slack);
			assert_in_range(lack_at(&log, A, (uint64_t)(now - lag)), lag - slack, lag);
		}
	}
}

static void
time_without_writes_is_no_lag(void **state)
{
	struct timeline log = { 0 };

	for (svip_ms at = 0; at <= 20000; at += TIMELINE_POLL_MS)
		timeline_add(&log, 7, &(struct position){ A, (uint64_t)min_ms(at, 4000) }, at);
	assert_int_equal(lack_at(&log, A, 1000), 3600 - 1200);
	assert_int_equal(lack_at(&log, A, 3999), 0);
	assert_int_equal(lack_at(&log, A, 4000), 0);
}

/* ---- the counter of changes ---- */

static struct timeline own;
static struct replication_info info;
static svip_ms clock_now;

/* Samples the master for so long. Between two samples it gains so many bytes and changes. */
static void
pass(svip_ms ms, uint64_t bytes, uint64_t changes)
{
	for (svip_ms end = clock_now + ms; clock_now < end;) {
		info.offset += bytes;
		info.changes += changes;
		clock_now += TIMELINE_POLL_MS;
		timeline_read(&own, 7, &info, clock_now);
	}
}

/* Clients have written for 4 s, up to the offset 1000. */
static int
setup(void **state)
{
	own = (struct timeline){ 0 };
	info = (struct replication_info){ .id = "a", .master = true, .saves = 1, .keys = 9 };
	clock_now = 0;
	pass(4000, 100, 1);
	return 0;
}

static void
hellos_are_neither_needed_nor_lacked(void **state)
{
	pass(20000, 10, 0);
	assert_int_equal(timeline_needed(&own, 7, clock_now).offset, 1000);
	assert_int_equal(lack_at(&own, own.replid, 1000), 0);
	assert_int_equal(lack_at(&own, own.replid, 500), 3600 - 2400);
	assert_int_equal(timeline_keys(&own), 9);
}

static void
writes_count_under_a_new_id_and_an_offset_that_stands_still(void **state)
{
	uint64_t before = own.replid;

	info.id[0] = 'b';
	pass(8000, 0, 0);
	assert_int_equal(lack_at(&own, before, 1000), 0);
	pass(8000, 0, 1);
	assert_int_equal(lack_at(&own, before, 1000), 8000 - 2 * TIMELINE_POLL_MS);
	assert_int_equal(lack_at(&own, before, 900), 16000 - TIMELINE_POLL_MS);
	assert_true(timeline_within(&own, 7, clock_now, 60000).replid == own.replid);
}

static void
a_snapshot_may_hide_a_write_but_counts_as_one_only_if_unexplained(void **state)
{
	pass(8000, 10, 0);
	info.saves++;
	info.changes = 0;
	pass(8000, 10, 0);
	assert_int_equal(timeline_needed(&own, 7, clock_now).offset, 1210);
	assert_int_equal(lack_at(&own, own.replid, 999), 0);
	info.saves++;
	pass(400, 10, 0);
	assert_int_equal(lack_at(&own, own.replid, 999), 16000);
}

static void
a_lost_amendment_is_no_write_but_an_older_peers_offsets_are(void **state)
{
	struct timeline log = { 0 };

	for (svip_ms at = 400; at <= 20000; at += 400) {
		timeline_add(&log, 7, &(struct position){ A, (uint64_t)at }, at);
		assert_int_equal(lack_at(&log, A, 1), 0);
		if (at % 1200 == 400)
			timeline_amend(&log, 400, 0, 9);
	}
	assert_int_equal(timeline_needed(&log, 7, 20000).offset, 400);
	for (svip_ms at = 20400; at <= 24000; at += 400)
		timeline_add(&log, 7, &(struct position){ A, (uint64_t)at }, at);
	assert_int_equal(lack_at(&log, A, 1), 23600 - 400);
	assert_true(timeline_keys(&log) == UINT64_MAX);
}

static void
a_burst_is_still_lacked_after_idle_hours(void **state)
{
	pass(120000, 100, 1);
	pass(3 * TIMELINE_SPAN_MS, 10, 0);
	assert_in_range(lack_at(&own, own.replid, 1000), 100000, 120000);
}

static void
the_start_of_a_snapshot_is_no_write(void **state)
{
	pass(8000, 10, 0);
	info.saves++;
	pass(8000, 10, 0);
	assert_int_equal(lack_at(&own, own.replid, 999), 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(a_burst_is_still_lacked_after_idle_hours, setup),
		cmocka_unit_test_setup(the_start_of_a_snapshot_is_no_write, setup),
		cmocka_unit_test(older_samples_reach_back_an_hour_and_err_towards_waiting),
		cmocka_unit_test(time_without_writes_is_no_lag),
		cmocka_unit_test(a_replica_needs_what_the_master_had_a_second_before_its_end),
		cmocka_unit_test_setup(hellos_are_neither_needed_nor_lacked, setup),
		cmocka_unit_test_setup(
		    writes_count_under_a_new_id_and_an_offset_that_stands_still, setup),
		cmocka_unit_test_setup(
		    a_snapshot_may_hide_a_write_but_counts_as_one_only_if_unexplained, setup),
		cmocka_unit_test_setup(
		    a_lost_amendment_is_no_write_but_an_older_peers_offsets_are, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
