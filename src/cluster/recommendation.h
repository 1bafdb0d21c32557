/* SPDX-License-Identifier: BSD-2-Clause */
/* The recommended settings, as `svipctl check` examines them and `svipctl tune` applies them. */
#ifndef CLUSTER_RECOMMENDATION_H
#define CLUSTER_RECOMMENDATION_H

#include <svip/settings.h>

#include "wire/config_reply.h"

enum recommended_key {
	/* Of each node's Redis; "yes" is 1, and "no" is 0. */
	RECOMMENDED_APPENDONLY,
	RECOMMENDED_MIN_REPLICAS,
	RECOMMENDED_DISKLESS,
	RECOMMENDED_DISKLESS_DELAY,
	RECOMMENDED_IGNORE_DISK_ERRORS, /* unknown before Redis 7.0 */
	RECOMMENDED_CRASH_MEMCHECK,
	/* Of each Sentinel. */
	RECOMMENDED_QUORUM,
	RECOMMENDED_DOWN_AFTER,
	RECOMMENDED_FAILOVER_TIMEOUT,
	RECOMMENDED_KEYS,
	RECOMMENDED_REDIS_KEYS = RECOMMENDED_QUORUM,
};

static inline const char *
recommended_name(enum recommended_key key)
{
	static const char *const names[RECOMMENDED_KEYS] = { "appendonly", "min-replicas-to-write",
		"repl-diskless-sync", "repl-diskless-sync-delay",
		"replica-ignore-disk-write-errors", "crash-memcheck-enabled", "quorum",
		"down-after-milliseconds", "failover-timeout" };

	return names[key];
}

/* For a setting of Redis or Sentinel. "yes" is 1, and "no" is 0. */
struct recommendation {
	int least, most; /* the values that are fine; the first is the recommended one */
	int tolerated;   /* unless 0, a value from here up is fine if all servers have it */
	int built_in;    /* what Redis 7 takes if redis.conf lacks the setting */
	bool boolean;
	bool by_hand;       /* `tune` leaves it to the operator */
	const char *alias;  /* an older name that redis.conf may use, or NULL */
	const char *effect; /* of another value */
	const char *price;  /* of the recommended value, or NULL */
};

struct recommendation recommendation_get(const struct settings *, enum recommended_key);

bool recommendation_accepts(const struct recommendation *, int value);

/* The next two take the values of n servers, each of which may be SETTING_UNKNOWN. */

/* Returns true if all servers that have answered have the same value, and that is tolerated. */
bool recommendation_tolerates(const struct recommendation *, const int *value, int n);
/*
 * Returns the value that all servers should have: the commonest of theirs that is fine, the larger
 * in a tie, or else the recommended one.
 */
int recommendation_choose_value(const struct recommendation *, const int *value, int n);

/* Returns a value as the server spells it, from text_of(). */
const char *recommendation_format(const struct recommendation *, int value);

/*
 * The append-only file is the operator's decision, so its absence is no fault. These return what a
 * power cut of all hosts would lose, from text_of(). They take a setting's value. `save` may be
 * NULL if it is unknown.
 */
const char *recommendation_describe_loss(const char *save);
const char *recommendation_describe_loss_with_aof(const char *appendfsync);

#define RECOMMENDATION_ADVISE_AOF "if that is too much, on each node: «svipctl tune --append-only»"
/* The effect if only one server lacks the file. */
#define RECOMMENDATION_MIXED_FILES                                                                 \
	"after a power cut, a master without that file can overwrite the newer data of the servers that have it"

enum recommendation_unit_key {
	RECOMMENDATION_START_TIMEOUT,
	RECOMMENDATION_CORE_LIMIT,
	RECOMMENDATION_RESTART_DELAY,
	RECOMMENDATION_UNIT_KEYS,
};

/* For a setting of systemd's unit for Redis. */
struct recommendation_unit {
	const char *name;        /* of the note in `check` */
	const char *key, *value; /* in the section [Service] */
	const char *property;    /* under which systemctl shows it */
	/* Takes that property, and the unit's Type. */
	bool (*accepts)(const char *shown, const char *type);
	const char *alias; /* another key that also sets it, or NULL */
	const char *effect, *price;
};

const struct recommendation_unit *recommendation_get_unit(enum recommendation_unit_key);

#endif
