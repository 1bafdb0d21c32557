/* SPDX-License-Identifier: BSD-2-Clause */
/* Maps look-alike Unicode characters to ASCII. Must not read beyond a text's NUL. */
#include "charset.h"

#include <stdio.h>
#include <string.h>

#include "text.h"

static const char mark[] = "\xef\xbb\xbf";

size_t
charset_mark(const char *text, size_t n)
{
	return n >= 3 && memcmp(text, mark, 3) == 0 ? 3 : 0;
}

const char *
charset_fault(const char *file, const char *text, size_t n)
{
	const char *from = NULL, *zero = memchr(text, '\0', n);
	int line = 1;

	if (zero == NULL)
		return NULL;
	for (const char *at = text; at < zero; at++)
		line += *at == '\n';
	if (n >= 2 && (memcmp(text, "\xff\xfe", 2) == 0 || memcmp(text, "\xfe\xff", 2) == 0))
		from = "UTF-16";
	else if (n >= 2 && (text[0] == '\0') != (text[1] == '\0'))
		from = text[0] == '\0' ? "UTF-16BE" : "UTF-16LE";
	if (from == NULL)
		return text_of("contains a NUL byte in line %d: is it a text file?", line);
	return text_of(
	    "is UTF-16 and has to be UTF-8:  iconv -f %s -t UTF-8 '%s' >NEW", from, file);
}

size_t
charset_text(char *text, size_t n)
{
	size_t begin = charset_mark(text, n);

	memmove(text, text + begin, n - begin + 1);
	if (strchr(text, '\n') == NULL) {
		for (char *at = text; (at = strchr(at, '\r')) != NULL;)
			*at = '\n';
	}
	return n - begin;
}

uint32_t
charset_code(const char *text, size_t *len)
{
	/*
	 * The code points of the Windows-1252 bytes 0x91 to 0x97: curly quotes, a bullet and
	 * dashes.
	 */
	static const uint16_t windows[] = { 0x2018, 0x2019, 0x201c, 0x201d, 0x2022, 0x2013,
		0x2014 };
	static const uint32_t least[] = { 0, 0x80, 0x800, 0x10000 };
	const unsigned char *at = (const unsigned char *)text;
	int more = at[0] >= 0xf0 ? 3 : at[0] >= 0xe0 ? 2 : at[0] >= 0xc0 ? 1 : 0, i = 1;
	uint32_t code = at[0] & (0x3fu >> more);

	for (; i <= more && (at[i] & 0xc0) == 0x80; i++)
		code = code << 6 | (at[i] & 0x3f);
	if (more > 0 && i > more && code >= least[more]) {
		*len = (size_t)i;
		return code;
	}
	*len = at[0] != '\0';
	return at[0] >= 0x91 && at[0] <= 0x97 ? windows[at[0] - 0x91] : at[0];
}

char
charset_char(const char *at, size_t *len)
{
	static const struct {
		uint16_t first, last;
		char plain;
	} alike[] = {
		{ 0x0085, 0x0085, ' ' },
		{ 0x00a0, 0x00a0, ' ' },
		{ 0x00ab, 0x00ab, '"' },
		{ 0x00ad, 0x00ad, '\0' },
		{ 0x00b4, 0x00b4, '\'' },
		{ 0x00bb, 0x00bb, '"' },
		{ 0x2000, 0x200a, ' ' },
		{ 0x200b, 0x200f, '\0' },
		{ 0x2010, 0x2015, '-' },
		{ 0x2018, 0x201b, '\'' },
		{ 0x201c, 0x201f, '"' },
		{ 0x2028, 0x2029, ' ' },
		{ 0x202a, 0x202e, '\0' },
		{ 0x202f, 0x202f, ' ' },
		{ 0x2032, 0x2032, '\'' },
		{ 0x2033, 0x2033, '"' },
		{ 0x205f, 0x205f, ' ' },
		{ 0x2060, 0x2064, '\0' },
		{ 0x2212, 0x2212, '-' },
		{ 0x3000, 0x3000, ' ' },
		{ 0xfe00, 0xfe0f, '\0' },
		{ 0xfeff, 0xfeff, '\0' },
	};
	uint32_t code = charset_code(at, len);

	for (size_t i = 0; code >= 0x80 && i < sizeof(alike) / sizeof(alike[0]); i++) {
		if (code >= alike[i].first && code <= alike[i].last)
			return alike[i].plain;
	}
	return *at;
}

bool
charset_odd(const char *text)
{
	for (size_t len; *text != '\0'; text += len) {
		if (charset_char(text, &len) != *text)
			return true;
	}
	return false;
}

const char *
charset_shown(const char *text, char *out, size_t size)
{
	char number[sizeof("<U+1FFFFF>")];

	*out = '\0';
	for (size_t len, used = 0; *text != '\0'; text += len) {
		uint32_t code = charset_code(text, &len);

		snprintf(
		    number, sizeof(number), code >= ' ' && code <= '~' ? "%c" : "<U+%04X>", code);
		if (used + strlen(number) >= size)
			break;
		used += (size_t)snprintf(out + used, size - used, "%s", number);
	}
	return out;
}

char
charset_quote(const char *text)
{
	for (const char *at = text; *at != '\0'; at++) {
		if ((unsigned char)*at < ' ' || *at == 0x7f || *at == '\\')
			return '\0';
	}
	if (strstr(text, "${") != NULL)
		return '\0';
	if (strchr(text, '"') == NULL)
		return '"';
	return strchr(text, '\'') == NULL ? '\'' : '\0';
}
