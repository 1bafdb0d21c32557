/* SPDX-License-Identifier: BSD-2-Clause */
/* Counts the runs of one kind of script, and collects their outcomes. Must not block, nor decide
 * what runs next. */
#include "script_runs.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "os/clock.h"
#include "runtime/context.h"

static void
on_run_due_scripts(struct ev_loop *loop, ev_timer *w, int revents)
{
	const struct script_runs *all = w->data;

	all->due();
}

void
script_runs_wake(struct script_runs *all, svip_ms after_ms)
{
	ev_timer_stop(context_get()->loop, &all->timer);
	ev_timer_init(&all->timer, on_run_due_scripts, 0, 0);
	all->timer.data = all;
	clock_alarm(context_get()->loop, &all->timer, after_ms);
}

static void
stop(struct script_run *run)
{
	ev_io_stop(context_get()->loop, &run->ended);
	run->all->running--;
}

static void
on_script_exit(struct ev_loop *loop, ev_io *w, int revents)
{
	struct script_run *run = w->data;
	struct script_outcome out;

	stop(run);
	script_call_end(w->fd, &out);
	run->all->finish(run->ctx, &out);
	script_runs_wake(run->all, 0);
}

bool
script_runs_await(
    struct script_runs *all, struct script_run *run, void *ctx, int fd, struct script_outcome *out)
{
	if (fd < 0) {
		snprintf(out->line, sizeof(out->line), "not run: script helper: %s", strerror(-fd));
		return false;
	}
	all->running++;
	run->all = all;
	run->ctx = ctx;
	ev_io_init(&run->ended, on_script_exit, fd, EV_READ);
	run->ended.data = run;
	ev_io_start(context_get()->loop, &run->ended);
	return true;
}

bool
script_runs_active(const struct script_run *run)
{
	return ev_is_active(&run->ended);
}

void
script_runs_kill(const struct script_run *run)
{
	script_call_kill(run->ended.fd);
}

void
script_runs_cancel(struct script_run *run)
{
	if (!script_runs_active(run))
		return;
	stop(run);
	/* Closing the descriptor kills the script. */
	close(run->ended.fd);
	script_runs_wake(run->all, 0);
}
