/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Answers requests on the control socket. Queries are answered from a snapshot of the main process,
 * commands are passed on to the main process, and work that blocks runs in a forked job.
 * wire/commands.def lists all commands. Decides nothing.
 */
#include "answer.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "conf/change.h"
#include "config_check.h"
#include "diagnosis/causes.h"
#include "diagnosis/check.h"
#include "diagnosis/pause_risk.h"
#include "diagnosis/readiness_report.h"
#include "diagnosis/why.h"
#include "dispatch.h"
#include "forward.h"
#include "inquiry.h"
#include "ipc_client.h"
#include "members_json.h"
#include "new_addresses.h"
#include "node_query.h"
#include "os/clock.h"
#include "os/crypto.h"
#include "util/text.h"
#include "wire/advice_json.h"
#include "wire/arp_nd.h"

enum { HANDOVER_MOST_S = 60 };
/* With more than FEW instances, wait-ready uses one report for so long. */
enum { FEW = 8, REPORT_VALID_MS = 1000 };

/*
 * A command has either tell(), which answers from a report, or act(), which does all the work
 * itself.
 */
struct command {
	struct ctl_usage usage; /* must be first: see command_of() */
	json_t *(*tell)(const struct report *);
	/*
	 * The JSON key for the value that tell() returns; NULL if that value is the whole answer.
	 */
	const char *key;
	bool stream; /* events follow tell's answer */
	char *(*act)(const struct ctl_request *);
};

static char *
no_main_process(void)
{
	return report_error(
	    "failed", "svipd's main process does not answer: it is stopped or overloaded");
}

/* Sends a request to the main process. Returns the reply `done`, or an error with its reason. */
static char *
pass_on(struct ipc_request o, const char *error, const char *done)
{
	const char *why;

	return ipc_client_try(&o, NULL, &why).ok ? report_done(done) : report_error(error, why);
}

static char *
reload(const struct ctl_request *r)
{
	const char *why;

	if (ipc_client_reload(&why))
		return report_done("reloaded");
	return report_errors("reload-refused", "nothing has been changed", why);
}

static char *
note_used_address(const struct ctl_request *r)
{
	return pass_on((struct ipc_request){ .kind = REQUEST_ADDRESS_USED }, "failed", "noted");
}

static char *
maintenance(const struct ctl_request *r)
{
	bool on = strcmp(r->arg[0], "on") == 0;

	return pass_on((struct ipc_request){ .kind = REQUEST_MAINTENANCE, .on = on }, "failed",
	    on ? "maintenance is on: this node acquires no VIP, but keeps those that it holds"
	       : "maintenance is off");
}

static char *
auto_failover(const struct ctl_request *r)
{
	const struct report *report = ipc_client_report(NULL);
	bool pause = strcmp(r->arg[0], "pause") == 0;
	const char *unheard = "", *risk;

	if (r->n_args == 2 && strcmp(r->arg[1], "force") != 0)
		return report_error("bad-request", "usage: auto-failover pause|resume [force]");
	if (report == NULL)
		return no_main_process();
	if (!report->set->auto_failover)
		return report_error("failed",
		    "auto-failover is off on this node: it needs auto-failover = on in svipd.conf");
	if (pause && r->n_args == 1 && (risk = pause_risk_find(report)) != NULL)
		return report_error("pause-refused", risk);
	for (int p = 0; p < report->set->n_nodes; p++) {
		if (p != report->set->self && !core_peer_two_way(report->core, p, report->now))
			unheard = text_of("%s %s", unheard, svip_addr_shown(&report->set->node[p]));
	}
	return pass_on((struct ipc_request){ .kind = REQUEST_AUTO_FAILOVER, .pause = pause },
	    "failed",
	    text_of("auto-failover is %s on all nodes%s%s", pause ? "paused" : "resumed",
	        *unheard != '\0' ? "; these learn of it only when heartbeats reach them:" : "",
	        unheard));
}

static char *
change_level(const struct ctl_request *r)
{
	enum set_loglevel level;

	if (!log_level_read(r->name, &level))
		return report_error("bad-request", "usage: log error|warning|notice|info|debug");
	log_level(level);
	return pass_on((struct ipc_request){ .kind = REQUEST_LOG, .level = level }, "failed",
	    text_of("log level is \"%s\" until the next reload", r->name));
}

static struct ipc_request
about(enum ipc_request_kind kind, const char *name)
{
	struct ipc_request o = { .kind = kind };

	snprintf(o.name, sizeof(o.name), "%s", name);
	return o;
}

