/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Finds the unit of the local Redis, and the files that its next start will load. Must fail unless
 * it is sure which unit and which files those are.
 */
#include "restore_in.h"

#include <grp.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>

#include "os/same_file.h"
#include "svipctl/field.h"
#include "svipctl/redis_file.h"
#include "svipctl/shared/next_start.h"
#include "svipctl/units.h"
#include "util/text.h"

#define BY_HAND "follow \"Restore without systemd\" in OPERATE.md"

/* ---- what a start would read ---- */

/* Copies the unit's redis.conf. Returns false if its own program is no Redis with such a file. */
static bool
find_file(const json_t *unit, char file[PATH_MAX])
{
	const char *arguments = units_list_server_arguments(unit);

	(void)redis_file_read_word(&arguments, file);
	return file[0] == '/' && !units_runs_sentinel(unit);
}

static const char *
find_saved(const json_t *unit, const char *name, struct next_start_setting *setting)
{
	const char *alias = strcmp(name, "replicaof") == 0 ? "slaveof" : NULL, *why;
	char file[PATH_MAX];

	(void)find_file(unit, file);
	why = next_start_find(&(struct next_start){ file, unit }, name, alias, setting);
	return why != NULL ? text_of("the configuration of %s cannot be read: %s",
	                         field_text(unit, "Id", "?"), why)
	                   : NULL;
}

/* Copies the first word of a setting. What the command line hides is left empty. */
static const char *
read_saved(const json_t *unit, const char *name, char word[PATH_MAX])
{
	static struct next_start_setting setting;
	const char *why = find_saved(unit, name, &setting);

	strcpy(word, setting.word);
	return why;
}

/* A value that is hidden is no proof that there are none. */
static bool
may_have_save_points(const json_t *unit)
{
	static struct next_start_setting setting;

	(void)find_saved(unit, "save", &setting);
	return setting.is_hidden || setting.word[0] != '\0';
}

static bool
would_listen(const struct target *t, const json_t *unit)
{
	bool has_tls = set_redis_auth(t->set, t->instance)->tls != NULL;
	char word[PATH_MAX];

	if (!find_file(unit, word))
		return false;
	(void)read_saved(unit, has_tls ? "tls-port" : "port", word);
	return atoi(word) == t->instance->redis.port;
}

/* ---- the unit ---- */

/* A stopped unit may be a leftover with old files. So it must be enabled, and the only such one. */
static const char *
find_silent_unit(const struct restore *r, json_t *units, const json_t **found)
{
	const struct target *t = &r->target;
	const json_t *unit;
	const char *name;
	int n = 0;

	json_object_foreach(units, name, unit) {
		bool is_wanted = !field_is(unit, "WantedBy", "") ||
		                 !units_is_stopped(field_text(unit, "ActiveState", ""));

		if ((is_wanted || t->given->unit != NULL) && would_listen(t, unit)) {
			*found = unit;
			n++;
		}
	}
	if (n == 1)
		return NULL;
	if (t->given->unit != NULL)
		return text_of(
		    "%s is masked or missing, or does not start a Redis on port %u with a configuration file: correct --unit, or " BY_HAND,
		    markup_escape(t->given->unit), t->instance->redis.port);
	return text_of(
	    "%s is down, and %s a Redis on its port: name the right one with --unit, or " BY_HAND,
	    t->name, n == 0 ? "no enabled and unmasked unit starts" : "several units start");
}

static const char *
find_running_unit(
    const struct restore *r, json_t *units, const redisReply *info, const json_t **found)
{
	long long pid = server_info_number(info, "process_id");
	char file[PATH_MAX];

	*found =
	    local_shares_system(pid, NULL, "") ? units_find_server(units, (pid_t)pid, "") : NULL;
	if (field_is(*found, "LoadState", "masked"))
		return text_of(
		    "the unit of %s is masked, so it could not start again: «systemctl unmask %s»; " RESTORE_AGAIN,
		    r->target.name, text_shell(field_text(*found, "Id", "?")));
	if (*found == NULL || !find_file(*found, file))
		return text_of(
		    "%s does not start %s directly and with a configuration file: " BY_HAND,
		    r->target.given->unit != NULL ? markup_escape(r->target.given->unit)
		                                  : "systemd",
		    r->target.name);
	if (!would_listen(&r->target, *found))
		return text_of(
		    "%s would restart on another port, or its configuration cannot be read: correct %s; " RESTORE_AGAIN,
		    r->target.name, markup_escape(file));
	return NULL;
}

static const char *
read_owner(const json_t *unit, struct restore_layout *l)
{
	const char *user = field_is(unit, "User", "") ? "0" : field_text(unit, "User", "0");
	const struct passwd *pw =
	    user[strspn(user, "0123456789")] == '\0' ? getpwuid((uid_t)atol(user)) : getpwnam(user);
	const struct group *group = getgrnam(field_text(unit, "Group", ""));

	if (pw == NULL)
		return text_of("the user %s of %s is unknown: " BY_HAND, markup_escape(user),
		    field_text(unit, "Id", "?"));
	l->user.uid = pw->pw_uid;
	l->user.gid = group != NULL ? group->gr_gid : pw->pw_gid;
	return NULL;
}

