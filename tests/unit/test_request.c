/* SPDX-License-Identifier: BSD-2-Clause */
/* When a requested failover counts as pending, who cancels it, and who restores the setting. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "failover/request.h"

enum { STEP_MS = 50, NEVER = -1, EPOCH = 5, USUAL_MS = 60000, PATIENCE_MS = 20000 };

#define TARGET 0x0102030405060709u
#define RESTARTED 0x1112131415161719u

static struct request f;
static struct request_timeout timeout;
static struct view view;
static struct request_facts facts;
static struct record_request request;
static bool answers;
static svip_ms now;

static bool
step(void)
{
	now += STEP_MS;
	if (answers)
		view.asked = now;
	return request_next(&f, &facts, now);
}

static svip_ms
until_cancel(void)
{
	for (svip_ms began = now; now - began < 60000;) {
		if (step())
			return now - began;
	}
	return NEVER;
}

static svip_ms
until_free(void)
{
	for (svip_ms began = now; now - began < 60000;) {
		step();
		if (!request_pending(&f, now))
			return now - began;
	}
	return NEVER;
}

/* A peer's request has arrived, and its leader is in the failover. */
static int
start(void **state)
{
	now = 100000;
	f = (struct request){ 0 };
	timeout = (struct request_timeout){ 0 };
	view = (struct view){ .valid = true, .asked = now, .epoch = EPOCH, .failing = true };
	facts = (struct request_facts){ .view = &view,
		.ping = { .timeout_ms = USUAL_MS, .forced = true },
		.epoch = EPOCH,
		.patience_ms = PATIENCE_MS };
	request = (struct record_request){
		.state = REQUEST_OPEN, .id = 1, .epoch = EPOCH, .choices = request_choice(TARGET)
	};
	answers = true;
	assert_false(request_heard(&f, &request, now));
	assert_true(request_pending(&f, now));
	return 0;
}

static void
the_requester_cancels_first_and_any_node_soon_after(void **state)
{
	assert_int_equal(until_cancel(), 4300);
	start(state);
	request_begin(&f, &request, now);
	request_replied(&f, true, now);
	assert_int_equal(until_cancel(), 4000);
	assert_int_equal(f.fault, REQUEST_OVERDUE);
	assert_int_equal(until_cancel(), REQUEST_RETRY_MS);
	facts.ping.timeout_ms = REQUEST_TIMEOUT_MS;
	assert_int_equal(until_cancel(), NEVER);
	assert_true(request_pending(&f, now));
	view.failing = false;
	assert_int_equal(until_free(), STEP_MS);
}

static void
a_target_that_stops_or_restarts_is_not_waited_for(void **state)
{
	request_begin(&f, &request, now);
	request_target(&f, TARGET, false, now);
	request_target(&f, 0, false, now);
	assert_false(step());
	request_target(&f, RESTARTED, false, now);
	assert_int_equal(until_cancel(), STEP_MS);
	assert_int_equal(f.fault, REQUEST_TARGET_UNJUDGED);
	start(state);
	request_target(&f, 0, true, now);
	assert_int_equal(until_cancel(), REQUEST_TURN_MS);
	assert_int_equal(f.fault, REQUEST_TARGET_DOWN);
}

static void
a_promotion_is_never_cancelled_and_counts_until_a_majority_knows(void **state)
{
	view = (struct view){ .valid = true, .epoch = EPOCH + 1 };
	assert_int_equal(until_free(), PATIENCE_MS + STEP_MS);
	assert_int_equal(until_cancel(), NEVER);
	start(state);
	view.epoch = facts.epoch = EPOCH + 1;
	assert_int_equal(until_free(), STEP_MS);
}

/* The caller looks at a promoted request only while it holds. */
static void
a_promotion_counts_for_a_node_that_hears_of_it_late(void **state)
{
	for (uint32_t id = 1; id <= 2; id++) { /* it has given this request up, or never known it */
		start(state);
		answers = false;
		assert_in_range(until_free(), 5000, 6000);
		request.id = id;
		request.state = REQUEST_PROMOTED;
		request.begun = true;
		request.age_ms = 5500;
		request.seen_ms = 2000;
		assert_false(request_heard(&f, &request, now));
		assert_true(request_pending(&f, now));
		assert_int_equal(until_free(), PATIENCE_MS - request.seen_ms);
	}
}

