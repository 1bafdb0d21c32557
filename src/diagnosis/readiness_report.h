/* SPDX-License-Identifier: BSD-2-Clause */
/* Reports in `svipctl status` whether a failover of an instance would work. */
#ifndef DIAGNOSIS_READINESS_REPORT_H
#define DIAGNOSIS_READINESS_REPORT_H

#include "report.h"

/* Returns true if the last readiness check was about the master that the Sentinels report now. */
bool readiness_report_current(const struct report *, int instance);

/* Returns true if the Sentinels' master follows a Redis outside the cluster, as in a migration. */
bool readiness_report_copying(const struct report *, int instance);

/* Adds "failover" to the instance's JSON object. */
void readiness_report_put(struct json_t *object, const struct report *, int instance);

/* Returns an explanation if the periodic check has no complete result yet; otherwise NULL. */
const char *readiness_report_unmeasured(const struct report *, int instance);
/* Returns why status says "NOT READY", or NULL if it does not. *next may be set to NULL. */
const char *readiness_report_not_ready(const struct report *, int instance, const char **next);

#endif
