/* SPDX-License-Identifier: BSD-2-Clause */
/* The checks that readiness.c shares with readiness_survey.c. Each returns true for "no obstacle",
 * and otherwise describes it in the verdict. */
#ifndef FAILOVER_READINESS_IN_H
#define FAILOVER_READINESS_IN_H

#include "readiness.h"

bool readiness_refuse(struct readiness *v, const char *cause, const char *text, const char *next);
bool readiness_check_election(const struct readiness_facts *f, struct readiness *v);
bool readiness_check_majority(const struct readiness_facts *f, struct readiness *v);
bool readiness_check_sync(const struct readiness_facts *f, const struct readiness_replica *r,
    const char *who, struct readiness *v);
bool readiness_check_min_replicas(const struct readiness_facts *f, struct readiness *v);
bool readiness_check_master(const struct readiness_facts *f, struct readiness *v);
bool readiness_check_candidate(
    const struct readiness_facts *f, const struct svip_host *host, struct readiness *v);
bool readiness_refuse_no_replica(
    const struct readiness_facts *f, const struct readiness_sentinel *s, struct readiness *v);
int readiness_count_in_sync(const struct readiness_facts *f);
const struct readiness_replica *readiness_connected(
    const struct readiness_facts *f, const struct svip_host *host);
bool readiness_in_sync(const struct readiness_facts *f, const struct readiness_replica *r);

#endif
