/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Carries out what failover/expedite.c decides. Must not request a failover while another is under
 * way: that would move the master twice.
 */
#include "expedite_failover.h"

#include "cluster/master.h"
#include "expedite.h"
#include "failover_facts.h"
#include "node/events.h"
#include "os/clock.h"
#include "os/log.h"
#include "redis/sentinel.h"
#include "request_watch.h"
#include "runtime/context.h"
#include "runtime/permit.h"

static ev_timer timer;

static void
on_reply(int instance, int sentinel, int tag, const struct redisReply *reply, svip_ms asked)
{
	const char *name = context_get()->slot[instance].name;
	enum replication_verdict verdict = replication_reply_verdict(reply);
	char text[REPLY_TEXT_MAX];

	if (reply != NULL || asked == SVIP_NEVER)
		request_watch_replied(instance, verdict == REPLICATION_YES);
	if (!expedite_answer(&master_of(instance)->expedite, sentinel, verdict, reply == NULL,
	        asked != SVIP_NEVER, clock_ms()))
		return;
	if (reply == NULL || verdict == REPLICATION_IN_PROGRESS || verdict == REPLICATION_YES)
		log_info("%s: Sentinel fails over%s", name,
		    verdict == REPLICATION_IN_PROGRESS ? " already" : "");
	else
		log_warning("%s: Sentinel does not fail over: %s; %s", name,
		    reply_text(reply, REPLY_FINE, text),
		    master_of(instance)->expedite.asking
		        ? "it is asked again"
		        : "its own down-after-milliseconds decides");
}

static void
ask(int instance)
{
	const struct context *d = context_get();
	struct expedite *e = &master_of(instance)->expedite;
	bool may[SVIP_SENTINELS_MAX];
	svip_ms now = clock_ms();
	bool barred = request_bars_another(&d->slot[instance].tracker.request, now);
	int k;

	e->asking &= !d->core.inst[instance].role_master;
	for (k = 0; k < d->set->n_sentinels; k++)
		may[k] = !barred && failover_facts_names_me(instance, k, e->epoch, now);
	k = expedite_ask(e, may, d->set->n_sentinels, now);
	context_get()->slot[instance].tracker.expedited = e->asking;
	if (k < 0)
		return;
	request_watch_begin(instance,
	    &(struct failover_request){ .sentinel = k, .epoch = e->epoch, .choices = UINT64_MAX });
	if (sentinel_command(d->sentinels, k, instance, "FAILOVER", on_reply) == 0) {
		log_notice("%s: Sentinel %s is asked to fail over at once", d->slot[instance].name,
		    svip_host_shown(&d->set->sentinel[k]));
		return;
	}
	request_watch_replied(instance, false);
	expedite_answer(e, k, REPLICATION_NO, true, false, now); /* the next tick asks another */
}

static void
on_repeat_requests(struct ev_loop *loop, ev_timer *w, int revents)
{
	CORE_EACH(s, &context_get()->core) {
		if (!master_of(s)->expedite.asking) {
			context_get()->slot[s].tracker.expedited = false;
			continue;
		}
		ask(s);
		clock_alarm_unless_set(loop, w, HANDOVER_LOOK_MS);
	}
}

/*
 * Returns true if there is no majority without a Sentinel that still leads the previous failover.
 * It would miss a failover back to the old master, and no node would then get the VIP.
 */
static bool
needs_last_leader(int instance, svip_ms now)
{
	const struct context *d = context_get();
	int leaders = 0, others = 0;

	for (int k = 0; k < d->set->n_sentinels; k++) {
		if (!failover_facts_names_me(instance, k, d->core.inst[instance].hold_epoch, now))
			continue;
		if (d->slot[instance].ping[k].reconfiguring)
			leaders++;
		else
			others++;
	}
	return leaders > 0 && others < core_majority(&d->core);
}

void
expedite_failover_refused(int instance, bool refused)
{
	const struct context *d = context_get();
	const struct handover *h = d->slot[instance].handover;
	svip_ms now = clock_ms();
	bool redis_gone, requested;

	/*
	 * Do nothing with auto-failover: expedite-failover then only sets the delay of the trigger
	 * redis-down.
	 */
	if (!permit_allows(PERMIT_EXPEDITE))
		return;
	redis_gone = expedite_note_connect(
	    &master_of(instance)->expedite, refused, d->set->expedite_ms, now);
	requested = h != NULL && !handover_ended(h) && handover_requested(h);
	if (!redis_gone || !context_holds(instance) ||
	    tracker_has_leader(&d->slot[instance].tracker, now) || requested)
		return;
	if (needs_last_leader(instance, now))
		return;
	if (!expedite_begin(&master_of(instance)->expedite, d->core.inst[instance].hold_epoch, now))
		return;
	events_post(.kind = EV_GONE, .instance = instance);
	log_warning(
	    "%s: the local Redis has refused connections for %lld ms: releasing the addresses",
	    d->slot[instance].name, (long long)(now - master_of(instance)->expedite.since));
	ask(instance);
	if (!ev_is_active(&timer) && !ev_is_pending(&timer))
		ev_init(&timer, on_repeat_requests);
	clock_alarm(d->loop, &timer, HANDOVER_LOOK_MS);
}
