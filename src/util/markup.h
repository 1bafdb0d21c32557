/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Marks in the text of advice. No output may show them. Text from other programs cannot contain
 * them, because svip_clean() reduces it to ASCII. Paths and the names of interfaces can, so
 * they must pass through text_shell() or markup_escape().
 *
 * «svipctl why»  A command that the operator can paste, into a shell or at the server's prompt. It
 *                is never broken across lines. Quote its variable words with text_shell(), and do
 *                not nest commands.
 * ‹redis›        Becomes "redis" or "valkey", in the name of a program, unit, file or directory.
 */
#ifndef UTIL_MARKUP_H
#define UTIL_MARKUP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define MARKUP_BEGIN "«"
#define MARKUP_END "»"
enum { MARKUP_LENGTH = sizeof(MARKUP_BEGIN) - 1 }; /* bytes of either */

/* Returns true if the text starts with MARKUP_BEGIN or MARKUP_END. */
bool markup_is_mark(const char *text);
bool markup_is_server(const char *text); /* or with ‹redis› */
/* Returns the length of the command that starts the text, with both marks; 0 if there is none. */
size_t markup_command_length(const char *text);

/*
 * Copies advice to `out`, and cleans it. If it is too long, or a command has a '?', which stands
 * for a byte that cannot be printed, all commands are omitted: a part of them could do harm.
 */
void markup_fit(char *out, size_t size, const char *text);

/* Returns the text without marks, from text_of(). It passes through markup_fit() first. */
const char *markup_plain(const char *text);

/* Returns the text with '?' for all but printable ASCII, and so without marks, from text_of(). */
const char *markup_escape(const char *foreign);

enum markup_server { MARKUP_UNKNOWN, MARKUP_REDIS, MARKUP_VALKEY };
/* What shows which server runs on this host, from the weakest evidence to the strongest. */
enum markup_evidence { MARKUP_INSTALLED, MARKUP_MASTER, MARKUP_LOCAL };

/* Sets what ‹redis› stands for in this process, unless stronger evidence has set it. */
void markup_set_server(enum markup_server, enum markup_evidence);
enum markup_server markup_get_server(void);

struct settings;
struct set_auth;

/*
 * The manual has the operator export REDISCLI_AUTH if a Redis has a password. markup_cli_env() then
 * returns this prefix for a server without one, which would reject it, and otherwise "".
 */
#define MARKUP_NO_AUTH "env -u REDISCLI_AUTH "
const char *markup_cli_env(const struct settings *, const struct set_auth *);

/* Returns the client's options for TLS, after a space. NULL or "" leaves an option out. */
const char *markup_cli_tls(
    const char *ca_file, const char *cert_file, const char *key_file, const char *name);

/* Returns the start of a command for that server, with the options for TLS and the login. */
const char *markup_cli(
    const struct settings *, const struct set_auth *, const char *host, uint16_t port);

/* Returns a prefix that ends such a command if the server hangs. redis-cli would wait for good. */
const char *markup_timeout(const struct set_auth *);

/*
 * Returns the command `svipctl handover` for that master, with its marks. `more` is "", an argument
 * such as "progress", or options such as "--force". A name that begins with '-' follows "--".
 */
const char *markup_handover(const char *name, const char *more);

#endif
