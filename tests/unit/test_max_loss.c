/* SPDX-License-Identifier: BSD-2-Clause */
/* What max-data-loss can prove about a replica, and when it blocks one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "priority/max_loss.h"
#include "view_fixture.h"

enum { A = 1, B = 3, EPOCH = 7, BOUND_MS = 6000, FIRST = 100000, END = 120000 };

static struct timeline timeline;
static struct master_view master;
static struct dataset replica;
static struct max_loss_block block;

/* The master was sampled until END. Its offset always equals the time. */
static int
setup(void **state)
{
	memset(&timeline, 0, sizeof(timeline));
	for (svip_ms at = FIRST; at <= END; at += TIMELINE_POLL_MS)
		timeline_add(&timeline, EPOCH, &(struct position){ A, (uint64_t)at }, at);
	master =
	    (struct master_view){ .majority = true, .epoch = EPOCH, .well = true, .alive = END };
	block = (struct max_loss_block){ .is_required = false };
	replica = (struct dataset){ .at = { A, END }, .keys = 9 };
	return 0;
}

static bool
blocks_at(svip_ms now)
{
	max_loss_judge(&block, &timeline, &master, &replica, BOUND_MS, now);
	return block.is_required;
}

static bool
blocks_with_lag(svip_ms lag)
{
	replica.at = (struct position){ A, (uint64_t)(END - lag) };
	return blocks_at(END);
}

static void
each_verdict_is_true_and_few_replicas_get_none(void **state)
{
	for (svip_ms lag = 0; lag < 15000; lag += 50) {
		bool blocked = blocks_with_lag(lag);

		assert_true(block.lack.ms <= lag);
		/* The master may have lived until just before its next sample. */
		assert_int_equal(block.within, lag + TIMELINE_POLL_MS <= BOUND_MS);
		if (lag <= BOUND_MS || lag > BOUND_MS + 2 * TIMELINE_POLL_MS)
			assert_int_equal(blocked, lag > BOUND_MS);
	}
}

static void
an_empty_replica_that_never_synchronised_needs_no_samples(void **state)
{
	memset(&timeline, 0, sizeof(timeline));
	replica = (struct dataset){ .at = { B, 0 }, .loading = true };
	assert_false(blocks_at(END));
	replica = (struct dataset){ .at = { B, 0 }, .keys = 1 };
	assert_false(blocks_at(END));
	replica.keys = 0;
	assert_true(blocks_at(END) && block.lack.everything);
}

static void
an_empty_replica_is_believed_unless_it_has_dropped_its_keys(void **state)
{
	for (uint64_t keys = 0; keys <= 9; keys += 9) {
		setup(state);
		timeline_amend(&timeline, END, END - TIMELINE_POLL_MS, 9);
		replica.linked = true;
		replica.keys = keys;
		assert_false(blocks_with_lag(3000));
		replica.linked = false;
		replica.keys = 0;
		assert_int_equal(blocks_at(END), keys > 0);
		master.down = true;
		assert_int_equal(blocks_at(END), keys > 0);
	}
}

static void
an_unknown_history_has_no_more_than_the_replica_had_before(void **state)
{
	assert_false(blocks_with_lag(4000));
	replica.at = (struct position){ B, 0 };
	assert_false(blocks_at(END));
	for (svip_ms at = END + 400; at <= END + 4000; at += 400)
		timeline_add(&timeline, EPOCH, &(struct position){ A, (uint64_t)at }, at);
	assert_true(blocks_at(END + 4000));
	assert_int_equal(block.lack.ms, 7200);
}

static void
a_stranger_or_an_old_snapshot_lacks_all_that_was_sampled(void **state)
{
	for (int known = 0; known <= 1; known++) {
		setup(state);
		if (known)
			assert_false(blocks_with_lag(0));
		replica.at = (struct position){ B, 500 };
		assert_true(blocks_at(END));
	}
}

static void
within_the_limit_a_block_ends_only_for_a_dead_master_or_a_higher_limit(void **state)
{
	assert_true(blocks_with_lag(12000) && blocks_with_lag(4000));
	assert_false(blocks_with_lag(1000));
	assert_true(blocks_with_lag(12000));
	max_loss_judge(&block, &timeline, &master, &replica, 15000, END);
	assert_false(block.is_required);
	master.down = true;
	assert_true(blocks_with_lag(12000));
	assert_false(blocks_with_lag(4000));
}

