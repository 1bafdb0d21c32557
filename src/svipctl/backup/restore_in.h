/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What the files of `svipctl restore` share. Each needs only those below it, and backup_in.h:
 *
 *   restore             the command: its checks and its steps
 *   restore_report      its plan, its result, and what it says after a failure
 *   restore_proof       whether Redis has loaded the file, and the replicas have copied it
 *   restore_save        the snapshots that Redis writes during a restore
 *   restore_stop        stops and starts Redis' unit
 *   restore_dependents  the units that depend on it
 *   restore_server      the Redis before the restore: its unit and settings
 *   restore_files       the files in Redis' directory
 *   restore_cluster     whether svipd allows a restore here, and the pause of auto-failover
 *
 * Every run does all steps, so running the command again finishes a restore from any state. But
 * once Redis may have loaded the backup, that would discard new writes, so no message advises it.
 */
#ifndef RESTORE_IN_H
#define RESTORE_IN_H

#include <sys/stat.h>

#include "backup_in.h"

#define RESTORE_AGAIN "then run this command again"
#define RESTORE_REPLACED "Sentinel has replaced the master during the restore"

/* Where a start of Redis looks for its data. The names are relative to the directory. */
struct restore_layout {
	char directory[PATH_MAX];
	char snapshot[PATH_MAX], aof[PATH_MAX], aof_directory[PATH_MAX];
	bool has_aof;
	struct local_user user;
};

/* How far a run has come. */
enum restore_stage {
	UNCHANGED,
	STOPPING,  /* the unit has been told to stop */
	UNSAVED,   /* stopped, and only the replicas may have the latest writes */
	STOPPED,   /* with its old files */
	RESTARTED, /* with its old files */
	MIXED,     /* stopped, and only some files have been moved */
	SWAPPED,   /* the backup is in place, but not known to be loaded */
	LOADED,
	RESTORED,
};

/* How close the Sentinels are to replacing a Redis that is stopped. */
enum restore_move {
	MOVE_NOT_NEAR,
	MOVE_NEAR, /* their timeout is about to pass, or has only just passed */
	MOVE_RUNNING,
};

struct restore {
	struct target target;
	int file; /* the backup */
	struct snapshot snapshot;
	enum restore_stage stage;
	char new_master[SVIP_TEXT_MAX]; /* empty unless the master has moved to another host */
	svip_ms stop_began, silent_ms;  /* how long Redis has not answered since then */

	/* restore_server.c */
	char unit[NAME_MAX + 1];
	json_t *properties; /* of that unit before the restore; see units.h */
	char program[PATH_MAX], conf[PATH_MAX];
	/* What its next start will have. */
	struct restore_layout layout;
	long long databases;
	long long max_memory; /* 0: no limit is known */
	bool loads_foreign_formats;
	bool persists_nothing;
	/* How it runs before the restore. */
	redisReply *before; /* its INFO; NULL: it is down */
	bool has_data;      /* it has finished loading; the next two need that */
	long long keys_before;
	bool has_save_points;

	/* restore_dependents.c */
	json_t *dependents; /* those that have run before the restore, by name */
	int drop_ins;       /* the directory with the condition that blocks a start; -1: none */

	/* restore_files.c */
	int directory;
	char old[NAME_MAX + 1]; /* the directory for the old files, in Redis' own */
	int n_old;
	bool has_placed_copy;
	long long room; /* the bytes that are free for the last snapshot of the old data */
	int watch;      /* inotify, for reads of the new file */

	/* restore_save.c: the first snapshot after the load */
	struct timespec backup_date; /* of the copy that Redis has loaded */
	enum { SAVE_NOT_ASKED, SAVE_ASKED, SAVE_REFUSED } save;

	/* restore_cluster.c */
	enum { PAUSE_UNNEEDED, PAUSE_OPERATORS, PAUSE_EARLIER, PAUSE_TO_BEGIN } pause;
	bool is_paused;
	svip_ms timeout_ms; /* the shortest down-after-milliseconds; 0: unknown */
	bool is_alone;      /* the Sentinels know no replica, and so cannot fail over */
	enum restore_move move;

	/* restore_proof.c: each replica by its address, with `copied` and other facts */
	json_t *replicas;
	char run_id[SVIP_NAME_MAX]; /* of the process that has loaded the backup */
	long long evicted_keys;     /* -1: unknown */

	json_t *warnings; /* restore_report.c: those of the plan */
};

/* ---- restore_cluster.c ---- */

/* Returns the refusal for a host that does not run the master. */
const char *restore_cluster_refuse_host(const struct restore *, const char *master);
/* Fails unless svipd runs, and no newer view names another master. Sets this file's fields. */
const char *restore_cluster_check(struct restore *);
/* Returns the advice to give all Sentinels a timeout that is ample for such a restart. */
const char *restore_cluster_advise_timeout(const struct restore *, svip_ms restart_ms);
/* Returns true if the Sentinels name another master, and then sets `new_master`. */
bool restore_cluster_has_moved(struct restore *);
/* Asks the Sentinels anew. */
enum restore_move restore_cluster_predict_move(struct restore *);
/*
 * Waits for the move for as long as Sentinel may need, or until a further interrupt. If Redis has
 * saved its data, it waits only while a failover is near or running.
 */
