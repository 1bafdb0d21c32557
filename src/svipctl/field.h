/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Reads fields of the daemon's replies. A missing field, or one of the wrong type, gives a default.
 */
#ifndef SVIPCTL_FIELD_H
#define SVIPCTL_FIELD_H

#include <jansson.h>
#include <stdbool.h>

#include "out.h"

const char *field_text(const json_t *object, const char *key, const char *otherwise);
json_int_t field_int(const json_t *object, const char *key, json_int_t otherwise);
bool field_true(const json_t *object, const char *key);
bool field_is(const json_t *object, const char *key, const char *word);

/* Returns the first object of the array whose field "name" is this name, or NULL. */
const json_t *field_find_named(const json_t *array, const char *name);

/* Returns the first string of an array field, or `otherwise`. */
const char *field_first(const json_t *object, const char *key, const char *otherwise);

/* The strings below come from text_of(), so they are valid only briefly (util/text.h). */

/* Formats a field of milliseconds as a duration, or returns "-" if it is missing or null. */
const char *field_age(const json_t *object, const char *key);

/* Return an instance's state with its symbol, and its colour. */
const char *field_state(const struct out *, const char *state);
enum out_colour field_state_colour(const char *state);

#endif
