/* SPDX-License-Identifier: BSD-2-Clause */
/* The queue of notify scripts, and the daemon's end of the helper. Must never block or decide
 * anything. */
#include "script.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "daemonise.h"
#include "log.h"
#include "priv.h"
#include "script_run.h"
#include "util/text.h"

struct job {
	struct job *next;
	const char *path, *instance, *word; /* point into run.text */
	struct run run;
};

static struct {
	struct ev_loop *loop;
	ev_io readable;
	int fd; /* the socket to the helper process; -1: none */
	pid_t helper;
	svip_ms limit_ms;
	struct job *first, **last;
	int queued;
	bool runs; /* the helper is running the first job */
	struct script_counts counts;
} q = { .fd = -1 };

/* ---- the helper ---- */

/*
 * The helper process's entry point. Its first message tells the daemon whether it could drop its
 * privileges.
 */
static _Noreturn void
helper_begin(int fd, const char *user)
{
	struct run_result hello = { .end = RUN_EXITED };
	const char *why = "core dumps can't be disabled";

	if (!daemonise_no_terminal())
		_exit(1);
	daemonise_close_but(&fd, 1);
	prctl(PR_SET_NAME, "svipd-scripts");
	/*
	 * Drop privileges, and forbid debuggers and core dumps, because this process has a copy of
	 * the daemon's memory, keys included.
	 */
	if (!priv_drop(user, NULL, false, &why) || prctl(PR_SET_DUMPABLE, 0) < 0) {
		hello.number = -EPERM;
		snprintf(hello.output, sizeof(hello.output), "%s", why);
	}
	if (send(fd, &hello, sizeof(hello), MSG_NOSIGNAL) < 0 || hello.number < 0 || chdir("/") < 0)
		_exit(1);
	script_run_serve(fd);
}

bool
script_start(const char *user, const char **why)
{
	struct run_result hello = { .number = -EPIPE, .output = "the helper has exited" };
	int fd[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, fd) < 0 ||
	    (q.helper = fork()) < 0)
		return text_refuse(why, "helper for scripts: %s", strerror(errno));
	if (q.helper == 0)
		helper_begin(fd[1], user);
	close(fd[1]);
	(void)!recv(fd[0], &hello, sizeof(hello), 0);
	if (hello.number < 0) {
		close(fd[0]);
		waitpid(q.helper, NULL, 0);
		return text_refuse(why, "script-user: %.200s", hello.output);
	}
	q.fd = fd[0];
	q.last = &q.first;
	return true;
}

/* ---- the queue ---- */

static void
drop(struct job **at)
{
	struct job *old = *at;

	*at = old->next;
	if (*at == NULL)
		q.last = at;
	q.queued--;
	free(old);
}

void
script_fini(void)
{
	if (q.fd >= 0) {
		ev_io_stop(q.loop, &q.readable);
		close(q.fd);
	}
	q.fd = -1;
	q.runs = false;
	while (q.first != NULL)
		drop(&q.first);
}

static void
helper_lost(const char *why)
{
	log_error(
	    "scripts: the helper process is gone (%s); no script runs until svipd is restarted",
	    why);
	q.counts.dropped += (uint64_t)q.queued;
	script_fini();
	waitpid(q.helper, NULL, WNOHANG);
}

static void
run_next(void)
{
	struct run *run = q.first == NULL ? NULL : &q.first->run;

	if (q.runs || run == NULL)
		return;
	q.runs = true;
	run->limit_ms = q.limit_ms;
	/*
	 * A non-blocking send is enough: only one run is under way at a time, so the socket has
	 * room.
	 */
	if (send(q.fd, run, offsetof(struct run, text) + run->used, MSG_DONTWAIT | MSG_NOSIGNAL) <
	    0)
		helper_lost(strerror(errno));
}

/* If the backlog is full, drops the oldest queued run of the same script for the same instance. */
static void
make_room(const struct job *newest)
{
	struct job **at = q.runs ? &q.first->next : &q.first;

	if (script_queued() < SCRIPT_BACKLOG)
		return;
	while (*at != NULL && (strcmp((*at)->instance, newest->instance) != 0 ||
	                          strcmp((*at)->path, newest->path) != 0))
		at = &(*at)->next;
	if (*at == NULL)
		return;
	q.counts.dropped++;
	log_warning("script %s: %s %s dropped, %d runs are waiting (%" PRIu64 " dropped so far)",
	    (*at)->path, (*at)->instance, (*at)->word, script_queued() - 1, q.counts.dropped);
	drop(at);
}

/* Appends one string and returns it. Once the text is full, `used` stays above its size. */
__attribute__((format(printf, 2, 3))) static const char *
put(struct run *run, const char *fmt, ...)
{
	const char *begin = run->text + run->used;
	va_list ap;
	int n;

	if (run->used >= sizeof(run->text))
		return "";
	va_start(ap, fmt);
	n = vsnprintf(run->text + run->used, sizeof(run->text) - run->used, fmt, ap);
	va_end(ap);
	run->used = n < 0 ? sizeof(run->text) + 1 : run->used + (uint32_t)n + 1;
	return begin;
}

