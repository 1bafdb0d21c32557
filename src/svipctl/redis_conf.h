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
	/* It is in an included file, after a line of the main file, which alone a rewrite keeps. */
	bool is_overridden;
	char value[PATH_MAX]; /* the rest of the line, with its quotes */
};

/*
 * Finds a setting by its name or its alias, which may be NULL. A name may be two words, as in
 * "user default". Returns NULL, or which file cannot be read and why, from text_of().
 */
const char *redis_conf_find(
    const char *path, const char *name, const char *alias, struct redis_conf_setting *);

#endif
