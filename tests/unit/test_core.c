/* SPDX-License-Identifier: BSD-2-Clause */
/* The decision core: each rule of taking, keeping, letting go, claiming and yielding, with its
 * reason. */
#include "core_fixture.h"

/* ---- taking ---- */

static void
a_node_starts_in_init_and_becomes_backup_without_a_quorum(void **state)
{
	is(CORE_INIT, WHY_STARTING);
	now += LEASE;
	post_kind(EV_TICK);
	is(CORE_BACKUP, WHY_NO_QUORUM);
}

static void
a_node_named_by_a_minority_does_not_claim(void **state)
{
	view(0, &mine, 7);
	view(1, &theirs, 6);
	is(CORE_BACKUP, WHY_SPLIT);
	assert_int_equal(core->inst[0].claim_id, 0);
	view(2, &theirs, 6);
	is(CORE_BACKUP, WHY_OTHER_NAMED);
}

static void
a_node_acquires_when_all_peers_have_yielded(void **state)
{
	views(&mine, 7);
	is(CORE_WAITING, WHY_LEASE_RUNS);
	assert_true(core->inst[0].claim_id != 0);
	yield_from(1);
	assert_int_equal(core->inst[0].kernel, KERNEL_CLEAR); /* one of two isn't everybody */
	yield_from(2);
	assert_int_equal(count(ACT_HOLD), 1);
	assert_int_equal(out->a[out->n - 1].until, now + LEASE);
	assert_int_equal(count(ACT_ANNOUNCE), 0); /* not before the kernel has confirmed */
	post_kind(EV_HELD);
	assert_int_equal(count(ACT_ANNOUNCE), 1);
	assert_true(count(ACT_SEND) > 0);
	is(CORE_MASTER, WHY_ALL_YIELDED);
}

static void
a_node_acquires_when_older_leases_have_expired(void **state)
{
	svip_ms first;

	view(0, &mine, 7);
	now += 50;
	first = now; /* the second to name it: k = 2 */
	view(1, &mine, 7);
	while (now < first + 1 + WAIT - 1) {
		now += 5;
		if (now > first + WAIT)
			now = first + WAIT;
		views(&mine, 7);
		post_yes(EV_ROLE, true);
		if (now <= first + WAIT)
			assert_int_equal(core->inst[0].kernel, KERNEL_CLEAR);
	}
	now = first + 1 + WAIT; /* heard is rounded up by one */
	post_kind(EV_TICK);
	assert_int_equal(core->inst[0].kernel, KERNEL_ADDING);
	post_kind(EV_HELD);
	is(CORE_MASTER, WHY_QUORUM_CONFIRMED);
}

static void
a_yield_to_another_claim_does_not_count(void **state)
{
	struct heartbeat hb;

	views(&mine, 7);
	yield_from(1);
	hb = beat(2);
	hb.instance[0].yield_epoch = 7;
	hb.instance[0].yield_id = core->inst[0].claim_id + 1;
	hear(&hb);
	assert_int_equal(core->inst[0].kernel, KERNEL_CLEAR);
}

static void
a_yield_counts_only_if_the_peer_echoes_this_process(void **state)
{
	struct heartbeat hb;

	views(&mine, 7);
	yield_from(1);
	yield_from(2);
	post_kind(EV_HELD);
	post_kind(EV_STOP);
	/* A new life: the same datagrams again. */
	start_with(&core->conf);
	core->conf.incarnation = 1001;
	views(&mine, 7);
	for (int p = 1; p < 3; p++) {
		hb = beat(p);
		hb.instance[0].yield_epoch = 7;
		hb.instance[0].yield_id = core->inst[0].claim_id;
		hear(&hb);
	}
	assert_int_equal(core->inst[0].kernel, KERNEL_CLEAR);
}

static void
a_claim_is_repeated_until_its_majority_expires(void **state)
{
	uint64_t claim;

	views(&mine, 7);
	claim = core->inst[0].claim_id;
	for (svip_ms step = 10; step <= 160; step *= 2) {
		now += step;
		post_kind(EV_TICK);
		assert_int_equal(count(ACT_SEND), 1);
		assert_int_equal(core->inst[0].claim_id, claim);
	}
	now += LEASE;
	post_kind(EV_TICK);
	assert_int_equal(core->inst[0].claim_id, 0);
	is(CORE_BACKUP, WHY_NO_QUORUM);
}

static void
a_node_does_not_acquire_while_its_redis_is_a_replica(void **state)
{
	post_yes(EV_ROLE, false);
	views(&mine, 7);
	yield_from(1);
	yield_from(2);
	is(CORE_WAITING,
	    WHY_REDIS_NOT_MASTER); /* for a moment: Sentinel and Redis change one after the other */
	now += LEASE - 1;
	views(&mine, 7);
	now += 1;
	views(&mine, 7);
	is(CORE_FAULT, WHY_REDIS_NOT_MASTER);
	post_yes(EV_ROLE, true);
	assert_int_equal(core->inst[0].kernel, KERNEL_ADDING);
}

/* It has got a password since, or has too many clients: nobody at all would be worse. */
static void
a_redis_that_rejects_role_does_not_prevent_acquiring(void **state)
{
	post(&(struct core_event){ .kind = EV_ROLE, .asked = now, .yes = true, .error = EACCES });
	now += 3 * LEASE; /* it isn't asked often */
	views(&mine, 7);
	yield_from(1);
	yield_from(2);
	assert_int_equal(core->inst[0].kernel, KERNEL_ADDING);
	assert_false(core->inst[0].role_master);
}

static void
a_stale_role_reply_does_not_allow_acquiring(void **state)
{
	now += LEASE + 1;
	views(&mine, 7);
	yield_from(1);
	yield_from(2);
	is(CORE_WAITING, WHY_REDIS_NOT_MASTER);
}

static void
a_config_mismatch_prevents_acquiring_even_if_the_peer_goes_silent(void **state)
{
	struct heartbeat hb = beat(1);

	hb.digest_safety[0] = 1;
	hear(&hb);
	now += 60000;
	post_yes(EV_ROLE, true);
	views(&mine, 7);
	is(CORE_FAULT, WHY_CONFIG_MISMATCH);
	hb = beat(1);
	hear(&hb);
	assert_true(core->inst[0].reason != WHY_CONFIG_MISMATCH);
}

