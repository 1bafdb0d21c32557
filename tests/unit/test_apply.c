/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Changes of the configuration among three nodes that live in this process: a call is a function
 * call into the other node's code; disks, holders and time are played. Between any two steps a node
 * may die, one of its processes may be killed, its network may be cut off, or another operator may
 * apply, too. A dead node's disk outlives it; a killed process leaves what the control process and
 * its jobs share.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <jansson.h>

#include "conf/change.h"
#include "control/apply.h"
#include "control/ipc_client.h"
#include "os/clock.h"
#include "os/log.h"

enum { NODES = 3, FILE_MAX = 4096, NOT = -1 };

static struct node {
	struct apply a;
	struct settings set;
	bool up, cut, read_only, no_commit, unfit, no_reload, changes, odd;
	unsigned life;
	int locked;
	char file[FILE_MAX], new[FILE_MAX], before[FILE_MAX]; /* on the disk; "": none */
	char running[FILE_MAX];
	bool hears[NODES]; /* by the last heartbeats */
	uint64_t serial[NODES], incarnation[NODES];
	char said[512];
} node[NODES];

/* A node's control process, or one of its jobs. Those below it wait for its answer. */
static struct job {
	int node;
	unsigned life;
	jmp_buf end;
	struct job *below;
} * job;

static svip_ms now, slow_ms; /* slow_ms: so long takes each call */

/* What happens at the step with that number, and to which node. */
static struct {
	enum { NOTHING, DIES, RESTARTS, KILLED, CUT, APPLIES, BEATS } what;
	int step, node;
	bool telling, refused; /* APPLIES: what the other one did then, and it wasn't begun */
} fate;
static int n_steps;
static bool in_call; /* nobody has a lock now */

/* Places in the settings are another order than that of the addresses. */
static int
at(int place)
{
	return NODES - 1 - place;
}

static struct node *
me(void)
{
	return &node[job->node];
}

static void
kill_node(int i)
{
	node[i].up = false;
	node[i].life++;
	node[i].locked = 0;
}

static void apply_inside(void);
static void beat(svip_ms);
static void start(int);

static void
restart(int i)
{
	kill_node(i);
	start(i);
}

/* Whoever has died while it waited ends with its own next step. */
static void
step(void)
{
	struct job *j = job;

	if (n_steps++ == fate.step && fate.what != NOTHING) {
		if (fate.what == DIES)
			kill_node(fate.node);
		else if (fate.what == RESTARTS)
			restart(fate.node);
		else if (fate.what == CUT)
			node[fate.node].cut = true;
		else if (fate.what == APPLIES && in_call)
			apply_inside();
		else if (fate.what == BEATS && in_call)
			beat(0);
		else if (fate.what == APPLIES || fate.what == BEATS)
			fate.step++;
		else if (j->node == fate.node)
			longjmp(j->end, 1);
		else
			fate.step++;
	}
	if (node[j->node].life != j->life)
		longjmp(j->end, 1);
}

/* False: it was killed. */
static bool
run(int i, void (*f)(void *), void *arg)
{
	struct job own = { .node = i, .life = node[i].life, .below = job };
	volatile bool ended = false;

	job = &own;
	if (setjmp(own.end) == 0) {
		f(arg);
		ended = true;
	}
	job = own.below;
	if (!ended)
		node[i].locked = 0;
	return ended;
}

/* ---- what apply.c asks for ---- */

svip_ms
clock_ms(void)
{
	return now;
}

void
log_fields(enum set_loglevel level, const struct log_field *f, int n, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(me()->said, sizeof(me()->said), fmt, ap);
	va_end(ap);
}

static bool
reach(int a, int b)
{
	return node[a].up && node[b].up && !node[a].cut && !node[b].cut;
}

struct question {
	int from, to;
	enum channel_kind kind;
	const void *body;
	size_t len;
	struct answer *answer;
};