static void
put_environment(struct run *run, const struct script_news *news)
{
	put(run, "PATH=" RUN_PATH);
	put(run, "SVIPD_INSTANCE=%s", news->instance);
	put(run, "SVIPD_STATE=%s", news->state);
	put(run, "SVIPD_REASON=%s", news->reason);
	put(run, "SVIPD_EPOCH=%" PRIu64, news->epoch);
	put(run, "SVIPD_MASTER=%s", news->master);
	put(run, "SVIPD_PREVIOUS_MASTER=%s", news->master_before);
	put(run, "SVIPD_ADDRESSES=%s", news->addresses);
	put(run, "SVIPD_INTERFACE=%s", news->interface);
	put(run, "SVIPD_LOST_BYTES=%s", news->lost_bytes ?: "");
	put(run, "SVIPD_LOST_MS=%s", news->lost_ms ?: "");
}

static void
fill(struct job *job, const char *path, bool own_only, const struct script_news *news)
{
	struct run *run = &job->run;

	run->own_only = own_only;
	run->bare = false;
	job->path = put(run, "%s", path);
	put(run, "INSTANCE");
	job->instance = put(run, "%s", news->instance);
	job->word = put(run, "%s", news->word);
	put(run, "100"); /* the priority argument that keepalived passes */
	put_environment(run, news);
}

static void
enqueue(const char *path, bool own_only, const struct script_news *news)
{
	struct job *job;

	if (path[0] == '\0')
		return;
	job = q.fd < 0 ? NULL : calloc(1, sizeof(*job));
	if (job != NULL)
		fill(job, path, own_only, news);
	if (job == NULL || job->run.used > sizeof(job->run.text)) {
		q.counts.dropped++;
		log_warning("script %s: %s %s not run: %s", path, news->instance, news->word,
		    q.fd < 0 ? "no helper" : "its arguments and environment are too large");
		free(job);
		return;
	}
	make_room(job);
	*q.last = job;
	q.last = &job->next;
	q.queued++;
	run_next();
}

void
script_tell(const struct set_scripts *scripts, const struct script_news *news)
{
	if (strcmp(news->word, "MASTER") == 0)
		enqueue(scripts->master, true, news);
	else if (strcmp(news->word, "BACKUP") == 0)
		enqueue(scripts->backup, true, news);
	else if (strcmp(news->word, "FAULT") == 0)
		enqueue(scripts->fault, true, news);
	enqueue(scripts->any, false, news);
}

/* ---- results ---- */

/*
 * Returns the directory of the last path in an error line such as "sh: 1: cannot create
 * /var/x/state: Read-only file system".
 */
static const char *
folder_in(const char *line)
{
	static char folder[256];

	strcpy(folder, "FOLDER/");
	for (const char *at = line; (at = strchr(at, '/')) != NULL; at += strcspn(at, " ")) {
		if (at == line || strchr(" '\"", at[-1]) != NULL)
			snprintf(folder, sizeof(folder), "%.*s", (int)strcspn(at, " :'\""), at);
	}
	*strrchr(folder, '/') = '\0';
	return folder[0] != '\0' ? folder : "/";
}

/* Logs advice if a script's output shows that it lacks a privilege that it had under keepalived. */
static void
log_remedy(const char *path, const char *line)
{
	if (strstr(line, "Read-only file system") != NULL && getenv("INVOCATION_ID") != NULL)
		log_warning(
		    "script %s: svipd's systemd unit makes that path read-only. To allow writing, run 'systemctl edit svipd' and add under [Service]: ReadWritePaths=%s",
		    path, folder_in(line));
	else if (strstr(line, "no new privileges") != NULL)
		log_warning(
		    "script %s: scripts can't gain root privileges; run privileged work in a separate service that follows 'svipctl events'",
		    path);
}

static void
log_output(const char *path, const struct run_result *r)
{
	char line[256];
	const char *at = r->output, *end = r->output + r->used;

	while (at < end) {
		const char *stop = memchr(at, '\n', (size_t)(end - at));
		size_t len = (size_t)((stop == NULL ? end : stop) - at);

		if (len > 0) {
			log_info("script %s: %s", path, svip_clean(at, len, line, sizeof(line)));
			log_remedy(path, line);
		}
		at += len + 1;
	}
}

static void
report(const struct job *job, const struct run_result *r)
{
	uint64_t *count = &q.counts.failed;
	char why[128];

	if (r->end != RUN_REFUSED)
		log_output(job->path, r);
	switch (r->end) {
	case RUN_EXITED:
		snprintf(why, sizeof(why), "exit status %d", r->number);
		if (r->number == 0)
			count = &q.counts.done;
		break;
	case RUN_SIGNALLED:
		snprintf(why, sizeof(why), "killed by signal %d", r->number);
		break;
	case RUN_TIMED_OUT:
		snprintf(why, sizeof(why), "stopped, it took longer than %" PRId64 " ms",
		    job->run.limit_ms);
		count = &q.counts.timed_out;
		break;
	case RUN_REFUSED:
		svip_clean(r->output, r->used, why, sizeof(why));
		break;
	}
	++*count;
	log_at(count == &q.counts.done ? SET_LOG_INFO : SET_LOG_WARNING, "script %s: %s %s: %s",
	    job->path, job->instance, job->word, why);
}

