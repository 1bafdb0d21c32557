/* SPDX-License-Identifier: BSD-2-Clause */
/* Since when one Sentinel can't have confirmed anybody else: each way to a date, and each doubt
 * that spoils it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "core/evidence.h"

/* One thing that happens. Times: views have the question's, their answer is heard 1 later, rounded
 * up 2 later. */
enum what {
	END,
	OTHER_UP, /* a view: another node at the epoch, up */
	OTHER_DOWN,
	ME_UP,
	ME_DOWN,
	SWITCH_ME, /* events */
	SWITCH_OTHER,
	CLEARED,
	RESET,
	HINT,
	BROKEN, /* a connection */
	PONG,   /* on the event stream; asked then */
	LAGS,   /* no PONG but those told; else one follows each view that names this node */
};

struct happening {
	enum what what;
	svip_ms at;
	uint64_t epoch;
};

struct story {
	const char *name;
	svip_ms listening;
	struct happening h[10];
	svip_ms since; /* d_i in the end; 0: this node isn't named */
};

static void
happen(struct evidence *e, const struct happening *h, svip_ms *listening, bool *lags)
{
	struct view v = { .asked = h->at, .heard = h->at + 2, .epoch = h->epoch, .valid = true };
	static const enum sentinel_news news[] = { [SWITCH_ME] = NEWS_SWITCH,
		[SWITCH_OTHER] = NEWS_SWITCH,
		[CLEARED] = NEWS_CLEARED,
		[RESET] = NEWS_RESET,
		[HINT] = NEWS_OTHER };

	v.me = h->what == ME_UP || h->what == ME_DOWN;
	v.down = h->what == OTHER_DOWN || h->what == ME_DOWN;
	if (h->what <= ME_DOWN) {
		evidence_view(e, &v, *listening);
		if (v.me && !*lags)
			evidence_pong(e, v.heard);
	} else if (h->what == LAGS) {
		*lags = true;
	} else if (h->what == PONG) {
		evidence_pong(e, h->at);
	} else if (h->what == BROKEN) {
		*listening = SVIP_NEVER;
		evidence_broken(e);
	} else {
		evidence_news(e, news[h->what], h->what == SWITCH_ME, h->at + 1);
	}
}

static void
tell_stories(const struct story *s, size_t n)
{
	for (size_t c = 0; c < n; c++) {
		struct evidence e;
		svip_ms listening = s[c].listening, want = s[c].since;
		bool lags = false;

		evidence_init(&e);
		for (const struct happening *h = s[c].h; h->what != END; h++)
			happen(&e, h, &listening, &lags);
		if (want == 0)
			want = SVIP_NEVER;
		if (e.since != want)
			print_error("%s: since %lld, expected %lld\n", s[c].name,
			    (long long)e.since, (long long)want);
		assert_int_equal(e.since, want);
	}
}

#define TELL(stories) tell_stories(stories, sizeof(stories) / sizeof((stories)[0]))

static void
without_evidence_the_date_is_the_first_view_that_names_this_node(void **state)
{
	static const struct story t[] = {
		{ "named from the start", SVIP_NEVER, { { ME_UP, 10, 5 } }, 12 },
		{ "and again", SVIP_NEVER, { { ME_UP, 10, 5 }, { ME_UP, 20, 5 } }, 12 },
		{ "at epoch 0", SVIP_NEVER, { { ME_UP, 10, 0 }, { ME_UP, 20, 0 } }, 12 },
		{ "down counts as named", SVIP_NEVER, { { ME_DOWN, 10, 5 }, { ME_UP, 20, 5 } },
		    12 },
		{ "another before", SVIP_NEVER, { { OTHER_UP, 10, 5 }, { ME_UP, 20, 6 } }, 22 },
		{ "another after", SVIP_NEVER, { { ME_UP, 10, 5 }, { OTHER_UP, 20, 6 } }, 0 },
		{ "named anew", SVIP_NEVER,
		    { { ME_UP, 10, 5 }, { OTHER_UP, 20, 6 }, { ME_UP, 30, 7 } }, 32 },
		{ "a newer epoch with the same master: somebody else was named between", SVIP_NEVER,
		    { { ME_UP, 10, 5 }, { ME_UP, 20, 7 } }, 22 },
		{ "an older epoch: the Sentinel was reset", SVIP_NEVER,
		    { { ME_UP, 10, 5 }, { ME_UP, 20, 1 } }, 22 },
		{ "listening, but nobody was down", 1,
		    { { OTHER_UP, 10, 5 }, { SWITCH_ME, 15, 0 }, { ME_UP, 20, 6 } }, 22 },
	};

	TELL(t);
}

