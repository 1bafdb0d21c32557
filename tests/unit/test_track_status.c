/* SPDX-License-Identifier: BSD-2-Clause */
/* The hysteresis of a track-script. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* cmocka.h needs the four above */
#include <cmocka.h>

#include "status/track_status.h"

enum { FALL = 3, RISE = 2 };

static void
the_verdict_changes_after_enough_equal_results_in_a_row(void **state)
{
	/* Results, and the first letter of the verdict after each. */
	static const char *const cases[][2] = {
		{ "+++", "ooo" },
		{ "--+", "cco" },
		{ "----", "ccff" },
		{ "+--+--+---", "ooooooooof" },
		{ "---+-+-++", "ccffffffo" },
		{ "---++---", "ccffooof" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct track_status t = { .verdict = TRACK_CHECKING };

		for (int k = 0; cases[i][0][k] != '\0'; k++) {
			enum track_verdict before = t.verdict;
			bool passed = cases[i][0][k] == '+';
			bool changed = track_status_count(&t, passed, FALL, RISE, k + 1);

			assert_int_equal(track_status_word(t.verdict)[0], cases[i][1][k]);
			assert_int_equal(changed, t.verdict != before);
			assert_int_equal(changed, t.since == k + 1);
			assert_int_equal(t.passed, passed);
		}
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_verdict_changes_after_enough_equal_results_in_a_row),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
