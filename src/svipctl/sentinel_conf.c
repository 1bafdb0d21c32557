/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Judges the lines of a sentinel.conf as sentinelHandleConfiguration() in Redis' sentinel.c does.
 * Must show no word of a file, because any of them may be a part of a password.
 */
#include "sentinel_conf.h"

#include <glob.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "redis_file.h"
#include "util/charset.h"
#include "util/text.h"

enum {
	VALUES_MAX = 4, /* after "sentinel" and the setting's name */
	WORDS_MAX = 2 + VALUES_MAX,
	LISTED_MAX = 5, /* faulty lines that the warning names */
	ID_LENGTH = 40,
};

/* What the last value of a setting must be. */
enum value { ANYTHING, POSITIVE, YES_OR_NO, ID };

static const struct setting {
	const char *name;
	int values;
	enum value last;
	bool of_master;    /* the first value names a master that has a `monitor` line */
	bool has_text;     /* it has a name, password or path, which Sentinel saves unquoted */
	bool may_be_empty; /* Sentinel ignores an empty value */
	bool has_old_form; /* Sentinel ignores a line that lacks the last value */
	unsigned key;      /* a bit for each value; no two lines may agree in all of these */
} settings[] = {
	{ "announce-hostnames", 1, .last = YES_OR_NO },
	{ "announce-ip", 1, .last = ANYTHING },
	{ "announce-port", 1, .last = ANYTHING },
	{ "auth-pass", 2, .of_master = true, .has_text = true },
	{ "auth-user", 2, .of_master = true, .has_text = true },
	{ "client-reconfig-script", 2, .of_master = true, .has_text = true },
	{ "config-epoch", 2, .of_master = true },
	{ "current-epoch", 1, .last = ANYTHING },
	{ "deny-scripts-reconfig", 1, .last = YES_OR_NO },
	{ "down-after-milliseconds", 2, .last = POSITIVE, .of_master = true },
	{ "failover-timeout", 2, .last = POSITIVE, .of_master = true },
	{ "known-replica", 3, .of_master = true, .key = 1 | 2 | 4 },
	{ "known-sentinel", 4, .of_master = true, .has_old_form = true, .key = 1 | 8 },
	{ "known-slave", 3, .of_master = true, .key = 1 | 2 | 4 },
	{ "leader-epoch", 2, .of_master = true },
	{ "master-reboot-down-after-period", 2, .of_master = true },
	{ "monitor", 4, .last = POSITIVE, .has_text = true, .key = 1 },
	{ "myid", 1, .last = ID },
	{ "notification-script", 2, .of_master = true, .has_text = true },
	{ "parallel-syncs", 2, .of_master = true },
	{ "primary-reboot-down-after-period", 2, .of_master = true },
	{ "rename-command", 3, .of_master = true, .has_text = true, .key = 1 | 2 },
	{ "resolve-hostnames", 1, .last = YES_OR_NO },
	{ "sentinel-pass", 1, .has_text = true, .may_be_empty = true },
	{ "sentinel-user", 1, .has_text = true, .may_be_empty = true },
};

enum fault {
	FINE,
	BYTE_ORDER_MARK,
	BAD_QUOTES,
	UNKNOWN_SETTING,
	WRONG_COUNT,
	BAD_VALUE,
	UNKNOWN_MASTER,
	REPEATED,
	/* From here on, the cause is that Sentinel saves a value without quotes. */
	SAVED_UNQUOTED,
	MISREAD,
	LOSES_QUOTES,
};

struct line {
	int n;                              /* the number of words, which may exceed WORDS_MAX */
	char word[WORDS_MAX + 1][PATH_MAX]; /* all further words overwrite the last one */
	enum redis_quoting quoting;         /* the worst of any word */
	const struct setting *setting; /* NULL unless it begins with "sentinel" and a known name */
};

/* The reading of one main file. It takes two passes, because `monitor` lines may come last. */
struct scan {
	const struct sentinel_conf_server *server;
	bool judges; /* this is the second pass */
	int depth, files;
	bool has_id;     /* the main file has the id of the running Sentinel */
	bool incomplete; /* `masters` may lack some */
	/* Sets of the masters' names, and of the keys of the lines so far. */
	json_t *masters, *keys;
	int faults;
	enum fault first;
	char place[TEXT_MAX / 4],
	    others[TEXT_MAX / 2]; /* of the first fault, and of the next ones */
};

