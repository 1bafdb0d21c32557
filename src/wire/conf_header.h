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
	/*
	 * The largest configuration that can be applied, in bytes. It must fit into
	 * CHANNEL_BODY_MAX.
	 */
	CONF_HEADER_TEXT_MAX = 500 << 10,
	CONF_HEADER_DIGEST_LEN = 16,
	CONF_HEADER_AFTER_MAX = 16,
	CONF_HEADER_ABSENT_MAX = 768, /* bytes for the "absent" list: sixteen addresses */
	CONF_HEADER_LINE_MAX = 640 + CONF_HEADER_ABSENT_MAX, /* with the newline and a NUL */
};

struct conf_header {
	uint64_t serial; /* 0: the file has no header line */
	bool edited;     /* the text has changed since the header was written */
	uint8_t digest[CONF_HEADER_DIGEST_LEN]; /* computed from the current text */
	int n_after;
	uint8_t after[CONF_HEADER_AFTER_MAX][CONF_HEADER_DIGEST_LEN];
	char absent[CONF_HEADER_ABSENT_MAX]; /* space-separated addresses; not validated */
	/* The offset of the configuration text, after any byte-order mark and header line. */
	size_t text;
};

/*
 * Parses a configuration file's header line, and computes the digest of the rest. A first line that
 * is not a valid header counts as part of the text.
 */
void conf_header_read(const char *text, size_t len, struct conf_header *);

/*
 * Writes the first line for the text whose header is `text`. `before` is the header of the text
 * that it replaces, or NULL. `absent` is the list of addresses, or "". Returns the length without
 * the NUL.
 */
int conf_header_line(char out[CONF_HEADER_LINE_MAX], const struct conf_header *text,
    uint64_t serial, const struct conf_header *before, const char *absent);

/*
 * Returns true if a node whose file has the header `old` may adopt `next` without an operator: the
 * serial is higher, and no manual edit would be lost.
 */
bool conf_header_follows(const struct conf_header *next, const struct conf_header *old);

#endif
