/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What both ends of the peers' channel do alike (doc/PROTOCOL.md): read and write with a time
 * limit, and seal what is said. Blocks; knows neither questions nor answers.
 */
#ifndef CONTROL_CHANNEL_IO_H
#define CONTROL_CHANNEL_IO_H

#include <svip/types.h>

#include "os/crypto.h"
#include "os/log.h"
#include "wire/channel_msg.h"

enum {
	CHANNEL_IO_UNPROVEN_MS = 1000, /* for a guest to show the key */
	CHANNEL_IO_BEGIN_MS = 2000,    /* for a called node to say its first word */
	CHANNEL_IO_SLOW_MS = 10000, /* for the rest: the other end may have to write to its disk */

	CHANNEL_IO_HEAD_LEN = CHANNEL_HEAD_LEN + CHANNEL_TAG_LEN, /* sealed */
};

enum channel_io_end { TALK_CALLER, CHANNEL_IO_CALLED };

struct channel_io {
	int fd;    /* non-blocking: the limit holds for every byte */
	int error; /* errno of the last function here that failed */
	svip_ms limit_ms, until;
	/* All that is said in the clear, and the called node. The keys are made of these bytes, in
	 * this order. */
	struct channel_io_said {
		uint8_t challenge[CHANNEL_CHALLENGE_LEN];
		uint8_t opening[CHANNEL_OPENING_LEN];
		uint8_t called[CHANNEL_NODE_LEN];
	} said;
	uint8_t key[2][CRYPTO_BOX_KEY_LEN]; /* by enum channel_io_end: what each end seals with */
};

/* All that follows must be done within this time from now on. */
void channel_io_limit(struct channel_io *, svip_ms limit_ms);

/* False: the error is ETIMEDOUT when the limit is over, ECONNRESET when the other end has closed,
 * or another one. */
bool channel_io_wait(struct channel_io *, short events); /* of poll(2) */
bool channel_io_read(struct channel_io *, void *, size_t len);
bool channel_io_write(struct channel_io *, const void *, size_t len);

/* Makes the keys from what was said and the key'th of the settings' keys. False: that one hasn't
 * this id. */
bool channel_io_keys(struct channel_io *, int key, uint8_t key_id);

/* Sends a head and its body (head->length bytes), sealed by this end. The error may also be
 * ENOMEM. */
bool channel_io_say(
    struct channel_io *, enum channel_io_end self, const struct channel_head *, const void *body);

/* Reads a body that the other end has sealed: malloc'd, with a NUL behind it. NULL: the error may
 * also be ENOMEM, or EBADMSG when the body was changed on its way. */
uint8_t *channel_io_hear(struct channel_io *, enum channel_io_end other, size_t len);

const char *channel_io_error(const struct channel_io *);

/* What the control process and its jobs count together, in memory that they share (MAP_SHARED). All
 * zero at first. */
struct channel_io_shared {
	_Atomic unsigned long calls, calls_failed; /* of all processes */
	struct log_limit refused; /* without a lock: two processes may log one line too many */
};

/* Before the first fork. Without it each process counts for itself. */
void channel_io_share(struct channel_io_shared *);
struct channel_io_shared *channel_io_shared(void);

#endif
