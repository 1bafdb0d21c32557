/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * A cluster in one process: the unchanged core on every node, and around it a simulated network,
 * Sentinels, Redis servers and kernels. Everything follows from one seed; no run may look at a real
 * clock or sleep.
 *
 * queue.c     events in the order of virtual time; random numbers
 * net.c       who reaches whom, datagrams, connections
 * sentinel.c  Sentinels and their Redis servers
 * kernel.c    what each host's kernel has, and the checks of that
 * vip_io.c    the daemon's orders to the kernel, system call by system call
 * node.c      what the daemon does around the core
 * fault.c     what goes wrong, and when
 * change.c    configurations that follow each other
 * promote.c   nodes that take the addresses before a majority names them
 * keep.c      holds by consent while the Sentinels can't confirm; liveness
 * sentinel_restart.c   Sentinels that come back with old state
 * names.c     entries of the configuration that lead to another Sentinel
 * sim.c       runs seeds, judges, reports
 */
#ifndef TESTS_SIM_H
#define TESTS_SIM_H

#include <svip/core.h>

enum { CONFIGS_MAX = 12 };

enum { HOSTS_MAX = 7 }; /* host i has node i and Sentinel i, if there are that many */

#define SIM_NEVER INT64_MAX
#define MS 1000 /* virtual real time is in microseconds */
#define SECOND (1000 * MS)

typedef int64_t sim_us;

struct sim;

/* Something that happens at a time. `run` defines what a, b, n and data mean; data is freed after
 * the run. */
struct event {
	sim_us at;
	uint64_t order; /* of two at the same time the older one first */
	void (*run)(struct sim *, struct event *);
	int a, b;
	uint64_t gen; /* the event is void when its subject has another gen by now */
	int64_t n;
	void *data;
};

struct mix {
	const char *name;
	/* few, quick Sentinels and a quick network: for what needs many things at once */
	bool narrow;
	bool gapless;   /* the first holder must never stop answering */
	int weight[40]; /* for each fault of fault.c */
};

/* ---- a connection between a node and a Sentinel ---- */

enum { TO_SENTINEL, TO_NODE };

struct connection {
	bool up;
	uint64_t gen;
	int to;                   /* the Sentinel at the other end: mostly that of the entry */
	int life;                 /* of that Sentinel when the connection was made */
	bool known;               /* the Sentinel has said who it is */
	uint64_t sent[2], got[2]; /* messages, each way */
	sim_us due[2];            /* arrival of the last one, or of the first that is held up */
	sim_us bad_since;         /* nothing gets through since then */
	int asked;                /* questions without an answer */
	sim_us asked_at;          /* when the oldest of them was asked, about */
	/* since when the Sentinel's process has been running, at the latest; the node's clock */
	svip_ms alive;
};

enum { QUERY, EVENTS, CONNECTIONS };

enum message_kind { QUESTION, ANSWER, REACHES, SUBSCRIBED, NEWS, PING, PONG, CLOSED };

struct message {
	enum message_kind kind;
	int node, sentinel, connection;
	uint64_t gen, number, life; /* life: the node's */
	int from;                   /* the Sentinel at the other end */
	struct view view;
	enum sentinel_news news;
	int to;
	svip_ms asked;   /* PING and PONG */
	bool yes;        /* answer to REACHES: a majority */
	svip_ms role_ms; /* ANSWER: role-reported-time */
	bool late;       /* on a connection that has been replaced since */
};

/* ---- hosts ---- */

/* What a Sentinel has on its disk. */
struct disk {
	uint64_t epoch, current, voted;
	int get;
};

enum { DISKS_MAX = 32 };

struct sentinel {
	bool up;
	bool moved; /* to another address: nobody is left at the old one to close connections */
	int life;
	int n_disks;
	struct disk disk[DISKS_MAX]; /* its contents so far, from the first on */
	sim_us role_since;           /* role-reported-time is counted from there */
	uint64_t epoch;              /* config-epoch */
	uint64_t current;            /* current-epoch */
	uint64_t voted;
	int get,
	    /* GET-MASTER-ADDR-BY-NAME and SENTINEL MASTER differ on the leader of a failover */
	    master;
	bool down;
	sim_us unanswered; /* first ping without an answer; SIM_NEVER: none */
	sim_us changed;
	bool failing_over, promoted;
	uint64_t failover_gen, failover_epoch;
	/* deaf: hears of no other Sentinel's epoch */
	sim_us next_failover, tilt_until, deaf_until;
	sim_us named[HOSTS_MAX]; /* when it last stopped naming each host */
};

