/* SPDX-License-Identifier: BSD-2-Clause */
/* "Truth" of the history: it reports no loss that did not happen, and denies none that did. */
#include <jansson.h>
#include <string.h>

#include "search.h"

enum { SAMPLE_MS = 400 };

static bool
is_alarm(const char *loss)
{
	return strcmp(loss, "lost") == 0 || strcmp(loss, "unrelated") == 0 ||
	       strcmp(loss, "restart") == 0;
}

/* A master that never served the client passes its loss on to the next one that did. It may
 * also have had the writes that an earlier one lacked, which are gone only when it is replaced. */
static bool
has_lost(const struct outcome *o, int64_t epoch)
{
	bool served = false, lost_earlier = false;
	int64_t last_epoch = 0;

	/* The ledger does not know which failover has lost these. */
	if (o->lost_bypassing > 0)
		return true;
	for (const struct takeover *t = o->takeover; t < o->takeover + o->n_takeovers; t++) {
		bool lost = t->lost > 0 || t->emptied || t->lost_unacknowledged;

		if (t->epoch < epoch) {
			lost_earlier = lost;
			last_epoch = t->epoch;
		} else if (t->epoch == epoch || !served) {
			if (lost)
				return true;
			served = true;
		}
	}
	return lost_earlier && last_epoch < epoch - 1;
}

/* Nothing shows that a replica had every write if it is empty, or was down at the last one. */
static enum exception
excuse_alarm(const struct outcome *o, int64_t epoch, bool unrelated)
{
	for (const struct takeover *t = o->takeover; t < o->takeover + o->n_takeovers; t++) {
		bool was_down = events_touched(
		    REDIS_DOWN, BIT(t->to), t->last_served, t->last_served + SAMPLE_MS);

		if (t->epoch >= epoch)
			return unrelated && (t->keys == 0 || was_down) ? SYNC_UNPROVEN
			                                               : NO_EXCEPTION;
	}
	return NO_EXCEPTION;
}

/* The writes were lost in a restart, together with the samples of every svipd. */
static enum exception
excuse_denial(const struct takeover *t)
{
	EACH_HOST(h)
	{
		if (world->host[h].running &&
		    !events_touched(HOST_DOWN, BIT(h), t->last_served, t->at))
			return NO_EXCEPTION;
	}
	return t->source_lost_data ? LOST_AT_BOOT : NO_EXCEPTION;
}

/* A warning has raised its alert even if the history is corrected later. */
static void
check_warnings(const struct outcome *o)
{
	int n, epoch;
	const struct line *all = world_lines(&n);

	for (const struct line *l = all; l < all + n; l++) {
		if (strstr(l->text, "the master moved to") != NULL &&
		    sscanf(l->text, "svipd.%*c warning: %*s the master moved to %*s at epoch %d",
		        &epoch) == 1 &&
		    !has_lost(o, epoch))
			verdict_broken(TRUTH,
			    excuse_alarm(o, epoch, strstr(l->text, "not replicating") != NULL),
			    "nothing is lost, but: %s", l->text);
	}
}

static void
check_move(int h, const json_t *move, const struct outcome *o)
{
	const char *loss = json_string_value(json_object_get(move, "loss")) ?: "";
	json_int_t epoch = json_integer_value(json_object_get(move, "epoch"));

	for (const struct takeover *t = o->takeover; t < o->takeover + o->n_takeovers; t++) {
		if (strcmp(loss, "none") == 0 && t->epoch == epoch && t->promotions == 1 &&
		    t->promotion.happened && t->lost > 0)
			verdict_broken(TRUTH, excuse_denial(t),
			    "svipd.%c says that epoch %d has lost nothing, but it lost %d writes",
			    'A' + h, (int)epoch, t->lost);
	}
	if (is_alarm(loss) && !has_lost(o, epoch))
		verdict_broken(TRUTH, excuse_alarm(o, epoch, strcmp(loss, "unrelated") == 0),
		    "nothing is lost, but svipd.%c says of epoch %d: %s", 'A' + h, (int)epoch,
		    json_string_value(json_object_get(move, "loss_text")));
}

void
rule_true_history(const struct schedule *s, const struct outcome *o)
{
	for (int h = 0; h < s->hosts && has_redis(s, h); h++) {
		json_t *answer = json_loads(svipctl(h, "history"), 0, NULL);
		const json_t *moves = json_object_get(answer, "moves");

		CHECK(json_is_array(moves));
		for (size_t i = 0; i < json_array_size(moves); i++)
			check_move(h, json_array_get(moves, i), o);
		json_decref(answer);
	}
	check_warnings(o);
}
