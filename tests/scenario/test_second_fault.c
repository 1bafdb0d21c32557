/* SPDX-License-Identifier: BSD-2-Clause */
/* A second fault at every moment of the failover that the first one causes. The first fault ends
 * before Sentinel's timeout, so Sentinel alone would wait, and lose nothing. */
#include "scenario.h"

enum fault { CRASH, POWER, CUT, SENTINEL, SVIPD };

enum {
	SECOND_OF_WRITES = 1000 / TICK_MS,
	FIRST_MS = 1500,  /* from the master's fault until the failover is complete */
	SILENT_MS = 2000, /* the same is so much later if its host is silent */
};

static void
begin(enum fault fault, int host)
{
	switch (fault) {
	case CRASH:
		crash_redis(host);
		break;
	case POWER:
		power_off(host);
		break;
	case CUT:
		isolate(host);
		cut(host, CLIENTS);
		break;
	case SENTINEL:
		crash_sentinel(host);
		break;
	case SVIPD:
		kill_svipd(host);
		break;
	}
}

static void
end(enum fault fault, int host)
{
	switch (fault) {
	case CRASH:
		start_redis(host, AOF, 300);
		break;
	case POWER:
		power_on(host, AOF);
		break;
	case CUT:
		for (int other = A; other <= CLIENTS; other++)
			world->cut[host][other] = world->cut[other][host] = false;
		break;
	case SENTINEL:
		start_sentinel(host);
		break;
	case SVIPD:
		start_svipd(host);
		break;
	}
}

/* The master is back 1 s after the second fault, which lasts 8 s. */
static void
play(enum fault of_master, enum fault second, int at)
{
	for (int host = B; host <= C; host++) {
		bool holds;

		start(.seed = at / 50);
		begin(of_master, A);
		run(at);
		holds = holder() == host || master() == host;
		begin(second, host);
		run(1000);
		end(of_master, A);
		run(7000);
		end(second, host);
		run(3000);
		for (int i = 0; i < 20 && !healthy(); i++)
			run(1000);
		CHECK(healthy());
		/* A fault of the new master's host costs what any fault of a master costs. */
		BETWEEN(lost_writes(), 0, holds ? SECOND_OF_WRITES : 0);
		BETWEEN(longest_outage(), 0, at + 12000);
		for (int k = A; k <= C; k++)
			CHECK(world->sentinel[k].failover_timeout_ms == 180000);
	}
}

SWEEP(a_crash_and_then_a_replicas_crash, 250, FIRST_MS)
{
	play(CRASH, CRASH, at);
}

SWEEP(a_crash_and_then_a_power_loss, 250, FIRST_MS)
{
	play(CRASH, POWER, at);
}

SWEEP(a_crash_and_then_a_cut, 250, FIRST_MS)
{
	play(CRASH, CUT, at);
}

SWEEP(a_crash_and_then_a_sentinels_crash, 250, FIRST_MS)
{
	play(CRASH, SENTINEL, at);
}

SWEEP(a_cut_and_then_a_replicas_crash, SILENT_MS, SILENT_MS + FIRST_MS)
{
	play(CUT, CRASH, at);
}

SWEEP(a_cut_and_then_another_cut, SILENT_MS, SILENT_MS + FIRST_MS)
{
	play(CUT, CUT, at);
}

SWEEP(a_cut_and_then_the_requesters_crash, SILENT_MS, SILENT_MS + FIRST_MS)
{
	play(CUT, SVIPD, at);
}

/* ---- random sequences, played with auto-failover and with Sentinel alone ---- */

struct sequence {
	int n, min_replicas;
	struct {
		enum fault fault;
		int host, from, until;
	} step[3];
};

struct outcome {
	int lost, outage_ms, requests;
	bool unlucky; /* a later fault has hit the new master's host, or a second Sentinel */
};

static int
draw(uint64_t *state, int below)
{
	*state = *state * 6364136223846793005u + 1442695040888963407u;
	return (int)(*state >> 33) % below;
}

static struct sequence
draw_sequence(uint64_t seed)
{
	static const int lengths[][3] = { [CRASH] = { 300, 3000, 12000 },
		[POWER] = { 5000, 10000, 16000 },
		[CUT] = { 1400, 4000, 8000 },
		[SENTINEL] = { 1000, 3000, 8000 } };
	static const enum fault faults[] = { CRASH, CRASH, CRASH, POWER, CUT, SENTINEL };
	struct sequence s = { .n = 2 + draw(&seed, 2), .min_replicas = draw(&seed, 2) };
	int second = B + draw(&seed, 2), from = 0;

	for (int i = 0; i < s.n; i++) {
		enum fault fault = faults[draw(&seed, i == 0 ? 5 : 6)];

		if (i == 1)
			from = (s.step[0].fault == CRASH ? 0 : SILENT_MS) +
			       10 * (20 + draw(&seed, 130));
		else if (i == 2 && draw(&seed, 2) == 0)
			from += 10 * draw(&seed, 300);
		s.step[i].fault = fault;
		s.step[i].host = i == 0 ? A : i == 1 ? second : B + C - second;
		s.step[i].from = from;
		s.step[i].until = from + lengths[fault][draw(&seed, 3)];
	}
	return s;
}

