/* SPDX-License-Identifier: BSD-2-Clause */
/* Commands that are more than a question and its answer. */
#ifndef SVIPCTL_COMMANDS_H
#define SVIPCTL_COMMANDS_H

#include "show.h"

enum { ABSENT_MAX = 7 };

/* What the command line says. */
struct given {
	const char *socket;
	int json; /* the answer as it is, instead of a text */
	int cluster, now, force, all, verbose, must_run; /* int, as getopt_long() sets them */
	const char *to;                                  /* for `handover`; NULL: not given */
	/* for `config generate`; NULL: not given */
	const char *sentinel, *user, *password_file, *ca_file, *cert_file, *key_file;
	int n_absent; /* for `config apply`: nodes that may be missing */
	char *absent[ABSENT_MAX];
	int n; /* arguments of the command */
	char **arg;
};

/* Exit statuses: where nothing else is said a command returns DONE, or FAILED after a message on
 * stderr. */
enum { DONE, FAILED, USAGE };

typedef int command(const struct given *);

/* `--cluster status|why|history`: what every node answers to that, by way of the local svipd. show:
 * for one node's answer; a history is merged from all. FAILED: not every node has answered. */
int cluster(const struct given *, const char *question, show_answer *show);

/* Has the daemon test itself, waits for that, and shows it. 0 ok, 1 degraded, 2 missing, 3 it can't
 * be told. */
command check;

/* This node's health in one line, as monitoring plugins have it. */
enum health { HEALTH_OK, HEALTH_WARNING, HEALTH_CRITICAL, HEALTH_UNKNOWN };
command health;

/* Writes that line, with its numbers behind a bar, and below it every problem. answer: to
 * status. */
enum health health_write(const struct out *, const json_t *answer);

/* The boot-time nftables file, if it was saved with svipd's tables; else NULL. Then `check` and
 * `health` print its name and these texts. */
const char *check_saved_ruleset(void);
#define SAVED_RULESET_TEXT                                                                         \
	" contains svipd's tables: after a boot they block the virtual addresses until svipd runs, and an older kernel refuses the whole file"
#define SAVED_RULESET_NEXT "save it without them: svipd(8), \"Saving the firewall ruleset\""

/* Status and the last of the history on the whole terminal, until "q" or a signal. USAGE: there is
 * no terminal. */
command watch;

/* What takes svipd some steps: each is shown. */
command handover, key_rotate;

void steps_show(struct json_t *answer); /* those that have not been shown since steps_reset() */
void steps_reset(void);
int steps_status(const struct json_t *last_answer); /* the exit status */

/* Waits until this host could be taken down. FAILED: it could not, within the time given. */
command wait_ready;

/* Compares with a node, or all others. 0 same, 1 differs, 2 not known. */
command config_diff;

/* One file for all nodes, and what each says to it. A rollback takes what the last change has
 * replaced on this host. */
command config_apply, config_rollback;

/*
 * Asks the Sentinel for its masters, their replicas and the other Sentinels, and prints a file for
 * svipd. What can't be known (the virtual addresses) is left to be filled in: svipd refuses the
 * file until then.
 */
command config_generate;

/* 64 hexadecimal digits and an LF into a new file (mode 0600), or to stdout. A file that is there
 * is never touched. */
command keygen;

#endif
