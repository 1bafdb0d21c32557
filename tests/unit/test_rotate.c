/* SPDX-License-Identifier: BSD-2-Clause */
/* Another key on all nodes: what is next, from any state that can be come upon, and the bytes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "conf/rotate.h"

enum { NODES = 3 };

/* "1 12 21": the keys of each node; the first is sent with. */
static int
parse(const char *text, struct set_keys s[SVIP_NODES_MAX])
{
	int n = 0;

	memset(s, 0, sizeof(*s) * SVIP_NODES_MAX);
	for (; *text != '\0'; text++) {
		if (*text == ' ') {
			n++;
		} else {
			struct set_key *k = &s[n].key[s[n].n++];

			k->number = *text >= 'a' ? 0 : (uint32_t)(*text - '0');
			k->bytes[0] = (uint8_t)*text;
		}
	}
	return n + 1;
}

static void
the_next_step_is_seen_in_the_keys(void **state)
{
	static const struct {
		const char *keys, *want;
		enum rotate_phase phase;
		uint32_t nodes;
	} cases[] = {
		{ "1 1 1", "1", ROTATE_ONE, 0 },
		{ "a a a", "a", ROTATE_ONE, 0 },
		{ "1", "1", ROTATE_ONE, 0 },
		{ "12 1 1", "12", ROTATE_ADD, 6 },
		{ "1 12 1", "12", ROTATE_ADD, 5 },
		{ "1 21 12", "12", ROTATE_ADD, 1 },
		{ "a1 a a", "a1", ROTATE_ADD, 6 },
		{ "12 12 12", "21", ROTATE_USE, 7 },
		{ "12 21 12", "21", ROTATE_USE, 5 },
		{ "21 21 21", "2", ROTATE_DROP, 7 },
		{ "21 2 21", "2", ROTATE_DROP, 5 },
		/* Never back to the old one. */
		{ "2 2 21", "2", ROTATE_DROP, 4 },
		{ "2 12 21", "21", ROTATE_USE, 2 },
		{ "98 9 98", "9", ROTATE_DROP, 5 },
		/* By hand. */
		{ "1 2 3", NULL, ROTATE_STUCK, 0 },
		{ "12 13 1", NULL, ROTATE_STUCK, 0 },
		{ "1 2 12", NULL, ROTATE_STUCK, 0 },
		{ "ab a a", NULL, ROTATE_STUCK, 0 },
		/* One of them was made elsewhere, and may be the newer one. */
		{ "5a 5a 5a", NULL, ROTATE_STUCK, 0 },
	};
	struct set_keys s[SVIP_NODES_MAX], want[SVIP_NODES_MAX];

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct rotate_plan p;

		print_message("# %s\n", cases[i].keys);
		p = rotate_next(s, parse(cases[i].keys, s));
		assert_int_equal(p.phase, cases[i].phase);
		assert_int_equal(p.nodes, cases[i].nodes);
		if (cases[i].want == NULL) {
			assert_non_null(p.why);
			continue;
		}
		parse(cases[i].want, want);
		assert_int_equal(p.want.n, want[0].n);
		for (int k = 0; k < p.want.n; k++)
			assert_memory_equal(
			    p.want.key[k].bytes, want[0].key[k].bytes, ROTATE_MARK_LEN);
	}
}

/* The second node begins. It has the key that all use without its number, 2. */
static void
the_old_key_stays_the_old_one_though_a_node_lacks_its_number(void **state)
{
	struct set_keys s[SVIP_NODES_MAX];
	struct rotate_plan p;
	int n = parse("2 a1 2", s);

	s[1].key[0].bytes[0] = '2';
	p = rotate_next(s, n);
	assert_int_equal(p.phase, ROTATE_ADD);
	assert_int_equal(p.nodes, 5);
	assert_int_equal(p.want.key[0].bytes[0], '2');
	assert_int_equal(p.want.key[1].bytes[0], '1');
}

