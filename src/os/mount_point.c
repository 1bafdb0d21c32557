/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Calls statx(2) directly, because musl has no wrapper before 1.2.5. Must not include <sys/stat.h>,
 * whose struct statx in later versions conflicts with the kernel's.
 */
#include "mount_point.h"

#include <fcntl.h>
#include <linux/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

bool
mount_point_at(const char *path)
{
	struct statx x;

	return syscall(SYS_statx, AT_FDCWD, path, 0, STATX_BASIC_STATS, &x) == 0 &&
	       (x.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}
