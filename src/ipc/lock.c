/* SPDX-License-Identifier: BSD-2-Clause */
/* Implements the lock as a robust mutex, which the kernel releases if its owner dies. */
#include "lock.h"

#include <errno.h>
#include <stdlib.h>

void
lock_init(struct lock *l)
{
	pthread_mutexattr_t a;

	/*
	 * The results are not checked: Linux supports all these attributes, and the calls allocate
	 * no memory.
	 */
	pthread_mutexattr_init(&a);
	pthread_mutexattr_setpshared(&a, PTHREAD_PROCESS_SHARED);
	pthread_mutexattr_setrobust(&a, PTHREAD_MUTEX_ROBUST);
	pthread_mutex_init(&l->mutex, &a);
}

/*
 * Returns true if rc means that the lock was taken. The caller must cope with a dead owner's
 * partial work.
 */
static bool
taken(struct lock *l, int rc)
{
	return (rc == EOWNERDEAD ? pthread_mutex_consistent(&l->mutex) : rc) == 0;
}

bool
lock_try(struct lock *l)
{
	return taken(l, pthread_mutex_trylock(&l->mutex));
}

void
lock_take(struct lock *l)
{
	if (!taken(l, pthread_mutex_lock(&l->mutex)))
		abort();
}

void
lock_drop(struct lock *l)
{
	if (pthread_mutex_unlock(&l->mutex) != 0)
		abort();
}
