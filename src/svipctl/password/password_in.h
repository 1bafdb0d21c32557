/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What the files of `svipctl password` share. Each needs only those below it:
 *
 *   password_change  the command
 *   password_report  prints the plan and the result
 *   password_steps   the two steps, in the order that is safe
 *   password_check   refuses the servers and files that the steps could harm
 *   password_find    finds all servers that use the password
 *   password_node    svipd's own password file, on this node and on the others
 *   password_server  one Redis or Sentinel: the login, commands and saving
 *   password_scope   which password changes, and how a run fails
 *
 * What changes is a password file of svipd, and so every server that svipd logs in to with it.
 * Nothing is remembered between two runs. Instead, every password that a server or a svipd logs in
 * with is accepted at every point, so a run may end anywhere. A run never reconnects: a server that
 * has restarted may have lost what it was told.
 *
 * Every function here exits on an error, through password_fail().
 */
#ifndef PASSWORD_IN_H
#define PASSWORD_IN_H

#include <jansson.h>
#include <limits.h>
#include <string.h>

#include "svipctl/commands.h"
#include "svipctl/password.h"
#include "svipctl/shared/server.h"

/* The next step for all that the command does not support. */
#define PASSWORD_BY_HAND "follow the table under \"Change a password by hand\" in OPERATE.md"

struct password_server {
	struct password_server *next;
	const struct set_instance *master; /* NULL for a Sentinel */
	struct svip_host host;
	struct svip_addr address;      /* at which it was reached */
	char name[SVIP_TEXT_MAX + 16]; /* "Redis 10.0.0.11:6379" */
	char id[64];                   /* the run id of a Redis, or the id of a Sentinel */
	char file[SET_PATH_MAX];       /* its main file */
	bool is_local;
	bool is_open; /* it had no password when this run found it */
	struct conn conn;
	redisReply *info;    /* its first reply to INFO */
	redisReply *masters; /* of a Sentinel: its reply to SENTINEL MASTERS */
	redisReply *reply;   /* the last of password_server_ask() */
};

/* How far a run has come. */
enum password_progress { PASSWORD_UNTOUCHED, PASSWORD_SAVING, PASSWORD_CHANGING };

struct password {
	const struct given *given;
	char secret[SET_SECRET_MAX], hash[PASSWORD_HASH_SIZE]; /* of the new password */
	enum password_progress progress;

	struct settings *set;
	const struct set_auth *login; /* the one that the command line picks */
	char file[PATH_MAX];          /* its file without symbolic links, or the one to create */
	struct password_server *servers;
	json_t *absent;      /* the servers and nodes that --absent-ok has left out */
	json_t *waiting;     /* the nodes that are not known to use the new password */
	json_t *rejected;    /* the clients whose login has failed after --finish */
	long long anonymous; /* commands without a login that were refused then */
};

#define PASSWORD_EACH(s, p) for (struct password_server *s = (p)->servers; s != NULL; s = s->next)

/* ---- password_scope.c ---- */

/* Prints the message, with what has been changed, and exits. */
void password_fail(struct password *, const char *message) __attribute__((noreturn));
/* Joins the strings of an array with commas, from text_of(). */
const char *password_join(const json_t *strings);
/* Appends a string to an array, unless it is there. */
void password_note(json_t *strings, const char *text);

/* Loads the settings, and sets `login` and `file`. */
void password_scope_choose(struct password *);
/* Returns true if svipd has no such password yet. */
bool password_scope_is_first(const struct password *);
/* Return true if the password of this login, of a master or of the Sentinels changes. */
bool password_scope_has_login(const struct password *, const struct set_auth *);
bool password_scope_has_master(const struct password *, const struct set_instance *);
bool password_scope_has_master_named(const struct password *, const char *name);
bool password_scope_has_sentinels(const struct password *);
/* Returns true if --absent-ok names this host, or one of its addresses. */
bool password_scope_is_absent(const struct password *, const char *host);
/* Returns true if this absent host is a node, or may be another address of an absent node. */
bool password_scope_may_be_node(const struct password *, const char *host);

/* ---- password_server.c ---- */

/*
 * Connects, logs in and identifies a server. Returns NULL if it does not answer, and is allowed to
 * be absent. `master` is NULL for a Sentinel.
 */
struct password_server *password_server_open(
    struct password *, const struct set_instance *master, const struct svip_host *);
void password_server_close(struct password_server *);
/* Returns true if its own password changes. Other Sentinels only learn that of Redis. */
bool password_server_changes(const struct password *, const struct password_server *);
/* Returns true if a Sentinel monitors this master. */
bool password_server_monitors(const struct password_server *, const char *name);

/* Sends a command that has no password. The reply is valid until the next one of that server. */
const redisReply *password_server_ask(
    struct password *, struct password_server *, const char *format, ...);
/* Sends these words, which end with NULL, and then the new password. */
void password_server_send_new(struct password *, struct password_server *, const char *const *);
/* Fails if a command is renamed or denied. The arguments must be such that it does nothing. */
void password_server_probe(
    struct password *, struct password_server *, const char *words, const char *nonsense);
/* Returns a running setting, which is "" if it is not set. Valid as a reply is. */
const char *password_server_get(struct password *, struct password_server *, const char *name);
/* Returns the hashes of the passwords of the user `default`. Valid as a reply is. */
const redisReply *password_server_list_hashes(struct password *, struct password_server *);
/* Saves its users and its settings. */
void password_server_save(struct password *, struct password_server *);

/* ---- password_node.c ---- */

/* Fails unless this node's files could be written. */
void password_node_check_files(struct password *);
/* Returns the lines that svipd.conf needs for a first password, from text_of(). */
const char *password_node_format_lines(const struct password *);
void password_node_write_files(struct password *);
void password_node_reload(struct password *);
/* Fills in `waiting`, by comparing the other svipds with this one. */
void password_node_compare(struct password *);
/* Fails unless this node's file has the new password, and all svipds use the same one. */
void password_node_check_all(struct password *);

/* ---- password_find.c and password_check.c ---- */

void password_find_servers(struct password *);
void password_check_servers(struct password *);

/* ---- password_steps.c ---- */

/* Returns true if this run saves the server's file. */
bool password_steps_would_save(const struct password *, const struct password_server *);
/* Returns true if the first step saves it only once all nodes have checked their files. */
bool password_steps_would_save_last(const struct password *, const struct password_server *);
void password_steps_add(struct password *);
void password_steps_finish(struct password *);

/* ---- password_report.c ---- */

/* Returns the changes, as an array of sentences. The caller frees it. */
json_t *password_report_plan(const struct password *);
void password_report_print_plan(const struct password *, const json_t *plan);
/* Prints the result, and returns the exit status. */
int password_report_result(const struct password *, json_t *plan, bool is_applied);

#endif
