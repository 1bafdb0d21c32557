/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * How to write a story.
 *
 * Each host runs the real svipd main process, a fake Redis and a fake Sentinel, on a fake clock.
 * Time passes only in run(), expect() and the svipctl functions, and every run is the same.
 *
 *	STORY(a_crashed_master_is_replaced)
 *	{
 *		start();		// three hosts; A has the master and the VIP
 *		crash_redis(A);
 *		expect(400, FAILOVER);	// within 400 ms
 *		expect(1000, "host.[BC] takes the VIP");
 *		run(5000);
 *		CHECK(count(FAILOVER) == 1 && lost_writes() == 0);
 *		never(DEMOTE);
 *	}
 *
 * All that happens is a line in the record. Stories look for patterns of fnmatch(3), which may
 * match anywhere in a line. `scenarios -v NAME` prints the record of the stories that have NAME in
 * their own or their file's name, and -vv adds the polls. Lines look like these:
 *
 *	svipd.A > sentinel.B: SENTINEL FAILOVER mymaster
 *	svipd.A warning: mymaster: auto-failover: replacing the master ...
 *	svipd.A notifies BACKUP: ...
 *	sentinel.B event: +promoted-slave ...
 *	sentinel.B > redis.C: SLAVEOF NO ONE
 *	redis.C becomes a master
 *	host.C takes the VIP
 *
 * Every story fails if two hosts ever hold the VIP, or if svipd crashes. A story may read all of
 * world.h and change its settings, as in `world->redis[B].lag_ms = 3000`. A new file of stories
 * needs one line in local.mk.
 */
#ifndef SCENARIO_SCENARIO_H
#define SCENARIO_SCENARIO_H

#include "world.h"

/* ---- stories ---- */

