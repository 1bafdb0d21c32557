/* SPDX-License-Identifier: BSD-2-Clause */
/* The result of an instance's periodic readiness check (monitor/readiness_watch.c). Plain data. */
#ifndef IPC_READINESS_STATUS_H
#define IPC_READINESS_STATUS_H

#include "failover/readiness.h"

struct readiness_status {
	svip_ms checked;     /* 0: never */
	uint64_t epoch;      /* of the master that all this is about */
	int in_sync;         /* replicas; -1: unknown */
	bool config_renamed; /* the Redis of some node has no CONFIG command */
	bool no_replica;     /* Sentinel has none to promote */
	svip_ms
	    misconf_since; /* the master has answered MISCONF at each check; 0: not at the last */
	int down_after_ms;
	svip_ms delayed_until; /* Sentinel starts no failover of its own before */
	struct readiness_finding {
		enum {
			FINDING_UNKNOWN, /* not measured; the text may say why */
			FINDING_NONE,
			FINDING_SUSPECTED, /* it may be part of a failover or a restart */
			FINDING_CONFIRMED,
		} state;
		const char *cause;
		unsigned blocks;
		bool note, progressed;
		svip_ms since, settle_ms;
	} finding[READINESS_ASPECTS];
};

/*
 * The texts of a finding. They are kept in struct trouble, because most instances never need them.
 */
struct readiness_text {
	char text[READINESS_TEXT_MAX], next[READINESS_TEXT_MAX];
};

#endif
