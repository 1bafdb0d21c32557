/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Packs each record into the four 64-bit fields that a heartbeat's instance entry has for claim_*
 * and yield_*, and unpacks it. The layouts of released kinds must never change.
 */
#include "record.h"

#include <string.h>

#include "cursor.h"

enum { WRITE_END_PRESENT = 1 << 0, WRITE_END_FINAL = 1 << 1, WRITE_END_RATE_SHIFT = 2 };

enum {
	REQUEST_STATE_MASK = 3,
	REQUEST_UNGUARDED = 1 << 2,
	REQUEST_BEGUN = 1 << 3,
	REQUEST_SEEN_SHIFT = 16,
	REQUEST_AGE_SHIFT = 40,
	REQUEST_AGE_MAX = (1 << 24) - 1,
};

enum {
	REPLICA_PRESENT = 1 << 0,
	REPLICA_LINKED = 1 << 1,
	REPLICA_MASTER = 1 << 2,
	REPLICA_LOADING = 1 << 3,
};

enum { LACK_PRESENT = 1 << 0, LACK_EVERYTHING = 1 << 1 };

#define DURATION_MAX ((uint64_t)1 << 48) /* in ms; arithmetic on times cannot overflow below it */
#define NO_SPAN UINT32_MAX

/*
 * The four 64-bit fields that carry a record, named by their byte offsets in PROTOCOL.md. The
 * heartbeat's encoder clears at24 if at32 is 0, and at40 if at48 is 0.
 */
struct fields {
	uint64_t at24, at32, at40, at48;
};

uint64_t
record_id(enum record_kind kind, uint64_t id)
{
	static const uint64_t masks[RECORD_KINDS] = {
		[RECORD_POSITION] = 0x706f736974696f6eu,  /* "position" */
		[RECORD_STEERING] = 0x7374656572696e67u,  /* "steering" */
		[RECORD_WRITE_END] = 0x7772697465656e64u, /* "writeend" */
		[RECORD_REQUEST] = 0x666f6c6c6f777570u,   /* "followup" */
		[RECORD_CHOSEN] = 0x70726f6d6f746564u,    /* "promoted" */
		[RECORD_CHANGES] = 0x6d6f646966696564u,   /* "modified" */
		[RECORD_REPLICA] = 0x6f776e7265646973u,   /* "ownredis" */
		[RECORD_LACK] = 0x746f6f7374616c65u,      /* "toostale" */
		[RECORD_CONFLICT] = 0x636f6e666c696374u,  /* "conflict" */
		[RECORD_SNAPSHOT] = 0x736e617073686f74u,  /* "snapshot" */
		[RECORD_PAST] = 0x6c6173747365656eu,      /* "lastseen" */
	};

	return id ^ masks[kind];
}

uint64_t
record_get_word_key(enum word_kind kind, uint64_t id)
{
	static const uint64_t masks[WORD_KINDS] = {
		[WORD_CLIENTS] = 0x636c69656e747300u,  /* "clients" */
		[WORD_FAILOVER] = 0x6661696c6f766572u, /* "failover" */
		[WORD_LAG] = 0x7265706c2d6c6167u,      /* "repl-lag" */
		[WORD_MOVER] = 0x6d6f766572000000u,    /* "mover" */
		[WORD_PAUSE] = 0x7376697070617573u,    /* "svippaus" */
		/* The core sends this one, and cannot call wire. */
		[WORD_FILE] = HB_WORD_FILE,
	};

	return id ^ masks[kind];
}

static struct fields
put_position(const struct record_position *p)
{
	return (struct fields){ p->epoch, p->replid, p->offset, (uint64_t)p->age_ms + 1 };
}

static bool
get_position(const struct fields *f, struct record_position *p)
{
	if (f->at48 == 0 || f->at48 >= INT32_MAX)
		return false;
	*p = (struct record_position){ f->at24, f->at32, f->at40, (svip_ms)f->at48 - 1 };
	return true;
}

static struct fields
put_steering(const struct record_steering *s)
{
	return (struct fields){ s->epoch, s->run_id, s->redis, s->flags };
}

