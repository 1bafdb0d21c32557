/* SPDX-License-Identifier: BSD-2-Clause */
/* Calls to nodes that do one thing wrong, each in a thread at an address of its own; all are called
 * at once. */
#include "channel_fixture.h"

#include <assert.h>
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#include "control/channel_client.h"
#include "control/channel_io.h"
#include "net/tcp.h"

enum { PATIENCE_MS = 30000 };

enum wrong {
	NOTHING,
	NOBODY, /* listens */
	FULL,   /* takes no connection */
	SILENT,
	CLOSED,
	PROTOCOL,
	CLUSTER,
	HALF_CHALLENGE,
	DEAF, /* closes when it has heard the question */
	NO_ANSWER,
	SEAL,
	ID,
	TOO_LONG,
	LYING_LENGTH,
	HALF_BODY,
	BODY,
	KIND,
	REFUSAL,
};

struct one {
	enum wrong wrong;
	const char *why; /* NULL: it answers */
};

struct node {
	enum wrong wrong;
	const struct settings *set;
	int index, fd;
	pthread_t thread;
	pthread_t caller;
	struct answer answer;
};

/* Until the caller has closed the connection. */
static void
say_no_more(struct channel_io *t)
{
	uint8_t byte;

	assert(!channel_io_read(t, &byte, 1) && t->error == ECONNRESET);
}

/* Sealed, and then changed as the case wants it. The length of the whole. */
static size_t
make_answer(const struct channel_io *t, enum wrong wrong, uint32_t id, uint8_t out[256])
{
	static const char text[] = "that\tis so";
	const uint32_t len = sizeof(text) - 1;
	struct channel_head head = { .kind = CHANNEL_ANSWER, .id = id, .length = len };

	head.id += wrong == ID;
	if (wrong == KIND)
		head.kind = 77;
	if (wrong == REFUSAL)
		head.kind = CHANNEL_REFUSAL;
	if (wrong == TOO_LONG)
		head.length = CHANNEL_BODY_MAX + 1;
	if (wrong == LYING_LENGTH)
		head.length++;
	channel_put_head(&head, out);
	memcpy(out + CHANNEL_IO_HEAD_LEN, text, len);
	crypto_encrypt(
	    t->key[wrong == SEAL ? TALK_CALLER : CHANNEL_IO_CALLED], 0, out, CHANNEL_HEAD_LEN);
	crypto_encrypt(t->key[CHANNEL_IO_CALLED], 1, out + CHANNEL_IO_HEAD_LEN, len);
	out[CHANNEL_IO_HEAD_LEN] ^= wrong == BODY;
	return CHANNEL_IO_HEAD_LEN + len + CHANNEL_TAG_LEN;
}

static void
be_asked(struct channel_io *t, const struct node *n)
{
	struct channel_challenge challenge = { .cluster = n->set->cluster_id };
	uint8_t question[CHANNEL_IO_HEAD_LEN], *body, answer[256];
	struct channel_opening opening;
	struct channel_head head;
	const char *why;
	size_t len;

	challenge.cluster += n->wrong == CLUSTER;
	channel_put_challenge(&challenge, t->said.challenge);
	t->said.challenge[0] ^= n->wrong == PROTOCOL;
	if (n->wrong == CLOSED)
		return;
	if (n->wrong != SILENT)
		assert(channel_io_write(
		    t, t->said.challenge, n->wrong == HALF_CHALLENGE ? 9 : CHANNEL_CHALLENGE_LEN));
	if (n->wrong == HALF_CHALLENGE)
		return;
	if (n->wrong == SILENT || n->wrong == PROTOCOL || n->wrong == CLUSTER) {
		say_no_more(t);
		return;
	}
	assert(channel_io_read(t, t->said.opening, CHANNEL_OPENING_LEN));
	assert(channel_get_opening(t->said.opening, &opening, &why));
	t->said.called[10] = t->said.called[11] = 0xff;
	memcpy(t->said.called + 12, n->set->node[n->index].bytes, 4);
	assert(channel_io_keys(t, 0, opening.key_id));
	assert(channel_io_read(t, question, sizeof(question)));
	assert(crypto_decrypt(t->key[TALK_CALLER], 0, question, CHANNEL_HEAD_LEN));
	assert(channel_get_head(question, &head, &why));
	body = channel_io_hear(t, TALK_CALLER, head.length);
	assert(body != NULL);
	assert(head.kind == CHANNEL_ASK && strcmp((char *)body, "is it so?") == 0);
	free(body);
	if (n->wrong == DEAF)
		return;
	len = make_answer(t, n->wrong, head.id, answer);
	if (n->wrong == NO_ANSWER)
		len = 0;
	if (n->wrong == HALF_BODY)
		len -= 3;
	assert(channel_io_write(t, answer, len));
	say_no_more(t);
}

