/* SPDX-License-Identifier: BSD-2-Clause */
/* The random numbers from which the files draw*.c make a schedule. */
#ifndef SCENARIO_DRAW_H
#define SCENARIO_DRAW_H

#include "search.h"

#define ONE_OF(...)                                                                                \
	((const int[]){ __VA_ARGS__ }[below(sizeof((int[]){ __VA_ARGS__ }) / sizeof(int))])

/* Begins the stream of numbers that belongs to this seed. */
void draw_restart(uint64_t seed);
int below(int n);
bool percent(int p);
/* Each doubling within the range is about equally likely, and so is each of its two ends. */
int spread(int low, int high);
void persist_alike(struct schedule *, int disk);

/* Gives a few seeds their events, and adapts their servers. Returns false for all other seeds. */
bool draw_rare(struct schedule *);
void draw_boot(struct boot *);
void draw_variations(struct schedule *, bool is_rare);

#endif
