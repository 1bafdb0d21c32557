/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Tests advice by obeying it. Each story causes an outage, and an operator then does what the first
 * `next:` line says, and nothing else. Clients must be served again, without a needless loss.
 * No step may lose a write that it has not announced, or end service that clients still had.
 */
#include <jansson.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "scenario.h"

/* ---- the operator ---- */

/* Returns a field of the first problem in this host's status, or "". */
static const char *
first_problem(int host, const char *key)
{
	static char value[1024];
	json_t *status = json_loads(svipctl(host, "status"), 0, NULL);
	const json_t *problem = json_array_get(json_object_get(status, "problems"), 0);

	snprintf(
	    value, sizeof(value), "%s", json_string_value(json_object_get(problem, key)) ?: "");
	json_decref(status);
	return value;
}

/* Returns the first host that the text names, or `otherwise`. */
static int
named_host(const char *advice, int otherwise)
{
	const char *address = strstr(advice, "10.0.0.1");

	return address != NULL ? net_host(text("%.9s", address)) : otherwise;
}

/* Runs each redis-cli command in the advice. */
static void
type_commands(const char *advice)
{
	char address[32], command[128];
	int port;

	for (const char *p = advice; *p != '\0'; p++) {
		if (sscanf(p, "redis-cli -h %31s -p %d %127[^;]", address, &port, command) != 3)
			continue;
		if (strstr(command, ". ") != NULL)
			*strstr(command, ". ") = '\0';
		for (int h = A; h < world->n_hosts; h++) {
			if (port == REDIS_PORT && h == net_host(address))
				tell_redis(h, command);
			else if (port == SENTINEL_PORT && world->sentinel[h].running &&
			         (h == net_host(address) ||
			             strstr(advice, "on each Sentinel") != NULL))
				tell_sentinel(h, command);
		}
	}
}

static void
start_sentinels(void)
{
	for (int h = A; h < world->n_hosts; h++) {
		if (world->host[h].on && !world->sentinel[h].running)
			start_sentinel(h);
	}
}

static void
give_new_id(int host)
{
	crash_sentinel(host);
	world->sentinel[host].cloned = false;
	run(200);
	start_sentinel(host);
}

/* The advice ends with the usual timeout. */
static void
cancel_failover(int host, const char *advice)
{
	int usual = atoi(strrchr(advice, ' '));

	CHECK(usual > 1000);
	tell_sentinel(host, "SENTINEL SET mymaster failover-timeout 1");
	run(1000);
	tell_sentinel(host, text("SENTINEL SET mymaster failover-timeout %d", usual));
}

/* "No Redis is a master", for servers that have not restarted. */
static void
promote_by_hand(void)
{
	int best = A;

	for (int h = A; h < world->n_hosts; h++) {
		if (world->redis[h].running && fake_redis_last(&world->redis[h])->offset >
		                                   fake_redis_last(&world->redis[best])->offset)
			best = h;
	}
	for (int h = A; h < world->n_hosts; h++) {
		if (!world->redis[h].running)
			continue;
		crash_sentinel(h);
		tell_redis(h,
		    h == best ? "REPLICAOF NO ONE" : text("REPLICAOF %s 6379", net_address(best)));
		world->sentinel[h].master = best;
		world->sentinel[h].current_epoch = world->sentinel[h].config_epoch = 1700000000;
	}
	run(200);
	start_sentinels();
}

static void
repair_replication(void)
{
	for (int h = A; h < world->n_hosts; h++)
		lock_out(h, false);
}

static bool
is_served(void)
{
	return world_ms() - world->client[0].acknowledged <= 3 * TICK_MS;
}

/* Does what the advice begins with. `here` is the host on which the operator has read it. */
static void
follow(int here, const char *advice)
{
	const char *step = text("^%.*s", (int)strcspn(advice, ";"), advice);
	int host = named_host(step, here);

	if (story_contains(step, "^wait") || story_contains(step, "^change nothing yet") ||
	    story_contains(step, "^do not boot") || story_contains(step, "^keep the blackhole"))
		return;
	if (story_contains(step, "^on the holder: svipctl why") && here != holder())
		follow(holder(), first_problem(holder(), "next"));
	else if (story_contains(step, "on 10*: svipctl status") && here != host)
		follow(host, first_problem(host, "next"));
	else if (story_contains(advice, "Two Sentinels have the same id"))
		give_new_id(host);
	else if (story_contains(advice, "Point the Sentinels at the master*the real master, "))
		reinstall_sentinels(named_host(strstr(advice, "the real master, "), here));
	else if (story_contains(advice, "No Redis is a master"))
		promote_by_hand();
	else if (story_contains(advice, "A failover is pending"))
		cancel_failover(
		    named_host(strstr(first_problem(here, "text"), "Sentinel 10") ?: "", here),
		    advice);
	else if (story_contains(advice, "redis-cli*REPLICAOF"))
		type_commands(advice);
	else if (story_contains(step, "^start Redis on"))
		start_redis(host, disk_of(host), 0);
	else if (story_contains(step, "^bring 10* back") || story_contains(step, "host's power"))
		power_on(host, disk_of(host));
	else if (story_contains(step, "systemctl start svipd") ||
	         story_contains(step, "svipd runs"))
		start_svipd(named_host(advice, here));
	else if (story_contains(step, "start *[Ss]entinel"))
		start_sentinels();
	else if (story_contains(step, "Redis is suspended"))
		freeze_redis(host, false);
	else if (story_contains(step, "^bring it up") ||
	         story_contains(step, "bring the interface up"))
		set_interface(host, true);
	else if (story_contains(step, "this host's network"))
		heal();
	else if (story_contains(step, "svipctl maintenance off"))
		svipctl(host, "maintenance off");
	else if (story_contains(step, "svipctl handover mymaster --force"))
		SAYS(svipctl_handover(here, "force"), SUCCESS);
	else if (story_contains(step, "the holder's firewall"))
		world->host[holder()].vip_blocked = false;
	else if (story_contains(step, "free space"))
		fill_disk(master(), false), tell_redis(master(), "SAVE");
	else if (story_contains(step, "raise maxmemory"))
		world->redis[master()].out_of_memory = false;
	else if (story_contains(step, "on each replica (master_link_status)") ||
	         story_contains(step, "^bring a replica back"))
		repair_replication();
	else if (story_contains(step, "permit*SLAVEOF"))
		permit(B), permit(C), type_commands(advice);
	else if (story_contains(step, "redis-cli"))
		type_commands(advice);
	else if (!is_served())
		world_fail("the operator cannot follow: %s", advice);
}

