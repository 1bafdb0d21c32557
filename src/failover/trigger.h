/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Decides whether this node requests a failover (auto-failover): evidence and time in, a verdict
 * and its trigger out. Pure: no sockets, clock or log. Sentinel still chooses the master, and the
 * core still decides who holds the VIP.
 *
 *   IDLE ──suspicion──► WAIT ──evidence complete, no veto, this node's turn──► ASK
 *                        └──earlier failovers did not help──► BACK_OFF
 *
 * The master's own node judges by what it knows locally. The other nodes judge by heartbeats, TCP
 * probes and the Sentinels' pings, and take turns.
 */
#ifndef FAILOVER_TRIGGER_H
#define FAILOVER_TRIGGER_H

#include <svip/core.h>

#include "wire/sentinel_reply.h"

/* Heartbeats carry these numbers: only append. */
enum trigger_kind {
	TRIGGER_NONE,
	TRIGGER_HOST_DOWN,
	TRIGGER_REDIS_DOWN,
	TRIGGER_REDIS_RESTARTED,
	TRIGGER_REDIS_REPLICA,
	TRIGGER_SVIPD_DOWN,
	TRIGGER_CANNOT_HOLD,
	TRIGGER_CLIENTS_BLOCKED,
	TRIGGER_CANNOT_SERVE,
	TRIGGER_CANNOT_WRITE,
	TRIGGER_TRACK_SCRIPT,
	TRIGGER_MASTER_DOWN,
	TRIGGER_KINDS /* how many */
};

const char *trigger_word(enum trigger_kind);     /* "host-down", … */
const char *trigger_evidence(enum trigger_kind); /* a clause for people */

/* The master accepts writes, so the failover must be a handover. */
static inline bool
trigger_master_lives(enum trigger_kind kind)
{
	return kind >= TRIGGER_SVIPD_DOWN && kind != TRIGGER_MASTER_DOWN;
}

enum trigger_verdict { TRIGGER_IDLE, TRIGGER_WAIT, TRIGGER_BACK_OFF, TRIGGER_ASK };

enum {
	TRIGGER_RECENT_MS = 1000,  /* a Sentinel's answer counts for so long */
	TRIGGER_STAGGER_MS = 1500, /* between the turns of two nodes */
	TRIGGER_PROBES = 2,        /* in a row with the same result */
	/* Sentinel pings once a second, so a healthy master's last reply is never this old. */
	TRIGGER_NO_REPLY_MS = 1500,
	/* A forced failover publishes its epoch within this time. If Sentinel started its own
	 * before that, there would be two leaders. */
	TRIGGER_MARGIN_MS = 2000,
	/* Sentinel's own failover begins within a few seconds of being due, and an election or a
	 * promotion that works is over in one. After so long, neither is waited for. */
	TRIGGER_OVERDUE_MS = 12000,
	TRIGGER_START_MS = 10000,    /* for the other nodes to start, if no holder was seen yet */
	TRIGGER_BACK_OFF_MS = 60000, /* doubles with each failover that does not help */
	TRIGGER_BACK_OFF_MAX_MS = 3600000,
	TRIGGER_RETRY_MS = 250, /* after a failed attempt; grows with the age of the fault */
	TRIGGER_RETRY_MAX_MS = 30000,
	TRIGGER_REPORT_MS = 10000, /* a node repeats its request in heartbeats for so long */
};

/* The latest run of equal results of TCP connection attempts. */
struct trigger_probe {
	enum trigger_reach { REACH_UNKNOWN, REACH_CONNECTED, REACH_REFUSED, REACH_SILENT } result;
	int count;
	svip_ms since, latest; /* when the first and the last of them began */
	svip_ms answered;      /* when the last one began that was not silent; 0: none */
};

void trigger_probed(struct trigger_probe *, enum trigger_reach, svip_ms began);

/* What the core does not know. */
struct trigger_facts {
	svip_ms after_ms, expedite_ms; /* as in the settings */
	bool paused;
	bool bounded; /* max-data-loss is set, and may have made Sentinel give up */
	bool busy;    /* a failover or a handover of this master is under way */
	/* for each Sentinel, as of its view: */
	struct sentinel_ping ping[SVIP_SENTINELS_MAX];
	int node[SVIP_SENTINELS_MAX]; /* that has the address of the master it names; -1: none */

