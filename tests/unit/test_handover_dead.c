/* SPDX-License-Identifier: BSD-2-Clause */
/* The failover of a dead master: Sentinel is asked only when it would choose the best replica. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "failover/handover.h"

static struct handover h;
static struct handover_facts f;
static struct svip_host sentinel[3];
static struct sentinel_answer listed;
static svip_ms now;

/* Sentinel answers everything but the request at once. Returns all orders of these ms. */
static unsigned
run(svip_ms ms)
{
	unsigned all = 0;

	for (svip_ms end = now + ms; now < end; now += HANDOVER_LOOK_MS) {
		unsigned orders = handover_next(&h, &f, now);

		for (int q = 0; q < SENTINEL_QUESTIONS; q++) {
			listed.question = (enum sentinel_question)q;
			if ((orders & 1u << q) != 0)
				handover_answer(&h, h.sentinel, &listed);
		}
		all |= orders;
	}
	assert_int_equal(all & HANDOVER_HOLD_WRITES, 0);
	return all;
}

/* Two replicas; Sentinel has just read these offsets of them. */
static void
start(uint64_t first, uint64_t second)
{
	static const char *const hosts[] = { "10.0.0.11", "10.0.0.12", "10.0.0.13" };

	now = 100000;
	f = (struct handover_facts){ .named = true,
		.epoch = 7,
		.redis = "refused",
		.confirmations = 3,
		.majority = 2,
		.n_sentinels = 3,
		.sentinel = sentinel,
		.usable = { true, true, true },
		.local = { false, false, true },
		.needed = { svip_hash("a", 1) | 1, 100 },
		.n_peers = 2 };
	listed = (struct sentinel_answer){ .n = 2, .listed = 2, .state.replicas = 2 };
	for (int i = 0; i < 3; i++)
		assert_true(svip_host_parse(hosts[2 - i], 26379, &sentinel[i]));
	for (int i = 0; i < 2; i++) {
		struct replication_candidate *r = &listed.replica[i];

		*r = (struct replication_candidate){ .priority = 100,
			.linked = true,
			.age_ms = 100,
			.offset = i == 0 ? first : second };
		assert_true(svip_host_parse(hosts[i + 1], 6379, &r->host));
		assert_true(svip_host_addr(&r->host, &f.peer[i].addr));
	}
	handover_begin(&h, HANDOVER_LIMIT_MS, HANDOVER_AUTO, now);
	h.dead = true;
}

static void
reports(int i, uint64_t offset)
{
	handover_replica_info(&h, i,
	    &(struct replication_info){
	        .id = "a", .offset = offset, .rated_offset = offset, .priority = 100 });
}

static void
replicas_report(uint64_t first, uint64_t second)
{
	assert_true(run(30) & HANDOVER_LOOK);
	reports(0, first);
	reports(1, second);
}

static void
equal_replicas_need_no_wait(void **state)
{
	start(100, 200);
	replicas_report(900, 900);
	assert_true(run(10) & HANDOVER_FAIL_OVER);
	assert_string_equal(h.name, "10.0.0.12:26379"); /* the first, except the master's own */
	assert_int_equal(run(1000) & HANDOVER_FAIL_OVER, 0);
	assert_int_equal(h.step, HANDOVER_MOVING);
	f.redis = NULL;
	f.named = false;
	f.elsewhere = true;
	f.master_epoch = f.elsewhere_epoch = 8;
	run(50);
	assert_int_equal(h.step, HANDOVER_DONE);
}

static void
stale_offsets_are_waited_out(void **state)
{
	start(100, 200);
	replicas_report(900, 800);
	assert_int_equal(run(500) & HANDOVER_FAIL_OVER, 0);
	listed.replica[0].offset = 700; /* newer, but the other one may be refreshed to 800 */
	assert_int_equal(run(200) & HANDOVER_FAIL_OVER, 0);
	listed.replica[0].offset = 900;
	assert_true(run(200) & HANDOVER_FAIL_OVER);
}

static void
old_offsets_are_refreshed_by_the_failover_itself(void **state)
{
	start(100, 200);
	listed.replica[0].age_ms = 5000;
	replicas_report(900, 800);
	assert_true(run(10) & HANDOVER_FAIL_OVER);
}

static void
a_replica_that_nobody_hears_is_not_risked(void **state)
{
	start(100, 200);
	listed.replica[1].pong_ms = 4000;
	run(30);
	reports(0, 900);
	assert_int_equal(run(2000) & HANDOVER_FAIL_OVER, 0);
	listed.replica[1].pong_ms = 6000; /* Sentinel passes it over now */
	assert_true(run(200) & HANDOVER_FAIL_OVER);
}

static void
nothing_is_requested_without_quorum_or_a_ready_node(void **state)
{
	start(100, 100);
	listed.verdict = REPLICATION_NO;
	assert_int_equal(run(1000) & HANDOVER_FAIL_OVER, 0);
	assert_int_equal(h.step, HANDOVER_FAILED);
	start(100, 100);
	f.peer[0].unfit = f.peer[1].unfit = "maintenance";
	assert_int_equal(run(1000) & HANDOVER_FAIL_OVER, 0);
	assert_int_equal(h.step, HANDOVER_FAILED);
}

static void
a_failover_under_way_is_followed(void **state)
{
	start(100, 100);
	replicas_report(100, 100);
	f.failover = FAILOVER_RUNNING;
	assert_int_equal(run(1000) & HANDOVER_FAIL_OVER, 0);
	assert_int_equal(h.step, HANDOVER_MOVING);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(equal_replicas_need_no_wait),
		cmocka_unit_test(stale_offsets_are_waited_out),
		cmocka_unit_test(old_offsets_are_refreshed_by_the_failover_itself),
		cmocka_unit_test(a_replica_that_nobody_hears_is_not_risked),
		cmocka_unit_test(nothing_is_requested_without_quorum_or_a_ready_node),
		cmocka_unit_test(a_failover_under_way_is_followed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