static void
answer(void *arg)
{
	const struct question *q = arg;
	struct node *n = &node[q->to];

	apply_asked(&n->a, &n->set, at(q->from), q->kind, q->body, q->len, q->answer);
	/* Else who mends the file at once is told that another change is under way. */
	if (q->kind == CHANNEL_STAGE && q->answer->body[0] == APPLY_REFUSES)
		assert_false(n->a.staged.taken);
}

void
channel_client_node(const struct settings *set, int place, enum channel_kind kind, const void *body,
    size_t len, struct answer *a)
{
	struct question q = { job->node, at(place), kind, body, len, a };

	assert_ptr_equal(set, &me()->set);
	assert_int_not_equal(q.from, q.to);
	assert_int_equal(me()->locked, 0);
	now += slow_ms;
	in_call = true;
	step();
	in_call = false;
	if (!reach(q.from, q.to) || !run(q.to, answer, &q) || !reach(q.from, q.to)) {
		answer_free(a);
		*a = (struct answer){ .why = "it can't be reached" };
	} else if (node[q.to].odd) {
		a->body[0] = 200;
	}
	in_call = true;
	step();
	in_call = false;
}

void
answer_free(struct answer *a)
{
	free(a->body);
	a->body = NULL;
	a->len = 0;
}

void
files_lock(void)
{
	me()->locked++;
}

void
files_unlock(void)
{
	assert_true(me()->locked-- > 0);
}

const char *
files_path(enum files_name name)
{
	return name == FILES_NEW ? "/svipd.conf.new" : "/svipd.conf";
}

char *
files_read(size_t *len)
{
	*len = strlen(me()->file);
	return *len > 0 ? strdup(me()->file) : NULL;
}

static struct conf_header
version_of(const char *text)
{
	struct conf_header v;

	conf_header_read(text, strlen(text), &v);
	return v;
}

static int
disk(const char **why)
{
	assert_true(me()->locked > 0);
	step();
	*why = me()->read_only ? "read-only" : "";
	return me()->read_only;
}

void
files_make_room(void)
{
}

bool
files_stage(const char *text, size_t len, const char **why)
{
	int rc = disk(why);

	assert_in_range(len, 1, FILE_MAX - 1);
	if (rc == 0 && memmem(text, len, "wrong", 5) != NULL) {
		*why = "svipd.conf:2: wrong";
		rc = 1;
	}
	if (rc == 0) {
		snprintf(me()->new, FILE_MAX, "%.*s", (int)len, text);
		*why = "a remark";
	}
	step();
	return rc == 0;
}

bool
files_commit(const uint8_t digest[CONF_HEADER_DIGEST_LEN], const char *before, const char **why)
{
	int rc = disk(why) || me()->no_commit;

	if (rc == 0) {
		assert_memory_equal(version_of(me()->new).digest, digest, CONF_HEADER_DIGEST_LEN);
		if (before != NULL)
			snprintf(me()->before, FILE_MAX, "%s", before);
		strcpy(me()->file, me()->new);
		me()->new[0] = '\0';
	}
	step();
	return rc == 0;
}

bool
files_discard(const char **why)
{
	int rc = disk(why);

	if (rc == 0)
		me()->new[0] = '\0';
	step();
	return rc == 0;
}

struct snapshot_node
ipc_client_node(int place)
{
	const struct node *n = me();
	int i = at(place);

	if (place == -1)
		return (struct snapshot_node){ 0 };
	return (struct snapshot_node){ .heard = i == job->node || n->hears[i],
		.serial = i == job->node ? version_of(n->running).serial : n->serial[i],
		.incarnation = n->incarnation[i],
		/* greeted at once, and known by the next heartbeat */
		.successor =
		    n->incarnation[i] != node[i].life + 1 && node[i].up ? node[i].life + 1 : 0 };
}

bool
ipc_client_changes(void)
{
	return me()->before[0] != '\0';
}

struct ipc_reply
ipc_client_try(const struct ipc_request *o, const char *text, const char **why)
{
	const struct ipc_reply v = { .ok = !me()->unfit, .joint = me()->changes };

	step();
	assert_int_equal(o->kind, REQUEST_FITS);
	if (!v.ok)
		*why = "only a restart can do that";
	return v;
}

