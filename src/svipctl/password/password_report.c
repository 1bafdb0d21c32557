/* SPDX-License-Identifier: BSD-2-Clause */
/* Prints the plan and the result of `svipctl password`. Must show no password and no hash. */
#include "password_in.h"

#include <stdio.h>

#include "svipctl/client.h"
#include "svipctl/shared/command.h"
#include "util/text.h"
#include "wire/advice_json.h"

typedef bool selector(const struct password *, const struct password_server *);

static bool
is_any(const struct password *p, const struct password_server *s)
{
	return true;
}

static bool
has_password(const struct password *p, const struct password_server *s)
{
	return password_server_changes(p, s) && !s->is_open;
}

static bool
lacks_password(const struct password *p, const struct password_server *s)
{
	return password_server_changes(p, s) && s->is_open;
}

/* Before Redis 6.2.8, Sentinel reports every value of SENTINEL SET as an event. */
static bool
logs_password(const struct password *p, const struct password_server *s)
{
	if (s->master != NULL ||
	    strverscmp(server_info_text(s->info, "redis_version"), "6.2.8") >= 0)
		return false;
	for (int i = 0; i < p->set->n_instances; i++) {
		if (password_scope_has_master(p, &p->set->instance[i]))
			return true;
	}
	return false;
}

static json_t *
list_servers(const struct password *p, selector *is_wanted)
{
	json_t *names = json_array();

	PASSWORD_EACH(s, p) {
		if (is_wanted(p, s))
			json_array_append_new(names, json_string(s->name));
	}
	return names;
}

static bool
is_first_on_any(const struct password *p)
{
	PASSWORD_EACH(s, p) {
		if (lacks_password(p, s))
			return true;
	}
	return false;
}

/* ---- the plan ---- */

static void
plan_change(json_t *plan, const char *text)
{
	json_array_append_new(plan, json_string(markup_escape(text)));
}

static void
plan_on_servers(const struct password *p, json_t *plan, const char *what, selector *is_wanted)
{
	json_t *names = list_servers(p, is_wanted);

	if (json_array_size(names) > 0)
		plan_change(plan, text_of("%s: %s", what, password_join(names)));
	json_decref(names);
}

json_t *
password_report_plan(const struct password *p)
{
	json_t *plan = json_array();

	if (p->given->finish) {
		plan_on_servers(
		    p, plan, "Log in to the other servers with the new password", is_any);
		plan_on_servers(p, plan,
		    "Accept only the new password, and disconnect the clients of the user default",
		    password_server_changes);
	} else {
		plan_on_servers(p, plan, "Accept the new password, too", has_password);
		plan_on_servers(p, plan, "Go on without a password until --finish", lacks_password);
	}
	plan_on_servers(p, plan,
	    "Save the running settings, which drops any edit of the files that is not loaded yet",
	    password_steps_would_save);
	plan_on_servers(p, plan, "If this is the last node, also save those of",
	    password_steps_would_save_last);
	if (!p->given->finish)
		plan_change(plan, text_of("Write the new password to %s", p->file));
	if (password_scope_is_first(p))
		plan_change(
		    plan, text_of("Name that file and the user default in %s", p->set->file));
	plan_change(plan, "Reload svipd on this node");
	plan_on_servers(p, plan,
	    "With --finish, these Sentinels write the password into their own logs, and pass it to their subscribers and any notification script, unless you first upgrade them to Redis 6.2.8",
	    logs_password);
	if (json_array_size(p->absent) > 0)
		plan_change(plan, text_of("Go on without: %s", password_join(p->absent)));
	return plan;
}

void
password_report_print_plan(const struct password *p, const json_t *plan)
{
	const json_t *change;
	size_t i;

	json_array_foreach(plan, i, change)
		out_wrap(out_stdout(), OUT_PLAIN, "- ", json_string_value(change));
	if (p->given->finish)
		out_wrap(out_stdout(), OUT_PLAIN, "",
		    "This command cannot know whether the clients have the new password. Any client without it will be locked out.");
	fflush(stdout);
}

/* ---- the result ---- */

