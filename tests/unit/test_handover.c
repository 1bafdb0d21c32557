/* SPDX-License-Identifier: BSD-2-Clause */
/* The steps of a handover: facts and answers in, orders out. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "failover/handover.h"

static struct handover *h;
static struct handover_facts *f;
static struct svip_host sentinel[3];
static struct replication_candidate list[REPLICATION_MAX];
static struct replication_info info, promoted;
static svip_ms now;

enum {
	OF_SENTINEL = HANDOVER_ASK_QUORUM | HANDOVER_ASK_REPLICAS | HANDOVER_ASK_STATE,
	CHECKS = OF_SENTINEL | HANDOVER_ASK_INFO,
	REQUEST = HANDOVER_FAIL_OVER | HANDOVER_HOLD_WRITES,
	DEMOTION = HANDOVER_ASK_INFO | HANDOVER_DEMOTE | HANDOVER_PROBE,
};

/* This node holds at epoch 7; two replicas on two nodes, both with all. */
static int
start(void **state)
{
	h = calloc(1, sizeof(*h));
	f = calloc(1, sizeof(*f));
	assert_true(h != NULL && f != NULL);
	now = 100000;
	memset(&info, 0, sizeof(info));
	memset(list, 0, sizeof(list));
	info.offset = 500;
	info.n = 2;
	info.master = true;
	strcpy(info.id, "old");
	promoted =
	    (struct replication_info){ .master = true, .previous_id = "old", .promoted_at = 500 };
	*f = (struct handover_facts){ .holds = true,
		.epoch = 7,
		.state = "master, all-yielded",
		.redis_master = true,
		.may_demote = true,
		.confirmations = 3,
		.majority = 2,
		.n_sentinels = 3,
		.sentinel = sentinel,
		.usable = { true, true, true },
		.n_peers = 2 };
	for (int i = 0; i < 3; i++)
		assert_true(svip_host_parse("10.0.0.1", (uint16_t)(26379 + i), &sentinel[i]));
	for (int i = 0; i < 2; i++) {
		assert_true(
		    svip_host_parse(i == 0 ? "10.0.0.12" : "10.0.0.13", 6379, &list[i].host));
		assert_true(svip_host_addr(&list[i].host, &f->peer[i].addr));
		list[i].priority = 100;
		list[i].linked = true;
		list[i].age_ms = -1;
		info.replica[i] = (struct replication_replica){ list[i].host, true, 500 };
	}
	handover_begin(h, HANDOVER_LIMIT_MS, HANDOVER_PATIENT, now);
	return 0;
}

static int
stop(void **state)
{
	free(h);
	free(f);
	return 0;
}

/* Of a Sentinel. */
static void
answer(int from, enum sentinel_question question, enum reply_fault fault, bool sent,
    enum replication_verdict verdict, const char *text)
{
	struct sentinel_answer a = {
		.question = question, .fault = fault, .sent = sent, .verdict = verdict
	};

	snprintf(a.text, sizeof(a.text), "%s", text);
	handover_answer(h, from, &a);
}

static void
quorum_told(int from, enum replication_verdict verdict, const char *text)
{
	answer(from, SENTINEL_CKQUORUM, REPLY_FINE, true, verdict, text);
}

static void
failover_told(int from, enum replication_verdict verdict, const char *text)
{
	answer(from, SENTINEL_FAILOVER, REPLY_FINE, true, verdict, text);
}

/* INFO: what a Sentinel says of itself. */
static void
state_told(bool tilt, int tilt_s, int replicas)
{
	struct sentinel_answer a = { .question = SENTINEL_STATE,
		.state = { tilt, tilt_s, replicas } };

	handover_answer(h, h->sentinel, &a);
}

/* No answer comes; sent: but the question may have been heard. */
static void
lost(int from, enum sentinel_question question, bool sent)
{
	answer(from, question, REPLY_NO_CONNECTION, sent, REPLICATION_NO, "");
}

/* The other Sentinels don't tell their moments. */
static unsigned
next(void)
{
	unsigned orders = handover_next(h, f, now);

	for (int i = 0; i < 3; i++) {
		if ((orders & HANDOVER_ASK_OTHERS) != 0 && (h->others & 1u << i) != 0)
			lost(i, SENTINEL_REPLICAS, false);
	}
	return orders & ~(unsigned)HANDOVER_ASK_OTHERS;
}

static void
failed(const char *words)
{
	assert_int_equal(h->step, HANDOVER_FAILED);
	if (strstr(h->line[h->n_lines - 1].text, words) == NULL)
		fail_msg("\"%s\" is not \"…%s…\"", h->line[h->n_lines - 1].text, words);
	assert_true(handover_ended(h));
	assert_true(h->next != NULL && h->next[0] != '\0');
	assert_int_equal(next(), 0);
}

static void
replicas_told(int n)
{
	struct sentinel_answer a = { .question = SENTINEL_REPLICAS, .n = n, .listed = n };

	memcpy(a.replica, list, sizeof(a.replica));
	handover_answer(h, h->sentinel, &a);
}

static void
info_told(void)
{
	handover_info(h, &info, now, REPLY_FINE, "");
}

static unsigned
all_told(void)
{
	quorum_told(h->sentinel, REPLICATION_YES, "OK");
	replicas_told(2);
	state_told(false, -1, 2);
	info_told();
	return next();
}

/* All answers of the first step. */
static unsigned
checked(void)
{
	assert_int_equal(next(), CHECKS);
	assert_int_equal(next(), 0);
	return all_told();
}

static void
writes_wait(void)
{
	assert_int_equal(checked(), HANDOVER_HOLD_WRITES | HANDOVER_LOOK);
	assert_int_equal(h->step, HANDOVER_HOLDING_WRITES);
	handover_writes(h, true, "");
	assert_int_equal(next(), HANDOVER_ASK_INFO);
	assert_int_equal(h->step, HANDOVER_CATCHING_UP);
}

static void
is_asked(void)
{
	writes_wait();
	info_told();
	assert_int_equal(next(), REQUEST);
	assert_int_equal(h->step, HANDOVER_ASKED);
}

static void
is_moving(void)
{
	is_asked();
	failover_told(h->sentinel, REPLICATION_YES, "OK");
	assert_int_equal(next(), 0);
	assert_int_equal(h->step, HANDOVER_MOVING);
	handover_news(h, h->sentinel, NEWS_ELECTED);
}

