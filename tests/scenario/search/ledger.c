/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Notes outages, promotions and lost writes as they happen. It runs in whichever process has the
 * turn, so its state is shared. It never asks svipd, and changes nothing in the world.
 */
#include <string.h>

#include "search.h"

enum { SERVED_MS = 100 };
/* svipd may need so long to see that a master has loaded its data, and to pause it. */
enum { LOAD_SEEN_MS = 50 + TICK_MS };
enum { FIRST_CLIENT, BYPASSING_CLIENT };

/* A failover, as it was when its leader began it. */
struct attempt {
	int began;
	bool forced;
	uint32_t n_writes;
	int lacks[HOSTS]; /* -1: that Redis was no working replica */
	int source_lacks; /* -1: the master had not restarted, or was not back yet */
};

static const struct schedule *schedule;
/* The manual's figure: so long a restarted master that may lack data waits for the Sentinels. */
enum { SENTINELS_WAIT_MS = 30000 };

static struct ledger {
	struct outcome outcome;
	struct takeover next;
	unsigned server_run_id, master_run_id;
	int64_t acknowledged;
	uint32_t served_id; /* the newest write when the client was last served */
	int named;          /* the node that may ask for consent, or NOBODY */
	bool emptied;
	bool distrusted; /* svipd's last reason for a failover was that the master had lost data */
	bool forcing;    /* svipd's last request was that of handover --force */
	struct attempt attempt[HOSTS];     /* by leader */
	struct promotion ordered[HOSTS];   /* by target */
	struct promotion promotion[HOSTS]; /* by target, once it is a master */
	bool written_off[WRITES_MAX];
} * ledger;

static bool
counts(uint32_t id, int client)
{
	return world->acknowledged[id] && world->writer[id] == client && !ledger->written_off[id];
}

static int
lacks_up_to(int h, int client, uint32_t last_id)
{
	const struct redis *r = &world->redis[h];
	int n = 0;

	for (uint32_t id = 1; id <= last_id; id++)
		n += counts(id, client);
	for (int i = 0; i < r->data.n + r->unread; i++)
		n -= r->data.write[i].id <= last_id && counts(r->data.write[i].id, client);
	return n;
}

int
ledger_lacks(int h)
{
	int n = 0;

	for (int client = 0; client < world->n_clients; client++)
		n += lacks_up_to(h, client, world->n_writes);
	return n;
}

bool
ledger_client_is_served(void)
{
	return world_ms() - world->client[0].acknowledged <= SERVED_MS;
}

static bool
suffers(int h, unsigned kinds)
{
	for (int i = 0; i < schedule->n_events; i++) {
		const struct episode *p = &ledger->outcome.episode[i][h];

		if (kinds & BIT(schedule->event[i].kind) &&
		    (p->state == STOPPING || p->state == ACTIVE))
			return true;
	}
	return false;
}

/* ---- failovers ---- */

static void
note_attempt(int leader)
{
	struct attempt *a = &ledger->attempt[leader];
	const struct redis *m = &world->redis[ledger->next.from];
	bool is_back = m->running && m->master == NOBODY && m->run_id != ledger->server_run_id &&
	               world_ms() > m->loading_until;

	*a = (struct attempt){ .began = elapsed(), .n_writes = world->n_writes };
	a->forced = ledger->forcing;
	a->source_lacks = is_back ? lacks_up_to(ledger->next.from, FIRST_CLIENT, a->n_writes) : -1;
	EACH_HOST(h)
	{
		const struct redis *r = &world->redis[h];

		a->lacks[h] = r->running && r->master != NOBODY && !fake_redis_loading(r)
		                  ? lacks_up_to(h, FIRST_CLIENT, a->n_writes)
		                  : -1;
	}
}

static void
note_promotion(int target)
{
	struct promotion *p = &ledger->promotion[target];
	const struct attempt *a = &ledger->attempt[ledger->ordered[target].leader];
	int lacks = lacks_up_to(target, FIRST_CLIENT, a->n_writes);

	*p = ledger->ordered[target];
	p->at = elapsed();
	p->source_surplus =
	    a->source_lacks == -1 || !ledger->distrusted ? 0 : lacks - a->source_lacks;
	EACH_HOST(h)
	{
		p->surplus[h] = h == target || a->lacks[h] == -1 ? 0 : lacks - a->lacks[h];
	}
	ledger->next.promotions++;
	ledger->next.all_requested &= p->requested;
	ledger->outcome.requests += p->requested;
}

