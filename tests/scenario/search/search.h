/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The random search. A seed draws a cluster, svipd's settings and a few events. The real daemon
 * plays that schedule, and rules compare the result with the world's own knowledge of every write.
 *
 * draw.c            makes the schedule of a seed
 * draw_rare.c       aims some seeds at rare situations
 * draw_variations.c adds host names, short timeouts, a past, other crashes, boots and shutdowns
 * *_blackout.c      draw, play and judge a stop of all hosts instead: see blackout.h
 * describe.c        prints the schedule, and writes its svipd.conf
 * events.c          begins and ends its events
 * unlike.c          makes replicas differ from their master
 * play.c            one run, with svipd or with Sentinel alone
 * ledger.c          notes outages, promotions and lost writes as they happen
 * reports.c         hashes what svipctl would say
 * rule_*.c          the rules
 * verdict.c         the names of rules and exceptions, and the summary
 * command.c         the command line
 * compare.sh        compares two builds, seed by seed
 *
 * Times are in milliseconds since the first event.
 */
#ifndef SCENARIO_SEARCH_H
#define SCENARIO_SEARCH_H

#include <stdio.h>
#include <sys/param.h>

#include "blackout.h"

#define BIT(n) (1u << (n))
#define EACH_HOST(h) for (int h = 0; h < world->n_hosts; h++)

enum { SCHEDULE_EVENTS_MAX = 5, TAKEOVERS_MAX = 64, SESSION_MS = 7200000 };
enum { DEFAULT_AFTER_MS = 2000 };     /* of auto-failover-after */
enum { DEFAULT_MAX_LOSS_MS = 10000 }; /* of max-data-loss */

/* ---- the schedule ---- */

enum event_kind {
	REDIS_CRASH,
	REDIS_RESTART,
	REDIS_HANG,
	REDIS_BUSY,
	POWER_LOSS,
	REBOOT,
	CUT_OFF,
	CUT_WITH_CLIENTS,
	PORT_CLOSED,
	HEARTBEATS_LOST,
	LOCKED_OUT,
	LOGIN_REFUSED,
	LAGGING,
	DISK_STALL,
	DISK_FULL,
	SENTINEL_CRASH,
	SVIPD_CRASH,
	SVIPD_STOP,
	SVIPD_RESTART,
	MAINTENANCE,
	HANDOVER,
	FORCED_HANDOVER,
	FAILOVER_PAUSE,
	RELOAD,
	PLAIN_KINDS,               /* The kinds from here on are drawn only as variations. */
	JOINT_CRASH = PLAIN_KINDS, /* of Redis and svipd, as in one container */
	EVENT_KINDS
};

/* Sets of kinds. */
enum {
	HOST_DOWN = BIT(POWER_LOSS) | BIT(REBOOT),
	CRASHES = BIT(REDIS_CRASH) | BIT(JOINT_CRASH),
	REDIS_DOWN = HOST_DOWN | CRASHES | BIT(REDIS_RESTART),
	SVIPD_DOWN =
	    HOST_DOWN | BIT(JOINT_CRASH) | BIT(SVIPD_CRASH) | BIT(SVIPD_STOP) | BIT(SVIPD_RESTART),
	CUTS = BIT(CUT_OFF) | BIT(CUT_WITH_CLIENTS),
	REDIS_AWAY = REDIS_DOWN | CUTS | BIT(REDIS_HANG) | BIT(PORT_CLOSED),
	COMMANDS = BIT(HANDOVER) | BIT(FORCED_HANDOVER) | BIT(RELOAD),
	ALL_HOSTS = BIT(HOSTS) - 1,
};

struct scheduled_event {
	enum event_kind kind;
	unsigned hosts;
	int at;
	int hangs_ms; /* Redis hangs for so long before it crashes */
	int lasts_ms; /* from the end of that hang, or of an orderly stop */
	bool stays;   /* it lasts until the remaining hosts have recovered */
};

