/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Validates and executes the requests of the control process. No request can make this node acquire
 * a VIP, or tell it which Redis is the master.
 */
#include "ipc_requests.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "cluster/login_check.h"
#include "cluster/setup_check.h"
#include "conf/rotate.h"
#include "failover/cancellation.h"
#include "failover/failover.h"
#include "failover/failover_facts.h"
#include "node/client_probe.h"
#include "node/events.h"
#include "node/heartbeat_send.h"
#include "node/notify.h"
#include "node/tickle_request.h"
#include "os/clock.h"
#include "os/crypto.h"
#include "os/log.h"
#include "readiness/readiness_watch.h"
#include "reconfig/file.h"
#include "reconfig/reload.h"
#include "redis/redis_server.h"
#include "runtime/context.h"
#include "runtime/ipc_server.h"
#include "runtime/permit.h"
#include "snapshot.h"
#include "vip/holds.h"
#include "vip/translated.h"

enum { CHECK_AGAIN_MS = 3000, HANDOVER_MOST_MS = 3600000 };

static struct ipc_reply
reply(bool ok)
{
	return (struct ipc_reply){ .ok = ok };
}

/* Returns the reply v. If it is not ok, `why` is copied to snapshot->text. */
static struct ipc_reply
said(struct ipc_reply v, const char *why, struct snapshot *snapshot)
{
	snprintf(snapshot->text, sizeof(snapshot->text), "%s", v.ok ? "" : why);
	return v;
}

static struct ipc_reply
fits(const struct ipc_request *r, struct snapshot *snapshot)
{
	char file[PATH_MAX + 8] = "";
	const char *why;
	bool change = false, may;

	(void)file_beside(".new", file, sizeof(file));
	may = reload_fits(file, r->agreed, &change, &why);
	return said((struct ipc_reply){ .ok = may, .joint = change }, why, snapshot);
}

/*
 * Activates the keys in snapshot->text. One must already be in use, or the peers would reject this
 * node.
 */
static struct ipc_reply
use_keys(struct context *d, struct snapshot *snapshot)
{
	struct set_keys keys;
	bool known = false;
	int rc;

	snapshot->text[sizeof(snapshot->text) - 1] = '\0';
	if (!rotate_get(snapshot->text, SVIP_KEY_LEN, &keys))
		return said(reply(false), "the keys are malformed", snapshot);
	explicit_bzero(snapshot->text, ROTATE_TEXT_MAX);
	for (int i = 0; i < keys.n; i++)
		known |= rotate_find(&d->set->keys, &keys.key[i]) != -1;
	if (!known)
		return said(reply(false), "none of these keys is in use", snapshot);
	d->set->keys = keys;
	if (d->next != NULL)
		d->next->keys = keys;
	if (d->file != NULL)
		d->file->keys = keys;
	explicit_bzero(&keys, sizeof(keys));
	d->settings_made++;
	rc = crypto_init(d->set);
	if (rc != 0)
		return said(reply(false), strerror(-rc), snapshot);
	holds_config(d->set);
	return reply(true);
}

static struct ipc_reply
hand_over(const struct context *d, const struct ipc_request *r, struct snapshot *snapshot)
{
	int s = core_find(&d->core, crypto_id64(r->name), 0);

	if (s == -1 || r->limit_ms <= 0 || r->limit_ms > HANDOVER_MOST_MS)
		return said(reply(false), "no such instance here", snapshot);
	if (r->to.family != 0 && r->to.family != 4 && r->to.family != 6)
		return said(reply(false), "the target is no address", snapshot);
	if (svip_addr_same(&r->to, &d->set->node[d->core.conf.self]) && failover_facts_is_master(s))
		return said(reply(false), "that host runs the master already", snapshot);
	if (d->phase == PHASE_STOPPING)
		return said(reply(false), "svipd is stopping", snapshot);
	if (failover_hand_over(
	        s, &(struct handover_options){
	               .limit_ms = r->limit_ms, .now = r->now, .force = r->force, .to = r->to }))
		return reply(true);
	return said((struct ipc_reply){ .running = true },
	    "a handover of this instance is in progress", snapshot);
}

