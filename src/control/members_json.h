/* SPDX-License-Identifier: BSD-2-Clause */
/* The reply to `members`: each host's part in each instance. Asks no other node. */
#ifndef CONTROL_MEMBERS_JSON_H
#define CONTROL_MEMBERS_JSON_H

#include "diagnosis/report.h"

/* Returns an array with an object for each requested instance. */
struct json_t *members_json(const struct report *);

#endif
