/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * One handover of a living master to one of its replicas, step by step: facts and time in, orders
 * out. Pure: no sockets, clock, log.
 *
 *   CHECKING ──► WAITING ──► HOLDING_WRITES ──► CATCHING_UP ──► ASKED ──► MOVING ──► DONE
 *       └───────────┴───────────────┴────────────────┴─────────────┴──────────┴─────► FAILED
 *
 * WAITING is for the best time to fail over (timing.c) or for an obstacle to go away. After it
 * everything is checked again. Writes are paused from HOLDING_WRITES on. ASKED begins when every
 * replica that Sentinel could choose has all acknowledged writes. If Sentinel is failing over
 * already, that failover is followed: nothing is requested, and ASKED is skipped. DONE means that a
 * majority names the new master, it has the addresses, it accepts writes, and it lacks none.
 * If its node has a mover, that has attached the addresses.
 * Sentinel decides who is promoted, and the core who holds the addresses.
 *
 * An automatic failover (trigger.h) takes the same steps. Another node than the master's may
 * conduct it: then "local Redis" and "this node" in the facts mean the master's. If the master is
 * dead, nothing is paused, and CATCHING_UP waits until the plan (plan.h) allows the request.
 */
#ifndef FAILOVER_HANDOVER_H
#define FAILOVER_HANDOVER_H

#include "plan.h"
#include "redis/sentinel.h"

enum handover_step {
	HANDOVER_CHECKING,
	HANDOVER_WAITING,
	HANDOVER_HOLDING_WRITES,
	HANDOVER_CATCHING_UP,
	HANDOVER_ASKED,
	HANDOVER_MOVING,
	HANDOVER_DONE,
	HANDOVER_FAILED,
	HANDOVER_STEPS /* how many */
};

const char *handover_step_word(enum handover_step); /* "checking", "waiting", … */

enum {
	HANDOVER_LIMIT_MS = 10000,    /* for all steps but WAITING, unless told otherwise */
	HANDOVER_WAIT_MS = 10200,     /* Sentinel's questions are 10 s apart, and may be late */
	HANDOVER_STOP_WAIT_MS = 6000, /* a stop waits no longer for the best time */
	HANDOVER_SETTLE_MS = 12000,   /* for every Sentinel to refresh what it knows of a replica */
	HANDOVER_ANSWER_MS = 2000,    /* for the answers of a step */
	HANDOVER_CATCH_UP_MS = 2000,
	HANDOVER_MOVERS_MS = 5000, /* for the standbys' checks; then their last results count */
	HANDOVER_OTHERS_MS = 1000, /* for the other Sentinels' lists of replicas */
	/* So many foretold moments may fail to come. After one more the handover waits no longer:
	 * this Sentinel seems to ask its replicas more often than every 10 s. */
	HANDOVER_MISSED_MAX = 2,
	HANDOVER_LOOK_MS = 10, /* between two looks at the replicas' offsets */
	/* a Sentinel that fails over has said so by then; else it is asked about TILT */
	HANDOVER_BEGIN_MS = 500,
	/* TILT lasts 30 s. If no more than this has passed, another Sentinel has time to fail over
	 * before the one in TILT does so. */
	HANDOVER_TILT_S = 20,
	HANDOVER_MOVE_MS = 5000, /* after its election a Sentinel is assumed to make progress */
	/* The one bound on the pause of writes. Sentinel's own is failover-timeout, 3 min. */
	HANDOVER_PAUSE_MAX_MS = 10000,
	/* Of each CLIENT PAUSE, at least: if svipd dies, writes resume after that. */
	HANDOVER_PAUSE_MS = 3000,
	HANDOVER_RENEW_MS = 1000,    /* between two of them */
	HANDOVER_RETRY_MS = 250,     /* between two attempts that pause nothing */
	HANDOVER_BACKOFF_MS = 10000, /* after an attempt that has paused writes in vain */
	/* Sentinel needs up to 20 s to make a rebooted master a replica, and 10 s more to see that.
	 * The rest is for its synchronisation. */
	HANDOVER_STOP_MS = 60000,
	HANDOVER_TEXT_MAX = 896,
	HANDOVER_LINES_MAX = 12,
};

/* ---- timing.c: when Sentinel notices a promotion soonest ---- */

enum {
	/* Sentinel is told to fail over when its youngest answer is this old, ... */
	MOMENT_MS = 715,
	/* ... or earlier, so that its oldest one is no older than this */
	MOMENT_OLDEST_MS = 850,
	MOMENT_APART_MS = 400,  /* answers that are farther apart are no use */
	MOMENT_EARLY_MS = 35,   /* so much before the moment is good enough, ... */
	MOMENT_LATE_MS = 50,    /* ... and so much after it */
	MOMENT_INFO_MS = 10000, /* between two of Sentinel's questions */
	MOMENT_TICK_MS = 100,   /* these questions are so late at most */
};