#define STORY(name) SWEEP_BY(name, 0, 0, 1)
/* Runs the story once for each value of `at`: from, from + 50, and so on up to `to`. */
#define SWEEP(name, from, to) SWEEP_BY(name, from, to, 50)
#define SWEEP_BY(name, from, to, step)                                                             \
	static void name(int);                                                                     \
	static void __attribute__((constructor)) add_##name(void)                                  \
	{                                                                                          \
		story_add(&(struct story){ #name, __FILE__, __LINE__, name, from, to, step });     \
	}                                                                                          \
	static void name(int at)

struct story {
	const char *name, *file;
	int line;
	void (*play)(int at);
	int from, to, step;
};
void story_add(const struct story *);
/* Plays one step of a story in a process of its own. */
bool story_passes(const struct story *, int at);
/* Return the directory for the files of this run, and the seed of the command line. */
const char *story_directory(void);
unsigned story_seed(void);
/* The story of `scenarios console`, which takes its steps from the standard input. */
void console_play(int with_sentinels);

/* ---- the cluster ---- */

struct setup {
	int hosts;               /* 0: three */
	bool manual;             /* auto-failover = off */
	const char *conf;        /* further lines of svipd.conf */
	const char *vip;         /* further lines of its vip block */
	int down_after_ms;       /* 0: Sentinel's default, 30 s */
	int failover_timeout_ms; /* 0: Sentinel's default, 180 s */
	unsigned no_svipd;       /* hosts that are not in `nodes`, as in 1 << C */
	unsigned no_redis, no_sentinel;
	int keys;               /* that all servers have at the start; 0: a thousand */
	int ttl_ms;             /* of those keys; 0: none */
	enum workload workload; /* of the first client */
	bool names;             /* Sentinel and Redis announce host names */
	bool sentinel_names;    /* with `names`: svipd.conf lists the Sentinels by name */
	bool announces;         /* `nodes` has second addresses, and `announce` the first */
	bool cold;              /* svipd is not started, and no time passes */
	int seed;               /* another one shifts all periods against each other */
	void (*before)(void);   /* changes the world before svipd starts */
};

/* Builds a healthy cluster in which A is the master, starts a client that writes at the VIP every
 * 10 ms, lets it all settle, and calls mark(). A second call begins anew, so a story can be played
 * once more with `.manual = true`, and the losses compared. */
#define start(...) story_start(&(struct setup){ __VA_ARGS__ })
void story_start(const struct setup *);
/* Ends the nodes. */
void story_end(void);

/* ---- time and the record ---- */

/* The commands that change something. The checks of permissions do not match these. */
#define FAILOVER "svipd.? > sentinel.?: SENTINEL FAILOVER"
#define PAUSE "svipd.? > redis.?: CLIENT PAUSE [1-9]* WRITE"
#define PAUSE_REPLICA "svipd.? > redis.?: CLIENT PAUSE [1-9]* ALL"
#define UNPAUSE "svipd.? > redis.?: CLIENT UNPAUSE"
#define DEMOTE "svipd.? > redis.?: REPLICAOF * 6379"
#define STEER "svipd.? > redis.?: CONFIG SET replica-priority [0-9]"

/* In the JSON of svipctl(): */
#define SUCCESS "\"ok\":true"
#define FAILURE "\"ok\":false"

/* Lets time pass. */
void run(int ms);
/* Starts the times, the counts and longest_outage() anew. */
void mark(void);
/* Returns the milliseconds since the mark. */
int elapsed(void);

/* Runs until the pattern appears after the line that was expected last, or after the mark. Fails
 * if that takes more than ms from now. Returns the line's time since the mark. */
#define expect(ms, pattern) story_expect(__FILE__, __LINE__, ms, pattern)
int story_expect(const char *file, int line, int ms, const char *pattern);
/* Does the same, but returns whether it has appeared. */
bool happens(int ms, const char *pattern);
/* Fails if the pattern has appeared since the mark. */
#define never(pattern) story_never(__FILE__, __LINE__, pattern)
void story_never(const char *file, int line, const char *pattern);
/* Fails if svipd has sent any of the commands above since the mark. */
#define hands_off()                                                                                \
	(never(FAILOVER), never(PAUSE), never(PAUSE_REPLICA), never(UNPAUSE), never(DEMOTE),       \
	    never(STEER))
/* Counts the matching lines since the mark. */
int count(const char *pattern);
/* Return the time of the first or the last matching line since the mark; -1 if there is none. */
int first(const char *pattern);
int last(const char *pattern);
/* Formats a pattern. The result is valid for the next few calls. */
const char *text(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

#define CHECK(condition)                                                                           \
	((condition) ? (void)0 : world_fail("%s:%d: %s", __FILE__, __LINE__, #condition))
/* Checks low <= value <= high, and prints the value if not. */
#define BETWEEN(value, low, high) story_between(__FILE__, __LINE__, #value, value, low, high)
void story_between(const char *file, int line, const char *what, int64_t, int64_t, int64_t);
/* Tests whether the pattern occurs in a text; after a leading "!", whether it does not. */
bool story_contains(const char *answer, const char *pattern);
/* Checks that, and prints the text if it fails. */
#define SAYS(answer, pattern) story_says(__FILE__, __LINE__, answer, pattern)
void story_says(const char *file, int line, const char *answer, const char *pattern);

/* ---- outcomes ---- */

/* Returns the host that has the VIP, or NOBODY. */
int holder(void);
/* Returns the host that a majority of the running Sentinels name, or NOBODY. */
int master(void);
/* Counts the writes that were acknowledged since the start and that master() lacks. */
int lost_writes(void);
/* Count the same for any host's Redis, and for the writes that WAIT 1 has confirmed. */
int missing_writes(int host);
int lost_confirmed_writes(void);
/* Returns the longest time since the mark in which no write at the VIP was acknowledged. */
int longest_outage(void);
/* Tests that master() has the VIP, has just acknowledged a write, and is the only live master. */
bool healthy(void);
/* Starts another client like the first, which is world->client[0]. The settings of either may be
 * changed at any time, as in `add_client()->asks_sentinels = true`. */
struct client *add_client(void);
/* Starts another client, which writes at this host's own address. */
void write_directly(int host);

/* ---- svipd ---- */

void start_svipd(int host);
void kill_svipd(int host);  /* SIGKILL */
void stop_svipd(int host);  /* SIGTERM; "svipd.A exits" follows */
void leave_svipd(int host); /* SIGUSR2, which leaves the VIP for a successor */
void freeze_svipd(int host, bool frozen);
/* Rewrites the host's svipd.conf from these lines and .manual, and sends SIGHUP if svipd runs. */
void reconfigure(int host, bool manual, const char *conf);
/* Reloads with another interface, which removes the instance and adds it anew. */
void rewire(int host, const char *interface);
/* Sends a line of wire/commands.def to the control socket, such as "handover mymaster", and returns
 * the JSON. Commands that involve other nodes are not supported. */
const char *svipctl(int host, const char *line);
/* Return what these commands of svipctl print, with each run of blanks made one. */
const char *svipctl_status(int host);
const char *svipctl_members(int host);
const char *svipctl_history(int host);
const char *svipctl_why(int host);
const char *svipctl_health(int host);
/* Runs `svipctl handover` with these options, such as "now", to its end. Returns the last JSON. */
const char *svipctl_handover(int host, const char *options);
/*
 * Runs `svipctl wait-ready` for at most so long. Returns the last JSON. The story fails if it
 * succeeds on a host that cannot take over according to `members`, unless the reason is priority 0
 * or Sentinel's election.
 */
const char *svipctl_wait_ready(int host, int ms);
/* Returns the status and text of the HTTP check /replica/NAME, which needs metrics-listen. */
#define replica_check(host) svipctl(host, "GET /replica")
/* Returns the text of a state file, such as ".priorities"; NULL if there is none. */
const char *state_file(int host, const char *ending);
/* Replaces the text of a state file. NULL removes the file. */
void replace_state_file(int host, const char *ending, const char *content);

/* ---- Redis and Sentinel ---- */

/* Sets its persistence. The default is SNAPSHOT, taken hourly and at a shutdown. */
void persist(int host, enum disk);
/* These four are for .before. */
void aof_on_a(void);
void aof_everywhere(void);
/* Gives B, whose Sentinel is normally asked first, the replica that every Sentinel prefers. */
void prefer_b(void);
/* Each Sentinel has learnt of both replicas at once, and so asks them at the same time. */
void poll_replicas_together(void);
/* Returns what it would load. Even without persistence, a full resynchronisation leaves a dump. */
enum disk disk_of(int host);
/* Removes the files of a Redis that is not running. Its settings stay. */
void wipe_disk(int host);
/* Writes keys on a master. They expire no sooner than those that were written before. */
void add_expiring_keys(int host, int keys, int ttl_ms);

void crash_redis(int host);
/* SIGTERM: it waits up to 10 s for its replicas with writes paused, and saves. "redis.A exits"
 * follows, unless the disk is full. */
void stop_redis(int host);
/* Stops it, lets time pass until it has exited, and starts it from its disk. */
void restart_redis(int host, int loading_ms);
/* Starts it with its redis.conf as last rewritten. It answers LOADING for loading_ms. */
void start_redis(int host, enum disk, int loading_ms);
void freeze_redis(int host, bool frozen);
/* Runs a slow command. A replica still receives its master's writes, and applies them later. */
void busy_redis(int host, int ms);
/* Forks a child for so long. As in Redis 7.0, a client that is killed meanwhile is not told. */
void fork_redis(int host, int ms);
/* Closes a replica's link and keeps it down, as a wrong masterauth does, also across restarts. */
void lock_out(int host, bool locked);
/* Writes so much on a master that a replica without a link needs a full resynchronisation. */
void overflow_backlog(int host);
void crash_sentinel(int host);
void start_sentinel(int host);
/* Restarts all Sentinels from a new sentinel.conf that names this master, at epoch 0. */
void reinstall_sentinels(int master);
void freeze_sentinel(int host, bool frozen); /* more than 2 s cause TILT */
/* Steps the wall clock of that Sentinel back, which causes TILT, too. */
void set_back_sentinel_clock(int host, int ms);
/*
 * Execute an operator's command, such as "REPLICAOF NO ONE", "SAVE" or "SENTINEL FAILOVER
 * mymaster".
 */
void tell_redis(int host, const char *line);
void tell_sentinel(int host, const char *line);

/* Makes the server at the port answer this user's commands that begin with these words with an
 * error. The prefix "" is every command; with the error "" the connection hangs. */
void refuse(int host, int port, enum user, const char *prefix, const char *error);
#define NOPERM "NOPERM this user has no permissions to run this command"
#define UNKNOWN_COMMAND "ERR unknown command"
/* Ends all refusals on the host. */
void permit(int host);

/* ---- hosts and the network ---- */

void power_off(int host);
/* Stops svipd, then Sentinel and Redis, and powers off. Time passes until they have exited. */
void shut_down(int host);
/* Boots the host, and starts its Redis from this disk, its Sentinel and its svipd. */
void power_on(int host, enum disk);
/* For this long, Redis and Sentinel block when they write a file, as they do in a failover. */
void stall_disk(int host, int ms);
/* Makes svipd, Redis and Sentinel fail to write their files. */
void fill_disk(int host, bool full);
/* Sets what a firewall does with packets from other hosts for Redis's port. */
void filter_redis_port(int host, enum firewall);
void set_interface(int host, bool up); /* as svipd sees it; packets still pass */
/* Drops all packets between two hosts; either may be CLIENTS. */
void cut(int one, int other);
/* Cuts the host off from the other servers. Clients still reach it. */
void isolate(int host);
/* Drops only the heartbeats from and to the host. */
void cut_heartbeats(int host);
/* Ends all cuts. */
void heal(void);

#endif