static void
who_saw_the_old_master_down_has_confirmed_nobody_since(void **state)
{
	static const struct story t[] = {
		{ "event, then view", 1,
		    { { OTHER_DOWN, 10, 5 }, { OTHER_DOWN, 20, 5 }, { SWITCH_ME, 25, 0 },
		        { ME_UP, 30, 6 } },
		    12 },
		{ "view, then event", 1,
		    { { LAGS, 0, 0 }, { OTHER_DOWN, 10, 5 }, { ME_UP, 30, 6 }, { SWITCH_ME, 35, 0 },
		        { PONG, 32, 0 } },
		    12 },
		{ "epochs were skipped: another master's failovers, or one without a majority", 1,
		    { { OTHER_DOWN, 10, 5 }, { SWITCH_ME, 25, 0 }, { ME_UP, 30, 9 } }, 12 },
		{ "from epoch 0", 1,
		    { { OTHER_DOWN, 10, 0 }, { SWITCH_ME, 25, 0 }, { ME_UP, 30, 1 } }, 12 },
		{ "hints don't disturb", 1,
		    { { HINT, 5, 0 }, { OTHER_DOWN, 10, 5 }, { HINT, 10, 0 }, { SWITCH_ME, 25, 0 },
		        { HINT, 26, 0 }, { ME_UP, 30, 6 } },
		    12 },
		{ "the old master still, in an answer that was overtaken by the event", 1,
		    { { OTHER_DOWN, 10, 5 }, { SWITCH_ME, 25, 0 }, { OTHER_DOWN, 24, 5 },
		        { ME_UP, 30, 6 } },
		    12 },
		{ "the switch was heard before the first answer", 1,
		    { { SWITCH_ME, 11, 0 }, { OTHER_DOWN, 10, 5 }, { ME_UP, 30, 6 } }, 12 },
		{ "the leader tells its switch twice", 1,
		    { { OTHER_DOWN, 10, 5 }, { SWITCH_ME, 25, 0 }, { SWITCH_ME, 26, 0 },
		        { ME_UP, 30, 6 } },
		    12 },
		{ "the second time late", 1,
		    { { OTHER_DOWN, 10, 5 }, { SWITCH_ME, 25, 0 }, { ME_UP, 30, 6 },
		        { SWITCH_ME, 99, 0 }, { ME_UP, 100, 6 } },
		    12 },
		{ "subscribed in the same millisecond as the question", 10,
		    { { OTHER_DOWN, 10, 5 }, { SWITCH_ME, 25, 0 }, { ME_UP, 30, 6 } }, 12 },
		{ "broken after it was all over", 1,
		    { { OTHER_DOWN, 10, 5 }, { SWITCH_ME, 25, 0 }, { ME_UP, 30, 6 },
		        { BROKEN, 40, 0 }, { ME_UP, 50, 6 } },
		    12 },
		{ "an old doubt is over", 1,
		    { { CLEARED, 3, 0 }, { SWITCH_OTHER, 4, 0 }, { OTHER_DOWN, 10, 5 },
		        { SWITCH_ME, 25, 0 }, { ME_UP, 30, 6 } },
		    12 },
		{ "named at a newer epoch, without an event", 1,
		    { { OTHER_DOWN, 10, 5 }, { SWITCH_ME, 15, 0 }, { ME_UP, 20, 6 },
		        { ME_UP, 30, 8 } },
		    12 },
		{ "named at a newer epoch while the PING was on its way", 1,
		    { { LAGS, 0, 0 }, { OTHER_DOWN, 10, 5 }, { ME_UP, 20, 6 }, { ME_UP, 30, 8 },
		        { PONG, 32, 0 } },
		    12 },
	};

	TELL(t);
}

