/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Answers health checks by comparing the times that the main process has published with the current
 * time. Must not query the main process, nor repeat any part of the request in the answer.
 */
#include "health_check.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <svip/core.h>

enum { OK = 200, BAD_REQUEST = 400, NOT_FOUND = 404, UNAVAILABLE = 503 };
enum { LAG_DEFAULT_S = 10, LAG_MAX_S = 86400 };

static const char hung[] = "svipd's main process does not answer";

void
health_check_say(struct health_check *c, unsigned status, const char *format, ...)
{
	va_list args;

	c->status = status;
	va_start(args, format);
	vsnprintf(c->text, sizeof(c->text) - 1, format, args);
	va_end(args);
	strcat(c->text, "\n");
}

/* Reads the instance's endpoint. Returns false, with the error reply in *c, if it cannot. */
static bool
find(const struct endpoints *all, const char *name, svip_ms now, struct endpoint *e,
    struct health_check *c)
{
	int rc = endpoint_get(all, name, e);

	if (rc == -ENOENT && now < all->valid_until)
		health_check_say(c, NOT_FOUND, "no vip block has this name");
	else if (rc != 0)
		health_check_say(c, UNAVAILABLE, "%s", hung);
	return rc == 0;
}

static void
judge_master(const struct endpoint *e, svip_ms now, struct health_check *c)
{
	if (e->held_until == SVIP_LONG_AGO)
		health_check_say(c, UNAVAILABLE, "this node does not hold %s: %s", e->name,
		    core_reason_word((enum core_reason)e->reason));
	else if (now >= e->held_until)
		health_check_say(c, UNAVAILABLE, "this node's lease of %s expired %lld ms ago",
		    e->name, (long long)(now - e->held_until));
	else if (e->not_master)
		health_check_say(c, UNAVAILABLE,
		    "this node holds %s, but the local Redis is down or is a replica", e->name);
	else
		health_check_say(c, OK, "this node holds %s", e->name);
}

void
health_check_master(
    const struct endpoints *all, const char *name, svip_ms now, struct health_check *c)
{
	struct endpoint e;

	if (find(all, name, now, &e, c))
		judge_master(&e, now, c);
}

static void
judge_replica(const struct endpoint *e, svip_ms limit, svip_ms now, struct health_check *c)
{
	static const char *const why[] = {
		[ENDPOINT_UNKNOWN] = "the master has not answered INFO yet",
		[ENDPOINT_NO_MASTER] = "no majority of the Sentinels names a master",
		[ENDPOINT_MASTER] = "the local Redis is a master",
		[ENDPOINT_SILENT] = "the local Redis does not answer INFO",
		[ENDPOINT_LOADING] = "the local Redis is loading its data",
		[ENDPOINT_STRAY] =
		    "the local Redis does not replicate the master that the Sentinels name",
		[ENDPOINT_FOLLOWS] = "the local Redis has not caught up with the master yet",
	};
	long long lag = endpoint_lag_ms(&e->lag, now), worst = endpoint_worst_lag_ms(&e->lag, now);

	if (e->role != ENDPOINT_FOLLOWS || !e->lag.known)
		health_check_say(c, UNAVAILABLE, "%s", why[e->role]);
	else if (lag > limit)
		health_check_say(c, UNAVAILABLE,
		    "the replica was last known to be in sync %lld ms ago; the limit is %lld ms",
		    lag, (long long)limit);
	else if (worst > limit)
		health_check_say(c, UNAVAILABLE,
		    "the replica is recovering: it lagged by %lld ms within the last %d s", worst,
		    ENDPOINT_RECOVER_S);
	else
		health_check_say(c, OK, "replica of %s, at most %lld ms behind", e->name, lag);
}

/* Parses a number of seconds into *ms. Returns false if it is invalid or out of range. */
static bool
read_lag(const char *text, svip_ms *ms)
{
	char *end;
	double seconds = strtod(text, &end);

	if (text[strspn(text, "0123456789.")] != '\0' || *end != '\0' || seconds < 1 ||
	    seconds > LAG_MAX_S)
		return false;
	*ms = (svip_ms)(seconds * 1000);
	return true;
}

void
health_check_replica(const struct endpoints *all, const char *name, const char *lag,
    const char *fallback, svip_ms now, struct health_check *c)
{
	svip_ms limit = LAG_DEFAULT_S * 1000;
	struct endpoint e;

	if (lag != NULL && !read_lag(lag, &limit)) {
		health_check_say(
		    c, BAD_REQUEST, "lag must be a number of seconds from 1 to %d", LAG_MAX_S);
		return;
	}
	if (fallback != NULL && strcmp(fallback, "master") != 0) {
		health_check_say(c, BAD_REQUEST, "the only value of fallback is master");
		return;
	}
	if (!find(all, name, now, &e, c))
		return;
	if (now >= all->valid_until)
		health_check_say(c, UNAVAILABLE, "%s", hung);
	else if (fallback == NULL || e.held_until == SVIP_LONG_AGO)
		judge_replica(&e, limit, now, c);
	else if (e.peer_lag_ms <= limit)
		health_check_say(
		    c, UNAVAILABLE, "this node holds %s, and a replica is in sync", e.name);
	else
		judge_master(&e, now, c);
}
