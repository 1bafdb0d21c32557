/* SPDX-License-Identifier: BSD-2-Clause */
/* Writes and reads connection lists. Must not trust a count that it has not checked. */
#include "conn_list.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "cursor.h"

enum { FORMAT = 1, WANTS_PREVIOUS = 1, PORT_LEN = 2 };

bool
conn_list_valid(const struct conn *c)
{
	static const uint8_t zeros[10];
	const struct svip_addr *a = &c->client.addr;

	if ((a->family != 4 && a->family != 6) || a->family != c->server.addr.family ||
	    c->client.port == 0 || c->server.port == 0 || svip_addr_same(a, &c->server.addr))
		return false;
	if (a->family == 4)
		return a->bytes[0] != 0 && a->bytes[0] != 127 && a->bytes[0] < 224;
	/* ::/80 contains the unspecified, loopback and IPv4-mapped addresses. */
	return a->bytes[0] != 0xff && memcmp(a->bytes, zeros, sizeof(zeros)) != 0;
}

/* ---- writing ---- */

/* Compares two connections, ignoring the client's port. Those that compare equal form one group. */
static int
group_order(const struct conn *a, const struct conn *b)
{
	int order = svip_addr_order(&a->server.addr, &b->server.addr);

	if (order == 0)
		order = a->server.port - b->server.port;
	return order != 0 ? order : svip_addr_order(&a->client.addr, &b->client.addr);
}

static int
conn_order(const void *left, const void *right)
{
	const struct conn *a = left, *b = right;
	int order = group_order(a, b);

	return order != 0 ? order : a->client.port - b->client.port;
}

/*
 * Writes the connections from conn[0] on that differ only in the client's port, as far as they fit.
 * Returns how many were written.
 */
static size_t
put_group(struct cursor *c, const struct conn *conn, size_t n)
{
	const size_t addr_len = svip_addr_len(&conn->server.addr), head_len = 5 + 2 * addr_len;
	size_t count = 0;

	while (count < n && count < UINT16_MAX && group_order(conn, &conn[count]) == 0 &&
	       head_len + (count + 1) * PORT_LEN <= cursor_left(c))
		count++;
	if (count == 0)
		return 0;
	cursor_put8(c, conn->server.addr.family);
	cursor_put(c, conn->server.addr.bytes, addr_len);
	cursor_put16(c, conn->server.port);
	cursor_put(c, conn->client.addr.bytes, addr_len);
	cursor_put16(c, count);
	for (size_t i = 0; i < count; i++)
		cursor_put16(c, conn[i].client.port);
	return count;
}

void
conn_list_put_head(const struct conn_list_head *head, uint8_t out[CONN_LIST_HEAD_LEN])
{
	struct cursor c;

	cursor_write(&c, out, CONN_LIST_HEAD_LEN);
	cursor_put8(&c, FORMAT);
	cursor_put8(&c, head->wants_previous ? WANTS_PREVIOUS : 0);
	cursor_skip(&c, 2);
	cursor_put64(&c, head->incarnation);
}

size_t
conn_list_put(
    const struct conn_list_head *head, struct conn *conn, size_t *n, uint8_t out[CONN_LIST_BYTES])
{
	size_t done = 0, count;
	struct cursor c;

	assert(*n <= CONN_LIST_MAX);
	qsort(conn, *n, sizeof(*conn), conn_order);
	conn_list_put_head(head, out);
	cursor_write(&c, out + CONN_LIST_HEAD_LEN, CONN_LIST_BYTES - CONN_LIST_HEAD_LEN);
	while (done < *n && (count = put_group(&c, &conn[done], *n - done)) > 0)
		done += count;
	*n = done;
	return CONN_LIST_HEAD_LEN + c.at;
}

/* ---- reading ---- */

static struct svip_addr
get_addr(struct cursor *c, int family)
{
	uint8_t bytes[16];

	cursor_get(c, bytes, family == 4 ? 4 : 16);
	return svip_addr_make(family, bytes);
}

const char *
conn_list_parse(const uint8_t *in, size_t len, struct conn_list_head *head,
    void (*each)(void *, const struct conn *), void *ctx)
{
	size_t total = 0;
	struct cursor c;

	if (len < CONN_LIST_HEAD_LEN || len > CONN_LIST_BYTES)
		return "the connection list has an invalid length";
	cursor_read(&c, in, len);
	if (cursor_get8(&c) != FORMAT)
		return "the connection list has an unknown format";
	head->wants_previous = (cursor_get8(&c) & WANTS_PREVIOUS) != 0;
	cursor_skip(&c, 2);
	head->incarnation = cursor_get64(&c);
	if (head->incarnation == 0)
		return "the connection list names no process";
	while (cursor_left(&c) > 0) {
		int family = cursor_get8(&c);
		struct conn conn;
		size_t count;

		if (family != 4 && family != 6)
			return "the connection list has an unknown address family";
		conn.server.addr = get_addr(&c, family);
		conn.server.port = cursor_get16(&c);
		conn.client.addr = get_addr(&c, family);
		count = cursor_get16(&c);
		total += count;
		if (count == 0 || count * PORT_LEN > cursor_left(&c) || total > CONN_LIST_MAX)
			return "the connection list has an invalid count";
		while (count-- > 0) {
			conn.client.port = cursor_get16(&c);
			if (!conn_list_valid(&conn))
				return "the connection list has an invalid address or port";
			if (each != NULL)
				each(ctx, &conn);
		}
	}
	return NULL;
}
