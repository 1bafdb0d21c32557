/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Prints problems, each with advice on what to do next. The daemon lists the problems in its reply;
 * for svipd 0.1.0, which does not, they are derived from the other fields. Must not raise false
 * alarms.
 */
#include <string.h>

#include "field.h"
#include "show.h"
#include "util/text.h"
#include "wire/advice_json.h"

enum { CONFLICT_RECENT_MS = 600000 };

static const char warning[] = "warning", critical[] = "critical";

/* Adds a problem to the list, in the daemon's JSON form and order: the worst comes first. */
#define add(causes, severity, next, ...) insert(causes, severity, next, text_of(__VA_ARGS__))
static void
insert(json_t *causes, const char *severity, const char *next, const char *text)
{
	size_t at = json_array_size(causes);

	while (severity == critical && at > 0 &&
	       field_is(json_array_get(causes, at - 1), "severity", warning))
		at--;
	json_array_insert_new(causes, at,
	    advice_json_put(
	        json_pack("{s:s, s:s}", "severity", severity, "text", text), "next", next));
}

static void
about_instance(json_t *p, const json_t *in)
{
	const char *name = field_text(in, "name", "?"), *next = field_text(in, "next", "");
	const char *why = field_text(in, "why", field_text(in, "reason", "?"));
	const char *redis_error = field_text(in, "redis_error", NULL);
	json_int_t conflicts = field_int(in, "conflicts", 0);
	/* "agrees" is null unless svipd runs in observe mode. */
	const json_t *agrees = json_object_get(in, "agrees");

	if (field_is(in, "state", "fault") || field_is(in, "reason", "quorum-lost-held"))
		add(p, critical, next, "%s: %s", name, why);
	else if (field_is(in, "state", "waiting"))
		add(p, warning, next, "%s: %s", name, why);
	else if (json_is_false(agrees))
		add(p, warning, "", "%s: %s", name, why);
	else if (!json_is_true(agrees) && field_text(in, "holder", NULL) == NULL &&
	         !field_is(in, "state", "master"))
		add(p, critical, next,
		    "%s has no holder among the nodes that this one can reach; %s", name, why);
	if (redis_error != NULL && !field_is(in, "state", "fault"))
		add(p, warning, "check that Redis: a node can't hold the VIP without it",
		    "%s: the local Redis, %s: %s", name, field_text(in, "redis", "?"), redis_error);
	if (conflicts > 0 && field_int(in, "conflict_ms", 0) < CONFLICT_RECENT_MS)
		add(p, critical, "find the host with that address: see the log",
		    "%s: another host answered for an address, %lld time%s (last: %s)", name,
		    conflicts, conflicts == 1 ? "" : "s", field_text(in, "conflict", "?"));
}

static void
about_sentinel(json_t *p, const json_t *s)
{
	static const char *const same = "list the same Sentinels in every svipd.conf, and no other";
	const char *address = field_text(s, "address", "?"), *error = field_text(s, "error", "");
	bool never = field_int(s, "last_reply_ms", -1) < 0;
	const json_t *v;
	size_t i;

	if (!field_is(s, "state", "connected")) {
		add(p, warning, "", "Sentinel %s: %s, %s%s%s%s", address,
		    field_text(s, "state", "?"), never ? "it has never answered" : "no answer for ",
		    never ? "" : field_age(s, "last_reply_ms"), error[0] != '\0' ? ": " : "",
		    error);
		return;
	}
	json_array_foreach(json_object_get(s, "views"), i, v) {
		if (field_text(v, "fault", NULL) != NULL)
			add(p, warning, "", "Sentinel %s answers for %s: %s", address,
			    field_text(v, "name", "?"), field_text(v, "fault", ""));
	}
	if (field_int(s, "unknown", 0) > 0)
		add(p, warning, same, "Sentinel %s knows %s, which svipd.conf does not list",
		    address, field_first(s, "unknown_sentinels", "others"));
	if (field_int(s, "missing", 0) > 0)
		add(p, warning, same, "Sentinel %s does not know %s, which svipd.conf lists",
		    address, field_first(s, "missing_sentinels", "others"));
}

static void
about_peer(json_t *p, const json_t *peer)
{
	static const char *const same =
	    "«svipctl config diff» shows the difference; «svipctl config apply FILE» fixes it";
	const char *node = field_text(peer, "node", "?");

	if (field_is(peer, "config", "unsafe"))
		add(p, critical, same, "%s has different safety settings: no VIP is acquired",
		    node);
	else if (field_is(peer, "config", "differs"))
		add(p, warning, same, "%s runs a different configuration", node);
	if (field_is(peer, "state", "unknown"))
		add(p, critical, "the same key must be in key-file on every node",
		    "heartbeats from %s fail authentication", node);
	else if (field_is(peer, "state", "silent") && field_int(peer, "heard_ms", -1) < 0)
		add(p, warning, "", "%s has never sent a heartbeat to this node", node);
	else if (field_is(peer, "state", "silent"))
		add(p, warning, "", "%s has sent no heartbeat for %s", node,
		    field_age(peer, "heard_ms"));
	else if (field_is(peer, "state", "alive") && !field_true(peer, "two_way"))
		add(p, warning, "look for a firewall between the two",
		    "%s does not receive this node's heartbeats, although its own arrive", node);
}

