/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Asks each node and each Sentinel about one instance after the other. Must query nothing unless an
 * operator has asked for it, and change nothing.
 */
#include "setup_check.h"

#include <string.h>

#include "address.h"
#include "exposure_check.h"
#include "os/clock.h"
#include "redis/probe.h"
#include "redis/redis_server.h"
#include "runtime/context.h"
#include "runtime/host_names.h"
#include "runtime/ipc_server.h"
#include "setup.h"
#include "wire/readiness_reply.h"

enum {
	ANSWER_MS = 1000,
	STEP_MS = 2,     /* between two instances, so that the queries do not crowd out others */
	LIMIT_MS = 4000, /* no instance is begun after this long */
};

static struct reader {
	struct probe probe;
	bool runs, sentinel;
	bool needs_info; /* it is a Sentinel on this host, and has not been asked for INFO yet */
	int server;      /* in set->node or set->sentinel */
	int instance;
} readers[SVIP_NODES_MAX + SVIP_SENTINELS_MAX];
enum { READERS = sizeof(readers) / sizeof(readers[0]) };

static ev_timer step;
static svip_ms began;
static int n_results;

static void
store(const struct reader *r, enum recommended_key key, int value)
{
	ipc_server_snapshot()->setup[r->instance].value[key][r->server] = value;
}

static void
on_redis(void *ctx, uint64_t key, const struct redisReply *reply, svip_ms asked)
{
	if (reply != NULL)
		store(((struct probe *)ctx)->ctx, (enum recommended_key)key,
		    config_reply_number(reply));
}

static void
on_local_commandstats(void *ctx, uint64_t modules, const struct redisReply *reply, svip_ms asked)
{
	const struct reader *r = ((struct probe *)ctx)->ctx;

	if (reply != NULL)
		ipc_server_snapshot()->setup[r->instance].modules =
		    config_reply_modules_at_start((int)modules, reply);
}

static void
on_local_modules(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	const struct reader *r = ((struct probe *)ctx)->ctx;
	int modules = config_reply_modules(reply);

	if (modules > 0)
		(void)rconn_ask(r->probe.conn, RCONN_WORDS("INFO", "commandstats"),
		    on_local_commandstats, (uint64_t)modules);
}

static void
on_local_info(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	const struct reader *r = ((struct probe *)ctx)->ctx;
	struct setup *s = &ipc_server_snapshot()->setup[r->instance];

	if (reply == NULL)
		return;
	s->answered = true;
	s->accepts_duplicates = config_reply_accepts_duplicates(reply);
	(void)config_reply_file(reply, s->config_file, sizeof(s->config_file));
	/* A plain INFO can exceed the limit for a reply, and Redis 6.2 takes only one section. */
	(void)rconn_ask(r->probe.conn, RCONN_WORDS("INFO", "modules"), on_local_modules, 0);
}

static void
on_sentinel(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	const struct reader *r = ((struct probe *)ctx)->ctx;
	struct readiness_monitor m;

	if (readiness_reply_monitor(reply, &m) != REPLY_FINE)
		return;
	store(r, RECOMMENDED_QUORUM, m.quorum);
	store(r, RECOMMENDED_DOWN_AFTER, m.down_after_ms);
	store(r, RECOMMENDED_FAILOVER_TIMEOUT, m.failover_timeout_ms);
}

static void
on_sentinel_info(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	const struct reader *r = ((struct probe *)ctx)->ctx;
	struct setup_sentinel *s = &ipc_server_snapshot()->setup_sentinel[r->server];

	if (reply == NULL)
		return;
	(void)config_reply_file(reply, s->config_file, sizeof(s->config_file));
	(void)config_reply_field(reply, "process_id", s->pid, sizeof(s->pid));
	s->valkey = config_reply_field(reply, "valkey_version", s->version, sizeof(s->version));
	if (!s->valkey)
		(void)config_reply_field(reply, "redis_version", s->version, sizeof(s->version));
}

