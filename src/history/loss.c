/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Finds where a master's writes end, and compares that with the offset of its successor's
 * promotion. Must claim neither a loss nor its absence without proof.
 */
#include "loss.h"

#include <inttypes.h>
#include <string.h>

#include "util/text.h"

enum {
	/*
	 * The size of the "*1 $4 PING" that a master sends its replicas at most once a second. No
	 * write is as short.
	 */
	PING_BYTES = 14,
	HELLO_BYTES = 400, /* largest size of a hello message */
	HELLO_MS = 2000,   /* period of each Sentinel's hello messages */
	WINDOW_MS = 5000,  /* the write rate is averaged over about this span */
	ACK_MS = 1500,     /* replicas acknowledge their offset once a second */
	QUEUE_MS = 500,    /* a Redis that wakes up has run its queue within this time */
};

bool
loss_end_newer(const struct loss_end *a, const struct loss_end *b)
{
	if (a->final != b->final)
		return a->final;
	return a->most != b->most ? a->most > b->most : a->least > b->least;
}

/* ---- samples ---- */

/* Returns the most that the offset can advance in `ms` without client writes. */
static uint64_t
idle_bytes(svip_ms ms, int n_sentinels)
{
	return (uint64_t)((ms / HELLO_MS + 1) * n_sentinels * HELLO_BYTES +
	                  (ms / 1000 + 1) * PING_BYTES);
}

static void
note_write(struct loss_track *t, uint64_t offset, int n_sentinels, svip_ms at)
{
	uint64_t idle = idle_bytes(at - t->at, n_sentinels);
	bool steady = t->end.least != 0 && at - t->written_at < WINDOW_MS;

	/*
	 * Update the rate as a decaying average. Idle time is left out, and a single write after it
	 * must not dominate.
	 */
	if (t->window_ms > WINDOW_MS) {
		t->window_bytes /= 2;
		t->window_ms /= 2;
	}
	t->window_bytes += offset - (steady ? t->end.most : t->offset);
	t->window_ms += max_ms(at - (steady ? t->written_at : t->at), 1);
	t->end.rate = t->window_bytes / (uint64_t)t->window_ms < LOSS_RATE_MAX / 1000
	                  ? (uint32_t)(t->window_bytes * 1000 / (uint64_t)t->window_ms)
	                  : LOSS_RATE_MAX;
	t->end.least = offset - t->offset > idle ? offset - idle : t->offset + 1;
	t->written_at = at;
}

void
loss_track_woke(struct loss_track *t, svip_ms now)
{
	t->queued_until = now + QUEUE_MS;
}

uint64_t
loss_member(const struct svip_addr *addr)
{
	const char *text = text_addr(addr);
	uint64_t hash = svip_hash(text, strlen(text)), bits = 0;

	for (int i = 0; i < 4; i++)
		bits |= UINT64_C(1) << (hash >> 8 * i & 63);
	return bits;
}

static void
note_replicas(struct loss_track *t, const struct replication_info *info, svip_ms at)
{
	struct svip_addr addr;

	if (at >= t->next_due_at) {
		t->due = t->next_due;
		t->next_due = info->offset;
		t->next_due_at = at + ACK_MS;
	}
	t->in_sync_now = 0;
	for (int i = 0; i < info->n && i < REPLICATION_MAX; i++) {
		const struct replication_replica *r = &info->replica[i];

		/* A host name may stand for any replica. */
		if (r->online && r->offset >= t->due)
			t->in_sync_now |=
			    svip_host_addr(&r->host, &addr) ? loss_member(&addr) : UINT64_MAX;
	}
	t->in_sync |= t->in_sync_now;
}

