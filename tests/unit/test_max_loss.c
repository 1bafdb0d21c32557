/* SPDX-License-Identifier: BSD-2-Clause */
/* What max-data-loss can prove about a replica, and when it blocks one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "failover/max_loss.h"

enum { A = 1, B = 3, EPOCH = 7, BOUND_MS = 6000, FIRST = 100000, END = 120000 };

static struct dataset_log positions;
static struct max_loss_master master;
static struct max_loss_replica replica;

/* The master has died at END. Its offset always equals the time. */
static int
setup(void **state)
{
	memset(&positions, 0, sizeof(positions));
	for (svip_ms at = FIRST; at <= END; at += DATASET_POLL_MS)
		dataset_log_add(&positions, EPOCH, &(struct position){ A, (uint64_t)at }, at);
	master =
	    (struct max_loss_master){ .named = true, .epoch = EPOCH, .down = true, .alive = END };
	replica = (struct max_loss_replica){ .data = { .at = { A, END }, .keys = 9 } };
	return 0;
}

static struct max_loss_lack
lack(void)
{
	return max_loss_judge(&positions, &master, &replica, BOUND_MS);
}

static bool
blocks(bool blocked)
{
	struct max_loss_lack l = lack();
	struct max_loss_memory memory = { .behind = blocked, .epoch = EPOCH };

	(void)max_loss_blocks(&memory, &master, &l, blocked, END);
	return max_loss_blocks(&memory, &master, &l, blocked, END + 3000);
}

static void
each_verdict_is_true_and_few_replicas_get_none(void **state)
{
	for (svip_ms lag = 0; lag < 15000; lag += 50) {
		replica.data.at.offset = (uint64_t)(END - lag);
		assert_true(lack().ms <= lag);
		/* The master may have lived until just before its next sample. */
		assert_int_equal(lack().verdict == LACK_WITHIN, lag + DATASET_POLL_MS <= BOUND_MS);
		if (lag <= BOUND_MS || lag > BOUND_MS + 2 * DATASET_POLL_MS)
			assert_int_equal(lack().verdict == LACK_BEYOND, lag > BOUND_MS);
	}
	assert_int_equal(max_loss_needed(&positions, EPOCH, END, 0).history, 0);
}

static void
an_empty_replica_that_never_synchronised_needs_no_samples(void **state)
{
	memset(&positions, 0, sizeof(positions));
	replica.data = (struct dataset){ .at = { B, 0 } };
	assert_true(lack().everything && blocks(false));
	replica.data.loading = true;
	assert_false(blocks(false));
	replica.data = (struct dataset){ .at = { B, 0 }, .keys = 1 };
	assert_false(blocks(false));
}

static void
another_history_lacks_what_was_written_since_its_start(void **state)
{
	replica.data.at = (struct position){ B, 0 };
	replica.started = END - 3000;
	assert_int_equal(lack().verdict, LACK_UNKNOWN);
	replica.started = END - 10000;
	assert_int_equal(lack().verdict, LACK_BEYOND);
	master.alive = END + 5000; /* it has lived on unseen, perhaps with that history */
	assert_int_equal(lack().verdict, LACK_UNKNOWN);
	master.alive = END;
	replica.data.fork = (struct position){ A, END };
	assert_int_equal(lack().verdict, LACK_WITHIN);
	replica.data.fork.history = 0;
	replica.linked = true;
	assert_int_equal(lack().verdict, LACK_UNKNOWN);
}

static void
a_block_begins_only_while_the_master_is_down(void **state)
{
	replica.data.at.offset = END - 12000;
	assert_true(blocks(false));
	master.down = false;
	master.well = true;
	assert_false(blocks(false));
	assert_true(blocks(true));
	replica.data.at.offset = END - 1000;
	assert_false(blocks(true));
}

static void
a_block_outlasts_its_proof_until_the_replica_follows_a_master(void **state)
{
	memset(&positions, 0, sizeof(positions));
	replica.linked = true; /* to a host that is dead */
	assert_true(blocks(true) && !blocks(false));
	master = (struct max_loss_master){ .named = false };
	assert_true(blocks(true));
	master = (struct max_loss_master){ .named = true, .epoch = EPOCH, .well = true };
	assert_false(blocks(true));
	replica.linked = false;
	assert_true(blocks(true));
	replica.data.master = true;
	assert_false(blocks(true));
	replica.data.master = false;
	master.epoch++;
	assert_false(blocks(true));
}

static void
a_master_that_stays_well_ends_the_block_until_its_next_fault(void **state)
{
	struct max_loss_memory memory = { 0 };
	struct max_loss_lack beyond = { .verdict = LACK_BEYOND },
	                     unknown = { .verdict = LACK_UNKNOWN };
	struct max_loss_master well = { .named = true, .epoch = EPOCH, .well = true };

	assert_true(max_loss_blocks(&memory, &master, &beyond, false, END));
	assert_true(max_loss_blocks(&memory, &well, &unknown, true, END + 1000));
	assert_false(
	    max_loss_blocks(&memory, &well, &unknown, true, END + 1000 + MAX_LOSS_WELL_MS));
	assert_true(max_loss_blocks(&memory, &master, &unknown, false, END + 60000));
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
	assert_true(max_loss_master(&c, c.inst, ping, END).well);
	ping[1].waiting_ms = 1000;
	master = max_loss_master(&c, c.inst, ping, END);
	assert_true(!master.well && !master.down);
	ping[1].down_after_ms = 3000;
	assert_true(max_loss_master(&c, c.inst, ping, END).down);
	assert_false(max_loss_master(&c, c.inst, ping, END + 60000).named);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(
		    a_master_that_stays_well_ends_the_block_until_its_next_fault, setup),
		cmocka_unit_test_setup(each_verdict_is_true_and_few_replicas_get_none, setup),
		cmocka_unit_test_setup(
		    an_empty_replica_that_never_synchronised_needs_no_samples, setup),
		cmocka_unit_test_setup(
		    another_history_lacks_what_was_written_since_its_start, setup),
		cmocka_unit_test_setup(a_block_begins_only_while_the_master_is_down, setup),
		cmocka_unit_test_setup(
		    a_block_outlasts_its_proof_until_the_replica_follows_a_master, setup),
		cmocka_unit_test_setup(the_master_is_down_when_a_quorum_has_waited, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
