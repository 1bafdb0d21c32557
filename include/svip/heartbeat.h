/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The heartbeat, which each node sends to all others, and its codec. doc/PROTOCOL.md has the byte
 * layout. Each datagram is self-contained.
 */
#ifndef SVIP_HEARTBEAT_H
#define SVIP_HEARTBEAT_H

#include <svip/types.h>

enum {
	HB_VERSION = 1,
	HB_SIZE_MAX = 1200,    /* bytes of a datagram, tag included */
	HB_TAG_LEN = 32,       /* keyed BLAKE2b over all bytes before it */
	HB_INSTANCES_MAX = 20, /* instances in one datagram, at most */
	HB_ECHOES_MAX = 2 * SVIP_NODES_MAX,
	HB_WORDS_MAX = 8, /* in one datagram */
};

/* Two of hb_peek()'s reasons, which receivers count apart. */
#define HB_WHY_VERSION "unknown protocol version"
#define HB_WHY_CLUSTER "it belongs to another cluster"

/* What the sender last heard from another node; proves to that node that the sender is alive
 * now. */
struct hb_echo {
	uint8_t node[16];     /* the other node's address, IPv4 as ::ffff:a.b.c.d */
	uint64_t incarnation; /* of the other node's process */
	uint64_t sent_us;     /* the other node's own time stamp of the datagram heard */
	uint32_t held_us;     /* time between hearing it and sending this; UINT32_MAX: longer */
};

/* One instance, as the sender sees itself. */
struct hb_instance {
	uint64_t id;   /* keyless BLAKE2b of the instance's name, 8 bytes */
	uint8_t state; /* enum core_state */
	/* the kernel was told to have the addresses, and hasn't confirmed that they are gone */
	bool holding;
	uint64_t hold_epoch;    /* while holding */
	uint32_t lease_left_ms; /* while holding; 0 otherwise */
	uint64_t claim_epoch;   /* 0 with claim_id 0: no claim */
	uint64_t claim_id;
	uint64_t yield_epoch; /* the claim that the sender has yielded to; ids are unique */
	uint64_t yield_id;    /* 0: none */
};

/*
 * An extension field, for peers that know its key (not 0). Two of them are encoded as one instance
 * with an unused id, so that svipd 0.1.0 skips them.
 */
struct hb_word {
	uint64_t key, value;
};

/*
 * An instance's record may be followed by a second one, for consent (src/core/consent.c). Its id is
 * the instance's XOR this value, which is unknown to 0.1.0 and so skipped. claim_id is the sender's
 * request, and claim_epoch the epoch of its failover. state is 1 if only a holder has not granted
 * it. yield_id is the request that the sender has granted.
 */
#define HB_CONSENT 0x7376697061736b73u /* "svipasks" */

/*
 * The same for a request to keep the addresses, which 0.2.0 must skip, too. claim_epoch is the
 * epoch at which the sender was last named. state 1 means that yield_id is refused, not granted.
 */
#define HB_KEEP 0x737669706b656570u /* "svipkeep" */

/*
 * The key of core_file()'s extension field. Other keys stand for an entry of `sentinels` or an
 * instance.
 */
#define HB_WORD_FILE 0x7376697066696c65u /* "svipfile" */

struct heartbeat {
	uint64_t cluster;     /* keyless BLAKE2b of the cluster's name, 8 bytes */
	uint8_t node[16];     /* sender's address as in `nodes`, IPv4 as ::ffff:a.b.c.d */
	uint64_t incarnation; /* random at start of the process, never 0 */
	uint64_t sequence;    /* of this process, counts up with each datagram's content */
	uint64_t sent_us;     /* clock_us() there: no time of day, means nothing on other hosts */
	uint32_t version;     /* program version, major << 16 | minor << 8 | patch */
	uint32_t lease_ms;
	uint32_t guard_ms;
	uint64_t serial;                        /* of the configuration */
	uint8_t digest_safety[SVIP_DIGEST_LEN]; /* of its safety part: doc/PROTOCOL.md */
	uint8_t digest_all[SVIP_DIGEST_LEN];
	bool joint; /* the sender is changing its configuration, and both are active */
	/* the next digest_safety, when joint; else not read */
	uint8_t digest_next[SVIP_DIGEST_LEN];
	bool maintenance;
	bool observe; /* the sender touches nothing */
	bool leaving; /* the sender is stopping cleanly */
	int n_echoes;
	struct hb_echo echo[HB_ECHOES_MAX];
	int n_instances;
	struct hb_instance instance[HB_INSTANCES_MAX];
	int n_words;
	struct hb_word word[HB_WORDS_MAX];
};

/*
 * Returns how many instances fit into a datagram beside n_echoes echoes: 1 to HB_INSTANCES_MAX. Two
 * extension fields take the room of one instance. The echoes must be for at most SVIP_NODES_MAX
 * nodes, and grouped by node.
 */
int hb_instances_fit(int n_echoes, bool joint);

/* Adds an extension field. Returns false if there is no room. */
bool hb_say(struct heartbeat *, uint64_t key, uint64_t value);

/* Writes the datagram without its tag; key_id goes into the header. Returns its length in bytes
 * (the tag's HB_TAG_LEN bytes follow there), or 0 when it does not fit into size. */
size_t hb_encode(const struct heartbeat *, uint8_t key_id, uint8_t *out, size_t size);

/*
 * Decodes a datagram whose tag has been verified and removed. In version 1 nothing may follow the
 * last instance. Returns false and sets *why to a constant string if it is invalid.
 */
bool hb_decode(const uint8_t *in, size_t len, struct heartbeat *, const char **why);

/*
 * Checks only the magic, version and cluster, which needs no key. Returns false and sets *why if
 * one is wrong.
 */
bool hb_peek(const uint8_t *in, size_t len, uint64_t cluster, const char **why);

#endif
