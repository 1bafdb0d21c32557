/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Holds by consent (on-quorum-loss = consent, take-at = promotion) beside holds by a lease: never two holders. What it leaves out:
 * tests/RULES.md, "The model". Bounds and mistakes (M_...) are in tests/model/run. relapse.pml adds Sentinels that restart.
 *
 * Two epochs, each of one node: epoch 0 names node 0, epoch 1 names node 1. Time goes in ticks, as in relapse.pml. Either node may request
 * consent at any time, also while it has a lease, and need never refuse: safety doesn't depend on what triggers either. A late message is a
 * late step. A guard stands for all that makes a hold end late by the other node's clock: a late release, and drift.
 */
#ifndef LEASE
#define LEASE 2
#endif
/* How late the kernel of each node may end a hold. */
#ifndef GUARD_0
#define GUARD_0 0
#endif
#ifndef GUARD_1
#define GUARD_1 0
#endif
#define GUARD(x) ((x) == 0 -> GUARD_0 : GUARD_1)
/* What a node waits for is the lateness of the other one. */
#ifdef M_OWN_GUARD
#define WAIT(x) (LEASE + GUARD(x))
#else
#define WAIT(x) (LEASE + GUARD(1 - (x)))
#endif
#define NONE (LEASE + GUARD_0 + GUARD_1 + 1)
#define OTHER (1 - (x))
#define BY_CONSENT(x) (left[x] > 0 && leased[x] == 0)
#define AT(x, i) ((x) * 3 + (i))
#define EACH(i) i = 0; do :: i < 3 ->
#define DONE(i) i++ :: else -> break od; i = 0

bit epoch[3]; /* of each Sentinel */

/* What a node knows of a Sentinel: the age of its newest answer, when that named this node (LEASE: none that counts), and of the first one. */
byte age[6], date[6];

byte left[2];    /* until the kernel ends the hold, at the latest; 0: there is none */
byte leased[2];  /* until its lease lapses; 0 with a hold: that rests on consent alone */
byte asked[2];   /* age of the question for consent; LEASE: none that counts */
bit granted[2];  /* the other one has */
byte bar[2];     /* after a grant: doesn't take by time for so long */
bit yielded[2];  /* the other one has yielded to this one's present claim */
bit promised;    /* node 0: not to hold at epoch 0 */

#ifdef M_NO_BAR
#define BARRED(x) 0
#else
#define BARRED(x) (bar[x] > 0)
#endif

byte i, n, k, t; /* scratch; 0 between steps */

/* How long a lease would last by the answers of now: 0, there is no majority. */
inline lease(x)
{
	n = LEASE;
	k = LEASE;
	EACH(i)
		if
		:: age[AT(x, i)] < n -> k = n; n = age[AT(x, i)]
		:: age[AT(x, i)] >= n && age[AT(x, i)] < k -> k = age[AT(x, i)]
		:: else
		fi;
	DONE(i);
	n = LEASE - k;
	k = 0
}

/* A claim ends with its majority. */
inline look(x)
{
	lease(x);
	if :: n == 0 -> yielded[x] = 0 :: else fi;
	n = 0
}

/* ---- the ordinary rules ---- */

inline ask(x, s)
{
	if
	:: epoch[s] == x ->
		age[AT(x, s)] = 0;
		if :: date[AT(x, s)] == NONE -> date[AT(x, s)] = 0 :: else fi
	:: else ->
		age[AT(x, s)] = LEASE;
		date[AT(x, s)] = NONE
	fi;
	look(x)
}

inline yield_to(x)
{
	lease(x);
	if
	:: n > 0 && left[OTHER] == 0 ->
		yielded[x] = 1;
#ifndef M_YIELDS_AND_KEEPS
		asked[OTHER] = LEASE;
		granted[OTHER] = 0;
#endif
		yielded[OTHER] = 0;
		EACH(i) if :: date[AT(OTHER, i)] != NONE -> date[AT(OTHER, i)] = 0 :: else fi; DONE(i);
		if :: x == 1 -> promised = 1 :: else fi
	:: else
	fi;
	n = 0
}

inline keep(x, ticks)
{
	if :: left[x] < ticks + GUARD(x) -> left[x] = ticks + GUARD(x) :: else fi
}

/* A lease begins, or is renewed. Once it has lapsed, it takes the take rule again, even if consent has kept the address here. */
inline take(x)
{
	lease(x);
	EACH(i) if :: date[AT(x, i)] == WAIT(x) && age[AT(x, i)] < LEASE -> k++ :: else fi; DONE(i);
	if
#ifdef M_RENEWED
	:: n > 0 && left[x] > GUARD(x) -> leased[x] = n; keep(x, n)
#else
	:: n > 0 && leased[x] > 0 -> leased[x] = n; keep(x, n)
#endif
	:: n > 0 && leased[x] == 0 && !(x == 0 && promised) && (yielded[x] || (k >= 2 && !BARRED(x))) ->
#ifdef S_KEPT
		assert(!BY_CONSENT(x));
#endif
#ifdef S_AT_ONCE
		assert(!BARRED(x));
#endif
		leased[x] = n;
		keep(x, n);
		yielded[x] = 0
	:: else
	fi;
	n = 0;
	k = 0;
	assert(left[0] == 0 || left[1] == 0) /* never two */
}

