/* SPDX-License-Identifier: BSD-2-Clause */
/* What a node keeps of its Redis' past, for the note of its next stop. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "priority/doubt.h"

enum { LINEAGE = 1, EPOCH = 7 };

static void
a_redis_that_has_missed_the_last_failover_gets_the_previous_epoch(void **state)
{
	static const struct {
		bool is_master, follows_other;
		uint64_t epoch;
	} cases[] = { { false, false, EPOCH }, { true, false, EPOCH - 1 },
		{ false, true, EPOCH - 1 } };
	const struct master_view view = { .majority = true, .epoch = EPOCH };

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		const struct dataset data = { .master = cases[i].is_master,
			.unlinked_s = INT32_MAX };
		const struct doubt_facts facts = {
			.master = &view, .data = &data, .follows_other = cases[i].follows_other
		};
		struct doubt doubt = { .blocks = false };

		doubt_judge(&doubt, &facts);
		assert_true(doubt.note.past.knows_epoch);
		assert_int_equal(doubt.note.past.epoch, cases[i].epoch);
	}
}

static void
the_note_follows_the_offset_of_its_lineage_without_a_majority(void **state)
{
	struct master_view view = { .majority = true, .epoch = EPOCH };
	struct dataset data = { .at = { LINEAGE, 500 }, .keys = 9, .linked = true };
	const struct doubt_facts facts = { .master = &view, .data = &data };
	struct doubt doubt = { .blocks = false };

	doubt_judge(&doubt, &facts);
	view.majority = false;
	data.at.offset = 900;
	doubt_judge(&doubt, &facts);
	assert_int_equal(doubt.note.past.at.offset, 900);

	data.at = (struct position){ LINEAGE + 2, 950 };
	doubt_judge(&doubt, &facts);
	assert_int_equal(doubt.note.past.at.offset, 900);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_redis_that_has_missed_the_last_failover_gets_the_previous_epoch),
		cmocka_unit_test(the_note_follows_the_offset_of_its_lineage_without_a_majority),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