bool restore_cluster_await_move(struct restore *);
/* Updates `is_paused`, because somebody else may have ended the pause. */
void restore_cluster_read_pause(struct restore *);
const char *restore_cluster_pause(struct restore *);
const char *restore_cluster_resume(struct restore *);

/* ---- restore_files.c: these act with the permissions of Redis' user ---- */

/* Opens Redis' directory, tests it and its room, and chooses the name for the old files. */
const char *restore_files_check(struct restore *);
/* Copies the backup into that directory, under a name that Redis ignores. */
const char *restore_files_copy(struct restore *);
void restore_files_remove_copy(const struct restore *);
/* Returns when Redis' snapshot was written, or zero. */
struct timespec restore_files_date_snapshot(const struct restore *);
bool restore_files_have_new_snapshot(const struct restore *, struct timespec old);
/* Moves the old files away, and puts the copy in their place. Redis must be stopped. */
const char *restore_files_swap(struct restore *);
/* Undoes a swap, or the part that has succeeded. Redis must not have served clients since. */
const char *restore_files_swap_back(struct restore *);
/* Returns true if the new file has been read since the swap. */
bool restore_files_were_read(const struct restore *);
/* Removes the new snapshot, which a Redis without persistence would load again at each start. */
void restore_files_remove_snapshot(const struct restore *);

/* The mark says that the pause is a restore's. It counts only while Redis stays stopped. */
bool restore_files_have_mark(const struct restore *);
const char *restore_files_set_mark(const struct restore *, bool present);

/* ---- restore_server.c ---- */

/* Fills in the fields of this file. Fails unless the next start would be that of a master. */
const char *restore_server_inspect(struct restore *);
/* Returns a setting by which a running Redis has other files than the layout, or NULL. */
const char *restore_server_find_difference(const struct restore *, const redisReply *info);
/* Returns a property of the unit as it is now, from text_of(); "" if it is unknown. */
const char *restore_server_read_unit(const struct restore *, const char *property);

/* ---- restore_dependents.c ---- */

/* Lists them, and prepares the block if one could start Redis. That reloads systemd's units. */
const char *restore_dependents_prepare(struct restore *);
/* While Redis is blocked, systemd skips its start. Does nothing if no block was prepared. */
void restore_dependents_block_start(const struct restore *, bool is_blocked);
/* Removes what the block has added to the unit. */
void restore_dependents_finish(const struct restore *);
/*
 * Starts those that no longer run, and so Redis, too. `only_failed` spares a unit that has stopped
 * cleanly, which the operator may have wanted.
 */
void restore_dependents_start(struct restore *, bool only_failed);
/* Only notes which of them do not run. */
void restore_dependents_examine(struct restore *);
/* Returns an array with the names of those that it has "restarted", or has left "stopped". */
json_t *restore_dependents_list(const struct restore *, const char *fate);

/* ---- restore_stop.c ---- */

/* Fails if the unit is known to stop Redis in a way that does not let it save for that long. */
const char *restore_stop_check(const struct restore *, svip_ms save_ms);
/* Returns a command that makes the unit send SIGTERM, and wait for Redis. */
const char *restore_stop_advise_unit(const struct restore *);
/* Stops Redis. It takes two interrupts to end this wait, because clients have no master by then. */
const char *restore_stop_server(const struct restore *);
/* Only begins the start. */
const char *restore_stop_start_again(const struct restore *);

/* ---- restore_save.c ---- */

/* Fails if the last snapshot of the old data is known to fail, to be cut off, or to be too slow. */
const char *restore_save_check(const struct restore *);
/* Returns true if the old data is large, and nothing shows how long that snapshot takes. */
bool restore_save_may_be_slow(const struct restore *);
/* Where that costs next to nothing, has Redis save now, so that the next check has fresh facts. */
const char *restore_save_rehearse(const struct restore *);
/* Waits until Redis can stop, and makes it save its data when it does. */
const char *restore_save_prepare_stop(struct restore *);
/*
 * The backup has the old replication id and offset. If Redis started from it again after a power
 * cut, svipd would prefer a replica that was off, and has the old data. So Redis must replace it.
 */
bool restore_save_is_due(const struct restore *);
/* Has Redis begin that snapshot if it is due. `info` is Redis' latest. Fails if the save has. */
const char *restore_save_request(struct restore *, const redisReply *info);

/* ---- restore_proof.c ---- */

enum restore_load { LOAD_DONE, LOAD_FAILED, LOAD_UNKNOWN };

/* Waits until Redis has loaded the new file. LOAD_FAILED: it has ended before it has served. */
enum restore_load restore_proof_await_load(struct restore *, const char **why);
/* Returns true if Redis had replicas before its stop, and all have what it had accepted by then. */
bool restore_proof_are_replicas_current(const struct restore *);
/* Waits until the Sentinels confirm this master, and the running replicas have copied it. */
const char *restore_proof_await_replicas(struct restore *);

/* ---- restore_report.c ---- */

void restore_report_plan(struct restore *);
/* Returns the exit status. */
int restore_report_failure(const struct restore *, const char *why);
/* Reports a success, or that nothing was changed. */
void restore_report_end(struct restore *);

#endif
