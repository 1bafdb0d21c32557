/* SPDX-License-Identifier: BSD-2-Clause */
/* The rules that choose the leader of a handover. */
#include "failover/handover_leader.c"

#include "handover_fixture.h"

enum { AT_MOMENT_MS = 715, IDLE_MS = 5000 }; /* ages of a Sentinel's INFO of the replicas */

static struct survey_sentinel *const third = &surveyed.sentinel[1];

static void
set_ages(struct survey_sentinel *s, svip_ms first, svip_ms second)
{
	s->replica[0].age_ms = first;
	s->replica[1].age_ms = second;
}

static void
prefer_replica(struct survey_sentinel *s, int replica)
{
	s->replica[replica].run_order = 1;
	s->replica[1 - replica].run_order = 2;
}

/* Each Sentinel runs beside a replica. Both would choose the one beside the first Sentinel. */
static void
start(void)
{
	start_live();
	for (int k = 0; k < 2; k++) {
		surveyed.sentinel[k].node = k;
		surveyed.node[k].would_cancel = true;
		prefer_replica(&surveyed.sentinel[k], 0);
		set_ages(&surveyed.sentinel[k], IDLE_MS, IDLE_MS);
	}
}

static void
lose_master(void)
{
	handover.mode = HANDOVER_DEAD;
	known.master.needed = make_position(900);
}

/* The first Sentinel has not read yet that the second replica has lost its priority. */
static void
require_steering(void)
{
	surveyed.node[1].unfit = "maintenance";
	entries[1].priority = 10;
	entries[1].age_ms = 0;
	third->replica[1].priority = answers[1].priority = 200;
}

static void
plan_with_moment_of(struct survey_sentinel *s)
{
	handover.opt.now = false;
	set_ages(s, AT_MOMENT_MS, AT_MOMENT_MS);
}

static int
choose(void)
{
	struct handover_plan plan;
	const struct survey_sentinel *s;

	handover_plan(&handover, &known, leader, &plan);
	s = handover_choose_leader(&handover, &known, &plan);
	return s == &surveyed.sentinel[handover.request.sentinel] ? handover.request.sentinel : -1;
}

TABLE(handover_choose_leader, start, choose())
{
	ROW(1, "the master is dead", lose_master(), result == 0);
	ROW(1, "the first Sentinel must be steered",
	    (require_steering(), plan_with_moment_of(third)), result == 0);
	ROW(2, "the second Sentinel has the better moment",
	    (prefer_replica(leader, 1), prefer_replica(third, 0), plan_with_moment_of(third)),
	    result == 1);
	ROW(3, "the leader would promote another host", prefer_replica(leader, 1), result == 0);
	ROW(3, "the leader runs on no node", leader->node = -1, result == 0);
	ROW(3, "the other replica is ahead only until the pause",
	    (set_offsets(900, 950), entries[1].offset = 900), result == 1);
	ROW(4, "the leader would promote its own host", USUAL, result == 1);
	ROW(4, "so would the other Sentinel", prefer_replica(third, 1), result == 0);
	ROW(4, "that one runs on the master's host", known.local[1] = true, result == 0);
	ROW(4, "it runs on no node", third->node = -1, result == 0);
	ROW(4, "its svipd would not cancel", surveyed.node[1].would_cancel = false, result == 0);
	ROW(4, "it denies the cancellation", known.denies_set[1] = true, result == 0);
	ROW(4, "it is in TILT", third->tilt = true, result == 0);
	ROW(4, "it sees the master down", third->sees_down = true, result == 0);
	ROW(4, "it has been given up", handover.attempt.tried = 1u << 1, result == 0);
	ROW(4, "it knows no replica", third->n_replicas = 0, result == 0);
	ROW(4, "it could choose a replica that the first could not", entries[1].down = true,
	    result == 0);
	ROW(5, "its moment comes later", plan_with_moment_of(leader), result == 1);
	ROW(5, "the master's host has the only other moment",
	    (plan_with_moment_of(leader), known.local[1] = true), result == 1);
	ROW(5, "there is no other moment",
	    (plan_with_moment_of(leader), set_ages(third, 0, IDLE_MS)), result == 0);
}