static void
maintenance_prevents_acquiring_but_not_holding(void **state)
{
	take();
	post_yes(EV_MAINTENANCE, true);
	is(CORE_MASTER, WHY_ALL_YIELDED);
	post_yes(EV_LINK, false);
	post_kind(EV_CLEAR);
	post_yes(EV_LINK, true);
	yield_from(1); /* at the same epoch it resumes */
	yield_from(2);
	post_kind(EV_HELD);
	is(CORE_MASTER, WHY_ALL_YIELDED);
	views(&theirs, 8);
	post_kind(EV_CLEAR);
	views(&mine, 9);
	is(CORE_BACKUP, WHY_MAINTENANCE);
}

static void
an_address_that_the_kernel_refuses_is_a_fault_and_is_retried(void **state)
{
	views(&mine, 7);
	yield_from(1);
	yield_from(2);
	post(&(struct core_event){ .kind = EV_REFUSED, .error = EPERM });
	is(CORE_FAULT, WHY_ADDRESS_REFUSED);
	assert_int_equal(core->inst[0].error, EPERM);
	now += 999;
	post_yes(EV_ROLE, true);
	views(&mine, 7);
	assert_int_equal(count(ACT_HOLD), 0);
	now += 1;
	post_kind(EV_TICK);
	assert_int_equal(count(ACT_HOLD), 1);
}

/* Else one may be refused and the next one carried out: whose answer would count? */
static void
only_one_kernel_request_is_pending_at_a_time(void **state)
{
	views(&mine, 7);
	yield_from(1);
	yield_from(2);
	assert_int_equal(core->inst[0].kernel, KERNEL_ADDING);
	now += 300;
	views(&mine, 7);
	assert_int_equal(core->inst[0].kernel, KERNEL_ADDING);
	assert_int_equal(count(ACT_HOLD), 0);
	post_kind(EV_HELD);
	assert_int_equal(last_hold_until(), now + LEASE);
	is(CORE_MASTER, WHY_ALL_YIELDED);
}

static void
an_unanswered_kernel_request_expires_with_its_original_lease(void **state)
{
	views(&mine, 7);
	yield_from(1);
	yield_from(2);
	now += LEASE / 2;
	views(&mine, 7);
	now += LEASE / 2 - 1;
	post_kind(EV_TICK);
	assert_int_equal(core->inst[0].kernel, KERNEL_ADDING);
	assert_true(core_deadline(core) <= now + 1);
	now += 1;
	post_kind(EV_TICK);
	lets_go(WHY_LEASE_EXPIRED);
}

static void
an_address_confirmed_after_a_refusal_is_removed(void **state)
{
	views(&mine, 7);
	yield_from(1);
	yield_from(2);
	post(&(struct core_event){ .kind = EV_REFUSED, .error = EPERM });
	assert_int_equal(core->inst[0].kernel, KERNEL_CLEAR);
	post_kind(EV_HELD);
	assert_int_equal(core->inst[0].kernel, KERNEL_REMOVING);
	assert_int_equal(count(ACT_DROP), 1);
	assert_int_equal(count(ACT_ANNOUNCE), 0);
	post_kind(EV_CLEAR);
	is(CORE_FAULT, WHY_ADDRESS_REFUSED);
}

static void
an_address_confirmed_too_late_is_removed_unannounced(void **state)
{
	views(&mine, 7);
	yield_from(1);
	yield_from(2);
	now += LEASE; /* the kernel took its time */
	post_kind(EV_HELD);
	assert_int_equal(count(ACT_ANNOUNCE), 0);
	lets_go(WHY_LEASE_EXPIRED);
}

/* ---- holding ---- */

static void
a_lease_is_renewed_by_newer_replies_from_a_majority(void **state)
{
	take();
	now += 300;
	view(0, &mine, 7);
	assert_int_equal(
	    count(ACT_HOLD), 0); /* one of three: the majority's last question is older */
	view(1, &mine, 7);
	assert_int_equal(count(ACT_HOLD), 1);
	assert_int_equal(out->a[0].until, now + LEASE);
}

static void
renewals_are_batched_and_the_last_one_reaches_the_kernel(void **state)
{
	svip_ms end;

	take();
	now += 100;
	view(0, &mine, 7);
	view(1, &mine, 7);
	view(2, &mine, 7);
	assert_int_equal(count(ACT_HOLD), 0);
	end = now + LEASE;
	now = core_deadline(core); /* nobody says anything any more */
	assert_true(now < core->inst[0].lease_end);
	post_kind(EV_TICK);
	assert_int_equal(last_hold_until(), end);
	now = end;
	post_kind(EV_TICK);
	lets_go(WHY_LEASE_EXPIRED);
}

static void
a_late_answer_gives_a_short_lease(void **state)
{
	svip_ms asked;

	take();
	asked = now + 100;
	now += 900;
	view_at(0, &mine, 7, false, asked);
	view_at(1, &mine, 7, false, asked);
	assert_int_equal(core->inst[0].lease_end, asked + LEASE);
}

static void
an_expired_lease_ends_the_hold_before_new_input_is_read(void **state)
{
	take();
	now += LEASE - 1;
	post_kind(EV_TICK);
	assert_int_equal(count(ACT_DROP), 0);
	now += 1;
	views(&mine, 7); /* the first of these finds it over */
	assert_int_equal(core->inst[0].kernel, KERNEL_REMOVING);
	assert_int_equal(core->inst[0].drop_reason, WHY_LEASE_EXPIRED);
	post_kind(EV_CLEAR);
	assert_int_equal(count(ACT_STATE) > 0, 1);
}

static void
a_release_is_reported_only_after_the_kernel_confirms_it(void **state)
{
	take();
	now += LEASE;
	post_kind(EV_TICK);
	lets_go(WHY_LEASE_EXPIRED);
	assert_int_equal(count(ACT_SEND), 0);
	assert_int_equal(count(ACT_STATE), 0);
	post_kind(EV_CLEAR);
	assert_true(count(ACT_SEND) > 0);
	assert_int_equal(count(ACT_STATE), 1);
	assert_int_equal(out->a[0].reason, WHY_LEASE_EXPIRED);
}

