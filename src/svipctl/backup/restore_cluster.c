/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Asks svipd where the master is, and has it pause auto-failover: svipd takes a restore for a crash
 * with a loss of data, and would promote a replica. Must not end an operator's pause.
 */
#include "restore_in.h"

#include "svipctl/client.h"
#include "svipctl/field.h"
#include "util/text.h"

const char *
restore_cluster_refuse_host(const struct restore *r, const char *master)
{
	return text_of(
	    "the master of %s is %s: copy the file to that host, and run this command there",
	    r->target.instance->name, markup_escape(master));
}

const char *
restore_cluster_check(struct restore *r)
{
	json_t *status = target_ask_svipd(&r->target, "status");
	const char *master, *why = NULL;

	r->is_paused = field_is(status, "auto_failover", "paused");
	r->pause = r->is_paused                              ? PAUSE_OPERATORS
	           : field_is(status, "auto_failover", "on") ? PAUSE_TO_BEGIN
	                                                     : PAUSE_UNNEEDED;
	if (!field_true(status, "ok"))
		why = text_of(
		    "a restore needs this host's svipd, which does not answer (%s). If the cluster is stopped, start only these here: «systemctl start ‹redis›-sentinel svipd»; " RESTORE_AGAIN,
		    markup_escape(client_no(status)));
	else if (target_judge_master(&r->target, status, &master) == MASTER_ELSEWHERE)
		why = restore_cluster_refuse_host(r, master);
	else if (r->pause == PAUSE_UNNEEDED && r->target.set->expedite_ms > 0 &&
	         !r->target.set->observe)
		why =
		    "expedite-failover would replace the master while it restarts, and cannot be paused with auto-failover = off: set it to off in svipd.conf, and apply that file; " RESTORE_AGAIN;
	json_decref(status);
	return why;
}

void
restore_cluster_read_pause(struct restore *r)
{
	json_t *status = target_ask_svipd(&r->target, "status");

	if (field_true(status, "ok"))
		r->is_paused = field_is(status, "auto_failover", "paused");
	json_decref(status);
}

/* Frees the answer. */
static const char *
check_answer(json_t *answer, const char *verb)
{
	const char *why = field_true(answer, "ok") ? NULL
	                                           : text_of("auto-failover cannot be %s: %s", verb,
	                                                 markup_escape(client_no(answer)));

	json_decref(answer);
	return why;
}

/* The pause covers all masters, so only the operator may put another master's data at risk. */
const char *
restore_cluster_pause(struct restore *r)
{
	json_t *answer = target_ask_svipd(&r->target, "auto-failover pause");
	const char *why;

	if (field_is(answer, "error", "pause-refused")) {
		json_decref(answer);
		return "the restore needs a pause of auto-failover, but a blocked replica of another master waits for a host that is not heard, and could lose all data during the pause: see «svipctl status». If that host stays off meanwhile, run «svipctl auto-failover pause --force»; " RESTORE_AGAIN;
	}
	/* A svipd that has not answered in time may still obey. */
	r->is_paused |= answer == NULL;
	why = check_answer(answer, "paused");
	r->is_paused |= why == NULL;
	return why;
}

const char *
restore_cluster_resume(struct restore *r)
{
	const char *why =
	    check_answer(target_ask_svipd(&r->target, "auto-failover resume"), "resumed");

	r->is_paused = why != NULL;
	return why;
}
