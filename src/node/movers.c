/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Starts and kills movers, the scripts that attach a VIP to this host at a cloud provider, and logs
 * their results. Must not block, nor post an event to the core.
 */
#include "movers.h"

#include <stdlib.h>
#include <string.h>

#include "cluster/master.h"
#include "notify.h"
#include "os/clock.h"
#include "os/crypto.h"
#include "runtime/context.h"
#include "script_runs.h"
#include "util/text.h"
#include "wire/record.h"

enum {
	/* The most mover scripts that run at once. */
	RUNS_MAX = 32,
	/*
	 * Checks on a node without the VIP start only while fewer scripts than this are running, to
	 * leave room for those that attach a VIP.
	 */
	STANDBY_RUNS_MAX = 8,
	/*
	 * After a mover script has attached the VIP to this host, the peers' test connections to
	 * the VIP get this long to succeed.
	 */
	SETTLE_MS = 10000,
	/* The minimum interval between the extra heartbeats that report a mover's new state. */
	NEWS_MS = 50,
	/*
	 * An unchanged report takes a heartbeat's last free field only once in this many
	 * heartbeats. The number is odd, because endpoints_add_to_heartbeat() needs that field in
	 * every second one.
	 */
	LAST_WORD_EVERY = 7,
};

/* The state of one instance's mover script. It is allocated when `mover` is first configured. */
struct mover_runner {
	int instance;
	struct script_run run;
	char program[SET_PATH_MAX];
	uint64_t told;           /* the script's state as last sent in a heartbeat */
	enum mover_state logged; /* the state that was last logged */
	uint8_t client_failures[SVIP_NODES_MAX];
	/* Auto-failover was last told that the mover script has given up. */
	bool cannot_serve;
};

static const struct movers_owner *owner;
static unsigned turn;     /* the next instance to tell the peers of */
static svip_ms news_sent; /* when the last extra heartbeat was sent */

static void on_advance_movers(void);
static void finish(void *, const struct script_outcome *);

static struct script_runs runs = { .due = on_advance_movers, .finish = finish };

static struct mover_report
report_of(int instance, int node)
{
	const struct context *d = context_get();

	return mover_status_of(&d->core, &d->slot[instance].mover, instance, node, clock_ms());
}

static uint64_t
own_word(int instance)
{
	struct mover_report r = report_of(instance, context_get()->core.conf.self);

	return mover_report_encode(&r);
}

/* ---- results ---- */

static void
log_state(struct mover_runner *r)
{
	const struct slot *slot = &context_get()->slot[r->instance];
	const struct mover *m = &slot->mover.own;
	const char *line = slot->errors->mover;
	bool bad = m->state == MOVER_FAILING || m->state == MOVER_ELSEWHERE;

	if (m->state == r->logged)
		return;
	r->logged = m->state;
	log_at(bad ? SET_LOG_WARNING : SET_LOG_INFO, "%s: mover: %s%s%s", slot->name,
	    mover_state_word(m->state), line[0] != '\0' ? ": " : "", line);
}

/*
 * Reports to auto-failover that the mover script has given up attaching the VIP, unless clients are
 * known to be served: the address may well be attached although the cloud provider's API is down.
 */
static void
tell_auto_failover(struct mover_runner *r)
{
	const struct context *d = context_get();
	const struct slot *slot = &d->slot[r->instance];
	const struct mover *m = &slot->mover.own;
	struct clients_verdict v;
	bool cannot;

	clients_verdict(&d->core, &slot->clients, clock_ms(), &v);
	cannot = mover_gives_up(m) && v.word != CLIENTS_FINE;
	if (cannot || r->cannot_serve)
		owner->cannot_serve(
		    r->instance, cannot ? "its mover can't attach the addresses" : NULL);
	r->cannot_serve = cannot;
}

static void
finish(void *ctx, const struct script_outcome *out)
{
	struct mover_runner *r = ctx;
	struct context *d = context_get();
	struct slot *slot = &d->slot[r->instance];
	struct mover *m = &slot->mover.own;
	const char *run = text_of(
	    "%s %s", m->attach ? "attach" : "check", text_addr(&slot->conf->address[m->address]));
	enum mover_result result = out->status == SCRIPT_NOT_RUN ? MOVER_FATAL
	                           : out->status >= 0 && out->status < MOVER_RESULTS
	                               ? (enum mover_result)out->status
	                               : MOVER_UNKNOWN;

	if (!m->cancelled)
		log_at(SET_LOG_DEBUG, "%s: mover: %s: status %d %s", slot->name, run, out->status,
		    out->line);
	if (mover_done(
	        m, result, d->set->mover_interval_ms, (uint32_t)crypto_random64(), clock_ms()))
		slot_error_set(slot->errors->mover,
		    out->line[0] != '\0' ? text_of("%s: %s", run, out->line) : "");
	log_state(r);
}

