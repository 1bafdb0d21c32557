/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Formats the daemon's replies as text, with one function for each kind of reply. Its only I/O is
 * writing to o->file, and mac_lookup.c's for an address conflict.
 */
#ifndef SVIPCTL_SHOW_H
#define SVIPCTL_SHOW_H

#include <jansson.h>

#include "out.h"

typedef void show_answer(const struct out *, const json_t *answer);

show_answer show_status;
show_answer show_instance; /* to status NAME: all about it */
show_answer show_peers;
show_answer show_sentinels;
show_answer show_why;
show_answer show_history; /* state changes and steps */
show_answer show_event;   /* one of a stream */
show_answer show_message; /* reload, maintenance */

/* A table of an answer: each object of one of its arrays adds a row, or several. */
struct show_table {
	const char *key; /* of the array */
	void (*add)(const struct out *, struct out_table *, const json_t *object);
	const char *nothing; /* printed for an empty array; NULL: print only the titles */
	const char *heads[OUT_COLUMNS_MAX + 1]; /* as out_table_init() has them */
};
void show_table(const struct out *, const struct show_table *, const json_t *answer);

/* Counts the objects of an array whose field `key` equals `word`, or is true if `word` is NULL. */
size_t show_count(const json_t *all, const char *key, const char *word);

enum { PROBLEMS_MAX = 8 }; /* causes that are shown; the others are counted */

/* Prints the problems, each with its next step. Prints nothing if there are none. */
void show_problems(const struct out *, const json_t *answer);

/*
 * Returns the reply's "problems" or, for an older svipd, its causes, worst first. Free with
 * json_decref().
 */
json_t *show_causes(const json_t *answer);

/* ---- show_moves.c ---- */

show_answer show_moves, show_moves_and_steps;

/* Inserts another node's moves by time; then removes those that several nodes have reported. */
void show_moves_merge(json_t *all, const json_t *more);
void show_moves_fold(json_t *all);
/* Describes the latest move of the last day that lost writes. Returns NULL if there is none. */
const char *show_moves_loss(const json_t *status);

/* ---- mac_lookup.c: reads files that every user may read, and asks nobody ---- */

enum { WHOSE_MAX = 256 };

/*
 * Describes a MAC such as "52:54:00:12:34:56" by its vendor in udev's list and, on a bridge, its
 * port: ", Realtek Semiconductor Corp., port vnet3 of br0". Returns a text_of() string, or "".
 */
const char *mac_lookup_mac(const char *mac, const char *interface);

/* Looks up only the vendor, in udev's 20-OUI.hwdb. Returns out. */
const char *mac_lookup_vendor(FILE *hwdb, const char *mac, char out[WHOSE_MAX]);

/*
 * show_failover() prints the readiness verdicts in a reply to status. show_failover_text() returns
 * that of one instance, or NULL if svipd is too old to have one.
 */
void show_failover(const struct out *, const json_t *answer);
const char *show_failover_text(const json_t *instance);

#endif
