/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Parses and formats the serial header of a configuration file: its first line, which `svipctl
 * config apply` writes. The line is a comment, so other tools ignore it:
 *
 * 	# svipd: configuration SERIAL DIGEST after DIGEST... absent ADDRESS...
 *
 * A digest is the BLAKE2b-128 of everything after that line, in hexadecimal. The first is this
 * text's own; if it does not match, the file has been edited. Those following "after" are of the
 * texts that this one replaces, newest first. The addresses are the nodes that may be missing when
 * it takes effect, because an operator has asserted that svipd runs there with this configuration
 * or not at all. Does no I/O.
 */
#ifndef WIRE_CONF_HEADER_H
#define WIRE_CONF_HEADER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
	CONF_HEADER_TEXT_MAX = 500
	                       << 10, /* bytes to apply: they have to fit into CHANNEL_BODY_MAX */
	CONF_HEADER_DIGEST_LEN = 16,
	CONF_HEADER_AFTER_MAX = 16,
	CONF_HEADER_ABSENT_MAX = 768, /* sixteen addresses */
	CONF_HEADER_LINE_MAX =
	    640 + CONF_HEADER_ABSENT_MAX, /* with the end of the line and a NUL */
};

struct conf_header {
	uint64_t serial;                        /* 0: there is no such line */
	bool edited;                            /* since it was applied */
	uint8_t digest[CONF_HEADER_DIGEST_LEN]; /* of the text as it is */
	int n_after;
	uint8_t after[CONF_HEADER_AFTER_MAX][CONF_HEADER_DIGEST_LEN];
	char absent[CONF_HEADER_ABSENT_MAX]; /* addresses, a space between two; not checked */
	size_t text; /* offset of the text: behind the line, or behind a byte-order mark */
};

/* Reads the version of any text. A first line that isn't as above is a part of the text. */
void conf_header_read(const char *text, size_t len, struct conf_header *);

/*
 * Writes the first line for the text whose header is `text`. `before` is the header of the text
 * that it replaces, or NULL. `absent` is the list of addresses, or "". Returns the length without
 * the NUL.
 */
int conf_header_line(char out[CONF_HEADER_LINE_MAX], const struct conf_header *text,
    uint64_t serial, const struct conf_header *before, const char *absent);

/*
 * Returns true if a node with `old` may adopt `next` by itself: the serial is higher, and no manual
 * edit would be lost.
 */
bool conf_header_follows(const struct conf_header *next, const struct conf_header *old);

#endif
