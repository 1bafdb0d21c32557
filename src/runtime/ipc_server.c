/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The main process's end of the IPC sockets. Must never wait for the control process, nor trust its
 * messages: each request is validated (ipc_requests.c).
 */
#include "ipc_server.h"

#include <errno.h>
#include <ev.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "context.h"
#include "control/process.h"
#include "os/clock.h"
#include "os/log.h"
#include "util/text.h"

/* At exit, wait for the control process in steps of WAIT_US, half a second in all. */
enum { WAIT_US = 2000, WAIT_TURNS = 250 };
enum { COMPLAIN_MS = 10000 };

static struct {
	struct snapshot *snapshot;
	/* The pid of the supervisor, which starts and restarts the control process. */
	pid_t pid;
	int requests, notifications, control;
	ev_io requested, answered;
	ev_prepare turn;
	ev_timer restart;
	svip_ms started, delay; /* when the supervisor started; the last restart delay */
	struct log_limit died_limit, gone_limit;
	bool there, news, cannot_store;
	/* The newest history entry of which the control process has been notified. */
	uint64_t notified;
	ipc_server_handler *carry_out;
	void (*came)(void);
	ipc_server_stored *done; /* not NULL while a text is being stored */
} o = { .requests = -1, .notifications = -1, .control = -1 };

/* Forks the supervisor, which starts and restarts the control process. Returns 0 or -errno. */
static int
spawn(struct settings *set, bool restarted)
{
	const struct daemon_options *options = &context_get()->options;
	int requests[2] = { -1, -1 }, notifications[2] = { -1, -1 }, rc;
	pid_t self = getpid();

	o.started = clock_ms();
	o.pid = -1;
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, requests) == 0 &&
	    socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, notifications) == 0)
		o.pid = fork();
	if (o.pid == 0) {
		close(requests[0]);
		close(notifications[0]);
		/*
		 * Give the control process the configuration file's own name, because the active
		 * settings may have been read from a state file such as FILE.inforce.
		 */
		snprintf(set->file, sizeof(set->file), "%s", options->file);
		process_run(&(struct process_args){ self, o.snapshot, requests[1], notifications[1],
		    set, options->socket, !options->foreground, restarted });
	}
	rc = o.pid == -1 ? -errno : 0;
	close(requests[1]);
	close(notifications[1]);
	if (rc != 0) {
		close(requests[0]);
		close(notifications[0]);
		return rc;
	}
	o.requests = requests[0];
	o.notifications = notifications[0];
	return 0;
}

