/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The decision core: it takes timestamped events and returns actions. It uses no I/O, clock, heap
 * or log.
 *
 * struct core is plain data without pointers, so it can be copied, compared, hashed and replayed.
 * The rules are in doc/SAFETY.md, and the arithmetic is in src/core/lease.c.
 *
 * A Sentinel "names" a node if it reports that node's Redis as master. It "confirms" the node if it
 * also does not consider that Redis down.
 */
#ifndef SVIP_CORE_H
#define SVIP_CORE_H

#include <svip/heartbeat.h>
#include <svip/types.h>

enum core_state { CORE_INIT, CORE_BACKUP, CORE_WAITING, CORE_MASTER, CORE_FAULT };

/* Why an instance is in its state. The log, JSON, scripts and metrics use the same codes. */
enum core_reason {
	WHY_STARTING,    /* the kernel or a majority of the Sentinels has not been heard yet */
	WHY_NO_QUORUM,   /* fewer than a majority of the Sentinels answer */
	WHY_SPLIT,       /* they answer, but no majority names one node at one epoch */
	WHY_OTHER_NAMED, /* a majority names another node */
	WHY_MASTER_DOWN, /* this node is named, but Sentinels see its Redis down */
	WHY_LEASE_RUNS,  /* named; the previous holder's lease may still run */
	/* named, but by Sentinels that have just started and may have old state */
	WHY_SENTINELS_NEW,
	WHY_NEWER_EPOCH, /* a Sentinel or a peer has shown a newer epoch */
	WHY_PROMISED,    /* yielded to a claim at this epoch or a later one */
	/* has granted consent to another node, which may still hold */
	WHY_GRANTED,
	WHY_TAKING,           /* the kernel has been asked to add the addresses */
	WHY_QUORUM_CONFIRMED, /* holding: older leases have run out */
	WHY_ALL_YIELDED,      /* holding: every other node has said that it holds nothing */
	WHY_ALL_GRANTED,      /* holding by everybody's consent, until a majority names this node */
	/* holding: continues the unexpired lease of a previous svipd on this host */
	WHY_TAKEN_OVER,
	WHY_QUORUM_LOST_HELD, /* holding without a lease, because on-quorum-loss = hold */
	WHY_LEASE_EXPIRED,    /* released: no majority has confirmed this node recently */
	WHY_PEER_NEWER,       /* released: a peer holds or claims at a newer epoch */
	/* released: another node was promoted, and all other nodes have granted its request */
	WHY_ASKED,
	WHY_CLOCK_JUMP,       /* released: the clock was stepped, or the process was suspended */
	WHY_REDIS_NOT_MASTER, /* the local Redis does not say that it is a master */
	WHY_REDIS_GONE,       /* released: the local Redis is certainly gone */
	WHY_LINK_DOWN,        /* interface down or gone */
	WHY_ADDRESS_REFUSED,  /* the kernel would not add an address */
	WHY_ADDRESS_STUCK,    /* the kernel would not remove an address */
	WHY_CONFIG_MISMATCH,  /* a peer's safety-relevant settings differ */
	/* `nodes` is being changed, and this node is not in both the old and the new list */
	WHY_NOT_MEMBER,
	/* this node's guard is longer than its peers assume, and not all have received it yet */
	WHY_GUARD_UNKNOWN,
	/* a peer holds at the same epoch: both nodes identify themselves as the same master */
	WHY_TWIN,
	/* another host answers for an address, and the configuration says to yield */
	WHY_CONFLICT,
	WHY_MAINTENANCE,
	WHY_STOPPING,
	WHY_CONSENT,         /* holding without a lease, by the consent of all other nodes */
	WHY_CONSENT_REFUSED, /* released: another node refuses that consent */
	WHY_REASONS          /* the number of reasons */
};

const char *core_state_word(enum core_state);   /* "init", "backup", … */
const char *core_reason_word(enum core_reason); /* "lease-expired", … */

/* Returns true if the reason means that the node holds indefinitely without a majority. */
static inline bool
core_unconfirmed(enum core_reason why)
{
	return why == WHY_QUORUM_LOST_HELD || why == WHY_CONSENT;
}

