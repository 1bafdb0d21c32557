/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The flags by which a node tells its peers whether it is fit to be the target of a failover. The
 * values are part of the protocol: they are the flags of the steering record (PROTOCOL.md).
 */
#ifndef WIRE_TARGET_FLAGS_H
#define WIRE_TARGET_FLAGS_H

enum target_flag {
	TARGET_PRESENT = 1 << 0, /* always set */

	/* priority/steering.c sets these. */
	TARGET_CONFIG_DENIED = 1 << 1,  /* an ACL denies CONFIG GET, SET or REWRITE */
	TARGET_CONFIG_RENAMED = 1 << 2, /* CONFIG is renamed */
	TARGET_NO_STORE = 1 << 3,

	/* node/track.c sets these. */
	TARGET_TRACK_FAILS = 1 << 4,
	TARGET_TRACK_UNSURE = 1 << 5, /* the track-script's last run failed, or none has ended */

	/* priority/max_loss_watch.c sets these. */
	TARGET_LOSS_ENFORCED = 1 << 6, /* the node enforces max-data-loss */
	TARGET_LOSS_BEYOND = 1 << 7,   /* its Redis provably lacks more than max-data-loss */
	TARGET_LOSS_EMPTY = 1 << 8,    /* its Redis is empty */
	TARGET_LOSS_BLOCKED = 1 << 9,
	/* It is blocked, or was so lately that the Sentinels may still list the priority 0. */
	TARGET_LOSS_LISTED = 1 << 14,
	TARGET_LOSS_DOUBT = 1 << 13,  /* a master may have gone on without it: priority/doubt.h */
	TARGET_LOSS_SHARED = 1 << 15, /* that doubt comes from the stop of another node */

	/* cluster/roster.c sets these. With neither, masterauth is unknown; with both, stale. */
	TARGET_MASTERAUTH = 1 << 10,
	TARGET_NO_MASTERAUTH = 1 << 11,

	/* readiness/readiness_watch.c sets this: its Redis lacks a command that Sentinel needs. */
	TARGET_COMMAND_DISABLED = 1 << 12,
};

/* The 16 bits from this one up hold the seconds of writes that the node's Redis lacks. */
enum { TARGET_LOSS_SECONDS_SHIFT = 16 };

#endif
