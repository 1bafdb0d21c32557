/* SPDX-License-Identifier: BSD-2-Clause */
/* Puts a schedule into words, and its settings into the syntax of svipd.conf. */
#include "search.h"

static const char *const kinds[EVENT_KINDS] = {
	[REDIS_CRASH] = "Redis crashes",
	[REDIS_RESTART] = "Redis is stopped",
	[REDIS_HANG] = "Redis hangs",
	[REDIS_BUSY] = "Redis is busy",
	[POWER_LOSS] = "power fails",
	[REBOOT] = "orderly shutdown",
	[CUT_OFF] = "cut off",
	[CUT_WITH_CLIENTS] = "cut off, but not from clients",
	[PORT_CLOSED] = "Redis's port is closed",
	[HEARTBEATS_LOST] = "heartbeats are lost",
	[LOCKED_OUT] = "replication is broken",
	[LOGIN_REFUSED] = "Redis rejects svipd's login",
	[LAGGING] = "replication lags",
	[DISK_STALL] = "the disk stalls",
	[DISK_FULL] = "the disk is full",
	[SENTINEL_CRASH] = "Sentinel crashes",
	[SVIPD_CRASH] = "svipd crashes",
	[SVIPD_STOP] = "svipd is stopped",
	[SVIPD_RESTART] = "svipd is restarted",
	[MAINTENANCE] = "maintenance",
	[HANDOVER] = "handover, if it is the master",
	[FORCED_HANDOVER] = "handover --force",
	[FAILOVER_PAUSE] = "auto-failover is paused",
	[RELOAD] = "reload",
	[JOINT_CRASH] = "Redis and svipd crash",
};

static const char *const disks[] = { "none", "RDB", "AOF" };

static const char *const unlikenesses[UNLIKENESSES] = {
	[SMALL_MEMORY] = "has too little maxmemory",
	[EVICTS] = "has too little maxmemory, and would evict keys",
	[REJECTS] = "rejects its master's writes",
	[NEEDS_ALL_REPLICAS] = "has a higher min-replicas-to-write",
	[UNANNOUNCED] = "has replica-announced no",
	[OTHER_PORT] = "listens on another port",
	[LACKS_USER] = "lacks the clients' ACL user",
};

static const char *
duration(int ms, int usual)
{
	return ms == usual ? NULL : ms == 0 ? "off" : text("%dms", ms);
}

const char *
describe_settings(const struct schedule *s, const char *separator)
{
	static char all[512];
	const char *on_stop = s->handover_on_stop ? "on" : "off";
	const char *const keys[][2] = {
		{ "lease", duration(s->lease_ms, 2000) },
		{ "poll", duration(s->poll_ms, s->lease_ms / 5) },
		{ "heartbeat", duration(s->heartbeat_ms, 500) },
		{ "guard", duration(s->guard_ms, 60) },
		{ "auto-failover-after",
		    duration(s->after_ms, s->auto_failover ? DEFAULT_AFTER_MS : 0) },
		{ "expedite-failover", duration(s->expedite_ms, s->auto_failover ? 300 : 0) },
		{ "max-data-loss", duration(s->max_loss_ms, 0) },
		{ "hold-writes", s->hold_writes ? NULL : "off" },
		{ "handover-on-stop", s->handover_on_stop == s->auto_failover ? NULL : on_stop },
		{ "take-at", s->take_at_promotion ? "promotion" : NULL },
		{ "on-quorum-loss", s->consent ? NULL : "release" },
	};
	size_t used = 0;

	all[0] = '\0';
	for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
		if (keys[i][1] != NULL)
			used += (size_t)snprintf(all + used, sizeof(all) - used, "%s = %s%s",
			    keys[i][0], keys[i][1], separator);
	}
	return all;
}

static void
describe_hosts(FILE *f, unsigned hosts)
{
	for (int h = 0; h < HOSTS; h++) {
		if (hosts & BIT(h))
			fputc('A' + h, f);
	}
}

