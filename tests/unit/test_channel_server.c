/* SPDX-License-Identifier: BSD-2-Clause */
/* Nodes that ask, and do one thing wrong. Each guest is a process, as in svipd; all run at
 * once. */
#include "channel_fixture.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>

#include "control/channel_io.h"
#include "control/channel_server.h"
#include "leave_out.h"
#include "os/clock.h"

enum { PATIENCE_MS = 30000, CALLER = 1 };

enum wrong {
	NOTHING,
	SECOND_KEY,
	SILENT,
	CLOSED,
	PROTOCOL,
	NODE,
	KEY_ID,
	KEY,
	HALF_HEAD,
	TOO_LONG,
	LYING_LENGTH,
	HALF_BODY,
	BODY,
	TOO_MUCH, /* is asked for */
	NO_MEMORY,
	REFUSED,
};

struct one {
	enum wrong wrong;
	enum channel_server_end end;
	const char *said; /* the answer, or what is in the log */
};

struct guest {
	enum wrong wrong;
	pid_t pid;
	struct channel_io talk;
	int log;
};

static void
answer(const struct question *q, struct answer *a)
{
	char *text = NULL;

	switch ((enum wrong)q->kind) {
	case NO_MEMORY:
		return;
	case REFUSED:
		snprintf(a->why, sizeof(a->why), "that isn't told");
		return;
	case TOO_MUCH:
		a->len = CHANNEL_BODY_MAX + 1;
		a->body = calloc(1, a->len);
		return;
	default:
		a->len = (size_t)asprintf(
		    &text, "node %d, key %d, %s", q->node, q->key, (const char *)q->body);
		a->body = (uint8_t *)text;
	}
}

static void
begin(struct guest *g, const struct settings *set)
{
	int pair[2], log[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair), 0);
	assert_int_equal(pipe(log), 0);
	fflush(NULL);
	g->pid = fork();
	assert_int_not_equal(g->pid, -1);
	if (g->pid == 0) {
		_Atomic bool answered = false;

		close(pair[0]);
		dup2(log[1], STDERR_FILENO);
		_exit(channel_server_serve(set, pair[1], CALLER, answer, &answered));
	}
	close(pair[1]);
	close(log[1]);
	g->talk = (struct channel_io){ .fd = pair[0] };
	g->log = log[0];
}

/* Sealed, and then changed as the case wants it. How much of it is sent. */
static size_t
make_question(struct channel_io *t, enum wrong wrong, uint8_t out[256])
{
	static const char text[] = "is it so?";
	const uint32_t len = sizeof(text) - 1;
	struct channel_head head = { .kind = (uint8_t)wrong, .id = 5, .length = len };
	size_t all = CHANNEL_IO_HEAD_LEN + len + CHANNEL_TAG_LEN;

	if (wrong == TOO_LONG)
		head.length = CHANNEL_BODY_MAX + 1;
	if (wrong == LYING_LENGTH)
		head.length++;
	channel_put_head(&head, out);
	memcpy(out + CHANNEL_IO_HEAD_LEN, text, len);
	t->key[TALK_CALLER][0] ^= wrong == KEY;
	crypto_encrypt(t->key[TALK_CALLER], 0, out, CHANNEL_HEAD_LEN);
	crypto_encrypt(t->key[TALK_CALLER], 1, out + CHANNEL_IO_HEAD_LEN, len);
	out[CHANNEL_IO_HEAD_LEN] ^= wrong == BODY;
	return wrong == HALF_HEAD ? 9 : wrong == HALF_BODY ? all - 3 : all;
}

static void
ask(struct guest *g, const struct settings *set)
{
	struct channel_opening opening = { .node = { [10] = 0xff, [11] = 0xff } };
	int key = g->wrong == SECOND_KEY ? 1 : 0;
	struct channel_io *t = &g->talk;
	uint8_t question[256];
	size_t len;

	channel_io_limit(t, PATIENCE_MS);
	assert_true(channel_io_read(t, t->said.challenge, CHANNEL_CHALLENGE_LEN));
	if (g->wrong == SILENT)
		return;
	if (g->wrong == CLOSED) {
		shutdown(t->fd, SHUT_WR);
		return;
	}
	opening.key_id = key == 1 ? 0xba : 0x83;
	memcpy(opening.node + 12, set->node[CALLER].bytes, 4);
	opening.node[15] ^= g->wrong == NODE;
	channel_put_opening(&opening, t->said.opening);
	memcpy(t->said.called, opening.node, 12);
	memcpy(t->said.called + 12, set->node[set->self].bytes, 4);
	assert_true(channel_io_keys(t, key, opening.key_id));
	t->said.opening[0] ^= g->wrong == PROTOCOL;
	t->said.opening[5] ^= g->wrong == KEY_ID;
	len = make_question(t, g->wrong, question);
	if (channel_io_write(
	        t, t->said.opening, CHANNEL_OPENING_LEN)) /* else it was kept waiting */
		(void)channel_io_write(t, question, len);
}

