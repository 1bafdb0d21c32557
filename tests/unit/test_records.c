/* SPDX-License-Identifier: BSD-2-Clause */
/* Records keep their released layout, and each one that is queued reaches the peers once. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "runtime/context.h"
#include "runtime/records.h"

enum { INSTANCES = 30, ID = 0x1000 };

static int
setup(void **state)
{
	struct core *c = &context_get()->core;

	memset(c, 0, sizeof(*c));
	for (int s = 0; s < INSTANCES; s++)
		assert_int_equal(core_add(c, ID + (uint64_t)s, 0), s);
	return 0;
}

static uint64_t
number_at(const uint8_t *bytes)
{
	uint64_t n = 0;

	for (int i = 0; i < 8; i++)
		n = n << 8 | bytes[i];
	return n;
}

static void
the_layouts_are_those_of_the_protocol(void **state)
{
	static const struct {
		struct record record;
		uint64_t id, at[4]; /* the bytes from offset 24 on */
	} cases[] = {
		{ { RECORD_POSITION, .position = { 7, 0xabd, 4711, 0 } }, 0x706f736974697f6e,
		    { 7, 0xabd, 4711, 1 } },
		{ { RECORD_STEERING, .steering = { 7, 0xdef, 0x11, 0xabc } }, 0x7374656572697e67,
		    { 7, 0xdef, 0xabc, 0x11 } },
		{ { RECORD_WRITE_END, .write_end = { 7, 0xabd, 4700, 4711, 16, true } },
		    0x7772697465657e64, { 7, 0xabd, 4711, 0x0000000b00000043 } },
		{ { RECORD_WRITE_END, .write_end = { 7, 0xabd, 0, 4711, 0, false } },
		    0x7772697465657e64, { 7, 0xabd, 4711, 0xffffffff00000001 } },
		{ { RECORD_CHANGES, .changes = { 0xabd, 9, 4700, 400 } }, 0x6d6f646966697564,
		    { 9, 0xabd, 4700, 402 } },
		{ { RECORD_CHANGES, .changes = { 0xabd, 0, 4700, -1 } }, 0x6d6f646966697564,
		    { 0, 0xabd, 4700, 1 } },
		{ { RECORD_REPLICA, .replica = { 0xabd, 4711, 9, true, false, true } },
		    0x6f776e7265647973, { 9, 0xabd, 4711, 0xb } },
		{ { RECORD_LACK, .lack = { 0xdef, 4711, 7000, true } }, 0x746f6f7374617c65,
		    { 7000, 0xdef, 4711, 3 } },
		{ { RECORD_CONFLICT,
		      .conflict = { { 4, 32, { 10, 0, 0, 50 } }, { 2, 0, 0, 0, 0, 9 } } },
		    0x636f6e666c697374, { 0, 1, 0xffff0a000032, 0x0200000000090001 } },
		{ { RECORD_CONFLICT, .conflict = { { 6, 128, { 0xfd, [15] = 0x50 } }, { 0 } } },
		    0x636f6e666c697374, { 0xfd00000000000000, 1, 0x50, 1 } },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct heartbeat hb = { .incarnation = 1, .n_instances = 1 };
		uint8_t bytes[HB_SIZE_MAX];
		struct record back;
		const char *why;
		size_t len;

		hb.instance[0] = record_encode(&cases[i].record, ID);
		len = hb_encode(&hb, 0, bytes, sizeof(bytes));
		assert_int_equal(number_at(bytes + len - 56), cases[i].id);
		for (int k = 0; k < 4; k++)
			assert_int_equal(number_at(bytes + len - 32 + 8 * k), cases[i].at[k]);
		assert_true(hb_decode(bytes, len, &hb, &why));
		memset(&back, 0, sizeof(back));
		assert_true(record_decode(cases[i].record.kind, &hb.instance[0], &back));
		assert_memory_equal(
		    &back, &cases[i].record, offsetof(struct record, write_end.final));
		if (back.kind == RECORD_WRITE_END)
			assert_int_equal(back.write_end.final, cases[i].record.write_end.final);
	}
}

