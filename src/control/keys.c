/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Asks all nodes which keys they have, and takes them through the steps of a rotation. Each node
 * writes its key file before it uses the keys, so a failed write changes nothing. Must never
 * display a key. It wipes only those secrets that outlive the job.
 */
#include "keys.h"

#include <assert.h>
#include <jansson.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "conf/rotate.h"
#include "files.h"
#include "ipc_client.h"
#include "os/clock.h"
#include "os/crypto.h"
#include "os/log.h"
#include "util/text.h"

/* A rotation has three phases: add the new key, send with it, and drop the old key. */
enum { PHASES = 3 };

_Static_assert((int)KEYS_PARCEL_LEN == (int)crypto_box_PUBLICKEYBYTES &&
                   (int)KEYS_PARCEL_LEN == (int)crypto_box_SECRETKEYBYTES,
    "libsodium's");

struct rotation {
	struct keys *keys;
	struct settings *set;
	struct set_keys own; /* this node's keys */
	/* The marks (hashes) of each node's keys. */
	struct set_keys marks[SVIP_NODES_MAX];
	uint8_t parcel_key[SVIP_NODES_MAX][KEYS_PARCEL_LEN];
	bool begun; /* the rotation has started, so there may be two keys */
};

/* ---- keys ---- */

static struct set_keys
marks_of(const struct set_keys *keys)
{
	struct set_keys marks = { .n = keys->n };

	for (int i = 0; i < keys->n; i++) {
		marks.key[i].number = keys->key[i].number;
		crypto_mark(keys->key[i].bytes, marks.key[i].bytes);
	}
	return marks;
}

/* Sets *found to the keys that have these marks (hashes). Returns false if one is missing. */
static bool
find_keys(const struct set_keys *keys, const struct set_keys *marks, struct set_keys *found)
{
	const struct set_keys have = marks_of(keys);

	*found = (struct set_keys){ .n = marks->n };
	for (int i = 0; i < marks->n; i++) {
		int k = rotate_find(&have, &marks->key[i]);

		if (k == -1)
			return false;
		found->key[i] = keys->key[k];
	}
	return true;
}

/* Writes these keys to the key file and activates them. Returns NULL or an error message. */
static const char *
have_keys(const struct set_keys *keys)
{
	char text[ROTATE_TEXT_MAX + 1];
	const char *why;
	bool fine;

	text[rotate_put(keys, SVIP_KEY_LEN, text)] = '\0';
	files_lock();
	fine = files_keys(text, &why);
	files_unlock();
	fine = fine && ipc_client_try(&(struct ipc_request){ .kind = REQUEST_KEYS }, text, &why).ok;
	explicit_bzero(text, sizeof(text));
	return fine ? NULL : text_of("%.300s", why);
}

/* ---- this node rotates ---- */

/* Records a step for svipctl, and logs it. */
static void
say(struct keys *k, const char *name, const char *text)
{
	int n = k->n_steps;

	assert(n < KEYS_STEPS_MAX);
	snprintf(k->step[n].text, sizeof(k->step[n].text), "%s", text);
	snprintf(k->step[n].name, sizeof(k->step[n].name), "%s", name);
	k->step[n].after_ms = clock_ms() - k->since;
	k->n_steps = n + 1;
	log_notice("key rotate: %s", k->step[n].text);
}

/* Records the failure, and returns false. */
static bool
fail(const struct rotation *r, const char *text)
{
	say(r->keys, "failed",
	    text_of("%s%s", text,
	        r->begun
	            ? "; all nodes can still communicate; run the same command again to continue"
	            : ""));
	return false;
}

/*
 * Sends a node the encrypted key bundle, if any. Stores its reply: the marks of its keys, and the
 * public key for its next bundle. Returns false on failure.
 */
static bool
ask(struct rotation *r, int node, const void *parcel, size_t len)
{
	char text[ROTATE_TEXT_MAX + 1] = "";
	struct answer a;
	bool ok;

	channel_client_node(r->set, node, CHANNEL_KEYS, parcel, len, &a);
	if (a.len >= KEYS_PARCEL_LEN && a.len <= KEYS_PARCEL_LEN + ROTATE_TEXT_MAX) {
		memcpy(text, a.body, a.len - KEYS_PARCEL_LEN);
		memcpy(r->parcel_key[node], a.body + a.len - KEYS_PARCEL_LEN, KEYS_PARCEL_LEN);
	}
	ok = rotate_get(text, ROTATE_MARK_LEN, &r->marks[node]) ||
	     fail(r, text_of("%s: %s", text_addr(&r->set->node[node]),
	                 a.body != NULL ? "its reply can't be parsed" : a.why));
	answer_free(&a);
	return ok;
}

