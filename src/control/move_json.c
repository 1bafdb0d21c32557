/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Encodes and decodes the records of VIP moves. In the history file, "moves" must have only the
 * records that users should see. The others go into "masters".
 */
#include "move_json.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "util/text.h"

enum { FORMAT = 1, FRAME_BYTES = 64 };
/* The largest time that is accepted, so that sums and differences of times cannot overflow. */
#define TIME_MAX (INT64_MAX / 4)

static const char *const whys[MOVE_WHYS] = {
	[MOVE_FOUND] = "first-seen",
	[MOVE_OBSERVED] = "observed",
	[MOVE_STARTED] = "svipd-started",
	[MOVE_UNKNOWN] = "unknown",
	[MOVE_SWITCHOVER] = "switchover",
	[MOVE_NO_QUORUM] = "no-quorum",
	[MOVE_RECONFIGURED] = "reconfigured",
	[MOVE_MASTER_DOWN] = "master-down",
	[MOVE_SENTINELS_RESET] = "sentinels-reset",
	[MOVE_ADDRESS_LOST] = "address-lost",
	[MOVE_LINK_DOWN] = "link-down",
	[MOVE_REDIS_DOWN] = "redis-down",
	[MOVE_SVIPD_SILENT] = "svipd-silent",
	[MOVE_HOST_DOWN] = "host-down",
	[MOVE_SVIPD_STOPPED] = "svipd-stopped",
};

static const char *const handovers[MOVE_HANDOVERS] = {
	[MOVE_BY_STOP] = "stop",
	[MOVE_BY_OPERATOR] = "operator",
	[MOVE_BY_FORCE] = "forced",
};

/* ---- encoding ---- */

static json_t *
number(int64_t n)
{
	return n >= 0 ? json_integer(n) : json_null();
}

/* Sets an optional member, which is left out while it is 0. */
static void
put_time(json_t *j, const char *key, int64_t value)
{
	if (value > 0)
		json_object_set_new(j, key, json_integer(value));
}

static void
put_flag(json_t *j, const char *key, bool value)
{
	if (value)
		json_object_set_new(j, key, json_true());
}

static const char *
hex(uint64_t n)
{
	return text_of("%" PRIx64, n);
}

/*
 * Returns the name of the move's cause. If no node has recorded a fault but auto-failover requested
 * the move, the cause is that request's trigger.
 */
static const char *
why_word(const struct move_entry *e)
{
	const struct move *m = &e->move;

	if (m->legacy)
		return whys[m->why];
	if (m->observed)
		return whys[MOVE_OBSERVED];
	if (m->trigger != TRIGGER_NONE && m->why <= MOVE_SWITCHOVER)
		return trigger_word(m->trigger);
	return whys[m->why == MOVE_FOUND && !e->first ? MOVE_UNKNOWN : m->why];
}

static json_t *
common(const struct move_entry *e)
{
	const struct move *m = &e->move;
	json_t *j = json_pack("{s:I, s:s, s:s?, s:s, s:s, s:o}", "time_us", (json_int_t)m->wall_us,
	    "name", m->name, "from", e->from.family != 0 ? text_addr(&e->from) : NULL, "to",
	    text_addr(&m->to), "why", why_word(e), "gap_ms", number(m->gap_ms));

	if (m->gap_ms < 0)
		put_time(j, "gap_max_ms", m->gap_max_ms);
	/* A stop soon after an automatic failover was not its reason. */
	if (m->handover > (m->trigger != TRIGGER_NONE ? MOVE_BY_STOP : MOVE_NO_HANDOVER))
		json_object_set_new(j, "handover", json_string(handovers[m->handover]));
	put_time(j, "hung_ms", m->hung_ms);
	put_time(j, "refused_ms", m->refused_ms);
	if (m->trigger != TRIGGER_NONE) {
		json_object_set_new(j, "requested_by", json_string(text_addr(&m->requested_by)));
		json_object_set_new(j, "trigger", json_string(trigger_word(m->trigger)));
	}
	if (!m->legacy)
		json_object_set_new(j, "epoch", json_integer((json_int_t)(m->epoch & INT64_MAX)));
	return j;
}

