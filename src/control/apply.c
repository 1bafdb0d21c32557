/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * One node's part in `config apply`: starting it, answering a peer, or catching up. Must never
 * commit a text that not all nodes have agreed to, or wait for another node under files_lock().
 */
#include "apply.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "conf/change.h"
#include "ipc_client.h"
#include "os/clock.h"
#include "os/log.h"
#include "util/text.h"

static bool
own_version(struct conf_header *v)
{
	size_t len;
	char *text = files_read(&len);

	if (text == NULL)
		return false;
	conf_header_read(text, len, v);
	free(text);
	return true;
}

static void
list_nodes(struct apply *a, const struct settings *set)
{
	memset(a->result, 0, sizeof(a->result));
	a->n_nodes = set->n_nodes;
	for (int i = 0; i < a->n_nodes; i++)
		a->result[i].node = set->node[i];
	qsort(a->result, (size_t)a->n_nodes, sizeof(a->result[0]), svip_addr_order);
}

void
apply_init(struct apply *a, const struct settings *set)
{
	list_nodes(a, set);
	/*
	 * Assume that a previous svipd has left FILE.new, so that apply_catch_up() removes it at
	 * once.
	 */
	a->staged.taken = true;
}

static bool
is_running(const struct apply *a)
{
	return a->phase == APPLY_RUNS || a->phase == APPLY_DIED;
}

bool
apply_idle(const struct apply *a)
{
	return !a->staged.taken && !is_running(a);
}

/* ---- what is asked of this node ---- */

static enum apply_verdict
say(const char **why, enum apply_verdict verdict, const char *text)
{
	*why = text;
	return verdict;
}

/*
 * Returns an error if heartbeats arrive from a node that the text's first line declares absent,
 * else NULL.
 */
static const char *
heard_though_absent(const struct settings *set, struct conf_header *v)
{
	char *rest = v->absent;

	for (char *w; (w = strsep(&rest, " ")) != NULL;) {
		struct svip_addr a;
		int i = svip_addr_parse(w, &a) ? svip_addr_find(&a, set->node, set->n_nodes) : -1;

		if (i != set->self && ipc_client_node(i).heard)
			return text_of(
			    "--absent-ok %s: its heartbeats arrive here: apply it from this node, or stop svipd there",
			    w);
	}
	return NULL;
}

static enum apply_verdict
discard(struct apply *a, const char **why)
{
	a->staged.taken = false;
	return files_discard(why) ? APPLY_DONE : APPLY_REFUSES;
}

/* Returns true if the svipd that staged the text has restarted since, and so has forgotten it. */
static bool
is_orphan(const struct apply_staged *s, const struct settings *set)
{
	uint64_t now = ipc_client_node(svip_addr_find(&s->by, set->node, set->n_nodes)).incarnation;

	return now != 0 && (s->incarnation | s->successor) != 0 && now != s->incarnation &&
	       now != s->successor;
}

/* Returns true if a text is staged, but no commit for it is expected any more. */
static bool
is_over(const struct apply *a, const struct settings *set)
{
	const struct apply_staged *s = &a->staged;
	svip_ms now = clock_ms();

	if (s->taken && svip_addr_same(&s->by, &set->node[set->self]))
		return a->phase != APPLY_RUNS;
	return s->taken && (now >= s->until || is_orphan(s, set) ||
	                       (a->seen != 0 && now >= a->seen + APPLY_DECIDED_MS));
}

static void
drop(struct apply *a, const struct settings *set)
{
	const char *why;
	struct apply_staged *s = &a->staged;
	struct conf_header v;

	/*
	 * The staged text may have replaced FILE already, in a job that was killed before it told
	 * the main process. In that case, have the main process load it now.
	 */
	if (own_version(&v) && v.serial == s->serial &&
	    memcmp(v.digest, s->digest, CONF_HEADER_DIGEST_LEN) == 0) {
		a->decided |= svip_addr_same(&s->by, &set->node[set->self]);
		if (!ipc_client_reload(&why))
			log_warning("configuration %" PRIu64 ": %s", s->serial, why);
	}
	discard(a, &why);
}

