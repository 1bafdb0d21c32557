/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sends PING without a login to each Sentinel and Redis on this host. Must not judge by svipd's own
 * login, because the default user may need no password although svipd's user does.
 */
#include "exposure_check.h"

#include "address.h"
#include "net/listen_probe.h"
#include "redis/probe.h"
#include "runtime/context.h"
#include "runtime/host_names.h"
#include "runtime/ipc_server.h"
#include "wire/hiredis_codec.h"

enum { ANSWER_MS = 1000 };

static struct {
	bool runs;
	int sentinel, instance; /* the last one that was begun */
	struct probe probe;
	struct set_auth anonymous;
	bool *exposed; /* where the running probe's result goes */
} e;

static bool
listens_everywhere(uint16_t port)
{
	static const struct svip_addr any4 = { .family = 4 }, any6 = { .family = 6 };

	return listen_probe_at(&any4, port) == 1 || listen_probe_at(&any6, port) == 1;
}

static void
on_ping_reply(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	if (reply == NULL)
		return;
	*e.exposed = reply->type == REDIS_REPLY_STATUS;
	probe_close(&e.probe);
}

static void
send_ping(struct probe *p)
{
	if (rconn_ask(p->conn, RCONN_WORDS("PING"), on_ping_reply, 0) != 0)
		probe_close(p);
}

static void
probe_server(const struct svip_host *host, const struct set_auth *auth, bool *exposed)
{
	static const struct probe_owner owner = { ANSWER_MS, 0, send_ping, NULL };
	const struct context *d = context_get();
	struct svip_addr addr;

	if (!svip_host_addr(host, &addr) || !listens_everywhere(host->port))
		return;
	/* Protected mode admits a client from loopback, but keeps strangers out. */
	if (svip_addr_loopback(&addr))
		addr = d->set->node[d->set->self];
	e.anonymous.tls = auth->tls;
	e.exposed = exposed;
	(void)probe_open(&e.probe, d->loop, &owner, &e.anonymous, &addr, host->port);
}

static void
probe_sentinel(const struct settings *set, int sentinel)
{
	struct svip_host host = set->sentinel[sentinel];

	e.probe.name = NULL;
	if (!svip_host_addr(&host, &(struct svip_addr){ 0 })) {
		e.probe.name = set->sentinel[sentinel].name;
		host_names_recall(&host);
	}
	if (address_is_on_this_host(&host))
		probe_server(&host, &set->sentinel_auth,
		    &ipc_server_snapshot()->setup_sentinel[sentinel].exposed);
}

static void
probe_redis(const struct settings *set, int instance)
{
	const struct set_instance *conf = slot_of(instance)->conf;

	e.probe.name = conf->redis.name;
	probe_server(&conf->redis, set_redis_auth(set, conf),
	    &ipc_server_snapshot()->setup[instance].exposed);
}

void
exposure_check_start(void)
{
	e.runs = true;
	e.sentinel = e.instance = -1;
}

void
exposure_check_step(void)
{
	const struct context *d = context_get();

	if (!e.runs || e.probe.conn != NULL)
		return;
	if (e.sentinel + 1 < d->set->n_sentinels) {
		probe_sentinel(d->set, ++e.sentinel);
		return;
	}
	e.instance = core_after(&d->core, e.instance);
	e.runs = e.instance != -1;
	if (e.runs)
		probe_redis(d->set, e.instance);
}

bool
exposure_check_runs(void)
{
	return e.runs;
}

void
exposure_check_stop(void)
{
	probe_close(&e.probe);
	e.runs = false;
}
