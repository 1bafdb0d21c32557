/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * All hosts go down in turn, and something else goes wrong: no block may cost more than it saves.
 */
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "scenario.h"

#define PROMOTION "redis.? becomes a master"
#define BLOCK_OF_B "svipd.B > redis.B: CONFIG SET replica-priority 0"

/* The client makes so many writes between two stops. */
enum { TURN_MS = 12000, TURN_WRITES = TURN_MS / TICK_MS };

/* C goes down first, and A's master last. Each function is shut_down() or power_off(). */
static void
go_down_in_turn(void (*end_c)(int), void (*end_b)(int), void (*end_a)(int))
{
	run(5000);
	end_c(C);
	run(TURN_MS);
	end_b(B);
	end_a(A);
	run(2000);
	mark();
}

static void
boot_standbys(void)
{
	power_on(B, disk_of(B));
	power_on(C, disk_of(C));
}

static void
boot_a_without_files_or_svipd(void)
{
	world->host[A].on = true;
	wipe_disk(A);
	start_sentinel(A);
	start_redis(A, disk_of(A), 0);
}

static void
prefer_c(void)
{
	aof_everywhere();
	world->redis[C].priority = world->redis[C].file.priority = 50;
}

/* ---- a master that returns empty ---- */

/* at: how long its svipd is late. With 0, it never starts. */
SWEEP_BY(blocked_replicas_do_not_copy_a_master_that_returns_empty, 0, 4000, 500)
{
	start(.before = prefer_c);
	go_down_in_turn(shut_down, shut_down, shut_down);
	boot_standbys();
	run(60000);
	never(PROMOTION);
	boot_a_without_files_or_svipd();
	if (at != 0) {
		run(at);
		start_svipd(A);
	}
	run(30000);
	CHECK(healthy() && master() == B);
	BETWEEN(lost_writes(), 0, 5);
}

/*
 * Sentinel waits in vain for the promotion of B, which was loading. svipd steers to C, until B's
 * svipd starts and shows that B has more.
 */
SWEEP_BY(a_former_target_gives_up_priority_1_while_a_promotion_hangs, 0, 900, 100)
{
	start(.before = aof_everywhere, .down_after_ms = 5000);
	go_down_in_turn(shut_down, shut_down, power_off);
	for (int h = B; h <= C; h++) {
		world->host[h].on = true;
		start_sentinel(h);
		start_redis(h, AOF, h == B ? 30300 + at : 27200);
	}
	start_svipd(C);
	expect(15000, "+failover-state-wait-promotion");
	run(27000 - elapsed());
	boot_a_without_files_or_svipd();
	write_directly(A);
	expect(8000, "svipd.C notice: *replica-priority 100 -> 1,");
	start_svipd(B);
	run(200000);
	CHECK(healthy() && master() == B);
	CHECK(fake_redis_last(&world->redis[B])->keys > TURN_WRITES + 1000);
}

STORY(replicas_that_a_lag_has_blocked_do_not_copy_a_master_that_returns_empty)
{
	start(.before = aof_everywhere);
	for (int h = B; h <= C; h++)
		lock_out(h, true);
	run(25000);
	power_off(A);
	for (int h = B; h <= C; h++)
		lock_out(h, false);
	run(60000);
	boot_a_without_files_or_svipd();
	write_directly(A);
	run(30000);
	CHECK(healthy() && master() != A);
	BETWEEN(lost_writes(), 2400, 2600);
}

/* A's svipd has yet to look up the replicas. `at` shifts its boot against its timers and theirs. */
SWEEP_BY(blocked_replicas_with_host_names_are_compared_with_a_master_that_returns, 0, 900, 100)
{
	start(.names = true);
	go_down_in_turn(shut_down, shut_down, power_off);
	boot_standbys();
	run(50000 + at);
	power_on(A, SNAPSHOT);
	run(40000);
	CHECK(healthy() && master() == B);
	BETWEEN(lost_writes(), 0, 5);
}