static void
note_copy(int replica)
{
	struct takeover *t = &ledger->next;
	int64_t loaded = world->redis[t->from].loading_until;

	if (t->source_lost_data && t->copied_after_ms == 0 &&
	    world->redis[replica].master == t->from)
		t->copied_after_ms = (int)MAX(world_ms() - loaded, 1);
}

static void
note_handover(enum handover_fate fate)
{
	for (int i = 0; i < schedule->n_events; i++) {
		EACH_HOST(h)
		{
			struct episode *p = &ledger->outcome.episode[i][h];

			if (p->handover == TYPED)
				p->handover = fate;
		}
	}
}

/* svipd logs the steps of a forced handover as warnings. A stop may force one, too. */
static void
note_force(int h, const char *line)
{
	if (strstr(line, ": asked after") != NULL)
		ledger->forcing = strstr(line, "warning: " MASTER_NAME ": handover:") != NULL &&
		                  !suffers(h, SVIPD_DOWN);
	else if (strstr(line, "handover: done") != NULL)
		ledger->forcing = false;
}

static void
on_line(const char *line)
{
	char who, whom;

	if (strncmp(line, "svipd.", 6) == 0) {
		note_force(line[6] - 'A', line);
		if (line[8] == '>')
			ledger->outcome.hash = hash_text(ledger->outcome.hash, line);
		else if (strstr(line, "handover: asked") != NULL)
			note_handover(REQUESTED);
		else if (strstr(line, "handover: failed") != NULL)
			note_handover(REFUSED);
		else if (strstr(line, "replacing the master") != NULL)
			ledger->distrusted = strstr(line, "trigger=redis-restarted") != NULL;
	} else if (strstr(line, "+try-failover") != NULL &&
	           sscanf(line, "sentinel.%c", &who) == 1) {
		note_attempt(who - 'A');
	} else if (strstr(line, "NO ONE") != NULL &&
	           sscanf(line, "sentinel.%c > redis.%c", &who, &whom) == 2) {
		ledger->ordered[whom - 'A'] = (struct promotion){ .happened = true,
			.requested = world->sentinel[who - 'A'].forced,
			.forced =
			    world->sentinel[who - 'A'].forced && ledger->attempt[who - 'A'].forced,
			.leader = who - 'A',
			.began = ledger->attempt[who - 'A'].began };
	} else if (strstr(line, "becomes a master") != NULL &&
	           sscanf(line, "redis.%c", &who) == 1) {
		note_promotion(who - 'A');
	} else if (strstr(line, "drops its data") != NULL && sscanf(line, "redis.%c", &who) == 1) {
		note_copy(who - 'A');
	}
}

/* ---- the client's view ---- */

static void
write_off(const struct data *kept)
{
	memcpy(ledger->written_off, world->acknowledged, world->n_writes + 1);
	for (int i = 0; i < kept->n; i++)
		ledger->written_off[kept->write[i].id] = false;
}

static void
note_takeover(int h)
{
	const struct redis *r = &world->redis[h];
	struct takeover *t = &ledger->next;
	struct outcome *o = &ledger->outcome;
	bool empty = r->data.write[0].keys == 0;

	t->to = h;
	t->at = elapsed();
	t->last_id = world->n_writes;
	t->promotion = ledger->promotion[h];
	t->all_requested &= t->promotion.requested;
	t->lost = lacks_up_to(h, FIRST_CLIENT, world->n_writes);
	t->keys = fake_redis_last(r)->keys;
	t->emptied = empty && !ledger->emptied;
	EACH_HOST(i)
	{
		if (fake_sentinel_named(&world->sentinel[i]) == h)
			t->epoch = MAX(t->epoch, world->sentinel[i].config_epoch);
		else if (world->sentinel[i].promoted == h) /* as with take-at = promotion */
			t->epoch = MAX(t->epoch, world->sentinel[i].failover_epoch);
	}
	world_record("== redis.%c serves the client, and lacks %d writes", 'A' + h, t->lost);
	CHECK(o->n_takeovers < TAKEOVERS_MAX);
	o->takeover[o->n_takeovers++] = *t;
	o->lost = missing_writes(h);
	write_off(&r->data);
	ledger->emptied = empty;
	ledger->server_run_id = r->run_id;
	ledger->promotion[h] = (struct promotion){ 0 };
	*t = (struct takeover){
		.from = h, .all_requested = true, .first_id = ledger->served_id + 1
	};
}

