/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Recognises the local Redis by its address or name, and pauses and resumes its writes. Must not
 * wait for replies: monitor/redis_events.c handles those.
 */
#include "redis.h"

#include "context.h"
#include "failover/handover.h"
#include "host_names.h"
#include "ipc/tally.h"
#include "net/ifcache.h"
#include "os/clock.h"
#include "os/log.h"
#include "redis/redis_server.h"
#include "vip/vip.h"

/*
 * How long a problem with a Redis's host name is reported after it was last seen. It is long
 * because replicas' names are checked only with each readiness check.
 */
enum { NAME_FAULT_MS = 25000 };

static bool
address_is_own(int i, const struct svip_addr *a, uint16_t port, const char **why)
{
	const struct settings *set = context_get()->set;
	const struct set_instance *conf = context_get()->slot[i].conf;
	const struct rtnl_link *link = vip_link(i);
	struct svip_addr given;
	int on = vip_local_on(a);

	*why = NULL;
	if (ifcache_owner(a) != -1)
		*why = "that is a virtual address; a replica or a Sentinel was pointed at it";
	else if (on != 0 && !conf->redis_given && set->n_nodes > 1 &&
	         (link == NULL || on != link->ifindex) && on != vip_local_on(&set->node[set->self]))
		*why =
		    "that address is on this host, but not on the interface of its virtual addresses or of its address in nodes; if Redis uses it, set redis = \"ADDRESS:PORT\" here";
	if (*why != NULL || on == 0 || port != conf->redis.port)
		return false;
	return !conf->redis_given ||
	       (svip_host_addr(&conf->redis, &given) && svip_addr_same(a, &given));
}

bool
redis_goes_by_name(int i, const struct svip_host *host)
{
	const struct context *d = context_get();

	return d->slot[i].conf->announce.port == 0 &&
	       !svip_host_addr(host, &(struct svip_addr){ 0 }) &&
	       (d->set->n_nodes == 1 || !svip_host_loopback(host));
}

void
redis_note_name(int i, const struct svip_host *host, enum name_fault fault)
{
	const struct context *d = context_get();
	struct slot *slot = &context_get()->slot[i];

	if (fault != NAME_FINE) {
		slot->trouble->name = *host;
		slot->names.fault = fault;
		slot->names.fault_until =
		    clock_ms() + (fault == NAME_OTHER_REDIS ? d->set->lease_ms : NAME_FAULT_MS);
	} else if (slot->names.fault != NAME_FINE && slot->names.fault != NAME_OTHER_REDIS &&
	           svip_host_same(host, &slot->trouble->name)) {
		slot->names.fault = NAME_FINE;
	}
}

bool
redis_name_is_own(int i, const struct svip_host *host, enum name_fault *fault)
{
	const struct svip_addr *addr;
	int n = host_names_last(host->name, &addr), loopback = 0;
	bool own = false, elsewhere = false, virtual = false;
	const char *why;

	for (int k = 0; k < n; k++) {
		if (svip_addr_loopback(&addr[k]) && context_get()->set->n_nodes > 1) {
			loopback++;
			continue;
		}
		virtual |= ifcache_owner(&addr[k]) != -1;
		elsewhere |= vip_local_on(&addr[k]) == 0;
		own |= address_is_own(i, &addr[k], host->port, &why);
	}
	*fault = virtual                  ? NAME_VIRTUAL
	         : n > 0 && loopback == n ? NAME_LOOPBACK
	         : own && elsewhere       ? NAME_SHARED
	                                  : NAME_FINE;
	redis_note_name(i, host, *fault);
	return own && *fault == NAME_FINE;
}

bool
redis_is_own(int i, const struct svip_host *host, const char **why)
{
	const struct set_instance *conf = context_get()->slot[i].conf;
	enum name_fault fault;
	struct svip_addr a;

	*why = NULL;
	/* With several nodes a loopback address is rejected, even if `announce` matches it. */
	if (context_get()->set->n_nodes > 1 && svip_host_loopback(host)) {
		*why =
		    "every host has that loopback address; 'sentinel monitor' needs the master's own address";
		return false;
	}
	if (conf->announce.port != 0 && svip_host_same(host, &conf->announce))
		return true;
	if (redis_goes_by_name(i, host))
		return redis_name_is_own(i, host, &fault);
	return svip_host_addr(host, &a) && address_is_own(i, &a, host->port, why);
}

void
redis_hold_writes(int i, svip_ms ms)
{
	const struct context *d = context_get();

	if (!d->set->hold_writes)
		return;
	if (ms <= 0)
		redis_give_writes_back(i);
	else if (redis_server_hold_writes(d->redis, i, ms) != 0)
		log_warning(
		    "%s: writes are not paused for the failover: the local Redis is not connected",
		    d->slot[i].name);
}

static bool resume_due[SVIP_INSTANCES_MAX];

/*
 * Returns true if the local Redis is a replaced master that svipd has failed to demote. While its
 * writes are paused, each Sentinel queues another hello message with every tick. Executing those
 * would raise its offset above that of the real replicas, and Sentinel would prefer it at the next
 * failover.
 */
static bool
is_left_behind(int i)
{
	const struct context *d = context_get();
	struct tally named;

	tally_most(&d->core, i, clock_ms(), &named);
	return named.count >= core_majority(&d->core) && !named.me && !d->slot[i].redis_replica &&
	       d->slot[i].trouble->demote_error[0] != '\0';
}

/*
 * The core, a handover and the write guard share Redis' single CLIENT PAUSE, so writes resume only
 * when none of them needs it. In a coordinated failover Sentinel uses that pause too, to spare the
 * clients of a demoted master READONLY errors. So a replica stays paused while this node has the
 * addresses.
 */
void
redis_give_writes_back(int i)
{
	const struct context *d = context_get();
	const struct instance *in = &d->core.inst[i];
	const struct handover *h = d->slot[i].handover;

	resume_due[i] = false;
	if (h != NULL && h->pause.on) /* the handover calls this again when it ends */
		return;
	/*
	 * The core and the write guard may just let their own pause expire, while Redis keeps the
	 * longest that it was given. So remember to try again. The core is ignored for a replaced
	 * master that could not be demoted: if its pause just expired, Redis would execute the
	 * queued commands, so its clients are disconnected below instead.
	 */
	resume_due[i] =
	    (d->set->hold_writes && in->writes_until > clock_ms() && !is_left_behind(i)) ||
	    d->slot[i].auto_failover.guard.until > clock_ms() ||
	    (core_holds(&d->core, in) && !in->role_master);
	if (resume_due[i])
		return;
	if (is_left_behind(i))
		redis_server_drop_clients(d->redis, i);
	(void)redis_server_give_writes_back(d->redis, i);
}

void
redis_resume_if_due(int i)
{
	if (resume_due[i])
		redis_give_writes_back(i);
}

void
redis_eager(int s)
{
	const struct context *d = context_get();
	const struct instance *in = &d->core.inst[s];
	/* A Redis that is gone may come back as the master, unless the Sentinels report another. */
	bool awaited = in->redis_gone && in->reason != WHY_OTHER_NAMED;
	/* Reconnect quickly to a former master: it accepts writes as soon as it listens again. */
	bool guarded = d->slot[s].auto_failover.guard.named &&
	               clock_ms() - d->slot[s].auto_failover.guard.in_touch <
	                   2 * (svip_ms)d->slot[s].auto_failover.guard.down_after_ms;

	redis_server_eager(
	    d->redis, s, guarded || (d->set->expedite_ms > 0 && (context_holds(s) || awaited)));
}
