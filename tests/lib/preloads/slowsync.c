/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * LD_PRELOAD: a slow or stalled disk. Each sync first waits for the milliseconds that the file
 * $SLOW_SYNC contains, or until that file is removed.
 */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { STEP_MS = 20 };

static void
delay(void)
{
	const char *path = getenv("SLOW_SYNC");
	FILE *file = path != NULL ? fopen(path, "r") : NULL;
	int ms;

	if (file == NULL)
		return;
	if (fscanf(file, "%d", &ms) != 1)
		ms = 0;
	fclose(file);
	for (; ms > 0 && access(path, F_OK) == 0; ms -= STEP_MS)
		poll(NULL, 0, ms < STEP_MS ? ms : STEP_MS);
}

int
fsync(int fd)
{
	delay();
	return (int)syscall(SYS_fsync, fd);
}

int
fdatasync(int fd)
{
	delay();
	return (int)syscall(SYS_fdatasync, fd);
}
