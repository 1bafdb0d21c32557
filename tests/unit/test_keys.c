/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Another key for three nodes that live in this one process: a call is a call of the other node's
 * function. Whatever happens at whatever moment, no node sends with a key that another one doesn't
 * accept.
 */
#include <pthread.h>
#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <jansson.h>
#include <sodium.h>

#include "conf/rotate.h"
#include "control/files.h"
#include "control/ipc_client.h"
#include "control/keys.h"
#include "os/crypto.h"
#include "os/log.h"
#include "util/text.h"

enum { NODES = 3, ANSWERS = 16 };

static struct node {
	struct keys keys;
	struct set_keys file, holder;
	bool silent;    /* no heartbeat of it comes */
	bool off;       /* it can't be reached */
	bool read_only; /* nor its key-file be written */
	int looks;      /* so often its holder says which keys it has; 0: always */
} node[NODES];
static int n_nodes;
static bool changes;          /* the configuration */
static int at;                /* whose process runs */
static jmp_buf *process;      /* where that ends when it is killed */
static void *answer[ANSWERS]; /* that nobody has freed yet */

/* What happens at a moment: one is before and after each thing that a process does to others. */
static enum { NOTHING, KILL, KILL_NODE, RESTART, CUT } event;
static int moment, when, whom;

/* Several rotations take turns, each in a thread: at each moment the dice say who goes on. */
static sem_t turn[NODES], over;
static unsigned busy; /* a bit each; 0: there are none */
static unsigned dice;
static _Thread_local int mine;

/* ---- the cluster ---- */

static bool
accepts(const struct set_keys *s, const uint8_t *key)
{
	for (int i = 0; i < s->n; i++) {
		if (memcmp(s->key[i].bytes, key, SVIP_KEY_LEN) == 0)
			return true;
	}
	return false;
}

/* Also with a node that starts anew at this moment: it has what is in its file. */
static void
assert_all_understand(void)
{
	for (int i = 0; i < n_nodes; i++) {
		for (int k = 0; k < n_nodes; k++) {
			assert_true(accepts(&node[k].holder, node[i].holder.key[0].bytes));
			assert_true(accepts(&node[k].file, node[i].holder.key[0].bytes));
			assert_true(accepts(&node[k].holder, node[i].file.key[0].bytes));
			assert_true(accepts(&node[k].file, node[i].file.key[0].bytes));
		}
	}
}

static void
start(int n)
{
	struct keys *k = &node[n].keys;

	node[n].holder = node[n].file;
	memset(k, 0, sizeof(*k));
	lock_init(&k->lock);
}

static void
make_cluster(int n)
{
	memset(node, 0, sizeof(node));
	n_nodes = n;
	event = NOTHING;
	moment = 0;
	for (int i = 0; i < n; i++) {
		node[i].file.n = 1;
		memset(node[i].file.key[0].bytes, 0xab, SVIP_KEY_LEN);
		start(i);
	}
}

/* The process that is about to rotate. */
static void
rotate_at(int n)
{
	static struct settings set[NODES];
	jmp_buf base, *before = process;
	int was = at;

	memset(&set[n], 0, sizeof(set[n]));
	set[n].n_nodes = n_nodes;
	set[n].self = n;
	for (int i = 0; i < n_nodes; i++)
		set[n].node[i] = (struct svip_addr){
			.family = 4, .prefix = 32, .bytes = { 10, 0, 0, (uint8_t)(11 + i) }
		};
	at = n;
	process = &base;
	if (setjmp(base) == 0)
		keys_rotate(&node[n].keys, &set[n]);
	process = before;
	at = was;
}

static void
happen(void)
{
	int n = at;

	switch (event) {
	case KILL:
	case KILL_NODE:
		lock_drop(&node[n].keys.lock); /* as the kernel does it */
		if (event == KILL_NODE)
			start(n);
		longjmp(*process, 1);
	case RESTART:
		if (whom != at) /* that is KILL_NODE */
			start(whom);
		return;
	case CUT:
		node[whom].off = true;
		return;
	case NOTHING:
		return;
	}
}

/* Some rotation of these that run, if there is one. */
static void
give_turn(void)
{
	int n;

	do {
		dice = dice * 1103515245u + 12345;
		n = (int)(dice >> 16) % NODES;
	} while (busy != 0 && (busy >> n & 1) == 0);
	sem_post(busy != 0 ? &turn[n] : &over);
}

static void
pass_moment(void)
{
	jmp_buf *my_process = process;
	int was = at;

	assert_all_understand();
	if (busy != 0) {
		give_turn();
		sem_wait(&turn[mine]);
		process = my_process;
		at = was;
	}
	if (++moment == when)
		happen();
}