/* Handles a sample that has the same replication id as the last one. */
static void
advance(struct loss_track *t, const struct replication_info *info, int n_sentinels, svip_ms at)
{
	bool wrote = info->changes > t->changes && !info->loading && at >= t->queued_until;

	if (wrote && info->offset > t->offset)
		note_write(t, info->offset, n_sentinels, at);
	/* Without a backlog the offset stands still, and no replica has what follows it. */
	else if (wrote && info->master && info->backlog_from == 0)
		t->end.least = t->end.most = info->offset + 1;
	/*
	 * Assume a write up to here unless the counter of changes rules one out. A snapshot resets
	 * that counter, and may hide a write.
	 */
	if (info->offset > t->end.most &&
	    (info->changes != t->changes || info->saves != t->saves || info->saves == 0))
		t->end.most = info->offset;
	/* A demoted master keeps its id and offset until it has resynchronised. */
	t->end.final = !info->master;
	if (wrote) /* A replica that has left since the last sample may have that write. */
		t->in_sync = t->in_sync_now;
	note_replicas(t, info, at);
}

bool
loss_track_add(
    struct loss_track *t, const struct replication_info *info, int n_sentinels, svip_ms at)
{
	uint64_t process = replication_run_id(info);
	struct dataset now;

	dataset_read(&now, info);
	if (t->end.replid == 0) {
		if (!now.master || now.loading || now.at.replid == 0)
			return false;
		t->end = (struct loss_end){ .replid = now.at.replid, .most = now.at.offset };
	} else if (process != t->process) {
		return false;
	} else if (now.at.replid == t->end.replid && now.at.offset >= t->offset) {
		advance(t, info, n_sentinels, at);
	} else if (!now.master && now.fork.replid == t->end.replid) {
		/*
		 * The old master has resynchronised partially with the new one. Its counter of
		 * changes now includes the new master's writes, so use the offset at which its
		 * replication id changed instead.
		 */
		if (now.fork.offset > t->offset)
			t->end.most = now.fork.offset;
		t->end.final = true;
		return true;
	} else {
		return false;
	}
	t->process = process;
	t->offset = now.at.offset;
	t->changes = info->changes;
	t->saves = info->saves;
	t->at = at;
	return true;
}

/* ---- related replication ids ---- */

bool
loss_links_add(struct loss_links *all, const struct loss_link *link)
{
	if (link->replid == 0 || link->parent.replid == 0)
		return false;
	for (int i = 0; i < LOSS_LINKS; i++) {
		if (all->link[i].replid == link->replid)
			return false;
	}
	for (int i = 0; i < LOSS_LINKS; i++) {
		struct loss_link *at = &all->link[i];

		if (at->replid == 0 || link->parent.offset > at->parent.offset ||
		    (link->parent.offset == at->parent.offset && link->replid > at->replid)) {
			memmove(at + 1, at, (size_t)(LOSS_LINKS - 1 - i) * sizeof(*at));
			*at = *link;
			return true;
		}
	}
	return false;
}

/*
 * Sets *offset to how much of the replication stream `replid` a Redis at `at` has. `used` is the
 * bit set of the links already followed. Returns false if no chain of links connects the two
 * replication ids.
 */
static bool
share_of(const struct loss_links *all, unsigned used, struct position at, uint64_t replid,
    uint64_t *offset)
{
	if (at.replid == replid) {
		*offset = at.offset;
		return true;
	}
	for (int i = 0; i < LOSS_LINKS; i++) {
		const struct loss_link *l = &all->link[i];
		struct position next = l->parent;

		if (at.replid == l->parent.replid)
			next.replid = l->replid;
		else if (at.replid != l->replid)
			continue;
		next.offset = at.offset < next.offset ? at.offset : next.offset;
		if ((used >> i & 1) == 0 && share_of(all, used | 1u << i, next, replid, offset))
			return true;
	}
	return false;
}

/* ---- the verdict ---- */

struct loss
loss_judge(const struct loss_end *end, const struct loss_links *links, const struct position *fork)
{
	struct loss l = { .verdict = LOSS_UNKNOWN, .ms = -1 };
	uint64_t kept;

	if (end->replid == 0 || fork->replid == 0)
		return l;
	if (!share_of(links, 0, *fork, end->replid, &kept)) {
		l.verdict = LOSS_UNRELATED;
	} else if (end->most <= kept || end->most - kept == PING_BYTES) {
		l.verdict = end->final ? LOSS_NONE : LOSS_NONE_KNOWN;
	} else if (end->least <= kept) {
		l.verdict = LOSS_NONE_KNOWN;
	} else {
		l.verdict = LOSS_CERTAIN;
		l.bytes = end->most - kept;
		l.final = end->final;
		if (end->rate != 0 && l.bytes < INT64_MAX / 1000)
			l.ms = (svip_ms)(l.bytes * 1000 / end->rate);
	}
	return l;
}