static void
somebody_elses_failover_is_never_cancelled(void **state)
{
	request_begin(&f, &request, now);
	request_replied(&f, false, now); /* INPROG */
	assert_int_equal(until_cancel(), NEVER);

	start(state); /* the same, but the requester dies before it has the reply */
	facts.ping.forced = false;
	assert_int_equal(until_cancel(), NEVER);

	start(state); /* it is aborted, and an operator begins another between two views */
	request_news(&f, NEWS_TRIES, now);
	request_news(&f, NEWS_ABORTED, now);
	assert_int_equal(until_cancel(), NEVER);

	start(state); /* the same, and the abort is missed */
	request_news(&f, NEWS_TRIES, now);
	request_news(&f, NEWS_TRIES, now);
	assert_int_equal(until_cancel(), NEVER);

	start(state); /* this node was cut off, and Sentinel has begun one of its own */
	step();
	now += 30000;
	facts.ping.forced = false;
	assert_int_equal(until_cancel(), NEVER);

	start(state); /* the same with an operator's, but a peer has seen the end */
	step();
	now += 30000;
	assert_false(step());
	request.state = REQUEST_ENDED;
	request_heard(&f, &request, now);
	assert_int_equal(until_cancel(), NEVER);
}

static void
the_leaders_first_event_may_come_late(void **state)
{
	for (int i = 0; i < 3000 / STEP_MS; i++)
		step();
	request_news(&f, NEWS_TRIES, now);
	assert_true(request_pending(&f, now));
	/* It might also be an operator's failover, which gets its own time to finish. */
	assert_int_equal(until_cancel(), 4350);
	assert_true(request_pending(&f, now));
	request_news(&f, NEWS_ABORTED, now);
	assert_false(request_pending(&f, now));
}

static void
the_next_request_counts_although_the_last_one_holds_a_little_longer(void **state)
{
	answers = false;
	for (int i = 0; i < 5300 / STEP_MS; i++)
		step();
	assert_true(request_pending(&f, now));
	request.id = 2;
	assert_false(request_heard(&f, &request, now));
	assert_int_equal(f.id, 2);
}

static void
the_requester_cancels_where_sentinel_has_no_flag_for_forced_failovers(void **state)
{
	facts.ping.forced = false;
	request_begin(&f, &request, now);
	request_replied(&f, true, now);
	assert_int_equal(until_cancel(), 4000);
}

static void
a_leader_that_is_no_longer_configured_is_not_told_to_cancel(void **state)
{
	step();
	request_target(&f, 0, true, now);
	facts.view = NULL;
	assert_int_equal(until_cancel(), NEVER);
}

static void
an_abort_from_before_the_request_does_not_count(void **state)
{
	request_news(&f, NEWS_ABORTED, now);
	assert_int_equal(until_free(), NEVER);
}

static void
a_request_that_never_arrives_is_given_up(void **state)
{
	view.failing = false;
	assert_int_equal(until_free(), REQUEST_LOST_MS + STEP_MS);
}

static void
a_silent_leader_is_waited_for_as_long_as_it_could_promote(void **state)
{
	static const struct {
		bool unguarded, stopped;
		svip_ms ms;
	} cases[] = { { false, false, 5450 }, { true, false, PATIENCE_MS },
		{ true, true, REQUEST_SEEN_MS } };

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		start(state);
		step();
		answers = false;
		f.unguarded = cases[i].unguarded;
		facts.stopped = cases[i].stopped;
		assert_int_equal(until_free(), cases[i].ms);
		assert_int_equal(until_cancel(), NEVER);
		answers = true; /* it was only cut off, and is still in the failover */
		assert_int_equal(until_cancel(), 4350);
		assert_true(request_pending(&f, now));
	}
}

static void
a_peer_that_sees_the_leader_keeps_the_request_pending(void **state)
{
	answers = false;
	request.begun = true;
	for (int i = 0; i < 400; i++) {
		request_heard(&f, &request, now);
		assert_false(step());
		assert_true(request_pending(&f, now));
	}
}

static void
a_node_that_knows_the_end_tells_one_that_does_not(void **state)
{
	struct record_request ended = request, next = request;

	ended.state = REQUEST_ENDED;
	next.id = 3;
	request_heard(&f, &next, now); /* at the same time, and no Sentinel has begun it */
	assert_int_equal(f.id, 1);
	assert_false(request_heard(&f, &ended, now));
	assert_true(request_heard(&f, &request, now));
	request_heard(&f, &next, now);
	next.state = REQUEST_ENDED;
	request_heard(&f, &next, now);
	request_heard(&f, &request, now); /* late */
	assert_false(request_pending(&f, now));
}

