/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What the files of `svipctl tune` share. Each needs only those below it:
 *
 *   tune          the command
 *   tune_sentinel the timeouts of the local Sentinels
 *   tune_system   systemd's unit for a Redis
 *   tune_edits    the unit that keeps the edits of its redis.conf
 *   tune_bind     the VIP in a narrow `bind`, and its sysctl
 *   tune_redis    the recommended settings of a Redis
 *   tune_aof      whether to turn on the append-only file, and doing that
 *   tune_replicas the other Redis servers of a master
 *   tune_start    whether the next start would load an append-only file
 *   tune_room     whether the disk and the memory suffice for that file
 *   tune_readers  which other Redis reads a redis.conf
 *   tune_save     the settings with which a Redis would start, and adding one
 *   tune_server   a local Redis: its connection, its process and its running settings
 *   tune_file     adds lines to files
 *   tune_report   what was planned, done and left
 *
 * The same code runs twice: first to plan the changes, and then to make those that the operator has
 * approved. So every condition is tested again right before the change, however long the operator
 * has taken to answer. Nothing is remembered between two runs of the command.
 *
 * A function that returns `const char *` returns NULL for success, or why it has failed.
 */
#ifndef TUNE_IN_H
#define TUNE_IN_H

#include <jansson.h>
#include <string.h>
#include <sys/types.h>

#include "cluster/recommendation.h"
#include "svipctl/redis_conf.h"
#include "svipctl/shared/command.h"
#include "svipctl/shared/lines.h"
#include "svipctl/shared/local.h"
#include "svipctl/shared/next_start.h"
#include "svipctl/shared/server.h"

#define TUNE_AGAIN "then run this command again"

/* What each local Redis must know of the others. All zero: that server is out of reach. */
struct tune_neighbour {
	char file[SET_PATH_MAX];   /* its redis.conf */
	const json_t *unit;        /* as in struct tune_server */
	char reader[SET_PATH_MAX]; /* the file or unit of another Redis that reads that, or empty */
	dev_t disk;
	ino_t directory;
	char aof[SET_PATH_MAX]; /* as in struct tune_aof_files; empty unless it has or gets one */
	long long growth;       /* the bytes that its files may yet take on that disk */
};

/* One pass over this host. */
struct tune {
	const struct given *given;
	const struct settings *set;
	const json_t *approved; /* the changes of the first pass; NULL during that pass */
	json_t *changes, *left, *templates, *notes; /* arrays, as `svipctl -j tune` prints them */
	json_t *current;                  /* the change between tune_begin() and tune_end() */
	json_t *units;                    /* see units.h */
	struct tune_neighbour *neighbour; /* indexed like set->instance */
};

/* ---- tune_report.c ---- */

struct tune_server;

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
/* Records a line that a template of this server's file needs. */
void tune_need_line(struct tune *, const struct tune_server *, const char *name, const char *value);
/* Records something that the operator should know, but that is no work. `next` may be NULL. */
void tune_note(struct tune *, const char *where, const char *text, const char *next);

void tune_print_plan(const struct tune *);
void tune_print_left(const struct tune *);
/* Prints the lines for templates, and the notes. */
void tune_print_notes(const struct tune *);

/* ---- tune_file.c ---- */

/* Tests whether the file could be written, or be made with its directories. */
const char *tune_file_check_writing(const char *path);
/* Appends lines to a file and syncs it. With `create`, it makes the file and its directories. */
const char *tune_file_append(const char *path, const char *lines, bool create);
/* A whole change: adds a line to the file `change->where`, unless it is there. */
bool tune_file_ensure_line(struct tune *, const struct tune_change *, const char *line);

/* ---- tune_server.c ---- */

struct tune_server {
	const struct set_instance *instance; /* the first that names this Redis */
	struct tune_neighbour *own;          /* its entry in tune.neighbour */
	struct conn conn;
	char name[SVIP_TEXT_MAX + 8]; /* "Redis 10.0.0.11:6379" */
	bool before_7;
	/* Its process; 0 unless that is proven to see the same files and network as svipctl. */
	pid_t pid;
	char file[SET_PATH_MAX]; /* its redis.conf; empty unless all of that can be read */
	const json_t *unit;      /* see units.h; NULL if there is none, or it is unknown */
	bool may_restart_early;  /* the unit's RestartSec stays too short, or cannot be asked */
};