static void
values_out_of_range_are_refused(void **state)
{
	struct record r;

	assert_false(
	    record_decode(RECORD_CHANGES, &(struct hb_instance){ .yield_id = INT64_MAX }, &r));
	assert_false(
	    record_decode(RECORD_LACK, &(struct hb_instance){ .claim_epoch = INT64_MAX }, &r));
	assert_false(record_decode(RECORD_REPLICA, &(struct hb_instance){ .yield_id = 1 }, &r));
	assert_false(record_decode(RECORD_POSITION, &(struct hb_instance){ .yield_id = 0 }, &r));
	assert_false(
	    record_decode(RECORD_POSITION, &(struct hb_instance){ .yield_id = INT32_MAX }, &r));
	assert_false(record_decode(RECORD_WRITE_END,
	    &(struct hb_instance){ .yield_epoch = UINT64_MAX, .yield_id = 1 }, &r));
}

static bool
fill_position(int s, struct record *r)
{
	r->position = (struct record_position){ .replid = 1, .offset = (uint64_t)s };
	return s != 3;
}

static bool
fill_steering(int s, struct record *r)
{
	r->steering.flags = 1;
	return true;
}

static void
each_record_is_sent_once_and_kinds_are_not_mixed(void **state)
{
	int positions[INSTANCES] = { 0 }, steering = 0, datagrams = 0;

	records_queue(RECORD_STEERING, 5, fill_steering);
	records_queue(RECORD_STEERING, INSTANCES, fill_steering); /* a removed instance */
	for (int k = 0; k < 2 * INSTANCES; k++)
		records_queue(RECORD_POSITION, k % INSTANCES, fill_position);
	for (; records_queued() && datagrams < 10; datagrams++) {
		struct heartbeat hb = { 0 };
		struct records_reader p = { 0 }, s = { 0 };
		int n = 0;

		records_put(&hb);
		for (; records_next(&p, &hb, RECORD_POSITION); n++) {
			assert_int_equal(p.record.position.offset, p.instance);
			positions[p.instance]++;
		}
		assert_true(n == 0 || n == hb.n_instances);
		steering += hb.n_instances - n;
		assert_int_equal(records_next(&s, &hb, RECORD_STEERING), n == 0);
	}
	assert_int_equal(datagrams, 3);
	assert_int_equal(steering, 1);
	for (int s = 0; s < INSTANCES; s++)
		assert_int_equal(positions[s], s != 3);
}

static void
a_record_of_an_unknown_instance_does_not_hide_the_next(void **state)
{
	const struct record record = { RECORD_POSITION, .position = { .replid = 1 } };
	struct heartbeat hb = { .n_instances = 2,
		.instance = { record_encode(&record, 1), record_encode(&record, ID + 4) } };
	struct records_reader r = { 0 };

	assert_true(records_next(&r, &hb, RECORD_POSITION));
	assert_int_equal(r.instance, 4);
	assert_false(records_next(&r, &hb, RECORD_POSITION));
}

static void
the_keys_of_extension_fields_are_those_of_the_protocol_and_differ(void **state)
{
	assert_int_equal(record_get_word_key(WORD_CLIENTS, 0), 0x636c69656e747300);
	assert_int_equal(record_get_word_key(WORD_FAILOVER, 0), 0x6661696c6f766572);
	assert_int_equal(record_get_word_key(WORD_LAG, 0), 0x7265706c2d6c6167);
	assert_int_equal(record_get_word_key(WORD_MOVER, 1), 0x6d6f766572000001);
	assert_int_equal(record_get_word_key(WORD_PAUSE, 0), 0x7376697070617573);
	assert_int_equal(record_get_word_key(WORD_FILE, 0), 0x7376697066696c65);
	for (enum word_kind a = 0; a < WORD_KINDS; a++) {
		assert_int_not_equal(record_get_word_key(a, 0), 0);
		for (enum word_kind b = 0; b < a; b++)
			assert_int_not_equal(record_get_word_key(a, 0), record_get_word_key(b, 0));
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_layouts_are_those_of_the_protocol),
		cmocka_unit_test(values_out_of_range_are_refused),
		cmocka_unit_test(the_keys_of_extension_fields_are_those_of_the_protocol_and_differ),
		cmocka_unit_test_setup(each_record_is_sent_once_and_kinds_are_not_mixed, setup),
		cmocka_unit_test_setup(
		    a_record_of_an_unknown_instance_does_not_hide_the_next, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