static enum apply_verdict
stage(struct apply *a, const struct settings *set, const struct svip_addr *by, const char *text,
    size_t len, const char **why)
{
	struct apply_staged *s = &a->staged;
	bool again, fetched = by->family == 0;
	const char *heard, *ignored;
	const struct snapshot_node who =
	    ipc_client_node(svip_addr_find(by, set->node, set->n_nodes));
	struct ipc_reply fits;
	struct conf_header v;

	if (is_over(a, set))
		drop(a, set);
	conf_header_read(text, len, &v);
	again = s->taken && svip_addr_same(by, &s->by);
	heard = fetched ? NULL : heard_though_absent(set, &v);
	/*
	 * An apply that started here but has not staged anything here yet does not block another.
	 */
	if (!again && (s->taken || (is_running(a) && a->decided)))
		return say(why, APPLY_BUSY, "another change is under way there");
	if (v.serial == 0 || v.edited)
		return say(
		    why, APPLY_REFUSES, "the file does not match the digest in its first line");
	if (v.serial <= ipc_client_node(set->self).serial)
		return say(why, APPLY_REFUSES, "its configuration is a later one");
	if (heard != NULL)
		return say(why, APPLY_REFUSES, heard);
	*s = (struct apply_staged){ .taken = true,
		.by = *by,
		.incarnation = who.incarnation,
		.successor = who.successor,
		.serial = v.serial };
	memcpy(s->digest, v.digest, sizeof(s->digest));
	s->until = clock_ms() + APPLY_STAGED_MS;
	if (fetched)
		files_make_room();
	s->taken = files_stage(text, len, why);
	if (!s->taken)
		return APPLY_REFUSES;
	fits = ipc_client_try(
	    &(struct ipc_request){ .kind = REQUEST_FITS, .agreed = fetched }, NULL, why);
	s->change = fits.joint;
	if (fits.ok)
		return APPLY_AGREES;
	discard(a, &ignored);
	return APPLY_REFUSES;
}

/* Replaces FILE with the staged text, and has the main process load it. */
static enum apply_verdict
commit(struct apply *a, const struct settings *set, const char **why)
{
	struct apply_staged *s = &a->staged;
	char *before = s->change ? change_text(set, "") : NULL;
	bool fine;

	if (s->change && before == NULL)
		return say(why, APPLY_REFUSES, "no memory");
	fine = files_commit(s->digest, before, why);
	free(before);
	if (!fine)
		/* The text stays staged. */
		return APPLY_REFUSES;
	a->decided |= svip_addr_same(&s->by, &set->node[set->self]);
	fine = ipc_client_reload(why);
	s->taken = false;
	return fine ? say(why, APPLY_DONE, "") : APPLY_REFUSES;
}

void
apply_asked(struct apply *a, const struct settings *set, int node, enum channel_kind kind,
    const void *body, size_t len, struct answer *answer)
{
	const char *why;
	char *text = NULL;
	const struct apply_staged *s = &a->staged;
	const struct svip_addr *by = &set->node[node];
	enum apply_verdict verdict;
	size_t n = 0;

	files_lock();
	if (kind == CHANNEL_FETCH) {
		text = files_read(&n);
		verdict =
		    text != NULL ? APPLY_DONE : say(&why, APPLY_REFUSES, "its file can't be read");
	} else if (kind == CHANNEL_STAGE) {
		verdict = stage(a, set, by, body, len, &why);
	} else if (!s->taken || !svip_addr_same(by, &s->by) || len != CONF_HEADER_DIGEST_LEN ||
	           memcmp(body, s->digest, CONF_HEADER_DIGEST_LEN) != 0) {
		verdict = say(&why, APPLY_REFUSES, "that file is not staged there");
	} else {
		verdict = kind == CHANNEL_COMMIT ? commit(a, set, &why) : discard(a, &why);
	}
	files_unlock();
	if (text == NULL)
		n = strnlen(why, APPLY_REPORT_MAX - 1);
	answer->body = malloc(n + 2);
	if (answer->body != NULL) {
		answer->body[0] = (uint8_t)verdict;
		memcpy(answer->body + 1, text != NULL ? text : why, n);
		answer->body[n + 1] = '\0';
		answer->len = n + 1;
	} else {
		snprintf(answer->why, sizeof(answer->why), "no memory");
	}
	free(text);
}

/* ---- this node applies ---- */

/* Returns true if all nodes have this verdict, except those that may be absent. */
static bool
unanimous(const struct apply *a, enum apply_verdict verdict)
{
	for (int i = 0; i < a->n_nodes; i++) {
		if (a->result[i].verdict != verdict && a->result[i].verdict != APPLY_ABSENT)
			return false;
	}
	return true;
}