static void
any_newer_epoch_ends_the_hold(void **state)
{
	take();
	view(2, &theirs, 8);
	lets_go(WHY_NEWER_EPOCH);
	post_kind(EV_CLEAR);
	is(CORE_BACKUP, WHY_NEWER_EPOCH); /* the majority at 7 doesn't get it back */
}

/* Nothing is lost by staying where no write is acknowledged; silence doesn't say that. */
static void
one_newer_epoch_ends_the_hold_unless_redis_is_a_replica(void **state)
{
	static const struct {
		bool yes, stays;
		int error;
		svip_ms age;
	} cases[] = { { true, false, 0, 0 }, { false, true, 0, 0 }, { false, false, EAGAIN, 0 },
		{ false, false, 0, LEASE + 1 } };

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct core_conf conf = standard();

		start_with(&conf);
		take();
		post(&(struct core_event){
		    .kind = EV_ROLE, .yes = cases[i].yes, .error = cases[i].error, .asked = now });
		now += cases[i].age;
		if (cases[i].age > 0)
			core->inst[0].inherited = core->inst[0].lease_end = now + LEASE / 2;
		view(2, &theirs, 8);
		if (cases[i].stays)
			assert_int_equal(core->inst[0].kernel, KERNEL_HELD);
		else
			lets_go(WHY_NEWER_EPOCH);
	}
}

static void
a_newer_epoch_that_names_this_node_ends_the_hold_too(void **state)
{
	take();
	view(2, &mine, 9);
	lets_go(WHY_NEWER_EPOCH);
}

static void
a_single_sentinel_with_a_newer_epoch_is_ignored_after_ten_seconds(void **state)
{
	take();
	view(2, &theirs, 999);
	post_kind(EV_CLEAR);
	for (int i = 0; i < 99; i++) {
		now += 100;
		view(0, &mine, 7);
		view(1, &mine, 7);
		view(2, &theirs, 999);
		post_yes(EV_ROLE, true);
		is(CORE_BACKUP, WHY_NEWER_EPOCH);
	}
	now += 200;
	view(0, &mine, 7);
	view(1, &mine, 7);
	post_yes(EV_ROLE, true);
	assert_int_equal(core->inst[0].kernel, KERNEL_ADDING);
	post_kind(EV_HELD);
	view(2, &theirs, 999);
	is(CORE_MASTER, WHY_QUORUM_CONFIRMED);
}

static void
an_older_epoch_does_not_end_the_hold(void **state)
{
	take();
	view(2, &theirs, 6);
	is(CORE_MASTER, WHY_ALL_YIELDED);
}

static void
a_node_releases_when_a_majority_sees_its_master_down(void **state)
{
	take();
	view_at(0, &mine, 7, true, now);
	is(CORE_MASTER, WHY_ALL_YIELDED);
	view_at(1, &mine, 7, true, now);
	lets_go(WHY_MASTER_DOWN);
	post_kind(EV_CLEAR);
	is(CORE_BACKUP, WHY_MASTER_DOWN);
}

static void
a_withdrawn_confirmation_shortens_the_lease(void **state)
{
	take();
	now += 400;
	view(0, &mine, 7);
	view(1, &mine, 7); /* the lease: now + LEASE */
	view_at(1, &mine, 7, true, now);
	/* What is left are the questions of now and of 400 before: so much earlier does time alone
	 * end it. */
	assert_true(core_deadline(core) <= now + LEASE - 400);
	now += LEASE - 400;
	post_kind(EV_TICK);
	assert_int_equal(core->inst[0].kernel, KERNEL_REMOVING);
}

static void
an_out_of_order_reply_is_ignored_unless_its_epoch_is_newer(void **state)
{
	take();
	now += 100;
	view_at(0, &theirs, 6, false, now - 200);
	assert_true(core->inst[0].view[0].me);
	view_at(0, &theirs, 8, false, now - 200); /* but a newer epoch is one, however old */
	lets_go(WHY_NEWER_EPOCH);
}

static void
a_node_is_in_fault_while_its_link_is_down(void **state)
{
	take();
	post_yes(EV_LINK, false);
	lets_go(WHY_LINK_DOWN);
	post_kind(EV_CLEAR);
	is(CORE_FAULT, WHY_LINK_DOWN);
	post_yes(EV_LINK, true);
	yield_from(1);
	yield_from(2);
	assert_int_equal(core->inst[0].kernel, KERNEL_ADDING);
}

static void
a_lost_address_is_restored_while_the_lease_is_valid(void **state)
{
	take();
	now += 100;
	post_kind(EV_LOST);
	assert_int_equal(count(ACT_HOLD), 1);
	assert_int_equal(out->a[0].until, now - 100 + LEASE);
	post_kind(EV_HELD);
	assert_int_equal(count(ACT_ANNOUNCE), 1);
	is(CORE_MASTER, WHY_ALL_YIELDED);
	now += LEASE;
	post_kind(EV_LOST);
	assert_int_equal(core->inst[0].kernel, KERNEL_REMOVING);
	assert_int_equal(count(ACT_HOLD), 0);
}

static void
a_failed_removal_is_retried_and_not_reported_as_a_release(void **state)
{
	struct heartbeat hb;

	take();
	now += LEASE;
	post_kind(EV_TICK);
	post(&(struct core_event){ .kind = EV_STUCK, .error = EPERM });
	is(CORE_FAULT, WHY_ADDRESS_STUCK);
	claim_from(1, 8, 99);
	assert_int_equal(core->inst[0].yield_id, 0);
	core_heartbeat(core, 0, now, (uint64_t)now * 1000, &hb);
	assert_true(hb.instance[0].holding);
	now += 100;
	post_kind(EV_TICK);
	assert_int_equal(count(ACT_DROP), 1);
	post_kind(EV_CLEAR);
	assert_int_equal(core->inst[0].yield_id, 99);
}

