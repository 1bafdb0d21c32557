/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * A survey's answers. survey_redis.c and survey_sentinel.c collect them when survey.c says so, and
 * survey_read.c turns them into facts.
 */
#ifndef CLUSTER_SURVEY_IN_H
#define CLUSTER_SURVEY_IN_H

#include "master.h"
#include "roster.h"
#include "survey.h"

enum {
	TICK_MS = 10,
	INFO_EVERY_MS = 200,
	SENTINEL_EVERY_MS = 1000,
	/*
	 * A replica is in sync only if it has acknowledged something written within this time.
	 * Otherwise a frozen replica of an idle master would count as in sync. Even an idle master
	 * replicates Sentinel's hello messages every 2 s.
	 */
	WINDOW_MS = 4000,
};

/* Bit sets of enum survey_user. */
enum {
	ALL = (1 << SURVEY_USERS) - 1,
	URGENT = ALL & ~((1 << SURVEY_FAILOVER) - 1),
	REPEATING = ALL & ~(1 << SURVEY_PERIODIC),
	OF_REPLICAS = ALL & ~(1 << SURVEY_REQUEST),
	OF_MASTER = 1 << SURVEY_PERIODIC | 1 << SURVEY_REQUEST | 1 << SURVEY_WAIT |
	            1 << SURVEY_REPOINT | 1 << SURVEY_DEMOTE,
};

enum question { ASK_MASTER, ASK_REPLICAS, ASK_SENTINELS, ASK_CKQUORUM, ASK_HIDDEN, QUESTIONS };

struct surveyor {
	int instance;
	struct {
		svip_ms since; /* when this user began; 0 if it is inactive */
		void (*changed)(int);
	} user[SURVEY_USERS];
	bool news;

	/* The master's answer. The replicas' answers are in the roster. */
	char error[REPLY_TEXT_MAX];
	struct replication_info info;
	uint64_t target; /* what auto-failover would have required of a replica at that moment */

	int n_replicas; /* that are `surveyed` in the roster */

	/* This array comes last because it is large: only the pages in use cost memory. */
	struct surveyed_sentinel {
		struct query asked[QUESTIONS];
		int listed; /* number of replicas, including dead and unreadable entries */
		struct readiness_voters voters;
		bool too_many_voters; /* their list was too large to read */
		struct survey_sentinel facts;
	} sentinel[SVIP_SENTINELS_MAX];
};

/* A Sentinel's reply to INFO sentinel. The reply covers all instances, so they share one copy. */
struct surveyed_state {
	struct query asked;
	svip_ms denied; /* the ACL denies INFO: do not ask again before this time */
	struct replication_sentinel info;
	uint64_t denied_channels; /* as in `info`, but as of `counted` */
	svip_ms counted;
	bool refuses_hellos; /* as in struct survey_sentinel */
	bool has_foreign;
	struct replication_master foreign; /* as in struct survey_sentinel */
};

static inline bool
survey_is_urgent(enum survey_user user)
{
	return user >= SURVEY_FAILOVER;
}

static inline struct roster *
roster_of(const struct surveyor *v)
{
	return &master_of(v->instance)->roster;
}

/* ---- survey.c ---- */

svip_ms survey_get_start(const struct surveyor *, unsigned users);
svip_ms survey_stretch_ms(svip_ms);
bool survey_is_due(const struct query *, svip_ms since, svip_ms every_ms, svip_ms now);
void survey_finish(struct surveyor *, struct query *, bool good);

/* ---- survey_redis.c ---- */

void survey_ask_master(struct surveyor *, const struct master_view *named, svip_ms now);
void survey_ask_replicas(struct surveyor *, const struct surveyed_sentinel *, svip_ms now);

/* ---- survey_sentinel.c ---- */

void survey_ask_sentinel(struct surveyor *, int sentinel, svip_ms now);
const struct surveyed_state *survey_state(int sentinel);
void survey_forget_states(void);
/* Allows INFO again for the Sentinels whose ACL has denied it. */
void survey_retry_states(void);

#endif
