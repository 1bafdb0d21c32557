/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The records that nodes exchange about an instance besides its state (PROTOCOL.md). Each is
 * encoded as an instance whose id no instance has, so a peer skips unknown kinds. Does no I/O.
 */
#ifndef WIRE_RECORD_H
#define WIRE_RECORD_H

#include <svip/heartbeat.h>

enum record_kind {
	RECORD_POSITION,
	RECORD_STEERING,
	RECORD_WRITE_END,
	RECORD_REQUEST,
	/*
	 * The replication offset of the replica that a RECORD_REQUEST's failover promotes, as a
	 * record_position.
	 */
	RECORD_CHOSEN,
	RECORD_CHANGES, /* must come after RECORD_POSITION, because kinds are sent in this order */
	RECORD_REPLICA,
	RECORD_LACK,
	RECORD_CONFLICT,
	/* What the last snapshot of the sender's master has at least, as a record_position. */
	RECORD_SNAPSHOT,
	RECORD_PAST,
	RECORD_KINDS
};

/* The replication id and offset of the master on the sender's host. */
struct record_position {
	uint64_t epoch;
	uint64_t replid; /* hash of the replication id; not 0 */
	uint64_t offset;
	svip_ms age_ms; /* time since these were requested from Redis */
};

/* Whether the sender can be the target of a failover, and which Redis it wants promoted. */
struct record_steering {
	uint64_t epoch;  /* the config-epoch of the master to be replaced */
	uint64_t run_id; /* hash of the run id of the Redis to promote; 0: none */
	unsigned flags;  /* enum target_flag */
	uint64_t redis; /* hashes of the address by which Sentinel knows the sender's Redis, or 0 */
};

/* Where the clients' writes end in the replication stream of the sender's master. */
struct record_write_end {
	uint64_t epoch, replid;
	uint64_t least; /* a write ends at this offset or later; 0: none is known */
	uint64_t most;  /* no write ends after this offset */
	uint32_t rate;  /* the rate of writes, in bytes a second; below 2^30 */
	bool final;     /* the sender's Redis has since become a replica */
};

/* A failover that some node has requested. failover/request.h explains the fields. */
struct record_request {
	enum record_request_state {
		REQUEST_NONE,
		REQUEST_OPEN,
		REQUEST_PROMOTED,
		REQUEST_ENDED
	} state;
	uint32_t id; /* not 0 */
	uint32_t leader;
	uint64_t epoch, choices;
	bool unguarded, begun;
	svip_ms age_ms;  /* since the request */
	svip_ms seen_ms; /* since the leading Sentinel was last seen in this failover */
};

/* What clients had written when the sample of the last record_position was taken. */
struct record_changes {
	uint64_t sample; /* record_sample_id() of that position */
	uint64_t keys;
	uint64_t end; /* no write ends after this offset */
	svip_ms
	    quiet_ms; /* the last write was at most this much older than the sample; -1: unknown */
};

static inline uint64_t
record_sample_id(uint64_t replid, uint64_t offset)
{
	return (replid ^ offset << 1) | 1;
}

/* The state of the sender's Redis, by which its peers measure what that lacks. */
struct record_replica {
	uint64_t replid; /* not 0 */
	uint64_t offset, keys;
	bool linked, master, loading;
};

/* What the sender knows of its Redis from before that started: see struct dataset_past. */
struct record_past {
	uint64_t epoch;
	uint64_t replid; /* 0: it is unknown how far that Redis had got */
	uint64_t offset;
};

/* The answer to a record_replica of a Redis that lacks more than max-data-loss allows. */
struct record_lack {
	uint64_t incarnation; /* of the svipd process that sent that record */
	uint64_t offset;      /* from that record */
	svip_ms ms;
	bool everything;
};

/* The sender has just seen another machine answer for a virtual address. */
struct record_conflict {
	struct svip_addr addr;
	uint8_t mac[6];
};

struct record {
	enum record_kind kind;
	union {
		struct record_position position;
		struct record_steering steering;
		struct record_write_end write_end;
		struct record_request request;
		struct record_changes changes;
		struct record_replica replica;
		struct record_past past;
		struct record_lack lack;
		struct record_conflict conflict;
	};
};

/* The extension fields of a heartbeat (struct hb_word). Each carries one 64-bit value. */
enum word_kind {
	/* About an instance: */
	WORD_CLIENTS,  /* the result of the sender's client probe, and its node_report */
	WORD_FAILOVER, /* the sender has requested an automatic failover */
	WORD_LAG,      /* the lag of the sender's replica */
	WORD_MOVER,    /* the state of the sender's mover */
	/* About the node: */
	WORD_PAUSE, /* whether auto-failover is paused */
	WORD_FILE,  /* a pending configuration file */
	WORD_KINDS
};

/*
 * Converts an instance's id to the key of its extension field of this kind, or back. For a field
 * about the node, `id` is 0.
 */
uint64_t record_get_word_key(enum word_kind, uint64_t id);

/* Converts an instance's id to the id of its record of this kind, or back. */
uint64_t record_id(enum record_kind, uint64_t id);

/* Encodes a record about the instance with this id. */
struct hb_instance record_encode(const struct record *, uint64_t instance_id);

/* Decodes a record of this kind. Returns false if a value is out of range. */
bool record_decode(enum record_kind, const struct hb_instance *, struct record *);

#endif
