/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What `svipctl backup` and `svipctl restore` share. Each file needs only those below it:
 *
 *   backup    the first command; restore_in.h has the files of the second
 *   transfer  fetches a snapshot from the server
 *   snapshot  what the server's checker says about a file
 *   target    the master that the command is for, and its servers
 *   progress  waiting, interrupts, and the output
 *
 * A function that returns `const char *` without naming its result returns NULL for success, or why
 * it has failed. That text may have marks, and ends with the next step if there is one.
 */
#ifndef BACKUP_IN_H
#define BACKUP_IN_H

#include <jansson.h>
#include <limits.h>

#include "svipctl/program.h"
#include "svipctl/shared/command.h"
#include "svipctl/shared/local.h"
#include "svipctl/shared/server.h"

enum { MB = 1 << 20 };
enum { END_MARK_BYTES = 40 }; /* of the mark that follows a snapshot in a diskless transfer */

/* ---- progress.c ---- */

#define PROGRESS_INTERRUPTED "interrupted"

/* From now on, a terminal or a reader of the output that has left does not end the work. */
void progress_outlive_terminal(void);
/* From now on, SIGINT and SIGTERM are only counted, so that the command can clean up. */
void progress_count_interrupts(void);
/* These return the interrupts so far. A wait is short, and an interrupt ends it. */
int progress_wait(void);
int progress_get_interrupts(void);
/* Shows what is going on, in place of the previous text. It needs a terminal on stderr. */
void progress_show(const char *text);
void progress_clear(void);
/* Prints a line that stays, except with -j. */
void progress_say(const struct given *, const char *label, const char *text);
/* Returns "1 key", "2 keys" and so on, from text_of(). */
const char *progress_count(long long n, const char *noun);

/* ---- target.c ---- */

struct target {
	const struct given *given;
	struct settings *set;
	const struct set_instance *instance;
	const char *file;
	char name[SVIP_TEXT_MAX + 8]; /* "Redis 10.0.0.11:6379" */
};

/* Reads the arguments [NAME] FILE, and the settings. Returns false after a message. */
bool target_open(struct target *, const struct given *);
/* Prints a result for -j, and frees it. It gets the fields that both commands have. */
void target_print_result(const struct target *, json_t *result);

/* One answer to INFO. */
struct target_info {
	redisReply *reply; /* NULL if there is none; the caller frees it */
	enum conn_failure failure;
	char why[2 * SVIP_TEXT_MAX];
};

/* Asks one of the master's servers, over a new connection and with svipd's login. */
struct target_info target_read_info(const struct target *, const struct svip_host *);
long long target_count_keys(const redisReply *);
/* Returns a setting of this host's Redis from text_of(), or `otherwise` if it does not say. */
const char *target_get_setting(const struct target *, const char *name, const char *otherwise);
/* Returns the start of a command that the operator can send to it, from text_of(). */
const char *target_get_cli(const struct target *);
/* Sends that Redis a command whose reply matters only if it is an error. */
const char *target_send_command(const struct target *, const char *format, ...);

/* Sends a command to the local svipd. The caller frees the answer. */
json_t *target_ask_svipd(const struct target *, const char *line);

enum target_place {
	MASTER_UNKNOWN,
	MASTER_LIKELY_HERE, /* only a minority of the Sentinels says so */
	MASTER_HERE,
	MASTER_ELSEWHERE,
};

/* Returns where the Sentinels have the master, and sets *name to its address, from text_of(). */
enum target_place target_find_master(const struct target *, const char **name);
/* Does the same with an answer to `status` that the caller has already. */
enum target_place target_judge_master(
    const struct target *, const json_t *status, const char **name);

/* ---- snapshot.c ---- */

struct snapshot {
	long long bytes; /* up to the end of the snapshot, which may not be that of the file */
	long long keys, expired_keys;
	long long last_database;
	long long memory;       /* the bytes that its server used; 0: unknown */
	bool is_foreign_format; /* Valkey loads it only with `rdb-version-check relaxed` */
};

/* The server's program that checks snapshots. */
struct snapshot_checker {
	char path[PATH_MAX];
	const char *name; /* under which it must run */
};

/* Finds the checker that belongs to this server program. */
const char *snapshot_find_checker(const char *server, struct snapshot_checker *);
/* Has it read a file. `name` is for messages. */
const char *snapshot_check(
    const struct snapshot_checker *, int file, const char *name, struct snapshot *);

/* ---- transfer.c ---- */

struct transfer {
	const struct target *target;
	struct conn conn; /* logged in as `user` */
	const char *user;
	char valkey_version[SVIP_NAME_MAX]; /* the server's; empty for Redis */
	int file;
	long long bytes; /* written so far */
};

/* Writes a snapshot of the server to the file. The connection is of no use afterwards. */
const char *transfer_fetch(struct transfer *);

#endif
