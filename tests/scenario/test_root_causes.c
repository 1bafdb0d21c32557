/* SPDX-License-Identifier: BSD-2-Clause */
/* Situations that look like another, more common one. Status must name the true cause. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "scenario.h"

/* ---- a Redis that Sentinel lists twice ---- */

static void
reset_sentinels(void)
{
	for (int h = A; h <= C; h++) {
		tell_sentinel(h, "SENTINEL RESET *");
		run(30000);
	}
}

static void
reports_the_second_entry(void)
{
	for (int h = A; h <= C; h++) {
		SAYS(svipctl_status(h),
		    "is listed twice by Sentinel 10.0.0.12:26379*Reset the Sentinels");
		SAYS(svipctl_status(h), "!masterauth");
		SAYS(svipctl_status(h), "!replica-announce-ip");
		SAYS(svipctl_status(h), "!next:*next:");
		SAYS(svipctl_members(h), "10.0.0.12 - replica 0 s up * no: listed-twice 10.0.0.13");
		SAYS(svipctl_members(h), "!CAN TAKE OVER*:6379");
		SAYS(svipctl_members(h), "!CAN TAKE OVER*127.0.0.1");
	}
	SAYS(svipctl_handover(A, "now to=10.0.0.12"), FAILURE "*twice*Reset the Sentinels");
	never(FAILOVER);
}

SWEEP_BY(no_handover_goes_to_a_host_whose_sentinel_would_demote_it, 0, 1, 1)
{
	start(.manual = at == 1);
	strcpy(world->sentinel[B].alias, "127.0.0.1");
	run(30000);
	reports_the_second_entry();
	SAYS(svipctl_members(A), "10.0.0.13 - replica 0 s up * yes");
	reset_sentinels();
	SAYS(svipctl_health(A), "SVIPD OK");
	SAYS(svipctl_handover(A, "now to=10.0.0.12"), SUCCESS);
}

STORY(members_does_not_promise_a_takeover_that_two_names_prevent)
{
	start();
	strcpy(world->sentinel[B].alias, "b.test");
	run(30000);
	reports_the_second_entry();
	SAYS(svipctl_members(A), "10.0.0.13 - replica 0 s up * no: sentinel-unready");
	reset_sentinels();
	SAYS(svipctl_members(A), "yes*yes");
}

/* The data comes first: with `at`, the replica that is listed twice has the most writes. */
SWEEP_BY(a_dead_master_is_replaced_although_a_replica_is_listed_twice, 0, 1, 1)
{
	start();
	strcpy(world->sentinel[B].alias, "127.0.0.1");
	run(30000);
	lock_out(C, at == 1);
	run(500);
	power_off(A);
	expect(45000, at == 1 ? "host.B takes the VIP" : "host.C takes the VIP");
	BETWEEN(lost_writes(), 0, 1);
}

/* ---- Sentinels that know no replica ---- */

SWEEP_BY(status_says_that_the_sentinels_do_not_know_the_replicas, 0, 3, 1)
{
	start(.manual = at % 2 == 1);
	run(4000);
	if (at < 2)
		power_off(A);
	else
		freeze_redis(A, true);
	svipctl(B, "auto-failover pause");
	reinstall_sentinels(A);
	run(45000);
	for (int h = B; h <= C; h++) {
		SAYS(svipctl_status(h), "DOWN*do not know the running replicas*RUNBOOK.md");
		SAYS(svipctl_status(h), "!--force");
		SAYS(svipctl_status(h), "!start a replica");
	}
	SAYS(svipctl_handover(B, "force"), FAILURE "*do not know the replicas*RUNBOOK.md");
}

/* ---- a master that returns as a replica ---- */

STORY(status_says_whom_a_restarted_master_follows)
{
	start(.before = aof_on_a);
	lock_out(B, true);
	lock_out(C, true);
	run(8000);
	world->redis[A].file.master = B;
	crash_redis(A);
	run(2000);
	start_redis(A, AOF, 0);
	run(22000);
	SAYS(svipctl(A, "status"), "\"reason\":\"redis-gone\"");
	SAYS(svipctl_status(A), "DOWN*is a replica*it follows 10.0.0.12:6379 next:");
	SAYS(svipctl(A, "status"), "!was gone");
	for (int h = A; h <= C; h++) {
		SAYS(svipctl_status(h), "it follows 10.0.0.12:6379");
		SAYS(svipctl_status(h), "!masterauth");
	}
}