/* ---- configuration ---- */

/* How late a node may release its addresses after the end of its lease. */
struct core_guards {
	svip_ms own_ms;     /* this node's guard, which its heartbeats advertise */
	svip_ms least_ms;   /* the smallest guard assumed of any node; <= own_ms */
	svip_ms unheard_ms; /* assumed of a node that has not been heard; >= least_ms */
};

/* The settings that determine how long a lease can last; see lease_wait(). */
struct core_terms {
	svip_ms lease_ms;
	struct core_guards guard;
	int drift_ppm; /* bound of a clock's rate error, parts per million */
};

struct core_conf {
	struct core_terms terms;
	svip_ms heartbeat_ms;
	int n_sentinels, n_nodes, self;
	/* At most one is set; with neither, the node releases. */
	bool hold_on_quorum_loss, consent_on_quorum_loss;
	bool observe;
	/* this node is only in the next configuration: core_change() follows at once */
	bool joining;
	uint64_t cluster;
	uint64_t incarnation; /* random, not 0 */
	uint64_t seed;        /* for claim ids */
	uint32_t version;
	uint64_t serial;
	uint8_t digest_safety[SVIP_DIGEST_LEN], digest_all[SVIP_DIGEST_LEN];
	uint8_t node[SVIP_NODES_MAX][16]; /* node addresses, in the form that heartbeats use */
	/* a hash of each entry of `sentinels`, which is the same on all nodes */
	uint64_t entry[SVIP_SENTINELS_MAX];
};

/* ---- facts ---- */

/* One Sentinel's report about one instance, from one poll. */
struct view {
	svip_ms asked;   /* the time just before the query was sent, rounded down */
	svip_ms heard;   /* when the reply arrived, rounded up; set by the core */
	svip_ms since;   /* set by the core: `heard` of the first view with this master and epoch */
	uint64_t epoch;  /* config-epoch */
	uint64_t master; /* set by the core: svip_host_id() of the master that it reports */
	bool valid;      /* false: nothing usable has been heard since the start */
	bool me;         /* the Sentinel names this node's Redis */
	bool down;       /* s_down or o_down, and SENTINEL MASTER has the same address */
	bool failing;    /* that Sentinel is failing over, and hasn't named a new master yet */
	/*
	 * The Sentinel's process started at this time or earlier. SVIP_NEVER means that this reply
	 * must not count. The core sets SVIP_LONG_AGO once the start is too long ago to matter.
	 */
	svip_ms alive;
};

/* An event about one instance from a Sentinel's pub/sub stream. Events arrive in order. */
enum sentinel_news {
	NEWS_SWITCH,   /* +switch-master, or +promoted-slave on the leader */
	NEWS_CLEARED,  /* -sdown of the master */
	NEWS_RESET,    /* +reset-master, or the master was removed or monitored again */
	NEWS_TRIES,    /* +try-failover: wants to fail over, or has been told to */
	NEWS_ELECTED,  /* +elected-leader: this Sentinel will lead the failover */
	NEWS_ABORTED,  /* -failover-abort-…: the master stays the same */
	NEWS_OTHER,    /* any other event about this instance; only triggers a poll */
	NEWS_SELECTED, /* +selected-slave: the leader has chosen the new master */
};

