/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What the files of `svipctl tune` share. Each needs only those below it:
 *
 *   tune          the command
 *   tune_sentinel the timeouts of the local Sentinels
 *   tune_system   systemd's unit for a Redis, apt and needrestart
 *   tune_bind     the VIP in a narrow `bind`, and its sysctl
 *   tune_redis    the settings of a Redis
 *   tune_aof      whether the append-only file can be turned on, and the wait for it
 *   tune_server   a local Redis: its connection, its process and its redis.conf
 *   tune_file     adds lines to files
 *   tune_report   what was planned, done and left
 *
 * The same code runs twice: first to plan the changes, and then to make those that the operator has
 * approved. So every condition is tested again right before the change, however long the operator
 * has taken to answer. Nothing is remembered between two runs of the command.
 *
 * A function that returns `const char *` returns NULL for success, or why it has failed.
 */
#ifndef SVIPCTL_TUNE_IN_H
#define SVIPCTL_TUNE_IN_H

#include <jansson.h>
#include <sys/types.h>

#include "cluster/recommendation.h"
#include "commands.h"
#include "conn.h"
#include "redis_conf.h"

#define TUNE_AGAIN "then run «svipctl tune» again"

/* One pass over this host. */
struct tune {
	const struct given *given;
	const struct settings *set;
	const json_t *approved; /* the changes of the first pass; NULL during that pass */
	json_t *changes, *left; /* arrays, as `svipctl -j tune` prints them */
	json_t *current;        /* the change between tune_begin() and tune_end() */
};

/* ---- tune_report.c ---- */

struct tune_change {
	const char *where, *setting, *from, *to;
	const char *effect, *price; /* as in struct recommendation */
};

/* Begins a change. Returns true if the caller is to make it now. tune_end() must follow. */
bool tune_begin(struct tune *, const struct tune_change *);
/*
 * Records the change, or that it is left because of `why`, with the advice `next`. Returns true if
 * it is made or planned.
 */
bool tune_end(struct tune *, const char *why, const char *next);
/* Records something that `tune` cannot do. `setting` may be NULL. `next` may have marks. */
void tune_leave(
    struct tune *, const char *where, const char *setting, const char *why, const char *next);

void tune_print_plan(const struct tune *);
void tune_print_left(const struct tune *);

/* ---- tune_file.c ---- */

/* Returns the rest of the first line that begins with this text, from text_of(), or NULL. */
const char *tune_file_find_line(const char *path, const char *begin);
/* Returns true if the file can be read, and has this line. */
bool tune_file_has_line(const char *path, const char *line);
/* Reads the number that follows `label` at the start of a line. Returns -1 if there is none. */
long long tune_file_read_number(const char *path, const char *label);
/* Appends lines to a file and syncs it. With `create`, it makes the file and its directories. */
const char *tune_file_append(const char *path, const char *lines, bool create);
/* A whole change: adds a line to the file `change->where`, unless it is there. */
bool tune_file_ensure_line(struct tune *, const struct tune_change *, const char *line);

/* ---- tune_server.c ---- */

struct tune_server {
	const struct set_instance *instance; /* the first that names this Redis */
	struct conn conn;
	char name[SVIP_TEXT_MAX + 8]; /* "Redis 10.0.0.11:6379" */
	const char *product;          /* "redis" or "valkey" */
	bool before_7;
	/* Its process; 0 unless that is proven to see the same files and network as svipctl. */
	pid_t pid;
	char file[SET_PATH_MAX]; /* its redis.conf; empty unless all of that can be read */
	const json_t *unit;      /* see units.h; NULL if there is none, or it is unknown */
};

/* Connects and logs in. The caller closes the connection, also after a failure. */
const char *tune_connect(struct conn *, const struct set_auth *, const struct svip_host *);
/* Returns the error in a reply, or why there is no reply. */
const char *tune_check_reply(const struct conn *, const redisReply *);
/* Return a field of a reply to INFO, or "" and -1. The reply may be NULL. */
const char *tune_info_text(const redisReply *, const char *name);
long long tune_info_number(const redisReply *, const char *name);

/* Connects to an instance's Redis, and finds its process and file. Returns false if it is left. */
bool tune_server_open(struct tune *, struct tune_server *, const struct set_instance *);
/* Returns the start of a command that the operator can send to it, from text_of(). */
const char *tune_server_cli(const struct tune *, const struct tune_server *);
/* Reads a running setting, as a text from text_of(). *value is NULL if this version lacks it. */
const char *tune_server_get(struct tune_server *, const char *name, const char **value);
const char *tune_server_set(struct tune_server *, const char *name, const char *value);
/* Returns why a line at the end of redis.conf would not last, or NULL. */
const char *tune_server_check_saving(
    const struct tune_server *, const char *name, const struct redis_conf_setting *saved);
/* Saves one setting in redis.conf, and leaves the rest of that file as it is. */
const char *tune_server_save(const struct tune_server *, const char *name, const char *value);

/* ---- tune_aof.c ---- */

/* Returns true if the first append-only file may be written now. Otherwise it records why not. */
bool tune_aof_check(struct tune *, struct tune_server *);
/* Waits until the append-only file is complete. */
const char *tune_aof_wait(struct tune_server *);
/* Returns true if Redis has completed an append-only file since it started. */
bool tune_aof_has_base(struct tune_server *);

/* ---- the settings ---- */

/* `restarts_early` is the opposite of tune_unit()'s result. */
void tune_redis(struct tune *, struct tune_server *, bool restarts_early);
void tune_bind(struct tune *, struct tune_server *);
/* Finds the server's unit, and tunes it. Returns false if its RestartSec stays too short. */
bool tune_unit(struct tune *, struct tune_server *, json_t *units);
void tune_upgrades(struct tune *, const struct tune_server *);
void tune_sentinels(struct tune *);

#endif
