/* SPDX-License-Identifier: BSD-2-Clause */
/* A disk that is full while the file ../full exists, and stalls once for as many milliseconds as
 * ../stalled says. Only fsync() shows either. While ../slow exists, Redis' delays for each key that
 * it loads or saves are longer. */
#include <errno.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

/* The 1,000 keys of a test then take a minute, and a loading Redis still answers. */
enum { SLOW_KEY_US = 60000 };

static int
sleep_us(long us)
{
	return nanosleep(&(struct timespec){ us / 1000000, us % 1000000 * 1000 }, NULL);
}

/* Redis calls this for key-load-delay and rdb-key-save-delay, unless they are 0. */
int
usleep(useconds_t us)
{
	return sleep_us(access("../slow", F_OK) == 0 ? SLOW_KEY_US : us);
}

int
fsync(int fd)
{
	FILE *stall = fopen("../stalled", "r");
	long ms;

	if (stall != NULL) {
		if (fscanf(stall, "%ld", &ms) == 1) {
			sleep_us(ms * 1000);
			unlink("../stalled");
		}
		fclose(stall);
	}
	if (access("../full", F_OK) == 0) {
		errno = ENOSPC;
		return -1;
	}
	return (int)syscall(SYS_fsync, fd);
}