/* ---- runs ---- */

static void
start(struct mover_runner *r)
{
	struct context *d = context_get();
	const struct instance *in = &d->core.inst[r->instance];
	struct slot *slot = &d->slot[r->instance];
	struct mover *m = &slot->mover.own;
	struct script_outcome out = { .status = SCRIPT_KILLED };
	struct script_news news;
	int fd;

	mover_run(m);
	news = notify_news(slot, m->attach ? "attach" : "check", core_state_word(in->state),
	    core_reason_word(in->reason), m->holding ? in->hold_epoch : 0);
	fd = script_call(r->program, text_addr(&slot->conf->address[m->address]), &news,
	    d->set->mover_timeout_ms);
	if (!script_runs_await(&runs, &r->run, r, fd, &out))
		finish(r, &out);
}

/*
 * Restarts or stops the mover script when this node has acquired or released the VIP, or when
 * another script has been configured.
 */
static void
follow(struct mover_runner *r, svip_ms now)
{
	struct context *d = context_get();
	struct slot *slot = &d->slot[r->instance];
	struct mover *m = &slot->mover.own;
	bool holds = context_holds(r->instance);
	bool off = d->core.conf.observe || d->phase >= PHASE_STOPPING;
	const char *program = off ? "" : slot->conf->mover;

	if (strcmp(program, r->program) == 0 && (holds == m->holding || program[0] == '\0'))
		return;
	if (m->running)
		script_runs_kill(&r->run);
	if (program[0] == '\0')
		mover_stop(m, now);
	else
		mover_begin(m, slot->conf->n_addresses, holds,
		    m->holding || d->core.inst[r->instance].inherited > now, now);
	strcpy(r->program, program);
	r->logged = m->state;
	slot->mover.request = 0;
	slot_error_set(slot->errors->mover, "");
}

static void
on_advance_movers(void)
{
	struct context *d = context_get();
	svip_ms now = clock_ms(), next = SVIP_NEVER;
	bool news = false;

	CORE_EACH(s, &d->core) {
		struct mover_runner *r = master_of(s)->mover;
		const struct mover *m = &d->slot[s].mover.own;
		bool room;

		if (r == NULL)
			continue;
		follow(r, now);
		room = runs.running < (m->holding ? RUNS_MAX : STANDBY_RUNS_MAX);
		if (room && mover_due(m) <= now)
			start(r);
		/*
		 * Without room no timer is needed: the end of a run calls on_advance_movers()
		 * again.
		 */
		if (room)
			next = min_ms(next, mover_due(m));
		tell_auto_failover(r);
		news |= own_word(s) != r->told;
	}
	/* Send changed reports at once, because a handover may be waiting for them. */
	if (news && now >= news_sent + NEWS_MS) {
		news_sent = now;
		owner->send_heartbeat(true);
	}
	if (news)
		next = min_ms(next, news_sent + NEWS_MS);
	if (next != SVIP_NEVER)
		script_runs_wake(&runs, next - now);
}

void
movers_init(const struct movers_owner *o)
{
	owner = o;
}

void
movers_look(int instance)
{
	const struct slot *slot = &context_get()->slot[instance];

	if (master_of(instance)->mover == NULL && slot->conf->mover[0] != '\0') {
		master_of(instance)->mover = calloc(1, sizeof(*master_of(instance)->mover));
		if (master_of(instance)->mover == NULL)
			log_error("%s: mover: out of memory", slot->name);
		else
			master_of(instance)->mover->instance = instance;
	}
	if (master_of(instance)->mover != NULL)
		script_runs_wake(&runs, 0);
}

void
movers_close(int instance)
{
	struct mover_runner *r = master_of(instance)->mover;

	if (r != NULL)
		script_runs_cancel(&r->run);
	free(r);
	master_of(instance)->mover = NULL;
}

/* ---- peers ---- */

void
movers_forget_peers(void)
{
	struct context *d = context_get();

	CORE_EACH(s, &d->core)
		memset(d->slot[s].mover.peer, 0, sizeof(d->slot[s].mover.peer));
}

