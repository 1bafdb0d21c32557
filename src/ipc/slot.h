/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * An instance's settings and status outside the core, as plain data.
 */
#ifndef IPC_SLOT_H
#define IPC_SLOT_H

#include <stdio.h>
#include <string.h>
#include <svip/core.h>
#include <svip/settings.h>

#include "client_status.h"
#include "failover/dataset.h"
#include "failover/followup.h"
#include "failover/trigger.h"
#include "failover/write_guard.h"
#include "max_loss_status.h"
#include "mover_status.h"
#include "net/conn_error.h"
#include "os/log.h"
#include "readiness_status.h"
#include "track_status.h"
#include "util/text.h"

/* Anomalies among the replicas that Sentinel lists (monitor/listing.c). */
struct listing {
	svip_ms next;        /* when to look again */
	unsigned turn;       /* which Sentinel is asked */
	int virtual_at;      /* the Sentinel that listed trouble.virtual */
	uint16_t other_port; /* of a replica at this node's address; 0: there is none */
	int absent;          /* consecutive checks that did not find the local Redis listed */
	int dead, dead_at;   /* the most dead replicas that a Sentinel lists, and which one */
};

/* Why a host name that Sentinel reports does not identify the local Redis. */
enum name_fault {
	NAME_FINE,
	NAME_VIRTUAL,     /* it resolves to a virtual address */
	NAME_LOOPBACK,    /* it resolves only to loopback addresses */
	NAME_SHARED,      /* it resolves to this host and to another one */
	NAME_OTHER_REDIS, /* it resolves to this host, but Sentinel reports another run id */
};

/* Host names that Sentinel reports (node/redis.c, monitor/named_master.c). */
struct slot_names {
	enum name_fault fault; /* of trouble.name */
	svip_ms fault_until;   /* it is over then, unless it is found again */
	uint64_t master;       /* svip_host_id() of a master whose name resolves to a node; or 0 */
	struct svip_addr node; /* that node */
};

/* auto-failover (monitor/auto_failover.c) */
struct auto_failover {
	struct trigger trigger;
	struct write_guard guard;
	/* The position of this epoch's master when it began to accept writes, and that time. */
	struct promoted {
		uint64_t epoch;
		struct position position; /* history 0: unknown */
		svip_ms at;
	} promoted;
	struct dataset_log positions;     /* of the master, wherever it runs */
	svip_ms polled;                   /* when this node last sampled its own master */
	uint64_t keys;                    /* that master's number of keys in the last sample */
	uint32_t requests[TRIGGER_KINDS]; /* by this node */
	bool paused;                      /* the same in all slots */
	bool reported;                    /* auto_failover_report() */
	bool blind;                       /* this node's probes have never reached the held VIP */
	struct dataset_restart restart;   /* of the local Redis, while it is checked or replaced */
	bool checking;                    /* it has restarted, and the replicas are being asked */
	bool withheld;  /* the local Redis is intact, but must not serve during a failover */
	bool restarted; /* the local Redis has less data than a replica */
	bool lacking; /* svipd has declined, as Sentinel could choose a replica without the data */
	bool no_aof;  /* a crash of the local Redis loses writes */
};

/* The last two masters that a majority has named (node/loss_watch.c). */
struct slot_epochs {
	bool known, follows; /* whether `current` and `previous`, respectively, are valid */
	uint64_t current, previous;
	svip_ms since;
};

/*
 * Returns true if the current master resulted from this request: it directly follows the master
 * that the request was for, and appeared soon enough after it.
 */
static inline bool
slot_epochs_requested(const struct slot_epochs *e, const struct trigger_request *r)
{
	return r->kind != TRIGGER_NONE && e->follows && r->epoch == e->previous &&
	       e->since - r->at < TRIGGER_OVERDUE_MS;
}

enum { TROUBLE_MAX = SVIP_TEXT_MAX + 32 };

/*
 * An instance's error messages; empty if there is none. They are written only when needed, so that
 * their pages normally stay untouched.
 */
