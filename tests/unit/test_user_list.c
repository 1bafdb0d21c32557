/* SPDX-License-Identifier: BSD-2-Clause */
/* The comparison of two lists of ACL users. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "cluster/user_list.h"
#include "wire/resp_reader.h"

/* Reads a reply in RESP. */
static struct user_list *
parse(const char *bytes)
{
	struct resp_reader reader;
	struct redisReply *reply;
	struct user_list *list;
	const char *why;

	assert_true(resp_reader_init(&reader) && resp_reader_feed(&reader, bytes, strlen(bytes)));
	assert_int_equal(resp_reader_next(&reader, &reply, &why), RESP_REPLY);
	list = user_list_read(reply);
	resp_free(reply);
	resp_reader_fini(&reader);
	return list;
}

static void
lacks(const char *all, const char *some, int n, const char *name)
{
	struct user_list *a = parse(all), *b = parse(some);
	const char *first = "";

	assert_int_equal(user_list_missing(a, b, &first), n);
	assert_string_equal(first, name);
	free(a);
	free(b);
}

#define USUAL "*2\r\n+default\r\n+shop\r\n"

static void
only_whole_names_match_in_any_order(void **state)
{
	lacks(USUAL, "*4\r\n+zoo\r\n+shop\r\n+reports\r\n+default\r\n", 0, "");
	lacks(USUAL, "*4\r\n+default\r\n+sho\r\n+shop2\r\n+workshop\r\n", 1, "shop");
	lacks("*4\r\n+shop\r\n+b\r\n+default\r\n+a\r\n", USUAL, 2, "a");
}

static void
an_unknown_list_lacks_nothing(void **state)
{
	lacks(USUAL, "-NOPERM\r\n", 0, "");
	lacks(USUAL, "*2\r\n+default\r\n:1\r\n", 0, "");
	lacks("*0\r\n", USUAL, 0, "");
}

static void
odd_names_are_cleaned(void **state)
{
	lacks("*2\r\n+a\033b\r\n+shop\r\n", USUAL, 1, "a?b");
	lacks("*1\r\n+a b c\r\n", USUAL, 1, "a");
}

static const char *
numbered(char *out, int from, int to)
{
	char *at = out + sprintf(out, "*%d\r\n", to - from);

	for (int i = from; i < to; i++)
		at += sprintf(at, "+tenant%d\r\n", i);
	return out;
}

static void
the_longest_lists_are_compared_in_full(void **state)
{
	static char all[RESP_BYTES_MAX], some[RESP_BYTES_MAX];

	lacks(numbered(all, 1, RESP_ELEMENTS_MAX + 1), numbered(some, 0, RESP_ELEMENTS_MAX), 1,
	    "tenant4096");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_whole_names_match_in_any_order),
		cmocka_unit_test(an_unknown_list_lacks_nothing),
		cmocka_unit_test(odd_names_are_cleaned),
		cmocka_unit_test(the_longest_lists_are_compared_in_full),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
