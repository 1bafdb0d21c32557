/* SPDX-License-Identifier: BSD-2-Clause */
/* Runs each track-script through the script helper, and publishes its verdict. Must not block, nor
 * post an event to the core. */
#include "track.h"

#include <stdlib.h>
#include <string.h>

#include "cluster/master.h"
#include "cluster/target_share.h"
#include "notify.h"
#include "os/clock.h"
#include "runtime/context.h"
#include "script_runs.h"

/* The most track scripts that run at once. */
enum { RUNS_MAX = 16 };

/* One track-script. Instances with the same command share a runner. */
struct track_runner {
	char command[SET_PATH_MAX];
	int users;
	struct track_status status;
	char line[SLOT_ERROR_MAX]; /* output of the last run that agrees with the verdict */
	struct script_run run;
	svip_ms last; /* when the last run ended */
};

static void on_run_next_script(void);
static void finish(void *, const struct script_outcome *);

static struct script_runs runs = { .due = on_run_next_script, .finish = finish };

static void
publish(int instance)
{
	struct slot *slot = &context_get()->slot[instance];
	const struct track_runner *r = master_of(instance)->track;

	slot->track = r != NULL ? r->status : (struct track_status){ .verdict = TRACK_OFF };
	slot_error_set(slot->errors->track, r != NULL ? r->line : "");
	target_share_flag(instance, TARGET_TRACK_FAILS, slot->track.verdict == TRACK_FAILING);
	target_share_flag(instance, TARGET_TRACK_UNSURE, r != NULL && !r->status.passed);
}

/* ---- runs ---- */

static void
finish(void *ctx, const struct script_outcome *out)
{
	struct track_runner *r = ctx;
	const struct context *d = context_get();
	bool passed = out->status == 0;
	const char *colon = out->line[0] != '\0' ? ": " : "";

	r->last = clock_ms();
	if (track_status_count(&r->status, passed, d->set->track_fall, d->set->track_rise, r->last))
		log_at(passed ? SET_LOG_INFO : SET_LOG_WARNING, "track-script %s: %s%s%s",
		    r->command, track_status_word(r->status.verdict), colon, out->line);
	else if (!passed)
		log_debug("track-script %s: a run has failed%s%s", r->command, colon, out->line);
	if (r->status.streak == 0)
		snprintf(r->line, sizeof(r->line), "%s", out->line);
	CORE_EACH(s, &d->core) {
		if (master_of(s)->track == r)
			publish(s);
	}
}

static void
start(struct track_runner *r, int instance)
{
	const struct context *d = context_get();
	const struct instance *in = &d->core.inst[instance];
	struct script_news news = notify_news(&d->slot[instance], "", core_state_word(in->state),
	    core_reason_word(in->reason), context_holds(instance) ? in->hold_epoch : 0);
	struct script_outcome out = { .status = SCRIPT_NOT_RUN };
	int fd = script_call(r->command, NULL, &news, d->set->track_timeout_ms);

	if (!script_runs_await(&runs, &r->run, r, fd, &out))
		finish(r, &out);
}

/* Returns an instance whose script has been idle for longest, or -1 if all are running. */
static int
next_in_turn(void)
{
	int next = -1;

	CORE_EACH(s, &context_get()->core) {
		if (master_of(s)->track != NULL && !script_runs_active(&master_of(s)->track->run) &&
		    (next == -1 || master_of(s)->track->last < master_of(next)->track->last))
			next = s;
	}
	return next;
}

static void
on_run_next_script(void)
{
	const struct context *d = context_get();
	int s = next_in_turn();
	svip_ms left;

	if (s == -1 || runs.running == RUNS_MAX || d->phase >= PHASE_STOPPING)
		/* No timer is needed here: the end of a run calls this function again. */
		return;
	left = master_of(s)->track->last + d->set->track_interval_ms - clock_ms();
	if (left <= 0)
		start(master_of(s)->track, s);
	script_runs_wake(&runs, left);
}

/* ---- instances ---- */

/* Returns the runner of this command, creating it if necessary; NULL if out of memory. */
static struct track_runner *
runner_for(const char *command)
{
	struct track_runner *r;

	/* At the start, the core does not know the instances yet. */
	for (int s = 0; s < SVIP_INSTANCES_MAX; s++) {
		if (master_of(s)->track != NULL &&
		    strcmp(master_of(s)->track->command, command) == 0)
			return master_of(s)->track;
	}
	r = calloc(1, sizeof(*r));
	if (r == NULL)
		return NULL;
	snprintf(r->command, sizeof(r->command), "%s", command);
	r->status = (struct track_status){ .verdict = TRACK_CHECKING, .since = clock_ms() };
	r->last = SVIP_LONG_AGO;
	return r;
}

void
track_look(int instance)
{
	const struct context *d = context_get();
	const char *command = d->set->observe ? "" : d->slot[instance].conf->track_script;

	if (master_of(instance)->track != NULL &&
	    strcmp(master_of(instance)->track->command, command) != 0)
		track_close(instance);
	if (master_of(instance)->track == NULL && command[0] != '\0') {
		master_of(instance)->track = runner_for(command);
		if (master_of(instance)->track == NULL)
			log_error("%s: track-script: out of memory", d->slot[instance].name);
		else
			master_of(instance)->track->users++;
	}
	publish(instance);
	if (master_of(instance)->track != NULL)
		script_runs_wake(&runs, 0);
}

void
track_close(int instance)
{
	struct track_runner *r = master_of(instance)->track;

	master_of(instance)->track = NULL;
	if (r == NULL || --r->users > 0)
		return;
	script_runs_cancel(&r->run);
	free(r);
}

const char *
track_failing(int instance, int node)
{
	const struct context *d = context_get();
	const struct track_status *own = &d->slot[instance].track;
	unsigned flags = target_share_flags(instance, node);

	if (node == d->core.conf.self && own->passed && context_holds(instance))
		return NULL;
	if (flags & TARGET_TRACK_FAILS)
		return "its track-script fails";
	if ((flags & TARGET_TRACK_UNSURE) && own->verdict == TRACK_FAILING)
		return "its track-script has not passed its last run";
	return NULL;
}
