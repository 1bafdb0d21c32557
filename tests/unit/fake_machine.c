/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The machine on which unit tests and stories run: its interfaces, users, host names and settings.
 * It must never ask the real machine for any of these.
 *
 * Every such test is linked with this object, whose functions replace those of the C library and of
 * os/sysctl.c. They are weak, so a test that needs another machine defines its own.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "os/sysctl.h"

#define WEAK __attribute__((weak))

/* ---- interfaces, which have no addresses ---- */

static char lo[] = "lo", eth0[] = "eth0";
static struct if_nameindex links[] = { { 1, lo }, { 2, eth0 }, { 0, NULL } };

WEAK struct if_nameindex *
if_nameindex(void)
{
	return links;
}

WEAK void
if_freenameindex(struct if_nameindex *all)
{
}

WEAK unsigned
if_nametoindex(const char *name)
{
	for (const struct if_nameindex *l = if_nameindex(); l->if_index != 0; l++) {
		if (strcmp(name, l->if_name) == 0)
			return l->if_index;
	}
	errno = ENODEV;
	return 0;
}

/* The C libraries declare its second parameter differently, and gcc warns of either mismatch. */
char *fake_if_indextoname(unsigned index, char *name) __asm__("if_indextoname");

WEAK char *
fake_if_indextoname(unsigned index, char *name)
{
	for (const struct if_nameindex *l = if_nameindex(); l->if_index != 0; l++) {
		if (index == l->if_index)
			return strcpy(name, l->if_name);
	}
	errno = ENXIO;
	return NULL;
}

WEAK int
getifaddrs(struct ifaddrs **all)
{
	*all = NULL;
	return 0;
}

WEAK void
freeifaddrs(struct ifaddrs *all)
{
}

/* ---- host names: only localhost has an address ---- */

WEAK int
getaddrinfo(
    const char *name, const char *service, const struct addrinfo *hints, struct addrinfo **list)
{
	static struct sockaddr_in address = { .sin_family = AF_INET };
	static struct addrinfo answer = { .ai_family = AF_INET,
		.ai_socktype = SOCK_STREAM,
		.ai_addrlen = sizeof(address),
		.ai_addr = (struct sockaddr *)&address };

	if (strcmp(name, "localhost") != 0)
		return EAI_NONAME;
	address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	*list = &answer;
	return 0;
}

WEAK void
freeaddrinfo(struct addrinfo *list)
{
}

/* ---- users, each with a group. The last one gets the ids of whoever runs the tests. ---- */

static char root[] = "root", daemon_name[] = "daemon", nobody[] = "nobody", nogroup[] = "nogroup",
            tester[] = "tester";
static struct passwd users[] = {
	{ .pw_name = root, .pw_uid = 0, .pw_gid = 0 },
	{ .pw_name = daemon_name, .pw_uid = 1, .pw_gid = 1 },
	{ .pw_name = nobody, .pw_uid = 65534, .pw_gid = 65534 },
	{ .pw_name = tester },
};
static struct group groups[] = {
	{ .gr_name = root, .gr_gid = 0 },
	{ .gr_name = daemon_name, .gr_gid = 1 },
	{ .gr_name = nogroup, .gr_gid = 65534 },
	{ .gr_name = tester },
};

enum { USERS = sizeof(users) / sizeof(users[0]) };

WEAK struct passwd *
getpwnam(const char *name)
{
	for (int i = 0; i < USERS; i++) {
		if (strcmp(name, users[i].pw_name) == 0)
			return &users[i];
	}
	return NULL;
}

WEAK struct passwd *
getpwuid(uid_t uid)
{
	for (int i = 0; i < USERS; i++) {
		if (uid == users[i].pw_uid)
			return &users[i];
	}
	return NULL;
}

WEAK struct group *
getgrnam(const char *name)
{
	for (int i = 0; i < USERS; i++) {
		if (strcmp(name, groups[i].gr_name) == 0)
			return &groups[i];
	}
	return NULL;
}

WEAK struct group *
getgrgid(gid_t gid)
{
	for (int i = 0; i < USERS; i++) {
		if (gid == groups[i].gr_gid)
			return &groups[i];
	}
	return NULL;
}

/* ---- the kernel's settings ---- */

/* Every file reads as the boot id, which is the only one that a test needs. */
WEAK void
sysctl_read(const char *path, char *out, size_t size)
{
	snprintf(out, size, "00000000-0000-4000-8000-000000000000");
}

WEAK int
sysctl_arp_ignore(const char *interface)
{
	return 0;
}

WEAK bool
sysctl_ipv6_disabled(const char *interface)
{
	return false;
}

WEAK bool
sysctl_promotes(int ifindex)
{
	return true;
}

WEAK bool
sysctl_tracks_connections(void)
{
	return false;
}

/* ---- files and the process ---- */

/* No interface is a port of a bridge, systemd does not run, and Valkey is not installed. */
WEAK int
access(const char *path, int mode)
{
	static const char *const absent[] = { "/sys/", "/run/systemd/", "/usr/bin/valkey-" };

	for (size_t i = 0; i < sizeof(absent) / sizeof(absent[0]); i++) {
		if (strncmp(path, absent[i], strlen(absent[i])) == 0) {
			errno = ENOENT;
			return -1;
		}
	}
	return faccessat(AT_FDCWD, path, mode, 0);
}

WEAK int
isatty(int fd)
{
	errno = ENOTTY;
	return 0;
}

/* The locale is "C" already, because no test calls setlocale(). */
__attribute__((constructor)) static void
set_up_process(void)
{
	users[USERS - 1].pw_uid = geteuid();
	users[USERS - 1].pw_gid = groups[USERS - 1].gr_gid = getegid();
	umask(022);
	setenv("TZ", "UTC0", 1);
	tzset();
	unsetenv("INVOCATION_ID");
	unsetenv("JOURNAL_STREAM");
	unsetenv("NOTIFY_SOCKET");
}
