/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Turns on the append-only file of a Redis, but only if the operator has decided that. Must not
 * save that setting before the file is complete, because a Redis that lacks one starts empty.
 */
#include "tune_in.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "util/text.h"

enum {
	POLL_MS = 100,
	POLLS_PER_QUESTION = 10,
	WAIT_LIMIT_S = 3600,
	ATTEMPTS_MAX = 12, /* for one question; a Redis that hangs takes CONN_LIMIT_S for each */
};

#define NAME "appendonly"
#define BY_HAND "follow \"Turn on the append-only file\" in OPERATE.md"

/* The append-only file of one Redis. Only `runs` is known if its files are out of reach. */
struct aof {
	struct tune *tune;
	struct tune_server *server;
	bool runs;     /* the running Redis has `appendonly yes` */
	bool is_saved; /* so would the next start */
	struct next_start_setting saved;
	struct tune_aof_files files;
};

static bool
has_files_in_reach(const struct aof *a)
{
	return a->server->file[0] != '\0';
}

static const char *
read_saved_setting(struct aof *a)
{
	const char *why = tune_save_find(a->server, NAME, NULL, &a->saved);

	a->is_saved = a->saved.line.is_found && tune_save_parse_number(a->saved.line.value) == 1;
	return why;
}

static const char *
read_state(struct aof *a)
{
	const char *value, *why = tune_server_get(a->server, NAME, &value);

	a->runs = a->is_saved = config_value_number(value) == 1;
	if (why != NULL || !has_files_in_reach(a))
		return why;
	return read_saved_setting(a) ?: tune_start_locate_files(a->server, &a->files);
}

/* Keeps the file's name and its room from the other servers. */
static void
reserve(const struct aof *a, bool with_aof)
{
	tune_room_reserve(a->server, with_aof);
	if (with_aof)
		strcpy(a->server->own->aof, a->files.name);
}

void
tune_aof_reserve(struct tune_server *s)
{
	struct aof a = { .server = s };

	if (has_files_in_reach(&a) && read_state(&a) == NULL)
		reserve(&a, a.runs || a.is_saved);
}

/* Returns true if there is no obstacle. Otherwise it records that the setting is left. */
static bool
accept_verdict(const struct aof *a, const char *why, const char *next)
{
	if (why != NULL)
		tune_leave(a->tune, a->server->name, NAME, why, next);
	return why == NULL;
}

/* ---- whether the file is safe ---- */

static const char *
check_synchronised(const struct aof *a, const char **next)
{
	redisReply *info = conn_command(&a->server->conn, "INFO replication");
	bool is_down = strcmp(server_info_text(info, "master_link_status"), "down") == 0;

	freeReplyObject(info);
	*next = "wait until it has; " TUNE_AGAIN;
	return is_down ? "this replica has not synchronised with its master" : NULL;
}

/* Servers often share a directory, and differ only in dbfilename. */
static const char *
check_name_is_free(const struct aof *a, const char **next)
{
	const struct tune_neighbour *own = a->server->own;
	const struct tune *t = a->tune;

	*next =
	    "give only this server another appendfilename, and restart it. Never rename the file of a server that has appendonly yes, because it would start empty; " TUNE_AGAIN;
	for (int i = 0; i < t->set->n_instances; i++) {
		const struct tune_neighbour *other = &t->neighbour[i];

		if (other != own && other->disk == own->disk &&
		    other->directory == own->directory && strcmp(other->aof, a->files.name) == 0)
			return text_of("%s is also the file of another server, Redis %s",
			    a->files.index, text_host(&t->set->instance[i].redis));
	}
	return NULL;
}

/* An earlier file may have the only copy of writes, if Redis has since loaded an older snapshot. */
static const char *
check_no_old_file(const struct aof *a, const char **next)
{
	const char *aside = text_shell(text_of("%s/old-aof", a->files.directory));

	if (!tune_start_has_files(&a->files))
		return NULL;
	*next = text_of(
	    "if another Redis in that directory uses it, give only this server another appendfilename, and restart it. Otherwise move it away: «mkdir %s && mv %s%s %s»; " TUNE_AGAIN,
	    aside, text_shell(text_of("%s/%s", a->files.directory, a->files.name)),
	    a->server->before_7 ? "" : ".*", aside);
	return text_of(
	    "%s exists already, and Redis would overwrite the data in it", a->files.index);
}