/* ---- a wrong key ---- */

static void
restart_with_another_key(int host)
{
	FILE *key = fopen(text("%s/key", world->directory), "w");

	CHECK(key != NULL && fprintf(key, "%064d\n", 12345) > 0 && fclose(key) == 0);
	kill_svipd(host);
	start_svipd(host);
}

/* B cannot hear the holder, whichever of the two has the wrong key. */
SWEEP_BY(a_node_that_cannot_hear_the_holder_does_not_say_that_there_is_none, A, B, 1)
{
	start(.manual = true);
	restart_with_another_key(at);
	run(20000);
	CHECK(holder() == A);
	SAYS(svipctl_status(B), "may be DOWN*key mismatch*backup " VIP " [?] ");
	SAYS(svipctl_status(B), "!nobody 10");
	SAYS(svipctl(B, "status"), "!no node holds");
	SAYS(svipctl_wait_ready(B, 1000), "!no node holds");
	SAYS(svipctl_members(B), "!down");
	SAYS(svipctl_members(B), "!no-svipd");
}

STORY(the_advice_for_a_peer_that_was_never_heard_mentions_nodes)
{
	start(.hosts = 4, .no_sentinel = 1 << D, .cold = true);
	world->redis[D].priority = 0;
	for (int h = A; h <= C; h++)
		start_svipd(h);
	run(30000);
	SAYS(svipctl_status(A), "never sent a heartbeat*ufw allow*remove it from `nodes`");
	start_svipd(D);
	run(3000);
	kill_svipd(D);
	run(30000);
	SAYS(svipctl_status(A), "!`nodes`");
}

/* ---- a host that is off ---- */

STORY(check_blames_no_firewall_for_a_host_that_has_gone_down)
{
	start();
	power_off(C);
	run(25000);
	SAYS(svipctl(A, "check"), "host 10.0.0.13 unreachable*sentinel-silent");
	SAYS(svipctl(A, "check"), "!firewall");
}

/* ---- a script that cannot be killed ---- */

STORY(the_advice_for_a_busy_redis_changes_once_it_has_been_replaced)
{
	start();
	for (enum user u = BY_SVIPD; u <= BY_CLIENT; u++)
		refuse(A, REDIS_PORT, u, "", "BUSY Redis is busy running a script.");
	run(12000);
	SAYS(svipctl_status(A), "SCRIPT KILL*or for Sentinel's failover");
	SAYS(svipctl_status(A), "!SHUTDOWN");
	expect(40000, "host.[BC] takes the VIP");
	run(12000);
	SAYS(svipctl_status(A), "SCRIPT KILL*SHUTDOWN NOSAVE*any write that only it has is lost");
	SAYS(svipctl_status(A), "!Sentinel's failover");
	SAYS(svipctl(A, "status"), "!6.2 or later");
	run(20000);
	for (int h = A; h <= C; h++)
		SAYS(svipctl_status(h), "Redis on 10.0.0.11 is down or unresponsive");
	SAYS(svipctl(A, "check"), "!6.2 or later");
	crash_redis(A);
	run(12000);
	SAYS(svipctl(A, "status"), "!BUSY");
}

/* ---- a Sentinel that differs from the others about the master ---- */

STORY(the_first_sentinel_to_notice_a_dead_master_is_not_blamed)
{
	start(.manual = true);
	tell_sentinel(C, "SENTINEL SET mymaster down-after-milliseconds 2000");
	crash_redis(A);
	run(25000);
	SAYS(svipctl(B, "status"), "!sentinel-disagrees");
}

STORY(the_advice_for_replicas_that_no_sentinel_reaches_names_both_files_with_bind)
{
	start(.down_after_ms = 10000);
	for (int h = B; h <= C; h++)
		refuse(h, REDIS_PORT, BY_SENTINEL, "", "");
	run(35000);
	SAYS(svipctl_status(A), "next: on that Redis, check `bind`*`bind` in its sentinel.conf");
}

