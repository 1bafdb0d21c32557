/* SPDX-License-Identifier: BSD-2-Clause */
/* Durations for people, at each border between two units. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "util/text.h"

#ifdef TEXT_GUARDED
#include <sanitizer/asan_interface.h>
#endif

enum { S = 1000, MIN = 60 * S, H = 60 * MIN, D = 24 * H };

static void
durations_have_two_numbers_at_most_and_are_rounded_down(void **state)
{
	static const struct {
		svip_ms ms;
		const char *text;
	} cases[] = {
		{ SVIP_LONG_AGO, "0.0 s" },
		{ -1, "0.0 s" },
		{ 0, "0.0 s" },
		{ 99, "0.0 s" },
		{ 1699, "1.6 s" },
		{ 10 * S - 1, "9.9 s" },
		{ 10 * S, "10 s" },
		{ 100 * S - 1, "99 s" },
		{ 100 * S, "1 min" },
		{ 100 * MIN - 1, "99 min" },
		{ 100 * MIN, "1 h 40 min" },
		{ 48 * H - 1, "47 h 59 min" },
		{ 2 * D, "2 d 0 h" },
		{ 2 * D + 7 * H + 59 * MIN, "2 d 7 h" },
		{ SVIP_NEVER, "106751991167 d 7 h" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		assert_string_equal(text_age(cases[i].ms), cases[i].text);
}

static void
words_are_quoted_for_the_shell_where_needed(void **state)
{
	static const char *const cases[][2] = {
		{ "/etc/svipd/svipd.conf", "/etc/svipd/svipd.conf" },
		{ "10.0.0.11:26379", "10.0.0.11:26379" },
		{ "", "''" },
		{ "/srv/my files", "'/srv/my files'" },
		{ "[fd00::1]:26379", "'[fd00::1]:26379'" },
		{ "$HOME;*", "'$HOME;*'" },
		{ "~", "'~'" },
		{ "it's", "'it'\\''s'" },
		{ "/srv/«a»", "'?'" },
		{ "/srv/‹redis›", "'?'" },
	};
	char quotes[2 * TEXT_MAX] = "";

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		assert_string_equal(text_shell(cases[i][0]), cases[i][1]);
	memset(quotes, '\'', sizeof(quotes) - 1);
	assert_string_equal(text_shell(quotes), "'?'");
}

static void
a_text_that_is_too_long_ends_after_a_word(void **state)
{
	static const char *const cases[][2] = {
		{ "one two six", "one two six" },
		{ "one two three", "one two..." },
		{ "one twentytwo", "one..." },
		{ "onetwothreefour", "onetwoth..." },
	};
	char out[12];

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		text_fit(out, sizeof(out), cases[i][0]);
		assert_string_equal(out, cases[i][1]);
	}
}

static void
a_text_lasts_for_one_turn_of_the_ring_and_a_sanitizer_sees_it_expire(void **state)
{
	const char *first = text_of("first");

	for (int i = 1; i < TEXTS; i++)
		(void)text_of("%d", i);
	assert_string_equal(first, "first");
#ifdef TEXT_GUARDED
	for (int i = 0; i < 3 * TEXTS; i++) {
		(void)text_of("%d", i);
		assert_true(__asan_address_is_poisoned(first));
	}
#endif
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(durations_have_two_numbers_at_most_and_are_rounded_down),
		cmocka_unit_test(a_text_that_is_too_long_ends_after_a_word),
		cmocka_unit_test(words_are_quoted_for_the_shell_where_needed),
		cmocka_unit_test(
		    a_text_lasts_for_one_turn_of_the_ring_and_a_sanitizer_sees_it_expire),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