/* Returns the outage that explains why a handover has just been refused, or NULL. */
static const struct cause *
refusal_cause(const struct handover *h, const char *name)
{
	enum { RECENT_MS = 2000 };
	const struct report *r;

	if (h->error == NULL || handover_requested(h) || (r = ipc_client_report(name)) == NULL ||
	    r->now - h->now > RECENT_MS)
		return NULL;
	CORE_EACH(i, r->core) {
		if (strcmp(r->slot[i].name, name) == 0)
			return problems_no_handover(r, i);
	}
	return NULL;
}

static char *
tell_handover(const struct ctl_request *r)
{
	static const char replaced[] =
	    "an automatic failover has begun since the last handover, and may have lost writes";
	const struct ipc_request o = about(REQUEST_HANDOVER_STEPS, r->name);
	const struct handover *h = &ipc_client_snapshot()->handover;
	struct ipc_reply v = ipc_client_try(&o, NULL, NULL);
	const struct cause *outage;
	const char *message, *next;
	json_t *steps, *j;

	if (!v.ok)
		return report_error("bad-request", "there has been no handover of this instance");
	/* An automatic failover's success must not be reported as that of a failed handover. */
	if (h->opt.kind == HANDOVER_AUTO)
		return report_text(advice_json_put(
		    json_pack("{s:s, s:b, s:b, s:s, s:s}", "name", r->name, "running", 0, "ok", 0,
		        "error", "handover-failed", "message", replaced),
		    "next", "«svipctl history»; the log has the outcome of the last handover"));
	outage = refusal_cause(h, r->name);
	message = outage != NULL ? text_of("no failover is possible: %s", outage->text)
	                         : h->line[h->n_lines - 1].text;
	steps = json_array();
	for (int i = 0; i < h->n_lines; i++)
		json_array_append_new(
		    steps, json_pack("{s:s, s:I, s:s}", "step", handover_step_word(h->line[i].step),
		               "after_ms", (json_int_t)h->line[i].after_ms, "text",
		               i < h->n_lines - 1 ? h->line[i].text : message));
	j = json_pack("{s:s, s:b, s:I, s:b, s:s, s:o, s:o*}", "name", r->name, "running", v.running,
	    "limit_ms", (json_int_t)h->opt.limit_ms, "ok", h->error == NULL, "message", message,
	    "steps", steps, "error", json_string(h->error));
	next = outage != NULL ? outage->next : handover_advice(h);
	return report_text(next != NULL ? advice_json_put(j, "next", next) : j);
}

/* Starts a handover or, if the request has `progress`, reports how far the handover is. */
static char *
handover(const struct ctl_request *r)
{
	struct ipc_request o = about(REQUEST_HANDOVER, r->name);
	struct ipc_reply v = { .ok = true };
	const char *why = "";

	o.limit_ms = r->seconds > 0 ? r->seconds * 1000 : HANDOVER_LIMIT_MS;
	o.now = r->now;
	o.force = r->force;
	o.to = r->to;
	if (change_find_name(ipc_client_settings(), r->name) == NULL)
		return report_error("unknown-name", "no such instance here");
	if (!r->progress)
		v = ipc_client_try(&o, NULL, &why);
	if (!r->progress && v.ok)
		forward_forget(r->name);
	return v.ok ? tell_handover(r)
	            : report_error(v.running ? "handover-running" : "handover-failed", why);
}

static char *
handover_any(const struct ctl_request *r)
{
	const struct report *report;
	int node;

	if (r->progress)
		return forward_progress(r->name) ?: handover(r);
	report = ipc_client_report(r->name);
	if (report == NULL)
		return no_main_process();
	node = forward_target(report, r->name, r->force);
	return node != -1 ? forward_begin(report, r, node) : handover(r);
}

/* `pending` means that a measurement is not complete. */
static json_t *
verdict_json(const char *name, bool ready, bool pending, enum cause_code cause, const char *text,
    const char *next)
{
	return advice_json_put(
	    json_pack("{s:s, s:b, s:b, s:o, s:o}", "name", name, "ready", ready, "pending", pending,
	        "cause", report_string(cause_code_word(cause)), "text", report_string(text)),
	    "next", next[0] != '\0' ? next : NULL);
}

/* Returns the reply to wait-ready. */
static char *
verdict(const char *name, bool ready, bool pending, enum cause_code cause, const char *text,
    const char *next)
{
	return report_text(verdict_json(name, ready, pending, cause, text, next));
}

/* Some causes begin with their instance's name, which wait-ready prints itself. */
static const char *
skip_name(const char *text, const char *name)
{
	const char *prefix = text_of("%s: ", name);

	return strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : text;
}

