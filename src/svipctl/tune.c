/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * `svipctl tune`: plans the recommended settings for this host, asks, and applies them. Must work
 * without svipd, and change nothing without the operator's consent.
 */
#include "tune_in.h"

#include <err.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "client.h"
#include "conf/conf.h"
#include "field.h"
#include "setup_in.h"
#include "units.h"
#include "util/text.h"

enum { UNFINISHED = 3 }; /* the exit status if a change is left, or was only planned */

/* ---- the configuration ---- */

static void
report_failure(const struct given *g, const char *message)
{
	json_t *answer = json_pack("{s:i, s:b, s:s, s:s}", "schema", 1, "ok", false, "error",
	    "failed", "message", markup_escape(message));

	if (g->json)
		client_print(answer);
	else
		warnx("%s", message);
	json_decref(answer);
}

/* Returns the file that was given, or else that of the running svipd, or else the service's. */
static const char *
choose_file(const struct given *g)
{
	static char file[SET_PATH_MAX];
	json_t *answer;

	if (g->file != NULL)
		return g->file;
	answer = client_ask(g->socket, "check", 0, CLIENT_LIMIT_S);
	snprintf(file, sizeof(file), "%s",
	    field_text(answer, "config_file", SERVICE_DIRECTORY "/svipd.conf"));
	json_decref(answer);
	return file;
}

/* Returns NULL after a message. */
static struct settings *
load_settings(const struct given *g)
{
	static struct conf_report report;
	const char *file = choose_file(g);
	struct settings *set = host_load(file, NULL, &report);

	if (set == NULL) {
		conf_report_print(&report, stderr, stderr);
		report_failure(g,
		    text_of("%s names the servers and their logins, but cannot be used: %s", file,
		        report.denied ? "run this command as root"
		                      : "correct it, or write it with svipctl setup"));
	} else if (set->self == -1) {
		report_failure(g,
		    text_of("%s: `nodes` has no address of this host: run this command on a node",
		        file));
		settings_free(set);
		return NULL;
	}
	return set;
}

/* ---- one pass ---- */

/* Sentinel may monitor one Redis under two names. */
static bool
repeats_redis(const struct settings *set, int instance)
{
	for (int i = 0; i < instance; i++) {
		if (svip_host_same(&set->instance[i].redis, &set->instance[instance].redis))
			return true;
	}
	return false;
}

static void
tune_server(struct tune *t, const struct set_instance *in, json_t *units)
{
	struct tune_server s;

	if (tune_server_open(t, &s, in)) {
		bool restarts_late = tune_unit(t, &s, units);

		tune_upgrades(t, &s);
		tune_bind(t, &s);
		tune_redis(t, &s, !restarts_late);
	}
	conn_close(&s.conn);
}

static struct tune
run_pass(const struct given *g, const struct settings *set, const json_t *approved)
{
	struct tune t = { g, set, approved, .changes = json_array(), .left = json_array() };
	json_t *units = units_read();

	for (int i = 0; i < set->n_instances; i++) {
		if (!repeats_redis(set, i))
			tune_server(&t, &set->instance[i], units);
	}
	tune_sentinels(&t);
	json_decref(units);
	return t;
}

static void
free_pass(struct tune *t)
{
	json_decref(t->changes);
	json_decref(t->left);
}

/* ---- the operator ---- */

static bool
is_confirmed(const struct tune *plan)
{
	char answer[16] = "";

	if (plan->given->yes)
		return true;
	if (!isatty(STDIN_FILENO)) {
		printf("There is no terminal to ask at, so add --yes.\n");
		return false;
	}
	tune_print_left(plan);
	printf("Make these changes on %s? [y/N] ", text_addr(&plan->set->node[plan->set->self]));
	fflush(stdout);
	if (fgets(answer, sizeof(answer), stdin) == NULL)
		putchar('\n');
	answer[strcspn(answer, "\r\n")] = '\0';
	return strcasecmp(answer, "y") == 0 || strcasecmp(answer, "yes") == 0;
}

static const char *
summarise(const struct tune *t)
{
	size_t changes = json_array_size(t->changes), left = json_array_size(t->left);
	const char *rest = left > 0 ? text_of(" Left to you: %zu.", left) : "";

	if (changes == 0 && left == 0)
		return "nothing is left to do.";
	if (t->approved != NULL)
		return text_of("changes made: %zu.%s", changes, rest);
	return text_of("nothing was changed. Changes to make: %zu.%s", changes, rest);
}

/* Prints the result of the last pass, and returns the exit status. */
static int
finish(const struct tune *t)
{
	bool applied = t->approved != NULL;
	bool tuned = json_array_size(t->left) == 0 && (applied || json_array_size(t->changes) == 0);
	json_t *answer = json_pack("{s:i, s:b, s:b, s:b, s:O, s:O}", "schema", 1, "ok", true,
	    "tuned", tuned, "applied", applied, "changes", t->changes, "left", t->left);

	if (t->given->json) {
		client_print(answer);
	} else {
		tune_print_left(t);
		printf("%s: %s\n", text_addr(&t->set->node[t->set->self]), summarise(t));
	}
	json_decref(answer);
	return tuned ? DONE : UNFINISHED;
}

int
tune_host(const struct given *g)
{
	struct settings *set;
	struct tune plan;
	int status;

	if (g->json && !g->yes && !g->dry_run)
		errx(USAGE, "tune cannot ask with -j: add --yes or --dry-run");
	set = load_settings(g);
	if (set == NULL)
		return FAILED;
	plan = run_pass(g, set, NULL);
	if (!g->json)
		tune_print_plan(&plan);
	fflush(stdout);
	if (json_array_size(plan.changes) > 0 && !g->dry_run && is_confirmed(&plan)) {
		struct tune result = run_pass(g, set, plan.changes);

		status = finish(&result);
		free_pass(&result);
	} else {
		status = finish(&plan);
	}
	free_pass(&plan);
	settings_free(set);
	return status;
}
