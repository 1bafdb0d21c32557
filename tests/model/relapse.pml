/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sentinels that come back with old state: an epoch may go back when one starts. Never two hosts that hold, all the same
 * (PROOF.md, "A Sentinel's start"). Bounds and mistakes (M_...) are in tests/model/run.
 *
 * Taken as given: a start is seen with the next answer. With three Sentinels a date may rest on an answer as old as a lease; that it must be
 * younger than half of one is for even numbers, where a blocking set is no majority.
 *
 * Two epochs, each of one node: epoch 0 names node 0, epoch 1 names node 1. Time goes in ticks, as in hold.pml. An answer is of the
 * tick of its question; a node asks whenever it likes, or doesn't. A lease ends in time: what comes late is the affair of hold.pml.
 * CLAIMER: this node claims, and the other one yields. ASKER: this node holds by consent whenever the other one grants it (consent.pml has
 * the steps in between). YOUNG: the nodes, as bits, that date from young Sentinels, too, and ask them all again after the wait.
 */
#ifndef LEASE
#define LEASE 2
#endif
#ifndef SENTINELS
#define SENTINELS 3
#endif
#define MAJORITY (SENTINELS / 2 + 1)
#define BLOCKING (SENTINELS - MAJORITY + 1)
#define WAIT LEASE
#ifndef YOUNG
#define YOUNG 0
#endif
#define DATES_YOUNG(x) ((YOUNG >> (x)) & 1)
#define OLDEST(x) (DATES_YOUNG(x) -> WAIT + LEASE - 1 : WAIT) /* of a date */
#define NONE (WAIT + LEASE)
#define OTHER (1 - x)
#define AT(x, i) ((x) * SENTINELS + (i))
#define EACH(i) i = 0; do :: i < SENTINELS ->
#define DONE(i) i++ :: else -> break od; i = 0

/* ---- Sentinels ---- */

bit epoch[SENTINELS];
byte life[SENTINELS]; /* since its start; up to WAIT */

/* ---- what a node knows of a Sentinel ---- */

byte age[2 * SENTINELS];  /* of its newest answer; up to LEASE: it says nothing any more */
bit me[2 * SENTINELS];    /* which named this node */
bit ripe[2 * SENTINELS];  /* and was given so long after the start that it counts */
byte date[2 * SENTINELS]; /* since when the same life has named it, without a break */
bit same[2 * SENTINELS];  /* that one still lives */
/* Its present life had begun when the claim was made; and all have yielded to that claim since. */
bit asked[2 * SENTINELS], agreed[2 * SENTINELS];

bit hold[2], claim[2], yielded[2];
bit promised;   /* node 0: not to hold at epoch 0 */
byte below;     /* since when that might be void */
byte consent[2]; /* until its hold by consent ends */
byte bar[2];     /* after a grant: doesn't take by time for so long */
#define HOLDS(x) (hold[x] || consent[x] > 0)
#ifdef S_BACK
bit before;
#endif
#ifdef S_ONE_WAIT
byte cold; /* since all Sentinels started, at the beginning */
#endif

byte i, n, k, t; /* scratch; 0 between steps */

/* Confirmations: those that count, and all. */
#ifdef M_YOUNG_LEASE
#define COUNTS(x, i) 1
#else
#define COUNTS(x, i) (ripe[AT(x, i)] || agreed[AT(x, i)])
#endif
#ifdef M_YOUNG_VOID
#define VOIDS(x, i) 1
#else
#define VOIDS(x, i) ripe[AT(x, i)]
#endif

inline count(x)
{
	n = 0;
	k = 0;
	EACH(i)
		if
		:: me[AT(x, i)] -> k++; if :: COUNTS(x, i) -> n++ :: else fi
		:: else
		fi;
	DONE(i)
}

inline end_claim(x)
{
	claim[x] = 0;
	yielded[x] = 0;
	EACH(i) asked[AT(x, i)] = 0; DONE(i)
}

/* The lease, and what rests on a majority without a break. */
inline look(x)
{
	count(x);
	if :: n < MAJORITY -> hold[x] = 0 :: else fi;
	if :: k < MAJORITY && claim[x] -> end_claim(x) :: else fi;
	if
	:: x == 0 ->
		n = 0;
		EACH(i) if :: me[AT(0, i)] && VOIDS(0, i) -> n++ :: else fi; DONE(i);
		if :: n < MAJORITY || !promised -> below = 0 :: else fi
	:: else
	fi;
	n = 0;
	k = 0
}

/* ---- steps of a node ---- */

/* Sentinels differ in their state alone: kept in order, there are fewer states. */
#define PART(x, i) (age[AT(x, i)] + 4 * date[AT(x, i)] + 32 * me[AT(x, i)] + 64 * ripe[AT(x, i)] + \
	128 * same[AT(x, i)] + 256 * asked[AT(x, i)] + 512 * agreed[AT(x, i)])
