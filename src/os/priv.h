/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Permanently drops all privileges except CAP_NET_ADMIN and CAP_NET_RAW. The only file that may use
 * libcap-ng. Must never continue with more than it was asked to keep.
 */
#ifndef OS_PRIV_H
#define OS_PRIV_H

#include <stdbool.h>

/*
 * Permanently switches to user and group, sets no_new_privs and empties the bounding set. With
 * `network` it keeps CAP_NET_ADMIN and CAP_NET_RAW but no supplementary groups; without, it keeps
 * the user's groups but no capability. If not started as root (systemd's User=), the process must
 * already be `user` and have the capabilities to keep. A NULL or empty user means no change; a NULL
 * or empty group means the user's own group. Returns false and sets *why on failure; do not
 * continue then.
 */
bool priv_drop(const char *user, const char *group, bool network, const char **why);

/*
 * priv_directory() creates the directory of `file` if it is missing (one level, 0755, owned by user
 * and group). An existing PRIV_DIRECTORY is also given to the user, unless an svipd is running with
 * that pid file. Returns false and sets *why on failure.
 */
#define PRIV_DIRECTORY "/run/svipd"
bool priv_directory(const char *file, const char *user, const char *group, const char **why);

/* Drops the network capabilities, too, in a child of a process that has called priv_drop(). */
bool priv_drop_network(const char **why);

#endif