enum core_event_kind {
	EV_TICK, /* only time has passed */
	/* instance, sentinel, view (except the fields that the core sets), to = its master */
	EV_VIEW,
	/* instance, sentinel, news; yes = the new master is this node's Redis */
	EV_NEWS,
	/* instance, sentinel, yes: the reply to ACT_QUORUM, which may never come */
	EV_QUORUM,
	EV_LISTENING, /* sentinel: subscribed to its events from now on */
	/*
	 * sentinel, asked: the PING sent at `asked` on the event connection was answered, so all
	 * earlier events have been received.
	 */
	EV_PONG,
	/* sentinel, id: the reply to SENTINEL MYID; precedes that Sentinel's first view */
	EV_IDENTITY,
	EV_STORED,  /* sentinel, id: the caller has stored this id, or has failed to */
	EV_SESSION, /* sentinel: one of its connections was lost (or is new) */
	/*
	 * instance, asked, yes, error: the local Redis's role. `yes` alone means master, and
	 * neither means not a master. `error` alone means that the role is unknown. Both mean that
	 * Redis refuses the query (because of a password, or too many clients).
	 */
	EV_ROLE,
	/*
	 * instance: the local Redis is certainly gone. The node releases, and does not acquire
	 * again until an EV_ROLE has `yes` set.
	 */
	EV_GONE,
	EV_LINK,    /* instance, yes = interface there, up and running */
	EV_HELD,    /* instance: the kernel has confirmed all addresses */
	EV_REFUSED, /* instance, error: the kernel refused; none of the addresses is there */
	EV_CLEAR,   /* instance: the kernel has confirmed that none of the addresses is there */
	EV_STUCK,   /* instance, error: the kernel refused to remove; they may be there */
	/*
	 * instance, epoch, until, yes: replaces EV_CLEAR at startup if the kernel has all addresses
	 * and a dead svipd on this host held them. Its hold was at `epoch` and ends at `until`; yes
	 * = it held by consent.
	 */
	EV_INHERIT,
	/* instance: a held address has disappeared (it was removed, or its lifetime ended) */
	EV_LOST,
	EV_HEARTBEAT, /* hb: authenticated, of this cluster; not yet checked for freshness */
	EV_UNKNOWN,   /* peer: a datagram from its address that could not be authenticated */
	EV_JUMP,      /* the clock was stepped, or the event loop slept too long */
	/* instance, yes = the local Redis has paused writes, as ACT_WRITES asked */
	EV_WRITES,
	EV_MAINTENANCE, /* yes = on */
	/* instance, yes = this node conducts a handover: it grants no promotion meanwhile */
	EV_HANDOVER,
	/*
	 * instance: another host answers for one of the addresses; yes = this node should give way
	 * to it. Posted at most once a second.
	 */
	EV_CONFLICT,
	EV_FORGET, /* instance: release it permanently; core_remove() follows */
	EV_STOP,   /* release all instances */
};

struct core_event {
	enum core_event_kind kind;
	int instance, sentinel, peer; /* as the kind says; otherwise 0 */
	bool yes;
	int error; /* positive errno */
	svip_ms asked, until;
	uint64_t epoch, id;
	enum sentinel_news news;
	struct svip_host to;
	struct view view;
	const struct heartbeat *hb; /* the core does not keep this pointer */
};

/* ---- decisions ---- */

enum core_action_kind {
	/*
	 * instance, until: add or keep all addresses until that time. The kernel must fence them
	 * soon afterwards, without help from svipd.
	 */
	ACT_HOLD,
	/* instance: stop announcing, then remove all addresses; answer EV_CLEAR or EV_STUCK */
	ACT_DROP,
	ACT_ANNOUNCE, /* instance: start a burst of announcements */
	ACT_POLL,     /* instance: ask Sentinels and the local Redis now, if they may have news */
	ACT_SEND,     /* instance: send a heartbeat with this instance now */
	/*
	 * instance, from, to, reason, until: report a state change to the log, history and scripts.
	 * `until` is how many ms the state `from` lasted. If from == to, the node has started or
	 * stopped holding without a majority.
	 */
	ACT_STATE,
	/*
	 * instance, until: pause writes on the local Redis until then; SVIP_LONG_AGO resumes them
	 */
	ACT_WRITES,
	/*
	 * instance, sentinel: ask that Sentinel whether it can reach a majority, for take-at =
	 * "promotion". The reply is EV_QUORUM.
	 */
	ACT_QUORUM,
	ACT_VOID, /* instance: warn that a promise was cancelled because the Sentinels were reset */
};

struct core_action {
	uint8_t kind, from, to, reason, sentinel; /* as the kind says; otherwise 0 */
	int16_t instance;
	svip_ms until; /* a time, or with ACT_STATE a duration */
};

enum { CORE_ACTIONS_MAX = 12 * SVIP_INSTANCES_MAX + 64 };

