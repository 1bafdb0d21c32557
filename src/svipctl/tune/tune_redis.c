/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Applies the recommended settings to a running Redis, and then saves them. Must change no value
 * that is fine, and set none that makes the master refuse writes.
 */
#include "tune_in.h"

#include <stdio.h>

#include "util/text.h"

struct setting {
	enum recommended_key key;
	const char *name;
	struct recommendation rule;
	int running, at_start; /* the second is that of the next start */
	bool must_set, must_save;
	struct next_start_setting saved;
};

static int
get_built_in_value(const struct tune_server *s, const struct setting *x)
{
	return x->key == RECOMMENDED_DISKLESS && s->before_7 ? 0 : x->rule.built_in;
}

/* Returns false if this version lacks the setting, or it cannot be read. */
static bool
read_setting(struct tune *t, struct tune_server *s, struct setting *x)
{
	const char *value, *why = tune_server_get(s, x->name, &value);

	x->running = x->at_start = config_value_number(value);
	if (value != NULL && s->file[0] != '\0') {
		why = tune_save_find(s, x->name, x->rule.alias, &x->saved);
		x->at_start = x->saved.line.is_found ? tune_save_parse_number(x->saved.line.value)
		                                     : get_built_in_value(s, x);
		x->must_save = !recommendation_accepts(&x->rule, x->at_start);
	}
	x->must_set = !recommendation_accepts(&x->rule, x->running);
	if (why != NULL)
		tune_leave(t, s->name, x->name, why, "correct that; " TUNE_AGAIN);
	return value != NULL && why == NULL;
}

/* Returns true if min-replicas-to-write does no harm. Otherwise it records why it is left. */
static bool
may_require_replica(struct tune *t, struct tune_server *s)
{
	const char *name = recommended_name(RECOMMENDED_MIN_REPLICAS), *why;

	if (s->may_restart_early) {
		tune_leave(t, s->name, name,
		    "without RestartSec=1, a crash would cost seconds of NOREPLICAS errors",
		    "correct the unit first; " TUNE_AGAIN);
		return false;
	}
	why = tune_replicas_check_count(t, s);
	if (why != NULL)
		tune_leave(t, s->name, name, why,
		    "wait until two replicas on other nodes are connected; " TUNE_AGAIN);
	return why == NULL;
}

/* Returns true if the change is safe and will succeed. Otherwise it records why it is left. */
static bool
may_change(struct tune *t, struct tune_server *s, const struct setting *x)
{
	if (x->must_save && !tune_save_is_possible(t, s, x->name))
		return false;
	if (x->must_set && !tune_server_may_set(t, s, x->name))
		return false;
	return x->key != RECOMMENDED_MIN_REPLICAS || may_require_replica(t, s);
}

static bool
change_setting(struct tune *t, struct tune_server *s, const struct setting *x)
{
	const char *why = NULL;
	char value[16];

	snprintf(value, sizeof(value), "%s", recommendation_format(&x->rule, x->rule.least));
	if (tune_begin(
	        t, &(struct tune_change){ x->must_set ? s->name : s->file, x->name,
	               recommendation_format(&x->rule, x->must_set ? x->running : x->at_start),
	               value, x->rule.effect, x->rule.price })) {
		why = x->must_set ? tune_server_set(s, x->name, value) : NULL;
		if (why == NULL && x->must_save)
			why = tune_save_setting(s, x->name, value);
	}
	return tune_end(t, why, "correct that; " TUNE_AGAIN);
}

/* A template that relies on Redis' default needs no line. */
static void
note_template_line(struct tune *t, const struct tune_server *s, const struct setting *x)
{
	int value = recommendation_accepts(&x->rule, x->at_start) ? x->at_start : x->rule.least;

	if (x->saved.line.is_found || value != get_built_in_value(s, x))
		tune_need_line(t, s, x->name, recommendation_format(&x->rule, value));
}

static void
tune_setting(struct tune *t, struct tune_server *s, enum recommended_key key)
{
	struct setting x = { key, recommended_name(key), .rule = recommendation_get(t->set, key) };

	if (!read_setting(t, s, &x))
		return;
	if (x.saved.line.is_overridden &&
	    !recommendation_accepts(&x.rule, tune_save_parse_number(x.saved.line.override)))
		tune_save_leave_overridden(
		    t, s, x.name, &x.saved, recommendation_format(&x.rule, x.rule.least));
	else if ((!x.must_set && !x.must_save) ||
	         (may_change(t, s, &x) && change_setting(t, s, &x)))
		note_template_line(t, s, &x);
}

void
tune_redis(struct tune *t, struct tune_server *s)
{
	for (int key = 0; key < RECOMMENDED_REDIS_KEYS; key++) {
		/* A cache would rather take writes than have a replica. */
		bool is_wanted = key != RECOMMENDED_MIN_REPLICAS || !t->given->cache;

		if (key != RECOMMENDED_APPENDONLY && is_wanted)
			tune_setting(t, s, (enum recommended_key)key);
	}
}
