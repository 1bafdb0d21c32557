/* SPDX-License-Identifier: BSD-2-Clause */
/* Tries one Sentinel or Redis with each heartbeat. `svipctl why` tells what is found. Must not
 * decide anything, nor ask more often. */
#include "login_check.h"

#include <stdio.h>
#include <string.h>

#include "node/context.h"
#include "os/clock.h"
#include "redis/auth_probe.h"
#include "redis/sentinel.h"

/* Between two looks at an instance; with one per heartbeat a thousand take some minutes. */
enum { LOOK_MS = 10000 };

static void
on_login(int s, enum conn_error code, const char *text)
{
	struct context *d = context_get();

	if (!d->core.inst[s].used)
		return;
	trouble_say(d->slot[s].trouble->login, text);
	if (d->slot[s].trouble->login_code != code) /* see trouble_say() */
		d->slot[s].trouble->login_code = code;
}

static svip_ms next_login[SVIP_SENTINELS_MAX]; /* when to try it anew at each Sentinel */
static svip_ms next_redis[SVIP_INSTANCES_MAX];

static void
on_sentinel_login(int sentinel, enum conn_error code, const char *text)
{
	context_get()->sentinel_login_code[sentinel] = code;
	snprintf(context_get()->sentinel_login[sentinel], SVIP_TEXT_MAX, "%s", text);
}

/* Would a Sentinel let this node in anew? True: one is being tried. Only those listed by address
 * are, as names are looked up elsewhere. */
static bool
try_sentinel(const struct context *d, svip_ms now)
{
	static int at;

	for (int k = 0; k < d->set->n_sentinels; k++) {
		int sentinel = at = (at + 1) % d->set->n_sentinels;

		if (now < next_login[sentinel] || !sentinel_connected(d->sentinels, sentinel) ||
		    !auth_probe_try(d->loop, &d->set->sentinel[sentinel], &d->set->sentinel_auth,
		        "PING", on_sentinel_login, sentinel))
			continue;
		next_login[sentinel] = now + LOOK_MS;
		return true;
	}
	return false;
}

void
login_check_tick(void)
{
	struct context *d = context_get();
	svip_ms now = clock_ms();
	static int at;
	static bool turn;

	turn = !turn;
	if (turn && try_sentinel(d, now))
		return;
	for (int k = 0; k < d->core.end; k++) {
		int s = at = (at + 1) % d->core.end;
		struct slot *slot = &d->slot[s];

		if (!d->core.inst[s].used || now < next_redis[s])
			continue;
		if (auth_probe_try(d->loop, &slot->conf->redis, set_redis_auth(d->set, slot->conf),
		        "ROLE", on_login, s))
			next_redis[s] = now + LOOK_MS;
		return;
	}
}

void
login_check_soon(void)
{
	struct context *d = context_get();

	/* the list may be another one now */
	auth_probe_stop();
	memset(next_login, 0, sizeof(next_login));
	memset(d->sentinel_login, 0, sizeof(d->sentinel_login));
	memset(next_redis, 0, sizeof(next_redis));
}
