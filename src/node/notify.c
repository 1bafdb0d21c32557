/* SPDX-License-Identifier: BSD-2-Clause */
/* Writes into the log and the history, and runs scripts. Must not decide anything. */
#include "notify.h"

#include <stdio.h>
#include <string.h>

#include "history/move_log.h"
#include "net/ifcache.h"
#include "os/clock.h"
#include "os/script.h"
#include "os/sdnotify.h"
#include "runtime/context.h"
#include "util/text.h"
#include "vip/vip.h"

/* The MESSAGE_ID of state changes in the systemd journal. It is documented in svipd(8). */
static const char message_id[] = "8b74b05ebecf4762ac49740659ffb0e2";

struct script_news
notify_news(
    const struct slot *s, const char *word, const char *state, const char *reason, uint64_t epoch)
{
	static char addresses[SVIP_ADDRESSES_MAX * (SVIP_TEXT_MAX / 2)];
	const struct svip_host *master = &s->master, *before = &s->master_before;
	/* The configured name may be an altname, which /sys and /proc do not know. */
	const struct rtnl_link *link = vip_link((int)(s - context_get()->slot));
	size_t len = 0;

	for (int k = 0; k < s->conf->n_addresses && len < sizeof(addresses); k++)
		len += (size_t)snprintf(addresses + len, sizeof(addresses) - len, "%s%s/%d",
		    k > 0 ? " " : "", text_addr(&s->conf->address[k]), s->conf->address[k].prefix);
	return (struct script_news){ .instance = s->name,
		.word = word,
		.state = state,
		.reason = reason,
		.epoch = epoch,
		.master = master->port != 0 ? text_host(master) : "",
		.master_before = before->port != 0 ? text_host(before) : "",
		.addresses = addresses,
		.interface = link != NULL ? link->name : s->conf->interface };
}

static void
run_script(struct slot *s, const char *word, const char *state, const char *reason, uint64_t epoch)
{
	struct script_news news = notify_news(s, word, state, reason, epoch);

	/* With `observe` run no script, because a script might move an address. */
	if (!context_get()->core.conf.observe)
		script_tell(&s->conf->scripts, &news);
}

static void
manager_status(struct context *d)
{
	int held = 0;

	CORE_EACH(i, &d->core)
		held += d->core.inst[i].kernel == KERNEL_HELD;
	sdnotify_send(text_of("STATUS=holding %d of %d", held, d->set->n_instances));
}

/*
 * Returns the instance's first virtual address, and the number of the others, as in "10.0.0.50+2".
 */
static const char *
vips_text(const struct set_instance *conf)
{
	const char *first = text_addr(&conf->address[0]);

	return conf->n_addresses > 1 ? text_of("%s+%d", first, conf->n_addresses - 1) : first;
}

/* Returns what the reason's code does not say about a change of state, or "". */
static const char *
explain_change(const struct history_entry *h, int error)
{
	if (error != 0)
		return text_of(": %s", strerror(error));
	/* A true master has this reason, too, until svipd has checked its role and data. */
	if (h->to == CORE_WAITING && h->reason == WHY_REDIS_NOT_MASTER)
		return " (the Sentinels name this node, and svipd is still checking the local Redis)";
	return "";
}

/* Logs a change of state. `error` is why the kernel refused to add or remove an address, or 0. */
static void
log_change(const struct slot *s, const struct history_entry *h, int error)
{
	/* Only the state `waiting` is a wait for the VIP. */
	const char *name = s->name, *spent = h->from == CORE_WAITING
	                                         ? "waited"
	                                         : text_of("was_%s", core_state_word(h->from));
	const char *from = core_state_word(h->from), *to = core_state_word(h->to),
	           *reason = core_reason_word(h->reason),
	           *epoch = text_of("%llu", (unsigned long long)h->epoch);
	const struct log_field fields[] = { { "MESSAGE_ID", message_id },
		{ "SVIPD_INSTANCE", name }, { "SVIPD_FROM", from }, { "SVIPD_TO", to },
		{ "SVIPD_REASON", reason }, { "SVIPD_EPOCH", epoch } };

	log_fields(error != 0 ? SET_LOG_ERROR : SET_LOG_INFO, fields,
	    sizeof(fields) / sizeof(fields[0]),
	    "%s: %s -> %s reason=%s epoch=%s %s_ms=%lld confirmations=%d vip=%s%s", name, from, to,
	    reason, epoch, spent, (long long)h->waited_ms, h->confirmations, vips_text(s->conf),
	    explain_change(h, error));
}

/*
 * Nothing is compared while svipd is waiting: a program that already has the address is merely
 * quicker.
 */
void
notify_compare(int instance)
{
	static const enum history_step steps[] = { STEP_DISAGREES_MISSING, STEP_AGREES,
		STEP_DISAGREES_HERE };
	static const char *const words[] = { "disagrees: the address is not here", "agrees again",
		"disagrees: the address is here" };
	struct context *d = context_get();
	struct slot *slot = &d->slot[instance];
	const struct instance *in = &d->core.inst[instance];
	int differs = (ifcache_first(instance) != NULL) - (in->kernel == KERNEL_HELD);

	if (!d->core.conf.observe || in->state == CORE_INIT || in->state == CORE_WAITING ||
	    differs == slot->differs)
		return;
	slot->differs = differs;
	notify_step(instance, steps[differs + 1], NULL);
	log_notice("%s: the program that manages the address %s", slot->name, words[differs + 1]);
}

