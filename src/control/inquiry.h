/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Fan-out queries for svipctl: one job queries each node, and svipctl polls until all have ended.
 */
#ifndef CONTROL_INQUIRY_H
#define CONTROL_INQUIRY_H

#include <stdbool.h>
#include <stdint.h>

enum inquiry {
	/* Compares configurations. `about` is a node's address, or "all". */
	INQUIRY_DIFF,
	/* Sends a svipctl command to each node. `about` is that command. */
	INQUIRY_CLUSTER,
	INQUIRIES
};

/*
 * Starts to query the nodes in this bit mask, and discards the last query of that kind. Does
 * nothing if the same query is still running.
 */
void inquiry_begin(enum inquiry, uint32_t nodes, const char *about);

/*
 * Returns the result so far, as in SCRIPTING.md, or NULL if the last query was about something
 * else.
 */
struct json_t *inquiry_answer(enum inquiry, const char *about);

bool inquiry_runs(enum inquiry);

#endif
