/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Jobs: processes that the control process forks for work that blocks. Each has a time limit.
 */
#ifndef CONTROL_JOB_H
#define CONTROL_JOB_H

enum { JOBS_MAX = 64 };

/*
 * A job's work function, and the callback for its end. `status` is what the work function returned,
 * or -1 if the process was killed or could not be started.
 */
typedef int job_work(void *arg, int fd);
typedef void job_ended(void *arg, int status);

/*
 * Runs work(arg, fd) in a process that keeps this descriptor (-1: none), the IPC socket and
 * the log. ended() is called from the loop, or at once if no process can be made.
 */
void job_begin(job_work *work, job_ended *ended, void *arg, int fd, unsigned limit_s);

#endif
