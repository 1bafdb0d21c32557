/* SPDX-License-Identifier: BSD-2-Clause */
/* What the journal says about outages. A sweep from 0 to 1 runs with and without auto-failover. */
#include "scenario.h"

#define BEGINS "warning: mymaster: outage: clients are not served: "
#define ENDS "notice: mymaster: outage: clients are served again after "

/* Checks that so many nodes have logged one outage, and that it has the client's duration. */
static void
check_ends(int nodes, int tolerance_s)
{
	int right = 0, seconds = (longest_outage() + 500) / 1000;

	for (int s = seconds - tolerance_s; s <= seconds + tolerance_s; s++)
		right += count(text(ENDS "about %d s", s));
	CHECK(count(BEGINS) == nodes && count(ENDS) == nodes);
	if (right != nodes)
		world_fail("the outage has lasted %d s", seconds);
}

static void
hang(int ms, int rest_ms)
{
	freeze_redis(A, true);
	run(ms);
	freeze_redis(A, false);
	run(rest_ms);
}

SWEEP_BY(every_node_logs_a_hang_of_redis_with_its_duration, 0, 1, 1)
{
	start(.manual = at);
	for (int i = 0; i < 5; i++) {
		mark();
		hang(15000, 10300);
		BETWEEN(last(BEGINS "Redis on 10.0.0.11 does not answer"), 1000, 5000);
		check_ends(3, 1);
	}
}

STORY(a_restart_of_redis_and_its_load_are_one_outage)
{
	start(.manual = true, .before = aof_on_a);
	crash_redis(A);
	expect(2500, BEGINS "Redis on 10.0.0.11 is not running");
	run(3000);
	start_redis(A, disk_of(A), 5000);
	run(15000);
	check_ends(3, 1);
}

SWEEP_BY(the_survivors_log_the_outage_of_a_dead_host, 0, 1, 1)
{
	start(.manual = at);
	power_off(A);
	expect(3500, BEGINS);
	run(45000);
	check_ends(2, 1);
}

STORY(a_vip_without_a_holder_is_an_outage)
{
	start(.manual = true);
	set_interface(A, false);
	expect(3000, BEGINS "no node holds the VIP");
	run(5000);
	set_interface(A, true);
	run(8000);
	check_ends(3, 1);
}

SWEEP_BY(refused_writes_are_an_outage, 0, 1, 1)
{
	start(.manual = at);
	tell_redis(A, "CONFIG SET min-replicas-to-write 3");
	expect(7000, BEGINS "*NOREPLICAS");
	run(6000);
	tell_redis(A, "CONFIG SET min-replicas-to-write 0");
	run(8000);
	check_ends(3, 3);
}

STORY(a_failing_client_check_is_an_outage)
{
	start(.manual = true, .down_after_ms = 300000);
	filter_redis_port(A, PORT_DROPS);
	expect(30000, "svipd.A " BEGINS "the client check from");
	filter_redis_port(A, PORT_OPEN);
	expect(5000, "svipd.A " ENDS);
}

STORY(a_node_that_was_cut_off_logs_only_the_duration_that_it_knows)
{
	start(.manual = true);
	freeze_redis(A, true);
	run(6000);
	isolate(C);
	freeze_redis(A, false);
	run(30000);
	never("svipd.C " ENDS);
	heal();
	expect(10000, "svipd.C " ENDS "at least ? s");
}

STORY(short_outages_that_repeat_are_counted)
{
	int counted = 0;

	start();
	for (int i = 0; i < 15; i++)
		hang(5000, 4000);
	CHECK(count("svipd.A " BEGINS) == 3);
	hang(15000, 60000);
	CHECK(count("svipd.A " BEGINS) == 4 && count("svipd.A " ENDS) == 4);
	for (int n = 1; n < 15; n++)
		counted += n * count(text("svipd.A warning: mymaster: %d more outage", n));
	CHECK(counted == 12);
	run(60000);
	hang(5000, 4000);
	CHECK(count("svipd.A " ENDS) == 5);
}

SWEEP_BY(planned_work_logs_no_outage, 0, 1, 1)
{
	start(.manual = at, .cold = true);
	for (int h = A; h <= C; h++) {
		world->redis[h].min_replicas = 1;
		start_svipd(h);
	}
	run(20000);
	leave_svipd(A);
	run(700);
	start_svipd(A);
	restart_redis(B, 3000);
	run(15000);
	for (int i = 0; i < 4; i++) {
		SAYS(svipctl_handover(holder(), i % 2 ? "now" : ""), SUCCESS);
		run(12000);
	}
	never("outage");
}

SWEEP_BY(faults_that_spare_the_clients_log_no_outage, 0, 1, 1)
{
	start(.manual = at);
	cut_heartbeats(A);
	run(15000);
	heal();
	run(5000);
	isolate(C);
	run(15000);
	heal();
	run(5000);
	refuse(A, REDIS_PORT, BY_SVIPD, "", NOPERM);
	run(15000);
	CHECK(longest_outage() <= TICK_MS + 1);
	never("outage");
}
