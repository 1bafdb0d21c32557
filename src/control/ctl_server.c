/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Serves the control socket with libev. Must not interpret requests. Each client gets a bounded
 * buffer and ten seconds per request, and all together a fifth of a core (cpu_budget.h).
 *
 * A client is either being read (EV_READ) or written (EV_WRITE), never both. Nothing is read while
 * a reply is being sent, so further requests queue in the kernel. A client with a stream of events
 * has no time limit. It has no queue either, only the number of its next event, so a slow reader
 * costs nothing and is told what it has missed.
 */
#include "ctl_server.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "os/clock.h"
#include "os/cpu_budget.h"

/* The server pauses for this long after accept() has failed, as with EMFILE. */
enum { ACCEPT_PAUSE_MS = 100 };

struct client {
	ev_io io;
	ev_timer idle;
	/* Who the client is. If caller.events is not 0, the client gets a stream of events. */
	struct ctl_server_caller caller;
	int fd;      /* -1: free */
	bool last;   /* no more requests: close when the answer is out */
	size_t have; /* bytes in line */
	char *out;   /* the answer on its way; NULL: none */
	size_t out_len, out_sent;
	char line[CTL_SERVER_LINE_MAX];
};

static struct {
	struct ev_loop *loop;
	ev_io io;
	/* No client is served while this timer runs. */
	ev_timer rest;
	struct cpu_budget ration;
	ctl_server_reply *reply;
	ctl_server_event *event;
	int n_clients, n_streams, n_guests;
	struct client client[CTL_SERVER_CLIENTS_MAX];
} ctl;

static const char garbage[] =
    "{\"schema\":1,\"ok\":false,\"error\":\"bad-request\",\"message\":\"a request is one line of text, at most 4095 bytes\"}";
static const char too_large[] =
    "{\"schema\":1,\"ok\":false,\"error\":\"too-large\",\"message\":\"the answer is too large: ask for one NAME\"}";
static const char too_many[] =
    "{\"schema\":1,\"ok\":false,\"error\":\"failed\",\"message\":\"too many streams of events\"}";
static const char no_memory[] =
    "{\"schema\":1,\"ok\":false,\"error\":\"failed\",\"message\":\"out of memory\"}";

static void
file_close(struct client *c)
{
	if (c->caller.fd >= 0)
		close(c->caller.fd);
	c->caller.fd = -1;
}

static void
listen_on(void)
{
	if (ctl.n_clients < CTL_SERVER_CLIENTS_MAX && !ev_is_active(&ctl.rest))
		ev_io_start(ctl.loop, &ctl.io);
}

/* Returns true for a user that is neither root nor the daemon's. */
static bool
is_guest(uid_t uid)
{
	return uid != 0 && uid != geteuid();
}

static void
client_close(struct client *c)
{
	ev_io_stop(ctl.loop, &c->io);
	ev_timer_stop(ctl.loop, &c->idle);
	close(c->fd);
	file_close(c);
	free(c->out);
	c->fd = -1;
	ctl.n_clients--;
	ctl.n_streams -= c->caller.events != 0;
	ctl.n_guests -= is_guest(c->caller.uid);
	listen_on();
}

static void
client_watch(struct client *c, int events)
{
	if ((c->io.events & (EV_READ | EV_WRITE)) == events)
		return;
	ev_io_stop(ctl.loop, &c->io);
	ev_io_set(&c->io, c->fd, events);
	if (!ev_is_active(&ctl.rest))
		ev_io_start(ctl.loop, &c->io);
}

/* Stops serving all clients for this long. */
static void
rest(svip_ms ms)
{
	if (ms == 0 || ev_is_active(&ctl.rest))
		return;
	ev_io_stop(ctl.loop, &ctl.io);
	for (int i = 0; i < CTL_SERVER_CLIENTS_MAX; i++)
		ev_io_stop(ctl.loop, &ctl.client[i].io);
	clock_alarm(ctl.loop, &ctl.rest, ms);
}