static void
any_doubt_falls_back_to_the_first_view_that_names_this_node(void **state)
{
	static const struct story t[] = {
		{ "cleared, and set again unseen", 1,
		    { { OTHER_DOWN, 10, 5 }, { CLEARED, 15, 0 }, { SWITCH_ME, 25, 0 },
		        { ME_UP, 30, 6 } },
		    32 },
		{ "cleared, and seen down again: it begins anew", 1,
		    { { OTHER_DOWN, 10, 5 }, { CLEARED, 15, 0 }, { OTHER_DOWN, 20, 5 },
		        { SWITCH_ME, 25, 0 }, { ME_UP, 30, 6 } },
		    22 },
		{ "reset", 1,
		    { { OTHER_DOWN, 10, 5 }, { RESET, 15, 0 }, { SWITCH_ME, 25, 0 },
		        { ME_UP, 30, 6 } },
		    32 },
		{ "seen up again, though no event has told it", 1,
		    { { OTHER_DOWN, 10, 5 }, { OTHER_UP, 15, 5 }, { ME_UP, 30, 6 } }, 32 },
		{ "cleared, and told only after this node was named", 1,
		    { { LAGS, 0, 0 }, { OTHER_DOWN, 10, 5 }, { ME_UP, 30, 6 }, { CLEARED, 33, 0 },
		        { SWITCH_ME, 35, 0 }, { PONG, 32, 0 } },
		    32 },
		{ "no PING was answered: older events may be on their way", 1,
		    { { LAGS, 0, 0 }, { OTHER_DOWN, 10, 5 }, { SWITCH_ME, 25, 0 },
		        { ME_UP, 30, 6 } },
		    32 },
		{ "a PING asked before this node was named proves nothing", 1,
		    { { LAGS, 0, 0 }, { OTHER_DOWN, 10, 5 }, { SWITCH_ME, 25, 0 }, { ME_UP, 30, 6 },
		        { PONG, 31, 0 } },
		    32 },
		{ "nor does one asked before it was named at this epoch", 1,
		    { { LAGS, 0, 0 }, { OTHER_DOWN, 10, 5 }, { ME_UP, 20, 6 }, { ME_UP, 30, 8 },
		        { PONG, 31, 0 } },
		    32 },
		{ "reset after it was named", 1, { { ME_UP, 30, 6 }, { RESET, 35, 0 } }, 0 },
		{ "a connection broke", 1,
		    { { OTHER_DOWN, 10, 5 }, { BROKEN, 15, 0 }, { OTHER_DOWN, 20, 5 },
		        { SWITCH_ME, 25, 0 }, { ME_UP, 30, 6 } },
		    32 },
		{ "a connection broke before the PING was answered", 1,
		    { { LAGS, 0, 0 }, { OTHER_DOWN, 10, 5 }, { ME_UP, 30, 6 }, { BROKEN, 32, 0 },
		        { PONG, 35, 0 } },
		    32 },
		{ "subscribed after the first question", 11,
		    { { OTHER_DOWN, 10, 5 }, { SWITCH_ME, 25, 0 }, { ME_UP, 30, 6 } }, 32 },
		{ "subscribed between two questions: it begins there", 15,
		    { { OTHER_DOWN, 10, 5 }, { OTHER_DOWN, 20, 5 }, { SWITCH_ME, 25, 0 },
		        { ME_UP, 30, 6 } },
		    22 },
		{ "not subscribed", SVIP_NEVER,
		    { { OTHER_DOWN, 10, 5 }, { SWITCH_ME, 25, 0 }, { ME_UP, 30, 6 } }, 32 },
		{ "another node was master between", 1,
		    { { OTHER_DOWN, 10, 5 }, { SWITCH_OTHER, 20, 0 }, { SWITCH_ME, 25, 0 },
		        { ME_UP, 30, 7 } },
		    32 },
		{ "there and back again", 1,
		    { { OTHER_DOWN, 10, 5 }, { SWITCH_ME, 20, 0 }, { SWITCH_OTHER, 22, 0 },
		        { SWITCH_ME, 25, 0 }, { ME_UP, 30, 8 } },
		    32 },
		{ "the same, told only after this node was named", 1,
		    { { LAGS, 0, 0 }, { OTHER_DOWN, 10, 5 }, { SWITCH_ME, 20, 0 }, { ME_UP, 30, 8 },
		        { SWITCH_OTHER, 33, 0 }, { SWITCH_ME, 34, 0 }, { PONG, 32, 0 } },
		    32 },
		{ "another master is down, too", 1,
		    { { OTHER_DOWN, 10, 4 }, { SWITCH_OTHER, 15, 0 }, { OTHER_DOWN, 20, 5 },
		        { SWITCH_ME, 25, 0 }, { ME_UP, 30, 6 } },
		    22 },
		{ "this node named and un-named again", 1,
		    { { OTHER_DOWN, 10, 5 }, { ME_UP, 20, 6 }, { SWITCH_OTHER, 21, 0 },
		        { OTHER_UP, 22, 7 }, { SWITCH_ME, 25, 0 }, { ME_UP, 30, 8 } },
		    32 },
	};

	TELL(t);
}