static void
on_readable(struct ev_loop *loop, ev_io *w, int revents)
{
	static struct run_result r;
	ssize_t n = recv(q.fd, &r, sizeof(r), MSG_DONTWAIT);

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	if (n < (ssize_t)offsetof(struct run_result, output) || r.used > sizeof(r.output) ||
	    !q.runs) {
		helper_lost(n < 0    ? strerror(errno)
		            : n == 0 ? "it has exited"
		                     : "it sent a malformed message");
		return;
	}
	report(q.first, &r);
	q.runs = false;
	drop(&q.first);
	run_next();
}

/* ---- calls ---- */

/*
 * Sends a run to the helper process, with the socket `fd` attached for its result. Returns 0 or
 * -errno.
 */
static int
send_call(struct run *run, int fd)
{
	union {
		struct cmsghdr header;
		char bytes[CMSG_SPACE(sizeof(int))];
	} control = { .bytes = { 0 } };
	struct msghdr m = { .msg_iov =
		                &(struct iovec){ run, offsetof(struct run, text) + run->used },
		.msg_iovlen = 1,
		.msg_control = &control,
		.msg_controllen = sizeof(control) };

	control.header.cmsg_len = CMSG_LEN(sizeof(fd));
	control.header.cmsg_level = SOL_SOCKET;
	control.header.cmsg_type = SCM_RIGHTS;
	memcpy(control.bytes + CMSG_LEN(0), &fd, sizeof(fd));
	return sendmsg(q.fd, &m, MSG_DONTWAIT | MSG_NOSIGNAL) < 0 ? -errno : 0;
}

int
script_call(
    const char *program, const char *argument, const struct script_news *news, svip_ms limit_ms)
{
	static struct run run;
	int fd[2], rc;

	run.limit_ms = limit_ms;
	run.used = 0;
	run.bare = argument == NULL;
	put(&run, "%s", program);
	put(&run, "%s", news->word);
	put(&run, "%s", argument ?: "");
	put_environment(&run, news);
	if (run.used > sizeof(run.text))
		return -E2BIG;
	if (q.fd < 0)
		return -EPIPE;
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, fd) < 0)
		return -errno;
	rc = send_call(&run, fd[1]);
	close(fd[1]);
	if (rc != 0)
		close(fd[0]);
	return rc != 0 ? rc : fd[0];
}

void
script_call_kill(int fd)
{
	shutdown(fd, SHUT_WR);
}

static const char *
last_line(const struct run_result *r)
{
	static char line[200];
	size_t begin, end = r->used;

	while (end > 0 && (unsigned char)r->output[end - 1] <= ' ')
		end--;
	for (begin = end; begin > 0 && r->output[begin - 1] != '\n';)
		begin--;
	return svip_clean(r->output + begin, end - begin, line, sizeof(line));
}

void
script_call_end(int fd, struct script_outcome *out)
{
	static struct run_result r;
	ssize_t n = recv(fd, &r, sizeof(r), MSG_DONTWAIT);
	const char *line, *colon;

	close(fd);
	out->status = SCRIPT_KILLED;
	snprintf(out->line, sizeof(out->line), "the script helper has returned no result");
	if (n < (ssize_t)offsetof(struct run_result, output) || r.used > sizeof(r.output))
		return;
	line = last_line(&r);
	colon = line[0] != '\0' ? ": " : "";
	switch (r.end) {
	case RUN_EXITED:
		out->status = r.number;
		if (line[0] == '\0' && r.number != 0)
			line = text_of("exit status %d", r.number);
		break;
	case RUN_SIGNALLED:
		line = text_of("killed by signal %d%s%s", r.number, colon, line);
		break;
	case RUN_TIMED_OUT:
		line = text_of("timed out%s%s", colon, line);
		break;
	case RUN_REFUSED:
		out->status = SCRIPT_NOT_RUN;
		line = text_of("not run: %s", line);
		break;
	}
	snprintf(out->line, sizeof(out->line), "%s", line);
}

/* ---- setup ---- */

void
script_init(struct ev_loop *loop, svip_ms timeout_ms)
{
	q.loop = loop;
	q.limit_ms = timeout_ms;
	memset(&q.counts, 0, sizeof(q.counts));
	ev_io_init(&q.readable, on_readable, q.fd, EV_READ);
	ev_io_start(loop, &q.readable);
}

void
script_timeout(svip_ms timeout_ms)
{
	q.limit_ms = timeout_ms;
}

bool
script_idle(void)
{
	return q.first == NULL;
}

const struct script_counts *
script_counts(void)
{
	return &q.counts;
}

int
script_queued(void)
{
	return q.queued - q.runs;
}