/* What a Sentinel is asked that comes in place of another one once writes wait. */
static void
other_is_checked(int which)
{
	assert_int_equal(next(), HANDOVER_ASK_REPLICAS | HANDOVER_ASK_STATE);
	assert_int_equal(h->sentinel, which);
	replicas_told(2);
	state_told(false, -1, 2);
}

/* A majority names the first replica, and its node has the addresses. */
static void
has_moved(void)
{
	f->holds = f->named = false;
	f->elsewhere = true;
	f->master_epoch = f->elsewhere_epoch = 8;
	f->master = list[0].host;
	strcpy(f->elsewhere_node, "10.0.0.12");
	assert_int_equal(next(), DEMOTION);
	assert_int_equal(h->step, HANDOVER_MOVING);
	info_told();
	handover_demoted(h);
}

static void
is_verified(void)
{
	has_moved();
	handover_probed(h, &promoted);
	next();
}

/* Lets time pass. Returns all orders. */
static unsigned
after(svip_ms ms)
{
	unsigned orders = 0;

	for (svip_ms end = now + ms; now < end;) {
		now += HANDOVER_LOOK_MS;
		orders |= next();
	}
	return orders;
}

static void
all_steps_one_after_the_other(void **state)
{
	static const char *const words[] = { "checking", "holding-writes", "catching-up", "asked",
		"moving", "done" };

	is_moving();
	now += 300;
	f->holds = false;
	assert_int_equal(next(), 0);
	f->elsewhere = true;
	f->elsewhere_epoch = 7; /* what was before */
	strcpy(f->elsewhere_node, "10.0.0.12");
	assert_int_equal(next(), 0);
	assert_int_equal(h->step, HANDOVER_MOVING);
	f->elsewhere_epoch = 8; /* no majority yet */
	assert_int_equal(next(), 0);
	assert_int_equal(h->step, HANDOVER_MOVING);
	is_verified();
	assert_int_equal(h->step, HANDOVER_DONE);
	f->redis_master = false;
	assert_int_equal(next(), HANDOVER_GIVE_BACK);
	assert_false(handover_active(h));
	assert_true(handover_ended(h));
	assert_int_equal(h->n_lines, 6);
	for (int i = 0; i < 6; i++)
		assert_string_equal(handover_step_word(h->line[i].step), words[i]);
	assert_string_equal(h->line[5].text, "10.0.0.12 has the addresses at epoch 8");
	assert_int_equal(h->line[5].after_ms, 300);
	assert_int_equal(handover_cancel(h, "late", now), 0);
}

static void
what_can_not_work_is_said_at_once(void **state)
{
	static const struct {
		bool away, elsewhere;
		const char *redis;
		int confirmations, n_peers;
		const char *words;
	} cases[] = {
		{ true, true, NULL, 3, 2, "10.0.0.12 has the addresses: run it there" },
		{ true, false, NULL, 3, 2, "this node is not the master: master" },
		{ false, false, "refused", 3, 2, "cannot query the local Redis: refused" },
		{ false, false, NULL, 1, 2, "1 of 3 Sentinels confirm this node, 2 needed" },
		{ false, false, NULL, 3, 0, "there is no other node" },
	};

	strcpy(f->elsewhere_node, "10.0.0.12");
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		handover_begin(h, HANDOVER_LIMIT_MS, HANDOVER_PATIENT, now);
		f->holds = !cases[i].away;
		f->elsewhere = cases[i].elsewhere;
		f->redis = cases[i].redis;
		f->confirmations = cases[i].confirmations;
		f->n_peers = cases[i].n_peers;
		assert_int_equal(next(), 0);
		failed(cases[i].words);
		assert_string_equal(h->error, cases[i].away ? "not-holder" : "handover-failed");
	}
}

static void
sentinels_that_are_lost_are_replaced(void **state)
{
	f->usable[0] = false;
	assert_int_equal(next(), CHECKS);
	assert_int_equal(h->sentinel, 1);
	lost(h->sentinel, SENTINEL_CKQUORUM, false);
	assert_int_equal(next(), OF_SENTINEL);
	assert_int_equal(h->sentinel, 2);
	f->usable[0] = true;
	quorum_told(1, REPLICATION_NO, "late"); /* of the one before */
	lost(2, SENTINEL_CKQUORUM, true);
	assert_int_equal(next(), OF_SENTINEL);
	assert_int_equal(h->sentinel, 0);
	answer(2, SENTINEL_REPLICAS, REPLY_FINE, true, REPLICATION_YES, ""); /* of the one before */
	lost(0, SENTINEL_REPLICAS, true);
	assert_int_equal(next(), 0);
	failed("no Sentinel that reports this node");
}

static void
answers_that_are_a_no_end_it(void **state)
{
	next();
	quorum_told(0, REPLICATION_NO, "NOQUORUM 1 usable");
	answer(0, SENTINEL_REPLICAS, REPLY_NO_PERMISSION, true, REPLICATION_YES,
	    "NOPERM"); /* the first one counts */
	assert_int_equal(next(), 0);
	failed("the Sentinels could not fail over: NOQUORUM 1 usable");
	handover_begin(h, HANDOVER_LIMIT_MS, HANDOVER_PATIENT, now);
	next();
	answer(0, SENTINEL_REPLICAS, REPLY_NO_PERMISSION, true, REPLICATION_YES, "NOPERM");
	next();
	failed("SENTINEL REPLICAS: NOPERM");
	handover_begin(h, HANDOVER_LIMIT_MS, HANDOVER_PATIENT, now);
	next();
	handover_info(h, &info, now, REPLY_NO_PERMISSION, "NOPERM");
	next();
	failed("INFO replication: NOPERM");
}

static void
answers_that_stay_out_end_it(void **state)
{
	next();
	now += HANDOVER_ANSWER_MS;
	assert_int_equal(next(), 0);
	handover_info(h, &info, now, REPLY_NO_CONNECTION, ""); /* asked again */
	assert_int_equal(next(), HANDOVER_ASK_INFO);
	handover_info(h, NULL, now, REPLY_NO_CONNECTION, "");
	now++;
	next();
	failed("no answer from the local Redis within 2000 ms");
	handover_begin(h, HANDOVER_LIMIT_MS, HANDOVER_PATIENT, now);
	next();
	info_told();
	now += HANDOVER_ANSWER_MS + 1;
	next();
	failed("no answer from 10.0.0.1:26379 within 2000 ms");
	handover_begin(h, HANDOVER_LIMIT_MS, HANDOVER_PATIENT, now);
	f->nameless = true; /* a replica is known by a name */
	next();
	all_told();
	now += HANDOVER_ANSWER_MS + 1;
	next();
	failed("no answer from DNS within 2000 ms");
}