static void
ask(struct probe *p)
{
	struct reader *r = p->ctx;

	if (r->needs_info)
		(void)rconn_ask(p->conn, RCONN_WORDS("INFO", "server"), on_sentinel_info, 0);
	r->needs_info = false;
	if (r->sentinel && p->conn != NULL)
		(void)rconn_ask(p->conn,
		    RCONN_WORDS("SENTINEL", "MASTER", context_get()->slot[r->instance].name),
		    on_sentinel, 0);
	/* Redis 6.2 takes one name for each CONFIG GET. */
	for (int key = 0; key < RECOMMENDED_REDIS_KEYS && !r->sentinel && p->conn != NULL; key++)
		(void)rconn_ask(p->conn,
		    RCONN_WORDS("CONFIG", "GET", recommended_name((enum recommended_key)key)),
		    on_redis, (uint64_t)key);
	if (!r->sentinel && r->server == context_get()->set->self && p->conn != NULL)
		(void)rconn_ask(p->conn, RCONN_WORDS("INFO", "server"), on_local_info, 0);
}

/* Gives up on a host that does not answer, so that it delays the check only once. */
static void
on_down(struct probe *p, enum rconn_why why, const char *text)
{
	struct reader *r = p->ctx;

	if (r->sentinel || why == RCONN_CONNECT_TIMEOUT || why == RCONN_UNREACHABLE)
		r->runs = false;
}

static void
begin_next(struct reader *r)
{
	static const struct probe_owner owner = { ANSWER_MS, 0, ask, on_down };
	const struct context *d = context_get();
	const struct set_instance *conf;
	struct svip_host host;

	r->instance = core_after(&d->core, r->instance);
	r->runs = r->instance != -1 && clock_ms() - began < LIMIT_MS;
	if (r->runs && r->sentinel && r->probe.up) {
		ask(&r->probe);
		return;
	}
	probe_close(&r->probe);
	if (!r->runs)
		return;
	conf = d->slot[r->instance].conf;
	host = r->sentinel ? d->set->sentinel[r->server] : setup_redis(d->set, conf, r->server);
	if (r->sentinel && !svip_host_addr(&host, &(struct svip_addr){ 0 })) {
		r->probe.name = d->set->sentinel[r->server].name;
		host_names_recall(&host);
	}
	r->needs_info = r->sentinel && address_is_on_this_host(&host);
	if (host.port != 0)
		(void)probe_open_host(&r->probe, d->loop, &owner,
		    r->sentinel ? &d->set->sentinel_auth : set_redis_auth(d->set, conf), &host);
}

static void
on_begin_next_check(struct ev_loop *loop, ev_timer *timer, int revents)
{
	for (struct reader *r = readers; r < readers + READERS; r++) {
		if (r->runs && (r->probe.conn == NULL || probe_idle(&r->probe)))
			begin_next(r);
	}
	if (clock_ms() - began < LIMIT_MS)
		exposure_check_step();
	else
		exposure_check_stop();
	if (setup_check_runs())
		clock_alarm(loop, &step, STEP_MS);
}

bool
setup_check_runs(void)
{
	for (const struct reader *r = readers; r < readers + READERS; r++) {
		if (r->runs)
			return true;
	}
	return exposure_check_runs();
}

void
setup_check_start(void)
{
	const struct context *d = context_get();

	if (setup_check_runs())
		return;
	setup_check_stop();
	CORE_EACH(i, &d->core) {
		struct setup *s = &ipc_server_snapshot()->setup[i];

		memset(s->value, SETTING_UNKNOWN, sizeof(s->value));
		s->config_file[0] = '\0';
		s->answered = s->exposed = false;
		s->modules = 0;
		s->id = d->slot[i].conf->id;
		n_results = i + 1;
		redis_server_recheck_rewrite(d->redis, i);
	}
	for (int k = 0; k < d->set->n_nodes + d->set->n_sentinels; k++) {
		bool sentinel = k >= d->set->n_nodes;

		readers[k] = (struct reader){ .probe.ctx = &readers[k],
			.runs = true,
			.sentinel = sentinel,
			.server = sentinel ? k - d->set->n_nodes : k,
			.instance = -1 };
	}
	exposure_check_start();
	began = clock_ms();
	ev_init(&step, on_begin_next_check);
	on_begin_next_check(d->loop, &step, 0);
}

void
setup_check_stop(void)
{
	ev_timer_stop(context_get()->loop, &step);
	exposure_check_stop();
	for (struct reader *r = readers; r < readers + READERS; r++) {
		probe_close(&r->probe);
		r->runs = false;
	}
	memset(ipc_server_snapshot()->setup_sentinel, 0,
	    sizeof(ipc_server_snapshot()->setup_sentinel));
	while (n_results > 0)
		ipc_server_snapshot()->setup[--n_results].id = 0;
}