static void
another_sentinel_is_asked_only_if_nothing_else_can_help(void **state)
{
	assert_int_equal(until_free(), NEVER);
	f.denied = true;
	assert_true(request_bars_another(&f, now));
	start(state);
	request_target(&f, 0, true, now);
	until_cancel();
	assert_true(request_bars_another(&f, now));
	assert_int_equal(until_free(), NEVER);
	assert_true(request_bars_another(&f, now));
	f.denied = true;
	assert_false(request_bars_another(&f, now));
}

static void
a_request_survives_the_wire(void **state)
{
	struct record sent = { .kind = RECORD_REQUEST }, got;
	struct hb_instance in;

	f.unguarded = true;
	f.leader = 0xfedcba98;
	now += 70000;
	step();
	request_tell(&f, now + 9, &sent.request);
	in = record_encode(&sent, 42);
	assert_true(record_decode(RECORD_REQUEST, &in, &got));
	assert_true(got.request.state == REQUEST_OPEN && got.request.id == 1 &&
	            got.request.leader == 0xfedcba98 && got.request.epoch == EPOCH &&
	            got.request.choices == f.choices && got.request.unguarded && got.request.begun);
	assert_int_equal(got.request.age_ms, 70059);
	assert_int_equal(got.request.seen_ms, 9);
	in.yield_id &= ~(uint64_t)3;
	assert_false(record_decode(RECORD_REQUEST, &in, &got));
}

static svip_ms
until_restore(bool cancelling)
{
	for (svip_ms began = now; now - began < 60000; now += STEP_MS) {
		view.asked = now;
		if (request_timeout_next(&timeout, &view, &facts.ping, cancelling, now))
			return now - began;
	}
	return NEVER;
}

static void
the_setting_is_restored_by_whoever_knows_best(void **state)
{
	static const struct {
		bool knows, lowered;
		svip_ms ms;
	} cases[] = { { true, true, 0 }, { true, false, REQUEST_TURN_MS }, { false, false, 2000 } };

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		start(state);
		if (cases[i].knows)
			assert_int_equal(until_restore(true), NEVER);
		timeout.lowered = cases[i].lowered;
		facts.ping.timeout_ms = REQUEST_TIMEOUT_MS;
		assert_int_equal(until_restore(true), NEVER);
		view.failing = false;
		assert_int_equal(until_restore(false), cases[i].ms);
		assert_int_equal(timeout.usual_ms, cases[i].knows ? USUAL_MS : 0);
		assert_int_equal(until_restore(false), REQUEST_RETRY_MS);
	}
}

static void
sentinels_own_failover_gets_its_timeout_back_at_once(void **state)
{
	timeout = (struct request_timeout){ .usual_ms = USUAL_MS, .lowered = true };
	facts.ping = (struct sentinel_ping){ .timeout_ms = REQUEST_TIMEOUT_MS };
	assert_int_equal(until_restore(false), 0);
}

#define T(name) cmocka_unit_test_setup(name, start)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		T(the_requester_cancels_first_and_any_node_soon_after),
		T(a_target_that_stops_or_restarts_is_not_waited_for),
		T(a_promotion_is_never_cancelled_and_counts_until_a_majority_knows),
		T(a_promotion_counts_for_a_node_that_hears_of_it_late),
		T(somebody_elses_failover_is_never_cancelled),
		T(the_leaders_first_event_may_come_late),
		T(the_next_request_counts_although_the_last_one_holds_a_little_longer),
		T(the_requester_cancels_where_sentinel_has_no_flag_for_forced_failovers),
		T(a_leader_that_is_no_longer_configured_is_not_told_to_cancel),
		T(an_abort_from_before_the_request_does_not_count),
		T(a_request_that_never_arrives_is_given_up),
		T(a_silent_leader_is_waited_for_as_long_as_it_could_promote),
		T(a_peer_that_sees_the_leader_keeps_the_request_pending),
		T(a_node_that_knows_the_end_tells_one_that_does_not),
		T(another_sentinel_is_asked_only_if_nothing_else_can_help),
		T(a_request_survives_the_wire),
		T(the_setting_is_restored_by_whoever_knows_best),
		T(sentinels_own_failover_gets_its_timeout_back_at_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
