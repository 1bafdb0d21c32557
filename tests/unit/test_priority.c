/* SPDX-License-Identifier: BSD-2-Clause */
/* Raising and restoring replica-priority, against a model of Redis, its file and svipd's disk. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* cmocka.h needs the four above */
#include <cmocka.h>

#include <string.h>

#include "priority/priority_file.h"

enum { OLD = 100, EPOCH = 7, TICK_MS = 50 };

static struct priority p;
static struct priority_facts facts;
static svip_ms now;
static struct {
	int memory, file; /* Redis' priority */
	bool master, down;
	bool recorded;
	struct priority_record record;
	enum priority_result answer[PRIORITY_SAVE + 1];
	int raises;
} w;

static int
setup(void **state)
{
	memset(&p, 0, sizeof(p));
	memset(&w, 0, sizeof(w));
	w.memory = w.file = OLD;
	facts =
	    (struct priority_facts){ .requested = true, .request_epoch = EPOCH, .epoch = EPOCH };
	now = 1000000;
	return 0;
}

static enum priority_result
perform(enum priority_step step)
{
	if (w.down && step != PRIORITY_RECORD)
		return PRIORITY_LOST;
	if (w.answer[step] != PRIORITY_DONE)
		return w.answer[step];
	if (step == PRIORITY_SAVE)
		w.file = w.memory;
	if (step == PRIORITY_RECORD) {
		w.recorded = true;
		w.record = p.record;
	}
	if (step == PRIORITY_RAISE) {
		assert_true(
		    w.recorded || (p.record.blocks && w.answer[PRIORITY_RECORD] != PRIORITY_DONE));
		w.memory = priority_value(&p.record);
		w.raises++;
	}
	if (step == PRIORITY_RESTORE)
		w.memory = p.record.old;
	return PRIORITY_DONE;
}

static void
tick(void)
{
	enum priority_step step = priority_next(&p, &facts, now);

	if (step != PRIORITY_IDLE) {
		enum priority_result result = perform(step);

		priority_done(
		    &p, result, step == PRIORITY_IDENTIFY && w.master ? -1 : w.memory, now);
	}
	if (!priority_recorded(&p))
		w.recorded = false;
	now += TICK_MS;
}

static void
run(svip_ms ms)
{
	for (svip_ms end = now + ms; now < end;)
		tick();
}

/* Sentinel's own CONFIG REWRITE included. */
static void
steer(void)
{
	run(1000);
	assert_int_equal(w.memory, PRIORITY_STEERED);
	w.file = w.memory;
}

static void
assert_settled(int priority)
{
	assert_int_equal(w.memory, priority);
	assert_int_equal(w.file, priority);
	assert_false(w.recorded);
}

static void
a_new_epoch_restores_the_priority_although_steering_is_requested(void **state)
{
	steer();
	facts.epoch++;
	facts.failing = true;
	run(500);
	assert_settled(OLD);
	assert_int_equal(w.raises, 1);
}

static void
the_priority_is_not_restored_during_a_failover(void **state)
{
	steer();
	facts.requested = false;
	run(PRIORITY_LINGER_MS - 2 * TICK_MS);
	facts.failing = true;
	run(10000);
	assert_int_equal(w.memory, PRIORITY_STEERED);
	facts.failing = false;
	run(500);
	assert_settled(OLD);
}

static void
the_priority_is_restored_during_a_failover_if_another_redis_is_wanted(void **state)
{
	steer();
	facts.requested = false;
	facts.failing = facts.other_requested = true;
	run(PRIORITY_LINGER_MS + 500);
	assert_settled(OLD);
}

static void
a_request_that_has_timed_out_does_not_steer_again(void **state)
{
	steer();
	facts.failing = true;
	run(3 * PRIORITY_LIMIT_MS);
	assert_settled(OLD);
	assert_int_equal(w.raises, 1);
	facts.requested = false;
	tick();
	facts.requested = true;
	steer();
}

static void
a_stop_restores_the_priority_at_once(void **state)
{
	steer();
	facts.stopping = facts.failing = true;
	run(3 * TICK_MS);
	assert_settled(OLD);
}

