/* SPDX-License-Identifier: BSD-2-Clause */
/* The rules that a handover checks before it requests the failover. */
#include "failover/handover_check.c"

#include "handover_fixture.h"

/* The other Sentinel lists a replica as a master, and is about to ask it again. */
static void
list_stale_role(void)
{
	surveyed.sentinel[1].replica[0].master = true;
	surveyed.sentinel[1].replica[0].age_ms = INFO_PERIOD_MS;
}

/* The first Sentinel would promote the replica on its own host, and the second could lead. */
static void
force_handover_beside_target(void)
{
	start_live();
	handover.mode = HANDOVER_FORCED;
	for (int k = 0; k < 2; k++) {
		surveyed.sentinel[k].node = k;
		surveyed.node[k].would_cancel = true;
		surveyed.sentinel[k].replica[0].run_order = 1;
		surveyed.sentinel[k].replica[1].run_order = 2;
	}
}

/* Unless that Sentinel leads, it would demote the new master. */
static void
list_stale_role_on_leader(void)
{
	entries[0].master = true;
	entries[0].age_ms = INFO_PERIOD_MS;
}

static void
prefer_lagging_replica(void)
{
	set_offsets(900, 800);
	entries[1].priority = answers[1].priority = 10;
}

static void
add_lasting_rival(void)
{
	prefer_lagging_replica();
	surveyed.node[0].unsteerable = "old";
}

TABLE(run_checks, start_dead, run_checks(&handover, &known, leader))
{
	ROW(1, "a replica is listed as a master", (start_live(), list_stale_role()),
	    result == CHECK_POSTPONED);
	ROW(2, "the master follows an outside Redis",
	    (handover.opt.demoted = true, handover.info.master = false,
	        handover.info.upstream = (struct svip_host){ "10.0.0.99", 6379 }),
	    result == CHECK_FAILED && has_said("migration"));
	ROW(2, "it follows one of its replicas",
	    (handover.opt.demoted = true, handover.info.master = false,
	        handover.info.upstream = entries[0].host),
	    result == CHECK_PASSED);
	ROW(2, "a command is disabled",
	    (start_live(), surveyed.command_disabled = true, surveyed.missing_command = "EXEC"),
	    result == CHECK_FAILED && has_said("EXEC"));
	ROW(3, "there is a target", USUAL, result == CHECK_PASSED);
	ROW(3, "a forced handover turns to a third host", force_handover_beside_target(),
	    result == CHECK_PASSED && handover.request.sentinel == 1);
	ROW(3, "it keeps a leader that it would otherwise have to wait for",
	    (force_handover_beside_target(), list_stale_role_on_leader()),
	    result == CHECK_PASSED && handover.request.sentinel == 0);
	ROW(3, "a replica is busy", answers[1].busy = true, result == CHECK_WAITS);
	ROW(3, "this Sentinel lists no replica", leader->n_replicas = 0,
	    result == CHECK_WAITS && handover.request.sentinel == 1);
	ROW(3, "the last Sentinel is reconnecting",
	    (start_live(), known.usable[1] = false, entries[0].down = entries[1].down = true),
	    result == CHECK_POSTPONED);
	ROW(3, "it could choose a rival", add_lasting_rival(), result == CHECK_WAITS);
	ROW(3, "all replicas lack data", set_offsets(800, 800),
	    result == CHECK_FAILED && handover.step == HANDOVER_FAILED && handover.lacking);
	ROW(3, "a rival has outlasted the wait",
	    (add_lasting_rival(), handover.now += HANDOVER_CHOICE_MS + 1), result == CHECK_FAILED);
	ROW(3, "there is a rival, and the master is alive",
	    (start_live(), add_lasting_rival(), surveyed.node[1].unfit = "maintenance"),
	    result == CHECK_FAILED);
}

static void
outdate_infos(void)
{
	leader->sees_down = true;
	entries[0].age_ms = entries[1].age_ms = INFO_VALID_MS + 1;
}

/* The master is loading a snapshot, and the replicas lack its last moment. */
static void
load_snapshot(void)
{
	known.master.loading = known.master.persists = true;
	known.master.end.written = make_position(950);
}

static void
stop_beside_loading_replica(void)
{
	start_live();
	handover.opt.kind = HANDOVER_STOPPING;
	handover.info.needs_replicas = true;
	handover.info.min_replicas = 1;
	surveyed.replica[1].online = false;
	answers[1].data.loading = true;
}

TABLE(run_target_checks, start_dead, run_checks(&handover, &known, leader))
{
	ROW(4, "too few replicas survive",
	    (known.master.may_return = true, answers[0].min_replicas = 2),
	    result == CHECK_FAILED && has_said("min-replicas-to-write"));
	ROW(4, "too few would follow",
	    (start_live(), handover.info.needs_replicas = true, handover.info.min_replicas = 3),
	    result == CHECK_FAILED && has_said("min-replicas-to-write"));
	ROW(4, "a stop needs a replica that still loads", stop_beside_loading_replica(),
	    result == CHECK_FAILED && has_said("not in sync yet"));
	ROW(5, "the master is loading more writes",
	    (known.master.loading = known.master.aof = true,
	        known.master.end.written = make_position(950)),
	    result == CHECK_FAILED && has_said("may lack writes"));
	ROW(5, "a stop would lose persistence",
	    (start_live(), handover.opt.kind = HANDOVER_STOPPING, answers[0].less_durable = true,
	        answers[0].durability = DURABILITY_NOTHING),
	    result == CHECK_FAILED && has_said("persists nothing"));
	ROW(5, "the master is loading a snapshot", load_snapshot(), result == CHECK_PASSED);
	ROW(6, "Sentinel must be steered", prefer_lagging_replica(),
	    result == CHECK_WAITS && handover.steered == entries[0].run_id);
	ROW(6, "steering has had no effect",
	    (prefer_lagging_replica(), handover.now += HANDOVER_CHOICE_MS + 1),
	    result == CHECK_FAILED);
	ROW(6, "Sentinel needs a new INFO", outdate_infos(), result == CHECK_WAITS);
	ROW(6, "it is ready after a failed attempt", handover.lacking = true,
	    result == CHECK_PASSED && !handover.lacking);
	ROW(6, "Sentinel's new INFO is overdue",
	    (outdate_infos(), handover.now += HANDOVER_LISTED_MS + 1), result == CHECK_PASSED);
	ROW(7, "the last leader would miss it",
	    (known.lingers[1] = true, surveyed.sentinel[1].n_replicas = 1),
	    result == CHECK_WAITS && has_said("previous failover"));
	ROW(7, "a Sentinel would undo the promotion", list_stale_role(), result == CHECK_WAITS);
	ROW(7, "a better moment will come", (start_live(), handover.opt.now = false),
	    result == CHECK_WAITS);
	ROW(7, "other masters are moving", known.crowded = true, result == CHECK_WAITS);
	ROW(7, "the time is right", USUAL, result == CHECK_PASSED && handover.n_choices == 2);
	REDUNDANT(7, "h->mode != HANDOVER_LOSSLESS",
	    "a lossless handover passes rule 1 only if no role is stale");
}