static struct ipc_reply
reload(struct snapshot *snapshot)
{
	const char *why;
	bool busy, taken = reload_file(file_responds(&why), &why, &busy);

	snapshot_nodes(snapshot);
	return said((struct ipc_reply){ .ok = taken, .busy = busy }, why, snapshot);
}

struct ipc_reply
ipc_requests_carry_out(const struct ipc_request *r, struct snapshot *snapshot)
{
	struct context *d = context_get();
	int s;

	switch (r->kind) {
	case REQUEST_HELLO:
		break;
	case REQUEST_SNAPSHOT:
		return r->first < 0 ? reply(false)
		                    : (struct ipc_reply){ .ok = true,
			                      .next = snapshot_instances(snapshot, r->first) };
	case REQUEST_RELOAD:
		return reload(snapshot);
	case REQUEST_ADDRESS_USED:
		reload_note_used_address();
		return reply(true);
	case REQUEST_FITS:
		return fits(r, snapshot);
	case REQUEST_KEYS:
		return use_keys(d, snapshot);
	case REQUEST_AUTO_FAILOVER:
		permit_pause(r->pause);
		heartbeat_send(true);
		return reply(true);
	case REQUEST_MAINTENANCE:
		log_notice("maintenance %s", r->on ? "on: this node acquires no VIP" : "off");
		events_post(.kind = EV_MAINTENANCE, .yes = r->on);
		return reply(true);
	case REQUEST_LOG:
		if (r->level < SET_LOG_ERROR || r->level > SET_LOG_DEBUG)
			break;
		log_level((enum set_loglevel)r->level);
		return reply(true);
	case REQUEST_HANDOVER:
		return hand_over(d, r, snapshot);
	case REQUEST_HANDOVER_STEPS:
		s = core_find(&d->core, crypto_id64(r->name), 0);
		if (s == -1 || d->slot[s].handover == NULL || d->slot[s].handover->n_lines == 0)
			break;
		snapshot->handover = *d->slot[s].handover;
		return (struct ipc_reply){ .ok = true,
			.running = !handover_ended(&snapshot->handover) };
	case REQUEST_POLL:
		s = core_find(&d->core, crypto_id64(r->name), 0);
		if (s != -1)
			sentinel_poll(d->sentinels, s);
		return reply(s != -1);
	case REQUEST_READINESS:
		s = core_find(&d->core, crypto_id64(r->name), 0);
		if (s != -1)
			readiness_watch_poll(s, r->afresh, &snapshot->readiness);
		return reply(s != -1);
	case REQUEST_MEMBERS:
		s = core_find(&d->core, crypto_id64(r->name), 0);
		return reply(s != -1 && readiness_watch_members(s, &snapshot->members));
	case REQUEST_TICKLE:
		if (r->count < 0 || r->count > TICKLE_BATCH)
			break;
		tickle_request_run(snapshot->tickle, r->count);
		return reply(true);
	case REQUEST_LOSS:
		s = core_find(&d->core, crypto_id64(r->name), 0);
		if (s == -1 || !loss_alarming(&r->loss))
			break;
		notify_loss(s, r->epoch, &r->loss);
		return reply(true);
	case REQUEST_HAD_HOLDER:
		s = core_find(&d->core, crypto_id64(r->name), 0);
		if (s != -1)
			d->slot[s].auto_failover.history_has_holder = true;
		return reply(s != -1);
	case REQUEST_CHECK:
		if (clock_ms() - selftest_result()->when >= CHECK_AGAIN_MS)
			selftest_start(d->loop, !d->set->observe, ipc_server_news);
		CORE_EACH(i, &d->core)
			if (slot_errors_any(d->slot[i].errors))
				redis_server_try(d->redis, i);
		translated_look();
		login_check_soon();
		if (r->afresh)
			setup_check_start();
		cancellation_recheck();
		readiness_watch_restart();
		client_probe_soon();
		return reply(true);
	}
	return reply(false);
}
