/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Asks a Redis or a Sentinel on any host. A function that returns `const char *` without naming its
 * result returns NULL for success, or why it has failed.
 */
#ifndef SHARED_SERVER_H
#define SHARED_SERVER_H

#include "svipctl/conn.h"

/* Connects and logs in. The caller closes the connection, also after a failure. */
const char *server_connect(struct conn *, const struct set_auth *, const struct svip_host *);
/* Returns the error in a reply, or why there is no reply. */
const char *server_check_reply(const struct conn *, const redisReply *);
/* Tests whether the login may send SET after this word, CONFIG or SENTINEL. Changes nothing. */
const char *server_check_permission(struct conn *, const char *word);
/* Reads a running setting, as a text from text_of(). *value is NULL if this version lacks it. */
const char *server_get_setting(struct conn *, const char *name, const char **value);

/* Return a field of a reply to INFO, or "" and -1. In all of these, the reply may be NULL. */
const char *server_info_text(const redisReply *, const char *name);
long long server_info_number(const redisReply *, const char *name);
bool server_info_is(const redisReply *, const char *name, const char *value);
/* Returns the master of a replica. Its port is 0 if the reply names none. */
struct svip_host server_info_master(const redisReply *);

#endif
