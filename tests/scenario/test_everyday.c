/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Plays each row of the table at the top of doc/FAILOVER.md. This file has only the events: what
 * must follow from them is read from the page.
 */
#include "scenario.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
	LAG_MS = 50,        /* of the replicas, so that a failover that can lose writes does */
	ABSENT_MS = 20000,  /* the page's "for 20 s" */
	DISK_MS = 3000,     /* a final save, and a load */
	SETTLED_MS = 15000, /* a standing fault has lasted so long when the event comes */
	WATCH_MS = 45000,   /* longer than Sentinel's timeout */
	UNNOTICED_MS = 100, /* a shorter wait counts as none */
	REPORT_MS = 200,    /* a Redis that crashes writes its report, and frees 1 GB */
	MEMCHECK_MS = 5000, /* it tests that memory, as in RESULTS.md */
};

static bool tests_memory; /* crash-memcheck-enabled */

/* ---- the events; A is the master ---- */

static void
hand_over(void)
{
	SAYS(svipctl_handover(A, ""), SUCCESS);
}

static void
reboot_master(void)
{
	shut_down(A);
	run(WATCH_MS);
	power_on(A, AOF);
}

static void
restart_svipd(void)
{
	leave_svipd(A);
	expect(1000, "svipd.A exits");
	run(100);
	start_svipd(A);
}

static void
stop_without_replicas(void)
{
	lock_out(B, true);
	lock_out(C, true);
	run(SETTLED_MS);
	mark();
	stop_svipd(A);
	expect(90000, "svipd.A exits");
}

static void
restart_master(void)
{
	stop_redis(A);
	expect(2 * DISK_MS, "redis.A exits");
	run(100); /* the page's "gone for 0.1 s" */
	start_redis(A, AOF, DISK_MS);
}

static void
kill_master(void)
{
	crash_redis(A);
}

static void
return_at_once(void)
{
	crash_redis(A);
	run(100);
	start_redis(A, AOF, 0);
}

static void
return_with_snapshot(void)
{
	for (int h = A; h <= C; h++)
		persist(h, SNAPSHOT);
	tell_redis(A, "SAVE");
	run(15000);
	crash_redis(A);
	run(100);
	start_redis(A, SNAPSHOT, 0);
}

static void
kill_unheard(void)
{
	cut_heartbeats(A);
	run(SETTLED_MS);
	crash_redis(A);
}

static void
crash_master(void)
{
	freeze_redis(A, true);
	run(REPORT_MS + (tests_memory ? MEMCHECK_MS : 0));
	crash_redis(A);
}

static void
hang_master(void)
{
	freeze_redis(A, true);
}

static void
power_master_off(void)
{
	power_off(A);
}

static void
cut_briefly(void)
{
	isolate(A);
	cut(A, CLIENTS);
	run(1000);
	heal();
}

static void
isolate_master(void)
{
	isolate(A);
}

static void
fill_masters_disk(void)
{
	fill_disk(A, true);
}

static void
kill_and_restart_svipd(void)
{
	kill_svipd(A);
	run(100); /* RestartSec of the supplied unit */
	start_svipd(A);
}

static void
kill_masters_svipd(void)
{
	kill_svipd(A);
}

static void
lose_one_standby(void)
{
	power_off(C);
}

static void
lose_both_standbys(void)
{
	power_off(B);
	power_off(C);
	run(ABSENT_MS);
	power_on(B, AOF);
	power_on(C, AOF);
}

static void
lose_sentinels(void)
{
	crash_sentinel(B);
	crash_sentinel(C);
}

static const struct {
	const char *name;
	void (*play)(void);
} events[] = {
	{ "You run `svipctl handover`", hand_over },
	{ "You reboot the host", reboot_master },
	{ "You restart svipd", restart_svipd },
	{ "You stop svipd while no replica is in sync", stop_without_replicas },
	{ "You restart Redis, which saves for 3 s and loads for 3 s", restart_master },
	{ "Redis is killed, and stays down", kill_master },
	{ "A small Redis with `appendonly` is killed, and is back at once", return_at_once },
	{ "Redis without `appendonly` is killed, and is back at once", return_with_snapshot },
	{ "Redis is killed while heartbeats are blocked", kill_unheard },
	{ "Redis crashes with 1 GB", crash_master },
	{ "Redis hangs", hang_master },
	{ "The host loses power", power_master_off },
	{ "Its network fails for 1 s", cut_briefly },
	{ "It is cut off from the standbys, but not from clients", isolate_master },
	{ "Its disk is full", fill_masters_disk },
	{ "svipd is killed, and systemd restarts it", kill_and_restart_svipd },
	{ "svipd is killed, and stays down", kill_masters_svipd },
	{ "One standby dies", lose_one_standby },
	{ "Both standbys are off for 20 s", lose_both_standbys },
	{ "Two Sentinels stop", lose_sentinels },
};

enum { EVENTS = sizeof(events) / sizeof(events[0]) };

/* Tests whether a trigger fires at this event, although its checks then forbid the request. */
static bool
is_futile(int event)
{
	return events[event].play == stop_without_replicas || events[event].play == kill_unheard;
}

/* ---- the page ---- */

