/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Diagnoses faults of the local Redis, the interface and the virtual addresses. Must classify
 * Redis' errors only with cause_error().
 */
#include <inttypes.h>
#include <net/if.h>

#include "cause_in.h"
#include "conf/interfaces.h"
#include "os/sysctl.h"
#include "readiness_report.h"
#include "status/node_report.h"

enum { CONFLICT_RECENT_MS = 600000, BREAKS_MANY = 10, STALLS_MANY = 3 };

/* ---- Redis ---- */

/* Returns the step that starts the local Redis. `master_node` is -1 if it is unknown. */
static const char *
describe_start(const struct cause *c, int master_node)
{
	const char *rescue = cause_rescue_next(c->report, c->index, c->core->conf.self, "start it");

	if (rescue != NULL)
		return rescue;
	if (master_node == -1 || master_node == c->core->conf.self)
		return "start it; but if it was the master and runs without appendonly, wait for Sentinel's failover first, or its replicas will lose the data that it lost";
	return "start it; the master's data then replaces its own, so if it was the master, first follow \"Keep a copy of the data\" in RUNBOOK.md, unless svipctl history shows that nothing was lost";
}

/* Writes the next step for a local Redis that refuses connections. */
static void
advise_start(struct cause *c)
{
	int node = cause_master_node(c->report, c->index);
	bool is_prevented;

	if (node == c->core->conf.self && cause_master_is_lost(c->report, c->index)) {
		(void)forecast_text(c, TRIGGER_REDIS_DOWN, &is_prevented);
		advice_lost_master(c, is_prevented);
	} else {
		cause_next(c, "%s", describe_start(c, node));
		advice_add_failed_start(c);
	}
	cause_next(c,
	    "%s. If it is running, compare `bind` in ‹redis›.conf and `redis` in svipd.conf with: «ss -ltnp»",
	    c->next);
}

/*
 * Writes the next step for a local Redis that is busy with a script. SHUTDOWN NOSAVE discards data,
 * so it is advised only while the master is on another node, which holds the VIP.
 */
static void
advise_on_script(struct cause *c)
{
	struct master_view named = report_master(c->report, c->index);
	int self = c->core->conf.self, holder = core_holder(c->core, c->index, c->report->now);
	bool served_elsewhere =
	    named.majority && !named.lost && holder == named.node && holder != -1 && holder != self;
	const char *cli = cause_cli(c, CLI_REDIS), *otherwise = "";

	if (named.me)
		otherwise = ", or for Sentinel's failover";
	else if (cause_has_lost_writes(c->report, c->index, self))
		otherwise = ", because this Redis may have writes that the master lacks";
	else if (served_elsewhere)
		otherwise = text_of(
		    ", or end this Redis with «%s SHUTDOWN NOSAVE» and start it again; it then copies the data of the master, %s, and any write that only it has is lost; svipctl history says whether one is known",
		    cli, text_host(named.master));
	cause_next(c,
	    "«%s SCRIPT KILL» (or FUNCTION KILL); a script that has already written can't be killed: wait for it%s",
	    cli, otherwise);
}

/* Reports that the local Redis answers with an error, or not at all. */
bool
cause_redis_says(struct cause *c)
{
	const char *redis = text_host(&c->conf->redis), *said = cause_conn_error_text(c),
	           *cli = cause_cli(c, CLI_REDIS);
	enum cause_error error = cause_error(c);
	bool keeps_clients_out = error == ERROR_PROTECTED || error == ERROR_LOADING ||
	                         error == ERROR_REFUSED || error == ERROR_FULL ||
	                         error == ERROR_BUSY;

	if (keeps_clients_out && core_holds(c->core, c->in))
		c->severity = CAUSE_CRITICAL;
	switch (error) {
	case ERROR_ACL:
		cause_next(c,
		    "grant svipd's user the permissions listed in svipd.conf(5), ACL PERMISSIONS");
		return cause_say(c,
		    "the local Redis, %s, does not permit svipd to query its role: %s", redis,
		    said);
	case ERROR_FULL:
		cause_next(c,
		    "list the connections: «ss -tn state established sport = :%u»; then, once one has closed: «%s CONFIG GET maxclients»; raise that limit with CONFIG SET maxclients",
		    c->conf->redis.port, cli);
		return cause_say(c,
		    "the local Redis, %s, has reached maxclients and rejects new connections: %s",
		    redis, said);
	case ERROR_PROTECTED:
		cause_next(c,
		    "set a password, which all clients, replicas and Sentinels then need, too; or, only on trusted networks, let in everybody who can reach Redis: «%s‹redis›-cli -p %u CONFIG SET protected-mode no» (and in ‹redis›.conf)",
		    markup_cli_env(c->set, set_redis_auth(c->set, c->conf)), c->conf->redis.port);
		return cause_say(c,
		    "the local Redis, %s, is in protected mode: it rejects connections from other hosts, including clients",
		    redis);
	case ERROR_LOADING:
		cause_next(
		    c, "wait for it to finish; to see the progress: «%s INFO persistence»", cli);
		return cause_say(c,
		    "the local Redis, %s, is still loading its data and does not serve clients yet",
		    redis);
	case ERROR_BUSY:
		advise_on_script(c);
		return cause_say(c, "the local Redis, %s, refuses all commands: %s", redis, said);
	case ERROR_REFUSED:
		advise_start(c);
		return cause_say(c, "nothing listens at %s, where the local Redis of %s should be",
		    redis, c->conf->name);
	case ERROR_OTHER:
		if (slot_may_be_reconnecting(c->slot, c->report->now))
			return false;
		cause_next(c,
		    "see the Redis log. If it hangs, its state shows why: «ps -o pid,stat,pcpu,args -C ‹redis›-server». T is suspended (kill -CONT resumes it), D waits for a disk or for swap, and R runs a slow command");
		return cause_say(
		    c, "the local Redis, %s, does not answer correctly: %s", redis, said);
	case ERROR_PASSWORD: /* cause_login.c reports this and ERROR_TLS */
	case ERROR_TLS:
	case ERROR_NO_SENTINEL: /* this and ERROR_TWIN apply only to Sentinels */
	case ERROR_TWIN:
	case ERROR_NONE:
		break;
	}
	return false;
}

