/* SPDX-License-Identifier: BSD-2-Clause */
/* Connection lists: their bytes, their limits, and which ones a node keeps. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "control/conn_store.h"

static struct conn conns[CONN_LIST_MAX];
static uint8_t bytes[CONN_LIST_BYTES];
static struct conn_list_head head;

/* The example of PROTOCOL.md. */
static const uint8_t example[] = { 1, 1, 0, 0, 0x11, 0x22, 0x33, 0x44, 0x55, 0x66, 0x77, 0x88, 4,
	10, 0, 0, 50, 0x18, 0xeb, 10, 0, 0, 99, 0, 2, 0x9c, 0x40, 0x9c, 0x41 };

static struct conn
conn(const char *server, const char *client, uint16_t port)
{
	struct conn c = { .server.port = 6379, .client.port = port };

	assert_true(svip_addr_parse(server, &c.server.addr));
	assert_true(svip_addr_parse(client, &c.client.addr));
	return c;
}

static void
count(void *ctx, const struct conn *c)
{
	++*(size_t *)ctx;
}

static void
a_list_has_the_documented_bytes(void **state)
{
	size_t n = 2;

	conns[0] = conn("10.0.0.50", "10.0.0.99", 40001);
	conns[1] = conn("10.0.0.50", "10.0.0.99", 40000);
	head = (struct conn_list_head){ 0x1122334455667788, true };
	assert_int_equal(conn_list_put(&head, conns, &n, bytes), sizeof(example));
	assert_memory_equal(bytes, example, sizeof(example));
}

static void
a_damaged_list_is_refused(void **state)
{
	static const uint8_t damage[][2] = { { 0, 2 }, { 12, 5 }, { 19, 224 }, { 19, 127 },
		{ 22, 50 }, { 24, 0 }, { 24, 1 }, { 24, 3 } };

	for (size_t len = 0; len <= sizeof(example); len++)
		assert_int_equal(conn_list_parse(example, len, &head, NULL, NULL) == NULL,
		    len == CONN_LIST_HEAD_LEN || len == sizeof(example));
	for (size_t i = 0; i < sizeof(damage) / sizeof(damage[0]); i++) {
		memcpy(bytes, example, sizeof(example));
		bytes[damage[i][0]] = damage[i][1];
		assert_non_null(conn_list_parse(bytes, sizeof(example), &head, NULL, NULL));
	}
	memcpy(bytes, example, sizeof(example));
	memset(bytes + 4, 0, 8);
	assert_non_null(conn_list_parse(bytes, sizeof(example), &head, NULL, NULL));
}

static void
a_connection_needs_one_family_and_both_ports(void **state)
{
	struct conn c = conn("fd00::50", "10.0.0.99", 40000);

	assert_false(conn_list_valid(&c));
	c = conn("10.0.0.50", "10.0.0.99", 40000);
	assert_true(conn_list_valid(&c));
	c.server.port = 0;
	assert_false(conn_list_valid(&c));
	c = conn("10.0.0.50", "10.0.0.99", 0);
	assert_false(conn_list_valid(&c));
	c = (struct conn){ .server.port = 6379, .client.port = 40000 };
	assert_false(conn_list_valid(&c));
}

static void
a_list_above_the_size_limit_is_refused(void **state)
{
	static uint8_t large[CONN_LIST_BYTES + 1];

	memcpy(large, example, sizeof(example));
	assert_string_equal(conn_list_parse(large, sizeof(large), &head, NULL, NULL),
	    "the connection list has an invalid length");
}

static void
a_list_is_cut_at_its_size_limit(void **state)
{
	size_t n = CONN_LIST_MAX, read = 0, len;

	/* The worst case: IPv6, and a host for each connection. */
	for (size_t i = 0; i < n; i++) {
		conns[i] = conn("fd00::50", "fd01::", 40000);
		memcpy(&conns[i].client.addr.bytes[8], &i, sizeof(i));
	}
	head.incarnation = 1;
	len = conn_list_put(&head, conns, &n, bytes);
	assert_int_equal(n, 13442);
	assert_null(conn_list_parse(bytes, len, &head, count, &read));
	assert_int_equal(read, n);
}

