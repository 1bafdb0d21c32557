/* SPDX-License-Identifier: BSD-2-Clause */
/* The process of a server on this host, and its files. */
#ifndef SHARED_LOCAL_H
#define SHARED_LOCAL_H

#include <stdbool.h>
#include <sys/types.h>

/*
 * Returns true if a Redis that names this process, directory and file sees the same files and
 * network as svipctl. `directory` is NULL if Redis refuses to name it, and `file` may be empty.
 */
bool local_shares_system(long long pid, const char *directory, const char *file);

struct local_user {
	uid_t uid;
	gid_t gid;
};

/* Finds the user of a process. Returns false if that has ended. */
bool local_find_user(pid_t, struct local_user *);
/*
 * Files are opened with this user's permissions from now on. A server's user can put links into its
 * directories, so root must not act in them.
 */
void local_assume_user(const struct local_user *);
/* Ends that. Returns its argument, which is the result of what was done as that user. */
const char *local_resume_own_user(const char *why);

/* Opens a file with the permissions of the process' user, and closes it. Returns 0 or an errno. */
int local_try_open(pid_t, const char *path, int flags);
/* Tests whether the process could make a file in this directory. Returns 0 or an errno. */
int local_try_making_file(pid_t, const char *directory);

#endif
