/* SPDX-License-Identifier: BSD-2-Clause */
/* The rules that judge the replicas and predict Sentinel's choice. */
#include "failover/plan.c"

#include "table.h"

enum { LINEAGE = 1, OTHER_LINEAGE = 3 };

static struct plan_facts facts;
static struct plan plan;
static struct replica *const first = &facts.replica[0], *const second = &facts.replica[1];
static struct rank rank;
static bool counts_any_node;

static struct replica *
add_replica(struct svip_host host)
{
	facts.replica[facts.n] = (struct replica){ .listed = { .host = host,
		                                       .priority = 100,
		                                       .linked = true,
		                                       .age_ms = 5000,
		                                       .offset = 500,
		                                       .run_id = 1 },
		.answered = true,
		.data = { .at = { LINEAGE, 900 }, .keys = 9 },
		.priority = 100,
		.rated_offset = 900,
		.steerable = true };
	return &facts.replica[facts.n++];
}

/* The master is dead. Two replicas have offset 900, and Sentinel's old INFO shows them at 500. */
static void
start(void)
{
	facts = (struct plan_facts){ .settled = true,
		.data_first = true,
		.needed = { LINEAGE, 800 },
		.tolerated = DIFFERENCE_NO_HOLDER };
	add_replica((struct svip_host){ "10.0.0.12", 6379 });
	add_replica((struct svip_host){ "10.0.0.13", 6379 });
	counts_any_node = false;
}

static void
set_offset(struct replica *r, uint64_t offset)
{
	r->data.at.offset = r->rated_offset = offset;
}

static void
set_priority(struct replica *r, int priority)
{
	r->priority = r->listed.priority = priority;
}

static void
silence(struct replica *r)
{
	*r = (struct replica){ .listed = r->listed, .priority = -1 };
}

/* Sentinel prefers the second replica, and svipd cannot change that. */
static void
start_with_rival(void)
{
	start();
	set_priority(second, 10);
	first->steerable = false;
	facts.tolerated = DIFFERENCE_DOUBT;
}

static void
change_port(struct replica *r)
{
	r->unfit = "port";
	r->differs = DIFFERENCE_NO_HOLDER;
}

/* Both have loaded an append-only file, which has no offset. Sentinel would choose the first. */
static void
restart_with_other_keys(void)
{
	facts.any_offset = true;
	first->data.at = second->data.at = (struct position){ 0 };
	first->rated_offset = second->rated_offset = 0;
	second->data.keys++;
	set_priority(second, 200);
}

TABLE(plan_blames_difference, start_with_rival,
    (plan_make(&facts, &plan), plan_require_most_writes(&facts, true, &plan),
        plan_blames_difference(&facts, &plan)))
{
	ROW(1, "Sentinel may choose an unlisted replica",
	    (second->differs = DIFFERENCE_UNSAFE, facts.unlisted = true), !result);
	ROW(1, "there is no culprit", USUAL, !result);
	ROW(1, "the verdict is about a rival", change_port(second),
	    result && plan.verdict == PLAN_RIVAL);
	ROW(1, "the rival is listed twice",
	    (second->differs = DIFFERENCE_UNSAFE, second->listed.host = first->listed.host),
	    !result && plan.verdict == PLAN_TWICE);
	ROW(1, "a replica with more writes is passed over",
	    (change_port(second), set_priority(second, 200), set_offset(second, 950)),
	    !result && plan.verdict == PLAN_PASSES_OVER);
	ROW(1, "nothing ranks the copies", (change_port(second), restart_with_other_keys()),
	    !result && plan.verdict == PLAN_UNRANKED);
	ROW(2, "the rival would evict keys", second->differs = DIFFERENCE_UNSAFE, result);
	ROW(3, "the rival is a second entry",
	    (second->twice = true, second->node = -1, second->unfit = "no node"), result);
	ROW(3, "it is the entry at its node's address",
	    (second->twice = true, second->unfit = "maintenance"), !result);
	ROW(3, "it has one entry, and no node", (second->node = -1, second->unfit = "no node"),
	    !result);
	ROW(4, "the rival has another port", change_port(second), result);
	ROW(4, "its node is unfit for another reason", second->unfit = "maintenance", !result);
	ROW(4, "it has another port, but also lacks writes",
	    (change_port(second), set_offset(second, 700)), !result);
}

/* The second replica has the most writes, but is not eligible yet. */
static void
start_with_syncing(void)
{
	start();
	set_offset(second, 950);
	second->data.syncing = true;
}

