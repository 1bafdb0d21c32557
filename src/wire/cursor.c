/* SPDX-License-Identifier: BSD-2-Clause */
/* Bounded reading and writing of packets. Must not look beyond the bytes it was given. */
#include "cursor.h"

#include <string.h>

void
cursor_read(struct cursor *c, const uint8_t *in, size_t size)
{
	*c = (struct cursor){ .in = in, .size = size };
}

void
cursor_write(struct cursor *c, uint8_t *out, size_t size)
{
	*c = (struct cursor){ .out = out, .size = size };
}

size_t
cursor_left(const struct cursor *c)
{
	return c->bad ? 0 : c->size - c->at;
}

/*
 * Advances by len bytes, and sets *at to their offset. `may` is false if the cursor is for the
 * other direction. Returns false and sets `bad` in that case, or if too few bytes are left.
 */
static bool
advance(struct cursor *c, bool may, size_t len, size_t *at)
{
	if (!may || len > cursor_left(c)) {
		c->bad = true;
		return false;
	}
	*at = c->at;
	c->at += len;
	return true;
}

void
cursor_get(struct cursor *c, void *to, size_t len)
{
	size_t at;

	if (advance(c, c->in != NULL, len, &at))
		memcpy(to, c->in + at, len);
	else
		memset(to, 0, len);
}

void
cursor_skip(struct cursor *c, size_t len)
{
	size_t at;

	if (advance(c, true, len, &at) && c->out != NULL)
		memset(c->out + at, 0, len);
}

uint64_t
cursor_get_number(struct cursor *c, size_t len)
{
	uint8_t b[8];
	uint64_t v = 0;

	cursor_get(c, b, len);
	for (size_t i = 0; i < len; i++)
		v = v << 8 | b[i];
	return v;
}

void
cursor_put(struct cursor *c, const uint8_t *from, size_t len)
{
	size_t at;

	if (advance(c, c->out != NULL, len, &at))
		memcpy(c->out + at, from, len);
}

void
cursor_put_number(struct cursor *c, uint64_t v, size_t len)
{
	uint8_t b[8];

	for (size_t i = len; i > 0; i--, v >>= 8)
		b[i - 1] = (uint8_t)v;
	cursor_put(c, b, len);
}
