/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * `svipctl restore`: checks everything, asks, and restarts the master's Redis with a backup. Must
 * change nothing without the operator's consent, and after a failure must say how it leaves things.
 */
#include "restore_in.h"

#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "svipctl/field.h"
#include "util/text.h"

/* The masters share the pause, so one restore must not end it while another needs it. */
#define LOCK_FILE "/run/svipctl-restore.lock"

/* How far a run has come. */
enum stage {
	UNCHANGED,
	STOPPING,  /* the unit has been told to stop */
	STOPPED,   /* with its old files */
	RESTARTED, /* with its old files */
	MIXED,     /* stopped, and only some files have been moved */
	SWAPPED,   /* the backup is in place, but not known to be loaded */
	LOADED,
	REPLACED, /* the master has moved to another host */
	RESTORED,
};

static enum stage stage;
static bool has_paused;     /* this run has asked for the pause */
static struct stat checked; /* the backup, as it was before the checker read it */

/* ---- the checks ---- */

/* The lock lasts until the process ends. */
static const char *
take_lock(void)
{
	static int fd;

	fd = open(LOCK_FILE, O_RDONLY | O_CREAT | O_CLOEXEC, 0600);
	if (fd != -1 && flock(fd, LOCK_EX | LOCK_NB) == 0)
		return NULL;
	if (errno == EWOULDBLOCK)
		return "another restore is running on this host: wait for its end";
	return text_of(LOCK_FILE ": %s: run this command as root", strerror(errno));
}

