/* SPDX-License-Identifier: BSD-2-Clause */
/* Lays out text for a terminal, without interpreting it. */
#include "out.h"

#include <err.h>
#include <langinfo.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "util/text.h"

/* GAP is the number of spaces between columns. No column is narrowed to less than NARROW. */
enum { GAP = 2, NARROW = 6 };

static const char *const codes[] = {
	[OUT_PLAIN] = "",
	[OUT_GOOD] = "\033[32m",
	[OUT_WARN] = "\033[33m",
	[OUT_BAD] = "\033[31m",
	[OUT_DIM] = "\033[2m",
};

const struct out *
out_stdout(void)
{
	static struct out o;
	const char *no_colour = getenv("NO_COLOR"), *term = getenv("TERM");

	o.file = stdout;
	o.colour = isatty(STDOUT_FILENO) && (no_colour == NULL || no_colour[0] == '\0') &&
	           (term == NULL || strcmp(term, "dumb") != 0);
	o.symbols = strcmp(nl_langinfo(CODESET), "UTF-8") == 0;
	return &o;
}

/* Returns the number of UTF-8 characters, each taken as one column. */
static int
width(const char *text)
{
	int n = 0;

	for (; *text != '\0'; text++)
		n += (*text & 0xc0) != 0x80;
	return n;
}

/* Returns the length in bytes of the first `columns` characters. */
static int
bytes_of(const char *text, int columns)
{
	int i = 0, n = 0;

	for (; text[i] != '\0'; i++) {
		if ((text[i] & 0xc0) != 0x80 && n++ == columns)
			break;
	}
	return i;
}

/* Writes text in one colour, without a line end. */
static void
write_text(const struct out *o, enum out_colour colour, const char *text)
{
	bool on = o->colour && colour != OUT_PLAIN;

	fprintf(o->file, "%s%s%s", on ? codes[colour] : "", text, on ? "\033[0m" : "");
}

void
out_wrap(const struct out *o, enum out_colour colour, const char *first, const char *text)
{
	const int indent = width(first), room = OUT_WIDTH - indent;

	write_text(o, colour, first);
	for (;;) {
		int len = (int)strlen(text), cut = len;

		if (len > room) {
			cut = room;
			while (cut > 0 && text[cut] != ' ')
				cut--;
			if (cut == 0) /* one word fills the line: break it */
				cut = room;
		}
		fprintf(o->file, "%.*s\n", cut, text);
		text += cut;
		text += strspn(text, " ");
		if (*text == '\0')
			return;
		fprintf(o->file, "%*s", indent, "");
	}
}

/* ---- advice, which is prose with shell commands in it ---- */

/* Returns the length of the clause at the start of the text. Quoted words never end it. */
static size_t
clause_length(const char *text)
{
	bool quoted = false;
	const char *p;

	for (p = text; *p != '\0'; p++) {
		if (!quoted &&
		    ((strchr(".,;:", *p) != NULL && p[1] == ' ') || strncmp(p, " (", 2) == 0))
			break;
		if (*p == '\\' && !quoted && p[1] != '\0')
			p++;
		else if (*p == '\'')
			quoted = !quoted;
	}
	return (size_t)(p - text);
}

/* Returns the length of the command at the start of the text, or 0 if that is prose. */
static size_t
command_length(const char *text)
{
	static const char *const programs[] = { "svipctl ", "svipd -", "redis-cli ", "systemctl ",
		"journalctl ", "sysctl ", "ip ", "ss ", "nft ", "ping ", "sleep ", "chown ",
		"chmod ", "getent ", "openssl " };
	size_t len = clause_length(text);

	for (size_t i = 0; i < sizeof(programs) / sizeof(programs[0]); i++) {
		if (strncmp(text, programs[i], strlen(programs[i])) == 0)
			return memmem(text, len, " shows ", 7) == NULL && text[len - 1] != ')' ? len
			                                                                       : 0;
	}
	return 0;
}

/* Returns the length of the prose before the next command, which a colon introduces. */
static size_t
prose_length(const char *text)
{
	for (const char *p = text; (p = strstr(p, ": ")) != NULL; p++) {
		if (command_length(p + 2) > 0)
			return (size_t)(p + 1 - text);
	}
	return strlen(text);
}

