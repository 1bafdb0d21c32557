/* SPDX-License-Identifier: BSD-2-Clause */
/* `svipctl check`: reports the self-test and other checks of this node. Decides nothing. */
#ifndef DIAGNOSIS_CHECK_H
#define DIAGNOSIS_CHECK_H

#include "report.h"

/*
 * Builds the JSON reply of `svipctl check`, and frees `diff`. `diff` holds the other nodes' answers
 * to `config diff`, which show which nodes are reachable over TCP. `diff_runs` is true while
 * answers are still outstanding.
 */
struct json_t *check_json(const struct report *, struct json_t *diff, bool diff_runs);

/* Returns true if a self-test has ended that check_tell() has not logged yet. */
bool check_has_news(const struct selftest *);

/* Logs the verdicts that have changed, once after each self-test. */
void check_tell(const struct report *);

#endif
