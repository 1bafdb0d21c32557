/* SPDX-License-Identifier: BSD-2-Clause */
/* The supervisor of a mover, with a clock that jumps to whatever is due. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* cmocka.h needs the four above */
#include <cmocka.h>

#include "mover/mover.h"

enum { INTERVAL_MS = 10000 };
enum verb { CHECK, ATTACH };

static struct mover m;
static svip_ms now;

static void
begin(int n_addresses, bool holding, bool resumed)
{
	m = (struct mover){ .state = MOVER_OFF };
	now = 1000000;
	mover_begin(&m, n_addresses, holding, resumed, now);
}

/* The next run comes after this time, is this one, and ends so. Without jitter. */
#define expect(after_ms, verb, index, result)                                                      \
	do {                                                                                       \
		assert_int_equal(mover_due(&m) - now, after_ms);                                   \
		now = mover_due(&m);                                                               \
		mover_run(&m);                                                                     \
		assert_int_equal(m.attach, verb);                                                  \
		assert_int_equal(m.address, index);                                                \
		assert_true(mover_due(&m) == SVIP_NEVER);                                          \
		mover_done(&m, result, INTERVAL_MS, 0, now);                                       \
	} while (0)

static void
attached(void)
{
	static const svip_ms pauses[] = { 1000, 2000, 4000, 8000, INTERVAL_MS, INTERVAL_MS };

	begin(1, true, false);
	assert_true(mover_away(&m));
	expect(0, ATTACH, 0, MOVER_HERE);
	for (size_t i = 0; i < sizeof(pauses) / sizeof(pauses[0]); i++)
		expect(pauses[i], CHECK, 0, MOVER_HERE);
	assert_int_equal(m.state, MOVER_ATTACHED);
	assert_false(mover_away(&m));
}

static void
an_address_that_is_elsewhere_is_attached_at_once(void **state)
{
	attached();
	expect(INTERVAL_MS, CHECK, 0, MOVER_NOT_HERE);
	assert_int_equal(m.state, MOVER_ELSEWHERE);
	assert_true(mover_away(&m));
	expect(0, ATTACH, 0, MOVER_HERE);
	expect(1000, CHECK, 0, MOVER_HERE);
}

static void
failures_back_off_and_status_3_waits_a_minute(void **state)
{
	static const svip_ms pauses[] = { 0, 1000, 2000, 4000, 8000, 16000 };

	begin(1, true, false);
	for (int i = 0; i < 300; i++)
		expect(
		    i < 6 ? pauses[i] : 30000, ATTACH, 0, i % 2 ? MOVER_UNKNOWN : MOVER_NOT_HERE);
	mover_suspect(&m, now);
	expect(30000, ATTACH, 0, MOVER_FATAL);
	assert_true(m.state == MOVER_FAILING && m.fatal && mover_away(&m));
	expect(60000, ATTACH, 0, MOVER_HERE);
	assert_true(m.state == MOVER_ATTACHED && !m.fatal);
	mover_run(&m);
	mover_done(&m, MOVER_UNKNOWN, INTERVAL_MS, UINT32_MAX, now);
	assert_in_range(mover_due(&m) - now, 750, 999);
}

static void
unknown_is_not_elsewhere_unless_clients_are_cut_off(void **state)
{
	attached();
	expect(INTERVAL_MS, CHECK, 0, MOVER_UNKNOWN);
	expect(1000, CHECK, 0, MOVER_UNKNOWN);
	assert_true(m.state == MOVER_FAILING && !mover_away(&m));
	mover_suspect(&m, now);
	expect(1000, CHECK, 0, MOVER_UNKNOWN);
	expect(0, ATTACH, 0, MOVER_HERE);
}

static void
a_failed_client_check_brings_a_check_at_most_each_second(void **state)
{
	attached();
	now += 3000;
	mover_suspect(&m, now);
	expect(0, CHECK, 0, MOVER_HERE);
	mover_suspect(&m, now);
	expect(1000, CHECK, 0, MOVER_HERE);
	expect(INTERVAL_MS, CHECK, 0, MOVER_HERE);
}

/* Runs in an hour in which a client check fails every second, and every check ends so. */
static int
runs_under_suspicion(enum mover_result checked)
{
	int runs = 0;

	attached();
	for (int second = 0; second < 3600; second++, now += 1000) {
		mover_suspect(&m, now);
		for (; mover_due(&m) <= now; runs++) {
			mover_run(&m);
			mover_done(&m, m.attach ? MOVER_HERE : checked, 60000, 0, now);
		}
	}
	return runs;
}

static void
client_checks_that_keep_failing_add_one_check_a_minute(void **state)
{
	assert_in_range(runs_under_suspicion(MOVER_HERE), 60, 125);
	assert_in_range(runs_under_suspicion(MOVER_UNKNOWN), 60, 500);
}

static void
a_suspicion_that_was_right_restores_the_burst(void **state)
{
	runs_under_suspicion(MOVER_HERE);
	expect(mover_due(&m) - now, CHECK, 0, MOVER_NOT_HERE);
	expect(0, ATTACH, 0, MOVER_HERE);
	expect(1000, CHECK, 0, MOVER_HERE);
	mover_suspect(&m, now);
	expect(1000, CHECK, 0, MOVER_HERE);
}

