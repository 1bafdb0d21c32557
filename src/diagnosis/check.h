/* SPDX-License-Identifier: BSD-2-Clause */
/* `svipctl check`: the self-test, and what else this node can tell of itself. Decides nothing. */
#ifndef DIAGNOSIS_CHECK_H
#define DIAGNOSIS_CHECK_H

#include "report.h"

/* `svipctl check`: "running", "age_ms", "verdict", "checks". diff: the other nodes' answers to
 * `config diff`, which show whom the peer channel reaches; it is taken over. diff_runs: some are
 * still to come. */
struct json_t *check_json(const struct report *, struct json_t *diff, bool diff_runs);

/* A self-test has ended that check_tell() has not seen. */
bool check_has_news(const struct selftest *);

/* Tells the log, once, what is new when a self-test has ended. */
void check_tell(const struct report *);

#endif