static void
on_resume_io(struct ev_loop *loop, ev_timer *w, int events)
{
	listen_on();
	for (int i = 0; i < CTL_SERVER_CLIENTS_MAX; i++)
		if (ctl.client[i].fd != -1)
			ev_io_start(loop, &ctl.client[i].io);
}

/*
 * Queues `text` as the client's reply, and takes ownership of it. NULL or an oversized text becomes
 * an error reply.
 */
static void
client_answer(struct client *c, char *text)
{
	if (text != NULL && strlen(text) >= CTL_SERVER_REPLY_MAX) {
		free(text);
		text = strdup(too_large);
	} else if (text == NULL) {
		text = strdup(no_memory);
	}
	if (text == NULL) {
		c->last = true;
		return;
	}
	c->out = text;
	c->out_len = strlen(text);
	/* The LF replaces the string's NUL. */
	text[c->out_len++] = '\n';
	c->out_sent = 0;
}

/*
 * Registers the client's stream. Returns the reply, or an error reply if there are too many
 * streams.
 */
static char *
client_stream(struct client *c, char *answer)
{
	if (ctl.n_streams == CTL_SERVER_STREAMS_MAX) {
		free(answer);
		c->last = true;
		c->caller.events = 0;
		return strdup(too_many);
	}
	ctl.n_streams++;
	ev_timer_stop(ctl.loop, &c->idle);
	return answer;
}

/* Answers the first line that has been read, if all of it has come. */
static void
client_answer_line(struct client *c)
{
	char *lf = memchr(c->line, '\n', c->have), *answer;

	if (lf == NULL && c->have < sizeof(c->line))
		return;
	if (lf == NULL || memchr(c->line, '\0', (size_t)(lf - c->line)) != NULL) {
		c->last = true;
		c->have = 0;
		client_answer(c, strdup(garbage));
		return;
	}
	*lf = '\0';
	ev_timer_again(ctl.loop, &c->idle);
	answer = ctl.reply(&c->caller, c->line);
	client_answer(c, c->caller.events != 0 ? client_stream(c, answer) : answer);
	file_close(c);
	c->have -= (size_t)(lf + 1 - c->line);
	memmove(c->line, lf + 1, c->have);
}

/* Sends as much of the reply as the socket takes. Returns false if the client has gone. */
static bool
client_flush(struct client *c)
{
	while (c->out_sent < c->out_len) {
		ssize_t n =
		    send(c->fd, c->out + c->out_sent, c->out_len - c->out_sent, MSG_NOSIGNAL);

		if (n == -1 && errno == EAGAIN)
			return true;
		if (n == -1)
			return false;
		c->out_sent += (size_t)n;
	}
	free(c->out);
	c->out = NULL;
	return true;
}

/*
 * Reads available input, and keeps the newest descriptor sent with it. Returns false if the client
 * has gone.
 */
static bool
client_read(struct client *c)
{
	union {
		char buf[CMSG_SPACE(sizeof(int))];
		struct cmsghdr align;
	} control;
	struct iovec iov = { c->line + c->have, sizeof(c->line) - c->have };
	struct msghdr m = { .msg_iov = &iov,
		.msg_iovlen = 1,
		.msg_control = &control,
		/*
		 * Not sizeof(control): its padding has room for a second descriptor, which would
		 * never be closed.
		 */
		.msg_controllen = CMSG_LEN(sizeof(int)) };
	ssize_t n = recvmsg(c->fd, &m, MSG_CMSG_CLOEXEC);
	struct cmsghdr *h = n >= 0 ? CMSG_FIRSTHDR(&m) : NULL;

	if (h != NULL && h->cmsg_level == SOL_SOCKET && h->cmsg_type == SCM_RIGHTS &&
	    h->cmsg_len == CMSG_LEN(sizeof(int))) {
		file_close(c);
		memcpy(&c->caller.fd, CMSG_DATA(h), sizeof(int));
	}
	if (n > 0)
		c->have += (size_t)n;
	return n > 0 || (n == -1 && (errno == EINTR || errno == EAGAIN));
}