/* What the guest says to the node, with the kind before it; nothing: what its process has
 * logged. */
static void
hear(struct guest *g, char *text, size_t size)
{
	uint8_t bytes[CHANNEL_IO_HEAD_LEN], *body;
	struct channel_head head;
	const char *why;
	ssize_t n;

	if (!channel_io_read(&g->talk, bytes, sizeof(bytes))) {
		n = read(g->log, text, size - 1);
		text[n > 0 ? n : 0] = '\0';
		return;
	}
	assert_true(crypto_decrypt(g->talk.key[CHANNEL_IO_CALLED], 0, bytes, CHANNEL_HEAD_LEN));
	assert_true(channel_get_head(bytes, &head, &why));
	assert_int_equal(head.id, 5);
	body = channel_io_hear(&g->talk, CHANNEL_IO_CALLED, head.length);
	assert_non_null(body);
	snprintf(text, size, "%d %s", head.kind, (char *)body);
	free(body);
}

static void
a_guest_is_answered_or_the_log_says_why_not(void **state)
{
	static const struct one all[] = {
		{ NOTHING, CHANNEL_SERVER_ANSWERED, "128 node 1, key 0, is it so?" },
		{ SECOND_KEY, CHANNEL_SERVER_ANSWERED, "128 node 1, key 1, is it so?" },
		{ TOO_MUCH, CHANNEL_SERVER_ANSWERED,
		    "129 its answer is too large: ask for one NAME" },
		{ NO_MEMORY, CHANNEL_SERVER_ANSWERED, "129 it is out of memory" },
		{ REFUSED, CHANNEL_SERVER_ANSWERED, "129 that isn't told" },
		{ SILENT, CHANNEL_SERVER_LATE, "it timed out" },
		{ CLOSED, CHANNEL_SERVER_FAILED, "it closed the connection too early" },
		{ PROTOCOL, CHANNEL_SERVER_UNPROVEN, "the other end is not an svipd peer channel" },
		{ NODE, CHANNEL_SERVER_UNPROVEN, "it identifies itself as a different node" },
		{ KEY_ID, CHANNEL_SERVER_UNPROVEN, "wrong key" },
		{ KEY, CHANNEL_SERVER_UNPROVEN, "wrong key" },
		{ HALF_HEAD, CHANNEL_SERVER_LATE, "it timed out" },
		{ TOO_LONG, CHANNEL_SERVER_FAILED, "a message is too long" },
		{ BODY, CHANNEL_SERVER_FAILED, "a message was modified in transit" },
		/* These take ten seconds: the limits are those of the product. */
		{ LYING_LENGTH, CHANNEL_SERVER_LATE, "it timed out" },
		{ HALF_BODY, CHANNEL_SERVER_LATE, "it timed out" },
	};
	enum { N = sizeof(all) / sizeof(all[0]) };
	struct guest guests[N];
	struct settings set = fixture_settings(3, 2, 32);
	char want[256], text[512];
	int status;

	set.keys.n = 2;
	for (int i = 0; i < SVIP_KEY_LEN; i++)
		set.keys.key[1].bytes[i] = (uint8_t)(32 + i);
	assert_int_equal(crypto_init(&set), 0);
	for (size_t i = 0; i < N; i++) {
		svip_ms began = clock_ms();

		guests[i].wrong = all[i].wrong;
		begin(&guests[i], &set);
		ask(&guests[i], &set);
		if (clock_ms() - began >= CHANNEL_IO_UNPROVEN_MS)
			LEAVE_OUT("this machine is too slow");
	}
	for (size_t i = 0; i < N; i++) {
		struct guest *g = &guests[i];

		hear(g, text, sizeof(text));
		snprintf(want, sizeof(want), "%s%s%s",
		    all[i].end == CHANNEL_SERVER_ANSWERED
		        ? ""
		        : "svipd: warning: peer channel: node 127.0.32.2 rejected: ",
		    all[i].said, all[i].end == CHANNEL_SERVER_ANSWERED ? "" : "\n");
		assert_string_equal(text, want);
		assert_int_equal(waitpid(g->pid, &status, 0), g->pid);
		assert_true(WIFEXITED(status));
		assert_int_equal(WEXITSTATUS(status), all[i].end);
		close(g->talk.fd);
		close(g->log);
	}
	crypto_fini();
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_guest_is_answered_or_the_log_says_why_not),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
