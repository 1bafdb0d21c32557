/* SPDX-License-Identifier: BSD-2-Clause */
/* A disk that stalls while the file ../stalled exists, and is full while ../full does. Only fsync()
 * shows either. */
#include <errno.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { STEP_US = 20000, STEPS_MAX = 3000 };

int
fsync(int fd)
{
	for (int i = 0; i < STEPS_MAX && access("../stalled", F_OK) == 0; i++)
		usleep(STEP_US);
	if (access("../full", F_OK) == 0) {
		errno = ENOSPC;
		return -1;
	}
	return (int)syscall(SYS_fsync, fd);
}
