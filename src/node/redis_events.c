/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Turns the local Redis' answers into events, and logs the commands that it refuses. Must not
 * decide what follows from them.
 */
#include "redis_events.h"

#include <errno.h>

#include "auto_failover.h"
#include "cluster/master.h"
#include "cluster/named_master.h"
#include "cluster/reconnect.h"
#include "cluster/sample.h"
#include "events.h"
#include "failover/expedite_failover.h"
#include "failover/failover.h"
#include "history/loss_watch.h"
#include "notify.h"
#include "open_ports.h"
#include "os/clock.h"
#include "os/log.h"
#include "priority/steering.h"
#include "protect/protect_watch.h"
#include "protect/restart_check.h"
#include "readiness/readiness_watch.h"
#include "redis/redis_server.h"
#include "runtime/context.h"

enum { BREAKS_APART_MS = 10000 };
/* The append-only file is asked about at this age. Usually a sample or a survey comes sooner. */
enum { AOF_OFF_VALID_MS = 10000, AOF_ON_VALID_MS = 60000 };

/*
 * Counts a lost connection in the present series of losses. A new epoch starts a new series,
 * because every failover closes the connection a few times.
 */
static void
count_break(int instance, enum conn_error code, svip_ms now)
{
	struct slot *slot = slot_of(instance);
	struct redis_breaks *b =
	    code == CONN_ERROR_TIMEOUT ? &slot->redis_stalls : &slot->redis_breaks;
	struct master_view named = context_master(instance, now);

	b->n = now < b->until && named.epoch == b->epoch ? b->n + 1 : 1;
	b->epoch = named.epoch;
	b->until = now + BREAKS_APART_MS;
}

/* Returns true if the result of ROLE shows that the state has ended in which a pause has failed. */
static bool
has_passed(enum reply_fault of_pause, enum reply_fault of_role)
{
	if (of_pause == REPLY_NO_AUTH)
		return of_role == REPLY_FINE;
	return (of_pause == REPLY_BUSY || of_pause == REPLY_LOADING) && of_role != of_pause;
}

static enum redis_role
read_role(bool master, enum reply_fault fault)
{
	if (fault == REPLY_FINE)
		return master ? ROLE_MASTER : ROLE_REPLICA;
	return fault == REPLY_LOADING ? ROLE_LOADING : ROLE_UNKNOWN;
}

static void
on_role(int instance, svip_ms asked, bool master, enum reply_fault fault, enum conn_error code,
    const char *text)
{
	struct slot *s = &context_get()->slot[instance];
	bool refuses = fault == REPLY_NO_AUTH || fault == REPLY_FULL ||
	               fault == REPLY_NO_PERMISSION || fault == REPLY_NO_SENTINEL;
	const struct instance *in = &context_get()->core.inst[instance];
	bool was_master = in->role_master, was_loading = s->redis.role == ROLE_LOADING;

	if (fault == REPLY_FINE && !master && was_master && context_holds(instance) &&
	    !context_may_be_replaced(instance))
		log_warning(
		    "%s: clients can't write: the local Redis has been made a replica, although the Sentinels report it as master; svipctl status says how to fix this at once; Sentinel takes down-after-milliseconds plus half a minute",
		    s->name);
	if (text[0] != '\0' && s->errors->redis_error[0] == '\0') {
		s->redis_error_since = clock_ms();
		if (fault == REPLY_NO_CONNECTION)
			count_break(instance, code, s->redis_error_since);
	}
	/* A test login that failed while Redis was away says nothing about it now. */
	if (text[0] == '\0' && s->errors->redis_error[0] != '\0')
		slot_error_set(s->errors->login, "");
	if (fault != REPLY_NO_CONNECTION &&
	    set_redis_auth(context_get()->set, s->conf)->tls == NULL)
		s->redis_plain_at = clock_ms();
	if (has_passed(s->writes_fault, fault))
		slot_error_set(s->errors->writes_error, "");
	slot_error_set(s->errors->redis_error, text);
	/* Write only on a change, so that an unused memory page stays unallocated. */
	if (s->errors->redis_error_code != code)
		s->errors->redis_error_code = code;
	if (fault == REPLY_FINE && !master)
		loss_watch_poll(instance);
	redis_record_note(&s->redis, FACT_ROLE, read_role(master, fault), asked);
	if (s->redis.role == ROLE_LOADING)
		restart_check_loading(instance);
	if (fault == REPLY_FINE &&
	    asked - s->redis.asked[FACT_AOF] >
	        (s->redis.aof == AOF_OFF ? AOF_OFF_VALID_MS : AOF_ON_VALID_MS))
		redis_server_refresh_aof(context_get()->redis, instance);
	open_ports_note_role(instance);
	restart_check_answered(instance, asked, fault);
	if (fault == REPLY_FINE && !restart_check_role(instance, master)) {
		events_post(.kind = EV_ROLE, .instance = instance, .asked = asked, .error = EAGAIN);
	} else {
		/*
		 * A refused connection proves that no master is there. After any other error the
		 * role is unknown.
		 */
		events_post(.kind = EV_ROLE, .instance = instance, .asked = asked,
		    .yes = master || refuses,
		    .error = fault == REPLY_FINE || s->redis.refused ? 0 : EAGAIN);
	}
	/*
	 * Sample a new master's offset at once: without a sample, auto-failover cannot replace it.
	 * Also begin to poll a Redis that is loading, because it may soon serve old data.
	 */
	if ((in->role_master && !was_master) || (s->redis.role == ROLE_LOADING && !was_loading))
		auto_failover_soon();
	protect_watch_check(instance);
}

