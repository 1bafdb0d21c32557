/* SPDX-License-Identifier: BSD-2-Clause */
/* The control process's end of the IPC socket. Must not wait for ever. */
#include "ipc_client.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "channel_listen.h"
#include "closed_ports.h"
#include "os/clock.h"
#include "os/crypto.h"

/* The main process gets 4 s to answer, which is less than the 5 s that svipctl waits. */
enum { ANSWER_MS = 4000, RELOADS_MAX = 40, RELOAD_PAUSE_US = 50000 };

enum { BRIEF_MS = 200, MEANWHILE_MS = 10 };

static struct snapshot *snapshot;
static int line = -1;
static struct report_past (*past)(const char *name);
/* The listening control socket, which the main process passes with its first reply. */
static int control = -1;
/*
 * Private copies of the settings. `next` is valid only while an old and a new configuration are
 * both active.
 */
static struct snapshot_settings active, next;
/* The numbers of instances in `active` and `next`. */
static int n_active, n_next;
static bool two;
static unsigned made;
static void (*meanwhile)(void);
static bool waiting, brief;

void
ipc_client_meanwhile(void (*call)(void))
{
	meanwhile = call;
}

/*
 * Waits until fd is readable, calling meanwhile() regularly; fd -1 just sleeps. Returns false on
 * timeout.
 */
static bool
wait_for(int fd, svip_ms until)
{
	struct pollfd p = { .fd = fd, .events = POLLIN };
	svip_ms left;

	while ((left = until - clock_ms()) > 0) {
		if (poll(&p, 1, (int)min_ms(left, MEANWHILE_MS)) != 0)
			return true;
		waiting = true;
		if (meanwhile != NULL)
			meanwhile();
		waiting = false;
	}
	return false;
}

/* Locks the IPC socket. Returns false if a job has it and the caller cannot wait any longer. */
static bool
take_line(void)
{
	svip_ms until = brief ? clock_ms() + BRIEF_MS : SVIP_NEVER;

	while (!lock_try(&snapshot->line)) {
		if (clock_ms() >= until)
			return false;
		(void)wait_for(-1, clock_ms() + 1);
	}
	return true;
}

/* Waits for the reply with this id. Discards late ones, meant for processes that have given up or
 * died. */