static bool
get_steering(const struct fields *f, struct record_steering *s)
{
	*s = (struct record_steering){ f->at24, f->at32, (unsigned)f->at48, f->at40 };
	return true;
}

static struct fields
put_write_end(const struct record_write_end *e)
{
	uint64_t span = e->most - e->least;

	if (e->least == 0 || span > NO_SPAN)
		span = NO_SPAN;
	return (struct fields){ e->epoch, e->replid, e->most,
		span << 32 | e->rate << WRITE_END_RATE_SHIFT | (e->final ? WRITE_END_FINAL : 0u) |
		    WRITE_END_PRESENT };
}

static bool
get_write_end(const struct fields *f, struct record_write_end *e)
{
	uint64_t span = f->at48 >> 32;

	*e = (struct record_write_end){ .epoch = f->at24,
		.replid = f->at32,
		.least = span == NO_SPAN || span > f->at40 ? 0 : f->at40 - span,
		.most = f->at40,
		.rate = (uint32_t)f->at48 >> WRITE_END_RATE_SHIFT,
		.final = (f->at48 & WRITE_END_FINAL) != 0 };
	return e->most <= INT64_MAX;
}

static struct fields
put_request(const struct record_request *r)
{
	uint64_t age = (uint64_t)min_ms(r->age_ms, REQUEST_AGE_MAX);
	uint64_t seen = (uint64_t)min_ms(r->seen_ms, REQUEST_AGE_MAX);

	return (struct fields){ r->epoch, (uint64_t)r->id << 32 | r->leader, r->choices,
		age << REQUEST_AGE_SHIFT | seen << REQUEST_SEEN_SHIFT |
		    (r->begun ? REQUEST_BEGUN : 0u) | (r->unguarded ? REQUEST_UNGUARDED : 0u) |
		    r->state };
}

static bool
get_request(const struct fields *f, struct record_request *r)
{
	*r = (struct record_request){ .state = f->at48 & REQUEST_STATE_MASK,
		.id = (uint32_t)(f->at32 >> 32),
		.leader = (uint32_t)f->at32,
		.epoch = f->at24,
		.choices = f->at40,
		.unguarded = (f->at48 & REQUEST_UNGUARDED) != 0,
		.begun = (f->at48 & REQUEST_BEGUN) != 0,
		.age_ms = (svip_ms)(f->at48 >> REQUEST_AGE_SHIFT),
		.seen_ms = (svip_ms)(f->at48 >> REQUEST_SEEN_SHIFT & REQUEST_AGE_MAX) };
	return r->state != REQUEST_NONE && r->id != 0;
}

static struct fields
put_changes(const struct record_changes *c)
{
	return (struct fields){ c->keys, c->sample, c->end, (uint64_t)(c->quiet_ms + 2) };
}

static bool
get_changes(const struct fields *f, struct record_changes *c)
{
	if (f->at48 == 0 || f->at48 >= DURATION_MAX)
		return false;
	*c = (struct record_changes){ f->at32, f->at24, f->at40, (svip_ms)f->at48 - 2 };
	return true;
}

static struct fields
put_replica(const struct record_replica *r)
{
	return (struct fields){ r->keys, r->replid, r->offset,
		REPLICA_PRESENT | (r->linked ? REPLICA_LINKED : 0u) |
		    (r->master ? REPLICA_MASTER : 0u) | (r->loading ? REPLICA_LOADING : 0u) };
}

static bool
get_replica(const struct fields *f, struct record_replica *r)
{
	*r = (struct record_replica){ .replid = f->at32,
		.offset = f->at40,
		.keys = f->at24,
		.linked = (f->at48 & REPLICA_LINKED) != 0,
		.master = (f->at48 & REPLICA_MASTER) != 0,
		.loading = (f->at48 & REPLICA_LOADING) != 0 };
	return r->replid != 0;
}

/* The 1 keeps the heartbeat's encoder from clearing the replication id. */
static struct fields
put_past(const struct record_past *p)
{
	return (struct fields){ p->replid, 1, p->offset, p->epoch + 1 };
}

static bool
get_past(const struct fields *f, struct record_past *p)
{
	*p = (struct record_past){ .epoch = f->at48 - 1, .replid = f->at24, .offset = f->at40 };
	return f->at32 != 0 && f->at48 != 0;
}

