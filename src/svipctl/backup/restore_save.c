/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sees to the snapshots that Redis writes during a restore. Must never take a save point away, and
 * must never hold the clients' writes.
 */
#include "restore_in.h"

#include <string.h>

#include "os/clock.h"
#include "util/text.h"

/* A save point that is never reached. It only makes Redis save when it stops. */
#define SAVE_AT_STOP "2000000000 2000000000"

enum { REWRITE_LIMIT_MS = 600000 };

static const char *
set_running(const struct restore *r, const char *name, const char *value)
{
	const char *why = target_send_command(&r->target, "CONFIG SET %s %s", name, value);

	if (why == NULL)
		return NULL;
	return text_of(
	    "%s would lose its present data when it stops, and its setting %s cannot be changed, because %s: give the login in svipd.conf '+config|set'; " RESTORE_AGAIN,
	    r->target.name, name, markup_escape(why));
}

/* Redis ignores a stop while it writes its first append-only file, as it does after a promotion. */
static const char *
await_rewrite(const struct restore *r)
{
	svip_ms deadline = clock_ms() + REWRITE_LIMIT_MS;

	do {
		struct target_info info = target_read_info(&r->target, &r->target.instance->redis);
		bool is_rewriting = server_info_is(info.reply, "aof_rewrite_in_progress", "1") ||
		                    server_info_is(info.reply, "aof_rewrite_scheduled", "1");

		freeReplyObject(info.reply);
		if (!is_rewriting)
			return NULL;
		progress_show("waiting until Redis has rewritten its append-only file");
		if (progress_wait() > 0)
			return PROGRESS_INTERRUPTED;
	} while (clock_ms() < deadline);
	return text_of(
	    "%s does not finish rewriting its append-only file: see its log; " RESTORE_AGAIN,
	    r->target.name);
}

const char *
restore_save_prepare_stop(struct restore *r)
{
	const char *why;

	if (!r->has_data)
		return NULL;
	/* An append-only file may be damaged or missing, so the old data always gets a snapshot. */
	why = r->layout.has_aof ? await_rewrite(r) : NULL;
	if (why != NULL || r->saves_at_stop)
		return why;
	if (target_get_setting(&r->target, "shutdown-on-sigterm", NULL) != NULL)
		return set_running(r, "shutdown-on-sigterm", "save");
	return set_running(r, "save", SAVE_AT_STOP);
}
