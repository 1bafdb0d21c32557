/* SPDX-License-Identifier: BSD-2-Clause */
/* The rules that say when a node shares a peer's doubt, and when it waives its block. */
#include "priority/doubt.c"

#include "table.h"

enum { LINEAGE = 1, EPOCH = 7 };
enum { OWN, RIVAL, THIRD, COPIES };

static struct master_view view;
static struct dataset data;
static struct doubt state;
static struct doubt_facts facts;
static struct doubt_copy copies[COPIES];

/* All hosts were down. This one has crashed, a peer has a note, and the master is still away. */
static void
start_after_crash(void)
{
	view = (struct master_view){ .majority = true, .epoch = EPOCH };
	data = (struct dataset){ .keys = 9, .unlinked_s = INT32_MAX };
	state = (struct doubt){ .note.kind = DOUBT_NONE };
	facts = (struct doubt_facts){ .master = &view, .data = &data, .peer_doubts = true };
}

TABLE(doubt_may_share, start_after_crash, doubt_may_share(&state, &facts))
{
	ROW(1, "no peer has a note", facts.peer_doubts = false, !result);
	ROW(1, "it has a note of its own", state.note.kind = DOUBT_OWN, !result);
	ROW(1, "only its Redis has restarted", state.had_contact = true, !result);
	ROW(2, "the master is away", USUAL, result);
	ROW(2, "the master answers", view.well = true, !result);
	ROW(2, "no majority names a master", view.majority = false, !result);
	ROW(2, "the local Redis is named", view.me = true, !result);
	ROW(2, "it has followed the master since its start", data.unlinked_s = 3, !result);
}

static struct doubt_copy
make_noted_copy(uint64_t epoch, uint64_t offset)
{
	return (struct doubt_copy){ .runs = true,
		.reported = true,
		.data = { .keys = 9,
		    .unlinked_s = INT32_MAX,
		    .past = { .knows_epoch = true, .epoch = epoch, .at = { LINEAGE, offset } } } };
}

/* Its note is from the same epoch, but the master has restarted between the two stops. */
static struct doubt_copy
make_unranked_copy(bool unblockable)
{
	struct doubt_copy copy = make_noted_copy(EPOCH, 500);

	copy.data.past.at.replid = LINEAGE + 2;
	copy.data.keys++;
	copy.unblockable = unblockable;
	return copy;
}

/* The master is away. A former master is loading its older data, so that nobody can block it. */
static void
start_with_rival(void)
{
	start_after_crash();
	copies[OWN] = make_noted_copy(EPOCH, 900);
	copies[RIVAL] = make_noted_copy(EPOCH - 1, 500);
	copies[RIVAL].unblockable = true;
	copies[THIRD] = (struct doubt_copy){ .runs = false };
}

static void
lose_rivals_svipd(uint64_t listed_offset)
{
	copies[RIVAL] = (struct doubt_copy){
		.runs = true, .unblockable = true, .data = { .at.offset = listed_offset, .keys = 1 }
	};
}

TABLE(doubt_must_waive, start_with_rival, doubt_must_waive(copies, COPIES, OWN, &view))
{
	ROW(1, "the master answers", view.well = true, !result);
	ROW(1, "no majority names a master", view.majority = false, !result);
	ROW(1, "the local Redis is down", (copies[OWN].runs = false, lose_rivals_svipd(900)),
	    !result);
	ROW(2, "it has missed a failover", view.epoch++, !result);
	ROW(2, "its note has no epoch", copies[OWN].data.past.knows_epoch = false, !result);
	ROW(3, "a third copy has got further", copies[THIRD] = make_noted_copy(EPOCH, 901),
	    !result);
	ROW(3, "that copy is down",
	    (copies[THIRD] = make_noted_copy(EPOCH, 901), copies[THIRD].runs = false), result);
	ROW(3, "a Redis without svipd has got further", lose_rivals_svipd(901), !result);
	ROW(3, "it has got as far", lose_rivals_svipd(900), result);
	ROW(3, "it shows no offset", lose_rivals_svipd(0), !result);
	ROW(3, "it shows that it is empty", (lose_rivals_svipd(0), copies[RIVAL].data.keys = 0),
	    result);
	ROW(3, "nothing ranks the other copy", copies[RIVAL] = make_unranked_copy(true), !result);
	ROW(3, "such a copy is blocked", copies[THIRD] = make_unranked_copy(false), result);
	ROW(3, "only its own Redis cannot be blocked",
	    (copies[OWN].unblockable = true, copies[RIVAL].unblockable = false), !result);
	ROW(4, "Sentinel could promote the former master", USUAL, result);
	ROW(4, "that has been blocked", copies[RIVAL].unblockable = false, !result);
}
