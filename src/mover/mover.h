/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Supervises the mover of one instance: the program that makes the network deliver the addresses
 * to this host. Results and time in, runs out. Pure, and the lease never depends on it.
 *
 *   standby:  CHECKING ──► READY ◄──► FAILING
 *   holder:   ATTACHING ──► ATTACHED ──► ELSEWHERE ──► ATTACHED; each of them ◄──► FAILING
 *
 * It works in rounds: one run for each address, and a second one if a check finds it elsewhere.
 */
#ifndef MOVER_MOVER_H
#define MOVER_MOVER_H

#include <svip/types.h>

/* The numbers are sent in heartbeats (doc/PROTOCOL.md). */
enum mover_state {
	MOVER_OFF,
	MOVER_CHECKING, /* a standby, or a resumed hold, before the first result */
	MOVER_READY,    /* a standby whose last check succeeded */
	MOVER_ATTACHING,
	MOVER_ATTACHED,
	MOVER_ELSEWHERE, /* the addresses are routed elsewhere, until an attach repairs that */
	MOVER_FAILING,
	MOVER_STATES,
};

const char *mover_state_word(enum mover_state); /* "off", "checking", … */

/* The numbers are the mover's exit statuses. */
enum mover_result {
	MOVER_HERE,
	MOVER_NOT_HERE,
	MOVER_UNKNOWN, /* also any other status, a signal or a timeout */
	MOVER_FATAL,   /* a person must act */
	MOVER_RESULTS,
};

enum {
	MOVER_FIRST_MS = 1000,      /* from an attach to its check, and to the first retry */
	MOVER_RETRY_MAX_MS = 30000, /* retries double up to this */
	MOVER_FATAL_MS = 60000,
	MOVER_STANDBY_MS = 3600000,
	/*
	 * The addresses count as away once checks find this many attaches in a row undone.
	 */
	MOVER_RELAPSES = 3,
	/* A holder gives up after so many failed rounds in a row, and no sooner than this: the
	 * provider's brief troubles would hit the next holder as well. */
	MOVER_GIVE_UP_FAILURES = 3,
	MOVER_GIVE_UP_MS = 10000,
	/* Token bucket for the checks that peers' failed client checks cause. Providers limit API
	 * calls, and a standby that is firewalled off fails for ever. */
	MOVER_SUSPECT_BURST = 5,
	MOVER_SUSPECT_EVERY_MS = 60000,
};

/* What a node tells its peers: 8 bytes in a heartbeat. */
struct mover_report {
	uint8_t state;     /* enum mover_state */
	bool away;         /* mover_away() */
	uint16_t epoch;    /* low bits of the hold's */
	uint16_t request;  /* a new value asks the standbys for a check; 0: none */
	uint16_t answered; /* the last request for which a whole round has run */
};

uint64_t mover_report_encode(const struct mover_report *);
struct mover_report mover_report_decode(uint64_t); /* an unknown state becomes MOVER_OFF */

struct mover {
	enum mover_state state;
	svip_ms since;
	bool holding;
	bool fatal; /* MOVER_FAILING: by exit status 3 */
	bool running;
	bool cancelled; /* the run belongs to an earlier role: its result is ignored */
	bool attach;    /* the run is an attach, not a check ... */
	int address;    /* ... of this address */
	int n_addresses;
	bool pending[SVIP_ADDRESSES_MAX]; /* needs an attach */
	svip_ms due;                      /* when the next run is due */
	svip_ms ended;                    /* when the last round ended */
	svip_ms arrived;                  /* the end of this hold's first attach; 0: none yet */
	svip_ms pause_ms;                 /* between checks; doubles after an attach */
	int failures;                     /* failed rounds in a row */
	svip_ms first_failure;            /* the end of the first of them */
	int relapses;                     /* rounds in a row that had to repair an attach */
	bool suspect;                     /* a peer can't reach the addresses */
	svip_ms suspect_full;             /* when the token bucket is full again */
	bool verified;                    /* no attach since the last round of clean checks */
	/* A peer's requests: the latest, this round's, and the last round's. */
	uint16_t request, serving, answered;
	/* this round: */
	bool begun, attached, lost;
	enum mover_result worst;
	uint64_t runs[MOVER_RESULTS];
};

/*
 * Restarts the state machine as holder or standby. The caller must kill a running mover, and still
 * call mover_done() for it. `resumed` means an inherited hold, which starts with a check.
 */
void mover_begin(struct mover *, int n_addresses, bool holding, bool resumed, svip_ms now);

/* Turns the mover off. A running one must be handled as for mover_begin(). */
void mover_stop(struct mover *, svip_ms now);

/* Returns when to call mover_run(), or SVIP_NEVER while the mover is running or off. */
svip_ms mover_due(const struct mover *);

/* Starts a run. Afterwards m->attach and m->address say what the caller must execute. */
void mover_run(struct mover *);

/*
 * Records a run's result. interval_ms is the time between a holder's checks, and `random` is for
 * jitter. Returns true if the run's message should be shown, or false if the run was cancelled or
 * an earlier one in this round went worse.
 */
bool mover_done(
    struct mover *, enum mover_result, svip_ms interval_ms, uint32_t random, svip_ms now);

/*
 * Makes a holder check at once after a peer's client check has failed, unless it is backing off or
 * has used up its tokens.
 */
void mover_suspect(struct mover *, svip_ms now);

/* Makes a standby check at once, because the holder is about to hand over. */
void mover_request(struct mover *, uint16_t request, svip_ms now);

/*
 * Returns true if this node holds, and some address is not known to be routed here. A check that
 * merely fails does not make it true.
 */
bool mover_away(const struct mover *);

/* Returns true if mover_away() is, and further attempts on this host are unlikely to help soon. */
bool mover_gives_up(const struct mover *);

#endif