	/* On the master's node: */
	bool redis_down;      /* the local Redis refuses connections, or is loading its data */
	bool redis_withheld;  /* it is back with its data, but a failover is still under way */
	bool redis_replica;   /* it says that it is a replica */
	bool redis_restarted; /* it came back with less data than a replica */
	bool blocked;         /* every node that checks the VIP as a client fails to connect */
	bool track_fails;     /* track-script does */
	svip_ms misconf_ms;   /* for so long Redis has been seen to refuse writes for a full disk */
	bool reported;        /* another module says that clients are not served */

	/* On the other nodes: */
	struct trigger_probe host, vip; /* of the master's own address, and of the VIP */
	bool vip_seen;                  /* another node says that it reaches the VIP */
	bool vip_blind;                 /* this node did not reach it even when it was held */
};

struct trigger {
	bool initialised;
	enum trigger_verdict verdict;
	enum trigger_kind kind; /* TRIGGER_NONE while the evidence is incomplete */
	const char *veto; /* why nobody may ask despite the evidence, a constant; NULL: one may */
	bool probe;       /* the caller is to probe the master's address and the VIP */

	/* The master that a majority named last. */
	uint64_t epoch, master;
	int sentinel; /* one that names it */
	int node;     /* where it runs; -1: unknown */
	svip_ms named;
	bool held, ever_held; /* a holder was seen: at this epoch; at all */

	svip_ms suspect;       /* since when; SVIP_NEVER: all is well */
	enum trigger_kind own; /* the local fault that is being timed */
	svip_ms down;          /* since when the local Redis is gone; SVIP_NEVER: it is not */
	svip_ms ready;         /* since when the evidence is complete */
	svip_ms retry;         /* no attempt before this */
	svip_ms alive;         /* with a dead master: its last sign of life before the fault */
	svip_ms pong;     /* its last answer to any Sentinel that was heard since the suspicion */
	svip_ms quorate;  /* since when a majority answers, while something is suspected */
	svip_ms due;      /* since when Sentinel is about to fail over; SVIP_NEVER: it is not */
	uint32_t failing; /* a bit for each Sentinel that is in a failover, ... */
	svip_ms failing_since; /* ... since then */
	uint32_t hung;         /* those, once they are overdue */

	/* The last request of any node. */
	struct trigger_request {
		enum trigger_kind kind; /* TRIGGER_NONE: there was none */
		int node;
		uint64_t epoch; /* of the master that it replaces */
		svip_ms at;
	} last;
	int futile;     /* requests since the VIP was last served reliably */
	svip_ms served; /* since when it is; SVIP_NEVER: it is not */
};

void trigger_init(struct trigger *);

/* Call it a few times a second, and with fresh views while the verdict is not TRIGGER_IDLE. */
enum trigger_verdict trigger_next(
    struct trigger *, const struct core *, int instance, const struct trigger_facts *, svip_ms now);

/* An attempt has ended without a new master. paused: it had paused writes. */
void trigger_failed(struct trigger *, bool paused, svip_ms now);

/* Sentinel has accepted this node's request. */
void trigger_requested(struct trigger *, const struct trigger_request *);

/* Another node reports its request, and its count of futile ones. False: that is no news. */
bool trigger_heard(struct trigger *, const struct trigger_request *, int futile);

/* That node's last heartbeat announced a clean stop, and no new process is known to run there. One
 * with another key would be unheard, and might hold. node may be -1. */
bool trigger_has_left(const struct core *, int node, svip_ms now);

/* When heartbeats last passed both ways with that node. */
svip_ms trigger_exchanged(const struct core *, int node);

/* Returns true if Sentinel's own failover should long have begun, and is no longer waited for. */
bool trigger_overdue(const struct trigger *, svip_ms now);

/* When the back-off ends. */
svip_ms trigger_back_off_end(const struct trigger *);

/* This Sentinel has just named the suspected master, and may be asked to fail over. */
bool trigger_may_ask(const struct trigger *, const struct view *, svip_ms now);

/* A Sentinel that names the same master as a majority; -1: there is no majority. */
int trigger_majority(const struct core *, const struct instance *, svip_ms now);

#endif