struct moment {
	svip_ms at;   /* when to tell Sentinel to fail over; SVIP_NEVER: it can't be foretold */
	svip_ms look; /* when to ask for the ages again: the same or earlier */
	svip_ms loss; /* how much later than at best the promotion is noticed */
};

/* age: for each replica that one Sentinel could choose, how old its knowledge of it is. */
struct moment timing_find(const svip_ms *age, int n, svip_ms now);

/* ---- one handover ---- */

/* What is to be done now; bits. */
enum handover_order {
	/* To h->sentinel: */
	HANDOVER_ASK_REPLICAS = 1 << SENTINEL_REPLICAS,
	HANDOVER_ASK_QUORUM = 1 << SENTINEL_CKQUORUM,
	HANDOVER_ASK_STATE = 1 << SENTINEL_STATE,
	HANDOVER_ASK_HIDDEN = 1 << SENTINEL_HIDDEN,
	HANDOVER_FAIL_OVER = 1 << SENTINEL_FAILOVER,
	HANDOVER_OF_SENTINEL = (1 << SENTINEL_QUESTIONS) - 1, /* all of these */
	HANDOVER_ASK_INFO = 1 << SENTINEL_QUESTIONS,          /* of the local Redis */
	HANDOVER_HOLD_WRITES = HANDOVER_ASK_INFO << 1,        /* for h->pause_ms */
	HANDOVER_GIVE_BACK = HANDOVER_ASK_INFO << 2,          /* the writes */
	HANDOVER_ASK_OTHERS = HANDOVER_ASK_INFO << 4,         /* h->others for SENTINEL REPLICAS */
	/* Ask the replicas in h->candidate for their offsets, again and again, until
	 * HANDOVER_FAIL_OVER or the end. */
	HANDOVER_LOOK = HANDOVER_ASK_INFO << 3,
	HANDOVER_DEMOTE = HANDOVER_ASK_INFO << 5, /* REPLICAOF f->master, after HANDOVER_ASK_INFO */
	HANDOVER_PROBE = HANDOVER_ASK_INFO << 6,  /* poll f->master for INFO until the end */
};

/* Whether a handover waits for the right moment. */
enum handover_haste {
	HANDOVER_PATIENT, /* for as long as it takes: the limit doesn't count that */
	/* svipd stops: waits briefly, retries until the limit, then accepts a loss of writes */
	HANDOVER_STOPPING,
	HANDOVER_NOW,
	/* nobody is served: at once */
	HANDOVER_AUTO,
};

/* Another node. */
struct handover_peer {
	struct svip_addr addr;
	const char *unfit; /* why it couldn't take the addresses; NULL: it could */
};

/* A failover away from this node's Redis, whoever has started it. */
enum handover_failover {
	FAILOVER_NONE,
	FAILOVER_PENDING, /* a Sentinel is in one, but is not elected or makes no progress */
	FAILOVER_RUNNING, /* a Sentinel has just been elected, or shows a newer epoch */
};

/* The situation now, apart from answers. */
struct handover_facts {
	bool holds;      /* this node holds, and its lease is good */
	bool named;      /* a majority confirms its Redis, whether or not it holds */
	uint64_t epoch;  /* of the hold, or else of that majority */
	svip_ms hold_ms; /* how long the addresses may outlive svipd: lease and guard */
	enum handover_failover failover;
	/* Another master that a majority confirms, and its epoch; 0: there is none. */
	uint64_t master_epoch;
	struct svip_host master;
	bool alone;        /* svipd has been stopped on another node, and runs on none */
	const char *state; /* why it doesn't hold, for people */
	bool elsewhere;    /* another node says that it holds */
	uint64_t elsewhere_epoch;
	char elsewhere_node[SVIP_TEXT_MAX];
	const char *redis; /* why the local Redis can't be asked; NULL: it can */
	bool redis_master; /* it is a master, by its last word */
	bool redis_gone;   /* it refuses connections */
	bool may_demote;   /* it permits REPLICAOF */
	int confirmations, majority, n_sentinels;
	const struct svip_host *sentinel; /* n_sentinels */
	/* connected, and by its last word this node is master at this epoch, and isn't down */
	bool usable[SVIP_SENTINELS_MAX];
	bool local[SVIP_SENTINELS_MAX]; /* runs on this host */
	bool nameless;          /* some host name among the replicas is still being looked up */
	bool movers_checking;   /* a standby has not finished the check of its mover */
	const char *unattached; /* the other holder's mover "is failing", …; NULL: it is done */
	svip_ms attach_ms;      /* how long it may take */
	/* For a dead master, as in struct plan_facts: */
	struct position needed;
	const struct dataset_restart *restart;
	bool seen_down;
	int n_peers;
	struct handover_peer peer[SVIP_NODES_MAX];
};