/* Adds the time in which clients could not write, and which kind of bound that is. */
static void
put_outage(json_t *j, const struct move *m)
{
	svip_ms before = max_ms(m->unwritable_ms, m->hung_ms), ms = -1;
	const char *bound = NULL;

	if (m->gap_ms >= 0) {
		ms = before + m->gap_ms + m->refused_ms;
		/*
		 * A holder that has fallen silent has nothing to add to what its peers saw. But if
		 * the same process resumes, its Redis may have stalled before the lease ended.
		 */
		if (!m->measured && ((m->resumed && m->stamp_ms != 0) ||
		                        (m->why != MOVE_HOST_DOWN && m->why != MOVE_SVIPD_SILENT)))
			bound = "lower";
	} else if (m->gap_max_ms > 0) {
		ms = m->gap_max_ms + m->refused_ms;
		bound = "upper";
	} else if (m->refused_ms > 0) {
		ms = m->refused_ms;
		bound = "lower";
	}
	json_object_set_new(j, "outage_ms", number(ms));
	json_object_set_new(j, "outage_bound", json_pack("s?", bound));
}

json_t *
move_json_line(const struct move_entry *e)
{
	const struct loss *l = &e->loss;
	json_t *j = common(e);
	bool counted =
	    l->verdict == LOSS_NONE || l->verdict == LOSS_NONE_KNOWN || l->verdict == LOSS_CERTAIN;

	put_outage(j, &e->move);
	/*
	 * A restart that has no verdict may have lost anything. A new cluster had nothing to lose.
	 */
	if (!e->replaces && (!e->move.restarted || e->first))
		return j;
	json_object_set_new(j, "loss", json_string(loss_word(l->verdict)));
	json_object_set_new(j, "loss_text", json_string(loss_text(l)));
	json_object_set_new(j, "lost_bytes", number(counted ? (int64_t)l->bytes : -1));
	json_object_set_new(j, "lost_ms", number(l->ms));
	json_object_set_new(j, "loss_final", json_boolean(l->final || l->verdict == LOSS_NONE));
	if (l->verdict == LOSS_RESTART) {
		json_object_set_new(j, "keys_left", number((int64_t)l->restart.keys_left));
		json_object_set_new(j, "keys_before", number((int64_t)l->restart.keys_before));
	}
	return j;
}

static json_t *
links(const struct loss_links *all)
{
	json_t *j = json_array();

	for (const struct loss_link *l = all->link; l < all->link + LOSS_LINKS && l->replid != 0;
	     l++)
		json_array_append_new(j, json_pack("[s, s, I]", hex(l->replid),
		                             hex(l->parent.replid), (json_int_t)l->parent.offset));
	return j;
}

static void
put_end(json_t *j, const char *key, const struct loss_end *end, int64_t us)
{
	if (end->replid != 0)
		json_object_set_new(j, key,
		    json_pack("[s, I, I, I, b, I]", hex(end->replid), (json_int_t)end->least,
		        (json_int_t)end->most, (json_int_t)end->rate, end->final, (json_int_t)us));
}

static json_t *
record(const struct move_entry *e)
{
	const struct move *m = &e->move;
	json_t *j = common(e);

	if (m->legacy)
		return j;
	json_object_set_new(j, "seen",
	    json_pack("[s, b, b, s, I]", whys[m->why], m->held, m->resumed, hex(m->process),
	        (json_int_t)m->stamp_ms));
	if (m->fork.replid != 0)
		json_object_set_new(j, "fork",
		    json_pack("[s, I]", hex(m->fork.replid), (json_int_t)m->fork.offset));
	put_flag(j, "has_keys", m->has_keys);
	put_flag(j, "rejected", m->rejected);
	put_time(j, "lacked_ms", m->lacked_ms);
	put_time(j, "reset_us", m->reset_us);
	put_flag(j, "observed", m->observed);
	put_time(j, "unwritable_ms", m->unwritable_ms);
	put_flag(j, "measured", m->measured);
	put_end(j, "end", &m->end, m->end_us);
	if (m->end.least == 0)
		put_end(j, "written", &m->written, m->written_us);
	if (m->in_sync_us != 0)
		json_object_set_new(
		    j, "in_sync", json_pack("[s, I]", hex(m->in_sync), (json_int_t)m->in_sync_us));
	if (m->links.link[0].replid != 0)
		json_object_set_new(j, "links", links(&m->links));
	put_flag(j, "restarted", m->restarted);
	if (m->restart.happened)
		json_object_set_new(j, "restart",
		    json_pack("[I, I]", (json_int_t)m->restart.keys_left,
		        (json_int_t)m->restart.keys_before));
	return j;
}