static void
describe_event(FILE *f, const struct scheduled_event *e, int number)
{
	fprintf(f, "#   %d. at %d ms on ", number, e->at);
	describe_hosts(f, e->hosts);
	fprintf(f, ": %s%s, %s\n", kinds[e->kind],
	    e->hangs_ms > 0 ? text(" after a hang of %d ms", e->hangs_ms) : "",
	    e->stays ? "until the others have recovered" : text("for %d ms", e->lasts_ms));
}

static void
describe_variations(FILE *f, const struct schedule *s)
{
	if (s->names)
		fprintf(f, "#   Sentinel announces host names%s\n",
		    s->sentinel_names ? ", and svipd.conf has them too" : "");
	if (s->announces)
		fputs("#   nodes has second addresses, and announce the first\n", f);
	if (s->moves > 0)
		fprintf(f, "#   earlier moves: %d, of which %d came after the snapshots\n",
		    s->moves, s->moves_since_snapshot);
	if (s->no_offset)
		fputs("#   the snapshots have no offset\n", f);
	if (s->forgets_offset)
		fputs("#   a master takes no offset from its snapshot, as in Redis 6.2\n", f);
	if (s->syncs_by_disk)
		fputs("#   replication goes by disk\n", f);
	if (s->odd_down_after_ms > 0)
		fprintf(f, "#   only the Sentinel on %c has a down-after of %d ms\n",
		    'A' + s->odd_sentinel, s->odd_down_after_ms);
	if (s->changed_hosts == 0)
		return;
	fprintf(f, "#   until %d ms before the first event, persistence was %s on ",
	    s->changed_ago_ms, disks[s->former_disk]);
	describe_hosts(f, s->changed_hosts);
	fputc('\n', f);
}

/* Leaves out what no event makes use of. */
static void
describe_boot(FILE *f, const struct schedule *s, int h)
{
	const struct boot *b = &s->boot[h];
	unsigned events = 0;

	for (int i = 0; i < s->n_events; i++)
		events |= s->event[i].hosts & BIT(h) ? BIT(s->event[i].kind) : 0;
	if (events & HOST_DOWN && b->network_ms > 0)
		fprintf(f, "#   on %c, the network comes up %d ms late\n", 'A' + h, b->network_ms);
	if (!(events & REDIS_DOWN) || !has_redis(s, h))
		return;
	if (b->load_ms > 0)
		fprintf(f, "#   on %c, Redis loads for %d ms at its start\n", 'A' + h, b->load_ms);
	if (events & SVIPD_DOWN && b->svipd_after_load)
		fprintf(f, "#   on %c, svipd starts after the load\n", 'A' + h);
	if (events & BIT(POWER_LOSS) && s->disk[h] == AOF && b->unsynced_ms > 0)
		fprintf(f, "#   on %c, the last %d ms are not synced\n", 'A' + h, b->unsynced_ms);
}

static void
describe_shutdown(FILE *f, const struct schedule *s)
{
	const struct shutdown *how = &s->shutdown;
	unsigned events = 0;

	for (int i = 0; i < s->n_events; i++)
		events |= BIT(s->event[i].kind);
	if (!(events & (BIT(REBOOT) | BIT(REDIS_RESTART))))
		return;
	if (how->final_save_ms > 0)
		fprintf(f, "#   a final save takes %d ms\n", how->final_save_ms);
	if (how->skips_replicas)
		fputs("#   a Redis that stops does not wait for its replicas\n", f);
	if (events & BIT(REBOOT) && how->redis_after_ms + how->power_after_ms > 0)
		fprintf(f,
		    "#   Redis is stopped %d ms after svipd, and the host %d ms after Redis\n",
		    how->redis_after_ms, how->power_after_ms);
}

