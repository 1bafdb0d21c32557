/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * One failover that svipd requests, step by step: facts and time in, actions out. Pure: no sockets,
 * clock or log.
 *
 *   CHECKING ──► HOLDING_WRITES ──► CATCHING_UP ──► ASKED ──► MOVING ──► DONE
 *     ▲  └─────────────┴────────────────┴─────────────┴─────────┴──────► FAILED
 *     └── WAITING, for an obstacle to go away, or for Sentinel's best moment (moment.h)
 *
 * CHECKING takes a fresh survey, and ends when the plan (plan.h) allows the request. Writes are
 * paused from HOLDING_WRITES on. ASKED begins when every replica that Sentinel could choose has all
 * acknowledged writes; for a master that accepts none, right after CHECKING. If Sentinel is failing
 * over already, that failover is followed: nothing is requested, and ASKED is skipped. DONE means
 * that a majority names the new master, it has the addresses, it accepts writes, and it lacks none.
 * If its node has a mover, that has attached the addresses.
 *
 * The master may run on another node than the one that conducts an automatic failover (trigger.h).
 */
#ifndef FAILOVER_HANDOVER_H
#define FAILOVER_HANDOVER_H

#include <svip/core.h>

#include "facts.h"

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
	HANDOVER_LIMIT_MS = 10000,  /* for all steps but WAITING, unless told otherwise */
	HANDOVER_SETTLE_MS = 12000, /* for every Sentinel to refresh what it knows of a replica */
	HANDOVER_ANSWER_MS = 2000,  /* for the answers of a step */
	HANDOVER_CATCH_UP_MS = 2000,
	HANDOVER_MOVERS_MS = 5000,  /* for the standbys' mover checks; then older results count */
	HANDOVER_OTHERS_MS = 1000,  /* for the other Sentinels' lists of replicas */
	HANDOVER_REPLICAS_MS = 500, /* for the replicas' own answers */
	HANDOVER_CHOICE_MS = 3000,  /* for Sentinel to see a new offset or priority */
	HANDOVER_LISTED_MS = 11500, /* for Sentinel's next INFO of a replica, with a margin */
	HANDOVER_LOOK_MS = 10,      /* between two calls of handover_next() */
	/*
	 * Length of the pause that speeds up a failover. Sentinel learns of a promotion only from
	 * its next INFO, up to a second later, but it repeats an unanswered INFO with each tick. So
	 * if the replica is paused for the three ticks until the promotion, an INFO is queued right
	 * behind it.
	 */
	HANDOVER_HASTEN_MS = 330,
	/*
	 * If the Sentinel has announced no failover this long after the request, check it for TILT.
	 */
	HANDOVER_BEGIN_MS = 500,
	/* TILT lasts 30 s. If no more than this has passed, another Sentinel has time to fail over
	 * before the one in TILT does so. */
	HANDOVER_TILT_S = 20,
	HANDOVER_MOVE_MS = 5000, /* after its election a Sentinel is assumed to make progress */
	/* The one bound on the pause of writes. Sentinel's own is failover-timeout, 3 min. */
	HANDOVER_PAUSE_MAX_MS = 10000,
	/* Minimum length of each CLIENT PAUSE. If svipd dies, writes resume when it expires. */
	HANDOVER_PAUSE_MS = 3000,
	HANDOVER_RENEW_MS = 1000,    /* between two renewals of the pause */
	HANDOVER_RETRY_MS = 250,     /* between two attempts that pause nothing */
	HANDOVER_BACKOFF_MS = 10000, /* after an attempt that has paused writes in vain */
	/* Sentinel needs up to 20 s to make a rebooted master a replica, and 10 s more to see that.
	 * The rest is for its synchronisation. */
	HANDOVER_STOP_MS = 60000,
	HANDOVER_TEXT_MAX = 896,
	HANDOVER_LINES_MAX = 12,
};

/* Actions for the caller, as bits. */
enum handover_action {
	HANDOVER_SURVEY = 1,      /* start a new survey, and keep it while handover_surveys() */
	HANDOVER_ASK_INFO = 2,    /* send INFO to the master */
	HANDOVER_HOLD_WRITES = 4, /* pause writes for h->pause.ms */
	HANDOVER_GIVE_BACK = 8,   /* resume writes */
	HANDOVER_HASTEN = 16,     /* pause h->choice for HANDOVER_HASTEN_MS */
	HANDOVER_FAIL_OVER = 32,  /* send SENTINEL FAILOVER to h->request.sentinel */
	HANDOVER_DEMOTE = 64,     /* REPLICAOF f->successor.host, after HANDOVER_ASK_INFO */
	HANDOVER_PROBE = 128,     /* poll f->successor.host for INFO until the end */
};

