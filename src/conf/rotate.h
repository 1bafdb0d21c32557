/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Plans the steps of a key rotation: all nodes accept the new key, then all send with it, then all
 * drop the old one. The next step follows from the nodes' keys alone, so any node can resume an
 * aborted rotation. Also formats and parses the key lines that nodes exchange. Does no I/O.
 */
#ifndef CONF_ROTATE_H
#define CONF_ROTATE_H

#include <svip/settings.h>

enum { ROTATE_MARK_LEN = 8 };

/* All functions here take keys, or marks in their place. A mark is a hash of a key, and may be
 * shown. It stands in the first ROTATE_MARK_LEN of the key's bytes, and the others are zero. */

/* Returns the key's index in the set, or -1. */
int rotate_find(const struct set_keys *, const struct set_key *);

enum rotate_phase {
	ROTATE_STUCK, /* an operator must intervene; see `why` */
	ROTATE_ONE,   /* one key everywhere: nothing is under way */
	ROTATE_ADD,   /* `nodes` need the new key, too */
	/* The nodes in `nodes` must start to send with the new key. */
	ROTATE_USE,
	ROTATE_DROP, /* `nodes` still have the old key */
};

struct rotate_plan {
	enum rotate_phase phase;
	const char *why;
	/* A bit mask of the nodes that need this step. */
	uint32_t nodes;
	struct set_keys want; /* the keys that these nodes must get */
};

/*
 * Returns the next step, given the marks (hashes) of all nodes' keys. The key with the higher
 * number is newer.
 */
struct rotate_plan rotate_next(const struct set_keys *, int n_nodes);

/*
 * Keys or marks as the lines of a key file. Nodes exchange such lines in two kinds of request:
 * - An empty request asks which keys a node has. The reply has their marks, then a public key.
 * - Any other request has the keys that the node must use, encrypted to that public key with
 *   crypto_box_seal().
 *
 * Each public key is used only once, so a recorded request cannot be decrypted later, even with the
 * cluster's old key. Below, `bytes` is SVIP_KEY_LEN or ROTATE_MARK_LEN.
 */
enum { ROTATE_TEXT_MAX = SET_KEYS_MAX * (2 * SVIP_KEY_LEN + 32) };
/* Returns the text's length, without the NUL. */
size_t rotate_put(const struct set_keys *, size_t bytes, char out[ROTATE_TEXT_MAX]);
bool rotate_get(const char *text, size_t bytes, struct set_keys *);

#endif