/* ---- what differs between the servers ---- */

static bool
is_at_most(const struct sentinel_conf_server *server, const char *redis, const char *valkey)
{
	return server->version[0] != '\0' &&
	       strverscmp(server->version, server->valkey ? valkey : redis) <= 0;
}

/* A later release than those that were tried may have more settings. */
static bool
has_only_known_settings(const struct sentinel_conf_server *server)
{
	return is_at_most(server, "8.8.99", "9.1.99");
}

/* The Sentinel of Redis 8 ignores a line whose first word it does not know. */
static bool
rejects_unknown_lines(const struct sentinel_conf_server *server)
{
	return is_at_most(server, "7.4.99", "9.1.99");
}

/* Valkey 9 lets a word go on after its closing quote. Later releases of Redis may follow. */
static bool
may_join_quotes(const struct sentinel_conf_server *server)
{
	return !is_at_most(server, "8.8.99", "8.99.99");
}

/*
 * Returns true if this Valkey was released before the fix that quotes values in sentinel.conf
 * (valkey-io/valkey#3847, June 2026). Later ones, such as 8.1.8, may have it.
 */
static bool
predates_valkey_quoting(const char *version)
{
	static const struct {
		const char *first, *last;
	} releases[] = { { "7.2.0", "7.2.13" }, { "8.0.0", "8.0.9" }, { "8.1.0", "8.1.7" },
		{ "9.0.0", "9.0.4" }, { "9.1.0", "9.1.0" } };

	for (size_t i = 0; i < sizeof(releases) / sizeof(releases[0]); i++) {
		if (strverscmp(version, releases[i].first) >= 0 &&
		    strverscmp(version, releases[i].last) <= 0)
			return true;
	}
	return false;
}

/* Returns true if the server is known to save this value in a form that it cannot read back. */
static bool
saves_wrongly(const struct sentinel_conf_server *server, const char *value)
{
	bool needs_quotes = *value == '\0' || strpbrk(value, " \t\r\n\"'") != NULL;

	if (server->version[0] == '\0')
		return false;
	if (server->valkey)
		return needs_quotes && predates_valkey_quoting(server->version);
	if (strverscmp(server->version, "7.0.15") <= 0)
		return needs_quotes;
	for (const char *p = value; *p != '\0'; p++) {
		if (*p <= ' ' || *p > '~' || *p == '"' || *p == '\\')
			return false; /* Redis 8.8 quotes such a value */
	}
	return strverscmp(server->version, "8.8.0") <= 0 &&
	       (*value == '\0' || strchr(value, '\'') != NULL);
}

/* ---- one line ---- */

static const struct setting *
find_setting(const char *name)
{
	for (size_t i = 0; i < sizeof(settings) / sizeof(settings[0]); i++) {
		if (strcasecmp(name, settings[i].name) == 0)
			return &settings[i];
	}
	return NULL;
}

static bool
is_sentinel_line(const struct line *l)
{
	return l->n > 1 && strcasecmp(l->word[0], "sentinel") == 0;
}

static bool
sets(const struct line *l, const char *name)
{
	return l->setting != NULL && strcmp(l->setting->name, name) == 0;
}

static void
split_line(struct line *l, const char *text)
{
	l->n = 0;
	l->quoting = REDIS_QUOTING_PLAIN;
	if (text[strspn(text, " \t\r")] == '#')
		text = "";
	while (text[strspn(text, " \t\r\n\v\f")] != '\0') {
		enum redis_quoting quoting =
		    redis_file_read_word(&text, l->word[l->n < WORDS_MAX ? l->n : WORDS_MAX]);

		if (quoting > l->quoting)
			l->quoting = quoting;
		l->n++;
	}
	l->setting = is_sentinel_line(l) ? find_setting(l->word[1]) : NULL;
}

static bool
is_valid(enum value kind, const char *value)
{
	switch (kind) {
	case POSITIVE:
		return strtol(value, NULL, 10) > 0;
	case YES_OR_NO:
		return strcasecmp(value, "yes") == 0 || strcasecmp(value, "no") == 0;
	case ID:
		return strlen(value) == ID_LENGTH;
	case ANYTHING:
		break;
	}
	return true;
}