/* Counts the acknowledged writes that the holder lacks, or without one, the best Redis. */
static int
missing(void)
{
	int fewest = INT_MAX;

	if (holder() != NOBODY && world->redis[holder()].running)
		return missing_writes(holder());
	for (int h = A; h < world->n_hosts; h++) {
		if (world->redis[h].running && missing_writes(h) < fewest)
			fewest = missing_writes(h);
	}
	return fewest;
}

/* Obeys the first `next:` line on this host, lets time pass, and checks that it did no harm. */
static void
take_step(int host, int ms)
{
	bool served = is_served();
	int before = missing();
	char advice[1024];

	(void)svipctl_status(host); /* for the record */
	snprintf(advice, sizeof(advice), "%s", first_problem(host, "next"));
	world->client[0].longest_gap = 0;
	follow(host, advice);
	run(ms);
	if (served && (!is_served() || longest_outage() > 1000))
		world_fail("this advice has ended the service: %s", advice);
	if (missing() > before && !story_contains(advice, "discard") &&
	    !story_contains(advice, "loss"))
		world_fail("this advice has lost %d writes without saying so: %s",
		    missing() - before, advice);
}

/* Reads the status on this host every 15 s, and obeys it. Fails if that many steps do not help. */
static void
obey(int host, int steps)
{
	CHECK(!healthy());
	for (; steps > 0 && !healthy(); steps--)
		take_step(host, 15000);
	if (!healthy())
		world_fail("the advice has not helped: %s", svipctl_status(host));
}

/* The stories run for each host on which the operator may be, with and without auto-failover. */
#define EVERYWHERE(name) SWEEP_BY(name, 0, 5, 1)
#define ON_THE_STANDBYS(name) SWEEP_BY(name, 2, 5, 1)
#define OPERATOR (at / 2)
#define MANUAL (at % 2 == 1)

static void
break_replication(int ms)
{
	run(4000);
	lock_out(B, true);
	lock_out(C, true);
	run(ms);
}

/* ---- the master has the only copy of some writes ---- */

EVERYWHERE(advice_starts_a_master_whose_file_has_more_than_the_replicas)
{
	start(.manual = MANUAL, .before = aof_everywhere);
	break_replication(8000);
	crash_redis(A);
	run(4000);
	SAYS(svipctl_status(OPERATOR), "!next:*next:");
	obey(OPERATOR, 1);
	CHECK(lost_writes() == 0);
}

EVERYWHERE(advice_starts_a_master_that_has_saved_more_than_the_replicas)
{
	start(.manual = MANUAL);
	break_replication(8000);
	stop_redis(A);
	run(4000);
	obey(OPERATOR, 1);
	CHECK(lost_writes() == 0);
}

ON_THE_STANDBYS(advice_boots_a_host_that_has_more_than_the_replicas)
{
	start(.manual = MANUAL, .before = aof_everywhere);
	break_replication(12000);
	power_off(A);
	run(8000);
	SAYS(first_problem(OPERATOR, "next"), "would discard the writes of at least the last");
	obey(OPERATOR, 1);
	CHECK(master() == A);
}

EVERYWHERE(advice_wakes_a_master_that_hangs)
{
	start(.manual = MANUAL);
	break_replication(12000);
	freeze_redis(A, true);
	run(8000);
	SAYS(first_problem(OPERATOR, "next"), "would discard the writes of at least the last");
	obey(OPERATOR, 1);
	CHECK(lost_writes() == 0);
}

EVERYWHERE(advice_starts_the_master_if_no_replica_runs)
{
	start(.manual = MANUAL);
	crash_redis(B);
	crash_redis(C);
	run(8000);
	stop_redis(A);
	run(5000);
	SAYS(first_problem(OPERATOR, "text"), "no failover is possible");
	obey(OPERATOR, 1);
	CHECK(lost_writes() == 0);
}

SWEEP_BY(advice_keeps_the_data_that_max_data_loss_protects, A, C, 1)
{
	start(.conf = "max-data-loss = 6s", .before = aof_everywhere);
	break_replication(20000);
	crash_redis(A);
	run(45000);
	SAYS(first_problem(at, "next"), "--force");
	obey(at, 1);
	CHECK(lost_writes() == 0);
}

/* ---- the replicas have more than the master's disk ---- */

SWEEP_BY(advice_does_not_start_a_master_with_an_old_snapshot, A, C, 1)
{
	start(.manual = true);
	run(4000);
	crash_redis(A);
	run(4000);
	obey(at, 2);
	BETWEEN(lost_writes(), 0, 1);
}

/* The master answers the Sentinels while it loads, so its last known offset counts as outdated. */
STORY(advice_does_not_take_an_outdated_offset_for_a_lack_of_data)
{
	start(.before = aof_everywhere);
	svipctl(A, "auto-failover pause");
	run(4000);
	power_off(A);
	run(4000);
	power_on(A, AOF);
	crash_redis(A);
	start_redis(A, AOF, 5000);
	run(3000);
	crash_redis(A);
	svipctl(B, "auto-failover resume");
	run(15000);
	for (int h = A; h <= C; h++) {
		SAYS(svipctl_status(h), "does not know the master's last replication offset");
		SAYS(first_problem(h, "next"), "wait for the failover");
	}
}

STORY(advice_is_the_same_on_all_hosts_after_the_masters_host_has_rebooted)
{
	start(.manual = true, .before = aof_everywhere);
	run(4000);
	power_off(A);
	run(1000);
	power_on(A, AOF);
	crash_redis(A);
	run(10000);
	for (int h = A; h <= C; h++)
		SAYS(first_problem(h, "next"), "wait for the failover");
}

STORY(advice_does_not_vouch_for_an_append_only_file)
{
	start(.manual = true, .before = aof_everywhere);
	run(4000);
	crash_redis(A);
	run(4000);
	SAYS(first_problem(B, "next"), "start Redis on * now, unless its files are damaged");
}

#define NO_START "its log says why*\"Redis does not start\" in RUNBOOK.md"

/* A power cut can leave an append-only file that Redis refuses. Each bit of `at` is such a host. */
SWEEP_BY(a_redis_that_does_not_start_is_led_to_its_log_and_the_repair, 1, 7, 1)
{
	start(.before = aof_everywhere);
	run(4000);
	for (int h = A; h <= C; h++)
		power_off(h);
	run(1000);
	for (int h = A; h <= C; h++) {
		power_on(h, disk_of(h));
		if ((at >> h & 1) != 0)
			crash_redis(h);
	}
	for (int round = 0; round < 3; round++) {
		run(20000);
		for (int h = A; h <= C; h++) {
			if (world->redis[h].running)
				continue;
			SAYS(svipctl_status(h), NO_START);
		}
	}
}