static void
masters_and_priorities_0_and_1_are_left_alone(void **state)
{
	for (int i = 0; i < 3; i++) {
		setup(state);
		w.master = i == 2;
		w.memory = w.file = i;
		run(5000);
		assert_settled(i);
		assert_int_equal(w.raises, 0);
	}
}

static void
a_request_for_an_old_epoch_is_ignored(void **state)
{
	facts.epoch++;
	run(5000);
	assert_int_equal(w.raises, 0);
}

static void
a_priority_that_somebody_else_has_set_is_not_overwritten(void **state)
{
	steer();
	w.memory = 0;
	facts.epoch++;
	run(500);
	assert_settled(0);
}

static void
a_priority_that_changes_while_it_is_recorded_is_left_alone(void **state)
{
	while (!w.recorded)
		tick();
	w.memory = w.file = 0;
	run(5000);
	assert_settled(0);
}

static void
a_refused_change_leaves_the_old_priority_and_no_record(void **state)
{
	for (int step = PRIORITY_IDENTIFY; step <= PRIORITY_RAISE; step++) {
		setup(state);
		w.answer[step] = PRIORITY_DENIED;
		run(2000);
		assert_settled(OLD);
		assert_int_equal(w.raises, 0);
	}
}

static void
a_refusal_to_restore_keeps_the_record(void **state)
{
	for (int step = PRIORITY_COMPARE; step <= PRIORITY_SAVE; step++) {
		if (step == PRIORITY_COUNT) /* only a block has that step */
			continue;
		setup(state);
		steer();
		facts.epoch++;
		w.answer[step] = PRIORITY_FAILED;
		run(10 * PRIORITY_LIMIT_MS);
		assert_true(w.recorded);
		w.answer[step] = PRIORITY_DONE;
		run(PRIORITY_REFUSED_MS + 500);
		assert_settled(OLD);
	}
}

static void
a_redis_without_a_config_file_is_steered_too(void **state)
{
	w.answer[PRIORITY_SAVE] = PRIORITY_FAILED;
	run(1000);
	assert_int_equal(w.memory, PRIORITY_STEERED);
	p.record.in_file = false; /* as the caller learns from the error */
	facts.epoch++;
	run(500);
	assert_settled(OLD);
}

/* Bit 0: svipd, also between a step and its result; bit 1: Redis. */
static void
crash(int whom, bool mid_step)
{
	if (mid_step) {
		enum priority_step step = priority_next(&p, &facts, now);

		(void)perform(step);
		if (step != PRIORITY_IDLE && !(whom & 1))
			priority_done(&p, PRIORITY_LOST, 0, now);
	}
	if (whom & 1) {
		memset(&p, 0, sizeof(p));
		if (w.recorded)
			priority_resume(&p, &w.record, now);
	}
	if (whom & 2) {
		w.down = true;
		priority_reconnected(&p);
		run(3000);
		w.down = false;
		w.memory = w.file;
	}
}

static void
the_priority_is_restored_after_a_crash_at_any_step(void **state)
{
	for (int i = 0; i < 3 * 2 * 20; i++) {
		setup(state);
		for (int t = 0; t < 20; t++) {
			if (t == 10) {
				w.file = w.memory;
				facts.epoch++;
			}
			if (t == i / 6)
				crash(i % 3 + 1, i % 2);
			tick();
		}
		run(2000);
		assert_settled(OLD);
	}
}

/* ---- blocks ---- */

static void
want_block(void)
{
	facts.requested = false;
	facts.block = true;
}

static void
assert_blocked(void)
{
	assert_int_equal(w.memory, PRIORITY_BLOCKED);
	assert_int_equal(w.file, w.record.old);
	assert_true(w.recorded && w.record.blocks && priority_blocks(&p));
}

static void
a_block_has_no_time_limit_and_outlasts_a_stop(void **state)
{
	w.memory = w.file = 1;
	want_block();
	run(10 * PRIORITY_LIMIT_MS);
	assert_blocked();
	facts.stopping = true;
	run(1000);
	assert_blocked();
	assert_int_equal(w.raises, 1);
	facts.block = false;
	run(500);
	assert_settled(1);
}