/* Connects to an instance's Redis, and finds its process, file and unit. False: it is left. */
bool tune_server_open(struct tune *, struct tune_server *, int instance);
/* Connects again after a failure. Fails if another process answers. */
const char *tune_server_reconnect(const struct tune *, struct tune_server *);
/* Returns the start of a command that the operator can send to it, from text_of(). */
const char *tune_server_cli(const struct tune *, const struct tune_server *);
/* Reads a running setting, as a text from text_of(). *value is NULL if this version lacks it. */
const char *tune_server_get(struct tune_server *, const char *name, const char **value);
/* Returns a running setting that is a number, or -1. */
long long tune_server_get_number(struct tune_server *, const char *name);
const char *tune_server_set(struct tune_server *, const char *name, const char *value);
/* Returns true unless CONFIG is renamed. Otherwise it records that all settings are left. */
bool tune_server_has_config(struct tune *, struct tune_server *);
/* Returns true if the login may change settings. Otherwise it records that this one is left. */
bool tune_server_may_set(struct tune *, struct tune_server *, const char *name);
/* Appends lines to its redis.conf, with the permissions of Redis' user. */
const char *tune_server_append(const struct tune_server *, const char *lines);

/* ---- tune_save.c: these need a server with a file ---- */

/* Does what next_start_find() does. Where the value is hidden, the running one shows it. */
const char *tune_save_find(
    struct tune_server *, const char *name, const char *alias, struct next_start_setting *);
/* Returns the value of such a line as config_value_number() does. */
int tune_save_parse_number(const char *value);
/* Records that a setting is left, as its override must become `wanted`, or go if that is NULL. */
void tune_save_leave_overridden(struct tune *, const struct tune_server *, const char *name,
    const struct next_start_setting *, const char *wanted);
/* Returns true if redis.conf may get a line. Otherwise it records that this setting is left. */
bool tune_save_is_possible(struct tune *, const struct tune_server *, const char *name);
/* Records it if Redis itself could not save a new role in that file. */
void tune_save_check_rewriting(struct tune *, const struct tune_server *);
/* Saves one setting in redis.conf, and leaves the rest of that file as it is. */
const char *tune_save_setting(const struct tune_server *, const char *name, const char *value);

/* ---- tune_readers.c ---- */

/* Fills in `reader` for all neighbours. */
void tune_readers_find(struct tune *);

/* ---- tune_start.c and tune_room.c: these need a server with a file ---- */

/* Where a running Redis keeps its append-only file, or would. */
struct tune_aof_files {
	char directory[PATH_MAX]; /* Redis' own */
	char name[SET_PATH_MAX];  /* below that; from Redis 7.0 on, the start of several names */
	char index[2 * PATH_MAX]; /* the path of the file that a start reads first */
};

const char *tune_start_locate_files(struct tune_server *, struct tune_aof_files *);
/* Returns true if those files exist. Redis puts the first one there only once it is complete. */
bool tune_start_has_files(const struct tune_aof_files *);

/* The checks return why the append-only file is unsafe, and then set *next to the advice. */

/* Would the next start look for the file where the running Redis writes it? */
const char *tune_start_check_location(struct tune_server *, const char **next);
/* Could it load all of that file, and would it keep the file from growing without end? */
const char *tune_start_check_loading(struct tune_server *, const char **next);

/* Enters the server's disk, and what it needs there with or without that file, in s->own. */
void tune_room_reserve(struct tune_server *, bool with_aof);
/* Is there room on the disk, beside what the neighbours have reserved? */
const char *tune_room_check_disk(const struct tune *, struct tune_server *, const char **next);
const char *tune_room_check_memory(struct tune_server *, const char **next);

/* ---- tune_replicas.c ---- */

/* Returns why min-replicas-to-write could make the master refuse writes, or NULL. */
const char *tune_replicas_check_count(const struct tune *, struct tune_server *);

/* The Redis servers of the same master on the other nodes. */
struct tune_others {
	int with_aof, without_aof;
	int unknown; /* they are down, not connected to the master, or do not say */
};

struct tune_others tune_replicas_count_files(const struct tune *, struct tune_server *);

/* ---- the settings ---- */

/* Enters a server's append-only file and disk in s->own. */
void tune_aof_reserve(struct tune_server *);
/* Turns the file on if the operator wants it, and notes what a power cut would lose. */
void tune_aof(struct tune *, struct tune_server *);
/* For a cache, in place of tune_aof(): notes if its saved data can delay a failover. */
void tune_aof_note_cache(struct tune *, struct tune_server *);
/* Call tune_unit() first. */
void tune_redis(struct tune *, struct tune_server *);
void tune_bind(struct tune *, struct tune_server *);
/* Tunes the server's unit, and sets may_restart_early. */
void tune_unit(struct tune *, struct tune_server *);
/* Call it last, or the lines that tune adds to redis.conf would count as an edit that waits. */
void tune_edits(struct tune *, const struct tune_server *);
void tune_sentinels(struct tune *);

/* Returns true if the command is for this instance's master. */
static inline bool
tune_covers(const struct tune *t, const struct set_instance *in)
{
	return t->given->n == 0 || command_find_master(t->set, t->given->arg[0]) == in;
}

#endif
