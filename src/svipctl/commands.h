/* SPDX-License-Identifier: BSD-2-Clause */
/* The commands that need more than one request and its reply. */
#ifndef SVIPCTL_COMMANDS_H
#define SVIPCTL_COMMANDS_H

#include <svip/types.h>

#include "show.h"

/* Where svipd looks without -f. */
#define DEFAULT_DIRECTORY "/etc/svipd"
/* Where the init scripts look. The build sets it, as it depends on the options of ./configure. */
#ifndef SERVICE_DIRECTORY
#define SERVICE_DIRECTORY DEFAULT_DIRECTORY
#endif

enum { ABSENT_MAX = 7, GIVEN_VIPS_MAX = 2 * SVIP_INSTANCES_MAX };

/* What the command line says. */
struct given {
	const char *socket;
	/* Print svipd's reply as JSON instead of text. */
	int json;
	int cluster, now, force, all, verbose, must_run; /* int, as getopt_long() sets them */
	const char *to;                                  /* for `handover`; NULL: not given */
	/* for `config generate` and `setup`; NULL: not given */
	const char *sentinel, *user, *password_file, *ca_file, *cert_file, *key_file;
	const char *server_name, *redis_user, *redis_password_file;
	int allow_used_address; /* for the commands that introduce a VIP */
	const char *fence;      /* for `setup`; NULL: not given */
	const char *dir;  /* for `setup`, `config export` and `config import`; NULL: not given */
	const char *file; /* for `tune`, `backup` and `restore`; NULL: not given */
	const char *unit; /* for `restore`; NULL: not given */
	int dry_run, yes; /* for `tune`, `restore` and `password` */
	int cache, append_only;  /* for `tune` */
	int of_sentinel, finish; /* for `password` */
	int n_vips;
	const char **vip;
	int n_absent; /* for `config apply` and `password`: hosts that may be missing */
	char *absent[ABSENT_MAX];
	/* The number of the command's arguments, which are in `arg`. */
	int n;
	char **arg;
};

/* Exit statuses: where nothing else is said a command returns DONE, or FAILED after a message on
 * stderr. */
enum { DONE, FAILED, USAGE };

typedef int command(const struct given *);

/*
 * Shows every node's reply to `--cluster status|why|history`, through the local svipd. `show`
 * formats one reply; histories are merged. Returns FAILED unless every node has answered.
 */
int cluster(const struct given *, const char *question, show_answer *show);

/* Runs and shows the daemon's self-test. Returns 0 for ok, 1 degraded, 2 missing, 3 unknown. */
command check;

/* This node's health in one line, as monitoring plugins have it. */
enum health { HEALTH_OK, HEALTH_WARNING, HEALTH_CRITICAL, HEALTH_UNKNOWN };
command health;

/*
 * Writes a monitoring plugin's status line for a reply to `status`, with performance data, and then
 * every problem. Returns the verdict.
 */
enum health health_write(const struct out *, const json_t *answer);

/*
 * Returns the boot-time nftables file if it contains svipd's tables, or NULL. `check` and `health`
 * print that name with the texts below.
 */
const char *check_saved_ruleset(void);
#define SAVED_RULESET_TEXT                                                                         \
	" contains svipd's tables: after a boot they block the virtual addresses until svipd runs, and an older kernel refuses the whole file"
#define SAVED_RULESET_NEXT "save it without them: svipd(8), \"Saving the firewall ruleset\""

/* Adds the rows on systemd's units to the final reply to `check`. */
void check_units(json_t *answer);

/*
 * Shows status and recent history full-screen until "q" or a signal. Returns USAGE without a
 * terminal.
 */
command watch;

/* Commands that run in steps, and print each one. */
command handover, key_rotate;

/* Prints the steps in a reply that have not been printed since steps_reset(). */
void steps_show(struct json_t *answer);
void steps_reset(void);
/* Returns the exit status for the last reply of such a command. */
int steps_status(const struct json_t *last_answer);

/* Waits until this host could be taken down. Returns FAILED if the time runs out. */
command wait_ready;

/*
 * Compares the configuration with one peer's or all. Returns 0 if same, 1 if different, 2 if
 * unknown.
 */
command config_diff;

/*
 * Apply a file to all nodes, and print each node's verdict. A rollback applies the file that the
 * last change replaced on this host.
 */
command config_apply, config_rollback;

/*
 * Checks the addresses that a reload would add, as `config apply` does. Returns a refusal in the
 * form of svipd's reply, or NULL if the reload may go ahead.
 */
json_t *reload_refuse_used_address(const struct given *);

/*
 * Asks the Sentinel for its masters, their replicas and the other Sentinels, and prints a file for
 * svipd. Without --vip, the virtual addresses are left to be filled in: svipd refuses the file
 * until then.
 */
command config_generate;

/* Writes svipd.conf, the key and the password files to stdout. */
command config_export;

/*
 * Installs an export from stdin. Returns 3 if the files are in place, but svipd would refuse them
 * on this host.
 */
command config_import;

/* Returns 0 if no other machine answers for an address, 1 if one does, and 3 if that is unknown. */
command check_vip;

/*
 * Writes a new key, as 64 hexadecimal digits, to a new file (mode 0600) or stdout. Never
 * overwrites.
 */
command keygen;

enum { KEYGEN_LINE_LEN = 2 * SVIP_KEY_LEN + 1 };

/* Makes the content of a new key file. It ends with a newline, and has no NUL. */
void keygen_make_line(char line[KEYGEN_LINE_LEN]);

/* Writes svipd.conf, a key and the passwords for a new cluster: all of these files, or none. */
command setup_host;

/* Applies the recommended settings on this host. Returns 3 if anything is left to do. */
command tune_host;

/*
 * Takes one of the two steps that change a password of Redis or Sentinel. Returns 3 if that was
 * only planned, or if clients are locked out.
 */
command password_change;

/* Keeps the edits of a redis.conf through moves of the master, until a signal ends it. */
command edits_keep;

/* Saves a checked snapshot of this host's Redis in a new file. */
command backup_take;

/* Overwrites a master's data with a snapshot. Returns 3 if that was only planned. */
command restore_backup;

#endif