/* at 1: B's Redis dies before the peers hear that it is the master. A must not be sent to it. */
SWEEP_BY(a_peer_demotes_the_replaced_master_only_if_the_new_one_answers, 0, 1, 1)
{
	start(.before = prefer_c);
	go_down_in_turn(shut_down, shut_down, shut_down);
	boot_standbys();
	run(60000);
	boot_a_without_files_or_svipd();
	expect(10000, "sentinel.? event: +promoted-slave");
	if (at == 1)
		crash_redis(B);
	run(3000);
	CHECK(master() == B);
	CHECK((count("svipd.[BC] > redis.A: REPLICAOF 10.0.0.12 6379") > 0) == (at == 0));
}

/* B's node knows its Redis by another address than the Sentinels do. C's svipd cannot help. */
STORY(the_new_masters_own_node_demotes_the_replaced_one_with_host_names)
{
	start(.names = true, .before = prefer_c);
	go_down_in_turn(shut_down, shut_down, shut_down);
	boot_standbys();
	run(60000);
	world->host[C].blackholes = 1 << A;
	boot_a_without_files_or_svipd();
	expect(10000, "redis.B becomes a master");
	expect(3000, "svipd.B > redis.A: REPLICAOF b.test 6379");
}

/* B has only the dump of its first synchronisation. A's svipd starts around B's failover. */
SWEEP_BY(the_masters_own_svipd_finishes_a_check_that_a_peer_has_begun, 2000, 3200, 200)
{
	start(.before = aof_on_a);
	for (int h = B; h <= C; h++)
		persist(h, EMPTY);
	lock_out(B, true);
	overflow_backlog(A);
	run(1000);
	lock_out(B, false);
	run(15000);
	go_down_in_turn(shut_down, power_off, power_off);
	wipe_disk(C);
	boot_standbys();
	run(60000);
	boot_a_without_files_or_svipd();
	run(at);
	start_svipd(A);
	run(30000);
	CHECK(master() == B && world->redis[B].data.write[0].keys != 0);
}

STORY(a_master_that_returns_with_its_data_and_without_svipd_is_left_alone)
{
	start(.before = aof_everywhere);
	go_down_in_turn(shut_down, shut_down, shut_down);
	boot_standbys();
	run(60000);
	world->host[A].on = true;
	start_sentinel(A);
	start_redis(A, AOF, 0);
	run(20000);
	never("CLIENT KILL TYPE slave");
	never(PAUSE);
	CHECK(master() == A && missing_writes(B) == 0 && world->redis[B].priority == 100);
}

STORY(a_master_that_was_empty_at_its_stop_is_not_replaced_by_deleted_keys)
{
	start(.before = aof_everywhere, .conf = "handover-on-stop = off");
	world->client[0].workload = IDLES;
	run(5000);
	shut_down(C);
	shut_down(B);
	tell_redis(A, "FLUSHALL");
	tell_redis(A, "BGREWRITEAOF");
	run(5000);
	shut_down(A);
	mark();
	boot_standbys();
	run(20000);
	power_on(A, AOF);
	run(30000);
	never(PROMOTION);
	CHECK(holder() == A && fake_redis_last(&world->redis[B])->keys == 0);
}

STORY(an_old_note_of_an_empty_master_does_not_excuse_the_loss_of_its_files)
{
	start(.before = aof_everywhere, .conf = "handover-on-stop = off");
	world->client[0].workload = IDLES;
	tell_redis(A, "FLUSHALL");
	run(5000);
	for (int h = C; h >= A; h--)
		stop_svipd(h);
	run(5000);
	tell_redis(A, "SET 1 imported");
	run(5000);
	for (int h = A; h <= C; h++)
		power_off(h);
	boot_standbys();
	run(5000);
	boot_a_without_files_or_svipd();
	start_svipd(A);
	run(30000);
	CHECK(master() != A && fake_redis_last(&world->redis[master()])->keys != 0);
}

/* ---- a pause turns the remote check off ---- */

