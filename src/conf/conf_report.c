/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Collects and prints the messages about a configuration, in the order of its files and lines.
 */
#include <limits.h>
#include <stdarg.h>

#include "conf_in.h"

static bool
comes_after(const struct conf_message *a, const struct conf_message *b)
{
	int a_line = a->line == 0 ? INT_MAX : a->line, b_line = b->line == 0 ? INT_MAX : b->line;

	return a->order != b->order ? a->order > b->order : a_line > b_line;
}

void
conf_say(struct conf_loader *l, enum conf_kind kind, struct conf_at at, const char *fmt, ...)
{
	struct conf_report *r = l->report;
	struct conf_message m = { .kind = kind, .order = at.file, .line = at.line };
	char text[CONF_TEXT_MAX];
	int i, used = 0;
	va_list ap;

	if (kind == CONF_FAULT)
		r->n_faults++;
	if (r->n == CONF_MESSAGES_MAX ||
	    (kind == CONF_FAULT ? r->n_faults > CONF_FAULTS_MAX
	                        : r->n - r->n_faults >= CONF_MESSAGES_MAX - CONF_FAULTS_MAX)) {
		r->n_left_out++;
		return;
	}
	snprintf(m.key, sizeof(m.key), "%s", at.name ?: "");
	if (at.name != NULL)
		used = snprintf(text, sizeof(text), "%.64s: ", at.name);
	va_start(ap, fmt);
	vsnprintf(text + used, sizeof(text) - (size_t)used, fmt, ap);
	va_end(ap);
	/* Escape unprintable characters, because the message may quote the file. */
	charset_shown(text, m.text, sizeof(m.text));
	charset_shown(l->file[at.file].name, m.file, sizeof(m.file));
	/* Insert the message after those about the same line and earlier lines. */
	for (i = r->n++; i > 0 && comes_after(&r->message[i - 1], &m); i--)
		r->message[i] = r->message[i - 1];
	r->message[i] = m;
}

void
conf_wrong(struct conf_loader *l, const struct conf_value *v, const char *why)
{
	conf_fault(l, v->at, "\"%s\" %s", v->text, why);
}

const char *
conf_place(const struct conf_loader *l, struct conf_at from, struct conf_at at)
{
	return from.file == at.file ? text_of("line %d", at.line)
	                            : text_of("%s:%d", l->file[at.file].name, at.line);
}

const char *
conf_message_text(const struct conf_message *m)
{
	return text_of("%s%s: %s%s", m->file, m->line == 0 ? "" : text_of(":%d", m->line),
	    m->kind == CONF_FAULT ? "" : "warning: ", m->text);
}

static void
print(const struct conf_report *r, bool faults, FILE *to)
{
	for (int i = 0; i < r->n; i++) {
		if ((r->message[i].kind == CONF_FAULT) == faults)
			fprintf(to, "%s\n", conf_message_text(&r->message[i]));
	}
}

void
conf_report_print(const struct conf_report *r, FILE *faults, FILE *others)
{
	print(r, true, faults);
	print(r, false, others);
	if (conf_report_full(r))
		fprintf(faults, "and more: stopped after %d errors; correct these and try again\n",
		    CONF_FAULTS_MAX);
	else if (r->n_left_out > 0)
		fprintf(r->n_faults > 0 ? faults : others, "and %d more\n", r->n_left_out);
}

const char *
conf_report_text(const struct conf_report *r)
{
	static char text[CONF_MESSAGES_MAX * (SET_PATH_MAX + CONF_TEXT_MAX + 32)];
	FILE *out = fmemopen(text, sizeof(text), "w");

	if (out == NULL)
		return "out of memory\n";
	text[0] = '\0';
	conf_report_print(r, out, out);
	fclose(out);
	return text;
}