struct core_actions {
	int n;
	struct core_action a[CORE_ACTIONS_MAX];
};

/* ---- state (read it freely; only src/core writes it) ---- */

/* Which Sentinel an entry of `sentinels` leads to: src/core/identity.c */
struct identity {
	uint64_t entry;
	uint64_t id;   /* the Sentinel id pinned for this entry; 0: none is known yet */
	bool stored;   /* on the disk */
	bool seen;     /* it has replied to this process; advertised only if stored and seen */
	bool counts;   /* all nodes have pinned the same id, as far as is known */
	svip_ms since; /* when id was set; earlier reports from peers are ignored */
	svip_ms alive; /* treat it as started at this time; SVIP_LONG_AGO: use its real start */
};

/* What establishes a Sentinel's cut-off time, d_i: see src/core/evidence.c. */
struct evidence {
	/*
	 * When the first view arrived in which the Sentinel sees another node's master down. Reset
	 * to SVIP_NEVER by any sign that it may have confirmed another node since.
	 */
	svip_ms down;
	svip_ms doubt; /* when the last such sign arrived on its event stream */
	svip_ms since; /* the cut-off time d_i; SVIP_NEVER: it does not name this node */
	uint64_t since_epoch;
	svip_ms named; /* like `since`, but also by views that don't count yet */
};

enum core_kernel {
	KERNEL_UNKNOWN,
	KERNEL_CLEAR,
	KERNEL_ADDING,
	KERNEL_HELD,
	KERNEL_REMOVING,
	KERNEL_STUCK
};

/* What a peer said about an instance. */
struct peer_instance {
	bool known;
	uint8_t state;
	bool holding;
	uint64_t hold_epoch;
	uint32_t lease_left_ms;
	uint64_t claim_epoch, claim_id;
	uint64_t yield_epoch, yield_id;
	uint64_t want_epoch, want_id; /* its request for consent; id 0: none */
	bool want_all;                /* every node that does not hold has granted the request */
	bool want_keep;    /* the request is to keep the addresses, not for a promotion */
	uint64_t grant_id; /* the request that it has answered */
	bool refuses;      /* its answer to grant_id is a refusal */
	svip_ms released;  /* when it was last heard to release; 0: never */
};

/* Holds by the consent of all other nodes: src/core/consent.c */
struct consent {
	bool named; /* this node is the one that a majority named last */
	uint64_t named_epoch;

	/* the Sentinel that was elected for a failover; -1: none, or it has given up */
	int leader;
	bool chosen; /* the leader has chosen this node's Redis */
	svip_ms chosen_at;
	bool quorum;    /* the leader reaches a majority */
	uint64_t epoch; /* a lower bound of the failover's epoch */

	uint64_t id;      /* of this node's request; 0: none */
	bool keep;        /* the request is to keep the addresses, not for a promotion */
	svip_ms asked;    /* the time just before the request was first sent */
	svip_ms until;    /* asked + lease: when a hold based on this request ends */
	uint32_t granted; /* one bit for each node that has granted */
	uint32_t refused; /* likewise for refusals; a bit stays until that node grants */
	bool all;         /* last value sent to peers: every node that does not hold has granted */
	svip_ms next, step; /* when to repeat the request, and the current interval */

	bool holds;   /* this node holds, or is adding the addresses, without a lease */
	bool ordered; /* lease_end is based on consent; a lease may also still be valid */

	uint64_t given;       /* the request of another node that it has answered last; 0: none */
	bool refuses;         /* this node's answer to `given` is a refusal */
	uint64_t given_epoch; /* the epoch of the last request that this node granted */
	/* After a grant, this node must not acquire by waiting until then. Never shortened. */
	svip_ms bar;
};

enum {
	/*
	 * An address conflict counts only if it is seen CORE_FOREIGN_MAX times, at least a second
	 * apart, within CORE_FOREIGN_WITHIN_MS. Fewer may be stray packets from the last holder.
	 */
	CORE_FOREIGN_MAX = 3,
	CORE_FOREIGN_WITHIN_MS = 5000,
	/* A conflict is over when it has not been seen for this long. */
	CORE_CONFLICT_QUIET_MS = 30000,
};