static bool
hear(unsigned id, struct ipc_reply *v)
{
	union {
		char buf[CMSG_SPACE(sizeof(int))];
		struct cmsghdr align;
	} room;
	struct iovec iov = { v, sizeof(*v) };
	svip_ms until = clock_ms() + (brief ? BRIEF_MS : ANSWER_MS);

	while (wait_for(line, until)) {
		struct msghdr m = { .msg_iov = &iov,
			.msg_iovlen = 1,
			.msg_control = &room,
			.msg_controllen = sizeof(room.buf) };
		ssize_t n = recvmsg(line, &m, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
		struct cmsghdr *h = n > 0 ? CMSG_FIRSTHDR(&m) : NULL;

		if (h != NULL && h->cmsg_type == SCM_RIGHTS)
			memcpy(&control, CMSG_DATA(h), sizeof(int));
		if (n == sizeof(*v) && v->id == id)
			return true;
		if (n == 0)
			break;
	}
	*v = (struct ipc_reply){ .ok = false };
	return false;
}

struct ipc_reply
ipc_client_try(const struct ipc_request *o, const char *text, const char **why)
{
	/* *why points to this copy, because another process may overwrite snapshot->text. */
	static char said[SNAPSHOT_TEXT_MAX];
	struct ipc_request request = *o;
	struct ipc_reply v = { .ok = false };
	bool heard;

	if (!take_line())
		return v;
	request.id = ++snapshot->last_request;
	snprintf(snapshot->text, sizeof(snapshot->text), "%s", text != NULL ? text : "");
	heard =
	    send(line, &request, sizeof(request), MSG_NOSIGNAL | MSG_DONTWAIT) == sizeof(request) &&
	    hear(request.id, &v);
	if (!v.ok && why != NULL) {
		snprintf(said, sizeof(said), "%s",
		    heard ? snapshot->text : "the main process does not answer");
		*why = said;
	}
	lock_drop(&snapshot->line);
	return v;
}

bool
ipc_client_reload(const char **why)
{
	const struct ipc_request reload = { .kind = REQUEST_RELOAD };
	struct ipc_reply v = ipc_client_try(&reload, NULL, why);

	for (int i = 0; v.busy && i < RELOADS_MAX; i++) {
		usleep(RELOAD_PAUSE_US);
		v = ipc_client_try(&reload, NULL, why);
	}
	return v.ok;
}

int
ipc_client_hello(struct snapshot *shared, int requests)
{
	snapshot = shared;
	line = requests;
	return ipc_client_try(&(struct ipc_request){ .kind = REQUEST_HELLO }, NULL, NULL).ok
	           ? control
	           : -EPIPE;
}

int
ipc_client_line(void)
{
	return line;
}

/* ---- snapshots ---- */

void ipc_client_set_past(struct report_past (*source)(const char *name))
{
	past = source;
}

const struct report *
ipc_client_report(const char *name)
{
	static struct report report;
	struct ipc_reply v = { .next = 0 };
	svip_ms now;

	/* Fetch a few instances at a time, so that the main process is not delayed. */
	do
		v = ipc_client_try(
		    &(struct ipc_request){ .kind = REQUEST_SNAPSHOT, .first = v.next }, NULL, NULL);
	while (v.ok && v.next < snapshot->core.end);
	if (!v.ok)
		return NULL;
	if (made != snapshot->made || active.set.n_nodes == 0) {
		snapshot_settings(
		    &active, &snapshot->active.set, snapshot->active.instance, &n_active);
		two = snapshot->core.joint.on;
		if (two)
			snapshot_settings(
			    &next, &snapshot->next.set, snapshot->next.instance, &n_next);
		made = snapshot->made;
		(void)crypto_init(&active.set);
	}
	log_level(snapshot->level);
	markup_set_server(snapshot->server, MARKUP_LOCAL);
	now = clock_ms();
	report = (struct report){ .snapshot = snapshot,
		.core = &snapshot->core,
		.set = &active.set,
		.slot = snapshot->slot,
		.history = &snapshot->history,
		.sentinel = snapshot->sentinel,
		.listener = channel_listen_counters(),
		.past = past,
		.find_closed_ports = closed_ports_find,
		.now = now,
		.wall_ms = clock_wall_us() / 1000,
		.name = name };
	CORE_EACH(i, report.core) {
		int holder = core_holder(report.core, i, now);

		if (holder != -1)
			report.held[holder]++;
	}
	return &report;
}

const struct report *
ipc_client_report_soon(void)
{
	const struct report *r;

	if (waiting || clock_ms() >= snapshot->endpoints.valid_until)
		return NULL;
	brief = true;
	r = ipc_client_report(NULL);
	brief = false;
	return r;
}

void
ipc_client_glance(void)
{
	if (ipc_client_try(&(struct ipc_request){ .kind = REQUEST_SNAPSHOT }, NULL, NULL).ok &&
	    made != snapshot->made)
		(void)ipc_client_report(NULL);
	log_level(snapshot->level);
}

const struct snapshot *
ipc_client_snapshot(void)
{
	return snapshot;
}

struct settings *
ipc_client_settings(void)
{
	return &active.set;
}

const struct settings *
ipc_client_settings_current(void)
{
	if (made != snapshot->settings_made)
		(void)ipc_client_report(NULL);
	return &active.set;
}

const struct settings *
ipc_client_next(void)
{
	return two ? &next.set : &active.set;
}

bool
ipc_client_tickle(const struct tickle *batch, size_t n)
{
	memcpy(snapshot->tickle, batch, n * sizeof(*batch));
	return ipc_client_try(
	    &(struct ipc_request){ .kind = REQUEST_TICKLE, .count = (int)n }, NULL, NULL)
	    .ok;
}

/* ---- what jobs need ---- */

struct snapshot_node
ipc_client_node(int node)
{
	return node != -1 ? snapshot->node[node] : (struct snapshot_node){ 0 };
}

bool
ipc_client_changes(void)
{
	return snapshot->two;
}

struct set_keys
ipc_client_keys_now(void)
{
	return ipc_client_report(NULL) != NULL ? active.set.keys : (struct set_keys){ .n = 0 };
}