/* Returns the times, or none of them if they need more than `size` bytes. */
static json_t *
last_held(const struct move_list *l, size_t size)
{
	json_t *j = json_object();

	for (const struct last_held *h = l->last_held; h < l->last_held + SVIP_INSTANCES_MAX; h++) {
		if (h->wall_us > 0)
			json_object_set_new(j, h->name, number(h->wall_us));
	}
	if (json_dumpb(j, NULL, 0, JSON_COMPACT) > size)
		json_object_clear(j);
	return j;
}

char *
move_json_write(const struct move_list *l, size_t size, bool for_peer)
{
	json_t *lines = json_array(), *others = json_array(), *file;
	json_t *held = for_peer ? NULL : last_held(l, size / 2);
	size_t used = FRAME_BYTES + (held != NULL ? json_dumpb(held, NULL, 0, JSON_COMPACT) : 0);
	char *text;

	for (int i = l->n; i-- > 0 && used <= size;) {
		const struct move_entry *e = &l->entry[i];
		json_t *j;

		if (for_peer && e->move.legacy)
			continue;
		j = record(e);
		used += json_dumpb(j, NULL, 0, JSON_COMPACT) + 1;
		if (used <= size)
			json_array_insert(e->shown ? lines : others, 0, j);
		json_decref(j);
	}
	file = json_pack("{s:i, s:o, s:o, s:o*}", "format", FORMAT, "moves", lines, "masters",
	    others, "last_held_us", held);
	text = json_dumps(file, JSON_COMPACT);
	json_decref(file);
	return text;
}

/* ---- decoding ---- */

static enum move_why
why_of(const char *word)
{
	for (int why = 0; why < MOVE_WHYS; why++) {
		if (strcmp(whys[why], word) == 0)
			return (enum move_why)why;
	}
	return MOVE_UNKNOWN;
}

static bool
get_address(const json_t *j, const char *key, struct svip_addr *out)
{
	const char *text = json_string_value(json_object_get(j, key));

	if (text != NULL && svip_addr_parse(text, out))
		return true;
	memset(out, 0, sizeof(*out));
	return false;
}

/* Returns a time or a duration, or 0 if it is missing or out of range. */
static int64_t
get_time(const json_t *j, const char *key)
{
	json_int_t value = json_integer_value(json_object_get(j, key));

	return value > 0 && value <= TIME_MAX ? value : 0;
}

static void
get_request(const json_t *j, struct move *m)
{
	const char *word = json_string_value(json_object_get(j, "trigger")) ?: "";
	const char *handover = json_string_value(json_object_get(j, "handover")) ?: "";

	for (int k = MOVE_NO_HANDOVER + 1; k < MOVE_HANDOVERS; k++) {
		if (strcmp(handovers[k], handover) == 0)
			m->handover = (enum move_handover)k;
	}
	for (int k = TRIGGER_NONE + 1; k < TRIGGER_KINDS; k++) {
		if (strcmp(trigger_word((enum trigger_kind)k), word) == 0 &&
		    get_address(j, "requested_by", &m->requested_by))
			m->trigger = (enum trigger_kind)k;
	}
}

static void
get_end(json_t *j, const char *key, struct loss_end *end, int64_t *end_us)
{
	json_int_t least, most, rate, us;
	const char *replid;
	int final;

	if (json_unpack(j, "{s:[s, I, I, I, b, I]}", key, &replid, &least, &most, &rate, &final,
	        &us) != 0 ||
	    least < 0 || most < least || rate < 0 || rate > LOSS_RATE_MAX || us < 0)
		return;
	*end = (struct loss_end){ strtoull(replid, NULL, 16), (uint64_t)least, (uint64_t)most,
		(uint32_t)rate, final != 0 };
	*end_us = us;
}

static void
get_positions(json_t *j, struct move *m)
{
	const char *replid, *set;
	json_int_t offset, us;

	if (json_unpack(j, "{s:[s, I]}", "fork", &replid, &offset) == 0 && offset >= 0)
		m->fork = (struct position){ strtoull(replid, NULL, 16), (uint64_t)offset };
	m->rejected = json_is_true(json_object_get(j, "rejected"));
	m->has_keys = json_is_true(json_object_get(j, "has_keys"));
	if (json_unpack(j, "{s:[s, I]}", "in_sync", &set, &us) == 0 && us > 0) {
		m->in_sync = strtoull(set, NULL, 16);
		m->in_sync_us = us;
	}
	get_end(j, "end", &m->end, &m->end_us);
	if (m->end.least == 0)
		get_end(j, "written", &m->written, &m->written_us);
}