/* What svipctl is told in the end. */
static const char *
told(int n)
{
	static char text[KEYS_TEXT_MAX];
	json_t *j = keys_json(&node[n].keys);
	const char *message, *error = "";
	int running, ok;

	assert_int_equal(json_unpack(j, "{s:b, s:b, s:s, s?s}", "running", &running, "ok", &ok,
	                     "message", &message, "error", &error),
	    0);
	assert_false(running);
	assert_string_equal(error, ok || node[n].keys.n_steps == 0 ? "" : "key-refused");
	snprintf(text, sizeof(text), "%s", message);
	json_decref(j);
	return text;
}

static const char *
rotate(int n)
{
	assert_null(keys_begin(&node[n].keys));
	rotate_at(n);
	keys_ended(&node[n].keys, -1);
	for (int i = 0; i < ANSWERS; i++) { /* of who was killed */
		free(answer[i]);
		answer[i] = NULL;
	}
	return told(n);
}

static void
assert_told(const char *text, const char *part)
{
	if (strstr(text, part) == NULL)
		fail_msg("\"%s\" is not in: %s", part, text);
}

static void
assert_one_key(uint32_t number)
{
	for (int i = 0; i < n_nodes; i++) {
		assert_int_equal(node[i].file.n, 1);
		assert_int_equal(node[i].file.key[0].number, number);
		assert_memory_equal(&node[i].file, &node[0].file, sizeof(node[i].file));
		assert_memory_equal(&node[i].holder, &node[0].file, sizeof(node[i].file));
	}
}

/* ---- the surroundings ---- */

void
answer_free(struct answer *a)
{
	for (int i = 0; i < ANSWERS; i++)
		answer[i] = answer[i] == a->body ? NULL : answer[i];
	free(a->body);
	*a = (struct answer){ 0 };
}

static void
note_answer(void *body)
{
	int i = 0;

	if (body == NULL)
		return;
	while (answer[i] != NULL)
		assert_in_range(++i, 1, ANSWERS - 1);
	answer[i] = body;
}

void
channel_client_node(const struct settings *set, int to, enum channel_kind kind, const void *body,
    size_t len, struct answer *a)
{
	jmp_buf end, *before = process;
	int from = at;

	*a = (struct answer){ 0 };
	assert_int_equal(set->self, from);
	assert_int_equal(kind, CHANNEL_KEYS);
	pass_moment();
	if (node[to].off || node[from].off) {
		strcpy(a->why, "connection refused");
		return;
	}
	assert_true(accepts(&node[to].holder, set->keys.key[0].bytes));
	at = to;
	process = &end;
	if (setjmp(end) == 0)
		keys_asked(&node[to].keys, body, len, a);
	else
		strcpy(a->why, "it closed the connection");
	at = from;
	process = before;
	if (node[to].off || node[from].off) {
		answer_free(a);
		strcpy(a->why, "no answer within 10 s");
	}
	note_answer(a->body);
	pass_moment();
}

void
files_lock(void)
{
}

void
files_unlock(void)
{
}

bool
files_keys(const char *text, const char **why)
{
	struct set_keys keys;

	assert_true(rotate_get(text, SVIP_KEY_LEN, &keys));
	pass_moment();
	if (node[at].read_only) {
		*why = text_of("/etc/svipd/key.new: can't be created");
		return false;
	}
	node[at].file = keys;
	pass_moment();
	return true;
}

struct snapshot_node
ipc_client_node(int n)
{
	return (struct snapshot_node){ .heard = !node[n].silent };
}

bool
ipc_client_changes(void)
{
	return changes;
}

struct set_keys
ipc_client_keys_now(void)
{
	if (node[at].looks > 0 && --node[at].looks == 0)
		return (struct set_keys){ .n = 0 };
	return node[at].holder;
}

struct ipc_reply
ipc_client_try(const struct ipc_request *o, const char *text, const char **why)
{
	assert_int_equal(o->kind, REQUEST_KEYS);
	assert_true(rotate_get(text, SVIP_KEY_LEN, &node[at].holder));
	pass_moment();
	return (struct ipc_reply){ .ok = true };
}

/* ---- tests ---- */

