/* SPDX-License-Identifier: BSD-2-Clause */
/* What a Redis would find on its disk, from a series of INFOs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cluster/durability.h"

static struct durability_watch watch;
static struct replication_info info;

#define AFTER(change, answer)                                                                      \
	do {                                                                                       \
		(void)(change);                                                                    \
		durability_observe(&watch, &info);                                                 \
		assert_int_equal(                                                                  \
		    durability_judge_replica(&watch, &info, "yes", ""), DURABILITY_##answer);      \
	} while (0)
#define REWRITING(seconds) (info.aof_rewrite = true, info.aof_rewrite_s = (seconds))

/* A replica that is in sync, with a full backlog, and that has not been observed yet. */
static void
reset(void)
{
	watch = (struct durability_watch){ 0 };
	info = (struct replication_info){ .run_id = "a",
		.aof = true,
		.linked = true,
		.aof_size = 5000,
		.keys_loaded = 7,
		.offset = 3000,
		.backlog_from = 2001,
		.backlog_size = 1000 };
}

static void
a_rewrite_after_a_complete_file_is_routine(void **state)
{
	AFTER(reset(), AOF);
	AFTER((REWRITING(3), info.offset += 5000, info.backlog_from += 5000), AOF);
	AFTER((REWRITING(0), info.aof_rewrite_failed = true), AOF);
	AFTER((info.id[0] = 'b', info.promoted_at = 2500), AOF);
	AFTER(info.linked = false, AOF);
}

static void
each_sign_of_a_resynchronisation_makes_a_rewrite_the_first(void **state)
{
	AFTER(reset(), AOF);
	AFTER((REWRITING(3), info.run_id[0] = 'b'), UNFINISHED_AOF);
	AFTER((REWRITING(1), info.keys_loaded++), UNFINISHED_AOF);
	AFTER(reset(), AOF);
	AFTER((REWRITING(3), info.backlog_from = info.offset), UNFINISHED_AOF);
	AFTER(reset(), AOF);
	AFTER((REWRITING(3), info.id[0] = 'b'), UNFINISHED_AOF);
	AFTER((reset(), info.linked = false), AOF);
	AFTER((REWRITING(3), info.linked = true), UNFINISHED_AOF);
}

static void
doubt_ends_with_a_rewrite_that_succeeds(void **state)
{
	AFTER((reset(), REWRITING(0)), UNFINISHED_AOF);
	AFTER(REWRITING(0), UNFINISHED_AOF);
	AFTER(REWRITING(9), UNFINISHED_AOF);
	AFTER((REWRITING(5), info.aof_rewrite_failed = true), UNFINISHED_AOF);
	AFTER((REWRITING(1), info.aof_rewrite_failed = false), AOF);
}

static void
only_the_setting_shows_a_file_that_is_turned_off_for_a_load(void **state)
{
	AFTER((reset(), info.aof = info.linked = false), UNFINISHED_AOF);
	assert_int_equal(durability_judge_replica(&watch, &info, NULL, NULL), DURABILITY_SNAPSHOT);
	AFTER(info.loading = true, UNKNOWN);
	assert_int_equal(durability_judge_replica(&watch, &info, NULL, ""), DURABILITY_UNKNOWN);
	assert_int_equal(durability_judge_replica(&watch, &info, "no", ""), DURABILITY_NOTHING);
}

static void
an_unfinished_file_is_poorer_than_a_snapshot(void **state)
{
	enum durability unfinished = DURABILITY_UNFINISHED_AOF;

	assert_true(durability_is_poorer(unfinished, durability_judge_save("3600 1")));
	assert_false(durability_is_poorer(unfinished, durability_judge_save("")));
	assert_true(durability_is_poorer(unfinished, durability_judge_save(NULL)));
	assert_false(durability_is_poorer(DURABILITY_NOTHING, DURABILITY_UNKNOWN));
	assert_false(durability_is_poorer(DURABILITY_UNKNOWN, DURABILITY_AOF));
}

static bool
restores(uint64_t size)
{
	return durability_restored_aof(
	    &watch, &(struct replication_info){ .aof = true, .aof_size = size });
}

static void
a_file_in_doubt_must_have_grown(void **state)
{
	reset();
	assert_true(restores(1));
	AFTER((info.master = true, REWRITING(1)), UNFINISHED_AOF);
	AFTER(REWRITING(2), UNFINISHED_AOF);
	assert_false(restores(5000));
	AFTER(info.aof_size = 6000, UNFINISHED_AOF);
	assert_true(restores(6000) && !restores(5999));
	AFTER((info.aof_rewrite = false, info.aof_size = 100), AOF);
	assert_true(restores(100));
	AFTER(info.aof_error = true, AOF);
	assert_false(restores(100));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_rewrite_after_a_complete_file_is_routine),
		cmocka_unit_test(each_sign_of_a_resynchronisation_makes_a_rewrite_the_first),
		cmocka_unit_test(doubt_ends_with_a_rewrite_that_succeeds),
		cmocka_unit_test(only_the_setting_shows_a_file_that_is_turned_off_for_a_load),
		cmocka_unit_test(an_unfinished_file_is_poorer_than_a_snapshot),
		cmocka_unit_test(a_file_in_doubt_must_have_grown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
