/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Parses a RESP2 stream into replies with hiredis' reader, but with limits. Owns no descriptor, and
 * returns no more replies after an error.
 *
 * The limits are needed because hiredis allocates an array as large as its header says before any
 * element has arrived. Version 1.x also accepts any nesting depth and string size. So 13 bytes can
 * cost seconds, and an endless string all memory.
 */
#ifndef WIRE_RESP_READER_H
#define WIRE_RESP_READER_H

#include <stdbool.h>
#include <stddef.h>

struct redisReader;
struct redisReply;

enum {
	RESP_BYTES_MAX = 256 * 1024, /* bytes of one reply, checked after each feed */
	RESP_ELEMENTS_MAX = 4096,    /* array elements in one reply, over all levels */
	RESP_DEPTH_MAX = 7,          /* levels of arrays in one reply */
	RESP_LIST_KEPT = 32,         /* discard() never drops the first so many entries */
	RESP_LIST_MAX = 65536,       /* the longest array that discard() may filter */
};

struct resp_reader {
	struct redisReader *reader;
	size_t bytes;             /* bytes fed so far for the incomplete reply */
	size_t elements;          /* array elements of that reply so far */
	struct resp_piece *piece; /* the memory chunk that is being filled */
	bool too_large, too_deep;

	/*
	 * Optional filter for the first array of a reply that has more than RESP_LIST_KEPT entries.
	 * An entry for which it returns true may be discarded while the reply is parsed, and then
	 * counts against no limit. The array's `integer` is the number of discarded entries.
	 */
	bool (*discard)(const struct redisReply *entry);
	struct redisReply *list; /* the array being filtered; NULL: none yet */
	struct resp_mark {       /* the state to rewind to if the current entry is discarded */
		struct resp_piece *piece;
		size_t used, bytes, elements;
	} mark;
};

enum resp_result {
	RESP_REPLY,     /* one reply, to be freed with resp_free() */
	RESP_MORE,      /* more bytes are needed */
	RESP_TOO_LARGE, /* above a limit */
	RESP_PROTOCOL,  /* the input is not valid RESP */
};

/* Initialises a reader, which must not move while in use. Returns false if out of memory. */
bool resp_reader_init(struct resp_reader *);
void resp_reader_fini(struct resp_reader *);

/* Appends bytes from the stream. Returns false if out of memory. */
bool resp_reader_feed(struct resp_reader *, const char *bytes, size_t len);

/*
 * Takes the next complete reply. With RESP_TOO_LARGE or RESP_PROTOCOL it sets *why: to a constant
 * for the former, and otherwise to a text that is valid until resp_reader_fini().
 */
enum resp_result resp_reader_next(struct resp_reader *, struct redisReply **, const char **why);

/* Overwrites the strings of the reply that was taken last, which is an array, and its source. */
void resp_reader_wipe(struct resp_reader *, const struct redisReply *);

/* Frees a reply from resp_reader_next(), but not one that hiredis allocated. Accepts NULL. */
void resp_free(void *reply);

#endif