static void
replicas_must_be_fit_to_take(void **state)
{
	next();
	info_told();
	quorum_told(0, REPLICATION_YES, "");
	state_told(false, -1, REPLICATION_MAX + 1);
	replicas_told(REPLICATION_MAX + 1);
	next();
	failed("there are 33 replicas");

	handover_begin(h, HANDOVER_LIMIT_MS, HANDOVER_PATIENT, now);
	f->peer[1].unfit = "its svipd is not responding";
	assert_int_equal(checked(), 0);
	failed("replica 10.0.0.13:6379, and the addresses could not follow: node 10.0.0.13: its "
	       "svipd is not responding");

	handover_begin(h, HANDOVER_LIMIT_MS, HANDOVER_PATIENT, now); /* it is not chosen */
	list[0].priority = 10;
	assert_int_equal(checked(), HANDOVER_HOLD_WRITES | HANDOVER_LOOK);
	assert_non_null(
	    strstr(h->line[h->n_lines - 1].text, "1 replica could be chosen: 10.0.0.12:6379"));

	handover_begin(h, HANDOVER_LIMIT_MS, HANDOVER_PATIENT,
	    now); /* nobody knows where it is: any node must do */
	assert_true(svip_host_parse("redis-2.example", 6379, &list[0].host));
	info.replica[0].host = list[0].host;
	assert_int_equal(checked(), 0);
	failed("node 10.0.0.13: its svipd is not responding");
	f->peer[1].unfit = NULL;
	handover_begin(h, HANDOVER_LIMIT_MS, HANDOVER_PATIENT, now);
	assert_int_equal(checked(), HANDOVER_HOLD_WRITES | HANDOVER_LOOK);

	handover_begin(h, HANDOVER_LIMIT_MS, HANDOVER_PATIENT, now);
	info.replica[0].online = false;
	assert_int_equal(checked(), 0);
	failed("replica redis-2.example:6379, which is not connected to this master");
	handover_begin(h, HANDOVER_LIMIT_MS, HANDOVER_PATIENT, now);
	info.n = 0;
	assert_int_equal(checked(), 0);
	failed("which is not connected to this master");
}