struct trouble {
	char conflict[TROUBLE_MAX]; /* the last other host that answered for an address */
	char redis_error[TROUBLE_MAX];
	/* why its Redis refuses to pause writes, to close connections, or a new login */
	char writes_error[TROUBLE_MAX], end_error[TROUBLE_MAX], login[TROUBLE_MAX];
	enum conn_error redis_error_code, login_code;
	char demote_error[TROUBLE_MAX]; /* why its Redis refuses REPLICAOF */
	char mover[TROUBLE_MAX];        /* the mover's last message, good or bad */
	char track[TROUBLE_MAX];        /* the track-script's last message */
	char auto_error[TROUBLE_MAX];   /* why the last automatic failover attempt failed */
	char fault[SVIP_SENTINELS_MAX][TROUBLE_MAX]; /* each Sentinel's error for this instance */
	/* These three are from the last check of Sentinel's list of replicas. Port 0 means none. */
	struct svip_host virtual;  /* a replica at a virtual address */
	struct svip_host stranger; /* a promotable replica that is on no node */
	/*
	 * Set if Sentinel does not list the local Redis by its address: the entry that may be that
	 * Redis. It is a replica at no node's address or, if there is none, the master.
	 */
	struct svip_host known;
	struct svip_host name; /* see struct slot_names */
	struct readiness_text readiness[READINESS_ASPECTS];
};

static inline void
trouble_say(char at[TROUBLE_MAX], const char *text)
{
	if (at[0] != '\0' || text[0] != '\0')
		text_fit(at, TROUBLE_MAX, text);
}

static inline bool
trouble_any(const struct trouble *t)
{
	const char *bytes = (const char *)t;

	return bytes[0] != '\0' || memcmp(bytes, bytes + 1, sizeof(*t) - 1) != 0;
}

struct slot {
	const struct set_instance *conf; /* in the active settings */
	struct trouble *trouble;
	char name[SVIP_NAME_MAX]; /* a copy of conf's, for whoever keeps a pointer */
	bool inherited;           /* the hold began in the previous process */
	bool announced;           /* since the VIP was acquired */
	svip_ms announced_at;     /* time of this hold's first announcement */
	uint32_t tickles_left;    /* tickle ACKs that the control process may still ask for */
	uint64_t tickles;         /* tickle ACKs sent */
	/* while held: when the kernel is to be told the rest of the lease (addresses_due()) */
	svip_ms again;
	/* With observe: 1 if an address is here that svipd would not hold, -1 for the reverse. */
	int differs;
	/* MASTER, BACKUP or FAULT, as last passed to scripts; NULL: none yet */
	const char *word;
	struct svip_host master; /* as most Sentinels name it; port 0: nobody yet */
	struct svip_host master_before;
	struct slot_epochs epochs;
	uint64_t conflicts;
	svip_ms conflict_at;               /* the last one, if there was any */
	uint32_t entered[CORE_FAULT + 1];  /* changes of state, by the state after */
	uint32_t released[WHY_REASONS];    /* holds that have ended, by their reason */
	uint64_t resets;                   /* client connections that were reset or closed */
	int reset_error;                   /* the kernel's last error when resetting them */
	bool redis_refused;                /* the local Redis refuses connections */
	bool redis_loading, redis_replica; /* by its last answer on this connection */
	svip_ms redis_error_since; /* when trouble->redis_error was last set after being empty */
	/* Losses of the connection to the local Redis, in close succession and at one epoch. */
	struct redis_breaks {
		uint64_t n, epoch;
		svip_ms until; /* the series ends then, unless another follows */
	} redis_breaks;
	struct listing listing;
	struct slot_names names;
	struct readiness_status readiness;
	struct auto_failover auto_failover;
	struct followup followup; /* the last failover that any node has requested */
	/*
	 * Bit sets of the Sentinels that deny SENTINEL SET, and of those whose failover-timeout is
	 * still lowered.
	 */
	uint32_t may_not_cancel, unrestored;
	struct max_loss_status max_loss;
	bool priority_in_file; /* this process has made Redis write replica-priority to its file */
	struct mover_status mover;
	struct track_status track;
	const struct handover *handover; /* under way, or the last one; NULL: there was none */
	struct clients clients;
	/* From here to `deaf`, set only in a snapshot (ipc.h): */
	bool handover_runs;
	svip_ms
	    handover_pause_until; /* when its confirmed CLIENT PAUSE expires; 0: there is none */
	uint64_t announcements, announcement_errors;
	int route_error, route; /* vip_route_error() */
	int deaf;               /* vip_deaf() */
	struct log_limit named_limit, conflict_limit, lost_limit, fault_limit;
};

#endif
