/* SPDX-License-Identifier: BSD-2-Clause */
/* A lock between the control process and its jobs, in memory that they share. A killed process
 * loses it. */
#ifndef IPC_LOCK_H
#define IPC_LOCK_H

#include <pthread.h>
#include <stdbool.h>

struct lock {
	pthread_mutex_t mutex;
};

/* Before the first fork. */
void lock_init(struct lock *);

/* False: another process has it. Doesn't wait. */
bool lock_try(struct lock *);

/* Waits for it. */
void lock_take(struct lock *);

/* By the process that has it. */
void lock_drop(struct lock *);

#endif