bool
ipc_client_reload(const char **why)
{
	step();
	if (me()->no_reload)
		*why = "it can't be taken over";
	else
		strcpy(me()->running, me()->file);
	step();
	return !me()->no_reload;
}

char *
change_text(const struct settings *set, const char *remarks)
{
	assert_ptr_equal(set, &me()->set);
	return strdup(me()->running);
}

/* ---- the cluster ---- */

static void
start(int i)
{
	struct node *n = &node[i];

	n->up = true;
	strcpy(n->running, n->file);
	memset(&n->a, 0, sizeof(n->a));
	apply_init(&n->a, &n->set);
}

static void
begin(const char *text)
{
	memset(node, 0, sizeof(node));
	memset(&fate, 0, sizeof(fate));
	n_steps = 0;
	now = 1000;
	for (int i = 0; i < NODES; i++) {
		struct settings *set = &node[i].set;

		set->self = at(i);
		set->n_nodes = NODES;
		for (int k = 0; k < NODES; k++)
			set->node[at(k)] =
			    (struct svip_addr){ 4, 32, { 10, 0, 0, (uint8_t)(11 + k) } };
		snprintf(node[i].file, FILE_MAX, "%s", text);
		start(i);
	}
}

static void
catch_up(void *arg)
{
	struct node *n = arg;

	if (apply_watch(&n->a, &n->set))
		apply_catch_up(&n->a, &n->set);
}

/* Heartbeats from everybody to everybody. */
static void
hear_all(void)
{
	for (int i = 0; i < NODES; i++) {
		for (int k = 0; k < NODES; k++) {
			node[i].hears[k] = reach(i, k);
			if (reach(i, k))
				node[i].serial[k] = version_of(node[k].running).serial;
			if (reach(i, k))
				node[i].incarnation[k] = node[k].life + 1;
		}
	}
}

/* Heartbeats, what they cause, and time. */
static void
beat(svip_ms ms)
{
	now += ms;
	hear_all();
	for (int i = 0; i < NODES; i++) {
		if (node[i].up)
			run(i, catch_up, &node[i]);
	}
}

static void
settle(void)
{
	for (int k = 0; k < 90; k++)
		beat(1000);
}

static const char *
body(const char *text)
{
	return text + version_of(text).text;
}

static void
assert_all(const char *text)
{
	for (int i = 0; i < NODES; i++) {
		assert_string_equal(body(node[i].file), text);
		assert_string_equal(node[i].running, node[i].file);
		assert_string_equal(node[i].new, "");
		assert_true(apply_idle(&node[i].a));
	}
}

struct wish {
	int node;
	const char *text, *absent;
	const char *why; /* it wasn't begun */
};

static void
begin_wish(void *arg)
{
	struct wish *o = arg;
	char one[1][CTL_ARG_MAX] = { "" };

	snprintf(one[0], CTL_ARG_MAX, "%s", o->absent != NULL ? o->absent : "");
	o->why = apply_begin(&node[o->node].a, &node[o->node].set, o->absent != NULL, one);
}

static void
run_wish(void *arg)
{
	const struct wish *o = arg;

	apply_run(&node[o->node].a, &node[o->node].set, o->text, strlen(o->text));
}

/* NULL, or why it wasn't begun. */
static const char *
apply(int i, const char *text, const char *absent)
{
	struct wish o = { .node = i, .text = text, .absent = absent };

	run(i, begin_wish, &o);
	if (o.why == NULL) {
		run(i, run_wish, &o);
		apply_ended(&node[i].a, -1);
	}
	return o.why;
}

static void
apply_inside(void)
{
	in_call = false;
	fate.what = NOTHING;
	fate.telling = me()->a.decided;
	fate.refused = apply(fate.node, "b\n", NULL) != NULL;
	fate.what = APPLIES;
}

/* A killed process frees nothing: no leak. */
extern void __lsan_disable(void) __attribute__((weak));
extern void __lsan_enable(void) __attribute__((weak));

static int
may_leak(void **state)
{
	if (__lsan_disable != NULL)
		__lsan_disable();
	return 0;
}