STORY(a_pause_is_refused_while_blocked_replicas_depend_on_the_remote_check)
{
	start(.before = aof_everywhere);
	go_down_in_turn(shut_down, power_off, power_off);
	boot_standbys();
	run(20000);
	SAYS(svipctl(B, "auto-failover pause"),
	    FAILURE "*all data of mymaster could be lost*--force");
	boot_a_without_files_or_svipd();
	run(30000);
	CHECK(healthy() && master() == B);
}

STORY(a_pause_is_accepted_while_the_masters_own_svipd_is_heard)
{
	start(.before = aof_everywhere);
	lock_out(B, true);
	expect(25000, BLOCK_OF_B);
	run(2000);
	for (int h = A; h <= C; h++) {
		SAYS(svipctl(h, "auto-failover pause"), SUCCESS);
		SAYS(svipctl(h, "auto-failover resume"), SUCCESS);
		run(1000);
	}
}

/* The Sentinels are still stopped, and C's host is off. */
STORY(a_restore_into_a_stopped_cluster_can_pause_without_force)
{
	start(.before = aof_everywhere);
	go_down_in_turn(shut_down, shut_down, shut_down);
	for (int h = A; h <= B; h++) {
		world->host[h].on = true;
		start_redis(h, AOF, 0);
		start_svipd(h);
	}
	expect(10000, BLOCK_OF_B);
	run(15000);
	SAYS(svipctl(A, "auto-failover pause"), SUCCESS);
}

STORY(a_forced_pause_keeps_the_remote_check_from_touching_the_master)
{
	start(.before = aof_everywhere);
	go_down_in_turn(shut_down, shut_down, shut_down);
	boot_standbys();
	run(10000);
	SAYS(svipctl(B, "auto-failover pause force"), SUCCESS);
	run(1000);
	boot_a_without_files_or_svipd();
	run(20000);
	never("svipd.? > redis.A: CLIENT");
}

STORY(a_doubt_is_shared_only_while_no_pause_is_in_effect)
{
	start(.before = aof_everywhere, .down_after_ms = 60000);
	go_down_in_turn(shut_down, power_off, power_off);
	boot_standbys();
	run(10000);
	SAYS(svipctl(C, "auto-failover pause force"), SUCCESS);
	run(2000);
	CHECK(world->redis[B].priority == 100 && world->redis[C].priority == 0);
	SAYS(svipctl(C, "auto-failover resume"), SUCCESS);
	run(2000);
	CHECK(world->redis[B].priority == 0);
	run(90000);
	never(PROMOTION);
}

STORY(a_pause_beside_the_masters_own_svipd_lifts_no_block)
{
	start(.before = aof_everywhere);
	go_down_in_turn(shut_down, power_off, power_off);
	boot_standbys();
	world->host[A].on = true;
	start_svipd(A);
	run(10000);
	SAYS(svipctl(A, "auto-failover pause"), SUCCESS);
	run(60000);
	never(PROMOTION);
}

/* ---- a copy without a note ---- */

STORY(a_shared_doubt_outlasts_a_restart_of_svipd)
{
	start(.before = aof_everywhere);
	go_down_in_turn(shut_down, power_off, power_off);
	boot_standbys();
	run(60000);
	power_off(C);
	kill_svipd(B);
	mark();
	start_svipd(B);
	run(20000);
	never("svipd.B > redis.B: CONFIG SET replica-priority 100");
}

/* at 0: B has the newer copy, but shows no offset; 1: it shows that it is empty. */
SWEEP_BY(a_block_is_waived_only_beside_a_redis_that_is_known_to_be_no_better, 0, 1, 1)
{
	start(.before = prefer_c);
	go_down_in_turn(shut_down, power_off, power_off);
	world->host[B].on = true;
	if (at == 1)
		wipe_disk(B);
	start_sentinel(B);
	start_redis(B, disk_of(B), 0);
	power_on(C, AOF);
	expect(60000, PROMOTION);
	never(at == 0 ? "redis.C becomes a master" : "redis.B becomes a master");
}

