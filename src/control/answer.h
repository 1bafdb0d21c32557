/* SPDX-License-Identifier: BSD-2-Clause */
/* The commands of the control socket. answer() and answer_event() are the ctl_server_reply and
 * ctl_server_event of ctl_server.h. */
#ifndef CONTROL_ANSWER_H
#define CONTROL_ANSWER_H

#include "ctl_server.h"
#include "wire/ctl_request.h"

struct report;

char *answer(struct ctl_server_caller *, const char *line);
char *answer_event(uint64_t *at);

/* Returns command number i for ctl_request_parse(), or NULL after the last. */
const struct ctl_usage *answer_commands(int i);

/* Answers a query from this report. Returns one line of JSON, which the caller frees. */
char *answer_report(const struct ctl_request *, const struct report *);

#endif
