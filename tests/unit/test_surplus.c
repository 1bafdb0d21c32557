/* SPDX-License-Identifier: BSD-2-Clause */
/* Whether a replica has data that its master lacks. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "readiness/surplus.h"

enum { FIRST = 1, SECOND, THIRD, PRESENT }; /* replication ids */

/* A former master, which has had no link since it was demoted. */
static const struct dataset demoted = {
	.at = { SECOND, 9000 }, .fork = { FIRST, 5000 }, .keys = 10, .unlinked_s = INT32_MAX
};

static enum surplus_kind
judge_promoted(struct position fork, uint64_t offset, struct dataset replica)
{
	struct dataset master = { .at = { PRESENT, offset }, .fork = fork, .uptime_s = 100 };

	return surplus_judge(&master, &replica, 0);
}

static void
a_replica_is_compared_with_the_point_of_the_promotion(void **state)
{
	assert_int_equal(
	    judge_promoted((struct position){ FIRST, 4999 }, 20000, demoted), SURPLUS_STREAM);
	assert_int_equal(
	    judge_promoted((struct position){ SECOND, 9000 }, 9000, demoted), SURPLUS_NONE);
	assert_int_equal(
	    judge_promoted((struct position){ THIRD, 8999 }, 20000, demoted), SURPLUS_OFFSET);
	assert_int_equal(
	    judge_promoted((struct position){ THIRD, 9000 }, 9000, demoted), SURPLUS_NONE);
}

static void
a_master_may_have_forgotten_its_previous_id(void **state)
{
	struct dataset from_aof = { .at = { THIRD, 0 }, .keys = 10, .unlinked_s = INT32_MAX };

	assert_int_equal(judge_promoted((struct position){ 0 }, 2000, demoted), SURPLUS_OFFSET);
	assert_int_equal(judge_promoted((struct position){ 0 }, 20000, demoted), SURPLUS_UNRELATED);
	assert_int_equal(judge_promoted((struct position){ 0 }, 2000, from_aof), SURPLUS_NONE);
}

static void
a_replica_that_has_copied_the_master_has_nothing_more(void **state)
{
	struct dataset copy = { .at = { PRESENT, 9000 }, .fork = { FIRST, 5000 }, .keys = 10 };

	assert_int_equal(judge_promoted((struct position){ FIRST, 100 }, 200, copy), SURPLUS_NONE);
}

static void
a_restarted_master_lacks_data_only_on_evidence(void **state)
{
	struct dataset replica = { .at = { FIRST, 9000 }, .keys = 10, .unlinked_s = 20 };
	struct dataset master = { .at = { PRESENT, 0 }, .aof = true, .uptime_s = 28 };

	assert_int_equal(surplus_judge(&master, &replica, 9000), SURPLUS_NONE);
	master.started_empty = true;
	assert_int_equal(surplus_judge(&master, &replica, 9000), SURPLUS_RESTART);
	master =
	    (struct dataset){ .at = { PRESENT, 9000 }, .fork = { FIRST, 9000 }, .uptime_s = 19 };
	assert_int_equal(surplus_judge(&master, &replica, 0), SURPLUS_NONE);
	master.fork.offset--;
	assert_int_equal(surplus_judge(&master, &replica, 0), SURPLUS_RESTART);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_replica_is_compared_with_the_point_of_the_promotion),
		cmocka_unit_test(a_master_may_have_forgotten_its_previous_id),
		cmocka_unit_test(a_replica_that_has_copied_the_master_has_nothing_more),
		cmocka_unit_test(a_restarted_master_lacks_data_only_on_evidence),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