struct instance {
	bool used; /* false: this slot is free */
	uint64_t id;
	struct view view[SVIP_SENTINELS_MAX];
	struct evidence evidence[SVIP_SENTINELS_MAX];
	struct peer_instance peer[SVIP_NODES_MAX];

	bool role_master; /* the local Redis last reported that it is a master */
	/* It last reported another role, or is not running. A timeout does not set this. */
	bool role_other;
	bool role_refused;  /* it refuses to report its role, so the Sentinels' reports suffice */
	svip_ms role_asked; /* SVIP_LONG_AGO: none yet */
	bool redis_gone;    /* from EV_GONE until Redis is a master again, or refuses to say */
	bool link_up;
	bool handover; /* EV_HANDOVER */
	enum core_kernel kernel;
	int error;        /* errno of the kernel's last refusal */
	svip_ms retry_at; /* after a refusal, the earliest time to try again */

	uint64_t hold_epoch; /* while ADDING, HELD, REMOVING or STUCK */
	svip_ms lease_end;   /* when the hold ends, as last sent to the kernel */
	bool has_held;       /* this process has held the addresses, most recently at held_epoch */
	uint64_t held_epoch;
	/* end of a lease from a dead svipd on this host, or from before core_change();
	 * SVIP_LONG_AGO: none */
	svip_ms inherited;
	enum core_reason take_reason; /* while ADDING or HELD */
	enum core_reason drop_reason; /* while REMOVING */
	/* when an address conflict was last seen, oldest first; SVIP_LONG_AGO: unused */
	svip_ms foreign[CORE_FOREIGN_MAX];
	/* Gives way to a conflicting host until then; SVIP_LONG_AGO: none. */
	svip_ms conflict_until;
	/* views asked before this don't count (the clocks jumped, or core_settle()) */
	svip_ms earn_after;

	svip_ms named_since; /* since when a majority confirms this node; SVIP_NEVER: it does not */
	uint64_t claim_epoch, claim_id; /* id 0: none */
	svip_ms claim_next;             /* when to repeat the claim */
	svip_ms claim_step;
	uint32_t yields;    /* bit per node: has yielded to this claim */
	svip_ms claim_made; /* when the current claim was first made */
	/* claim_made of the last claim that all have yielded to; SVIP_LONG_AGO: none */
	svip_ms agreed;

	struct consent consent;

	/* promised: never to hold at an epoch below this; 0: nothing promised */
	uint64_t floor;
	bool forgotten;                 /* EV_FORGET: never to be taken again */
	uint64_t yield_epoch, yield_id; /* the claim last yielded to; id 0: none */
	/* when this node last yielded; earlier cut-off times (d_i) no longer count */
	svip_ms yielded;
	/* writes are paused until then; SVIP_LONG_AGO: they are not paused */
	svip_ms writes_until;
	bool writes_wait; /* Redis has confirmed the pause */
	int writes_for;   /* the Sentinel whose failover caused the pause */
	/*
	 * A failover away from this node may be running until moves_until. moves_from is the value
	 * of hold_epoch when that failover was reported.
	 */
	svip_ms moves_until;
	uint64_t moves_from;

	/*
	 * since when a majority's reports would void the promise (claim_void()); SVIP_NEVER: not
	 * now
	 */
	svip_ms below_since;

	enum core_state state;
	enum core_reason reason;
	svip_ms since; /* when the current state was entered */
};

enum core_peer_state { PEER_SILENT, PEER_UNKNOWN, PEER_ALIVE };
enum core_peer_config { CONFIG_SAME, CONFIG_DIFFERS, CONFIG_UNSAFE };

enum { CORE_RETIRED_MAX = 4 };

