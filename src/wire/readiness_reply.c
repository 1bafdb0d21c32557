/* SPDX-License-Identifier: BSD-2-Clause */
/* Decodes the replies that only the readiness check needs. Never logs, never allocates. */
#include "readiness_reply.h"

#include "hiredis_codec.h"
#include "replication_reply.h"
#include "reply_in.h"

#include <string.h>

/*
 * A Sentinel that has answered a PING within this time is not counted as down, even with s_down
 * set. With down-after-milliseconds near the ping period, that flag flaps on a healthy link.
 */
enum { SILENT_MS = 3000 };

static bool
field_int(const struct redisReply *r, const char *name, int *out)
{
	struct span value;
	uint64_t n;

	if (!reply_field(r, name, &value) || !reply_number(value, INT64_MAX, &n))
		return false;
	*out = n < INT32_MAX ? (int)n : INT32_MAX;
	return true;
}

enum reply_fault
readiness_reply_monitor(const struct redisReply *r, struct readiness_monitor *out)
{
	enum reply_fault fault = reply_array_fault(r, 2);
	struct span state;

	memset(out, 0, sizeof(*out));
	if (fault != REPLY_FINE)
		return fault;
	if (reply_field(r, "failover-state", &state))
		svip_clean(state.at, state.len, out->failover_state, sizeof(out->failover_state));
	return field_int(r, "quorum", &out->quorum) &&
	               field_int(r, "down-after-milliseconds", &out->down_after_ms) &&
	               field_int(r, "failover-timeout", &out->failover_timeout_ms) &&
	               field_int(r, "num-slaves", &out->replicas)
	           ? REPLY_FINE
	           : REPLY_MISSING_FIELD;
}

enum reply_fault
readiness_reply_voters(const struct redisReply *r, struct readiness_voters *out)
{
	struct sentinel_other other[REPLY_SENTINELS_MAX];
	enum reply_fault fault = sentinel_reply_sentinels(r, other, &out->n);
	struct span value;
	int silent_ms;

	if (fault != REPLY_FINE)
		out->n = 0;
	for (int i = 0; i < out->n; i++) {
		struct readiness_voter *v = &out->voter[i];

		v->who = other[i];
		v->down =
		    reply_field(r->element[i], "flags", &value) && reply_has_flag(value, "s_down");
		if (field_int(r->element[i], "last-ok-ping-reply", &silent_ms) &&
		    silent_ms < SILENT_MS)
			v->down = false;
		if (!reply_field(r->element[i], "voted-leader-epoch", &value) ||
		    !reply_number(value, INT64_MAX, &v->voted_epoch))
			v->voted_epoch = 0;
	}
	return fault;
}

/* Returns the number in an INFO value of the form "4711" or "count=4711,...", or 0. */
static uint64_t
info_number(struct span value)
{
	struct span item, name;
	uint64_t n;

	if (!reply_next(&value, ',', &item))
		return 0;
	if (reply_begins(item, "count="))
		(void)reply_next(&item, '=', &name);
	return reply_number(item, INT64_MAX, &n) ? n : 0;
}

/*
 * Returns true if a redis_version such as "6.0.16" is below 6.2. Valkey reports 7.2.4 in that
 * field.
 */
static bool
is_before_6_2(struct span version)
{
	int number;

	return reply_version(version, &number) && number < REPLY_VERSION(6, 2, 0);
}

void
readiness_reply_writes(const struct redisReply *r, struct readiness_writes *out)
{
	uint64_t uncounted = 0;
	const struct {
		const char *name;
		uint64_t *to;
	} numbers[] = {
		{ "used_memory", &out->used_memory },
		{ "maxmemory", &out->maxmemory },
		{ "mem_not_counted_for_evict", &uncounted },
		{ "mem_clients_normal", &out->client_buffers },
		{ "evicted_keys", &out->evicted },
		{ "unexpected_error_replies", &out->rejected },
		{ "connected_clients", &out->clients },
		{ "blocked_clients", &out->blocked_clients },
		{ "client_recent_max_input_buffer", &out->largest_input },
		{ "maxclients", &out->maxclients },
		{ "server_time_usec", &out->time_us },
		{ "tcp_port", &out->port },
		{ "errorstat_NOPERM", &out->denied },
		{ "errorstat_WRONGPASS", &out->failed_logins },
		{ "errorstat_MISCONF", &out->refused[REFUSAL_MISCONF] },
		{ "errorstat_OOM", &out->refused[REFUSAL_OOM] },
		{ "errorstat_NOREPLICAS", &out->refused[REFUSAL_NOREPLICAS] },
	};
	struct span info, name, value;

	memset(out, 0, sizeof(*out));
	if (!reply_span(r, &info))
		return;
	while (reply_next(&info, '\n', &value)) {
		if (value.len > 0 && value.at[value.len - 1] == '\r')
			value.len--;
		if (!reply_next(&value, ':', &name))
			continue;
		out->cannot_pause |= reply_is(name, "redis_version") && is_before_6_2(value);
		if (reply_is(name, "maxmemory_policy"))
			svip_clean(value.at, value.len, out->policy, sizeof(out->policy));
		if (reply_is(name, "master_failover_state"))
			out->in_failover = reply_is(value, "waiting-for-sync") ||
			                   reply_is(value, "failover-in-progress");
		for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++) {
			if (name.len > 0 && name.at[0] == numbers[i].name[0] &&
			    reply_is(name, numbers[i].name))
				*numbers[i].to = info_number(value);
		}
	}
	out->aof_error = replication_reply_aof(r) == AOF_FAILING;
	out->noeviction = strcmp(out->policy, "noeviction") == 0;
	out->used_memory -= uncounted < out->used_memory ? uncounted : out->used_memory;
}

int
readiness_reply_words(const struct redisReply *r, char *out, size_t size)
{
	struct span word;
	size_t used = 0;

	if (!reply_is_array(r, 1))
		return -1;
	for (size_t i = 0; i < r->elements; i++) {
		if (!reply_span(r->element[i], &word))
			return -1;
		if (i > 0 && ++used < size)
			out[used - 1] = ' ';
		if (used < size)
			svip_clean(word.at, word.len, out + used, size - used);
		used += word.len;
	}
	return (int)used;
}

bool
readiness_reply_unknown_command(const struct redisReply *r)
{
	return r != NULL && r->type == REDIS_REPLY_ERROR && r->str != NULL &&
	       reply_begins((struct span){ r->str, r->len }, "ERR unknown command");
}