static void
a_block_survives_a_crash_at_any_step(void **state)
{
	for (int i = 0; i < 3 * 2 * 40; i++) {
		setup(state);
		want_block();
		for (int t = 0; t < 40; t++) {
			if (t == 25) {
				run(2000);
				assert_blocked();
				w.file = w.memory; /* by Sentinel */
				facts.block = false;
			}
			if (t == i / 6)
				crash(i % 3 + 1, i % 2);
			tick();
		}
		run(2000);
		assert_settled(OLD);
	}
}

static void
a_redis_is_blocked_again_after_its_restart(void **state)
{
	want_block();
	run(1000);
	crash(2, false);
	assert_int_equal(w.memory, OLD);
	run(PRIORITY_CHECK_MS + 3 * TICK_MS);
	assert_int_equal(w.memory, PRIORITY_BLOCKED);
}

static void
a_request_to_steer_suspends_a_block(void **state)
{
	want_block();
	run(1000);
	facts.requested = true;
	steer();
	assert_true(w.record.old == OLD && !w.record.blocks);
	facts.requested = false;
	run(2000);
	assert_blocked();
	assert_int_equal(w.record.old, OLD);
}

static void
an_operator_may_override_a_block_and_owns_priority_0(void **state)
{
	want_block();
	run(1000);
	w.memory = OLD;
	run(10000);
	assert_settled(OLD);
	facts.block = false;
	tick();
	w.memory = w.file = 0;
	facts.block = true;
	run(1000);
	facts.block = false;
	run(1000);
	assert_settled(0);
}

static void
a_refused_block_leaves_the_old_priority_and_no_record(void **state)
{
	for (int step = PRIORITY_IDENTIFY; step <= PRIORITY_RAISE; step++) {
		if (step == PRIORITY_RECORD || step == PRIORITY_MAY_SAVE)
			continue;
		setup(state);
		want_block();
		w.answer[step] = PRIORITY_DENIED;
		run(2000);
		assert_settled(OLD);
		assert_false(priority_blocks(&p));
	}
}

static void
fill_disk(bool full)
{
	w.answer[PRIORITY_RECORD] = w.answer[PRIORITY_SAVE] =
	    full ? PRIORITY_FAILED : PRIORITY_DONE;
}

static void
a_block_does_not_wait_long_for_a_stalled_disk(void **state)
{
	want_block();
	while (p.step != PRIORITY_RECORD)
		tick();
	assert_int_equal(priority_next(&p, &facts, now + 500), PRIORITY_RECORD);
	assert_int_equal(priority_next(&p, &facts, now + PRIORITY_RECORD_MS), PRIORITY_VERIFY);
}

static void
a_block_begins_although_the_last_change_cannot_be_saved(void **state)
{
	steer();
	fill_disk(true);
	facts.requested = false;
	run(2000);
	assert_true(w.memory == OLD && w.file == PRIORITY_STEERED);
	want_block();
	run(PRIORITY_REFUSED_MS);
	assert_int_equal(w.memory, PRIORITY_BLOCKED);
	facts.block = false;
	run(2000);
	fill_disk(false);
	run(PRIORITY_REFUSED_MS);
	assert_settled(OLD);
}

/* ---- the file ---- */

static void
without_a_block_the_file_has_the_format_of_0_4_0(void **state)
{
	char out[PRIORITY_FILE_HEADER_MAX + PRIORITY_FILE_LINE_MAX];
	struct priority_entry e;

	assert_int_equal(priority_file_version("# svipd 1: replica-priority to restore"), 1);
	assert_true(priority_file_parse("100 7 file blocked", 1, &e));
	assert_true(e.record.old == 100 && e.record.epoch == 7 && e.record.in_file);
	assert_false(e.record.blocks);
	priority_file_format(&e, 1, out);
	assert_string_equal(out, "# svipd 1: replica-priority to restore\n100 7 file blocked\n");
	priority_file_format(&e, 0, out);
	assert_string_equal(out, "");
}