/* Who has asked for the handover. */
enum handover_kind {
	HANDOVER_OPERATOR,
	HANDOVER_STOPPING, /* svipd stops: retries until the limit, then accepts a loss of writes */
	HANDOVER_AUTO,
};

/* A failover away from the master, whoever has started it. */
enum handover_failover {
	FAILOVER_NONE,
	FAILOVER_PENDING, /* a Sentinel is failing over, but is not elected or is stuck */
	FAILOVER_RUNNING, /* a Sentinel has just been elected, or shows a newer epoch */
};

/* The situation now. */
struct handover_facts {
	/* The master that is to be replaced, on this node or another. */
	struct handover_master {
		bool holds;          /* it runs on this node, which holds the addresses */
		bool named;          /* a majority confirms it, whether or not its node holds */
		uint64_t epoch;      /* of the hold, or else of that majority */
		int confirmations;   /* number of Sentinels that confirm it */
		const char *state;   /* this node's state and reason, for messages */
		const char *trouble; /* why it can't be asked; NULL: it can */
		bool is_master;      /* by its last answer */
		bool gone;           /* it refuses connections */
		bool may_demote;     /* it permits REPLICAOF */
		bool may_return;     /* only its Redis is down, and a restart would serve clients */
		bool follows_itself; /* it replicates its own address or the VIP */
		/* For a master that accepts no writes; see struct plan_facts. */
		struct position needed;
		const struct dataset_restart *restart;
		/*
		 * If the master was only just promoted: its position then, which is accepted in
		 * place of `needed`. Otherwise the history is 0.
		 */
		struct position promoted;
		/*
		 * The position that keeps the loss within max-data-loss. The history is 0 if that
		 * is off or unknown.
		 */
		struct position tolerated;
	} master;
	struct handover_successor {
		uint64_t epoch; /* at which a majority confirms another master; 0: none does */
		struct svip_host host;
		bool holds; /* a node other than the old master's holds the VIP */
		uint64_t hold_epoch;
		char node[SVIP_TEXT_MAX];
		const char *unattached; /* e.g. "is failing", of its mover; NULL if attached */
	} successor;
	enum handover_failover failover;
	/* Why this handover's request can no longer move the master (followup.h); NULL: it can. */
	const char *given_up;
	const struct survey *survey; /* NULL: there is none, or not yet */

	int majority, n_sentinels, n_nodes;
	const struct svip_host *sentinel; /* n_sentinels elements */
	/* The Sentinel is connected, and has recently reported the master at this epoch. */
	bool usable[SVIP_SENTINELS_MAX];
	bool local[SVIP_SENTINELS_MAX]; /* runs on the master's host */
	/* A Sentinel that has aborted a failover starts none of its own for twice failover-timeout.
	 * So that one is asked again, and the others remain free to act. */
	bool aborted[SVIP_SENTINELS_MAX];
	bool alone;           /* svipd has been stopped on another node, and runs on none */
	bool movers_checking; /* a standby has not finished the check of its mover */
	bool takes_early;     /* the next holder does not wait for Sentinel (take-at) */
	bool auto_failover;   /* it is on, even if paused, so the master's offset is sampled */
	svip_ms hold_ms;      /* how long the addresses may outlive svipd: lease and guard */
	svip_ms attach_ms;    /* how long a mover may take */
};

/* What is asked of a handover. */
struct handover_options {
	enum handover_kind kind;
	svip_ms limit_ms;
	bool dead;           /* the master accepts no writes */
	bool demoted;        /* `dead` because it has been made a replica */
	bool force;          /* the handover may lose writes */
	bool now;            /* do not wait for the moment with the shortest pause */
	bool disk_full;      /* the master can't write its files, so its successor must */
	struct svip_addr to; /* of the replica that is to be promoted; family 0: any */
};

/* One line of what has happened. */
struct handover_line {
	enum handover_step step;
	svip_ms after_ms; /* time since the handover began */
	char text[HANDOVER_TEXT_MAX];
};

struct handover {
	/* As given to handover_begin(). But a stop that runs out of time sets `force`, and a master
	 * that does not answer a forced handover is `dead`. */
	struct handover_options opt;
	enum handover_step step;
	const char *error; /* error code, once it has failed */
	const char *next;  /* the operator's next step after a failure; a constant string */
	bool lacking;      /* Sentinel could choose a replica that lacks data */
	uint64_t epoch;    /* of the master */
	svip_ms now, began, step_began, limit;
	svip_ms patience; /* deadline for waiting for the best moment; 0 if not waiting yet */
	uint64_t lacked;  /* the offset that an earlier attempt has waited for in vain; 0: none */
	uint64_t steered; /* run id of the replica that is to get priority 1, or 0 */

