/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Asks and controls systemd with systemctl(1). Must print nothing, and never wait for a systemd
 * that hangs.
 */
#include "units.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "field.h"
#include "program.h"
#include "redis_file.h"
#include "util/text.h"

#define PROPERTIES                                                                                 \
	"--property=Id,LoadState,ActiveState,UnitFileState,Job,MainPID,Type,ExecStart,"            \
	"TimeoutStartUSec,LimitCORESoft,RestartUSec,DropInPaths,Environment,EnvironmentFiles,"     \
	"User,Group,SubState,NRestarts,Before,Wants,WantedBy,RequiredBy,BoundBy,UpheldBy,"         \
	"TriggeredBy,ExecStop,KillSignal,KillMode,TimeoutStopUSec,CanStart,CanStop,ExecMainCode,ConsistsOf,RequisiteOf,InvocationID"
#define SYSTEMCTL(...) ((const char *[]){ "systemctl", __VA_ARGS__, NULL })

enum { SHORT_LIMIT_S = 5, LIMIT_S = 60 };

/* With `output`, the caller gets stdout, and frees it also after a failure. */
static const char *
run_systemctl(const char *const *argv, int limit_s, char **output)
{
	struct program p = { argv, .limit_s = limit_s, .drops_stderr = output != NULL };
	const char *why = program_run(&p);

	if (why == NULL && p.status != 0)
		why = text_of(
		    "systemctl %s has failed: \"%s\"", argv[1], program_quote_line(p.output));
	if (output != NULL)
		*output = p.output;
	else
		free(p.output);
	return why;
}

/* Reads lines of NAME=VALUE, with an empty line between two units. Repeated values are joined. */
static json_t *
parse_units(char *lines)
{
	json_t *units = json_object(), *unit = json_object();

	for (char *line; (line = strsep(&lines, "\n")) != NULL;) {
		char *value = strchr(line, '=');
		const char *earlier;

		if (line[0] == '\0') {
			json_decref(unit);
			unit = json_object();
		}
		if (value == NULL)
			continue;
		*value++ = '\0';
		earlier = field_text(unit, line, NULL);
		json_object_set_new(unit, line,
		    earlier != NULL ? json_sprintf("%s %s", earlier, value) : json_string(value));
		if (strcmp(line, "Id") == 0)
			json_object_set(units, value, unit);
	}
	json_decref(unit);
	return units;
}

bool
units_have_systemd(void)
{
	/* sd_booted(3) tests for this directory. */
	return access("/run/systemd/system", F_OK) == 0;
}

static json_t *
read_units(const char *const *argv, int limit_s)
{
	json_t *units = NULL;
	char *output = NULL;

	if (units_have_systemd() && run_systemctl(argv, limit_s, &output) == NULL)
		units = parse_units(output);
	free(output);
	return units;
}

json_t *
units_read(void)
{
	return read_units(SYSTEMCTL("show", PROPERTIES, "--state=active,activating,reloading",
	                      "*.service", "*.target", UNITS_STOP, UNITS_SVIPD),
	    SHORT_LIMIT_S);
}

json_t *
units_read_any(const char *name)
{
	return read_units(SYSTEMCTL("show", PROPERTIES, "--all", "--", name), LIMIT_S);
}

const char *
units_reload(void)
{
	return run_systemctl(SYSTEMCTL("daemon-reload"), LIMIT_S, NULL);
}

const char *
units_control(const char *verb, const char *name)
{
	return run_systemctl(SYSTEMCTL(verb, "--", name), LIMIT_S, NULL);
}

const char *
units_begin_start(const char *name)
{
	return run_systemctl(SYSTEMCTL("start", "--no-block", "--", name), LIMIT_S, NULL);
}

const char *
units_begin_lone_stop(const char *name)
{
	return run_systemctl(
	    SYSTEMCTL("stop", "--no-block", "--job-mode=ignore-requirements", "--", name), LIMIT_S,
	    NULL);
}

