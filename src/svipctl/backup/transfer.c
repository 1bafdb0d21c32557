/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Fetches a snapshot with SYNC, as a replica would. Must write nothing but the snapshot to the
 * file, and must not judge its content.
 */
#include "backup_in.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "os/clock.h"
#include "util/text.h"

#define SEE_LOG "see that server's log"
#define MARK_HEADER "$EOF:"

enum {
	SILENCE_MS = 60000, /* without data, after which the server must show that it is alive */
	WAIT_MS = 100,
	BUFFER_BYTES = MB / 4,
	WRITEBACK_BYTES = 8 * MB,
};

/* A server that writes the snapshot to its disk first may rightly be silent for long. */
static const char *
check_alive(const struct target *t)
{
	struct target_info info = target_read_info(t, &t->instance->redis);

	if (info.reply == NULL)
		return text_of("%s has sent nothing for %s, and does not answer (%s): " SEE_LOG,
		    t->name, text_age(SILENCE_MS), info.why);
	freeReplyObject(info.reply);
	return NULL;
}

/* Waits for at least one byte, and sets *n to their number. */
static const char *
receive(struct transfer *x, char *bytes, size_t size, size_t *n)
{
	svip_ms last_sign = clock_ms();
	const char *why = NULL;

	*n = 0;
	while (why == NULL && *n == 0) {
		if (progress_get_interrupts() > 0)
			return PROGRESS_INTERRUPTED;
		*n = conn_receive(&x->conn, bytes, size, WAIT_MS);
		if (x->conn.failure != CONN_FINE)
			return text_of("the transfer from %s has failed (%s): " SEE_LOG,
			    x->target->name, markup_escape(x->conn.why));
		if (*n == 0 && clock_ms() - last_sign >= SILENCE_MS) {
			why = check_alive(x->target);
			last_sign = clock_ms();
		}
	}
	return why;
}

/* ---- the request ---- */

/* A server that refuses these options still sends a snapshot, so their errors do not matter. */
static void
request_snapshot(struct transfer *x)
{
	static const char sync[] = "*1\r\n$4\r\nSYNC\r\n";
	const char *const options[][2] = {
		{ "capa", "eof" },   /* The snapshot need not pass through the server's disk. */
		{ "rdb-only", "1" }, /* No later writes are to follow it. */
		/* Sentinel remembers a replica for good, unless its port is invalid. */
		{ "listening-port", "-1" },
		/* Otherwise Valkey uses an old format, which cannot hold all types of data. */
		{ "version", x->valkey_version },
	};

	for (size_t i = 0; i < sizeof(options) / sizeof(options[0]); i++) {
		if (options[i][1][0] != '\0')
			freeReplyObject(
			    conn_command(&x->conn, "REPLCONF %s %s", options[i][0], options[i][1]));
	}
	conn_send(&x->conn, sync, strlen(sync));
}

/* The server sends empty lines until the snapshot is ready. A long line is cut. */
static const char *
read_header(struct transfer *x, char header[SVIP_TEXT_MAX])
{
	size_t len = 0, n;
	char byte;

	do {
		const char *why = receive(x, &byte, 1, &n);

		if (why != NULL)
			return why;
		if (byte != '\r' && byte != '\n')
			header[len++] = byte;
	} while (len < SVIP_TEXT_MAX - 1 && (len == 0 || byte != '\n'));
	header[len] = '\0';
	return NULL;
}

static const char *
explain_refusal(const struct transfer *x, const char *answer)
{
	if (strncmp(answer, "-NOPERM", strlen("-NOPERM")) == 0)
		return text_of(
		    "the user %s may not fetch a snapshot from %s: give it the permissions +sync +replconf, which let it read all data, or name another login with --redis-user and --redis-password-file",
		    markup_escape(x->user), x->target->name);
	return text_of("%s answers SYNC with \"%s\" instead of a snapshot: " SEE_LOG,
	    x->target->name, markup_escape(answer));
}

/* ---- the snapshot ---- */

static const char *
write_bytes(struct transfer *x, const char *bytes, size_t len)
{
	long long before = x->bytes;

	for (size_t done = 0; done < len;) {
		ssize_t n = write(x->file, bytes + done, len - done);

		if (n == -1)
			return text_of("writing %s has failed: %s", markup_escape(x->target->file),
			    strerror(errno));
		done += (size_t)n;
	}
	x->bytes += (long long)len;
	if (before / WRITEBACK_BYTES != x->bytes / WRITEBACK_BYTES) {
		/* The disk works while the rest arrives, so the final sync is short. */
		(void)sync_file_range(x->file, 0, x->bytes / WRITEBACK_BYTES * WRITEBACK_BYTES,
		    SYNC_FILE_RANGE_WRITE);
		progress_show(text_of("receiving the snapshot: %lld MB", x->bytes / MB));
	}
	return NULL;
}

static const char *
copy_bytes(struct transfer *x, long long size)
{
	static char bytes[BUFFER_BYTES];
	const char *why = NULL;
	size_t n;

	while (why == NULL && x->bytes < size) {
		why = receive(x, bytes, (size_t)MIN(BUFFER_BYTES, size - x->bytes), &n);
		why = why ?: write_bytes(x, bytes, n);
	}
	return why;
}

/* The server sends nothing after the mark. So the last bytes are held back, as they may be it. */
static const char *
copy_until_mark(struct transfer *x, const char *mark)
{
	static char bytes[BUFFER_BYTES];
	size_t held = 0, n;

	while (held < END_MARK_BYTES || memcmp(bytes, mark, END_MARK_BYTES) != 0) {
		const char *why = receive(x, bytes + held, sizeof(bytes) - held, &n);
		size_t all = held + n;

		held = MIN(all, END_MARK_BYTES);
		why = why ?: write_bytes(x, bytes, all - held);
		if (why != NULL)
			return why;
		memmove(bytes, bytes + all - held, held);
	}
	return NULL;
}

/* The header has the size, or else the mark that follows the snapshot (replication.c, rdb.c). */
const char *
transfer_fetch(struct transfer *x)
{
	char header[SVIP_TEXT_MAX];
	const char *why;
	long long size;

	request_snapshot(x);
	progress_show("waiting for the snapshot");
	why = read_header(x, header);
	if (why != NULL)
		return why;
	if (strncmp(header, MARK_HEADER, strlen(MARK_HEADER)) == 0 &&
	    strlen(header) == strlen(MARK_HEADER) + END_MARK_BYTES)
		return copy_until_mark(x, header + strlen(MARK_HEADER));
	size = header[0] == '$' ? strtoll(header + 1, NULL, 10) : 0;
	return size > 0 ? copy_bytes(x, size) : explain_refusal(x, header);
}
