/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * `svipctl restore`: checks everything, asks, and restarts the master's Redis with a backup. Must
 * change nothing without the operator's consent.
 */
#include "restore_in.h"

#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "os/clock.h"
#include "util/text.h"

/* The masters share the pause, so one restore must not end it while another needs it. */
#define LOCK_FILE "/run/svipctl-restore.lock"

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
	if (r->snapshot.is_foreign_format && !r->loads_foreign_formats)
		return text_of(
		    "%s is from Redis 7.4 or later, or from a newer Valkey, and this server loads such a file only with `rdb-version-check relaxed`: «printf '\\nrdb-version-check relaxed\\n' >>%s»; " RESTORE_AGAIN,
		    markup_escape(r->target.file), text_shell(r->conf));
	why = restore_files_check(r) ?: restore_save_check(r);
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

/* A background save may have replaced the snapshot just before Redis was killed. */
static bool
has_saved(const struct restore *r, struct timespec before)
{
	int end = atoi(restore_server_read_unit(r, "ExecMainCode"));

	return restore_files_have_new_snapshot(r, before) && end != CLD_KILLED && end != CLD_DUMPED;
}

static const char *
stop_server(struct restore *r)
{
	struct timespec before = restore_files_date_snapshot(r);
	const char *why;

	r->stage = STOPPING;
	r->stop_began = clock_ms();
	why = restore_stop_server(r);
	r->silent_ms = clock_ms() - r->stop_began;
	if (why != NULL)
		return why;
	r->stage = !r->has_data || has_saved(r, before) ? STOPPED : UNSAVED;
	if (r->stage == UNSAVED)
		return text_of(
		    "%s has stopped without saving its data: see «journalctl -u %s». If the unit has killed it, run this on every host before another restore: %s",
		    r->target.name, text_shell(r->unit), restore_stop_advise_unit(r));
	if (r->has_data && restore_cluster_predict_move(r) == MOVE_RUNNING)
		return "Sentinel has begun to replace the master during its stop";
	return restore_cluster_has_moved(r) ? RESTORE_REPLACED : NULL;
}

static const char *
swap_files(struct restore *r)
{
	static char kept[TEXT_MAX];
	const char *why = restore_files_swap(r);

	if (why == NULL) {
		r->backup_date = restore_files_date_snapshot(r);
		r->stage = SWAPPED;
		return NULL;
	}
	text_fit(kept, sizeof(kept), why);
	if (restore_files_swap_back(r) != NULL)
		r->stage = MIXED;
	return kept;
}

static void
undo_swap(struct restore *r)
{
	if (restore_stop_server(r) == NULL)
		r->stage = restore_files_swap_back(r) == NULL ? STOPPED : MIXED;
}

