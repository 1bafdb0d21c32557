/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Opens the I/O modules, and passes instances and settings to them and to the core. An instance
 * whose interface and addresses stay the same keeps its VIP. Must not validate the settings: the
 * caller has done so.
 */
#include "active_config.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/login_check.h"
#include "cluster/master.h"
#include "cluster/reconnect.h"
#include "cluster/setup_check.h"
#include "cluster/target_share.h"
#include "conf/change.h"
#include "failover/cancellation.h"
#include "failover/failover.h"
#include "failover/remote_master.h"
#include "fence/fence.h"
#include "fencing.h"
#include "history/move_log.h"
#include "net/heartbeat_io.h"
#include "node/addresses.h"
#include "node/auto_failover.h"
#include "node/client_probe.h"
#include "node/endpoints.h"
#include "node/events.h"
#include "node/heartbeat_events.h"
#include "node/heartbeat_send.h"
#include "node/movers.h"
#include "node/open_ports.h"
#include "node/redis_events.h"
#include "node/sentinel_events.h"
#include "node/track.h"
#include "os/clock.h"
#include "os/crypto.h"
#include "os/log.h"
#include "os/script.h"
#include "priority/steering.h"
#include "readiness/readiness_watch.h"
#include "redis/redis_server.h"
#include "redis/sentinel.h"
#include "runtime/context.h"
#include "vip/announcer.h"
#include "vip/conflict.h"
#include "vip/holds.h"
#include "vip/vip.h"

enum {
	/*
	 * Resetting clients' connections may take at most a fifth of the lease, because other
	 * instances' leases must still be renewed. It must also end before the kernel kills svipd
	 * for using too much real-time CPU (REALTIME_RUNAWAY_MS). 10,000 connections take 70 to 290
	 * ms.
	 */
	RESET_PART = 5,
	RESET_MOST_MS = 300,
};

/* ---- one instance ---- */

static void
set_resets(const struct context *d, int instance)
{
	svip_ms ms = min_ms(d->set->lease_ms / RESET_PART, RESET_MOST_MS);

	vip_reset_clients(instance, d->slot[instance].conf->reset_connections ? ms : 0);
}

static void
set_fence(const struct context *d, int instance)
{
	const struct set_instance *conf = d->slot[instance].conf;

	fence_forward_port(instance, conf->fenced_port, conf->redis.port);
	fence_resets(d->set->fence_resets);
}

void
active_config_add(int instance, const struct set_instance *conf)
{
	struct context *d = context_get();
	struct slot *slot = &d->slot[instance];

	*slot = (struct slot){ .conf = conf, .errors = &d->errors[instance] };
	/* Clear the errors left by an earlier instance with this index. */
	if (slot_errors_any(slot->errors))
		memset(slot->errors, 0, sizeof(*slot->errors));
	trigger_init(&slot->trigger);
	memcpy(slot->name, conf->name, sizeof(conf->name));
	vip_add(instance, conf->interface, conf->address, conf->n_addresses);
	set_resets(d, instance);
	vip_routes(instance, conf->route, conf->n_routes);
	set_fence(d, instance);
	open_ports_add(instance);
	endpoints_follow();
	announcer_add(instance, slot->name);
	sentinel_add(d->sentinels, instance, conf->name);
	redis_server_add(d->redis, instance, conf->id, &conf->redis);
	movers_look(instance);
	track_look(instance);
}

bool
active_config_ends(int instance, const struct settings *new)
{
	const struct set_instance *was = context_get()->slot[instance].conf,
	                          *conf = change_find(new, was->id);

	return conf == NULL || strcmp(was->interface, conf->interface) != 0 ||
	       !change_same_addresses(was, conf);
}

/*
 * Removes an instance after EV_FORGET. The nftables rules will no longer cover its addresses, so
 * this waits until they are gone, even if other leases expire meanwhile. That is rare, because a
 * reload starts only when the kernel's network configuration lock (RTNL) is free.
 */
static void
take_away(struct context *d, int instance)
{
	log_notice("%s: removed from the configuration, or its addresses have changed",
	    d->slot[instance].name);
	if (d->core.inst[instance].kernel != KERNEL_CLEAR)
		vip_await(instance);
	if (d->core.inst[instance].kernel != KERNEL_CLEAR)
		log_error("%s: the kernel keeps an address; its lifetime ends it within %lld ms",
		    d->slot[instance].name, (long long)(d->set->lease_ms + d->set->guard_ms));
	failover_close(instance);
	auto_failover_close(instance);
	client_probe_close(instance);
	movers_close(instance);
	track_close(instance);
	steering_close(instance);
	endpoints_close(instance);
	/* Closing the connections fails their queries. By then nobody must wait for those. */
	master_clear(instance);
	sentinel_remove(d->sentinels, instance);
	redis_server_remove(d->redis, instance);
	announcer_stop(instance);
	conflict_stop(instance);
	open_ports_remove(instance);
	vip_remove(instance);
	core_remove(&d->core, instance);
	master_clear(instance); /* of what those failures have left */
}

/* ---- all instances ---- */