struct kernel {
	bool there;  /* the addresses */
	bool frozen; /* the whole machine: no time passes, nobody is answered */
	uint64_t boots;
	sim_us expires, thaws;
	sim_us excused_until; /* after a freeze a second holder is excused until then */
	uint64_t gen;         /* of the addresses' lifetime */
	bool fence;           /* the packet filter is there, and open until open_until only */
	sim_us open_until;
	svip_ms until;              /* end of the lease that svipd last ordered or inherited */
	svip_ms lease_ms, guard_ms; /* of that svipd */
	int n_lists;
	uint32_t list[2]; /* hosts of Sentinels: the hold needs a majority of each list */
	bool record;      /* in /run: tells the next svipd of the hold */
	bool record_consent;
	sim_us consented;  /* when it was last ordered to keep by consent; 0: never */
	bool record_other; /* with the configuration of node.other */
	int record_conf;
	uint64_t record_epoch;
	svip_ms record_until;
	sim_us busy_until;
	uint64_t ordered, valid; /* orders given; those before `valid` are void */
	sim_us since;            /* since when it has been answering */
};

/* ---- the daemon's hands ---- */

/* System calls, each of them one instant; a process may be stopped or killed before any. */
enum call {
	CALL_NONE,
	CALL_ENTRY, /* no call: the decision has been made */
	CALL_TOKEN, /* a dated order to the packet filter: its token, the clock, the order itself */
	CALL_CLOCK,
	CALL_FILTER,
	CALL_LIFE, /* the addresses' lifetimes: the clock, the order */
	CALL_ADDRESS,
	CALL_UNDO, /* all or none */
	CALL_CLOSE,
	CALL_NOTE, /* for a successor */
	CALL_ERASE,
	CALL_REMOVE, /* what is to be let go */
	CALL_DUMP,
	CALL_SHUT,
};

/* What a hold rests on. BY_UNKNOWN: the core has released or shortened it in the step that ordered
 * it. */
enum basis { BY_LEASE, BY_PROMOTION, BY_CONSENT, BY_UNKNOWN };

struct order {
	enum call call; /* the next one */
	bool take, stuck;
	enum basis basis;
	svip_ms until, clock;
	uint64_t epoch;
	sim_us token, life;
};

enum trap_kind { TRAP_ANY, TRAP_TAKE, TRAP_DROP, TRAP_FILTER };

/* Stops or kills the process just before one of its next calls. */
struct trap {
	int calls; /* how many more of the kind, with that one; 0: no trap */
	enum trap_kind kind;
	bool kill;
	sim_us lasts;
};

/* Which Sentinel a node expects at an entry of `sentinels`: see struct identity. */
struct expected {
	uint64_t id;
	bool counts;
};

struct node {
	enum process { ENDED, RUNNING, STOPPED } process; /* a stopped one may go on */
	bool link_up;
	bool fenced;   /* the host's kernel has nftables */
	uint64_t word; /* the last yield and the last grant in one number: it changes with each */
	svip_ms promised; /* when it last yielded to a higher claim, by its own clock */
	bool was_early;   /* its last order was for a hold by consent */
	bool early;       /* take-at = "promotion" */
	bool keeps;       /* on-quorum-loss = consent */
	bool old_release; /* of svipd, which knows nothing of consent */
	bool other;       /* has another configuration: a longer lease, fewer Sentinels */
	int conf;         /* on its disk */
	/* That one is in force, or it and the next, or none, as no svipd is to run here. */
	enum { CONF_ALONE, CONF_JOINT, CONF_NONE } in_force;
	/* The mix "tangles": its file, the next configuration, its serial, core_withdraw(). */
	int file, next;
	uint64_t serial;
	bool withdrawn;
	uint32_t absent;        /* hosts that the operator has declared absent to it */
	sim_us deaf_from, deaf; /* between these it takes no step to the next configuration */
	int n_asked, asked[HOSTS_MAX]; /* hosts of Sentinels, by the core's index */
	int n_known, known[HOSTS_MAX]; /* nodes */
	int leads[HOSTS_MAX];          /* entry of `sentinels` -> who answers there */
	int counted[HOSTS_MAX];        /* the Sentinel that has counted there last */
	struct expected disk[HOSTS_MAX], ordered[HOSTS_MAX];
	bool storing;
	svip_ms lease_ms;
	svip_ms guard_ms; /* how late it lets the addresses go, at most */
	uint64_t life;
	sim_us boot; /* offset of its clock */
	int ppm;     /* error of the clock's rate */
	sim_us armed;
	sim_us mute_next; /* after its next heartbeat the others get lost, until then */
	svip_ms last_turn;
	bool in_turn; /* even while it is stopped there */
	bool send, poll, listening[HOSTS_MAX], there;
	int n_results;
	struct core_event result[16];
	int next_action; /* of the last step's */
	struct order order;
	struct trap trap;
	struct connection connection[HOSTS_MAX][CONNECTIONS];
	sim_us stalled[CONNECTIONS][2]; /* until then nothing gets through to Sentinels, or back */
	int n_inbox, inbox_max;
	struct event *inbox; /* what came while it was paused */
	struct core core;
};

