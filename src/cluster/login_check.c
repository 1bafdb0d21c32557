/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Tests a new login at one Sentinel or Redis per heartbeat, and never more often. The results
 * appear in `svipctl why`. Must not decide anything.
 */
#include "login_check.h"

#include <stdio.h>
#include <string.h>

#include "master.h"
#include "os/clock.h"
#include "redis/auth_probe.h"
#include "redis/sentinel.h"
#include "runtime/context.h"
#include "runtime/host_names.h"

/*
 * Minimum interval between two tests of one server. With a thousand instances a round takes
 * minutes.
 */
enum { LOOK_MS = 10000 };

static struct shown_certificates by_sentinel[SVIP_SENTINELS_MAX];

static void
remember(struct shown_certificates *to, const struct svip_host *host, struct tls_expiry expiry)
{
	if (expiry.certificate != 0)
		*to = (struct shown_certificates){ svip_host_id(host), expiry };
}

static struct tls_expiry
recall(const struct shown_certificates *from, const struct svip_host *host,
    const struct set_auth *auth)
{
	return auth->tls != NULL && from->host == svip_host_id(host) ? from->expiry
	                                                             : (struct tls_expiry){ 0 };
}

struct tls_expiry
login_check_sentinel_expiry(int sentinel)
{
	const struct settings *set = context_get()->set;

	return recall(&by_sentinel[sentinel], &set->sentinel[sentinel], &set->sentinel_auth);
}

struct tls_expiry
login_check_redis_expiry(int instance)
{
	const struct context *d = context_get();

	return recall(&master_of(instance)->certificates, &d->slot[instance].conf->redis,
	    set_redis_auth(d->set, d->slot[instance].conf));
}

static void
on_login(int instance, enum conn_error code, const char *text, struct tls_expiry expiry)
{
	struct context *d = context_get();

	if (!d->core.inst[instance].used)
		return;
	remember(&master_of(instance)->certificates, &d->slot[instance].conf->redis, expiry);
	slot_error_set(d->slot[instance].errors->login, text);
	/* Write only on a change, so that an unused memory page stays unallocated. */
	if (d->slot[instance].errors->login_code != code)
		d->slot[instance].errors->login_code = code;
}

static svip_ms next_login[SVIP_SENTINELS_MAX]; /* when each Sentinel's next test is due */

static bool
has_name(const struct svip_host *host)
{
	return !svip_host_addr(host, &(struct svip_addr){ 0 });
}

/*
 * Records a Sentinel's test login. An error is ignored if the Sentinel is listed by name, because
 * svipd's permanent connection may use another address of that name.
 */
static void
on_sentinel_login(int sentinel, enum conn_error code, const char *text, struct tls_expiry expiry)
{
	struct context *d = context_get();

	remember(&by_sentinel[sentinel], &d->set->sentinel[sentinel], expiry);
	if (has_name(&d->set->sentinel[sentinel]))
		return;
	d->sentinel_login_code[sentinel] = code;
	snprintf(d->sentinel_login[sentinel], SVIP_TEXT_MAX, "%s", text);
}

/*
 * Starts a test login at the Sentinel, and returns true if it has begun. A Sentinel that is listed
 * by host name is probed only with TLS, to read its certificate.
 */
static bool
probe_sentinel(const struct context *d, int sentinel)
{
	struct svip_host host = d->set->sentinel[sentinel];
	const char *name = has_name(&host) ? d->set->sentinel[sentinel].name : NULL;

	if (name != NULL && (d->set->sentinel_auth.tls == NULL || !host_names_resolve(&host)))
		return false;
	return auth_probe_try(
	    d->loop, &host, name, &d->set->sentinel_auth, "PING", on_sentinel_login, sentinel);
}

/* Tests whether the next Sentinel that is due would accept a new connection. Returns true if a
 * probe has begun. */
static bool
try_sentinel(const struct context *d, svip_ms now)
{
	static int at;

	for (int k = 0; k < d->set->n_sentinels; k++) {
		int sentinel = at = (at + 1) % d->set->n_sentinels;

		if (now < next_login[sentinel] || !sentinel_connected(d->sentinels, sentinel) ||
		    !probe_sentinel(d, sentinel))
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

		if (!d->core.inst[s].used || now < master_of(s)->login_due)
			continue;
		if (auth_probe_try(d->loop, &slot->conf->redis, NULL,
		        set_redis_auth(d->set, slot->conf), "ROLE", on_login, s))
			master_of(s)->login_due = now + LOOK_MS;
		return;
	}
}

void
login_check_soon(void)
{
	struct context *d = context_get();

	/* The list of servers may have changed. */
	auth_probe_stop();
	memset(next_login, 0, sizeof(next_login));
	memset(d->sentinel_login, 0, sizeof(d->sentinel_login));
	CORE_EACH(s, &d->core)
		master_of(s)->login_due = 0;
}