EVERYWHERE(advice_repairs_the_sentinels_before_the_master)
{
	start(.manual = MANUAL);
	run(4000);
	crash_sentinel(B);
	crash_sentinel(C);
	crash_redis(A);
	run(5000);
	obey(OPERATOR, 3);
	BETWEEN(lost_writes(), 0, 1);
}

EVERYWHERE(advice_lowers_a_quorum_that_cannot_be_reached)
{
	start(.manual = MANUAL);
	for (int h = A; h <= C; h++)
		world->sentinel[h].quorum = 4;
	run(4000);
	crash_redis(A);
	run(45000);
	obey(OPERATOR, 1);
	BETWEEN(lost_writes(), 0, 1);
}

EVERYWHERE(advice_promotes_a_replica_with_priority_0_that_has_the_data)
{
	start(.manual = MANUAL);
	lock_out(B, true);
	tell_redis(B, "CONFIG SET replica-priority 0");
	tell_redis(C, "CONFIG SET replica-priority 0");
	run(15000);
	crash_redis(A);
	run(45000);
	obey(OPERATOR, 2);
	BETWEEN(lost_writes(), 0, 1);
}

/* In the last two steps, the replica that has the data has loaded it from a snapshot. */
SWEEP_BY(advice_of_a_new_svipd_unblocks_the_replica_that_has_the_data, 0, 3, 1)
{
	int stale = at % 2 ? B : C, good = at % 2 ? C : B;

	start(.manual = true);
	lock_out(stale, true);
	for (int h = B; h <= C; h++)
		tell_redis(h, "CONFIG SET replica-priority 0");
	tell_redis(good, "CONFIG REWRITE");
	run(15000);
	crash_redis(A);
	if (at >= 2)
		restart_redis(good, 0);
	kill_svipd(B);
	start_svipd(B);
	run(45000);
	SAYS(first_problem(B, "next"),
	    text("promote the best replica*-h %s *replica-priority 100", net_address(good)));
}

EVERYWHERE(advice_names_the_permission_that_sentinel_lacks)
{
	start(.manual = MANUAL);
	refuse(B, REDIS_PORT, BY_SENTINEL, "SLAVEOF", NOPERM);
	refuse(C, REDIS_PORT, BY_SENTINEL, "SLAVEOF", NOPERM);
	run(4000);
	crash_redis(A);
	run(MANUAL ? 45000 : 15000);
	SAYS(svipctl_health(OPERATOR), "SLAVEOF");
	obey(OPERATOR, 1);
	BETWEEN(lost_writes(), 0, 1);
}

ON_THE_STANDBYS(advice_does_not_boot_a_host_with_an_old_snapshot)
{
	start(.manual = MANUAL);
	svipctl(A, "auto-failover pause");
	run(4000);
	power_off(A);
	run(8000);
	obey(OPERATOR, 2);
	BETWEEN(lost_writes(), 0, 1);
}

SWEEP_BY(advice_waits_for_a_master_that_is_loading, A, C, 1)
{
	start(.manual = true, .before = aof_everywhere);
	break_replication(8000);
	restart_redis(A, 14000);
	run(5000);
	obey(at, 1);
	CHECK(lost_writes() == 0);
}

EVERYWHERE(advice_repairs_the_network_if_all_hosts_are_cut_off)
{
	start(.manual = MANUAL);
	isolate(A);
	isolate(B);
	run(10000);
	obey(OPERATOR, 1);
	CHECK(lost_writes() == 0);
}

/* ---- svipd does not know which copy has more ---- */

static void
require_a_replica(void)
{
	aof_everywhere();
	for (int h = A; h <= C; h++)
		world->redis[h].min_replicas = 1;
}

/* The master outlives the replicas by two seconds, so only its disk has those writes. */
static void
lose_power_everywhere(void)
{
	run(4000);
	power_off(B);
	power_off(C);
	run(2000);
	power_off(A);
	run(1000);
}

ON_THE_STANDBYS(advice_boots_the_master_at_once_after_a_power_loss_everywhere)
{
	start(.manual = MANUAL, .before = require_a_replica);
	lose_power_everywhere();
	power_on(B, AOF);
	power_on(C, AOF);
	for (int ms = 0; ms < 12000; ms += 100) {
		run(100);
		SAYS(svipctl_status(OPERATOR), "!only then");
		SAYS(svipctl_status(OPERATOR), "!Without appendonly");
	}
	SAYS(first_problem(OPERATOR, "next"), "bring 10.0.0.11 back now*cannot tell");
	obey(OPERATOR, 1);
	CHECK(master() == A && lost_writes() == 0);
}

/* The master's Redis exits at once after the boot, as it does if its files are damaged. */
EVERYWHERE(advice_does_not_take_an_unknown_offset_for_a_lack_of_data)
{
	start(.manual = MANUAL, .before = aof_everywhere);
	lose_power_everywhere();
	for (int h = A; h <= C; h++)
		power_on(h, AOF);
	crash_redis(A);
	run(5000);
	for (int s = 5; s < 25; s++) {
		SAYS(first_problem(OPERATOR, "next"),
		    "start Redis on 10.0.0.11 now, unless its files are damaged*cannot tell");
		SAYS(first_problem(OPERATOR, "next"), "!at least");
		run(1000);
	}
}

STORY(advice_names_the_host_to_boot_first_after_a_power_loss_everywhere)
{
	start(.before = aof_everywhere);
	lose_power_everywhere();
	power_on(C, AOF);
	run(12000);
	SAYS(first_problem(C, "next"), "bring the other hosts back up. Begin with 10.0.0.11");
}

/* svipd keeps running, so it has measured the replicas, but they have lost what they had then. */
ON_THE_STANDBYS(advice_boots_the_master_if_the_replicas_have_restarted_since)
{
	start(.manual = MANUAL, .before = aof_on_a);
	svipctl(A, "auto-failover pause");
	run(4000);
	power_off(A);
	for (int h = B; h <= C; h++) {
		crash_redis(h);
		start_redis(h, SNAPSHOT, 0);
	}
	run(14000); /* Sentinel notices a restart within 10 s, and svipd 3 s later */
	obey(OPERATOR, 1);
	CHECK(master() == A && lost_writes() == 0);
}

