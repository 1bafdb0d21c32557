/* SPDX-License-Identifier: BSD-2-Clause */
/* Passes a remote master's answers to the handover. Must not post events: the core knows only the
 * local Redis. */
#include "remote_master.h"

#include "cluster/master.h"
#include "failover.h"
#include "runtime/context.h"

static struct redis_server *links; /* created on first use */

static void
on_role(int instance, svip_ms asked, bool master, enum reply_fault fault, enum conn_error error,
    const char *text)
{
	master_of(instance)->remote.answered = true;
	master_of(instance)->remote.master = master;
}

static void
on_pause_reply(int instance, svip_ms ms, enum reply_fault fault, const char *text)
{
	if (ms > 0 && failover_is_remote(instance))
		(void)failover_writes(instance, fault, text);
}

static void
on_client_kill_reply(int instance, int n, enum reply_fault fault, const char *text)
{
}

static void
on_demoted(int instance, bool tried, enum reply_fault fault, const char *text)
{
	master_of(instance)->remote.may_demote = fault == REPLY_FINE;
	if (!tried && failover_is_remote(instance))
		failover_demoted(instance);
}

static void
on_refused(int instance, bool yes)
{
}

bool
remote_master_open(int instance, const struct svip_host *host)
{
	struct remote_master *r = &master_of(instance)->remote;
	static const struct redis_server_owner owner = { .role = on_role,
		.writes = on_pause_reply,
		.ended = on_client_kill_reply,
		.demoted = on_demoted,
		.refused = on_refused };
	const struct context *d = context_get();

	if (links == NULL)
		links = redis_server_init(d->loop, d->set, &owner);
	if (links == NULL)
		return false;
	if (r->open) {
		redis_server_move(links, instance, host);
		return r->answered;
	}
	r->open = r->may_demote = true;
	r->answered = r->master = false;
	redis_server_add(links, instance, d->slot[instance].conf->id, host);
	return false;
}

void
remote_master_close(int instance)
{
	if (!master_of(instance)->remote.open || master_of(instance)->remote.is_checked)
		return;
	master_of(instance)->remote.open = false;
	redis_server_remove(links, instance);
}

void
remote_master_follow(const struct settings *set)
{
	if (links != NULL)
		redis_server_follow(links, set);
}

struct redis_server *
remote_master(int instance)
{
	return master_of(instance)->remote.open ? links : NULL;
}

void
remote_master_facts(int instance, struct handover_master *m)
{
	struct remote_master *r = &master_of(instance)->remote;

	m->error = r->open ? redis_server_error(links, instance) : "not connected";
	m->is_master = r->open && r->master;
	m->may_demote = r->open && r->may_demote;
}
