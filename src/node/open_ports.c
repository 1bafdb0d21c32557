/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Gathers the open ports from the settings, the local Redis and the kernel. Must not remake the
 * nftables tables unless the ports have changed.
 */
#include "open_ports.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <string.h>

#include "fence/fence.h"
#include "net/tcp_list.h"
#include "os/clock.h"
#include "os/log.h"
#include "runtime/context.h"
#include "vip/translated.h"
#include "wire/config_reply.h"

enum {
	/* The least time between two updates, because a thousand servers may answer in a row. */
	NEWS_MS = 100,
	GUESS_MS = 2000, /* how often a guess is renewed */
	GUESSES_MAX = 8, /* ports of one instance */
	LISTENERS_MAX = 8 * SVIP_INSTANCES_MAX,
};

/* Besides these two kinds, an instance has four ports from other settings. */
_Static_assert(SET_PORTS_MAX + GUESSES_MAX + 4 <= (int)SVIP_PORTS_MAX, "all open ports fit");

static int top; /* no instance has this index or a higher one */
static ev_timer timer;
static svip_ms updated = SVIP_LONG_AGO, due = SVIP_NEVER;

/* ---- guessing Redis' ports ---- */

static struct {
	int n;
	struct listener {
		uint16_t port;
		struct diag_owner owner;
	} socket[LISTENERS_MAX];
	/* A bit for each port that the settings name as some server's. */
	uint8_t named[(UINT16_MAX + 1) / 8];
} listeners;

static void
on_listener(void *ctx, const struct diag_info *info)
{
	if (listeners.n < LISTENERS_MAX)
		listeners.socket[listeners.n++] =
		    (struct listener){ ntohs(info->socket.id.idiag_sport), info->owner };
}

static void
mark_named(uint16_t port)
{
	listeners.named[port / 8] |= (uint8_t)(1u << port % 8);
}

static bool
is_named(uint16_t port)
{
	return (listeners.named[port / 8] >> port % 8 & 1) != 0;
}

static void
read_listeners(const struct settings *set)
{
	listeners.n = 0;
	(void)tcp_list(TCP_LISTEN, NULL, 0, on_listener, NULL);
	memset(listeners.named, 0, sizeof(listeners.named));
	mark_named(set->port);
	mark_named(set->metrics.port);
	for (int k = 0; k < set->n_sentinels; k++)
		mark_named(set->sentinel[k].port);
	for (int i = 0; i < set->n_instances; i++)
		mark_named(set->instance[i].redis.port);
}

/*
 * Finds the ports whose sockets look like the one at Redis' known port: they have the same user,
 * cgroup and backlog (listenToPort() in Redis' server.c). If Redis has no socket here, because it
 * is restarting or in a container, the last guess stays. Returns false if its other port may be
 * missing.
 */
static bool
guess_ports(uint16_t known, struct svip_ports *guessed)
{
	const struct listener *end = listeners.socket + listeners.n, *redis = listeners.socket;
	struct svip_ports alike = { .n = 0 };

	while (redis < end && redis->port != known)
		redis++;
	if (redis == end)
		return false;
	for (const struct listener *l = listeners.socket; l < end && alike.n < GUESSES_MAX; l++) {
		if (diag_same_owner(&l->owner, &redis->owner) && !is_named(l->port))
			svip_ports_add(&alike, l->port);
	}
	*guessed = alike;
	return alike.n < GUESSES_MAX;
}

/* ---- the open ports ---- */

static struct svip_ports
configured_ports(const struct settings *set, const struct set_instance *conf)
{
	struct svip_ports open = conf->ports;

	svip_ports_add(&open, conf->redis.port);
	svip_ports_add(&open, conf->announce.port);
	svip_ports_add(&open, conf->fenced_port);
	svip_ports_add(&open, set_client_port(set, conf));
	return open;
}

/* Passes every instance's ports to the fence. Returns true if the tables have to be remade. */
static bool
gather_ports(void)
{
	static bool was_unsure;
	struct context *d = context_get();
	bool changed = false, listed = false, unsure = false;

	for (int i = 0; i < top; i++) {
		const struct set_instance *conf = d->slot[i].conf;
		struct port_status *status = &d->slot[i].ports;
		struct svip_ports open;

		if (!status->used)
			continue;
		open = configured_ports(d->set, conf);
		if (status->source == PORTS_TOLD) {
			svip_ports_add(&open, status->told[0]);
			svip_ports_add(&open, status->told[1]);
		} else if (!open.all) {
			if (!listed)
				read_listeners(d->set);
			listed = true;
			if (!guess_ports(conf->redis.port, &status->guessed))
				unsure |= status->source == PORTS_UNASKED;
			svip_ports_merge(&open, &status->guessed);
		}
		changed |= memcmp(&open, &status->open, sizeof(open)) != 0;
		status->open = open;
		fence_open_ports(i, &status->open);
	}
	fence_delay_refusals(unsure);
	changed |= unsure != was_unsure;
	was_unsure = unsure;
	return changed;
}

void
open_ports_add(int instance)
{
	slot_of(instance)->ports = (struct port_status){ .used = true };
	if (instance >= top)
		top = instance + 1;
}

void
open_ports_remove(int instance)
{
	slot_of(instance)->ports.used = false;
}

void
open_ports_follow(void)
{
	if (gather_ports())
		translated_check_ports();
}

void
open_ports_flush(void)
{
	int rc;

	if (due == SVIP_NEVER)
		return;
	ev_timer_stop(context_get()->loop, &timer);
	due = SVIP_NEVER;
	if (gather_ports()) {
		translated_check_ports();
		rc = fence_make();
		if (rc != 0)
			log_error("nftables: %s; the open ports are unchanged", strerror(-rc));
	}
	updated = clock_ms();
}

static void
on_update_ports(struct ev_loop *loop, ev_timer *w, int revents)
{
	open_ports_flush();
}

/* Schedules an update for pause_ms after the last one, unless one is due sooner. */
static void
schedule_update(svip_ms pause_ms)
{
	if (updated + pause_ms >= due)
		return;
	if (!ev_is_active(&timer))
		ev_init(&timer, on_update_ports);
	due = updated + pause_ms;
	clock_alarm(context_get()->loop, &timer, max_ms(due - clock_ms(), 0));
}

void
open_ports_note_port(int instance, int port)
{
	struct slot *slot = slot_of(instance);
	struct port_status *status = &slot->ports;
	const enum port_source source = port == SETTING_UNKNOWN ? PORTS_HIDDEN : PORTS_TOLD;
	const uint16_t told[2] = { slot->conf->redis.port,
		source == PORTS_TOLD ? (uint16_t)port : 0 };

	if (source == PORTS_TOLD && status->source == PORTS_TOLD &&
	    memcmp(told, status->told, sizeof(told)) == 0)
		return;
	status->source = source;
	memcpy(status->told, told, sizeof(told));
	schedule_update(NEWS_MS);
}

void
open_ports_note_role(int instance)
{
	struct port_status *status = &slot_of(instance)->ports;

	if (status->source == PORTS_UNASKED) {
		status->source = PORTS_UNTOLD;
		schedule_update(NEWS_MS);
	} else if (status->source != PORTS_TOLD) {
		schedule_update(GUESS_MS);
	}
}