/* A configuration that the operator has made. */
struct config {
	uint32_t sentinels, nodes; /* hosts */
	svip_ms lease_ms;
	svip_ms guard_ms;       /* of hosts without the packet filter */
	svip_ms guard_least_ms; /* of hosts with it */
	uint32_t absent;        /* hosts that the operator declared absent when he made it */
};

struct sim {
	/* the draw */
	uint64_t seed, rng;
	const struct mix *mix;
	int n_nodes, n_sentinels, n_hosts;
	enum fence { FENCE_LIFETIME, FENCE_NFTABLES, FENCE_AUTO } fence;
	svip_ms lease_ms, guard_ms; /* the guard of hosts without the packet filter */
	svip_ms guard_least_ms, guard_unheard_ms;
	int drift_ppm;
	sim_us down_after;
	double loss, repeat, flap, refuse, ambush, forget;
	bool releases; /* some nodes have an older svipd, now and then */
	bool jumps, slow_kernel;
	sim_us calm_at, end_at;
	int latest;
	struct config config[CONFIGS_MAX];

	/* the world */
	sim_us now;
	uint64_t order;
	int n_events, events_max;
	struct event *events;
	bool cut[HOSTS_MAX][HOSTS_MAX];
	sim_us delay_max[HOSTS_MAX][HOSTS_MAX];
	sim_us mute[HOSTS_MAX];     /* until then its heartbeats get lost */
	sim_us promoted[HOSTS_MAX]; /* when a Sentinel has made its Redis a master; 0: never */
	sim_us chosen[HOSTS_MAX];   /* when a Sentinel that chose it has reached a majority */
	sim_us blind_until;         /* no Sentinel gets an answer from any Redis */
	int served;                 /* the unchallenged master, if its process has held; or -1 */
	uint64_t served_life;
	sim_us excused_at; /* when it last held, or didn't have to */
	bool host_up[HOSTS_MAX], redis_up[HOSTS_MAX], redis_master[HOSTS_MAX];
	struct sentinel sentinel[HOSTS_MAX];
	struct kernel kernel[HOSTS_MAX];
	struct node node[HOSTS_MAX];

	/* the report */
	bool verbose;
	uint64_t hash;
	char violation[160];
	sim_us settled_at; /* from when on nothing may move without a Sentinel's word */
	int overlaps;      /* times that two hosts answered at once, excused or not */
	sim_us overlap_longest;
	sim_us overlap_since;
	sim_us dark_since, dark; /* since when nobody answers; for how long in all */
	bool beyond; /* clocks worse than is assumed: overlaps are counted, and are no violation */
	sim_us named_at; /* when a Sentinel changed its mind last */
	int early, kept; /* holds by consent; those that a majority then confirmed */
	int takes, by_yield, undecided, inherited, trapped;
};

/* queue.c */
void queue_add(struct sim *, sim_us at, struct event);
bool queue_next(struct sim *, struct event *);
void queue_fini(struct sim *);
uint64_t draw64(struct sim *);
int draw(struct sim *, int n); /* 0 … n-1 */
sim_us draw_us(struct sim *, sim_us from, sim_us to);
bool chance(struct sim *, double p);
void trace(struct sim *, uint64_t); /* into the hash */
void say(struct sim *, const char *, ...) __attribute__((format(printf, 2, 3)));

/* net.c */
bool reach(const struct sim *, int a, int b);
bool both_ways(const struct sim *, int a, int b);
sim_us net_delay(struct sim *, int from, int to);
void net_datagram(struct sim *, int from, int to, const uint8_t *bytes, size_t len);
void net_connect(struct sim *, int node, int sentinel, int connection);
void net_break(struct sim *, int node, int sentinel, int connection);
void net_send(struct sim *, int way, const struct message *);
/* Looks after the node's connections to a Sentinel, again and again; the first time at once. */
void net_watch(struct sim *, int node, int sentinel, bool first);

/* sentinel.c */
void sentinel_start(struct sim *, int i);
void sentinel_restart(struct sim *, int i);
/* a restart with what was on its disk some time ago */
void sentinel_relapse(struct sim *, int i, bool moved);
void sentinel_copy(struct sim *, int i, int from); /* a restart with another one's state */
void sentinel_restore(struct sim *); /* all, with what was on their disks at one moment */
/* after `wait` it tells its epoch to those that it reaches */
void sentinel_hello(struct sim *, int i, sim_us wait);
void sentinel_reset(struct sim *, int i); /* SENTINEL RESET */
void sentinel_abort(struct sim *, int i); /* the failover that it leads */
void sentinel_up(struct sim *, int i, bool up);
sim_us sentinel_named(const struct sim *, int i, int x); /* when it named x last; 0: never */
void sentinel_force(struct sim *, int i);                /* SENTINEL FAILOVER */
void sentinel_receive(struct sim *, const struct message *);

