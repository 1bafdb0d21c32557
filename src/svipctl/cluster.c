/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * `svipctl --cluster`: waits until every node has answered or timed out, and then shows their
 * replies one after the other. The nodes' histories are merged into one, by time.
 */
#include "commands.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "client.h"
#include "field.h"
#include "util/text.h"
#include "wire/ctl_request.h"

enum { SAME_US = 1000000 };

/*
 * Returns true if another node has already reported this Sentinel event, which all nodes receive.
 */
static bool
told(const json_t *all, const json_t *entry)
{
	const json_t *x;
	size_t i;

	json_array_foreach(all, i, x) {
		json_int_t us = field_int(x, "time_us", 0) - field_int(entry, "time_us", 0);

		if (us > -SAME_US && us < SAME_US &&
		    field_is(x, "name", field_text(entry, "name", "")) &&
		    field_is(x, "step", field_text(entry, "step", "")) &&
		    field_is(x, "sentinel", field_text(entry, "sentinel", "")))
			return true;
	}
	return false;
}

static void
merge(json_t *all, const char *key, const json_t *answer, const char *node)
{
	json_t *entry, *to = json_object_get(all, key);
	size_t i;

	json_array_foreach(json_object_get(answer, key), i, entry) {
		bool news = field_text(entry, "sentinel", NULL) != NULL;

		if (news && told(to, entry))
			continue;
		json_object_set_new(entry, "node", json_string(news ? "" : node));
		json_array_append(to, entry);
	}
}

int
cluster(const struct given *g, const char *question, show_answer *show)
{
	static char escaped[] = CTL_NAME_PROGRESS;
	char *name = g->n > 0 ? g->arg[0] : NULL;
	char *word = name != NULL && strcmp(name, "progress") == 0 ? escaped : name;
	const struct wait w = { .line = client_line(text_of("cluster %s", question), g->n, &word),
		.json = g->json };
	json_t *answer = wait_for_end(g->socket, &w),
	       *all = json_pack("{s:[],s:[],s:[]}", "history", "steps", "moves");
	bool history = strcmp(question, "history") == 0;
	const json_t *n;
	const struct out *o = out_stdout();
	int status = field_true(answer, "ok") ? DONE : FAILED;
	size_t i;

	json_array_foreach(json_object_get(answer, "nodes"), i, n) {
		const json_t *said = json_object_get(n, "answer");
		const char *node = field_text(n, "node", "?");

		if (!field_true(said, "ok"))
			status = FAILED;
		if (g->json)
			continue;
		if (!field_true(said, "ok")) {
			out_wrap(o, OUT_BAD, text_of("%s: ", node),
			    field_text(n, "error", field_text(said, "message", "no answer")));
		} else if (history) {
			show_moves_merge(
			    json_object_get(all, "moves"), json_object_get(said, "moves"));
			merge(all, "history", said, node);
			merge(all, "steps", said, node);
		} else {
			fputs(i > 0 ? "\n" : "", stdout);
			/*
			 * Print the node's name, unless the output starts with it anyway. That is
			 * not so for `why`, or if the node has problems.
			 */
			if (show == show_why ||
			    json_array_size(json_object_get(said, "causes")) > 0)
				printf("%s:\n", node);
			show(o, said);
		}
	}
	show_moves_fold(json_object_get(all, "moves"));
	if (!g->json && history && field_true(answer, "ok"))
		show(o, all);
	json_decref(all);
	json_decref(answer);
	return status;
}