static struct fields
put_lack(const struct record_lack *l)
{
	return (struct fields){ (uint64_t)l->ms, l->incarnation, l->offset,
		LACK_PRESENT | (l->everything ? LACK_EVERYTHING : 0u) };
}

static bool
get_lack(const struct fields *f, struct record_lack *l)
{
	if (f->at24 >= DURATION_MAX)
		return false;
	*l = (struct record_lack){ f->at32, f->at40, (svip_ms)f->at24,
		(f->at48 & LACK_EVERYTHING) != 0 };
	return true;
}

/* The 1 after each half of the address keeps the heartbeat's encoder from clearing that half. */
static struct fields
put_conflict(const struct record_conflict *conflict)
{
	uint8_t bytes[24] = { 0 };
	struct fields f = { .at32 = 1 };
	struct cursor c;

	svip_addr_to6(&conflict->addr, bytes);
	memcpy(&bytes[16], conflict->mac, sizeof(conflict->mac));
	cursor_read(&c, bytes, sizeof(bytes));
	f.at24 = cursor_get64(&c);
	f.at40 = cursor_get64(&c);
	f.at48 = cursor_get64(&c) | 1;
	return f;
}

static bool
get_conflict(const struct fields *f, struct record_conflict *conflict)
{
	uint8_t bytes[24];
	struct cursor c;

	cursor_write(&c, bytes, sizeof(bytes));
	cursor_put64(&c, f->at24);
	cursor_put64(&c, f->at40);
	cursor_put64(&c, f->at48);
	conflict->addr = svip_addr_from6(bytes);
	memcpy(conflict->mac, &bytes[16], sizeof(conflict->mac));
	return f->at32 != 0 && f->at48 != 0;
}

struct hb_instance
record_encode(const struct record *r, uint64_t instance_id)
{
	struct fields f = { 0 };

	switch (r->kind) {
	case RECORD_POSITION:
	case RECORD_CHOSEN:
	case RECORD_SNAPSHOT:
		f = put_position(&r->position);
		break;
	case RECORD_STEERING:
		f = put_steering(&r->steering);
		break;
	case RECORD_REQUEST:
		f = put_request(&r->request);
		break;
	case RECORD_WRITE_END:
		f = put_write_end(&r->write_end);
		break;
	case RECORD_CHANGES:
		f = put_changes(&r->changes);
		break;
	case RECORD_REPLICA:
		f = put_replica(&r->replica);
		break;
	case RECORD_PAST:
		f = put_past(&r->past);
		break;
	case RECORD_LACK:
		f = put_lack(&r->lack);
		break;
	case RECORD_CONFLICT:
		f = put_conflict(&r->conflict);
		break;
	case RECORD_KINDS:
		break;
	}
	return (struct hb_instance){ .id = record_id(r->kind, instance_id),
		.claim_epoch = f.at24,
		.claim_id = f.at32,
		.yield_epoch = f.at40,
		.yield_id = f.at48 };
}

bool
record_decode(enum record_kind kind, const struct hb_instance *in, struct record *r)
{
	const struct fields f = { in->claim_epoch, in->claim_id, in->yield_epoch, in->yield_id };

	r->kind = kind;
	switch (kind) {
	case RECORD_POSITION:
	case RECORD_CHOSEN:
	case RECORD_SNAPSHOT:
		return get_position(&f, &r->position);
	case RECORD_STEERING:
		return get_steering(&f, &r->steering);
	case RECORD_REQUEST:
		return get_request(&f, &r->request);
	case RECORD_WRITE_END:
		return get_write_end(&f, &r->write_end);
	case RECORD_CHANGES:
		return get_changes(&f, &r->changes);
	case RECORD_REPLICA:
		return get_replica(&f, &r->replica);
	case RECORD_PAST:
		return get_past(&f, &r->past);
	case RECORD_LACK:
		return get_lack(&f, &r->lack);
	case RECORD_CONFLICT:
		return get_conflict(&f, &r->conflict);
	case RECORD_KINDS:
		break;
	}
	return false;
}
