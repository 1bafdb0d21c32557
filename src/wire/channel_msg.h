/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Encodes and decodes the messages of the TCP channel between nodes (PROTOCOL.md). Each
 * connection carries one request and its reply. Does no I/O and no cryptography. All numbers are
 * big-endian; malformed messages are refused.
 *
 *   called -> caller   challenge
 *   caller -> called   opening, sealed head, sealed body
 *   called -> caller   sealed head, sealed body
 *
 * "Sealed" means encrypted and followed by an authentication tag. The head is sealed separately, so
 * that no length is trusted and no memory allocated before the other end has authenticated.
 */
#ifndef WIRE_CHANNEL_MSG_H
#define WIRE_CHANNEL_MSG_H

#include <stdbool.h>
#include <stdint.h>

enum {
	CHANNEL_VERSION = 1,
	CHANNEL_NONCE_LEN = 32,
	CHANNEL_NODE_LEN = 16, /* a node's address, as svip_addr_to6() writes it */
	CHANNEL_TAG_LEN = 16,
	CHANNEL_CHALLENGE_LEN = 48,
	CHANNEL_OPENING_LEN = 56,
	CHANNEL_HEAD_LEN = 12,
	CHANNEL_BODY_MAX = 512 << 10, /* bytes; enough for a configuration of 1024 instances */
};

/*
 * The kinds of message. Requests are below 128; a node answers an unknown one with CHANNEL_REFUSAL.
 */
enum channel_kind {
	CHANNEL_CONFIG = 1, /* asks for the node's configuration. Body: its form */
	CHANNEL_STAGE,      /* keep this file (the body) until all nodes have agreed */
	CHANNEL_COMMIT,     /* apply the staged file. Body: its digest */
	CHANNEL_DISCARD,    /* drop the staged file. Body: its digest */
	CHANNEL_FETCH,      /* asks for the configuration file's text. No body */
	CHANNEL_ASK,        /* runs a svipctl request line; the reply is its JSON */
	/*
	 * Without a body, asks which keys the node has. With one, installs the keys in it
	 * (conf/rotate.h).
	 */
	CHANNEL_KEYS,
	CHANNEL_CONNECTIONS,  /* the sender's client connections: wire/conn_list.h */
	CHANNEL_MOVES,        /* merge this failover history: control/move_json.h */
	CHANNEL_ANSWER = 128, /* the body is what was asked for */
	CHANNEL_REFUSAL,      /* the body is an error message */
};

struct channel_challenge {
	uint64_t cluster; /* crypto_id64() of the cluster's name */
	uint8_t nonce[CHANNEL_NONCE_LEN];
};

struct channel_opening {
	uint8_t key_id; /* crypto_key_id() */
	uint8_t node[CHANNEL_NODE_LEN];
	uint8_t nonce[CHANNEL_NONCE_LEN];
};

struct channel_head {
	uint8_t kind;    /* enum channel_kind, or one that isn't known here */
	uint32_t id;     /* the request's id, which the reply repeats */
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
