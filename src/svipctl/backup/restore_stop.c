/* SPDX-License-Identifier: BSD-2-Clause */
/* Stops and starts the unit of the local Redis. Must never kill a Redis that has not saved. */
#include "restore_in.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "os/clock.h"
#include "svipctl/units.h"
#include "util/text.h"

/* Redis answers for up to shutdown-timeout, 10 s by default, while replicas catch up. */
enum { REFUSAL_MS = 20000 };

/* Redis goes on if it cannot save, and systemd may wait for it without end. */
static bool
refuses_to_stop(const struct restore *r)
{
	struct target_info info = target_read_info(&r->target, &r->target.instance->redis);
	bool refuses =
	    info.reply != NULL && server_info_number(info.reply, "shutdown_in_milliseconds") <= 0;

	freeReplyObject(info.reply);
	return refuses;
}

const char *
restore_stop_server(const struct restore *r)
{
	svip_ms began = clock_ms();
	const char *why;

	/* systemd sends its signal only once for a stop, which an earlier run may have begun. */
	if (strcmp(restore_server_read_unit(r, "ActiveState"), "deactivating") == 0) {
		pid_t pid = (pid_t)atoi(restore_server_read_unit(r, "MainPID"));

		if (pid > 0)
			(void)kill(pid, SIGTERM);
	}
	why = units_begin_job("stop", r->unit);
	while (why == NULL && !units_is_stopped(restore_server_read_unit(r, "ActiveState"))) {
		progress_show(text_of("stopping Redis: %s%s", text_age(clock_ms() - began),
		    progress_get_interrupts() > 0 ? "; interrupt again to leave it stopped" : ""));
		if (progress_wait() > 1)
			why = PROGRESS_INTERRUPTED;
		else if (clock_ms() - began > REFUSAL_MS && refuses_to_stop(r))
			why = text_of(
			    "%s refuses to stop, as it does if it cannot save its data: correct what its log says; " RESTORE_AGAIN,
			    r->target.name);
	}
	return why;
}

/* A unit that has failed too often starts only after a reset. */
const char *
restore_stop_start_again(const struct restore *r)
{
	(void)units_control("reset-failed", r->unit);
	return units_begin_job("start", r->unit);
}