static void
a_key_is_changed_and_each_step_is_told(void **state)
{
	static const char *const steps[] = { "new", "add", "use", "drop", "done" };
	json_t *j;

	make_cluster(NODES);
	assert_string_equal(told(0), "there has been no rotation");
	for (uint32_t i = 0; i < 2 * NODES; i++) {
		assert_string_equal(rotate((int)i % NODES) + 5, " is the only one");
		assert_one_key(i + 1);
	}
	j = keys_json(&node[0].keys);
	assert_int_equal(json_array_size(json_object_get(j, "steps")), 5);
	for (size_t i = 0; i < 5; i++) {
		const json_t *step = json_array_get(json_object_get(j, "steps"), i);

		assert_string_equal(json_string_value(json_object_get(step, "step")), steps[i]);
		assert_non_null(json_string_value(json_object_get(step, "text")));
		assert_true(json_is_integer(json_object_get(step, "after_ms")));
	}
	json_decref(j);
	make_cluster(1);
	assert_string_equal(rotate(0), "key 1 is the only one");
	assert_one_key(1);
}

/* The same command, and where it says so on another node. */
static void
go_on(int n)
{
	const char *text = rotate(n);

	assert_null(strstr(text, "manually"));
	if (strstr(text, "run the command there") == NULL)
		assert_told(text, "is the only one");
	for (int i = 0; strstr(text, "run the command there") != NULL; i++) {
		assert_in_range(i, 0, NODES - 1);
		if (node[i].holder.n == 2)
			text = rotate(i);
	}
	assert_one_key(node[0].file.key[0].number);
	assert_in_range(node[0].file.key[0].number, 1, 3);
}

/* False: the rotation has ended before that moment. */
static bool
break_off(int kind, int node_at, int moment_at, int next)
{
	const char *text;

	make_cluster(NODES);
	event = kind;
	whom = node_at;
	when = moment_at;
	text = rotate(0);
	assert_null(strstr(text, "manually"));
	if (moment < when) {
		assert_one_key(1);
		return false;
	}
	event = NOTHING;
	for (int i = 0; i < NODES; i++)
		node[i].off = false;
	assert_all_understand();
	go_on(next);
	return true;
}

static void
broken_off_at_any_moment_it_goes_on_from_any_node(void **state)
{
	for (int kind = KILL; kind <= CUT; kind++) {
		for (int n = kind == RESTART; n < (kind >= RESTART ? NODES : 1); n++) {
			for (int next = 0; next < NODES; next++) {
				int m = 1;

				while (break_off(kind, n, m, next))
					m++;
				assert_in_range(m, 30, 100);
			}
		}
	}
}

static void *
rotate_by_turns(void *arg)
{
	mine = (int)((struct node *)arg - node);
	sem_wait(&turn[mine]);
	if (keys_begin(&node[mine].keys) == NULL)
		rotate_at(mine);
	busy &= ~(1u << mine);
	give_turn();
	return NULL;
}

/* Somebody says it everywhere, as with a tool for all hosts. */
static void
of_those_that_begin_at_once_none_spoils_it(void **state)
{
	pthread_t thread[NODES];

	sem_init(&over, 0, 0);
	for (int i = 0; i < NODES; i++)
		sem_init(&turn[i], 0, 0);
	for (unsigned seed = 0; seed < 500; seed++) {
		int n = 2 + (int)(seed % 2);

		make_cluster(NODES);
		dice = seed;
		busy = (1u << n) - 1;
		for (int i = 0; i < n; i++)
			assert_int_equal(
			    pthread_create(&thread[i], NULL, rotate_by_turns, &node[i]), 0);
		give_turn();
		sem_wait(&over);
		for (int i = 0; i < n; i++) {
			pthread_join(thread[i], NULL);
			if (strstr(told(i), "manually") != NULL)
				fail_msg("seed %u: %s", seed, told(i));
		}
		go_on((int)seed % NODES);
	}
}

static void
who_is_missing_stands_against_it(void **state)
{
	make_cluster(NODES);
	changes = true;
	assert_non_null(strstr(keys_begin(&node[0].keys), "a configuration change is in progress"));
	changes = false;
	assert_null(keys_begin(&node[0].keys));
	assert_string_equal(keys_begin(&node[0].keys), "a rotation is already in progress");
	node[2].silent = true;
	rotate_at(0);
	assert_string_equal(told(0), "no heartbeats from 10.0.0.13: every node must be reachable");
	node[2].silent = false;
	node[1].off = true;
	assert_string_equal(rotate(0), "10.0.0.12: connection refused");
	assert_one_key(0);
}

static void
a_file_that_cannot_be_written_can_wait(void **state)
{
	make_cluster(NODES);
	node[0].read_only = true;
	assert_told(rotate(0),
	    "this node's key-file: /etc/svipd/key.new: can't be created; all nodes can still");
	assert_one_key(0);
	node[0].read_only = false;
	node[1].read_only = true;
	assert_told(
	    rotate(0), "10.0.0.12: /etc/svipd/key.new: can't be created; all nodes can still");
	assert_int_equal(node[0].file.n, 2);
	assert_int_equal(node[1].file.n, 1);
	node[1].read_only = false;
	assert_told(rotate(1), "run the command there");
	assert_string_equal(rotate(0), "key 1 is the only one");
	assert_one_key(1);
}

