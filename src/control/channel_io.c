/* SPDX-License-Identifier: BSD-2-Clause */
/* Reads, writes and encrypts on the peer channel. Must not block beyond the deadline. */
#include "channel_io.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "os/clock.h"

_Static_assert((int)CHANNEL_TAG_LEN == (int)CRYPTO_BOX_TAG_LEN, "one tag");
_Static_assert(sizeof(struct channel_io_said) ==
                   CHANNEL_CHALLENGE_LEN + CHANNEL_OPENING_LEN + CHANNEL_NODE_LEN,
    "nothing between what was said");

void
channel_io_limit(struct channel_io *t, svip_ms limit_ms)
{
	t->limit_ms = limit_ms;
	t->until = clock_ms() + limit_ms;
}

/* Records the error, and returns false. */
static bool
fail(struct channel_io *t, int error)
{
	t->error = error;
	return false;
}

bool
channel_io_wait(struct channel_io *t, short events)
{
	struct pollfd p = { .fd = t->fd, .events = events };
	svip_ms left;
	int n;

	do {
		left = t->until - clock_ms();
		n = left > 0 ? poll(&p, 1, (int)left) : 0;
	} while (n == -1 && errno == EINTR);
	return n > 0 || fail(t, n == 0 ? ETIMEDOUT : errno);
}

/* Handles the result n of recv(2) or send(2), waiting if needed. Returns false on failure. */
static bool
moved(struct channel_io *t, ssize_t n, short events)
{
	if (n > 0 || (n == -1 && errno == EINTR))
		return true;
	if (n == 0 || errno == EPIPE)
		return fail(t, ECONNRESET);
	return errno == EAGAIN || errno == EWOULDBLOCK ? channel_io_wait(t, events)
	                                               : fail(t, errno);
}

bool
channel_io_read(struct channel_io *t, void *to, size_t len)
{
	for (size_t have = 0; have < len;) {
		ssize_t n = recv(t->fd, (char *)to + have, len - have, 0);

		have += n > 0 ? (size_t)n : 0;
		if (!moved(t, n, POLLIN))
			return false;
	}
	return true;
}

bool
channel_io_write(struct channel_io *t, const void *from, size_t len)
{
	for (size_t sent = 0; sent < len;) {
		ssize_t n = send(t->fd, (const char *)from + sent, len - sent, MSG_NOSIGNAL);

		sent += n > 0 ? (size_t)n : 0;
		if (!moved(t, n, POLLOUT))
			return false;
	}
	return true;
}

bool
channel_io_keys(struct channel_io *t, int key, uint8_t key_id)
{
	return crypto_encrypt_keys(key, key_id, (const uint8_t *)&t->said, sizeof(t->said), t->key);
}

bool
channel_io_say(struct channel_io *t, enum channel_io_end self, const struct channel_head *head,
    const void *body)
{
	size_t len = CHANNEL_IO_HEAD_LEN + head->length + CHANNEL_TAG_LEN;
	uint8_t *out = malloc(len);
	bool said;

	if (out == NULL)
		return fail(t, ENOMEM);
	channel_put_head(head, out);
	if (head->length > 0)
		memcpy(out + CHANNEL_IO_HEAD_LEN, body, head->length);
	crypto_encrypt(t->key[self], 0, out, CHANNEL_HEAD_LEN);
	crypto_encrypt(t->key[self], 1, out + CHANNEL_IO_HEAD_LEN, head->length);
	said = channel_io_write(t, out, len);
	free(out);
	return said;
}

uint8_t *
channel_io_hear(struct channel_io *t, enum channel_io_end other, size_t len)
{
	uint8_t *in = malloc(len + CHANNEL_TAG_LEN);

	if (in == NULL) {
		fail(t, ENOMEM);
	} else if (channel_io_read(t, in, len + CHANNEL_TAG_LEN)) {
		if (crypto_decrypt(t->key[other], 1, in, len)) {
			/* The NUL overwrites the first byte of the authentication tag. */
			in[len] = '\0';
			return in;
		}
		fail(t, EBADMSG);
	}
	free(in);
	return NULL;
}

const char *
channel_io_error(const struct channel_io *t)
{
	if (t->error == EBADMSG)
		return "a message was modified in transit";
	return t->error == ENOMEM ? "out of memory" : strerror(t->error);
}

/* ---- what processes share ---- */

static struct channel_io_shared own, *shared = &own;

void
channel_io_share(struct channel_io_shared *s)
{
	shared = s;
}

struct channel_io_shared *
channel_io_shared(void)
{
	return shared;
}
