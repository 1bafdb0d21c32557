/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Runs getaddrinfo() in a child process, which replies through a pipe. Must not block the loop, nor
 * leak descriptors into the child.
 */
#include "resolver.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "os/daemonise.h"
#include "os/priv.h"
#include "os/realtime.h"

/* The child's reply. It is smaller than PIPE_BUF, so one write sends it atomically. */
struct answer {
	int n;
	struct svip_addr list[RESOLVER_ADDRESSES_MAX];
	char why[128]; /* the error message, if n is 0 */
};

struct resolver {
	struct ev_loop *loop;
	struct ev_io io;
	resolver_done *done;
	void *ctx;
};

/* ---- the child ---- */

/* Resolves the name and writes the answer. An alarm ends the child after RESOLVER_LIMIT_S. */
static _Noreturn void
child_main(const char *name, int fd)
{
	const struct addrinfo hints = { .ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM };
	struct addrinfo *list = NULL;
	struct answer answer = { .why = "no address" };
	const char *why;
	int rc;

	realtime_child();
	if (!daemonise_no_terminal())
		_exit(1);
	daemonise_close_but(&fd, 1);
	daemonise_signals();
	alarm(RESOLVER_LIMIT_S);
	/* Drop all capabilities, because third-party modules will parse untrusted input here. */
	if (!priv_drop(NULL, NULL, false, &why))
		_exit(1);
	rc = getaddrinfo(name, NULL, &hints, &list);
	if (rc != 0)
		snprintf(answer.why, sizeof(answer.why), "%s",
		    rc == EAI_SYSTEM ? strerror(errno) : gai_strerror(rc));
	for (; rc == 0 && list != NULL && answer.n < RESOLVER_ADDRESSES_MAX; list = list->ai_next)
		answer.n += svip_addr_from(list->ai_addr, &answer.list[answer.n]);
	_exit(write(fd, &answer, sizeof(answer)) != sizeof(answer));
}

/* ---- the parent ---- */

void
resolver_cancel(struct resolver *r)
{
	if (r == NULL)
		return;
	ev_io_stop(r->loop, &r->io);
	close(r->io.fd);
	free(r);
}

static void
on_io(struct ev_loop *loop, struct ev_io *w, int revents)
{
	struct resolver *r = w->data;
	resolver_done *done = r->done;
	void *ctx = r->ctx;
	struct answer answer;
	ssize_t n = read(r->io.fd, &answer, sizeof(answer));

	if (n == -1 && errno == EINTR)
		return;
	resolver_cancel(r);
	if (n == sizeof(answer))
		done(ctx, answer.list, answer.n, answer.n == 0 ? answer.why : NULL);
	else
		done(ctx, NULL, 0, "the DNS server does not answer");
}

struct resolver *
resolver_start(struct ev_loop *loop, const char *name, resolver_done *done, void *ctx)
{
	struct resolver *r = malloc(sizeof(*r));
	int fds[2], error;
	pid_t pid;

	if (r == NULL || pipe2(fds, O_CLOEXEC) == -1) {
		free(r);
		return NULL;
	}
	pid = fork(); /* no waitpid(): libev's default loop reaps every child */
	if (pid == 0)
		child_main(name, fds[1]);
	error = errno;
	close(fds[1]);
	if (pid == -1) {
		close(fds[0]);
		free(r);
		errno = error;
		return NULL;
	}
	*r = (struct resolver){ .loop = loop, .done = done, .ctx = ctx };
	ev_io_init(&r->io, on_io, fds[0], EV_READ);
	r->io.data = r;
	ev_io_start(loop, &r->io);
	return r;
}