/* The replicas have kept their memory, and the master has only an old snapshot. */
SWEEP_BY(advice_of_a_new_svipd_does_not_start_a_master_with_an_old_snapshot, A, C, 1)
{
	start(.manual = true);
	run(4000);
	crash_redis(A);
	kill_svipd(at);
	start_svipd(at);
	for (int ms = 0; ms < 8000; ms += 100) {
		run(100);
		SAYS(svipctl_status(at), "!next: start Redis");
	}
	SAYS(first_problem(at, "next"), "wait for the failover*cannot tell");
	SAYS(first_problem(at, "next"), "!Without appendonly");
	obey(at, 2);
	BETWEEN(lost_writes(), 0, 1);
}

/* While it loads, Redis reports that it has no append-only file. */
STORY(advice_does_not_take_a_loading_master_for_one_without_appendonly)
{
	start(.manual = true, .before = aof_everywhere);
	run(4000);
	restart_redis(A, 20000);
	run(7000);
	crash_redis(A);
	run(7000);
	SAYS(first_problem(B, "next"), "start Redis on 10.0.0.11");
	SAYS(first_problem(B, "next"), "!ithout appendonly");
}

SWEEP_BY(advice_does_not_take_an_unknown_loss_for_none, B, C, 1)
{
	start(.before = aof_everywhere);
	lose_power_everywhere();
	power_on(B, AOF);
	power_on(C, AOF);
	expect(60000, "host.[BC] takes the VIP");
	run(20000);
	CHECK(lost_writes() > 0);
	SAYS(first_problem(at, "next"), "cannot tell*Rescue writes from a former master");
}

/* An operator has promoted B, whose svipd is not running, and has made the master follow it. */
STORY(advice_does_not_take_a_silent_node_for_one_without_a_master)
{
	start(.manual = true, .down_after_ms = 120000);
	kill_svipd(B);
	refuse(B, REDIS_PORT, BY_SENTINEL, "SLAVEOF", NOPERM);
	tell_redis(B, "REPLICAOF NO ONE");
	tell_redis(A, "REPLICAOF 10.0.0.12 6379");
	run(40000);
	SAYS(
	    first_problem(A, "next"), "first make sure*10.0.0.12, has newer data*REPLICAOF NO ONE");
}

/* ---- a replica has more data than the master ---- */

/* C has fallen behind and is then promoted, and the others cannot copy it so far. */
static void
promote_a_stale_replica(void)
{
	run(4000);
	lock_out(C, true);
	run(8000);
	lock_out(A, true);
	lock_out(B, true);
	run(6000);
	tell_redis(C, "CONFIG SET replica-priority 1"); /* which ends its block */
	run(11000);
	tell_sentinel(A, "SENTINEL FAILOVER mymaster");
	expect(10000, "host.C takes the VIP");
}

static void
expect_rescue_first(int host)
{
	SAYS(first_problem(host, "text"), "the replica 10.0.0.1?:6379 *more data than the master");
	SAYS(first_problem(host, "next"), "A replica has more data than the master");
	SAYS(svipctl(host, "status"), "!BGSAVE");
	SAYS(svipctl(host, "status"), "!masterauth");
	SAYS(svipctl(host, "status"), "!REPLICAOF");
	SAYS(svipctl(host, "check"), "!BGSAVE");
}

/* From 2 on, the Sentinels consider the replicas down, as they do if those cannot save. */
SWEEP_BY(status_puts_a_replica_with_more_data_first, 0, 3, 1)
{
	start(.manual = MANUAL, .down_after_ms = 120000);
	svipctl(A, "auto-failover pause");
	promote_a_stale_replica();
	run(20000);
	for (int h = A; h <= B && at >= 2; h++)
		refuse(h, REDIS_PORT, BY_SENTINEL, "PING", "MISCONF Redis is unable to persist");
	fill_disk(C, true);
	world->redis[C].disk_error = true;
	run(90000);
	CHECK(master() == C && lost_writes() > 0);
	for (int h = A; h <= C; h++)
		expect_rescue_first(h);
	for (int h = A; h <= C; h++) {
		permit(h);
		fill_disk(h, false);
	}
	tell_redis(C, "SAVE");
	repair_replication();
	run(20000);
	for (int h = A; h <= C; h++)
		SAYS(svipctl_status(h), "!more data");
}

/* The master restarts from an old snapshot, or with nothing. */
SWEEP_BY(status_puts_a_replica_with_more_data_than_a_restarted_master_first, 0, 1, 1)
{
	start(.manual = true);
	tell_redis(A, "SAVE");
	run(8000);
	break_replication(0);
	crash_redis(A);
	start_redis(A, at == 0 ? SNAPSHOT : EMPTY, 0);
	run(30000);
	for (int h = A; h <= C; h++)
		expect_rescue_first(h);
}

/* Sentinel's messages advance the old master's offset, but clients have written nothing since. */
SWEEP_BY(a_replica_that_only_cannot_sync_has_no_more_data, 0, 3, 1)
{
	start(.manual = MANUAL, .before = aof_everywhere);
	lock_out(A, true);
	if (at < 2)
		SAYS(svipctl_handover(A, "now"), SUCCESS);
	else
		break_replication(0), restart_redis(A, 0);
	for (int s = 0; s < 40; s++) {
		run(1000);
		for (int h = A; h <= C; h++)
			SAYS(svipctl_status(h), "!more data than");
	}
}

/* ---- a Redis outside the cluster ---- */

/* D is a replica at first, and its promotion leaves the VIP without a holder. */
STORY(advice_considers_first_that_a_stranger_belongs_to_another_cluster)
{
	start(.hosts = 4, .no_svipd = 1 << D, .no_sentinel = 1 << D, .manual = true);
	run(15000);
	SAYS(first_problem(B, "next"),
	    "another cluster*A foreign Redis has joined*Add a host*announce = ");
	SAYS(first_problem(B, "next"), "!Change addresses");
	tell_redis(D, "CONFIG SET replica-priority 1");
	run(11000);
	tell_sentinel(A, "SENTINEL FAILOVER mymaster");
	run(15000);
	SAYS(first_problem(B, "text"), "the master, 10.0.0.14:6379, is not in `nodes`");
	SAYS(first_problem(B, "next"), "another cluster*A foreign Redis has joined*Add a host");
}

/* ---- the master runs ---- */

SWEEP_BY(advice_cancels_a_failover_that_svipd_may_not_cancel, A, C, 1)
{
	start();
	for (int h = A; h <= C; h++) {
		refuse(h, SENTINEL_PORT, BY_SVIPD, "SENTINEL SET", NOPERM);
		refuse(h, SENTINEL_PORT, BY_SVIPD, "SENTINEL RESET", NOPERM);
		refuse(h, REDIS_PORT, BY_SENTINEL, "SLAVEOF", NOPERM);
	}
	SAYS(svipctl_handover(A, "now"), FAILURE);
	run(8000);
	obey(at, 1);
	CHECK(lost_writes() == 0);
}

