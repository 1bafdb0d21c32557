/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * `svipctl password`: reads the new password, plans one of the two steps, asks, and takes it. Must
 * change nothing without the operator's consent.
 */
#include "password_in.h"

#include <err.h>
#include <unistd.h>

#include "svipctl/shared/command.h"
#include "util/text.h"

/* Redis 6.2 reads at most 1,024 bytes of a line in its files. */
enum { LENGTH_MAX = 512 };

/* Reads without a stdio buffer, which would keep a copy of the password. */
static void
read_line(char out[SET_SECRET_MAX])
{
	size_t n = 0;

	while (n < SET_SECRET_MAX - 1 && read(STDIN_FILENO, &out[n], 1) == 1 && out[n] != '\n') {
		if (out[n++] == '\0')
			out[n - 1] = ' '; /* so that it is refused, and does not cut the password */
	}
	out[n > 0 && out[n - 1] == '\r' ? n - 1 : n] = '\0';
}

/* Many Sentinels save a password without quotes, and could then not read their own file. */
static bool
is_safe_in_files(const char *password)
{
	for (const char *at = password; *at != '\0'; at++) {
		if (*at <= ' ' || *at > '~' || strchr("\"'\\", *at) != NULL)
			return false;
	}
	return true;
}

static void
read_new(struct password *p)
{
	const char *why = NULL;

	if (isatty(STDIN_FILENO))
		why = password_prompt(
		    text_of("New password of %s: ", p->given->of_sentinel ? "Sentinel" : "Redis"),
		    p->secret);
	else
		read_line(p->secret);
	if (strlen(p->secret) > LENGTH_MAX)
		why = text_of(
		    "has more than %d characters: choose a shorter one, or " PASSWORD_BY_HAND,
		    LENGTH_MAX);
	if (why == NULL && p->secret[0] == '\0')
		why =
		    "is empty: type it at the prompt, or give it as the first line of standard input";
	if (why == NULL && !is_safe_in_files(p->secret))
		why =
		    "has a quote, a backslash, white space or a character outside ASCII, which a server may not read back from its file: choose another one, or " PASSWORD_BY_HAND;
	if (why != NULL)
		password_fail(p, text_of("the new password %s", why));
	password_hash(p->secret, p->hash);
}

/* Finds the servers, makes all checks, and returns the plan. */
static json_t *
prepare(struct password *p)
{
	p->absent = json_array();
	p->waiting = json_array();
	p->rejected = json_array();
	if (p->given->finish)
		password_node_check_all(p);
	else
		password_node_check_files(p);
	password_find_servers(p);
	password_check_servers(p);
	return password_report_plan(p);
}

static void
release(struct password *p)
{
	for (struct password_server *s; (s = p->servers) != NULL; password_server_close(s))
		p->servers = s->next;
	json_decref(p->absent);
	json_decref(p->waiting);
	json_decref(p->rejected);
	settings_free(p->set);
	p->set = NULL;
}

/* The operator may take long to answer, so everything is found and checked again afterwards. */
static bool
is_confirmed(struct password *p, const json_t *plan)
{
	json_t *again;
	bool is_same;

	if (p->given->yes)
		return true;
	if (!command_ask("Make these changes?"))
		return false;
	release(p);
	password_scope_choose(p);
	again = prepare(p);
	is_same = json_equal(plan, again);
	json_decref(again);
	if (!is_same)
		password_fail(p, "the cluster has changed since that plan: run this command again");
	return true;
}

int
password_change(const struct given *g)
{
	/* Static: a failure exits, and that is no leak. */
	static struct password p;
	static json_t *plan;
	bool is_approved;
	int status;

	if (g->json && !g->yes && !g->dry_run)
		errx(USAGE, "password cannot ask with -j: add --yes or --dry-run");
	if (g->of_sentinel && g->n > 0)
		errx(USAGE, "password takes a master's name or --sentinel, but not both");
	p.given = g;
	password_scope_choose(&p);
	read_new(&p);
	plan = prepare(&p);
	if (!g->json)
		password_report_print_plan(&p, plan);
	is_approved = !g->dry_run && is_confirmed(&p, plan);
	if (is_approved && g->finish)
		password_steps_finish(&p);
	else if (is_approved)
		password_steps_add(&p);
	explicit_bzero(p.secret, sizeof(p.secret));
	status = password_report_result(&p, plan, is_approved);
	json_decref(plan);
	release(&p);
	return status;
}
