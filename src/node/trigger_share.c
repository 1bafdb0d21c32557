/* SPDX-License-Identifier: BSD-2-Clause */
/* Exchanges the reports of automatic failovers in heartbeats. Must not start a failover. */
#include "trigger_share.h"

#include "notify.h"
#include "os/clock.h"
#include "runtime/context.h"
#include "wire/record.h"

void
trigger_share_add_report(struct heartbeat *hb)
{
	const struct context *d = context_get();
	static unsigned turn;
	svip_ms now = clock_ms();

	for (int k = 0; k < d->core.end && d->set->auto_failover; k++, turn++) {
		int s = (int)(turn % (unsigned)d->core.end);
		const struct trigger *t = &d->slot[s].trigger;

		if (!d->core.inst[s].used || t->last.kind == TRIGGER_NONE ||
		    t->last.node != d->core.conf.self || now - t->last.at > TRIGGER_REPORT_MS)
			continue;
		if (!hb_say(hb, record_get_word_key(WORD_FAILOVER, d->slot[s].conf->id),
		        t->last.epoch << 16 | (uint64_t)t->ineffective << 8 | t->last.kind))
			return;
	}
}

void
trigger_share_read_reports(int node, const struct heartbeat *hb)
{
	const struct core *c = &context_get()->core;

	for (int w = 0; w < hb->n_words; w++) {
		uint64_t key = hb->word[w].key, value = hb->word[w].value;
		struct trigger_request r = { (enum trigger_kind)(value & 0xff), node, value >> 16,
			clock_ms() };
		int s;

		if (r.kind == TRIGGER_NONE || r.kind >= TRIGGER_KINDS)
			continue;
		s = core_find(c, record_get_word_key(WORD_FAILOVER, key), 0);
		if (s == -1 || !trigger_heard(&slot_of(s)->trigger, &r, value >> 8 & 0xff))
			continue;
		tracker_reported(&context_get()->slot[s].tracker, r.epoch, r.at);
		notify_auto_failover(s, &r);
	}
}