struct peer {
	uint64_t incarnation; /* of its established process, which has echoed this one; 0: none */
	uint64_t sequence;    /* of the last datagram accepted from it */
	uint64_t sent_us;     /* that datagram's own time stamp, to be echoed */
	uint64_t heard_us;    /* when that datagram was heard, by this node's clock */
	/* The same four values for a new process of the peer, which is not established yet. */
	uint64_t cand_incarnation, cand_sequence, cand_sent_us, cand_heard_us;
	uint64_t retired[CORE_RETIRED_MAX];
	int retired_next;
	svip_ms heard; /* last accepted datagram; SVIP_LONG_AGO: none */
	/* when it last echoed this process freshly; SVIP_LONG_AGO: never */
	svip_ms echoed;
	uint64_t echo_us; /* stamp of this process's latest datagram that it has echoed */
	svip_ms unknown;  /* last datagram from it that failed authentication */
	uint32_t rtt_us;
	uint32_t version;
	uint64_t serial;
	uint32_t lease_ms, guard_ms;
	bool joint;
	uint8_t digest_next[SVIP_DIGEST_LEN];
	/*
	 * While this node is joint: since when the peer is known to have left the old
	 * configuration. SVIP_NEVER if that is not known.
	 */
	svip_ms joined;
	uint32_t cand_guard_ms; /* the largest guard advertised by a process not yet established */
	uint8_t digest_safety[SVIP_DIGEST_LEN], digest_all[SVIP_DIGEST_LEN];
	enum core_peer_config config;
	bool heard_config; /* `config` is from an established peer */
	bool maintenance, observe, leaving;
	uint64_t refused_count; /* replayed, stale or out of order */
	/* The Sentinel id that it advertises for each entry; 0: none. */
	uint64_t who[SVIP_SENTINELS_MAX];
	uint64_t file; /* the value that the peer passed to core_file() */
};

/*
 * The next configuration, for core_change(). Current Sentinels and nodes keep their indexes, and
 * new ones are appended.
 */
struct core_next {
	struct core_terms terms;
	int n_sentinels, n_nodes;  /* of both configurations together */
	uint32_t sentinels, nodes; /* one bit for each member of the next configuration */
	uint64_t serial;           /* greater than the current serial */
	uint8_t digest_safety[SVIP_DIGEST_LEN], digest_all[SVIP_DIGEST_LEN];
	uint8_t node[SVIP_NODES_MAX][16];   /* only those of new nodes are read */
	uint64_t entry[SVIP_SENTINELS_MAX]; /* only those of new Sentinels are read */
};

/* How a change that cannot finish is left: core_cancel(). */
enum core_cancel { CORE_CANCEL_NO, CORE_CANCEL_RETURN, CORE_CANCEL_WITHDRAW };

enum { CORE_ABANDONS_SINCE = 0 << 16 | 3 << 8 | 0 }; /* earlier releases never leave a change */

/*
 * The state while both configurations are active. Meanwhile core.conf has the smaller lease and
 * guards, and the Sentinels and nodes of both configurations.
 */
struct core_joint {
	bool on;
	svip_ms since;  /* when the change began or was renumbered, or of the last core_absent() */
	uint32_t nodes; /* one bit for each node of the old configuration */
	/* nodes that core_absent() has named, until they are heard; also when not joint */
	uint32_t absent;
	/* The larger values of both configurations, which peers may be using. */
	struct core_terms terms;
	struct core_next next;
	struct core_terms old_terms;
	enum core_cancel cancelled;
	bool withdrawn; /* holds nothing until core_settle() */
};

enum { CORE_ID_FILTER_BITS = 1 << 16 };

struct core {
	struct core_conf conf;
	uint64_t rng;
	uint64_t sequence; /* last one used in a heartbeat */
	svip_ms started;
	svip_ms listening[SVIP_SENTINELS_MAX]; /* subscribed since; SVIP_NEVER: not */
	struct identity who[SVIP_SENTINELS_MAX];
	uint64_t file;      /* set by core_file() */
	unsigned next_word; /* which extension field (struct hb_word) to send next */
	svip_ms words_at;   /* no extension fields are sent before this time */
	struct peer peer[SVIP_NODES_MAX];
	bool maintenance, stopping;
	/* Bit masks of Sentinels: the active list, and the next one while joint. */
	uint32_t list[2];
	int n_lists;
	struct core_joint joint;
	svip_ms next_due;
	int end; /* all instance indexes are below this */
	/*
	 * One bit for the low bits of each id that was ever added. Many ids in heartbeats are those
	 * of other records, and this rules nearly all of them out without a search.
	 */
	uint8_t id_filter[CORE_ID_FILTER_BITS / 8];
	svip_ms due[SVIP_INSTANCES_MAX];
	struct instance inst[SVIP_INSTANCES_MAX]; /* see CORE_EACH() */
	/*
	 * The master that each view reports, for display only. Each Sentinel has its own row, so
	 * the pages of unused rows are never touched.
	 */
	struct svip_host master[SVIP_SENTINELS_MAX][SVIP_INSTANCES_MAX];
};