/* How a replica differs from its master. */
enum unlikeness {
	ALIKE,
	SMALL_MEMORY,
	EVICTS,
	REJECTS,
	NEEDS_ALL_REPLICAS,
	UNANNOUNCED,
	OTHER_PORT,
	LACKS_USER, /* that of the clients; only from the start */
	UNLIKENESSES
};

/* Half of these fit into a small maxmemory. The rest is well over the 1 MB that svipd allows. */
enum { OVERFLOW_KEYS = 4000 };

/* How a host starts its programs. */
struct boot {
	bool svipd_after_load; /* as with a unit that is ordered after Redis */
	int network_ms;        /* after a boot, the network comes up so late */
	int load_ms;           /* of its own files; 0: as long as in a resynchronisation */
	int unsynced_ms;       /* a power loss takes so much from its append-only file */
};

/* How the hosts stop their programs. */
struct shutdown {
	int final_save_ms;
	bool skips_replicas; /* Redis does not wait for them: shutdown-timeout 0, or Redis 6.2 */
	int redis_after_ms;  /* Sentinel and Redis are stopped so long after svipd has ended */
	int power_after_ms;  /* and the host goes off so long after they have */
};

struct schedule {
	int seed;
	bool one_fault;
	bool stops_in_turn; /* that fault is an orderly stop of all hosts, with an event for each */
	int shift;          /* each value gives the timers of the servers other phases */
	/* The servers and the client: */
	int hosts;
	bool witness; /* C runs only a Sentinel */
	enum disk disk[HOSTS];
	int min_replicas, priority[HOSTS];
	int load_ms, backlog_bytes, backlog_ttl_s;
	bool diskless, estimates_offset, forgets_offset, syncs_by_disk;
	int down_after_ms, failover_timeout_ms;
	int odd_sentinel,
	    odd_down_after_ms; /* that host's Sentinel has this timeout, unless it is 0 */
	bool names, sentinel_names, announces; /* as in struct setup */
	/* Failovers before the run, and how many of them came after the last snapshots. */
	int moves, moves_since_snapshot;
	bool no_offset; /* those snapshots have no offset, as in Redis 6.2 */
	/* These hosts start with former_disk, and get their own so long before the first event. */
	unsigned changed_hosts;
	enum disk former_disk;
	int changed_ago_ms;
	struct boot boot[HOSTS];
	struct shutdown shutdown;
	enum workload workload;
	int cache_ttl_ms; /* most keys expire at this time; 0: never */
	bool bypass;      /* a second client asks the Sentinels for the master */
	/* svipd.conf; 0 is "off", but for max-data-loss it is the default: */
	int lease_ms, poll_ms, heartbeat_ms, guard_ms, after_ms, expedite_ms, max_loss_ms;
	bool auto_failover, hold_writes, handover_on_stop, take_at_promotion, consent;
	int n_events;
	struct scheduled_event event[SCHEDULE_EVENTS_MAX];
	/* It applies from the start, or else after the recovery if that host has a replica then. */
	enum unlikeness unlike[HOSTS];
	bool unlike_from_start;
	struct blackout blackout; /* it takes the place of the events */
};

/* Three hosts with auto-failover, and otherwise the defaults of Redis, Sentinel and svipd. */
#define USUAL_CLUSTER                                                                              \
	.hosts = 3, .priority = { 100, 100, 100 }, .backlog_bytes = 1 << 20,                       \
	.backlog_ttl_s = 3600, .down_after_ms = 30000, .failover_timeout_ms = 180000,              \
	.lease_ms = 2000, .poll_ms = 400, .heartbeat_ms = 500, .guard_ms = 60,                     \
	.after_ms = DEFAULT_AFTER_MS, .expedite_ms = 300, .auto_failover = true,                   \
	.hold_writes = true, .handover_on_stop = true, .consent = true

void draw_schedule(struct schedule *, int seed, bool one_fault);
void draw_blackout(struct schedule *, int seed, enum layout);
void describe_schedule(FILE *, const struct schedule *);
/* Returns the settings that differ from the defaults, each followed by the separator. */
const char *describe_settings(const struct schedule *, const char *separator);
void make_unlike(const struct schedule *, int host);