bool
units_is_stopped(const char *state)
{
	return strcmp(state, "inactive") == 0 || strcmp(state, "failed") == 0;
}

bool
units_lacks_recommendation(const json_t *unit, enum recommendation_unit_key key)
{
	const struct recommendation_unit *rule = recommendation_get_unit(key);
	const char *shown = field_text(unit, rule->property, NULL);

	return shown != NULL && !rule->accepts(shown, field_text(unit, "Type", ""));
}

/* systemctl quotes a name that has a backslash. */
void
units_add_names(json_t *set, const char *list)
{
	while (*list != '\0') {
		char name[NAME_MAX + 1];
		size_t n = 0;

		for (; *list != '\0' && *list != ' '; list++) {
			if (*list != '"' && strncmp(list, "\\\\", 2) != 0 && n < NAME_MAX)
				name[n++] = *list;
		}
		name[n] = '\0';
		json_object_set_new(set, name, json_true());
		list += strspn(list, " ");
	}
}

bool
units_are_ordered(const json_t *units, const char *first, const char *second)
{
	json_t *later = json_pack("{s:b}", first, 1);
	bool found;

	/* An object keeps the order of insertion, so this also visits the names that it adds. */
	for (void *i = json_object_iter(later); i != NULL; i = json_object_iter_next(later, i)) {
		const json_t *unit = json_object_get(units, json_object_iter_key(i));

		units_add_names(later, field_text(unit, "Before", ""));
	}
	found = json_object_get(later, second) != NULL;
	json_decref(later);
	return found;
}

const char *
units_list_server_arguments(const json_t *unit)
{
	static const char suffix[] = "-server ";
	/* For example: { path=... ; argv[]=/usr/bin/redis-server /etc/redis/redis.conf ; ... } */
	const char *argv = strstr(field_text(unit, "ExecStart", ""), "argv[]=") ?: "";
	const char *match = strstr(argv, suffix);

	if (match == NULL || match + strlen(suffix) - 1 != strchr(argv, ' '))
		return "";
	return match + strlen(suffix);
}

bool
units_runs_server(const json_t *unit, const char *file)
{
	const char *arguments = units_list_server_arguments(unit);

	/* Redis takes its file only as the first argument. */
	return strncmp(arguments, file, strlen(file)) == 0 && arguments[strlen(file)] == ' ';
}

/* The process tells more than the file, with which two units may run a Redis. */
const json_t *
units_find_server(json_t *units, pid_t pid, const char *file)
{
	const json_t *unit, *by_file = NULL;
	const char *name;

	json_object_foreach(units, name, unit) {
		if (field_is(unit, "MainPID", text_of("%d", (int)pid)))
			return unit;
		if (by_file == NULL && file[0] != '\0' && units_runs_server(unit, file))
			by_file = unit;
	}
	return by_file;
}

/* Returns true if the value that begins here has a first word that a variable or quotes hide. */
static bool
hides_first_word(const char *value)
{
	if (value[0] == '"' || value[0] == '\'')
		return value[1] != value[0];
	return value[strcspn(value, " $;\n")] == '$';
}

/* Copies the value of the last such option in the text, if it has one. */
static void
copy_option(const char *text, const char *option, enum units_option *found, char value[PATH_MAX])
{
	const char *last = NULL, *next;

	for (const char *at = text; (at = strstr(at, option)) != NULL; at++)
		last = at + strlen(option);
	if (last == NULL)
		return;
	*found = hides_first_word(last) ? UNITS_OPTION_HIDDEN : UNITS_OPTION_SHOWN;
	snprintf(value, PATH_MAX, "%.*s",
	    *found == UNITS_OPTION_HIDDEN ? 0 : (int)strcspn(last, ";$\"'\n"), last);
	next = strstr(value, " --");
	if (next != NULL)
		value[next - value] = '\0';
}

