/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Computes a Sentinel's cut-off time d_i. By default d_i is when the first view arrived that names
 * this node at its epoch. With more evidence it is earlier: when the first view arrived that showed
 * the old master down.
 *
 * Between those two views the Sentinel may have cleared its down flag, confirmed the old master,
 * and set the flag again. It may also have named a third node. Polls do not show that, but its
 * event stream does. The two connections are not ordered against each other, and one may lag. So
 * the earlier time is used only after a reply to a PING on the event connection, sent after this
 * node was named. By then every event between the two views has arrived. Any doubt discards the
 * earlier time.
 */
#include "evidence.h"

void
evidence_init(struct evidence *e)
{
	*e = (struct evidence){ .doubt = SVIP_LONG_AGO };
	evidence_forget(e);
}

void
evidence_named(struct evidence *e, const struct view *v)
{
	if (!v->me || v->alive == SVIP_NEVER)
		e->named = SVIP_NEVER;
	else if (e->named == SVIP_NEVER || e->named < v->since)
		e->named = v->heard;
}

void
evidence_view(struct evidence *e, const struct view *v, svip_ms listening)
{
	if (v->me) {
		if (e->since == SVIP_NEVER || e->since_epoch != v->epoch)
			e->since = v->heard;
		e->since_epoch = v->epoch;
		return;
	}
	e->since = SVIP_NEVER;
	/*
	 * Record when the Sentinel first saw the master down. Skip a reply if an invalidating event
	 * (`doubt`) arrived after the query was sent, because that event may be newer than the
	 * reply.
	 */
	if (!v->down)
		e->down = SVIP_NEVER;
	else if (e->down == SVIP_NEVER && listening <= v->asked && e->doubt < v->asked)
		e->down = v->heard;
}

void
evidence_news(struct evidence *e, enum sentinel_news news, bool me, svip_ms now)
{
	if (news != NEWS_CLEARED && news != NEWS_RESET && (news != NEWS_SWITCH || me))
		return;
	e->doubt = now;
	e->down = SVIP_NEVER;
	if (news == NEWS_RESET) /* the Sentinel may have forgotten its epochs, too */
		evidence_forget(e);
}

bool
evidence_pong(struct evidence *e, svip_ms asked)
{
	if (asked < e->since || e->since <= e->down)
		return false;
	e->since = e->down;
	return true;
}

void
evidence_forget(struct evidence *e)
{
	e->down = e->since = e->named = SVIP_NEVER;
}

void
evidence_broken(struct evidence *e)
{
	e->down = SVIP_NEVER;
}
