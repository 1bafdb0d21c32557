/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Forks into the background, and manages the pid file. The starting command must not report success
 * before the daemon is ready.
 */
#include "daemonise.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "crypto.h"
#include "util/text.h"

enum {
	PID_TEXT_MAX = 32,
	/* Locking the pid file is retried this often, for half a second in all. */
	LOCK_TRIES = 25,
	LOCK_AGAIN_US = 20000,
};

static struct {
	int ready_fd; /* the pipe to the original process; -1: none waits */
	int pid_fd;
	char pid_path[4096];
} state = { .ready_fd = -1, .pid_fd = -1 };

/*
 * Runs in the process that the user started, and exits with the daemon's startup result. The daemon
 * sends an empty string when it is ready, or else an error message.
 */
static _Noreturn void
wait_for_daemon(int fd, pid_t child)
{
	char words[512];
	ssize_t n;

	waitpid(child, NULL, 0);
	n = read(fd, words, sizeof(words) - 1);
	words[n > 0 ? n : 0] = '\0';
	if (n > 0 && words[0] == '\0')
		_exit(0);
	fprintf(stderr, "svipd: %s\n", n > 0 ? words : "exited during startup; see the log");
	_exit(1);
}

int
daemonise_fork(void)
{
	pid_t child;
	int fd[2];

	if (pipe2(fd, O_CLOEXEC) < 0 || (child = fork()) < 0)
		return -errno;
	if (child > 0) {
		close(fd[1]);
		wait_for_daemon(fd[0], child);
	}
	close(fd[0]);
	state.ready_fd = fd[1];
	if (setsid() < 0 || chdir("/") < 0 || (child = fork()) < 0) {
		dprintf(fd[1], "cannot go into the background: %s", strerror(errno));
		_exit(1);
	}
	if (child > 0)
		_exit(0);
	return 0;
}

bool
daemonise_no_terminal(void)
{
	int null = open("/dev/null", O_RDWR);
	bool done = null >= 0;

	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO && done; fd++)
		done = dup2(null, fd) >= 0;
	if (null > STDERR_FILENO)
		close(null);
	return done;
}

void
daemonise_ready(void)
{
	if (state.ready_fd < 0)
		return;
	(void)daemonise_no_terminal();
	(void)!write(state.ready_fd, "", 1); /* the waiting process may be gone */
	close(state.ready_fd);
	state.ready_fd = -1;
}

void
daemonise_failed(const char *why)
{
	if (state.ready_fd < 0)
		return;
	dprintf(state.ready_fd, "%.400s", why);
	close(state.ready_fd);
	state.ready_fd = -1;
}

/* Returns the pid written in the file, or 0. */
static long
pid_in(int fd)
{
	char text[PID_TEXT_MAX] = "";

	(void)!pread(fd, text, sizeof(text) - 1, 0);
	return strtol(text, NULL, 10);
}

/*
 * Returns true if `path` is still the open file, and has no other hard link. If it was removed
 * between open and lock, the lock is useless. A hard link is dangerous, because root writes this
 * file in the unprivileged user's directory.
 */
static bool
still_there(int fd, const char *path)
{
	struct stat open_file, named;

	return fstat(fd, &open_file) == 0 && stat(path, &named) == 0 &&
	       open_file.st_dev == named.st_dev && open_file.st_ino == named.st_ino &&
	       open_file.st_nlink == 1;
}

static int
failed(const char *path, int error, const char **why)
{
	*why = text_of("pid file %s: %s%s", path, strerror(error),
	    error == EACCES && geteuid() == 0 ? "; a container needs --cap-add=dac_override" : "");
	return -error;
}

/*
 * Locks the file. It retries briefly, because a killed process keeps its lock until all its threads
 * end.
 */
static int
lock(int fd)
{
	for (int tries = 0; flock(fd, LOCK_EX | LOCK_NB) < 0; tries++) {
		if (errno != EWOULDBLOCK || tries == LOCK_TRIES)
			return -1;
		usleep(LOCK_AGAIN_US);
	}
	return 0;
}

