/* SPDX-License-Identifier: BSD-2-Clause */
/* The control socket against real clients in one process: the loop is turned by hand between their
 * moves. */
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cmocka.h>

#include "control/ctl_server.h"
#include "fake_clock.h"
#include "leave_out.h"
#include "net/control_socket.h"
#include "os/clock.h"

static struct ev_loop *loop;
static char dir[32], path[64];
static struct ctl_server_caller last_caller;
static char last_line[CTL_SERVER_LINE_MAX];
static int answers;
static uint64_t newest, oldest; /* the events that there are */
static size_t event_len;        /* bytes of one at least */

/* "big N": N letters; "none": out of memory; "costly": as the rest, but after 100 ms of work; else
 * the line in quotes. */
static char *
reply(struct ctl_server_caller *caller, const char *line)
{
	char *out;
	size_t n;

	answers++;
	last_caller = *caller;
	snprintf(last_line, sizeof(last_line), "%s", line);
	if (strcmp(line, "none") == 0)
		return NULL;
	if (strcmp(line, "costly") == 0) {
		fake_clock_work(100);
		ev_now_update(loop); /* the wait counts from here */
	}
	if (strcmp(line, "events") == 0)
		caller->events = newest + 1;
	if (sscanf(line, "big %zu", &n) == 1) {
		out = malloc(n + 1);
		assert_non_null(out);
		memset(out, 'x', n);
		out[n] = '\0';
		return out;
	}
	assert_true(asprintf(&out, "\"%s\"", line) > 0);
	return out;
}

/* "7", or "missed to 6", padded. */
static char *
event(uint64_t *at)
{
	char *out;

	if (*at > newest)
		return NULL;
	assert_true(asprintf(&out, "%s%d%*s", *at < oldest ? "missed to " : "",
	                (int)(*at < oldest ? oldest - 1 : *at), (int)event_len, "") > 0);
	*at = *at < oldest ? oldest : *at + 1;
	return out;
}

/* Lets the server do all that it can do now. */
static void
turn(void)
{
	for (int i = 0; i < 40; i++)
		ev_run(loop, EVRUN_NOWAIT);
}

static int
up(void **state)
{
	fake_clock_start();
	loop = ev_loop_new(EVFLAG_AUTO);
	strcpy(dir, "/tmp/svipd-control-XXXXXX");
	if (loop == NULL || mkdtemp(dir) == NULL)
		return -1;
	snprintf(path, sizeof(path), "%s/sock", dir);
	answers = 0;
	newest = oldest = 0;
	event_len = 0;
	ctl_server_init(loop, dup(control_socket_init(path)), reply, event);
	return 0;
}

static int
down(void **state)
{
	turn(); /* all clients have gone */
	ev_loop_destroy(loop);
	control_socket_fini();
	return rmdir(dir);
}

static int
dial(void)
{
	struct sockaddr_un sun = { .sun_family = AF_UNIX };
	int fd = socket(AF_UNIX, SOCK_STREAM, 0);

	strcpy(sun.sun_path, path);
	assert_int_equal(connect(fd, (struct sockaddr *)&sun, sizeof(sun)), 0);
	assert_int_equal(fcntl(fd, F_SETFL, O_NONBLOCK), 0);
	return fd;
}

static void
say(int fd, const char *text, size_t len)
{
	assert_int_equal(send(fd, text, len, MSG_NOSIGNAL), len);
	turn();
}

/* What has come; "(end)" when the server has closed, "" when there is nothing. */
static const char *
hear(int fd)
{
	static char buf[8192];
	ssize_t n = recv(fd, buf, sizeof(buf) - 1, 0);

	if (n == 0 || (n == -1 && errno == ECONNRESET))
		return "(end)";
	if (n == -1)
		assert_int_equal(errno, EAGAIN);
	buf[n > 0 ? n : 0] = '\0';
	return buf;
}

static void
the_socket_is_for_its_group_and_goes_with_the_daemon(void **state)
{
	struct stat st;
	char new[80];

	assert_int_equal(lstat(path, &st), 0);
	assert_true(S_ISSOCK(st.st_mode));
	assert_int_equal(st.st_mode & 07777, 0660);
	snprintf(new, sizeof(new), "%s.new", path);
	assert_int_equal(lstat(new, &st), -1);
	control_socket_fini();
	assert_int_equal(lstat(path, &st), -1);
}

static void
one_connection_asks_again_and_again(void **state)
{
	int fd = dial();

	say(fd, "one\n", 4);
	assert_string_equal(hear(fd), "\"one\"\n");
	say(fd, "two words\n", 10);
	assert_string_equal(hear(fd), "\"two words\"\n");
	assert_int_equal(last_caller.uid, getuid());
	assert_int_equal(last_caller.pid, getpid());
	close(fd);
	turn();
}