STORY(a_crashed_host_waits_for_the_master_together_with_a_stopped_one)
{
	start();
	run(5000);
	power_off(B);
	run(TURN_MS);
	shut_down(C);
	shut_down(A);
	mark();
	boot_standbys();
	run(90000);
	never(PROMOTION);
	CHECK(count(BLOCK_OF_B) == 1);
	SAYS(svipctl_status(B), "is DOWN*the best replica, on 10.0.0.13, was stopped");
	power_on(A, SNAPSHOT);
	run(40000);
	CHECK(healthy() && master() == A && lost_writes() == 0);
	CHECK(world->redis[B].priority == 100 && state_file(B, ".stale") == NULL);
}

static void
aof_except_on_c(void)
{
	aof_everywhere();
	persist(C, EMPTY);
}

/* C boots empty, and its own settings do not show that the master persists its data. */
STORY(a_host_that_persists_nothing_waits_beside_a_replica_that_a_lag_has_blocked)
{
	start(.before = aof_except_on_c);
	lock_out(B, true);
	run(25000);
	for (int h = A; h <= C; h++)
		power_off(h);
	lock_out(B, false);
	wipe_disk(C);
	mark();
	boot_standbys();
	run(90000);
	never(PROMOTION);
	power_on(A, AOF);
	run(40000);
	CHECK(holder() == A && missing_writes(B) == 0);
	BETWEEN(lost_writes(), 0, 5);
}

static const char *
make_acl_settings(void)
{
	static char lines[PATH_MAX];
	const char *path = text("%s/password", story_directory());
	int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

	CHECK(fd != -1 && write(fd, "secret\n", 7) == 7 && close(fd) == 0);
	snprintf(lines, sizeof(lines), "redis-user = svipd redis-password-file = \"%s\"", path);
	return lines;
}

/*
 * Such a block would only let a master that returns empty erase the last unblocked copy. at 0: it
 * would send its data at once; 1: it may lack the user as which svipd logs in; 2: its delay is
 * unknown.
 */
SWEEP_BY(no_doubt_is_shared_if_an_empty_master_could_not_be_stopped, 0, 2, 1)
{
	start(.before = aof_everywhere, .conf = at == 1 ? make_acl_settings() : "");
	for (int h = A; h <= C; h++)
		world->redis[h].syncs_by_disk = at == 0;
	if (at == 2)
		refuse(B, REDIS_PORT, BY_SVIPD, "CONFIG GET repl-diskless-sync-delay", NOPERM);
	go_down_in_turn(shut_down, power_off, power_off);
	boot_standbys();
	expect(45000, "host.B takes the VIP");
	never(BLOCK_OF_B);
}

STORY(a_stop_of_svipd_alone_does_not_make_a_later_power_cut_wait)
{
	start(.before = aof_everywhere);
	stop_svipd(C);
	run(5000);
	start_svipd(C);
	run(5000);
	for (int h = A; h <= C; h++)
		power_off(h);
	boot_standbys();
	expect(45000, "host.[BC] takes the VIP");
}

STORY(the_best_copy_waives_its_block_while_a_former_master_loads)
{
	int last, other;

	start(.before = aof_everywhere, .conf = "handover-on-stop = off", .down_after_ms = 5000);
	shut_down(A);
	run(40000);
	last = master();
	other = last == B ? C : B;
	shut_down(other);
	shut_down(last);
	mark();
	power_on(other, AOF);
	world->host[A].on = true;
	start_sentinel(A);
	start_redis(A, AOF, 40000);
	start_svipd(A);
	run(80000);
	never(FAILOVER);
	CHECK(master() != A);
	BETWEEN(missing_writes(master()), 0, 5);
}

STORY(the_best_copy_is_unblocked_beside_a_peer_that_may_not_block)
{
	start(.before = aof_everywhere);
	go_down_in_turn(shut_down, shut_down, shut_down);
	refuse(C, REDIS_PORT, BY_SVIPD, "CONFIG", NOPERM);
	boot_standbys();
	run(25000);
	CHECK(world->redis[B].priority == 100);
}

