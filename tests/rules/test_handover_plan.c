/* SPDX-License-Identifier: BSD-2-Clause */
/* The rules that say what a handover demands of its target. */
#include "failover/handover_plan.c"

#include "handover_fixture.h"

static struct handover_plan made;

/* This reaches the first three lists. It returns true if the plan allows a failover. */
static bool
make_plan(void)
{
	made.plan = (struct plan){ .verdict = PLAN_NO_REPLICA, .target = -1 };
	handover_plan(&handover, &known, leader, &made);
	return handover_plan_allows(&made);
}

static void
force(enum handover_kind kind)
{
	handover.opt.kind = kind;
	handover_set_mode(&handover, handover_is_dead(&handover), true);
}

TABLE(plan_for_live_master, start_live, make_plan())
{
	ROW(1, "one replica is in sync", set_offsets(800, 900), result && made.plan.target == 1);
	ROW(2, "both lag", set_offsets(800, 800), result);
	ROW(2, "both lag in a forced stop", (set_offsets(800, 800), force(HANDOVER_STOPPING)),
	    !result);
}

static void
start_unsampled(void)
{
	start_dead();
	known.master.needed = (struct position){ 0 };
}

TABLE(find_successor, start_unsampled, make_plan())
{
	ROW(1, "there are samples", known.master.needed = make_position(900), result);
	ROW(2, "the master was just promoted", known.master.promoted = make_position(900), result);
	ROW(2, "it was not, and the replicas lack writes", known.master.needed = make_position(901),
	    made.plan.verdict == PLAN_NONE_ELIGIBLE);
	ROW(3, "the master was demoted", handover.opt.demoted = true, result);
	ROW(3, "its samples call for more",
	    (handover.opt.demoted = true, known.master.needed = make_position(901)), !result);
	ROW(3, "it was not demoted", USUAL, !result);
	ROW(4, "an operator forces it", force(HANDOVER_OPERATOR), result);
	ROW(4, "a block has ended", known.master.was_unblocked = true, result);
	ROW(4, "a stop forces it", force(HANDOVER_STOPPING), !result);
	ROW(4, "nobody has accepted a loss", USUAL, !result);
}

static void
expire_links(void)
{
	known.master.link_limit_ms = 300000;
	for (int i = 0; i < 2; i++) {
		entries[i].linked = false;
		answers[i].data.unlinked_s = 400;
	}
}

static void
force_past_best_replica(void)
{
	force(HANDOVER_OPERATOR);
	set_offsets(900, 950);
	entries[1].priority = answers[1].priority = 0;
}

static void
make_best_replica_unfit(void)
{
	set_offsets(900, 950);
	surveyed.node[1].unfit = "maintenance";
}

/* Sentinel does not reach the replica with the most writes, and there is no time to wait. */
static void
cut_off_best_replica(void)
{
	set_offsets(900, 950);
	entries[1].down = known.sentinel_soon = true;
}

TABLE(plan_for_dead_master, start_dead, (make_plan(), made.plan.verdict))
{
	ROW(1, "a replica is busy", answers[1].busy = true, result == PLAN_WAIT);
	ROW(1, "there is no time for it", answers[1].busy = known.sentinel_soon = true,
	    result == PLAN_GO);
	ROW(1, "it has been busy for too long",
	    (answers[1].busy = true, handover.now += PLAN_PATIENCE_MS), result == PLAN_GO);
	ROW(1, "it is busy after the request",
	    (answers[1].busy = true, handover.step = HANDOVER_ASKED), result == PLAN_GO);
	ROW(1, "an unfit replica can pass its writes on", make_best_replica_unfit(),
	    made.plan.target == 1);
	ROW(1, "it cannot without auto-failover",
	    (make_best_replica_unfit(), known.auto_failover = false), made.plan.target == 0);
	ROW(1, "it cannot in a forced handover",
	    (make_best_replica_unfit(), force(HANDOVER_OPERATOR)), result == PLAN_PASSES_OVER);
	ROW(2, "the links have expired", expire_links(), result == PLAN_NO_REPLICA);
	ROW(2, "an operator accepts that", (expire_links(), force(HANDOVER_OPERATOR)),
	    result == PLAN_STEER);
	ROW(2, "a block has ended", (expire_links(), known.master.was_unblocked = true),
	    result == PLAN_STEER);
	ROW(3, "one replica has more", set_offsets(900, 950),
	    result == PLAN_GO && made.plan.target == 1);
	ROW(4, "the best replica has priority 0", force_past_best_replica(),
	    result == PLAN_PASSES_OVER);
	ROW(4, "the operator names the other",
	    (force_past_best_replica(), handover.opt.to = surveyed.node[0].addr),
	    result == PLAN_GO);
	ROW(4, "the best is cut off, and the other has enough", cut_off_best_replica(),
	    result == PLAN_GO && made.plan.target == 0);
	ROW(4, "the other has too little, but any loss is accepted",
	    (cut_off_best_replica(), known.master.needed.offset++,
	        known.master.was_unblocked = true),
	    result == PLAN_PASSES_OVER);
}

TABLE(handover_may_pause_replicas, start_dead,
    (make_plan(), handover_may_pause_replicas(&handover, &known, &made)))
{
	ROW(1, "the leader sees the master down", leader->sees_down = true, !result);
	ROW(1, "it has yet to see who has more",
	    (set_offsets(900, 950), entries[1].offset = 800, entries[1].age_ms = 5000), !result);
	ROW(2, "the VIP moves at the promotion", known.takes_early = true, !result);
	ROW(2, "it does so, but the master is alive", (start_live(), known.takes_early = true),
	    result);
	ROW(2, "it moves later", USUAL, result);
	ROW(3, "a replica is linked", answers[0].data.linked = true, !result);
	ROW(3, "it is linked to a dead host",
	    answers[0].data.linked = handover.opt.host_down = true, result);
	ROW(3, "none is linked", USUAL, result);
}
