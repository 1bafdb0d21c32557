/* SPDX-License-Identifier: BSD-2-Clause */
/* The open ports of the VIPs in status. It only formats svipd's list. */
#include "field.h"
#include "show.h"
#include "util/text.h"

/* At most this many instances get a line each. */
enum { LINES_MAX = 8 };

const char *
show_ports_text(const json_t *in)
{
	const json_t *ports = json_object_get(in, "ports"), *port;
	const char *text = "";
	size_t i;

	if (!json_is_array(ports))
		return json_is_string(ports) ? "all are open at the VIP" : NULL;
	json_array_foreach(ports, i, port)
		text = text_of("%s%s%lld", text, i > 0 ? ", " : "", json_integer_value(port));
	return text_of(
	    "only %s %s open at the VIP", text, json_array_size(ports) == 1 ? "is" : "are");
}

void
show_ports(const struct out *o, const json_t *a)
{
	const json_t *all = json_object_get(a, "instances"), *in;
	size_t i, n = json_array_size(all);

	if (show_ports_text(json_array_get(all, 0)) == NULL)
		return;
	if (n > LINES_MAX) {
		out_wrap(o, OUT_PLAIN, "ports:    ", "svipctl status NAME shows the open ones");
		return;
	}
	json_array_foreach(all, i, in) {
		const char *text = show_ports_text(in) ?: "?";

		out_wrap(o, OUT_PLAIN, "ports:    ",
		    n > 1 ? text_of("%s: %s", field_text(in, "name", "?"), text) : text);
	}
}
