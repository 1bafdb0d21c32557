/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Records and prints what `tune` plans, does and leaves. Must let no change be made that the
 * operator has not been shown.
 */
#include "tune_in.h"

#include <stdio.h>

#include "svipctl/field.h"
#include "util/text.h"
#include "wire/advice_json.h"

static bool
contains(const json_t *array, const json_t *value)
{
	const json_t *element;
	size_t i;

	json_array_foreach(array, i, element) {
		if (json_equal(element, value))
			return true;
	}
	return false;
}

/* Several servers may need the same change, such as a sysctl. Takes the reference. */
static void
add_once(json_t *array, json_t *value)
{
	if (!contains(array, value))
		json_array_append(array, value);
	json_decref(value);
}

void
tune_leave(
    struct tune *t, const char *where, const char *setting, const char *why, const char *next)
{
	json_t *row = json_pack("{s:s, s:s?, s:s}", "where", markup_escape(where), "setting",
	    setting, "detail", markup_escape(why));

	add_once(t->left, advice_json_put(row, "remedy", next));
}

void
tune_need_line(struct tune *t, const struct tune_server *s, const char *name, const char *value)
{
	const char *file = s->file[0] != '\0' ? s->file : text_of("the file of %s", s->name);
	json_t *last = json_array_get(t->templates, json_array_size(t->templates) - 1);

	if (!field_is(last, "where", markup_escape(file))) {
		last = json_pack("{s:s, s:[]}", "where", markup_escape(file), "lines");
		json_array_append_new(t->templates, last);
	}
	add_once(json_object_get(last, "lines"), json_sprintf("%s %s", name, markup_escape(value)));
}

void
tune_note(struct tune *t, const char *where, const char *text, const char *next)
{
	json_t *row = json_pack("{s:s, s:s}", "where", markup_escape(where), "detail", text);

	json_array_append_new(t->notes, advice_json_put(row, "remedy", next));
}

bool
tune_begin(struct tune *t, const struct tune_change *c)
{
	t->current = json_pack("{s:s, s:s, s:s, s:s, s:s, s:s?}", "where", markup_escape(c->where),
	    "setting", c->setting, "old", markup_escape(c->from), "new", markup_escape(c->to),
	    "reason", c->effect, "price", c->price);
	return contains(t->approved, t->current);
}

bool
tune_end(struct tune *t, const char *why, const char *next)
{
	json_t *change = t->current;
	const char *where = field_text(change, "where", "?");
	const char *setting = field_text(change, "setting", "?");

	t->current = NULL;
	if (why == NULL && t->approved != NULL && !contains(t->approved, change)) {
		why = "this change was not in the plan";
		next = "run this command again";
	}
	if (why != NULL) {
		tune_leave(t, where, setting, why, next);
		json_decref(change);
		return false;
	}
	if (t->approved != NULL && !t->given->json) {
		out_wrap(out_stdout(), OUT_GOOD, "done  ", text_of("%s: %s", where, setting));
		fflush(stdout);
	}
	add_once(t->changes, change);
	return true;
}

void
tune_print_plan(const struct tune *t)
{
	const json_t *change;
	const char *heading = "";
	size_t i;

	json_array_foreach(t->changes, i, change) {
		const char *price = field_text(change, "price", NULL);

		if (!field_is(change, "where", heading)) {
			heading = field_text(change, "where", "?");
			printf("%s\n", heading);
		}
		printf("  %s: %s -> %s\n", field_text(change, "setting", "?"),
		    field_text(change, "old", "?"), field_text(change, "new", "?"));
		out_wrap(out_stdout(), OUT_DIM, "      ",
		    text_of("Otherwise %s.%s", field_text(change, "reason", "?"),
		        price != NULL ? text_of(" The price is that %s.", price) : ""));
	}
	if (json_array_size(t->changes) > 0)
		putchar('\n');
}

void
tune_print_left(const struct tune *t)
{
	const json_t *row;
	size_t i;

	json_array_foreach(t->left, i, row) {
		const char *setting = field_text(row, "setting", NULL);

		out_wrap(out_stdout(), OUT_WARN, "left  ",
		    text_of("%s: %s%s%s", field_text(row, "where", "?"), setting ?: "",
		        setting != NULL ? ": " : "", field_text(row, "detail", "?")));
		out_wrap(out_stdout(), OUT_DIM, "   -> ", advice_json_get(row, "remedy"));
	}
}

static void
print_template(const json_t *row)
{
	const json_t *line;
	size_t i;

	out_wrap(out_stdout(), OUT_PLAIN, "note  ",
	    text_of(
	        "If a tool writes %s, its next run undoes the tuning. So once all hosts are tuned, put these lines into its template:",
	        field_text(row, "where", "?")));
	json_array_foreach(json_object_get(row, "lines"), i, line)
		printf("        %s\n", json_string_value(line));
}

static bool
all_notes_agree(const struct tune *t)
{
	const char *first = field_text(json_array_get(t->notes, 0), "detail", "");
	const json_t *row;
	size_t i;

	json_array_foreach(t->notes, i, row) {
		if (!field_is(row, "detail", first))
			return false;
	}
	return true;
}

void
tune_print_notes(const struct tune *t)
{
	bool agree = all_notes_agree(t);
	const json_t *row;
	size_t i;

	json_array_foreach(t->templates, i, row)
		print_template(row);
	json_array_foreach(t->notes, i, row) {
		out_wrap(out_stdout(), OUT_PLAIN, "note  ",
		    text_of("%s: %s", agree ? "persistence" : field_text(row, "where", "?"),
		        field_text(row, "detail", "?")));
		if (field_text(row, "remedy", "")[0] != '\0')
			out_wrap(out_stdout(), OUT_DIM, "   -> ", advice_json_get(row, "remedy"));
		if (agree)
			break;
	}
}