static void
a_line_may_come_byte_by_byte_and_lines_together(void **state)
{
	int fd = dial();

	for (const char *p = "slow"; *p != '\0'; p++)
		say(fd, p, 1);
	assert_string_equal(hear(fd), "");
	say(fd, "\na\n\nb\nc", 7);
	assert_string_equal(hear(fd), "\"slow\"\n\"a\"\n\"\"\n\"b\"\n");
	say(fd, "\n", 1);
	assert_string_equal(hear(fd), "\"c\"\n");
	close(fd);
}

static void
who_closes_after_asking_is_still_answered(void **state)
{
	int fd = dial();

	assert_int_equal(send(fd, "a\nb\n", 4, 0), 4);
	shutdown(fd, SHUT_WR);
	turn();
	assert_string_equal(hear(fd), "\"a\"\n\"b\"\n");
	assert_string_equal(hear(fd), "(end)");
	close(fd);
}

static void
the_longest_line_is_taken_and_a_longer_one_refused(void **state)
{
	char line[CTL_SERVER_LINE_MAX + 1];
	int fd = dial();

	memset(line, 'a', sizeof(line));
	line[CTL_SERVER_LINE_MAX - 1] = '\n';
	say(fd, line, CTL_SERVER_LINE_MAX);
	assert_int_equal(strlen(last_line), CTL_SERVER_LINE_MAX - 1);
	assert_int_equal(strlen(hear(fd)), CTL_SERVER_LINE_MAX + 2);
	line[CTL_SERVER_LINE_MAX - 1] = 'a';
	say(fd, line, sizeof(line));
	assert_non_null(strstr(hear(fd), "\"ok\":false,\"error\":\"bad-request\""));
	assert_string_equal(hear(fd), "(end)");
	assert_int_equal(answers, 1);
	close(fd);
}

static void
a_nul_is_refused_and_other_garbage_is_the_owners(void **state)
{
	int fd = dial();

	say(fd, "\xff\xfe\x01\r\n", 5);
	assert_string_equal(last_line, "\xff\xfe\x01\r");
	hear(fd);
	say(fd, "sta\0tus\n", 8);
	assert_non_null(strstr(hear(fd), "bad-request"));
	assert_string_equal(hear(fd), "(end)");
	assert_int_equal(answers, 1);
	close(fd);
}

static void
half_a_line_is_no_request(void **state)
{
	int fd = dial();

	say(fd, "status", 6);
	close(fd);
	turn();
	assert_int_equal(answers, 0);
}

static int
open_files(void)
{
	int n = 0;

	for (int fd = 0; fd < 256; fd++)
		n += fcntl(fd, F_GETFD) != -1;
	return n;
}

static void
files_that_come_along_do_not_stay_open(void **state)
{
	union {
		char buf[CMSG_SPACE(3 * sizeof(int))];
		struct cmsghdr align;
	} with = { .align = { .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS } };
	struct iovec iov = { (char[]){ 'x', '\n' }, 2 };
	struct msghdr m = { .msg_iov = &iov, .msg_iovlen = 1, .msg_control = &with };
	int fd, before;

	LEAVE_OUT_IF_EMULATED("enlarges the control buffer, and keeps what does not fit open");
	fd = dial();
	say(fd, "x\n", 2);
	before = open_files();
	for (size_t n = 1; n <= 3; n++) {
		for (size_t i = 0; i < n; i++)
			memcpy(CMSG_DATA(&with.align) + i * sizeof(int), &fd, sizeof(int));
		with.align.cmsg_len = CMSG_LEN(n * sizeof(int));
		m.msg_controllen = CMSG_SPACE(n * sizeof(int));
		assert_int_equal(sendmsg(fd, &m, 0), 2);
		turn();
	}
	assert_int_equal(open_files(), before);
	close(fd);
}

static void
a_slow_reader_gets_all_of_it_and_holds_up_nobody(void **state)
{
	const size_t big = 3 << 20;
	char ask[32], *buf = malloc(65536);
	int fd = dial(), other = dial();
	size_t have = 0, xs = 0;

	assert_non_null(buf);
	snprintf(ask, sizeof(ask), "big %zu\nafter\n", big);
	say(fd, ask, strlen(ask));
	assert_int_equal(answers, 1); /* the second line waits until the first answer is out */
	say(other, "quick\n", 6);
	assert_string_equal(hear(other), "\"quick\"\n");
	for (;;) {
		ssize_t n = recv(fd, buf, 65536, 0);

		if (n == -1) {
			assert_int_equal(errno, EAGAIN);
			if (have == big + 1 + 8)
				break;
			turn();
			continue;
		}
		assert_true(n > 0);
		for (ssize_t i = 0; i < n; i++)
			xs += buf[i] == 'x';
		have += (size_t)n;
	}
	assert_int_equal(xs, big);
	assert_int_equal(answers, 3);
	close(fd);
	close(other);
	free(buf);
}