static void
a_block_makes_the_file_version_2(void **state)
{
	char out[PRIORITY_FILE_HEADER_MAX + 2 * PRIORITY_FILE_LINE_MAX], *at = out;
	struct priority_entry e[2] = { { "a", { 100, 7, true, false } },
		{ "b", { 1, 8, false, true } } };

	priority_file_format(e, 2, out);
	assert_string_equal(out,
	    "# svipd 2: replica-priority to restore\n100 7 file steered a\n1 8 memory blocked b\n");
	assert_false(priority_file_parse("100 7 file m", 2, e));
	assert_false(priority_file_parse("0 7 file blocked m", 2, e));
	assert_int_equal(priority_file_version("# svipd 3: replica-priority to restore"), 0);

	e->record = (struct priority_record){ INT32_MAX, UINT64_MAX, false, true };
	memset(e->name, 'x', sizeof(e->name) - 1);
	priority_file_format(e, 1, out);
	out[strlen(out) - 1] = '\0';
	assert_int_equal(priority_file_version(strsep(&at, "\n")), 2);
	assert_true(priority_file_parse(at, 2, &e[1]));
	assert_true(e[1].record.epoch == UINT64_MAX && e[1].record.blocks && !e[1].record.in_file);
	assert_string_equal(e[1].name, e->name);
	assert_false(priority_file_parse(strcat(at, "x"), 2, e));
}

static void
damaged_lines_are_refused(void **state)
{
	static const char *const lines[] = { "", "100", "100 7", "100 7 file", "100 7 file ",
		"0 7 file m", "1 7 file m", "-5 7 file m", "2147483648 7 file m", "100 x file m",
		"100 99999999999999999999 file m", "100 7 disk m", "100 7 files m" };
	struct priority_entry e;

	for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++)
		assert_false(priority_file_parse(lines[i], 1, &e));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(
		    a_new_epoch_restores_the_priority_although_steering_is_requested, setup),
		cmocka_unit_test_setup(the_priority_is_not_restored_during_a_failover, setup),
		cmocka_unit_test_setup(
		    the_priority_is_restored_during_a_failover_if_another_redis_is_wanted, setup),
		cmocka_unit_test_setup(a_request_that_has_timed_out_does_not_steer_again, setup),
		cmocka_unit_test_setup(a_stop_restores_the_priority_at_once, setup),
		cmocka_unit_test_setup(masters_and_priorities_0_and_1_are_left_alone, setup),
		cmocka_unit_test_setup(a_request_for_an_old_epoch_is_ignored, setup),
		cmocka_unit_test_setup(
		    a_priority_that_somebody_else_has_set_is_not_overwritten, setup),
		cmocka_unit_test_setup(
		    a_priority_that_changes_while_it_is_recorded_is_left_alone, setup),
		cmocka_unit_test_setup(
		    a_refused_change_leaves_the_old_priority_and_no_record, setup),
		cmocka_unit_test_setup(a_refusal_to_restore_keeps_the_record, setup),
		cmocka_unit_test_setup(a_redis_without_a_config_file_is_steered_too, setup),
		cmocka_unit_test_setup(the_priority_is_restored_after_a_crash_at_any_step, setup),
		cmocka_unit_test_setup(a_block_has_no_time_limit_and_outlasts_a_stop, setup),
		cmocka_unit_test_setup(a_block_survives_a_crash_at_any_step, setup),
		cmocka_unit_test_setup(a_redis_is_blocked_again_after_its_restart, setup),
		cmocka_unit_test_setup(a_request_to_steer_suspends_a_block, setup),
		cmocka_unit_test_setup(an_operator_may_override_a_block_and_owns_priority_0, setup),
		cmocka_unit_test_setup(
		    a_refused_block_leaves_the_old_priority_and_no_record, setup),
		cmocka_unit_test_setup(without_a_block_the_file_has_the_format_of_0_4_0, setup),
		cmocka_unit_test_setup(a_block_makes_the_file_version_2, setup),
		cmocka_unit_test_setup(damaged_lines_are_refused, setup),
		cmocka_unit_test_setup(a_block_does_not_wait_long_for_a_stalled_disk, setup),
		cmocka_unit_test_setup(
		    a_block_begins_although_the_last_change_cannot_be_saved, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