#define RANK(i) (epoch[i] + 2 * life[i] + 16 * PART(0, i) + 16384 * PART(1, i))
#define SWAP(a, b) t = a; a = b; b = t
#define SWAP_VIEW(x, i) \
	SWAP(age[AT(x, i)], age[AT(x, i + 1)]); SWAP(me[AT(x, i)], me[AT(x, i + 1)]); \
	SWAP(ripe[AT(x, i)], ripe[AT(x, i + 1)]); SWAP(date[AT(x, i)], date[AT(x, i + 1)]); \
	SWAP(same[AT(x, i)], same[AT(x, i + 1)]); SWAP(asked[AT(x, i)], asked[AT(x, i + 1)]); \
	SWAP(agreed[AT(x, i)], agreed[AT(x, i + 1)])

#define ORDER(i) \
	if \
	:: RANK(i) > RANK(i + 1) -> \
		SWAP(epoch[i], epoch[i + 1]); \
		SWAP(life[i], life[i + 1]); \
		SWAP_VIEW(0, i); \
		SWAP_VIEW(1, i); \
		t = 0 \
	:: else \
	fi

/* Forgets what can never matter again, for fewer states. USELESS: this answer will be too old before its date is old enough. */
#ifdef M_UNASKED
#define ASKS_AGAIN(x) 0
#else
#define ASKS_AGAIN(x) DATES_YOUNG(x)
#endif
#define USELESS(n) (date[n] == NONE || date[n] + (ASKS_AGAIN(n / SENTINELS) -> 0 : LEASE - 1) < WAIT + age[n])

inline tidy()
{
	do
	:: n < 2 * SENTINELS ->
#ifndef CLAIMER
		if :: !ripe[n] && USELESS(n) -> age[n] = LEASE; me[n] = 0 :: else fi;
#endif
		if :: epoch[n % SENTINELS] != n / SENTINELS || date[n] == NONE -> same[n] = 0 :: else fi;
		if :: !same[n] && (age[n] == LEASE || USELESS(n)) -> date[n] = NONE :: else fi;
		n++
	:: else -> break
	od;
	n = 0
}

inline order()
{
#if YOUNG
	tidy();
#endif
	ORDER(0);
	ORDER(1);
#if SENTINELS > 3
	ORDER(2);
	ORDER(0);
	ORDER(1);
#endif
	ORDER(0)
}

inline ask(x, s)
{
#ifdef M_DATE_OUTLIVES
	if
	:: epoch[s] != x -> date[AT(x, s)] = NONE
	:: else
	fi;
#else
	if
	:: !same[AT(x, s)] || epoch[s] != x -> date[AT(x, s)] = NONE
	:: else
	fi;
#endif
	same[AT(x, s)] = (epoch[s] == x);
	age[AT(x, s)] = (epoch[s] == x -> 0 : LEASE);
	me[AT(x, s)] = (epoch[s] == x);
	ripe[AT(x, s)] = (epoch[s] == x && life[s] == WAIT);
	if
	:: epoch[s] == x && date[AT(x, s)] == NONE && (COUNTS(x, s) || DATES_YOUNG(x)) -> date[AT(x, s)] = 0
	:: else
	fi;
	look(x)
}

#ifdef M_STALE_DATE
#define HEARD(x, i) 1
#else
#define HEARD(x, i) me[AT(x, i)]
#endif

/* The wait was over t ticks ago, and Sentinel i has been asked since. */
#define WAITED(x, i) (date[AT(x, i)] >= WAIT + t && (age[AT(x, i)] <= t || !ASKS_AGAIN(x)))

/* By dates: k becomes how many are old enough. */
inline dates(x)
{
	do
	:: true ->
		k = 0;
		EACH(i) if :: date[AT(x, i)] != NONE && WAITED(x, i) && HEARD(x, i) -> k++ :: else fi; DONE(i);
		t++;
		if :: k >= BLOCKING || t == LEASE -> break :: else fi
	od;
	t = 0
}

inline take(x)
{
	count(x);
	if
	:: n >= MAJORITY && !hold[x] && !(x == 0 && promised) ->
		dates(x);
		if
		:: (k >= BLOCKING && bar[x] == 0) || (claim[x] && yielded[x]) ->
#if defined(S_BACK)
			assert(!(x == 0 && before));
			before = (before || x == 1);
#elif defined(S_ONE_WAIT)
			assert(cold != WAIT);
#elif defined(S_AGREED)
			assert(!(yielded[x] && life[0] < WAIT && life[1] < WAIT && life[2] < WAIT));
#else
			assert(!HOLDS(OTHER)); /* never two */
#endif
			hold[x] = 1;
			end_claim(x)
		:: else
		fi
	:: else
	fi;
	n = 0;
	k = 0
}