/* The two connections aren't ordered: news heard after the question may be older or younger than
 * the answer. */
static void
a_doubt_heard_since_the_question_counts_against_the_answer(void **state)
{
	static const struct story t[] = {
		{ "cleared in the question's millisecond", 1,
		    { { CLEARED, 10, 0 }, { OTHER_DOWN, 10, 5 }, { SWITCH_ME, 25, 0 },
		        { ME_UP, 30, 6 } },
		    32 },
		{ "cleared between question and answer", 1,
		    { { CLEARED, 11, 0 }, { OTHER_DOWN, 10, 5 }, { SWITCH_ME, 25, 0 },
		        { ME_UP, 30, 6 } },
		    32 },
		{ "switched between question and answer", 1,
		    { { SWITCH_OTHER, 11, 0 }, { OTHER_DOWN, 10, 5 }, { SWITCH_ME, 25, 0 },
		        { ME_UP, 30, 6 } },
		    32 },
		{ "it begins at the next question", 1,
		    { { CLEARED, 11, 0 }, { OTHER_DOWN, 10, 5 }, { OTHER_DOWN, 20, 5 },
		        { SWITCH_ME, 25, 0 }, { ME_UP, 30, 6 } },
		    22 },
	};

	TELL(t);
}

/* ---- against a Sentinel ---- */

enum { SPAN_MS = 60, LATE_MS = 12 };

struct letter {
	svip_ms sent, heard;
	bool is_news, is_pong;
	svip_ms asked; /* of a PING */
	enum sentinel_news news;
	struct view view;
};

static uint32_t rng;

static int
draw(int n)
{
	rng = rng * 1664525u + 1013904223u;
	return (int)((rng >> 8) % (unsigned)n);
}

/* Some time from t on, but not before what came before. */
static svip_ms
later(svip_ms t, svip_ms *before)
{
	svip_ms at = t + draw(LATE_MS);

	if (at > *before)
		*before = at;
	return *before;
}

/* A Sentinel lives for a while, tells its events in their order and answers questions in theirs.
 * The two streams are late as they like. busy[t]: at that instant it would have confirmed another
 * node at an epoch below its last one. */