/* One line of what has happened. */
struct handover_line {
	enum handover_step step;
	svip_ms after_ms; /* the beginning */
	char text[HANDOVER_TEXT_MAX];
};

struct handover {
	enum handover_step step;
	const char *error; /* one word, once it has failed */
	const char *next;  /* then also what to do about it; a constant string */
	svip_ms now, began, step_began, limit;
	svip_ms attempt_began;
	bool forced;      /* the last attempt of a stop: it may lose writes */
	bool dead;        /* the master accepts no writes; set it after handover_begin() */
	bool following;   /* a failover that somebody else has started */
	uint64_t lacked;  /* the offset that an earlier attempt has waited for in vain; 0: none */
	svip_ms limit_ms; /* as it was asked for */
	enum handover_haste haste;
	svip_ms look;       /* WAITING: when to ask anew; else 0 */
	svip_ms wait_until; /* WAITING ends by then; 0: it hasn't waited */
	bool aimed;         /* `look` is when the moment should come, ... */
	int missed;         /* ... and so often it didn't */
	uint32_t others;    /* bit for each Sentinel that is asked for its moment, too */
	struct moment moment[SVIP_SENTINELS_MAX];
	/* a replica that this Sentinel reports as a master; port 0: there is none */
	struct svip_host stale[SVIP_SENTINELS_MAX];
	uint64_t epoch;           /* of the hold that is to end */
	int sentinel;             /* that is asked; -1: none yet */
	char name[SVIP_TEXT_MAX]; /* of that Sentinel, or of the one before */
	uint32_t tried;           /* bit for each Sentinel that can't be asked any more */

	unsigned asked, answered; /* orders that have been given, and answered */
	struct replication_sentinel sentinel_state;
	int n_hidden;    /* replicas that it could choose, but doesn't tell of; -1: not known */
	svip_ms ordered; /* when it was told to fail over */
	/* what it has said of that failover: NEWS_TRIES: nothing yet; NEWS_ELECTED: it runs;
	 * NEWS_ABORTED: it was given up */
	enum sentinel_news said;
	bool asleep; /* one in TILT was told to fail over before, and may still do it */
	bool paused; /* by this handover, which may have ended */
	svip_ms paused_since, paused_at; /* the first and the last CLIENT PAUSE */
	svip_ms pause_ms;                /* of the last one */
	/* It was not renewed in time, and the old master has not reported its final offset. */
	bool lapsed;
	/* since when a majority names another master and the addresses are released; 0: not yet */
	svip_ms moved;
	bool attaching;                   /* only the new holder's mover is waited for */
	int replicas_before;              /* that were online when writes were paused */
	int min_replicas;                 /* min-replicas-to-write here; 0: off */
	struct replication_info promoted; /* the new master's, once HANDOVER_PROBE is answered */
	svip_ms info_heard;
	uint64_t target; /* the offset that must be reached; UINT64_MAX: not known yet */
	/* Sentinel could choose these: those of the lowest priority, and any it doesn't tell of */
	int n_candidates;
	struct replication_candidate candidate[REPLICATION_MAX];
	uint64_t own[REPLICATION_MAX]; /* a candidate's offset by its own word; 0: not told */
	uint32_t heard;                /* bit for each candidate that has reported it */
	struct plan_replica answer[REPLICATION_MAX]; /* dead: what each candidate has reported */
	svip_ms listed;       /* dead: when the replicas were last requested */
	int n_told, n_listed; /* replicas by Sentinel's word; n_listed: with unreadable ones */
	struct replication_candidate told[REPLICATION_MAX];
	struct replication_info latest;
	char refusal[HANDOVER_TEXT_MAX]; /* an answer that ends it; empty: none */
	const char *refusal_next;

	int n_entered; /* lines so far; without room the second one is dropped */
	int n_lines;
	struct handover_line line[HANDOVER_LINES_MAX];
};

/* Begins: handover_next() must follow at once. */
void handover_begin(struct handover *, svip_ms limit_ms, enum handover_haste, svip_ms now);

/* Looks at everything. Returns orders. To be called on each answer and every HANDOVER_LOOK_MS, as
 * long as handover_active(). */
unsigned handover_next(struct handover *, const struct handover_facts *, svip_ms now);

static inline bool
handover_ended(const struct handover *h)
{
	return h->step == HANDOVER_DONE || h->step == HANDOVER_FAILED;
}

