/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * An instance's settings and status outside the core, as plain data.
 */
#ifndef STATUS_SLOT_H
#define STATUS_SLOT_H

#include <stdio.h>
#include <string.h>
#include <svip/core.h>
#include <svip/settings.h>

#include "client_status.h"
#include "cluster/aof_damage.h"
#include "cluster/redis_record.h"
#include "cluster/timeline.h"
#include "cluster/tracker.h"
#include "failover/request.h"
#include "failover/trigger.h"
#include "mover_status.h"
#include "net/conn_error.h"
#include "os/log.h"
#include "port_status.h"
#include "priority/max_loss_status.h"
#include "protect/protect.h"
#include "readiness/member_list.h"
#include "readiness/readiness_status.h"
#include "readiness/surplus.h"
#include "track_status.h"
#include "util/text.h"
#include "vip/vip_network.h"
#include "wire/record.h"

/* Anomalies among the replicas that Sentinel lists (readiness/listing.c). */
struct listing {
	/* When to read Sentinel's list of replicas again. */
	svip_ms next;
	/* A round-robin counter that selects the Sentinel to query. */
	unsigned turn;
	int virtual_at; /* the Sentinel that listed errors.virtual */
	/*
	 * The port of another replica that Sentinel lists at this node's address; 0 if there is
	 * none.
	 */
	uint16_t other_port;
	int absent;        /* consecutive checks that did not find the local Redis listed */
	int dead, dead_at; /* the most dead replicas that a Sentinel lists, and which one */
};

/*
 * What advice must know about the copies of a master's data, besides their measured lag
 * (readiness/copies.c). All zero: nothing is known.
 */
struct copies {
	enum {
		REPLICAS_UNCHECKED,    /* none is known to run */
		REPLICAS_RESTARTED,    /* none that runs has reached a master since its start */
		REPLICAS_KEPT_RUNNING, /* one still has in memory what a master has sent it */
	} replicas;
	struct surplus surplus;
};

/* What auto-failover keeps besides its trigger (node/auto_failover.c). */
struct auto_failover {
	/*
	 * The replication id and offset of this epoch's master when it began to accept writes, and
	 * that time.
	 */
	struct promoted {
		uint64_t epoch;
		/* Its member `replid` is 0 if the offset is unknown. */
		struct position position;
		svip_ms at;
	} promoted;
	/* How many failovers this node has requested, for each kind of trigger. */
	uint32_t requests[TRIGGER_KINDS];
	/* auto_failover_report() has reported that clients cannot reach the master on this node. */
	bool reported;
	bool vip_never_reached;  /* this node's probes have never reached the held VIP */
	bool history_has_holder; /* the control process has sent REQUEST_HAD_HOLDER */
};

/* The limit for replacing a restarted master that is stale, or that may be. */
enum { RESTART_WAIT_MS = 30000 };
/* Up to this uptime, a Redis has taken few writes that a failover would discard. */
enum { RESTART_YOUNG_S = 10 };

/* The last restart of a master that this node has checked (protect/restart_check.c). */
struct restart_status {
	struct dataset_restart data; /* valid while `checking` or `stale` */
	bool checking;               /* its data is being compared with the replicas' */
	bool awaits_load;            /* that takes longer, because a replica is loading */
	bool awaits_sentinels;       /* it may lack data, and most Sentinels are away */
	bool withheld;               /* it is intact, but must not serve during a failover */
	bool stale;                  /* it has less data than a replica */
	bool keeps_dying;            /* it has repeatedly died while it was loading its data */
};

/*
 * The epochs of the last two masters that a majority of the Sentinels has reported
 * (history/loss_watch.c).
 */
struct slot_epochs {
	bool known, follows; /* whether `current` and `previous`, respectively, are valid */
	uint64_t current, previous;
	svip_ms since;
};

enum { SLOT_ERROR_MAX = SVIP_TEXT_MAX + 32 };

/*
 * An instance's error messages; empty if there is none. They are written only when needed, so that
 * their pages normally stay untouched.
 */