static const char *
open_backup(struct restore *r)
{
	const char *name = markup_escape(r->target.file);

	r->file = open(r->target.file, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	if (r->file == -1 || fstat(r->file, &checked) == -1)
		return text_of("%s cannot be read: %s", name, strerror(errno));
	return S_ISREG(checked.st_mode) ? NULL : text_of("%s is not a regular file", name);
}

static const char *
check_backup(struct restore *r)
{
	struct snapshot_checker checker;
	const char *why = snapshot_find_checker(r->program, &checker)
	                      ?: snapshot_check(&checker, r->file, r->target.file, &r->snapshot);
	long long rest = checked.st_size - r->snapshot.bytes;

	if (why == NULL && fnmatch("*.[0-9]*.base.rdb", r->target.file, 0) == 0)
		return text_of(
		    "%s is only the first part of an append-only file, and lacks all later writes: load the whole directory into a private Redis, and take a snapshot of that",
		    markup_escape(r->target.file));
	/* `redis-cli --rdb -` leaves that mark in the file. */
	if (why != NULL || rest == 0 || rest == END_MARK_BYTES)
		return why;
	return text_of(
	    "%s goes on for %s after its snapshot, as an append-only file does, and a restore would drop those: load it into a private Redis, and take a snapshot of that",
	    markup_escape(r->target.file), progress_count(rest, "byte"));
}

static const char *
check_backup_unchanged(const struct restore *r)
{
	struct stat now;

	if (fstat(r->file, &now) == 0 && now.st_size == checked.st_size &&
	    now.st_mtim.tv_sec == checked.st_mtim.tv_sec &&
	    now.st_mtim.tv_nsec == checked.st_mtim.tv_nsec)
		return NULL;
	return text_of(
	    "%s has changed since it was checked: wait until it is complete; " RESTORE_AGAIN,
	    markup_escape(r->target.file));
}

static const char *
check_host(struct restore *r)
{
	return restore_cluster_check(r) ?: restore_server_inspect(r);
}

static const char *
check_fit(struct restore *r)
{
	const char *why;

	if (r->databases > 0 && r->snapshot.last_database >= r->databases)
		return text_of(
		    "%s has keys in database %lld, but %s starts with only %s: raise `databases` on all hosts; " RESTORE_AGAIN,
		    markup_escape(r->target.file), r->snapshot.last_database, r->unit,
		    progress_count(r->databases, "database"));
	why = restore_files_check(r);
	if (r->pause == PAUSE_OPERATORS && restore_files_have_mark(r))
		r->pause = PAUSE_EARLIER;
	return why;
}

/* The operator may have taken long to answer, and so may the copy. */
static const char *
check_again(struct restore *r)
{
	static struct restore_layout approved;
	const char *why;

	approved = r->layout;
	why = check_backup_unchanged(r) ?: check_host(r);
	if (why == NULL && (strcmp(approved.directory, r->layout.directory) != 0 ||
	                       approved.user.uid != r->layout.user.uid))
		why = text_of(
		    "the directory or the user of %s has changed meanwhile: run this command again",
		    r->unit);
	return why ?: check_fit(r);
}

/* ---- the plan ---- */

static const char *
name_old_directory(const struct restore *r)
{
	return markup_escape(text_of("%s/%s", r->layout.directory, r->old));
}

static void
print_plan(const struct restore *r)
{
	static const char *const pauses[] = {
		[PAUSE_UNNEEDED] = "auto-failover is off",
		[PAUSE_OPERATORS] = "auto-failover is paused, and stays so",
		[PAUSE_EARLIER] =
		    "an unfinished restore has paused auto-failover, and this one resumes it",
		[PAUSE_TO_BEGIN] = "auto-failover is paused meanwhile",
	};
	const struct target *t = &r->target;
	const struct snapshot *s = &r->snapshot;

	progress_say(t->given, "master:   ",
	    text_of("%s, %s (%s), which %s", t->instance->name, t->name, r->unit,
	        r->has_data ? text_of("has %s", progress_count(r->keys_before, "key"))
	                    : "is down or loading"));
	progress_say(t->given, "backup:   ",
	    text_of("%s, which has %s%s", markup_escape(t->file), progress_count(s->keys, "key"),
	        s->expired_keys > 0
	            ? text_of(", of which %lld will be dropped as expired", s->expired_keys)
	            : ""));
	progress_say(t->given, "old data: ",
	    text_of(r->has_data
	                ? "stays in %s"
	                : "this host's files stay in %s, but what only the replicas have is lost",
	        name_old_directory(r)));
	progress_say(t->given, "effect:   ",
	    text_of(
	        "this Redis restarts, and its clients wait; its replicas lose their data, and copy the backup; %s",
	        pauses[r->pause]));
}

static bool
is_confirmed(const struct restore *r)
{
	const struct target *t = &r->target;

	return !t->given->dry_run &&
	       (t->given->yes || command_ask(text_of(
	                             "Overwrite the data of %s on all hosts?", t->instance->name)));
}

/* ---- the steps ---- */

/* The mark comes first, so that no pause is ever left without it. */
static const char *
begin_pause(struct restore *r)
{
	if (r->pause != PAUSE_TO_BEGIN)
		return NULL;
	has_paused = true;
	return restore_files_set_mark(r, true) ?: restore_cluster_pause(r);
}

static const char *
end_pause(struct restore *r)
{
	bool is_own = r->is_paused && (has_paused || r->pause == PAUSE_EARLIER);

	return (is_own ? restore_cluster_resume(r) : NULL) ?: restore_files_set_mark(r, false);
}

/* systemd may have killed Redis before it had saved. The replicas then have the only copy. */
static const char *
stop_server(struct restore *r)
{
	struct timespec before = restore_files_date_snapshot(r), after;
	const char *why;

	stage = STOPPING;
	why = restore_server_stop(r);
	if (why != NULL)
		return why;
	stage = STOPPED;
	after = restore_files_date_snapshot(r);
	if (!r->has_data || after.tv_sec != before.tv_sec || after.tv_nsec != before.tv_nsec)
		return NULL;
	return text_of(
	    "%s has stopped without saving its data, so only its replicas may have the latest writes: see «journalctl -u %s», and «svipctl status» for the next master",
	    r->target.name, text_shell(r->unit));
}

static const char *
swap_files(struct restore *r)
{
	const char *why = restore_files_swap(r);

	if (why == NULL)
		stage = SWAPPED;
	else if (r->n_old > 0)
		stage = MIXED;
	return why;
}

/* Puts the old files back, and starts Redis if it has run before. */
static void
undo_swap(struct restore *r)
{
	if (restore_server_stop(r) != NULL)
		return;
	stage = restore_files_swap_back(r) == NULL ? STOPPED : MIXED;
	/* svipd must be free to replace this Redis if it fails again. */
	if (stage == STOPPED && r->has_data && end_pause(r) == NULL &&
	    restore_server_start(r) == NULL)
		stage = RESTARTED;
}

static const char *
load_backup(struct restore *r)
{
	static char kept[TEXT_MAX];
	const char *why = restore_server_start(r);
	enum restore_load result = why == NULL ? restore_proof_await_load(r, &why) : LOAD_FAILED;

	if (result == LOAD_DONE) {
		stage = LOADED;
		progress_say(
		    r->target.given, "loaded:   ", text_of("%s has the backup", r->target.name));
		return NULL;
	}
	text_fit(kept, sizeof(kept), why);
	if (result == LOAD_FAILED)
		undo_swap(r);
	return kept;
}

static const char *
check_interrupts(void)
{
	return progress_get_interrupts() > 0 ? PROGRESS_INTERRUPTED : NULL;
}

static const char *
run_steps(struct restore *r)
{
	const char *why = check_again(r) ?: restore_files_copy(r) ?: check_again(r);

	why = why ?: check_interrupts() ?: begin_pause(r) ?: restore_server_prepare_stop(r);
	why = why ?: stop_server(r) ?: swap_files(r);
	why = why ?: load_backup(r) ?: restore_proof_await_replicas(r);
	if (why != NULL)
		return why;
	stage = RESTORED;
	restore_cluster_read_pause(r);
	if (r->persists_nothing)
		restore_files_remove_snapshot(r);
	return end_pause(r);
}

/* The pause must stay while svipd could undo the restore, or an earlier one that is unfinished. */
static void
clean_up(struct restore *r)
{
	const char *master;

	restore_files_remove_copy(r);
	restore_cluster_read_pause(r);
	if (stage != UNCHANGED && stage != RESTORED &&
	    target_find_master(&r->target, &master) == MASTER_ELSEWHERE)
		stage = REPLACED;
	if (stage == REPLACED || (stage <= STOPPED && has_paused))
		(void)end_pause(r);
}

/* ---- the result ---- */

static const char *
describe_data(const struct restore *r)
{
	switch (stage) {
	case UNCHANGED:
		break;
	case STOPPING:
		return text_of(
		    "No file was replaced. %s has been told to stop, and will not start again by itself.",
		    r->unit);
	case STOPPED:
		return text_of(
		    "Nothing was restored. %s is stopped, and has its old files.", r->unit);
	case RESTARTED:
		return text_of(
		    "Nothing was restored. %s is starting again with its old files.", r->unit);
	case MIXED:
		return text_of(
		    "%s is stopped, and must not be started by hand, because it lacks some of its files. Run this command again to finish the restore.",
		    r->unit);
	case SWAPPED:
		return "The backup is in place of Redis' files, but is not known to be loaded. Run this command again to finish the restore.";
	case LOADED:
		return "This Redis has loaded the backup, but the other hosts may still have the old data. Run this command again to finish the restore.";
	case REPLACED:
		return "Another host has the master now, and that may have the old data.";
	case RESTORED:
		return "The data is restored.";
	}
	return "No data was changed.";
}

static const char *
describe_pause(const struct restore *r)
{
	if (!r->is_paused)
		return "";
	if (stage == SWAPPED || stage == LOADED)
		return " auto-failover stays paused, because svipd could otherwise undo the restore.";
	return " auto-failover is still paused; this ends the pause: «svipctl auto-failover resume».";
}

static json_t *
list_replicas(const struct restore *r)
{
	json_t *list = json_array();
	const json_t *replica;
	const char *address;

	json_object_foreach(r->replicas, address, replica)
		json_array_append_new(list, json_pack("{s:s, s:b}", "address", address, "copied",
		                                field_true(replica, "copied")));
	return list;
}

static json_t *
describe_result(const struct restore *r)
{
	bool is_planned = r->old[0] != '\0';

	return json_pack("{s:b, s:s?, s:o?, s:o?, s:s?, s:b, s:o}", "restored", stage == RESTORED,
	    "unit", r->unit[0] != '\0' ? r->unit : NULL, "keys",
	    is_planned ? json_integer(r->snapshot.keys) : NULL, "keys_before",
	    r->has_data ? json_integer(r->keys_before) : NULL, "old_files",
	    r->n_old > 0 || (is_planned && r->target.given->dry_run) ? name_old_directory(r) : NULL,
	    "paused", r->is_paused, "replicas", list_replicas(r));
}

static int
report_failure(const struct restore *r, const char *why)
{
	const char *state = text_of("%s%s%s", describe_data(r),
	    r->n_old > 0 ? text_of(" The old files are in %s.", name_old_directory(r)) : "",
	    describe_pause(r));
	json_t *result;

	progress_clear();
	if (!r->target.given->json) {
		warnx("%s", markup_plain(why));
		warnx("%s", markup_plain(state));
		return FAILED;
	}
	result = json_pack("{s:b, s:s, s:s, s:s}", "ok", false, "error", "failed", "message",
	    markup_plain(why), "state", markup_plain(state));
	json_object_update_new(result, describe_result(r));
	target_print_result(&r->target, result);
	return FAILED;
}

static void
print_success(const struct restore *r)
{
	const struct given *g = r->target.given;
	const json_t *replica;
	const char *address;

	json_object_foreach(r->replicas, address, replica)
		progress_say(g, "replica:  ",
		    text_of("%s %s", address,
		        field_true(replica, "copied")
		            ? "has the backup"
		            : "cannot be reached, and keeps its old data until it reaches this master"));
	if (r->evicted_keys > 0)
		progress_say(g, "note:     ",
		    text_of("Redis has already evicted %s, because of maxmemory",
		        progress_count(r->evicted_keys, "key")));
	if (r->is_paused)
		progress_say(g, "note:     ",
		    "auto-failover is paused, as it was before; this ends the pause: «svipctl auto-failover resume»");
	progress_say(g, "restored: ",
	    text_of(
	        "%s has the data of %s", r->target.instance->name, markup_escape(r->target.file)));
}

static int
run_command(struct restore *r)
{
	static char kept[TEXT_MAX];
	const char *why = take_lock() ?: open_backup(r) ?: check_host(r);

	why = why ?: check_backup(r) ?: check_fit(r);
	if (why != NULL)
		return report_failure(r, why);
	print_plan(r);
	if (is_confirmed(r)) {
		progress_count_interrupts();
		why = run_steps(r);
	}
	if (why != NULL) {
		text_fit(kept, sizeof(kept), why);
		clean_up(r);
		return report_failure(r, kept);
	}
	progress_clear();
	if (r->target.given->json)
		target_print_result(&r->target, describe_result(r));
	else if (stage == RESTORED)
		print_success(r);
	else
		printf("Nothing was changed.\n");
	return stage == RESTORED ? DONE : UNFINISHED;
}

int
restore_backup(const struct given *g)
{
	static struct restore r;
	int status;

	if (g->json && !g->yes && !g->dry_run)
		errx(USAGE, "restore cannot ask with -j: add --yes or --dry-run");
	if (!target_open(&r.target, g))
		return FAILED;
	r.file = r.directory = r.watch = -1;
	r.replicas = json_object();
	status = run_command(&r);
	json_decref(r.replicas);
	settings_free(r.target.set);
	return status;
}
