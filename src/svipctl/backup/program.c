/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Finds and runs other programs, without a shell. Must put no password on a command line, and must
 * not let a server choose a program that root then runs.
 */
#include "backup_in.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "util/text.h"

/* cron's PATH lacks the place where `make install` puts a server. */
#define USUAL_PATH "/usr/local/bin:/usr/bin:/bin"

enum { PASSED_FD = 3, NOT_EXECUTED = 127 };

/* ---- finding a program ---- */

/* Returns true if only root or this user can change the file, and the directories above it. */
static bool
is_protected(char *path)
{
	for (char *slash; (slash = strrchr(path, '/')) != NULL; *slash = '\0') {
		struct stat st;
		mode_t foreign;

		if (stat(path, &st) == -1 || (st.st_uid != 0 && st.st_uid != geteuid()))
			return false;
		foreign = st.st_gid == 0 ? S_IWOTH : S_IWOTH | S_IWGRP;
		if ((st.st_mode & foreign) != 0 &&
		    !(S_ISDIR(st.st_mode) && (st.st_mode & S_ISVTX) != 0))
			return false;
	}
	return true;
}

/* The name of the program stays, because a server acts as the checker only under that name. */
static bool
find_beside(const char *server, const char *name, char path[PATH_MAX])
{
	const char *slash = strrchr(server, '/');
	char directory[PATH_MAX], real[PATH_MAX];

	if (slash == NULL ||
	    realpath(text_of("%.*s", (int)(slash - server), server), directory) == NULL)
		return false;
	text_fit(path, PATH_MAX, text_of("%s/%s", directory, name));
	return realpath(path, real) != NULL && is_protected(real) && is_protected(directory);
}

static bool
find_in_path(const char *name, char path[PATH_MAX])
{
	const char *at = text_of("%s:" USUAL_PATH, getenv("PATH") ?: "");

	for (size_t len; *at != '\0'; at += len + (at[len] == ':')) {
		len = strcspn(at, ":");
		snprintf(path, PATH_MAX, "%.*s/%s", (int)len, at, name);
		if (at[0] == '/' && access(path, X_OK) == 0)
			return true;
	}
	return false;
}

const char *
program_find(const char *server, const char *suffix, char path[PATH_MAX])
{
	/* Amazon Linux has the second name. */
	static const char *const products[] = { "redis", "redis6", "valkey" };
	const char *product = markup_get_server() == MARKUP_VALKEY ? "valkey" : "redis", *name;

	for (size_t i = 0; i < sizeof(products) / sizeof(products[0]); i++) {
		if (strcmp(strrchr(server, '/') ?: "", text_of("/%s-server", products[i])) == 0)
			product = products[i];
	}
	name = text_of("%s-%s", product, suffix);
	if (find_beside(server, name, path) || find_in_path(name, path))
		return NULL;
	return text_of(
	    "%s is neither in PATH, nor beside the server in a directory that only root can change: install it in the server's version, or add its directory to PATH",
	    name);
}

/* ---- running it ---- */

static void __attribute__((noreturn)) become_program(const struct program *p, int output)
{
	static const char *const variables[] = { "REDISCLI_AUTH", "VALKEYCLI_AUTH" };
	sigset_t none;

	/* Ctrl-C is for svipctl, which decides whether the program is to end. */
	(void)setpgid(0, 0);
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	for (size_t i = 0; i < sizeof(variables) / sizeof(variables[0]); i++) {
		unsetenv(variables[i]);
		if (p->password != NULL && p->password[0] != '\0')
			setenv(variables[i], p->password, 1);
	}
	if (dup2(output, STDOUT_FILENO) != -1 && dup2(output, STDERR_FILENO) != -1 &&
	    dup2(open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO) != -1 &&
	    (p->file == 0 ||
	        (dup2(p->file, PASSED_FD) != -1 && fcntl(PASSED_FD, F_SETFD, 0) != -1)))
		execvp(p->argv[0], (char *const *)p->argv);
	dprintf(STDERR_FILENO, "%s: %s\n", p->argv[0], strerror(errno));
	_exit(NOT_EXECUTED);
}

static const char *
await_program(struct program *p, pid_t child)
{
	const char *why = NULL;
	int status = 0;
	pid_t ended;

	while ((ended = waitpid(child, &status, p->on_wait != NULL && why == NULL ? WNOHANG : 0)) ==
	       0) {
		why = progress_wait_for_child() > 0 ? PROGRESS_INTERRUPTED : p->on_wait(p->ctx);
		if (why != NULL)
			kill(child, SIGKILL);
	}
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
	/* The checker prints fields of the file, which can have any byte. */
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