TABLE(is_worth_waiting_for, start_with_syncing,
    (plan_once(&facts, &plan), is_worth_waiting_for(&facts, &plan, 1)))
{
	ROW(1, "it reports priority 0", second->priority = 0, !result);
	ROW(1, "only Sentinel still lists priority 0", second->listed.priority = 0, result);
	ROW(1, "it is busy, and listed with another priority",
	    (silence(second), second->busy = true), result);
	REDUNDANT(1, "(!r->answered && r->listed.priority == 0)",
	    "rule 2 needs a listed priority, and rule 3 an answer");
	ROW(2, "it is busy", (silence(second), second->busy = true), result);
	ROW(2, "it is silent, but not busy", silence(second), !result);
	ROW(2, "it is busy, but Sentinel sees it down",
	    (silence(second), second->busy = second->listed.down = true), !result);
	ROW(3, "its obstacle will last",
	    (second->data.syncing = false, second->unfit = "maintenance"), !result);
	ROW(3, "it is listed as down, and is loading",
	    second->listed.down = second->data.loading = true, !result);
	REDUNDANT(3, "!r->answered", "without an answer its data is all zero, which fails rule 4");
	ROW(4, "it has more writes", USUAL, result);
	ROW(4, "it has just as many", set_offset(second, 900), !result);
	ROW(4, "there is no target", set_offset(first, 700), !result && plan.target == -1);
}

static bool
has_rank(int priority, uint64_t offset)
{
	return rank.priority == priority && rank.offset == offset;
}

TABLE(find_best_rank, start, (rank = find_best_rank(&facts, first), 0))
{
	ROW(1, "it is hidden and unknown", (first->hidden = true, first->priority = -1),
	    has_rank(1, UINT64_MAX));
	ROW(1, "it is hidden, but has answered", first->hidden = true, has_rank(100, 900));
	ROW(1, "it is listed, but reports no priority", first->priority = -1, has_rank(100, 900));
	ROW(2, "its offset advances", facts.settled = false, has_rank(100, UINT64_MAX));
	ROW(2, "it is silent", silence(first), has_rank(100, UINT64_MAX));
	ROW(3, "Sentinel lists priority 0", first->listed.priority = 0, has_rank(100, 900));
	ROW(3, "it reports priority 0", first->priority = 0, has_rank(100, 500));
	REDUNDANT(3, "r->hidden",
	    "facts.c lists it with its own priority and offset 0, so rule 4 agrees");
	ROW(4, "the listed rank is better", first->listed.priority = 10, has_rank(10, 500));
	ROW(4, "the next rank is better", USUAL, has_rank(100, 900));
}

TABLE(find_worst_rank, start, (rank = find_worst_rank(&facts, first), 0))
{
	ROW(1, "it is hidden and unknown", (first->hidden = true, first->priority = -1),
	    has_rank(INT_MAX, 0));
	ROW(1, "it is hidden, but has answered", first->hidden = true, has_rank(100, 900));
	ROW(1, "it is listed, but reports no priority", first->priority = -1, has_rank(100, 900));
	ROW(2, "its offset advances", facts.settled = false, has_rank(100, 0));
	ROW(3, "it is hidden", (first->hidden = true, first->listed.age_ms = 0),
	    has_rank(INT_MAX, 0));
	ROW(4, "the INFO is old", first->listed.age_ms = REFRESHED_MS + 1, has_rank(100, 900));
	ROW(5, "the listed rank is worse", first->listed.age_ms = REFRESHED_MS, has_rank(100, 500));
	ROW(5, "the next rank is worse", (first->listed.age_ms = 0, first->priority = 200),
	    has_rank(200, 900));
}

/* The first replica lacks the master's last write, and the second does not answer. */
static void
start_with_silent(void)
{
	start();
	facts.end.written = (struct position){ LINEAGE, 950 };
	silence(second);
}