static int
may_not_leak(void **state)
{
	if (__lsan_enable != NULL)
		__lsan_enable();
	return 0;
}

/* ---- without trouble ---- */

static void
all_take_what_one_was_given(void **state)
{
	begin("old\n");
	beat(100);
	assert_null(apply(1, "new\n", NULL));
	assert_all("new\n");
	for (int i = 0; i < NODES; i++) {
		assert_int_equal(node[1].a.result[i].verdict, APPLY_DONE);
		assert_string_equal(node[1].a.result[i].report, "a remark");
		assert_int_equal(version_of(node[i].file).serial, 1);
		assert_string_equal(node[i].file, node[0].file);
		assert_string_equal(node[i].before, "");
	}
	assert_int_equal(node[1].a.phase, APPLY_FINE);
	beat(100);
	assert_null(apply(2, node[0].file, NULL)); /* with the line of before */
	assert_all("new\n");
	assert_int_equal(version_of(node[0].file).serial, 2);
}

static void
what_was_in_force_is_kept_for_a_change_that_takes_its_time(void **state)
{
	begin("old\n");
	beat(100);
	for (int i = 0; i < NODES; i++)
		node[i].changes = i != 1;
	assert_null(apply(0, "new\n", NULL));
	assert_all("new\n");
	assert_string_equal(node[0].before, "old\n");
	assert_string_equal(node[1].before, "");
	assert_string_equal(node[2].before, "old\n");
}

struct asked {
	int node;
	json_t *j;
};

static void
ask_progress(void *arg)
{
	struct asked *q = arg;

	q->j = apply_json(&node[q->node].a, &node[q->node].set);
}

static void
assert_progress(int i, bool ok, bool running, const char *verdicts, const char *message)
{
	static const char *const addresses[] = { "10.0.0.11", "10.0.0.12", "10.0.0.13" };
	struct asked q = { i, NULL };
	int is_ok, runs, changes;
	const char *file, *said;
	char all[128] = "";
	json_int_t serial;
	json_t *nodes;

	run(i, ask_progress, &q);
	assert_int_equal(
	    json_unpack(q.j, "{s:s,s:b,s:b,s:I,s:b,s:o}", "file", &file, "ok", &is_ok, "running",
	        &runs, "serial", &serial, "change", &changes, "nodes", &nodes),
	    0);
	assert_string_equal(file, "/svipd.conf");
	assert_int_equal(is_ok, ok);
	assert_int_equal(runs, running);
	assert_int_equal(serial, version_of(node[i].running).serial);
	for (size_t k = 0; k < json_array_size(nodes); k++) {
		const char *address, *verdict, *report;

		assert_int_equal(json_unpack(json_array_get(nodes, k), "{s:s,s:s,s:s}", "node",
		                     &address, "verdict", &verdict, "report", &report),
		    0);
		assert_string_equal(address, addresses[k]);
		snprintf(all + strlen(all), sizeof(all) - strlen(all), "%s%s", k > 0 ? " " : "",
		    verdict);
	}
	assert_string_equal(all, verdicts);
	said = json_string_value(json_object_get(q.j, "message"));
	assert_string_equal(said != NULL ? said : "", message);
	if (said != NULL)
		assert_string_equal(
		    json_string_value(json_object_get(q.j, "error")), "config-refused");
	json_decref(q.j);
}

static void
svipctl_is_told_how_far_it_is(void **state)
{
	begin("old\n");
	assert_progress(1, false, false, "not-asked not-asked not-asked", "");
	beat(100);
	assert_null(apply_begin(&node[1].a, &node[1].set, 0, NULL));
	assert_progress(1, true, true, "not-asked not-asked not-asked", "");
	assert_string_equal(apply(1, "new\n", NULL), "another change is under way");
	apply_ended(&node[1].a, 0); /* the change before, whose process was slow to end */
	assert_int_equal(node[1].a.phase, APPLY_RUNS);
	apply_ended(&node[1].a, -1); /* killed before it did anything */
	assert_progress(1, true, true, "not-asked not-asked not-asked", "");
	beat(100);
	assert_progress(1, false, false, "not-asked not-asked not-asked",
	    "nothing has been changed on any node");
	node[2].unfit = true;
	assert_null(apply(1, "new\n", NULL));
	assert_progress(
	    1, false, false, "agrees agrees refuses", "nothing has been changed on any node");
	node[2].unfit = false;
	assert_null(apply(1, "new\n", NULL));
	assert_progress(1, true, false, "done done done", "");
	node[0].no_reload = true;
	assert_null(apply(1, "newer\n", NULL));
	assert_progress(1, false, false, "refuses done done", "applied, but not on all nodes yet");
}