static void
every_sentinel_is_asked_for_a_replica_that_can_be_chosen(void **state)
{
	static const struct {
		int n, priority;
		bool down, linked;
		const char *words;
	} cases[] = {
		{ 0, 1, false, true, "Sentinel knows of no replica" },
		{ 2, 0, false, true,
		    "none of 2 replicas could be chosen: 10.0.0.12:6379: its priority is 0" },
		{ 1, 1, true, true,
		    "none of 1 replica could be chosen: 10.0.0.12:6379: it is down" },
		{ 1, 1, false, false, "it has lost its master" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		handover_begin(h, HANDOVER_LIMIT_MS, HANDOVER_PATIENT, now);
		for (int k = 0; k < 2; k++) {
			list[k].priority = cases[i].priority;
			list[k].down = cases[i].down;
			list[k].linked = cases[i].linked;
		}
		next();
		info_told();
		for (int k = 0; k < 3; k++) {
			assert_int_equal(h->sentinel, k);
			quorum_told(k, REPLICATION_YES, "");
			state_told(false, -1, cases[i].n);
			replicas_told(cases[i].n);
			assert_int_equal(next(), 0);
			assert_int_equal(next(), k < 2 ? OF_SENTINEL : 0);
		}
		failed(cases[i].words);
	}
}

static void
writes_that_do_not_wait_end_it(void **state)
{
	checked();
	handover_writes(h, false, "ERR unknown");
	assert_int_equal(next(), HANDOVER_GIVE_BACK);
	failed("the local Redis does not pause writes: ERR unknown");
	handover_begin(h, HANDOVER_LIMIT_MS, HANDOVER_PATIENT, now);
	handover_writes(h, true, ""); /* of somebody else */
	checked();
	assert_int_equal(next(), 0);
	now += HANDOVER_ANSWER_MS + 1;
	assert_int_equal(next(), HANDOVER_GIVE_BACK);
	failed("has not confirmed the pause within 2000 ms");
}

static void
what_changes_before_sentinel_is_asked_ends_it(void **state)
{
	checked();
	f->epoch = 8;
	assert_int_equal(next(), HANDOVER_GIVE_BACK);
	failed("this node is no longer the master");
	f->epoch = 7;
	handover_begin(h, HANDOVER_LIMIT_MS, HANDOVER_PATIENT, now);
	writes_wait();
	f->redis = "refused";
	assert_int_equal(next(), HANDOVER_GIVE_BACK);
	failed("cannot query the local Redis: refused");
}

static void
offsets_are_looked_at_until_all_is_there(void **state)
{
	writes_wait();
	info.replica[1].offset = 499;
	info_told();
	handover_info(h, &(struct replication_info){ 0 }, now, REPLY_FINE, ""); /* was not asked */
	assert_int_equal(next(), 0);
	now += HANDOVER_LOOK_MS;
	assert_int_equal(next(), HANDOVER_ASK_INFO);
	info.offset =
	    600; /* a ping to the replicas: the target is what it was once writes waited */
	info.replica[0].offset = 400;
	info.replica[1].offset = 500;
	info_told();
	assert_int_equal(next(), 0);
	now += HANDOVER_CATCH_UP_MS + 1;
	assert_int_equal(next(), HANDOVER_GIVE_BACK);
	failed("the replica 10.0.0.12:6379 is 100 bytes behind after 2000 ms");
}

/* Their master hears of it once a second. */
static void
a_name_that_is_looked_up_for_too_long_ends_it(void **state)
{
	writes_wait();
	info_told();
	f->nameless = true;
	assert_int_equal(next(), 0);
	now += HANDOVER_CATCH_UP_MS + 1;
	assert_int_equal(next(), HANDOVER_GIVE_BACK);
	failed("a replica's name has not been resolved within 2000 ms");
}

static void
what_replicas_say_themselves_counts(void **state)
{
	info.replica[0].offset = 100;
	info.replica[1].offset = 200;
	writes_wait();
	info_told();
	assert_int_equal(next(), 0);
	handover_replica(h, 0, 500);
	handover_replica(h, 1, 499);
	handover_replica(h, 2, 500); /* there is none */
	assert_int_equal(next(), 0);
	handover_replica(h, 1, 500);
	assert_int_equal(next(), REQUEST);
}

static void
a_replica_that_is_lost_meanwhile_ends_it(void **state)
{
	writes_wait();
	info.replica[1].online = false;
	info_told();
	now += HANDOVER_CATCH_UP_MS + 1;
	assert_int_equal(next(), HANDOVER_GIVE_BACK);
	failed("the replica 10.0.0.13:6379 has lost its connection");
	handover_begin(h, HANDOVER_LIMIT_MS, HANDOVER_PATIENT, now);
	info.replica[1].online = true;
	writes_wait();
	now += HANDOVER_CATCH_UP_MS + 1;
	assert_int_equal(next(), HANDOVER_GIVE_BACK);
	failed("has not reported its offset within 2000 ms");
}

static void
the_pause_is_renewed(void **state)
{
	is_moving();
	now += HANDOVER_RENEW_MS;
	assert_int_equal(next(), HANDOVER_HOLD_WRITES);
	assert_int_equal(next(), 0);
	now += HANDOVER_RENEW_MS;
	f->redis = "refused";
	assert_int_equal(next(), 0);
	f->redis = NULL;
	f->redis_master = false; /* it refuses writes by itself */
	assert_int_equal(next(), 0);
	handover_writes(h, false, "ERR"); /* too late to matter */
	assert_int_equal(next(), 0);
	assert_int_equal(h->step, HANDOVER_MOVING);
	f->redis_master = true; /* Sentinel takes long, and can still promote */
	now += HANDOVER_MOVE_MS;
	assert_int_equal(next(), HANDOVER_HOLD_WRITES);
}

static void
sentinel_says_no(void **state)
{
	static const struct {
		enum replication_verdict verdict;
		const char *words;
	} cases[] = {
		{ REPLICATION_NO_REPLICA, "Sentinel does not fail over: X" },
		{ REPLICATION_NO, "Sentinel does not fail over: X" },
	};

	for (size_t i = 0; i < 2; i++) {
		handover_begin(h, HANDOVER_LIMIT_MS, HANDOVER_PATIENT, now);
		is_asked();
		failover_told(1, REPLICATION_YES, ""); /* was not asked */
		failover_told(0, cases[i].verdict, "X");
		assert_int_equal(next(), HANDOVER_GIVE_BACK);
		failed(cases[i].words);
		assert_null(strstr(h->line[h->n_lines - 1].text, "was asked"));
	}
}

static void
an_order_that_was_not_sent_goes_to_the_next_sentinel(void **state)
{
	is_asked();
	lost(h->sentinel, SENTINEL_FAILOVER, false);
	other_is_checked(1);
	assert_int_equal(next(), REQUEST);
	lost(1, SENTINEL_FAILOVER, false);
	other_is_checked(2);
	assert_int_equal(next(), REQUEST);
	lost(2, SENTINEL_FAILOVER, false);
	assert_int_equal(next(), HANDOVER_GIVE_BACK);
	failed("no Sentinel that reports this node");
}

static void
what_one_sentinel_gives_up_does_not_end_the_next_ones_failover(void **state)
{
	is_asked();
	handover_news(h, 0, NEWS_ABORTED); /* of a failover of its own */
	lost(0, SENTINEL_FAILOVER, false);
	other_is_checked(1);
	assert_int_equal(next(), REQUEST);
	failover_told(1, REPLICATION_YES, "OK");
	assert_int_equal(next(), 0);
	assert_int_equal(h->step, HANDOVER_MOVING);
}

/* Each reads the replicas by itself: one may take for dead whom the other would have chosen. */
static void
another_sentinel_must_not_choose_who_was_not_waited_for(void **state)
{
	list[0].priority = 10;
	is_asked();
	lost(0, SENTINEL_FAILOVER, false);
	list[0].down = true;
	other_is_checked(1);
	assert_int_equal(next(), HANDOVER_GIVE_BACK);
	failed("10.0.0.1:26380 could choose the replica 10.0.0.13:6379, which was not waited for");
	assert_null(strstr(h->line[h->n_lines - 1].text, "was asked"));
}

/* ---- TILT ---- */

static void
who_is_in_tilt_is_not_asked(void **state)
{
	assert_int_equal(next(), CHECKS);
	state_told(true, 3, 2);
	assert_int_equal(next(), 0);
	assert_int_equal(next(), OF_SENTINEL);
	assert_int_equal(h->sentinel, 1);
	f->usable[2] = false;
	state_told(true, 3, 2);
	assert_int_equal(next(), 0);
	failed("Sentinel 10.0.0.1:26380 is in TILT");
}

/* It may have taken the others for down just before, and doesn't change its mind in TILT. */
static void
who_is_in_tilt_is_not_believed_about_the_quorum(void **state)
{
	assert_true(SENTINEL_STATE < SENTINEL_CKQUORUM); /* the order of the questions */
	assert_int_equal(next(), CHECKS);
	state_told(true, 3, 2);
	quorum_told(0, REPLICATION_NO, "NOQUORUM 1 usable");
	assert_int_equal(next(), 0);
	assert_int_equal(next(), OF_SENTINEL);
	state_told(false, -1, 2);
	quorum_told(1, REPLICATION_NO, "NOQUORUM 2 usable");
	assert_int_equal(next(), 0);
	failed("NOQUORUM 2 usable");
}

/* It answers OK, and fails over when TILT ends unless it has heard of another's failover. */
static void
tilt_after_the_order_is_noticed_within_a_second(void **state)
{
	static const struct {
		int tilt_s;
		bool again;
	} cases[] = { { 0, true }, { HANDOVER_TILT_S, true }, { HANDOVER_TILT_S + 1, false },
		{ -1, false } };

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		handover_begin(h, HANDOVER_LIMIT_MS, HANDOVER_PATIENT, now);
		is_asked();
		failover_told(0, REPLICATION_YES, "OK");
		assert_int_equal(next(), 0);
		now += HANDOVER_BEGIN_MS;
		assert_int_equal(next(), HANDOVER_ASK_STATE);
		state_told(true, cases[i].tilt_s, 2);
		if (!cases[i].again) {
			assert_int_equal(next(), HANDOVER_GIVE_BACK);
			failed("10.0.0.1:26379 has answered OK and is in TILT: it does nothing for "
			       "30 s; Sentinel was asked, and may still move");
			continue;
		}
		other_is_checked(1);
		assert_int_equal(next(), REQUEST);
		assert_int_equal(h->step, HANDOVER_ASKED);
		failover_told(1, REPLICATION_NO_REPLICA, "X");
		assert_int_equal(next(), HANDOVER_GIVE_BACK);
		failed("X; Sentinel was asked, and may still move the master");
	}
}