static void
describe_blackout(FILE *f, const struct schedule *s)
{
	static const char *const actions[] = {
		[LOSES_REDIS] = "loses its Redis",
		[LOSES_SVIPD] = "loses its svipd",
		[STOPS_SVIPD] = "stops its svipd",
		[SHUTS_DOWN] = "shuts down",
		[LOSES_POWER] = "loses power",
		[BOOTS] = "boots",
	};
	static const char *const fates[MASTER_FATES] = {
		[RETURNS_IN_TIME] = "returns in time",
		[RETURNS_LATE] = "returns late",
		[NEVER_RETURNS] = "never returns, and is given up",
		[EMPTY_BEFORE_SVIPD] = "returns empty before its svipd",
		[EMPTY_WITHOUT_SVIPD] = "returns empty without svipd",
	};
	const struct blackout *b = &s->blackout;

	for (const struct blackout_step *step = b->step; step < b->step + b->n_steps; step++)
		fprintf(f, "#   %d ms later, %c %s\n", step->after_ms, 'A' + step->host,
		    actions[step->action]);
	for (int h = 0; h < s->hosts && has_redis(s, h); h++)
		fprintf(f, "#   as a survivor, %c boots at %d ms; it loads for %d ms%s\n", 'A' + h,
		    b->boot_ms[h], start_load_ms(s, h),
		    s->boot[h].svipd_after_load ? ", and only then starts svipd" : "");
	fprintf(f, "#   the last master %s, at %d ms%s\n", fates[b->fate], b->return_ms,
	    b->fate == EMPTY_BEFORE_SVIPD ? text("; svipd is %d ms late", b->svipd_late_ms) : "");
}

void
describe_schedule(FILE *f, const struct schedule *s)
{
	static const char *const workloads[] = { "inserts", "updates", "deletes", "idles",
		"adds sessions", "extends a few large keys" };

	fprintf(f, "#   %s, persistence",
	    s->witness ? "2 hosts and a witness" : text("%d hosts", s->hosts));
	for (int h = 0; h < s->hosts && has_redis(s, h); h++)
		fprintf(f, " %s", disks[s->disk[h]]);
	fprintf(f, ", min-replicas %d, priorities", s->min_replicas);
	for (int h = 0; h < s->hosts && has_redis(s, h); h++)
		fprintf(f, " %d", s->priority[h]);
	fprintf(f, ", %sload %d ms, backlog %d kB for %d s\n", s->diskless ? "diskless " : "",
	    s->load_ms, s->backlog_bytes / 1024, s->backlog_ttl_s);
	fprintf(f,
	    "#   down-after %g s, failover-timeout %d s; the client %s; %sauto-failover = %s\n",
	    s->down_after_ms / 1000.0, s->failover_timeout_ms / 1000, workloads[s->workload],
	    describe_settings(s, ", "), s->auto_failover ? "on" : "off");
	if (s->cache_ttl_ms > 0)
		fprintf(f, "#   most keys expire at %d ms\n", s->cache_ttl_ms);
	if (s->estimates_offset)
		fputs("#   Redis estimates an offset from its AOF, as version 8 does\n", f);
	if (s->bypass)
		fputs("#   a second client bypasses the VIP\n", f);
	describe_variations(f, s);
	describe_shutdown(f, s);
	if (s->blackout.layout != NO_BLACKOUT)
		describe_blackout(f, s);
	for (int h = 0; h < s->hosts; h++)
		describe_boot(f, s, h);
	for (int i = 0; i < s->n_events; i++) {
		if (s->event[i].hosts != 0)
			describe_event(f, &s->event[i], i + 1);
	}
	for (int h = 0; h < s->hosts && has_redis(s, h); h++) {
		if (s->unlike[h] != ALIKE)
			fprintf(f, "#   %s, a replica on %c %s\n",
			    s->unlike_from_start ? "from the start" : "after the recovery", 'A' + h,
			    unlikenesses[s->unlike[h]]);
	}
}
