/* SPDX-License-Identifier: BSD-2-Clause */
/* Notes what a handover hears, and what of it ends the handover. Must not take a step. */
#include "handover.h"

#include <string.h>

unsigned
handover_ask(struct handover *h, unsigned orders)
{
	orders &= ~h->asked;
	h->asked |= orders;
	return orders;
}

void
handover_forget(struct handover *h, unsigned orders)
{
	h->asked &= ~orders;
	h->answered &= ~orders;
}

void
handover_drop_sentinel(struct handover *h)
{
	if (h->sentinel >= 0)
		h->tried |= 1u << h->sentinel;
	h->sentinel = -1;
	handover_forget(h, HANDOVER_OF_SENTINEL);
}

/* Each Sentinel has a moment of its own. */
static void
note_moment(struct handover *h, int sentinel, const struct sentinel_answer *a)
{
	struct replication_candidate best[REPLICATION_MAX];
	svip_ms age[REPLICATION_MAX];
	int n = a->fault == REPLY_FINE ? choice_best(a->replica, a->n, best) : 0;

	for (int i = 0; i < n; i++)
		age[i] = best[i].age_ms;
	h->others &= ~(1u << sentinel);
	h->moment[sentinel] = timing_find(age, n, h->now);
}

/* A Sentinel that has seen a replica as a master for 8 s demotes it with the next INFO that says
 * so, even if another Sentinel has just promoted it (sentinelRefreshInstanceInfo()). The leader of
 * a failover also lists its choice as a master until it has reconfigured all replicas. */
static void
note_stale(struct handover *h, int sentinel, const struct sentinel_answer *a)
{
	h->stale[sentinel].port = 0;
	for (int i = 0; a->fault == REPLY_FINE && i < a->n && i < REPLICATION_MAX; i++) {
		if (a->replica[i].master && plan_excluded(&a->replica[i]) == NULL)
			h->stale[sentinel] = a->replica[i].host;
	}
}

void
handover_answer(struct handover *h, int sentinel, const struct sentinel_answer *a)
{
	unsigned order = 1u << a->question;

	if (a->question == SENTINEL_REPLICAS) {
		note_moment(h, sentinel, a);
		note_stale(h, sentinel, a);
	}
	if (sentinel != h->sentinel || (h->asked & ~h->answered & order) == 0)
		return;
	h->answered |= order;
	if (a->fault == REPLY_NO_CONNECTION) {
		/* A lost order to fail over may have been heard: another would be a second
		 * failover. So that Sentinel stays, whichever answer is lost afterwards. */
		if (a->question == SENTINEL_FAILOVER ? !a->sent
		                                     : (h->asked & HANDOVER_FAIL_OVER) == 0)
			handover_drop_sentinel(h);
		return;
	}
	switch (a->question) {
	case SENTINEL_CKQUORUM:
		/* In TILT it keeps to whom it took for down before. Another one will be asked. */
		if (a->verdict != REPLICATION_YES && !h->sentinel_state.tilt)
			choice_refuse(h,
			    "svipctl status shows which Sentinels are missing; check their quorum setting",
			    "the Sentinels could not fail over: %s", a->text);
		return;
	case SENTINEL_REPLICAS:
		if (a->fault != REPLY_FINE)
			choice_refuse(h, "check sentinel-user and its permissions: svipd.conf(5)",
			    "SENTINEL REPLICAS: %s", a->text);
		h->n_told = a->n;
		h->n_listed = a->listed;
		memcpy(h->told, a->replica, sizeof(h->told));
		return;
	case SENTINEL_STATE: /* a user without the right to ask is told nothing */
		h->sentinel_state =
		    a->fault == REPLY_FINE
		        ? a->state
		        : (struct replication_sentinel){ .tilt_s = -1, .replicas = -1 };
		return;
	case SENTINEL_HIDDEN:
		h->n_hidden = a->fault == REPLY_FINE ? a->hidden : -1;
		return;
	case SENTINEL_FAILOVER:
		if (a->verdict == REPLICATION_YES)
			return;
		handover_forget(h, HANDOVER_FAIL_OVER);
		if (a->verdict == REPLICATION_IN_PROGRESS)
			h->following = true;
		else
			choice_refuse(h,
			    "see that Sentinel's log; sentinel-user needs +sentinel|failover",
			    "Sentinel does not fail over: %s", a->text);
		return;
	case SENTINEL_QUESTIONS:
		return;
	}
}

void
handover_info(struct handover *h, const struct replication_info *info, svip_ms now,
    enum reply_fault fault, const char *text)
{
	if ((h->asked & ~h->answered & HANDOVER_ASK_INFO) == 0)
		return;
	h->answered |= HANDOVER_ASK_INFO;
	h->info_heard = now;
	if (fault == REPLY_FINE && info->master && h->moved != 0)
		h->lapsed = false;
	if (fault == REPLY_FINE)
		h->latest = *info;
	else if (fault == REPLY_NO_CONNECTION)
		handover_forget(h, HANDOVER_ASK_INFO);
	else if (!h->forced)
		choice_refuse(h,
		    "check redis-user, redis-password-file and the permission +info: svipctl check",
		    "INFO replication: %s", text);
}

void
handover_replica(void *ctx, int candidate, uint64_t offset)
{
	struct handover *h = ctx;

	if (candidate >= h->n_candidates)
		return;
	h->own[candidate] = offset;
	h->heard |= 1u << candidate;
}

void
handover_replica_info(struct handover *h, int candidate, const struct replication_info *info)
{
	struct plan_replica *r = &h->answer[candidate];

	r->answered = true;
	r->priority = info->priority;
	r->rated_offset = info->rated_offset;
	dataset_read(&r->data, info);
}

void
handover_writes(struct handover *h, bool wait, const char *text)
{
	h->lapsed |= !wait && h->moved == 0;
	if (h->step != HANDOVER_HOLDING_WRITES) /* somebody else's order, or a renewal */
		return;
	if (wait || h->forced)
		h->answered |= HANDOVER_HOLD_WRITES;
	else
		choice_refuse(h,
		    "redis-user needs +client|pause; before Redis 6.2 use SENTINEL FAILOVER, which may lose writes",
		    "the local Redis does not pause writes: %s", text);
}

void
handover_demoted(struct handover *h)
{
	h->answered |= h->asked & HANDOVER_DEMOTE;
}

void
handover_probed(void *ctx, const struct replication_info *info)
{
	struct handover *h = ctx;

	h->answered |= HANDOVER_PROBE;
	h->promoted = *info;
}

void
handover_news(struct handover *h, int sentinel, enum sentinel_news news)
{
	if (news == NEWS_RESET) /* that ends its failover, too */
		news = NEWS_ABORTED;
	if (sentinel == h->sentinel && (h->asked & HANDOVER_FAIL_OVER) != 0 &&
	    (news == NEWS_ELECTED || news == NEWS_ABORTED))
		h->said = news;
}