static void *
run(void *arg)
{
	const struct node *n = arg;
	struct svip_addr from;
	struct channel_io t = { .fd = n->fd };

	channel_io_limit(&t, PATIENCE_MS);
	assert(channel_io_wait(&t, POLLIN));
	t.fd = tcp_accept(n->fd, &from);
	assert(t.fd >= 0 && svip_addr_same(&from, &n->set->node[0]));
	be_asked(&t, n);
	close(t.fd);
	return NULL;
}

static void *
ask(void *arg)
{
	struct node *n = arg;

	channel_client_node(n->set, n->index, CHANNEL_ASK, "is it so?", 9, &n->answer);
	return NULL;
}

/* The kernel takes one connection more than the backlog says, and then is silent. */
static int
fill(const struct node *n)
{
	int fd;

	assert_int_equal(
	    tcp_connect(NULL, 0, &n->set->node[n->index], n->set->port, PATIENCE_MS, &fd), 0);
	return fd;
}

static void
call_all(const struct one *all, int n)
{
	struct node node[SVIP_NODES_MAX];
	struct settings set = fixture_settings(n + 1, 0, 31);
	unsigned long calls = channel_io_shared()->calls,
	              failed = channel_io_shared()->calls_failed;
	int filler[SVIP_NODES_MAX];
	char no_connection[96], refused[96];

	snprintf(refused, sizeof(refused),
	    "connection refused: svipd is not running there, or a firewall rejects TCP port %u",
	    set.port);
	snprintf(no_connection, sizeof(no_connection),
	    "no connection within 2 s: is the host down, or does a firewall drop TCP port %u?",
	    set.port);
	for (int i = 0; i < n; i++) {
		node[i] = (struct node){ .wrong = all[i].wrong, .set = &set, .index = i + 1 };
		filler[i] = -1;
		if (node[i].wrong == NOBODY)
			continue;
		assert_int_equal(tcp_listen(&set.node[i + 1], set.port,
		                     node[i].wrong == FULL ? 0 : 1, &node[i].fd),
		    0);
		if (node[i].wrong == FULL)
			filler[i] = fill(&node[i]);
		else
			assert_int_equal(pthread_create(&node[i].thread, NULL, run, &node[i]), 0);
	}
	for (int i = 0; i < n; i++) /* at once: some take their time */
		assert_int_equal(pthread_create(&node[i].caller, NULL, ask, &node[i]), 0);
	for (int i = 0; i < n; i++)
		pthread_join(node[i].caller, NULL);
	assert_int_equal(channel_io_shared()->calls - calls, n);
	for (int i = 0; i < n; i++) {
		const char *why = node[i].wrong == FULL     ? no_connection
		                  : node[i].wrong == NOBODY ? refused
		                                            : all[i].why;
		struct answer *a = &node[i].answer;

		failed += a->body == NULL;
		if (why != NULL) {
			assert_null(a->body);
			assert_string_equal(a->why, why);
		} else {
			assert_string_equal(a->why, "");
			assert_int_equal(a->len, 10);
			assert_string_equal((char *)a->body, "that\tis so");
		}
		answer_free(a);
		if (node[i].wrong == NOBODY)
			continue;
		if (node[i].wrong == FULL)
			close(filler[i]);
		else
			pthread_join(node[i].thread, NULL);
		close(node[i].fd);
	}
	assert_int_equal(channel_io_shared()->calls_failed, failed);
	crypto_fini();
}

#define ENDED "it closed the connection: its key or its `nodes` differ"
#define TURNED_AWAY                                                                                \
	"it closed the connection: this node is not in its `nodes`, or it has too many connections"

static void
a_node_answers_or_the_caller_hears_why_not(void **state)
{
	static const struct one nodes[] = {
		{ NOTHING, NULL },
		{ NOBODY, NULL }, /* it names the port */
		{ CLOSED, TURNED_AWAY },
		{ HALF_CHALLENGE, TURNED_AWAY },
		{ PROTOCOL, "the other end is not an svipd peer channel" },
		{ CLUSTER, "that node belongs to another cluster" },
		{ DEAF, ENDED },
		{ SEAL, "its reply fails authentication" },
		{ ID, "its reply belongs to another request" },
		{ TOO_LONG, "a message is too long" },
		{ BODY, "a message was modified in transit" },
		{ KIND, "its reply is of an unknown type" },
		{ REFUSAL, "that?is so" },
	};

	call_all(nodes, sizeof(nodes) / sizeof(nodes[0]));
}

/* The limits are those of the product: this takes ten seconds. */
static void
who_falls_silent_is_given_up(void **state)
{
	static const struct one nodes[] = {
		{ FULL, NULL }, /* it names the port */
		{ SILENT, "no answer within 2 s" },
		{ NO_ANSWER, "no answer within 10 s" },
		{ LYING_LENGTH, "no answer within 10 s" },
		{ HALF_BODY, "no answer within 10 s" },
		{ NOTHING, NULL },
	};

	call_all(nodes, sizeof(nodes) / sizeof(nodes[0]));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_node_answers_or_the_caller_hears_why_not),
		cmocka_unit_test(who_falls_silent_is_given_up),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
