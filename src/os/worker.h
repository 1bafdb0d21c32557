/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * A worker thread for tasks that may wait for a kernel lock, so that the event loop never blocks.
 * Such a wait has no timeout, and signals do not interrupt it. The thread runs one task at a time.
 * Nearly always the task finishes at once, and the caller gets its result directly. Otherwise the
 * loop continues, and gets the result by a callback.
 */
#ifndef OS_WORKER_H
#define OS_WORKER_H

#include <svip/types.h>

struct ev_loop;
struct aside;

/*
 * Starts the thread. It inherits the caller's privileges and system call filter and, as far as the
 * limits allow, its scheduling (realtime_start()). So call it after priv_drop() and
 * sandbox_enter(), and after daemonise_fork(), because a forked child has no threads. For ended(),
 * see worker_do(). Returns NULL and sets errno on failure.
 */
struct aside *worker_start(struct ev_loop *, void (*ended)(void *ctx, int result), void *ctx);

/* Wakes the thread ahead of a worker_do(), because waking up takes longer than most tasks. */
void worker_wake(struct aside *);

/*
 * Runs work(arg) in the thread, and then calls ended(ctx, result) from the loop. Returns 0, or
 * -EBUSY without doing anything if worker_busy() is true.
 *
 * Until the task has ended, only the thread may touch `arg` and whatever else the task uses. The
 * task must not allocate, log, or use much stack (REALTIME_STACK).
 */
int worker_do(struct aside *, int (*work)(void *arg), void *arg);

/*
 * Waits up to patience_ms for the running task. Returns 0 and sets *result if it has finished;
 * ended() is then not called. Returns -EINPROGRESS if it is still running.
 */
int worker_wait(struct aside *, svip_ms patience_ms, int *result);

/* Returns true if a task is running, or its result has not been delivered yet. */
bool worker_busy(const struct aside *);

/*
 * Stops the thread; accepts NULL. It does not wait for a running task, whose result is discarded.
 */
void worker_stop(struct aside *);

#endif
