/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Encodes and decodes heartbeats exactly as in PROTOCOL.md. The decoder refuses, with a
 * constant message, anything that the encoder would not have written.
 *
 *   header 112, or 128 when joint | n_echoes × (21, or 37 with the node's address) |
 *   n_instances × 56 | tag 32
 */
#include <svip/heartbeat.h>

#include <string.h>

#include <svip/core.h>

#include "cursor.h"

enum {
	HEADER_LEN = 112,
	NEXT_LEN = SVIP_DIGEST_LEN, /* the second digest, during a configuration change */
	ECHO_LEN = 21,              /* an echo for the same node as the previous echo */
	ECHO_NODE_LEN = 37,         /* an echo that includes the node's address */
	INSTANCE_LEN = 56,

	FLAG_MAINTENANCE = 0x0001,
	FLAG_OBSERVE = 0x0002,
	FLAG_LEAVING = 0x0004,
	FLAG_JOINT = 0x0008,
	FLAGS_KNOWN = FLAG_MAINTENANCE | FLAG_OBSERVE | FLAG_LEAVING | FLAG_JOINT,

	ECHO_SAME_NODE = 0x01,
	INSTANCE_HOLDING = 0x01,
};

/*
 * A reserved instance id (ASCII "svipword"). A record with this id carries extension fields instead
 * of an instance.
 */
#define WORDS_ID 0x73766970776f7264u

static const uint8_t magic[4] = { 'S', 'V', 'I', 'P' };

/* The most bytes that n echoes take: only the first of each node has the node's address. */
#define ECHOES_LEN(n)                                                                              \
	((int)(n) <= (int)SVIP_NODES_MAX                                                           \
	        ? (n)*ECHO_NODE_LEN                                                                \
	        : SVIP_NODES_MAX * ECHO_NODE_LEN + ((n)-SVIP_NODES_MAX) * ECHO_LEN)

_Static_assert(
    HEADER_LEN + NEXT_LEN + ECHOES_LEN(HB_ECHOES_MAX) + INSTANCE_LEN + HB_TAG_LEN <= HB_SIZE_MAX,
    "however many echoes there are, one instance must fit, else a sender would never get done");
_Static_assert(HB_INSTANCES_MAX <= UINT8_MAX && HB_ECHOES_MAX <= UINT8_MAX, "counts are one byte");

int
hb_instances_fit(int n_echoes, bool joint)
{
	int header = HEADER_LEN + (joint ? NEXT_LEN : 0);
	int fit = (HB_SIZE_MAX - HB_TAG_LEN - header - ECHOES_LEN(n_echoes)) / INSTANCE_LEN;

	return fit < HB_INSTANCES_MAX ? fit : HB_INSTANCES_MAX;
}

bool
hb_say(struct heartbeat *hb, uint64_t key, uint64_t value)
{
	if (key == 0 || hb->n_words == HB_WORDS_MAX ||
	    hb->n_instances + hb->n_words / 2 + 1 > hb_instances_fit(hb->n_echoes, hb->joint))
		return false;
	hb->word[hb->n_words++] = (struct hb_word){ key, value };
	return true;
}

/* ---- struct to bytes ---- */

static int
word_records(const struct heartbeat *hb)
{
	return (hb->n_words + 1) / 2;
}

static void
put_header(struct cursor *c, const struct heartbeat *hb, uint8_t key_id)
{
	int flags = (hb->maintenance ? FLAG_MAINTENANCE : 0) | (hb->observe ? FLAG_OBSERVE : 0) |
	            (hb->leaving ? FLAG_LEAVING : 0) | (hb->joint ? FLAG_JOINT : 0);

	cursor_put(c, magic, sizeof(magic));
	cursor_put8(c, HB_VERSION);
	cursor_put8(c, key_id);
	cursor_put16(c, (uint16_t)flags);
	cursor_put64(c, hb->cluster);
	cursor_put(c, hb->node, sizeof(hb->node));
	cursor_put64(c, hb->incarnation);
	cursor_put64(c, hb->sequence);
	cursor_put64(c, hb->sent_us);
	cursor_put32(c, hb->version);
	cursor_put32(c, hb->lease_ms);
	cursor_put32(c, hb->guard_ms);
	cursor_put64(c, hb->serial);
	cursor_put(c, hb->digest_safety, SVIP_DIGEST_LEN);
	cursor_put(c, hb->digest_all, SVIP_DIGEST_LEN);
	cursor_put8(c, (uint8_t)hb->n_echoes);
	cursor_put8(c, (uint8_t)(hb->n_instances + word_records(hb)));
	cursor_put16(c, 0);
	if (hb->joint)
		cursor_put(c, hb->digest_next, SVIP_DIGEST_LEN);
}

static bool
same_node(const struct heartbeat *hb, int i)
{
	/* cppcheck-suppress arrayIndexOutOfBoundsCond ; i < n_echoes <= HB_ECHOES_MAX */
	return i > 0 && memcmp(hb->echo[i].node, hb->echo[i - 1].node, 16) == 0;
}

static void
put_echo(struct cursor *c, const struct hb_echo *e, bool same)
{
	cursor_put8(c, same ? ECHO_SAME_NODE : 0);
	if (!same)
		cursor_put(c, e->node, sizeof(e->node));
	cursor_put64(c, e->incarnation);
	cursor_put64(c, e->sent_us);
	cursor_put32(c, e->held_us);
}

static void
put_instance(struct cursor *c, const struct hb_instance *in)
{
	cursor_put64(c, in->id);
	cursor_put8(c, in->state);
	cursor_put8(c, in->holding ? INSTANCE_HOLDING : 0);
	cursor_put16(c, 0);
	cursor_put32(c, in->holding ? in->lease_left_ms : 0);
	cursor_put64(c, in->holding ? in->hold_epoch : 0);
	cursor_put64(c, in->claim_id != 0 ? in->claim_epoch : 0);
	cursor_put64(c, in->claim_id);
	cursor_put64(c, in->yield_id != 0 ? in->yield_epoch : 0);
	cursor_put64(c, in->yield_id);
}

static void
put_words(struct cursor *c, const struct heartbeat *hb)
{
	for (int i = 0; i < hb->n_words; i += 2) {
		struct hb_instance in = { .id = WORDS_ID,
			.claim_id = hb->word[i].key,
			.claim_epoch = hb->word[i].value };

		if (i + 1 < hb->n_words) {
			in.yield_id = hb->word[i + 1].key;
			in.yield_epoch = hb->word[i + 1].value;
		}
		put_instance(c, &in);
	}
}

size_t
hb_encode(const struct heartbeat *hb, uint8_t key_id, uint8_t *out, size_t size)
{
	struct cursor c;

	if (size > HB_SIZE_MAX)
		size = HB_SIZE_MAX;
	if (size < HB_TAG_LEN || hb->n_echoes < 0 || hb->n_echoes > HB_ECHOES_MAX ||
	    hb->n_instances < 0 || hb->n_words < 0 || hb->n_words > HB_WORDS_MAX ||
	    hb->n_instances + word_records(hb) > HB_INSTANCES_MAX)
		return 0;
	cursor_write(&c, out, size - HB_TAG_LEN);
	put_header(&c, hb, key_id);
	for (int i = 0; i < hb->n_echoes; i++)
		put_echo(&c, &hb->echo[i], same_node(hb, i));
	for (int i = 0; i < hb->n_instances; i++)
		put_instance(&c, &hb->instance[i]);
	put_words(&c, hb);
	return c.bad ? 0 : c.at;
}

/* ---- bytes to struct: each get_…() returns what is wrong with its part, or NULL ---- */

/*
 * Reads the first 16 bytes of a heartbeat, which have the same layout in every version. Returns an
 * error message, or NULL.
 */
static const char *
get_start(struct cursor *c, uint16_t *flags, uint64_t *cluster)
{
	uint8_t m[sizeof(magic)], version;

	cursor_get(c, m, sizeof(m));
	version = cursor_get8(c);
	cursor_skip(c, 1); /* the key id is unused, as the tag is checked with all keys */
	*flags = cursor_get16(c);
	*cluster = cursor_get64(c);
	return memcmp(m, magic, sizeof(m)) != 0 ? "not an svipd heartbeat"
	       : c->bad                         ? "shorter than its header"
	       : version != HB_VERSION          ? HB_WHY_VERSION
	                                        : NULL;
}

bool
hb_peek(const uint8_t *in, size_t len, uint64_t cluster, const char **why)
{
	struct cursor c;
	uint16_t flags;
	uint64_t told;

	cursor_read(&c, in, len);
	*why = get_start(&c, &flags, &told);
	if (*why == NULL && told != cluster)
		*why = HB_WHY_CLUSTER;
	return *why == NULL;
}

static const char *
get_header(struct cursor *c, struct heartbeat *hb)
{
	uint16_t flags, reserved;
	const char *why = get_start(c, &flags, &hb->cluster);

	if (why != NULL)
		return why;
	cursor_get(c, hb->node, sizeof(hb->node));
	hb->incarnation = cursor_get64(c);
	hb->sequence = cursor_get64(c);
	hb->sent_us = cursor_get64(c);
	hb->version = cursor_get32(c);
	hb->lease_ms = cursor_get32(c);
	hb->guard_ms = cursor_get32(c);
	hb->serial = cursor_get64(c);
	cursor_get(c, hb->digest_safety, SVIP_DIGEST_LEN);
	cursor_get(c, hb->digest_all, SVIP_DIGEST_LEN);
	hb->n_echoes = cursor_get8(c);
	hb->n_instances = cursor_get8(c);
	reserved = cursor_get16(c);
	hb->maintenance = (flags & FLAG_MAINTENANCE) != 0;
	hb->observe = (flags & FLAG_OBSERVE) != 0;
	hb->leaving = (flags & FLAG_LEAVING) != 0;
	hb->joint = (flags & FLAG_JOINT) != 0;
	if (hb->joint)
		cursor_get(c, hb->digest_next, SVIP_DIGEST_LEN);
	return c->bad                               ? "shorter than its header"
	       : (flags & ~FLAGS_KNOWN) != 0        ? "unknown flag in the header"
	       : reserved != 0                      ? "reserved bytes of the header aren't zero"
	       : hb->incarnation == 0               ? "incarnation is zero"
	       : hb->n_echoes > HB_ECHOES_MAX       ? "too many echoes"
	       : hb->n_instances > HB_INSTANCES_MAX ? "too many instances"
	                                            : NULL;
}

static const char *
get_echo(struct cursor *c, struct heartbeat *hb, int i)
{
	struct hb_echo *e = &hb->echo[i];
	uint8_t flags = cursor_get8(c);
	bool same = (flags & ECHO_SAME_NODE) != 0;

	if ((flags & ~ECHO_SAME_NODE) != 0)
		return "unknown flag in an echo";
	if (same && i == 0)
		return "the first echo has no node";
	if (same)
		memcpy(e->node, hb->echo[i - 1].node, sizeof(e->node));
	else
		cursor_get(c, e->node, sizeof(e->node));
	e->incarnation = cursor_get64(c);
	e->sent_us = cursor_get64(c);
	e->held_us = cursor_get32(c);
	return c->bad                      ? "truncated in the echoes"
	       : e->incarnation == 0       ? "incarnation in an echo is zero"
	       : !same && same_node(hb, i) ? "an echo repeats its node"
	                                   : NULL;
}

static const char *
get_instance(struct cursor *c, struct hb_instance *in)
{
	uint8_t flags;
	uint16_t reserved;

	in->id = cursor_get64(c);
	in->state = cursor_get8(c);
	flags = cursor_get8(c);
	reserved = cursor_get16(c);
	in->holding = (flags & INSTANCE_HOLDING) != 0;
	in->lease_left_ms = cursor_get32(c);
	in->hold_epoch = cursor_get64(c);
	in->claim_epoch = cursor_get64(c);
	in->claim_id = cursor_get64(c);
	in->yield_epoch = cursor_get64(c);
	in->yield_id = cursor_get64(c);
	return c->bad                             ? "truncated in the instances"
	       : in->state > CORE_FAULT           ? "unknown state of an instance"
	       : (flags & ~INSTANCE_HOLDING) != 0 ? "unknown flag in an instance"
	       : reserved != 0                    ? "reserved bytes of an instance aren't zero"
	       : !in->holding && (in->lease_left_ms != 0 || in->hold_epoch != 0)
	           ? "a lease or an epoch from a node that does not hold the VIP"
	       : in->claim_id == 0 && in->claim_epoch != 0 ? "a claim without an id"
	       : in->yield_id == 0 && in->yield_epoch != 0 ? "a yield without an id"
	                                                   : NULL;
}

static const char *
get_instances(struct cursor *c, struct heartbeat *hb)
{
	const char *why = NULL;
	int n = hb->n_instances;

	hb->n_instances = 0;
	for (int i = 0; i < n && why == NULL; i++) {
		struct hb_instance *in = &hb->instance[hb->n_instances];

		why = get_instance(c, in);
		if (in->id != WORDS_ID) {
			hb->n_instances++;
			continue;
		}
		(void)hb_say(hb, in->claim_id, in->claim_epoch);
		(void)hb_say(hb, in->yield_id, in->yield_epoch);
	}
	return why;
}

bool
hb_decode(const uint8_t *in, size_t len, struct heartbeat *hb, const char **why)
{
	struct cursor c;

	memset(hb, 0, sizeof(*hb));
	cursor_read(&c, in, len);
	*why = len > HB_SIZE_MAX - HB_TAG_LEN ? "too long" : get_header(&c, hb);
	for (int i = 0; i < hb->n_echoes && *why == NULL; i++)
		*why = get_echo(&c, hb, i);
	if (*why == NULL)
		*why = get_instances(&c, hb);
	if (*why == NULL && cursor_left(&c) != 0)
		*why = "bytes after the last instance";
	return *why == NULL;
}
