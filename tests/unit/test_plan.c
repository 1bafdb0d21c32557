/* SPDX-License-Identifier: BSD-2-Clause */
/* Which replicas are eligible, and when Sentinel is certain to choose one of them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "failover/plan.h"

enum { A = 1, B = 3 }; /* replication ids */

static struct plan_facts f;
static struct plan p;
static struct replica *const r = f.replica;

/* The master is dead, and two replicas have everything. Sentinel's INFO of them is old. */
static void
start(void)
{
	f = (struct plan_facts){ .settled = true, .needed = { A, 800 }, .n = 2 };
	for (int i = 0; i < 2; i++) {
		r[i] = (struct replica){ .listed = { .priority = 100,
			                     .linked = true,
			                     .age_ms = 5000,
			                     .offset = 500 },
			.answered = true,
			.data = { .at = { A, 900 }, .keys = 9 },
			.priority = 100,
			.rated_offset = 900 };
		assert_true(
		    svip_host_parse(i == 0 ? "10.0.0.12" : "10.0.0.13", 6379, &r[i].listed.host));
	}
}

static void
has(int i, uint64_t replid, uint64_t offset)
{
	r[i].data.at = (struct position){ replid, offset };
	r[i].rated_offset = offset;
	r[i].listed.offset = offset < 500 ? offset : 500;
}

static void
prefer(int i)
{
	r[i].priority = r[i].listed.priority = 10;
}

#define EXPECT(change, verdict_, words)                                                            \
	do {                                                                                       \
		start();                                                                           \
		change;                                                                            \
		plan_make(&f, &p);                                                                 \
		assert_int_equal(p.verdict, verdict_);                                             \
		assert_non_null(strstr(plan_text(&f, &p), words));                                 \
	} while (0)

static void
missing_evidence_means_no(void **state)
{
	EXPECT((void)0, PLAN_GO, "eligible");
	assert_int_equal(p.choices, 3);
	EXPECT(f.needed.replid = 0, PLAN_NO_POSITION, "does not know");
	EXPECT(f.unlisted = true, PLAN_UNLISTED, "does not list");
	EXPECT(f.n = 0, PLAN_NO_REPLICA, "no replica");
	EXPECT(r[0].listed.down = r[1].listed.down = true, PLAN_NO_REPLICA, "it is down");
	EXPECT(r[1].answered = false, PLAN_RIVAL, "10.0.0.13:6379, which does not answer");
	EXPECT((r[1].answered = false, r[1].listed.pong_ms = 6000), PLAN_GO, "");
	/* Sentinel is about to exclude the better replica, and would then choose the other one. */
	EXPECT((prefer(0), r[1].data.loading = true, r[0].listed.pong_ms = 4000), PLAN_GO, "");
	EXPECT((prefer(0), r[1].data.loading = true, r[0].listed.pong_ms = 4900),
	    PLAN_NONE_ELIGIBLE, "does not answer");
}

static void
each_flaw_makes_a_replica_ineligible(void **state)
{
	EXPECT((f.n = 1, has(0, A, 799)), PLAN_NONE_ELIGIBLE, "at least 1 bytes behind");
	EXPECT((f.n = 1, has(0, A, 800)), PLAN_GO, "");
	EXPECT((f.n = 1, has(0, B, 5000)), PLAN_NONE_ELIGIBLE, "has not synchronised");
	EXPECT((f.n = 1, f.end.keys = 9, r[0].data.keys = 0), PLAN_GO, "");
	EXPECT((f.n = 1, f.end.keys = 9, r[0].data.keys = 0, r[0].data.unlinked_s = 5),
	    PLAN_NONE_ELIGIBLE, "is empty");
	EXPECT((f.n = 1, r[0].data.loading = true), PLAN_NONE_ELIGIBLE, "loading");
	EXPECT((f.n = 1, r[0].data.syncing = true), PLAN_NONE_ELIGIBLE, "full resync");
	EXPECT((f.n = 1, r[0].unfit = "maintenance"), PLAN_NONE_ELIGIBLE, "VIP: maintenance");
	EXPECT((f.n = 1, r[0].priority = 0), PLAN_NONE_ELIGIBLE, "priority is 0");
}

static void
sentinel_goes_by_priority_then_by_offset(void **state)
{
	EXPECT(has(0, A, 700), PLAN_GO, "");
	assert_true(p.target == 1 && p.choices == 2);
	EXPECT((has(0, A, 700), prefer(0)), PLAN_RIVAL, "10.0.0.12:6379, which is at least");
	EXPECT((has(0, A, 700), r[0].priority = 10), PLAN_RIVAL, "");
	EXPECT((has(0, A, 700), r[0].listed.priority = 10), PLAN_RIVAL, "");
	EXPECT((has(0, A, 850), prefer(0)), PLAN_GO, "");
	assert_int_equal(p.target, 0);
	EXPECT(has(0, B, 901), PLAN_RIVAL, ""); /* a former master that has diverged */
	EXPECT(r[0].unfit = "maintenance", PLAN_RIVAL, "");
	EXPECT((r[0].unfit = "maintenance", prefer(1)), PLAN_GO, "");
	EXPECT((has(0, B, 0), prefer(0), r[0].listed.linked = false), PLAN_GO, "");
	EXPECT((has(0, B, 0), prefer(0), r[0].listed.linked = false, f.seen_down = true),
	    PLAN_RIVAL, "");
}

static void
a_young_info_is_not_refreshed_in_time(void **state)
{
	EXPECT((has(0, A, 700), r[1].listed.age_ms = 900), PLAN_RIVAL, "");
	EXPECT((has(0, A, 850), r[1].listed.age_ms = 900), PLAN_RIVAL, "50 bytes behind another");
	EXPECT((has(0, A, 700), r[1].listed.age_ms = 900, r[1].listed.offset = 701), PLAN_GO, "");
}

