/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Another key on all nodes while everything runs (svipctl key rotate), and what this node answers
 * when another one does that. rotate.h says which step is next. Shows no key.
 */
#ifndef CONTROL_KEYS_H
#define CONTROL_KEYS_H

#include <svip/settings.h>

#include "channel_client.h"
#include "ipc/lock.h"

enum { KEYS_PARCEL_LEN = 32, KEYS_STEPS_MAX = 8, KEYS_TEXT_MAX = 512 };

/* What the control process and its jobs share: mapped by the caller, and 0 at first. */
struct keys {
	struct lock lock; /* for who changes this node's keys: a rotation, or a peer's request */

	/* The last rotation that was begun here. */
	_Atomic bool running, done;
	svip_ms since;
	_Atomic int n_steps; /* grows when a step is written whole */
	struct {
		char name[8]; /* "done" and "failed" are the last ones */
		char text[KEYS_TEXT_MAX];
		svip_ms after_ms;
	} step[KEYS_STEPS_MAX];

	/* The key pair for the next parcel of keys, whichever node sends it. The process that has
	 * told the public key has ended by then. */
	bool parcel_ready;
	uint8_t parcel_public[KEYS_PARCEL_LEN], parcel_secret[KEYS_PARCEL_LEN];
};

/* An operator rotates. NULL: keys_rotate() must follow in another process; else why not. */
const char *keys_begin(struct keys *);
/* To be called when that process has ended in any way, and at the start of the control process.
 * Status 0: it has told its end itself, and the next rotation may have begun since. */
void keys_ended(void *keys, int status);

/* Rotates, in a process of its own; keys_json() says how it has ended. The settings get the keys
 * that this node has now. */
void keys_rotate(struct keys *, struct settings *);

/* What svipctl gets: "running", "ok", "message", "steps" and, when it has failed, "error". */
struct json_t *keys_json(const struct keys *);

/* Answers a peer's CHANNEL_KEYS. No body: which keys are here? Else it is a parcel of keys to
 * use. */
void keys_asked(struct keys *, const void *body, size_t len, struct answer *);

#endif
