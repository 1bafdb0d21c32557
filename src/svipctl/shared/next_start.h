/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What the next start of a Redis would load: its command line, then its redis.conf with the
 * includes, then the built-in value. Edits count that the running Redis has not loaded.
 */
#ifndef SHARED_NEXT_START_H
#define SHARED_NEXT_START_H

#include <jansson.h>

#include "svipctl/redis_conf.h"

struct next_start {
	const char *file;   /* its redis.conf */
	const json_t *unit; /* see units.h; NULL: the command line is unknown */
};

struct next_start_setting {
	struct redis_conf_setting line;
	bool is_argument; /* it is on the command line, and so counts as a line that overrides */
	bool is_hidden;   /* there, by a variable or by quotes; the value is then empty */
	/* The first word of the value, or else the result of next_start_get_built_in(). */
	char word[PATH_MAX];
};

/* `alias` may be NULL. Returns NULL, or which file cannot be read and why. */
const char *next_start_find(
    const struct next_start *, const char *name, const char *alias, struct next_start_setting *);

/* Returns the built-in value of a setting on which the loading of data depends, or else "". */
const char *next_start_get_built_in(const char *name);
/* Returns a word as CONFIG GET spells it: "1048576" for "1mb", and "yes" for "Yes". */
const char *next_start_spell_value(const char *word);

#endif
