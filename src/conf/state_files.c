/* SPDX-License-Identifier: BSD-2-Clause */
/* Finds the state files. Must not write. */
#include "state_files.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static bool
exists(const char *path, const char *end)
{
	char name[PATH_MAX + 16];

	snprintf(name, sizeof(name), "%s%s", path, end);
	return access(name, F_OK) == 0;
}

/* Ignores FILE.before and FILE.next, because administrators give their own copies such names. */
bool
state_files_exist(const char *path)
{
	return exists(path, ".inforce") || exists(path, ".sentinels") ||
	       exists(path, ".priorities");
}

bool
state_files_find(const char *file, const char *directory, struct state_files *s)
{
	struct stat conf_dir, state_dir;
	char *name;

	if (realpath(file, s->beside) == NULL)
		return false;
	s->now = strcpy(s->wanted, s->beside);
	if (directory[0] == '\0')
		return true;
	name = strrchr(s->wanted, '/') + 1;
	*name = '\0';
	if (stat(s->wanted, &conf_dir) != 0 || stat(directory, &state_dir) != 0)
		return false;
	if (conf_dir.st_dev == state_dir.st_dev && conf_dir.st_ino == state_dir.st_ino) {
		strcpy(s->wanted, s->beside);
		return true;
	}
	/* Use the name that svipd was given, because a symbolic link's target may change. */
	snprintf(s->wanted, sizeof(s->wanted), "%s/%s", directory, basename(file));
	if (state_files_exist(s->beside) && !exists(s->wanted, STATE_FILES_MOVED))
		s->now = s->beside;
	return true;
}