static inline bool
has_redis(const struct schedule *s, int host)
{
	if (s->blackout.layout == SENTINELS_APART)
		return host <= C;
	return !s->witness || host != C;
}

/* Returns how long this host's Redis loads at its start, if it has any files. */
static inline int
start_load_ms(const struct schedule *s, int host)
{
	return s->boot[host].load_ms ?: s->load_ms;
}

/* ---- what has happened in a run ---- */

/* One event on one host. */
struct episode {
	enum { PLANNED, STOPPING, ACTIVE, OVER } state;
	int began, ends;
	int booted; /* when the host has its network and its data again; 0: at `ends` */
	int redis_stops, powers_off; /* in an orderly shutdown, at the earliest */
	bool hit_master;
	bool accepted; /* svipd has accepted the pause */
	/* A handover is refused if it fails before its request, or if no svipd listens. */
	enum handover_fate { NOT_TYPED, TYPED, REQUESTED, REFUSED } handover;
};

struct promotion {
	bool happened, requested; /* requested: by SENTINEL FAILOVER */
	bool forced;              /* that request was made by handover --force */
	int leader, began, at;
	int surplus[HOSTS]; /* how many more acknowledged writes each other replica had */
	int source_surplus; /* the same for the master, if svipd said that it had lost data */
};

/* The client is served by another Redis process than before. */
struct takeover {
	int from, to, last_served, at;
	int64_t epoch;
	int promotions;             /* since the previous takeover */
	bool all_requested;         /* each of these */
	struct promotion promotion; /* the last one of `to` */
	int lost;                   /* the first client's writes that the previous server had */
	bool emptied;               /* the keys from before the run are lost, too */
	uint32_t keys, keys_before; /* of the new server, and of the previous one */
	bool source_named;          /* a majority of the Sentinels had named the previous server */
	bool source_lost_data;      /* a master had restarted without some writes */
	int copied_after_ms;        /* a replica had its data so long after its load; 0: none had */
	/* If `from` has restarted, these count from its load, and only while it has no VIP: */
	int bypassed_after_ms; /* until the first write that a pause could have held; 0: none */
	int no_majority_ms;    /* until it reached a majority of the Sentinels */
	/* A write of `from`. It is not in `lost`, but svipd cannot see whether a reply arrives. */
	bool lost_unacknowledged;
	uint32_t first_id, last_id; /* of the writes that were sent in this term of `from` */
};

struct outcome {
	struct episode episode[SCHEDULE_EVENTS_MAX][HOSTS];
	int master_at[SCHEDULE_EVENTS_MAX]; /* when each event began; may be NOBODY */
	int n_takeovers;
	struct takeover takeover[TAKEOVERS_MAX];
	int lost, outage_ms, requests;
	int lost_bypassing; /* the part of `lost` that the second client wrote */
	bool evicted;       /* a master has evicted keys */
	uint32_t hash;      /* of svipd's commands that change something */
	/* Parts of the outage: */
	int blocked_ms; /* a replica was blocked that lacked writes, or the last master was away */
	int stalled_ms; /* the leader of a requested failover was stalled, or in TILT mode */
	int unattended_ms; /* the master ran, but its node could not have the VIP */
};

/* Starts to observe the present world. The result is kept up to date until the next call. */
struct outcome *ledger_open(const struct schedule *);
/* Counts the writes that the client's last server had, and that this host's Redis lacks. */
int ledger_lacks(int host);
bool ledger_client_is_served(void);
/* Counts the lost writes, at the end of a run. */
void ledger_close(void);

/* Adds a text to an FNV-1a hash. */
#define HASH_START 2166136261u
static inline uint32_t
hash_text(uint32_t hash, const char *s)
{
	for (; *s != '\0'; s++)
		hash = (hash ^ (uint8_t)*s) * 16777619u;
	return hash;
}

/* Starts to hash the reports of the next run, and to print them if asked. */
void reports_open(bool print);
uint32_t reports_hash(void);