/* ---- who says no, who is missing ---- */

static void
one_fault_and_nothing_has_changed(void **state)
{
	begin("old\n");
	beat(100);
	assert_null(apply(0, "wrong\n", NULL));
	assert_all("old\n");
	assert_int_equal(node[0].a.phase, APPLY_FAILED);
	for (int i = 0; i < NODES; i++)
		assert_string_equal(node[0].a.result[i].report, "svipd.conf:2: wrong");
	for (int i = 0; i < NODES; i++) {
		node[i].read_only = true;
		assert_null(apply(0, "new\n", NULL));
		assert_int_equal(node[0].a.phase, APPLY_FAILED);
		assert_int_equal(node[0].a.result[i].verdict, APPLY_REFUSES);
		assert_string_equal(node[0].a.result[i].report, "read-only");
		node[i].read_only = false;
		node[i].unfit = true;
		assert_null(apply(0, "new\n", NULL));
		assert_string_equal(node[0].a.result[i].report, "only a restart can do that");
		node[i].unfit = false;
		assert_all("old\n");
	}
	node[0].no_commit = true; /* after all have agreed */
	assert_null(apply(0, "new\n", NULL));
	assert_all("old\n");
	node[0].file[0] = '\0';
	assert_null(apply(0, "new\n", NULL));
	assert_string_equal(node[0].a.result[0].report, "this node's own file can't be read");
	assert_int_equal(node[0].a.result[1].verdict, APPLY_NOT_ASKED);
}

static void
who_is_missing_catches_up_if_that_was_allowed(void **state)
{
	begin("old\n");
	kill_node(2);
	beat(100);
	n_steps = 0;
	assert_null(apply(0, "new\n", NULL));
	assert_true(node[0].a.phase == APPLY_FAILED && n_steps == 0);
	assert_int_equal(node[0].a.result[2].verdict, APPLY_UNREACHABLE);
	assert_non_null(strstr(node[0].a.result[2].report, "--absent-ok 10.0.0.13"));
	assert_string_equal(apply(0, "new\n", "h3"), "--absent-ok needs the address of a node");
	assert_null(apply(0, "new\n", "10.0.0.13"));
	assert_int_equal(node[0].a.phase, APPLY_FINE);
	assert_int_equal(node[0].a.result[2].verdict, APPLY_ABSENT);
	assert_string_equal(node[2].file, "old\n");
	assert_int_equal(version_of(node[0].file).serial, APPLY_ABSENT_STEP);
	assert_string_equal(version_of(node[0].file).absent, "10.0.0.13");
	start(2);
	settle();
	assert_all("new\n");
	assert_non_null(strstr(node[2].said, "was fetched from a peer"));
}

static void
who_is_heard_elsewhere_is_not_missing(void **state)
{
	begin("old\n");
	beat(100);
	node[0].hears[2] = false;
	assert_null(apply(0, "new\n", "10.0.0.13"));
	assert_int_equal(node[0].a.result[1].verdict, APPLY_REFUSES);
	assert_non_null(strstr(
	    node[0].a.result[1].report, "--absent-ok 10.0.0.13: its heartbeats arrive here"));
	assert_all("old\n");
}

static void
what_was_edited_by_hand_is_kept(void **state)
{
	begin("old\n");
	kill_node(2);
	strcpy(node[2].file, "by hand\n");
	beat(100);
	assert_null(apply(0, "new\n", "10.0.0.13"));
	start(2);
	settle();
	assert_string_equal(node[2].file, "by hand\n");
	assert_non_null(strstr(node[2].said, "has been edited"));
	beat(100);
	assert_null(apply(0, "newer\n", NULL)); /* all of it is the operator's will */
	assert_all("newer\n");
}

