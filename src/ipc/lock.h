/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * A lock in memory shared by the control process and its jobs. It is freed if its owner dies.
 */
#ifndef IPC_LOCK_H
#define IPC_LOCK_H

#include <pthread.h>
#include <stdbool.h>

struct lock {
	pthread_mutex_t mutex;
};

/* Initialises the lock. Call it before the first fork. */
void lock_init(struct lock *);

/* Takes the lock without waiting. Returns false if another process has it. */
bool lock_try(struct lock *);

/* Takes the lock, waiting if necessary. */
void lock_take(struct lock *);

/* Releases the lock, which this process must have. */
void lock_drop(struct lock *);

#endif