void
notify_state(const struct core_action *a)
{
	struct context *d = context_get();
	struct slot *s = &d->slot[a->instance];
	const struct instance *in = &d->core.inst[a->instance];
	bool refused = a->reason == WHY_ADDRESS_REFUSED || a->reason == WHY_ADDRESS_STUCK;
	const char *word;
	struct history_entry h = { .wall_us = clock_wall_us(),
		.from = a->from,
		.to = a->to,
		.reason = a->reason,
		.waited_ms = a->until };
	struct master_view named = context_master(a->instance, clock_ms());

	if (named.count > 0 && !svip_host_same(named.master, &s->master)) {
		s->master_before = s->master;
		s->master = *named.master;
	}
	h.epoch = in->kernel != KERNEL_CLEAR ? in->hold_epoch : named.epoch;
	h.confirmations = named.up;
	memcpy(h.name, s->name, sizeof(h.name));
	history_add(&d->history, &h);
	if (a->from != a->to) {
		s->entered[a->to]++;
		s->inherited = a->to == CORE_MASTER && a->reason == WHY_TAKEN_OVER;
	}
	if (a->from == CORE_MASTER && a->to != CORE_MASTER)
		s->released[a->reason]++;
	if (a->from == a->to && a->reason == WHY_QUORUM_LOST_HELD)
		log_warning(
		    "%s: no majority of the Sentinels, but keeping the VIP because on-quorum-loss = hold",
		    s->name);
	else if (a->from == a->to && a->reason == WHY_CONSENT)
		log_warning(
		    "%s: no majority of the Sentinels confirms this node: keeping the VIP by the consent of all other nodes; no failover is possible now",
		    s->name);
	else if (a->from == a->to)
		log_notice("%s: a majority of the Sentinels is back", s->name);
	else
		log_change(s, &h, refused ? in->error : 0);
	move_log_look(a->instance);
	manager_status(d);
	notify_compare(a->instance);
	/* Name the state as keepalived does, because scripts written for it expect that. */
	word = a->to == CORE_MASTER ? "MASTER" : a->to == CORE_FAULT ? "FAULT" : "BACKUP";
	if (s->word != NULL && strcmp(s->word, word) == 0)
		return;
	s->word = word;
	run_script(s, word, core_state_word(a->to), core_reason_word(a->reason), h.epoch);
}

void
notify_abandon(void)
{
	const struct context *d = context_get();

	CORE_EACH(i, &d->core) {
		if (core_holds(&d->core, &d->core.inst[i]))
			log_warning(
			    "%s: stopping without a handover: no host has %s now, until svipd runs here again or Sentinel fails over; see handover-on-stop in svipd.conf(5)",
			    d->slot[i].name, text_addr(&d->slot[i].conf->address[0]));
	}
}

void
notify_stop(void)
{
	struct context *d = context_get();

	CORE_EACH(i, &d->core)
		run_script(&d->slot[i], "STOP", "stop", core_reason_word(WHY_STOPPING),
		    d->core.inst[i].hold_epoch);
}

void
notify_step(int instance, enum history_step step, const struct svip_host *who)
{
	struct context *d = context_get();
	struct history_entry n = { .wall_us = clock_wall_us(), .step = step };

	if (who != NULL)
		n.who = *who;
	memcpy(n.name, d->slot[instance].name, sizeof(n.name));
	history_add(&d->history, &n);
}

void
notify_auto_failover(int instance, const struct trigger_request *r)
{
	struct context *d = context_get();
	struct slot *slot = &d->slot[instance];
	struct history_entry n = { .wall_us = clock_wall_us(),
		.step = STEP_AUTO_FAILOVER,
		.node = d->set->node[r->node],
		.trigger = r->kind,
		.epoch = r->epoch };

	memcpy(n.name, slot->name, sizeof(n.name));
	history_add(&d->history, &n);
	log_warning("%s: auto-failover: %s requested a failover: trigger=%s epoch=%llu: %s",
	    slot->name, text_addr(&n.node), trigger_word(r->kind), (unsigned long long)r->epoch,
	    trigger_evidence(r->kind));
	if (r->node == d->core.conf.self)
		run_script(slot, "FAILOVER", core_state_word(d->core.inst[instance].state),
		    trigger_word(r->kind), r->epoch);
}

void
notify_loss(int instance, uint64_t epoch, const struct loss *l)
{
	const struct context *d = context_get();
	const struct slot *slot = &d->slot[instance];
	struct script_news news = notify_news(slot, "LOSS",
	    core_state_word(d->core.inst[instance].state), loss_word(l->verdict), epoch);

	news.lost_bytes =
	    l->verdict == LOSS_CERTAIN ? text_of("%llu", (unsigned long long)l->bytes) : "";
	news.lost_ms = l->ms >= 0 ? text_of("%lld", (long long)l->ms) : "";
	if (!d->core.conf.observe)
		script_tell(&slot->conf->scripts, &news);
}