static void
a_sentinel_that_hangs_gives_the_writes_back(void **state)
{
	is_asked();
	now += HANDOVER_ANSWER_MS + 1;
	assert_int_equal(next(), HANDOVER_GIVE_BACK);
	failed("no answer from 10.0.0.1:26379 within 2000 ms; Sentinel was asked");
}

/* ---- replicas that Sentinel doesn't tell of ---- */

/* replica-announced no: SENTINEL REPLICAS has the first one only. */
static unsigned
one_is_hidden(enum reply_fault fault, int could_be_chosen)
{
	struct sentinel_answer a = {
		.question = SENTINEL_HIDDEN, .fault = fault, .hidden = could_be_chosen
	};

	handover_begin(h, HANDOVER_LIMIT_MS, HANDOVER_PATIENT, now);
	next();
	quorum_told(0, REPLICATION_YES, "OK");
	replicas_told(1);
	state_told(false, -1, 2);
	info_told();
	assert_int_equal(next(), HANDOVER_ASK_HIDDEN);
	handover_answer(h, 0, &a);
	return next();
}

static void
a_replica_that_sentinel_knows_twice_is_not_handed_to(void **state)
{
	list[1].host = list[0].host;
	assert_int_equal(checked(), 0);
	failed("knows the replica 10.0.0.12:6379 twice");
}

static void
hidden_replicas_are_waited_for_if_they_could_be_chosen(void **state)
{
	assert_int_equal(one_is_hidden(REPLY_FINE, 0), HANDOVER_HOLD_WRITES | HANDOVER_LOOK);
	assert_int_equal(h->n_candidates, 1);
	assert_int_equal(one_is_hidden(REPLY_FINE, 1), HANDOVER_HOLD_WRITES | HANDOVER_LOOK);
	assert_int_equal(h->n_candidates, 2);
	assert_true(svip_host_same(&h->candidate[1].host, &info.replica[1].host));
	assert_int_equal(
	    one_is_hidden(REPLY_NO_PERMISSION, 0), HANDOVER_HOLD_WRITES | HANDOVER_LOOK);
	assert_int_equal(h->n_candidates, 2);
	info.n = 1;
	assert_int_equal(one_is_hidden(REPLY_FINE, 1), 0);
	failed("a replica that it does not list (replica-announced no)");
}

/* ---- the moment ---- */

/* What Sentinel knows of the replicas is so old. */
static unsigned
looked(svip_ms first, svip_ms second)
{
	list[0].age_ms = first;
	list[1].age_ms = second;
	return all_told();
}

static void
it_waits_for_the_moment_and_checks_again(void **state)
{
	next();
	assert_int_equal(looked(5000, 5000), 0);
	assert_int_equal(h->step, HANDOVER_WAITING);
	assert_non_null(strstr(h->line[1].text, "notice a promotion soonest, in about 5.7 s"));
	now = h->look - 1;
	assert_int_equal(next(), 0);
	now++; /* Sentinel has asked them again */
	assert_int_equal(next(), CHECKS);
	assert_int_equal(looked(280, 280), 0);
	now += MOMENT_MS - 280 - 1;
	assert_int_equal(next(), 0);
	now++;
	assert_int_equal(next(), CHECKS);
	assert_int_equal(looked(MOMENT_MS, MOMENT_MS), HANDOVER_HOLD_WRITES | HANDOVER_LOOK);
	assert_int_equal(h->n_lines, 3);
	assert_int_equal(h->limit, now + HANDOVER_LIMIT_MS); /* it has not begun to count */
}

/* What another Sentinel knows of the two replicas is so old. */
static void
other_looked(int which, svip_ms first, svip_ms second)
{
	struct sentinel_answer a = { .question = SENTINEL_REPLICAS, .n = 2, .listed = 2 };

	memcpy(a.replica, list, sizeof(a.replica));
	a.replica[0].age_ms = first;
	a.replica[1].age_ms = second;
	handover_answer(h, which, &a);
}

static void
the_sentinel_with_the_best_moment_is_asked(void **state)
{
	assert_int_equal(handover_next(h, f, now), CHECKS | HANDOVER_ASK_OTHERS);
	other_looked(1, 300, 5000); /* never: the second one is asked anew, and chosen */
	assert_int_equal(looked(4000, 4300), 0);
	assert_int_equal(h->step, HANDOVER_CHECKING); /* one has not answered */
	other_looked(2, 3000, 3000);
	assert_int_equal(next(), 0);
	assert_int_equal(h->step, HANDOVER_WAITING);
	assert_int_equal(h->sentinel, 2); /* a second later, and so much better */
	now = h->look;
	f->usable[2] = false; /* it is lost */
	assert_int_equal(next(), CHECKS);
	assert_int_equal(h->sentinel, 0);
}

static void
what_goes_wrong_while_it_waits_ends_it_without_a_pause(void **state)
{
	next();
	looked(1000, 1000);
	f->holds = false;
	assert_int_equal(next(), 0);
	failed("this node is no longer the master");
	f->holds = true;
	handover_begin(h, 2000, HANDOVER_PATIENT, now);
	next();
	looked(1000, 1000);
	now = h->look; /* beyond its limit, which doesn't count */
	assert_int_equal(next(), CHECKS);
	f->peer[0].unfit = "maintenance is on there";
	assert_int_equal(looked(300, 300), 0);
	failed("maintenance is on there");
}