static void
watch_master(int m)
{
	const struct redis *r = &world->redis[m];

	for (int i = 0; i < schedule->n_events; i++) {
		struct episode *p = &ledger->outcome.episode[i][m];

		p->hit_master |= p->state == STOPPING || p->state == ACTIVE;
	}
	if (r->run_id != ledger->master_run_id && world_ms() - r->started <= TICK_MS)
		ledger->next.source_lost_data |= ledger_lacks(m) > 0;
	ledger->master_run_id = r->run_id;
	ledger->outcome.evicted |= r->evicted > 0;
	ledger->next.source_named |= m == ledger->next.from;
}

static bool
reaches_majority(int h)
{
	int sentinels = 0;

	EACH_HOST(i)
	{
		const struct fake_sentinel *s = &world->sentinel[i];

		sentinels += s->running && !fake_sentinel_blocked(s) && net_both_ways(h, i);
	}
	return sentinels > world->n_hosts / 2;
}

/* After a stop of all hosts, a replica may be blocked although it lacks nothing. */
static bool
is_last_master_away(void)
{
	int m = master();

	return schedule->stops_in_turn &&
	       (m == NOBODY || !world->redis[m].running || fake_redis_loading(&world->redis[m]) ||
	           !reaches_majority(m));
}

static bool
any_is_blocked(void)
{
	EACH_HOST(h)
	{
		if (world->redis[h].running && world->redis[h].priority == 0 &&
		    schedule->priority[h] != 0 && (ledger_lacks(h) > 0 || is_last_master_away()))
			return true;
	}
	return false;
}

/* Follows a master that has restarted, for as long as its node has no VIP. */
static void
watch_restarted_master(void)
{
	struct takeover *t = &ledger->next;
	const struct redis *r = &world->redis[t->from];
	const struct client *c = &world->client[BYPASSING_CLIENT];
	int64_t loaded = MAX(r->started, r->loading_until);

	if (!r->running || r->run_id == ledger->server_run_id || holder() == t->from)
		return;
	if (!reaches_majority(t->from))
		t->no_majority_ms = (int)MAX(world_ms() - loaded, 0);
	if (t->bypassed_after_ms == 0 && c->server == t->from &&
	    c->acknowledged > loaded + LOAD_SEEN_MS)
		t->bypassed_after_ms = (int)(c->acknowledged - loaded);
}

/* A svipd remembers that a majority has named its node, but only until it ends. */
static void
track_named_node(int m)
{
	if (m != NOBODY && reaches_majority(m))
		ledger->named = m;
	if (ledger->named != NOBODY && !world->host[ledger->named].running)
		ledger->named = NOBODY;
}

/* Consent needs every other node, and none of them may have a master. */
static bool
can_get_consent(int h)
{
	EACH_HOST(i)
	{
		const struct redis *r = &world->redis[i];

		if (i == h || !has_redis(schedule, i))
			continue;
		if (!world->host[i].running || !net_both_ways(h, i) ||
		    world->heartbeats_cut[h][i] || (r->running && r->master == NOBODY))
			return false;
	}
	return schedule->consent && ledger->named == h;
}

/* A master that has just restarted, and whose files prove nothing, waits for the Sentinels. */
static bool
may_use_consent(int h)
{
	const struct redis *r = &world->redis[h];
	bool can_prove = schedule->disk[h] == AOF ||
	                 (schedule->disk[h] == SNAPSHOT && !schedule->forgets_offset);

	return (can_prove && !ledger->next.source_lost_data) ||
	       world_ms() - r->started > start_load_ms(schedule, h) + SENTINELS_WAIT_MS;
}