static struct loss
judge_across_restart(const struct loss_change *c)
{
	struct loss latest = loss_judge(&c->end, &c->links, &c->fork), earlier;
	struct loss_end written = c->written;

	if (c->end.least != 0)
		return latest;
	if (written.replid == 0) {
		/* The old master may have had more before it got its present id. */
		if (latest.verdict == LOSS_NONE && c->fork.replid != c->end.replid)
			latest.verdict = LOSS_NONE_KNOWN;
		return latest;
	}
	written.final = false;
	earlier = loss_judge(&written, &c->links, &c->fork);
	if (written.replid == c->end.replid) /* only svipd has restarted */
		return earlier.verdict == LOSS_CERTAIN ? earlier : latest;
	/* What the old master had lost before the new one copied it is no loss of this change. */
	return c->fork.replid == c->end.replid ? latest : earlier;
}

/*
 * Returns true if the new master was in sync at the last write, and has since taken an id that the
 * old master got by loading a snapshot.
 */
static bool
has_copied_snapshot(const struct loss_change *c)
{
	if (c->written.replid == 0 || !c->in_sync)
		return false;
	for (int i = 0; i < LOSS_LINKS; i++) {
		if (c->links.link[i].replid == c->fork.replid)
			return true;
	}
	return false;
}

struct loss
loss_judge_change(const struct loss_change *c)
{
	struct loss l = judge_across_restart(c);

	if (c->rejected && !loss_alarming(&l))
		return (struct loss){ .verdict = LOSS_UNKNOWN, .ms = -1, .rejected = true };
	l.copied = l.verdict == LOSS_UNRELATED && has_copied_snapshot(c);
	/*
	 * A Redis that restarts from its AOF keeps its data, but not its replication id.
	 * So an unrelated id means a loss only if that Redis is empty, or has missed a write.
	 */
	if (l.verdict != LOSS_UNRELATED || !c->has_keys || l.copied)
		return l;
	if (c->lacked_ms > 0)
		l.ms = c->lacked_ms;
	else if (c->written.replid == 0 || c->in_sync)
		l.verdict = LOSS_UNKNOWN;
	return l;
}

const char *
loss_word(enum loss_verdict verdict)
{
	static const char *const words[] = { [LOSS_UNKNOWN] = "unknown",
		[LOSS_NONE] = "none",
		[LOSS_NONE_KNOWN] = "none-known",
		[LOSS_CERTAIN] = "lost",
		[LOSS_UNRELATED] = "unrelated",
		[LOSS_RESTART] = "restart" };

	return words[verdict];
}

const char *
loss_text(const struct loss *l)
{
	switch (l->verdict) {
	case LOSS_UNKNOWN:
		if (l->unpaused)
			return "writes may be lost: the handover's pause may have expired before the old master was demoted";
		return l->rejected
		           ? "writes may be lost: the new master had rejected replicated commands"
		           : "whether writes were lost is unknown";
	case LOSS_NONE:
		return "nothing was lost";
	case LOSS_NONE_KNOWN:
		return "no loss is known, but the old master's last moments cannot be seen";
	case LOSS_UNRELATED:
		if (l->copied)
			return "the writes since a snapshot were lost: the old master had restarted from it, and the new one had copied that";
		return text_of("%s: the new master was not replicating the old one",
		    l->ms <= 0 ? "any data may be lost"
		               : text_of("at least %s of writes were lost", text_age(l->ms)));
	case LOSS_RESTART:
		return text_of("data was lost in a restart: the master came back with %" PRIu64
		               " keys and older data than a replica, which had %" PRIu64,
		    l->restart.keys_left, l->restart.keys_before);
	case LOSS_CERTAIN:
		break;
	}
	return text_of("%s%" PRIu64 " bytes were lost%s", l->final ? "" : "at least ", l->bytes,
	    l->ms < 0 ? "" : text_of(", about %s of writes", text_age(max_ms(l->ms, 100))));
}
