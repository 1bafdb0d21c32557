/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What a change of master has lost: where the old master's writes ended, compared with where the
 * new one was promoted. Pure, and only for reports.
 *
 * A master's offset also advances without clients, by Sentinel's hello messages and by pings. So
 * the end of the writes is found by Redis' counter of changes, and lies between two samples.
 */
#ifndef HISTORY_LOSS_H
#define HISTORY_LOSS_H

#include "cluster/dataset.h"

enum { LOSS_RATE_MAX = (1 << 30) - 1 };

/* Where a master's writes end, as far as is known. */
struct loss_end {
	uint64_t replid; /* as in struct position; 0: nothing is known */
	uint64_t least;  /* a write ends at this offset or later; 0: none was seen */
	uint64_t most;   /* no write up to the last sample ends after this offset */
	uint32_t rate;   /* of the latest writes, in bytes per second; 0: unknown */
	bool final;      /* the master has become a replica, so no writes follow */
};

/* Returns true if the first of two reports on the same replication id is the more complete. */
bool loss_end_newer(const struct loss_end *, const struct loss_end *);

/* Returns the bits that stand for an address in a set of replicas, which is a Bloom filter. */
uint64_t loss_member(const struct svip_addr *);

/* Tracks the writes of one Redis process under one replication id. All zero: no sample yet. */
struct loss_track {
	struct loss_end end;
	uint64_t process, offset, changes, saves; /* of the last sample */
	svip_ms at, written_at;
	svip_ms queued_until; /* see loss_track_woke() */
	/* The replicas in sync at the last write or since, as a union of loss_member(). */
	uint64_t in_sync;
	uint64_t in_sync_now; /* those in sync at the last sample */
	/* A replica is in sync if it has acknowledged `due`, the offset of a few seconds ago. */
	uint64_t due, next_due;
	svip_ms next_due_at;
	/* The write rate is window_bytes per window_ms. */
	uint64_t window_bytes;
	svip_ms window_ms;
};

/*
 * Adds a sample from an INFO reply. Returns false, and changes nothing, if the reply is from
 * another Redis process or has an unrelated replication id.
 */
bool loss_track_add(
    struct loss_track *, const struct replication_info *, int n_sentinels, svip_ms at);

/*
 * Notes that a hang or a pause of writes has ended. Redis now runs all that was queued: hundreds of
 * hello messages, and writes whose clients have probably given up. So the samples of the next
 * moment prove no acknowledged write.
 */
void loss_track_woke(struct loss_track *, svip_ms now);

/*
 * A replication id that continues another one: both streams are the same up to the parent's offset.
 * That happens at a promotion, and when a master restarts from a snapshot.
 */
struct loss_link {
	uint64_t replid; /* 0: none */
	struct position parent;
};

/* The changes of replication id that one Redis has reported, the latest first. */
enum { LOSS_LINKS = 4 };
struct loss_links {
	struct loss_link link[LOSS_LINKS];
};

/* Adds a link, and drops the earliest if there is no room. Returns false if nothing has changed. */
bool loss_links_add(struct loss_links *, const struct loss_link *);

/* A master has restarted with less data than a replica, and was not replaced. */
struct loss_restart {
	bool happened;
	uint64_t keys_left, keys_before; /* the master's, and that replica's */
};

enum loss_verdict {
	LOSS_UNKNOWN,    /* a position is missing, or the two cannot be compared */
	LOSS_NONE,       /* the new master has every write */
	LOSS_NONE_KNOWN, /* the old master's last moments were not seen */
	LOSS_CERTAIN,
	LOSS_UNRELATED, /* the new master did not replicate the old one, so it may lack anything */
	LOSS_RESTART,   /* see struct loss_restart */
};

struct loss {
	enum loss_verdict verdict;
	/* With LOSS_CERTAIN; LOSS_UNRELATED may have `ms`, as a lower bound: */
	uint64_t bytes;              /* of the replication stream, at least */
	svip_ms ms;                  /* roughly the time span of the lost writes; -1 if unknown */
	bool final;                  /* the loss cannot turn out to be greater */
	struct loss_restart restart; /* with LOSS_RESTART */
	bool copied;   /* with LOSS_UNRELATED: the new master had copied the restarted old one */
	bool rejected; /* with LOSS_UNKNOWN: the new master had rejected replicated commands */
	bool unpaused; /* with LOSS_UNKNOWN: the pause of a handover may have expired */
};

/*
 * Compares the end of the old master's writes with `fork`, the offset at which the new master was
 * promoted. The links are needed if the two have different replication ids.
 */
struct loss loss_judge(
    const struct loss_end *, const struct loss_links *, const struct position *fork);

/* All that is known of a change of master. */
struct loss_change {
	/*
	 * The old master's latest report, and the latest one with a write (else all zero).
	 * After a restart they have different replication ids.
	 */
	struct loss_end end, written;
	struct loss_links links;
	/* The new master: */
	struct position fork;
	bool has_keys;     /* it is known not to be dataset_emptied() */
	bool rejected;     /* it has rejected replicated commands */
	bool in_sync;      /* it may have been in sync at that write, or since */
	svip_ms lacked_ms; /* it is known to lack so much of the writes; else 0 */
};

/* Does what loss_judge() does, for servers that may have restarted before the change. */
struct loss loss_judge_change(const struct loss_change *);

static inline bool
loss_alarming(const struct loss *l)
{
	return l->verdict == LOSS_CERTAIN || l->verdict == LOSS_UNRELATED ||
	       l->verdict == LOSS_RESTART;
}

const char *loss_word(enum loss_verdict);   /* a stable code: "none", "lost", … */
const char *loss_text(const struct loss *); /* a clause for messages (util/text.h) */

#endif
