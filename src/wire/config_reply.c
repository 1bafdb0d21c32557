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