/* C has even less, and no svipd. B's node has a note, but samples have also measured B's lag. */
STORY(a_block_that_samples_have_proven_stays_beside_a_worse_replica)
{
	start();
	stop_svipd(C);
	lock_out(C, true);
	run(2000);
	lock_out(B, true);
	shut_down(B);
	run(20000);
	power_on(B, SNAPSHOT);
	run(10000);
	power_off(A);
	run(25000);
	CHECK(world->redis[B].priority == 0);
}

/* C was stopped before A was replaced, so it boots as a replica of A, and A as a master. */
static void
boot_former_master_and_its_replica(void)
{
	start(.hosts = 5, .before = aof_everywhere, .conf = "handover-on-stop = off",
	    .no_redis = 1 << D | 1 << E, .no_svipd = 1 << D | 1 << E);
	shut_down(C);
	run(2000);
	shut_down(A);
	run(45000);
	CHECK(master() == B);
	shut_down(B);
	mark();
	power_on(A, AOF);
	power_on(C, AOF);
}

STORY(a_former_master_disconnects_a_replica_that_has_missed_the_same_failover)
{
	boot_former_master_and_its_replica();
	expect(4000, "svipd.A > redis.A: CLIENT KILL TYPE slave");
	run(20000);
	never("redis.C drops its data");
}

/* Without its svipd, A stays a master, so C does link to it. */
STORY(a_link_to_a_former_master_does_not_end_a_doubt)
{
	boot_former_master_and_its_replica();
	kill_svipd(A);
	expect(10000, "redis.C has replaced its data with that of redis.A");
	run(10000);
	CHECK(state_file(C, ".stale") != NULL && world->redis[C].priority == 0);
}

/* D has no svipd. Its link has been down for more than ten times Sentinel's timeout. */
STORY(no_block_is_waived_beside_a_replica_that_sentinel_would_not_promote)
{
	start(.hosts = 4, .no_svipd = 1 << D, .no_sentinel = 1 << D, .before = aof_everywhere,
	    .down_after_ms = 5000);
	lock_out(D, true);
	run(60000);
	go_down_in_turn(shut_down, shut_down, shut_down);
	boot_standbys();
	run(60000);
	never(PROMOTION);
}

/* ---- accepting the loss ---- */

STORY(a_forced_handover_takes_the_copy_whose_note_has_got_furthest)
{
	start(.before = aof_everywhere);
	tell_redis(B, "CONFIG SET replica-priority 50");
	tell_redis(B, "CONFIG REWRITE");
	shut_down(B);
	run(TURN_MS);
	shut_down(C);
	shut_down(A);
	boot_standbys();
	run(45000);
	SAYS(svipctl_status(B), "the best replica, on 10.0.0.13,*--force");
	SAYS(svipctl_handover(B, "force"), SUCCESS);
	CHECK(master() == C && lost_writes() < TURN_WRITES / 10);
}

STORY(the_note_about_a_master_that_is_no_longer_configured_is_removed)
{
	start(.before = aof_everywhere);
	stop_svipd(C);
	expect(1000, "svipd.C exits");
	replace_state_file(C, ".stale", text("%sremoved\n", state_file(C, ".stale")));
	SAYS(state_file(C, ".stale"), "\nmymaster\nremoved\n");
	start_svipd(C);
	run(5000);
	CHECK(state_file(C, ".stale") == NULL);
}

/* at: when C stops, within the interval at which a replica that is in step is read. */
SWEEP_BY(a_stop_notes_the_offset_of_its_last_moment, 0, 2000, 1000)
{
	unsigned long noted = 0;
	const char *facts;
	uint32_t offset;

	start(.before = aof_everywhere);
	run(5000 + at);
	offset = fake_redis_last(&world->redis[C])->offset;
	stop_svipd(C);
	expect(1000, "svipd.C exits");
	facts = state_file(C, ".stale");
	CHECK(facts != NULL);
	facts = strchr(facts + strlen(facts) + 1, '\n');
	CHECK(facts != NULL && sscanf(facts, " own %*s %*s %lu", &noted) == 1 && noted >= offset);
}

