/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The checks in readiness.c, for readiness_judge.c and readiness_assess.c. Each returns true for
 * "no obstacle", and otherwise describes the obstacle in *v.
 */
#ifndef READINESS_READINESS_IN_H
#define READINESS_READINESS_IN_H

#include "readiness.h"

/* A replica whose last reply to Sentinel is older than this does not answer. */
enum { READINESS_SILENT_MS = 5000 };

enum readiness_host { THIS_HOST, MASTERS_HOST };

bool readiness_refuse(
    struct readiness *v, enum cause_code cause, const char *text, const char *next);
bool readiness_check_announced(
    const struct survey *, const struct survey_sentinel *, struct readiness *);
/* Checks that every Sentinel would learn of a failover that another one leads. */
bool readiness_check_hellos(const struct survey *, struct readiness *);
bool readiness_check_election(const struct survey *f, struct readiness *v);
/* Checks that a majority of the Sentinels would outlive that host. THIS_HOST is for wait-ready. */
bool readiness_check_majority(const struct survey *, enum readiness_host lost, struct readiness *);
bool readiness_check_sync(
    const struct survey *f, const struct svip_host *replica, const char *who, struct readiness *v);
bool readiness_check_min_replicas(const struct survey *f, struct readiness *v);
bool readiness_check_master(const struct survey *f, struct readiness *v);
bool readiness_check_enabled(const struct survey *f, struct readiness *v);
bool readiness_check_pause(const struct survey *f, struct readiness *v);
bool readiness_check_role(
    const struct survey_sentinel *, const struct replication_candidate *, struct readiness *);
bool readiness_check_roles(const struct survey_sentinel *s, struct readiness *v);
/* Checks that this Sentinel considers no node's replica down that answers the master. */
bool readiness_check_reached(
    const struct survey *, const struct survey_sentinel *, struct readiness *);
/* The same for one replica. */
bool readiness_check_replica_reached(const struct survey *, const struct survey_sentinel *,
    const struct replication_replica *, struct readiness *);
/* Checks that a failover through this Sentinel could promote only an eligible replica. */
bool readiness_check_plan(
    const struct survey *f, const struct survey_sentinel *s, enum facts_case, struct readiness *v);
/* Describes the replica's worst difference from its master, which must exist. */
bool readiness_refuse_difference(const struct survey *, const struct replica *, struct readiness *);
/* Checks that the replica has answered svipd, if a failover depends on that. */
bool readiness_check_answer(const struct survey *, const struct svip_host *, struct readiness *);
/* Returns the Sentinel that reaches the most replicas of this master, or NULL if none answers. */
const struct survey_sentinel *readiness_best_informed(const struct survey *);
bool readiness_in_sync(const struct survey *f, const struct replication_replica *r);
/* Returns true if max-data-loss blocks the replica, or Sentinel has not seen the end of that. */
bool readiness_is_blocked(const struct survey *, const struct replication_candidate *);
/* Returns true if the replica has not answered Sentinel for some seconds. */
bool readiness_is_silent(const struct replication_candidate *);

#endif
