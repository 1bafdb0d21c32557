/* SPDX-License-Identifier: BSD-2-Clause */
/* The rules for a blackout. Clients may wait only while the last master is away. */
#include "search.h"

/* Sentinel chooses by chance among copies that it cannot rank, so a control run is repeated. */
enum { CONTROL_RUNS = 6 };

static int
count_tolerated_writes(const struct schedule *s)
{
	return BOUND_MS / TICK_MS * (s->bypass ? 2 : 1);
}

static int
find_least_lack(const struct blackout_result *r)
{
	int least = r->lost;

	for (int h = 0; h < HOSTS; h++) {
		if (r->lacks[h] != -1)
			least = MIN(least, r->lacks[h]);
	}
	return least;
}

static bool
has_returned_with_files(const struct schedule *s)
{
	return s->blackout.fate == RETURNS_IN_TIME || s->blackout.fate == RETURNS_LATE;
}

/* A master that returns in time may be back before the other copies, as with Sentinel alone. */
static bool
has_returned_late_with_less(const struct schedule *s, const struct blackout_result *r)
{
	return s->blackout.fate != NEVER_RETURNS && s->blackout.fate != RETURNS_IN_TIME &&
	       r->lacks[r->last_master] > find_least_lack(r) + count_tolerated_writes(s);
}

static bool
check_service(const struct blackout_result *r)
{
	if (r->server == NOBODY)
		verdict_broken(ENDS_WELL, NO_EXCEPTION, "nobody serves the clients in the end");
	else if (r->forced && r->noted == 0)
		verdict_broken(ENDS_WELL, r->was_blocked ? EARLIER_BLOCK : ELECTION_FAILED,
		    "no survivor has a note, but the clients have waited for a person");
	return r->server != NOBODY;
}

/* A note makes the clients wait for the last master. */
static void
check_wait(const struct schedule *s, const struct blackout_result *r)
{
	int its_lack = r->lacks[r->last_master];

	if (r->noted != 0 && has_returned_with_files(s) && r->lost > its_lack)
		verdict_broken(MOST_DATA, r->had_unblockable ? UNBLOCKABLE : NO_EXCEPTION,
		    "%d writes are lost, but the last master has returned and lacked only %d",
		    r->lost, its_lack);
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
	int best = r->server;

	for (int h = 0; h < HOSTS; h++) {
		if (r->lacks[h] != -1 && r->lacks[h] < r->lacks[best])
			best = h;
	}
	if (s->disk[best] != AOF)
		return false;
	return has_outlived_note(s, r, best) || has_outlived_note(s, r, r->server);
}

static enum exception
excuse_loss(const struct schedule *s, const struct blackout_result *r)
{
	if (r->served_alone)
		return r->had_unblockable ? UNBLOCKABLE : NO_EXCEPTION;
	if (r->server != r->last_master && r->lost == r->lacks[r->server] && is_choice_blind(s, r))
		return COPY_UNRANKED;
	return s->syncs_by_disk ? COPIED_AT_ONCE : NO_EXCEPTION;
}

/* If svipd chooses in place of the last master, it must take the best copy. */
static void
check_choice(const struct schedule *s, const struct blackout_result *r)
{
	bool has_chosen = r->forced || (!r->served_alone && has_returned_late_with_less(s, r));

	if (has_chosen && r->lost > find_least_lack(r) + count_tolerated_writes(s))
		verdict_broken(MOST_DATA, excuse_loss(s, r),
		    "%d writes are lost, but the best copy lacked only %d", r->lost,
		    find_least_lack(r));
}

static void
check_advice(const struct blackout_result *r)
{
	if (r->told_to_wait)
		verdict_broken(TRUTH, NO_EXCEPTION,
		    "status says to wait for the failover, although every replica has restarted");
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

	if (!verdict_wanted(NO_HARM) || excess <= find_least_lack(r))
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
	if (!check_service(&r))
		return;
	check_wait(s, &r);
	check_choice(s, &r);
	check_advice(&r);
	check_harm(s, &r);
}
