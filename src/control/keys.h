/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Rotates the key on all running nodes (svipctl key rotate), and answers a peer that does so.
 * rotate.h chooses the steps. Never displays a key.
 */
#ifndef CONTROL_KEYS_H
#define CONTROL_KEYS_H

#include <svip/settings.h>

#include "channel_client.h"
#include "ipc/lock.h"

enum { KEYS_PARCEL_LEN = 32, KEYS_STEPS_MAX = 8, KEYS_TEXT_MAX = 512 };

/*
 * The rotation state that the control process and its jobs share. It must be in shared memory, and
 * zeroed at first.
 */
struct keys {
	/* Held by whatever changes this node's keys: a rotation or a peer's request. */
	struct lock lock;

	/* The last rotation that was begun here. */
	_Atomic bool running, done;
	svip_ms since;
	_Atomic int n_steps; /* incremented after a step is completely written */
	struct {
		/* The step's name. The last step is "done" or "failed". */
		char name[8];
		char text[KEYS_TEXT_MAX];
		svip_ms after_ms;
	} step[KEYS_STEPS_MAX];

	/*
	 * The key pair for the next encrypted key bundle ("parcel") from any node. It is in shared
	 * memory, because the job that sent the public key has ended when the bundle arrives.
	 */
	bool parcel_ready;
	uint8_t parcel_public[KEYS_PARCEL_LEN], parcel_secret[KEYS_PARCEL_LEN];
};

/* Starts a rotation. Returns an error message, or NULL; keys_rotate() must then follow in a job. */
const char *keys_begin(struct keys *);
/*
 * Marks the rotation as failed if its job died. Call it when the job ends, and when the control
 * process starts. Status 0 changes nothing: the job has recorded its own result.
 */
void keys_ended(void *keys, int status);

/*
 * Runs the rotation, in a job; keys_json() has the result. Loads the current keys into the
 * settings.
 */
void keys_rotate(struct keys *, struct settings *);

/* Returns the rotation's progress for svipctl: "running", "ok", "message", "steps" and "error". */
struct json_t *keys_json(const struct keys *);

/*
 * Answers a peer's CHANNEL_KEYS. An empty body asks which keys this node has. Any other is an
 * encrypted bundle of keys to use.
 */
void keys_asked(struct keys *, const void *body, size_t len, struct answer *);

#endif
