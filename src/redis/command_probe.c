/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Tests whether Redis knows a command by sending it without arguments: Redis checks the name first,
 * then the arguments, then the ACL (processCommand() in server.c). Must never send a command that
 * could be executed.
 */
#include "command_probe.h"

#include "probe.h"
#include "wire/hiredis_codec.h"
#include "wire/readiness_reply.h"

enum { LIMIT_MS = 2000 };

/*
 * The commands that Sentinel needs to promote a replica. It sends them in one transaction, which
 * fails as a whole (sentinelSendSlaveOf()).
 */
static const char *const needed[] = { "SLAVEOF", "CONFIG", "CLIENT" };
enum { NEEDED = sizeof(needed) / sizeof(needed[0]) };

static struct probe probe;
static struct {
	command_probe_result *result;
	uint64_t tag;
} caller;

/*
 * Reports an unknown command as renamed or disabled. COMMAND LIST (Redis 7.0) shows a renamed
 * command under its original name, so an empty reply means disabled.
 */
static void
on_list(void *ctx, uint64_t i, const struct redisReply *reply, svip_ms asked)
{
	if (reply == NULL)
		return;
	caller.result(
	    caller.tag, needed[i], reply->type == REDIS_REPLY_ARRAY && reply->elements == 0);
	probe_close(&probe);
}

static void
on_command(void *ctx, uint64_t i, const struct redisReply *reply, svip_ms asked)
{
	if (reply == NULL)
		return;
	if (readiness_reply_unknown_command(reply)) {
		rconn_ask(probe.conn,
		    RCONN_WORDS("COMMAND", "LIST", "FILTERBY", "PATTERN", needed[i]), on_list, i);
	} else if (i + 1 < NEEDED) {
		rconn_ask(probe.conn, RCONN_WORDS(needed[i + 1]), on_command, i + 1);
	} else {
		probe_close(&probe);
		caller.result(caller.tag, NULL, false);
	}
}

static void
on_up(struct probe *p)
{
	rconn_ask(p->conn, RCONN_WORDS(needed[0]), on_command, 0);
}

bool
command_probe_start(struct ev_loop *loop, const struct svip_host *host, const struct set_auth *auth,
    command_probe_result *result, uint64_t tag)
{
	static const struct probe_owner owner = { .limit_ms = LIMIT_MS, .up = on_up };

	if (probe.conn != NULL)
		return false;
	caller.result = result;
	caller.tag = tag;
	return probe_open_host(&probe, loop, &owner, auth, host);
}
