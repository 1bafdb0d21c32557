/* SPDX-License-Identifier: BSD-2-Clause */
/* Raising and restoring replica-priority, against a model of Redis, its file and svipd's disk. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* cmocka.h needs the four above */
#include <cmocka.h>

#include <string.h>

#include "steering/priority_file.h"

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
	facts = (struct priority_facts){ true, EPOCH, EPOCH, false, false };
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
	if (step == PRIORITY_TRY_SAVE || step == PRIORITY_SAVE)
		w.file = w.memory;
	if (step == PRIORITY_RECORD) {
		w.recorded = true;
		w.record = p.record;
	}
	if (step == PRIORITY_RAISE) {
		assert_true(w.recorded);
		w.memory = PRIORITY_STEERED;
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
a_new_epoch_restores_although_the_request_goes_on(void **state)
{
	steer();
	facts.epoch++;
	facts.failing = true;
	run(500);
	assert_settled(OLD);
	assert_int_equal(w.raises, 1);
}

static void
a_withdrawal_waits_for_a_failover_in_progress(void **state)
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
the_limit_ends_a_request_for_good(void **state)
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
a_stop_restores_at_once(void **state)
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
a_value_that_somebody_else_has_set_stays(void **state)
{
	steer();
	w.memory = 0;
	facts.epoch++;
	run(500);
	assert_settled(0);
}

static void
a_value_that_changes_while_it_is_recorded_is_not_raised(void **state)
{
	while (!w.recorded)
		tick();
	w.memory = w.file = 0;
	run(5000);
	assert_settled(0);
}

static void
a_refusal_before_the_change_leaves_nothing_behind(void **state)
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
a_redis_without_a_file_is_steered_too(void **state)
{
	w.answer[PRIORITY_TRY_SAVE] = w.answer[PRIORITY_SAVE] = PRIORITY_FAILED;
	run(1000);
	assert_int_equal(w.memory, PRIORITY_STEERED);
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
		run(3000);
		w.down = false;
		w.memory = w.file;
	}
}

static void
any_crash_at_any_step_ends_with_the_old_value(void **state)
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

static void
a_line_has_the_documented_format(void **state)
{
	struct priority_entry e;
	char out[PRIORITY_FILE_LINE_MAX];

	assert_true(priority_file_parse("100 7 file mymaster", &e));
	assert_true(e.record.old == 100 && e.record.epoch == 7 && e.record.in_file);
	assert_int_equal(priority_file_format(&e, out), 20);
	assert_string_equal(out, "100 7 file mymaster\n");

	e.record = (struct priority_record){ INT32_MAX, UINT64_MAX, false };
	memset(e.name, 'x', sizeof(e.name) - 1);
	e.name[sizeof(e.name) - 1] = '\0';
	out[priority_file_format(&e, out) - 1] = '\0';
	assert_true(priority_file_parse(out, &e));
	assert_true(e.record.epoch == UINT64_MAX && !e.record.in_file);
	assert_false(priority_file_parse(strcat(out, "x"), &e));
}

static void
damaged_lines_are_refused(void **state)
{
	static const char *const lines[] = { "", "100", "100 7", "100 7 file", "100 7 file ",
		"0 7 file m", "1 7 file m", "-5 7 file m", "2147483648 7 file m", "100 x file m",
		"100 99999999999999999999 file m", "100 7 disk m", "100 7 files m" };
	struct priority_entry e;

	for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++)
		assert_false(priority_file_parse(lines[i], &e));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(a_new_epoch_restores_although_the_request_goes_on, setup),
		cmocka_unit_test_setup(a_withdrawal_waits_for_a_failover_in_progress, setup),
		cmocka_unit_test_setup(the_limit_ends_a_request_for_good, setup),
		cmocka_unit_test_setup(a_stop_restores_at_once, setup),
		cmocka_unit_test_setup(masters_and_priorities_0_and_1_are_left_alone, setup),
		cmocka_unit_test_setup(a_request_for_an_old_epoch_is_ignored, setup),
		cmocka_unit_test_setup(a_value_that_somebody_else_has_set_stays, setup),
		cmocka_unit_test_setup(
		    a_value_that_changes_while_it_is_recorded_is_not_raised, setup),
		cmocka_unit_test_setup(a_refusal_before_the_change_leaves_nothing_behind, setup),
		cmocka_unit_test_setup(a_refusal_to_restore_keeps_the_record, setup),
		cmocka_unit_test_setup(a_redis_without_a_file_is_steered_too, setup),
		cmocka_unit_test_setup(any_crash_at_any_step_ends_with_the_old_value, setup),
		cmocka_unit_test_setup(a_line_has_the_documented_format, setup),
		cmocka_unit_test_setup(damaged_lines_are_refused, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
