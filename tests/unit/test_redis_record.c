/* SPDX-License-Identifier: BSD-2-Clause */
/* The record of a Redis: which answer counts, and what follows from it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cluster/redis_record.h"

static void
the_latest_query_decides_each_fact_by_itself(void **state)
{
	struct redis_record r = { 0 };

	redis_record_note(&r, FACT_AOF, AOF_ON, 2000);
	redis_record_note(&r, FACT_AOF, AOF_OFF, 1999);
	redis_record_note(&r, FACT_ROLE, ROLE_MASTER, 1999);
	assert_true(r.aof == AOF_ON && r.asked[FACT_AOF] == 2000 && r.role == ROLE_MASTER);
	redis_record_note(&r, FACT_ROLE, ROLE_UNKNOWN, 1999);
	assert_int_equal(r.role, ROLE_UNKNOWN);
}

static void
a_redis_keeps_nothing_only_if_both_settings_say_so(void **state)
{
	static const struct {
		enum reply_aof aof;
		enum durability save, keeps;
	} cases[] = {
		{ AOF_OFF, DURABILITY_NOTHING, DURABILITY_NOTHING },
		{ AOF_OFF, DURABILITY_UNKNOWN, DURABILITY_UNKNOWN },
		{ AOF_OFF, DURABILITY_SNAPSHOT, DURABILITY_SNAPSHOT },
		{ AOF_UNKNOWN, DURABILITY_NOTHING, DURABILITY_UNKNOWN },
		{ AOF_UNKNOWN, DURABILITY_SNAPSHOT, DURABILITY_SNAPSHOT },
		{ AOF_ON, DURABILITY_UNKNOWN, DURABILITY_AOF },
		{ AOF_FAILING, DURABILITY_NOTHING, DURABILITY_AOF },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct redis_record r = { .aof = cases[i].aof, .save = cases[i].save };

		assert_int_equal(redis_record_durability(&r), cases[i].keeps);
	}
}

static void
a_denied_query_erases_only_a_no(void **state)
{
	struct redis_record r[] = { { .aof = AOF_OFF, .save = DURABILITY_NOTHING },
		{ .aof = AOF_ON, .save = DURABILITY_SNAPSHOT } };

	for (int i = 0; i < 2; i++) {
		redis_record_note(&r[i], FACT_AOF, AOF_UNKNOWN, 1);
		redis_record_note(&r[i], FACT_SAVE, DURABILITY_UNKNOWN, 1);
	}
	assert_true(r[0].aof == AOF_UNKNOWN && r[0].save == DURABILITY_UNKNOWN);
	assert_true(r[1].aof == AOF_ON && r[1].save == DURABILITY_SNAPSHOT);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_latest_query_decides_each_fact_by_itself),
		cmocka_unit_test(a_redis_keeps_nothing_only_if_both_settings_say_so),
		cmocka_unit_test(a_denied_query_erases_only_a_no),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
