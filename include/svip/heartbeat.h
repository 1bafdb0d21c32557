/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The heartbeat, which each node sends to all others, and its codec. PROTOCOL.md has the byte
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
	HB_WORDS_MAX = 8, /* extension fields (struct hb_word) in one datagram, at most */
};

/* Two of hb_peek()'s error messages. Receivers count these errors separately. */
#define HB_WHY_VERSION "unknown protocol version"
#define HB_WHY_CLUSTER "it belongs to another cluster"

/*
 * Echoes the last heartbeat that the sender received from another node. This proves to that node
 * that the sender's heartbeat is recent, and not a replay.
 */
struct hb_echo {
	uint8_t node[16];     /* the other node's address, IPv4 as ::ffff:a.b.c.d */
	uint64_t incarnation; /* the random id of the other node's process */
	uint64_t sent_us;     /* the echoed heartbeat's timestamp, by the other node's clock */
	/* Time from receiving that heartbeat to sending this echo; UINT32_MAX: too long. */
	uint32_t held_us;
};

/* The sender's state for one instance. */
struct hb_instance {
	uint64_t id;   /* keyless BLAKE2b of the instance's name, 8 bytes */
	uint8_t state; /* enum core_state */
	/* the kernel was told to have the addresses, and hasn't confirmed that they are gone */
	bool holding;
	uint64_t hold_epoch;    /* the epoch of the hold; valid while holding */
	uint32_t lease_left_ms; /* while holding; 0 otherwise */
	/*
	 * The sender's claim, which asks its peers to promise not to hold at this epoch or below.
	 * Both fields are 0 if there is none.
	 */
	uint64_t claim_epoch;
	uint64_t claim_id;
	/* The peer's claim to which the sender has yielded, by making that promise. */
	uint64_t yield_epoch;
	uint64_t yield_id; /* 0: none */
};

/*
 * An extension field, for peers that know its key (not 0). Two of them are encoded as one instance
 * with an unused id.
 */
struct hb_word {
	uint64_t key, value;
};

/*
 * An instance's record may be followed by a second struct hb_instance, for holding by the peers'
 * consent (src/core/consent.c). Its id is the instance's id XOR HB_CONSENT. claim_id is the
 * sender's request for consent, and claim_epoch the epoch of the failover that promotes the sender.
 * state is 1 if every node except the holder has granted the request. yield_id is the peer's
 * request that the sender has granted.
 */
#define HB_CONSENT 0x7376697061736b73u /* "svipasks" */

/*
 * Like HB_CONSENT, for a request to keep the addresses without a majority of the Sentinels.
 * claim_epoch is the epoch at which the Sentinels last reported the sender as master. state 1 means
 * that the request in yield_id is refused, not granted.
 */
#define HB_KEEP 0x737669706b656570u /* "svipkeep" */

/*
 * The key of the extension field that identifies a pending configuration file (core_file()). Other
 * keys stand for an entry of `sentinels` or an instance.
 */
#define HB_WORD_FILE 0x7376697066696c65u /* "svipfile" */

struct heartbeat {
	uint64_t cluster;     /* keyless BLAKE2b of the cluster's name, 8 bytes */
	uint8_t node[16];     /* sender's address as in `nodes`, IPv4 as ::ffff:a.b.c.d */
	uint64_t incarnation; /* a random id of the sender's process, never 0 */
	/* Counts this process's heartbeats; copies of one heartbeat share a number. */
	uint64_t sequence;
	/* The sender's clock_us(); not a time of day, and meaningless on other hosts. */
	uint64_t sent_us;
	uint32_t version; /* program version, major << 16 | minor << 8 | patch */
	uint32_t lease_ms;
	uint32_t guard_ms;
	uint64_t serial; /* the serial number of the sender's configuration */
	/* Hash of the safety-relevant settings: PROTOCOL.md. */
	uint8_t digest_safety[SVIP_DIGEST_LEN];
	uint8_t digest_all[SVIP_DIGEST_LEN];
	/* The sender is changing its configuration: the old and the next one are both active. */
	bool joint;
	/* The next configuration's digest_safety; read only if `joint` is set. */
	uint8_t digest_next[SVIP_DIGEST_LEN];
	bool maintenance;
	bool observe; /* the sender only observes, and never adds or removes an address */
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