static void
a_file_that_the_process_refuses_is_told(void **state)
{
	begin("old\n");
	beat(100);
	node[2].no_reload = true;
	assert_null(apply(0, "new\n", NULL));
	assert_int_equal(node[0].a.result[1].verdict, APPLY_DONE);
	assert_int_equal(node[0].a.result[2].verdict, APPLY_REFUSES);
	assert_string_equal(node[0].a.result[2].report, "it can't be taken over");
	assert_string_equal(body(node[2].file), "new\n");
	settle();
	assert_string_equal(body(node[2].running), "old\n");
	node[2].no_reload = false; /* whatever was in its way has passed */
	settle();
	assert_all("new\n");
}

static void
an_answer_that_is_not_known_is_a_no(void **state)
{
	begin("old\n");
	beat(100);
	node[0].odd = true;
	assert_null(apply(2, "new\n", NULL));
	assert_int_equal(node[2].a.result[0].verdict, APPLY_REFUSES);
	assert_string_equal(node[2].a.result[0].report, "a remark");
	settle();
	assert_all("old\n");
}

static void
assert_answer(int from, enum channel_kind kind, const void *bytes, size_t len, const char *why)
{
	struct answer a = { 0 };
	struct question q = { from, 0, kind, bytes, len, &a };

	assert_true(run(0, answer, &q));
	assert_int_equal(a.body[0], APPLY_REFUSES);
	assert_non_null(strstr((char *)a.body + 1, why));
	answer_free(&a);
}

static void
strangers_questions_are_refused(void **state)
{
	uint8_t digest[CONF_HEADER_DIGEST_LEN] = { 0 };

	begin("old\n");
	beat(100);
	assert_answer(1, CHANNEL_STAGE, "new\n", 4, "first line");
	assert_answer(1, CHANNEL_COMMIT, digest, sizeof(digest), "that file is not staged");
	assert_answer(1, CHANNEL_DISCARD, NULL, 0, "that file is not staged");
	node[0].file[0] = '\0';
	assert_answer(1, CHANNEL_FETCH, NULL, 0, "can't be read");
}

static void
who_is_second_disturbs_nobody_else(void **state)
{
	begin("old\n");
	beat(100);
	node[0].a.staged = (struct apply_staged){
		.taken = true, .by = { 4, 32, { 10, 0, 0, 12 } }, .until = now + 1
	};
	assert_null(apply(2, "new\n", NULL));
	assert_int_equal(node[2].a.result[0].verdict, APPLY_BUSY);
	assert_int_equal(node[2].a.result[1].verdict, APPLY_NOT_ASKED);
	assert_int_equal(node[2].a.result[2].verdict, APPLY_NOT_ASKED);
}

static void
who_is_slow_keeps_the_others_waiting_for_so_long(void **state)
{
	begin("old\n");
	beat(100);
	slow_ms = APPLY_LIMIT_MS / 2;
	assert_null(apply(2, "new\n", NULL));
	slow_ms = 0;
	assert_int_equal(node[2].a.result[1].verdict, APPLY_AGREES);
	assert_int_equal(node[2].a.result[2].verdict, APPLY_NOT_ASKED);
	assert_string_equal(node[2].a.result[2].report, "the others took too long");
	assert_all("old\n");
}

/* A dead node may have had a still later one. */
static void
who_is_late_asks_who_is_heard(void **state)
{
	begin("old\n");
	kill_node(0);
	beat(100);
	assert_null(apply(1, "new\n", "10.0.0.11"));
	start(0);
	node[0].serial[2] = APPLY_ABSENT_STEP + 1;
	kill_node(2);
	beat(100);
	assert_string_equal(body(node[0].running), "new\n");
}

/* ---- whatever happens at whatever step ---- */

