/* SPDX-License-Identifier: BSD-2-Clause */
/* Asks one Sentinel or Redis with each heartbeat. `svipctl why` tells what is found. Must not
 * decide anything, nor ask more often. */
#include "failover.h"

#include <stdio.h>
#include <string.h>

#include "context.h"
#include "ipc/tally.h"
#include "net/ifcache.h"
#include "os/clock.h"
#include "readiness_watch.h"
#include "redis.h"
#include "redis/auth_probe.h"
#include "redis/sentinel.h"
#include "vip/vip.h"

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
failover_check_tick(void)
{
	struct context *d = context_get();
	svip_ms now = clock_ms();
	static int at;
	static bool turn;
	int n = d->set->n_sentinels;

	readiness_watch_tick();
	turn = !turn;
	if (turn && try_sentinel(d, now))
		return;
	for (int k = 0; k < d->core.end; k++) {
		int s = at = (at + 1) % d->core.end;
		struct slot *slot = &d->slot[s];

		if (!d->core.inst[s].used || now < slot->failover_check.next)
			continue;
		if (auth_probe_try(
		        d->loop, &slot->conf->redis, &d->set->redis_auth, "ROLE", on_login, s)) {
			slot->failover_check.next = now + LOOK_MS;
			/* the next Sentinel that can be asked */
			while (n-- > 0 && sentinel_command(d->sentinels,
			                      slot->failover_check.turn++ % d->set->n_sentinels, s,
			                      SENTINEL_REPLICAS) != 0)
				;
		}
		return;
	}
}

void
failover_check_soon(void)
{
	struct context *d = context_get();

	/* the list may be another one now */
	auth_probe_stop();
	readiness_watch_restart();
	memset(next_login, 0, sizeof(next_login));
	memset(d->sentinel_login, 0, sizeof(d->sentinel_login));
	CORE_EACH(i, &d->core)
		d->slot[i].failover_check.next = 0;
}

/* ---- whom Sentinel could promote ---- */

void
failover_check_answer(int s, int sentinel, const struct sentinel_answer *a)
{
	struct context *d = context_get();
	struct slot *slot = &d->slot[s];
	struct failover_check *check = &slot->failover_check;
	const struct instance *in = &d->core.inst[s];
	struct trouble *t = slot->trouble;
	const struct svip_host *known = &d->core.master[sentinel][s];
	const char *why;
	/* A master that is named by a wrong address may be this one. People hear of that anyway. */
	bool here = redis_is_own(s, known, &why) || why != NULL, some = false;

	if (a->question != SENTINEL_REPLICAS || a->fault != REPLY_FINE || !in->view[sentinel].valid)
		return;
	if (t->virtual.port != 0 && check->virtual_at == sentinel)
		t->virtual.port = 0;
	if (t->stranger.port != 0)
		t->stranger.port = 0;
	if (a->dead > check->dead || check->dead_at == sentinel ||
	    !core_fresh(&d->core, in, &in->view[check->dead_at], clock_ms())) {
		check->dead = a->dead;
		check->dead_at = sentinel;
	}
	check->other_port = 0;
	for (int i = 0; i < a->n && i < REPLICATION_MAX; i++) {
		const struct replication_candidate *r = &a->replica[i];
		bool good = plan_excluded(r) == NULL;
		int node = tally_node(d->set, &r->host);
		struct svip_addr addr = { .family = 0 }; /* of a name: stays so */

		if (svip_host_addr(&r->host, &addr) && ifcache_owner(&addr) != -1) {
			t->virtual = r->host;
			check->virtual_at = sentinel;
			continue;
		}
		some |= good;
		here |= redis_is_own(s, &r->host, &why);
		if (!r->down && node != -1 && node == d->core.conf.self)
			check->other_port = r->host.port;
		/* People are told to announce `known`: a loopback address would be every host's. */
		if (node != -1 || svip_host_loopback(&r->host))
			continue;
		known = &r->host;
		if (good && set_nodes_tell(slot->conf) && addr.family == d->set->node[0].family &&
		    vip_local_on(&addr) == 0)
			t->stranger = r->host;
	}
	if (!here)
		t->known = *known;
	check->absent = here ? 0 : check->absent + 1;
	check->alone = some ? 0 : check->alone + 1;
}
