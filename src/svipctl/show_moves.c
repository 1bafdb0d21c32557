/* SPDX-License-Identifier: BSD-2-Clause */
/* The history as one line for each move of a VIP. Must show a move once, however many nodes have
 * seen it, and never cut an address short. */
#include <string.h>
#include <time.h>

#include "field.h"
#include "show.h"
#include "util/text.h"

enum { RECENT_MS = 86400000 }; /* status and health mention a loss for so long */
enum { SAME_US = 3000000 };    /* reports this close are of one move: the nodes' clocks differ */

static json_int_t
us_of(const json_t *move)
{
	return field_int(move, "time_us", 0);
}

static bool
same(const json_t *a, const json_t *b, const char *key)
{
	return field_is(a, key, field_text(b, key, ""));
}

/* Returns true if the node saw the move happen, rather than only finding its result. */
static bool
witnessed(const json_t *move)
{
	return field_int(move, "gap_ms", -1) >= 0;
}

/*
 * Returns true if the move was witnessed and its record has an epoch. Such records, from svipd
 * 0.4.0 on, have been merged with those of the other nodes.
 */
static bool
dated(const json_t *move)
{
	return field_int(move, "epoch", -1) >= 0 && witnessed(move);
}

static bool
unexplained(const json_t *move)
{
	return field_is(move, "why", "unknown") || field_is(move, "why", "first-seen");
}

void
show_moves_merge(json_t *all, const json_t *more)
{
	json_t *move;
	size_t i;

	json_array_foreach(more, i, move) {
		size_t at = json_array_size(all);

		while (at > 0 && us_of(json_array_get(all, at - 1)) > us_of(move))
			at--;
		json_array_insert(all, at, move);
	}
}

void
show_moves_fold(json_t *all)
{
	for (size_t i = 1; i < json_array_size(all); i++) {
		const json_t *move = json_array_get(all, i), *before = NULL;
		size_t k = i;

		while (k > 0 && !same(before = json_array_get(all, k - 1), move, "name"))
			k--;
		if (k == 0 || !same(before, move, "to") ||
		    ((witnessed(move) || field_is(move, "why", "svipd-started")) &&
		        us_of(move) - us_of(before) > SAME_US))
			continue;
		/* Of two reports of the same move, keep the one with more information. */
		json_array_remove(all,
		    dated(move) != dated(before) ? (dated(move) ? k - 1 : i)
		    : witnessed(move) != witnessed(before)
		        ? (witnessed(move) ? k - 1 : i)
		        : (unexplained(before) && us_of(move) - us_of(before) <= SAME_US ? k - 1
		                                                                         : i));
		i--;
	}
}

static const char *
size_text(json_int_t bytes)
{
	if (bytes < 10000)
		return text_of("%lld B", bytes);
	return bytes < 10000000 ? text_of("%lld kB", bytes / 1000)
	                        : text_of("%lld MB", bytes / 1000000);
}

/*
 * Describes the data that a Redis restart has lost. The key counts give only an estimate, because
 * keys may also have been changed or deleted.
 */
static const char *
restart_text(const json_t *move)
{
	json_int_t left = field_int(move, "keys_left", 0),
	           before = field_int(move, "keys_before", 0);

	if (left >= before)
		return "recent writes";
	return left == 0 ? "all keys" : text_of("~%lld of %lld keys", before - left, before);
}

static const char *
lost_text(const json_t *move)
{
	json_int_t ms = field_int(move, "lost_ms", -1);

	if (field_is(move, "loss", "none"))
		return "nothing";
	if (field_is(move, "loss", "none-known"))
		return "none known";
	if (field_is(move, "loss", "unrelated"))
		return ms > 0 ? text_of(">= %s", text_age(ms)) : "maybe all";
	if (field_is(move, "loss", "restart"))
		return restart_text(move);
	if (!field_is(move, "loss", "lost"))
		return field_text(move, "loss", "-");
	return text_of("%s%s%s", field_true(move, "loss_final") ? "" : ">= ",
	    size_text(field_int(move, "lost_bytes", 0)),
	    ms < 0 ? "" : text_of(", ~%s", text_age(max_ms(ms, 100))));
}

static const char *
cause_text(const json_t *move)
{
	const char *why = field_text(move, "why", "-");
	const char *handover = field_is(move, "handover", "operator") ? "handover"
	                       : field_is(move, "handover", "forced") ? "forced handover"
	                       : field_is(move, "handover", "stop")   ? "handover on stop"
	                                                              : NULL;

	if (strcmp(why, "switchover") == 0)
		return handover ?: field_text(move, "trigger", why);
	if (strcmp(why, "redis-down") == 0 && field_is(move, "trigger", "redis-restarted"))
		why = "redis-restarted";
	if (field_int(move, "hung_ms", 0) > 0)
		why = text_of("%s (hung %s)", why, field_age(move, "hung_ms"));
	return handover != NULL ? text_of("%s, %s", why, handover) : why;
}

