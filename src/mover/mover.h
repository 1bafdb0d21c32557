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
	MOVER_READY,    /* a standby whose last check has worked */
	MOVER_ATTACHING,
	MOVER_ATTACHED,
	MOVER_ELSEWHERE, /* until an attach has repaired that */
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
	/* After so many attaches in a row that the next check contradicts, none is believed. */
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
	uint16_t answered; /* the last request that a whole round has followed */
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
	bool pending[SVIP_ADDRESSES_MAX];    /* needs an attach */
	svip_ms due;                         /* of the next run */
	svip_ms ended;                       /* the last round */
	svip_ms arrived;                     /* the end of this hold's first attach; 0: none yet */
	svip_ms pause_ms;                    /* between checks; doubles after an attach */
	int failures;                        /* rounds in a row */
	svip_ms first_failure;               /* the end of the first of them */
	int relapses;                        /* rounds in a row that had to repair an attach */
	bool suspect;                        /* a peer can't reach the addresses */
	svip_ms suspect_full;                /* when the token bucket is full again */
	bool verified;                       /* no attach since the last round of clean checks */
	uint16_t request, serving, answered; /* a peer's: latest, of this round, of the last one */
	/* this round: */
	bool begun, attached, lost;
	enum mover_result worst;
	uint64_t runs[MOVER_RESULTS];
};

/* Starts anew in a role; a run that is under way must be killed, and its end still reported.
 * resumed: the hold is the previous process's, so the addresses are checked first. */
void mover_begin(struct mover *, int n_addresses, bool holding, bool resumed, svip_ms now);

/* The instance has no mover any more. The same applies to a run. */
void mover_stop(struct mover *, svip_ms now);

/* When mover_run() is to be called; SVIP_NEVER while a run is under way. */
svip_ms mover_due(const struct mover *);

/* A run begins: m->attach and m->address say which. */
void mover_run(struct mover *);

/* The run has ended. interval_ms: between a holder's checks. random: for jitter. True: its message
 * is the one to show; false: it was cancelled, or an earlier run of this round went worse. */
bool mover_done(
    struct mover *, enum mover_result, svip_ms interval_ms, uint32_t random, svip_ms now);

/* A peer's client check has failed: a holder checks at once, unless it is backing off or has
 * used up its tokens. */
void mover_suspect(struct mover *, svip_ms now);

/* The holder is about to hand over: a standby checks at once. */
void mover_request(struct mover *, uint16_t request, svip_ms now);

/* This node holds, and some address is not known to have arrived. A check that merely fails does
 * not make it so. */
bool mover_away(const struct mover *);

/* It is away, and further attempts on this host are unlikely to change that soon. */
bool mover_gives_up(const struct mover *);

#endif
