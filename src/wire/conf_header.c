/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Parses and formats the serial header of a configuration file. Accepts only the exact form that it
 * writes: no leading zeros, and one space between words.
 */
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "conf_header.h"
#include "util/charset.h"

#define BEGIN "# svipd: configuration "
#define AFTER " after"
#define ABSENT " absent "

enum { HEX = 2 * CONF_HEADER_DIGEST_LEN };

/*
 * Parses a space and a hexadecimal digest at *p, and advances *p. Returns false if there is none.
 */
static bool
read_digest(const char **p, uint8_t out[CONF_HEADER_DIGEST_LEN])
{
	const char *end;

	if (**p != ' ' ||
	    sodium_hex2bin(out, CONF_HEADER_DIGEST_LEN, *p + 1, HEX, NULL, NULL, &end) != 0 ||
	    end != *p + 1 + HEX)
		return false;
	*p = end;
	return true;
}

static bool
read_absent(const char *p, char out[CONF_HEADER_ABSENT_MAX])
{
	size_t len = strlen(p);

	if (len == 0 || len >= CONF_HEADER_ABSENT_MAX || strspn(p, "0123456789abcdef:. ") != len)
		return false;
	memcpy(out, p, len + 1);
	return true;
}

/*
 * Parses a header line, without its newline, into v. Stores the line's first digest in `said`.
 * Returns false if it is malformed.
 */
static bool
read_line(const char *line, struct conf_header *v, uint8_t said[CONF_HEADER_DIGEST_LEN])
{
	const char *p = line + strlen(BEGIN);
	char *end;

	if (strncmp(line, BEGIN, strlen(BEGIN)) != 0 || *p < '1' || *p > '9')
		return false;
	v->serial = strtoull(p, &end, 10);
	p = end;
	if (v->serial == UINT64_MAX || !read_digest(&p, said))
		return false;
	if (strncmp(p, AFTER, strlen(AFTER)) == 0) {
		p += strlen(AFTER);
		while (v->n_after < CONF_HEADER_AFTER_MAX && read_digest(&p, v->after[v->n_after]))
			v->n_after++;
		if (v->n_after == 0)
			return false;
	}
	return *p == '\0' || (strncmp(p, ABSENT, strlen(ABSENT)) == 0 &&
	                         read_absent(p + strlen(ABSENT), v->absent));
}

void
conf_header_read(const char *text, size_t len, struct conf_header *v)
{
	uint8_t said[CONF_HEADER_DIGEST_LEN];
	const size_t mark = charset_mark(text, len);
	const char *begin = text + mark,
	           *end = memchr(begin, '\n',
	               len - mark < CONF_HEADER_LINE_MAX ? len - mark : CONF_HEADER_LINE_MAX - 1);
	size_t size = end != NULL ? (size_t)(end - begin) : 0;
	char line[CONF_HEADER_LINE_MAX];

	memset(v, 0, sizeof(*v));
	memcpy(line, begin, size);
	/* Strip the CR of a Windows line ending. */
	line[size - (size > 0 && begin[size - 1] == '\r')] = '\0';
	if (memchr(begin, '\0', size) == NULL && read_line(line, v, said))
		v->text = mark + size + 1;
	else
		*v = (struct conf_header){ .text = mark };
	crypto_generichash(
	    v->digest, sizeof(v->digest), (const uint8_t *)text + v->text, len - v->text, NULL, 0);
	v->edited = v->serial != 0 && memcmp(said, v->digest, sizeof(said)) != 0;
}

/*
 * Returns true if the digest is that of v's text, or of an earlier text that the header lists as
 * replaced.
 */
static bool
has_digest(const struct conf_header *v, const uint8_t digest[CONF_HEADER_DIGEST_LEN])
{
	bool has = memcmp(digest, v->digest, CONF_HEADER_DIGEST_LEN) == 0;

	for (int i = 0; i < v->n_after && !has; i++)
		has = memcmp(digest, v->after[i], CONF_HEADER_DIGEST_LEN) == 0;
	return has;
}

static void
add_after(struct conf_header *v, const uint8_t digest[CONF_HEADER_DIGEST_LEN])
{
	if (v->n_after < CONF_HEADER_AFTER_MAX && !has_digest(v, digest))
		memcpy(v->after[v->n_after++], digest, CONF_HEADER_DIGEST_LEN);
}

int
conf_header_line(char out[CONF_HEADER_LINE_MAX], const struct conf_header *text, uint64_t serial,
    const struct conf_header *before, const char *absent)
{
	struct conf_header v = { .serial = serial };
	char hex[HEX + 1];
	int len;

	memcpy(v.digest, text->digest, sizeof(v.digest));
	if (before != NULL)
		add_after(&v, before->digest);
	for (int i = 0; before != NULL && i < before->n_after; i++)
		add_after(&v, before->after[i]);
	len = snprintf(out, CONF_HEADER_LINE_MAX, BEGIN "%" PRIu64 " %s%s", serial,
	    sodium_bin2hex(hex, sizeof(hex), v.digest, sizeof(v.digest)),
	    v.n_after > 0 ? AFTER : "");
	for (int i = 0; i < v.n_after; i++)
		len += snprintf(out + len, (size_t)(CONF_HEADER_LINE_MAX - len), " %s",
		    sodium_bin2hex(hex, sizeof(hex), v.after[i], sizeof(v.after[i])));
	len += snprintf(out + len, (size_t)(CONF_HEADER_LINE_MAX - len), "%s%.*s\n",
	    absent[0] != '\0' ? ABSENT : "", CONF_HEADER_ABSENT_MAX - 1, absent);
	return len;
}

bool
conf_header_follows(const struct conf_header *next, const struct conf_header *old)
{
	if (next->serial <= old->serial || next->edited)
		return false;
	return (old->serial != 0 && !old->edited) || has_digest(next, old->digest);
}