/* Redis writes the file in its own directory, and then renames it into appenddirname. */
static const char *
check_directory(const struct aof *a, const char *path, const char **next)
{
	int error = local_try_making_file(a->server->pid, path);
	struct stat st;

	*next = "correct that; " TUNE_AGAIN;
	if (error != 0 && error != ENOENT)
		return text_of("Redis' user cannot write to %s: %s", path, strerror(error));
	if (stat(path, &st) == 0 && st.st_dev != a->server->own->disk)
		return text_of("%s is on another file system than Redis' directory", path);
	return NULL;
}

static const char *
check_directories(const struct aof *a, const char **next)
{
	char inner[sizeof(a->files.index)];

	snprintf(inner, sizeof(inner), "%.*s", (int)(strrchr(a->files.index, '/') - a->files.index),
	    a->files.index);
	return check_directory(a, a->files.directory, next) ?: check_directory(a, inner, next);
}

static const char *
check_first_file(const struct aof *a, const char **next)
{
	const char *why = check_synchronised(a, next) ?: check_no_old_file(a, next);

	return why ?: check_directories(a, next) ?: tune_room_check_memory(a->server, next);
}

static bool
is_rewriting(const struct aof *a)
{
	redisReply *info = conn_command(&a->server->conn, "INFO persistence");
	bool writes = server_info_number(info, "aof_rewrite_in_progress") == 1 ||
	              server_info_number(info, "aof_rewrite_scheduled") == 1;

	freeReplyObject(info);
	return writes;
}

/* Redis does not notice if its file is deleted, or stays behind after CONFIG SET dir. */
static const char *
check_file_is_present(const struct aof *a, const char **next)
{
	if (is_rewriting(a) || access(a->files.index, F_OK) == 0)
		return NULL;
	*next =
	    text_of("do not restart it. Have it write a new file: «%s BGREWRITEAOF»; " TUNE_AGAIN,
	        tune_server_cli(a->tune, a->server));
	return text_of(
	    "%s is missing, so a start with appendonly yes would find no data", a->files.index);
}

static const char *
find_obstacle(const struct aof *a, const char **next)
{
	const char *why = tune_start_check_location(a->server, next) ?:
	    tune_start_check_loading(a->server, next) ?: check_name_is_free(a, next);

	if (why == NULL)
		why = a->runs ? check_file_is_present(a, next) : check_first_file(a, next);
	return why ?: tune_room_check_disk(a->tune, a->server, next);
}

/* Returns true if no included file or option would undo the setting. Otherwise it records that. */
static bool
would_last(const struct aof *a)
{
	const struct redis_conf_setting *line = &a->saved.line;

	if (!line->is_overridden || tune_save_parse_number(line->override) == 1)
		return true;
	/* With "yes" there, a Redis without a complete file would start empty. */
	tune_save_leave_overridden(a->tune, a->server, NAME, &a->saved, NULL);
	return false;
}

/* Returns true if the file is safe to turn on. Otherwise it records why it is left. */
static bool
may_turn_on(const struct aof *a)
{
	const char *why, *next;

	if (!has_files_in_reach(a))
		return accept_verdict(
		    a, "without its files, the next start and the disk cannot be checked", BY_HAND);
	if (!would_last(a) || !tune_save_is_possible(a->tune, a->server, NAME) ||
	    (!a->runs && !tune_server_may_set(a->tune, a->server, NAME)))
		return false;
	why = find_obstacle(a, &next);
	return accept_verdict(a, why, next);
}

/* ---- turning it on ---- */

/*
 * Any failover saves the running value, even before the file is complete. This takes that back.
 * Returns NULL, or where "yes" stays. No line of redis.conf can override the command line.
 */
static const char *
keep_unsaved(struct aof *a)
{
	if (read_saved_setting(a) != NULL || !a->is_saved || tune_start_has_files(&a->files))
		return NULL;
	if (a->saved.is_argument)
		return "The command line in its unit";
	return tune_save_setting(a->server, NAME, "no") != NULL ? a->server->file : NULL;
}

