/* SPDX-License-Identifier: BSD-2-Clause */
/* Forks jobs and reaps them. */
#include "job.h"

#include <ev.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "ipc_client.h"
#include "os/daemonise.h"
#include "os/log_sink.h"

static struct job {
	ev_child watch;
	job_ended *ended; /* NULL: free */
	void *arg;
} jobs[JOBS_MAX];

static void
on_end(struct ev_loop *loop, ev_child *w, int revents)
{
	struct job *j = w->data;
	job_ended *ended = j->ended;

	ev_child_stop(loop, w);
	j->ended = NULL;
	ended(j->arg, WIFEXITED(w->rstatus) ? WEXITSTATUS(w->rstatus) : -1);
}

/*
 * Runs the job in the child. It closes all other descriptors, so that it keeps no connection open.
 */
static void __attribute__((noreturn)) run(job_work *work, void *arg, int fd, unsigned limit_s)
{
	const int keep[] = { fd, ipc_client_line(), log_sink_fd() };

	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	signal(SIGALRM, SIG_DFL);
	signal(SIGCHLD, SIG_DFL);
	alarm(limit_s);
	daemonise_close_but(keep, sizeof(keep) / sizeof(keep[0]));
	_exit(work(arg, fd));
}

void
job_begin(job_work *work, job_ended *ended, void *arg, int fd, unsigned limit_s)
{
	struct job *j = jobs;
	pid_t pid = -1;

	while (j < jobs + JOBS_MAX && j->ended != NULL)
		j++;
	if (j < jobs + JOBS_MAX)
		pid = fork();
	if (pid == 0)
		run(work, arg, fd, limit_s);
	if (pid == -1) {
		ended(arg, -1);
		return;
	}
	j->ended = ended;
	j->arg = arg;
	ev_child_init(&j->watch, on_end, pid, 0);
	j->watch.data = j;
	ev_child_start(EV_DEFAULT_ & j->watch);
}