json_t *
show_causes(const json_t *answer)
{
	json_t *p = json_object_get(answer, "problems") ?: json_object_get(answer, "causes");
	const json_t *x;
	size_t i;

	if (p != NULL)
		return json_copy(p);
	/* svipd 0.1.0 lists no problems, so derive them from the other fields. */
	p = json_array();
	if (field_true(answer, "maintenance"))
		add(p, warning, "«svipctl maintenance off»",
		    "maintenance is on: this node acquires no VIP");
	if (field_true(answer, "observe"))
		add(p, warning, "", "observe is on: this node decides, but changes no address");
	json_array_foreach(json_object_get(answer, "instances"), i, x)
		about_instance(p, x);
	if (field_true(json_object_get(answer, "change"), "removed"))
		add(p, warning, "stop svipd here once the other nodes have finished the change",
		    "this node has been removed from the configuration and acquires no VIP");
	else
		json_array_foreach(json_object_get(answer, "peers"), i, x)
			about_peer(p, x);
	json_array_foreach(json_object_get(answer, "sentinels"), i, x)
		about_sentinel(p, x);
	return p;
}

/* Describes the host behind an address conflict, or returns "" for any other cause. */
static const char *
contender(const json_t *answer, const json_t *cause)
{
	const json_t *in;
	size_t i;

	json_array_foreach(json_object_get(answer, "instances"), i, in) {
		/* The field ends with the MAC address. */
		const char *mac = strrchr(field_text(in, "conflict", ""), ' ');

		if (mac != NULL && field_is(cause, "cause", "conflict") &&
		    field_is(cause, "vip", field_text(in, "name", "?")))
			return mac_lookup_mac(mac + 1, field_text(in, "interface", ""));
	}
	return "";
}

static bool
has_bar_in_command(const char *next)
{
	for (; *next != '\0'; next++) {
		if (memchr(next, '|', markup_command_length(next)) != NULL)
			return true;
	}
	return false;
}

/*
 * Returns the subject of problem b, if a and b are likely to be one fault; otherwise NULL.
 * Instances must need the same step for that, because each has a Redis of its own. Dead hosts are
 * never one fault: each may have taken another VIP down.
 */
static const char *
similar(const json_t *a, const json_t *b)
{
	static const char *const subjects[] = { "sentinel", "peer", "vip" };

	if (!field_is(a, "cause", field_text(b, "cause", "")) || field_is(a, "cause", "host-down"))
		return NULL;
	if (json_object_get(a, "vip") != NULL &&
	    (!field_is(a, "severity", field_text(b, "severity", "")) ||
	        !field_is(a, "next", field_text(b, "next", "?"))))
		return NULL;
	for (size_t k = 0; k < sizeof(subjects) / sizeof(subjects[0]); k++) {
		const char *own = field_text(a, subjects[k], NULL);

		if (own != NULL && !field_is(b, subjects[k], own))
			return field_text(b, subjects[k], NULL);
	}
	return NULL;
}

static bool
is_note(const json_t *problem)
{
	return field_is(problem, "severity", "note");
}

/* A note leaves the health OK, so it must not have the mark of a problem. */
static const char *
choose_mark(const json_t *problem)
{
	return is_note(problem) ? "note: " : "! ";
}

/* Removes the later problems that are similar to this one. Returns a remark that names them. */
static const char *
take_similar(json_t *problems, size_t at)
{
	const json_t *c = json_array_get(problems, at);
	const char *first = NULL, *kind = is_note(c) ? "note" : "problem";
	int n = 0;

	for (size_t i = json_array_size(problems) - 1; i > at; i--) {
		const char *subject = similar(c, json_array_get(problems, i));

		if (subject == NULL)
			continue;
		first = text_of("%s", subject);
		n++;
		json_array_remove(problems, i);
	}
	if (n > 1)
		return text_of(" (%s and %d more have similar %ss)", first, n - 1, kind);
	return n == 1 ? text_of(" (%s has a similar %s)", first, kind) : "";
}

void
show_problems(const struct out *o, const json_t *answer)
{
	json_t *causes = show_causes(answer);
	json_int_t more = field_int(answer, "problems_more", field_int(answer, "causes_more", 0));
	const json_t *c, *worst_hidden = NULL;
	size_t i;

	json_array_foreach(causes, i, c) {
		enum out_colour colour = field_is(c, "severity", critical)  ? OUT_BAD
		                         : field_is(c, "severity", warning) ? OUT_WARN
		                                                            : OUT_PLAIN;
		const char *next;

		/* The worst come first, so those that svipd has left out are no worse than c. */
		if (i <= PROBLEMS_MAX)
			worst_hidden = c;
		if (i >= PROBLEMS_MAX) {
			more++;
			continue;
		}
		out_wrap(o, colour, choose_mark(c),
		    text_of("%s%s", field_text(c, "text", "?"), take_similar(causes, i)));
		next = text_of("%s%s", advice_json_get(c, "next"), contender(answer, c));
		if (o->plugin && has_bar_in_command(next))
			next = "«svipctl status» shows the command";
		if (next[0] != '\0')
			out_next(o, next);
	}
	if (more > 0)
		fprintf(o->file, "%sand %lld more\n", choose_mark(worst_hidden), more);
	if (i > 0)
		fputc('\n', o->file);
	json_decref(causes);
}