static int
live(struct letter *out, bool busy[SPAN_MS], uint64_t *last_epoch)
{
	uint64_t epoch = 5, epoch_at[SPAN_MS];
	bool down = draw(2) == 0, up_at[SPAN_MS];
	int n = 0, master = 1;
	svip_ms news_heard = 0, view_heard = 0, asked = 0, pinged = 0;

	for (svip_ms t = 0; t < SPAN_MS; t++) {
		struct letter l = { .sent = t };
		int what = draw(12);

		if (what == 0 && !down) {
			down = true;
		} else if (what == 1 && down) {
			down = false;
			l.is_news = true;
			l.news = NEWS_CLEARED;
		} else if (what == 2 && (down || draw(3) == 0)) {
			master = draw(3);
			epoch += 1 + (uint64_t)(draw(4) == 0);
			down = false;
			l.is_news = true;
			l.news = NEWS_SWITCH;
		}
		l.view.me = master == 0;
		if (l.is_news) {
			l.heard = later(t, &news_heard);
			out[n++] = l;
		}
		/* A PING that was asked a while ago: its answer takes its place among the
		 * events. */
		out[n++] = (struct letter){ .sent = t,
			.is_pong = true,
			.asked = later(t - LATE_MS, &pinged),
			.heard = later(t, &news_heard) };
		epoch_at[t] = epoch;
		up_at[t] = !down && master != 0;
		if (t % 3 != 0)
			continue;
		l.is_news = false;
		l.view = (struct view){ .asked = later(t - LATE_MS, &asked),
			.epoch = epoch,
			.valid = true,
			.me = master == 0,
			.down = down };
		l.heard = later(t, &view_heard);
		out[n++] = l;
	}
	for (int t = 0; t < SPAN_MS; t++)
		busy[t] = up_at[t] && epoch_at[t] < epoch;
	*last_epoch = epoch;
	return n;
}

/* The claim itself, tried on many lives: from d_i on it has confirmed nobody else at an epoch
 * below. */
static void
from_the_date_on_the_sentinel_confirms_nobody_else(void **state)
{
	int lives = 100 * atoi(getenv("ROUNDS") ?: "3000"), dated = 0, by_evidence = 0;

	rng = 1;
	for (int life = 0; life < lives; life++) {
		struct letter l[3 * SPAN_MS];
		bool busy[SPAN_MS];
		struct evidence e;
		struct view newest = { 0 };
		uint64_t last_epoch;
		uint32_t seed = rng;
		svip_ms since, named = SVIP_NEVER;
		int n = live(l, busy, &last_epoch);

		evidence_init(&e);
		for (svip_ms t = 0; t < SPAN_MS + LATE_MS; t++) {
			for (int i = 0; i < n; i++) {
				if (l[i].heard != t)
					continue;
				if (l[i].is_pong) {
					evidence_pong(&e, l[i].asked);
					continue;
				}
				if (l[i].is_news) {
					evidence_news(&e, l[i].news, l[i].view.me, t + 1);
					continue;
				}
				newest = l[i].view;
				newest.heard = t + 1;
				evidence_view(&e, &newest, 0);
				if (newest.me && newest.epoch == last_epoch && named == SVIP_NEVER)
					named = t + 1;
			}
		}
		since = e.since;
		if (since == SVIP_NEVER || e.since_epoch != last_epoch)
			continue;
		dated++;
		by_evidence += since < named;
		for (svip_ms t = since; t < SPAN_MS; t++) {
			if (busy[t])
				print_error(
				    "life %u: since %lld, but at %lld another was confirmed\n",
				    seed, (long long)since, (long long)t);
			assert_false(busy[t]);
		}
	}
	/* Else it would have proved little. */
	assert_true(dated > lives / 30 && by_evidence > lives / 300);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(without_evidence_the_date_is_the_first_view_that_names_this_node),
		cmocka_unit_test(who_saw_the_old_master_down_has_confirmed_nobody_since),
		cmocka_unit_test(any_doubt_falls_back_to_the_first_view_that_names_this_node),
		cmocka_unit_test(a_doubt_heard_since_the_question_counts_against_the_answer),
		cmocka_unit_test(from_the_date_on_the_sentinel_confirms_nobody_else),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