STORY(a_forced_handover_needs_a_target_if_nothing_ranks_the_copies)
{
	start(.before = prefer_c);
	go_down_in_turn(shut_down, power_off, power_off);
	boot_standbys();
	run(45000);
	SAYS(svipctl_status(B),
	    "svipd on 10.0.0.13 was stopped*10.0.0.12 has * keys, 10.0.0.13 has * keys.*--force --to HOST");
	SAYS(svipctl_status(B), "!offset");
	SAYS(svipctl_handover(B, "force"), FAILURE);
	never(FAILOVER);
	SAYS(svipctl_handover(B, "force to=10.0.0.12"), SUCCESS);
	CHECK(master() == B && lost_writes() < TURN_WRITES / 10);
}

STORY(advice_about_unranked_copies_ends_with_the_limit)
{
	start(.before = aof_everywhere, .down_after_ms = 60000);
	go_down_in_turn(shut_down, power_off, power_off);
	boot_standbys();
	run(20000);
	SAYS(svipctl_status(B), "Nothing shows which");
	for (int h = B; h <= C; h++)
		reconfigure(h, false, "max-data-loss = off");
	power_on(A, AOF);
	reconfigure(A, false, "max-data-loss = off");
	run(40000);
	freeze_redis(A, true);
	run(8000);
	SAYS(svipctl_status(B), "--force");
	SAYS(svipctl_status(B), "!Nothing shows which");
}

STORY(status_does_not_claim_data_that_nobody_has_seen)
{
	start(.before = aof_everywhere);
	for (int h = A; h <= C; h++)
		power_off(h);
	for (int h = B; h <= C; h++)
		wipe_disk(h);
	boot_standbys();
	run(45000);
	SAYS(svipctl_status(B), "is empty*would discard any data that the master has");
}

/* ---- a master that persists nothing ---- */

static void
aof_except_on_a(void)
{
	aof_everywhere();
	persist(A, EMPTY);
}

STORY(a_former_master_that_persists_nothing_waits_for_its_successor)
{
	start(.before = aof_except_on_a, .no_redis = 1 << C, .no_svipd = 1 << C);
	shut_down(A);
	run(5000);
	shut_down(B);
	power_off(C);
	wipe_disk(A);
	mark();
	power_on(A, EMPTY);
	world->host[C].on = true;
	start_sentinel(C);
	run(60000);
	never("redis.A becomes a master");
	power_on(B, AOF);
	run(40000);
	CHECK(master() == B && lost_writes() == 0);
}

static void
aof_only_on_b(void)
{
	aof_except_on_a();
	persist(C, EMPTY);
}

STORY(the_dump_of_an_old_full_copy_does_not_overwrite_an_append_only_file)
{
	start(.before = aof_only_on_b);
	tell_redis(A, "SAVE");
	run(TURN_MS);
	for (int h = A; h <= C; h++)
		power_off(h);
	power_on(B, AOF);
	power_on(C, EMPTY);
	power_on(A, SNAPSHOT);
	run(40000);
	CHECK(master() == B && lost_writes() < TURN_WRITES / 10);
}

/* at: how long Redis is away. Sentinel asks a replica for its priority once a second. */
SWEEP_BY(a_blocked_replica_that_restarts_is_blocked_again_at_once, 1000, 4000, 1000)
{
	start(.before = aof_everywhere);
	for (int h = B; h <= C; h++)
		lock_out(h, true);
	run(25000);
	crash_redis(A);
	run(40000);
	crash_redis(B);
	run(at);
	mark();
	start_redis(B, AOF, 0);
	expect(100, BLOCK_OF_B);
}

STORY(wait_ready_names_the_block_and_claims_no_handover)
{
	start(.before = aof_everywhere);
	go_down_in_turn(shut_down, shut_down, shut_down);
	boot_standbys();
	run(5000);
	for (int i = 0; i < 300; i++) {
		SAYS(svipctl_wait_ready(B, 200), "!handover is in progress");
		SAYS(svipctl_wait_ready(C, 0), "!handover is in progress");
	}
	SAYS(svipctl_wait_ready(B, 0),
	    "\"cause\":\"no-holder\"*max-data-loss (10 s) forbids a failover*handover mymaster --force");
}
