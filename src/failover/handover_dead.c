/* SPDX-License-Identifier: BSD-2-Clause */
/* A failover of a master that accepts no writes. Sentinel must not be asked until the replicas' own
 * answers show that it can choose only one with the master's data. */
#include "handover.h"

#include <string.h>

#include "util/text.h"

enum {
	LIST_EVERY_MS = 50,
	ANSWERS_MS = 500,  /* for the replicas' own answers */
	COMPARE_MS = 3000, /* Sentinel's offsets are up to date well before this */
};

static const char see_replicas[] = "check the replicas with INFO replication and SENTINEL REPLICAS";

unsigned
handover_dead_begin(struct handover *h, const struct handover_facts *f)
{
	h->n_candidates = 0;
	for (int i = 0; i < h->n_told && i < REPLICATION_MAX; i++) {
		if (h->told[i].down)
			continue;
		h->answer[h->n_candidates] = (struct plan_replica){ .priority = -1 };
		h->candidate[h->n_candidates++] = h->told[i];
	}
	h->listed = h->now;
	handover_enter(h, HANDOVER_CATCHING_UP, "comparing the offsets of %d replica%s",
	    h->n_candidates, h->n_candidates == 1 ? "" : "s");
	return HANDOVER_LOOK;
}

/* Sentinel's latest list, with the replicas' answers. */
static void
gather(const struct handover *h, const struct handover_facts *f, struct plan_facts *to)
{
	*to = (struct plan_facts){ .settled = true,
		.seen_down = f->seen_down,
		.unlisted = h->n_told > REPLICATION_MAX || h->n_hidden > 0 ||
		            (h->n_hidden == -1 && h->sentinel_state.replicas > h->n_listed),
		.needed = f->needed,
		.restart = f->restart };
	for (; to->n < h->n_told && to->n < REPLICATION_MAX; to->n++) {
		const struct replication_candidate *c = &h->told[to->n];
		const struct handover_peer *unfit = choice_unfit(f, &c->host);
		struct plan_replica *r = &to->replica[to->n];

		r->priority = -1;
		for (int i = 0; i < h->n_candidates; i++) {
			if (svip_host_same(&h->candidate[i].host, &c->host))
				*r = h->answer[i];
		}
		r->listed = *c;
		r->unfit = unfit != NULL ? unfit->unfit : NULL;
	}
}

/* A replica that has not answered yet may have more data than the others. */
static bool
all_answered(const struct handover *h)
{
	for (int i = 0; i < h->n_candidates; i++) {
		if (!h->answer[i].answered && plan_excluded(&h->candidate[i]) == NULL)
			return false;
	}
	return true;
}

bool
handover_dead_ready(struct handover *h, const struct handover_facts *f, unsigned *orders)
{
	static struct plan_facts facts;
	svip_ms waited = h->now - h->step_began;
	struct plan plan;

	if (h->sentinel < 0) {
		handover_fail(h, "svipctl status shows the Sentinels",
		    "the connection to %s was lost", h->name);
		return false;
	}
	gather(h, f, &facts);
	plan_make(&facts, &plan);
	if (plan.verdict == PLAN_GO && (all_answered(h) || waited >= ANSWERS_MS))
		return true;
	if (waited > (plan.verdict == PLAN_RIVAL ? COMPARE_MS : ANSWERS_MS)) {
		handover_fail(h, see_replicas, "%s", plan_text(&facts, &plan));
	} else if (handover_answered(h, HANDOVER_ASK_REPLICAS) &&
	           h->now - h->listed >= LIST_EVERY_MS) {
		h->listed = h->now;
		handover_forget(h, HANDOVER_ASK_REPLICAS);
		*orders |= handover_ask(h, HANDOVER_ASK_REPLICAS);
	}
	return false;
}
