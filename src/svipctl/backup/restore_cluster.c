/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Asks svipd where the master is, and has it pause auto-failover: svipd takes a restore for a crash
 * with a loss of data, and would promote a replica. Must not end an operator's pause.
 */
#include "restore_in.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "os/clock.h"
#include "svipctl/client.h"
#include "svipctl/field.h"
#include "util/text.h"

enum {
	SPARE_MS = 30000,    /* beyond twice the time of a restart, in an ample timeout */
	FAILOVER_MS = 60000, /* for Sentinel to fail over, once its timeout has passed */
	NEAR_MS = 2500,      /* for Redis to start, and for Sentinel to notice a change */
};

const char *
restore_cluster_refuse_host(const struct restore *r, const char *master)
{
	return text_of(
	    "the master of %s is %s: copy the file to that host, and run this command there",
	    r->target.instance->name, markup_escape(master));
}

/* Sentinel's timeout begins at the last valid answer to a PING, or up to a second later. */
static enum restore_move
predict_move(const redisReply *master, svip_ms timeout_ms)
{
	svip_ms silent_ms = atoll(conn_field(master, "last-ok-ping-reply"));

	if (strstr(conn_field(master, "flags"), "failover_in_progress") != NULL)
		return MOVE_RUNNING;
	return llabs(silent_ms - timeout_ms) < NEAR_MS ? MOVE_NEAR : MOVE_NOT_NEAR;
}

static void
read_timeout(struct restore *r, const struct svip_host *sentinel)
{
	struct conn c;
	redisReply *master;
	svip_ms timeout_ms;

	(void)server_connect(&c, &r->target.set->sentinel_auth, sentinel);
	master = conn_command(&c, "SENTINEL MASTER %s", r->target.instance->name);
	timeout_ms = master != NULL ? atoll(conn_field(master, "down-after-milliseconds")) : 0;
	if (timeout_ms > 0) {
		bool is_first = r->timeout_ms == 0;

		r->timeout_ms = is_first ? timeout_ms : min_ms(timeout_ms, r->timeout_ms);
		r->move = MAX(predict_move(master, timeout_ms), r->move);
		r->is_alone =
		    (is_first || r->is_alone) && atoi(conn_field(master, "num-slaves")) == 0;
	}
	freeReplyObject(master);
	conn_close(&c);
}

/* A host that is off is slow to ask, so this asks only the Sentinels that svipd reaches. */
static void
read_timeouts(struct restore *r, const json_t *status)
{
	const json_t *sentinel;
	size_t i;

	r->timeout_ms = 0;
	r->move = MOVE_NOT_NEAR;
	r->is_alone = false;
	json_array_foreach(json_object_get(status, "sentinels"), i, sentinel) {
		struct svip_host host;

		if (field_is(sentinel, "state", "connected") &&
		    svip_host_parse(field_text(sentinel, "address", ""), 0, &host))
			read_timeout(r, &host);
	}
}

const char *
restore_cluster_advise_timeout(const struct restore *r, svip_ms restart_ms)
{
	const struct settings *set = r->target.set;
	long long ample_ms = (2 * restart_ms + SPARE_MS) / 1000 * 1000;
	const char *commands = "";

	for (int i = 0; i < set->n_sentinels; i++) {
		const struct svip_host *host = &set->sentinel[i];

		commands = text_of("%s%s%s SENTINEL SET %s down-after-milliseconds %lld", commands,
		    i > 0 ? "; " : "", markup_cli(set, &set->sentinel_auth, host->name, host->port),
		    text_shell(r->target.instance->name), ample_ms);
	}
	return text_of(
	    "raise down-after-milliseconds in every Sentinel, and set it back to %lld after the restore: «%s»",
	    (long long)r->timeout_ms, commands);
}

const char *
restore_cluster_check(struct restore *r)
{
	json_t *status = target_ask_svipd(&r->target, "status");
	const char *master, *why = NULL;

	read_timeouts(r, status);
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

bool
restore_cluster_has_moved(struct restore *r)
{
	const char *master;

	if (target_find_master(&r->target, &master) == MASTER_ELSEWHERE)
		text_fit(r->new_master, sizeof(r->new_master), markup_escape(master));
	return r->new_master[0] != '\0';
}

enum restore_move
restore_cluster_predict_move(struct restore *r)
{
	json_t *status = target_ask_svipd(&r->target, "status");

	read_timeouts(r, status);
	json_decref(status);
	return r->move;
}

bool
restore_cluster_await_move(struct restore *r)
{
	svip_ms deadline = clock_ms() + r->timeout_ms + FAILOVER_MS;
	int interrupts = progress_get_interrupts();

	while (!restore_cluster_has_moved(r)) {
		if (clock_ms() >= deadline || progress_wait() > interrupts)
			return false;
		if (r->stage != UNSAVED && restore_cluster_predict_move(r) == MOVE_NOT_NEAR)
			return restore_cluster_has_moved(r);
	}
	return true;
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