static void
deny_replicaof(void)
{
	refuse(C, REDIS_PORT, BY_SVIPD, "REPLICAOF", NOPERM);
}

SWEEP_BY(advice_repoints_a_replica_that_svipd_may_not, 0, 1, 1)
{
	start(.manual = MANUAL, .before = MANUAL ? NULL : deny_replicaof);
	world->redis[B].min_replicas = 1;
	tell_redis(C, "CONFIG SET replica-priority 0");
	run(11000);
	refuse(C, REDIS_PORT, BY_SENTINEL, "SLAVEOF",
	    "LOADING Redis is loading the dataset in memory");
	power_off(A);
	expect(40000, "host.B takes the VIP");
	run(10000);
	SAYS(svipctl_status(C), "still follows a former master");
	obey(C, 1);
	BETWEEN(lost_writes(), 0, 1);
}

SWEEP_BY(another_node_hands_over_if_the_masters_svipd_is_dead, 0, 7, 1)
{
	start(.manual = MANUAL, .conf = at < 6 ? "handover-on-stop = off" : "lease = 30s");
	svipctl(B, "auto-failover pause");
	write_directly(A);
	run(4000);
	(at / 2 == 0 ? stop_svipd : kill_svipd)(A);
	run(at < 6 ? 5000 : 45000);
	SAYS(svipctl(B, at / 2 == 2 ? "handover-any mymaster force"
	                            : "handover-any mymaster to=10.0.0.13"),
	    SUCCESS);
	expect(50000, "handover: done");
	run(1000);
	CHECK(healthy() && (holder() == C || at / 2 == 2) && lost_writes() == 0);
}

STORY(another_node_does_not_hand_over_a_master_that_it_cannot_pause)
{
	start(.manual = true);
	kill_svipd(A);
	refuse(A, REDIS_PORT, BY_SVIPD, "", "NOAUTH Authentication required.");
	run(5000);
	SAYS(svipctl_handover(B, ""), FAILURE "*NOAUTH");
	never(FAILOVER);
}

enum fault {
	SVIPD_STOPPED,
	SVIPD_KILLED,
	LINK,
	MAINTENANCE,
	SENTINELS,
	DEMOTED,
	FIREWALL,
	DISK,
	MEMORY,
	NO_REPLICAS,
	FAULTS
};

static void
cause(enum fault fault)
{
	switch (fault) {
	case SVIPD_STOPPED:
		stop_svipd(A);
		break;
	case SVIPD_KILLED:
		kill_svipd(A);
		break;
	case LINK:
		set_interface(A, false);
		break;
	case MAINTENANCE:
		svipctl(B, "maintenance on");
		svipctl(C, "maintenance on");
		tell_sentinel(A, "SENTINEL FAILOVER mymaster");
		break;
	case SENTINELS:
		crash_sentinel(B);
		power_off(C);
		break;
	case DEMOTED:
		tell_redis(A, "REPLICAOF 10.0.0.12 6379");
		break;
	case FIREWALL:
		world->host[A].vip_blocked = true;
		break;
	case DISK:
		world->redis[A].disk_error = true;
		break;
	case MEMORY:
		world->redis[A].out_of_memory = true;
		break;
	case NO_REPLICAS:
		world->redis[A].min_replicas = 1;
		break_replication(0);
		break;
	case FAULTS:
		abort();
	}
}

/* Without auto-failover, which would end most of these outages by itself. */
SWEEP_BY(advice_ends_each_outage_of_a_running_master, 0, 2 * FAULTS - 1, 1)
{
	start(.manual = true, .conf = "handover-on-stop = off");
	run(4000);
	cause((enum fault)(at / 2));
	run(28000);
	obey(at % 2 == 0 ? B : world->host[A].running ? A : C, 1);
	CHECK(lost_writes() == 0);
}

/* ---- clients are served, but something is wrong ---- */

/* One sentinel.conf, from the time when A was the master, is copied to all hosts. */
static void
clone_sentinels(void)
{
	world->sentinel[B].cloned = world->sentinel[C].cloned = true;
	reinstall_sentinels(A);
}

EVERYWHERE(advice_keeps_the_master_when_sentinels_share_an_id_and_an_old_state)
{
	start(.manual = MANUAL);
	SAYS(svipctl_handover(A, "now to=10.0.0.12"), SUCCESS);
	run(12000);
	for (int h = A; h <= C; h++)
		world->redis[h].min_replicas = 1;
	clone_sentinels();
	run(30000);
	CHECK(is_served());
	for (int h = A; h <= C; h++) {
		SAYS(svipctl(h, "status"), "!REPLICAOF");
		SAYS(svipctl(h, "status"), "!can't write");
	}
	for (int step = 0; step < 3; step++)
		take_step(OPERATOR, 15000);
	CHECK(healthy() && holder() == B && lost_writes() == 0);
	SAYS(svipctl_status(OPERATOR), "!consent");
}

enum mishap {
	TWINS,
	OUTDATED_SENTINEL_ALONE,
	OUTDATED_SENTINEL,
	CHAINED_REPLICA,
	SECOND_MASTER,
	SWITCHED_BY_HAND,
	MASTER_HIDDEN,
	REPLICA_STALLED,
	REPLICA_LOCKED_OUT,
	MISHAPS
};

static void
outdate_sentinel(int h)
{
	crash_sentinel(h);
	world->sentinel[h].config_epoch = 0;
	world->sentinel[h].master = A;
	run(200);
	start_sentinel(h);
}

static void
make_mishap(enum mishap mishap)
{
	switch (mishap) {
	case TWINS:
		for (int h = B; h <= C; h++) {
			crash_sentinel(h);
			world->sentinel[h].cloned = true;
			start_sentinel(h);
		}
		break;
	case OUTDATED_SENTINEL_ALONE:
		crash_sentinel(A);
		/* fall through */
	case OUTDATED_SENTINEL:
		crash_sentinel(C);
		outdate_sentinel(B);
		break;
	case CHAINED_REPLICA:
		tell_redis(C, "REPLICAOF 10.0.0.11 6379");
		break;
	case SECOND_MASTER:
		refuse(C, REDIS_PORT, BY_SENTINEL, "SLAVEOF", NOPERM);
		tell_redis(C, "REPLICAOF NO ONE");
		break;
	case SWITCHED_BY_HAND:
		refuse(C, REDIS_PORT, BY_SENTINEL, "SLAVEOF", NOPERM);
		tell_redis(C, "REPLICAOF NO ONE");
		tell_redis(B, "REPLICAOF 10.0.0.13 6379");
		run(1000);
		write_directly(C);
		break;
	case MASTER_HIDDEN:
		filter_redis_port(B, PORT_DROPS);
		break;
	case REPLICA_STALLED:
		world->redis[C].stalled = true;
		break;
	case REPLICA_LOCKED_OUT:
		lock_out(C, true);
		break;
	case MISHAPS:
		abort();
	}
}