/* ---- consent ---- */

inline want(x)
{
	asked[x] = 0;
	granted[x] = 0
}

inline grant_to(x)
{
	if
#ifdef M_GRANT_HOLDING
	:: asked[x] < LEASE ->
#else
	:: asked[x] < LEASE && left[OTHER] == 0 ->
#endif
		granted[x] = 1;
#ifdef M_SHORT_BAR
		bar[OTHER] = LEASE;
#else
		bar[OTHER] = WAIT(OTHER);
#endif
#ifndef M_GRANTS_AND_KEEPS
		asked[OTHER] = LEASE;
		granted[OTHER] = 0;
#endif
#ifndef M_GRANTS_AND_CLAIMS
		yielded[OTHER] = 0;
#endif
	:: else
	fi
}

inline take_by_consent(x)
{
	if
	:: granted[x] && asked[x] < LEASE ->
#ifdef S_EARLY
		assert(x == 0 || epoch[0] + epoch[1] + epoch[2] > 1);
#endif
#ifdef S_AGAIN
		assert(!BY_CONSENT(x) || left[x] >= LEASE - asked[x]);
#endif
#ifdef S_NO_GAP
		assert(leased[x] == 0 || leased[x] >= LEASE - asked[x]);
#endif
#ifdef M_FROM_ANSWER
		keep(x, LEASE)
#else
		keep(x, LEASE - asked[x])
#endif
	:: else
	fi;
	assert(left[0] == 0 || left[1] == 0) /* never two */
}

/* ---- a process ends ---- */

/* The next one goes on with the hold, a lease as a lease and consent as consent. It knows nothing else. */
inline restart(x)
{
#ifdef M_INHERITED
	if :: left[x] > GUARD(x) -> leased[x] = left[x] - GUARD(x) :: else fi;
#endif
	EACH(i) age[AT(x, i)] = LEASE; date[AT(x, i)] = NONE; DONE(i);
	asked[x] = LEASE;
	granted[x] = 0;
	yielded[x] = 0;
	bar[x] = 0;
	if :: x == 0 -> promised = 0 :: else fi
}

/* ---- steps ---- */

/* Sentinels differ in their state alone: kept in order, there are fewer states. */
#define RANK(i) (epoch[i] + 2 * (age[AT(0, i)] + 4 * (date[AT(0, i)] + 8 * (age[AT(1, i)] + 4 * date[AT(1, i)]))))
#define SWAP(a, b) t = a; a = b; b = t
#define ORDER(i) \
	if \
	:: RANK(i) > RANK(i + 1) -> \
		SWAP(epoch[i], epoch[i + 1]); \
		SWAP(age[AT(0, i)], age[AT(0, i + 1)]); SWAP(date[AT(0, i)], date[AT(0, i + 1)]); \
		SWAP(age[AT(1, i)], age[AT(1, i + 1)]); SWAP(date[AT(1, i)], date[AT(1, i + 1)]); \
		t = 0 \
	:: else \
	fi

inline order()
{
	ORDER(0);
	ORDER(1);
	ORDER(0)
}

proctype node(bit x)
{
	do
	:: d_step { ask(x, 0); order() }
	:: d_step { ask(x, 1); order() }
	:: d_step { ask(x, 2); order() }
	:: d_step { yield_to(x) }
	:: d_step { take(x) }
	:: d_step { want(x) }
	:: d_step { grant_to(x) }
	:: d_step { take_by_consent(x) }
	:: d_step { left[x] = 0; leased[x] = 0 }
	:: d_step { restart(x) }
	od
}

proctype sentinel()
{
	do
	:: d_step { epoch[0] == 0 -> epoch[0] = 1; order() }
	:: d_step { epoch[1] == 0 -> epoch[1] = 1; order() }
	:: d_step { epoch[2] == 0 -> epoch[2] = 1; order() }
	od
}

inline pass(x)
{
	EACH(i)
		if :: age[AT(x, i)] < LEASE -> age[AT(x, i)]++ :: else fi;
		if :: date[AT(x, i)] < WAIT(x) -> date[AT(x, i)]++ :: else fi;
	DONE(i);
	if :: left[x] > 0 -> left[x]-- :: else fi;
	if :: leased[x] > 0 -> leased[x]-- :: else fi;
	if :: asked[x] < LEASE -> asked[x]++ :: else fi;
	if :: asked[x] == LEASE -> granted[x] = 0 :: else fi;
	if :: bar[x] > 0 -> bar[x]-- :: else fi;
	look(x)
}

proctype clock()
{
	do
	:: d_step { true -> pass(0); pass(1); order() }
	od
}

init
{
	atomic {
		d_step {
			EACH(i)
				age[AT(0, i)] = LEASE;
				age[AT(1, i)] = LEASE;
				date[AT(0, i)] = NONE;
				date[AT(1, i)] = NONE;
			DONE(i);
			asked[0] = LEASE;
			asked[1] = LEASE
		}
		run node(0);
		run node(1);
		run sentinel();
		run clock()
	}
}
