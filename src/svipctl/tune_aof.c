/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Decides whether a Redis may write its first append-only file, and waits for that file. Must not
 * call a file complete before Redis does, because a Redis that lacks one starts empty.
 */
#include "tune_in.h"

#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "redis_file.h"
#include "util/text.h"

enum {
	MB = 1 << 20,
	GROWTH_MB = 64, /* Redis' default for auto-aof-rewrite-min-size */
	POLL_MS = 100,
	WAIT_LIMIT_S = 3600,
};

#define BY_HAND "follow \"Turn on the append-only file\" in OPERATE.md"

/* ---- room ---- */

/* The file grows to twice the size of the data before Redis compacts it. */
static const char *
check_disk(const struct tune_server *s, const redisReply *info)
{
	long long need_mb = 2 * (tune_info_number(info, "used_memory") / MB) + GROWTH_MB, free_mb;
	struct statvfs disk;

	if (statvfs(text_of("/proc/%d/cwd", (int)s->pid), &disk) == -1)
		return "the free space of its directory is unknown";
	free_mb = (long long)((uint64_t)disk.f_bavail * disk.f_frsize / MB);
	return free_mb < need_mb
	           ? text_of("the file needs up to %lld MB, but the disk has %lld MB free", need_mb,
	                 free_mb)
	           : NULL;
}

/* Returns the lowest memory limit of the process' cgroup and of those above it, or LLONG_MAX. */
static long long
read_memory_limit(pid_t pid)
{
	const char *own = tune_file_find_line(text_of("/proc/%d/cgroup", (int)pid), "0::") ?: "";
	long long lowest = LLONG_MAX;
	char group[PATH_MAX];

	snprintf(group, sizeof(group), "%.*s/", (int)strcspn(own, "\n"), own);
	for (char *slash; (slash = strrchr(group, '/')) != NULL;) {
		char path[2 * PATH_MAX];
		long long limit;

		*slash = '\0';
		snprintf(path, sizeof(path), "/sys/fs/cgroup%s/memory.max", group);
		limit = tune_file_read_number(path, "");
		if (limit != -1 && limit < lowest)
			lowest = limit;
	}
	return lowest;
}

/* Redis forks to write the file, and the kernel copies each page that changes meanwhile. */
static const char *
check_memory(const struct tune_server *s, const redisReply *info)
{
	long long need = tune_info_number(info, "used_memory");
	long long room = tune_file_read_number("/proc/meminfo", "MemAvailable:") * 1024;
	long long in_cgroup = read_memory_limit(s->pid) - tune_info_number(info, "used_memory_rss");

	if (in_cgroup < room)
		room = in_cgroup;
	return room < need
	           ? text_of("writing the file needs up to %lld MB of memory, but %lld MB are free",
	                 need / MB, room > 0 ? room / MB : 0)
	           : NULL;
}

/* ---- other servers in the same directory ---- */

/*
 * Servers often share a directory, and differ only in dbfilename. Each would destroy the other's
 * file. That server may be stopped, so nothing shows whose file it is.
 */
static const char *
check_name_is_free(struct tune_server *s)
{
	const char *directory, *subdirectory, *name, *path, *why;

	why = tune_server_get(s, "dir", &directory) ?:
	    tune_server_get(s, "appenddirname", &subdirectory) ?:
	    tune_server_get(s, "appendfilename", &name);
	if (why != NULL || access(directory ?: "", X_OK) == -1)
		return why ?: "its directory cannot be read";
	name = name ?: "appendonly.aof";
	path = subdirectory != NULL ? text_of("%s/%s/%s.manifest", directory, subdirectory, name)
	                            : text_of("%s/%s", directory, name);
	return access(path, F_OK) == 0
	           ? text_of("%s exists, and may belong to another server", path)
	           : NULL;
}

/* ---- the default user ---- */

