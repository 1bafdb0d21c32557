/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What a pause of auto-failover could cost, because it turns the remote check off
 * (cluster/remote_check.h).
 */
#ifndef DIAGNOSIS_PAUSE_RISK_H
#define DIAGNOSIS_PAUSE_RISK_H

#include "report.h"

/* Returns why a pause must be refused unless it is forced (util/text.h), or NULL. */
const char *pause_risk_find(const struct report *);

#endif