	/* Forgotten when the handover tries again. */
	struct handover_attempt {
		svip_ms at;               /* when the attempt begins */
		svip_ms surveyed;         /* when its survey began; 0: not yet */
		unsigned asked, answered; /* bit sets of enum handover_action */
		uint32_t tried;           /* bit for each Sentinel that can't be asked any more */
		bool waits;               /* waiting for the best moment, with a survey */
		bool sleeps;      /* waiting until shortly before that moment, without a survey */
		bool awaits_role; /* waiting for a Sentinel to see that a replica is no master */
		bool following;   /* following a failover that somebody else has started */
		/* An error reply that ends the attempt, or empty. */
		char refusal[HANDOVER_TEXT_MAX];
		const char *refusal_next;
	} attempt;

	struct replication_info info; /* the master's last INFO */
	svip_ms info_heard;
	uint64_t target;     /* the offset that must be reached; UINT64_MAX: not known yet */
	int replicas_before; /* replicas that were online when writes were paused */
	int min_replicas;    /* the master's min-replicas-to-write; 0 if off */
	int n_choices;
	struct svip_host choice[REPLICATION_MAX]; /* Sentinel could promote these */

	struct handover_request {
		int sentinel;             /* the Sentinel to ask; -1 if none is chosen yet */
		char name[SVIP_TEXT_MAX]; /* of that Sentinel, or of the one before */
		svip_ms at;
		/*
		 * Its last event since the request: NEWS_ELECTED or NEWS_ABORTED. NEWS_TRIES means
		 * none yet.
		 */
		enum sentinel_news said;
		bool in_tilt;     /* a Sentinel asked earlier is in TILT, and may still fail over */
		uint64_t choices; /* as in struct followup */
		bool beside;      /* as in struct followup */
		struct position chosen; /* a position that every possible choice has reached */
	} request;

	struct handover_pause {
		bool on;           /* this handover has paused writes; may outlast the handover */
		svip_ms since, at; /* the first and the last CLIENT PAUSE */
		svip_ms ms;        /* length of the last CLIENT PAUSE */
		/* It was not renewed in time, and the master has not reported its final offset. */
		bool lapsed;
	} pause;

	/* since when a majority names another master and the addresses are released; 0: not yet */
	svip_ms moved;
	bool attaching;                   /* only the new holder's mover is still awaited */
	struct replication_info promoted; /* the new master's INFO, from HANDOVER_PROBE */

	int n_entered; /* lines ever added; if `line` is full, line[1] is dropped */
	int n_lines;
	struct handover_line line[HANDOVER_LINES_MAX];
};

/* Starts a handover. handover_next() must be called right afterwards. */
void handover_begin(struct handover *, const struct handover_options *, svip_ms now);

/*
 * Advances the handover, and returns actions. Call it after each answer and every HANDOVER_LOOK_MS,
 * as long as handover_active().
 */
unsigned handover_next(struct handover *, const struct handover_facts *, svip_ms now);

/* Cancels the handover, and returns actions. */
unsigned handover_cancel(struct handover *, const char *why, svip_ms now);

static inline bool
handover_ended(const struct handover *h)
{
	return h->step == HANDOVER_DONE || h->step == HANDOVER_FAILED;
}

/*
 * Returns true if the handover is running, or has ended but must keep writes paused because
 * Sentinel can still promote.
 */
static inline bool
handover_active(const struct handover *h)
{
	return !handover_ended(h) || h->pause.on;
}

/* Returns true if some Sentinel was asked to fail over, and has not refused. */
static inline bool
handover_requested(const struct handover *h)
{
	return (h->attempt.asked & HANDOVER_FAIL_OVER) != 0 || h->request.in_tilt;
}

/* Returns true if the handover has started a survey and still needs it. */
static inline bool
handover_surveys(const struct handover *h)
{
	return !handover_ended(h) && (h->attempt.asked & HANDOVER_SURVEY) != 0;
}

/* Returns true if a failover that was requested or followed can still complete. */
bool handover_may_move(const struct handover *);

/* ---- answers; handover_next() follows ---- */

/* Sentinel's reply to HANDOVER_FAIL_OVER, or why there is none. */
struct handover_reply {
	bool lost; /* no reply: the connection ended, or there was none */
	bool sent; /* with `lost`: the request had already left this host */
	enum replication_verdict verdict;
	const char *text;
};

void handover_replied(struct handover *, int sentinel, const struct handover_reply *);
void handover_info(struct handover *, const struct replication_info *, svip_ms now,
    enum reply_fault, const char *text);
void handover_writes(struct handover *, bool wait, const char *text);
void handover_demoted(struct handover *); /* REPLICAOF was answered, even if refused */
/* The new master's INFO. */
void handover_probed(struct handover *, const struct replication_info *);

/* NEWS_ELECTED: a Sentinel has begun a failover; NEWS_ABORTED: it has given it up. */
void handover_news(struct handover *, int sentinel, enum sentinel_news);

#endif
