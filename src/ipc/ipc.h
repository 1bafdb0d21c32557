/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What the main process and the control process exchange (doc/ARCHITECTURE.md).
 *
 * The control process sends requests, from a closed list, and waits for each reply.
 * REQUEST_SNAPSHOT asks for a snapshot of the main process's state: plain data in shared memory.
 * The main process writes it when asked, and never reads it again. Texts go the same way. The main
 * process sends notifications: what is to be stored, and that something has happened. It waits for
 * nothing.
 */
#ifndef IPC_IPC_H
#define IPC_IPC_H

#include <svip/settings.h>

#include "endpoint.h"
#include "failover/handover.h"
#include "failover/readiness.h"
#include "history.h"
#include "lock.h"
#include "moves.h"
#include "net/heartbeat_io.h"
#include "net/tls.h"
#include "os/realtime.h"
#include "os/script.h"
#include "redis/sentinel.h"
#include "slot.h"
#include "vip/selftest.h"
#include "vip/tickle.h"

enum {
	SNAPSHOT_TEXT_MAX = 1 << 20, /* bytes of a text, with its NUL: a configuration fits */
	/* instances copied per request, so that the main loop is not delayed */
	SNAPSHOT_AT_ONCE = 32,
	TICKLE_BATCH = 64,        /* tickle ACKs in one request */
	TICKLE_ROUNDS = 5,        /* of all variants for each connection, */
	TICKLE_WINDOW_MS = 30000, /* within this time after the first announcement */
};

enum ipc_request_kind {
	REQUEST_HELLO, /* from a new control process, which gets the control socket */
	/* copy the instances from `first` on. Reply: `next` */
	REQUEST_SNAPSHOT,
	/* load FILE. Reply: `busy`; if it is refused, the text says why */
	REQUEST_RELOAD,
	/* could FILE.new be loaded? With `agreed`. Reply: `joint` */
	REQUEST_FITS,
	/* text: keys by rotate_put(). They are in the key-file, and active from now on */
	REQUEST_KEYS,
	REQUEST_MAINTENANCE,   /* turn it `on` or off */
	REQUEST_AUTO_FAILOVER, /* `pause` or resume it, on all nodes */
	REQUEST_LOG,           /* log down to `level` */
	/* hand over the master of the instance `name`, with `limit_ms`, `now`, `force` and `to`.
	 * Reply: `running` */
	REQUEST_HANDOVER,
	/* copy the steps of the last handover of `name`. Reply: `running` */
	REQUEST_HANDOVER_STEPS,
	REQUEST_POLL,      /* query the Sentinels about `name` now */
	REQUEST_CHECK,     /* begin the self-test */
	REQUEST_READINESS, /* copy the readiness of `name`. With `afresh` */
	REQUEST_TICKLE,    /* send the first `count` entries of snapshot->tickle */
	REQUEST_LOSS,      /* tell `notify` that the move of `name` at `epoch` has caused `loss` */
};

/* Each kind uses only the members that its comment names. */
struct ipc_request {
	/* The reply repeats it. So the sender tells its own reply from a late one, which was meant
	 * for a process that has died. */
	unsigned id;
	enum ipc_request_kind kind;
	char name[SVIP_NAME_MAX]; /* of an instance */
	int first;                /* an instance's number */
	int level;                /* enum set_loglevel */
	int limit_ms;
	int count;
	uint64_t epoch;
	struct loss loss;
	bool agreed; /* all nodes have agreed to the file already */
	bool on;
	bool pause;
	bool now, force;
	struct svip_addr to;
	bool afresh; /* begin a new measurement */
};

struct ipc_reply {
	unsigned id;
	bool ok;
	bool busy;    /* the kernel or the disk is busy; a retry may succeed */
	bool joint;   /* the old and the new configuration would both be active for a while */
	bool running; /* a handover of the instance is under way */
	int next;     /* `first` of the request that continues the snapshot */
};

enum ipc_notification_kind {
	NOTIFICATION_NEWS,   /* the history has grown, or the self-test has ended */
	NOTIFICATION_STATUS, /* write `status` to the log */
	NOTIFICATION_STORE,  /* store the text, as `what` says; answered by struct stored */
};

/* What is stored, beside the configuration's file. */
enum store {
	STORE_SENTINELS, /* FILE.sentinels: the Sentinel id pinned for each entry of `sentinels` */
	/*
	 * FILE.inforce: the active configuration, because FILE may be edited later. It is not
	 * stored during the joint phase.
	 */
	STORE_INFORCE,
	/*
	 * a change of Sentinels, nodes, lease or guard starts; the text is the next configuration
	 */
	STORE_BEGIN,
	STORE_SETTLE,   /* the change is over; the text is the only active configuration */
	STORE_NEXT,     /* the change continues; the text replaces FILE.next */
	STORE_WITHDRAW, /* this node withdraws; the text is the configuration that it leaves */
	/* FILE.priorities: replica priorities to restore. An empty text removes the file */
	STORE_PRIORITIES,
};

