/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The control process and its supervisor, which restarts it when it dies. The control process is an
 * event loop that answers at once, and forks jobs for work that blocks.
 */
#include "process.h"

#include <ev.h>
#include <jansson.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "answer.h"
#include "conn_share.h"
#include "ctl_server.h"
#include "diagnosis/causes.h"
#include "diagnosis/check.h"
#include "dispatch.h"
#include "http.h"
#include "ipc_client.h"
#include "move_store.h"
#include "os/clock.h"
#include "os/daemonise.h"
#include "os/log_sink.h"
#include "os/priv.h"
#include "os/realtime.h"
#include "os/sandbox.h"
#include "tickler.h"
#include "util/text.h"
#include "wire/metrics.h"

enum {
	LOG_EVERY_MS = 60000,
	TICK_MS = 500,
	JOURNAL_MS = 5000,
	/*
	 * The interval at which problems are checked and logged, instead of JOURNAL_MS, with more
	 * than MANY instances.
	 */
	JOURNAL_MANY_MS = 60000,
	MANY = 32,
	/*
	 * The shortest delay before the control process is restarted. svipctl's requests wait
	 * meanwhile.
	 */
	RESTART_MIN_MS = 200,
	RESTART_MAX_MS = 5000,
	STABLE_MS = 10000, /* a process that has run this long resets the back-off */
};

/* ---- the main process's notifications ---- */

static void
on_notification(struct ev_loop *loop, ev_io *w, int revents)
{
	const struct report *r;
	char why[WHY_TEXT_MAX];
	struct ipc_notification n;
	ssize_t got = recv(w->fd, &n, sizeof(n), MSG_DONTWAIT);

	if (got == 0) { /* the main process has ended */
		ev_break(loop, EVBREAK_ALL);
		return;
	}
	if (got != sizeof(n))
		return;
	if (n.kind == NOTIFICATION_STORE) {
		dispatch_store(&n, w->fd);
		return;
	}
	if (n.kind == NOTIFICATION_NEWS) {
		ipc_client_glance();
		tickler_news();
		if (check_has_news(&ipc_client_snapshot()->selftest) &&
		    (r = ipc_client_report(NULL)) != NULL)
			check_tell(r);
		move_store_tick();
	} else if ((r = ipc_client_report(NULL)) != NULL) {
		CORE_EACH(i, r->core)
			log_notice("%s: %s", r->slot[i].conf->name, why_text(r, i, why));
	}
	ctl_server_wake();
}

/* ---- metrics and health checks over HTTP ---- */

static struct svip_host listens; /* where metrics are served; port 0: nowhere */

static char *
make_page(void)
{
	const struct report *report = ipc_client_report_soon();
	json_t *status;
	char *text;
	size_t size;
	FILE *to;

	if (report == NULL)
		return NULL;
	status = report_status(report);
	to = open_memstream(&text, &size);
	if (to == NULL)
		/* The supervisor then starts a new control process, which tries again. */
		abort();
	metrics_write(to, status);
	json_decref(status);
	return fclose(to) == 0 ? text : NULL;
}

/*
 * Answers /health as `svipctl health` would, from the worst diagnosed problem. Returns false if the
 * main process provides no snapshot in time.
 */
static bool
check_health(struct health_check *check)
{
	const struct report *r = ipc_client_report_soon();
	const struct causes *all;
	int holding = 0;

	if (r == NULL)
		return false;
	all = causes_find(r);
	CORE_EACH(i, r->core)
		holding += core_holds(r->core, &r->core->inst[i]);
	if (all->n > 0 && all->cause[0].severity == CAUSE_CRITICAL)
		health_check_say(check, 503, "SVIPD CRITICAL: %s", all->cause[0].text);
	else if (all->n > 0 && all->cause[0].severity == CAUSE_WARNING)
		health_check_say(check, 200, "SVIPD WARNING: %s", all->cause[0].text);
	else
		health_check_say(
		    check, 200, "SVIPD OK: holding %d of %d", holding, r->set->n_instances);
	return true;
}

/* Returns where to serve the metrics. A port alone means this node's own address. */
static struct svip_host
locate_metrics(const struct settings *set)
{
	struct svip_host at = set->metrics;

	if (at.port != 0 && at.name[0] == '\0' && set->self != -1)
		snprintf(at.name, sizeof(at.name), "%s", svip_addr_shown(&set->node[set->self]));
	return at;
}

