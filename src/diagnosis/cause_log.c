/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Logs a cause when it has lasted for a while, and again when it is resolved.
 */
#include <stdio.h>
#include <string.h>

#include "causes.h"
#include "os/log_sink.h"
#include "util/markup.h"

/* A cause is logged once it has lasted this long. A normal failover takes less. */
enum { LAST_MS = 10000 };

static struct entry {
	char name[SVIP_TEXT_MAX + 32]; /* empty if the entry is free */
	svip_ms since, seen;
	bool said;
} entry[CAUSES_MAX];

/* Returns the cause's entry, creating it if `create` is set; NULL if there is none or no room. */
static struct entry *
entry_of(const struct cause *c, svip_ms now, bool create)
{
	struct entry *free = NULL;
	char name[sizeof(free->name)];

	snprintf(name, sizeof(name), "%s%s%s", cause_code_word(c->code),
	    c->about != CAUSE_OF_NODE ? " of " : "", cause_whose(c));
	for (int i = 0; i < CAUSES_MAX; i++) {
		if (strcmp(entry[i].name, name) == 0)
			return &entry[i];
		if (create && entry[i].name[0] == '\0')
			free = &entry[i];
	}
	if (free != NULL) {
		*free = (struct entry){ .since = now };
		strcpy(free->name, name);
	}
	return free;
}

static void
say(struct entry *e, const struct cause *c)
{
	const struct log_field fields[] = { { "SVIPD_CAUSE", cause_code_word(c->code) },
		{ "SVIPD_SEVERITY", cause_severity_word(c->severity) } };
	const char *line = text_of(
	    "%s: %s%s", cause_code_word(c->code), c->text, c->next[0] != '\0' ? "; next: " : "");
	const char *next = markup_plain(c->next);

	if (next[0] != '\0' && strlen(line) + strlen(next) >= LOG_SINK_LINE_MAX)
		next = "see svipctl status";
	e->said = true;
	log_fields(c->severity == CAUSE_CRITICAL ? SET_LOG_ERROR : SET_LOG_WARNING, fields, 2,
	    "%s%s", line, next);
}

void
cause_log_tell(const struct report *r)
{
	const struct causes *all;
	svip_ms now = r->now;
	bool full;

	if (now - r->core->started < LAST_MS)
		return;
	/*
	 * Keep the entries of logged causes that still apply, even if they are now only symptoms of
	 * another cause. Otherwise they would be logged as resolved.
	 */
	all = causes_find(r);
	full = all->more > 0;
	for (int i = 0; i < all->n; i++) {
		struct entry *e = entry_of(&all->cause[i], now, false);

		if (e != NULL && e->said)
			e->seen = now;
	}
	all = problems_find(r);
	for (int i = 0; i < all->n; i++) {
		struct entry *e = entry_of(&all->cause[i], now, true);

		if (e == NULL)
			continue;
		e->seen = now;
		if (!e->said && now - e->since >= LAST_MS)
			say(e, &all->cause[i]);
	}
	for (int i = 0; i < CAUSES_MAX; i++) {
		struct entry *e = &entry[i];

		/*
		 * Log the causes that are gone as resolved. Skip that if the list of causes has
		 * overflowed, because a cause that is missing from it may still apply.
		 */
		if (e->seen == now || full)
			continue;
		if (e->said)
			log_notice("%s: resolved", e->name);
		*e = (struct entry){ .said = false };
	}
}