static void
offsets_say_nothing_while_the_master_takes_writes(void **state)
{
	EXPECT((f.settled = false, has(0, A, 850)), PLAN_GO, "");
	assert_int_equal(p.choices, 3);
	EXPECT((f.settled = false, has(0, A, 700)), PLAN_RIVAL, "");
	EXPECT((f.settled = false, has(0, A, 700), prefer(1)), PLAN_GO, "");
}

static void
anything_is_better_than_a_master_that_came_back_empty(void **state)
{
	static const struct dataset_restart empty = {
		.now = { .at = { B, 0 }, .started_empty = true }, .needed = { A, 800 }
	};

	EXPECT((f.restart = &empty, has(0, A, 10), has(1, A, 20)), PLAN_GO, "");
	assert_int_equal(p.target, 1);
	EXPECT((f.restart = &empty, f.needed.replid = 0), PLAN_GO, "");
	EXPECT((f.restart = &empty, has(0, B, 0), prefer(0)), PLAN_RIVAL, "no more data");
}

/* Sentinel's own rule, on one of the states that it may see. -1: it chooses none. */
static int
sentinel_chooses(unsigned refreshed, unsigned ties)
{
	int best = -1, best_priority = 0;
	uint64_t best_offset = 0;

	for (int i = 0; i < f.n; i++) {
		bool fresh = (refreshed >> i & 1) != 0 || r[i].listed.age_ms > 1000;
		int priority = fresh ? r[i].priority : r[i].listed.priority;
		uint64_t offset = fresh ? r[i].rated_offset : r[i].listed.offset;

		if (priority == 0 || r[i].listed.down)
			continue;
		if (best == -1 || priority < best_priority ||
		    (priority == best_priority &&
		        (offset > best_offset ||
		            (offset == best_offset && (ties >> i & 1) != 0)))) {
			best = i;
			best_priority = priority;
			best_offset = offset;
		}
	}
	return best;
}

static void
with_a_go_sentinel_can_choose_only_an_eligible_replica(void **state)
{
	static const int priorities[] = { 0, 1, 100, 100 };
	unsigned seed = 1, goes = 0;

	for (int round = 0; round < 20000; round++) {
		start();
		f.n = 3;
		r[2] = r[1];
		r[2].listed.host.port++;
		for (int i = 0; i < f.n; i++) {
			has(i, rand_r(&seed) % 5 == 0 ? B : A,
			    700 + 100 * (uint64_t)(rand_r(&seed) % 3));
			r[i].listed.offset =
			    r[i].rated_offset - 100 * (uint64_t)(rand_r(&seed) % 3);
			r[i].listed.age_ms = rand_r(&seed) % 2 * 5000;
			r[i].listed.down = rand_r(&seed) % 8 == 0;
			r[i].listed.priority = r[i].priority = priorities[rand_r(&seed) % 4];
			if (rand_r(&seed) % 4 == 0)
				r[i].priority = priorities[rand_r(&seed) % 4];
			r[i].unfit = rand_r(&seed) % 5 == 0 ? "maintenance" : NULL;
		}
		plan_make(&f, &p);
		goes += p.verdict == PLAN_GO;
		for (unsigned k = 0; k < 64 && p.verdict == PLAN_GO; k++) {
			int i = sentinel_chooses(k & 7, k >> 3);

			if (i != -1 && (r[i].data.at.replid != A || r[i].data.at.offset < 800 ||
			                   r[i].unfit != NULL || (p.choices >> i & 1) == 0))
				fail_msg("round %d: Sentinel chooses replica %d", round, i);
		}
	}
	assert_true(goes > 2000);
}

static void
a_blocked_replica_is_a_target_only_on_request_and_by_steering(void **state)
{
	start();
	has(0, A, 700);
	r[1].blocked = true;
	r[1].priority = r[1].listed.priority = 0;
	plan_make(&f, &p);
	assert_int_equal(p.verdict, PLAN_NONE_ELIGIBLE);
	plan_make_unblocking(&f, true, &p);
	assert_true(p.verdict == PLAN_STEER && p.target == 1);
	assert_non_null(strstr(plan_text(&f, &p), "max-data-loss"));
	has(0, A, 950);
	plan_make_unblocking(&f, true, &p);
	assert_true(p.verdict == PLAN_GO && p.choices == 1);
}

/* Pausing the target would keep Sentinel from seeing its new priority. */
static void
a_choice_that_rests_on_an_unseen_priority_needs_a_refresh(void **state)
{
	EXPECT(prefer(0), PLAN_GO, "");
	assert_false(p.needs_refresh);
	EXPECT(r[0].priority = 1, PLAN_GO, "");
	assert_int_equal(p.choices, 1);
	assert_true(p.needs_refresh);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_choice_that_rests_on_an_unseen_priority_needs_a_refresh),
		cmocka_unit_test(a_blocked_replica_is_a_target_only_on_request_and_by_steering),
		cmocka_unit_test(missing_evidence_means_no),
		cmocka_unit_test(each_flaw_makes_a_replica_ineligible),
		cmocka_unit_test(sentinel_goes_by_priority_then_by_offset),
		cmocka_unit_test(a_young_info_is_not_refreshed_in_time),
		cmocka_unit_test(offsets_say_nothing_while_the_master_takes_writes),
		cmocka_unit_test(anything_is_better_than_a_master_that_came_back_empty),
		cmocka_unit_test(with_a_go_sentinel_can_choose_only_an_eligible_replica),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
