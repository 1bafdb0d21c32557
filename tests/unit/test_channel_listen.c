/* SPDX-License-Identifier: BSD-2-Clause */
/* Who may come in at the peers' channel, and the whole way of a question: call, listener, guest. */
#include "channel_fixture.h"

#include <errno.h>
#include <ev.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>

#include "control/channel_listen.h"
#include "control/job.h"
#include "fake_clock.h"
#include "net/tcp.h"
#include "os/clock.h"

enum { PATIENCE_S = 30, N_NODES = 6, LINGER = CHANNEL_LISTEN_PENDING_MAX + 2 };

static struct settings set;
static struct ev_loop *loop;
static bool leaves; /* at once */

/* In place of job.c: the last ones. */
static struct job {
	job_ended *ended;
	void *arg;
	pid_t pid; /* 0: there is no process */
} jobs[JOBS_MAX], *last;
static bool real; /* with a process */

void
job_begin(job_work *work, job_ended *ended, void *arg, int fd, unsigned limit_s)
{
	last = jobs;
	while (real && last->pid != 0)
		last++;
	*last = (struct job){ ended, arg, real ? fork() : 0 };
	if (real && last->pid == 0)
		_exit(work(arg, fd));
	if (leaves)
		ended(arg, CHANNEL_SERVER_UNPROVEN);
}

static void
echo(const struct question *q, struct answer *a)
{
	a->body = (uint8_t *)strdup((const char *)q->body);
	a->len = q->len;
}

static const struct settings *
now(void)
{
	return &set;
}

static int
begin(void **state)
{
	alarm(PATIENCE_S);
	fake_clock_start();
	set = fixture_settings(N_NODES, 0, 35);
	loop = ev_loop_new(0);
	leaves = false;
	channel_listen_init(loop, now, echo);
	return 0;
}

static int
end(void **state)
{
	alarm(0);
	ev_loop_destroy(loop);
	crypto_fini();
	return 0;
}

/* Was it let in? Who isn't gets a reset; the others see here that nobody serves them. */
static bool
comes_in(const struct svip_addr *from)
{
	const struct channel_listen_counters *c = channel_listen_counters();
	uint64_t before = c->admitted + c->strangers + c->crowded;
	char byte;
	int fd;
	ssize_t n;

	assert_int_equal(tcp_connect(from, 0, &set.node[0], set.port, 1000L * PATIENCE_S, &fd), 0);
	while (c->admitted + c->strangers + c->crowded == before) {
		fake_clock_wait(1); /* the listener pauses between connections */
		ev_run(loop, EVRUN_NOWAIT);
	}
	assert_int_equal(poll(&(struct pollfd){ .fd = fd, .events = POLLIN }, 1, -1), 1);
	n = recv(fd, &byte, 1, 0);
	assert_true(n == 0 || errno == ECONNRESET);
	close(fd);
	return n == 0;
}

static void
only_nodes_come_in_and_few_at_once(void **state)
{
	const struct svip_addr stranger = { 4, 32, { 127, 0, 35, 99 } };
	const struct channel_listen_counters *c = channel_listen_counters();

	assert_false(comes_in(&stranger));
	assert_false(comes_in(&set.node[0])); /* this node itself */
	assert_int_equal(c->strangers, 2);
	for (int i = 1; i <= CHANNEL_LISTEN_PENDING_MAX / CHANNEL_LISTEN_PENDING_NODE_MAX; i++) {
		for (int k = 0; k < CHANNEL_LISTEN_PENDING_NODE_MAX; k++) {
			assert_true(comes_in(&set.node[i]));
		}
		assert_false(comes_in(&set.node[i]));
	}
	assert_false(comes_in(&set.node[N_NODES - 1]));
	assert_int_equal(c->admitted, CHANNEL_LISTEN_PENDING_MAX);
	assert_int_equal(
	    c->crowded, CHANNEL_LISTEN_PENDING_MAX / CHANNEL_LISTEN_PENDING_NODE_MAX + 1);

	last->ended(last->arg, CHANNEL_SERVER_ANSWERED);
	assert_int_equal(c->answers, 1);
	assert_true(comes_in(&set.node[N_NODES - 1]));
}