/* Reports a connection that keeps breaking, each time too briefly for cause_redis_says(). */
bool
cause_redis_breaks(struct cause *c)
{
	const struct redis_breaks *b = &c->slot->redis_breaks;

	if (b->n < BREAKS_MANY || c->report->now >= b->until || cause_redis_says(c))
		return false;
	c->local = true;
	cause_next(c,
	    "check the Redis log for restarts, and look for a job that runs CLIENT KILL; the idle timeout must be 0 or longer than the lease: «%s CONFIG GET timeout»",
	    cause_cli(c, CLI_REDIS));
	return cause_say(c,
	    "the connection to the local Redis, %s, keeps breaking: %" PRIu64 " times in a row",
	    text_host(&c->conf->redis), b->n);
}

/* Reports a Redis that keeps stalling. While it does not answer, cause_redis_says() applies. */
bool
cause_redis_stalls(struct cause *c)
{
	const struct redis_breaks *b = &c->slot->redis_stalls;

	if (b->n < STALLS_MANY || c->report->now >= b->until || cause_redis_says(c))
		return false;
	c->local = true;
	cause_next(c,
	    "look for slow commands: «%s%s SLOWLOG GET»; "
	    "and for swapping, a slow disk or a lack of CPU on this host: «vmstat 1 5»",
	    markup_timeout(set_redis_auth(c->set, c->conf)), cause_cli(c, CLI_REDIS));
	return cause_say(c,
	    "the local Redis, %s, keeps stalling: %" PRIu64
	    " times in a row, it has not answered in time",
	    text_host(&c->conf->redis), b->n);
}

/* Describes a local Redis that is a replica, but the Sentinels' master. Otherwise returns false. */
static bool
describe_local_replica(struct cause *c, bool copying)
{
	bool holds = core_holds(c->core, c->in),
	     would = c->in->reason == WHY_REDIS_GONE ||
	             (c->in->state == CORE_FAULT && c->in->reason == WHY_REDIS_NOT_MASTER);

	if ((!holds && !would) || !c->in->role_other || c->slot->redis.refused)
		return false;
	c->local = true;
	if (c->slot->readiness.demoted)
		cause_next(c, "%s",
		    discard_step(c, DISCARD_PROMOTE,
		        copying
		            ? "end it, which does not bring back any data that it has replaced"
		            : "unless that is intended, undo it; Redis has not restarted, so its data is not stale"));
	else if (cause_sole_master_node(c->report, c->index) != -1 ||
	         !report_master(c->report, c->index).majority)
		cause_next(c, "%s", discard_step(c, DISCARD_PROMOTE, "undo it"));
	else
		cause_next(c, "%s; %s",
		    discard_step(c, DISCARD_FAILOVER,
		        "if it has just started, its data may be stale, so promote a replica, which discards any writes that it lacks"),
		    discard_step(c, DISCARD_PROMOTE, "otherwise undo it, also in ‹redis›.conf"));
	return cause_say(c,
	    "%s: %s: the local Redis, %s, is a replica, although the Sentinels report it as master%s",
	    c->conf->name, holds ? "clients can't write (READONLY)" : "no node can hold the VIP",
	    text_host(&c->conf->redis),
	    c->slot->snapshot.upstream.id != 0
	        ? text_of("; it follows %s", c->slot->snapshot.upstream.text)
	        : "");
}

/* Describes the copying master where describe_local_replica() does not, as on a standby. */
static void
describe_copying_master(struct cause *c)
{
	struct master_view named = report_master(c->report, c->index);

	cause_next(c, "%s",
	    named.me ? discard_step(c, DISCARD_PROMOTE, "end it")
	             : text_of("on %s: «svipctl status»", named.master->name));
	cause_say(c, "%s: clients can't write: the master, %s, follows a Redis outside the cluster",
	    c->conf->name, text_host(named.master));
}

