/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Waits for the runs of movers and track scripts, and provides the timer that starts the next ones.
 */
#ifndef NODE_SCRIPT_RUNS_H
#define NODE_SCRIPT_RUNS_H

#include "os/script.h"

/* All runs of one kind. The owner sets the functions; the rest starts as zeros. */
struct script_runs {
	/*
	 * Starts the runs that are due. Called after script_runs_wake(), and after a run has ended.
	 */
	void (*due)(void);
	void (*finish)(void *ctx, const struct script_outcome *);
	int running;
	ev_timer timer;
};

struct script_run {
	struct script_runs *all;
	void *ctx;
	ev_io ended;
};

/* Schedules due() in after_ms, replacing any earlier schedule. */
void script_runs_wake(struct script_runs *, svip_ms after_ms);

/*
 * Awaits the result of script_call(), and passes its outcome to finish(). Returns false if that
 * call failed (fd < 0); then *out has the reason, and finish() is not called.
 */
bool script_runs_await(
    struct script_runs *, struct script_run *, void *ctx, int fd, struct script_outcome *out);

bool script_runs_active(const struct script_run *);
void script_runs_kill(const struct script_run *); /* kills an active run; finish() follows */
/* Kills the run if it is active; finish() is not called. */
void script_runs_cancel(struct script_run *);

#endif
