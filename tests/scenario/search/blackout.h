/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * A blackout: all hosts go down, each in its own way, and all but the last master's boot again.
 * What then happens to that host is its fate. draw_blackout.c makes such a scene, play_blackout.c
 * plays it, and rule_blackout.c judges the result.
 */
#ifndef SCENARIO_BLACKOUT_H
#define SCENARIO_BLACKOUT_H

#include "../scenario.h"

enum layout {
	NO_BLACKOUT,
	THREE_HOSTS,
	FIVE_HOSTS,
	TWO_HOSTS,       /* and a third one with only a Sentinel */
	SENTINELS_APART, /* three hosts for Redis, and three for the Sentinels */
	LAYOUTS
};

/* Three hosts can go down in so many orders and ways. Any so many seeds in a row play them all. */
enum { THREE_HOST_ORDERS = 832 };
enum { BLACKOUT_STEPS_MAX = 2 * HOSTS + 2 };

/* The loss of the keys from before the run counts as so many writes. */
enum { ALL_DATA = 100000 };

enum blackout_action { LOSES_REDIS, LOSES_SVIPD, STOPS_SVIPD, SHUTS_DOWN, LOSES_POWER, BOOTS };

struct blackout_step {
	enum blackout_action action;
	int host;
	int after_ms; /* from the end of the previous step; 0: both begin together */
};

enum master_fate {
	RETURNS_IN_TIME, /* before Sentinel's timeout */
	RETURNS_LATE,
	NEVER_RETURNS,
	EMPTY_BEFORE_SVIPD, /* it returns late without its data, and its svipd later still */
	EMPTY_WITHOUT_SVIPD,
	MASTER_FATES
};

struct blackout {
	enum layout layout;
	int n_steps;
	struct blackout_step step[BLACKOUT_STEPS_MAX];
	int boot_ms[HOSTS]; /* when each of the other hosts boots */
	enum master_fate fate;
	int return_ms;     /* when the last master's host boots */
	int svipd_late_ms; /* with EMPTY_BEFORE_SVIPD */
};

/* What a blackout has led to. The losses count the writes from before the hosts booted. */
struct blackout_result {
	int last_master;
	unsigned noted;       /* the survivors that have a note of their stop */
	int lacks[HOSTS];     /* what each Redis lacked when it started; -1 if it did not */
	unsigned latecomers;  /* the survivors that booted after Sentinel had chosen another */
	bool had_unblockable; /* when the last master was replaced, a Redis could not be blocked */
	bool served_alone;    /* before the last master returned, or a person acted */
	bool was_blocked;     /* a replica had priority 0 while the last master was away */
	enum { NO_HANG, HUNG_IN_LOAD, HUNG } promotion; /* a Sentinel has waited for one in vain */
	bool forced;                                    /* a person has accepted the loss */
	int called_best;                                /* by `status`, before that; or NOBODY */
	bool was_misled;      /* the command that `status` has given that person was refused */
	bool told_to_wait;    /* `status` has told that person to wait for a failover */
	int server;           /* who serves the clients in the end; or NOBODY */
	int outage_ms;        /* from the boot until then */
	int lost, lost_later; /* lost_later: of the writes since the boot */
};

#endif
