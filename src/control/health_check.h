/* SPDX-License-Identifier: BSD-2-Clause */
/* Verdicts for load balancers' HTTP health checks (SCRIPTING.md, "Health checks"). Pure: no I/O, no
 * clock. */
#ifndef CONTROL_HEALTH_CHECK_H
#define CONTROL_HEALTH_CHECK_H

#include "ipc/endpoint.h"

enum { HEALTH_CHECK_TEXT_MAX = 1100 };

struct health_check {
	/* The HTTP status code. */
	unsigned status;
	char text[HEALTH_CHECK_TEXT_MAX]; /* one line, with its LF */
};

/* Answers /master/NAME. */
void health_check_master(
    const struct endpoints *, const char *name, svip_ms now, struct health_check *);

/* Answers /replica/NAME. `lag` and `fallback` are the query's parameters, or NULL. */
void health_check_replica(const struct endpoints *, const char *name, const char *lag,
    const char *fallback, svip_ms now, struct health_check *);

void health_check_say(struct health_check *, unsigned status, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

#endif
