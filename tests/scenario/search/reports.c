/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Hashes what `status`, `members` and `why` say during a run, without their times. Must not change
 * the run, so it lets no time pass and wakes no process.
 */
#include <ctype.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "../node.h"
#include "search.h"

static uint32_t *hash; /* shared, because each svipd adds to it */
static bool prints;

static bool
is_time_or_pid(const char *key)
{
	const char *unit = strrchr(key, '_') ?: "";

	return strcmp(unit, "_ms") == 0 || strcmp(unit, "_us") == 0 || strcmp(key, "pid") == 0;
}

/* The fields stay, so the hash still shows whether a time is known. */
static void
clear_times(json_t *j)
{
	const char *key;
	json_t *value;

	for (size_t i = 0; i < json_array_size(j); i++)
		clear_times(json_array_get(j, i));
	json_object_foreach(j, key, value) {
		if (json_is_integer(value) && is_time_or_pid(key))
			json_integer_set(value, 0);
		else
			clear_times(value);
	}
}

/* Returns the length of a duration such as "1.5 s" or "20ms" at the start of the text, or 0. */
static size_t
measure_duration(const char *s)
{
	const char *unit = s + strspn(s, "0123456789.");

	unit += *unit == ' ';
	unit += *unit == 'm';
	return *unit == 's' && !isalpha((uint8_t)unit[1]) ? (size_t)(unit + 1 - s) : 0;
}

static void
cut_durations(char *s)
{
	const char *from = s;

	do {
		if (isdigit((uint8_t)*from))
			from += measure_duration(from);
	} while ((*s++ = *from++) != '\0');
}

static void
add_report(const char *command, const char *answer)
{
	json_t *j = json_loads(answer, 0, NULL);
	char *timeless;

	CHECK(j != NULL && json_object_get(j, "error") == NULL);
	clear_times(j);
	json_object_del(j, "digest"); /* it covers the name of the run's temporary directory */
	timeless = json_dumps(j, JSON_COMPACT);
	CHECK(timeless != NULL);
	cut_durations(timeless);
	*hash = hash_text(*hash, timeless);
	if (prints) {
		printf("# %d svipd.%c %s: %s\n", elapsed(), 'A' + this_host, command, timeless);
		fflush(stdout);
	}
	free(timeless);
	json_decref(j);
}

void
reports_open(bool print)
{
	if (hash == NULL)
		hash = search_shared(sizeof(*hash));
	*hash = HASH_START;
	prints = print;
	control_observe(add_report);
}

uint32_t
reports_hash(void)
{
	return *hash;
}