/*
 * Reports that the Sentinels' master has been made a replica by an operator or a tool. If it copies
 * a server outside the cluster, svipd leaves it alone, but Sentinel does not.
 */
bool
cause_redis_replica(struct cause *c)
{
	/* Sentinel adds this to its timeout (sentinelCheckSubjectivelyDown()). */
	enum { TWO_INFOS_MS = 20000 };
	bool copying = readiness_report_copying(c->report, c->index);
	bool described = describe_local_replica(c, copying);

	if (!copying)
		return described;
	if (!described)
		describe_copying_master(c);
	c->decisive = true;
	cause_next(c,
	    "if you mean to copy that server, stop the Sentinels on all hosts now, and follow \"Fill a new cluster\" in MIGRATE.md. If it is a mistake: %s",
	    c->next);
	return cause_say(c,
	    "%s. Sentinel will end this copy with a failover, as early as %s after it began",
	    c->text, text_age(c->slot->readiness.down_after_ms + TWO_INFOS_MS));
}

bool
cause_aof_write_error(struct cause *c)
{
	const struct aof_damage *d = &c->slot->aof_damage;

	if (!aof_damage_threatens_start(d))
		return false;
	c->local = true;
	cause_next(c, "follow \"A disk was full\" in RUNBOOK.md%s",
	    c->slot->redis.refused
	        ? ""
	        : " before Redis restarts; its BGREWRITEAOF replaces the file without loss");
	return cause_say(c,
	    "%s: the local Redis, %s, may be unable to start again: a write to its append-only file failed %s ago, which can leave a hole in that file",
	    c->conf->name, text_host(&c->conf->redis), text_age(c->report->now - d->error_at));
}

/* ---- the interface and the addresses ---- */

/* Returns true if peers are heard, and none of them works with this node's configuration. */
static bool
is_interface_wrong_for_all(const struct cause *c)
{
	bool heard = false;

	for (int p = 0; p < c->set->n_nodes; p++) {
		if (p == c->core->conf.self ||
		    core_peer_state(c->core, p, c->report->now) != PEER_ALIVE)
			continue;
		if (c->core->peer[p].config == CONFIG_SAME &&
		    node_report_of(c->core, c->slot, c->index, p, c->report->now).obstacle !=
		        NODE_LINK_DOWN)
			return false;
		heard = true;
	}
	return heard;
}

/* An altname is advised first, because another name in one svipd.conf makes all nodes warn. */
bool
cause_no_interface(struct cause *c)
{
	const char *interface = c->conf->interface, *edit, *altname;
	char near[IF_NAMESIZE], list[200];

	if (c->in->link_up || if_nametoindex(interface) != 0)
		return false;
	c->local = true;
	interfaces_list(interface, near, list, sizeof(list));
	if (*near == '\0')
		strcpy(near, "NAME");
	edit = text_of("in svipd.conf, vip \"%s\": interface = \"%s\"; then: «svipctl reload»",
	    c->conf->name, markup_escape(near));
	altname = text_of(
	    "other hosts have %s, give this one that name, too: «ip link property add dev %s altname %s», at each boot",
	    markup_escape(interface), text_shell(near), text_shell(interface));
	if (c->set->n_nodes == 1 || is_interface_wrong_for_all(c))
		cause_next(c, "%s. If %s", edit, altname);
	else
		cause_next(c, "if %s. Otherwise, %s", altname, edit);
	return cause_say(c, "%s: there is no interface %s on this host; there are %s",
	    c->conf->name, interface, list);
}

bool
cause_ipv6(struct cause *c)
{
	const char *device = c->slot->snapshot.network.device;
	const char *interface = device[0] != '\0' ? device : c->conf->interface;
	struct node_report own =
	    node_report_of(c->core, c->slot, c->index, c->core->conf.self, c->report->now);

	if (own.obstacle != NODE_IPV6_DISABLED &&
	    (!node_needs_ipv6(c->conf) || !sysctl_ipv6_disabled(interface)))
		return false;
	c->local = true;
	/* Write the sysctl's name with slashes, because a VLAN interface has a dot in its name. */
	cause_next(c, "«sysctl %s»; and correct it in /etc/sysctl.d",
	    text_shell(text_of("net/ipv6/conf/%s/disable_ipv6=0", interface)));
	return cause_say(c, "IPv6 is disabled on %s, so this node can't hold the addresses of %s",
	    interface, c->conf->name);
}

bool
cause_conflict(struct cause *c)
{
	const struct slot *s = c->slot;

	return s->conflicts > 0 && c->report->now - s->conflict_at < CONFLICT_RECENT_MS &&
	       cause_next(c, WHY_END_CONFLICT) &&
	       cause_say(c,
	           "%s: another host answered for an address, %" PRIu64 " time%s (last: %s)",
	           c->conf->name, s->conflicts, s->conflicts == 1 ? "" : "s", s->errors->conflict);
}