struct slot_errors {
	char conflict[SLOT_ERROR_MAX]; /* the last other host that answered for an address */
	char redis_error[SLOT_ERROR_MAX];
	/* Why the local Redis refuses to pause writes, to close connections, or a new login. */
	char writes_error[SLOT_ERROR_MAX], end_error[SLOT_ERROR_MAX], login[SLOT_ERROR_MAX];
	enum conn_error redis_error_code, login_code;
	/* Why the local Redis refuses REPLICAOF. */
	char demote_error[SLOT_ERROR_MAX];
	/*
	 * The last message, good or bad, of the mover (the program that routes the VIP to this
	 * host).
	 */
	char mover[SLOT_ERROR_MAX];
	char track[SLOT_ERROR_MAX]; /* the track-script's last message */
	/* Why the last automatic failover attempt failed. It may name several hosts. */
	char auto_error[READINESS_TEXT_MAX];
	char fault[SVIP_SENTINELS_MAX]
	          [SLOT_ERROR_MAX]; /* each Sentinel's error for this instance */
	/* These three are from the last check of Sentinel's list of replicas. Port 0 means none. */
	struct svip_host virtual;  /* a replica at a virtual address */
	struct svip_host stranger; /* a promotable replica that is on no node */
	/*
	 * Set if Sentinel does not list the local Redis by its address: the entry that may be that
	 * Redis. It is a replica at no node's address or, if there is none, the master.
	 */
	struct svip_host known;
	/* The host name from Sentinel to which slot_names.fault applies. */
	struct svip_host name;
	struct readiness_text readiness[READINESS_ASPECTS];
};

static inline void
slot_error_set(char at[SLOT_ERROR_MAX], const char *text)
{
	if (at[0] != '\0' || text[0] != '\0')
		text_fit(at, SLOT_ERROR_MAX, text);
}

static inline bool
slot_errors_any(const struct slot_errors *t)
{
	const char *bytes = (const char *)t;

	return bytes[0] != '\0' || memcmp(bytes, bytes + 1, sizeof(*t) - 1) != 0;
}

/*
 * What svipd/snapshot.c collects from other modules when it copies a slot for the control process
 * (ipc.h). In the main process's own slots, all of it is zero.
 */
struct slot_snapshot {
	bool handover_runs;
	svip_ms stop_began;  /* when a stop began whose handover has not got under way; else 0 */
	bool rewrite_failed; /* as redis_server_rewrite_failed() */
	struct reply_upstream upstream;    /* as redis_server_upstream() */
	svip_ms behind_ms[SVIP_NODES_MAX]; /* the lag of each node's replica; -1 if unknown */
	struct copies copies;
	/*
	 * When the handover's CLIENT PAUSE, which Redis has confirmed, expires; 0 if there is none.
	 */
	svip_ms handover_pause_until;
	uint64_t announcements, announcement_errors;
	/* The errno and the index of a route that cannot be added (vip_route_error()). */
	int route_error, route;
	struct vip_network network;
	bool closes_ports; /* the kernel has rules that close ports while the VIP is held */
	struct svip_ports closed_ports; /* as translated_closed_ports() */
	/* The interface's arp_ignore if that suppresses ARP replies for a VIP, and otherwise 0. */
	int deaf;
	bool auto_failover_paused; /* by an operator, for all instances */
};

/* The last address conflict that any node has seen. */
struct slot_conflict {
	svip_ms until; /* it counts as over at this time, unless it is seen again; 0: none */
	struct svip_addr node;
	struct record_conflict seen;
};

