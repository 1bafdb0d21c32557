/* SPDX-License-Identifier: BSD-2-Clause */
/* LD_PRELOAD: users and groups are in a directory that doesn't answer while the file SVIP_SLOW is
 * there. */
#include <dlfcn.h>
#include <grp.h>
#include <pwd.h>
#include <stdlib.h>
#include <unistd.h>

static void *
late(const char *name)
{
	if (access(getenv("SVIP_SLOW"), F_OK) == 0)
		sleep(3);
	return dlsym(RTLD_NEXT, name);
}

struct passwd *
getpwnam(const char *name)
{
	return ((struct passwd * (*)(const char *)) late("getpwnam"))(name);
}

struct group *
getgrnam(const char *name)
{
	return ((struct group * (*)(const char *)) late("getgrnam"))(name);
}

struct group *
getgrgid(gid_t gid)
{
	return ((struct group * (*)(gid_t)) late("getgrgid"))(gid);
}