SWEEP_BY(advice_does_no_harm, 0, 3 * MISHAPS - 1, 1)
{
	start(.manual = true, .down_after_ms = 120000);
	SAYS(svipctl_handover(A, "now to=10.0.0.12"), SUCCESS);
	run(12000);
	make_mishap((enum mishap)(at / 3));
	run(28000);
	SAYS(first_problem(at % 3, "next"), "?");
	for (int step = 0; step < 2; step++)
		take_step(at % 3, 15000);
}

STORY(advice_makes_a_second_master_a_replica_and_says_what_that_discards)
{
	start(.manual = true);
	refuse(C, REDIS_PORT, BY_SENTINEL, "SLAVEOF", NOPERM);
	tell_redis(C, "REPLICAOF NO ONE");
	run(40000);
	SAYS(first_problem(A, "text"), "10.0.0.13:6379 is not connected*it is a master itself");
	SAYS(first_problem(C, "next"), "REPLICAOF 10.0.0.11 6379*discards");
	obey(C, 1);
}

STORY(advice_does_not_promote_the_sentinels_master_over_a_newer_one)
{
	start(.manual = true, .down_after_ms = 120000);
	refuse(B, REDIS_PORT, BY_SENTINEL, "SLAVEOF", NOPERM);
	tell_redis(B, "REPLICAOF NO ONE");
	tell_redis(A, "REPLICAOF 10.0.0.12 6379");
	run(40000);
	SAYS(svipctl_status(A), "it follows 10.0.0.12:6379 next: change nothing yet");
	for (int h = A; h <= C; h++)
		SAYS(svipctl(h, "status"), "!REPLICAOF");
}

SWEEP_BY(status_says_whom_a_replica_follows, 0, 1, 1)
{
	start(.manual = MANUAL);
	tell_redis(C, "REPLICAOF 10.0.0.12 6379");
	run(28000);
	SAYS(svipctl_status(C),
	    "the local Redis follows 10.0.0.12:6379, but the master is 10.0.0.11:6379");
	for (int h = A; h <= C; h++) {
		SAYS(first_problem(h, "text"), "follows 10.0.0.12:6379");
		SAYS(svipctl_status(h), "!masterauth");
	}
	take_step(C, 15000);
	SAYS(svipctl_health(C), "SVIPD OK");
}

/* The former master's host is off if `at` is 0, and has booted behind the routes otherwise. */
SWEEP_BY(a_blackhole_route_does_not_hide_the_only_copy, 0, 1, 1)
{
	start(.before = aof_everywhere);
	break_replication(20000);
	power_off(A);
	run(8000);
	SAYS(svipctl_handover(B, "force"), SUCCESS);
	repair_replication();
	world->host[B].blackholes = world->host[C].blackholes = 1u << A;
	if (at == 1) {
		isolate(A);
		power_on(A, AOF);
	}
	run(30000);
	for (int h = B; h <= C; h++) {
		SAYS(first_problem(h, "text"), "10.0.0.11 may have the only copy");
		SAYS(first_problem(h, "next"), "keep the blackhole route");
		SAYS(svipctl_status(h), "cut off by a blackhole route");
		SAYS(svipctl_status(h), "!firewall");
	}
}

/* Sentinel gets no answer from one replica or both, which it knows by address or by name. */
SWEEP_BY(advice_does_not_start_a_replica_that_runs, 0, 3, 1)
{
	start(.names = at >= 2);
	for (int h = B + at % 2; h <= C; h++)
		refuse(h, REDIS_PORT, BY_SENTINEL, "", "");
	run(55000);
	for (int h = A; h <= C; h++)
		SAYS(svipctl_status(h), "follows the master, but Sentinel*bind*__sentinel__:hello");
	SAYS(svipctl_wait_ready(C, 10000), "__sentinel__:hello");
	crash_redis(A);
	run(5000);
	SAYS(svipctl_status(B), "!start a replica");
}

STORY(advice_gets_a_handover_past_a_replica_with_priority_1)
{
	start();
	tell_redis(B, "CONFIG SET replica-priority 1");
	run(11000);
	SAYS(svipctl_handover(A, "to=10.0.0.13"),
	    FAILURE "*give every other replica a replica-priority above 1");
	tell_redis(B, "CONFIG SET replica-priority 2");
	run(10000);
	SAYS(svipctl_handover(A, "to=10.0.0.13"), SUCCESS);
}

/* ---- first lines ---- */

SWEEP_BY(status_does_not_say_that_a_master_without_power_runs, 0, 1900, 100)
{
	start(.manual = true, .conf = at < 1000 ? "lease = 1s" : "lease = 2s");
	run(4000 + at);
	power_off(A);
	for (int ms = 0; ms < 4000; ms += 50) {
		SAYS(svipctl_status(B), "!the master still runs");
		run(50);
	}
}

SWEEP_BY(status_does_not_announce_sentinels_failover_when_svipd_is_quicker, 0, 2, 1)
{
	start();
	run(4000);
	if (at == 1)
		kill_svipd(A);
	if (at == 0)
		power_off(A);
	else
		crash_redis(A);
	for (int ms = 0; ms < 10000; ms += 100) {
		SAYS(svipctl_status(B), "!Sentinel fails over in");
		SAYS(svipctl_status(C), "!Sentinel fails over in");
		run(100);
	}
	CHECK(healthy());
}

SWEEP_BY(status_does_not_suspect_tls_during_a_restart, 0, 9000, 1000)
{
	start();
	run(at);
	freeze_redis(B, true); /* as while it saves: connections are accepted, and then reset */
	run(1500);
	crash_redis(B);
	for (int ms = 0; ms < 5000; ms += 50) {
		if (ms == 500)
			start_redis(B, SNAPSHOT, 0);
		SAYS(svipctl_status(B), ms < 2500 ? "!TLS" : "!the local Redis");
		run(50);
	}
}

