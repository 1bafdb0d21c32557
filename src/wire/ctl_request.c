/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Parses a request from the control socket. Must treat it as untrusted, and knows nothing of what
 * the commands do.
 */
#include "ctl_request.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/nearest.h"
#include "util/text.h"

/* Stores an error code and message in *err, and evaluates to false. */
#define bad(err, what, ...) ((err)->word = (what), text_refuse(&(err)->message, __VA_ARGS__))

/* Takes the next word from *rest; it is empty at the end. Returns false if it is too long. */
static bool
next_word(const char **rest, char word[CTL_ARG_MAX])
{
	const char *from = *rest + strspn(*rest, " \t");
	size_t len = strcspn(from, " \t");

	snprintf(word, CTL_ARG_MAX, "%.*s", (int)len, from);
	*rest = from + len;
	return len < CTL_ARG_MAX;
}

static bool
unknown(ctl_commands *commands, const char *word, struct ctl_error *err)
{
	const char *near = NULL;

	for (int i = 0; commands(i) != NULL; i++)
		near = nearest_word(word, near, commands(i)->name);
	if (near != NULL)
		return bad(err, "unknown-command", "unknown command '%s' (did you mean '%s'?)",
		    word, near);
	return bad(err, "unknown-command", "unknown command '%s' ('help' lists them)", word);
}

bool
ctl_request_choice(const char *choices, const char *word)
{
	size_t len = strlen(word);

	for (const char *c = choices; c != NULL; c = strchr(c, '|')) {
		c += *c == '|';
		if (strncmp(c, word, len) == 0 && strchr("| ", c[len]) != NULL)
			return true;
	}
	return false;
}

/* A master may be called "progress", so that word is an argument while one is still required. */
static bool
is_progress(const char *word, const struct ctl_request *r)
{
	return r->usage->progress && r->n_args >= r->usage->args_min &&
	       strcmp(word, "progress") == 0;
}

static bool
read_arguments(const char *rest, struct ctl_request *r, struct ctl_error *err)
{
	const struct ctl_usage *u = r->usage;
	char word[CTL_ARG_MAX];

	for (;;) {
		if (!next_word(&rest, word))
			return bad(err, "bad-request", "an argument is longer than 63 bytes");
		if (word[0] == '\0')
			break;
		if (is_progress(word, r)) {
			r->progress = true;
			continue;
		}
		if (r->n_args < CTL_ARGS_MAX)
			strcpy(r->arg[r->n_args],
			    strcmp(word, CTL_NAME_PROGRESS) == 0 ? "progress" : word);
		r->n_args++;
	}
	if (r->n_args < u->args_min || r->n_args > u->args_max ||
	    (u->choice && !ctl_request_choice(u->arguments, r->arg[0])))
		return bad(err, "bad-request", "usage: %s%s%s", u->name,
		    u->arguments[0] != '\0' ? " " : "", u->arguments);
	return true;
}

/* Parses "now", "force" or "to=ADDRESS". Returns false for any other word, or a repeated one. */
static bool
read_option(const char *word, struct ctl_request *r)
{
	bool *flag = strcmp(word, "now") == 0     ? &r->now
	             : strcmp(word, "force") == 0 ? &r->force
	                                          : NULL;

	if (strncmp(word, "to=", 3) == 0)
		return r->to.family == 0 && svip_addr_parse(word + 3, &r->to);
	if (flag == NULL || *flag)
		return false;
	*flag = true;
	return true;
}

/* Reads what may follow the first argument: a number of seconds, and options. */
static bool
read_seconds(struct ctl_request *r, struct ctl_error *err)
{
	const struct ctl_usage *u = r->usage;
	int n = r->n_args;
	char *end;
	long seconds = strtol(r->arg[1], &end, 10);

	while (n > 1 && read_option(r->arg[n - 1], r))
		n--;
	if (n == 2)
		r->seconds = (int)seconds;
	if (n < 2 || (n == 2 && *end == '\0' && seconds >= 1 && seconds <= u->seconds_max))
		return true;
	return bad(err, "bad-request",
	    "usage: %.*s NAME [SECONDS] [now] [force] [to=ADDRESS], with SECONDS from 1 to %d",
	    (int)strcspn(u->name, "-"), u->name, u->seconds_max);
}

bool
ctl_request_parse(
    ctl_commands *commands, const char *line, struct ctl_request *r, struct ctl_error *err)
{
	char word[CTL_ARG_MAX];
	int i = 0;

	memset(r, 0, sizeof(*r));
	err->word = err->message = "";
	for (const char *p = line; *p != '\0'; p++) {
		if (*p != '\t' && (*p < 0x20 || *p > 0x7e))
			return bad(err, "bad-request", "a request must be printable ASCII");
	}
	if (!next_word(&line, word))
		return bad(
		    err, "unknown-command", "the command is too long ('help' lists the commands)");
	if (word[0] == '\0')
		return bad(err, "bad-request", "empty request ('help' lists the commands)");
	while ((r->usage = commands(i)) != NULL && strcmp(word, r->usage->name) != 0)
		i++;
	if (r->usage == NULL)
		return unknown(commands, word, err);
	if (!read_arguments(line, r, err))
		return false;
	r->name = r->n_args > 0 ? r->arg[0] : NULL;
	return r->usage->seconds_max == 0 || read_seconds(r, err);
}

bool
ctl_request_permitted(const struct ctl_request *r, uid_t caller, uid_t own_uid)
{
	return r->usage->who != CTL_OWNER || caller == 0 || caller == own_uid;
}
