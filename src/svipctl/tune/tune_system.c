/* SPDX-License-Identifier: BSD-2-Clause */
/* Tunes systemd's unit for a Redis. Must start, stop or restart nothing. */
#include "tune_in.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>

#include "svipctl/field.h"
#include "svipctl/redis_file.h"
#include "svipctl/units.h"
#include "util/text.h"

/* The names begin with "zz", because the last drop-in in the alphabet prevails. */
#define SETTINGS_DROP_IN "zz-svipd-tune.conf"
#define ORDER_DROP_IN "zz-stop-order.conf"

/* One line for a unit. */
struct drop_in {
	const char *unit;
	char path[PATH_MAX];
	const char *section, *key, *value;
};

static struct drop_in
make_drop_in(
    const json_t *unit, const char *file, const char *section, const char *key, const char *value)
{
	struct drop_in d = { field_text(unit, "Id", "?"), "", section, key, value };

	snprintf(d.path, sizeof(d.path), "/etc/systemd/system/%s.d/%s", d.unit, file);
	return d;
}

static const char *
write_drop_in(const struct drop_in *d)
{
	const char *line = text_of("%s=%s", d->key, d->value), *why = NULL;

	if (!lines_contain(d->path, d->section))
		why = tune_file_append(d->path, d->section, true);
	if (why == NULL && !lines_contain(d->path, line))
		why = tune_file_append(d->path, line, true);
	return why ?: units_reload() == NULL ? NULL : "systemd has not reloaded its units";
}

static const char *
advise_on_unit(const char *name)
{
	return text_of(
	    "correct that, with the help of «systemctl cat %s»; " TUNE_AGAIN, text_shell(name));
}

static bool
sets_key(const char *path, const char *key)
{
	return key != NULL && lines_find(path, text_of("%s=", key)) != NULL;
}

static const char *
find_later_drop_in(const json_t *unit, const struct recommendation_unit *rule)
{
	char path[PATH_MAX];

	for (const char *rest = field_text(unit, "DropInPaths", ""); *rest != '\0';) {
		(void)redis_file_read_word(&rest, path);
		if (strcmp(strrchr(path, '/') ?: "", "/" SETTINGS_DROP_IN) > 0 &&
		    (sets_key(path, rule->key) || sets_key(path, rule->alias)))
			return text_of("%s sets it, and overrides " SETTINGS_DROP_IN, path);
	}
	return NULL;
}

static const char *
check_setting_took_effect(const char *name, enum recommendation_unit_key key)
{
	json_t *units = units_read_any(name);
	const json_t *unit = json_object_get(units, name);
	const char *why = NULL;

	if (unit == NULL)
		why = "systemd does not answer";
	else if (units_lacks_recommendation(unit, key))
		why = "another setting overrides " SETTINGS_DROP_IN;
	json_decref(units);
	return why;
}

static bool
change_unit(struct tune *t, const json_t *unit, enum recommendation_unit_key key)
{
	const struct recommendation_unit *rule = recommendation_get_unit(key);
	struct drop_in d =
	    make_drop_in(unit, SETTINGS_DROP_IN, "[Service]", rule->key, rule->value);
	const char *why;

	if (!units_lacks_recommendation(unit, key))
		return true;
	why = find_later_drop_in(unit, rule) ?: tune_file_check_writing(d.path);
	if (tune_begin(
	        t, &(struct tune_change){ d.unit, d.key, field_text(unit, rule->property, "?"),
	               d.value, rule->effect, rule->price }) &&
	    why == NULL)
		why = write_drop_in(&d) ?: check_setting_took_effect(d.unit, key);
	return tune_end(t, why, advise_on_unit(d.unit));
}

/* systemd stops units in the reverse of their order, and UNITS_STOP waits for svipd's handover. */
static void
order_unit(struct tune *t, const json_t *unit)
{
	struct drop_in d = make_drop_in(unit, ORDER_DROP_IN, "[Unit]", "Before", UNITS_STOP);
	const char *why;

	if (units_are_ordered(t->units, d.unit, UNITS_SVIPD))
		return;
	/* A drop-in cannot remove that order, and this one would contradict it. */
	if (units_are_ordered(t->units, UNITS_SVIPD, d.unit)) {
		tune_leave(t, d.unit, d.key, UNITS_REVERSED,
		    text_of(UNITS_REMOVE_ORDER "; " TUNE_AGAIN, text_shell(d.unit)));
		return;
	}
	if (units_are_ordered(t->units, d.unit, UNITS_STOP))
		return;
	why = tune_file_check_writing(d.path);
	if (tune_begin(t, &(struct tune_change){ d.unit, d.key, "not set", d.value, UNITS_UNORDERED,
	                      NULL }) &&
	    why == NULL)
		why = write_drop_in(&d);
	(void)tune_end(t, why, advise_on_unit(d.unit));
}

/* The unit's limit takes effect only at the next start, which may be the one after a crash. */
static void
limit_running_core(struct tune *t, const struct tune_server *s)
{
	const struct recommendation_unit *rule = recommendation_get_unit(RECOMMENDATION_CORE_LIMIT);
	long long limit =
	    lines_read_number(text_of("/proc/%d/limits", (int)s->pid), "Max core file size");
	bool is_piped = lines_find("/proc/sys/kernel/core_pattern", "|") != NULL;
	const struct rlimit one_byte = { 1, 1 };
	struct rlimit old;
	bool is_approved;

	if (limit == 1 || (limit == 0 && !is_piped))
		return;
	is_approved = tune_begin(t, &(struct tune_change){ s->name, "core limit",
	                                limit == -1 ? "infinity" : text_of("%lld", limit),
	                                rule->value, rule->effect, rule->price });
	/* Reading the limit needs the same privilege, and so tests it. */
	(void)tune_end(t,
	    prlimit(s->pid, RLIMIT_CORE, is_approved ? &one_byte : NULL, &old) == -1
	        ? strerror(errno)
	        : NULL,
	    "follow \"Restart Redis everywhere\" in OPERATE.md");
}

void
tune_unit(struct tune *t, struct tune_server *s)
{
	if (!units_have_systemd())
		return;
	if (s->unit == NULL) {
		tune_leave(t, s->name, "unit",
		    t->units == NULL ? "systemd does not answer" : "no unit is known to run it",
		    "by hand, give the unit that starts it TimeoutStartSec=infinity, LimitCORE=1 and RestartSec=1 under [Service], and Before=" UNITS_STOP
		    " under [Unit]; afterwards: «systemctl daemon-reload». That does not end this message");
		s->may_restart_early = t->units == NULL;
		return;
	}
	for (int key = 0; key < RECOMMENDATION_UNIT_KEYS; key++) {
		if (!change_unit(t, s->unit, (enum recommendation_unit_key)key) &&
		    key == RECOMMENDATION_RESTART_DELAY)
			s->may_restart_early = true;
	}
	if (t->set->handover_on_stop && t->set->n_nodes > 1)
		order_unit(t, s->unit);
	limit_running_core(t, s);
}
