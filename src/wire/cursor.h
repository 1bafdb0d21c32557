/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * A bounds-checked cursor over the bytes of a packet. Numbers are big-endian. It must not know any
 * packet's layout.
 *
 * Errors are sticky: once a field does not fit, `bad` stays set, reads give zeros and writes are
 * dropped. So a caller may read a whole record and check `bad` once.
 */
#ifndef WIRE_CURSOR_H
#define WIRE_CURSOR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct cursor {
	const uint8_t *in; /* NULL when writing */
	uint8_t *out;      /* NULL when reading */
	size_t size, at;   /* at <= size */
	bool bad;
};

/* Start reading or writing these bytes, which the cursor neither copies nor owns. */
void cursor_read(struct cursor *, const uint8_t *in, size_t size);
void cursor_write(struct cursor *, uint8_t *out, size_t size);

/* Bytes that can still be read or written. */
size_t cursor_left(const struct cursor *);

/* Skips len bytes; when writing it makes them zeros. */
void cursor_skip(struct cursor *, size_t len);

void cursor_get(struct cursor *, void *to, size_t len); /* stores zeros if too few are left */
void cursor_put(struct cursor *, const uint8_t *from, size_t len);

/* Read or write a big-endian number of len bytes, at most 8. */
uint64_t cursor_get_number(struct cursor *, size_t len);
void cursor_put_number(struct cursor *, uint64_t, size_t len);

#define cursor_get8(c) ((uint8_t)cursor_get_number((c), 1))
#define cursor_get16(c) ((uint16_t)cursor_get_number((c), 2))
#define cursor_get32(c) ((uint32_t)cursor_get_number((c), 4))
#define cursor_get64(c) cursor_get_number((c), 8)

#define cursor_put8(c, v) cursor_put_number((c), (v), 1)
#define cursor_put16(c, v) cursor_put_number((c), (v), 2)
#define cursor_put32(c, v) cursor_put_number((c), (v), 4)
#define cursor_put64(c, v) cursor_put_number((c), (v), 8)

#endif