static void
note(struct apply_result *r, enum apply_verdict verdict, const char *report)
{
	/* After APPLY_DONE, keep the old report, which has the warnings from staging. */
	if (verdict != APPLY_DONE)
		snprintf(r->report, sizeof(r->report), "%s", report);
	r->verdict = verdict;
}

/* Sends a request to a node, which may be this one, and records its verdict in *r. */
static void
ask(struct apply *a, const struct settings *set, struct apply_result *r, enum channel_kind kind,
    const void *body, size_t len)
{
	int node = svip_addr_find(&r->node, set->node, set->n_nodes);
	struct answer answer = { 0 };
	enum apply_verdict verdict;

	if (node == set->self)
		apply_asked(a, set, node, kind, body, len, &answer);
	else
		channel_client_node(set, node, kind, body, len, &answer);
	verdict = answer.len > 0 ? (enum apply_verdict)answer.body[0] : APPLY_UNREACHABLE;
	if (verdict > APPLY_DONE) /* an unknown verdict, from another version */
		verdict = APPLY_REFUSES;
	if (kind != CHANNEL_DISCARD)
		note(r, verdict, answer.len > 0 ? (char *)answer.body + 1 : answer.why);
	answer_free(&answer);
}

/*
 * Returns APPLY_ABSENT or APPLY_UNREACHABLE for a silent node, and APPLY_NOT_ASKED for a live one.
 */
static enum apply_verdict
missing(const struct apply *a, const struct settings *set, const struct svip_addr *node)
{
	if (ipc_client_node(svip_addr_find(node, set->node, set->n_nodes)).heard)
		return APPLY_NOT_ASKED;
	return svip_addr_find(node, a->absent, a->n_absent) != -1 ? APPLY_ABSENT
	                                                          : APPLY_UNREACHABLE;
}

/*
 * Replaces the header *v with that of the first peer whose configuration file differs from it, if
 * there is one. The first line of a new configuration must name the text that it replaces, so that
 * an absent node can follow later. If the file was edited in place here, only the peers still have
 * the replaced text.
 */
static void
ask_replaced(const struct settings *set, struct conf_header *v)
{
	struct conf_header other = *v;

	for (int i = 0; i < set->n_nodes; i++) {
		struct answer answer = { 0 };

		if (i == set->self || !ipc_client_node(i).heard)
			continue;
		channel_client_node(set, i, CHANNEL_FETCH, NULL, 0, &answer);
		if (answer.len > 0 && answer.body[0] == APPLY_DONE)
			conf_header_read((char *)answer.body + 1, answer.len - 1, &other);
		answer_free(&answer);
		if (memcmp(other.digest, v->digest, CONF_HEADER_DIGEST_LEN) != 0) {
			*v = other;
			return;
		}
	}
}

/*
 * Returns the text with a new first line, which the caller frees. Returns NULL if this node's file
 * is unreadable, or if out of memory.
 */
static char *
make_text(const struct apply *a, const struct settings *set, const char *text, size_t *len)
{
	char line[CONF_HEADER_LINE_MAX], absent[CONF_HEADER_ABSENT_MAX] = "", *all;
	uint64_t serial, step = 1;
	struct conf_header v, own;
	size_t n = 0;

	if (!own_version(&own))
		return NULL;
	serial = own.serial;
	for (int i = 0; i < set->n_nodes; i++)
		serial = ipc_client_node(i).serial > serial ? ipc_client_node(i).serial : serial;
	/* List the --absent-ok nodes from which no heartbeats arrive. */
	for (int i = 0; i < a->n_absent; i++) {
		int node = svip_addr_find(&a->absent[i], set->node, set->n_nodes);

		if (ipc_client_node(node).heard)
			continue;
		step = node != -1 ? APPLY_ABSENT_STEP : step;
		n += (size_t)snprintf(absent + n, sizeof(absent) - n, "%s%s", n > 0 ? " " : "",
		    text_addr(&a->absent[i]));
	}
	conf_header_read(text, *len, &v);
	if ((own.serial == 0 || own.edited) &&
	    memcmp(v.digest, own.digest, CONF_HEADER_DIGEST_LEN) == 0)
		ask_replaced(set, &own);
	n = (size_t)conf_header_line(line, &v, serial + step, &own, absent);
	all = malloc(n + *len - v.text);
	if (all == NULL)
		return NULL;
	memcpy(all, line, n);
	memcpy(all + n, text + v.text, *len - v.text);
	*len += n - v.text;
	return all;
}