/* A new holder sends its first probe within a second, and then has to report any answer. */
static bool
awaits_conflict_probe(const struct report *r, int instance)
{
	enum { FIRST_RESULT_MS = 1500 };
	const struct clients *about = &r->slot[instance].clients;

	return about->holder != core_holder(r->core, instance, r->now) ||
	       r->now - about->holder_since < FIRST_RESULT_MS;
}

static char *
refuse_for_conflict(const char *name, const struct slot_conflict *conflict)
{
	return verdict(name, false, false, CODE_CONFLICT,
	    text_of(
	        "another machine, with the MAC address %s, answers for %s, as %s has seen, so some clients may reach that machine",
	        arp_nd_format_mac(conflict->seen.mac), text_addr(&conflict->seen.addr),
	        text_addr(&conflict->node)),
	    WHY_END_CONFLICT);
}

/* Returns the report for wait-ready, or NULL. With many instances, one serves for a while. */
static const struct report *
fetch_recent_report(void)
{
	static const struct report *r;

	if (ipc_client_settings()->n_instances <= FEW || r == NULL ||
	    clock_ms() - r->now > REPORT_VALID_MS)
		r = ipc_client_report(NULL);
	return r;
}

/* Returns a verdict with the reason that `status` gives for the outage, or NULL if it has none. */
static char *
explain_outage(const char *name, const struct readiness *v)
{
	const struct report *r = fetch_recent_report();
	int instance = r != NULL ? core_find(r->core, crypto_id64(name), 0) : -1;
	const struct cause *c = instance != -1 ? problems_outage(r, instance) : NULL;
	json_t *j;

	if (c == NULL)
		return NULL;
	j = verdict_json(name, false, false, v->cause,
	    text_of("%s: %s", v->text, skip_name(c->text, name)),
	    c->next[0] != '\0' ? c->next : v->advice);
	json_object_set_new(j, "problem", report_string(cause_code_word(c->code)));
	return report_text(j);
}

/*
 * Returns a reply if `status` on any node would contradict "ready", and otherwise NULL. With more
 * than FEW instances it does not wait for their first measurements.
 */
static char *
contradiction(const char *name)
{
	const struct report *r = fetch_recent_report();
	bool many = ipc_client_settings()->n_instances > FEW;

	for (int i = 0; r != NULL && i < r->core->end; i++) {
		const struct cause *c;
		const char *why;
		bool probing;

		if (!r->core->inst[i].used || strcmp(r->slot[i].name, name) != 0)
			continue;
		if (r->now < r->slot[i].current_conflict.until)
			return refuse_for_conflict(name, &r->slot[i].current_conflict);
		c = problems_unreachable(r, i, &probing);
		if (c != NULL)
			return verdict(
			    name, false, false, c->code, skip_name(c->text, name), c->next);
		if (awaits_conflict_probe(r, i))
			return verdict(name, false, true, CODE_MEASURING,
			    "the holder is checking that no other machine answers for the VIP",
			    "try again");
		if (many || r->set->n_nodes == 1)
			break;
		why = readiness_report_unmeasured(r, i);
		if (why != NULL)
			return verdict(name, false, true, CODE_MASTER_UNKNOWN, why, "");
		if (probing)
			return verdict(name, false, true, CODE_MEASURING,
			    "no other node has reached the VIP as a client yet", "try again");
	}
	return NULL;
}

static char *
ready(const struct ctl_request *r)
{
	struct ipc_request o = about(REQUEST_READINESS, r->name);
	const struct readiness *v = &ipc_client_snapshot()->readiness;
	char *reply;

	o.afresh = !r->progress;
	if (change_find_name(ipc_client_settings(), r->name) == NULL)
		return report_error("unknown-name", "no such instance here");
	if (!ipc_client_try(&o, NULL, NULL).ok)
		return no_main_process();
	if (v->ready && (reply = contradiction(r->name)) != NULL)
		return reply;
	if (v->cause == CODE_NO_HOLDER && (reply = explain_outage(r->name, v)) != NULL)
		return reply;
	return verdict(r->name, v->ready, v->pending, v->cause, v->text, v->advice);
}

static char *
client_reconfig(const struct ctl_request *r)
{
	log_debug("%s: client-reconfig: querying the Sentinels", r->name);
	return pass_on(about(REQUEST_POLL, r->name), "unknown-name", "querying the Sentinels");
}

char *
answer_event(uint64_t *at)
{
	return report_event(&ipc_client_snapshot()->history, at);
}