static void
get_links(const json_t *j, struct move *m)
{
	for (size_t i = 0; i < LOSS_LINKS; i++) {
		json_t *link = json_array_get(json_object_get(j, "links"), i);
		const char *replid, *parent;
		json_int_t offset;

		if (link != NULL &&
		    json_unpack(link, "[s, s, I]", &replid, &parent, &offset) == 0 && offset >= 0)
			(void)loss_links_add(
			    &m->links, &(struct loss_link){ strtoull(replid, NULL, 16),
			                   { strtoull(parent, NULL, 16), (uint64_t)offset } });
	}
}

static void
get_restart(json_t *j, struct move *m)
{
	json_int_t left, before;

	m->restarted = json_is_true(json_object_get(j, "restarted"));
	if (json_unpack(j, "{s:[I, I]}", "restart", &left, &before) == 0 && left >= 0 &&
	    before >= 0)
		m->restart = (struct loss_restart){ true, (uint64_t)left, (uint64_t)before };
}

static bool
get_record(json_t *j, struct move *m)
{
	const json_t *gap = json_object_get(j, "gap_ms");
	const char *name, *why, *seen, *process;
	json_int_t us, epoch, stamp;
	int held, resumed;

	if (json_unpack(j, "{s:I, s:s, s:s}", "time_us", &us, "name", &name, "why", &why) != 0 ||
	    us < 0 || us > TIME_MAX || svip_name_fault(name) != NULL)
		return false;
	*m = (struct move){ .wall_us = us,
		.legacy = true,
		.why = why_of(why),
		.gap_ms = json_is_integer(gap) ? min_ms(json_integer_value(gap), TIME_MAX) : -1,
		.held = true };
	memcpy(m->name, name, strlen(name));
	(void)get_address(j, "from", &m->from);
	get_request(j, m);
	if (json_unpack(j, "{s:I, s:[s, b, b, s, I]}", "epoch", &epoch, "seen", &seen, &held,
	        &resumed, &process, &stamp) == 0 &&
	    epoch >= 0 && stamp >= 0) {
		m->legacy = false;
		m->epoch = (uint64_t)epoch;
		m->why = why_of(seen);
		m->held = held != 0;
		m->resumed = resumed != 0;
		m->process = strtoull(process, NULL, 16);
		m->stamp_ms = stamp;
		m->observed = json_is_true(json_object_get(j, "observed"));
		m->hung_ms = get_time(j, "hung_ms");
		m->unwritable_ms = get_time(j, "unwritable_ms");
		m->measured = json_is_true(json_object_get(j, "measured"));
		m->refused_ms = get_time(j, "refused_ms");
		m->gap_max_ms = get_time(j, "gap_max_ms");
		m->lacked_ms = get_time(j, "lacked_ms");
		m->reset_us = get_time(j, "reset_us");
		get_positions(j, m);
		get_links(j, m);
		get_restart(j, m);
	}
	return get_address(j, "to", &m->to);
}

static int
add_all(struct move_list *l, const json_t *records, bool from_peer)
{
	int news = 0;

	for (size_t i = 0; i < json_array_size(records) && i < MOVE_LIST_MAX; i++) {
		struct move m;

		if (!get_record(json_array_get(records, i), &m))
			continue;
		if (from_peer)
			news += !m.legacy && move_list_add(l, &m);
		else if (l->n < MOVE_LIST_MAX) /* these have been merged already */
			l->entry[l->n++] = (struct move_entry){ .move = m };
	}
	return news;
}

static void
get_last_held(struct move_list *l, json_t *all)
{
	const char *name;
	json_t *value;

	json_object_foreach(all, name, value) {
		struct last_held held = { .wall_us = get_time(all, name) };

		if (svip_name_fault(name) != NULL)
			continue;
		memcpy(held.name, name, strlen(name));
		move_list_note_held(l, &held);
	}
}

int
move_json_read(struct move_list *l, const char *text, size_t len, bool from_peer)
{
	json_t *file = json_loadb(text, len, 0, NULL);
	const json_t *lines = json_object_get(file, "moves");
	int news = -1;

	if (json_integer_value(json_object_get(file, "format")) == FORMAT && json_is_array(lines)) {
		news = add_all(l, lines, from_peer);
		news += add_all(l, json_object_get(file, "masters"), from_peer);
		if (!from_peer)
			get_last_held(l, json_object_get(file, "last_held_us"));
	}
	json_decref(file);
	return news;
}