/*
 * Returns INFO persistence, or NULL and sets *why. Each question gets a new connection. A failover
 * kills the old one, and that goes unnoticed while the child that writes the file has it open.
 */
static redisReply *
ask_for_progress(const struct aof *a, const char **why)
{
	struct conn *c = &a->server->conn;

	for (int i = 0; i < ATTEMPTS_MAX; i++) {
		redisReply *info;

		*why = tune_server_reconnect(a->tune, a->server);
		info = conn_command(c, "INFO persistence");
		*why = *why ?: server_check_reply(c, info);
		if (*why == NULL)
			return info;
		freeReplyObject(info);
		if (c->failure != CONN_TIMED_OUT && c->failure != CONN_CLOSED)
			break;
	}
	return NULL;
}

enum progress { PROGRESS_WRITING, PROGRESS_COMPLETE, PROGRESS_FAILED, PROGRESS_UNKNOWN };

static enum progress
read_progress(const struct aof *a, const char **why)
{
	redisReply *info = ask_for_progress(a, why);
	bool writes = server_info_number(info, "aof_rewrite_in_progress") != 0;
	bool is_scheduled = server_info_number(info, "aof_rewrite_scheduled") != 0;
	bool is_on = server_info_number(info, "aof_enabled") == 1;
	bool failed = strcmp(server_info_text(info, "aof_last_bgrewrite_status"), "ok") != 0;

	freeReplyObject(info);
	if (*why != NULL)
		return PROGRESS_UNKNOWN;
	if (!writes && failed)
		return PROGRESS_FAILED;
	return !writes && !is_scheduled && is_on ? PROGRESS_COMPLETE : PROGRESS_WRITING;
}

/* Sets *why if the result is PROGRESS_UNKNOWN. */
static enum progress
wait_for_file(struct aof *a, const char **why)
{
	enum progress progress = PROGRESS_WRITING;

	for (int i = 1; progress == PROGRESS_WRITING && i <= WAIT_LIMIT_S * 1000 / POLL_MS; i++) {
		(void)keep_unsaved(a);
		(void)poll(NULL, 0, POLL_MS);
		if (i % POLLS_PER_QUESTION == 0 || tune_start_has_files(&a->files))
			progress = read_progress(a, why);
	}
	return progress;
}

static const char *
turn_off(struct aof *a, const char *failure)
{
	const char *place;

	/* An interrupted run may have completed the first file, and only a later one has failed. */
	if (tune_start_has_files(&a->files))
		return failure;
	if (tune_server_set(a->server, NAME, "no") != NULL)
		return text_of("%s. The setting is still on, without a complete file", failure);
	place = keep_unsaved(a);
	if (place != NULL)
		return text_of(
		    "%s. %s has appendonly yes, so Redis would start empty", failure, place);
	return failure;
}

static const char *
turn_on(struct aof *a)
{
	const char *why = a->runs ? NULL : tune_server_set(a->server, NAME, "yes");

	if (why != NULL)
		return why;
	if (!a->tune->given->json)
		printf("wait  %s writes its append-only file\n", a->server->name);
	fflush(stdout);
	switch (wait_for_file(a, &why)) {
	case PROGRESS_WRITING:
		return turn_off(a, "the file is not complete after an hour");
	case PROGRESS_FAILED:
		return turn_off(a, "Redis has failed to write the file: see its log");
	case PROGRESS_UNKNOWN:
		return text_of("Redis no longer says whether the file is complete: %s", why);
	case PROGRESS_COMPLETE:
		break;
	}
	why = read_saved_setting(a);
	return why != NULL || a->is_saved ? why : tune_save_setting(a->server, NAME, "yes");
}

/* Returns true if the change is made or planned. */
static bool
change_setting(struct aof *a)
{
	struct tune *t = a->tune;
	const struct recommendation rule = recommendation_get(t->set, RECOMMENDED_APPENDONLY);
	const char *why = NULL;

	if (tune_begin(
	        t, &(struct tune_change){ a->runs ? a->server->file : a->server->name, NAME, "no",
	               "yes", t->given->append_only ? rule.effect : RECOMMENDATION_MIXED_FILES,
	               rule.price }))
		why = turn_on(a);
	if (!tune_end(t, why, "correct that; " TUNE_AGAIN))
		return false;
	reserve(a, true);
	return true;
}

