/* SPDX-License-Identifier: BSD-2-Clause */
/* Spelling suggestions for "did you mean". Pure, and only for short words. */
#ifndef UTIL_NEAREST_H
#define UTIL_NEAREST_H

#include <stdbool.h>

/*
 * Returns how many letters have to be inserted, deleted, replaced or swapped with their neighbour
 * to turn a into b (optimal string alignment distance). Returns INT_MAX for words of more than 31
 * bytes.
 */
int nearest_distance(const char *a, const char *b);

/* Returns true if b is close enough to suggest to a user who wrote a. */
bool nearest_alike(const char *a, const char *b);

/* Returns the candidate if it is like the word and nearer to it than `best`; else `best` (NULL:
 * none yet). */
const char *nearest_word(const char *word, const char *best, const char *candidate);

#endif
