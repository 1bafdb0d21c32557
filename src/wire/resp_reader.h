/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * hiredis' parser with limits: bytes of a RESP2 stream in, replies out. Owns no descriptor; after
 * an error it gives nothing more.
 *
 * hiredis allocates an array as large as its header says before one element has come, and 1.x nests
 * without end and keeps bulk strings of any size: 13 bytes can cost seconds, an endless string all
 * memory.
 */
#ifndef WIRE_RESP_READER_H
#define WIRE_RESP_READER_H

#include <stdbool.h>
#include <stddef.h>

struct redisReader;
struct redisReply;

enum {
	RESP_BYTES_MAX = 256 * 1024, /* of one reply, checked after each piece that is fed */
	RESP_ELEMENTS_MAX = 4096,    /* of one reply, all levels together */
	RESP_DEPTH_MAX = 7,          /* levels of arrays in one reply */
	RESP_LIST_KEPT = 32,         /* entries of an array that are never filtered */
	RESP_LIST_MAX = 65536,       /* entries of an array that is filtered */
};

struct resp_reader {
	struct redisReader *reader;
	size_t bytes;             /* fed for the reply that isn't complete yet */
	size_t elements;          /* of it */
	struct resp_piece *piece; /* where its objects are */
	bool too_large;

	/*
	 * Optional filter for the first array of a reply that has more than RESP_LIST_KEPT entries.
	 * An entry for which it returns true may be discarded while the reply is parsed, and then
	 * counts against no limit. The array's `integer` is the number of discarded entries.
	 */
	bool (*discard)(const struct redisReply *entry);
	struct redisReply *list; /* that array; NULL: none yet */
	struct resp_mark {       /* the state before its current entry */
		struct resp_piece *piece;
		size_t used, bytes, elements;
	} mark;
};

enum resp_result {
	RESP_REPLY,     /* one reply, to be freed with resp_free() */
	RESP_MORE,      /* more bytes are needed */
	RESP_TOO_LARGE, /* above a limit */
	RESP_PROTOCOL,  /* no RESP */
};

/* Initialises a reader, which must not move while in use. Returns false if out of memory. */
bool resp_reader_init(struct resp_reader *);
void resp_reader_fini(struct resp_reader *);

/* Appends bytes from the stream. Returns false if out of memory. */
bool resp_reader_feed(struct resp_reader *, const char *bytes, size_t len);

/*
 * Takes the next complete reply. With RESP_TOO_LARGE or RESP_PROTOCOL it sets *why, which is valid
 * until resp_reader_fini().
 */
enum resp_result resp_reader_next(struct resp_reader *, struct redisReply **, const char **why);

/* Frees a reply from resp_reader_next(), but not one that hiredis allocated. Accepts NULL. */
void resp_free(void *reply);

#endif