/* One node applies a text, and this happens at that step. False: it ended before. */
static bool
apply_with(int what, int whom, int when, int asked, const char *text)
{
	begin("old\n");
	beat(100);
	n_steps = 0;
	fate.what = what;
	fate.node = whom;
	fate.step = when;
	assert_null(apply(asked, text, NULL));
	if (n_steps <= fate.step)
		return false;
	fate.what = NOTHING;
	return true;
}

static void
of_two_at_once_one_wins(void **state)
{
	int inside = 0;

	for (int a = 0; a < NODES; a++) {
		for (int b = 0; b < NODES; b++) {
			for (int when = 0; apply_with(APPLIES, b, when, a, "a\n"); when++) {
				bool busy;

				inside++;
				busy = fate.refused || (a != b && node[b].a.phase == APPLY_FAILED);
				assert_true(busy || !fate.telling);
				settle();
				if (a != b && node[a].a.phase == APPLY_FAILED)
					assert_all(busy ? "old\n" : "b\n");
				else
					assert_true(
					    strcmp(body(node[0].file), "a\n") == 0 ||
					    (!busy && strcmp(body(node[0].file), "b\n") == 0));
				assert_all(body(node[0].file));
				assert_string_not_equal(body(node[0].file), "old\n");
			}
		}
	}
	assert_true(inside > 50);
}

/* A node dies, or only the process that is at work there; it comes back at once, or when the others
 * have given up waiting. */
static void
a_crash_leaves_all_old_or_all_new(void **state)
{
	int points = 0, olds = 0, news = 0;

	for (int k = 0; k < NODES * NODES * 4; k++) {
		int asked = k % NODES, died = k / NODES % NODES, variant = k / NODES / NODES;
		int what = (variant & 1) != 0 ? DIES : KILLED;

		for (int when = 0; apply_with(what, died, when, asked, "new\n"); when++) {
			points++;
			if ((variant & 2) != 0)
				settle();
			if (!node[died].up)
				start(died);
			settle();
			assert_all(body(node[0].file));
			if ((variant & 1) == 0) /* svipctl is told the truth */
				assert_int_equal(node[asked].a.decided,
				    strcmp(body(node[0].file), "new\n") == 0);
			olds += strcmp(body(node[0].file), "old\n") == 0;
			news += strcmp(body(node[0].file), "new\n") == 0;
		}
	}
	assert_int_equal(points, olds + news);
	assert_true(olds > 50 && news > 50);
}

/* What a dead process has staged on the others is in nobody's way once it has started anew. */
static void
after_a_crash_the_next_one_need_not_wait(void **state)
{
	int points = 0;

	for (int k = 0; k < 2 * NODES * NODES; k++) {
		int died = k % NODES, next = k / NODES % NODES;
		int what = k / NODES / NODES == 0 ? DIES : RESTARTS;

		for (int when = 0; apply_with(what, died, when, died, "new\n"); when++) {
			points++;
			if (what == DIES)
				start(died);
			hear_all();
			if (next == died) /* it looks first at what it has left itself */
				beat(100);
			assert_null(apply(next, "next\n", NULL));
			assert_int_equal(node[next].a.phase, APPLY_FINE);
			assert_all("next\n");
		}
	}
	assert_true(points > 50);
}

/* The others hear meanwhile that it is another process than before. */
static void
who_was_just_restarted_may_begin(void **state)
{
	int when = 0;

	do {
		begin("old\n");
		beat(100);
		restart(0);
		run(0, catch_up, &node[0]);
		n_steps = 0;
		fate.what = BEATS;
		fate.step = when++;
		assert_null(apply(0, "new\n", NULL));
		assert_int_equal(node[0].a.phase, APPLY_FINE);
		assert_all("new\n");
	} while (n_steps > fate.step);
	assert_true(when > 10);
}

static void
a_cut_leaves_all_old_or_all_new(void **state)
{
	int points = 0;

	for (int who = 0; who < NODES; who++) {
		for (int when = 0; apply_with(CUT, who, when, 1, "new\n"); when++) {
			points++;
			settle();
			node[who].cut = false;
			settle();
			assert_all(body(node[0].file));
		}
	}
	assert_true(points > 50);
}

