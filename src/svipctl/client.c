/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The client end of svipd's control socket. Must not wait for svipd longer than the given time
 * limit.
 */
#include "client.h"

#include <err.h>
#include <errno.h>
#include <grp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include "field.h"
#include "util/text.h"

static char why_none[TEXT_MAX]; /* why there is no answer */
static bool denied;
static struct ucred svipd; /* the credentials of the process that answered */

/* Records an explanation of this errno for client_no(). 0 means that the other end has closed. */
static void
explain(const struct client *c, int error)
{
	const char *text = strerror(error);
	const struct group *group = NULL;
	struct stat st;

	denied = error == EACCES || error == EPERM;
	switch (error) {
	case 0:
	case EPIPE:
	case ECONNRESET:
		text = "svipd has exited, or has closed the connection";
		break;
	case EAGAIN:
		text = text_of("svipd has not answered within %d s", c->limit_s);
		break;
	case ENOENT:
	case ENOTDIR:
		text =
		    "not found: svipd isn't running, still waits for its own address, or uses another socket (-s); check its file: svipd -t; its log: journalctl -u svipd";
		break;
	case ECONNREFUSED:
		text = "connection refused: svipd isn't running, and left its socket behind";
		break;
	case EACCES:
	case EPERM:
		text = "permission denied: you must be root";
		if (stat(c->path, &st) == 0 && st.st_gid != 0)
			group = getgrgid(st.st_gid);
		if (group != NULL)
			text = text_of("%s, or in the group %s", text, group->gr_name);
		break;
	}
	snprintf(why_none, sizeof(why_none), "%s: %s", c->path, text);
}

bool
client_denied(void)
{
	return denied;
}

const char *
client_no(const json_t *answer)
{
	return answer != NULL ? field_text(answer, "message", "no") : why_none;
}

/* Sets the socket's send and receive timeouts; 0 means none. */
static bool
set_limit(int fd, int limit_s)
{
	const struct timeval limit = { .tv_sec = limit_s };

	return setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit)) == 0 &&
	       setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit)) == 0;
}

/* Sends the line, with the descriptor `file` unless that is 0. Returns false on failure. */
static bool
sent(int fd, const char *line, int file)
{
	union {
		char buf[CMSG_SPACE(sizeof(int))];
		struct cmsghdr align;
	} control = { .buf = { 0 } };
	struct iovec iov[] = { { (void *)line, strlen(line) }, { (char[]){ '\n' }, 1 } };
	struct msghdr m = { .msg_iov = iov, .msg_iovlen = 2 };

	if (file != 0) {
		control.align = (struct cmsghdr){ .cmsg_level = SOL_SOCKET,
			.cmsg_type = SCM_RIGHTS,
			.cmsg_len = CMSG_LEN(sizeof(int)) };
		memcpy(CMSG_DATA(&control.align), &file, sizeof(int));
		m.msg_control = &control;
		m.msg_controllen = sizeof(control);
	}
	return sendmsg(fd, &m, MSG_NOSIGNAL) != -1;
}

json_t *
client_open(struct client *c, const char *line, int file)
{
	struct sockaddr_un to = { .sun_family = AF_UNIX };
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	if (snprintf(to.sun_path, sizeof(to.sun_path), "%s", c->path) >= (int)sizeof(to.sun_path))
		errno = ENAMETOOLONG;
	/*
	 * Set the timeout first, because connect() blocks while the daemon's listen queue is full
	 * (unix(7)).
	 */
	else if (fd != -1 && set_limit(fd, c->limit_s) &&
	         connect(fd, (struct sockaddr *)&to, sizeof(to)) == 0 &&
	         getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &svipd, &(socklen_t){ sizeof(svipd) }) ==
	             0 &&
	         sent(fd, line, file))
		c->in = fdopen(fd, "r");
	if (c->in != NULL)
		return client_next(c);
	explain(c, errno);
	close(fd);
	return NULL;
}

json_t *
client_next(struct client *c)
{
	char *line = NULL;
	size_t size = 0;
	json_t *answer = NULL;

	errno = 0;
	if (getline(&line, &size, c->in) > 0 && strchr(line, '\n') != NULL) {
		answer = json_loads(line, 0, NULL);
		set_limit(fileno(c->in), 0);
		if (!json_is_object(answer)) {
			strcpy(why_none, "the reply is not a JSON object: is that svipd's socket?");
			json_decref(answer);
			answer = NULL;
		}
	} else {
		explain(c, errno);
	}
	free(line);
	return answer;
}

json_t *
client_ask(const char *path, const char *line, int file, int limit_s)
{
	struct client c = { .path = path, .limit_s = limit_s };
	json_t *answer = client_open(&c, line, file);

	if (c.in != NULL)
		fclose(c.in);
	return answer;
}

void
client_step_down(void)
{
	if (geteuid() == 0 &&
	    (setgroups(0, NULL) == -1 || setgid(svipd.gid) == -1 || setuid(svipd.uid) == -1))
		err(1, "can't switch to svipd's user");
}

void
client_print(const json_t *answer)
{
	json_dumpf(answer, stdout, JSON_COMPACT | JSON_ENSURE_ASCII);
	putchar('\n');
}

const char *
client_line(const char *name, int n, char *const *arg)
{
	static char line[CLIENT_LINE_MAX];
	size_t len = (size_t)snprintf(line, CLIENT_LINE_MAX, "%s", name);

	for (int i = 0; i < n; i++) {
		const char *p = arg[i];

		while (*p > ' ' && *p <= '~')
			p++;
		if (*p != '\0' || p == arg[i] || len + strlen(arg[i]) + 2 >= CLIENT_LINE_MAX)
			errx(2, "argument %d is not a word of printable ASCII", i + 1);
		len += (size_t)snprintf(line + len, CLIENT_LINE_MAX - len, " %s", arg[i]);
	}
	return line;
}

/* ---- what takes longer than an answer ---- */

/*
 * svipctl polls for up to LIMIT_MS. That is enough except for a change on all nodes, which may take
 * 300 s and continues without svipctl.
 */
enum { LIMIT_MS = 90000, PAUSE_MS = 50 };

json_t *
wait_for_end(const char *socket, const struct wait *w)
{
	char again[CLIENT_LINE_MAX + 16];
	json_t *answer = client_ask(socket, w->line, w->file, CLIENT_LIMIT_S);

	snprintf(again, sizeof(again), "%s%s", w->progress != NULL ? w->progress : w->line,
	    w->progress != NULL ? "" : " progress");
	for (int waited = 0; answer != NULL; waited += PAUSE_MS) {
		if (w->each != NULL)
			w->each(answer);
		if (!field_true(answer, "running") || waited >= LIMIT_MS)
			break;
		json_decref(answer);
		usleep(PAUSE_MS * 1000);
		answer = client_ask(socket, again, 0, CLIENT_LIMIT_S);
	}
	if (answer != NULL && w->json)
		client_print(answer);
	else if (!field_true(answer, "ok") && json_object_get(answer, "steps") == NULL &&
	         json_object_get(answer, "nodes") == NULL)
		warnx("%s", client_no(answer));
	return answer;
}