static struct outcome
play_sequence(const struct sequence *s, bool manual, int seed)
{
	struct outcome o = { 0 };
	int stopped = 0;

	start(.manual = manual, .seed = seed);
	for (int host = A; host <= C; host++)
		world->redis[host].min_replicas = s->min_replicas;
	for (int left = s->n; left > 0; run(10)) {
		for (int i = 0; i < s->n; i++) {
			int host = s->step[i].host;

			if (elapsed() == s->step[i].from) {
				stopped += s->step[i].fault == SENTINEL;
				o.unlucky |= stopped > 1 || (i > 0 && master() == host);
				begin(s->step[i].fault, host);
			} else if (elapsed() == s->step[i].until) {
				end(s->step[i].fault, host);
				left--;
			}
		}
	}
	for (int i = 0; i < 60 && (i < 3 || !healthy()); i++)
		run(1000);
	CHECK(healthy());
	o.lost = lost_writes();
	o.outage_ms = longest_outage();
	o.requests = count(FAILOVER);
	return o;
}

SWEEP_BY(a_sequence_of_faults_does_no_more_harm_than_with_sentinel_alone, 1, 20, 1)
{
	struct sequence s = draw_sequence((uint64_t)story_seed() << 32 | (unsigned)at);
	struct outcome alone = play_sequence(&s, true, at), with = play_sequence(&s, false, at);

	if (with.unlucky)
		return;
	BETWEEN(with.lost, 0, alone.lost + SECOND_OF_WRITES * with.requests);
	if (with.lost > alone.lost - SECOND_OF_WRITES)
		BETWEEN(with.outage_ms, 0, alone.outage_ms + 7000);
}

/* ---- the new master fails at once ---- */

SWEEP(a_master_that_crashes_right_after_its_promotion_is_replaced, 0, 600)
{
	int promoted;

	start();
	crash_redis(A);
	expect(2000, "sentinel.? event: +promoted-slave");
	promoted = world->redis[B].master == NOBODY ? B : C;
	run(at);
	mark();
	crash_redis(promoted);
	expect(3000, FAILOVER);
	expect(3000, text("host.%c takes the VIP", 'A' + B + C - promoted));
	BETWEEN(lost_writes(), 0, at / TICK_MS);
}

/* Its own Sentinel answers first after the boot, and has missed the promotion. */
SWEEP_BY(a_master_that_loses_power_at_its_promotion_does_not_return_with_old_data, 0, 9, 1)
{
	int promoted;

	start(.seed = at);
	tell_redis(B, "SAVE");
	tell_redis(C, "SAVE");
	run(5000);
	crash_redis(A);
	expect(2000, "sentinel.? event: +promoted-slave");
	promoted = world->redis[B].master == NOBODY ? B : C;
	power_off(promoted);
	run(10000);
	power_on(promoted, SNAPSHOT);
	run(8000);
	CHECK(master() == B + C - promoted && lost_writes() == 0);
}

/* The former master has restarted, and each Sentinel's first INFO has found it to be a master. */
SWEEP_BY(a_replica_that_a_sentinel_takes_for_a_master_stays_promoted, 7000, 12500, 250)
{
	int second;

	start();
	crash_redis(A);
	expect(2000, "host.[BC] takes the VIP");
	second = holder();
	tell_redis(B + C - second, "CONFIG SET replica-priority 200");
	start_redis(A, AOF, 1200);
	run(at);
	mark();
	crash_redis(second);
	expect(6000, "host.? takes the VIP");
	run(3000);
	never("+convert-to-slave");
	CHECK(healthy() && lost_writes() == 0 && count(FAILOVER) == 1);
}

static void
one_replica_is_needed(void)
{
	for (int host = A; host <= C; host++)
		world->redis[host].min_replicas = 1;
}

STORY(a_restart_is_waited_for_if_the_successor_would_refuse_writes)
{
	start(.before = one_replica_is_needed);
	crash_redis(C);
	run(2000);
	crash_redis(A);
	run(10000);
	never(FAILOVER);
	SAYS(svipctl_status(A), "the new master would refuse writes");
	start_redis(C, AOF, 0);
	expect(5000, FAILOVER);
}

STORY(a_dead_host_is_replaced_even_if_the_successor_refuses_writes)
{
	start(.before = one_replica_is_needed);
	crash_redis(C);
	run(2000);
	power_off(A);
	expect(3000, FAILOVER);
}
