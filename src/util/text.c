/* SPDX-License-Identifier: BSD-2-Clause */
/* Formats strings in a ring of static buffers. */
#include "text.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#ifdef TEXT_GUARDED
/* Frees the text that expires, so that AddressSanitizer reports any later use of it. */
static char *
renew_buffer(unsigned slot)
{
	static char *text[TEXTS];

	free(text[slot]);
	text[slot] = malloc(TEXT_MAX);
	if (text[slot] == NULL)
		abort();
	return text[slot];
}
#else
static char *
renew_buffer(unsigned slot)
{
	static char text[TEXTS][TEXT_MAX];

	return text[slot];
}
#endif

const char *
text_of(const char *fmt, ...)
{
	static unsigned n; /* may wrap around */
	char *out = renew_buffer(n++ % TEXTS);
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(out, TEXT_MAX, fmt, ap);
	va_end(ap);
	return out;
}

const char *
text_age(svip_ms ms)
{
	const int64_t s = ms / 1000, min = s / 60, h = min / 60, d = h / 24;

	if (ms < 0)
		return "0.0 s";
	if (s < 10)
		return text_of("%" PRId64 ".%d s", s, (int)(ms % 1000 / 100));
	if (s < 100)
		return text_of("%" PRId64 " s", s);
	if (min < 100)
		return text_of("%" PRId64 " min", min);
	if (h < 48)
		return text_of("%" PRId64 " h %d min", h, (int)(min % 60));
	return text_of("%" PRId64 " d %d h", d, (int)(h % 24));
}

void
text_fit(char *out, size_t size, const char *text)
{
	size_t n = size - sizeof("...");

	if (strlen(text) < size) {
		memmove(out, text, strlen(text) + 1);
		return;
	}
	while (n > 0 && text[n] != ' ')
		n--;
	if (n == 0)
		n = size - sizeof("...");
	memmove(out, text, n);
	memcpy(out + n, "...", sizeof("..."));
}

const char *
text_shell(const char *word)
{
	enum { WORD_MAX = 512 };
	static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
	                            "0123456789%+,-./:@_";
	static const char quote[] = "'\\''";
	char inner[WORD_MAX];
	size_t n = 0;

	if (word[0] != '\0' && word[strspn(word, plain)] == '\0')
		return text_of("%s", word);
	for (; *word != '\0'; word++) {
		if (n + sizeof(quote) > sizeof(inner) || markup_is_mark(word) ||
		    markup_is_server(word))
			return "'?'";
		if (*word == '\'') {
			memcpy(inner + n, quote, sizeof(quote) - 1);
			n += sizeof(quote) - 1;
		} else {
			inner[n++] = *word;
		}
	}
	return text_of("'%.*s'", (int)n, inner);
}
