/* SPDX-License-Identifier: BSD-2-Clause */
/* Whose datagrams a socket for heartbeats hears while only some are listened to. On loopback. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "leave_out.h"
#include "net/heartbeat_socket.h"

static struct svip_addr
address(const char *text)
{
	struct svip_addr a;

	assert_true(svip_addr_parse(text, &a));
	return a;
}

static uint16_t
port_of(int fd)
{
	struct sockaddr_in6 at; /* the port has the same place in both */
	socklen_t len = sizeof(at);

	assert_int_equal(getsockname(fd, (struct sockaddr *)&at, &len), 0);
	return ntohs(at.sin6_port);
}

/* Does fd hear what is sent to `to` from `from`? */
static bool
hears(int fd, const char *from, const char *to)
{
	struct svip_addr a = address(from), b = address(to);
	struct sockaddr_storage at;
	socklen_t len = svip_addr_to(&a, 0, &at);
	int sender = socket(at.ss_family, SOCK_DGRAM, 0);
	char byte;

	assert_int_equal(bind(sender, (struct sockaddr *)&at, len), 0);
	len = svip_addr_to(&b, port_of(fd), &at);
	assert_int_equal(sendto(sender, "x", 1, 0, (struct sockaddr *)&at, len), 1);
	close(sender);
	return recv(fd, &byte, 1, MSG_DONTWAIT) == 1;
}

static void
only_the_given_addresses_are_heard_until_all_are_again(void **state)
{
	const struct svip_addr some[] = { address("127.0.0.9"), address("127.0.0.2") };
	int fd = heartbeat_socket_open(4, 0);

	if (fd < 0)
		LEAVE_OUT_IF_EMULATED("lacks IP_MULTICAST_ALL");
	assert_true(fd >= 0);
	assert_true(hears(fd, "127.0.0.3", "127.0.0.1"));
	assert_int_equal(heartbeat_socket_only(fd, some, 2), 0);
	assert_true(hears(fd, "127.0.0.2", "127.0.0.1"));
	assert_false(hears(fd, "127.0.0.3", "127.0.0.1"));
	assert_int_equal(heartbeat_socket_only(fd, NULL, 0), 0);
	assert_true(hears(fd, "127.0.0.3", "127.0.0.1"));
	close(fd);
}

static void
ipv6_addresses_are_compared_as_a_whole(void **state)
{
	struct svip_addr some[SVIP_NODES_MAX];
	int fd = heartbeat_socket_open(6, 0);

	if (fd < 0 || !hears(fd, "::1", "::1"))
		LEAVE_OUT("no IPv6 here");
	for (int i = 0; i < SVIP_NODES_MAX; i++)
		some[i] = address("fd00::1");
	assert_int_equal(heartbeat_socket_only(fd, some, SVIP_NODES_MAX), 0);
	assert_false(hears(fd, "::1", "::1"));
	some[SVIP_NODES_MAX - 1] = address("::1");
	assert_int_equal(heartbeat_socket_only(fd, some, SVIP_NODES_MAX), 0);
	assert_true(hears(fd, "::1", "::1"));
	close(fd);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_the_given_addresses_are_heard_until_all_are_again),
		cmocka_unit_test(ipv6_addresses_are_compared_as_a_whole),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
