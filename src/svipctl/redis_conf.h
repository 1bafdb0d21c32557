/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Looks in the files that a redis.conf includes for lines that a failover would duplicate.
 *
 * A change of role ends with CONFIG REWRITE. That writes every ACL user and every module into
 * redis.conf, and leaves the included files as they are. At its next start, Redis finds the user or
 * the module twice, and exits. Redis 7.0, Redis 8.8 and Valkey 9.1 all do so.
 */
#ifndef SVIPCTL_REDIS_CONF_H
#define SVIPCTL_REDIS_CONF_H

/* From the least serious to the most. */
enum redis_conf_verdict {
	REDIS_CONF_FINE,
	REDIS_CONF_UNREADABLE, /* the file itself, as when Redis runs in a container */
	REDIS_CONF_INCOMPLETE, /* an included file cannot be found or read */
	REDIS_CONF_DUPLICATES, /* an included file has a `user` or `loadmodule` line */
};

#define REDIS_CONF_NEXT                                                                            \
	"on every host, keep all user and loadmodule lines in the main file: follow \"Redis refuses to start after a failover\" in RUNBOOK.md"

/*
 * Reads the file at this absolute path, and all that it includes. Unless they are fine, *text is a
 * sentence for the operator, from text_of().
 */
enum redis_conf_verdict redis_conf_check(const char *path, const char **text);

#endif