static void
a_block_outlasts_its_evidence(void **state)
{
	assert_true(blocks_with_lag(12000));
	memset(&timeline, 0, sizeof(timeline));
	master.epoch++;
	assert_true(blocks_at(END + 10000));
	replica.linked = true; /* but nothing arrives */
	assert_true(blocks_at(END + 20000) && blocks_at(END + 30000));
	replica.master = true; /* it has restarted without `replicaof` */
	assert_true(blocks_at(END + 40000));
	master.me = true;
	assert_false(blocks_at(END + 40000));
}

static void
without_samples_a_working_link_ends_a_block_unless_a_peer_objects(void **state)
{
	assert_true(blocks_with_lag(12000));
	memset(&timeline, 0, sizeof(timeline));
	replica.linked = true;
	for (svip_ms ms = 0; ms < 20000; ms += 1000) {
		replica.at.offset++;
		assert_int_equal(blocks_at(END + ms), ms < 13000);
		if (ms < 10000)
			max_loss_adopt(
			    &block, &(struct max_loss_lack){ .ms = 9000 }, BOUND_MS, END + ms);
	}
}

static void
a_peer_cannot_block_a_replica_that_is_seen_within_the_limit(void **state)
{
	assert_false(blocks_with_lag(0));
	max_loss_adopt(&block, &(struct max_loss_lack){ .ms = 9000 }, BOUND_MS, END);
	assert_false(block.is_required);
}

static void
the_master_is_down_when_a_quorum_has_waited(void **state)
{
	static struct core c = { .conf = { .terms.lease_ms = 2000, .n_sentinels = 3 } };
	struct sentinel_ping ping[3];

	for (int k = 0; k < 3; k++) {
		c.inst[0].view[k] =
		    (struct view){ .valid = true, .asked = END, .heard = END, .master = 1 };
		ping[k] = (struct sentinel_ping){ .down_after_ms = 30000, .quorum = 2 };
	}
	ping[0].waiting_ms = 2000;
	assert_true(view_of(&c, ping, END)->well);
	ping[1].waiting_ms = 1000;
	master = *view_of(&c, ping, END);
	assert_true(!master.well && !master.down);
	ping[1].down_after_ms = 3000;
	assert_true(view_of(&c, ping, END)->down);
	assert_false(view_of(&c, ping, END + 60000)->majority);
}

static void
an_emptied_replica_is_found_if_it_answers_before_the_first_sample(void **state)
{
	static struct timeline heard;
	const struct dataset empty = { .at = { 1, 500 } };
	const struct master_view named = { .majority = true };
	struct max_loss_trace seen = { 0 };

	assert_false(max_loss_measure(&seen, &heard, &named, &empty, 1000).everything);
	timeline_add(&heard, 0, &empty.at, 1200);
	timeline_amend(&heard, 500, SVIP_LONG_AGO, 9);
	assert_true(max_loss_measure(&seen, &heard, &named, &empty, 2000).everything);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_emptied_replica_is_found_if_it_answers_before_the_first_sample),
		cmocka_unit_test_setup(
		    an_empty_replica_is_believed_unless_it_has_dropped_its_keys, setup),
		cmocka_unit_test_setup(each_verdict_is_true_and_few_replicas_get_none, setup),
		cmocka_unit_test_setup(
		    an_empty_replica_that_never_synchronised_needs_no_samples, setup),
		cmocka_unit_test_setup(
		    an_unknown_history_has_no_more_than_the_replica_had_before, setup),
		cmocka_unit_test_setup(
		    a_stranger_or_an_old_snapshot_lacks_all_that_was_sampled, setup),
		cmocka_unit_test_setup(
		    within_the_limit_a_block_ends_only_for_a_dead_master_or_a_higher_limit, setup),
		cmocka_unit_test_setup(a_block_outlasts_its_evidence, setup),
		cmocka_unit_test_setup(
		    without_samples_a_working_link_ends_a_block_unless_a_peer_objects, setup),
		cmocka_unit_test_setup(
		    a_peer_cannot_block_a_replica_that_is_seen_within_the_limit, setup),
		cmocka_unit_test_setup(the_master_is_down_when_a_quorum_has_waited, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