/*
 * The VIP needs a svipd that is not in maintenance, and that has a majority of the Sentinels or the
 * consent of its peers.
 */
static bool
is_unattended(int h)
{
	return !world->host[h].running || suffers(h, BIT(MAINTENANCE)) ||
	       !(reaches_majority(h) || (can_get_consent(h) && may_use_consent(h)));
}

/* A master that could serve need not wait for such a leader. */
static bool
leader_is_stalled(int m)
{
	if (m != NOBODY &&
	    !suffers(m, REDIS_AWAY | SVIPD_DOWN | BIT(DISK_FULL) | BIT(DISK_STALL)) &&
	    !fake_redis_loading(&world->redis[m]) && !ledger->next.source_lost_data)
		return false;
	EACH_HOST(h)
	{
		const struct fake_sentinel *s = &world->sentinel[h];

		if (s->running && s->forced && (fake_sentinel_blocked(s) || s->tilt_since != 0))
			return true;
	}
	return false;
}

static void
on_tick(int ticks)
{
	const struct client *c = &world->client[0];
	int m = master();

	world_after(TICK_MS * 1000, on_tick, ticks + 1);
	if (m != NOBODY)
		watch_master(m);
	watch_restarted_master();
	track_named_node(m);
	if (!ledger_client_is_served()) {
		ledger->outcome.outage_ms += TICK_MS;
		if (leader_is_stalled(m))
			ledger->outcome.stalled_ms += TICK_MS;
		else if (m == NOBODY || (world->redis[m].running && is_unattended(m)))
			ledger->outcome.unattended_ms += TICK_MS;
		if (ticks % (1000 / TICK_MS) == 0 && any_is_blocked())
			ledger->outcome.blocked_ms += 1000;
	} else if (c->acknowledged != ledger->acknowledged && c->link != NULL &&
	           c->link->port == REDIS_PORT && c->link->connected) {
		int h = c->link->end[SERVER].host;

		if (world->redis[h].run_id != ledger->server_run_id ||
		    ledger->promotion[h].happened)
			note_takeover(h);
		ledger->next.last_served = elapsed();
		ledger->served_id = world->n_writes;
		ledger->next.keys_before = fake_redis_last(&world->redis[h])->keys;
	}
	ledger->acknowledged = c->acknowledged;
}

static bool
is_unacknowledged(uint32_t id, const struct takeover *t)
{
	return id >= t->first_id && id <= t->last_id && world->accepted_by[id] & BIT(t->from) &&
	       !world->acknowledged[id];
}

/* Returns true if a write of the term that ended here is gone, and its client got no reply. */
static bool
has_lost_unacknowledged(const struct takeover *t, const struct data *kept)
{
	int n = 0;

	for (uint32_t id = 1; id <= world->n_writes; id++)
		n += is_unacknowledged(id, t);
	for (const struct write *w = kept->write; w < kept->write + kept->n; w++)
		n -= w->id != 0 && is_unacknowledged(w->id, t);
	return n > 0;
}

void
ledger_close(void)
{
	const struct data *kept = &world->redis[ledger->next.from].data;
	struct outcome *o = &ledger->outcome;

	if (ledger_client_is_served())
		o->lost = missing_writes(ledger->next.from);
	for (struct takeover *t = o->takeover; t < o->takeover + o->n_takeovers; t++)
		t->lost_unacknowledged = has_lost_unacknowledged(t, kept);
	write_off(kept);
	for (uint32_t id = 1; id <= world->n_writes; id++)
		o->lost_bypassing +=
		    ledger->written_off[id] && world->writer[id] == BYPASSING_CLIENT;
}

struct outcome *
ledger_open(const struct schedule *s)
{
	schedule = s;
	ledger = search_shared(sizeof(*ledger));
	ledger->next = (struct takeover){ .from = A, .all_requested = true };
	ledger->server_run_id = world->redis[A].run_id;
	ledger->named = NOBODY;
	ledger->outcome.hash = HASH_START;
	world_observe(on_line);
	world_after(TICK_MS * 1000 / 2, on_tick, 0);
	return &ledger->outcome;
}