/* Plays all events. Those that stay are still active afterwards; returns whether there are any. */
bool events_play(const struct schedule *, struct outcome *, bool with_svipd);
void events_end_all(void);
/* Tests whether one of these kinds was in effect on one of these hosts between the two times. */
bool events_touched(unsigned kinds, unsigned hosts, int from, int to);

/* Gives a Redis the settings that the schedule has for it. */
void prepare_redis(const struct schedule *, int host);
/* Plays the schedule with svipd and with Sentinel alone, and applies the rules. */
void play_schedule(const struct schedule *);
/* Plays it in a new world, with Sentinel alone. */
const struct outcome *play_alone(const struct schedule *);
/* Plays a blackout in a new world. */
void play_blackout(const struct schedule *, bool boots_with_svipd, struct blackout_result *);

/* ---- rules ---- */

/* The world itself checks that there are never two holders, and that svipd does not crash. */
enum search_rule { NEVER_TWO, ENDS_WELL, MOST_DATA, BOUND, TRUTH, PAUSED, NO_HARM, SEARCH_RULES };

/* tests/RULES.md explains each of them. */
enum exception {
	NO_EXCEPTION,
#define EXCEPTION(id, name, rules, ceiling) id,
#include "exceptions.def"
#undef EXCEPTION
	EXCEPTIONS
};

/* The manual's figures: the bound, and how long a master that is cut off goes on taking writes. */
enum { BOUND_MS = 2300, UNPAUSED_MS = 1500 };

/* These let time pass until the cluster has recovered. The second returns whether it has. */
void rule_survivors_recover(const struct schedule *, bool with_svipd);
bool rule_ends_well(const struct schedule *, bool with_svipd);
/* Returns true if some Sentinel would begin no failover now, because of an earlier one. */
bool rule_sentinel_is_delayed(void);
void rule_most_data(const struct schedule *, const struct takeover *);
void rule_restart(const struct schedule *, const struct outcome *);
void rule_paused(const struct schedule *, const struct outcome *);
void rule_bound(const struct schedule *, const struct takeover *);
/* Returns how many milliseconds of writes the manual allows a requested failover to lose. */
int rule_bound_ms(const struct schedule *, const struct takeover *);
void rule_true_history(const struct schedule *, const struct outcome *);
/*
 * Call these before svipd starts, just before an event hits the master's host, and after the run.
 * The last one ends the master, or hands it over.
 */
void rule_ready_open(void);
void rule_ready_ask(const struct schedule *, int event, int host);
void rule_ready_events(const struct schedule *, const struct outcome *);
void rule_ready_again(const struct schedule *);
void rule_no_harm(const struct schedule *, const struct outcome *with, const struct outcome *alone);
/* Plays a blackout, and applies all its rules. */
void rule_blackout(const struct schedule *);

enum level { SEVERAL_FAULTS, ONE_FAULT, BLACKOUTS };

/*
 * Takes names with commas between them, or NULL for all. Returns false for an unknown one.
 */
bool verdict_init(const char *rules, bool show_exceptions, enum level);
bool verdict_wanted(enum search_rule);
/* Begins and ends the run of a seed. The end prints its violations. */
void verdict_begin(const struct schedule *);
void verdict_end(const struct schedule *, const char *replay, bool brief);
/* Reports that a rule is broken. With an exception, that is only counted. */
void verdict_broken(enum search_rule, enum exception, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* Keeps the figures of the run with svipd, and prints them in the line that compare.sh reads. */
void verdict_measure(const struct outcome *);
void verdict_list(int seed);
void verdict_compare(const struct outcome *with, const struct outcome *alone);
/* These count the runs so far that have broken a rule, and that have had this exception. */
int verdict_failures(void);
int verdict_exceptions(enum exception);
/* Prints the totals. Returns false if a rule or an exception is too frequent. */
bool verdict_summary(void);

/* Returns zeroed memory that later child processes share. */
void *search_shared(size_t);
int search_command(const char *program, int argc, char **argv);

#endif
