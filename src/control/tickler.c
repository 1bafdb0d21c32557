/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Decides which clients get a tickle ACK, and when. That is a TCP segment which makes a client of
 * the VIP's previous holder notice that its connection is gone. Must ask the main process for small
 * batches with pauses between them, because the main process has leases to renew.
 */
#include "tickler.h"

#include <ev.h>

#include "conn_store.h"
#include "ipc_client.h"
#include "os/clock.h"

/*
 * The times of the rounds of tickle ACKs, counted from the VIP's announcement. If a mover program
 * routes the VIP to this host, the rounds start again once it has done so, because until then the
 * clients' replies go to the old host. Linux answers such a segment only once in 500 ms
 * (tcp_invalid_ratelimit).
 */
static const svip_ms round_ms[TICKLE_ROUNDS] = { 0, 600, 2500, 6000, 15000 };

enum {
	/*
	 * Within this time after the announcement, a previous holder that is alive has sent a new
	 * list, with only the connections that it could not reset.
	 */
	LIST_SETTLED_MS = 2500,
	/*
	 * If the previous holder released the VIP within this time before this node announced it,
	 * the release was orderly. An earlier release may have been an expired lease, which resets
	 * no connections.
	 */
	MOVE_MS = 200,
	/*
	 * The interval of checks while the mover program has not yet routed the VIP to this host.
	 */
	ATTACH_POLL_MS = 1000,
	BATCH_PAUSE_MS = 1,
	/*
	 * The least pause between two rounds, so that instances that move together share one
	 * snapshot.
	 */
	ROUND_PAUSE_MS = 50,
};

static struct {
	struct ev_loop *loop;
	ev_timer timer;
	uint64_t seen; /* the newest history entry that has been examined */
	/* A VIP has been announced since the last snapshot. */
	bool news;
	svip_ms planned;
	size_t n; /* connections in the queue */
	/* How many packets of this round have been sent, and how many it has in all. */
	size_t sent, total;
} t;

static struct conn queue[CONN_LIST_MAX];

static struct progress {
	/* When the VIP was announced. A new value means that it was acquired again. */
	svip_ms announced_at;
	svip_ms from; /* round_ms counts from here */
	/* The number of rounds that have begun. */
	int rounds;
	bool due, logged;
	int queued;
} progress[SVIP_INSTANCES_MAX];

/* ---- one round ---- */

struct round {
	const struct report *r;
	/*
	 * The last VIP that was looked up. It is cached, because the connection lists are sorted by
	 * VIP.
	 */
	struct svip_addr vip;
	/* The instance that has this VIP, if its round is due; otherwise -1. */
	int instance;
};

static int
due_instance(const struct report *r, const struct svip_addr *vip)
{
	CORE_EACH(i, r->core) {
		const struct set_instance *conf = r->slot[i].conf;

		if (progress[i].due && svip_addr_find(vip, conf->address, conf->n_addresses) != -1)
			return i;
	}
	return -1;
}

/*
 * Returns true if the svipd process `incarnation` has just released the VIP in an orderly way, and
 * so has probably reset the connections that it had listed. Returns false after LIST_SETTLED_MS,
 * when its list has only the connections that it could not reset.
 */
static bool
was_reset(const struct report *r, int instance, uint64_t incarnation)
{
	for (int p = 0; p < r->core->conf.n_nodes; p++) {
		const struct peer_instance *said = &r->core->inst[instance].peer[p];
		const struct peer *peer = &r->core->peer[p];

		if (peer->incarnation == incarnation && said->known && !said->holding &&
		    said->state != CORE_FAULT)
			return progress[instance].announced_at - said->released < MOVE_MS &&
			       r->now - progress[instance].announced_at < LIST_SETTLED_MS;
	}
	return false;
}

static void
enqueue(void *ctx, uint64_t incarnation, const struct conn *c)
{
	struct round *round = ctx;

	if (!svip_addr_same(&round->vip, &c->server.addr)) {
		round->vip = c->server.addr;
		round->instance = due_instance(round->r, &round->vip);
	}
	if (round->instance == -1 || t.n == CONN_LIST_MAX ||
	    was_reset(round->r, round->instance, incarnation))
		return;
	queue[t.n++] = *c;
	progress[round->instance].queued++;
}