void
active_config_tell_io(void)
{
	struct context *d = context_get();
	const struct settings *set = d->set;
	unsigned lists[SVIP_SENTINELS_MAX];
	struct core_next next = { .sentinels = 0 };
	int rc = crypto_init(set);

	d->settings_made++;
	if (rc != 0)
		log_error("keys: %s; the old ones stay in use", strerror(-rc));
	if (d->next != NULL)
		change_lists(set, d->next, &next);
	for (int i = 0; i < set->n_sentinels; i++)
		lists[i] = (d->core.list[0] >> i & 1) | (next.sentinels >> i & 1) << 1;
	sentinel_follow(d->sentinels, set, lists);
	fence_lease(set->lease_ms);
	redis_server_follow(d->redis, set);
	remote_master_follow(set);
	heartbeat_io_nodes(set);
	movers_forget_peers();
	target_share_update_addresses();
	addresses_rejoin();
	announcer_schedule(&set->arp);
	login_check_soon();
	setup_check_stop();
	cancellation_recheck();
	readiness_watch_restart();
	script_timeout(set->script_timeout_ms);
	holds_guard(fencing_terms(set).guard.own_ms);
	holds_config(set);
	endpoints_follow();
	CORE_EACH(i, &d->core) {
		struct slot *slot = &d->slot[i];

		slot->conf = change_find(set, slot->conf->id);
		assert(slot->conf != NULL);
		for (int k = 0; k < set->n_sentinels; k++) /* their indexes may have changed */
			slot->ping[k] = sentinel_master_ping(d->sentinels, k, i);
		if (!set->hold_writes) /* writes are no longer paused, so clear the error */
			slot_error_set(slot->errors->writes_error, "");
		redis_server_move(d->redis, i, &slot->conf->redis);
		set_resets(d, i);
		vip_routes(i, slot->conf->route, slot->conf->n_routes);
		set_fence(d, i);
		reconnect_choose(i);
		movers_look(i);
		track_look(i);
	}
}

void
active_config_tell_core(void)
{
	struct context *d = context_get();

	if (d->next != NULL)
		return;
	core_config(&d->core, d->set->serial, d->set->digest_safety, d->set->digest_all, clock_ms(),
	    events_list());
	events_carry_out();
}

/* What an instance keeps when its addresses change. max-data-loss judges by the timeline. */
struct kept {
	struct timeline timeline;
	struct slot_epochs epochs;
	struct move_log moves;
	struct loss_watch loss;
};

void
active_config_put(struct settings *new)
{
	struct context *d = context_get();
	struct settings *old = d->set;
	struct kept *kept = calloc((size_t) new->n_instances + 1, sizeof(*kept));
	int rc;

	CORE_EACH(i, &d->core) {
		if (!active_config_ends(i, new))
			continue;
		move_log_note_reconfiguration(i);
		events_post(.kind = EV_FORGET, .instance = i);
	}
	/* Remove the addresses now, not at the end of the loop iteration as usual. */
	vip_confirm();
	CORE_EACH(i, &d->core) {
		const struct set_instance *next = change_find(new, d->slot[i].conf->id);

		if (!active_config_ends(i, new))
			continue;
		if (next != NULL && kept != NULL)
			kept[next - new->instance] = (struct kept){ d->slot[i].timeline,
				d->slot[i].epochs, master_of(i)->moves, master_of(i)->loss };
		take_away(d, i);
	}
	d->set = new;
	active_config_tell_io();
	log_level(d->options.level_given ? d->options.level : new->log_level);
	active_config_tell_core();
	for (int i = 0; i < new->n_instances; i++) {
		const struct set_instance *conf = &new->instance[i];
		int s;

		if (core_find(&d->core, conf->id, i) != -1)
			continue;
		log_notice("%s: new in the configuration", conf->name);
		s = core_add(&d->core, conf->id, clock_ms());
		active_config_add(s, conf);
		if (kept == NULL)
			continue;
		d->slot[s].timeline = kept[i].timeline;
		d->slot[s].epochs = kept[i].epochs;
		master_of(s)->moves = kept[i].moves;
		master_of(s)->loss = kept[i].loss;
	}
	free(kept);
	open_ports_follow();
	rc = fence_make();
	if (rc != 0)
		log_error("nftables: %s; the rules are unchanged", strerror(-rc));
	CORE_EACH(i, &d->core) {
		if (d->core.inst[i].kernel == KERNEL_UNKNOWN)
			vip_start(i);
	}
	settings_free(old);
}

void
active_config_tell_absent(const struct settings *next)
{
	struct context *d = context_get();
	uint32_t absent = change_absent(d->set, next, &(int){ 0 });

	/* Tell the core only of newly absent nodes, because each call restarts its wait. */
	if ((absent & ~d->core.joint.absent) != 0)
		core_absent(&d->core, absent, clock_ms());
}

/* ---- setup ---- */

int
active_config_open(void (*heard)(void), const char **what)
{
	struct context *d = context_get();
	static const struct movers_owner movers = { heartbeat_send, auto_failover_report };
	int rc = addresses_open(what);

	movers_init(&movers);
	if (rc != 0)
		return rc;
	*what = "heartbeat socket";
	rc = heartbeat_events_open(heard);
	if (rc != 0)
		return rc;
	addresses_rejoin();
	*what = "Sentinel connections";
	d->sentinels = sentinel_events_open();
	d->redis = redis_events_open();
	return d->sentinels == NULL || d->redis == NULL ? -ENOMEM : 0;
}