static const char *
load_backup(struct restore *r)
{
	static char kept[TEXT_MAX];
	const char *why = restore_stop_start_again(r);
	enum restore_load result = why == NULL ? restore_proof_await_load(r, &why) : LOAD_FAILED;

	if (result == LOAD_DONE) {
		r->stage = LOADED;
		/* This Redis also shows a value that the unit hides in a variable. */
		r->persists_nothing |= !r->layout.has_aof &&
		                       target_get_setting(&r->target, "save", "unknown")[0] == '\0';
		progress_say(
		    r->target.given, "loaded:   ", text_of("%s has the backup", r->target.name));
		restore_dependents_start(r, false);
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
check_dependents(const struct restore *r)
{
	json_t *stopped = restore_dependents_list(r, "stopped");
	bool all_run = json_array_size(stopped) == 0;

	json_decref(stopped);
	return all_run ? NULL : "not all units that depend on Redis run again";
}

/* Redis refuses writes after a failed save, so the copy must not take the room for that save. */
static const char *
run_steps(struct restore *r)
{
	const char *why = check_again(r) ?: restore_save_rehearse(r) ?: check_again(r);

	why = why ?: restore_files_copy(r) ?: restore_dependents_prepare(r) ?: check_again(r);
	why = why ?: check_interrupts() ?: begin_pause(r) ?: restore_save_prepare_stop(r);
	why = why ?: stop_server(r) ?: swap_files(r);
	why = why ?: load_backup(r) ?: restore_proof_await_replicas(r);
	if (why != NULL)
		return why;
	r->stage = RESTORED;
	restore_cluster_read_pause(r);
	if (r->persists_nothing)
		restore_files_remove_snapshot(r);
	restore_dependents_start(r, true);
	return end_pause(r) ?: check_dependents(r);
}

/*
 * Sentinel does not end a failover because the master returns. That master would accept writes
 * until the VIP moves, and lose them. But a start may still prevent a failover that is only near,
 * and that is the smaller risk if a replica lacks writes.
 */
static bool
must_await_move(struct restore *r)
{
	enum restore_move move = restore_cluster_predict_move(r);

	return move == MOVE_RUNNING || (move == MOVE_NEAR && restore_proof_are_replicas_current(r));
}

/*
 * A master that starts without its latest writes would take them from its replicas, too, and svipd
 * may not be allowed to prevent that. So it starts only when it has been replaced.
 */
static void
start_with_old_files(struct restore *r)
{
	if (r->stage == UNSAVED && !r->is_alone) {
		progress_say(r->target.given, "waiting:  ",
		    "Redis has not saved its data, so a replica must take over before it starts again");
		if (!restore_cluster_await_move(r))
			return;
	} else if (!restore_cluster_has_moved(r) && must_await_move(r)) {
		progress_say(r->target.given, "waiting:  ",
		    "Sentinel may be replacing the master, so Redis starts again only after that");
		(void)restore_cluster_await_move(r);
	}
	if (restore_stop_start_again(r) == NULL)
		r->stage = RESTARTED;
}

/* The pause must stay while svipd could undo the restore, or an earlier one that is unfinished. */
static void
clean_up(struct restore *r)
{
	bool has_moved =
	    r->stage != UNCHANGED && r->stage != RESTORED && restore_cluster_has_moved(r);

	restore_files_remove_copy(r);
	restore_cluster_read_pause(r);
	if (has_moved || (r->stage <= STOPPED && has_paused))
		(void)end_pause(r);
	else if (r->stage >= SWAPPED)
		(void)restore_files_set_mark(r, false);
	if (r->stage == LOADED && r->persists_nothing)
		restore_files_remove_snapshot(r);
	if ((r->stage == UNSAVED || r->stage == STOPPED) && r->before != NULL)
		start_with_old_files(r);
	if (r->stage == RESTARTED || r->stage == SWAPPED || r->stage == LOADED)
		restore_dependents_start(r, r->stage == LOADED);
	else if (r->stage != RESTORED)
		restore_dependents_examine(r);
}

/* ---- the command ---- */

static int
run_command(struct restore *r)
{
	static char kept[TEXT_MAX];
	const char *why = take_lock() ?: open_backup(r) ?: check_host(r);

	why = why ?: check_backup(r) ?: check_fit(r);
	if (why != NULL)
		return restore_report_failure(r, why);
	restore_report_plan(r);
	if (is_confirmed(r)) {
		progress_count_interrupts();
		why = run_steps(r);
	}
	if (why != NULL) {
		text_fit(kept, sizeof(kept), why);
		clean_up(r);
		return restore_report_failure(r, kept);
	}
	restore_report_end(r);
	return r->stage == RESTORED ? DONE : UNFINISHED;
}

int
restore_backup(const struct given *g)
{
	static struct restore r;
	int status;

	if (g->json && !g->yes && !g->dry_run)
		errx(USAGE, "restore cannot ask with -j: add --yes or --dry-run");
	progress_outlive_terminal();
	if (!target_open(&r.target, g))
		return FAILED;
	r.file = r.directory = r.watch = r.drop_ins = -1;
	r.evicted_keys = -1;
	r.replicas = json_object();
	r.dependents = json_object();
	status = run_command(&r);
	restore_dependents_finish(&r);
	json_decref(r.dependents);
	json_decref(r.replicas);
	json_decref(r.properties);
	json_decref(r.warnings);
	freeReplyObject(r.before);
	settings_free(r.target.set);
	return status;
}