STORY(a_sentinel_that_has_lost_contact_is_reported_before_its_timeout)
{
	start();
	cut(A, C);
	run(27000);
	SAYS(svipctl_health(B), "WARNING*10.0.0.13:26379 has lost contact with the master");
	SAYS(svipctl_status(B), "next: *`bind` in its sentinel.conf");
}

/* ---- advice that must hold in its situation ---- */

SWEEP_BY(a_full_master_is_handed_over_to_a_replica_with_more_memory, 0, 1, 1)
{
	start();
	world->redis[A].maxmemory = world->redis[B].maxmemory = EMPTY_BYTES;
	world->redis[C].maxmemory = at * 100 * EMPTY_BYTES;
	run(20000);
	for (int h = A; h <= C; h++)
		SAYS(svipctl_status(h), "(OOM)*next:*svipctl handover mymaster --to 10.0.0.13");
	SAYS(svipctl_status(A), "!does not help");
	SAYS(svipctl_handover(A, "to=10.0.0.13"), SUCCESS);
	run(1000);
	CHECK(healthy());
}

/* The replica on C is as small as the master, or is large but could not take over. */
SWEEP_BY(no_handover_is_advised_that_would_not_end_the_lack_of_memory, 0, 2, 1)
{
	start();
	if (at == 1)
		svipctl(C, "maintenance on");
	lock_out(C, at == 2);
	for (int h = A; h <= (at == 0 ? C : B); h++)
		world->redis[h].maxmemory = EMPTY_BYTES;
	run(20000);
	SAYS(svipctl_status(A), "(OOM)*next: delete keys");
	SAYS(svipctl_status(A), "!svipctl handover");
}

SWEEP_BY(the_clients_buffers_are_named_if_they_explain_the_lack_of_memory, 0, 3, 1)
{
	enum { MB = 1000000 };
	static const char named[] = "(OOM)*next: the clients' buffers take*CLIENT LIST*delete keys",
	                  usual[] = "(OOM)*next: delete keys";
	static const struct {
		int room, buffers; /* room: what the data leaves of maxmemory */
		const char *says;
	} cases[] = {
		{ 40 * MB, 50 * MB, named }, /* a forgotten MONITOR */
		{ MB, 50 * MB, named },
		{ -5 * MB, 10 * MB, usual }, /* the data alone is too large */
		{ MB / 10, MB / 2, usual },  /* any clients need so much */
	};

	start(.keys = 100000);
	for (int h = A; h <= C; h++)
		world->redis[h].maxmemory = fake_redis_memory(&world->redis[A]) + cases[at].room;
	world->redis[A].client_buffers = cases[at].buffers;
	run(15000);
	for (int h = A; h <= C; h++)
		SAYS(svipctl_status(h), cases[at].says);
}

SWEEP_BY(no_advice_waits_for_a_redis_that_hangs, A, B, 1)
{
	start(.manual = true);
	freeze_redis(at, true);
	while (elapsed() < 50000) {
		run(1000);
		for (int h = A; h <= C; h++) {
			SAYS(
			    svipctl_status(h), text("!: redis-cli -h %s -p 6379", net_address(at)));
			SAYS(svipctl_why(h), text("!: redis-cli -h %s -p 6379", net_address(at)));
		}
	}
	SAYS(svipctl_status(at), "next:* ps -o*redis-server*kill -CONT");
}

STORY(no_advice_waits_for_a_sentinel_that_hangs)
{
	start();
	freeze_sentinel(C, true);
	run(20000);
	SAYS(svipctl_status(A), "timeout 5 redis-cli -h 10.0.0.13 -p 26379 PING");
}

STORY(without_its_standbys_the_holder_promises_no_writes)
{
	start();
	power_off(B);
	power_off(C);
	expect(3000, PAUSE);
	run(100);
	SAYS(svipctl_status(A), "!writes resume");
	run(8000);
	SAYS(svipctl_health(A),
	    "SVIPD CRITICAL: 10.0.0.50 may be DOWN*Most hosts are lost*has paused writes");
	SAYS(svipctl_status(A), "!writes resume");
	run(60000);
	CHECK(holder() == NOBODY);
}