/* Adds a word to a set. Returns false if it was there already. */
static bool
add_word(json_t *set, const char *word)
{
	bool is_new = json_object_get(set, word) == NULL;

	json_object_set_new_nocheck(set, word, json_true());
	return is_new;
}

static bool
is_repeated(struct scan *s, const struct line *l)
{
	const char *key = sets(l, "known-slave") ? "known-replica" : l->setting->name;

	for (int i = 0; i < l->setting->values; i++) {
		if ((l->setting->key >> i & 1) != 0)
			key = text_of("%s\n%s", key, l->word[2 + i]);
	}
	/* A key that was cut may equal that of a different line. */
	return l->setting->key != 0 && strlen(key) < TEXT_MAX - 1 && !add_word(s->keys, key);
}

static enum fault
judge_values(struct scan *s, const struct line *l)
{
	const struct setting *setting = l->setting;

	if (setting->has_old_form && l->n - 2 == setting->values - 1)
		return FINE;
	if (l->n - 2 != setting->values)
		return setting->has_text && !sets(l, "monitor") ? SAVED_UNQUOTED : WRONG_COUNT;
	if (!is_valid(setting->last, l->word[l->n - 1]))
		return BAD_VALUE;
	if (setting->of_master && !s->incomplete && json_object_get(s->masters, l->word[2]) == NULL)
		return UNKNOWN_MASTER;
	if (is_repeated(s, l))
		return REPEATED;
	if (!setting->has_text)
		return FINE;
	/* Nobody types quotes inside a word, so they belong to the value that was saved. */
	if (l->quoting != REDIS_QUOTING_PLAIN)
		return MISREAD;
	for (int i = 2; i < l->n; i++) {
		if (saves_wrongly(s->server, l->word[i]) &&
		    !(setting->may_be_empty && l->word[i][0] == '\0'))
			return LOSES_QUOTES;
	}
	return FINE;
}

static enum fault
judge_line(struct scan *s, const struct line *l)
{
	if (l->n > 0 && charset_mark(l->word[0], strlen(l->word[0])) > 0 &&
	    rejects_unknown_lines(s->server))
		return BYTE_ORDER_MARK;
	if (l->quoting == REDIS_QUOTING_UNCLOSED ||
	    (l->quoting == REDIS_QUOTING_JOINED && !may_join_quotes(s->server)))
		return l->setting != NULL && l->setting->has_text ? SAVED_UNQUOTED : BAD_QUOTES;
	if (l->setting != NULL)
		return judge_values(s, l);
	return is_sentinel_line(l) && has_only_known_settings(s->server) ? UNKNOWN_SETTING : FINE;
}

static void
note_fault(struct scan *s, enum fault fault, const struct line *l, const char *path, int number)
{
	const char *place = text_of("line %d%s%s", number,
	    l->setting != NULL ? text_of(" (sentinel %s)", l->setting->name) : "",
	    s->depth > 0 ? text_of(" of the included %s", markup_escape(path)) : "");

	if (s->faults == 0) {
		s->first = fault;
		text_fit(s->place, sizeof(s->place), place);
	} else if (s->faults < LISTED_MAX) {
		text_fit(s->others, sizeof(s->others),
		    text_of("%s%s %s", s->others, s->faults == 1 ? ". See also" : ",", place));
	}
	s->faults++;
}

static void
note_names(struct scan *s, const struct line *l)
{
	if (sets(l, "myid") && l->n > 2 && s->depth == 0)
		s->has_id |= strcmp(l->word[2], s->server->id) == 0;
	if (!sets(l, "monitor"))
		return;
	if (l->n - 2 == l->setting->values)
		(void)add_word(s->masters, l->word[2]);
	else
		s->incomplete = true;
}

/* ---- files ---- */

static const char *scan_file(struct scan *, const char *path);

