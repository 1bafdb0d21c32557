/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * `svipctl tune`: plans the recommended settings for this host, asks, and applies them. Must work
 * without svipd, and change nothing without the operator's consent.
 */
#include "tune_in.h"

#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "svipctl/client.h"
#include "svipctl/units.h"
#include "util/text.h"

/* ---- one pass ---- */

/* Sentinel may monitor one Redis under two names. Returns the first instance with this Redis. */
static int
find_first_instance(const struct settings *set, int instance)
{
	int first = 0;

	while (!svip_host_same(&set->instance[first].redis, &set->instance[instance].redis))
		first++;
	return first;
}

static bool
covers_redis(const struct tune *t, int first)
{
	for (int i = first; i < t->set->n_instances; i++) {
		if (tune_covers(t, &t->set->instance[i]) && find_first_instance(t->set, i) == first)
			return true;
	}
	return false;
}

/* The servers share files and disks, so this looks at all of them before any is changed. */
static void
survey_servers(struct tune *t)
{
	struct tune silent = *t;
	struct tune_server s;

	silent.left = json_array();
	for (int i = 0; i < t->set->n_instances; i++) {
		if (find_first_instance(t->set, i) != i)
			continue;
		if (tune_server_open(&silent, &s, i)) {
			strcpy(s.own->file, s.file);
			s.own->unit = s.unit;
			tune_aof_reserve(&s);
		}
		conn_close(&s.conn);
	}
	json_decref(silent.left);
	tune_readers_find(t);
}

static void
tune_settings(struct tune *t, struct tune_server *s)
{
	tune_bind(t, s);
	tune_redis(t, s);
	if (t->given->cache)
		tune_aof_note_cache(t, s);
	else
		tune_aof(t, s);
}

static void
tune_server(struct tune *t, int instance)
{
	struct tune_server s;

	if (tune_server_open(t, &s, instance)) {
		tune_unit(t, &s);
		if (s.file[0] != '\0')
			tune_save_check_rewriting(t, &s);
		if (tune_server_has_config(t, &s))
			tune_settings(t, &s);
		tune_edits(t, &s);
	}
	conn_close(&s.conn);
}

static struct tune
run_pass(const struct given *g, const struct settings *set, const json_t *approved)
{
	struct tune t = { g, set, approved, .changes = json_array(), .left = json_array(),
		.templates = json_array(), .notes = json_array(), .units = units_read(),
		.neighbour = calloc((size_t)set->n_instances + 1, sizeof(*t.neighbour)) };

	if (t.neighbour == NULL)
		err(FAILED, NULL);
	survey_servers(&t);
	for (int i = 0; i < set->n_instances; i++) {
		if (find_first_instance(set, i) == i && covers_redis(&t, i))
			tune_server(&t, i);
	}
	tune_sentinels(&t);
	return t;
}

static void
free_pass(struct tune *t)
{
	json_decref(t->changes);
	json_decref(t->left);
	json_decref(t->templates);
	json_decref(t->notes);
	json_decref(t->units);
	free(t->neighbour);
}

/* ---- the operator ---- */

static bool
is_confirmed(const struct tune *plan)
{
	if (plan->given->yes)
		return true;
	if (isatty(STDIN_FILENO))
		tune_print_left(plan);
	return command_ask(
	    text_of("Make these changes on %s?", text_addr(&plan->set->node[plan->set->self])));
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
	json_t *answer = json_pack("{s:i, s:b, s:b, s:b, s:O, s:O, s:O, s:O}", "schema", 1, "ok",
	    true, "tuned", tuned, "applied", applied, "changes", t->changes, "left", t->left,
	    "templates", t->templates, "notes", t->notes);

	if (t->given->json) {
		client_print(answer);
	} else {
		tune_print_left(t);
		tune_print_notes(t);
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
	if (g->cache && g->append_only)
		errx(USAGE,
		    "--cache leaves persistence alone, so it does not go with --append-only");
	set = command_load_settings(g);
	if (set == NULL)
		return FAILED;
	if (g->n > 0 && command_find_master(set, g->arg[0]) == NULL) {
		command_report_failure(
		    g, text_of("%s has no vip \"%s\": name one of its masters, or none for all",
		           set->file, g->arg[0]));
		settings_free(set);
		return FAILED;
	}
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
