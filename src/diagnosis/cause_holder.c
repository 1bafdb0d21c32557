/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Diagnoses faults on other hosts, above all on the master's. Must not blame a host because of one
 * observation: heartbeats, the Sentinels and the host's own report have to agree.
 */
#include "cause_in.h"

/* ---- a host that is gone ---- */

/*
 * Returns true if not even the kernel of the Sentinel's host answers. A refused connection counts
 * as an answer.
 */
static bool
no_sign_of_life(const struct sentinel_status *st)
{
	return !st->up && (st->why == RCONN_TIMEOUT || st->why == RCONN_CONNECT_TIMEOUT ||
	                      st->why == RCONN_UNREACHABLE || st->why == RCONN_BLACKHOLE);
}

bool
cause_is_blackholed(const struct report *r, int node)
{
	for (int s = 0; s < r->core->conf.n_sentinels; s++) {
		if (r->sentinel[s].why == RCONN_BLACKHOLE && report_sentinel_node(r, s) == node)
			return true;
	}
	return false;
}

/* The runbook keeps two copies of the data apart with such routes, so removing one is unsafe. */
bool
cause_advise_blackhole(struct cause *c, int node)
{
	CORE_EACH(i, c->core) {
		if (node != -1 && cause_has_lost_writes(c->report, i, node))
			return cause_next(c,
			    "keep the blackhole route until you have finished \"Rescue writes from a former master\" in RUNBOOK.md");
	}
	return cause_next(c,
	    "if that route is from a procedure in RUNBOOK.md, it protects data, so finish the procedure. To list such routes: «ip%s route show type blackhole»",
	    c->set->node[0].family == 6 ? " -6" : "");
}

bool
cause_host_is_down(const struct report *r, int node)
{
	const struct peer *peer = &r->core->peer[node];
	int sentinels = 0;

	if (node == r->core->conf.self || core_peer_state(r->core, node, r->now) != PEER_SILENT)
		return false;
	for (int s = 0; s < r->core->conf.n_sentinels; s++) {
		if (report_sentinel_node(r, s) != node)
			continue;
		if (!no_sign_of_life(&r->sentinel[s]))
			return false;
		sentinels++;
	}
	if (sentinels > 0)
		return true;
	/*
	 * The host has no Sentinel. It counts as down if the master that it ran has stopped
	 * answering the Sentinels, too.
	 */
	CORE_EACH(i, r->core) {
		struct master_view o;

		if (!r->core->inst[i].peer[node].holding || cause_master_node(r, i) != node)
			continue;
		o = report_master(r, i);
		return o.lost && !o.errors && !peer->leaving;
	}
	return false;
}

bool
cause_host_down(struct cause *c)
{
	const struct peer *peer = &c->core->peer[c->index];
	svip_ms silent = c->report->now - max_ms(peer->heard, c->core->started);

	if (!cause_host_is_down(c->report, c->index))
		return false;
	if (cause_is_blackholed(c->report, c->index))
		return cause_advise_blackhole(c, c->index) &&
		       cause_say(c, "host %s is cut off by a blackhole route on this host",
		           cause_whose(c));
	/* Shorten the time of silence if a Sentinel on that host has answered more recently. */
	for (int s = 0; s < c->core->conf.n_sentinels; s++) {
		if (report_sentinel_node(c->report, s) == c->index &&
		    c->report->sentinel[s].last_reply_ms >= 0)
			silent = min_ms(silent, c->report->sentinel[s].last_reply_ms);
	}
	cause_next(c, "%s: «ping %s»",
	    peer->leaving ? "it was probably shut down, as svipd stopped cleanly first; start it"
	                  : "check that host's power and network",
	    cause_whose(c));
	CORE_EACH(i, c->core) {
		const char *rescue = cause_rescue_next(c->report, i, c->index, "bring it back");

		if (rescue != NULL)
			cause_next(c, "%s", rescue);
		if (cause_has_lost_writes(c->report, i, c->index))
			break;
	}
	return cause_say(c, "host %s unreachable for %s", cause_whose(c), text_age(silent));
}

/* ---- the master's Redis ---- */

/*
 * Reports that the Sentinels lack the master's password: the master answers both their PING and
 * their INFO with errors. With MISCONF, the other common error, INFO would still work.
 */
bool
cause_auth_pass(struct cause *c)
{
	struct master_view o = report_master(c->report, c->index);

	if (!o.rejected || (set_redis_auth(c->set, c->conf)->password[0] == '\0' &&
	                       cause_error(c) != ERROR_PASSWORD))
		return false;
	cause_next(c, "on each Sentinel: «%s»; at its prompt: «SENTINEL SET %s auth-pass PASSWORD»",
	    cause_cli(c, o.sentinel), text_shell(c->conf->name));
	return cause_say(c,
	    "the Sentinels can't log in to the master of %s: their auth-pass is missing or wrong",
	    c->conf->name);
}
