/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Looks at the process of a server on this host. Must not open a file as root that the server has
 * named.
 */
#include "local.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/fsuid.h>
#include <unistd.h>

#include "lines.h"
#include "os/same_file.h"
#include "util/text.h"

/* In a container, Redis has another number for its process, and other files at the same paths. */
bool
local_shares_system(long long pid, const char *directory, const char *file)
{
	if (!is_same_file(text_of("/proc/%lld/ns/net", pid), "/proc/self/ns/net"))
		return false;
	if (file[0] != '\0' && !is_same_file(text_of("/proc/%lld/root%s", pid, file), file))
		return false;
	if (directory != NULL)
		return is_same_file(text_of("/proc/%lld/cwd", pid), directory);
	return strstr(lines_find(text_of("/proc/%lld/comm", pid), "") ?: "", "-server") != NULL;
}

bool
local_find_user(pid_t pid, struct local_user *user)
{
	const char *status = text_of("/proc/%d/status", (int)pid);
	long long uid = lines_read_number(status, "Uid:"), gid = lines_read_number(status, "Gid:");

	*user = (struct local_user){ (uid_t)uid, (gid_t)gid };
	return uid != -1 && gid != -1;
}

void
local_assume_user(const struct local_user *user)
{
	(void)setfsgid(user->gid);
	(void)setfsuid(user->uid);
}

const char *
local_resume_own_user(const char *why)
{
	local_assume_user(&(struct local_user){ geteuid(), getegid() });
	return why;
}

int
local_try_open(pid_t pid, const char *path, int flags)
{
	struct local_user user;
	int fd, error;

	if (!local_find_user(pid, &user))
		return ESRCH;
	local_assume_user(&user);
	fd = open(path, flags | O_CLOEXEC, 0600);
	error = fd == -1 ? errno : 0;
	(void)local_resume_own_user(NULL);
	if (fd != -1)
		close(fd);
	return error;
}

/* The file has no name, and so leaves no trace. Not every file system has such files. */
int
local_try_making_file(pid_t pid, const char *directory)
{
	const char *as_server_sees_it = text_of("/proc/%d/root%s", (int)pid, directory);
	int error = local_try_open(pid, as_server_sees_it, O_TMPFILE | O_WRONLY);

	return error == EOPNOTSUPP ? 0 : error;
}
