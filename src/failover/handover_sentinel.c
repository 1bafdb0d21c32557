/* SPDX-License-Identifier: BSD-2-Clause */
/* Picks the Sentinel that a handover asks to fail over. Must not look at the replicas. */
#include "handover_in.h"

#include <string.h>

#include "util/text.h"

static bool
is_left(const struct handover *h, const struct handover_facts *f, int sentinel)
{
	return f->usable[sentinel] && (h->attempt.tried & 1u << sentinel) == 0;
}

/*
 * Unless an operator moves a live master, a Sentinel on the master's host is the last choice. If
 * that host is shutting down, the Sentinel stops next, and replicas that it has not reconfigured by
 * then stay as they are for failover-timeout. If the host is failing, some nodes may reach the
 * Sentinel and others not. If Redis hangs on a frozen disk, so will the Sentinel at its first step.
 */
static bool
avoids_masters_host(const struct handover *h)
{
	return h->opt.kind != HANDOVER_OPERATOR || handover_is_dead(h);
}

bool
handover_may_ask(const struct handover *h, const struct handover_facts *f, int sentinel)
{
	bool avoid = avoids_masters_host(h);

	for (int i = 0; avoid && f->local[sentinel] && i < f->n_sentinels; i++) {
		if (is_left(h, f, i) && !f->local[i])
			return false;
	}
	return is_left(h, f, sentinel);
}

void
handover_turn_to(struct handover *h, const struct handover_facts *f, int sentinel)
{
	h->request.sentinel = sentinel;
	if (sentinel != -1)
		svip_host_text(&f->sentinel[sentinel], h->request.name);
}

static bool
comes_first(const struct handover *h, const struct handover_facts *f, int a, int b)
{
	if (f->aborted[a] != f->aborted[b])
		return f->aborted[a];
	if (f->local[a] != f->local[b] && avoids_masters_host(h))
		return f->local[b];
	return (svip_host_order(&f->sentinel[a], &f->sentinel[b]) < 0) != f->reversed;
}

int
handover_find_first(const struct handover *h, const struct handover_facts *f, uint32_t sentinels)
{
	int first = -1;

	for (int i = 0; i < f->n_sentinels; i++) {
		if ((sentinels >> i & 1) != 0 && (first == -1 || comes_first(h, f, i, first)))
			first = i;
	}
	return first;
}

/*
 * All nodes pick the same Sentinel, whatever the order of their lists. If two nodes request a
 * failover, that Sentinel then refuses the second request. For a live master,
 * handover_choose_leader() may turn to another one later.
 */
bool
handover_pick_sentinel(struct handover *h, const struct handover_facts *f)
{
	uint32_t left = 0;

	if (h->request.sentinel >= 0 && f->usable[h->request.sentinel])
		return true;
	for (int i = 0; i < f->n_sentinels; i++) {
		if (handover_may_ask(h, f, i) || (is_left(h, f, i) && f->aborted[i]))
			left |= 1u << i;
	}
	handover_turn_to(h, f, handover_find_first(h, f, left));
	return left != 0;
}

/*
 * Returns true if the Sentinel is still finishing the previous failover. It answers INPROG until
 * all replicas follow the new master; if that master has died, until failover-timeout.
 */
static bool
is_reconfiguring(const struct survey_sentinel *s)
{
	return strcmp(s->monitor.failover_state, "reconf_slaves") == 0;
}

bool
handover_is_able(const struct survey_sentinel *s)
{
	return s->answered && !s->tilt && !is_reconfiguring(s) && s->no_quorum[0] == '\0';
}

const struct survey_sentinel *
handover_sentinel(struct handover *h, const struct handover_facts *f)
{
	const struct survey_sentinel *s;

	if (!handover_pick_sentinel(h, f)) {
		handover_fail(
		    h, SEE_SENTINELS, "no Sentinel that reports this node as master is reachable");
		return NULL;
	}
	if (f->survey == NULL)
		return NULL;
	/*
	 * Skip a Sentinel in TILT: it would answer OK, but obey only when TILT is over. Its
	 * CKQUORUM is stale, too. Also skip one that is still finishing a failover.
	 */
	for (s = &f->survey->sentinel[h->request.sentinel];
	     s->answered && (s->tilt || is_reconfiguring(s));
	     s = &f->survey->sentinel[h->request.sentinel]) {
		handover_drop_sentinel(h);
		if (handover_pick_sentinel(h, f))
			continue;
		if (s->tilt)
			handover_fail(h, "try again in 30 s",
			    "Sentinel %s is in TILT: its clock was stepped or its process stalled, so it does nothing for 30 s",
			    h->request.name);
		else
			handover_postpone(
			    h, text_of("Sentinel %s has not finished the previous failover",
			           h->request.name));
		return NULL;
	}
	if (s->refusal[0] != '\0')
		handover_fail(h,
		    s->too_many ? "use fewer replicas"
		                : "check sentinel-user and its permissions: svipd.conf(5)",
		    "SENTINEL REPLICAS: %s", s->refusal);
	else if (s->answered && s->no_quorum[0] != '\0')
		handover_fail(h,
		    "«svipctl status» shows which Sentinels are missing; check their quorum setting",
		    "the Sentinels could not fail over: %s", s->no_quorum);
	else if (s->answered && !f->survey->resolving)
		return s;
	return NULL;
}