bool
ipc_server_start(struct settings *set, const char **why)
{
	int rc;

	o.snapshot = mmap(NULL, sizeof(*o.snapshot), PROT_READ | PROT_WRITE,
	    MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
	rc = o.snapshot == MAP_FAILED ? -errno : spawn(set, false);
	return rc == 0 || text_refuse(why, "cannot start the control process: %s", strerror(-rc));
}

/* ---- restart ---- */

static void
watch(struct ev_loop *loop)
{
	ev_io_set(&o.requested, o.requests, EV_READ);
	ev_io_set(&o.answered, o.notifications, EV_READ);
	ev_io_start(loop, &o.requested);
	ev_io_start(loop, &o.answered);
}

static void
restart_later(struct ev_loop *loop, const char *why)
{
	o.delay = process_backoff(o.delay, clock_ms() - o.started);
	clock_alarm(loop, &o.restart, o.delay);
	log_seldom(&o.gone_limit, COMPLAIN_MS,
	    "control process is gone (%s); restarting it in %lld ms", why, (long long)o.delay);
}

static void
on_restart_control(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct context *d = context_get();
	int rc = spawn(d->next != NULL ? d->next : d->set, true);

	if (rc == 0)
		watch(loop);
	else
		restart_later(loop, strerror(-rc));
}

/*
 * Handles the closing of the sockets, which means that the supervisor, the control process and all
 * its jobs have exited. Schedules a restart.
 */
static void
gone(struct ev_loop *loop)
{
	ev_io_stop(loop, &o.requested);
	ev_io_stop(loop, &o.answered);
	close(o.requests);
	close(o.notifications);
	/* No waitpid() is needed: libev's default loop reaps every child. */
	o.requests = o.notifications = o.pid = -1;
	o.there = false;
	restart_later(loop, "its parent died");
}

/* ---- requests ---- */

/* Sends a reply. `fd` is the control socket to pass to a new control process, or -1. */
static void
reply(const struct ipc_reply *v, int fd)
{
	union {
		char buf[CMSG_SPACE(sizeof(int))];
		struct cmsghdr align;
	} room = { .align = { .cmsg_len = CMSG_LEN(sizeof(int)),
		       .cmsg_level = SOL_SOCKET,
		       .cmsg_type = SCM_RIGHTS } };
	struct iovec iov = { (void *)v, sizeof(*v) };
	struct msghdr m = { .msg_iov = &iov, .msg_iovlen = 1 };

	if (fd != -1) {
		memcpy(CMSG_DATA(&room.align), &fd, sizeof(int));
		m.msg_control = &room;
		m.msg_controllen = room.align.cmsg_len;
	}
	(void)sendmsg(o.requests, &m, MSG_DONTWAIT | MSG_NOSIGNAL);
}

static void
end_store(const struct stored *s)
{
	ipc_server_stored *done = o.done;

	o.done = NULL;
	if (s->error == 0 || s->error == EIO)
		o.cannot_store = s->error != 0;
	if (done != NULL)
		done(s);
}

static void
on_request(struct ev_loop *loop, ev_io *w, int revents)
{
	struct ipc_request request;
	struct ipc_reply v;
	ssize_t n = recv(o.requests, &request, sizeof(request), MSG_DONTWAIT);

	if (n == 0) {
		gone(loop);
		end_store(&(struct stored){ EPIPE, "the control process is gone" });
		return;
	}
	if (n != sizeof(request))
		return;
	request.name[sizeof(request.name) - 1] = '\0';
	if (request.kind != REQUEST_HELLO) {
		v = o.carry_out(&request, o.snapshot);
		v.id = request.id;
		o.snapshot->settings_made = context_get()->settings_made;
		reply(&v, -1);
		return;
	}
	/*
	 * A control process has started. If the previous one was storing a file, the outcome is
	 * unknown.
	 */
	if (o.there)
		log_seldom(&o.died_limit, COMPLAIN_MS, "control process died and was restarted");
	o.there = true;
	reply(&(struct ipc_reply){ .id = request.id, .ok = true }, o.control);
	end_store(&(struct stored){ EPIPE, "the control process died" });
	o.came();
}

/* ---- notifications ---- */

static bool
send_notification(const struct ipc_notification *n)
{
	return send(o.notifications, n, sizeof(*n), MSG_DONTWAIT | MSG_NOSIGNAL) == sizeof(*n);
}

static void
on_answer(struct ev_loop *loop, ev_io *w, int revents)
{
	struct stored s;

	if (recv(o.notifications, &s, sizeof(s), MSG_DONTWAIT) != sizeof(s))
		return;
	s.why[sizeof(s.why) - 1] = '\0';
	end_store(&s);
}

bool
ipc_server_store(enum store what, const char *text, size_t len, ipc_server_stored *done)
{
	if (ipc_server_busy() || len >= SNAPSHOT_TEXT_MAX)
		return false;
	memcpy(o.snapshot->store_text, text, len);
	o.snapshot->store_text[len] = '\0';
	if (!send_notification(
	        &(struct ipc_notification){ .kind = NOTIFICATION_STORE, .what = what, .len = len }))
		return false;
	o.done = done;
	return true;
}

bool
ipc_server_busy(void)
{
	return !o.there || o.done != NULL;
}

bool
ipc_server_cannot_store(void)
{
	return o.cannot_store;
}

struct snapshot *
ipc_server_snapshot(void)
{
	return o.snapshot;
}

void
ipc_server_news(void)
{
	o.news = true;
}

void
ipc_server_status(void)
{
	(void)send_notification(&(struct ipc_notification){ .kind = NOTIFICATION_STATUS });
}

static void
on_notify_control(struct ev_loop *loop, ev_prepare *w, int revents)
{
	uint64_t newest = context_get()->history.number;

	o.snapshot->settings_made = context_get()->settings_made;
	if ((o.news || newest != o.notified) && o.there)
		(void)send_notification(&(struct ipc_notification){ .kind = NOTIFICATION_NEWS });
	o.news = false;
	o.notified = newest;
}

/* ---- setup and teardown ---- */

void
ipc_server_init(int control, ipc_server_handler *carry_out, void (*came)(void))
{
	struct ev_loop *loop = context_get()->loop;

	o.carry_out = carry_out;
	o.came = came;
	o.control = control;
	ev_init(&o.requested, on_request);
	ev_init(&o.answered, on_answer);
	ev_init(&o.restart, on_restart_control);
	ev_prepare_init(&o.turn, on_notify_control);
	/* Serve the control process at the lowest priority, so that lease renewals come first. */
	ev_set_priority(&o.requested, EV_MINPRI);
	ev_set_priority(&o.answered, EV_MINPRI);
	ev_set_priority(&o.turn, EV_MINPRI);
	watch(loop);
	ev_prepare_start(loop, &o.turn);
}

void
ipc_server_fini(void)
{
	/*
	 * The control process exits when its sockets are closed. Wait for that, because the next
	 * svipd needs its ports.
	 */
	close(o.requests);
	close(o.notifications);
	for (int i = 0; o.pid > 0 && waitpid(o.pid, NULL, WNOHANG) == 0; i++) {
		if (i == WAIT_TURNS)
			kill(o.pid, SIGKILL);
		usleep(WAIT_US);
	}
}