/*
 * Records whether a round of tickle ACKs is due for the instance. Returns the time of the next
 * check, or SVIP_NEVER.
 */
static svip_ms
advance(const struct report *r, int instance)
{
	const struct slot *slot = &r->slot[instance];
	const struct mover *m = &slot->mover.own;
	const svip_ms from = max_ms(slot->announced_at, m->arrived);
	const svip_ms poll =
	    m->arrived == 0 && mover_away(m) ? r->now + ATTACH_POLL_MS : SVIP_NEVER;
	struct progress *p = &progress[instance];

	if (p->announced_at != slot->announced_at)
		*p = (struct progress){ .announced_at = slot->announced_at };
	if (p->from != from)
		p->rounds = 0;
	p->from = from;
	p->due = false;
	p->queued = 0;
	if (r->core->inst[instance].state != CORE_MASTER || !slot->announced ||
	    slot->tickles_left == 0 || !slot->conf->reset_connections)
		return SVIP_NEVER;
	if (r->now - from > TICKLE_WINDOW_MS)
		return poll;
	for (; p->rounds < TICKLE_ROUNDS; p->rounds++) {
		if (r->now < from + round_ms[p->rounds])
			return min_ms(from + round_ms[p->rounds], poll);
		p->due = true;
	}
	return poll;
}

/* Fills the queue for all instances that are due. */
static void
plan(void)
{
	const struct report *r = ipc_client_report(NULL);

	t.n = t.sent = t.total = 0;
	t.news = r == NULL;
	t.planned = SVIP_NEVER;
	if (r == NULL)
		return;
	CORE_EACH(i, r->core)
		t.planned = min_ms(t.planned, advance(r, i));
	conn_store_each(r->now, enqueue, &(struct round){ .r = r, .instance = -1 });
	t.total = t.n * ARP_ND_TICKLE_VARIANTS;
	CORE_EACH(i, r->core) {
		struct progress *p = &progress[i];

		if (p->queued == 0 || p->logged)
			continue;
		p->logged = true;
		log_notice(
		    "%s: sending tickle ACKs to %d client connection%s of the previous holder",
		    r->slot[i].name, p->queued, p->queued == 1 ? "" : "s");
	}
}

/*
 * Sends the next batch of tickle ACKs. All clients get the first variant of the packet before any
 * gets the second, because most need only the first.
 */
static void
send_batch(void)
{
	struct tickle batch[TICKLE_BATCH];
	size_t n = 0;

	for (; n < TICKLE_BATCH && t.sent < t.total; t.sent++)
		batch[n++] = (struct tickle){ queue[t.sent % t.n], (unsigned)(t.sent / t.n) };
	if (n > 0 && !ipc_client_tickle(batch, n))
		t.sent = t.total;
}

/* ---- timing ---- */

static void
on_send_tickles(struct ev_loop *loop, ev_timer *w, int revents)
{
	if (t.sent == t.total && (t.news || t.planned <= clock_ms()))
		plan();
	send_batch();
	if (t.sent < t.total)
		clock_alarm(loop, w, BATCH_PAUSE_MS);
	else if (t.news || t.planned != SVIP_NEVER)
		clock_alarm(loop, w,
		    t.news ? ROUND_PAUSE_MS : max_ms(t.planned - clock_ms(), ROUND_PAUSE_MS));
}

void
tickler_news(void)
{
	static svip_ms woken = SVIP_LONG_AGO;
	const struct history *h = &ipc_client_snapshot()->history;
	const uint64_t newest = h->number, from = history_from(h, t.seen + 1);
	/* If entries were overwritten, assume an announcement. */
	bool announced = from > t.seen + 1;

	for (uint64_t n = from; n <= newest; n++)
		announced |= history_get(h, n)->step == STEP_ANNOUNCED;
	t.seen = newest;
	if (!announced || t.news)
		return;
	t.news = true;
	if (t.sent == t.total)
		clock_alarm(t.loop, &t.timer, max_ms(woken + ROUND_PAUSE_MS - clock_ms(), 0));
	woken = clock_ms();
}

void
tickler_init(struct ev_loop *loop)
{
	t.loop = loop;
	t.planned = SVIP_NEVER;
	ev_init(&t.timer, on_send_tickles);
	/*
	 * Look for earlier announcements, so that a restarted control process continues their
	 * rounds.
	 */
	tickler_news();
}
