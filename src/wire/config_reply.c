/* SPDX-License-Identifier: BSD-2-Clause */
/* Decodes the values of Redis' settings. Never logs, never allocates. */
#include "config_reply.h"

#include "hiredis_codec.h"
#include "reply_in.h"

int
config_reply_text(const struct redisReply *r, char *out, size_t size)
{
	struct span value;

	if (!reply_is_array(r, 2) || !reply_span(r->element[1], &value))
		return SETTING_UNKNOWN;
	if (size > 0)
		svip_clean(value.at, value.len, out, size);
	return (int)value.len;
}

const char *
config_reply_secret(const struct redisReply *r, size_t *length)
{
	if (config_reply_text(r, NULL, 0) == SETTING_UNKNOWN)
		return NULL;
	*length = r->element[1]->len;
	return r->element[1]->str;
}

bool
config_reply_lacks_password(const struct redisReply *r, const char *digits)
{
	struct span hash;

	if (!reply_is_array(r, 4) || !reply_says(r->element[2], "passwords") ||
	    !reply_is_array(r->element[3], 1))
		return false;
	for (size_t i = 0; i < r->element[3]->elements; i++) {
		if (!reply_span(r->element[3]->element[i], &hash) || reply_begins(hash, digits))
			return false;
	}
	return true;
}

int
config_value_number(const char *text)
{
	struct span value;
	uint64_t n;

	if (text == NULL)
		return SETTING_UNKNOWN;
	value = (struct span){ text, strlen(text) };
	if (value.len == 0 || reply_is(value, "no"))
		return 0;
	if (reply_is(value, "yes"))
		return 1;
	return reply_number(value, INT32_MAX, &n) ? (int)n : SETTING_UNKNOWN;
}

int
config_reply_number(const struct redisReply *r)
{
	char text[16];
	int length = config_reply_text(r, text, sizeof(text));

	return config_value_number(length >= 0 && length < (int)sizeof(text) ? text : NULL);
}

int
config_reply_port(const struct redisReply *r)
{
	int port = config_reply_number(r);

	if (r != NULL && r->type == REDIS_REPLY_ARRAY && r->elements == 0)
		return 0;
	return port <= UINT16_MAX ? port : SETTING_UNKNOWN;
}

bool
config_reply_file(const struct redisReply *r, char *out, size_t size)
{
	static const char field[] = "config_file:";
	struct span info, line;

	if (!reply_span(r, &info))
		return false;
	while (reply_next(&info, '\n', &line)) {
		size_t length;

		if (!reply_begins(line, "config_file:/"))
			continue;
		length = line.len - strlen(field) - (line.at[line.len - 1] == '\r');
		if (length >= size)
			return false;
		memcpy(out, line.at + strlen(field), length);
		out[length] = '\0';
		return true;
	}
	return false;
}

bool
config_reply_field(const struct redisReply *r, const char *name, char *out, size_t size)
{
	struct span info, line, field, value;

	if (!reply_span(r, &info))
		return false;
	while (reply_next(&info, '\n', &line)) {
		if (!reply_next(&line, ':', &field) || !reply_is(field, name))
			continue;
		if (!reply_next(&line, '\r', &value) || value.len >= size)
			return false;
		svip_clean(value.at, value.len, out, size);
		return true;
	}
	return false;
}

bool
config_reply_accepts_duplicates(const struct redisReply *r)
{
	struct span info, line, name, major;
	uint64_t number;

	if (!reply_span(r, &info))
		return false;
	while (reply_next(&info, '\n', &line)) {
		if (reply_next(&line, ':', &name) && reply_is(name, "redis_version"))
			return reply_next(&line, '.', &major) &&
			       reply_number(major, INT32_MAX, &number) && number < 7;
	}
	return false;
}

int
config_reply_modules(const struct redisReply *r)
{
	struct span info, line;
	int n = 0;

	if (!reply_span(r, &info))
		return 0;
	/* Redis 8 has vector sets built in, and Valkey 9.1 Lua. A rewrite leaves them out. */
	while (reply_next(&info, '\n', &line))
		n += reply_begins(line, "module:name=") &&
		     !reply_begins(line, "module:name=vectorset,") &&
		     !reply_begins(line, "module:name=lua,");
	return n;
}

/* Returns the calls that have succeeded, from text such as "calls=2,usec=9,failed_calls=1". */
static int64_t
count_successes(struct span fields)
{
	struct span value, name;
	int64_t successes = 0;
	uint64_t n;

	while (reply_next(&fields, ',', &value)) {
		if (!reply_next(&value, '=', &name) || !reply_number(value, INT32_MAX, &n))
			continue;
		if (reply_is(name, "calls"))
			successes += (int64_t)n;
		else if (reply_is(name, "failed_calls"))
			successes -= (int64_t)n;
	}
	return successes;
}

int
config_reply_modules_at_start(int modules, const struct redisReply *commandstats)
{
	struct span info, rest, line, name;
	int64_t added = 0;

	if (!reply_span(commandstats, &info))
		return modules;
	while (reply_next(&info, '\n', &rest)) {
		if (!reply_next(&rest, '\r', &line) || !reply_next(&line, ':', &name))
			continue;
		if (reply_begins(name, "cmdstat_module|load")) /* also LOADEX */
			added += count_successes(line);
		else if (reply_is(name, "cmdstat_module|unload"))
			added -= count_successes(line);
	}
	return added <= 0 ? modules : added < modules ? modules - (int)added : 0;
}

int
config_reply_rewrites(const struct redisReply *commandstats)
{
	struct span info, rest, line, name;
	int64_t n = 0;

	if (!reply_span(commandstats, &info))
		return -1;
	while (reply_next(&info, '\n', &rest)) {
		if (reply_next(&rest, '\r', &line) && reply_next(&line, ':', &name) &&
		    reply_is(name, "cmdstat_config|rewrite"))
			n = count_successes(line);
	}
	return n >= 0 && n <= INT32_MAX ? (int)n : -1;
}
