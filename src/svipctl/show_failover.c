/* SPDX-License-Identifier: BSD-2-Clause */
/* The "failover:" lines of status. It only formats svipd's verdict. */
#include <string.h>

#include "field.h"
#include "show.h"
#include "util/text.h"

/* At most this many instances get a line each. With more instances, a summary line is added. */
enum { LINES_MAX = 8 };

/* Returns the reason for a verdict, or a pointer to the problem above that has the same words. */
static const char *
shorten_reason(const json_t *answer, const char *why)
{
	const json_t *problem;
	size_t i;

	json_array_foreach(json_object_get(answer, "problems"), i, problem) {
		if (i < PROBLEMS_MAX && strstr(field_text(problem, "text", ""), why) != NULL)
			return "see above";
	}
	return why;
}

const char *
show_failover_text(const json_t *answer, const json_t *in)
{
	const json_t *f = json_object_get(in, "failover");
	long long n = field_int(f, "replicas_in_sync", 0), ms = field_int(f, "takeover_ms", -1);
	const char *why = shorten_reason(answer, field_text(f, "text", "?")), *works;

	if (!json_is_object(f))
		return NULL;
	if (field_is(f, "cause", "single-node"))
		return text_of("none: %s", why);
	if (field_is(f, "state", "not-ready"))
		return text_of("NOT READY: %s", why);
	works = text_of("%lld replica%s in sync%s", n, n == 1 ? "" : "s",
	    ms < 0 ? ""
	           : text_of(", about %lld s if %s dies", (ms + 500) / 1000,
	                 field_true(in, "holding") ? "this host" : "the master's host"));
	if (field_is(f, "state", "ready"))
		return text_of("ready, %s", works);
	if (field_is(f, "state", "degraded"))
		return text_of("degraded%s: %s", ms < 0 ? "" : text_of(", %s", works), why);
	return text_of("%s: %s", field_text(f, "state", "?"), why);
}

void
show_failover(const struct out *o, const json_t *a)
{
	const json_t *all = json_object_get(a, "instances"), *in;
	size_t i, n = json_array_size(all), ready = 0, unknown = 0, lines = 0;

	if (show_failover_text(a, json_array_get(all, 0)) == NULL)
		return;
	json_array_foreach(all, i, in) {
		const json_t *f = json_object_get(in, "failover");
		bool good = field_is(f, "state", "ready"),
		     open = json_is_null(json_object_get(f, "ready"));

		ready += good;
		unknown += open;
		if ((n > LINES_MAX && (good || open)) || lines++ >= LINES_MAX)
			continue;
		out_wrap(o, OUT_PLAIN, "failover: ",
		    text_of("%s%s", n > 1 ? text_of("%s: ", field_text(in, "name", "?")) : "",
		        show_failover_text(a, in) ?: "?"));
	}
	if (n > LINES_MAX)
		out_wrap(o, OUT_PLAIN, "failover: ",
		    text_of("%zu of %zu ready%s", ready, n,
		        unknown > 0 ? text_of(", %zu not known yet", unknown) : ""));
}
