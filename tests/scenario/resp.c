/* SPDX-License-Identifier: BSD-2-Clause */
/* Splits commands and writes replies for the fake servers. Knows no command. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "world.h"

void
words_split(struct words *w, const char *line)
{
	char *rest = w->text;

	w->line = line;
	w->n = 0;
	w->text[0] = '\0';
	strncat(w->text, line, sizeof(w->text) - 1);
	while (rest != NULL && w->n < WORDS_MAX)
		w->word[w->n++] = strsep(&rest, " ");
	for (int i = w->n; i < WORDS_MAX; i++)
		w->word[i] = strchr(w->word[w->n - 1], '\0');
}

bool
words_are(const struct words *w, const char *prefix)
{
	size_t len = strlen(prefix);

	return strncasecmp(w->line, prefix, len) == 0 &&
	       (len == 0 || w->line[len] == '\0' || w->line[len] == ' ');
}

const char *
words_refused(const struct link *l, const struct words *w)
{
	for (const struct rule *r = world->rule; r < world->rule + world->n_rules; r++) {
		/* Redis checks the number of arguments before the ACL. */
		if (w->n == 1 && strncmp(r->error, "NOPERM", 6) == 0 &&
		    (words_are(w, "SLAVEOF") || words_are(w, "CONFIG") || words_are(w, "CLIENT")))
			continue;
		if (r->host == l->end[SERVER].host && r->port == l->port && r->user == l->user &&
		    words_are(w, r->prefix))
			return r->error;
	}
	return NULL;
}

void
reply_raw(struct reply *r, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	r->len += (size_t)vsnprintf(r->bytes + r->len, sizeof(r->bytes) - r->len, fmt, ap);
	va_end(ap);
	if (r->len >= sizeof(r->bytes))
		world_fail("a reply is too long");
}

/* Writes a number so that it ends at `end`, and returns its start. Most of a story's time would
 * otherwise be spent in printf(). */
static char *
decimal(char *end, int64_t n)
{
	uint64_t left = (uint64_t)(n < 0 ? -n : n);

	*end = '\0';
	do
		*--end = (char)('0' + left % 10);
	while ((left /= 10) > 0);
	if (n < 0)
		*--end = '-';
	return end;
}

void
reply_bulk(struct reply *r, const char *text)
{
	size_t len = strlen(text);
	char digits[24], *at = r->bytes + r->len;

	if (r->len + len + sizeof(digits) + 8 >= sizeof(r->bytes))
		world_fail("a reply is too long");
	*at++ = '$';
	at = stpcpy(stpcpy(at, decimal(&digits[23], (int64_t)len)), "\r\n");
	at = stpcpy(stpcpy(at, text), "\r\n");
	r->len = (size_t)(at - r->bytes);
}

void
reply_decimal(struct reply *r, int64_t n)
{
	char digits[24];

	reply_bulk(r, decimal(&digits[23], n));
}

const char *
reply_id(unsigned n)
{
	static char text[4][41];
	static unsigned turn;
	char *id = text[turn++ % 4];

	for (int i = 0; i < 40; i++)
		id[i] = "0123456789abcdef"[n >> (28 - i % 8 * 4) & 15];
	return id;
}