static void
a_clock_jump_ends_the_hold_and_discards_earlier_replies(void **state)
{
	take();
	post_kind(EV_JUMP);
	lets_go(WHY_CLOCK_JUMP);
	post_kind(EV_CLEAR);
	assert_int_equal(count(ACT_POLL), 1);
	is(CORE_BACKUP, WHY_NO_QUORUM); /* what was heard before doesn't count */
	now += 5;
	views(&mine, 7);
	yield_from(1);
	yield_from(2);
	assert_int_equal(core->inst[0].kernel, KERNEL_CLEAR); /* neither does the role */
	post_yes(EV_ROLE, true);
	assert_int_equal(core->inst[0].kernel, KERNEL_ADDING);
}

static void
a_stop_releases_the_addresses(void **state)
{
	struct heartbeat hb;

	take();
	post_kind(EV_STOP);
	lets_go(WHY_STOPPING);
	post_kind(EV_CLEAR);
	is(CORE_BACKUP, WHY_STOPPING);
	core_heartbeat(core, 0, now, (uint64_t)now * 1000, &hb);
	assert_true(hb.leaving);
	assert_false(hb.instance[0].holding);
	views(&mine, 7);
	assert_int_equal(core->inst[0].kernel, KERNEL_CLEAR);
}

/* ---- yielding ---- */

static void
a_backup_yields_and_then_does_not_claim_that_epoch(void **state)
{
	claim_from(1, 8, 99);
	assert_int_equal(core->inst[0].yield_id, 99);
	assert_int_equal(core->inst[0].floor, 9);
	assert_true(count(ACT_SEND) > 0);
	post_yes(EV_ROLE, true);
	claim_from(1, 0, 0); /* the claim is over; the promise stays */
	views(&mine, 8);
	yield_from(1);
	yield_from(2);
	is(CORE_BACKUP, WHY_PROMISED);
	views(&mine, 9);
	yield_from(1);
	yield_from(2);
	assert_int_equal(core->inst[0].kernel, KERNEL_ADDING);
}

static void
a_node_does_not_yield_before_it_has_checked_its_addresses(void **state)
{
	struct core_conf conf = standard();

	core_init(core, &conf, now);
	core_add(core, id, now);
	claim_from(1, 8, 99);
	assert_int_equal(core->inst[0].yield_id, 0);
	post_kind(EV_CLEAR);
	assert_int_equal(core->inst[0].yield_id, 99);
}

static void
a_holder_polls_the_sentinels_instead_of_yielding_to_an_older_claim(void **state)
{
	take();
	claim_from(1, 7, 99);
	assert_int_equal(core->inst[0].yield_id, 0);
	assert_true(count(ACT_POLL) > 0);
	is(CORE_MASTER, WHY_ALL_YIELDED);
}

static void
a_holder_releases_for_a_newer_claim_and_then_yields(void **state)
{
	take();
	claim_from(1, 8, 99);
	lets_go(WHY_PEER_NEWER);
	assert_int_equal(core->inst[0].yield_id, 0);
	post_kind(EV_CLEAR);
	assert_int_equal(core->inst[0].yield_id, 99);
}

static void
a_peer_that_holds_at_a_newer_epoch_ends_the_hold(void **state)
{
	struct heartbeat hb = beat(1);

	take();
	hb.sequence = ++peer_sequence[1];
	hb.instance[0].holding = true;
	hb.instance[0].hold_epoch = 8;
	hear(&hb);
	lets_go(WHY_PEER_NEWER);
}

static void
two_masters_at_the_same_epoch_are_a_fault_on_both_nodes(void **state)
{
	struct heartbeat hb;

	views(&mine, 7);
	hb = beat(1);
	hb.instance[0].holding = true;
	hb.instance[0].hold_epoch = 7;
	hear(&hb);
	is(CORE_FAULT, WHY_TWIN);
	assert_int_equal(core->inst[0].claim_id, 0);
	hb = beat(1);
	hear(&hb);
	take();
	hb = beat(2);
	hb.instance[0].holding = true;
	hb.instance[0].hold_epoch = 7;
	hear(&hb);
	lets_go(WHY_TWIN);
	post_kind(EV_CLEAR);
	is(CORE_FAULT, WHY_TWIN);
}

/* ---- other hosts with the address ---- */

/* Time with Sentinels and a Redis that go on naming this node. */
static void
pass(svip_ms ms)
{
	for (svip_ms end = now + ms; now < end;) {
		now = end - now < 200 ? end : now + 200;
		post_yes(EV_ROLE, true);
		views(&mine, 7);
	}
}

static void
a_lasting_address_conflict_ends_the_hold(void **state)
{
	take();
	for (int i = 0; i < CORE_FOREIGN_MAX - 1; i++) {
		post_yes(EV_CONFLICT, true);
		is(CORE_MASTER, WHY_ALL_YIELDED);
		pass(1000);
	}
	post_yes(EV_CONFLICT, true);
	lets_go(WHY_CONFLICT);
	post_kind(EV_CLEAR);
	is(CORE_FAULT, WHY_CONFLICT);
	assert_int_equal(core->inst[0].claim_id, 0);
}

static void
a_brief_address_conflict_does_not_end_the_hold(void **state)
{
	static const struct {
		int n;
		svip_ms apart;
	} cases[] = { { 100, 9 }, { 2, 1000 }, { 20, 2600 }, { 3, 6000 } };

	take();
	for (size_t k = 0; k < sizeof(cases) / sizeof(cases[0]); k++) {
		for (int i = 0; i < cases[k].n; i++) {
			post_yes(EV_CONFLICT, true);
			is(CORE_MASTER, WHY_ALL_YIELDED);
			pass(cases[k].apart);
		}
		pass(CORE_FOREIGN_WITHIN_MS);
	}
}

static void
an_address_is_defended_unless_the_configuration_says_to_yield(void **state)
{
	take();
	for (int i = 0; i < 20; i++) {
		post_yes(EV_CONFLICT, false);
		is(CORE_MASTER, WHY_ALL_YIELDED);
		pass(1000);
	}
}