SWEEP_BY(the_holder_sees_a_lasting_loss_of_redundancy, 0, 2, 1)
{
	start();
	run(4000);
	if (at == 2)
		break_replication(0);
	for (int h = B; at < 2 && h <= B + at; h++)
		crash_redis(h);
	run(4000);
	SAYS(svipctl_health(A), "SVIPD OK");
	run(at == 0 ? 16000 : 7000);
	SAYS(svipctl_health(A), at == 0 ? "WARNING*Redis on 10.0.0.12" : "WARNING*replica");
	repair_replication();
	for (int h = B; at < 2 && h <= B + at; h++)
		start_redis(h, SNAPSHOT, 0);
	run(20000);
	SAYS(svipctl_health(A), "SVIPD OK");
}

/* Each fault is on C. Those from 10 on leave C without a svipd that could be asked. */
SWEEP_BY(one_fault_is_one_problem, 0, 11, 1)
{
	start();
	if (at <= 1)
		crash_sentinel(C);
	if (at == 1 || at == 11) {
		tell_sentinel(A, "SENTINEL RESET mymaster");
		tell_sentinel(B, "SENTINEL RESET mymaster");
	}
	if (at == 2)
		freeze_sentinel(C, true);
	else if (at == 3)
		refuse(C, SENTINEL_PORT, BY_SVIPD, "", "NOAUTH Authentication required.");
	else if (at == 4)
		crash_redis(C);
	else if (at == 5)
		freeze_redis(C, true);
	else if (at == 6)
		lock_out(C, true);
	else if (at == 7)
		cut_heartbeats(C);
	else if (at == 8)
		isolate(C);
	else if (at == 9)
		svipctl(C, "maintenance on");
	else if (at == 10)
		kill_svipd(C);
	else if (at == 11)
		power_off(C);
	run(70000);
	SAYS(svipctl_status(at < 10 ? C : B), "\\! ");
	for (int h = A; h <= (at < 10 ? C : B); h++)
		SAYS(svipctl_status(h), "!\\! * \\! ");
}

STORY(the_journal_names_the_vip_and_the_time_as_a_standby)
{
	start();
	SAYS(svipctl_handover(A, "now"), SUCCESS);
	CHECK(count("svipd.[BC] *-> master *vip=" VIP) == 1);
	CHECK(count("svipd.A *master -> *was_master_ms=*vip=" VIP) == 1);
	never("backup -> *waited_ms");
}

/* ---- what svipd does not end by itself ---- */

/* Host C is down, and the Sentinels on A and B each name their own Redis, at the same epoch. */
static void
split_the_sentinels(void)
{
	power_off(C);
	run(3000);
	fake_sentinel_switch(&world->sentinel[B], B);
	expect(5000, "host.A drops the VIP");
	run(500);
}

SWEEP_BY(advice_promotes_one_of_two_replicas_of_each_other, 0, 3, 1)
{
	start(.manual = MANUAL);
	split_the_sentinels();
	tell_redis(A, "REPLICAOF 10.0.0.12 6379");
	run(15000);
	SAYS(first_problem(OPERATOR, "next"), "No Redis is a master");
	obey(OPERATOR, 1);
	CHECK(lost_writes() == 0);
}

/* A Redis that has stopped may have been the master. */
SWEEP_BY(advice_promotes_nothing_while_a_redis_may_be_a_master, 0, 1, 1)
{
	start();
	split_the_sentinels();
	if (at == 1)
		crash_redis(A);
	run(15000);
	for (int host = A; host <= B; host++)
		SAYS(svipctl_status(host), "!No Redis is a master");
}

/* Sentinel has found no replica, and waits for twice its timeout. svipd has no samples. */
ON_THE_STANDBYS(advice_replaces_a_dead_master_that_sentinel_has_given_up_on)
{
	start(.manual = MANUAL, .down_after_ms = 5000, .before = aof_everywhere);
	tell_redis(A, "CLIENT PAUSE 3000 WRITE");
	run(100);
	power_off(A);
	for (int host = B; host <= C; host++)
		crash_redis(host), kill_svipd(host);
	run(9000);
	for (int host = B; host <= C; host++)
		start_redis(host, AOF, 0), start_svipd(host);
	run(60000);
	SAYS(svipctl_status(OPERATOR), "is DOWN*overdue*next:*svipctl handover mymaster --force");
	SAYS(svipctl_handover(OPERATOR, "force"), SUCCESS);
	run(3000);
	CHECK(healthy() && lost_writes() == 0);
}

/* The replica has lost the command in a crash, and Sentinel does not repeat it. */
EVERYWHERE(advice_cancels_a_failover_whose_promotion_never_comes)
{
	start(.manual = MANUAL);
	for (int host = B; host <= C; host++)
		freeze_redis(host, true);
	tell_sentinel(C, "SENTINEL FAILOVER mymaster");
	expect(1000, "+failover-state-wait-promotion");
	run(100);
	for (int host = B; host <= C; host++)
		crash_redis(host), start_redis(host, SNAPSHOT, 0);
	run(60000);
	CHECK(world->sentinel[C].state == WAIT_PROMOTION);
	take_step(OPERATOR, 15000);
	SAYS(svipctl_health(OPERATOR), "SVIPD OK");
	CHECK(world->sentinel[C].failover_timeout_ms == 180000 && lost_writes() == 0);
}

static void
fail_over_to_a_dead_host(void)
{
	power_off(B);
	tell_redis(A, "FAILOVER TO 10.0.0.12 6379");
	run(7000);
}

/* The pause also holds up the Sentinels' pings, so the master may look hung meanwhile. */
SWEEP_BY(advice_aborts_a_failover_command_that_is_stuck, 0, 1, 1)
{
	start(.manual = MANUAL);
	fail_over_to_a_dead_host();
	for (; elapsed() < 70000; run(1000)) {
		for (int host = A; host <= C; host += C) {
			SAYS(first_problem(host, "text"), "clients can't write*FAILOVER command");
			SAYS(first_problem(host, "next"), "10.0.0.11 -p 6379 FAILOVER ABORT");
		}
	}
	obey(C, 1);
	CHECK(master() == A && lost_writes() == 0);
}

STORY(advice_aborts_the_failover_command_of_a_master_that_has_been_replaced)
{
	start();
	fail_over_to_a_dead_host();
	tell_sentinel(C, "SENTINEL FAILOVER mymaster");
	power_on(B, SNAPSHOT);
	run(60000);
	for (int host = A; host <= C; host++)
		SAYS(svipctl_status(host), "refuses REPLICAOF*10.0.0.11 -p 6379 FAILOVER ABORT");
	tell_redis(A, "FAILOVER ABORT");
	run(45000);
	SAYS(svipctl_health(A), "SVIPD OK");
}