static bool
understand_each_other(const struct set_keys *s, int n)
{
	for (int i = 0; i < n; i++) {
		for (int k = 0; k < n; k++) {
			bool accepts = false;

			for (int j = 0; j < s[k].n; j++)
				accepts |= s[k].key[j].bytes[0] == s[i].key[0].bytes[0];
			if (!accepts)
				return false;
		}
	}
	return true;
}

/* Every order in which the nodes obey, broken off after any of them, and begun again. */
static void
at_no_moment_is_a_node_not_understood(void **state)
{
	for (unsigned seed = 0; seed < 2000; seed++) {
		struct set_keys s[SVIP_NODES_MAX];
		struct rotate_plan p;
		unsigned dice = seed * 2654435761u + 1;
		int steps = 0;

		(void)state;
		parse("1 1 1", s);
		s[dice % NODES].key[1] = (struct set_key){ 2, { '2' } };
		s[dice % NODES].n = 2;
		for (;;) {
			assert_true(understand_each_other(s, NODES));
			p = rotate_next(s, NODES);
			if (p.phase == ROTATE_ONE)
				break;
			assert_int_not_equal(p.phase, ROTATE_STUCK);
			assert_int_not_equal(p.nodes, 0);
			for (int i = 0; i < NODES; i++) {
				int at = (int)(dice >> 8) % NODES;

				dice = dice * 1103515245u + 12345;
				at = (at + i) % NODES;
				if ((p.nodes >> at & 1) != 0 && dice % 3 != 0) {
					s[at] = p.want;
					assert_true(understand_each_other(s, NODES));
				}
			}
			assert_in_range(++steps, 1, 1000);
		}
		assert_int_equal(s[0].key[0].bytes[0], '2');
	}
}

static void
lines_there_and_back(void **state)
{
	struct set_keys o = { .n = 2, .key = { { .number = 7 }, { .number = 123456789 } } }, p;
	struct set_keys s = { .n = 1, .key = { { 9, { 1, 2, 3, 4, 5, 6, 7, 8 } } } }, t;
	static const char *const wrong[] = { "", "ab # key 1\n", "0102030405060708 # key 9",
		"0102030405060708\n", "0102030405060708 # key \n", "0102030405060708 # key 9 \n",
		"010203040506070809 # key 9\n", "0102030405060708 # key 1234567890\n",
		"0102030405060708 # key 9\n\n",
		"0102030405060708 # key 9\n0102030405060708 # key 9\n0102030405060708 # key 9\n" };
	char text[ROTATE_TEXT_MAX];
	size_t len;

	memset(o.key[0].bytes, 5, SVIP_KEY_LEN);
	memset(o.key[1].bytes, 6, SVIP_KEY_LEN);
	len = rotate_put(&o, SVIP_KEY_LEN, text);
	assert_int_equal(len, strlen(text));
	assert_true(rotate_get(text, SVIP_KEY_LEN, &p));
	assert_memory_equal(&o, &p, sizeof(o));
	assert_false(rotate_get(text, ROTATE_MARK_LEN, &t));
	(void)rotate_put(&s, ROTATE_MARK_LEN, text);
	assert_string_equal(text, "0102030405060708 # key 9\n");
	assert_true(rotate_get(text, ROTATE_MARK_LEN, &t));
	assert_true(t.n == 1 && t.key[0].number == 9);
	assert_memory_equal(t.key[0].bytes, s.key[0].bytes, ROTATE_MARK_LEN);
	for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++)
		assert_false(rotate_get(wrong[i], ROTATE_MARK_LEN, &t));
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_next_step_is_seen_in_the_keys),
		cmocka_unit_test(the_old_key_stays_the_old_one_though_a_node_lacks_its_number),
		cmocka_unit_test(at_no_moment_is_a_node_not_understood),
		cmocka_unit_test(lines_there_and_back),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
