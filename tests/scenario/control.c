/* SPDX-License-Identifier: BSD-2-Clause */
/* The control process, run within the main process: the real answers, diagnoses and state files,
 * without sockets or jobs. */
#include <errno.h>
#include <ev.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "control/answer.h"
#include "control/files.h"
#include "control/health_check.h"
#include "control/ipc_client.h"
#include "control/job.h"
#include "control/move_store.h"
#include "diagnosis/causes.h"
#include "node.h"
#include "os/clock.h"
#include "runtime/context.h"
#include "runtime/ipc_server.h"

enum { TICK_EVERY_MS = 500, TICKS_TO_JOURNAL = 10, TICKS_TO_OBSERVE = 7, STORE_MS = 2 };

static struct snapshot *snapshot;
static struct settings started;
static struct lock lock;
static ipc_server_handler *carry_out;
static void (*came)(void);
static struct ipc_reply reply;
static bool there, cannot_store, answering;
static ev_timer tick, storing;
static ev_io asked;
static ipc_server_stored *store_done;
static enum store store_what;
static size_t store_len;
static void (*observer)(const char *, const char *);

/* ---- requests ---- */

void
control_request(const void *bytes)
{
	const struct ipc_request *r = bytes;

	if (r->kind == REQUEST_HELLO)
		reply = (struct ipc_reply){ .ok = true };
	else
		reply = carry_out(r, snapshot);
	reply.id = r->id;
	snapshot->settings_made = context_get()->settings_made;
}

size_t
control_reply(void *to)
{
	memcpy(to, &reply, sizeof(reply));
	return sizeof(reply);
}

static char *
check_replica(void)
{
	struct health_check check;
	char *text;

	health_check_replica(&snapshot->endpoints, MASTER_NAME, NULL, NULL, clock_ms(), &check);
	if (asprintf(&text, "%u %s", check.status, check.text) == -1)
		abort();
	return text;
}

static void
on_asked(struct ev_loop *loop, ev_io *w, int revents)
{
	struct ctl_server_caller caller = { .uid = getuid(), .fd = -1 };
	char *text;

	if (!there)
		return;
	answering = true;
	text = strcmp(HERE->request, "GET /replica") == 0 ? check_replica()
	                                                  : answer(&caller, HERE->request);
	answering = false;
	snprintf(world->answer, sizeof(world->answer), "%s", text);
	free(text);
	HERE->request[0] = '\0';
	world->story_due_us = world->now_us;
}

void
control_observe(void (*each)(const char *, const char *))
{
	observer = each;
}

static void
show_observer(const char *command)
{
	char *text = answer(&(struct ctl_server_caller){ .uid = getuid(), .fd = -1 }, command);

	observer(command, text);
	free(text);
}

static void
on_tick(struct ev_loop *loop, ev_timer *w, int revents)
{
	static int ticks;

	if (!there) {
		there = true;
		(void)ipc_client_hello(snapshot, FD_REQUESTS);
		came();
		(void)ipc_client_report(NULL);
		move_store_init(&snapshot->moves);
	}
	channel_receive();
	move_store_tick();
	move_store_share();
	if (++ticks % TICKS_TO_JOURNAL == 0)
		cause_log_tell(ipc_client_report(NULL));
	/* The hosts take turns, so that a short state is more likely to be seen. */
	if (observer != NULL && (ticks + 2 * this_host) % TICKS_TO_OBSERVE == 0) {
		show_observer("status");
		show_observer("members");
		show_observer("why");
	}
}

void
job_begin(job_work *work, job_ended *ended, void *arg, int fd, unsigned limit_s)
{
	if (answering)
		world_fail(
		    "\"%s\" needs the channel to other nodes, which stories lack", HERE->request);
	ended(arg, work(arg, fd));
}

/* ---- state files ---- */

static void
on_store(struct ev_loop *loop, ev_timer *w, int revents)
{
	ipc_server_stored *done = store_done;
	const char *text = snapshot->store_text, *why = "No space left on device";
	struct stored result = { 0 };

	cannot_store = HERE->disk_full || !files_store(store_what, text, store_len, &why);
	if (cannot_store) {
		result.error = EIO;
		snprintf(result.why, sizeof(result.why), "%s", why);
	}
	store_done = NULL;
	done(&result);
}

bool
ipc_server_store(enum store what, const char *text, size_t len, ipc_server_stored *done)
{
	if (ipc_server_busy())
		return false;
	memcpy(snapshot->store_text, text, len);
	store_len = len;
	store_what = what;
	store_done = done;
	clock_alarm(NULL, &storing, STORE_MS);
	return true;
}

bool
ipc_server_busy(void)
{
	return !there || store_done != NULL;
}

bool
ipc_server_cannot_store(void)
{
	return cannot_store;
}

/* ---- life ---- */

bool
ipc_server_start(struct settings *set, const char **why)
{
	snapshot = mmap(NULL, sizeof(*snapshot), PROT_READ | PROT_WRITE,
	    MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
	if (snapshot == MAP_FAILED)
		abort();
	lock_init(&snapshot->line);
	lock_init(&lock);
	started = *set;
	files_init(&started, &lock);
	return true;
}

void
ipc_server_init(int control, ipc_server_handler *handler, void (*on_came)(void))
{
	carry_out = handler;
	came = on_came;
	ev_init(&storing, on_store);
	ev_io_init(&asked, on_asked, FD_CONTROL, EV_READ);
	ev_set_priority(&asked, EV_MINPRI);
	ev_io_start(NULL, &asked);
	ev_timer_init(&tick, on_tick, 0.001, TICK_EVERY_MS / 1000.0);
	ev_set_priority(&tick, EV_MINPRI);
	ev_timer_start(NULL, &tick);
}

struct snapshot *
ipc_server_snapshot(void)
{
	return snapshot;
}

void
ipc_server_fini(void)
{
	move_store_fini();
}

void
ipc_server_news(void)
{
}

void
ipc_server_status(void)
{
}
