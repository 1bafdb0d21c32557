/* SPDX-License-Identifier: BSD-2-Clause */
/* `svipctl check`: reports the self-test and other checks of this node. Decides nothing. */
#ifndef DIAGNOSIS_CHECK_H
#define DIAGNOSIS_CHECK_H

#include "report.h"

enum check_file_verdict {
	CHECK_FILE_VALID,
	CHECK_FILE_PENDING,
	CHECK_FILE_UNKNOWN, /* the reading has not ended in time */
	CHECK_FILE_DENIED,  /* svipd's user may not read the file, or one that it includes */
	CHECK_FILE_INVALID,
	CHECK_FILE_OTHER_HOST, /* it is valid, but `nodes` lacks this host */
};

/* What the next start would make of the configuration file. */
struct check_file {
	enum check_file_verdict verdict;
	char error[2048]; /* the first one, as `svipd -t` prints it */
};

/*
 * Builds the JSON reply of `svipctl check`, and frees `diff`. `diff` holds the other nodes' answers
 * to `config diff`, which show which nodes are reachable over TCP. `diff_runs` is true while
 * answers are still outstanding.
 */
struct json_t *check_json(
    const struct report *, const struct check_file *, struct json_t *diff, bool diff_runs);

/* Returns true if a self-test has ended that check_tell() has not logged yet. */
bool check_has_news(const struct selftest *);

/* Logs the verdicts that have changed, once after each self-test. */
void check_tell(const struct report *);

#endif