inline make_claim(x)
{
	count(x);
	if
	:: k >= MAJORITY && !(x == 0 && promised) ->
		end_claim(x);
		claim[x] = 1;
		EACH(i) asked[AT(x, i)] = 1; DONE(i)
	:: else
	fi;
	n = 0;
	k = 0
}

/* The other one yields to it: it holds nothing, and dates of before don't count any more. */
inline yield_to(x)
{
	yielded[x] = 1;
	EACH(i)
#ifndef M_OLD_DATES
		if :: date[AT(OTHER, i)] != NONE -> date[AT(OTHER, i)] = 0 :: else fi;
#endif
		if :: asked[AT(x, i)] && life[i] < WAIT -> agreed[AT(x, i)] = 1 :: else fi;
	DONE(i);
	if
	:: x == 1 -> promised = 1; below = 0; end_claim(0)
	:: else
	fi
}

inline grant_to(x)
{
	consent[x] = LEASE;
#ifndef M_NO_BAR
	bar[OTHER] = WAIT;
#endif
	end_claim(OTHER)
}

inline restart(x)
{
	EACH(i)
		age[AT(x, i)] = LEASE;
		me[AT(x, i)] = 0;
		ripe[AT(x, i)] = 0;
		date[AT(x, i)] = NONE;
		same[AT(x, i)] = 0;
		agreed[AT(x, i)] = 0;
	DONE(i);
	hold[x] = 0;
	bar[x] = 0;
	end_claim(x);
	if :: x == 0 -> promised = 0; below = 0 :: else fi
}

proctype node(bit x)
{
	do
	:: d_step { ask(x, 0); order() }
	:: d_step { ask(x, 1); order() }
	:: d_step { ask(x, 2); order() }
#if SENTINELS > 3
	:: d_step { ask(x, 3); order() }
#endif
	:: d_step { take(x) }
#ifdef CLAIMER
	:: d_step { x == CLAIMER -> make_claim(x) }
	:: d_step { x == CLAIMER && claim[x] && !yielded[x] && !HOLDS(OTHER) -> yield_to(x) }
	:: d_step { x == 0 && promised && below == WAIT -> promised = 0; below = 0 }
#endif
#ifdef ASKER
	:: d_step { x == ASKER && !HOLDS(OTHER) -> grant_to(x) }
	:: d_step { consent[x] > 0 -> consent[x] = 0 }
#endif
#ifdef KILLS
	:: d_step { restart(x) }
#endif
	od
}

/* ---- steps of a Sentinel ---- */

inline start(s)
{
	life[s] = 0;
	same[AT(0, s)] = 0;
	same[AT(1, s)] = 0;
	asked[AT(0, s)] = 0;
	asked[AT(1, s)] = 0;
	agreed[AT(0, s)] = 0;
	agreed[AT(1, s)] = 0
}

proctype sentinel(byte s)
{
	do
	:: d_step { epoch[s] == 0 -> epoch[s] = 1; order() }
	/* It starts anew, with its state or with an older one. */
	:: d_step { epoch[s] = 0; start(s); order() }
	:: d_step { epoch[s] == 1 -> start(s); order() }
	od
}

/* ---- time ---- */

proctype clock()
{
	do
	:: d_step { true ->
		do
		:: n < 2 * SENTINELS ->
			if
			:: age[n] < LEASE -> age[n]++
			:: else
			fi;
			if
			:: age[n] == LEASE ->
				me[n] = 0;
				ripe[n] = 0
			:: else
			fi;
			if
			:: date[n] < OLDEST(n / SENTINELS) -> date[n]++
			:: else
			fi;
			n++
		:: else -> break
		od;
		n = 0;
		EACH(i)
			if :: life[i] < WAIT -> life[i]++ :: else fi;
			if :: life[i] == WAIT -> agreed[AT(0, i)] = 0; agreed[AT(1, i)] = 0 :: else fi;
		DONE(i);
#ifdef S_ONE_WAIT
		if :: cold <= WAIT -> cold++ :: else fi;
#endif
		if :: below < WAIT && promised -> below++ :: else fi;
#ifdef ASKER
		if :: consent[ASKER] > 0 -> consent[ASKER]-- :: else fi;
		if :: bar[1 - ASKER] > 0 -> bar[1 - ASKER]-- :: else fi;
#endif
		look(0);
		look(1);
		order() }
	od
}

init
{
	atomic {
		d_step {
			EACH(i)
#ifndef S_ONE_WAIT
				life[i] = WAIT;
#endif
				age[AT(0, i)] = LEASE;
				age[AT(1, i)] = LEASE;
				date[AT(0, i)] = NONE;
				date[AT(1, i)] = NONE;
			DONE(i)
		}
		EACH(i) run sentinel(i); DONE(i);
		run node(0);
		run node(1);
		run clock()
	}
}
