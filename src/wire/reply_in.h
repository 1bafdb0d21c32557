/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Helpers shared by the parsers of Sentinel's and Redis' replies. No other file may include this.
 */
#ifndef WIRE_REPLY_IN_H
#define WIRE_REPLY_IN_H

#include <string.h>

#include "sentinel_reply.h"

/* A string within a reply. It is not NUL-terminated. */
struct span {
	const char *at;
	size_t len;
};

/* These two are inline, so that the compiler can measure a constant word. */
static inline bool
reply_is(struct span s, const char *word)
{
	return s.len == strlen(word) && memcmp(s.at, word, s.len) == 0;
}

static inline bool
reply_begins(struct span s, const char *word)
{
	return s.len >= strlen(word) && memcmp(s.at, word, strlen(word)) == 0;
}

/* Gets the text of a string or status reply. Returns false for any other reply. */
bool reply_span(const struct redisReply *, struct span *);
/* Returns true if the reply is a string or status with exactly this text. */
bool reply_says(const struct redisReply *, const char *word);
bool reply_is_array(const struct redisReply *, size_t at_least);

/* Returns REPLY_FINE for an array of at least this many elements, or else the fault. */
enum reply_fault reply_array_fault(const struct redisReply *, size_t at_least);

/* Parses plain decimal digits up to max. Returns false for anything else. */
bool reply_number(struct span, uint64_t max, uint64_t *out);

#define REPLY_VERSION(major, minor, patch) ((major)*1000000 + (minor)*1000 + (patch))
/* Parses a version such as "9.2.1" into a REPLY_VERSION(). A missing patch level counts as 0. */
bool reply_version(struct span, int *out);

/*
 * Parses a host and a port that the reply gives as separate fields. Refuses a name with a port or
 * brackets, such as "1.2.3.4:5" or "[::1]".
 */
enum reply_fault reply_host(struct span name, struct span port, struct svip_host *out);
struct reply_upstream reply_upstream(struct span name, struct span port, bool linked);

/* Finds a field's value in a flat array of names and values. Returns false if it is missing. */
bool reply_field(const struct redisReply *, const char *name, struct span *value);

/* Returns such a field that is an age in milliseconds, or 0 if it is missing or invalid. */
svip_ms reply_age(const struct redisReply *, const char *name);
/* Returns by how many milliseconds such an age is below zero, or 0 if it is not negative. */
svip_ms reply_negative_age(const struct redisReply *, const char *name);

/*
 * Splits the text before the next `end` off *rest, and skips that `end`. Returns false if *rest is
 * empty.
 */
bool reply_next(struct span *rest, char end, struct span *piece);

/* Returns true if the comma-separated list has this flag. */
bool reply_has_flag(struct span flags, const char *flag);

#endif