STORY(the_advice_to_start_a_redis_names_the_procedure_that_copies_its_files)
{
	start();
	crash_redis(C);
	run(5000);
	SAYS(svipctl_status(C), "start it*first follow \"Keep a copy of the data\" in RUNBOOK.md");
}

/* ---- a replica under a wrong address ---- */

SWEEP_BY(a_linked_replica_with_a_wrong_address_is_not_called_disconnected, 0, 2, 1)
{
	static const struct {
		const char *setting, *entry, *shown;
	} cases[] = {
		{ "", "ip=10.0.0.13,port=6400", "10.0.0.13:6400" },
		{ "10.0.0.77", "ip=10.0.0.77,port=6379", "10.0.0.77:6379" },
		{ "10.0.0.12", "ip=10.0.0.12,port=6379",
		    "10.0.0.12:6379" }, /* a copied redis.conf */
	};

	start();
	strcpy(world->redis[C].announce_ip, cases[at].setting);
	strcpy(world->redis[C].wrong_entry, cases[at].entry);
	run(30000);
	for (int h = A; h <= C; h++) {
		SAYS(svipctl_status(h),
		    text("announces itself as %s*next: on 10.0.0.13*replica-announce-port",
		        cases[at].shown));
		SAYS(svipctl_status(h), "!masterauth");
	}
	SAYS(svipctl_wait_ready(C, 3000), "announces itself as");
	SAYS(svipctl_handover(A, "now to=10.0.0.13"), FAILURE "*announces another address");
}

STORY(a_replica_without_a_link_is_not_taken_for_one_with_a_wrong_address)
{
	start();
	strcpy(world->redis[C].wrong_entry, "ip=10.0.0.77,port=6379");
	lock_out(B, true);
	run(30000);
	SAYS(svipctl_wait_ready(B, 3000), "the local Redis is not connected*masterauth");
}

/* ---- a new master without the clients' user ---- */

SWEEP_BY(a_user_that_only_the_former_master_has_is_reported_if_logins_fail, 0, 1, 1)
{
	start();
	tell_redis(A, "ACL SETUSER shop");
	world->redis[B].refused_logins = 5;
	if (at == 1)
		refuse(B, REDIS_PORT, BY_CLIENT, "", "WRONGPASS invalid username-password pair");
	SAYS(svipctl_handover(A, "now to=10.0.0.12"), SUCCESS);
	run(25000);
	for (int h = A; h <= C; h++)
		SAYS(svipctl_health(h),
		    at == 0 ? "SVIPD OK" : "the master, 10.0.0.12:6379, lacks it*ACL SETUSER shop");
	permit(B);
	tell_redis(B, "ACL SETUSER shop");
	tell_redis(C, "ACL SETUSER shop");
	run(15000);
	SAYS(svipctl_health(B), "SVIPD OK");
}

/* ---- svipd's own timeouts ---- */

static void
stall_redis(int host, int times)
{
	for (int i = 0; i < times; i++) {
		busy_redis(host, 4000);
		run(4500);
	}
}

static void
kill_connections(int host, int times)
{
	for (int i = 0; i < times; i++) {
		tell_redis(host, "CLIENT KILL TYPE normal");
		run(1000);
	}
}

SWEEP_BY(a_redis_that_keeps_stalling_is_not_said_to_have_its_connections_killed, 3, 12, 9)
{
	start(.manual = true);
	stall_redis(A, at);
	SAYS(svipctl_status(A), text("keeps stalling: %d times in a row*SLOWLOG GET", at));
	SAYS(svipctl_status(A), "!CLIENT KILL");
	run(10000);
	SAYS(svipctl_status(A), "!keeps stalling");
}

STORY(killed_connections_and_stalls_are_counted_apart)
{
	start(.manual = true);
	kill_connections(A, 9);
	stall_redis(A, 1);
	SAYS(svipctl_status(A), "!keeps");
	kill_connections(A, 1);
	SAYS(svipctl_status(A), "keeps breaking: 10 times in a row*CLIENT KILL");
}

