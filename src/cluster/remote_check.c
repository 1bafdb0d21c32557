/* SPDX-License-Identifier: BSD-2-Clause */
/* Says whether the remote check works. Must not depend on which host has the master. */
#include "remote_check.h"

#include <stdlib.h>
#include <string.h>

#include "master.h"
#include "recommendation.h"
#include "runtime/context.h"
#include "runtime/permit.h"

enum { SETTINGS_EVERY_MS = 2000 };

static void
on_diskless(int instance, svip_ms asked, const char *value)
{
	if (value != NULL)
		master_of(instance)->remote_check.syncs_diskless = strcmp(value, "yes") == 0;
}

static void
on_delay(int instance, svip_ms asked, const char *value)
{
	struct recommendation r =
	    recommendation_get(context_get()->set, RECOMMENDED_DISKLESS_DELAY);

	if (value != NULL)
		master_of(instance)->remote_check.delays_sync = strtoll(value, NULL, 10) >= r.least;
}

/* The master is away, and cannot be asked. The hosts are usually alike. */
void
remote_check_read_settings(int instance, svip_ms now)
{
	struct redis_server *redis = context_get()->redis;

	if (now < master_of(instance)->remote_check.due)
		return;
	master_of(instance)->remote_check.due = now + SETTINGS_EVERY_MS;
	(void)redis_server_get_setting(redis, instance, "repl-diskless-sync", on_diskless);
	(void)redis_server_get_setting(redis, instance, "repl-diskless-sync-delay", on_delay);
	redis_server_poll(redis, instance);
}

void
remote_check_resume(int instance)
{
	master_of(instance)->remote_check.syncs_diskless =
	    master_of(instance)->remote_check.delays_sync = true;
}

/* A rebuilt master may lack svipd's ACL user, although the replicas can log in and copy it. */
static bool
has_own_user(int instance)
{
	const char *user = set_redis_auth(context_get()->set, slot_of(instance)->conf)->user;

	return user[0] != '\0' && strcmp(user, "default") != 0;
}

/*
 * Until the VIP has had a holder, the applications still use the master's own address, so a
 * failover would strand them. But a block has kept Sentinel from saving this copy, so it needs the
 * remote check.
 */
static bool
is_wanted(int instance)
{
	return slot_had_holder(slot_of(instance)) ||
	       master_of(instance)->max_loss.block.is_required;
}

enum remote_check_state
remote_check_judge(int instance)
{
	const struct remote_check_settings *s = &master_of(instance)->remote_check;

	if (!permit_allows(PERMIT_AUTOMATIC) || !is_wanted(instance))
		return REMOTE_CHECK_OFF;
	if (!s->syncs_diskless || !s->delays_sync || has_own_user(instance))
		return REMOTE_CHECK_WEAK;
	return REMOTE_CHECK_WORKS;
}
