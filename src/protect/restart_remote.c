/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Lets a replica's node check a master whose own svipd is not there. This file keeps the connection
 * to that master, and pauses and demotes it as its own node would. Must not judge its data.
 */
#include "restart_remote.h"

#include "cluster/liveness.h"
#include "cluster/master.h"
#include "cluster/pause.h"
#include "cluster/remote_check.h"
#include "cluster/survey.h"
#include "os/clock.h"
#include "os/log.h"
#include "repoint.h"
#include "restart_in.h"
#include "runtime/context.h"
#include "runtime/permit.h"

enum {
	/* The interval between two INFOs, which must show a restart well within Redis' delay. */
	READ_MS = 200,
	/* A svipd that starts together with its Redis is heard within this time. It knows more. */
	SVIPD_START_MS = 2000,
	/* The connection stays so long for the checks before a demotion, and again after it. */
	DEMOTION_MS = 1000,
};

static bool
is_running(const struct restart_check *c)
{
	return c->step == RESTART_COMPARING || c->step == RESTART_STALE;
}

static void
on_info(int instance, svip_ms asked, const struct replication_info *info, enum reply_fault fault,
    const char *text)
{
	struct restart_check *c = restart_remote_of(instance);

	if (fault != REPLY_FINE || !master_of(instance)->remote.is_checked || is_running(c))
		return;
	if (info->loading)
		c->loading = true;
	else
		restart_examine(c, info);
}

/* A replica whose link is up copies nobody. Any other Redis that runs soon may. */
static bool
may_copy_master(int instance)
{
	return slot_of(instance)->redis.role != ROLE_UNKNOWN &&
	       !redis_server_upstream(context_get()->redis, instance).linked;
}

/*
 * Keeps clients that bypass the VIP from making writes that the failover would discard. The limit
 * is that of protect.c. Each pause is short, so that the last one may simply expire.
 */
static void
renew_pause(struct restart_check *c, struct redis_server *redis, const struct master_view *m)
{
	svip_ms limit_ms =
	    min_ms(protect_longest_ms(m->ping[m->sentinel].down_after_ms), PROTECT_MOVING_MS);
	bool has_time = m->now - c->loaded < limit_ms ||
	                tracker_is_pending(&slot_of(c->instance)->tracker, m->now);

	if (!has_time || m->now - c->paused < PROTECT_SHORT_RENEW_MS / 2 ||
	    !permit_allows(PERMIT_HOLD_WRITES))
		return;
	c->paused = m->now;
	pause_remote(redis, c->instance, PROTECT_SHORT_MS);
}

/* The attempt ends with this INFO, because Sentinel demotes the former master in any case. */
static void
on_former_master(int instance, svip_ms asked, const struct replication_info *info,
    enum reply_fault fault, const char *text)
{
	const struct master_view m = context_master(instance, clock_ms());
	struct restart_check *c = restart_remote_of(instance);
	bool is_safe = fault == REPLY_FINE && m.majority && m.id == c->master &&
	               survey_has_asked(&m) &&
	               repoint_may_demote(info, survey_master(instance, SURVEY_DEMOTE));

	survey_end(instance, SURVEY_DEMOTE);
	if (!is_safe || !permit_allows(PERMIT_AUTOMATIC) || remote_master(instance) == NULL)
		return;
	log_notice("%s: the restarted master has been replaced by %s: demoting it",
	    slot_of(instance)->name, text_host(m.master));
	c->replaced = m.now;
	(void)redis_server_demote(remote_master(instance), instance, m.master);
}

/* The former master is asked last, so that its INFO would show a promotion that has just come. */
static void
on_survey(int instance)
{
	struct restart_check *c = restart_remote_of(instance);

	if (c->sampled == 0 && survey_master(instance, SURVEY_DEMOTE) != NULL &&
	    remote_master(instance) != NULL &&
	    redis_server_info(remote_master(instance), instance, INFO_ALL, on_former_master) == 0)
		c->sampled = clock_ms();
}

/* Sentinel would take 10 s to demote the replaced master, whose clients would go on writing. */
static void
follow_master(struct restart_check *c, const struct master_view *m)
{
	bool must_demote = c->step == RESTART_STALE && remote_master(c->instance) != NULL &&
	                   master_of(c->instance)->remote.may_demote;

	if (!m->majority || m->id == c->master)
		return;
	restart_enter(c, RESTART_UNCHECKED);
	survey_end(c->instance, SURVEY_DEMOTE);
	*c = (struct restart_check){ .instance = c->instance, .remote = true, .master = m->id };
	if (must_demote)
		c->replaced = m->now;
}

void
restart_remote_watch(int instance, const struct svip_host *host)
{
	const struct master_view m = context_master(instance, clock_ms());
	struct restart_check *c = restart_remote_of(instance);
	struct remote_master *r = &master_of(instance)->remote;
	struct redis_server *redis;

	follow_master(c, &m);
	if (c->replaced != 0 && m.now - c->replaced < DEMOTION_MS) {
		/* With many masters, a survey may have to wait for its turn. */
		c->has_surveyed =
		    c->has_surveyed || survey_begin(instance, SURVEY_DEMOTE, on_survey);
		return;
	}
	survey_end(instance, SURVEY_DEMOTE);

	/* A check begins if the local Redis is in danger, and ends if the master's svipd runs. */
	r->is_checked = remote_check_judge(instance) != REMOTE_CHECK_OFF &&
	                liveness_is_unattended(m.core, slot_of(instance)->trigger.node, m.now) &&
	                (is_running(c) || (host != NULL && may_copy_master(instance)));
	if (!r->is_checked) {
		restart_remote_stop(instance);
		return;
	}
	/* A new connection would restore the pings that another node's handover has suspended. */
	if (host != NULL && !tracker_is_pending(&slot_of(instance)->tracker, m.now))
		(void)remote_master_open(instance, host);

	/* Without a connection, the master may restart again, so its check begins anew. */
	redis = remote_master(instance);
	if (redis == NULL || redis_server_error(redis, instance) != NULL) {
		if (is_running(c))
			restart_enter(c, RESTART_UNCHECKED);
		return;
	}

	/* Pause a master that is being checked, and watch any other for a restart. */
	if (is_running(c))
		renew_pause(c, redis, &m);
	else if (m.now - c->sampled >= READ_MS &&
	         redis_server_info(redis, instance, INFO_ALL, on_info) == 0)
		c->sampled = m.now;
}

void
restart_remote_stop(int instance)
{
	survey_end(instance, SURVEY_DEMOTE);
	master_of(instance)->remote.is_checked = false;
	restart_remote_of(instance)->loading = false; /* a later check has not seen that load */
	if (is_running(restart_remote_of(instance)))
		restart_enter(restart_remote_of(instance), RESTART_UNCHECKED);
}

bool
restart_remote_is_due(int instance, svip_ms now)
{
	const struct restart_check *c = restart_remote_of(instance);

	return c->step == RESTART_STALE && now - c->loaded >= SVIPD_START_MS;
}