TABLE(is_left_to_sentinel, start_with_silent, is_left_to_sentinel(&facts, second, first))
{
	ROW(1, "it is busy", second->busy = true, !result);
	ROW(1, "it answers svipd, but Sentinel's ping is overdue",
	    (*second = *first, second->listed.pong_ms = PONG_SAFE_MS + 1), !result);
	ROW(2, "its node is unfit", second->unfit = "maintenance", !result);
	ROW(2, "the target is named", svip_host_addr(&first->listed.host, &facts.to), !result);
	ROW(3, "the target has all writes", set_offset(first, 950), !result);
	ROW(3, "it lacks the last write", set_offset(first, 949), result);
	ROW(3, "nothing shows what the master had",
	    (facts.needed = facts.end.written = (struct position){ 0 }, facts.any_offset = true),
	    result);
	ROW(4, "it is preferred, and was seen level",
	    (second->listed.priority = 10, second->listed.offset = 900), result);
	ROW(5, "it is preferred, and may have fewer", second->listed.priority = 10, !result);
	ROW(5, "only more writes would put it first", USUAL, result);
}

TABLE(plan_with_steering, start, (plan_with_steering(&facts, false, &plan), plan.verdict))
{
	ROW(1, "a replica is listed twice", second->listed.host = first->listed.host,
	    result == PLAN_TWICE && plan.culprit == 1);
	ROW(2, "Sentinel prefers one that is behind",
	    (set_priority(second, 10), set_offset(second, 700)),
	    result == PLAN_STEER && plan.target == 0);
	ROW(2, "the target cannot be steered", (start_with_rival(), set_offset(second, 700)),
	    result == PLAN_RIVAL);
	ROW(2, "Sentinel may also choose an unlisted replica",
	    (set_priority(second, 10), set_offset(second, 700), facts.unlisted = true),
	    result == PLAN_UNLISTED);
	ROW(3, "the named replica is behind",
	    (svip_host_addr(&second->listed.host, &facts.to), set_offset(second, 700)),
	    result == PLAN_NOT_TARGET && plan.culprit == 1);
	ROW(3, "it is eligible",
	    (svip_host_addr(&second->listed.host, &facts.to), set_priority(second, 10)),
	    result == PLAN_GO);
	ROW(3, "nothing shows what it must have",
	    (svip_host_addr(&second->listed.host, &facts.to), facts.needed.replid = 0),
	    result == PLAN_NO_POSITION);
	ROW(3, "all are behind, and none is named", facts.needed.offset = 901,
	    result == PLAN_NONE_ELIGIBLE);
}

TABLE(plan_by_data, start_with_rival, (plan_by_data(&facts, &plan), plan.verdict))
{
	ROW(1, "a replica is busy", (silence(second), second->busy = facts.patient = true),
	    result == PLAN_WAIT && plan.culprit == 1);
	ROW(2, "Sentinel insists on one with fewer writes", set_offset(second, 850),
	    result == PLAN_GO && plan.target == 1);
	ROW(2, "it can be steered away from that one",
	    (set_offset(second, 850), first->steerable = true),
	    result == PLAN_STEER && plan.target == 0);
	REDUNDANT(2, "f->data_first", "otherwise the second plan only repeats the first");
}

TABLE(has_writes_to_keep, start, has_writes_to_keep(&facts, first, counts_any_node))
{
	ROW(1, "it is loading", first->data.loading = true, !result);
	ROW(2, "it has priority 0", set_priority(first, 0), !result);
	ROW(2, "the caller counts that, too", (set_priority(first, 0), counts_any_node = true),
	    result);
	ROW(2, "it could be promoted", USUAL, result);
	ROW(3, "it is a foreign master",
	    (first->data.master = true, first->data.at.replid = OTHER_LINEAGE), !result);
	ROW(3, "it was promoted from this lineage",
	    (first->data.master = true, first->data.fork = first->data.at,
	        first->data.at.replid = OTHER_LINEAGE),
	    result);
	ROW(3, "it is a replica that has restarted without an offset",
	    first->data.at = ((struct position){ OTHER_LINEAGE, 0 }), result);
}

static void
start_with_worse(void)
{
	start();
	first->differs = DIFFERENCE_WORSE;
}

TABLE(try_stricter_plan, start_with_worse,
    (plan_by_data(&facts, &plan), try_stricter_plan(&facts, &plan)))
{
	ROW(1, "the difference is harmless", first->differs = DIFFERENCE_WARNING, !result);
	ROW(1, "it is not", USUAL, result && plan.verdict == PLAN_STEER && plan.target == 1);
	ROW(2, "Sentinel cannot be steered to the other", second->steerable = false, !result);
	ROW(3, "the other has fewer writes", set_offset(second, 850), !result && plan.target == 0);
	ROW(3, "the other has just as many", USUAL, result && plan.target == 1);
	ROW(3, "the other lags behind a live master",
	    (set_offset(second, 850), facts.settled = facts.data_first = false),
	    result && plan.target == 1);
}
