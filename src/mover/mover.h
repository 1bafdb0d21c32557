/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Schedules the mover of one instance: an external program that routes ("attaches") the virtual
 * addresses to this host, or checks where they are routed. This is a state machine without I/O, and
 * the lease never depends on it. A standby is a node that does not hold the VIP.
 *
 *   standby:  CHECKING ──► READY ◄──► FAILING
 *   holder:   ATTACHING ──► ATTACHED ──► ELSEWHERE ──► ATTACHED; each of them ◄──► FAILING
 *
 * The mover runs in rounds: once for each address, and a second time, to attach it, if a check
 * finds the address routed elsewhere.
 */
#ifndef MOVER_MOVER_H
#define MOVER_MOVER_H

#include <svip/types.h>

/* The numbers are sent in heartbeats (PROTOCOL.md). */
enum mover_state {
	MOVER_OFF,
	MOVER_CHECKING, /* no result yet, on a standby or a holder that restarted */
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
	MOVER_FATAL,   /* retrying will not help: an operator must act */
	MOVER_RESULTS,
};

enum {
	/*
	 * The delay from attaching an address (routing it here) to the first check, and from a
	 * failure to the first retry.
	 */
	MOVER_FIRST_MS = 1000,
	MOVER_RETRY_MAX_MS = 30000, /* the retry delay doubles up to this */
	MOVER_FATAL_MS = 60000,
	MOVER_STANDBY_MS = 3600000,
	/*
	 * The addresses count as routed elsewhere once this many attaches in a row have been found
	 * undone by the next check.
	 */
	MOVER_RELAPSES = 3,
	/*
	 * The VIP's holder gives up after this many failed rounds in a row, spread over at least
	 * MOVER_GIVE_UP_MS. A brief outage of the provider's API would hit the next holder as well.
	 */
	MOVER_GIVE_UP_FAILURES = 3,
	MOVER_GIVE_UP_MS = 10000,
	/*
	 * When a peer cannot connect to the VIP, the mover runs an extra check. These are the burst
	 * and refill interval of a token bucket for such checks. Providers limit API calls, and a
	 * peer behind a firewall would trigger checks for ever.
	 */
	MOVER_SUSPECT_BURST = 5,
	MOVER_SUSPECT_EVERY_MS = 60000,
};

/* The mover's status as a node sends it to its peers, in 8 bytes of a heartbeat. */
struct mover_report {
	uint8_t state;     /* enum mover_state */
	bool away;         /* some address is not routed here: mover_away() */
	uint16_t epoch;    /* low bits of the epoch at which the VIP is held */
	uint16_t request;  /* a new value asks the other nodes to run a check; 0: none */
	uint16_t answered; /* the last request that this node has finished checking */
};

uint64_t mover_report_encode(const struct mover_report *);
struct mover_report mover_report_decode(uint64_t); /* an unknown state becomes MOVER_OFF */

struct mover {
	enum mover_state state;
	svip_ms since;
	bool holding;
	bool fatal; /* in MOVER_FAILING: the mover exited with MOVER_FATAL */
	bool running;
	/*
	 * The run began before this node last acquired or released the VIP, so its result is
	 * ignored.
	 */
	bool cancelled;
	bool attach; /* the current run attaches; otherwise it checks */
	int address; /* the index of the address that the run is for */
	int n_addresses;
	bool pending[SVIP_ADDRESSES_MAX]; /* per address: it still has to be attached */
	svip_ms due;                      /* when the next run is due */
	svip_ms ended;                    /* when the last round ended */
	svip_ms arrived;       /* when the VIP was first attached after acquiring; 0: not yet */
	svip_ms pause_ms;      /* the delay between checks; doubles, and an attach resets it */
	int failures;          /* failed rounds in a row */
	svip_ms first_failure; /* when the first of those rounds ended */
	int relapses;          /* rounds in a row that found an attach undone */
	bool suspect;          /* a peer can't reach the addresses */
	svip_ms suspect_full;  /* when the token bucket of mover_suspect() is full again */
	bool verified;         /* the last successful round needed no attach */
	/*
	 * Ids of the holder's requests for a check: the latest received, the one that this round
	 * serves, and the one that the last round served.
	 */
	uint16_t request, serving, answered;
	/*
	 * The current round: whether it has begun, has attached an address, and has found one
	 * routed elsewhere.
	 */
	bool begun, attached, lost;
	enum mover_result worst;
	uint64_t runs[MOVER_RESULTS];
};

/*
 * Restarts the state machine, for the VIP's holder or for a standby. The caller must kill a running
 * mover, and still call mover_done() for it. `resumed` means that the VIP was taken over from the
 * previous svipd process, so the first run is a check instead of an attach.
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
 * Schedules an early check on the VIP's holder, because a peer cannot connect to the VIP. The check
 * is not moved up while attaches keep being undone, or beyond the MOVER_SUSPECT_* rate limit.
 */
void mover_suspect(struct mover *, svip_ms now);

/*
 * Makes a node that does not hold the VIP run the mover's check at once, because the holder is
 * about to hand the VIP over.
 */
void mover_request(struct mover *, uint16_t request, svip_ms now);

/*
 * Returns true if this node holds the VIP, and some address is not known to be routed here. A check
 * that fails without a result does not make it true.
 */
bool mover_away(const struct mover *);

/* Returns true if mover_away() is, and further attempts on this host are unlikely to help soon. */
bool mover_gives_up(const struct mover *);

#endif