static const char *
read_layout(const json_t *unit, struct restore_layout *l)
{
	char has_aof[PATH_MAX];
	const char *why = read_saved(unit, "dir", l->directory) ?:
	    read_saved(unit, "dbfilename", l->snapshot) ?:
	    read_saved(unit, "appendfilename", l->aof) ?:
	    read_saved(unit, "appenddirname", l->aof_directory) ?:
	    read_saved(unit, "appendonly", has_aof);

	if (why != NULL)
		return why;
	l->has_aof = strcasecmp(has_aof, "yes") == 0;
	if (l->directory[0] != '/')
		return text_of(
		    "the configuration of %s has dir \"%s\", which is no absolute path: correct that; " RESTORE_AGAIN,
		    field_text(unit, "Id", "?"), markup_escape(l->directory));
	if (l->snapshot[0] == '\0' || l->aof[0] == '\0' || l->aof_directory[0] == '\0' ||
	    has_aof[0] == '\0')
		return text_of(
		    "the configuration of %s names Redis' files with an empty value or a variable: " BY_HAND,
		    field_text(unit, "Id", "?"));
	return read_owner(unit, l);
}

static const char *
read_unit(struct restore *r, const json_t *unit)
{
	/* For example: { path=/usr/bin/redis-server ; argv[]=... } */
	const char *path = strchr(field_text(unit, "ExecStart", ""), '=') ?: "=", *why;
	char word[PATH_MAX];

	text_fit(r->unit, sizeof(r->unit), field_text(unit, "Id", "?"));
	json_decref(r->properties);
	r->properties = json_deep_copy(unit);
	(void)find_file(unit, r->conf);
	path++;
	(void)redis_file_read_word(&path, r->program);
	why = read_layout(unit, &r->layout) ?: read_saved(unit, "replicaof", word);
	if (why != NULL)
		return why;
	if (strcasecmp(word, "no") != 0)
		return text_of(
		    "%s would start as a replica of %s. If that is the master's host, run this command there. Otherwise remove replicaof or slaveof from the configuration of %s; " RESTORE_AGAIN,
		    r->target.name,
		    word[0] != '\0' ? markup_escape(word) : "a host that a variable names",
		    r->unit);
	(void)read_saved(unit, "databases", word);
	r->databases = atoll(word);
	(void)read_saved(unit, "maxmemory", word);
	r->max_memory = atoll(next_start_spell_value(word));
	(void)read_saved(unit, "rdb-version-check", word);
	r->loads_foreign_formats = strcasecmp(word, "strict") != 0;
	r->has_save_points = may_have_save_points(unit);
	r->persists_nothing = !r->layout.has_aof && !r->has_save_points;
	return NULL;
}

const char *
restore_server_read_unit(const struct restore *r, const char *property)
{
	json_t *units = units_read_any(r->unit);
	const char *value =
	    text_of("%s", field_text(json_object_get(units, r->unit), property, ""));

	json_decref(units);
	return value;
}

/* ---- the running Redis ---- */

const char *
restore_server_find_difference(const struct restore *r, const redisReply *info)
{
	const struct restore_layout *l = &r->layout;
	const char *const settings[][2] = { { "dbfilename", l->snapshot },
		{ "appendfilename", l->aof }, { "appenddirname", l->aof_directory } };
	const char *differs = NULL;

	if (!is_same_file(
	        text_of("/proc/%lld/cwd", server_info_number(info, "process_id")), l->directory))
		differs = "dir";
	if (server_info_is(info, "loading", "0") &&
	    server_info_is(info, "aof_enabled", "1") != l->has_aof)
		differs = "appendonly";
	for (size_t i = 0; i < sizeof(settings) / sizeof(settings[0]); i++) {
		if (strcmp(target_get_setting(&r->target, settings[i][0], settings[i][1]),
		        settings[i][1]) != 0)
			differs = settings[i][0];
	}
	return differs;
}

static const char *
inspect_running(struct restore *r, json_t *units, const redisReply *info)
{
	struct svip_host master = server_info_master(info);
	const json_t *unit;
	const char *why, *setting;

	if (server_info_is(info, "role", "slave"))
		return restore_cluster_refuse_host(r, text_host(&master));
	why = find_running_unit(r, units, info, &unit) ?: read_unit(r, unit);
	if (why != NULL)
		return why;
	setting = restore_server_find_difference(r, info);
	if (setting != NULL)
		return text_of(
		    "%s runs with another value of %s than the configuration of %s has: make the two agree; " RESTORE_AGAIN,
		    r->target.name, setting, r->unit);
	r->has_data = server_info_is(info, "loading", "0");
	r->keys_before = target_count_keys(info);
	r->has_save_points =
	    target_get_setting(&r->target, "save", r->has_save_points ? "yes" : "")[0] != '\0';
	return NULL;
}

/* A process that runs, but cannot be asked, may have data that is in no file. */
static const char *
inspect_silent(struct restore *r, json_t *units, const struct target_info *info)
{
	const json_t *unit = NULL;
	const char *why;

	if (info->failure == CONN_UNREACHABLE) {
		why = find_silent_unit(r, units, &unit);
		if (why != NULL)
			return why;
	}
	if (unit == NULL || field_is(unit, "ActiveState", "active"))
		return text_of(
		    "%s cannot be asked (%s): correct that, or stop its unit; " RESTORE_AGAIN,
		    r->target.name, info->why);
	return read_unit(r, unit);
}

const char *
restore_server_inspect(struct restore *r)
{
	const struct target *t = &r->target;
	/* Listing all units is slow, so only the first look does that. */
	const char *pattern = r->unit[0] != '\0' ? r->unit : t->given->unit ?: "*.service";
	json_t *units = units_read_any(pattern);
	struct target_info info = target_read_info(t, &t->instance->redis);
	const char *why;

	r->has_data = false;
	if (!units_have_systemd())
		why = "systemd does not run here: " BY_HAND;
	else if (units == NULL)
		why =
		    "systemctl does not show the units: make sure that «systemctl status» works; " RESTORE_AGAIN;
	else if (info.reply != NULL)
		why = inspect_running(r, units, info.reply);
	else
		why = inspect_silent(r, units, &info);
	freeReplyObject(r->before);
	r->before = info.reply;
	json_decref(units);
	return why;
}