static void
yield_to_a_foreign_host(void)
{
	take();
	for (int i = 0; i < CORE_FOREIGN_MAX; i++) {
		pass(1000);
		post_yes(EV_CONFLICT, true);
	}
	post_kind(EV_CLEAR);
	is(CORE_FAULT, WHY_CONFLICT);
}

static void
a_node_acquires_again_long_after_the_last_address_conflict(void **state)
{
	svip_ms last;

	yield_to_a_foreign_host();
	pass(CORE_CONFLICT_QUIET_MS - 1000);
	is(CORE_FAULT, WHY_CONFLICT);
	post_yes(EV_CONFLICT, true); /* one is enough to go on */
	last = now;
	while (now + 500 < last + CORE_CONFLICT_QUIET_MS) {
		pass(500);
		is(CORE_FAULT, WHY_CONFLICT);
	}
	pass(500);
	assert_int_equal(core->inst[0].kernel, KERNEL_ADDING);
	post_kind(EV_HELD);
	assert_int_equal(core->inst[0].state, CORE_MASTER);
	post_yes(EV_CONFLICT, true); /* what was before doesn't count any more */
	assert_int_equal(core->inst[0].state, CORE_MASTER);
}

static void
switching_back_to_defend_ends_a_conflict_fault(void **state)
{
	yield_to_a_foreign_host();
	post_yes(EV_CONFLICT, false);
	assert_int_equal(count(ACT_HOLD), 1);
}

/* ---- the predecessor's hold ---- */

static void
start_inheriting(uint64_t epoch, svip_ms until)
{
	struct core_conf conf = standard();

	now = 100000;
	memset(peer_sequence, 0, sizeof(peer_sequence));
	core_init(core, &conf, now);
	core_add(core, id, now);
	post_yes(EV_LINK, true);
	post(&(struct core_event){ .kind = EV_INHERIT, .epoch = epoch, .until = until });
}

static void
an_inherited_hold_is_renewed_by_a_majority(void **state)
{
	start_inheriting(7, 100600);
	is(CORE_MASTER, WHY_TAKEN_OVER);
	assert_int_equal(count(ACT_HOLD), 0);
	assert_int_equal(count(ACT_DROP), 0);
	assert_int_equal(count(ACT_POLL), 1);
	now += 20;
	view(0, &mine, 7);
	is(CORE_MASTER, WHY_TAKEN_OVER);
	view(1, &mine, 7);
	is(CORE_MASTER, WHY_QUORUM_CONFIRMED);
	assert_int_equal(last_hold_until(), now + LEASE);
	now = 100700;
	post_kind(EV_TICK);
	is(CORE_MASTER, WHY_QUORUM_CONFIRMED);
}

static void
an_inherited_hold_ends_with_its_lease(void **state)
{
	start_inheriting(7, 100600);
	now = 100599;
	post_kind(EV_TICK);
	is(CORE_MASTER, WHY_TAKEN_OVER);
	now = 100600;
	post_kind(EV_TICK);
	lets_go(WHY_LEASE_EXPIRED);
	post_kind(EV_CLEAR);
	is(CORE_BACKUP, WHY_NO_QUORUM);
}

static void
an_inherited_hold_ends_with_the_first_newer_epoch(void **state)
{
	start_inheriting(7, 100600);
	view(2, &theirs, 8);
	lets_go(WHY_NEWER_EPOCH);
}

static void
an_inherited_hold_ends_at_a_clock_jump(void **state)
{
	start_inheriting(7, 100600);
	post_kind(EV_JUMP);
	lets_go(WHY_CLOCK_JUMP);
	post_kind(EV_CLEAR);
	post_kind(EV_TICK);
	assert_int_equal(core->inst[0].kernel, KERNEL_CLEAR);
}

static void
an_expired_or_overlong_lease_is_not_inherited(void **state)
{
	start_inheriting(7, 100000 + LEASE + 1);
	assert_int_equal(count(ACT_DROP), 1);
	assert_int_equal(core->inst[0].kernel, KERNEL_REMOVING);
	start_inheriting(7, 100000);
	assert_int_equal(count(ACT_DROP), 1);
	assert_int_equal(core->inst[0].kernel, KERNEL_REMOVING);
}

static void
an_inherited_hold_yields_only_to_a_newer_claim(void **state)
{
	start_inheriting(7, 100600);
	claim_from(1, 6, 99);
	assert_int_equal(core->inst[0].yield_id, 0);
	claim_from(1, 8, 100);
	lets_go(WHY_PEER_NEWER);
	assert_int_equal(core->inst[0].yield_id, 0);
	post_kind(EV_CLEAR);
	assert_int_equal(core->inst[0].yield_id, 100);
}

/* ---- nodes whose releases come later than others' ---- */

enum { LATE = 2200, LATE_WAIT = 1021 + LATE };

static void
a_peer_that_was_never_heard_is_assumed_to_need_the_long_guard(void **state)
{
	struct core_conf conf = standard();
	struct heartbeat hb;

	conf.terms.guard.unheard_ms = LATE;
	start_with(&conf);
	views(&mine, 7);
	assert_int_equal(core_free_at(core, 0, 7, now), now + 1 + LATE_WAIT);
	hb = beat(1);
	hear(&hb);
	assert_int_equal(core_free_at(core, 0, 7, now), now + 1 + LATE_WAIT);
	hb = beat(2);
	hear(&hb);
	assert_int_equal(core_free_at(core, 0, 7, now), now + 1 + WAIT);
	hb = beat(2);
	hb.guard_ms = LATE;
	hear(&hb);
	assert_int_equal(core_free_at(core, 0, 7, now), now + 1 + LATE_WAIT);
}

/* A new process at a peer is echoed before it is established; from then on it may count on being
 * waited for. */
static void
a_restarted_peers_long_guard_counts_before_it_has_echoed(void **state)
{
	struct heartbeat hb;

	views(&mine, 7);
	for (int p = 1; p < 3; p++) {
		hb = beat(p);
		hear(&hb);
	}
	assert_int_equal(core_free_at(core, 0, 7, now), now + 1 + WAIT);
	hb = beat(1);
	hb.incarnation = 3000;
	hb.guard_ms = LATE;
	hb.n_echoes = 0;
	hear(&hb);
	assert_int_equal(core_free_at(core, 0, 7, now), now + 1 + LATE_WAIT);
	hb = beat(1); /* a late one of the old process changes nothing */
	hear(&hb);
	assert_int_equal(core_free_at(core, 0, 7, now), now + 1 + LATE_WAIT);
	now++;
	hb = beat(1);
	hb.incarnation = 3000;
	hear(&hb); /* proved: its own last word counts */
	assert_int_equal(core_free_at(core, 0, 7, now), now + WAIT);
}