/* Returns this command as the operator must type it next, with the marks of advice. */
static const char *
format_command(const struct password *p, const char *more, bool with_absent)
{
	const struct given *g = p->given;
	const char *options = g->of_sentinel ? " --sentinel" : "", *name = "";

	for (int i = 0; with_absent && i < g->n_absent; i++)
		options = text_of("%s --absent-ok %s", options, text_shell(g->absent[i]));
	if (g->n > 0)
		name = text_of("%s %s", g->arg[0][0] == '-' ? " --" : "", text_shell(g->arg[0]));
	return text_of("«svipctl password%s%s%s»", options, more, name);
}

static const char *
advise_after_adding(const struct password *p)
{
	if (json_array_size(p->waiting) > 0)
		return text_of("on %s, run this with the same password: %s",
		    password_join(p->waiting), format_command(p, "", true));
	return text_of("give the clients the new password%s. Then run this once: %s",
	    is_first_on_any(p)
	        ? " together with the user name default, because a server without a password rejects any other login"
	        : "",
	    format_command(p, " --finish", true));
}

static bool
has_locked_out(const struct password *p)
{
	return json_array_size(p->rejected) > 0 || p->anonymous > 0;
}

/* Returns NULL if nothing is left to do. */
static const char *
advise_after_finishing(const struct password *p)
{
	if (has_locked_out(p) && is_first_on_any(p))
		return "give those clients the password. To let everybody in until then, send this to each of the servers: «ACL SETUSER default nopass»";
	if (has_locked_out(p))
		return text_of(
		    "give those clients the new password. To let them in until then, run this on every node, and type the old one: %s",
		    format_command(p, "", true));
	if (json_array_size(p->absent) > 0)
		return text_of(
		    "when an absent node is back, run this there with the same password: %s; then, and for any other host: %s",
		    format_command(p, "", false), format_command(p, " --finish", false));
	return NULL;
}

static void
print_result(const struct password *p)
{
	const struct out *o = out_stdout();

	if (!p->given->finish)
		out_wrap(o, OUT_PLAIN, "",
		    "The servers accept the new password, and this node uses it.");
	else
		out_wrap(o, OUT_PLAIN, "", "The servers accept only the new password.");
	if (password_scope_is_first(p))
		printf("A template or copy of %s needs these lines, too:\n%s", p->set->file,
		    password_node_format_lines(p));
	if (json_array_size(p->rejected) > 0)
		out_wrap(o, OUT_PLAIN, "",
		    text_of("Clients at these addresses still try another password: %s.",
		        password_join(p->rejected)));
	if (p->anonymous > 0)
		out_wrap(o, OUT_PLAIN, "",
		    text_of("Redis has refused %lld commands of clients that did not log in.",
		        p->anonymous));
}

static void
print_json(const struct password *p, json_t *plan, bool is_applied, const char *next)
{
	json_t *answer = json_pack("{s:i, s:b, s:b, s:s, s:o, s:O, s:O, s:O, s:O, s:I}", "schema",
	    1, "ok", true, "applied", is_applied, "file", markup_escape(p->file), "servers",
	    list_servers(p, password_server_changes), "changes", plan, "absent", p->absent,
	    "waiting", p->waiting, "rejected", p->rejected, "anonymous", (json_int_t)p->anonymous);

	advice_json_put(answer, "next", next);
	client_print(answer);
	json_decref(answer);
}

int
password_report_result(const struct password *p, json_t *plan, bool is_applied)
{
	char next[TEXT_MAX] = "";

	if (is_applied)
		markup_fit(next, sizeof(next),
		    p->given->finish ? advise_after_finishing(p) ?: "" : advise_after_adding(p));
	if (p->given->json)
		print_json(p, plan, is_applied, next[0] != '\0' ? next : NULL);
	else if (!is_applied)
		puts("Nothing was changed.");
	else
		print_result(p);
	if (!p->given->json && next[0] != '\0')
		out_next(out_stdout(), next);
	return is_applied && !has_locked_out(p) ? DONE : UNFINISHED;
}