static char *
check(const struct ctl_request *r)
{
	const struct report *report;
	struct json_t *diff;

	if (r->n_args > 0) { /* `again` starts a test; without it this only polls */
		(void)ipc_client_try(
		    &(struct ipc_request){ .kind = REQUEST_CHECK, .afresh = true }, NULL, NULL);
		inquiry_begin(INQUIRY_DIFF, ~(1u << ipc_client_settings()->self), "all");
		config_check_begin();
	}
	report = ipc_client_report(NULL);
	if (report == NULL)
		return no_main_process();
	diff = inquiry_answer(INQUIRY_DIFF, "all");
	return report_text(
	    check_json(report, config_check_result(), diff, inquiry_runs(INQUIRY_DIFF)));
}

/*
 * Starts a query of the given nodes or, if the request has `progress`, polls it. Returns the result
 * so far.
 */
static char *
inquire(const struct ctl_request *r, enum inquiry kind, uint32_t nodes, const char *about)
{
	json_t *j;

	if (!r->progress)
		inquiry_begin(kind, nodes, about);
	j = inquiry_answer(kind, about);
	return j != NULL ? report_text(j)
	                 : report_error("failed",
	                       "another request to the nodes has replaced this one: try again");
}

static char *
config_diff(const struct ctl_request *r)
{
	const char *why;
	uint32_t nodes;

	if (ipc_client_report(NULL) == NULL)
		return no_main_process();
	why = node_query_select(ipc_client_settings(), r->name, &nodes);
	if (why != NULL)
		return report_error("unknown-name", why);
	return inquire(r, INQUIRY_DIFF, nodes, r->name);
}

static char *
cluster(const struct ctl_request *r)
{
	return inquire(r, INQUIRY_CLUSTER, ~0u,
	    text_of("%s%s%s", r->arg[0], r->n_args > 1 ? " " : "", r->arg[1]));
}

/* ---- questions ---- */

static json_t *
events(const struct report *r)
{
	return json_pack("{s:I}", "seq", (json_int_t)r->history->number);
}

static json_t *
version(const struct report *r)
{
	return json_pack("{s:s}", "version", PACKAGE_VERSION);
}

static json_t *
help(const struct report *r)
{
	const struct ctl_usage *u;
	json_t *all = json_array();

	for (int i = 0; (u = answer_commands(i)) != NULL; i++)
		json_array_append_new(
		    all, json_pack("{s:s, s:s, s:s, s:b}", "command", u->name, "arguments",
		             u->arguments, "help", u->help, "changes", u->who == CTL_OWNER));
	return json_pack("{s:o}", "commands", all);
}

/* ---- all commands ---- */

#define COMMAND(usage, svipd, svipctl) { usage, svipd },
#define LINE(usage, svipd) { usage, svipd },
#define TYPED(usage, svipctl)

static const struct command commands[] = {
#include "wire/commands.def"
};

const struct ctl_usage *
answer_commands(int i)
{
	return i < (int)(sizeof(commands) / sizeof(commands[0])) ? &commands[i].usage : NULL;
}

static const struct command *
command_of(const struct ctl_request *r)
{
	return (const struct command *)r->usage;
}

/* Returns true if the history mentions this instance, which may no longer be configured. */
static bool
was_here(const struct history *h, const char *name)
{
	for (uint64_t n = history_from(h, 0); n <= h->number; n++) {
		if (strcmp(name, history_get(h, n)->name) == 0)
			return true;
	}
	return false;
}

char *
answer_report(const struct ctl_request *r, const struct report *report)
{
	const struct command *c = command_of(r);

	if (report->name == NULL || change_find_name(report->set, report->name) != NULL ||
	    (c->tell == report_history && was_here(report->history, report->name)))
		return report_text(c->key == NULL ? c->tell(report)
		                                  : report_with(report, c->key, c->tell(report)));
	return report_error(
	    "unknown-name", text_of("no vip \"%s\" is configured here", report->name));
}

char *
answer(struct ctl_server_caller *who, const char *line)
{
	const struct report *report;
	struct ctl_request r;
	struct ctl_error err;

	if (!ctl_request_parse(answer_commands, line, &r, &err))
		return report_error(err.word, err.message);
	if (!ctl_request_permitted(&r, who->uid, getuid()))
		return report_error("not-permitted",
		    "permission denied: only root and the daemon's own user may make changes");
	r.file = who->fd;
	if (r.usage->who == CTL_OWNER && !r.progress)
		log_notice(
		    "control: \"%s\" by uid %u, pid %d", line, (unsigned)who->uid, (int)who->pid);
	if (command_of(&r)->act != NULL)
		return command_of(&r)->act(&r);
	report = ipc_client_report(r.name);
	if (report == NULL)
		return no_main_process();
	/* A stream has only new events; the command `history` returns the old ones. */
	if (command_of(&r)->stream)
		who->events = report->history->number + 1;
	return answer_report(&r, report);
}