/* kernel.c */
sim_us kernel_when(const struct sim *, int x, svip_ms local); /* when host x's clock shows that */
svip_ms kernel_ms(const struct sim *, int x);
sim_us kernel_span(const struct sim *, int x, svip_ms from); /* real time since then */
bool kernel_answers(
    const struct sim *, int x); /* has the addresses, and lets their traffic through */
void kernel_add(struct sim *, int x, sim_us expires);
void kernel_gone(struct sim *, int x, const char *why);
void kernel_fence(struct sim *, int x); /* makes the packet filter's tables; new ones are shut */
void kernel_pass(struct sim *, int x, sim_us ends);
void kernel_shut(struct sim *, int x, const char *why);
/* From the Sentinels' last word until the named master holds, at most. */
sim_us kernel_settles_in(const struct sim *);
void kernel_boot(struct sim *, int x);                 /* nothing is left */
void kernel_freeze(struct sim *, int x, sim_us lasts); /* the whole machine */
void kernel_named(
    struct sim *, int x); /* before a Sentinel names x: that must not excuse x's hold until now */

/* vip_io.c */
void hands_start(struct sim *, int x);
void hands_hold(struct sim *, int x, uint64_t epoch, svip_ms until, enum basis);
void hands_drop(struct sim *, int x);
void hands_call(struct sim *, int x); /* the next call of the order under way */

/* node.c */
void node_start(struct sim *, int x);
void node_end(struct sim *, int x);
void node_kind(struct sim *, int x, bool fenced);
void node_resume(struct sim *, int x);
void node_post(struct sim *, int x, const struct core_event *);
void node_receive(struct sim *,
    struct event *); /* a = node, data = struct message or datagram (b = 1, n = length) */
/* the majorities that its hold rests on */
void node_lists(const struct sim *, int x, struct kernel *);
bool node_asks(const struct sim *, int x, int sentinel);
void node_change(struct sim *, int x); /* the next configuration is in force, too */
void node_absent(struct sim *, int x, uint32_t hosts);
void node_abandon(struct sim *, int); /* after core_cancel() */
void node_renumber(struct sim *, int);
void node_settle(struct sim *, int x);
void node_session(struct sim *, int x, int sentinel);
void node_look(struct sim *, int x); /* at the kernel: something has changed there */

/* change.c */
void change_prepare(struct sim *);
void change_begin(struct sim *, bool much); /* much: Sentinels and times in any case */
int change_next(const struct sim *, const struct node *);
uint64_t change_serial(const struct sim *, const struct node *); /* that it tells */
void change_judge(struct sim *);

/* promote.c */
void promote_story(struct sim *);

/* keep.c */
void keep_start(struct sim *);                /* watches liveness from now on */
void keep_outage(struct sim *, sim_us lasts); /* all Sentinels stop, or all but one */
void keep_blind(struct sim *, sim_us lasts);  /* they see the master down, and don't fail over */
void keep_story(struct sim *, int holder);

/* sentinel_restart.c */
void relapse_story(struct sim *, int master);

/* names.c */
void names_lead(struct sim *, int entry, int to, uint32_t nodes, sim_us lasts);
void names_store(struct sim *, int x); /* the daemon looks whether its disk is right */
void names_story(struct sim *, int master);

/* fault.c */
extern const struct mix fault_mixes[];
bool fault_changes(const struct mix *);  /* it changes configurations */
bool fault_promotes(const struct mix *); /* all nodes take at the promotion */
bool fault_keeps(const struct mix *);    /* all nodes keep by consent */
bool fault_names(const struct mix *);    /* about entries that lead elsewhere */
bool fault_relapses(const struct mix *); /* it is about Sentinels with old state */
void fault_start(struct sim *);
void fault_forget(struct sim *, int x); /* kills x, which has just promised something */
void fault_ambush(struct sim *);        /* a Sentinel has just switched: the worst moment */
/* a fault of the mix other than a promotion, at any host, after `wait` */
void fault_beside(struct sim *, sim_us wait, sim_us lasts);
bool fault_trap(struct sim *, int x); /* before each call; true: stopped or killed now */
/* these hosts against the rest */
void fault_part(struct sim *, uint32_t side, sim_us wait, sim_us lasts);
void fault_cut(struct sim *, int a, int b, sim_us wait, sim_us lasts); /* these two alone */
/* SENTINEL FAILOVER at each of these */
void fault_force(struct sim *, uint32_t sentinels, sim_us wait);
void fault_heal_all(struct sim *);

#endif
