/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Prints each step of a handover or key rotation once. Interrupting svipctl does not stop svipd's
 * work.
 */
#include "commands.h"

#include <err.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "client.h"
#include "field.h"
#include "util/text.h"

static size_t shown; /* the number of steps printed so far */

void
steps_reset(void)
{
	shown = 0;
}

void
steps_show(json_t *answer)
{
	const json_t *steps = json_object_get(answer, "steps");

	for (; shown < json_array_size(steps); shown++) {
		const json_t *s = json_array_get(steps, shown);
		const char *step = field_text(s, "step", "?");
		enum out_colour colour = strcmp(step, "done") == 0     ? OUT_GOOD
		                         : strcmp(step, "failed") == 0 ? OUT_BAD
		                                                       : OUT_PLAIN;

		out_wrap(out_stdout(), colour,
		    text_of("%6lld ms  %-15s ", field_int(s, "after_ms", 0), step),
		    field_text(s, "text", ""));
	}
	fflush(stdout);
}

int
steps_status(const json_t *answer)
{
	return field_true(answer, "ok") && !field_true(answer, "running") ? DONE
	       : field_is(answer, "error", "bad-request")                 ? USAGE
	                                                                  : FAILED;
}

int
key_rotate(const struct given *g)
{
	const struct wait w = {
		.line = "key-rotate", .json = g->json, .each = g->json ? NULL : steps_show
	};
	json_t *answer = wait_for_end(g->socket, &w);
	int status = steps_status(answer);

	if (field_true(answer, "running") && !g->json)
		warnx("it is still in progress");
	json_decref(answer);
	return status;
}
