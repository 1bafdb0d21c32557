/* SPDX-License-Identifier: BSD-2-Clause */
/* Reads fields of JSON objects. Must accept whatever a newer daemon adds. */
#include "field.h"

#include <string.h>

#include "util/text.h"

const char *
field_text(const json_t *object, const char *key, const char *otherwise)
{
	return json_string_value(json_object_get(object, key)) ?: otherwise;
}

json_int_t
field_int(const json_t *object, const char *key, json_int_t otherwise)
{
	const json_t *value = json_object_get(object, key);

	return json_is_integer(value) ? json_integer_value(value) : otherwise;
}

bool
field_true(const json_t *object, const char *key)
{
	return json_is_true(json_object_get(object, key));
}

bool
field_is(const json_t *object, const char *key, const char *word)
{
	return strcmp(field_text(object, key, ""), word) == 0;
}

const json_t *
field_find_named(const json_t *array, const char *name)
{
	const json_t *each;
	size_t i;

	json_array_foreach(array, i, each) {
		if (field_is(each, "name", name))
			return each;
	}
	return NULL;
}

const char *
field_first(const json_t *object, const char *key, const char *otherwise)
{
	return json_string_value(json_array_get(json_object_get(object, key), 0)) ?: otherwise;
}

const char *
field_age(const json_t *object, const char *key)
{
	json_int_t ms = field_int(object, key, -1);

	return ms < 0 ? "-" : text_age(ms);
}

static const struct state_style {
	const char *word, *symbol, *sign;
	enum out_colour colour;
} states[] = {
	{ "master", "●", "*", OUT_GOOD },
	{ "waiting", "◌", "~", OUT_WARN },
	{ "backup", "○", "-", OUT_PLAIN },
	{ "init", "◌", "?", OUT_WARN },
	{ "fault", "✗", "!", OUT_BAD },
	{ NULL, "?", "?", OUT_PLAIN },
};

static const struct state_style *
state_of(const char *word)
{
	const struct state_style *s = states;

	while (s->word != NULL && strcmp(word, s->word) != 0)
		s++;
	return s;
}

enum out_colour
field_state_colour(const char *state)
{
	return state_of(state)->colour;
}

const char *
field_state(const struct out *o, const char *state)
{
	const struct state_style *s = state_of(state);

	return text_of("%s %s", o->symbols ? s->symbol : s->sign, state);
}