/* Catching up may be broken off, too. */
static void
who_is_late_may_crash_at_it(void **state)
{
	for (int k = 0; k < 2; k++) {
		for (int when = 0;; when++) {
			begin("old\n");
			kill_node(0);
			beat(100);
			assert_null(apply(1, "new\n", "10.0.0.11"));
			start(0);
			n_steps = 0;
			fate.what = k == 0 ? DIES : KILLED;
			fate.node = 0;
			fate.step = when;
			beat(100);
			if (n_steps <= fate.step)
				break;
			fate.what = NOTHING;
			if (!node[0].up)
				start(0);
			settle();
			assert_all("new\n");
		}
	}
}

static void
what_is_staged_is_dropped_in_time(void **state)
{
	static char text[FILE_MAX];
	struct answer a = { 0 };
	struct question q = { 1, 0, CHANNEL_STAGE, text, 0, &a };
	struct conf_header v = version_of("new\n");

	for (int decided = 0; decided < 2; decided++) {
		svip_ms ms = decided ? APPLY_DECIDED_MS : APPLY_STAGED_MS;

		begin("old\n");
		beat(100);
		q.len = (size_t)conf_header_line(text, &v, 1, NULL, "");
		strcpy(text + q.len, "new\n");
		q.len += 4;
		assert_true(run(0, answer, &q));
		assert_int_equal(a.body[0], APPLY_AGREES);
		answer_free(&a);
		q.from = 2; /* another one has to wait */
		assert_true(run(0, answer, &q));
		assert_int_equal(a.body[0], APPLY_BUSY);
		answer_free(&a);
		q.from = 1;
		if (decided)
			strcpy(node[1].running, text);
		beat(0);
		beat(ms - 1);
		assert_true(node[0].a.staged.taken);
		node[1].cut = true; /* nothing to fetch */
		beat(1);
		assert_true(decided || !node[0].a.staged.taken);
		if (!decided)
			assert_string_equal(node[0].new, "");
	}
}

static void
who_was_away_follows_a_file_edited_in_place(void **state)
{
	begin("old\n");
	kill_node(2);
	beat(100);
	strcpy(node[0].file, "new\n");
	assert_null(apply(0, "new\n", "10.0.0.13"));
	start(2);
	settle();
	assert_all("new\n");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(all_take_what_one_was_given),
		cmocka_unit_test(who_was_away_follows_a_file_edited_in_place),
		cmocka_unit_test(what_was_in_force_is_kept_for_a_change_that_takes_its_time),
		cmocka_unit_test(svipctl_is_told_how_far_it_is),
		cmocka_unit_test(one_fault_and_nothing_has_changed),
		cmocka_unit_test(who_is_missing_catches_up_if_that_was_allowed),
		cmocka_unit_test(who_is_heard_elsewhere_is_not_missing),
		cmocka_unit_test(what_was_edited_by_hand_is_kept),
		cmocka_unit_test(a_file_that_the_process_refuses_is_told),
		cmocka_unit_test(an_answer_that_is_not_known_is_a_no),
		cmocka_unit_test(strangers_questions_are_refused),
		cmocka_unit_test(who_is_second_disturbs_nobody_else),
		cmocka_unit_test(who_is_slow_keeps_the_others_waiting_for_so_long),
		cmocka_unit_test(who_is_late_asks_who_is_heard),
		cmocka_unit_test(of_two_at_once_one_wins),
		cmocka_unit_test_setup_teardown(
		    a_crash_leaves_all_old_or_all_new, may_leak, may_not_leak),
		cmocka_unit_test_setup_teardown(
		    after_a_crash_the_next_one_need_not_wait, may_leak, may_not_leak),
		cmocka_unit_test(who_was_just_restarted_may_begin),
		cmocka_unit_test(a_cut_leaves_all_old_or_all_new),
		cmocka_unit_test_setup_teardown(
		    who_is_late_may_crash_at_it, may_leak, may_not_leak),
		cmocka_unit_test(what_is_staged_is_dropped_in_time),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
