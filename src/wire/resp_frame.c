/* SPDX-License-Identifier: BSD-2-Clause */
/* Counts the values and bytes that a reply still lacks. Must not keep any of them. */
#include "resp_frame.h"

static void
end_line(struct resp_frame *f)
{
	if (f->type == '$')
		f->payload = (size_t)f->length + 2;
	else
		f->values = f->values - 1 + f->length;
	f->type = 0;
	f->length = 0;
}

static void
read_length(struct resp_frame *f, char c)
{
	if (c == '-') /* a nil value ends with its line, like a number */
		f->type = ':';
	else if (c != '\r' && !f->absurd)
		f->length = f->length * 10 + (uint8_t)(c - '0');
	f->absurd |= f->length > RESP_FRAME_LENGTH_MAX;
}

size_t
resp_frame_scan(struct resp_frame *f, const char *bytes, size_t len)
{
	size_t at = 0;

	if (f->values == 0)
		f->values = 1;
	while (at < len && f->values > 0) {
		size_t n = 1;

		if (f->payload > 0) {
			n = f->payload < len - at ? f->payload : len - at;
			f->payload -= n;
			f->values -= f->payload == 0;
		} else if (f->type == 0) {
			f->type = bytes[at];
		} else if (bytes[at] == '\n') {
			end_line(f);
		} else if (f->type == '$' || f->type == '*') {
			read_length(f, bytes[at]);
		}
		at += n;
	}
	return at;
}
