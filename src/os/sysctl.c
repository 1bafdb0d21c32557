/* SPDX-License-Identifier: BSD-2-Clause */
/* Reads files of /proc and /sys. Must not write any. */
#include "sysctl.h"

#include <fcntl.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

void
sysctl_read(const char *path, char *out, size_t size)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t n = fd != -1 ? read(fd, out, size - 1) : -1;

	if (fd != -1)
		close(fd);
	out[n > 0 ? n : 0] = '\0';
	out[strcspn(out, "\n")] = '\0';
}

/* Returns the number in the file, or 0 if it cannot be read. */
static int
read_number(const char *path)
{
	char text[16];

	sysctl_read(path, text, sizeof(text));
	return atoi(text);
}

/*
 * Returns the larger of the interface's arp_ignore and that of "all", as the kernel does
 * (IN_DEV_ARP_IGNORE() in include/linux/inetdevice.h).
 */
int
sysctl_arp_ignore(const char *interface)
{
	int all = read_number("/proc/sys/net/ipv4/conf/all/arp_ignore"), own;
	char path[64];

	snprintf(path, sizeof(path), "/proc/sys/net/ipv4/conf/%s/arp_ignore", interface);
	own = read_number(path);
	return own > all ? own : all;
}

bool
sysctl_ipv6_disabled(const char *interface)
{
	char path[128];

	snprintf(path, sizeof(path), "/proc/sys/net/ipv6/conf/%s/disable_ipv6", interface);
	return read_number(path) != 0;
}

bool
sysctl_promotes(int ifindex)
{
	char name[IFNAMSIZ] = "", path[80], text[2];

	(void)if_indextoname((unsigned)ifindex, name);
	snprintf(path, sizeof(path), "/proc/sys/net/ipv4/conf/%s/promote_secondaries", name);
	sysctl_read(path, text, sizeof(text));
	return text[0] != '0';
}

/*
 * nf_conntrack_count counts the entries of the reader's network namespace. The file exists only
 * once nf_conntrack is loaded.
 */
bool
sysctl_tracks_connections(void)
{
	return read_number("/proc/sys/net/netfilter/nf_conntrack_count") > 0;
}