/* Stopped, say, at any moment: no key is made up. */
static void
without_an_answer_of_the_main_process_no_key_changes(void **state)
{
	for (int looks = 1; looks < 20; looks++) {
		make_cluster(NODES);
		node[0].looks = looks;
		if (strcmp(rotate(0), "key 1 is the only one") == 0)
			assert_one_key(1);
		else
			assert_one_key(0);
	}
	node[0].looks = 1;
	assert_told(rotate(0), "the main process does not answer");
}

static void
keys_that_were_put_there_by_hand_are_left_alone(void **state)
{
	struct set_keys by_hand = { .n = 2, .key = { { 0, { 1 } }, { 0, { 2 } } } };

	make_cluster(NODES);
	for (int i = 0; i < NODES; i++)
		node[i].file = node[i].holder = by_hand;
	assert_told(rotate(0), "manually");
	for (int i = 0; i < NODES; i++)
		assert_memory_equal(&node[i].file, &by_hand, sizeof(by_hand));
}

static void
an_order_is_good_once_and_only_with_a_key_in_use(void **state)
{
	struct set_keys other = { .n = 1, .key = { { 1, { 7 } } } };
	struct set_keys both = { .n = 2, .key = { [1] = { 1, { 7 } } } };
	char text[ROTATE_TEXT_MAX];
	uint8_t parcel[ROTATE_TEXT_MAX + 48];
	struct answer a;
	size_t len;

	make_cluster(1);
	at = 0;
	keys_asked(&node[0].keys, "", 0, &a);
	assert_int_equal(a.len, strlen("0123456789abcdef # key 0\n") + KEYS_PARCEL_LEN);
	memset(parcel, 7, sizeof(parcel));
	answer_free(&a);
	/* Bytes of anybody, of any length; the secret is gone after each. */
	for (len = 1; len <= sizeof(parcel); len++) {
		keys_asked(&node[0].keys, parcel, len, &a);
		assert_null(a.body);
		assert_told(a.why, "try again");
	}
	for (int i = 0; i < 3; i++) {
		const struct set_keys *keys = i == 0 ? &other : &both;

		both.key[0] = node[0].holder.key[0];
		len = rotate_put(keys, SVIP_KEY_LEN, text);
		if (i < 2) {
			keys_asked(&node[0].keys, "", 0, &a);
			assert_int_equal(crypto_box_seal(parcel, (uint8_t *)text, len,
			                     a.body + a.len - KEYS_PARCEL_LEN),
			    0);
			answer_free(&a);
		}
		keys_asked(&node[0].keys, parcel, len + crypto_box_SEALBYTES, &a);
		assert_int_equal(a.body != NULL, i == 1);
		assert_told(a.why, i == 0 ? "a key that isn't in use" : i == 1 ? "" : "try again");
		answer_free(&a);
	}
	assert_memory_equal(&node[0].file, &both, sizeof(both));
}

/* As the control process sees it: by the end of the process. */
static void
who_is_killed_has_ended_its_rotation(void **state)
{
	struct keys *k = &node[0].keys;
	json_t *j;

	make_cluster(1);
	assert_null(keys_begin(k));
	j = keys_json(k);
	assert_true(
	    json_is_true(json_object_get(j, "running")) && json_is_true(json_object_get(j, "ok")));
	json_decref(j);
	keys_ended(k, 0); /* the rotation before, whose process was slow to end */
	assert_true(k->running);
	keys_ended(k, -1);
	assert_string_equal(told(0), "it was interrupted; run the same command again to continue");
	assert_null(keys_begin(k));
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_key_is_changed_and_each_step_is_told),
		cmocka_unit_test(broken_off_at_any_moment_it_goes_on_from_any_node),
		cmocka_unit_test(of_those_that_begin_at_once_none_spoils_it),
		cmocka_unit_test(who_is_missing_stands_against_it),
		cmocka_unit_test(a_file_that_cannot_be_written_can_wait),
		cmocka_unit_test(without_an_answer_of_the_main_process_no_key_changes),
		cmocka_unit_test(keys_that_were_put_there_by_hand_are_left_alone),
		cmocka_unit_test(an_order_is_good_once_and_only_with_a_key_in_use),
		cmocka_unit_test(who_is_killed_has_ended_its_rotation),
	};

	log_level(SET_LOG_ERROR);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