struct slot {
	const struct set_instance *conf; /* in the active settings */
	struct slot_errors *errors;
	/* A copy of conf->name, for code that keeps a pointer to the name across a reload. */
	char name[SVIP_NAME_MAX];
	/* The VIP was acquired by the previous svipd process. */
	bool inherited;
	/* The VIP has been announced (by ARP or neighbour advertisement) since it was acquired. */
	bool announced;
	/* When the VIP was first announced after it was acquired. */
	svip_ms announced_at;
	uint32_t tickles_left; /* tickle ACKs that the control process may still ask for */
	uint64_t tickles;      /* tickle ACKs sent */
	/*
	 * While the VIP is held: when to extend the address lifetime in the kernel to the rest of
	 * the lease (see addresses_due()).
	 */
	svip_ms again;
	/*
	 * In observe mode: 1 if an address is here that svipd would not hold, -1 if one is missing
	 * that svipd would hold, and otherwise 0.
	 */
	int differs;
	/* MASTER, BACKUP or FAULT, as last passed to scripts; NULL: none yet */
	const char *word;
	/* The master that most Sentinels report; port 0 if none has been reported yet. */
	struct svip_host master;
	struct svip_host master_before;
	struct slot_epochs epochs;
	uint64_t conflicts;
	/* The time of the last address conflict, if there was one. */
	svip_ms conflict_at;
	struct slot_conflict current_conflict;
	/* How often the instance has entered each state. */
	uint32_t entered[CORE_FAULT + 1];
	/* How often the VIP was released, for each reason. */
	uint32_t released[WHY_REASONS];
	uint64_t resets; /* client connections that were reset or closed */
	/* The kernel's last error from resetting client connections. */
	int reset_error;
	enum reply_fault writes_fault; /* valid while there is an errors->writes_error */
	uint32_t unmonitored;      /* a bit for each errors->fault that is REPLY_UNKNOWN_MASTER */
	bool may_not_demote;       /* the local Redis denies svipd REPLICAOF */
	struct redis_record redis; /* the local one */
	struct aof_damage aof_damage;
	/* The master that was last surveyed on another host, and its svip_host_id(). */
	struct redis_record remote;
	uint64_t remote_id;
	/* Since when the local Redis follows a master that has been replaced; 0 if it does not. */
	svip_ms stranded_since;
	bool stranded_with_data;   /* and it may have data that the present master lacks */
	svip_ms redis_plain_at;    /* when the local Redis last answered without TLS; 0 if never */
	svip_ms redis_error_since; /* when errors->redis_error was last set after being empty */
	/*
	 * Losses of the connection to the local Redis, in close succession and at one epoch. Those
	 * that svipd has closed itself, for want of an answer, count only as stalls.
	 */
	struct redis_breaks {
		uint64_t n, epoch;
		/* The series ends at this time, unless the connection is lost again before. */
		svip_ms until;
	} redis_breaks, redis_stalls;
	struct sentinel_ping ping[SVIP_SENTINELS_MAX]; /* from each Sentinel's latest reply */
	struct listing listing;
	struct slot_names names;
	struct readiness_status readiness;
	struct trigger trigger;
	struct auto_failover auto_failover;
	struct protect protect;
	struct restart_status restart;        /* of the local Redis */
	struct restart_status remote_restart; /* of a master whose own svipd is not there */
	/* Recent samples of the master's replication offset, on whichever node it runs. */
	struct timeline timeline;
	struct tracker tracker;
	/*
	 * Bit sets of the Sentinels that deny SENTINEL SET, and of those whose failover-timeout
	 * svipd has lowered and not yet restored.
	 */
	uint32_t may_not_cancel, unrestored;
	struct max_loss_status max_loss;
	bool priority_in_file; /* this process has made Redis write replica-priority to its file */
	struct mover_status mover;
	struct track_status track;
	/* The running handover or else the last one; NULL if there has been none. */
	const struct handover *handover;
	struct clients clients;
	struct port_status ports;
	struct slot_snapshot snapshot;
	struct log_limit named_limit, conflict_limit, lost_limit, fault_limit;
};

/*
 * Returns true if the error of the local Redis is too young to mean anything. Sentinel closes all
 * connections to a Redis whose role it changes.
 */
static inline bool
slot_may_be_reconnecting(const struct slot *slot, svip_ms now)
{
	enum { SLOT_RECONNECT_MS = 1000 };

	return now - slot->redis_error_since < SLOT_RECONNECT_MS;
}

/* Returns why the local Redis refuses to pause writes, or NULL. A hung or busy one does not. */
static inline const char *
slot_pause_refusal(const struct slot *slot)
{
	const char *error = slot->errors->writes_error;

	return error[0] != '\0' && reply_fault_is_refusal(slot->writes_fault) ? error : NULL;
}

/* Returns the record of a master: the local Redis, or else the one with this svip_host_id(). */
static inline const struct redis_record *
slot_master_record(const struct slot *slot, bool local, uint64_t id)
{
	static const struct redis_record unknown;

	return local ? &slot->redis : id == slot->remote_id ? &slot->remote : &unknown;
}

/* Returns what this node's check has found of a master: the local Redis, or another. */
static inline const struct restart_status *
slot_master_restart(const struct slot *slot, bool local)
{
	return local ? &slot->restart : &slot->remote_restart;
}

static inline bool
slot_had_holder(const struct slot *slot)
{
	return trigger_knows_holder(&slot->trigger, slot->auto_failover.history_has_holder);
}

/* Returns true if the present master is the result of auto-failover's last request. */
static inline bool
slot_master_was_requested(const struct slot *slot)
{
	return slot->epochs.follows &&
	       tracker_was_requested(&slot->tracker, slot->epochs.previous, slot->epochs.since);
}

#endif