static void
a_holder_gives_up_after_ten_seconds_of_failures_or_status_3(void **state)
{
	static const svip_ms pauses[] = { 0, 1000, 2000, 4000, 8000 };

	begin(1, true, false);
	for (size_t i = 0; i < sizeof(pauses) / sizeof(pauses[0]); i++) {
		assert_false(mover_gives_up(&m));
		expect(pauses[i], ATTACH, 0, MOVER_UNKNOWN);
	}
	assert_true(mover_gives_up(&m));
	begin(1, true, false);
	expect(0, ATTACH, 0, MOVER_FATAL);
	assert_true(mover_gives_up(&m));
	attached();
	expect(INTERVAL_MS, CHECK, 0, MOVER_FATAL);
	assert_false(mover_gives_up(&m));
}

static void
attaches_that_never_last_slow_down_and_count_as_away(void **state)
{
	begin(1, true, false);
	expect(0, ATTACH, 0, MOVER_HERE);
	for (int i = 0; i < 5; i++) {
		assert_int_equal(mover_away(&m), i >= MOVER_RELAPSES);
		mover_suspect(&m, now);
		expect(1000 << i, CHECK, 0, MOVER_NOT_HERE);
		expect(0, ATTACH, 0, MOVER_HERE);
	}
	assert_int_equal(m.state, MOVER_ELSEWHERE);
	expect(30000, CHECK, 0, MOVER_HERE);
	assert_true(m.state == MOVER_ATTACHED && !mover_away(&m));
}

static void
one_failing_address_holds_up_no_other_and_keeps_its_message(void **state)
{
	begin(2, true, false);
	expect(0, ATTACH, 0, MOVER_UNKNOWN);
	mover_run(&m);
	assert_true(m.attach && m.address == 1);
	assert_false(mover_done(&m, MOVER_HERE, INTERVAL_MS, 0, now));
	assert_int_equal(m.state, MOVER_FAILING);
	expect(1000, ATTACH, 0, MOVER_HERE);
	expect(0, CHECK, 1, MOVER_HERE);
	assert_int_equal(m.state, MOVER_ATTACHED);
}

static void
a_resumed_hold_checks_first(void **state)
{
	begin(1, true, true);
	assert_false(mover_away(&m));
	expect(0, CHECK, 0, MOVER_HERE);
	assert_int_equal(m.state, MOVER_ATTACHED);
}

static void
a_standby_only_checks_hourly_and_on_request(void **state)
{
	begin(1, false, false);
	expect(0, CHECK, 0, MOVER_NOT_HERE);
	assert_int_equal(m.state, MOVER_READY);
	mover_suspect(&m, now);
	expect(MOVER_STANDBY_MS, CHECK, 0, MOVER_UNKNOWN);
	now += 1000;
	mover_run(&m);
	mover_request(&m, 7, now); /* this run began too early to answer it */
	mover_done(&m, MOVER_HERE, INTERVAL_MS, 0, now);
	assert_int_equal(m.answered, 0);
	expect(0, CHECK, 0, MOVER_FATAL);
	assert_true(m.answered == 7 && m.state == MOVER_FAILING && !mover_away(&m));
	mover_request(&m, 7, now);
	expect(MOVER_FATAL_MS, CHECK, 0, MOVER_HERE);
}

static void
the_result_of_an_earlier_hold_is_awaited_and_ignored(void **state)
{
	begin(1, true, false);
	mover_run(&m);
	mover_begin(&m, 1, false, false, now);
	mover_begin(&m, 1, true, false, now);
	assert_true(mover_due(&m) == SVIP_NEVER);
	assert_false(mover_done(&m, MOVER_HERE, INTERVAL_MS, 0, now));
	assert_int_equal(m.state, MOVER_ATTACHING);
	expect(0, ATTACH, 0, MOVER_HERE);
	mover_stop(&m, now);
	assert_true(mover_due(&m) == SVIP_NEVER);
}

static void
a_report_has_the_documented_bytes(void **state)
{
	struct mover_report r = mover_report_decode(0x0601000200030004);

	assert_true(r.state == MOVER_FAILING && r.away && r.epoch == 2 && r.request == 3 &&
	            r.answered == 4);
	assert_true(mover_report_encode(&r) == 0x0601000200030004);
	assert_int_equal(mover_report_decode(UINT64_MAX).state, MOVER_OFF);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_address_that_is_elsewhere_is_attached_at_once),
		cmocka_unit_test(failures_back_off_and_status_3_waits_a_minute),
		cmocka_unit_test(unknown_is_not_elsewhere_unless_clients_are_cut_off),
		cmocka_unit_test(a_failed_client_check_brings_a_check_at_most_each_second),
		cmocka_unit_test(client_checks_that_keep_failing_add_one_check_a_minute),
		cmocka_unit_test(a_suspicion_that_was_right_restores_the_burst),
		cmocka_unit_test(a_holder_gives_up_after_ten_seconds_of_failures_or_status_3),
		cmocka_unit_test(attaches_that_never_last_slow_down_and_count_as_away),
		cmocka_unit_test(one_failing_address_holds_up_no_other_and_keeps_its_message),
		cmocka_unit_test(a_resumed_hold_checks_first),
		cmocka_unit_test(a_standby_only_checks_hourly_and_on_request),
		cmocka_unit_test(the_result_of_an_earlier_hold_is_awaited_and_ignored),
		cmocka_unit_test(a_report_has_the_documented_bytes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
