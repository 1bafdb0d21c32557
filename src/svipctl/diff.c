/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * `svipctl config diff`: polls svipd until it has compared its configuration with the other nodes',
 * and prints the differences. The exit statuses are those of diff(1).
 */
#include "commands.h"

#include <jansson.h>
#include <stdio.h>

#include "client.h"
#include "field.h"
#include "util/text.h"

enum { SAME, DIFFERS, TROUBLE };

static int
judge(const json_t *node)
{
	if (!field_true(node, "reachable"))
		return TROUBLE;
	return field_true(node, "same") ? SAME : DIFFERS;
}

static void
add_difference(const struct out *o, struct out_table *t, const json_t *d)
{
	struct out_row *r = out_table_row(t);

	out_cell(r, 0, OUT_PLAIN, text_of("  %s", field_text(d, "key", "?")));
	out_cell(r, 1, OUT_PLAIN, field_text(d, "here", "-"));
	out_cell(r, 2, OUT_PLAIN, field_text(d, "there", "-"));
}

static const struct show_table differences = { "differences", add_difference, NULL,
	{ "  KEY", "HERE", "THERE" } };

static void
show(const struct out *o, const json_t *node)
{
	json_int_t left_out = field_int(node, "left_out", 0);
	size_t n = json_array_size(json_object_get(node, "differences")) + (size_t)left_out;
	const char *name = text_of("%s: ", field_text(node, "node", "?"));
	int verdict = judge(node);

	if (verdict == SAME)
		out_wrap(o, OUT_GOOD, name, "same");
	if (verdict == TROUBLE)
		out_wrap(o, OUT_BAD, text_of("%snot compared: ", name),
		    field_text(node, "error", "no answer"));
	if (verdict != DIFFERS)
		return;
	out_wrap(o, OUT_WARN, name, text_of("differs in %zu place%s", n, n == 1 ? "" : "s"));
	show_table(o, &differences, node);
	if (left_out > 0)
		fprintf(o->file, "  and %" JSON_INTEGER_FORMAT " more\n", left_out);
}

int
config_diff(const struct given *g)
{
	char all[] = "all", *node = g->n > 0 ? g->arg[0] : all;
	const struct wait w = { .line = client_line("config-diff", 1, &node), .json = g->json };
	json_t *answer = wait_for_end(g->socket, &w);
	const json_t *nodes = json_object_get(answer, "nodes"), *n;
	int status = field_true(answer, "ok") ? SAME : TROUBLE;
	size_t i;

	if (status == SAME && !g->json && json_array_size(nodes) == 0)
		puts("there are no other nodes");
	json_array_foreach(nodes, i, n) {
		if (!g->json)
			show(out_stdout(), n);
		if (judge(n) > status)
			status = judge(n);
	}
	json_decref(answer);
	return status;
}