static void
a_node_with_a_long_guard_acquires_only_when_all_peers_know_it(void **state)
{
	struct core_conf conf = standard();
	struct heartbeat hb;

	conf.terms.guard.own_ms = LATE;
	start_with(&conf);
	for (int i = 0; i < 10; i++) {
		now += 300;
		post_yes(EV_ROLE, true);
		views(&mine, 7);
	}
	is(CORE_FAULT, WHY_GUARD_UNKNOWN);
	hb = beat(1);
	hear(&hb);
	hb = beat(2);
	hb.n_echoes = 0; /* heard, but has it heard us? */
	hear(&hb);
	is(CORE_FAULT, WHY_GUARD_UNKNOWN);
	hb = beat(2);
	hear(&hb);
	assert_int_equal(core->inst[0].kernel, KERNEL_ADDING);
}

static void
an_observers_yield_does_not_count_for_an_active_node(void **state)
{
	struct heartbeat hb;

	views(&mine, 7);
	yield_from(1);
	hb = beat(2);
	hb.observe = true;
	hb.instance[0].yield_epoch = 7;
	hb.instance[0].yield_id = core->inst[0].claim_id;
	hear(&hb);
	assert_int_equal(core->inst[0].kernel, KERNEL_CLEAR);
}

static void
a_claim_with_an_impossible_epoch_is_ignored(void **state)
{
	claim_from(1, UINT64_MAX, 99);
	assert_int_equal(core->inst[0].yield_id, 0);
	assert_int_equal(core->inst[0].floor, 0);
}

static void
a_claim_of_another_configuration_is_ignored(void **state)
{
	struct heartbeat hb;

	take();
	hb = beat(1);
	hb.digest_safety[0] = 1;
	hb.instance[0].claim_epoch = 99;
	hb.instance[0].claim_id = 99;
	hear(&hb);
	is(CORE_MASTER, WHY_ALL_YIELDED);
}

static void
a_promise_is_void_after_a_reset_of_the_sentinels(void **state)
{
	svip_ms began;

	claim_from(1, 50, 99);
	claim_from(1, 0, 0);
	began = now;
	while (now - began <= WAIT) {
		views(&mine, 0);
		assert_int_equal(core->inst[0].floor, 51);
		now += 100;
	}
	views(&mine, 0);
	assert_int_equal(core->inst[0].floor, 0);
}

/* The old master is named at the epoch that it has promised to another. */
static void
a_promise_is_void_after_a_reset_amid_a_failover(void **state)
{
	svip_ms began;

	views(&theirs, 50);
	claim_from(1, 50, 99);
	claim_from(1, 0, 0);
	assert_int_equal(core->inst[0].floor, 51);
	for (began = now; now - began <= 2 * WAIT; now += 100)
		views(&theirs, 50); /* the one that was promised: for ever */
	assert_int_equal(core->inst[0].floor, 51);
	for (began = now; now - began <= WAIT; now += 100) {
		views(&mine, 50);
		assert_int_equal(core->inst[0].floor, 51);
	}
	views(&mine, 50);
	assert_int_equal(core->inst[0].floor, 0);
}

/* The peer may have taken by the last yield only a moment ago, whatever was promised long
 * before. */
static void
a_promise_stays_while_a_peer_may_still_use_a_later_yield(void **state)
{
	claim_from(1, 50, 99);
	claim_from(1, 0, 0);
	for (svip_ms began = now; now - began < WAIT - 100; now += 100)
		views(&mine, 0);
	claim_from(1, 1, 98);
	assert_int_equal(core->inst[0].yield_id, 98);
	claim_from(1, 0, 0);
	for (svip_ms began = now; now - began <= WAIT; now += 100) {
		views(&mine, 0);
		assert_int_equal(core->inst[0].floor, 51);
	}
	views(&mine, 0);
	views(&mine, 0);
	assert_int_equal(core->inst[0].floor, 0);
}

/* ---- peers ---- */

static void
a_replayed_heartbeat_of_an_earlier_process_is_refused(void **state)
{
	struct heartbeat old = beat(1), new;

	old.incarnation = 500;
	hear(&old); /* it lived once, and echoed this process */
	now++;
	new = beat(1);
	hear(&new);
	assert_int_equal(core->peer[1].incarnation, new.incarnation);
	old.sequence = 999;
	old.instance[0].holding = true;
	hear(&old);
	assert_int_equal(core->peer[1].incarnation, new.incarnation);
	assert_false(core->inst[0].peer[1].holding);
}

static void
a_peers_claim_counts_only_after_it_has_echoed_this_process(void **state)
{
	struct heartbeat hb = beat(1);

	hb.n_echoes = 0;
	hb.instance[0].claim_epoch = 8;
	hb.instance[0].claim_id = 99;
	hear(&hb);
	assert_int_equal(core->inst[0].yield_id, 0);
	assert_true(count(ACT_SEND) > 0); /* greeted, so that it can */
	core_heartbeat(core, 0, now, (uint64_t)now * 1000, &hb);
	assert_int_equal(hb.n_echoes, 1);
	assert_int_equal(hb.echo[0].incarnation, 2001);
	claim_from(1, 8, 99);
	assert_int_equal(core->inst[0].yield_id, 99);
}

static void
an_old_echo_does_not_prove_two_way_contact(void **state)
{
	struct heartbeat hb = beat(1);

	hb.echo[0].sent_us -= 6000000;
	hear(&hb);
	assert_false(core_peer_two_way(core, 1, now));
	hb = beat(1);
	hear(&hb);
	assert_true(core_peer_two_way(core, 1, now));
	assert_int_equal(core->peer[1].rtt_us, 200);
	now += 2000;
	assert_int_equal(core_peer_state(core, 1, now), PEER_SILENT);
}