static void
export_metrics(struct ev_loop *loop)
{
	const struct svip_host want = locate_metrics(ipc_client_settings());
	static struct log_limit limit;
	struct svip_addr at;
	int rc;

	if (svip_host_same(&want, &listens))
		return;
	http_fini();
	listens = (struct svip_host){ .port = 0 };
	if (want.port == 0 || !svip_host_addr(&want, &at))
		return;
	rc = http_init(loop, &at, want.port,
	    &(struct http_source){ make_page, check_health, &ipc_client_snapshot()->endpoints });
	if (rc == 0) {
		listens = want;
		log_notice("metrics: http://%s/metrics", text_host(&want));
	} else {
		log_seldom(&limit, LOG_EVERY_MS, "metrics-listen %s: %s; will keep retrying",
		    text_host(&want), strerror(-rc));
	}
}

/* ---- time ---- */

static void
on_run_periodic_work(struct ev_loop *loop, ev_timer *w, int revents)
{
	bool many = ipc_client_settings()->n_instances > MANY;
	const struct report *r;
	static int waited_ms;

	dispatch_tick();
	conn_share_tick();
	move_store_tick();
	move_store_share();
	export_metrics(loop);
	waited_ms += TICK_MS;
	if (waited_ms < (many ? JOURNAL_MANY_MS : JOURNAL_MS))
		return;
	waited_ms = 0;
	r = ipc_client_report(NULL);
	if (r != NULL)
		cause_log_tell(r);
}

/* ---- startup ---- */

static void __attribute__((noreturn)) serve(const struct process_args *s)
{
	struct ev_loop *loop = ev_default_loop(EVFLAG_AUTO);
	int fd = ipc_client_hello(s->snapshot, s->requests);
	ev_io notified;
	ev_timer tick;

	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (loop == NULL || fd < 0 || ipc_client_report(NULL) == NULL)
		_exit(1);
	ipc_client_meanwhile(http_serve);
	dispatch_init(loop, answer_commands);
	move_store_init(&s->snapshot->moves);
	ctl_server_init(loop, fd, answer, answer_event);
	tickler_init(loop);
	ev_io_init(&notified, on_notification, s->notifications, EV_READ);
	ev_io_start(loop, &notified);
	ev_timer_init(&tick, on_run_periodic_work, 0, TICK_MS / 1000.0);
	ev_timer_start(loop, &tick);
	ev_run(loop, 0);
	move_store_fini();
	_exit(0);
}

/*
 * Drops the main process's privileges, priority, signal handlers and descriptors. Forbids debuggers
 * and core dumps, as the keys are in this process's memory.
 */
static void
settle_down(const struct process_args *s)
{
	static const int ignored[] = { SIGHUP, SIGINT, SIGTERM, SIGUSR1, SIGUSR2, SIGPIPE };
	const int keep[] = { s->requests, s->notifications };
	const char *why;
	bool dropped;

	(void)prctl(PR_SET_NAME, "svipd-office");
	if (s->restarted) {
		ev_loop_destroy(EV_DEFAULT); /* closes only this process's descriptors */
		dropped = priv_drop_network(&why);
	} else {
		dropped = priv_drop(s->set->user, s->set->group_name, false, &why);
	}
	if (!dropped || prctl(PR_SET_DUMPABLE, 0) != 0)
		_exit(1);
	realtime_child();
	daemonise_signals();
	for (size_t i = 0; i < sizeof(ignored) / sizeof(ignored[0]); i++)
		signal(ignored[i], SIG_IGN);
	log_sink_open(LOG_SINK_STDERR, NULL);
	daemonise_close_but(keep, 2);
	if (s->to_syslog)
		daemonise_no_terminal();
	log_init(s->to_syslog, s->set->log_level);
	umask(077);
	/*
	 * Install the system call filter. A failure is ignored, because the main process logs its
	 * own.
	 */
	if (!s->restarted)
		(void)sandbox_enter(SANDBOX_CONTROL);
}

svip_ms
process_backoff(svip_ms last_ms, svip_ms lived_ms)
{
	if (lived_ms >= STABLE_MS)
		return RESTART_MIN_MS;
	return min_ms(max_ms(2 * last_ms, RESTART_MIN_MS), RESTART_MAX_MS);
}

void
process_run(const struct process_args *s)
{
	svip_ms delay = 0;
	int status;
	pid_t pid;

	settle_down(s);
	lock_init(&s->snapshot->line);
	dispatch_share(s);
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	/*
	 * Check the parent too: if the main process ended before the prctl() above, no signal
	 * comes.
	 */
	while (getppid() == s->holder) {
		svip_ms started = clock_ms();

		pid = fork();
		if (pid == 0)
			serve(s);
		if (pid > 0 && waitpid(pid, &status, 0) == pid && WIFEXITED(status) &&
		    WEXITSTATUS(status) == 0)
			_exit(0);
		delay = process_backoff(delay, clock_ms() - started);
		(void)poll(NULL, 0, (int)delay);
	}
	_exit(0);
}
