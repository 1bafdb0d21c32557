/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Records the replies and events that a handover receives, and notes those that end it. Must not
 * advance a step.
 */
#include "handover_in.h"

#include <string.h>

static bool
is_awaited(const struct handover *h, unsigned action)
{
	return (h->attempt.asked & ~h->attempt.answered & action) != 0;
}

void
handover_replied(struct handover *h, int sentinel, const struct handover_reply *r)
{
	if (sentinel != h->request.sentinel || !is_awaited(h, HANDOVER_FAIL_OVER))
		return;
	h->attempt.answered |= HANDOVER_FAIL_OVER;
	/*
	 * Try another Sentinel only if the request never left. One whose reply was lost may have
	 * arrived, and a second would cause a second failover.
	 */
	if (r->lost && !r->sent)
		handover_drop_sentinel(h);
	if (r->lost || r->verdict == REPLICATION_YES)
		return;
	handover_forget(h, HANDOVER_FAIL_OVER);
	if (r->verdict == REPLICATION_IN_PROGRESS)
		h->attempt.following = true;
	else
		handover_refuse(h,
		    r->verdict == REPLICATION_NO_REPLICA
		        ? "see SENTINEL REPLICAS; if the best replica has a long master-link-down-time: " PLAN_RELINK
		        : "see that Sentinel's log; sentinel-user needs '+sentinel|failover'",
		    "Sentinel does not fail over: %s", r->text);
}

void
handover_info(struct handover *h, const struct replication_info *info, svip_ms now,
    enum reply_fault fault, const char *text)
{
	if (!is_awaited(h, HANDOVER_ASK_INFO))
		return;
	h->attempt.answered |= HANDOVER_ASK_INFO;
	h->info_heard = now;
	if (fault == REPLY_FINE && info->master && h->moved != 0)
		h->pause.lapsed = false;
	if (fault == REPLY_FINE)
		h->info = *info;
	else if (fault == REPLY_NO_CONNECTION)
		handover_forget(h, HANDOVER_ASK_INFO);
	else if (!handover_is_forced(h))
		handover_refuse(h,
		    fault == REPLY_NO_PERMISSION ? "redis-user needs +info" : SEE_HUNG,
		    "INFO replication: %s", text);
}

void
handover_writes(struct handover *h, enum reply_fault fault, const char *text)
{
	bool wait = fault == REPLY_FINE;

	h->pause.lapsed |= !wait && h->moved == 0;
	if (h->step !=
	    HANDOVER_PAUSING) /* the reply is to a renewal, or to another module's pause */
		return;
	/*
	 * If svipd is stopping and Redis will never accept CLIENT PAUSE, force the failover now
	 * instead of after a minute of attempts.
	 */
	if (h->opt.kind == HANDOVER_STOPPING && reply_fault_is_refusal(fault))
		handover_set_mode(h, handover_is_dead(h), true);
	if (wait || handover_is_forced(h))
		h->attempt.answered |= HANDOVER_PAUSE;
	else
		handover_refuse(h,
		    reply_fault_is_refusal(fault)
		        ? "redis-user needs '+client|pause'; before Redis 6.2 add --force, which may lose writes"
		        : SEE_HUNG,
		    "the local Redis does not pause writes: %s", text);
}

void
handover_demoted(struct handover *h)
{
	h->attempt.answered |= h->attempt.asked & HANDOVER_DEMOTE;
}

void
handover_probed(struct handover *h, const struct replication_info *info)
{
	h->attempt.answered |= HANDOVER_PROBE;
	h->promoted = *info;
}

void
handover_news(struct handover *h, int sentinel, enum sentinel_news news)
{
	if (news == NEWS_RESET) /* SENTINEL RESET also aborts a failover */
		news = NEWS_ABORTED;
	if (sentinel == h->request.sentinel && (h->attempt.asked & HANDOVER_FAIL_OVER) != 0 &&
	    (news == NEWS_ELECTED || news == NEWS_ABORTED))
		h->request.said = news;
}