static void
a_duplicate_heartbeat_is_ignored(void **state)
{
	struct heartbeat hb = beat(1);

	hear(&hb);
	now += 5000;
	hear(&hb);
	assert_int_equal(core_peer_state(core, 1, now), PEER_SILENT);
}

/* ---- choices ---- */

static void
on_quorum_loss_hold_lasts_until_a_sentinel_contradicts_it(void **state)
{
	struct core_conf conf = standard();

	conf.hold_on_quorum_loss = true;
	start_with(&conf);
	take();
	for (int i = 0; i < 20; i++) {
		svip_ms before = core->inst[0].lease_end;

		now = core_deadline(core); /* no later than it asks for, and never after the end */
		assert_true(now < before);
		post_kind(EV_TICK);
		assert_int_equal(core->inst[0].kernel, KERNEL_HELD);
		assert_true(core->inst[0].lease_end > now);
	}
	is(CORE_MASTER, WHY_QUORUM_LOST_HELD);
	view(2, &theirs, 7);
	assert_int_equal(core->inst[0].kernel, KERNEL_REMOVING);
}

static void
on_quorum_loss_hold_stops_renewing_once_contradicted(void **state)
{
	struct core_conf conf = standard();
	svip_ms end;

	conf.hold_on_quorum_loss = true;
	start_with(&conf);
	take();
	end = core->inst[0].lease_end;
	now = end - LEASE / 2;
	view_at(2, &mine, 7, true, now); /* sees it down */
	assert_int_equal(core->inst[0].kernel, KERNEL_HELD);
	for (int i = 0; i < 5 && now < end; i++) {
		now = core_deadline(core);
		post_kind(EV_TICK);
		assert_int_equal(count(ACT_HOLD), 0);
	}
	assert_int_equal(core->inst[0].kernel, KERNEL_REMOVING);
}

static void
an_observer_decides_but_changes_no_address(void **state)
{
	struct core_conf conf = standard();
	struct heartbeat hb;

	conf.observe = true;
	start_with(&conf);
	views(&mine, 7);
	yield_from(1);
	yield_from(2);
	is(CORE_MASTER, WHY_ALL_YIELDED);
	assert_int_equal(count(ACT_HOLD) + count(ACT_ANNOUNCE), 0);
	core_heartbeat(core, 0, now, (uint64_t)now * 1000, &hb);
	assert_false(hb.instance[0].holding);
	now += LEASE;
	post_kind(EV_TICK);
	assert_int_equal(count(ACT_DROP), 0);
	is(CORE_BACKUP, WHY_NO_QUORUM);
}

static void
after_its_redis_exits_a_node_holds_nothing_until_redis_is_a_master(void **state)
{
	take();
	post_kind(EV_GONE);
	assert_int_equal(count(ACT_DROP), 0); /* its last word was another one */
	post_yes(EV_ROLE, false);
	assert_int_equal(count(ACT_DROP), 0);
	post_kind(EV_GONE);
	lets_go(WHY_REDIS_GONE);
	post_kind(EV_CLEAR);
	is(CORE_BACKUP, WHY_REDIS_GONE);
	views(&mine, 7);
	now += 3 * WAIT;
	views(&mine, 7);
	post_yes(EV_ROLE, false);
	is(CORE_BACKUP, WHY_REDIS_GONE);
	assert_int_equal(core->inst[0].claim_id, 0);
	post_yes(EV_ROLE, true);
	assert_int_equal(count(ACT_HOLD), 1);
	post_kind(EV_HELD);
	is(CORE_MASTER, WHY_QUORUM_CONFIRMED);
}

static void
a_removed_instance_releases_its_addresses(void **state)
{
	take();
	post_kind(EV_FORGET);
	lets_go(WHY_STOPPING);
	post_kind(EV_CLEAR);
	core_remove(core, 0);
	assert_int_equal(core->end, 0);
	assert_int_equal(core_add(core, id, now), 0);
	is(CORE_INIT, WHY_STARTING);
}

