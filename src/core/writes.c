/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Pauses writes from a Sentinel's first event about a failover. A pause must start only on the
 * holder, and never exceed the limits below.
 *
 * Source: sentinelFailoverStateMachine() in Redis's sentinel.c. A requested failover publishes
 * "+try-failover" and "+elected-leader" within one tick of 100 ms, and REPLICAOF NO ONE follows two
 * states later. An automatic failover has an election between the two events.
 */
#include "writes.h"

#include "act.h"

enum {
	/*
	 * How long writes are paused after +try-failover. That is short, because a Sentinel in a
	 * minority retries again and again without being elected.
	 */
	TRY_MS = 500,
	/*
	 * How long writes are paused after +elected-leader. The pause must last until a majority
	 * reports the new master, which took at most 1.3 s in measurements. Sentinel's only limit
	 * is failover-timeout.
	 */
	MOVE_MS = 5000,
};

/*
 * Pauses writes if this node holds, its Redis is a master, and a failover away from it may be
 * running. It is called again when Redis or the addresses come back, because the failover may have
 * been reported while they were gone.
 */
static void
hold(struct core *c, int i, svip_ms now, struct core_actions *out)
{
	struct instance *in = &c->inst[i];

	if (!core_holds(c, in) || !in->role_master || now >= in->moves_until ||
	    in->moves_from != in->hold_epoch || in->moves_until <= in->writes_until)
		return;
	if (now >= in->writes_until)
		in->writes_wait = false; /* the previous pause has expired */
	in->writes_until = in->moves_until;
	act(out, ACT_WRITES, i)->until = in->writes_until;
}

static void
give_back(struct core *c, int i, svip_ms now, struct core_actions *out)
{
	struct instance *in = &c->inst[i];

	if (now < in->writes_until)
		act(out, ACT_WRITES, i)->until = SVIP_LONG_AGO;
	in->writes_until = SVIP_LONG_AGO;
	in->writes_wait = false;
}

bool
writes_wait(const struct instance *in, svip_ms now, svip_ms *until)
{
	*until = in->writes_until;
	return in->writes_wait && now < in->writes_until;
}

void
writes_news(struct core *c, int i, int sentinel, enum sentinel_news news, svip_ms now,
    struct core_actions *out)
{
	struct instance *in = &c->inst[i];
	svip_ms until = now + (news == NEWS_TRIES ? TRY_MS : MOVE_MS);

	switch (news) { /* GCOV_EXCL_BR_LINE: a closed set */
	case NEWS_TRIES:
	case NEWS_ELECTED:
		/* Ignore a failover away from another node. */
		if (in->kernel != KERNEL_HELD && in->view[sentinel].valid && !in->view[sentinel].me)
			return;
		if (until > in->moves_until || in->moves_from != in->hold_epoch) {
			in->moves_until = until;
			in->moves_from = in->hold_epoch;
			in->writes_for = sentinel;
		}
		hold(c, i, now, out);
		return;
	case NEWS_ABORTED:
	case NEWS_RESET:
		if (sentinel != in->writes_for)
			return;
		in->moves_until = SVIP_LONG_AGO;
		give_back(c, i, now, out);
		return;
	case NEWS_SELECTED:
	case NEWS_SWITCH:
	case NEWS_CLEARED:
	case NEWS_OTHER:
		return;
	}
}

void
writes_role(struct core *c, int i, svip_ms now, struct core_actions *out)
{
	if (c->inst[i].role_master)
		hold(c, i, now, out);
	else
		give_back(c, i, now, out);
}