static bool
ask_all(struct rotation *r)
{
	for (int i = 0; i < r->set->n_nodes; i++) {
		if (i == r->set->self)
			continue;
		if (!ipc_client_node(i).heard)
			return fail(
			    r, text_of("no heartbeats from %s: every node must be reachable",
			           text_addr(&r->set->node[i])));
		if (!ask(r, i, NULL, 0))
			return false;
	}
	return true;
}

static bool
set_own_keys(struct rotation *r, const struct set_keys *keys)
{
	const char *why = have_keys(keys);

	r->own = *keys;
	r->marks[r->set->self] = marks_of(keys);
	return why == NULL || fail(r, text_of("this node's key-file: %s", why));
}

static bool
set_node_keys(struct rotation *r, int node, const struct set_keys *keys)
{
	char text[ROTATE_TEXT_MAX];
	uint8_t parcel[ROTATE_TEXT_MAX + crypto_box_SEALBYTES];
	size_t len = rotate_put(keys, SVIP_KEY_LEN, text);

	if (crypto_box_seal(parcel, (uint8_t *)text, len, r->parcel_key[node]) != 0)
		return fail(r, text_of("%s: its reply is invalid", text_addr(&r->set->node[node])));
	return ask(r, node, parcel, len + crypto_box_SEALBYTES);
}

/*
 * Applies one step to all nodes that need it. This node goes first, so it always has the new key.
 */
static bool
set_all_keys(struct rotation *r, const struct rotate_plan *p)
{
	static const struct {
		const char *name, *text;
	} steps[] = {
		[ROTATE_ADD] = { "add", "adding the new key to every node" },
		[ROTATE_USE] = { "use", "switching every node to send with the new key" },
		[ROTATE_DROP] = { "drop", "removing the old key from every node" },
	};
	const int self = r->set->self;
	struct set_keys keys;
	bool ok = true;

	if (!find_keys(&r->own, &p->want, &keys))
		return fail(r,
		    "another node started this rotation, and this node lacks the new key: run the command there");
	say(r->keys, steps[p->phase].name, steps[p->phase].text);
	for (int k = 0; k < r->set->n_nodes && ok; k++) {
		int i = (self + k) % r->set->n_nodes;

		if ((p->nodes >> i & 1) != 0)
			ok = i == self ? set_own_keys(r, &keys) : set_node_keys(r, i, &keys);
	}
	return ok;
}

/* Generates a new key, and adds it to this node's keys. */
static bool
make_key(struct rotation *r)
{
	struct set_keys keys = r->own;

	keys.n = 2;
	keys.key[1].number = keys.key[0].number + 1;
	crypto_random(keys.key[1].bytes, SVIP_KEY_LEN);
	say(r->keys, "new",
	    text_of(
	        "one key is in use on all nodes; generating key %u", (unsigned)keys.key[1].number));
	return set_own_keys(r, &keys);
}

static bool
rotate(struct rotation *r)
{
	struct rotate_plan p;

	if (!ask_all(r))
		return false;
	p = rotate_next(r->marks, r->set->n_nodes);
	if (p.phase == ROTATE_STUCK)
		return fail(r, p.why);
	r->begun = true;
	if (p.phase != ROTATE_ONE)
		say(r->keys, "new",
		    text_of("resuming the interrupted rotation to key %u",
		        (unsigned)p.want.key[p.phase == ROTATE_ADD].number));
	else if (!make_key(r))
		return false;
	p = rotate_next(r->marks, r->set->n_nodes);
	for (int i = 0; i < PHASES && p.phase > ROTATE_ONE; i++) {
		if (!set_all_keys(r, &p))
			return false;
		p = rotate_next(r->marks, r->set->n_nodes);
	}
	if (p.phase != ROTATE_ONE)
		return fail(r, "a node does not have the keys that were sent to it");
	say(r->keys, "done", text_of("key %u is the only one", (unsigned)p.want.key[0].number));
	return true;
}

const char *
keys_begin(struct keys *k)
{
	if (ipc_client_changes())
		return "a configuration change is in progress: wait until it has finished (svipctl status)";
	if (k->running || !lock_try(&k->lock))
		return "a rotation is already in progress";
	/* The lock was only tested here; keys_rotate() takes it in the job. */
	lock_drop(&k->lock);
	k->n_steps = 0;
	k->since = clock_ms();
	k->running = true;
	return NULL;
}

