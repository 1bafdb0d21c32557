/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Whether a master persists its data. That decides whether it is worth waiting for, and whether
 * what it loads at a start counts. The answer is about one master, and never carries over to the
 * next.
 */
#ifndef CLUSTER_PERSISTENCE_H
#define CLUSTER_PERSISTENCE_H

#include <svip/types.h>

enum persistence {
	PERSISTENCE_UNKNOWN,
	PERSISTENCE_NONE, /* the master itself has said so */
	PERSISTENCE_SOME, /* likewise; or it has not answered yet, and some other Redis persists */
};

/* Judges the local Redis, or else the master with this svip_host_id(). */
enum persistence persistence_judge(int instance, bool local, uint64_t id);

/* Judges the master that the Sentinels name. Without a majority, that is the last one surveyed. */
enum persistence persistence_judge_named(int instance);

#endif