/* A relative path depends on the directory in which Sentinel was started, which is unknown. */
static void
scan_include(struct scan *s, const char *pattern)
{
	glob_t found = { 0 };
	bool matches = pattern[0] == '/' && glob(pattern, GLOB_ERR, NULL, &found) == 0;

	s->incomplete |= !matches;
	s->depth++;
	for (size_t i = 0; matches && i < found.gl_pathc; i++) {
		if (scan_file(s, found.gl_pathv[i]) != NULL)
			s->incomplete = true;
	}
	s->depth--;
	globfree(&found);
}

static void
scan_line(struct scan *s, const char *path, int number, const char *text)
{
	static struct line l; /* too large for the stack of a recursion */
	enum fault fault;

	split_line(&l, text);
	if (!s->judges)
		note_names(s, &l);
	else if ((fault = judge_line(s, &l)) != FINE)
		note_fault(s, fault, &l, path, number);
	if (l.n == 2 && strcasecmp(l.word[0], "include") == 0)
		scan_include(s, l.word[1]);
}

/* Returns NULL, or why the file could not be read to its end. */
static const char *
scan_file(struct scan *s, const char *path)
{
	const char *why = "the includes are too many";
	bool allowed = s->depth <= REDIS_FILE_DEPTH_MAX && s->files++ < REDIS_FILES_MAX;
	FILE *file = allowed ? redis_file_open(path, &why) : NULL;
	char *text = NULL;
	size_t size = 0;
	ssize_t length;

	if (file == NULL)
		return why;
	/* At a NUL byte, Sentinel drops the rest of the line and joins the next one to it. */
	for (int number = 1;
	     (length = getline(&text, &size, file)) != -1 && strlen(text) == (size_t)length;
	     number++)
		scan_line(s, path, number, text);
	why = length != -1 ? "it is not a text file" : ferror(file) ? "it cannot be read" : NULL;
	free(text);
	fclose(file);
	return why;
}

/* ---- the verdict ---- */

static const char *
describe_faults(const struct scan *s, const char **next)
{
#define REJECTS "Sentinel will not start again, because "
	static const char *const effects[] = {
		[BYTE_ORDER_MARK] = REJECTS "the line begins with a byte-order mark",
		[BAD_QUOTES] = REJECTS "the line has unbalanced quotes",
		[UNKNOWN_SETTING] = REJECTS "it has no such setting",
		[WRONG_COUNT] = REJECTS "the line has too many or too few values",
		[BAD_VALUE] = REJECTS "the last value is invalid",
		[UNKNOWN_MASTER] = REJECTS "no `sentinel monitor` line has that master's name",
		[REPEATED] = REJECTS "an earlier line defines the same",
		[SAVED_UNQUOTED] =
		    REJECTS "the value is empty, or has a space or a quote, and is not in quotes",
		[MISREAD] =
		    "Sentinel will use a wrong value after its next start, because it drops the quotes inside this one",
		[LOSES_QUOTES] =
		    "the value needs its quotes, but Sentinel drops them when it next saves the file, and then cannot read the value at a start",
	};

	if (s->first >= SAVED_UNQUOTED)
		*next =
		    "on every Sentinel's host: follow \"Sentinel cannot read its own file\" in RUNBOOK.md";
	else if (s->first == REPEATED)
		*next =
		    "remove one of the two lines, and keep the one in the main file; then check again";
	else
		*next = "correct or remove that line; then check again";
	return text_of("%s, %s: %s%s%s", markup_escape(s->server->path), s->place,
	    effects[s->first], s->others,
	    s->faults > LISTED_MAX ? text_of(", and %d more", s->faults - LISTED_MAX) : "");
}

const char *
sentinel_conf_check(const struct sentinel_conf_server *server, const char **next)
{
	struct scan s = { .server = server, .masters = json_object(), .keys = json_object() };
	const char *unread = scan_file(&s, server->path);

	/* If Sentinel runs in a container, its path may lead to a different file here. */
	if (unread == NULL && !s.has_id)
		unread = "it lacks the id of the running Sentinel, so it may be another file";
	if (unread == NULL) {
		s.judges = true;
		s.files = 0;
		unread = scan_file(&s, server->path);
	}
	json_decref(s.masters);
	json_decref(s.keys);
	*next = NULL;
	if (unread != NULL)
		return text_of("not checked for lines that Sentinel would reject: %s: %s",
		    markup_escape(server->path), unread);
	return s.faults > 0 ? describe_faults(&s, next) : NULL;
}