/* Same events, same bytes; and from anything at all, no hold without a lease. */
static void
random_events_keep_the_invariants(void **state)
{
	struct core *twin = calloc(1, sizeof(*twin));
	/* With one instance; all of them would be millions of bytes to copy each time. */
	const size_t used = offsetof(struct core, inst) + sizeof(core->inst[0]);
	const char *given = getenv("SEED");
	unsigned seed = given != NULL ? (unsigned)strtoul(given, NULL, 0) : 20261123;

	assert_non_null(twin);
	print_message("# SEED=%u\n", seed);
	for (int i = 0; i < 200000; i++) {
		struct core_event ev = { .kind =
			                     (enum core_event_kind)(rand_r(&seed) % (EV_STOP)) };
		struct heartbeat hb = beat(1 + rand_r(&seed) % 2);
		const struct instance *in = &core->inst[0];
		bool me = rand_r(&seed) % 2;

		ev.sentinel = rand_r(&seed) % 3;
		ev.peer = 1 + rand_r(&seed) % 2;
		ev.yes = rand_r(&seed) % 4 != 0;
		ev.error = EPERM;
		ev.asked = now - rand_r(&seed) % 300;
		ev.news = (enum sentinel_news)(rand_r(&seed) % 4);
		ev.to = me ? mine : theirs;
		ev.view = (struct view){ .asked = ev.asked,
			.epoch = (uint64_t)(i / 2000 + rand_r(&seed) % 2),
			.me = me,
			.down = rand_r(&seed) % 8 == 0,
			.valid = true };
		hb.instance[0].claim_epoch = (uint64_t)(i / 2000 + rand_r(&seed) % 2);
		hb.instance[0].claim_id = rand_r(&seed) % 3;
		hb.instance[0].yield_epoch = in->claim_epoch;
		hb.instance[0].yield_id = rand_r(&seed) % 2 ? in->claim_id : 0;
		hb.instance[0].state = CORE_BACKUP;
		hb.digest_safety[0] = rand_r(&seed) % 64 == 0;
		ev.hb = &hb;
		if (ev.kind == EV_FORGET)
			continue;
		if (ev.kind == EV_HELD && in->kernel != KERNEL_ADDING)
			continue;
		if ((ev.kind == EV_CLEAR || ev.kind == EV_STUCK) && in->kernel != KERNEL_REMOVING)
			continue;
		now += rand_r(&seed) % 20;
		memcpy(twin, core, used);
		post(&ev);
		out->n = 0;
		core_step(twin, &ev, now, (uint64_t)now * 1000, out);
		assert_memory_equal(twin, core, used);
		for (int k = 0; k < out->n; k++) {
			if (out->a[k].kind == ACT_HOLD)
				assert_true(
				    out->a[k].until > now && out->a[k].until <= now + LEASE);
		}
		if (in->kernel == KERNEL_HELD || in->kernel == KERNEL_ADDING) {
			uint64_t epoch;

			assert_true(lease_until(&epoch) > now);
			assert_int_equal(epoch, in->hold_epoch);
			assert_true(in->hold_epoch >= in->floor);
		}
		assert_true(in->state != CORE_MASTER || in->kernel != KERNEL_CLEAR);
		assert_true(core_deadline(core) > now);
	}
	free(twin);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		T(a_node_starts_in_init_and_becomes_backup_without_a_quorum),
		T(a_node_named_by_a_minority_does_not_claim),
		T(a_node_acquires_when_all_peers_have_yielded),
		T(a_node_acquires_when_older_leases_have_expired),
		T(a_yield_to_another_claim_does_not_count),
		T(a_yield_counts_only_if_the_peer_echoes_this_process),
		T(a_claim_is_repeated_until_its_majority_expires),
		T(a_node_does_not_acquire_while_its_redis_is_a_replica),
		T(a_redis_that_rejects_role_does_not_prevent_acquiring),
		T(a_stale_role_reply_does_not_allow_acquiring),
		T(a_config_mismatch_prevents_acquiring_even_if_the_peer_goes_silent),
		T(maintenance_prevents_acquiring_but_not_holding),
		T(an_address_that_the_kernel_refuses_is_a_fault_and_is_retried),
		T(only_one_kernel_request_is_pending_at_a_time),
		T(an_unanswered_kernel_request_expires_with_its_original_lease),
		T(an_address_confirmed_after_a_refusal_is_removed),
		T(an_address_confirmed_too_late_is_removed_unannounced),
		T(a_lease_is_renewed_by_newer_replies_from_a_majority),
		T(renewals_are_batched_and_the_last_one_reaches_the_kernel),
		T(a_late_answer_gives_a_short_lease),
		T(an_expired_lease_ends_the_hold_before_new_input_is_read),
		T(a_release_is_reported_only_after_the_kernel_confirms_it),
		T(any_newer_epoch_ends_the_hold),
		T(a_newer_epoch_that_names_this_node_ends_the_hold_too),
		T(one_newer_epoch_ends_the_hold_unless_redis_is_a_replica),
		T(a_single_sentinel_with_a_newer_epoch_is_ignored_after_ten_seconds),
		T(an_older_epoch_does_not_end_the_hold),
		T(a_node_releases_when_a_majority_sees_its_master_down),
		T(a_withdrawn_confirmation_shortens_the_lease),
		T(an_out_of_order_reply_is_ignored_unless_its_epoch_is_newer),
		T(a_node_is_in_fault_while_its_link_is_down),
		T(a_lost_address_is_restored_while_the_lease_is_valid),
		T(a_failed_removal_is_retried_and_not_reported_as_a_release),
		T(a_clock_jump_ends_the_hold_and_discards_earlier_replies),
		T(a_stop_releases_the_addresses),
		T(a_backup_yields_and_then_does_not_claim_that_epoch),
		T(a_node_does_not_yield_before_it_has_checked_its_addresses),
		T(a_holder_polls_the_sentinels_instead_of_yielding_to_an_older_claim),
		T(a_holder_releases_for_a_newer_claim_and_then_yields),
		T(a_peer_that_holds_at_a_newer_epoch_ends_the_hold),
		T(two_masters_at_the_same_epoch_are_a_fault_on_both_nodes),
		T(an_observers_yield_does_not_count_for_an_active_node),
		T(a_lasting_address_conflict_ends_the_hold),
		T(a_brief_address_conflict_does_not_end_the_hold),
		T(an_address_is_defended_unless_the_configuration_says_to_yield),
		T(a_node_acquires_again_long_after_the_last_address_conflict),
		T(switching_back_to_defend_ends_a_conflict_fault),
		T(an_inherited_hold_is_renewed_by_a_majority),
		T(an_inherited_hold_ends_with_its_lease),
		T(an_inherited_hold_ends_with_the_first_newer_epoch),
		T(an_inherited_hold_ends_at_a_clock_jump),
		T(an_expired_or_overlong_lease_is_not_inherited),
		T(an_inherited_hold_yields_only_to_a_newer_claim),
		T(a_peer_that_was_never_heard_is_assumed_to_need_the_long_guard),
		T(a_restarted_peers_long_guard_counts_before_it_has_echoed),
		T(a_node_with_a_long_guard_acquires_only_when_all_peers_know_it),
		T(a_claim_with_an_impossible_epoch_is_ignored),
		T(a_claim_of_another_configuration_is_ignored),
		T(a_promise_is_void_after_a_reset_of_the_sentinels),
		T(a_promise_is_void_after_a_reset_amid_a_failover),
		T(a_promise_stays_while_a_peer_may_still_use_a_later_yield),
		T(a_replayed_heartbeat_of_an_earlier_process_is_refused),
		T(a_peers_claim_counts_only_after_it_has_echoed_this_process),
		T(an_old_echo_does_not_prove_two_way_contact),
		T(a_duplicate_heartbeat_is_ignored),
		T(on_quorum_loss_hold_lasts_until_a_sentinel_contradicts_it),
		T(on_quorum_loss_hold_stops_renewing_once_contradicted),
		T(an_observer_decides_but_changes_no_address),
		T(after_its_redis_exits_a_node_holds_nothing_until_redis_is_a_master),
		T(a_removed_instance_releases_its_addresses),
		T(random_events_keep_the_invariants),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
