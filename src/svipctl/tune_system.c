/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Tunes systemd's unit for a Redis, and keeps apt and needrestart away from it. Must start, stop or
 * restart nothing.
 */
#include "tune_in.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "field.h"
#include "units.h"
#include "util/text.h"

/* ---- the unit ---- */

static const json_t *
find_unit(const struct tune_server *s, json_t *units)
{
	const json_t *unit;
	const char *name;

	json_object_foreach(units, name, unit) {
		if (s->pid != 0 && (field_is(unit, "MainPID", text_of("%d", (int)s->pid)) ||
		                       units_runs_server(unit, s->file)))
			return unit;
	}
	return NULL;
}

static const char *
write_drop_in(const char *name, const struct recommendation_unit *rule)
{
	const char *line = text_of("%s=%s", rule->key, rule->value), *why = NULL;
	char path[PATH_MAX];

	/* The name begins with "zz", because the last drop-in in the alphabet prevails. */
	snprintf(path, sizeof(path), "/etc/systemd/system/%s.d/zz-svipd-tune.conf", name);
	if (!tune_file_has_line(path, "[Service]"))
		why = tune_file_append(path, "[Service]", true);
	if (why == NULL && !tune_file_has_line(path, line))
		why = tune_file_append(path, line, true);
	return why;
}

static const char *
activate_drop_in(const char *name, enum recommendation_unit_key key)
{
	json_t *units = units_reload() ? units_read() : NULL;
	const json_t *unit = json_object_get(units, name);
	const char *why = NULL;

	if (unit == NULL)
		why = "systemd has not reloaded its units";
	else if (units_lacks_recommendation(unit, key))
		why = "another setting overrides zz-svipd-tune.conf";
	json_decref(units);
	return why;
}

static bool
change_unit(struct tune *t, const json_t *unit, enum recommendation_unit_key key)
{
	const struct recommendation_unit *rule = recommendation_get_unit(key);
	const char *name = field_text(unit, "Id", "?"), *why = NULL;

	if (!units_lacks_recommendation(unit, key))
		return true;
	if (tune_begin(
	        t, &(struct tune_change){ name, rule->key, field_text(unit, rule->property, "?"),
	               rule->value, rule->effect, rule->price }))
		why = write_drop_in(name, rule) ?: activate_drop_in(name, key);
	return tune_end(t, why,
	    text_of("correct that, with the help of «systemctl cat %s»; " TUNE_AGAIN,
	        text_shell(name)));
}

/* The unit's limit takes effect only at the next start, which may be the one after a crash. */
static void
limit_running_core(struct tune *t, const struct tune_server *s)
{
	const struct recommendation_unit *rule = recommendation_get_unit(RECOMMENDATION_CORE_LIMIT);
	long long limit =
	    tune_file_read_number(text_of("/proc/%d/limits", (int)s->pid), "Max core file size");
	bool is_piped = tune_file_find_line("/proc/sys/kernel/core_pattern", "|") != NULL;
	const char *why = NULL;

	if (limit == 1 || (limit == 0 && !is_piped))
		return;
	if (tune_begin(t, &(struct tune_change){ s->name, "core limit",
	                      limit == -1 ? "infinity" : text_of("%lld", limit), rule->value,
	                      rule->effect, rule->price }) &&
	    prlimit(s->pid, RLIMIT_CORE, &(struct rlimit){ 1, 1 }, NULL) == -1)
		why = strerror(errno);
	(void)tune_end(t, why, "follow \"Restart Redis everywhere\" in OPERATE.md");
}

bool
tune_unit(struct tune *t, struct tune_server *s, json_t *units)
{
	bool restarts_late = true;

	if (!units_have_systemd())
		return true;
	s->unit = find_unit(s, units);
	if (s->unit == NULL) {
		tune_leave(t, s->name, "unit",
		    units == NULL ? "systemd does not answer" : "no unit is known to run it",
		    "by hand, give the unit that starts it TimeoutStartSec=infinity, LimitCORE=1 and RestartSec=1 under [Service]; afterwards: «systemctl daemon-reload». That does not end this message");
		return units != NULL;
	}
	for (int key = 0; key < RECOMMENDATION_UNIT_KEYS; key++) {
		if (!change_unit(t, s->unit, (enum recommendation_unit_key)key) &&
		    key == RECOMMENDATION_RESTART_DELAY)
			restarts_late = false;
	}
	limit_running_core(t, s);
	return restarts_late;
}

/* ---- upgrades ---- */

#define EFFECT "restarts Redis without a handover, and perhaps on all hosts at once"

/* needrestart matches the unit's name with a regular expression of Perl. */
static void
exclude_from_needrestart(struct tune *t, const struct tune_server *s, const char *prefix)
{
	char path[64], line[2 * NAME_MAX];

	snprintf(path, sizeof(path), "/etc/needrestart/conf.d/keep-%s.conf", s->product);
	snprintf(line, sizeof(line), "$nrconf{override_rc}{qr(^%s)} = 0;", prefix);
	(void)tune_file_ensure_line(t,
	    &(struct tune_change){ path, "override_rc", "not set", text_of("^%s", prefix),
	        "needrestart " EFFECT, "you restart Redis yourself after an update of a library" },
	    line);
}

void
tune_upgrades(struct tune *t, const struct tune_server *s)
{
	static const char plain[] =
	    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-";
	const char *unit = field_text(s->unit, "Id", "");
	char path[64], line[128], prefix[16];

	if (s->pid == 0 || access("/etc/apt/apt.conf.d", F_OK) == -1)
		return;
	snprintf(path, sizeof(path), "/etc/apt/apt.conf.d/51keep-%s", s->product);
	snprintf(
	    line, sizeof(line), "Unattended-Upgrade::Package-Blacklist { \"%s\"; };", s->product);
	(void)tune_file_ensure_line(t,
	    &(struct tune_change){ path, "Package-Blacklist", "not set", s->product,
	        "an unattended upgrade " EFFECT,
	        "you upgrade Redis yourself, also for security fixes" },
	    line);
	snprintf(prefix, sizeof(prefix), "%s-", s->product);
	exclude_from_needrestart(t, s, prefix);
	if (strspn(unit, plain) > 0 && strncmp(unit, prefix, strlen(prefix)) != 0)
		exclude_from_needrestart(t, s, text_of("%.*s\\b", (int)strspn(unit, plain), unit));
}
