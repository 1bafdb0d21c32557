/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Finds the value of a setting with which a Redis would start. Must not ask the server, which may
 * be down, or may run with another value.
 */
#include "next_start.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "svipctl/redis_file.h"
#include "svipctl/units.h"
#include "util/text.h"

/* These are the same from Redis 6.2 on, and in Valkey: see `configs` in config.c. */
const char *
next_start_get_built_in(const char *name)
{
	static const char *const values[][2] = {
		{ "aof-load-truncated", "yes" },
		{ "aof-use-rdb-preamble", "yes" },
		{ "appenddirname", "appendonlydir" },
		{ "appendfilename", "appendonly.aof" },
		{ "appendonly", "no" },
		{ "auto-aof-rewrite-min-size", "64mb" },
		{ "auto-aof-rewrite-percentage", "100" },
		{ "databases", "16" },
		{ "dbfilename", "dump.rdb" },
		{ "maxmemory", "0" },
		{ "port", "6379" },
		{ "rdb-version-check", "strict" },
		{ "replicaof", "no one" },
		{ "save", "3600 1 300 100 60 10000" },
		{ "tls-port", "0" },
	};

	for (size_t i = 0; i < sizeof(values) / sizeof(values[0]); i++) {
		if (strcmp(values[i][0], name) == 0)
			return values[i][1];
	}
	return "";
}

const char *
next_start_find(const struct next_start *start, const char *name, const char *alias,
    struct next_start_setting *setting)
{
	struct redis_conf_setting *line = &setting->line;
	const char *why = redis_conf_find(start->file, name, alias, line), *value;
	enum units_option option = units_find_option(start->unit, name, line->override);

	if (option == UNITS_OPTION_ABSENT && alias != NULL)
		option = units_find_option(start->unit, alias, line->override);
	setting->is_argument = option != UNITS_OPTION_ABSENT;
	setting->is_hidden = option == UNITS_OPTION_HIDDEN;
	if (setting->is_argument) {
		strcpy(line->value, line->override);
		line->is_found = line->is_overridden = true;
	}
	value = line->is_found ? line->value : next_start_get_built_in(name);
	(void)redis_file_read_word(&value, setting->word);
	return why;
}

/* The units are those of memtoull() in Redis' util.c. */
const char *
next_start_spell_value(const char *word)
{
	static const struct {
		const char *name;
		long long bytes;
	} units[] = { { "b", 1 }, { "k", 1000 }, { "kb", 1 << 10 }, { "m", 1000000 },
		{ "mb", 1 << 20 }, { "g", 1000000000 }, { "gb", 1 << 30 } };
	const char *unit = word + strspn(word, "0123456789");

	if (strcasecmp(word, "yes") == 0 || strcasecmp(word, "no") == 0)
		return tolower((unsigned char)word[0]) == 'y' ? "yes" : "no";
	for (size_t i = 0; unit != word && i < sizeof(units) / sizeof(units[0]); i++) {
		if (strcasecmp(unit, units[i].name) == 0)
			return text_of("%llu", strtoull(word, NULL, 10) * (uint64_t)units[i].bytes);
	}
	return word;
}