static void
who_is_in_a_hurry_waits_less_or_not_at_all(void **state)
{
	static const struct {
		enum handover_haste haste;
		svip_ms age;
		bool waits;
	} cases[] = {
		{ HANDOVER_NOW, 300, false }, { HANDOVER_STOPPING, 300, true },
		{ HANDOVER_STOPPING, 5000, true }, { HANDOVER_STOPPING, 4500, false },
		{ HANDOVER_PATIENT, MOMENT_MS + MOMENT_LATE_MS + 1, true },
		{ HANDOVER_PATIENT, MOMENT_MS + MOMENT_LATE_MS, false },
		{ HANDOVER_PATIENT, MOMENT_MS - MOMENT_EARLY_MS, false },
		{ HANDOVER_PATIENT, MOMENT_MS - MOMENT_EARLY_MS - 1, true },
		{ HANDOVER_PATIENT, -1, false }, /* not told */
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		handover_begin(h, HANDOVER_LIMIT_MS, cases[i].haste, now);
		next();
		looked(cases[i].age, cases[i].age);
		assert_int_equal(
		    h->step, cases[i].waits ? HANDOVER_WAITING : HANDOVER_HOLDING_WRITES);
	}
}

/* A Sentinel whose info-period was changed, or a replica that has lost its master a moment ago. */
static void
a_moment_that_never_comes_is_not_waited_for_long(void **state)
{
	int looks = 0;

	next();
	for (; looked(100, 150) == 0; looks++) {
		now = h->look;
		assert_int_equal(next(), CHECKS);
	}
	assert_int_equal(h->step, HANDOVER_HOLDING_WRITES);
	assert_int_equal(looks, 3);
}

static void
all_answers_must_be_young_and_the_youngest_old_enough(void **state)
{
	static const struct {
		svip_ms age[3];
		svip_ms wait, loss; /* wait -1: never */
	} cases[] = {
		{ { 0, 0, 0 }, MOMENT_MS, 0 },
		{ { 700, 720, 750 }, 0, 0 },
		{ { 200, 0, 100 }, MOMENT_OLDEST_MS - 200, MOMENT_MS + 200 - MOMENT_OLDEST_MS },
		{ { 5000, 5401, 5000 }, -1, 0 },
		{ { 100, 5000, 100 }, -1, 0 },
		{ { 10000, 10000, 20 }, MOMENT_MS + 50, 0 }, /* two are asked any moment */
		{ { 100, 100, -1 }, -1, 0 },
		{ { 100, 100, 60000 }, -1, 0 },
	};
	struct moment m;

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		m = timing_find(cases[i].age, 3, now);
		assert_int_equal(m.at, cases[i].wait >= 0 ? now + cases[i].wait : SVIP_NEVER);
		assert_int_equal(m.loss, cases[i].loss);
	}
	assert_int_equal(timing_find(NULL, 0, now).at, SVIP_NEVER);
}

/* It may have been heard: a second one would move the master twice. */
static void
an_order_whose_answer_is_lost_is_not_repeated(void **state)
{
	is_asked();
	lost(0, SENTINEL_FAILOVER, true);
	assert_int_equal(next(), 0);
	assert_int_equal(h->step, HANDOVER_MOVING);
}

static void
no_sentinel_is_left_to_be_asked(void **state)
{
	writes_wait();
	info_told();
	f->usable[1] = f->usable[2] = false;
	assert_int_equal(next(), REQUEST);
	lost(h->sentinel, SENTINEL_FAILOVER, false);
	assert_int_equal(next(), HANDOVER_GIVE_BACK);
	failed("no Sentinel that reports this node");
}

static void
a_failover_that_is_given_up_ends_it(void **state)
{
	handover_news(h, -1, NEWS_ABORTED);
	is_moving();
	handover_news(h, 1, NEWS_ABORTED);
	assert_int_equal(next(), 0);
	handover_news(h, 0, NEWS_ABORTED);
	assert_int_equal(next(), HANDOVER_GIVE_BACK);
	failed("Sentinel has aborted the failover");
}

static void
the_move_may_be_quicker_than_the_answer(void **state)
{
	is_asked();
	is_verified();
	assert_int_equal(h->step, HANDOVER_DONE);
}

static void
there_is_a_limit_on_the_whole(void **state)
{
	is_moving();
	assert_int_equal(after(HANDOVER_PAUSE_MAX_MS - HANDOVER_LOOK_MS), HANDOVER_HOLD_WRITES);
	assert_int_equal(after(HANDOVER_LOOK_MS), HANDOVER_GIVE_BACK);
	failed("not done within 10000 ms: no majority reports a new master");
	failed("rename-command CONFIG");
	failed("would then be lost");
	handover_begin(h, HANDOVER_LIMIT_MS, HANDOVER_PATIENT, now);
	is_moving();
	has_moved();
	f->elsewhere = false;
	now = h->limit;
	assert_int_equal(next(), 0);
	failed("the master has moved, but no node has acquired the addresses");
	f->holds = true;
	f->master_epoch = 0;
	handover_begin(h, 1000, HANDOVER_PATIENT, now);
	writes_wait();
	now = h->limit;
	assert_int_equal(next(), HANDOVER_GIVE_BACK);
	failed("not done within 1000 ms: catching-up");
}

static void
it_can_be_cancelled(void **state)
{
	next();
	assert_int_equal(handover_cancel(h, "svipd stops", now), 0);
	failed("svipd stops");
	handover_begin(h, HANDOVER_LIMIT_MS, HANDOVER_PATIENT, now);
	is_moving(); /* whoever is promoted would lack what is written now */
	assert_int_equal(handover_cancel(h, "svipd stops", now), 0);
	failed("svipd stops; Sentinel was asked");
}

/* ---- the contract ---- */

static void
the_pause_outlasts_the_lease_once_sentinel_is_asked(void **state)
{
	f->hold_ms = 10060;
	writes_wait();
	assert_int_equal(h->pause_ms, HANDOVER_PAUSE_MS);
	info_told();
	assert_int_equal(next(), REQUEST);
	assert_true(h->pause_ms > f->hold_ms + HANDOVER_RENEW_MS);
}

static void
the_pause_outlives_a_short_limit(void **state)
{
	handover_begin(h, 1000, HANDOVER_NOW, now);
	is_moving();
	assert_int_equal(after(5000), HANDOVER_HOLD_WRITES);
	failed("not done within 1000 ms");
	f->holds = false;
	f->master_epoch = 8;
	assert_int_equal(next(), HANDOVER_ASK_INFO | HANDOVER_DEMOTE);
}

