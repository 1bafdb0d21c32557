/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Finds where a RESP2 reply ends, in constant memory. So a reply that is too large for
 * resp_reader.h can be skipped, and the connection stays usable.
 */
#ifndef WIRE_RESP_FRAME_H
#define WIRE_RESP_FRAME_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* No string or array is believed to be longer. This is Redis' default proto-max-bulk-len. */
enum { RESP_FRAME_LENGTH_MAX = 512 * 1024 * 1024 };

/* All zero: between two replies. */
struct resp_frame {
	uint64_t values; /* that the reply still lacks, including the present one */
	uint64_t length; /* in the present line, as far as that has been read */
	size_t payload;  /* bytes that the present string still lacks, with its line end */
	char type;       /* the first byte of the present line; 0: none yet */
	bool absurd;     /* a length was above the maximum, so the stream cannot be followed */
};

/*
 * Returns how many of these bytes belong to the present reply, which is at least one if there are
 * any. That reply has ended if `values` is 0 afterwards. Does not validate it.
 */
size_t resp_frame_scan(struct resp_frame *, const char *bytes, size_t len);

#endif
