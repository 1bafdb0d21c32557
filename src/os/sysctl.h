/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Reads sysctl(8) settings and other kernel files. Each call takes a few microseconds, changes
 * nothing, never blocks and loads no module.
 */
#ifndef OS_SYSCTL_H
#define OS_SYSCTL_H

#include <stdbool.h>
#include <stddef.h>

/* Reads the file's first line into out, truncated to fit. Stores "" if the file is unreadable. */
void sysctl_read(const char *path, char *out, size_t size);

/*
 * The values of the sysctl arp_ignore with which the kernel may not answer ARP requests for a
 * virtual address.
 */
enum {
	ARP_IGNORE_STRANGERS = 2, /* answers only senders in the subnet of a local address */
	ARP_IGNORE_HOST = 3,      /* does not answer for addresses of scope host */
	ARP_IGNORE_ALL = 8,
};

/* Returns the interface's effective arp_ignore, or 0 if it cannot be read. */
int sysctl_arp_ignore(const char *interface);

/* Returns the interface's disable_ipv6, or false if it cannot be read. */
bool sysctl_ipv6_disabled(const char *interface);

/* Returns the interface's own promote_secondaries, or true if it cannot be read. */
bool sysctl_promotes(int ifindex);

/* Returns true if conntrack has entries in this network namespace, as it does with NAT. */
bool sysctl_tracks_connections(void);

#endif
