/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The table of recommended settings, with the reason and the price of each. Must do no I/O, because
 * both svipd and svipctl read it.
 */
#include "recommendation.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "failover/trigger.h"
#include "util/text.h"

enum {
	PROBE_MS = 1000, /* the time for the last probe of a silent host to time out */
	DOWN_AFTER_MS = 10000,
	TOLERATED_DOWN_AFTER_MS = 5000, /* without auto-failover */
	FAILOVER_TIMEOUT_MS = 10000,
	DISKLESS_DELAY_S = 5,
};

/* ---- Redis and Sentinel ---- */

struct recommendation
recommendation_get(const struct settings *set, enum recommended_key key)
{
	svip_ms before_sentinel = set->auto_failover_after_ms + TRIGGER_MARGIN_MS + PROBE_MS;
	svip_ms tolerated_ms = set->auto_failover ? before_sentinel : TOLERATED_DOWN_AFTER_MS;
	int majority = set->n_sentinels / 2 + 1;
	const struct recommendation table[RECOMMENDED_KEYS] = {
		[RECOMMENDED_APPENDONLY] = { 1, 1, .boolean = true,
		    .effect = "a power cut of all hosts loses the writes since the last snapshot",
		    .price =
		        "every write also goes to the disk, where the file needs space for up to four times the data. "
		        "Every restart of a Redis causes a full copy of the data, so quick restarts in turn can make the master refuse writes. "
		        "A stop must wait for the first file, which a replica writes anew after each full copy: Redis ignores an earlier one, and a reboot then hangs. "
		        "A start ignores dump.rdb, so you can no longer restore by copying that" },
		[RECOMMENDED_MIN_REPLICAS] = { set->n_nodes >= 3, INT_MAX,
		    .alias = "min-slaves-to-write",
		    .effect = "a master that is cut off from its replicas keeps accepting writes",
		    .price = "writes fail with NOREPLICAS while no replica is connected" },
		[RECOMMENDED_DISKLESS] = { 1, 1, .built_in = 1, .boolean = true,
		    .effect =
		        "the replicas may copy a master that restarts empty or with old data before svipd can prevent it, even while max-data-loss blocks them" },
		[RECOMMENDED_DISKLESS_DELAY] = { DISKLESS_DELAY_S, INT_MAX,
		    .built_in = DISKLESS_DELAY_S,
		    .effect =
		        "svipd may be too late to keep the replicas from copying a master that restarts empty or with old data" },
		[RECOMMENDED_IGNORE_DISK_ERRORS] = { 1, 1, .boolean = true,
		    .effect =
		        "a replica that cannot save aborts, and restarts with old data that Sentinel may promote",
		    .price = "such a replica keeps running while its disk falls behind" },
		[RECOMMENDED_CRASH_MEMCHECK] = { 0, 0, .built_in = 1, .boolean = true,
		    .effect =
		        "a master that crashes tests its memory before it exits, and clients wait several seconds for each GB",
		    .price = "a crash report no longer tells whether the RAM is faulty" },
		[RECOMMENDED_QUORUM] = { majority, majority, .by_hand = true,
		    .effect = "the quorum is not the smallest majority of the Sentinels" },
		[RECOMMENDED_DOWN_AFTER] = { (int)max_ms(tolerated_ms, DOWN_AFTER_MS), INT_MAX,
		    .tolerated = (int)tolerated_ms,
		    .effect = set->auto_failover
		                  ? "svipd leaves some failovers to Sentinel, which can take longer"
		                  : "a short stall can cause a failover",
		    .price = "Sentinel replaces a Redis that hangs only after this time" },
		[RECOMMENDED_FAILOVER_TIMEOUT] = { FAILOVER_TIMEOUT_MS, FAILOVER_TIMEOUT_MS,
		    .effect =
		        "Sentinel waits twice that long before it repeats a failed failover" },
	};

	return table[key];
}

bool
recommendation_accepts(const struct recommendation *r, int value)
{
	return value >= r->least && value <= r->most;
}

bool
recommendation_tolerates(const struct recommendation *r, const int *value, int n)
{
	int common = SETTING_UNKNOWN;

	for (int i = 0; i < n; i++) {
		if (common == SETTING_UNKNOWN)
			common = value[i];
		if (value[i] != SETTING_UNKNOWN && value[i] != common)
			return false;
	}
	return r->tolerated != 0 && common >= r->tolerated;
}