static void
copy_option_from_file(
    const char *path, const char *option, enum units_option *found, char value[PATH_MAX])
{
	const char *why;
	FILE *file = redis_file_open(path, &why);
	char *line = NULL;
	size_t size = 0;

	if (file == NULL)
		return;
	while (getline(&line, &size, file) != -1) {
		if (strchr("#;", line[strspn(line, " \t")]) == NULL)
			copy_option(line, option, found, value);
	}
	free(line);
	fclose(file);
}

enum units_option
units_find_option(const json_t *unit, const char *name, char value[PATH_MAX])
{
	const char *command = field_text(unit, "ExecStart", "");
	/* For example: /etc/default/redis (ignore_errors=yes) */
	const char *files = field_text(unit, "EnvironmentFiles", "");
	char option[NAME_MAX], path[PATH_MAX];
	enum units_option found = UNITS_OPTION_ABSENT;

	snprintf(option, sizeof(option), "--%s ", name);
	copy_option(command, option, &found, value);
	if (strchr(command, '$') == NULL)
		return found;
	copy_option(field_text(unit, "Environment", ""), option, &found, value);
	while (*files != '\0') {
		(void)redis_file_read_word(&files, path);
		if (path[0] == '/')
			copy_option_from_file(path, option, &found, value);
	}
	return found;
}

bool
units_has_argument(const json_t *unit, const char *word)
{
	return strstr(field_text(unit, "ExecStart", ""), text_of(" %s ", word)) != NULL;
}

bool
units_runs_sentinel(const json_t *unit)
{
	static const char *const programs[] = { "redis-sentinel", "redis6-sentinel",
		"valkey-sentinel" };
	const char *name = field_text(unit, "Id", ""), *start = field_text(unit, "ExecStart", "");

	for (size_t i = 0; i < sizeof(programs) / sizeof(programs[0]); i++) {
		size_t n = strlen(programs[i]);

		if (strncmp(name, programs[i], n) == 0 &&
		    (name[n] == '@' || strcmp(name + n, ".service") == 0))
			return true;
		if (strstr(start, text_of("/%s ", programs[i])) != NULL ||
		    units_has_argument(unit, programs[i]))
			return true;
	}
	return strstr(start, "-server ") != NULL && units_has_argument(unit, "--sentinel");
}

/* ---- the keeper of edits ---- */

const char *
units_name_keeper(const json_t *server)
{
	return text_of("svipd-edits@%s", field_text(server, "Id", "?"));
}

/* The file is unknown if a script starts Redis, or if systemctl has quoted its name. */
static bool
watches_other_file(const json_t *keeper, const json_t *server)
{
	static const char variable[] = "REDIS_CONF=";
	const char *all = field_text(keeper, "Environment", "");

	return units_list_server_arguments(server)[0] == '/' &&
	       strncmp(all, variable, strlen(variable)) == 0 && strchr(all, ' ') == NULL &&
	       !units_runs_server(server, all + strlen(variable));
}

enum units_keeper
units_find_keeper(const json_t *units, const json_t *server)
{
	const char *name = units_name_keeper(server);
	const json_t *keeper = json_object_get(units, name);
	json_t *wanted = json_object();
	bool is_enabled;

	units_add_names(wanted, field_text(server, "Wants", ""));
	is_enabled = json_object_get(wanted, name) != NULL;
	json_decref(wanted);
	if (!is_enabled)
		return UNITS_KEEPER_DISABLED;
	if (!field_is(keeper, "ActiveState", "active"))
		return UNITS_KEEPER_STOPPED;
	return watches_other_file(keeper, server) ? UNITS_KEEPER_OTHER_FILE : UNITS_KEEPER_RUNS;
}

const char *
units_describe_keeper(enum units_keeper state)
{
	static const char *const predicates[] = {
		[UNITS_KEEPER_DISABLED] = "is not enabled",
		[UNITS_KEEPER_STOPPED] = "has stopped",
		[UNITS_KEEPER_OTHER_FILE] = "watches another file",
		[UNITS_KEEPER_RUNS] = "runs",
	};

	return predicates[state];
}