void
out_advice(const struct out *o, const char *first, const char *text)
{
	const int indent = width(first);
	char copy[TEXT_MAX];

	if (indent + width(text) <= OUT_WIDTH) {
		out_wrap(o, OUT_DIM, first, text);
		return;
	}
	/* The text may be in a buffer that text_of() reuses. */
	text_fit(copy, sizeof(copy), text);
	text = copy;
	for (bool begun = false; *text != '\0'; begun = true) {
		size_t command = command_length(text), len = command ?: prose_length(text);
		const char *prefix =
		    begun ? text_of("%*s", indent + (command > 0 ? 2 : 0), "") : first;

		if (command > 0 && o->file == stdout) {
			write_text(o, OUT_DIM, prefix);
			fprintf(o->file, "%.*s\n", (int)len, text);
		} else {
			out_wrap(o, OUT_DIM, prefix, text_of("%.*s", (int)len, text));
		}
		text += len + strspn(text + len, ".,;: ");
	}
}

void
out_next(const struct out *o, const char *text)
{
	out_advice(o, "  next: ", text);
}

/* ---- tables ---- */

struct out_row *
out_table_row(struct out_table *t)
{
	t->row = realloc(t->row, (size_t)(t->n_rows + 1) * sizeof(*t->row));
	if (t->row == NULL)
		err(1, NULL);
	return memset(&t->row[t->n_rows++], 0, sizeof(*t->row));
}

void
out_table_init(struct out_table *t, const char *const *heads)
{
	struct out_row *r;

	memset(t, 0, sizeof(*t));
	r = out_table_row(t);
	for (; heads[t->n_columns] != NULL; t->n_columns++) {
		const char *head = heads[t->n_columns];

		t->right[t->n_columns] = head[0] == '#';
		out_cell(r, t->n_columns, OUT_DIM, head + (head[0] == '#'));
	}
}

void
out_cell(struct out_row *r, int column, enum out_colour colour, const char *text)
{
	r->cell[column].colour = colour;
	snprintf(r->cell[column].text, OUT_CELL_MAX, "%s", text);
}

static void
measure(const struct out_table *t, int *wide)
{
	for (int c = 0; c < t->n_columns; c++) {
		wide[c] = 0;
		for (int i = 0; i < t->n_rows; i++) {
			int w = t->row[i].section ? 0 : width(t->row[i].cell[c].text);

			wide[c] = w > wide[c] ? w : wide[c];
		}
	}
	while (!t->uncut) {
		int widest = 0, sum = -GAP;

		for (int c = 0; c < t->n_columns; c++) {
			sum += wide[c] > 0 ? wide[c] + GAP : 0;
			if (wide[c] > wide[widest])
				widest = c;
		}
		if (sum <= OUT_WIDTH || wide[widest] <= NARROW)
			return;
		wide[widest]--;
	}
}

static void
write_cell(const struct out *o, const struct out_cell *cell, int wide, bool right, bool last)
{
	char text[OUT_CELL_MAX + 4];
	int w = width(cell->text), blanks = w < wide ? wide - w : 0;

	if (wide == 0) /* the whole column has nothing */
		return;
	snprintf(text, sizeof(text), "%.*s%s", bytes_of(cell->text, w > wide ? wide - 1 : w),
	    cell->text,
	    w <= wide    ? ""
	    : o->symbols ? "…"
	                 : "~");
	fprintf(o->file, "%*s", right ? blanks : 0, "");
	write_text(o, cell->colour, text);
	if (!last)
		fprintf(o->file, "%*s", GAP + (right ? 0 : blanks), "");
}

void
out_table_write(const struct out *o, struct out_table *t)
{
	int wide[OUT_COLUMNS_MAX];

	measure(t, wide);
	for (int i = 0; i < t->n_rows; i++) {
		const struct out_row *r = &t->row[i];
		int last = t->n_columns - 1;

		while (last > 0 && r->cell[last].text[0] == '\0')
			last--;
		for (int c = 0; c <= last; c++)
			write_cell(o, &r->cell[c], r->section ? OUT_WIDTH : wide[c],
			    t->right[c] && !r->section, c == last);
		fputc('\n', o->file);
	}
	free(t->row);
}
