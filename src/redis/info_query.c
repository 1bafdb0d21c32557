/* SPDX-License-Identifier: BSD-2-Clause */
/* Sends INFO by sections, and joins the replies. Must never make a Redis with keys look empty. */
#include "info_query.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "os/clock.h"
#include "wire/hiredis_codec.h"
#include "wire/resp_reader.h"
#include "wire/sentinel_reply.h"

enum { N_SECTIONS = 8, ERRORSTATS_RETRY_MS = 600000 };

static const char *const names[N_SECTIONS] = { "server", "clients", "memory", "persistence",
	"stats", "replication", "errorstats", "keyspace" };

/*
 * Redis lists only databases with a key, and needs less than 128 bytes for each.
 *
 * A section beyond RESP_BYTES_MAX is not read, as with 5,000 databases in use or thousands of error
 * codes. This line then stands in for Keyspace. Without Errorstats, `status` can miss that Redis
 * refuses writes, until CONFIG RESETSTAT.
 */
static const char least_keyspace[] = "db0:keys=2048\r\n";
_Static_assert(RESP_BYTES_MAX / 128 == 2048, "the bound above");

struct info_query {
	struct rconn *conn;
	struct info_style *style;
	unsigned wanted, pending; /* sections that have yet to be joined, and to be answered */
	rconn_answer *answer;     /* NULL: it has been called */
	uint64_t tag;
	svip_ms asked; /* when the first section was asked for */
	redisReply joined;
};

/* Returns false if out of memory. */
static bool
append_text(redisReply *to, const char *text, size_t len)
{
	char *longer = realloc(to->str, to->len + len + 1);

	if (longer == NULL)
		return false;
	*(char *)mempcpy(longer + to->len, text, len) = '\0';
	to->str = longer;
	to->len += len;
	return true;
}

/* Returns false if the query fails with this reply. */
static bool
join_section(struct info_query *q, unsigned section, const struct redisReply *reply)
{
	if (reply_is_too_large(reply) && section == SECTION_ERRORSTATS) {
		q->style->errorstats_due = q->asked + ERRORSTATS_RETRY_MS;
		return true;
	}
	if (reply_is_too_large(reply) && section == SECTION_KEYSPACE)
		return append_text(&q->joined, least_keyspace, strlen(least_keyspace));
	return reply != NULL && reply->type == REDIS_REPLY_STRING &&
	       append_text(&q->joined, reply->str, reply->len);
}

static void
on_section(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	static const redisReply nil = { .type = REDIS_REPLY_NIL };
	struct info_query *q = (struct info_query *)(uintptr_t)tag;
	unsigned section = q->pending & -q->pending;
	rconn_answer *answer = q->answer;
	bool is_last = q->pending == section;

	q->pending &= ~section;
	q->asked = min_ms(q->asked, asked);
	if (join_section(q, section, reply)) {
		q->wanted &= ~section;
		if (!is_last)
			return;
	}
	if (q->wanted == 0)
		reply = &q->joined;
	else if (reply != NULL && reply->type != REDIS_REPLY_ERROR)
		reply = &nil; /* a part must not pass for the whole */
	q->answer = NULL;
	/* This may close the connection, and then the last section's callback frees the query. */
	if (answer != NULL)
		answer(ctx, q->tag, reply, q->asked);
	if (is_last) {
		free(q->joined.str);
		free(q);
	}
}

static int
queue_one_by_one(struct info_query *q)
{
	int rc = -ENOBUFS;

	for (int i = 0; i < N_SECTIONS; i++) {
		if ((q->wanted >> i & 1) == 0)
			continue;
		rc =
		    rconn_command(q->conn, RCONN_WORDS("INFO", names[i]), on_section, (uintptr_t)q);
		q->pending |= (unsigned)(rc == 0) << i;
	}
	return q->pending != 0 ? 0 : rc;
}

static void
on_all_sections(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	struct info_query *q = (struct info_query *)(uintptr_t)tag;

	if (reply_is_too_large(reply) || reply_is_error(reply, "ERR syntax")) {
		q->style->one_by_one = true;
		if (queue_one_by_one(q) == 0) {
			rconn_flush(q->conn);
			return;
		}
	}
	q->answer(ctx, q->tag, reply, asked);
	free(q);
}

static int
queue_together(struct info_query *q)
{
	const char *words[N_SECTIONS + 2] = { "INFO" };

	for (int i = 0, n = 1; i < N_SECTIONS; i++) {
		if ((q->wanted >> i & 1) != 0)
			words[n++] = names[i];
	}
	return rconn_command(q->conn, words, on_all_sections, (uintptr_t)q);
}

int
info_query_queue(struct rconn *conn, struct info_style *style, unsigned sections,
    rconn_answer *answer, uint64_t tag)
{
	struct info_query *q = malloc(sizeof(*q));
	int rc;

	if (q == NULL)
		return -ENOBUFS;
	if (style->errorstats_due != 0 && clock_ms() < style->errorstats_due)
		sections &= ~(unsigned)SECTION_ERRORSTATS;
	*q = (struct info_query){ .conn = conn,
		.style = style,
		.wanted = sections,
		.answer = answer,
		.tag = tag,
		.asked = SVIP_NEVER,
		.joined.type = REDIS_REPLY_STRING };
	rc = style->one_by_one ? queue_one_by_one(q) : queue_together(q);
	if (rc != 0)
		free(q);
	return rc;
}