static void
lost_writes_are_reported(void **state)
{
	static const struct {
		uint64_t last, promoted_at;
		const char *previous_id, *words;
	} cases[] = {
		{ 514, 500, "old", NULL }, /* a PING */
		{ 528, 528, "old", NULL },
		{ 521, 500, "old", "lacks the last 21 bytes" },
		{ 640, 500, "old", "lacks the last 140 bytes" },
		{ 500, 486, "old", "lacks the last 14 bytes" },
		{ 100, 500, "old", "has been restarted" },
		{ 500, 500, "other", "was not replicating the old one" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		stop(state);
		start(state);
		is_moving();
		info.offset = cases[i].last;
		promoted.promoted_at = cases[i].promoted_at;
		strcpy(promoted.previous_id, cases[i].previous_id);
		is_verified();
		if (cases[i].words == NULL)
			assert_int_equal(h->step, HANDOVER_DONE);
		else
			failed(cases[i].words);
	}
}

static void
a_new_master_that_does_not_answer_must_have_been_waited_for(void **state)
{
	for (int waited = 0; waited < 2; waited++) {
		stop(state);
		start(state);
		list[waited ? 0 : 1].priority = 10;
		is_moving();
		has_moved();
		after(HANDOVER_ANSWER_MS + HANDOVER_LOOK_MS);
		assert_int_equal(h->step, waited ? HANDOVER_DONE : HANDOVER_FAILED);
	}
}

static void
the_new_master_must_accept_writes(void **state)
{
	info.needs_replicas = promoted.needs_replicas = true;
	info.min_replicas = 2;
	is_moving();
	promoted.good_replicas = 1;
	is_verified();
	after(5000);
	assert_int_equal(h->step, HANDOVER_MOVING);
	after(5000);
	failed("not known to accept writes: min-replicas-to-write");
	stop(state);
	start(state);
	is_moving();
	promoted.master = false;
	is_verified();
	after(HANDOVER_LIMIT_MS);
	failed("it is a replica again");
}

static void
too_few_replicas_afterwards_are_refused_before_the_pause(void **state)
{
	info.needs_replicas = true;
	info.n = 1;
	list[1].down = true;
	assert_int_equal(checked(), HANDOVER_HOLD_WRITES | HANDOVER_LOOK);
	handover_begin(h, HANDOVER_LIMIT_MS, HANDOVER_PATIENT, now);
	f->may_demote = false;
	assert_int_equal(checked(), 0);
	failed("would refuse writes");
	assert_non_null(strstr(h->next, "+replicaof"));
}

static void
a_replica_that_any_sentinel_reports_as_master_is_waited_for(void **state)
{
	handover_begin(h, HANDOVER_LIMIT_MS, HANDOVER_NOW, now);
	assert_int_equal(handover_next(h, f, now), CHECKS | HANDOVER_ASK_OTHERS);
	other_looked(1, -1, -1);
	list[0].master = true;
	other_looked(2, -1, -1);
	list[0].master = false;
	assert_int_equal(all_told(), 0);
	assert_non_null(
	    strstr(h->line[1].text, "10.0.0.1:26381 still reports the replica 10.0.0.12"));
	now += HANDOVER_RETRY_MS;
	assert_int_equal(checked(), HANDOVER_HOLD_WRITES | HANDOVER_LOOK);
}

static void
a_running_failover_is_followed(void **state)
{
	next();
	f->failover = FAILOVER_RUNNING;
	assert_int_equal(next(), HANDOVER_HOLD_WRITES);
	handover_writes(h, true, "");
	assert_int_equal(next(), HANDOVER_ASK_INFO);
	info_told();
	assert_int_equal(after(2000), HANDOVER_HOLD_WRITES);
	is_verified();
	assert_int_equal(h->step, HANDOVER_DONE);
}

static void
a_failover_that_starts_just_before_the_request_is_followed(void **state)
{
	writes_wait();
	info_told();
	f->failover = FAILOVER_RUNNING;
	assert_int_equal(next(), 0);
	assert_int_equal(h->step, HANDOVER_MOVING);
	f->failover = FAILOVER_NONE;
	assert_int_equal(next(), HANDOVER_GIVE_BACK);
	failed("Sentinel has aborted the failover");
	handover_begin(h, HANDOVER_LIMIT_MS, HANDOVER_PATIENT, now);
	is_asked();
	failover_told(0, REPLICATION_IN_PROGRESS, "INPROG");
	f->failover = FAILOVER_PENDING;
	assert_int_equal(next(), 0);
	assert_int_equal(h->step, HANDOVER_MOVING);
}

static void
a_failover_is_followed_at_once_between_two_attempts(void **state)
{
	f->failover = FAILOVER_PENDING;
	assert_int_equal(next(), 0);
	f->failover = FAILOVER_RUNNING;
	assert_int_equal(after(HANDOVER_RETRY_MS / 5), HANDOVER_HOLD_WRITES);
	handover_writes(h, true, "");
	assert_int_equal(next(), HANDOVER_ASK_INFO);
}

static void
a_stalled_failover_pauses_nothing(void **state)
{
	f->failover = FAILOVER_PENDING;
	assert_int_equal(after(HANDOVER_SETTLE_MS + HANDOVER_RETRY_MS), 0);
	failed("in a failover already");
	assert_int_equal(h->n_lines, 3);
}

static void
a_master_that_holds_nothing_is_handed_over(void **state)
{
	f->holds = false;
	f->named = true;
	is_moving();
	is_verified();
	assert_int_equal(h->step, HANDOVER_DONE);
}

/* ---- a stop ---- */

static void
a_stop_retries_and_then_forces_the_failover(void **state)
{
	handover_begin(h, HANDOVER_STOP_MS, HANDOVER_STOPPING, now);
	f->local[0] = true;
	for (int i = 0; now < h->began + HANDOVER_STOP_MS; i++, now += HANDOVER_RETRY_MS) {
		f->peer[0].unfit = i % 2 ? "it is in fault" : "its svipd is not responding";
		assert_int_equal(checked(), 0);
		assert_int_equal(h->step, HANDOVER_WAITING);
	}
	writes_wait();
	assert_non_null(strstr(h->line[h->n_lines - 3].text, "may lose writes"));
	assert_int_equal(h->sentinel, 1);
	info.replica[0].offset = 0;
	info_told();
	now += HANDOVER_CATCH_UP_MS + 1;
	assert_int_equal(next(), REQUEST);
}

static void
a_stop_does_not_force_a_failover_to_a_replica_without_data(void **state)
{
	handover_begin(h, HANDOVER_STOP_MS, HANDOVER_STOPPING, now);
	now += HANDOVER_STOP_MS;
	info.replica[0].online = info.replica[1].online = false;
	assert_int_equal(checked(), 0);
	failed("not connected to this master");
}

static void
a_stop_does_not_pause_again_for_a_replica_that_stands_still(void **state)
{
	handover_begin(h, HANDOVER_STOP_MS, HANDOVER_STOPPING, now);
	info.replica[0].offset = 400;
	writes_wait();
	info_told();
	now += HANDOVER_CATCH_UP_MS + 1;
	assert_int_equal(next(), HANDOVER_GIVE_BACK);
	assert_int_equal(after(HANDOVER_BACKOFF_MS - HANDOVER_LOOK_MS), 0);
	now += HANDOVER_LOOK_MS;
	assert_int_equal(checked(), 0);
	now += HANDOVER_RETRY_MS;
	info.replica[0].offset = 500;
	is_asked();
}

#define T(name) cmocka_unit_test_setup_teardown(name, start, stop)

static void
a_request_counts_after_its_sentinel_is_lost(void **state)
{
	handover_begin(h, 3000, HANDOVER_NOW, now);
	is_asked();
	lost(0, SENTINEL_FAILOVER, true);
	assert_int_equal(after(HANDOVER_BEGIN_MS), HANDOVER_ASK_STATE);
	lost(0, SENTINEL_STATE, false);
	assert_int_equal(after(5000), HANDOVER_HOLD_WRITES);
	failed("may still move the master");
}

static void
the_pause_outlasts_the_lease_once_a_failover_is_followed(void **state)
{
	f->hold_ms = 10000;
	writes_wait();
	info_told();
	f->failover = FAILOVER_RUNNING;
	assert_int_equal(next(), HANDOVER_HOLD_WRITES);
	assert_true(h->pause_ms > f->hold_ms);
}

/* The old master may have acknowledged writes, and only its final offset can rule that out. */
static void
a_pause_that_has_lapsed_needs_the_final_offset(void **state)
{
	enum { UNREACHABLE, DEMOTED, REFUSES, DEAD, ANSWERS, CASES };

	for (int i = 0; i < CASES; i++) {
		stop(state);
		start(state);
		is_moving();
		if (i == REFUSES)
			handover_writes(h, false, "NOPERM");
		else
			f->redis = "no connection";
		f->redis_gone = i == DEAD;
		f->redis_master = f->redis == NULL;
		after(5000);
		f->redis = i == UNREACHABLE || i == DEAD ? f->redis : NULL;
		f->holds = false;
		f->elsewhere = true;
		f->master_epoch = f->elsewhere_epoch = 8;
		f->master = list[0].host;
		next();
		info.master = i != DEMOTED;
		handover_info(h, &info, now,
		    f->redis != NULL ? REPLY_NO_CONNECTION
		    : i == REFUSES   ? REPLY_WRONG_TYPE
		                     : REPLY_FINE,
		    "");
		handover_demoted(h);
		handover_probed(h, &promoted);
		next();
		assert_int_equal(h->step, i < DEAD ? HANDOVER_FAILED : HANDOVER_DONE);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		T(all_steps_one_after_the_other),
		T(what_can_not_work_is_said_at_once),
		T(sentinels_that_are_lost_are_replaced),
		T(answers_that_are_a_no_end_it),
		T(answers_that_stay_out_end_it),
		T(replicas_must_be_fit_to_take),
		T(every_sentinel_is_asked_for_a_replica_that_can_be_chosen),
		T(writes_that_do_not_wait_end_it),
		T(what_changes_before_sentinel_is_asked_ends_it),
		T(offsets_are_looked_at_until_all_is_there),
		T(a_name_that_is_looked_up_for_too_long_ends_it),
		T(what_replicas_say_themselves_counts),
		T(a_replica_that_is_lost_meanwhile_ends_it),
		T(the_pause_is_renewed),
		T(sentinel_says_no),
		T(an_order_that_was_not_sent_goes_to_the_next_sentinel),
		T(what_one_sentinel_gives_up_does_not_end_the_next_ones_failover),
		T(another_sentinel_must_not_choose_who_was_not_waited_for),
		T(who_is_in_tilt_is_not_asked),
		T(who_is_in_tilt_is_not_believed_about_the_quorum),
		T(tilt_after_the_order_is_noticed_within_a_second),
		T(a_sentinel_that_hangs_gives_the_writes_back),
		T(a_replica_that_sentinel_knows_twice_is_not_handed_to),
		T(hidden_replicas_are_waited_for_if_they_could_be_chosen),
		T(it_waits_for_the_moment_and_checks_again),
		T(the_sentinel_with_the_best_moment_is_asked),
		T(what_goes_wrong_while_it_waits_ends_it_without_a_pause),
		T(who_is_in_a_hurry_waits_less_or_not_at_all),
		T(a_moment_that_never_comes_is_not_waited_for_long),
		T(all_answers_must_be_young_and_the_youngest_old_enough),
		T(an_order_whose_answer_is_lost_is_not_repeated),
		T(no_sentinel_is_left_to_be_asked),
		T(a_failover_that_is_given_up_ends_it),
		T(the_move_may_be_quicker_than_the_answer),
		T(there_is_a_limit_on_the_whole),
		T(it_can_be_cancelled),
		T(the_pause_outlasts_the_lease_once_sentinel_is_asked),
		T(the_pause_outlives_a_short_limit),
		T(lost_writes_are_reported),
		T(a_request_counts_after_its_sentinel_is_lost),
		T(the_pause_outlasts_the_lease_once_a_failover_is_followed),
		T(a_pause_that_has_lapsed_needs_the_final_offset),
		T(a_new_master_that_does_not_answer_must_have_been_waited_for),
		T(the_new_master_must_accept_writes),
		T(too_few_replicas_afterwards_are_refused_before_the_pause),
		T(a_replica_that_any_sentinel_reports_as_master_is_waited_for),
		T(a_running_failover_is_followed),
		T(a_failover_that_starts_just_before_the_request_is_followed),
		T(a_failover_is_followed_at_once_between_two_attempts),
		T(a_stalled_failover_pauses_nothing),
		T(a_master_that_holds_nothing_is_handed_over),
		T(a_stop_retries_and_then_forces_the_failover),
		T(a_stop_does_not_force_a_failover_to_a_replica_without_data),
		T(a_stop_does_not_pause_again_for_a_replica_that_stands_still),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