static void
a_list_has_a_limited_number_of_connections(void **state)
{
	const size_t group = sizeof(example) - CONN_LIST_HEAD_LEN;
	size_t n = CONN_LIST_MAX, read = 0, len;

	for (size_t i = 0; i < n; i++)
		conns[i] = conn("10.0.0.50", "10.0.0.99", (uint16_t)(i | 1));
	head.incarnation = 1;
	len = conn_list_put(&head, conns, &n, bytes);
	assert_null(conn_list_parse(bytes, len, &head, count, &read));
	assert_int_equal(read, CONN_LIST_MAX);
	memcpy(bytes + len, example + CONN_LIST_HEAD_LEN, group);
	assert_non_null(conn_list_parse(bytes, len + group, &head, NULL, NULL));
}

/* ---- the store ---- */

static struct svip_addr
node(uint8_t number)
{
	return svip_addr_make(4, (uint8_t[]){ 10, 0, 0, number });
}

/* A node sends n connections. Returns how many are in the reply. */
static size_t
put(uint8_t from, struct conn_list_head h, size_t n, svip_ms now)
{
	const struct svip_addr addr = node(from);
	struct answer a = { 0 };
	size_t returned = 0;

	for (size_t i = 0; i < n; i++)
		conns[i] = conn("10.0.0.50", "10.0.0.99", (uint16_t)(40000 + i));
	conn_store_put(&addr, bytes, conn_list_put(&h, conns, &n, bytes), now, &a);
	assert_non_null(a.body);
	if (a.len > 0)
		assert_null(conn_list_parse(a.body, a.len, &h, count, &returned));
	answer_free(&a);
	return returned;
}

#define FROM(incarnation) ((struct conn_list_head){ (incarnation), false })
#define FIRST_FROM(incarnation) ((struct conn_list_head){ (incarnation), true })

static void
visit(void *ctx, uint64_t incarnation, const struct conn *c)
{
	count(ctx, c);
}

static size_t
stored(svip_ms now)
{
	size_t n = 0;

	conn_store_each(now, visit, &n);
	return n;
}

static int
empty_store(void **state)
{
	return conn_store_init() ? 0 : -1;
}

static void
a_list_replaces_the_last_one_of_its_node(void **state)
{
	const struct svip_addr addr = node(1);
	struct answer a = { 0 };

	put(1, FROM(7), 5, 0);
	put(2, FROM(8), 10, 0);
	put(1, FROM(7), 3, 0);
	assert_int_equal(stored(0), 13);
	conn_store_put(&addr, example, sizeof(example) - 1, 0, &a);
	assert_null(a.body);
	assert_string_equal(a.why, "the connection list has an invalid count");
	put(2, FROM(8), 0, 0);
	assert_int_equal(stored(CONN_STORE_LATEST_MS - 1), 3);
	assert_int_equal(stored(CONN_STORE_LATEST_MS), 0);
}

static void
a_node_that_has_rebooted_gets_its_list_back(void **state)
{
	const struct svip_addr self = node(2);

	assert_int_equal(put(1, FIRST_FROM(7), 5, 0), 0);
	assert_int_equal(put(1, FIRST_FROM(8), 0, 0), 5);
	assert_int_equal(put(1, FIRST_FROM(9), 0, 0), 5);
	assert_int_equal(put(1, FROM(9), 1, 0), 0);
	conn_store_put_own(&self, example, sizeof(example), 0);
	conn_store_put_own(&self, example, 0, 0);
	assert_int_equal(stored(CONN_STORE_PREVIOUS_MS - 1), 5 + 1 + 2);
	assert_int_equal(stored(CONN_STORE_PREVIOUS_MS), 1);
}

static void
lists_of_former_nodes_make_room(void **state)
{
	for (uint8_t i = 1; i < 100; i++)
		put(i, FROM(i), 1, i);
	put(100, FROM(100), 1000, 100);
	assert_int_equal(stored(100), 1000 + 2 * SVIP_NODES_MAX - 1);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_list_has_the_documented_bytes),
		cmocka_unit_test(a_damaged_list_is_refused),
		cmocka_unit_test(a_connection_needs_one_family_and_both_ports),
		cmocka_unit_test(a_list_above_the_size_limit_is_refused),
		cmocka_unit_test(a_list_is_cut_at_its_size_limit),
		cmocka_unit_test(a_list_has_a_limited_number_of_connections),
		cmocka_unit_test_setup(a_list_replaces_the_last_one_of_its_node, empty_store),
		cmocka_unit_test_setup(a_node_that_has_rebooted_gets_its_list_back, empty_store),
		cmocka_unit_test_setup(lists_of_former_nodes_make_room, empty_store),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