struct ipc_notification {
	enum ipc_notification_kind kind;
	enum store what;
	size_t len;
};

struct stored {
	int error; /* 0: it is stored; else perhaps not */
	char why[512];
};

/* Settings and their instances, in one piece. */
struct snapshot_settings {
	struct settings set; /* snapshot_settings() points its `instance` to the array below */
	struct set_instance instance[SVIP_INSTANCES_MAX];
	struct svip_addr address[SVIP_INSTANCES_MAX * SVIP_ADDRESSES_MAX];
};

/* Copies settings into a snapshot. `instance` is their array of instances. *n_copied is the number
 * of instances in the previous copy, so that the passwords of those that are gone can be wiped. */
static inline void
snapshot_settings(struct snapshot_settings *to, const struct settings *set,
    const struct set_instance *instance, int *n_copied)
{
	to->set = *set;
	to->set.instance = to->instance;
	settings_instances(to->instance, to->address, instance, set->n_instances);
	for (int i = set->n_instances; i < *n_copied; i++)
		explicit_bzero(&to->instance[i].redis_auth, sizeof(to->instance[i].redis_auth));
	*n_copied = set->n_instances;
}

struct snapshot {
	struct lock line; /* the control process and its jobs send one request at a time */
	unsigned last_request;
	/* Of each node, written with each heartbeat and each snapshot: */
	struct snapshot_node {
		bool heard;
		uint64_t serial;
		uint64_t incarnation; /* of its process; 0: not known */
		/* of a newer process, heard, but not yet proven alive; 0: none */
		uint64_t successor;
		uint32_t version; /* of a peer's svipd, as in heartbeats */
	} node[SVIP_NODES_MAX];
	bool two; /* two configurations are active (the joint phase) */
	/* What `made` would be in a new snapshot; written in each loop iteration */
	_Atomic unsigned settings_made;
	struct endpoints endpoints; /* written when they change */
	struct moves moves;         /* written as they happen */

	/* For REQUEST_SNAPSHOT: */
	pid_t pid; /* of the main process */
	enum set_loglevel level;
	/* changes when instances come or go, or the settings change */
	unsigned made;
	struct snapshot_settings active, next; /* next: only during the joint phase */
	struct core core;
	struct slot slot[SVIP_INSTANCES_MAX];
	struct trouble none, trouble[SVIP_INSTANCES_MAX]; /* the slots point there */
	struct history history;
	/* From the I/O modules: */
	struct sentinel_status sentinel[SVIP_SENTINELS_MAX];
	/* why a Sentinel would refuse a new connection; empty: it wouldn't, or wasn't asked */
	char sentinel_login[SVIP_SENTINELS_MAX][SVIP_TEXT_MAX];
	enum conn_error sentinel_login_code[SVIP_SENTINELS_MAX];
	/* of cert-file, of each Sentinel, and of each instance's local Redis */
	struct tls_expiry own_expiry, sentinel_expiry[SVIP_SENTINELS_MAX];
	struct tls_expiry redis_expiry[SVIP_INSTANCES_MAX];
	struct sentinel_ping ping[SVIP_INSTANCES_MAX][SVIP_SENTINELS_MAX];
	struct heartbeat_io_counters heartbeats;
	struct script_counts scripts;
	int scripts_queued;
	/* a key whose value in FILE is not the active one; NULL: none */
	const char *file_what;
	uint32_t file_missing; /* FILE waits until these nodes (a bit each) have it, too */
	char disk_error[SVIP_TEXT_MAX * 2]; /* why the disk blocks a change; "": it does not */
	struct selftest selftest;
	struct realtime steady;
	bool fenced, fence_translated, tracks_connections;
	bool fence_balanced; /* the kernel has the rules of fenced-port and fence-action */
	bool away;           /* no interface has this node's address */
	int n_translated;
	struct handover handover;           /* REQUEST_HANDOVER_STEPS */
	struct readiness readiness;         /* REQUEST_READINESS */
	char text[SNAPSHOT_TEXT_MAX];       /* of a request or a reply */
	char store_text[SNAPSHOT_TEXT_MAX]; /* of NOTIFICATION_STORE */
	struct tickle tickle[TICKLE_BATCH]; /* REQUEST_TICKLE */
};

#endif