static const char *
gap_text(const json_t *move)
{
	json_int_t gap = field_int(move, "gap_ms", -1);
	json_int_t most_s = (field_int(move, "gap_max_ms", 0) + 999) / 1000;

	if (most_s >= 36000)
		return text_of("<= %lld h", (most_s + 3599) / 3600);
	if (most_s > 0)
		return most_s < 600 ? text_of("<= %lld s", most_s)
		                    : text_of("<= %lld min", (most_s + 59) / 60);
	return gap >= 0 && gap < 1000 ? text_of("%lld ms", gap) : field_age(move, "gap_ms");
}

static const char *
refused_text(const json_t *move)
{
	json_int_t ms = field_int(move, "refused_ms", 0);

	return ms > 0 ? text_of("~%s", text_age(max_ms(ms, 100))) : "-";
}

static const char *
cell(const json_t *move, const char *key)
{
	if (strcmp(key, "loss") == 0)
		return lost_text(move);
	if (strcmp(key, "refused_ms") == 0)
		return refused_text(move);
	return strcmp(key, "why") == 0 ? cause_text(move) : field_text(move, key, "-");
}

static int
widest(const json_t *all, const char *key, const char *title)
{
	size_t i, n = strlen(title);
	const json_t *move;

	json_array_foreach(all, i, move) {
		size_t len = strlen(cell(move, key));

		n = len > n ? len : n;
	}
	return (int)n;
}

void
show_moves(const struct out *o, const json_t *a)
{
	const json_t *all = json_object_get(a, "moves"), *move;
	const int name = widest(all, "name", "INSTANCE"), from = widest(all, "from", "FROM"),
	          to = widest(all, "to", "TO"), why = widest(all, "why", "WHY"),
	          lost = widest(all, "loss", "LOST");
	const bool requests = widest(all, "requested_by", "") > 1;
	const bool refusals = widest(all, "refused_ms", "") > 1;
	char day[32], before[32] = "", hour[16];
	size_t i;

	if (all == NULL) { /* svipd before 0.3.0 */
		show_history(o, a);
		return;
	}
	if (json_array_size(all) == 0) {
		fputs("no VIP has moved yet; -v shows the state changes\n", o->file);
		return;
	}
	fprintf(o->file, "TIME      %-*s  %-*s  %-*s  %-*s  WITHOUT VIP  %s%-*s%s\n", name,
	    "INSTANCE", from, "FROM", to, "TO", why, "WHY", refusals ? "WRITES REFUSED  " : "",
	    requests ? lost : 0, "LOST", requests ? "  REQUESTED BY" : "");
	json_array_foreach(all, i, move) {
		time_t when = (time_t)(us_of(move) / 1000000);
		const char *by = field_text(move, "requested_by", NULL);
		struct tm tm;

		if (localtime_r(&when, &tm) == NULL)
			memset(&tm, 0, sizeof(tm));
		strftime(day, sizeof(day), "%Y-%m-%d", &tm);
		strftime(hour, sizeof(hour), "%H:%M:%S", &tm);
		if (strcmp(day, before) != 0)
			fprintf(o->file, "%s\n", strcpy(before, day));
		fprintf(o->file, "%s  %-*s  %-*s  %-*s  %-*s  ", hour, name,
		    field_text(move, "name", "?"), from, field_text(move, "from", "-"), to,
		    field_text(move, "to", "-"), why, cell(move, "why"));
		fprintf(o->file, "%-11s  ", gap_text(move));
		if (refusals)
			fprintf(o->file, "%-14s  ", refused_text(move));
		if (by != NULL)
			fprintf(o->file, "%-*s  %s\n", lost, lost_text(move), by);
		else
			fprintf(o->file, "%s\n", lost_text(move));
	}
}

void
show_moves_and_steps(const struct out *o, const json_t *a)
{
	if (json_array_size(json_object_get(a, "moves")) > 0) {
		show_moves(o, a);
		fputc('\n', o->file);
	}
	show_history(o, a);
}

const char *
show_moves_loss(const json_t *status)
{
	const json_t *in, *latest = NULL;
	size_t i, n = 0;

	json_array_foreach(json_object_get(status, "instances"), i, in) {
		const json_t *move = json_object_get(in, "last_loss");

		if (field_int(move, "age_ms", RECENT_MS) >= RECENT_MS)
			continue;
		if (n++ == 0 || us_of(move) > us_of(latest))
			latest = move;
	}
	if (latest == NULL)
		return NULL;
	return text_of("%s %s %s ago, and %s%s", field_text(latest, "name", "?"),
	    field_is(latest, "loss", "restart") ? "resumed" : "failed over",
	    field_age(latest, "age_ms"), field_text(latest, "loss_text", "?"),
	    n > 1 ? text_of(" (%zu more in svipctl history)", n - 1) : "");
}
