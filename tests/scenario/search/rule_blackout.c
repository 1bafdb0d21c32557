/* SPDX-License-Identifier: BSD-2-Clause */
/* The rules for a blackout. Clients may wait only for the last master, and no copy is lost. */
#include "search.h"

/* Sentinel chooses by chance among copies that it cannot rank, so a control run is repeated. */
enum { CONTROL_RUNS = 6 };

static int
count_tolerated_writes(const struct schedule *s)
{
	return BOUND_MS / TICK_MS * (s->bypass ? 2 : 1);
}

/* Returns the host that has started with the most data. */
static int
find_best_copy(const struct blackout_result *r)
{
	int best = r->server;

	for (int h = 0; h < HOSTS; h++) {
		if (r->lacks[h] != -1 && r->lacks[h] < r->lacks[best])
			best = h;
	}
	return best;
}

static bool
has_returned_with_files(const struct schedule *s)
{
	return s->blackout.fate == RETURNS_IN_TIME || s->blackout.fate == RETURNS_LATE;
}

/* No heartbeat has shown on which node that master runs, so nobody misses its svipd. */
static bool
is_master_unattended(const struct schedule *s, const struct blackout_result *r)
{
	return s->announces && s->blackout.fate == EMPTY_WITHOUT_SVIPD &&
	       master() == r->last_master;
}

static bool
check_service(const struct schedule *s, const struct blackout_result *r)
{
	if (r->promotion != NO_HANG)
		verdict_broken(ENDS_WELL,
		    r->promotion == HUNG_IN_LOAD ? PROMOTION_HUNG : NO_EXCEPTION,
		    "the clients have waited for a promotion that did not come");
	if (r->server == NOBODY)
		verdict_broken(ENDS_WELL, is_master_unattended(s, r) ? NODE_UNKNOWN : NO_EXCEPTION,
		    "nobody serves the clients in the end");
	else if (r->forced && r->noted == 0 && r->promotion == NO_HANG)
		verdict_broken(ENDS_WELL, r->was_blocked ? EARLIER_BLOCK : ELECTION_FAILED,
		    "no survivor has a note, but the clients have waited for a person");
	return r->server != NOBODY;
}

/* Returns true if this host's Redis may have got further than svipd can learn from its note. */
static bool
has_outlived_note(const struct schedule *s, const struct blackout_result *r, int h)
{
	const struct blackout *b = &s->blackout;
	bool has_outlived = !(r->noted & BIT(h)) || s->boot[h].svipd_after_load;

	for (const struct blackout_step *step = b->step; step < b->step + b->n_steps; step++) {
		if (step->host == h && step->action != SHUTS_DOWN)
			has_outlived |= step->action != LOSES_REDIS && step->action != BOOTS;
	}
	return has_outlived;
}

/* Returns true if no offset and no note shows that another copy was better than the server's. */
static bool
is_choice_blind(const struct schedule *s, const struct blackout_result *r)
{
	int best = find_best_copy(r);

	if (s->disk[best] != AOF)
		return false;
	return has_outlived_note(s, r, best) || has_outlived_note(s, r, r->server);
}

/* For a survivor that Sentinel has promoted while the last master was away. */
static enum exception
excuse_sentinels_choice(const struct schedule *s, const struct blackout_result *r)
{
	if (r->latecomers & (BIT(find_best_copy(r)) | r->noted) && (r->noted & ~r->latecomers) == 0)
		return BOOTED_LATE;
	if (r->had_unblockable)
		return UNBLOCKABLE;
	if (r->noted == 0)
		return r->lacks[r->server] == ALL_DATA ? EMPTY_PROMOTED : UNRECORDED;
	return s->announces ? NODE_UNKNOWN : NO_EXCEPTION;
}

static enum exception
excuse_loss(const struct schedule *s, const struct blackout_result *r)
{
	bool is_survivors_copy = r->server != r->last_master && r->lost == r->lacks[r->server];

	if (r->served_alone)
		return excuse_sentinels_choice(s, r);
	if (is_survivors_copy && is_choice_blind(s, r))
		return COPY_UNRANKED;
	if (is_survivors_copy && s->announces)
		return NODE_UNKNOWN;
	return s->syncs_by_disk ? COPIED_AT_ONCE : NO_EXCEPTION;
}

/* A note makes the clients wait for the last master. */
static void
check_wait(const struct schedule *s, const struct blackout_result *r)
{
	int its_lack = r->lacks[r->last_master];

	if (r->noted != 0 && has_returned_with_files(s) && r->lost > its_lack)
		verdict_broken(MOST_DATA,
		    r->served_alone || r->had_unblockable ? excuse_sentinels_choice(s, r)
		                                          : NO_EXCEPTION,
		    "%d writes are lost, but the last master has returned and lacked only %d",
		    r->lost, its_lack);
}

/* Whoever has chosen the master, it must have the data of the best copy that has returned. */
static void
check_data(const struct schedule *s, const struct blackout_result *r)
{
	int best = find_best_copy(r);

	if (r->lost > r->lacks[best] + count_tolerated_writes(s))
		verdict_broken(MOST_DATA, excuse_loss(s, r),
		    "%d writes are lost, but redis.%c lacked only %d", r->lost, 'A' + best,
		    r->lacks[best]);
}

static void
check_advice(const struct blackout_result *r)
{
	if (r->told_to_wait)
		verdict_broken(TRUTH, NO_EXCEPTION,
		    "status says to wait for the failover, although every replica has restarted");
	if (r->was_misled)
		verdict_broken(
		    TRUTH, NO_EXCEPTION, "status advises a forced handover, which is refused");
	if (r->forced && r->called_best != NOBODY && r->called_best != r->server)
		verdict_broken(TRUTH, NO_EXCEPTION, "status calls %c the best, but %c is promoted",
		    'A' + r->called_best, 'A' + r->server);
}

/* Sentinel alone must be able to lose as much with the same disks. */
static void
check_harm(const struct schedule *s, const struct blackout_result *r)
{
	static struct schedule control;
	int excess = r->lost + r->lost_later - count_tolerated_writes(s), most = 0;
	struct blackout_result alone;

	if (!verdict_wanted(NO_HARM) || excess <= r->lacks[find_best_copy(r)])
		return;
	control = *s;
	for (control.shift = 0; control.shift < CONTROL_RUNS && most < excess; control.shift++) {
		play_blackout(&control, false, &alone);
		if (alone.server == NOBODY)
			return;
		most = MAX(most, alone.lost + alone.lost_later);
	}
	if (most < excess)
		verdict_broken(NO_HARM, excuse_loss(s, r),
		    "%d writes are lost, but at most %d with Sentinel alone",
		    r->lost + r->lost_later, most);
}

void
rule_blackout(const struct schedule *s)
{
	struct blackout_result r;

	play_blackout(s, true, &r);
	verdict_measure(
	    &(struct outcome){ .outage_ms = r.outage_ms, .lost = r.lost + r.lost_later });
	for (int h = 0; h < HOSTS; h++) {
		if (r.lacks[h] != -1)
			world_record(
			    "== redis.%c has started without %d writes", 'A' + h, r.lacks[h]);
	}
	if (!check_service(s, &r))
		return;
	check_wait(s, &r);
	check_data(s, &r);
	check_advice(&r);
	check_harm(s, &r);
}
