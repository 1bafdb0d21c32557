/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Runs notify scripts in order, one at a time, in an unprivileged helper process. A script only
 * learns what has happened; it can neither delay nor change a decision. The same helper runs
 * "calls": programs whose result svipd needs, such as the mover that routes a VIP through a cloud
 * API. Calls bypass the queue.
 */
#ifndef OS_SCRIPT_H
#define OS_SCRIPT_H

#include <ev.h>
#include <svip/settings.h>

enum {
	/*
	 * With this many runs queued, a new run replaces the oldest one of the same script and
	 * instance.
	 */
	SCRIPT_BACKLOG = 64,
	SCRIPT_GRACE_MS = 2000,   /* between SIGTERM and SIGKILL */
	SCRIPT_OUTPUT_MAX = 4096, /* bytes of one run's output that are logged */
};

/* One change of state, as it is passed to scripts. All strings are copied. */
struct script_news {
	const char *instance;
	const char *word;  /* MASTER, BACKUP, FAULT or STOP */
	const char *state; /* this and `reason`: core_state_word(), core_reason_word() */
	const char *reason;
	uint64_t epoch;
	const char *master; /* "host:port", as the Sentinels report it */
	const char *master_before;
	const char *addresses; /* "10.0.0.50/32 …", separated by spaces */
	const char *interface;
	const char *lost_bytes, *lost_ms; /* NULL unless `word` is LOSS */
};

struct script_counts {
	/*
	 * Counts of script runs. `failed` covers a non-zero exit status, death by a signal, and a
	 * script that could not be started.
	 */
	uint64_t done, failed, timed_out, dropped;
};

/*
 * Starts the helper. To be called before privileges are dropped (the helper takes `user`'s identity
 * and no capability) and before threads are started. The helper closes every descriptor but its
 * own, and ends with this process. Returns false and sets *why on failure.
 */
bool script_start(const char *user, const char **why);

/* Attaches the helper to this event loop, and sets the time limit for scripts. */
void script_init(struct ev_loop *, svip_ms timeout_ms);

/* Sets the time limit for runs that start from now on. */
void script_timeout(svip_ms timeout_ms);

/*
 * Queues the script for news->word (notify-master, notify-backup or notify-fault), and then
 * `notify`. As with keepalived, the arguments are: INSTANCE name WORD 100. `notify` gets them after
 * its own configured arguments; the other scripts get them only if they have none configured. All
 * get SVIPD_* variables. Never blocks.
 */
void script_tell(const struct set_scripts *, const struct script_news *);

bool script_idle(void); /* true if no script is running or queued */
const struct script_counts *script_counts(void);
int script_queued(void); /* returns the number of runs not started yet */

/* ---- calls ---- */

enum { SCRIPT_KILLED = -1, SCRIPT_NOT_RUN = -2 };

struct script_outcome {
	int status;     /* exit status, or one of the above; a timeout is SCRIPT_KILLED */
	char line[256]; /* its last line of output, and what went wrong; may be empty */
};

/*
 * Starts `program`, with news->word and `argument` after its own arguments, or with neither if
 * `argument` is NULL. The program is killed if svipd exits. Never blocks. Returns a descriptor that
 * becomes readable when the program has ended, or -errno.
 */
int script_call(
    const char *program, const char *argument, const struct script_news *, svip_ms limit_ms);
/* Kills the program of a call. script_call_end() must still follow. */
void script_call_kill(int fd);
/* Reads the call's outcome and closes fd. Call it once fd is readable. */
void script_call_end(int fd, struct script_outcome *);

/* Discards the queue and disconnects from the helper, which still finishes its current run. */
void script_fini(void);

#endif
