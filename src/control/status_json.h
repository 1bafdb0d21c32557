/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The answers of the control socket as JSON: from the core's state, the settings and a few views of
 * what the I/O modules know. Changes nothing; the fields are those of svipctl(8) and are never
 * renamed.
 */
#ifndef CONTROL_STATUS_JSON_H
#define CONTROL_STATUS_JSON_H

#include "diagnosis/report.h"

/*
 * A char * is one line of JSON without an LF, to be freed; NULL: out of memory. Whatever came from
 * the network is printable ASCII in it.
 */

/* The whole answers to status and history, to be given back by json_decref(). */
struct json_t *report_status(const struct report *);
struct json_t *report_history(const struct report *); /* changes and steps, the oldest first */

/* Parts of answers: a list of each. */
struct json_t *report_peers(const struct report *);
struct json_t *report_sentinels(const struct report *);
struct json_t *report_why(const struct report *); /* of the instances */

/* An answer: what begins most of them, the causes, and `value` under this key. Takes the value
 * over. */
struct json_t *report_with(const struct report *, const char *key, struct json_t *value);

/* Whatever came from the network, as printable ASCII; NULL and "": null. */
struct json_t *report_string(const char *);

/* An answer as text. Takes it over. "ok" is true unless it is there already. */
char *report_text(struct json_t *);

/* {"ok":true,"message":…} */
char *report_done(const char *message);

/* {"ok":false,"error":word,"message":…}; the words are listed in svipctl(8). */
#define report_error(word, message) report_errors(word, message, NULL)

/* The same with "errors": each line of text, such as FILE:LINE: key: what is wrong. NULL: without
 * them. */
char *report_errors(const char *word, const char *message, const char *text);

/*
 * The event with number *at as one line (to be freed); *at becomes the next one's. If the history
 * no longer has it, the line says how many were missed. NULL: there is none yet, or no memory.
 */
char *report_event(const struct history *, uint64_t *at);

#endif
