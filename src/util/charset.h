/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Handles what editors, phones and web pages do to text: byte-order marks, line endings, and
 * Unicode characters that look like ASCII ones. Does no I/O.
 */
#ifndef UTIL_CHARSET_H
#define UTIL_CHARSET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Returns the length of the UTF-8 byte-order mark at the start of the n bytes, or 0. */
size_t charset_mark(const char *text, size_t n);

/*
 * Returns NULL if the n bytes contain no NUL, or else an error, with a conversion command for
 * UTF-16.
 */
const char *charset_fault(const char *file, const char *text, size_t n);

/*
 * Removes a byte-order mark in place, and converts CR to LF if there is no LF at all. The n bytes
 * must be followed by a NUL. Returns the new length.
 */
size_t charset_text(char *text, size_t n);

/*
 * Returns the code point at `at`, and sets *len to its length. Invalid UTF-8 is read as
 * Windows-1252.
 */
uint32_t charset_code(const char *at, size_t *len);

/*
 * Returns the ASCII character that the character at `at` is or resembles, such as a space for a
 * no-break space, and sets *len to the length of the original. Returns '\0' for an invisible
 * character, and also, with *len = 0, at the end of the text. For any other character it returns
 * the first byte.
 */
char charset_char(const char *at, size_t *len);

/* Returns true if the text has an invisible character, or one that only resembles ASCII. */
bool charset_odd(const char *text);

/*
 * Copies text to out as printable ASCII, with other characters written like <U+00A0>. Returns out.
 */
const char *charset_shown(const char *text, char *out, size_t size);

/*
 * Returns a quote character in which the text can be written so that the configuration parser reads
 * it back unchanged, or '\0' if there is none.
 */
char charset_quote(const char *text);

#endif
