/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Parses the reply to CONFIG GET of one setting; Redis 6.2 takes no more than one. Does no I/O. An
 * error or a missing reply leaves the setting unknown, and so does a Redis that lacks the setting.
 */
#ifndef WIRE_CONFIG_REPLY_H
#define WIRE_CONFIG_REPLY_H

#include <stdbool.h>
#include <stddef.h>

struct redisReply;

enum { SETTING_UNKNOWN = -1 };

/*
 * Copies the value, and returns its length or SETTING_UNKNOWN. Like snprintf(), it writes no more
 * than `size` bytes, and the text is complete only if the length is below that.
 */
int config_reply_text(const struct redisReply *, char *out, size_t size);

/* Returns the value where it lies in the reply, without making a copy, or NULL if it is unknown. */
const char *config_reply_secret(const struct redisReply *, size_t *length);

/*
 * Returns true if a reply to ACL GETUSER lists passwords, but none whose hash begins with these
 * hexadecimal digits.
 */
bool config_reply_lacks_password(const struct redisReply *, const char *digits);

/*
 * Returns a value as a number: 1 for "yes", and 0 for "no" or an empty value. Any other text, and
 * NULL, is SETTING_UNKNOWN.
 */
int config_value_number(const char *value);
/* Returns the value in a reply as such a number. */
int config_reply_number(const struct redisReply *);
/* Returns the value as a port. A Redis that lacks the setting has no such port, which is 0. */
int config_reply_port(const struct redisReply *);

/*
 * Copies the absolute path of the server's configuration file from a reply to INFO, without
 * cleaning it. Returns false, and leaves `out` alone, if there is none or it does not fit.
 */
bool config_reply_file(const struct redisReply *, char *out, size_t size);

/* Like config_reply_file(), for the value of any field, which it cleans. */
bool config_reply_field(const struct redisReply *, const char *name, char *out, size_t size);

/*
 * Returns true if a reply to INFO is from a Redis before 7.0. That starts with a user that is
 * defined twice, and CONFIG REWRITE adds no modules (ACLLoadConfiguredUsers() in acl.c of 6.2).
 */
bool config_reply_accepts_duplicates(const struct redisReply *);

/*
 * Counts the modules in a reply to INFO, without those that are built into the server. Returns 0
 * for an error.
 */
int config_reply_modules(const struct redisReply *);

/*
 * Returns how many of these modules the server has had since its start: it subtracts those that
 * MODULE LOAD has added according to a reply to INFO commandstats. An error subtracts none.
 */
int config_reply_modules_at_start(int modules, const struct redisReply *commandstats);

/*
 * Returns how often CONFIG REWRITE has succeeded according to a reply to INFO commandstats, or -1
 * for an error. Redis 6.2 does not count subcommands, so the result is always 0 there.
 */
int config_reply_rewrites(const struct redisReply *commandstats);

#endif
