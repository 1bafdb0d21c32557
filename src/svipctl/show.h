/* SPDX-License-Identifier: BSD-2-Clause */
/* The daemon's answers as text for people, one function for each kind of answer. Pure but for
 * o->file, and for mac_lookup.c where an address is contested. */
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
	const char *nothing; /* said of an empty array; NULL: titles are enough */
	const char *heads[OUT_COLUMNS_MAX + 1]; /* as out_table_init() has them */
};
void show_table(const struct out *, const struct show_table *, const json_t *answer);

/* Counts the objects of an array whose field has this word; word NULL: whose field is true. */
size_t show_count(const json_t *all, const char *key, const char *word);

enum { PROBLEMS_MAX = 8 }; /* causes that are shown; the others are counted */

/* What is wrong, each with the next step, before anything else; nothing when all is well. */
void show_problems(const struct out *, const json_t *answer);

/* "problems" of svipctl(8) or, from an older svipd, its causes; the worst first. To be given to
 * json_decref(). */
json_t *show_causes(const json_t *answer);

/* ---- show_moves.c ---- */

show_answer show_moves, show_moves_and_steps;

/* Inserts another node's moves by time; then removes those that several nodes have reported. */
void show_moves_merge(json_t *all, const json_t *more);
void show_moves_fold(json_t *all);
/* The latest move of the last day that has lost writes, as a sentence; NULL: there is none. */
const char *show_moves_loss(const json_t *status);

/* ---- mac_lookup.c: reads files that every user may read, and asks nobody ---- */

enum { WHOSE_MAX = 256 };

/* ", Realtek Semiconductor Corp., port vnet3 of br0": the vendor by udev's list, and the port if
 * the interface is a bridge that knows it; "" when neither is known. mac: "52:54:00:12:34:56". A
 * text of text.h. */
const char *mac_lookup_mac(const char *mac, const char *interface);

/* Its vendor alone, by udev's 20-OUI.hwdb. */
const char *mac_lookup_vendor(FILE *hwdb, const char *mac, char out[WHOSE_MAX]);

/* show_failover.c: the readiness verdicts in an answer to status; that of one instance (NULL: svipd
 * is too old to have one). */
void show_failover(const struct out *, const json_t *answer);
const char *show_failover_text(const json_t *instance);

#endif
