/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The steps by which a node changes the replica-priority of its own Redis, and restores the old
 * value. It sets 1 to steer one failover, or 0 to block a promotion (failover/max_loss.h). No I/O:
 * the caller performs each step and reports its result.
 *
 *   IDLE > IDENTIFY > TRY_SAVE > RECORD > VERIFY > RAISE > RAISED > COMPARE > RESTORE > SAVE > IDLE
 *
 * Sentinel sends CONFIG REWRITE during a failover, so the temporary value reaches redis.conf. The
 * record is therefore on the disk before RAISE, and stays until SAVE has succeeded. A process that
 * finds a record resumes at RAISED: from there on every step can be repeated.
 *
 * A block has no time limit, and must outlast a restart of Redis. It is therefore written to
 * redis.conf (PERSIST), and read back regularly (CHECK). A request to steer ends it.
 */
#ifndef STEERING_PRIORITY_H
#define STEERING_PRIORITY_H

#include <svip/types.h>

enum {
	PRIORITY_STEERED = 1, /* the most preferred value */
	PRIORITY_BLOCKED = 0,
	PRIORITY_CHECK_MS = 500, /* between two checks of a block */
	/*
	 * How long the priority stays after the request has ended, because Sentinel's failover may
	 * not have been seen yet.
	 */
	PRIORITY_LINGER_MS = 500,
	PRIORITY_LIMIT_MS = 60000, /* longest steering; Sentinel normally chooses within a second */
	PRIORITY_RETRY_MS = 250,
	PRIORITY_REFUSED_MS = 5000, /* between attempts that Redis or the disk refuses */
};

enum priority_step {
	PRIORITY_IDLE,
	PRIORITY_IDENTIFY, /* INFO. Value: a replica's priority; -1: it is a master */
	PRIORITY_TRY_SAVE, /* CONFIG REWRITE, to learn whether it is allowed */
	PRIORITY_RECORD,   /* store the record; asked for until its result is reported */
	PRIORITY_VERIFY,   /* CONFIG GET, as the disk may have taken long. Value: the priority */
	PRIORITY_RAISE,    /* CONFIG SET to priority_value() */
	PRIORITY_CHECK,    /* CONFIG GET. Value: the priority */
	PRIORITY_PERSIST,  /* CONFIG REWRITE */
	PRIORITY_RAISED,
	PRIORITY_COMPARE, /* CONFIG GET. Value: the priority */
	PRIORITY_RESTORE, /* CONFIG SET to the old value */
	PRIORITY_SAVE,    /* CONFIG REWRITE */
};

enum priority_result {
	PRIORITY_DONE,
	PRIORITY_LOST,   /* no answer: it may have been done */
	PRIORITY_DENIED, /* by an ACL, or the command is renamed */
	PRIORITY_FAILED, /* any other error */
};

/* What must survive a crash. */
struct priority_record {
	int old;
	uint64_t epoch; /* of the master that is being replaced */
	bool in_file;   /* Redis can write its configuration file */
	bool blocks;    /* the temporary value is PRIORITY_BLOCKED */
};

struct priority {
	enum priority_step step;
	bool busy; /* the step has started, and its result is outstanding */
	struct priority_record record;
	svip_ms raised;    /* when the priority was set, or a block last checked */
	svip_ms requested; /* when the request was last in force */
	svip_ms retry;     /* no step before this */
	bool spent;        /* the present request has lasted for PRIORITY_LIMIT_MS */
	bool confirmed;    /* the block has been seen on the present connection to Redis */
	bool overridden;   /* somebody else has changed the priority during the present block */
};

struct priority_facts {
	bool requested; /* steering is requested for this Redis, or possibly (IDENTIFY decides) */
	uint64_t request_epoch; /* the request's epoch; the greatest if there are several */
	uint64_t epoch;         /* as the Sentinels report it; 0 if they do not */
	bool failing;           /* a Sentinel is failing over */
	bool stopping;          /* svipd is stopping */
	bool block;             /* max-data-loss calls for a block; stopping does not end it */
};

/* Resumes with the record of an earlier process. Without a record, a zeroed struct is idle. */
void priority_resume(struct priority *, const struct priority_record *, svip_ms now);

/*
 * Returns the step to perform now, or PRIORITY_IDLE. While priority_active() is true, call it again
 * after each result and at least every PRIORITY_RETRY_MS.
 */
enum priority_step priority_next(struct priority *, const struct priority_facts *, svip_ms now);
void priority_done(struct priority *, enum priority_result, int value, svip_ms now);

/* Notes that the connection to Redis has begun or ended: it may have restarted. */
void priority_reconnected(struct priority *);

int priority_value(const struct priority_record *); /* returns the temporary priority */
bool priority_blocks(const struct priority *); /* a block is in place, and is not being ended */

bool priority_active(const struct priority *);
bool priority_recorded(const struct priority *); /* the disk must have the record */

#endif