struct row {
	char event[200], action[200], wait[200], loss[200], setting[200];
};

/* Returns a row of the page's first table, which must have one for each event. */
static struct row
read_row(int wanted)
{
	FILE *page = fopen(SOURCE_TREE "/doc/FAILOVER.md", "re");
	struct row r = { 0 };
	char line[1000];
	int n = -2; /* the heading has two lines */

	CHECK(page != NULL);
	while (fgets(line, sizeof(line), page) != NULL && (line[0] == '|' || n < 0)) {
		if (line[0] == '|' && n++ == wanted)
			CHECK(sscanf(line, "| %199[^|]| %199[^|]| %199[^|]| %199[^|]|%199[^|]",
			          r.event, r.action, r.wait, r.loss, r.setting) == 5);
	}
	fclose(page);
	CHECK(n == EVENTS);
	return r;
}

static bool
reads_as(const char *cell, const char *words)
{
	return strcmp(cell, text("%s ", words)) == 0;
}

static void
check_action(const char *cell, bool futile)
{
	bool hands_over = strstr(cell, "Hands over") != NULL;
	bool moves = hands_over || strstr(cell, "Fails over") != NULL;
	bool leaves = strstr(cell, "Waits for Sentinel") != NULL;
	bool releases = strstr(cell, "Releases the VIP") != NULL;
	const char *after = strstr(cell, "VIP after ");
	char trigger[2][40];
	int triggers = sscanf(cell, "%*[^`]`%39[^`]` or `%39[^`]", trigger[0], trigger[1]);
	int seconds;

	CHECK(moves || leaves || releases || strstr(cell, "Keeps the VIP") != NULL);
	CHECK(count(FAILOVER) == moves);
	CHECK((master() != A) == (moves || leaves));
	CHECK((count("host.? takes the VIP") > 0 || holder() == NOBODY) ==
	      (moves || leaves || releases));
	CHECK((count("the replicas have all acknowledged writes") > 0) == hands_over);
	if (after != NULL && sscanf(after, "VIP after %d", &seconds) == 1)
		BETWEEN(elapsed() - longest_outage(), seconds * 1000 - 1000, seconds * 1000 + 1000);
	if (triggers > 0)
		CHECK(count(text("trigger=%s:", trigger[0])) > 0 ||
		      count(text("trigger=%s:", trigger[triggers - 1])) > 0);
	else
		CHECK((count("trigger=") > 0) == futile);
}

/* The page rounds, and timers fall differently in each run, so a figure may be off by a sixth. */
static void
check_wait(const char *cell)
{
	double low, high;
	int figures = sscanf(cell, "%lf to %lf", &low, &high);

	if (strstr(cell, "then until a replica takes over or svipd is back") != NULL) {
		CHECK(holder() == NOBODY && longest_outage() >= WATCH_MS);
		return;
	}
	CHECK(figures >= 1 && holder() == master());
	if (figures == 1)
		high = low;
	BETWEEN(
	    longest_outage(), (int)(low * 1000) * 5 / 6, (int)(high * 1000) * 7 / 6 + UNNOTICED_MS);
}

static void
check_loss(const char *cell)
{
	int lost_ms = lost_writes() * TICK_MS;

	if (reads_as(cell, "nothing"))
		BETWEEN(lost_ms, 0, 0);
	else if (reads_as(cell, "the lag"))
		BETWEEN(lost_ms, 1, LAG_MS + TICK_MS);
	else if (reads_as(cell, "about 1 s"))
		BETWEEN(lost_ms, 500, 1500);
	else
		world_fail("the page names an unknown loss: %s", cell);
}

/* ---- the story ---- */

static void
set_up_servers(void)
{
	for (int h = A; h <= C; h++) {
		persist(h, AOF);
		world->redis[h].lag_ms = LAG_MS;
		world->redis[h].final_save_ms = DISK_MS;
	}
}

/* `setting` is a line of svipd.conf, Sentinel's timeout, Redis' memory test, or empty. */
static void
play_event(int event, const char *setting)
{
	int down_after_ms = 0;
	bool of_sentinel = sscanf(setting, "down-after-milliseconds %d", &down_after_ms) == 1;

	tests_memory = strcmp(setting, "crash-memcheck-enabled no") != 0;
	start(.before = set_up_servers, .conf = of_sentinel || !tests_memory ? "" : setting,
	    .down_after_ms = down_after_ms);
	/* As in a cluster whose replicas have not resynchronised: see "Handovers". */
	if (events[event].play == hand_over || events[event].play == reboot_master)
		poll_replicas_together();
	events[event].play();
	run(WATCH_MS);
}

SWEEP_BY(an_everyday_event_goes_as_the_manual_says, 0, EVENTS - 1, 1)
{
	struct row row = read_row(at);
	char setting[200], wait[200];

	CHECK(reads_as(row.event, events[at].name));
	play_event(at, "");
	check_wait(row.wait);
	check_action(row.action, is_futile(at));
	check_loss(row.loss);
	if (reads_as(row.setting, ""))
		return;
	CHECK(sscanf(row.setting, " `%199[^`]`: %199[^,]", setting, wait) == 2);
	play_event(at, setting);
	check_wait(wait);
}
