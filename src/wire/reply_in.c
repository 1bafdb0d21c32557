/* SPDX-License-Identifier: BSD-2-Clause */
/* The pieces of replies: texts, numbers, fields, endpoints. Must not know what a reply is about. */
#include "reply_in.h"

#include "hiredis_codec.h"

#include <string.h>

bool
reply_span(const struct redisReply *r, struct span *s)
{
	if (r == NULL || (r->type != REDIS_REPLY_STRING && r->type != REDIS_REPLY_STATUS))
		return false;
	*s = (struct span){ r->str, r->len };
	return s->at != NULL;
}

bool
reply_says(const struct redisReply *r, const char *word)
{
	struct span s;

	return reply_span(r, &s) && reply_is(s, word);
}

bool
reply_is_array(const struct redisReply *r, size_t at_least)
{
	return r != NULL && r->type == REDIS_REPLY_ARRAY && r->elements >= at_least;
}

static enum reply_fault
fault_of_error(struct span s)
{
	if (reply_begins(s, "LOADING"))
		return REPLY_LOADING;
	if (reply_begins(s, "BUSY "))
		return REPLY_BUSY;
	if (reply_begins(s, "NOAUTH") || reply_begins(s, "WRONGPASS"))
		return REPLY_NO_AUTH;
	if (reply_begins(s, "ERR max number of clients"))
		return REPLY_FULL;
	if (reply_begins(s, "NOPERM"))
		return REPLY_NO_PERMISSION;
	if (reply_begins(s, "ERR No such master"))
		return REPLY_UNKNOWN_MASTER;
	if (reply_begins(s, "ERR unknown command"))
		return REPLY_NO_SENTINEL;
	return REPLY_ERROR;
}

enum reply_fault
reply_array_fault(const struct redisReply *r, size_t at_least)
{
	if (r == NULL)
		return REPLY_NO_CONNECTION;
	if (r->type == REDIS_REPLY_ERROR && r->str != NULL)
		return fault_of_error((struct span){ r->str, r->len });
	return reply_is_array(r, at_least) ? REPLY_FINE : REPLY_WRONG_TYPE;
}

bool
reply_number(struct span s, uint64_t max, uint64_t *out)
{
	uint64_t v = 0;

	if (s.len == 0 || s.len > 19)
		return false;
	for (size_t i = 0; i < s.len; i++) {
		if (s.at[i] < '0' || s.at[i] > '9')
			return false;
		v = v * 10 + (uint64_t)(s.at[i] - '0'); /* 19 digits cannot overflow */
	}
	if (v > max)
		return false;
	*out = v;
	return true;
}

enum reply_fault
reply_host(struct span name, struct span port, struct svip_host *out)
{
	struct svip_addr addr;
	char text[SVIP_HOST_MAX];
	uint64_t number;

	if (!reply_number(port, UINT16_MAX, &number) || number == 0)
		return REPLY_BAD_PORT;
	if (name.len == 0 || name.len >= sizeof(text))
		return REPLY_BAD_HOST;
	for (size_t i = 0; i < name.len; i++)
		if (name.at[i] <= ' ' || name.at[i] > '~' || name.at[i] == '[' || name.at[i] == '/')
			return REPLY_BAD_HOST;
	memcpy(text, name.at, name.len);
	text[name.len] = '\0';
	if (strchr(text, ':') != NULL && !svip_addr_parse(text, &addr))
		return REPLY_BAD_HOST;
	return svip_host_parse(text, (uint16_t)number, out) ? REPLY_FINE : REPLY_BAD_HOST;
}

bool
reply_field(const struct redisReply *r, const char *name, struct span *value)
{
	size_t len = strlen(name);
	struct span key;

	for (size_t i = 0; i + 1 < r->elements; i += 2) {
		if (reply_span(r->element[i], &key) && key.len == len &&
		    memcmp(key.at, name, len) == 0)
			return reply_span(r->element[i + 1], value);
	}
	return false;
}

svip_ms
reply_age(const struct redisReply *r, const char *name)
{
	/* 34 years. A greater age counts from 1970, and means that the event has never happened. */
	static const uint64_t most_ms = (uint64_t)1 << 40;
	struct span value;
	uint64_t ms;

	return reply_field(r, name, &value) && reply_number(value, most_ms, &ms) ? (svip_ms)ms : 0;
}

svip_ms
reply_negative_age(const struct redisReply *r, const char *name)
{
	/* 550 years, so that a clock that has gone back to 1970 counts, too. */
	static const uint64_t most_ms = (uint64_t)1 << 44;
	struct span value;
	uint64_t ms;

	if (!reply_field(r, name, &value) || !reply_begins(value, "-"))
		return 0;
	value = (struct span){ value.at + 1, value.len - 1 };
	return reply_number(value, most_ms, &ms) ? (svip_ms)ms : 0;
}

bool
reply_version(struct span text, int *out)
{
	struct span part;
	uint64_t number[3] = { 0 };

	for (int i = 0; i < 3; i++) {
		if ((!reply_next(&text, '.', &part) || !reply_number(part, 999, &number[i])) &&
		    i < 2)
			return false;
	}
	*out = (int)REPLY_VERSION(number[0], number[1], number[2]);
	return true;
}

bool
reply_next(struct span *rest, char end, struct span *piece)
{
	const char *at;

	if (rest->len == 0)
		return false;
	at = memchr(rest->at, end, rest->len);
	piece->at = rest->at;
	piece->len = at != NULL ? (size_t)(at - rest->at) : rest->len;
	rest->at += piece->len + (at != NULL);
	rest->len -= piece->len + (at != NULL);
	return true;
}

bool
reply_has_flag(struct span flags, const char *flag)
{
	struct span word;

	while (reply_next(&flags, ',', &word)) {
		if (reply_is(word, flag))
			return true;
	}
	return false;
}
