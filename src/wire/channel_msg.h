/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What two nodes say to each other on the peers' channel (doc/PROTOCOL.md): one question and its
 * answer for each connection. Bytes to structs and back; no I/O, no key. All numbers are
 * big-endian; what is not as described here is refused.
 *
 *   called -> caller   challenge
 *   caller -> called   opening, sealed head, sealed body
 *   called -> caller   sealed head, sealed body
 *
 * Sealed: encrypted, with a tag behind. The head is sealed by itself, so that no length is
 * believed, and no memory taken, before the other end has proved that it has the key.
 */
#ifndef WIRE_CHANNEL_MSG_H
#define WIRE_CHANNEL_MSG_H

#include <stdbool.h>
#include <stdint.h>

enum {
	CHANNEL_VERSION = 1,
	CHANNEL_NONCE_LEN = 32,
	CHANNEL_NODE_LEN = 16, /* as svip_addr_to6() writes it */
	CHANNEL_TAG_LEN = 16,
	CHANNEL_CHALLENGE_LEN = 48,
	CHANNEL_OPENING_LEN = 56,
	CHANNEL_HEAD_LEN = 12,
	CHANNEL_BODY_MAX = 512 << 10, /* bytes: a configuration of 1024 instances fits */
};

/* Questions are below 128. A node that doesn't know one answers with CHANNEL_REFUSAL. */
enum channel_kind {
	CHANNEL_CONFIG = 1, /* what is your configuration? No body */
	CHANNEL_STAGE,      /* keep this configuration until all have agreed. Body: the file */
	CHANNEL_COMMIT,     /* all have agreed: use it. Body: its digest */
	CHANNEL_DISCARD,    /* not all have agreed: drop it. Body: its digest */
	CHANNEL_FETCH,      /* what is in your configuration file? No body */
	CHANNEL_ASK, /* a request of svipctl's. Body: its line; the answer is svipctl's JSON */
	/* without a body: which keys do you have? Else: use these (ipc/rotate.h) */
	CHANNEL_KEYS,
	CHANNEL_CONNECTIONS,  /* these are my clients. Body and answer: wire/conn_list.h */
	CHANNEL_MOVES,        /* merge these records of moves. Body: control/move_json.h */
	CHANNEL_ANSWER = 128, /* the body is what was asked for */
	CHANNEL_REFUSAL,      /* the body says why not: a text */
};

struct channel_challenge {
	uint64_t cluster; /* crypto_id64() of its name */
	uint8_t nonce[CHANNEL_NONCE_LEN];
};

struct channel_opening {
	uint8_t key_id; /* crypto_key_id() */
	uint8_t node[CHANNEL_NODE_LEN];
	uint8_t nonce[CHANNEL_NONCE_LEN];
};

struct channel_head {
	uint8_t kind;    /* enum channel_kind, or one that isn't known here */
	uint32_t id;     /* of the call: the answer has the same */
	uint32_t length; /* bytes of the body, without its tag: up to CHANNEL_BODY_MAX */
};

void channel_put_challenge(const struct channel_challenge *, uint8_t out[CHANNEL_CHALLENGE_LEN]);
void channel_put_opening(const struct channel_opening *, uint8_t out[CHANNEL_OPENING_LEN]);
void channel_put_head(const struct channel_head *, uint8_t out[CHANNEL_HEAD_LEN]);

/* Decode a message. If it is invalid they return false and set *why to a constant string. */
bool channel_get_challenge(
    const uint8_t in[CHANNEL_CHALLENGE_LEN], struct channel_challenge *, const char **why);
bool channel_get_opening(
    const uint8_t in[CHANNEL_OPENING_LEN], struct channel_opening *, const char **why);
bool channel_get_head(const uint8_t in[CHANNEL_HEAD_LEN], struct channel_head *, const char **why);

#endif
