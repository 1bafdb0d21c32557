/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What `tune` shares with the other commands that work on a local Redis. A function that returns
 * `const char *` without naming its result returns NULL for success, or why it has failed.
 */
#ifndef TUNE_TUNE_H
#define TUNE_TUNE_H

#include <jansson.h>
#include <sys/types.h>

#include "svipctl/commands.h"
#include "svipctl/conn.h"

/* The exit status if work is left, or was only planned. */
enum { UNFINISHED = 3 };

/* ---- tune.c ---- */

/* Prints the message on stderr, or as a reply with -j. */
void tune_report_failure(const struct given *, const char *message);
/*
 * Loads the file that was given, or else that of the running svipd, or else the service's. This
 * host must be a node. Returns NULL after a message.
 */
struct settings *tune_load_settings(const struct given *);
/* Returns true if the answer is yes. Without a terminal, it asks for --yes instead. */
bool tune_ask(const char *question);

/* ---- tune_server.c ---- */

/* Connects and logs in. The caller closes the connection, also after a failure. */
const char *tune_connect(struct conn *, const struct set_auth *, const struct svip_host *);
/* Returns the error in a reply, or why there is no reply. */
const char *tune_check_reply(const struct conn *, const redisReply *);
/* Return a field of a reply to INFO, or "" and -1. The reply may be NULL. */
const char *tune_info_text(const redisReply *, const char *name);
long long tune_info_number(const redisReply *, const char *name);
/* Reads a running setting, as a text from text_of(). *value is NULL if this version lacks it. */
const char *tune_get_setting(struct conn *, const char *name, const char **value);

/*
 * Returns true if a Redis that names this process, directory and file sees the same files and
 * network as svipctl. `directory` is NULL if Redis refuses to name it, and `file` may be empty.
 */
bool tune_shares_system(long long pid, const char *directory, const char *file);
/* Returns the unit that runs this process or else, unless `file` is empty, that file; or NULL. */
const json_t *tune_find_unit(json_t *units, pid_t, const char *file);

#endif
