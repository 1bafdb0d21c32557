/* SPDX-License-Identifier: BSD-2-Clause */
/* The HTTP server on loopback, with real clients, at its limit of connections. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* cmocka.h needs the four above */
#include <cmocka.h>

#include <dirent.h>
#include <ev.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "control/http.h"

/* A wait ends after this many rounds of at least 1 ms. Only a failing test gets that far. */
enum { ROUNDS_MAX = 5000 };

static const char request[] = "GET /nothing HTTP/1.0\r\n\r\n";

static struct ev_loop *loop;
static struct sockaddr_in server;
static int client[HTTP_CONNECTIONS_MAX];

static int
start_server(void **state)
{
	static const struct http_source source;
	socklen_t len = sizeof(server);
	int fd = socket(AF_INET, SOCK_STREAM, 0);
	struct svip_addr at;

	server = (struct sockaddr_in){ AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	assert_int_equal(bind(fd, (struct sockaddr *)&server, len), 0);
	assert_int_equal(getsockname(fd, (struct sockaddr *)&server, &len), 0);
	close(fd);
	assert_true(svip_addr_parse("127.0.0.1", &at));
	loop = ev_loop_new(EVFLAG_AUTO);
	return http_init(loop, &at, ntohs(server.sin_port), &source);
}

static int
stop_server(void **state)
{
	http_fini();
	ev_loop_destroy(loop);
	return 0;
}

/* Connects from 127.0.0.HOST. */
static int
connect_from(unsigned host)
{
	struct sockaddr_in from = { AF_INET, .sin_addr.s_addr = htonl(0x7f000000 + host) };
	int fd = socket(AF_INET, SOCK_STREAM, 0);

	assert_int_equal(bind(fd, (struct sockaddr *)&from, sizeof(from)), 0);
	assert_int_equal(connect(fd, (struct sockaddr *)&server, sizeof(server)), 0);
	return fd;
}

static int
count_descriptors(void)
{
	DIR *dir = opendir("/proc/self/fd");
	int n = 0;

	assert_non_null(dir);
	while (readdir(dir) != NULL)
		n++;
	closedir(dir);
	return n;
}

static void
run_loop_once(void)
{
	ev_run(loop, EVRUN_NOWAIT);
}

static void
serve_until_descriptors(void (*serve)(void), int n)
{
	for (int i = 0; i < ROUNDS_MAX && count_descriptors() != n; i++) {
		usleep(1000);
		serve();
	}
	assert_int_equal(count_descriptors(), n);
}

static void
assert_the_loop_answers(void)
{
	int fd = connect_from(1);
	char reply[16] = "";

	assert_int_equal(write(fd, request, strlen(request)), strlen(request));
	for (int i = 0; i < ROUNDS_MAX && recv(fd, reply, 15, MSG_DONTWAIT) == -1; i++) {
		usleep(1000);
		run_loop_once();
	}
	close(fd);
	assert_non_null(strstr(reply, " 404 "));
}

/* Fills the server to its limit, and then ends all connections between two of its runs. */
static void
fill_and_drain(void (*serve)(void))
{
	int idle = count_descriptors();

	for (unsigned i = 0; i < HTTP_CONNECTIONS_MAX; i++)
		client[i] = connect_from(1 + i / HTTP_OF_ADDRESS_MAX);
	serve_until_descriptors(serve, idle + 2 * HTTP_CONNECTIONS_MAX);
	http_serve();
	for (unsigned i = 0; i < HTTP_CONNECTIONS_MAX; i++)
		close(client[i]);
	serve_until_descriptors(serve, idle);
}

static void
it_answers_after_all_connections_of_a_full_server_have_ended(void **state)
{
	fill_and_drain(run_loop_once);
	assert_the_loop_answers();
}

static void
it_answers_if_all_that_has_happened_outside_the_loop(void **state)
{
	fill_and_drain(http_serve);
	assert_the_loop_answers();
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
		    it_answers_after_all_connections_of_a_full_server_have_ended, start_server,
		    stop_server),
		cmocka_unit_test_setup_teardown(
		    it_answers_if_all_that_has_happened_outside_the_loop, start_server,
		    stop_server),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