/* ---- the decision ---- */

/* The operator has decided with the option, or by giving the file to all other servers. */
static bool
is_wanted(const struct aof *a)
{
	struct tune_others others;

	if (a->tune->given->append_only)
		return true;
	others = tune_replicas_count_files(a->tune, a->server);
	if (others.with_aof == 0 || others.without_aof > 0)
		return false;
	return accept_verdict(a,
	    others.unknown == 0
	        ? NULL
	        : text_of(
	              "%d of the other nodes have the append-only file, but the Redis of %d cannot be asked",
	              others.with_aof, others.unknown),
	    "wait until all are connected to the master; " TUNE_AGAIN ". Or add --append-only");
}

/* For a Redis whose next start would ignore its snapshot. Returns why that would find no data. */
static const char *
check_start_finds_data(const struct aof *a, const char **next)
{
	*next = text_of(
	    "do not restart it. Put appendonly no back into %s, or run: «svipctl tune --append-only»",
	    markup_escape(a->server->file));
	if (!a->runs)
		return "it would restart with appendonly yes, but does not write that file, so it would lose its data";
	*next = "do not restart it. Wait, or see its log; " TUNE_AGAIN;
	if (!tune_start_has_files(&a->files) && is_rewriting(a))
		return "its first append-only file is not complete, so it would restart empty";
	return tune_start_check_location(a->server, next) ?: check_file_is_present(a, next);
}

/* Returns true if a start would load the present data. Otherwise it records why not. */
static bool
check_saved_file(const struct aof *a)
{
	const char *why, *next;

	if (!has_files_in_reach(a))
		return true;
	why = check_start_finds_data(a, &next);
	return accept_verdict(a, why, next) && would_last(a);
}

/* The option also asks whether a file that is on already is safe. */
static void
check_present_file(const struct aof *a)
{
	const char *next, *why = find_obstacle(a, &next);

	(void)accept_verdict(a, why, next);
}

static void
note_power_cut(const struct aof *a, bool has_file)
{
	const char *value;

	if (tune_server_get(a->server, has_file ? "appendfsync" : "save", &value) != NULL ||
	    value == NULL)
		return;
	tune_note(a->tune, a->server->name,
	    has_file ? recommendation_describe_loss_with_aof(value)
	             : recommendation_describe_loss(value),
	    has_file || a->tune->given->append_only ? NULL : RECOMMENDATION_ADVISE_AOF);
}

void
tune_aof(struct tune *t, struct tune_server *s)
{
	struct aof a = { .tune = t, .server = s };
	const char *why = read_state(&a);
	bool has_file = false;

	if (!accept_verdict(&a, why, "correct that; " TUNE_AGAIN))
		return;
	if (!(a.runs && a.is_saved) && is_wanted(&a))
		has_file = may_turn_on(&a) && change_setting(&a);
	if (!has_file && a.is_saved) {
		has_file = check_saved_file(&a);
		if (!has_file)
			return; /* what is left says what a restart would lose */
		if (t->given->append_only && has_files_in_reach(&a))
			check_present_file(&a);
	}
	if (has_file)
		tune_need_line(t, s, NAME, "yes");
	note_power_cut(&a, has_file);
}

static bool
has_value_other_than(struct tune_server *s, const char *name, const char *off)
{
	const char *value;

	return tune_server_get(s, name, &value) == NULL && value != NULL && strcmp(value, off) != 0;
}

void
tune_aof_note_cache(struct tune *t, struct tune_server *s)
{
	if (!t->set->auto_failover || !s->instance->max_loss_default)
		return;
	if (has_value_other_than(s, "save", "") || has_value_other_than(s, NAME, "no"))
		tune_note(t, s->name,
		    "this cache saves its data, so svipd can wait for a master that stays off, rather than promote an older copy. With max-data-loss = off, it does not wait",
		    "put that line into the vip block of svipd.conf, as in \"Change the configuration\" in OPERATE.md");
}
