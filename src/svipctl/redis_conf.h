/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Predicts whether the local servers' configuration files survive a failover.
 *
 * A change of role ends with CONFIG REWRITE, which changes a server's main file, and leaves the
 * included files as they are (rewriteConfig() in Redis' config.c):
 * - It writes every ACL user and every module. If an included file has one too, Redis 7.0 or later
 *   finds it twice at its next start, and exits. So does Valkey.
 *   The same happens to a module that the command line loads.
 * - It records a promotion only by removing `replicaof`. An included one stays in force.
 * - It adds `replicaof` and `user default`, which then apply to any server that reads this file.
 */
#ifndef SVIPCTL_REDIS_CONF_H
#define SVIPCTL_REDIS_CONF_H

#include <limits.h>
#include <stdbool.h>

/* From the least serious to the most. */
enum redis_conf_verdict {
	REDIS_CONF_UNREADABLE, /* the file itself, as when Redis runs in a container */
	REDIS_CONF_INCOMPLETE, /* an included file cannot be found or read */
	REDIS_CONF_MODULES,    /* the server has started with modules that no file loads */
	REDIS_CONF_DUPLICATES, /* an included file has a `user` or `loadmodule` line */
	REDIS_CONF_ROLE,       /* an included file has a `replicaof` line */
	REDIS_CONF_SHARED,     /* one server reads the file that another rewrites */
	REDIS_CONF_VERDICTS,
};

struct redis_conf_server {
	const char *path;        /* of its main file; absolute */
	bool accepts_duplicates; /* it is a Redis before 7.0 */
	int modules;             /* see config_reply_modules_at_start(); 0 if unknown */
};

#define REDIS_CONF_NEXT                                                                            \
	"on every host, %s: follow \"Redis refuses to start after a failover\" in RUNBOOK.md"
#define REDIS_CONF_MOVE_MODULES                                                                    \
	"before you follow any other advice with CONFIG REWRITE, move each --loadmodule from Redis' command line into the main file"

/* `text` is a sentence for the operator. `next` is the remedy, or NULL if a file was not read. */
typedef void redis_conf_report(
    void *ctx, enum redis_conf_verdict, const char *text, const char *next);

/*
 * Reads the files of n different servers on this host, all that they include, and the other *.conf
 * files in their directories. Reports the first few findings of each kind.
 */
void redis_conf_check(const struct redis_conf_server *, int n, redis_conf_report *, void *ctx);

/* The last line for one setting in a main file and its includes. That is the one which counts. */
struct redis_conf_setting {
	bool is_found;
	char value[PATH_MAX]; /* the rest of the line, with its quotes */
	/*
	 * A rewrite keeps only the main file's first line for a setting. If an included file has
	 * one after that, the last such line counts from then on. This is its value.
	 */
	bool is_overridden;
	char override[PATH_MAX];
};

/*
 * Finds a setting by its name or its alias, which may be NULL. A name may be two words, as in
 * "user default". Returns NULL, or which file cannot be read and why, from text_of().
 */
const char *redis_conf_find(
    const char *path, const char *name, const char *alias, struct redis_conf_setting *);

/* Each function may be NULL, and may be called twice for the same line or file. */
struct redis_conf_visitor {
	void (*on_line)(void *ctx, const char *line);
	void (*on_include)(void *ctx, const char *path);
	void *ctx;
};

/* Reads a main file and its includes, as far as they can be read. */
void redis_conf_visit(const char *path, const struct redis_conf_visitor *);

/* Returns a pattern for glob(3) that matches only this name, from text_of(). */
const char *redis_conf_escape_wildcards(const char *name);

#endif