static void
a_guest_stays_one_when_the_nodes_change(void **state)
{
	const struct svip_addr goes = set.node[1], stays = set.node[2];

	assert_true(comes_in(&stays));
	assert_true(comes_in(&stays));
	set.n_nodes = 2;
	set.node[1] = stays;
	assert_false(comes_in(&goes));
	assert_int_equal(channel_listen_counters()->strangers, 1);
	assert_false(comes_in(&stays));
	last->ended(last->arg, CHANNEL_SERVER_LATE);
	assert_true(comes_in(&stays));
	assert_int_equal(channel_listen_counters()->late, 1);
}

static void
who_comes_again_and_again_gets_few_processes(void **state)
{
	svip_ms began = clock_ms();
	int in = 0;

	leaves = true;
	for (int i = 0; i < 3 * CHANNEL_LISTEN_AHEAD; i++)
		in += comes_in(&set.node[1]);
	assert_in_range(in, CHANNEL_LISTEN_AHEAD,
	    CHANNEL_LISTEN_AHEAD + (clock_ms() - began) / CHANNEL_LISTEN_EVERY_MS + 1);
	assert_int_equal(channel_listen_counters()->unproven, in);
	assert_true(comes_in(&set.node[2]));
}

/* ---- the whole way ---- */

/* As on a busy host, many jobs have answered before the first one is seen to end. */
static void
on_left(struct ev_loop *l, ev_timer *w, int revents)
{
	int status;

	if (jobs[LINGER].pid == 0)
		return;
	for (struct job *j = jobs; j < jobs + JOBS_MAX; j++) {
		if (j->pid > 0 && waitpid(j->pid, &status, WNOHANG) == j->pid) {
			j->pid = 0;
			j->ended(j->arg, WEXITSTATUS(status));
		}
	}
}

static void
be_node(int self, int ready)
{
	struct ev_loop *own = ev_loop_new(0);
	ev_timer look;

	alarm(PATIENCE_S);
	set.self = self;
	real = true;
	channel_listen_init(own, now, echo);
	ev_timer_init(&look, on_left, 0, 0.01);
	ev_timer_start(own, &look);
	if (write(ready, "", 1) == 1)
		ev_run(own, 0);
	_exit(1);
}

static void
who_asks_one_thing_after_another_is_never_turned_away(void **state)
{
	struct answer answer;
	pid_t node[N_NODES];
	int ready[2];
	char byte;

	fake_clock_stop();
	set = fixture_settings(N_NODES, 0, 36);
	assert_int_equal(pipe(ready), 0);
	fflush(NULL);
	for (int i = 1; i < N_NODES; i++) {
		node[i] = fork();
		assert_int_not_equal(node[i], -1);
		if (node[i] == 0)
			be_node(i, ready[1]);
		assert_int_equal(read(ready[0], &byte, 1), 1);
	}
	for (int round = 0; round < 2 * CHANNEL_LISTEN_AHEAD; round++) {
		for (int i = 1; i < N_NODES; i++) {
			channel_client_node(&set, i, CHANNEL_ASK, "is it so?", 9, &answer);
			assert_string_equal(answer.why, "");
			assert_string_equal((char *)answer.body, "is it so?");
			answer_free(&answer);
		}
	}
	for (int i = 1; i < N_NODES; i++) {
		kill(node[i], SIGTERM);
		assert_int_equal(waitpid(node[i], NULL, 0), node[i]);
	}
	close(ready[0]);
	close(ready[1]);
	crypto_fini();
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(only_nodes_come_in_and_few_at_once, begin, end),
		cmocka_unit_test_setup_teardown(
		    a_guest_stays_one_when_the_nodes_change, begin, end),
		cmocka_unit_test_setup_teardown(
		    who_comes_again_and_again_gets_few_processes, begin, end),
		cmocka_unit_test(who_asks_one_thing_after_another_is_never_turned_away),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
