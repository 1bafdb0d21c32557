/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Blocking I/O for both ends of the peer channel (PROTOCOL.md): reads and writes with a
 * deadline, and encrypts messages. Does not interpret them.
 */
#ifndef CONTROL_CHANNEL_IO_H
#define CONTROL_CHANNEL_IO_H

#include <svip/types.h>

#include "os/crypto.h"
#include "os/log.h"
#include "wire/channel_msg.h"

enum {
	/* The time that a client has to authenticate. */
	CHANNEL_IO_UNPROVEN_MS = 1000,
	/* The time that a client waits for the connection and the server's challenge. */
	CHANNEL_IO_BEGIN_MS = 2000,
	/*
	 * The time for the rest of the exchange, in which the other end may have to write to its
	 * disk.
	 */
	CHANNEL_IO_SLOW_MS = 10000,

	/* The size of an encrypted message header, with its authentication tag. */
	CHANNEL_IO_HEAD_LEN = CHANNEL_HEAD_LEN + CHANNEL_TAG_LEN,
};

enum channel_io_end { TALK_CALLER, CHANNEL_IO_CALLED };

struct channel_io {
	/* The socket. It is non-blocking, so that no read or write can outlast the deadline. */
	int fd;
	int error; /* errno of the last function here that failed */
	svip_ms limit_ms, until;
	/*
	 * All that is sent in clear text, and the server's address. The keys are derived from these
	 * bytes.
	 */
	struct channel_io_said {
		uint8_t challenge[CHANNEL_CHALLENGE_LEN];
		uint8_t opening[CHANNEL_OPENING_LEN];
		uint8_t called[CHANNEL_NODE_LEN];
	} said;
	uint8_t key[2][CRYPTO_BOX_KEY_LEN]; /* each end's encryption key, by enum channel_io_end */
};

/* Sets the deadline for all following I/O to limit_ms from now. */
void channel_io_limit(struct channel_io *, svip_ms limit_ms);

/*
 * These wait for poll(2) events, read and write. They return false on failure, and set `error`:
 * ETIMEDOUT at the deadline, ECONNRESET if the other end has closed, or another errno.
 */
bool channel_io_wait(struct channel_io *, short events);
bool channel_io_read(struct channel_io *, void *, size_t len);
bool channel_io_write(struct channel_io *, const void *, size_t len);

/*
 * Derives the connection's keys from the cluster key with the index `key`. Returns false if that
 * key's id is not key_id.
 */
bool channel_io_keys(struct channel_io *, int key, uint8_t key_id);

/* Encrypts and sends a header and its body (head->length bytes). May also fail with ENOMEM. */
bool channel_io_say(
    struct channel_io *, enum channel_io_end self, const struct channel_head *, const void *body);

/*
 * Reads and decrypts a body. Returns it malloc'd and NUL-terminated, or NULL. `error` may then also
 * be ENOMEM, or EBADMSG if the body was modified in transit.
 */
uint8_t *channel_io_hear(struct channel_io *, enum channel_io_end other, size_t len);

const char *channel_io_error(const struct channel_io *);

/* What the control process and its jobs count together, in memory that they share (MAP_SHARED). All
 * zero at first. */
struct channel_io_shared {
	/* The outgoing requests of all processes, and how many of them failed. */
	_Atomic unsigned long calls, calls_failed;
	/*
	 * Limits the logging of rejected peers. It has no lock, so two processes may log one line
	 * too many.
	 */
	struct log_limit refused;
};

/* Moves the counters to shared memory. Call it before the first fork. */
void channel_io_share(struct channel_io_shared *);
struct channel_io_shared *channel_io_shared(void);

#endif
