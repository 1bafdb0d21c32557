/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The steps by which a node changes the replica-priority of its own Redis, and restores the old
 * value. It sets 1 to steer one failover, or 0 to block a promotion (priority/max_loss.h). No I/O:
 * the caller performs each step and reports its result.
 *
 *   IDLE > IDENTIFY > MAY_SAVE > RECORD > VERIFY > RAISE > RAISED > COMPARE > RESTORE > SAVE > IDLE
 *
 * Sentinel sends CONFIG REWRITE during a failover, so the temporary value reaches redis.conf. The
 * record is therefore on the disk before RAISE, and stays until SAVE has succeeded. A process that
 * finds a record resumes at RAISED: from there on every step can be repeated.
 *
 * A block has no time limit. CONFIG REWRITE would erase what the operator has just put into
 * redis.conf. So a block skips MAY_SAVE, and also SAVE unless somebody else has saved the 0
 * (COUNT). The priority is read back regularly (CHECK), and set again after a restart of Redis.
 * A block goes on even if RECORD fails, and a request to steer ends it.
 */
#ifndef PRIORITY_PRIORITY_H
#define PRIORITY_PRIORITY_H

#include <svip/types.h>

enum {
	PRIORITY_STEERED = 1, /* the replica-priority that Sentinel prefers most */
	PRIORITY_BLOCKED = 0,
	/* While the priority is to be 0, it is read back at this interval. */
	PRIORITY_CHECK_MS = 500,
	/*
	 * How long priority 1 stays after no node requests it any more, because this node may not
	 * have seen Sentinel's failover yet.
	 */
	PRIORITY_LINGER_MS = 500,
	/* Priority 1 stays for at most this long. Sentinel normally chooses within a second. */
	PRIORITY_LIMIT_MS = 60000,
	PRIORITY_RETRY_MS = 250,
	PRIORITY_RECORD_MS = 1000, /* a block waits this long for a disk that has stalled */
	/* The retry delay after Redis has refused a step, or the disk has failed. */
	PRIORITY_REFUSED_MS = 5000,
};

enum priority_step {
	PRIORITY_IDLE,
	PRIORITY_IDENTIFY, /* INFO; gives a replica's priority, or -1 for a master */
	PRIORITY_MAY_SAVE, /* asks whether CONFIG REWRITE is allowed; a trial would undo edits */
	/*
	 * Write struct priority_record to disk. priority_next() returns this step until its result
	 * is reported.
	 */
	PRIORITY_RECORD,
	/* CONFIG GET; gives the priority, which may have changed during the disk write. */
	PRIORITY_VERIFY,
	PRIORITY_RAISE, /* CONFIG SET to priority_value() */
	PRIORITY_CHECK, /* CONFIG GET; gives the priority */
	PRIORITY_RAISED,
	PRIORITY_COMPARE, /* CONFIG GET; gives the priority */
	PRIORITY_RESTORE, /* CONFIG SET to the old value */
	/* After a block: gives 0 if nobody has saved the temporary value in redis.conf, else 1. */
	PRIORITY_COUNT,
	PRIORITY_SAVE, /* CONFIG REWRITE */
};

enum priority_result {
	PRIORITY_DONE,
	PRIORITY_LOST,   /* no answer: it may have been done */
	PRIORITY_DENIED, /* by an ACL, or the command is renamed */
	PRIORITY_FAILED, /* any other error */
};

/* What is stored on disk, so that the old replica-priority can be restored after a crash. */
struct priority_record {
	int old;
	uint64_t epoch; /* of the master that is being replaced */
	bool in_file;   /* Redis may have saved the temporary value in its file */
	bool blocks;    /* the temporary value is PRIORITY_BLOCKED */
};

struct priority {
	enum priority_step step;
	bool busy; /* the step has started, and its result is outstanding */
	struct priority_record record;
	/* When the temporary priority was set or, if it is 0, last read back. */
	svip_ms raised;
	/* When priority 1 was last being requested. */
	svip_ms requested;
	svip_ms retry; /* no step before this */
	bool spent;    /* the present request has lasted for PRIORITY_LIMIT_MS */
	/* Priority 0 has been read back on the present connection to Redis. */
	bool confirmed;
	/* Somebody else has changed the priority while svipd wanted it to be 0. */
	bool overridden;
	int own;         /* the operator's priority, as COMPARE has found it */
	bool unsaved;    /* SAVE has failed, so redis.conf may have a temporary value */
	svip_ms entered; /* when the last step ended */
};

struct priority_facts {
	/* A node requests priority 1 for this Redis, or may do so: PRIORITY_IDENTIFY finds out. */
	bool requested;
	uint64_t request_epoch; /* the request's epoch; the greatest if there are several */
	uint64_t epoch;         /* as the Sentinels report it; 0 if they do not */
	bool other_requested;   /* a node requests priority 1 for another Redis */
	bool failing;           /* a Sentinel is failing over */
	bool stopping;          /* svipd is stopping */
	/* max-data-loss calls for priority 0. That priority stays when svipd stops. */
	bool block;
};

/*
 * Resumes a change of priority from the record that an earlier svipd process left on disk. If there
 * is no record, zero the struct instead, which makes it idle.
 */
void priority_resume(struct priority *, const struct priority_record *, svip_ms now);

/*
 * Returns the step to perform now, or PRIORITY_IDLE. While priority_active() is true, call it again
 * after each result and at least every PRIORITY_RETRY_MS.
 */
enum priority_step priority_next(struct priority *, const struct priority_facts *, svip_ms now);
void priority_done(struct priority *, enum priority_result, int value, svip_ms now);

/* Notes that the connection to Redis has begun or ended: Redis may have restarted. */
void priority_reconnected(struct priority *);

int priority_value(const struct priority_record *); /* returns the temporary priority */
/* Returns true if svipd has set priority 0 for max-data-loss, and is not restoring the old one. */
bool priority_blocks(const struct priority *);

bool priority_active(const struct priority *);
/* Returns true if a change of the priority needs its record on the disk now. */
bool priority_recorded(const struct priority *);

#endif
