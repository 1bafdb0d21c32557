/* SPDX-License-Identifier: BSD-2-Clause */
/* Keeps each instance's readiness verdict up to date, for status, health and the metrics. Changes
 * nothing, and the core never uses the verdict. */
#ifndef READINESS_READINESS_WATCH_H
#define READINESS_READINESS_WATCH_H

#include "member_list.h"
#include "readiness.h"

/* The state that is kept between two readiness checks of an instance. */
struct readiness_watch {
	svip_ms next, began;
	/* When `svipctl wait-ready` last polled svipd; 0 if no queries run for it. */
	svip_ms polled;
	struct previous_check {
		uint64_t replid, offset, refused[REFUSALS]; /* of the master */
		uint64_t slowest; /* the least offset that a replica had acknowledged */
		int good_replicas;
		unsigned checks;                 /* of this master so far */
		char run_id[REPLICATION_ID_MAX]; /* of its last answer as a master */
		bool replicated;                 /* this master has had a replica in sync */
	} previous;
	/* A command that Sentinel needs and the local Redis lacks (command_probe.h), or NULL. */
	const char *missing_command;
	bool command_disabled, commands_known;
	struct member_list *members; /* allocated; NULL before the first check */
};

void readiness_watch_tick(void);    /* call it with each heartbeat */
void readiness_watch_restart(void); /* call it when the settings have changed */

/*
 * Judges this host's readiness from the replies so far. `svipctl wait-ready` causes repeated calls.
 * `afresh` discards the earlier replies.
 */
void readiness_watch_poll(int instance, bool afresh, struct readiness *);

/* Copies the replicas as of the last check. Returns false if there has been none. */
bool readiness_watch_members(int instance, struct member_list *);

void readiness_watch_redis_connected(int instance);

#endif
