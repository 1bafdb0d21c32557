/* SPDX-License-Identifier: BSD-2-Clause */
/* Carries the office's orders out, each judged here anew. No order can take an address, or name
 * the master. */
#include "ipc_requests.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "auto_failover_share.h"
#include "client_probe.h"
#include "context.h"
#include "events.h"
#include "failover.h"
#include "file.h"
#include "ipc/rotate.h"
#include "ipc_server.h"
#include "os/clock.h"
#include "os/crypto.h"
#include "os/log.h"
#include "readiness_probe.h"
#include "redis/local_redis.h"
#include "snapshot.h"
#include "tickle_request.h"
#include "vip/holds.h"
#include "vip/translated.h"

enum { CHECK_AGAIN_MS = 3000, HANDOVER_MOST_MS = 3600000 };

static struct ipc_reply
fine(bool yes)
{
	return (struct ipc_reply){ .fine = yes };
}

/* why: the reason, if the verdict isn't fine. It goes into copy->text. */
static struct ipc_reply
said(struct ipc_reply v, const char *why, struct snapshot *snapshot)
{
	snprintf(snapshot->text, sizeof(snapshot->text), "%s", v.fine ? "" : why);
	return v;
}

static struct ipc_reply
fits(const struct ipc_request *o, struct snapshot *snapshot)
{
	char file[PATH_MAX + 8] = "";
	const char *why;
	bool change = false, may;

	(void)file_beside(".new", file, sizeof(file));
	may = reload_fits(file, o->yes, &change, &why);
	return said((struct ipc_reply){ .fine = may, .yes = change }, why, snapshot);
}

/* One of the new keys has to be in use already: else the others would not understand this node. */
static struct ipc_reply
use_keys(struct context *d, struct snapshot *snapshot)
{
	struct set_keys keys;
	bool known = false;
	int rc;

	snapshot->text[sizeof(snapshot->text) - 1] = '\0';
	if (!rotate_get(snapshot->text, SVIP_KEY_LEN, &keys))
		return said(fine(false), "the keys are malformed", snapshot);
	explicit_bzero(snapshot->text, ROTATE_TEXT_MAX);
	for (int i = 0; i < keys.n; i++)
		known |= rotate_find(&d->set->keys, &keys.key[i]) != -1;
	if (!known)
		return said(fine(false), "none of these keys is in use", snapshot);
	d->set->keys = keys;
	if (d->next != NULL)
		d->next->keys = keys;
	if (d->file != NULL)
		d->file->keys = keys;
	explicit_bzero(&keys, sizeof(keys));
	d->settings_made++;
	rc = crypto_init(d->set);
	if (rc != 0)
		return said(fine(false), strerror(-rc), snapshot);
	holds_config(d->set);
	return fine(true);
}

static struct ipc_reply
hand_over(const struct context *d, const struct ipc_request *o, struct snapshot *snapshot)
{
	int s = core_find(&d->core, crypto_id64(o->name), 0);

	if (s == -1 || o->number <= 0 || o->number > HANDOVER_MOST_MS)
		return said(fine(false), "no such instance here", snapshot);
	if (d->phase == PHASE_STOPPING)
		return said(fine(false), "svipd is stopping", snapshot);
	if (failover_hand_over(s, o->number, o->yes ? HANDOVER_NOW : HANDOVER_PATIENT))
		return fine(true);
	return said((struct ipc_reply){ .yes = true }, "a handover of this instance is in progress",
	    snapshot);
}

struct ipc_reply
ipc_requests_carry_out(const struct ipc_request *o, struct snapshot *snapshot)
{
	struct context *d = context_get();
	const char *why;
	bool taken, busy;
	int s;

	switch (o->kind) {
	case REQUEST_HELLO:
		break;
	case REQUEST_SNAPSHOT:
		return o->number < 0 ? fine(false)
		                     : (struct ipc_reply){ .fine = true,
			                       .number = snapshot_instances(snapshot, o->number) };
	case REQUEST_RELOAD:
		if (!file_responds(&why))
			return said((struct ipc_reply){ .yes = true }, why, snapshot);
		taken = reload_file(&why, &busy);
		snapshot_nodes(snapshot);
		return said((struct ipc_reply){ .fine = taken, .yes = busy }, why, snapshot);
	case REQUEST_FITS:
		return fits(o, snapshot);
	case REQUEST_KEYS:
		return use_keys(d, snapshot);
	case REQUEST_AUTO_FAILOVER:
		auto_failover_pause(o->yes);
		events_send(true);
		return fine(true);
	case REQUEST_MAINTENANCE:
		log_notice("maintenance %s", o->yes ? "on: this node acquires no VIP" : "off");
		events_post(.kind = EV_MAINTENANCE, .yes = o->yes);
		return fine(true);
	case REQUEST_LOG:
		if (o->number < SET_LOG_ERROR || o->number > SET_LOG_DEBUG)
			break;
		log_level((enum set_loglevel)o->number);
		return fine(true);
	case REQUEST_HANDOVER:
		return hand_over(d, o, snapshot);
	case REQUEST_HANDOVER_STEPS:
		s = core_find(&d->core, crypto_id64(o->name), 0);
		if (s == -1 || d->slot[s].handover == NULL || d->slot[s].handover->n_lines == 0)
			break;
		snapshot->handover = *d->slot[s].handover;
		return (
		    struct ipc_reply){ .fine = true, .yes = !handover_ended(&snapshot->handover) };
	case REQUEST_POLL:
		s = core_find(&d->core, crypto_id64(o->name), 0);
		if (s != -1) /* without this they are asked a little later */
			sentinel_poll(d->sentinels, s);
		return fine(s != -1);
	case REQUEST_READINESS:
		s = core_find(&d->core, crypto_id64(o->name), 0);
		if (s != -1)
			readiness_probe_poll(s, o->yes, &snapshot->readiness);
		return fine(s != -1);
	case REQUEST_TICKLE:
		if (o->number < 0 || o->number > TICKLE_BATCH)
			break;
		tickle_request_run(snapshot->tickle, o->number);
		return fine(true);
	case REQUEST_CHECK:
		if (clock_ms() - selftest_result()->when >= CHECK_AGAIN_MS)
			selftest_start(d->loop, !d->set->observe, ipc_server_news);
		CORE_EACH(i, &d->core)
			if (trouble_any(d->slot[i].trouble))
				local_redis_try(d->redis, i);
		translated_look();
		failover_check_soon();
		client_probe_soon();
		return fine(true);
	}
	return fine(false);
}
