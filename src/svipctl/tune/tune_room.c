/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Decides whether the disk and the memory suffice for an append-only file. Must count all servers
 * that share the disk.
 */
#include "tune_in.h"

#include <stdio.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "util/text.h"

enum {
	MB = 1 << 20,
	MARGIN_MB = 32, /* for the writes that arrive before Redis notices that a rewrite is due */
};

#define LARGEST_FILE (1LL << 50) /* more than any disk has, but sums of it do not overflow */
#define MAKE_ROOM "make room; " TUNE_AGAIN

/* ---- the disk ---- */

/* Returns the size at which Redis compacts the file. */
static long long
predict_largest_file(struct tune_server *s, long long data)
{
	long long grown =
	    data + data / 100 * tune_server_get_number(s, "auto-aof-rewrite-percentage");
	long long least = tune_server_get_number(s, "auto-aof-rewrite-min-size");

	return MIN(MAX(grown, least), LARGEST_FILE);
}

/*
 * Returns how many more bytes the server's files may take. A snapshot is written beside the
 * previous one. So is a compact append-only file, and the old one meanwhile gets writes, for which
 * this allows the data's size again. With Redis' defaults, that is four times the data in all.
 */
static long long
predict_growth(struct tune_server *s, bool with_aof)
{
	redisReply *info = conn_command(&s->conn, "INFO");
	long long data = server_info_number(info, "used_memory");
	long long present = server_info_number(info, "aof_current_size"), growth;

	freeReplyObject(info);
	if (!with_aof)
		return data;
	growth =
	    predict_largest_file(s, data) + 2 * data + MARGIN_MB * MB - (present > 0 ? present : 0);
	return growth > data ? growth : data;
}

void
tune_room_reserve(struct tune_server *s, bool with_aof)
{
	struct stat st = { 0 };

	(void)stat(text_of("/proc/%d/cwd", (int)s->pid), &st);
	s->own->disk = st.st_dev;
	s->own->directory = st.st_ino;
	s->own->growth = predict_growth(s, with_aof);
}

static long long
sum_neighbours_growth(const struct tune *t, const struct tune_server *s)
{
	long long sum = 0;

	for (int i = 0; i < t->set->n_instances; i++) {
		if (&t->neighbour[i] != s->own && t->neighbour[i].disk == s->own->disk)
			sum += t->neighbour[i].growth;
	}
	return sum;
}

const char *
tune_room_check_disk(const struct tune *t, struct tune_server *s, const char **next)
{
	long long own = predict_growth(s, true), others = sum_neighbours_growth(t, s), room;
	long long size_max =
	    lines_read_number(text_of("/proc/%d/limits", (int)s->pid), "Max file size");
	struct statvfs disk;

	*next =
	    "lift that limit, which is LimitFSIZE in a unit, and restart this Redis; " TUNE_AGAIN;
	if (size_max != -1 && size_max < own)
		return text_of("its process may write only %lld MB to a file", size_max / MB);
	*next = MAKE_ROOM;
	if (statvfs(text_of("/proc/%d/cwd", (int)s->pid), &disk) == -1)
		return "the free space of its directory is unknown";
	room = (long long)((uint64_t)disk.f_bavail * disk.f_frsize);
	if (own + others <= room)
		return NULL;
	return text_of("the file needs up to %lld MB more%s, but the disk has %lld MB free",
	    own / MB,
	    others > 0 ? text_of(", and the other servers on its disk %lld MB", others / MB) : "",
	    room / MB);
}

/* ---- the memory ---- */

/* Returns the lowest memory limit of the process' cgroup and of those above it, or LLONG_MAX. */
static long long
read_memory_limit(pid_t pid)
{
	const char *own = lines_find(text_of("/proc/%d/cgroup", (int)pid), "0::") ?: "";
	long long lowest = LLONG_MAX;
	char group[PATH_MAX];

	snprintf(group, sizeof(group), "%.*s/", (int)strcspn(own, "\n"), own);
	for (char *slash; (slash = strrchr(group, '/')) != NULL;) {
		char path[2 * PATH_MAX];
		long long limit;

		*slash = '\0';
		snprintf(path, sizeof(path), "/sys/fs/cgroup%s/memory.max", group);
		limit = lines_read_number(path, "");
		if (limit != -1 && limit < lowest)
			lowest = limit;
	}
	return lowest;
}

/* Redis forks to write the file, and the kernel copies each page that changes meanwhile. */
const char *
tune_room_check_memory(struct tune_server *s, const char **next)
{
	redisReply *info = conn_command(&s->conn, "INFO memory");
	long long need = server_info_number(info, "used_memory");
	long long room = lines_read_number("/proc/meminfo", "MemAvailable:") * 1024;
	long long in_cgroup =
	    read_memory_limit(s->pid) - server_info_number(info, "used_memory_rss");
	const char *why = server_check_reply(&s->conn, info);

	freeReplyObject(info);
	*next = MAKE_ROOM;
	if (in_cgroup < room)
		room = in_cgroup;
	if (why != NULL || need <= room)
		return why;
	return text_of("writing the file needs up to %lld MB of memory, but %lld MB are free",
	    need / MB, room > 0 ? room / MB : 0);
}