/* Returns the index of the next instance after i, or -1. Pass -1 to get the first. */
static inline int
core_after(const struct core *c, int i)
{
	while (++i < c->end) {
		if (c->inst[i].used)
			return i;
	}
	return -1;
}

/*
 * Iterates over the indexes of all instances. An instance keeps its index until it is removed;
 * after that the index may be reused.
 */
#define CORE_EACH(i, c) for (int i = core_after((c), -1); i != -1; i = core_after((c), i))

/*
 * Returns true if the kernel has confirmed that this node has the instance's addresses. Always
 * false with `observe`, which only pretends to hold.
 */
static inline bool
core_holds(const struct core *c, const struct instance *in)
{
	return in->kernel == KERNEL_HELD && !c->conf.observe;
}

/*
 * Returns true if the hold is based on consent. A restarted svipd must not treat such a hold as a
 * lease.
 */
static inline bool
core_by_consent(const struct instance *in)
{
	return in->consent.holds || in->consent.ordered;
}

/* Initialises the core at `now`. Add instances with core_add(). */
void core_init(struct core *, const struct core_conf *, svip_ms now);

/*
 * Handles one event, after first checking every lease and timer that is due at `now`. Appends
 * actions to *out. The caller executes them in order, and posts their results as events. `now` must
 * never decrease. now_us is the same instant in microseconds, and is used only for heartbeats.
 */
void core_step(struct core *, const struct core_event *, svip_ms now, uint64_t now_us,
    struct core_actions *out);

/*
 * Restores the Sentinel id that a previous svipd on this host pinned for an entry, and whether the
 * entry counted. Call it before the entry's first event.
 */
void core_identity(struct core *, int sentinel, uint64_t id, bool counts);

/*
 * Sets the number that heartbeats advertise for a pending configuration file, or 0 for none. A file
 * is pending if its safety-relevant settings differ from the active ones and it waits until all
 * nodes have it. The number identifies those settings.
 */
void core_file(struct core *, uint64_t);

/* Returns when the caller must post the next EV_TICK, or SVIP_NEVER. */
svip_ms core_deadline(const struct core *);

/*
 * Applies a configuration change that needs no core_change(): sets the serial and digests, and
 * compares the peers' configurations again. Must not be called while joint.
 */
void core_config(struct core *, uint64_t serial, const uint8_t safety[SVIP_DIGEST_LEN],
    const uint8_t all[SVIP_DIGEST_LEN], svip_ms now, struct core_actions *out);

/*
 * These change the configuration in three phases: old, joint, new (doc/SAFETY.md, "Changes").
 *
 * core_change() makes both configurations active. The caller must have stored that step first.
 * After a restart it calls core_init() with the old configuration, and core_change() again. From
 * then on the caller must poll all n_sentinels, and fence within the smaller guard.
 *
 * core_absent() records an operator's assertion that svipd is not running on these nodes, and will
 * run there only with the next configuration. Their last heartbeats stop counting when their leases
 * have expired. If the change needs no core_change(), call it after core_config().
 *
 * core_change_at() returns when core_settle() may be called; any event can change the result. It
 * returns SVIP_NEVER while some node may still have only the old configuration. It also does if
 * this node is not in the next configuration; the node then stays joint and holds nothing.
 *
 * core_settle() makes the next configuration the only active one. The caller must have stored that
 * step first. Removed Sentinels and nodes give up their indexes, and the others move down in order.
 * Later events must use the new indexes.
 */