int
recommendation_choose_value(const struct recommendation *r, const int *value, int n)
{
	int best = r->least, most = 0;

	for (int i = 0; i < n; i++) {
		int same = 0;

		for (int k = 0; k < n && recommendation_accepts(r, value[i]); k++)
			same += value[k] == value[i];
		if (same > most || (same == most && same > 0 && value[i] > best)) {
			best = value[i];
			most = same;
		}
	}
	return best;
}

const char *
recommendation_format(const struct recommendation *r, int value)
{
	return !r->boolean ? text_of("%d", value) : value != 0 ? "yes" : "no";
}

/* ---- what a power cut would lose ---- */

#define POWER_CUT "a power cut of all hosts would lose "

/* Save points are pairs of seconds and changes, as in "3600 1 300 100". */
static const char *
describe_save_points(const char *save)
{
	long least_s = LONG_MAX, most_s = 0, seconds;

	for (char *end; (seconds = strtol(save, &end, 10)) > 0; save = end) {
		least_s = seconds < least_s ? seconds : least_s;
		most_s = seconds > most_s ? seconds : most_s;
		(void)strtol(end, &end, 10);
	}
	if (most_s == 0)
		return "";
	return text_of(", which Redis takes every %s%ld s if enough keys have changed",
	    least_s < most_s ? text_of("%ld to ", least_s) : "", most_s);
}

const char *
recommendation_describe_loss(const char *save)
{
	if (save != NULL && save[0] == '\0')
		return POWER_CUT
		    "up to all data, because Redis has neither save points nor an append-only file";
	return text_of(
	    POWER_CUT "the writes since the last snapshot%s", describe_save_points(save ?: ""));
}

const char *
recommendation_describe_loss_with_aof(const char *appendfsync)
{
	if (strcmp(appendfsync, "always") == 0)
		return POWER_CUT
		    "no acknowledged write, provided that every server has appendfsync always";
	if (strcmp(appendfsync, "no") == 0)
		return POWER_CUT "the writes of about 30 s, because of appendfsync no";
	return POWER_CUT
	    "the writes of a second or two, provided that every server has the append-only file";
}

/* ---- systemd's unit for Redis ---- */

/* Only a unit that waits for Redis' notification counts the load as a part of its start. */
static bool
accepts_start_timeout(const char *shown, const char *type)
{
	return strcmp(shown, "infinity") == 0 ||
	       (strcmp(type, "notify") != 0 && strcmp(type, "notify-reload") != 0);
}

/* The kernel ignores a limit of 0 when it pipes cores to a program, but not one of 1: core(5). */
static bool
accepts_core_limit(const char *shown, const char *type)
{
	return strcmp(shown, "1") == 0;
}

/* Accepts a second or more. systemd shows the largest unit first, as in "1min 500ms". */
static bool
accepts_restart_delay(const char *shown, const char *type)
{
	const char *unit = shown + strspn(shown, "0123456789.");

	return *unit != '\0' && strncmp(unit, "ms", 2) != 0 && strncmp(unit, "us", 2) != 0;
}

const struct recommendation_unit *
recommendation_get_unit(enum recommendation_unit_key key)
{
	static const struct recommendation_unit table[RECOMMENDATION_UNIT_KEYS] = {
		[RECOMMENDATION_START_TIMEOUT] = { "start-timeout", "TimeoutStartSec", "infinity",
		    "TimeoutStartUSec", accepts_start_timeout, .alias = "TimeoutSec",
		    .effect =
		        "systemd kills a Redis that has not loaded its data within TimeoutStartSec, so a longer load never ends" },
		[RECOMMENDATION_CORE_LIMIT] = { "core-limit", "LimitCORE", "1", "LimitCORESoft",
		    accepts_core_limit,
		    .effect = "a Redis that crashes may dump core, and clients wait for that",
		    .price = "a crash leaves no core for debugging" },
		[RECOMMENDATION_RESTART_DELAY] = { "restart-delay", "RestartSec", "1",
		    "RestartUSec", accepts_restart_delay,
		    .effect =
		        "systemd restarts a crashed master before svipd has replaced it, and with min-replicas-to-write it then refuses writes for seconds" },
	};

	return &table[key];
}