static void
who_never_reads_and_leaves_costs_nothing(void **state)
{
	int fd = dial();

	say(fd, "big 3000000\n", 12);
	close(fd);
	turn();
	fd = dial();
	say(fd, "x\n", 2);
	assert_string_equal(hear(fd), "\"x\"\n");
	close(fd);
}

static void
an_answer_above_the_limit_becomes_an_error(void **state)
{
	char ask[32];
	int fd = dial();

	snprintf(ask, sizeof(ask), "big %d\n", CTL_SERVER_REPLY_MAX);
	say(fd, ask, strlen(ask));
	assert_non_null(strstr(hear(fd), "\"error\":\"too-large\""));
	say(fd, "none\n", 5);
	assert_non_null(strstr(hear(fd), "out of memory"));
	say(fd, "x\n", 2);
	assert_string_equal(hear(fd), "\"x\"\n");
	close(fd);
}

static void
more_clients_than_places_wait_for_their_turn(void **state)
{
	enum { MANY = CTL_SERVER_CLIENTS_MAX + 8 };
	int fd[MANY];

	for (int i = 0; i < MANY; i++) {
		fd[i] = dial();
		say(fd[i], "x\n", 2);
	}
	for (int i = 0; i < MANY; i++)
		assert_string_equal(hear(fd[i]), i < CTL_SERVER_CLIENTS_MAX ? "\"x\"\n" : "");
	for (int i = 0; i < 8; i++)
		close(fd[i]);
	turn();
	for (int i = CTL_SERVER_CLIENTS_MAX; i < MANY; i++)
		assert_string_equal(hear(fd[i]), "\"x\"\n");
	for (int i = 8; i < MANY; i++)
		close(fd[i]);
}

static void
hundreds_of_lines_at_once_are_answered_in_order(void **state)
{
	enum { LINES = 500 };
	char text[LINES * 6 + 1] = "", want[LINES * 8 + 1] = "", got[LINES * 8 + 1] = "";
	int fd = dial();

	for (int i = 0; i < LINES; i++) {
		snprintf(text + strlen(text), sizeof(text) - strlen(text), "n%d\n", i);
		snprintf(want + strlen(want), sizeof(want) - strlen(want), "\"n%d\"\n", i);
	}
	say(fd, text, strlen(text));
	assert_true(answers < LINES); /* one in a wake-up, and the kernel's buffer is small */
	while (strlen(got) < strlen(want)) {
		const char *more = hear(fd);

		assert_true(strlen(got) + strlen(more) < sizeof(got));
		strcat(got, more);
		turn();
	}
	assert_string_equal(got, want);
	assert_int_equal(answers, LINES);
	close(fd);
}

static void
who_costs_much_is_made_to_wait_with_all_others(void **state)
{
	int fd = dial(), other = dial();

	say(fd, "costly\n", 7);
	assert_string_equal(hear(fd), "\"costly\"\n");
	say(other, "x\n", 2);
	fake_clock_wait(240); /* 100 ms cost 500, less a credit of 250 */
	turn();
	assert_int_equal(answers, 1);
	fake_clock_wait(20);
	turn();
	assert_string_equal(hear(other), "\"x\"\n");
	close(fd);
	close(other);
}

static void
a_socket_left_over_is_replaced_and_another_file_is_not(void **state)
{
	char other[80];
	struct stat st;
	FILE *f;

	/* The first one goes on without its name, as after a crash: a new one takes the place. */
	assert_true(control_socket_init(path) >= 0);
	snprintf(other, sizeof(other), "%s/file", dir);
	f = fopen(other, "w");
	assert_non_null(f);
	fclose(f);
	assert_int_equal(control_socket_init(other), -EEXIST);
	/* What somebody else has put in the place stays. */
	assert_int_equal(rename(other, path), 0);
	control_socket_fini();
	assert_int_equal(lstat(path, &st), 0);
	unlink(path);
	snprintf(other, sizeof(other), "%s/no/sock", dir);
	assert_int_equal(control_socket_init(other), -ENOENT);
}