void core_change(struct core *, const struct core_next *, svip_ms now, struct core_actions *out);
void core_absent(struct core *, uint32_t nodes, svip_ms now);
svip_ms core_change_at(const struct core *);
void core_settle(struct core *, svip_ms now, struct core_actions *out);

/*
 * These get a node out of a change that cannot finish (doc/SAFETY.md, "Changes").
 *
 * core_renumber() continues the change under a greater serial. The peers must report again, at that
 * serial.
 *
 * core_cancel() returns true if the next configuration may be dropped; the change then never
 * settles. It does not wait for the nodes in `skip`: either they have never run, or the change that
 * follows a withdrawal waits for them. The caller stores the step and then calls core_abandon().
 * For CORE_CANCEL_WITHDRAW it does so between core_withdraw() and core_change().
 *
 * core_withdraw() releases everything, and the node holds nothing until core_settle(). It may then
 * change to any configuration, even its current one. The caller must have stored the step.
 *
 * core_abandon() ends the joint phase like core_settle(), but keeps the old configuration.
 */
void core_renumber(struct core *, uint64_t serial, svip_ms now);
bool core_cancel(struct core *, enum core_cancel, uint32_t skip, svip_ms now);
void core_withdraw(struct core *, svip_ms now, struct core_actions *out);
void core_abandon(struct core *, svip_ms now, struct core_actions *out);

/*
 * core_add() adds an instance and returns its index, the lowest that is free.
 *
 * core_remove() removes an instance after EV_FORGET. That is safe even if the kernel still has an
 * address (EV_STUCK): the core never yields for an unknown instance, so no peer relies on the
 * address being gone.
 */
int core_add(struct core *, uint64_t id, svip_ms now);
void core_remove(struct core *, int instance);

/* Returns the instance's index, or -1. The search starts at `from`. */
int core_find(const struct core *, uint64_t id, int from);

/*
 * Fills a heartbeat with the node's own fields and as many instances as fit, starting at `first`.
 * Uses one sequence number. Returns `first` for the next heartbeat, or c->end if none is needed.
 */
int core_heartbeat(struct core *, int first, svip_ms now, uint64_t now_us, struct heartbeat *);

/* ---- queries, for status and why ---- */

int core_majority(const struct core *); /* returns how many Sentinels are a majority */
/* Returns true if the view's query was sent within the last lease, and not before earn_after. */
bool core_fresh(const struct core *, const struct instance *, const struct view *, svip_ms now);
/*
 * Returns the largest number of Sentinels that confirm this node at one epoch. Stores that epoch in
 * *epoch, or 0 if there is none.
 */
int core_confirmations(const struct core *, int instance, svip_ms now, uint64_t *epoch);
/* Returns when all leases from before this epoch will have expired, or SVIP_NEVER if unknown. */
svip_ms core_free_at(const struct core *, int instance, uint64_t epoch, svip_ms now);
enum core_peer_state core_peer_state(const struct core *, int peer, svip_ms now);
bool core_peer_two_way(const struct core *, int peer, svip_ms now);
/*
 * Returns a bit mask of the peers that cannot consent to this node keeping an address, because
 * heartbeats do not pass both ways or because their version is too old.
 */
uint32_t core_consent_unable(const struct core *, svip_ms now);
/* Returns the index of the node that holds the instance as far as this one knows, or -1. */
int core_holder(const struct core *, int instance, svip_ms now);
/*
 * Returns true if replies from this entry of `sentinels` count, because all nodes reach the same
 * Sentinel there as far as is known.
 */
bool core_identity_counts(const struct core *, int sentinel);
/*
 * Returns a bit mask of the peers that have not yet advertised the same Sentinel id for this entry
 * of `sentinels`.
 */
uint32_t core_identity_missing(const struct core *, int sentinel);
/* Returns true if a peer advertises a different Sentinel id for this entry. */
bool core_identity_contradicted(const struct core *, int sentinel);
/* Returns how many Sentinels have a view for which core_fresh() is true. */
int core_sentinels_fresh(const struct core *, int instance, svip_ms now);

#endif
