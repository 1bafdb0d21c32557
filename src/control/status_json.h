/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Builds the control socket's JSON replies from a snapshot of the main process. Changes nothing.
 * The fields are those of SCRIPTING.md, and are never renamed.
 */
#ifndef CONTROL_STATUS_JSON_H
#define CONTROL_STATUS_JSON_H

#include "diagnosis/report.h"

/*
 * A returned char * is one line of JSON without an LF, which the caller frees; NULL means out of
 * memory. Text from the network is reduced to printable ASCII.
 */

/* Return the complete replies to status and history. Free them with json_decref(). */
struct json_t *report_status(const struct report *);
struct json_t *report_history(const struct report *); /* changes and steps, the oldest first */

/* Each of these returns one array for a reply. */
struct json_t *report_peers(const struct report *);
struct json_t *report_sentinels(const struct report *);
/* Each instance's state, with an explanation. */
struct json_t *report_why(const struct report *);

/*
 * Returns a reply with the common header, the causes, and `value` (of which it takes ownership)
 * under `key`.
 */
struct json_t *report_with(const struct report *, const char *key, struct json_t *value);

/*
 * Builds the JSON for one instance, or returns NULL. `who` is a Sentinel or node, where one
 * applies.
 */
typedef struct json_t *report_teller(const struct report *, int instance, int who);
/* Returns an array of tell()'s results for the requested instances that the core has. */
struct json_t *report_instances(const struct report *, report_teller *tell, int who);

/* Returns a peer's release, such as "2.0.0", or NULL if it is unknown. */
const char *report_peer_version(const struct peer *);

/* Returns untrusted text as a JSON string of printable ASCII, or JSON null for NULL and "". */
struct json_t *report_string(const char *);

/* Converts a reply to text and frees it. Adds "schema", and "ok": true if "ok" is missing. */
char *report_text(struct json_t *);

/* Returns {"ok":true,"message":…}. */
char *report_done(const char *message);

/* Returns {"ok":false,"error":word,"message":…}. SCRIPTING.md lists the error codes for `word`. */
#define report_error(word, message) report_errors(word, message, NULL)

/* Like report_error(), but adds "errors" with each line of `text`, unless that is NULL. */
char *report_errors(const char *word, const char *message, const char *text);

/*
 * Returns event number *at as one line, and advances *at. If the history no longer has that event,
 * the line says how many were missed. Returns NULL if there is no new event, or no memory.
 */
char *report_event(const struct history *, uint64_t *at);

#endif