/* The Sentinels see that Redis down for most of the time, and replace it if they can. */
SWEEP_BY(a_failover_command_is_named_although_the_sentinels_see_its_redis_down, 0, 3, 1)
{
	start(.manual = MANUAL, .down_after_ms = 5000);
	if (at >= 2)
		tell_redis(C, "CONFIG SET replica-priority 0");
	run(11000);
	fail_over_to_a_dead_host();
	for (run(15000); elapsed() < 70000; run(1000)) {
		SAYS(svipctl_status(A), "10.0.0.11 -p 6379 FAILOVER ABORT");
		SAYS(svipctl_status(C), "10.0.0.11 -p 6379 FAILOVER ABORT");
	}
	tell_redis(A, "FAILOVER ABORT");
	run(30000);
	CHECK(healthy() && master() == (at >= 2 ? A : C) && lost_writes() == 0);
}

/* ---- host names ---- */

enum { DIAGNOSIS_MAX = 16384 };

/* Appends a line, with addresses in place of host names and a # in place of each other number. */
static void
append_line(char *diagnosis, const char *line)
{
	char *to = diagnosis + strlen(diagnosis);

	CHECK(strlen(diagnosis) + 2 * strlen(line) + 2 < DIAGNOSIS_MAX);
	while (*line != '\0') {
		if (strncmp(line + 1, ".test", 5) == 0) {
			to = stpcpy(to, net_address(*line - 'a'));
			line += strlen("a.test");
		} else if (strncmp(line, "10.0.0.", 7) == 0) {
			to = mempcpy(to, line, strlen(VIP));
			line += strlen(VIP);
		} else if (strspn(line, "0123456789") > 0) {
			*to++ = '#';
			line += strspn(line, "0123456789");
		} else {
			*to++ = *line++;
		}
	}
	strcpy(to, "\n");
}

static void
append_fields(char *diagnosis, const json_t *rows, const char *const *keys)
{
	const json_t *row;
	size_t i;

	json_array_foreach(rows, i, row) {
		for (const char *const *key = keys; *key != NULL; key++) {
			char *value = json_dumps(json_object_get(row, *key), JSON_ENCODE_ANY);

			CHECK(value != NULL);
			append_line(diagnosis, value);
			free(value);
		}
	}
}

/* Collects what `status`, `sentinels` and `members` say on this host. */
static void
append_diagnosis(char *diagnosis, int host)
{
	json_t *status = json_loads(svipctl(host, "status"), 0, NULL);
	json_t *sentinels = json_loads(svipctl(host, "sentinels"), 0, NULL);
	json_t *members = json_loads(svipctl(host, "members"), 0, NULL);
	const json_t *instance = json_array_get(json_object_get(members, "instances"), 0);

	CHECK(instance != NULL && json_array_size(json_object_get(sentinels, "sentinels")) == 3);
	append_line(diagnosis, text("on %c:", 'A' + host));
	append_fields(diagnosis, json_object_get(status, "problems"),
	    (const char *[]){ "cause", "severity", "next", NULL });
	append_fields(diagnosis, json_object_get(sentinels, "sentinels"),
	    (const char *[]){ "host_down", NULL });
	append_fields(diagnosis, json_object_get(instance, "members"),
	    (const char *[]){ "host", "redis", "sentinel", "svipd", "obstacle", NULL });
	json_decref(status);
	json_decref(sentinels);
	json_decref(members);
}

enum host_fault { CRASH, POWER_LOSS, NAME_REMOVED_TOO, CUT, BLACKHOLE, HOST_FAULTS };

static void
strike_host(enum host_fault fault, int victim)
{
	if (fault == CRASH)
		crash_redis(victim);
	else if (fault == CUT || fault == BLACKHOLE)
		isolate(victim);
	else
		power_off(victim);
	world->host[victim].name_removed = fault == NAME_REMOVED_TOO;
	for (int h = A; h <= C; h++)
		world->host[h].blackholes = fault == BLACKHOLE && h != victim ? 1u << victim : 0;
}

/* The master's host or a replica's is struck, with and without auto-failover. */
SWEEP_BY(host_names_give_the_same_diagnosis_as_addresses, 0, 4 * HOST_FAULTS - 1, 1)
{
	static char said[2][DIAGNOSIS_MAX];
	int victim = at / 2 % 2 == 0 ? A : B;

	for (int names = 0; names <= 1; names++) {
		start(.manual = MANUAL, .names = names, .sentinel_names = names);
		run(4000);
		strike_host((enum host_fault)(at / 4), victim);
		for (int round = 0; round < 2; round++) {
			run(round == 0 ? 20000 : 70000);
			for (int h = A; h <= C; h++) {
				if (world->host[h].on)
					append_diagnosis(said[names], h);
			}
		}
	}
	if (strcmp(said[0], said[1]) != 0)
		world_fail("with addresses:\n%s\nwith names:\n%s", said[0], said[1]);
}

SWEEP_BY(a_handover_to_a_dead_host_is_refused_for_the_same_reason_with_names, A, B, 1)
{
	static char said[2][DIAGNOSIS_MAX];

	for (int names = 0; names <= 1; names++) {
		const char *answer;

		start(.names = names, .sentinel_names = names);
		power_off(at);
		run(45000);
		answer = svipctl_handover(holder(), text("now to=%s", net_address(at)));
		SAYS(answer, FAILURE);
		append_line(said[names], answer);
	}
	if (strcmp(said[0], said[1]) != 0)
		world_fail("with addresses:\n%s\nwith names:\n%s", said[0], said[1]);
}

/* Each lookup forks, and a Sentinel may list many dead names. */
STORY(a_handover_does_not_look_up_the_name_of_a_dead_replica)
{
	start(.hosts = 5, .names = true);
	power_off(C);
	run(90000);
	mark();
	SAYS(svipctl(A, "handover mymaster now"), SUCCESS);
	expect(1000, "svipd.A > sentinel.?: SENTINEL FAILOVER");
	never(text("svipd.A looks up %s", net_name(C)));
}

SWEEP_BY(why_says_that_the_svipd_of_a_master_with_a_name_was_stopped, 0, 1, 1)
{
	start(.manual = true, .conf = "handover-on-stop = off", .names = at, .sentinel_names = at);
	stop_svipd(A);
	run(8000);
	SAYS(svipctl_why(B), "no node reports holding the VIP: svipd was stopped there");
}
