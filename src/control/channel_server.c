/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Serves a peer's request. Must not trust a length, or allocate for it, before the peer has
 * authenticated.
 */
#include "channel_server.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "channel_io.h"
#include "util/text.h"

enum { LOG_EVERY_MS = 10000 };

static enum channel_server_end
refuse(const struct svip_addr *node, enum channel_server_end end, const char *why)
{
	log_seldom(&channel_io_shared()->refused, LOG_EVERY_MS,
	    "peer channel: node %s rejected: %s", text_addr(node), why);
	return end;
}

/* Like refuse(), after a read or write has failed. */
static enum channel_server_end
refuse_at(const struct svip_addr *node, const struct channel_io *t)
{
	if (t->error == ETIMEDOUT)
		return refuse(node, CHANNEL_SERVER_LATE, "it timed out");
	return refuse(node, CHANNEL_SERVER_FAILED,
	    t->error == ECONNRESET ? "it closed the connection too early" : channel_io_error(t));
}

/*
 * Authenticates the client: finds its key, and decrypts the header with it. Returns the key's
 * index, or -1 with *why set.
 */
static int
prove(struct channel_io *t, const struct svip_addr *node, uint8_t head[CHANNEL_IO_HEAD_LEN],
    const char **why)
{
	struct channel_opening opening;
	uint8_t sealed[CHANNEL_IO_HEAD_LEN], id[CHANNEL_NODE_LEN];

	if (!channel_get_opening(t->said.opening, &opening, why))
		return -1;
	svip_addr_to6(node, id);
	if (memcmp(opening.node, id, sizeof(id)) != 0) {
		*why = "it identifies itself as a different node";
		return -1;
	}
	memcpy(sealed, head, sizeof(sealed));
	/* Try every key, because two keys may have the same id. */
	for (int key = 0; key < SET_KEYS_MAX; key++) {
		memcpy(head, sealed, sizeof(sealed));
		if (channel_io_keys(t, key, opening.key_id) &&
		    crypto_decrypt(t->key[TALK_CALLER], 0, head, CHANNEL_HEAD_LEN))
			return key;
	}
	*why = "wrong key";
	return -1;
}

/* Sends the answer, or a refusal if it has no usable body. Returns false if sending fails. */
static bool
say(struct channel_io *t, uint32_t id, const struct answer *a)
{
	struct channel_head head = { .kind = CHANNEL_ANSWER, .id = id };
	const char *why;

	if (a->body != NULL && a->len <= CHANNEL_BODY_MAX) {
		head.length = (uint32_t)a->len;
		return channel_io_say(t, CHANNEL_IO_CALLED, &head, a->body);
	}
	why = a->why[0] != '\0' ? a->why : "it is out of memory";
	if (a->body != NULL)
		why = "its answer is too large: ask for one NAME";
	head.kind = CHANNEL_REFUSAL;
	head.length = (uint32_t)strlen(why);
	return channel_io_say(t, CHANNEL_IO_CALLED, &head, why);
}

static enum channel_server_end
serve(struct channel_io *t, const struct settings *set, int node, channel_server_ask *ask,
    _Atomic bool *answered)
{
	const struct svip_addr *who = &set->node[node];
	struct channel_challenge challenge = { .cluster = set->cluster_id };
	struct answer a = { 0 };
	uint8_t bytes[CHANNEL_IO_HEAD_LEN], *body;
	struct channel_head head;
	const char *why;
	bool said;
	int key;

	channel_io_limit(t, CHANNEL_IO_UNPROVEN_MS);
	crypto_random(challenge.nonce, sizeof(challenge.nonce));
	channel_put_challenge(&challenge, t->said.challenge);
	svip_addr_to6(&set->node[set->self], t->said.called);
	if (!channel_io_write(t, t->said.challenge, sizeof(t->said.challenge)) ||
	    !channel_io_read(t, t->said.opening, sizeof(t->said.opening)) ||
	    !channel_io_read(t, bytes, sizeof(bytes)))
		return refuse_at(who, t);
	key = prove(t, who, bytes, &why);
	if (key == -1)
		return refuse(who, CHANNEL_SERVER_UNPROVEN, why);
	if (!channel_get_head(bytes, &head, &why))
		return refuse(who, CHANNEL_SERVER_FAILED, why);

	channel_io_limit(t, CHANNEL_IO_SLOW_MS);
	body = channel_io_hear(t, TALK_CALLER, head.length);
	if (body == NULL)
		return refuse_at(who, t);
	ask(&(struct question){ node, key, head.kind, body, head.length }, &a);
	*answered = true;
	said = say(t, head.id, &a);
	answer_free(&a);
	free(body);
	return said ? CHANNEL_SERVER_ANSWERED : refuse_at(who, t);
}

enum channel_server_end
channel_server_serve(
    const struct settings *set, int fd, int node, channel_server_ask *ask, _Atomic bool *answered)
{
	struct channel_io t = { .fd = fd };
	enum channel_server_end end = serve(&t, set, node, ask, answered);

	close(fd);
	explicit_bzero(&t, sizeof(t));
	return end;
}
