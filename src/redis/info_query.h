/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Asks a Redis for some sections of INFO. A plain INFO has sections that svipd does not need, and
 * that grow without limit, such as Keysizes in Redis 8.
 *
 * Before Redis 7.0, INFO takes only one section. Each then gets a command of its own, and the
 * replies are joined. The same happens if the sections are too large for one reply. The commands go
 * out in one write, so Redis executes nothing between them.
 */
#ifndef REDIS_INFO_QUERY_H
#define REDIS_INFO_QUERY_H

#include "rconn.h"

enum info_section {
	SECTION_SERVER = 1 << 0,
	SECTION_CLIENTS = 1 << 1,
	SECTION_MEMORY = 1 << 2,
	SECTION_PERSISTENCE = 1 << 3,
	SECTION_STATS = 1 << 4,
	SECTION_REPLICATION = 1 << 5,
	SECTION_ERRORSTATS = 1 << 6, /* left out if it alone is too large */
	SECTION_KEYSPACE = 1 << 7,   /* then replaced by a lower bound of its keys */
	SECTIONS_ALL = (1 << 8) - 1,
};

/* How one server must be asked. All zero at first. It must outlive the connection. */
struct info_style {
	bool one_by_one;
	svip_ms errorstats_due; /* that section was too large, and is left out until then */
};

/* Queues the query for a set of sections. Otherwise it works like rconn_command(). */
int info_query_queue(
    struct rconn *, struct info_style *, unsigned sections, rconn_answer *, uint64_t tag);

#endif
