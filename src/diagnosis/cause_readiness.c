/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Turns the confirmed findings of the periodic readiness check (readiness/readiness.h) into causes.
 */
#include "cause_in.h"
#include "readiness_report.h"

/*
 * Unknown readiness is reported after this long, which is more than a restart of Redis or Sentinel
 * takes.
 */
enum { UNKNOWN_MS = 12000 };

static bool
finding(struct cause *c, enum readiness_aspect aspect)
{
	const struct readiness_finding *f = &c->slot->readiness.finding[aspect];
	const struct readiness_text *words = &c->slot->errors->readiness[aspect];

	if (f->state != FINDING_CONFIRMED || !readiness_report_current(c->report, c->index))
		return false;
	c->code = f->cause;
	c->redundancy = f->cause == CODE_SENTINEL_MAJORITY ||
	                (aspect == READINESS_REPLICAS && f->cause != CODE_REPLICA_BEHIND &&
	                    f->cause != CODE_REPLICA_STALLED);
	if (f->note && (f->prevents & PREVENTS_TAKEOVER) == 0)
		c->severity = CAUSE_NOTE;
	cause_next(c, "%s", words->advice);
	if (f->cause == CODE_REPLICA_STALLED)
		cause_next(c, "%s; %s", words->advice,
		    discard_step(c, DISCARD_RESYNC,
		        "if the ping works and the replica is not paused, replace its data by a full resync, which needs no restart"));
	return cause_say(c, "%s: %s", c->conf->name, words->text);
}

bool
cause_readiness_writes(struct cause *c)
{
	struct clients_verdict v;

	clients_verdict(c->core, &c->slot->clients, c->report->now, &v);
	/* Leave NOREPLICAS to cause_clients() if the client probe has seen it. */
	return !(c->set->client_check && v.word == CLIENTS_NO_REPLICAS) &&
	       finding(c, READINESS_WRITES);
}

bool
cause_readiness_sentinels(struct cause *c)
{
	return finding(c, READINESS_SENTINELS);
}

bool
cause_readiness_commands(struct cause *c)
{
	/* A Redis that rejects the login refuses the pause too, whatever its ACL says. */
	return finding(c, READINESS_COMMANDS) &&
	       (c->code != CODE_CANNOT_PAUSE || cause_error(c) != ERROR_PASSWORD);
}

/* Reports the finding about the replicas, unless another cause is more exact. */
bool
cause_readiness_replicas(struct cause *c)
{
	return !cause_replica_virtual(c) && finding(c, READINESS_REPLICAS) &&
	       (c->code != CODE_REPLICA_DOWN || c->slot->errors->redis_error[0] == '\0');
}

bool
cause_readiness_setup(struct cause *c)
{
	return finding(c, READINESS_SETUP);
}

bool
cause_not_ready(struct cause *c)
{
	const char *next, *why = readiness_report_not_ready(c->report, c->index, &next);

	return why != NULL && cause_next(c, "%s", next ?: "") &&
	       cause_say(c, "%s: no host could take over: %s", c->conf->name, why);
}

/*
 * Reports that it has been unknown for a while whether a failover would work. Reports nothing if
 * the local Redis has an error, which is a cause of its own and usually explains this one.
 */
bool
cause_readiness_unknown(struct cause *c)
{
	const struct readiness_status *status = &c->slot->readiness;

	if (!readiness_report_current(c->report, c->index) || c->core->conf.n_nodes == 1 ||
	    c->slot->errors->redis_error[0] != '\0')
		return false;
	for (int a = 0; a < READINESS_ASPECTS; a++) {
		const struct readiness_finding *f = &status->finding[a];
		const char *why = c->slot->errors->readiness[a].text;
		const char *next = c->slot->errors->readiness[a].advice;

		if (f->state != FINDING_UNKNOWN || why[0] == '\0' ||
		    status->checked - f->since < UNKNOWN_MS)
			continue;
		c->redundancy = true;
		cause_next(c, "%s",
		    next[0] != '\0'
		        ? next
		        : "«svipctl check»; svipd must be allowed to query every Redis and Sentinel; if queries time out while heartbeats pass, check the network's MTU");
		return cause_say(c,
		    "%s: for %s it has been unknown whether a failover would work: %s",
		    c->conf->name, text_age(c->report->now - f->since), why);
	}
	return false;
}

/*
 * Reports a Sentinel that has reached maxclients. svipd's open connections still work, so no other
 * cause shows it.
 */
bool
cause_sentinel_full(struct cause *c)
{
	return c->report->sentinel[c->index].up &&
	       cause_next(c,
	           "on %s: «ss -tn state established sport = :%u»; stop the clients that leak connections, or raise maxclients in sentinel.conf and restart it",
	           c->set->sentinel[c->index].name, c->set->sentinel[c->index].port) &&
	       cause_say(c,
	           "Sentinel %s has reached maxclients: neither svipd nor another Sentinel could reconnect to it",
	           cause_whose(c));
}