static void
a_path_too_long_is_refused(void **state)
{
	char far[CONTROL_PATH_MAX + 1];

	memset(far, 'a', sizeof(far) - 1);
	far[0] = '/';
	far[CONTROL_PATH_MAX] = '\0';
	assert_int_equal(control_socket_init(far), -ENAMETOOLONG);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, up, down)

static void
hear_line(int fd, char *line, size_t size)
{
	size_t n = 0;

	for (int tries = 0; tries < 100 && n < size - 1 && (n == 0 || line[n - 1] != '\n');) {
		if (recv(fd, line + n, 1, 0) == 1) {
			n++;
		} else {
			turn();
			tries++;
		}
	}
	line[n] = '\0';
	assert_true(n > 0 && line[n - 1] == '\n');
}

static void
happens(int n)
{
	for (int i = 0; i < n; i++) {
		newest++;
		ctl_server_wake();
	}
	turn();
}

static void
a_stream_has_each_event_and_ends_with_its_client(void **state)
{
	int fd = dial(), other;

	happens(2);
	say(fd, "events\nstatus\n", 14);
	assert_string_equal(hear(fd), "\"events\"\n");
	happens(1);
	assert_string_equal(hear(fd), "3\n");
	happens(3);
	assert_string_equal(hear(fd), "4\n5\n6\n");
	say(fd, "status\n", 7); /* counts for nothing */
	assert_string_equal(hear(fd), "");
	other = dial();
	say(other, "events\n", 7);
	assert_string_equal(hear(other), "\"events\"\n");
	close(fd);
	happens(1);
	assert_string_equal(hear(other), "7\n");
	assert_int_equal(answers, 2);
	close(other);
}

static void
a_stream_that_is_not_read_costs_nothing_and_is_told_what_it_missed(void **state)
{
	int fd = dial(), n = 0, last = 0;
	char line[8192];

	say(fd, "events\n", 7);
	event_len = 4000;
	happens(1000);
	oldest = 900;
	hear_line(fd, line, sizeof(line));
	while (last < 1000) {
		int number;

		/* What the kernel had, then the gap, then the rest. */
		hear_line(fd, line, sizeof(line));
		if (sscanf(line, "missed to %d", &number) == 1) {
			assert_int_equal(number, 899);
			n++;
		} else {
			assert_int_equal(sscanf(line, "%d", &number), 1);
			assert_int_equal(number, last + 1);
		}
		last = number;
	}
	assert_int_equal(n, 1);
	close(fd);
}

static void
there_are_some_streams_and_no_more(void **state)
{
	int fd[CTL_SERVER_STREAMS_MAX + 1], question;

	for (int i = 0; i <= CTL_SERVER_STREAMS_MAX; i++) {
		fd[i] = dial();
		say(fd[i], "events\n", 7);
		if (i < CTL_SERVER_STREAMS_MAX)
			assert_string_equal(hear(fd[i]), "\"events\"\n");
	}
	assert_non_null(strstr(hear(fd[CTL_SERVER_STREAMS_MAX]), "too many"));
	assert_string_equal(hear(fd[CTL_SERVER_STREAMS_MAX]), "(end)");
	question = dial();
	say(question, "status\n", 7);
	assert_string_equal(hear(question), "\"status\"\n");
	close(fd[0]);
	turn();
	say(question, "events\n", 7);
	assert_string_equal(hear(question), "\"events\"\n");
	close(question);
	for (int i = 1; i <= CTL_SERVER_STREAMS_MAX; i++)
		close(fd[i]);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(the_socket_is_for_its_group_and_goes_with_the_daemon),
		TEST(one_connection_asks_again_and_again),
		TEST(a_line_may_come_byte_by_byte_and_lines_together),
		TEST(who_closes_after_asking_is_still_answered),
		TEST(the_longest_line_is_taken_and_a_longer_one_refused),
		TEST(a_nul_is_refused_and_other_garbage_is_the_owners),
		TEST(half_a_line_is_no_request),
		TEST(files_that_come_along_do_not_stay_open),
		TEST(a_slow_reader_gets_all_of_it_and_holds_up_nobody),
		TEST(who_never_reads_and_leaves_costs_nothing),
		TEST(an_answer_above_the_limit_becomes_an_error),
		TEST(more_clients_than_places_wait_for_their_turn),
		TEST(hundreds_of_lines_at_once_are_answered_in_order),
		TEST(who_costs_much_is_made_to_wait_with_all_others),
		TEST(a_stream_has_each_event_and_ends_with_its_client),
		TEST(a_stream_that_is_not_read_costs_nothing_and_is_told_what_it_missed),
		TEST(there_are_some_streams_and_no_more),
		TEST(a_socket_left_over_is_replaced_and_another_file_is_not),
		TEST(a_path_too_long_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
