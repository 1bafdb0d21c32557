/* SPDX-License-Identifier: BSD-2-Clause */
/* Runs other programs, without a shell. Must put no password on a command line. */
#include "program.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "os/clock.h"
#include "util/text.h"

enum { PASSED_FD = 3, NOT_EXECUTED = 127, WAIT_MS = 100 };

static void __attribute__((noreturn)) become_program(const struct program *p, int output)
{
	int null = open("/dev/null", O_RDWR | O_CLOEXEC);
	sigset_t none;

	/* Ctrl-C is for svipctl, which decides whether the program is to end. */
	(void)setpgid(0, 0);
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	if (dup2(output, STDOUT_FILENO) != -1 && dup2(null, STDIN_FILENO) != -1 &&
	    dup2(p->drops_stderr ? null : output, STDERR_FILENO) != -1 &&
	    (p->file == 0 ||
	        (dup2(p->file, PASSED_FD) != -1 && fcntl(PASSED_FD, F_SETFD, 0) != -1)))
		execvp(p->path ?: p->argv[0], (char *const *)p->argv);
	dprintf(STDERR_FILENO, "%s: %s\n", p->argv[0], strerror(errno));
	_exit(NOT_EXECUTED);
}

static const char *
check_wait(const struct program *p, svip_ms began)
{
	if (p->limit_s > 0 && clock_ms() - began >= p->limit_s * 1000LL)
		return text_of(
		    "%s has not finished within %d s", markup_escape(p->argv[0]), p->limit_s);
	return p->on_wait != NULL ? p->on_wait(p->ctx) : NULL;
}

static const char *
await_program(struct program *p, pid_t child)
{
	svip_ms began = clock_ms();
	const char *why = NULL;
	sigset_t ends, before;
	int status = 0;
	pid_t ended;

	sigemptyset(&ends);
	sigaddset(&ends, SIGCHLD);
	sigprocmask(SIG_BLOCK, &ends, &before);
	while ((ended = waitpid(child, &status, why == NULL ? WNOHANG : 0)) == 0) {
		if (sigtimedwait(
		        &ends, NULL, &(struct timespec){ .tv_nsec = WAIT_MS * 1000000L }) == -1)
			why = check_wait(p, began);
		/* It may not have made its process group yet. */
		if (why != NULL && kill(-child, SIGKILL) == -1)
			(void)kill(child, SIGKILL);
	}
	sigprocmask(SIG_SETMASK, &before, NULL);
	if (why != NULL)
		return why;
	if (ended == -1 || !WIFEXITED(status))
		return text_of("%s has not finished: %s", markup_escape(p->argv[0]),
		    ended == -1 ? strerror(errno) : strsignal(WTERMSIG(status)));
	p->status = WEXITSTATUS(status);
	return NULL;
}

/* Returns the whole file as a string, or NULL. */
static char *
read_output(int fd)
{
	off_t size = lseek(fd, 0, SEEK_END);
	char *text = size != -1 ? calloc((size_t)size + 1, 1) : NULL;

	if (text == NULL || pread(fd, text, (size_t)size, 0) != size) {
		free(text);
		return NULL;
	}
	/* The checker of snapshots prints fields of its file, which can have any byte. */
	for (char *nul = text; (nul = memchr(nul, '\0', (size_t)(text + size - nul))) != NULL;)
		*nul = '?';
	return text;
}

static const char *
explain_error(const struct program *p)
{
	return text_of("%s cannot be run: %s", markup_escape(p->argv[0]), strerror(errno));
}

const char *
program_run(struct program *p)
{
	int output = memfd_create("output", MFD_CLOEXEC);
	const char *why;
	pid_t child;

	if (output == -1)
		return explain_error(p);
	child = fork();
	if (child == 0)
		become_program(p, output);
	why = child != -1 ? await_program(p, child) : explain_error(p);
	if (why == NULL && (p->output = read_output(output)) == NULL)
		why = explain_error(p);
	close(output);
	return why;
}

const char *
program_quote_line(const char *text)
{
	return markup_escape(text_of("%.*s", (int)strcspn(text, "\r\n"), text));
}