void
keys_ended(void *keys, int status)
{
	struct keys *k = keys;

	if (status == 0 || !k->running)
		return;
	say(k, "failed", "it was interrupted; run the same command again to continue");
	k->done = k->running = false;
}

void
keys_rotate(struct keys *k, struct settings *set)
{
	struct rotation r = { .keys = k, .set = set };

	lock_take(&k->lock);
	r.own = ipc_client_keys_now();
	r.marks[set->self] = marks_of(&r.own);
	set->keys = r.own;
	/* One crypto_init() is enough: until the last step has reached them, the others accept the
	 * key that this node sends with now. */
	k->done = crypto_init(set) == 0 ? rotate(&r) : fail(&r, "the main process does not answer");
	lock_drop(&k->lock); /* unlock first: a new rotation may start once `running` is false */
	k->running = false;
}

json_t *
keys_json(const struct keys *k)
{
	/* Read `running` before the steps: once it is false, all steps have been recorded. */
	bool running = k->running;
	const char *last = "there has been no rotation";
	json_t *steps = json_array();
	int n = k->n_steps;
	bool failed = !running && !k->done && n > 0;

	for (int i = 0; i < n; i++) {
		last = k->step[i].text;
		json_array_append_new(
		    steps, json_pack("{s:s, s:I, s:s}", "step", k->step[i].name, "after_ms",
		               (json_int_t)k->step[i].after_ms, "text", last));
	}
	return json_pack("{s:b, s:b, s:s, s:o, s:o*}", "running", running, "ok", running || k->done,
	    "message", last, "steps", steps, "error", json_string(failed ? "key-refused" : NULL));
}

/* ---- a peer asks ---- */

/* Decrypts a key bundle and activates its keys. Returns NULL or an error message. */
static const char *
take_parcel(struct keys *k, const void *parcel, size_t len)
{
	const struct set_keys own = ipc_client_keys_now();
	char text[ROTATE_TEXT_MAX + 1] = "";
	struct set_keys keys = { .n = 0 };
	const char *why;
	bool opened = k->parcel_ready && len <= ROTATE_TEXT_MAX + crypto_box_SEALBYTES &&
	              crypto_box_seal_open(
	                  (uint8_t *)text, parcel, len, k->parcel_public, k->parcel_secret) == 0 &&
	              rotate_get(text, SVIP_KEY_LEN, &keys);

	k->parcel_ready = false;
	explicit_bzero(k->parcel_secret, sizeof(k->parcel_secret));
	if (!opened)
		return "another request for its keys came in between: try again";
	/*
	 * Refuse to send with a key that is not in use yet: the peers would reject this node's
	 * heartbeats.
	 */
	if (rotate_find(&own, &keys.key[0]) == -1)
		return "it would send with a key that isn't in use";
	why = have_keys(&keys);
	if (why != NULL)
		log_error("keys: %s", why);
	return why;
}

/* Fills the reply with the marks of this node's keys, and the public key for the next bundle. */
static void
put_answer(struct keys *k, struct answer *a)
{
	const struct set_keys keys = ipc_client_keys_now(), marks = marks_of(&keys);
	char text[ROTATE_TEXT_MAX];
	size_t len = rotate_put(&marks, ROTATE_MARK_LEN, text);

	if (!k->parcel_ready)
		crypto_box_keypair(k->parcel_public, k->parcel_secret);
	k->parcel_ready = true;
	a->body = malloc(len + KEYS_PARCEL_LEN + 1);
	if (a->body == NULL)
		return;
	a->len = len + KEYS_PARCEL_LEN;
	memcpy(a->body, text, len);
	memcpy(a->body + len, k->parcel_public, KEYS_PARCEL_LEN);
	a->body[a->len] = '\0';
}

void
keys_asked(struct keys *k, const void *body, size_t len, struct answer *a)
{
	const char *why;

	*a = (struct answer){ 0 };
	/* Refuse during a local rotation, so that two nodes never both generate a key. */
	if (!lock_try(&k->lock)) {
		snprintf(a->why, sizeof(a->why), "a key rotation was started there too");
		return;
	}
	why = len > 0 ? take_parcel(k, body, len) : NULL;
	if (why == NULL)
		put_answer(k, a);
	else
		snprintf(a->why, sizeof(a->why), "%s", why);
	lock_drop(&k->lock);
}