static void
stage_everywhere(struct apply *a, const struct settings *set, const char *text, size_t len)
{
	svip_ms limit = clock_ms() + APPLY_LIMIT_MS;

	for (int i = 0; i < a->n_nodes; i++) {
		struct apply_result *r = &a->result[i];
		enum apply_verdict verdict = missing(a, set, &r->node);

		if (clock_ms() >= limit)
			note(r, APPLY_NOT_ASKED, "the others took too long");
		else if (verdict == APPLY_NOT_ASKED)
			ask(a, set, r, CHANNEL_STAGE, text, len);
		else
			note(r, verdict, "it does not respond");
		if (r->verdict == APPLY_BUSY)
			/*
			 * Another change reached this node first, so do not stage on the remaining
			 * nodes.
			 */
			return;
	}
}

void
apply_run(struct apply *a, const struct settings *set, const char *text, size_t len)
{
	struct apply_result *own = a->result;
	struct conf_header v;
	char *next = NULL;

	while (!svip_addr_same(&own->node, &set->node[set->self]))
		own++;
	for (int i = 0; i < a->n_nodes; i++) {
		if (missing(a, set, &a->result[i].node) == APPLY_UNREACHABLE)
			note(&a->result[i], APPLY_UNREACHABLE,
			    text_of(
			        "it does not respond; if svipd does not run there: --absent-ok %s",
			        text_addr(&a->result[i].node)));
	}
	/* Go on only if every node is alive or may be absent. */
	if (unanimous(a, APPLY_NOT_ASKED)) {
		next = make_text(a, set, text, &len);
		if (next == NULL)
			note(own, APPLY_REFUSES, "this node's own file can't be read");
	}
	if (next != NULL) {
		conf_header_read(next, len, &v);
		stage_everywhere(a, set, next, len);
		if (unanimous(a, APPLY_AGREES)) {
			ask(a, set, own, CHANNEL_COMMIT, v.digest, sizeof(v.digest));
			if (!a->decided)
				ask(a, set, own, CHANNEL_DISCARD, v.digest, sizeof(v.digest));
		}
		for (int i = 0; i < a->n_nodes; i++) {
			if (a->result[i].verdict == APPLY_AGREES)
				ask(a, set, &a->result[i],
				    a->decided ? CHANNEL_COMMIT : CHANNEL_DISCARD, v.digest,
				    sizeof(v.digest));
		}
	}
	free(next);
	a->phase = unanimous(a, APPLY_DONE) ? APPLY_FINE : APPLY_FAILED;
}

/* ---- catching up ---- */

/*
 * Returns the peer with the highest serial, or this node if there is nothing to fetch now. It
 * rotates among equal peers, because one may have an edited file or a blocked port.
 */
static int
latest(const struct apply *a, const struct settings *set)
{
	int best = set->self, turn = (int)(clock_ms() / APPLY_RETRY_MS % set->n_nodes);

	if (!apply_idle(a) || clock_ms() < a->next_fetch)
		return best;
	for (int k = 0; k < set->n_nodes; k++) {
		int i = (turn + k) % set->n_nodes;

		if (ipc_client_node(i).heard &&
		    ipc_client_node(i).serial > ipc_client_node(best).serial)
			best = i;
	}
	return best;
}

bool
apply_watch(struct apply *a, const struct settings *set)
{
	bool seen = false;

	/*
	 * A peer's new serial may arrive before the request to commit, so note when it was first
	 * seen.
	 */
	for (int i = 0; i < set->n_nodes; i++)
		seen |= i != set->self && ipc_client_node(i).heard &&
		        ipc_client_node(i).serial >= a->staged.serial;
	if (!seen || !a->staged.taken)
		a->seen = 0;
	else if (a->seen == 0)
		a->seen = clock_ms();
	return a->phase == APPLY_DIED || is_over(a, set) || latest(a, set) != set->self;
}

