/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What all connections to one Sentinel share: its address, its identity, and the tags that match
 * replies to instances. Must send no command but SENTINEL MYID.
 */
#include "sentinel_in.h"

#include "os/clock.h"
#include "wire/hiredis_codec.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

/*
 * Returns the tag that identifies an instance in replies. The low 16 bits are its index. The high
 * 32 bits are a serial, because the index may be reused before the reply arrives.
 */
uint64_t
sentinel_tag(const struct sentinels *set, int instance)
{
	return (uint64_t)set->instance[instance].serial << 32 | (uint32_t)instance;
}

int
sentinel_tag_instance(const struct sentinels *set, uint64_t tag)
{
	uint32_t serial = (uint32_t)(tag >> 32), i = (uint16_t)tag;

	if (serial == 0 || i >= (uint32_t)set->instances_end || set->instance[i].serial != serial)
		return -1;
	return (int)i;
}

/* ---- address ---- */

static void
add_address(struct server *s, const struct svip_addr *a)
{
	if (s->n_addrs < RESOLVER_ADDRESSES_MAX && svip_addr_find(a, s->addr, s->n_addrs) == -1)
		s->addr[s->n_addrs++] = *a;
}

static void
on_resolved(void *ctx, const struct svip_addr *list, int n, const char *why)
{
	struct server *s = ctx;
	const struct settings *conf = s->set->conf;
	bool known = s->lookup_error[0] != '\0', first = s->n_addrs == 0;

	s->resolver = NULL;
	s->lookup_error[0] = '\0';
	/* The lookup has failed. The previous addresses stay in use. */
	if (n == 0) {
		svip_clean(why, strlen(why), s->lookup_error, sizeof(s->lookup_error));
		if (!known)
			log_warning(
			    "sentinel %s: waiting for its address: %s", s->text, s->lookup_error);
		return;
	}
	s->n_addrs = 0;
	for (int i = 0; i < n; i++) {
		/*
		 * For a loopback address try this node's own address first, because Debian's
		 * /etc/hosts maps the host's own name to 127.0.1.1.
		 */
		if (conf->n_nodes > 1 && svip_addr_loopback(&list[i]))
			add_address(s, &conf->node[conf->self]);
		add_address(s, &list[i]);
	}
	s->good = 0;
	s->must_resolve = false;
	s->name.again = SVIP_LONG_AGO;
	if (!first)
		return;
	/* Connect at once: a master that has restarted with svipd can't be checked before that. */
	for (int k = 0; k < QUERIES; k++)
		rkeep_retry(&s->query[k].keep);
	rkeep_retry(&s->sub);
}

static void
look_up(struct server *s)
{
	svip_ms now = clock_ms();

	if (s->resolver != NULL || now - s->looked_up < RESOLVE_AGAIN_MS)
		return;
	s->looked_up = now;
	s->resolver = resolver_start(s->set->loop, s->host.name, on_resolved, s);
	if (s->resolver == NULL)
		snprintf(s->lookup_error, sizeof(s->lookup_error), "%s", strerror(errno));
}

/*
 * Chooses the address to connect to. They are tried in turn, starting with the one that worked
 * last.
 */
bool
sentinel_where(struct rkeep *k, struct rconn_conf *conf)
{
	struct server *s = k->ctx;

	if (s->must_resolve)
		look_up(s);
	if (s->n_addrs == 0)
		return false;
	*conf = (struct rconn_conf){ .addr = s->addr[(s->good + k->failures) % s->n_addrs],
		.port = s->host.port,
		.host = s->host.name,
		.auth = &s->set->conf->sentinel_auth,
		.command_ms = s->set->command_ms };
	return true;
}

void
sentinel_where_failed(struct rkeep *k, bool was_up)
{
	struct server *s = k->ctx;

	/*
	 * Resolve the name again once all its addresses have failed, even if they accept
	 * connections.
	 */
	if (k->failures >= s->n_addrs + was_up)
		s->must_resolve = !s->numeric;
}

/* ---- identity ---- */

/*
 * Checks the reply to SENTINEL MYID (Redis 6.2). Two entries of `sentinels` must not reach one
 * Sentinel, whose vote would count twice. One entry's connections must not reach two, because the
 * events of one prove nothing about the other. Returns why the connection is refused, or NULL.
 */
static const char *
refusal(const struct rkeep *k, const struct redisReply *reply, enum conn_error *code)
{
	static char why[REPLY_TEXT_MAX];
	struct server *s = k->ctx;
	const struct sentinels *set = s->set;
	bool second = k == &s->sub || (s->query[0].keep.up && s->query[1].keep.up), another;
	char id[ID_MAX];

	if (s->name.why[0] != '\0')
		return s->name.why;
	if (reply->type != REDIS_REPLY_STRING || reply->len == 0 || reply->len >= sizeof(id))
		/* Accept a Sentinel that gives no id: it is too old, or its ACL forbids MYID. */
		return NULL;
	svip_clean(reply->str, reply->len, id, sizeof(id));
	another = s->id[0] != '\0' && strcmp(s->id, id) != 0;
	if (second && another)
		return "the connections to this entry reach different Sentinels";
	set->owner->identity(s->index, id);
	for (int i = 0; i < set->n_servers; i++) {
		/*
		 * Look for another entry with this id in the same configuration only: during a
		 * change, the old and the new one may list a Sentinel under different names.
		 */
		if (i == s->index || (set->server[i]->lists & s->lists) == 0 ||
		    strcmp(set->server[i]->id, id) != 0)
			continue;
		snprintf(why, sizeof(why), "it is the same Sentinel as %s", set->server[i]->text);
		*code = CONN_ERROR_DUPLICATE;
		return why;
	}
	if (another && s->sub.up)
		rkeep_fail(&s->sub, RCONN_CLOSED, "a different Sentinel now answers there", false);
	memcpy(s->id, id, sizeof(id));
	return NULL;
}

static void
on_id(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	struct rkeep *k = ctx;
	enum conn_error code = CONN_ERROR_NONE;
	const char *why = reply != NULL ? refusal(k, reply, &code) : NULL;

	if (why != NULL) {
		rkeep_fail(k, RCONN_PROTOCOL, why, true);
		k->error = code;
	}
}

void
sentinel_greet(struct rkeep *k)
{
	struct server *s = k->ctx;

	s->good = (s->good + k->failures) % s->n_addrs;
	rconn_command(k->conn, RCONN_WORDS("SENTINEL", "MYID"), on_id, 0);
}

void
sentinel_session(struct server *s)
{
	const struct sentinel_owner *owner = s->set->owner;

	owner->session(s->index);
	if (s->listening)
		owner->listening(s->index);
}