static int
pidfile_lock(const char *path, const char **why)
{
	const int flags = O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK;

	for (int tries = 0; tries < 10; tries++) {
		int fd = open(path, O_RDWR | O_CREAT | flags, 0644);
		/*
		 * If the file is not writable, root may have left it after a manual start. Open it
		 * read-only, to see by its lock whether that svipd still runs.
		 */
		bool roots = fd < 0 && errno == EACCES;

		if (roots && (fd = open(path, O_RDONLY | flags)) < 0)
			errno = EACCES;
		if (fd < 0)
			return failed(path, errno, why);
		if (lock(fd) < 0) {
			int rc = errno == EWOULDBLOCK ? -EEXIST : failed(path, errno, why);

			if (rc == -EEXIST)
				*why = text_of("already running, pid %ld (%s)", pid_in(fd), path);
			close(fd);
			return rc;
		}
		if (still_there(fd, path) && !roots)
			return fd;
		if (roots && still_there(fd, path) && unlink(path) < 0) {
			close(fd);
			return failed(path, EACCES, why);
		}
		close(fd);
	}
	*why = text_of("pid file %s: it keeps being removed, or has a second hard link", path);
	return -EAGAIN;
}

int
daemonise_pidfile(const char *path, const char **why)
{
	int fd;

	if (strlen(path) >= sizeof(state.pid_path))
		return failed(path, ENAMETOOLONG, why);
	fd = pidfile_lock(path, why);
	if (fd < 0)
		return fd;
	/*
	 * Write the pid. A full disk is tolerated in the foreground, where the lock is enough. In
	 * the background it is an error, because an init script needs the pid.
	 */
	if ((ftruncate(fd, 0) < 0 || dprintf(fd, "%ld\n", (long)getpid()) < 0) &&
	    (errno != ENOSPC || state.ready_fd >= 0)) {
		int rc = failed(path, errno, why);

		close(fd);
		return rc;
	}
	state.pid_fd = fd;
	strcpy(state.pid_path, path);
	return 0;
}

/*
 * Hashes the pid file's path and device, which stay the same when the file is re-created.
 * Containers may use the same path, but on different devices.
 */
uint64_t
daemonise_id(void)
{
	char place[PATH_MAX], name[PATH_MAX + 32];
	struct stat st = { 0 };

	(void)fstat(state.pid_fd, &st);
	snprintf(name, sizeof(name), "%llx %s", (unsigned long long)st.st_dev,
	    realpath(state.pid_path, place) != NULL ? place : state.pid_path);
	return crypto_id64(name);
}

void
daemonise_fini(void)
{
	if (state.pid_fd < 0)
		return;
	/*
	 * Remove the pid file while it is still locked. If that fails, as when the directory
	 * belongs to root, empty the file instead.
	 */
	if (unlink(state.pid_path) < 0 && ftruncate(state.pid_fd, 0) < 0)
		errno = 0;
	close(state.pid_fd);
	state.pid_fd = -1;
}

void
daemonise_close_but(const int *keep, int n)
{
	int last = STDERR_FILENO, fd;

	for (int i = 0; i < n; i++)
		last = keep[i] > last ? keep[i] : last;
	for (fd = STDERR_FILENO + 1; fd < last; fd++) {
		int i = 0;

		while (i < n && keep[i] != fd)
			i++;
		if (i == n)
			close(fd);
	}
	/*
	 * Try close_range (Linux 5.9) as a raw system call, because musl and older C libraries have
	 * no wrapper.
	 */
	if (syscall(__NR_close_range, (unsigned)last + 1, UINT_MAX, 0) == 0)
		return;
	for (fd = last + 1; fd < 65536; fd++)
		close(fd);
}

void
daemonise_signals(void)
{
	sigset_t none;

	for (int sig = 1; sig < NSIG; sig++)
		signal(sig, SIG_DFL);
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
}