/* From outside, a hang looks like a firewall that lets a connection begin and drops its data. */
SWEEP_BY(dns_is_named_as_a_possible_cause_only_if_a_sentinel_may_hang, 0, 2, 1)
{
	start();
	if (at == 0)
		freeze_sentinel(C, true);
	else if (at == 1)
		crash_sentinel(C);
	else
		power_off(C);
	run(20000);
	SAYS(svipctl_status(A), at == 0 ? "firewalls*PING*may hang*DNS*/etc/hosts" : "!DNS");
}

STORY(dns_is_named_as_a_possible_cause_of_tilt)
{
	start();
	for (int h = B; h <= C; h++) {
		freeze_sentinel(h, true);
		run(3000);
		freeze_sentinel(h, false);
	}
	run(20000);
	SAYS(svipctl_status(A), "TILT*DNS");
}

/* ---- a mistake that all nodes share, and a fault that only one has ---- */

SWEEP_BY(the_advice_on_a_password_covers_every_node, 0, 3, 1)
{
	static const char *const errors[] = { "NOAUTH Authentication required.",
		"ERR AUTH <password> called without any password configured" };

	start();
	for (int h = A; h <= C; h++)
		refuse(h, at < 2 ? REDIS_PORT : SENTINEL_PORT, BY_SVIPD, "", errors[at % 2]);
	run(20000);
	SAYS(svipctl_status(A), "next:*password*on every node that shows this error");
}

STORY(a_standby_that_alone_cannot_reach_the_vip_suspects_its_own_network)
{
	start();
	run(10000);
	world->host[B].connect_error = ENETUNREACH;
	run(30000);
	for (int h = A; h <= C; h++)
		SAYS(svipctl_status(h),
		    "10.0.0.12 can't connect*next: another node can connect, so first check the network of 10.0.0.12");
	world->host[B].connect_error = 0;
	run(30000);
	SAYS(svipctl_health(B), "SVIPD OK");
}

STORY(the_holder_is_suspected_if_no_standby_reaches_the_vip)
{
	start(.manual = true);
	run(10000);
	world->host[A].vip_blocked = true;
	run(90000);
	SAYS(svipctl_status(B), "next: let only your clients and the nodes reach the address");
}

/* ---- too few replicas for min-replicas-to-write ---- */

/* 0: the replica cannot log in. 1: its full resynchronisation never ends. */
SWEEP_BY(a_replica_that_cannot_synchronise_is_named_as_the_reason_for_too_few, 0, 1, 1)
{
	start();
	for (int h = A; h <= C; h++)
		world->redis[h].min_replicas = 1;
	lock_out(C, true);
	if (at == 1) {
		overflow_backlog(A);
		world->redis[C].transfer_ms = 600000;
		lock_out(C, false);
	}
	run(40000);
	for (int h = A; h <= B; h++) {
		const char *why = at == 0 ? "not connected" : "in a full resync";

		SAYS(svipctl_status(h),
		    text("min-replicas-to-write is 1*the replica 10.0.0.13:6379 is %s*next: *log",
		        why));
		SAYS(svipctl_wait_ready(h, 2000),
		    text("min-replicas-to-write is 1*the replica 10.0.0.13:6379 is %s", why));
	}
}

/* 0: the replica crashes. 1: it hangs. */
SWEEP_BY(a_replica_that_does_not_answer_is_named_as_the_reason_for_too_few, 0, 1, 1)
{
	start();
	for (int h = A; h <= C; h++)
		world->redis[h].min_replicas = 1;
	if (at == 0)
		crash_redis(C);
	else
		freeze_redis(C, true);
	run(25000);
	for (int h = A; h <= B; h++) {
		SAYS(svipctl_status(h),
		    "Redis on 10.0.0.13 is down or unresponsive, so *min-replicas-to-write is 1*"
		    "next: on 10.0.0.13: svipctl status");
		SAYS(svipctl_status(h), "!lower min-replicas");
		SAYS(svipctl_wait_ready(h, 2000), "Redis on 10.0.0.13 is down or unresponsive");
	}
}

STORY(no_replica_is_blamed_if_there_are_too_few_and_all_are_in_sync)
{
	start();
	for (int h = A; h <= C; h++)
		world->redis[h].min_replicas = 2;
	run(40000);
	SAYS(svipctl_status(A), "in sync would be 1 next: add a replica or bring one back");
}