static bool
allows_everything(const char *rule)
{
	bool commands = false, keys = false;
	char word[PATH_MAX];

	do {
		(void)redis_file_read_word(&rule, word);
		if (strcasecmp(word, "+@all") == 0 || strcasecmp(word, "allcommands") == 0)
			commands = true;
		else if (word[0] == '-' || strcasecmp(word, "nocommands") == 0)
			commands = false;
		else if (strcasecmp(word, "resetkeys") == 0 || strcasecmp(word, "reset") == 0)
			keys = false;
		else if (strcmp(word, "~*") == 0 || strcasecmp(word, "allkeys") == 0)
			keys = true;
	} while (word[0] != '\0');
	return commands && keys;
}

/* Redis 7.0 and Valkey replay the file's transactions with the default user's permissions. */
static const char *
check_default_user(struct tune_server *s)
{
	struct redis_conf_setting rule;
	const char *acl_file, *why = tune_server_get(s, "aclfile", &acl_file);
	char path[2 * PATH_MAX];

	if (acl_file == NULL || acl_file[0] == '\0')
		snprintf(path, sizeof(path), "%s", s->file);
	else if (acl_file[0] == '/')
		snprintf(path, sizeof(path), "%s", acl_file);
	else
		snprintf(path, sizeof(path), "/proc/%d/cwd/%s", (int)s->pid, acl_file);
	why = why ?: redis_conf_find(path, "user default", NULL, &rule);
	if (why == NULL && rule.is_found && !allows_everything(rule.value))
		return "the user default lacks permissions, so Redis could drop transactions when it loads the file";
	return why;
}

/* ---- the decision ---- */

static const char *
find_obstacle(struct tune_server *s, const redisReply *info, const char **next)
{
	const char *why;

	*next = "unless it is a cache, " BY_HAND;
	if (s->file[0] == '\0')
		return "without its files, the disk and the memory cannot be checked";
	if ((why = tune_check_reply(&s->conn, info) ?: check_default_user(s)) != NULL)
		return why;
	*next = "wait until it has; " TUNE_AGAIN;
	if (strcmp(tune_info_text(info, "master_link_status"), "down") == 0)
		return "this replica has not synchronised with its master";
	*next =
	    "if it is an old file of this server, move it away. Otherwise give each server an appendfilename of its own, which needs a restart; " TUNE_AGAIN;
	if ((why = check_name_is_free(s)) != NULL)
		return why;
	*next = "make room; " TUNE_AGAIN ". If you know that less will do, " BY_HAND;
	return check_disk(s, info) ?: check_memory(s, info);
}

bool
tune_aof_check(struct tune *t, struct tune_server *s)
{
	redisReply *info = conn_command(&s->conn, "INFO");
	const char *next, *why = find_obstacle(s, info, &next);

	if (why != NULL)
		tune_leave(t, s->name, "appendonly", why, next);
	freeReplyObject(info);
	return why == NULL;
}

/* ---- the wait ---- */

const char *
tune_aof_wait(struct tune_server *s)
{
	for (int waited_ms = 0; waited_ms < WAIT_LIMIT_S * 1000; waited_ms += POLL_MS) {
		redisReply *info = conn_command(&s->conn, "INFO persistence");
		const char *why = tune_check_reply(&s->conn, info);
		bool runs = tune_info_number(info, "aof_rewrite_in_progress") != 0;
		bool is_scheduled = tune_info_number(info, "aof_rewrite_scheduled") != 0;
		bool is_on = tune_info_number(info, "aof_enabled") == 1;
		bool failed = strcmp(tune_info_text(info, "aof_last_bgrewrite_status"), "ok") != 0;

		freeReplyObject(info);
		if (why != NULL)
			return why;
		if (!runs && failed)
			return "Redis has failed to write the file: see its log";
		if (!runs && !is_scheduled && is_on)
			return NULL;
		(void)poll(NULL, 0, POLL_MS);
	}
	return "the file is not complete after an hour";
}

bool
tune_aof_has_base(struct tune_server *s)
{
	redisReply *info = conn_command(&s->conn, "INFO persistence");
	long long size = tune_info_number(info, "aof_base_size");

	freeReplyObject(info);
	return size > 0;
}