static void
take(struct apply *a, const struct settings *set, const char *text, size_t len)
{
	const char *why;
	enum apply_verdict verdict;
	struct conf_header v, own;

	conf_header_read(text, len, &v);
	if (!own_version(&own))
		return;
	/*
	 * If FILE already has this text but the main process has not loaded it, try the reload
	 * again.
	 */
	if (v.serial == own.serial && memcmp(v.digest, own.digest, CONF_HEADER_DIGEST_LEN) == 0 &&
	    !own.edited && v.serial > ipc_client_node(set->self).serial && !ipc_client_reload(&why))
		log_notice("configuration %" PRIu64 ": %s", v.serial, why);
	if (v.serial <= own.serial)
		return;
	if (!conf_header_follows(&v, &own)) {
		if (v.serial != a->odd_serial)
			log_notice(
			    "a peer has configuration %" PRIu64
			    ", which is not a successor of this file: one of the two has been edited (svipctl config diff)",
			    v.serial);
		a->odd_serial = v.serial;
		return;
	}
	verdict = stage(a, set, &(struct svip_addr){ 0 }, text, len, &why);
	if (verdict == APPLY_AGREES)
		verdict = commit(a, set, &why);
	if (verdict == APPLY_DONE)
		log_notice("configuration %" PRIu64 " was fetched from a peer", v.serial);
	else if (v.serial != a->odd_serial) /* log only once, as it is retried */
		log_notice("configuration %" PRIu64 " of a peer: %s", v.serial, why);
	a->odd_serial = verdict == APPLY_REFUSES ? v.serial : 0;
	if (verdict == APPLY_REFUSES && a->staged.taken)
		discard(a, &why);
}

void
apply_catch_up(struct apply *a, const struct settings *set)
{
	struct answer answer = { 0 };
	int node;

	files_lock();
	if (is_over(a, set))
		drop(a, set);
	if (a->phase == APPLY_DIED)
		a->phase = APPLY_FAILED;
	files_unlock();
	node = latest(a, set);
	if (node == set->self)
		return;
	a->next_fetch = clock_ms() + APPLY_RETRY_MS;
	channel_client_node(set, node, CHANNEL_FETCH, NULL, 0, &answer);
	files_lock();
	if (answer.len > 0 && answer.body[0] == APPLY_DONE && apply_idle(a))
		take(a, set, (char *)answer.body + 1, answer.len - 1);
	files_unlock();
	answer_free(&answer);
}

/* ---- the operator ---- */

const char *
apply_begin(
    struct apply *a, const struct settings *set, int n_absent, const char absent[][CTL_ARG_MAX])
{
	if (is_running(a) || (a->staged.taken && !is_orphan(&a->staged, set)))
		return "another change is under way";
	for (a->n_absent = 0; a->n_absent < n_absent; a->n_absent++) {
		if (a->n_absent == SVIP_NODES_MAX ||
		    !svip_addr_parse(absent[a->n_absent], &a->absent[a->n_absent]))
			return "--absent-ok needs the address of a node";
	}
	list_nodes(a, set);
	a->decided = false;
	a->phase = APPLY_RUNS;
	return NULL;
}

void
apply_ended(void *apply, int status)
{
	struct apply *a = apply;

	if (status != 0 && a->phase == APPLY_RUNS)
		a->phase = APPLY_DIED;
}

json_t *
apply_json(const struct apply *a, const struct settings *set)
{
	static const char *const words[] = { "not-asked", "agrees", "busy", "refuses",
		"unreachable", "absent", "done" };
	json_t *all = json_array();
	/*
	 * Read the phase before the results. If the job ends in between, svipctl still sees
	 * `running`, and asks again.
	 */
	bool running = is_running(a), failed = a->phase == APPLY_FAILED;
	uint64_t serial = ipc_client_node(set->self).serial;
	/*
	 * The new file may be stored everywhere but not active yet, while the nodes still have to
	 * agree on the active configuration.
	 */
	bool pending = a->phase == APPLY_FINE && serial < a->staged.serial;
	const char *message = a->decided ? "applied, but not on all nodes yet"
	                                 : "nothing has been changed on any node";

	for (int i = 0; i < a->n_nodes; i++) {
		const struct apply_result *r = &a->result[i];
		json_t *report = json_string(r->report); /* NULL if a peer's isn't UTF-8 */

		json_array_append_new(all,
		    json_pack("{s:s,s:s,s:o}", "node", text_addr(&r->node), "verdict",
		        words[r->verdict], "report", report != NULL ? report : json_string("?")));
	}
	return json_pack("{s:s,s:b,s:b,s:I,s:b,s:o,s:s*,s:s*}", "file", files_path(FILES_CONF),
	    "ok", a->phase != APPLY_NEVER && !failed, "running", running, "serial",
	    (json_int_t)(pending ? a->staged.serial : serial), "change",
	    pending || ipc_client_changes(), "nodes", all, "error",
	    failed ? "config-refused" : NULL, "message", failed ? message : NULL);
}