static void
on_pause_reply(int instance, svip_ms ms, enum reply_fault fault, const char *text)
{
	struct slot *s = &context_get()->slot[instance];
	bool fine = fault == REPLY_FINE, news = fine != (s->errors->writes_error[0] == '\0');

	if (ms > 0 && fine)
		loss_watch_poll(instance);
	if (ms > 0 && context_get()->set->hold_writes)
		events_post(.kind = EV_WRITES, .instance = instance, .yes = fine);
	slot_error_set(s->errors->writes_error, text);
	s->writes_fault = fault;
	if (ms > 0 && !failover_is_remote(instance) &&
	    failover_writes(instance, fault, s->errors->writes_error) && fine)
		return;
	if (!fine && (news || ms > 0))
		log_warning(
		    "%s: the local Redis can't pause writes: %s", s->name, s->errors->writes_error);
	if (!fine || ms < 0)
		return;
	notify_step(instance, ms > 0 ? STEP_WRITES_WAIT : STEP_WRITES_GO_ON, NULL);
	if (ms > 0)
		log_info("%s: Sentinel is failing over: writes paused for at most %lld ms", s->name,
		    (long long)ms);
	else
		log_info("%s: writes resumed", s->name);
}

static void
on_refusal(int instance, bool yes)
{
	redis_record_note(&slot_of(instance)->redis, FACT_REFUSED, yes, clock_ms());
	sample_connection(instance);
	named_master_connection(instance);
	reconnect_choose(instance);
	readiness_watch_redis_connected(instance);
	expedite_failover_refused(instance, yes);
	restart_check_connection(instance);
	steering_connection(instance);
	if (yes)
		auto_failover_refused(instance);
	protect_watch_check(instance);
}

static void
on_aof(int instance, svip_ms asked, enum reply_aof aof)
{
	redis_record_note(&slot_of(instance)->redis, FACT_AOF, aof, asked);
}

static void
on_client_kill_reply(int instance, int n, enum reply_fault fault, const char *text)
{
	struct slot *s = &context_get()->slot[instance];
	bool news = fault != REPLY_FINE && s->errors->end_error[0] == '\0';

	slot_error_set(s->errors->end_error, fault == REPLY_FINE ? "" : text);
	if (n > 0) {
		s->resets += (uint64_t)n;
		log_info("%s: %d client connections closed by the local Redis", s->name, n);
	}
	if (news && n != -1)
		log_warning("%s: the local Redis can't close client connections: %s", s->name,
		    s->errors->end_error);
}

static void
on_demoted(int instance, bool tried, enum reply_fault fault, const char *text)
{
	struct slot *s = &context_get()->slot[instance];

	/* Any other error passes, such as BUSY or LOADING, so it must not prevent a retry. */
	s->may_not_demote = fault == REPLY_NO_PERMISSION;
	slot_error_set(s->errors->demote_error, s->may_not_demote ? text : "");
	if (tried)
		return;
	if (fault == REPLY_FINE)
		log_info("%s: the local Redis now replicates the new master", s->name);
	else if (fault != REPLY_NO_PERMISSION)
		log_notice("%s: the local Redis has not accepted REPLICAOF: %s", s->name, text);
	else
		log_notice("%s: the local Redis refuses REPLICAOF, so Sentinel will demote it: %s",
		    s->name, text);
	loss_watch_poll(instance);
	failover_demoted(instance);
}

struct redis_server *
redis_events_open(void)
{
	static const struct redis_server_owner owner = { .role = on_role,
		.writes = on_pause_reply,
		.ended = on_client_kill_reply,
		.demoted = on_demoted,
		.refused = on_refusal,
		.aof = on_aof,
		.other_port = open_ports_note_port };
	const struct context *d = context_get();

	return redis_server_init(d->loop, d->set, &owner);
}
