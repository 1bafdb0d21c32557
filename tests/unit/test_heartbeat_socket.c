/* SPDX-License-Identifier: BSD-2-Clause */
/* Whose datagrams a socket for heartbeats hears while only some are listened to. On loopback. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <fcntl.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sched.h>
#include <string.h>
#include <sys/ioctl.h>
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

static bool
has_ipv6_loopback(void)
{
	struct sockaddr_in6 at = { .sin6_family = AF_INET6, .sin6_addr = IN6ADDR_LOOPBACK_INIT };
	int fd = socket(AF_INET6, SOCK_DGRAM, 0);
	bool bound = bind(fd, (struct sockaddr *)&at, sizeof(at)) == 0;

	close(fd);
	return bound;
}

/* Moves this process to a new network namespace with IPv6. Returns false if that is not allowed. */
static bool
enter_own_network(void)
{
	struct ifreq up = { .ifr_name = "lo", .ifr_flags = IFF_UP };
	int fd;

	if (unshare(CLONE_NEWNET) == -1 && unshare(CLONE_NEWUSER | CLONE_NEWNET) == -1)
		return false;
	/* The namespace may have inherited this setting. The caller checks the outcome. */
	fd = open("/proc/sys/net/ipv6/conf/lo/disable_ipv6", O_WRONLY);
	(void)!write(fd, "0", 1);
	close(fd);
	fd = socket(AF_INET, SOCK_DGRAM, 0);
	(void)ioctl(fd, SIOCSIFFLAGS, &up);
	close(fd);
	return true;
}

/* The subject is the kernel's own filter, which cannot be faked. */
static void
ipv6_addresses_are_compared_as_a_whole(void **state)
{
	struct svip_addr some[SVIP_NODES_MAX];
	int fd;

	if (!has_ipv6_loopback() && !enter_own_network())
		LEAVE_OUT_FOR_PRIVILEGE("network namespaces");
	if (!has_ipv6_loopback())
		LEAVE_OUT("the kernel provides no IPv6, even in a new network namespace");
	fd = heartbeat_socket_open(6, 0);
	if (fd < 0)
		LEAVE_OUT_IF_EMULATED("lacks a socket option");
	assert_true(fd >= 0);
	assert_true(hears(fd, "::1", "::1"));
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