/* The pause of writes outlives a handover that has failed while Sentinel can still promote. */
static inline bool
handover_active(const struct handover *h)
{
	return !handover_ended(h) || h->paused;
}

/* Some Sentinel was told to fail over, and has not refused. */
static inline bool
handover_ordered(const struct handover *h)
{
	return (h->asked & HANDOVER_FAIL_OVER) != 0 || h->asleep;
}

/* Ends the handover because somebody wants it to. Returns orders. */
unsigned handover_cancel(struct handover *, const char *why, svip_ms now);

/* ---- answers; handover_next() follows ---- */

/* Also what couldn't be sent: fault is REPLY_NO_CONNECTION then. */
void handover_answer(struct handover *, int sentinel, const struct sentinel_answer *);
void handover_info(struct handover *, const struct replication_info *, svip_ms now,
    enum reply_fault, const char *text);
/* replicas_told of redis/replicas.h; ctx: the handover */
void handover_replica(void *ctx, int candidate, uint64_t offset);
void handover_replica_info(struct handover *, int candidate, const struct replication_info *);
void handover_writes(struct handover *, bool wait, const char *text);
void handover_demoted(struct handover *); /* or refused: then Sentinel does it later */
/* The new master's INFO; ctx: the handover */
void handover_probed(void *ctx, const struct replication_info *);

/* NEWS_ELECTED: a Sentinel has begun a failover; NEWS_ABORTED: it has given it up. */
void handover_news(struct handover *, int sentinel, enum sentinel_news);

/* ---- between its own files ---- */

/* Enters a step, with its line. */
void handover_enter(struct handover *, enum handover_step, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Ends this attempt, and usually the handover. next: what to do about it; a constant string. */
void handover_fail(struct handover *, const char *next, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Returns those of these orders that have not been given yet. */
unsigned handover_ask(struct handover *, unsigned orders);

static inline bool
handover_answered(const struct handover *h, unsigned orders)
{
	return (h->answered & orders) == orders;
}

/* These are to be asked anew. */
void handover_forget(struct handover *, unsigned orders);

/* That Sentinel is out: what it was asked is asked of the next one. */
void handover_drop_sentinel(struct handover *);

/* ---- handover_move.c: the pause of writes, and the outcome of the failover ---- */

/* A failover that was requested or followed can still complete. */
bool handover_may_move(const struct handover *);

/* Starts, renews and ends the pause, and demotes the old master. Both return orders. */
unsigned handover_pause(struct handover *, const struct handover_facts *);
unsigned handover_tend(struct handover *, const struct handover_facts *);

/* After h->moved: ends the handover once its outcome is known. Returns orders. */
unsigned handover_verify(struct handover *, const struct handover_facts *);

/* Fails because time is up in MOVING. */
void handover_overdue(struct handover *, const struct handover_facts *);

/* ---- handover_dead.c: the steps that differ when the master is dead ---- */

/* After CHECKING: enters CATCHING_UP, or fails. Returns orders. */
unsigned handover_dead_begin(struct handover *, const struct handover_facts *);

/* True: the plan allows the request. Otherwise adds to *orders, or fails. */
bool handover_dead_ready(struct handover *, const struct handover_facts *, unsigned *orders);

/* ---- choice.c: which replicas Sentinel could promote, and whether they are ready for it ---- */

/* Notes what ends the handover: the first one counts. */
void choice_refuse(struct handover *, const char *next, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Those of the lowest priority among these that could be chosen. Returns how many. */
int choice_best(const struct replication_candidate *, int n,
    struct replication_candidate best[REPLICATION_MAX]);

/*
 * Fills h->candidate with all replicas that Sentinel could choose. It takes the lowest priority,
 * and then the largest offset that it has read, which may be seconds old: so it may be any of the
 * lowest priority, and any that it doesn't tell of. False: one of them or its node isn't ready, as
 * h->refusal says.
 */
bool choice_make(struct handover *, const struct handover_facts *);

/* The node that the addresses could not follow to if this replica were promoted; NULL: they could.
 * If the replica's address isn't a node's, it may run on any node: then all must be fit. */
const struct handover_peer *choice_unfit(const struct handover_facts *, const struct svip_host *);

/* How many replicas are online, by their master. */
int choice_online(const struct handover *);

/* This Sentinel could choose one that isn't in h->candidate. */
bool choice_other(const struct handover *, struct svip_host *which);

/* How many bytes the replica that is farthest behind lacks; UINT64_MAX: it isn't connected. What a
 * replica says itself is younger than what its master knows, which is told once a second. */
uint64_t choice_behind(const struct handover *, const struct svip_host **which);

#endif