/*
 * Adds the instance's mover report to a heartbeat. Returns false if no more should be added: two
 * fields are left for client_probe_say().
 */
static bool
say(struct heartbeat *hb, int instance)
{
	uint64_t word = own_word(instance);

	if (!hb_say(
	        hb, record_get_word_key(WORD_MOVER, context_get()->slot[instance].conf->id), word))
		return false;
	master_of(instance)->mover->told = word;
	return hb->n_words < HB_WORDS_MAX - 2;
}

/*
 * Adds mover reports to a heartbeat: first those that have changed, then the others in turn,
 * because heartbeats get lost. A repetition only rarely takes the last free field, or the modules
 * that add theirs later would never get one.
 */
void
movers_say(struct heartbeat *hb)
{
	static unsigned beats;
	int n = context_get()->core.end, before = hb->n_words;

	for (int s = 0; s < n; s++) {
		if (master_of(s)->mover != NULL && own_word(s) != master_of(s)->mover->told &&
		    !say(hb, s))
			return;
	}
	if (hb->n_words == HB_WORDS_MAX - 1 && ++beats % LAST_WORD_EVERY != 0)
		return;
	for (int k = 0; k < n && hb->n_words < before + 2; k++) {
		int s = (int)(turn++ % (unsigned)n);

		if (master_of(s)->mover != NULL && !say(hb, s))
			return;
	}
}

/*
 * Has the mover script check again that the VIP is attached here, once for each new failure of that
 * peer's test connection to the VIP.
 */
static void
heed_clients(struct mover_runner *r, int node, svip_ms now)
{
	struct slot *slot = &context_get()->slot[r->instance];
	uint8_t failures = slot->clients.peer[node].failures;

	if (failures == r->client_failures[node])
		return;
	r->client_failures[node] = failures;
	if (failures > 0)
		mover_suspect(&slot->mover.own, now);
	script_runs_wake(&runs, 0);
}

void
movers_heard(int node, const struct heartbeat *hb)
{
	struct context *d = context_get();
	svip_ms now = clock_ms();

	for (int w = 0; w < hb->n_words; w++) {
		int s = core_find(&d->core, record_get_word_key(WORD_MOVER, hb->word[w].key), 0);
		struct mover_peer *peer;
		struct mover_report before;

		if (s == -1)
			continue;
		peer = &d->slot[s].mover.peer[node];
		before = peer->report;
		*peer = (struct mover_peer){ mover_report_decode(hb->word[w].value), now };
		/*
		 * The peer's mover has just attached the VIP, so earlier probe failures no longer
		 * count.
		 */
		if (before.away && !peer->report.away) {
			d->slot[s].clients.own.failures = 0;
			d->slot[s].clients.next = 1; /* probe again at once */
		}
		if (peer->report.request != before.request) {
			mover_request(&d->slot[s].mover.own, peer->report.request, now);
			movers_look(s);
		}
	}
	for (int s = 0; s < d->core.end && hb->n_words > 0; s++) {
		if (master_of(s)->mover != NULL)
			heed_clients(master_of(s)->mover, node, now);
	}
}

/* ---- failovers ---- */

bool
movers_at_work(int instance)
{
	const struct mover *m = &context_get()->slot[instance].mover.own;

	return m->holding && (mover_away(m) || clock_ms() - m->since < SETTLE_MS);
}

void
movers_request(int instance)
{
	if (master_of(instance)->mover == NULL)
		return;
	context_get()->slot[instance].mover.request =
	    (uint16_t)(crypto_random64() % UINT16_MAX + 1);
	script_runs_wake(&runs, 0);
}

bool
movers_requested(int instance)
{
	const struct context *d = context_get();
	uint16_t request = d->slot[instance].mover.request;

	for (int p = 0; p < d->core.conf.n_nodes && request != 0; p++) {
		struct mover_report r = report_of(instance, p);

		if (p != d->core.conf.self && r.state != MOVER_OFF && r.answered != request)
			return true;
	}
	return false;
}

bool
movers_peer_fails(int instance, int node)
{
	return report_of(instance, node).state == MOVER_FAILING;
}

const char *
movers_unattached(int instance, int node, uint64_t epoch)
{
	struct mover_report r = report_of(instance, node);

	if (r.state == MOVER_OFF || (r.state == MOVER_ATTACHED && r.epoch == (uint16_t)epoch))
		return NULL;
	return r.state == MOVER_FAILING     ? "is failing"
	       : r.state == MOVER_ELSEWHERE ? "finds them elsewhere"
	                                    : "has not finished";
}
