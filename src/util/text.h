/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Formats strings in static buffers, which need no freeing. A string is valid until TEXTS more have
 * been formatted.
 */
#ifndef UTIL_TEXT_H
#define UTIL_TEXT_H

#include <svip/types.h>

#include "markup.h"

/* TEXT_MAX has room for three commands with the longest host name and paths for TLS. */
enum { TEXTS = 32, TEXT_MAX = 4096 };

/* With AddressSanitizer, the use of an expired string is reported as a use after free. */
#if defined(__SANITIZE_ADDRESS__)
#define TEXT_GUARDED
#elif defined(__has_feature)
#if __has_feature(address_sanitizer)
#define TEXT_GUARDED
#endif
#endif

#define text_host(host) text_of("%s", svip_host_shown(host))
#define text_addr(addr) text_of("%s", svip_addr_shown(addr)) /* without its prefix length */
/*
 * Formats a duration, rounded down: "1.6 s", "42 s", "12 min", "3 h 12 min", "2 d 7 h". A negative
 * one gives "0.0 s".
 */
const char *text_age(svip_ms);
/* Formats like printf(3), up to TEXT_MAX - 1 bytes, and returns the result. */
const char *text_of(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
/*
 * Copies the text to out. If it does not fit, it is cut after a whole word and ends with "...".
 * size must be at least 4.
 */
void text_fit(char *out, size_t size, const char *text);
/*
 * Quotes `word` as one argument of a POSIX shell, if it needs that, and returns it. A word that is
 * too long, or contains a mark, becomes '?', so that markup_fit() omits its command.
 */
const char *text_shell(const char *word);

/*
 * Sets *why to a message from text_of(), and evaluates to false. Callers never free such a message,
 * and must copy it to keep it.
 */
#define text_refuse(why, ...) (*(why) = text_of(__VA_ARGS__), false)

#endif
