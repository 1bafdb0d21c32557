/* SPDX-License-Identifier: BSD-2-Clause */
/* Recognises a file that is mounted by itself, as is common in containers. */
#ifndef OS_MOUNT_POINT_H
#define OS_MOUNT_POINT_H

#include <stdbool.h>

/* Returns true if something is mounted at this path. Before Linux 5.8 it always returns false. */
bool mount_point_at(const char *path);

#endif