static void
client_turn(struct client *c, int events)
{
	char *event;
	bool more;

	if ((events & EV_READ) != 0 && !client_read(c)) {
		client_close(c);
		return;
	}
	if (c->out == NULL && c->caller.events != 0) {
		c->have = 0; /* what comes after the request is ignored */
		event = ctl.event(&c->caller.events);
		if (event != NULL)
			client_answer(c, event);
	} else if (c->out == NULL) {
		client_answer_line(c);
	}
	more = c->caller.events != 0 && c->out != NULL;
	if ((c->out != NULL && !client_flush(c)) || (c->out == NULL && c->last)) {
		client_close(c);
		return;
	}
	/* Another line or event is there already: the loop has to come back at once. */
	more |= c->out != NULL || memchr(c->line, '\n', c->have) != NULL;
	client_watch(c, more ? EV_WRITE : EV_READ);
}

static void
on_client(struct ev_loop *loop, ev_io *w, int events)
{
	struct client *c = w->data;
	uint64_t begin = clock_work_us();

	client_turn(c, events);
	/* Charge the CPU budget, so that a busy client cannot use a whole core. */
	rest(cpu_budget_spent(&ctl.ration, begin));
}

static void
on_close_idle_client(struct ev_loop *loop, ev_timer *w, int events)
{
	client_close(w->data);
}

static void
client_init(struct client *c, int fd, const struct ucred *who)
{
	*c = (struct client){ .fd = fd, .caller = { .uid = who->uid, .pid = who->pid, .fd = -1 } };
	ev_io_init(&c->io, on_client, fd, EV_READ);
	c->io.data = c;
	ev_init(&c->idle, on_close_idle_client);
	c->idle.repeat = CTL_SERVER_IDLE_S;
	c->idle.data = c;
	ev_io_start(ctl.loop, &c->io);
	ev_timer_again(ctl.loop, &c->idle);
	ctl.n_guests += is_guest(who->uid);
	ctl.n_clients++;
	if (ctl.n_clients == CTL_SERVER_CLIENTS_MAX)
		ev_io_stop(ctl.loop, &ctl.io);
}

static void
take_client(void)
{
	struct client *c = ctl.client;
	struct ucred who;
	socklen_t len = sizeof(who);
	/* cppcheck-suppress nullPointer ; accept(2) allows it */
	int fd = accept4(ctl.io.fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);

	if (fd == -1) {
		/* Out of descriptors: the socket stays readable, so pause for a moment. */
		if (errno != EAGAIN && errno != ECONNABORTED)
			rest(ACCEPT_PAUSE_MS);
		return;
	}
	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &who, &len) == -1 ||
	    (is_guest(who.uid) && ctl.n_guests == CTL_SERVER_GUESTS_MAX)) {
		close(fd);
		return;
	}
	while (c->fd != -1)
		c++;
	client_init(c, fd, &who);
}

static void
on_accept(struct ev_loop *loop, ev_io *w, int events)
{
	uint64_t begin = clock_work_us();

	take_client();
	rest(cpu_budget_spent(&ctl.ration, begin));
}

void
ctl_server_init(struct ev_loop *loop, int fd, ctl_server_reply *reply, ctl_server_event *event)
{
	memset(&ctl, 0, sizeof(ctl));
	ctl.loop = loop;
	ctl.reply = reply;
	ctl.event = event;
	for (int i = 0; i < CTL_SERVER_CLIENTS_MAX; i++)
		ctl.client[i].fd = -1;
	ev_io_init(&ctl.io, on_accept, fd, EV_READ);
	ev_io_start(loop, &ctl.io);
	ev_init(&ctl.rest, on_resume_io);
}

void
ctl_server_wake(void)
{
	for (int i = 0; ctl.n_streams > 0 && i < CTL_SERVER_CLIENTS_MAX; i++) {
		if (ctl.client[i].fd != -1 && ctl.client[i].caller.events != 0)
			client_watch(&ctl.client[i], EV_WRITE);
	}
}
