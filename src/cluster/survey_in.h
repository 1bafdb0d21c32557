/* SPDX-License-Identifier: BSD-2-Clause */
/* A survey's answers: survey.c collects them, and survey_read.c turns them into facts. */
#ifndef CLUSTER_SURVEY_IN_H
#define CLUSTER_SURVEY_IN_H

#include "roster.h"
#include "survey.h"

enum {
	INFO_EVERY_MS = 200,
	/*
	 * A replica is in sync only if it has acknowledged something written within this time.
	 * Otherwise a frozen replica of an idle master would count as in sync. Even an idle master
	 * replicates Sentinel's hello messages every 2 s.
	 */
	WINDOW_MS = 4000,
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
	bool has_foreign;
	struct replication_master foreign; /* as in struct survey_sentinel */
};

const struct surveyed_state *survey_state(int sentinel);

static inline bool
survey_is_urgent(enum survey_user user)
{
	return user >= SURVEY_FAILOVER;
}

#endif
