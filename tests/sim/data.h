/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The mixes "data…": Redis servers that have data, and what a failover does to it.
 *
 * redis.c        writes, replication, persistence, restarts
 * replicas.c     what the Sentinels know of the replicas, and which one they choose
 * pending.c      a failover from that choice until its end
 * data_daemon.c  what the daemon does around dataset.c, max_loss.c, plan.c and write_guard.c
 * data_followup.c   what it does around followup.c
 * harm.c         the checks of doc/SAFETY.md, "What a failover can lose"
 * harm_request.c those of what happens after a request, and their exceptions
 */
#ifndef TESTS_SIM_DATA_H
#define TESTS_SIM_DATA_H

#include "failover/dataset.h"
#include "failover/followup.h"
#include "failover/trigger.h"
#include "sim.h"

enum { DATA_TICK_US = 25 * MS, WRITES_MAX = 32768 };

enum { FIRST_WRITE = 1 }; /* all data from before the run */

/* What clients wrote to one master in one tick. Writes form a tree, and a data set is the path to
 * its last one. Number 0, the root, is the empty data set; a parent has a smaller number. */
struct write {
	int parent;
	sim_us at;
	uint64_t offset, keys;
	bool dropped; /* a master has lost it in a restart */
};

struct image {
	int last; /* write */
	struct position at;
};

struct redis {
	enum { KEEPS_AOF, KEEPS_SNAPSHOT, KEEPS_NOTHING } keeps;
	int priority;
	int unblocked; /* its priority before svipd set 0 for max-data-loss; 0: svipd has not */
	uint64_t blocked_epoch;
	struct image snapshot;
	sim_us saves; /* the next snapshot */

	/* As of the last tick; the faults and the Sentinels change those in struct sim. */
	bool up, master;
	sim_us started, loaded; /* it is loading until then */
	uint64_t run_id;
	struct image has;
	struct position fork;
	sim_us acknowledged; /* its last write from a client */
	sim_us paused_until;
	sim_us drops_until; /* its replicas' connections */

	int follows;
	enum { LINK_DOWN, LINK_SYNC, LINK_UP } link;
	sim_us linked; /* when it was up last; SIM_NEVER: not since the start */
	sim_us next;   /* attempt to connect, or the end of the transfer */
	struct image transfer;
	sim_us lag, lags_until, broken_until;
};

struct data {
	bool old_release;   /* Redis 6: a master that loads a snapshot restores no offset */
	bool direct;        /* some clients stay with a host's own address */
	int growth;         /* keys for each write */
	sim_us load, sync;  /* at most */
	uint64_t backlog;   /* bytes */
	uint64_t histories; /* so far */
	sim_us bound;       /* max-data-loss; 0: off */
	bool fell_behind;
	struct redis redis[HOSTS_MAX];
	int n_writes;
	struct write write[WRITES_MAX];
};

/* redis.c */
void redis_start(struct sim *);
bool redis_ready(const struct sim *, int x); /* it runs, and has loaded its data */
/* This Sentinel's PING to its master waits behind a paused PUBLISH. */
bool redis_blocks(const struct sim *, int sentinel);
/* The oldest write of the data set a that b lacks; 0: none. */
int redis_lacks(const struct sim *, int a, int b);
void redis_info(const struct sim *, int x, struct dataset *);
uint64_t redis_rated_offset(const struct sim *, int x); /* slave_repl_offset */
void redis_promote(struct sim *, int x);
void redis_follow(struct sim *, int x, int master);
/* A replica lags or loses its link for so long, or restarts, perhaps without its files. */
void redis_ail(struct sim *, int x, sim_us lasts);
/* A replica loses its link for so long, and perhaps restarts. */
void redis_fall_behind(struct sim *, int x, sim_us lasts);

/* replicas.c */
void replicas_start(void);
void replicas_tick(struct sim *, int sentinel);
uint32_t replicas_selectable(const struct sim *, int sentinel); /* a bit for each host */
int replicas_choose(struct sim *, int sentinel);                /* -1: there is none */
struct replication_candidate replicas_listed(const struct sim *, int sentinel, int x);
/* Returns the run id of the process to which that Sentinel believes it is connected, or 0. */
uint64_t replicas_connection(int sentinel, int x);

/* pending.c */
void pending_begin(struct sim *, int sentinel, int target);
int pending_target(const struct sim *, int sentinel);    /* -1: it has chosen none */
void pending_reports_master(struct sim *, int sentinel); /* its target does, in an INFO */

/* data_daemon.c */
void daemon_start(int x);
bool daemon_withholds_role(const struct sim *, int x); /* Redis is loading, or not yet trusted */
bool daemon_suspects(int x); /* Redis has restarted, and a replica may have more data */
void daemon_gather(struct sim *, int x, const struct trigger *, struct trigger_facts *);
void daemon_guard(struct sim *, int x, const struct trigger_facts *);
void daemon_pause(struct sim *, int x); /* the core or the guard has changed its pause */
/* Returns true if the plan allows the request, and then describes it. */
bool daemon_may_request(
    struct sim *, int x, const struct trigger *, int sentinel, struct record_request *);

/* data_followup.c */
void watch_start(void);
void watch_begin(struct sim *, int x, const struct record_request *, bool accepted);
void watch_view(struct sim *, int x, int sentinel);
void watch_news(struct sim *, int x, int sentinel, enum sentinel_news, bool me);
const struct followup *watch_request(const struct sim *, int x);
bool watch_selected(const struct sim *, int x); /* a leader is about to promote the local Redis */

/* harm.c and harm_request.c */
void harm_start(void);
void harm_tick(struct sim *);
void harm_requested(
    struct sim *, int x, int sentinel, enum trigger_kind, const struct record_request *);
void harm_told(struct sim *, int x, const struct record_request *); /* the record reaches node x */
void harm_chooses(struct sim *, int sentinel, int x);
void harm_promotes(struct sim *, int sentinel, int x); /* right before that Sentinel names x */
void harm_sets_timeout(struct sim *, int x, int sentinel, int32_t ms); /* before it is set */
void harm_times_out(struct sim *, int sentinel);                       /* before it aborts */
/* Returns true, and counts the exception, if a second fault has delayed the failover that was
 * requested of that Sentinel, so that another one may begin its own. */
bool harm_excuses_rival(struct sim *, int sentinel);
void harm_summary(void);

#endif
