/* SPDX-License-Identifier: BSD-2-Clause */
/* What the table of causes and its rows share. Private to causes.c, cause_*.c, forecast.c,
 * problems.c and why.c. */
#ifndef DIAGNOSIS_CAUSE_IN_H
#define DIAGNOSIS_CAUSE_IN_H

#include "causes.h"
#include "util/text.h"

/* A row's function. True: the cause applies; text and next are written, and the severity may have
 * changed. */
typedef bool cause_look(struct cause *);

/* Write the text, and the next step, as text_of() makes them. Always true. */
#define cause_say(c, ...) cause_write((c)->text, sizeof((c)->text), text_of(__VA_ARGS__))
#define cause_next(c, ...) cause_write((c)->next, sizeof((c)->next), text_of(__VA_ARGS__))
bool cause_write(char *out, size_t size, const char *text);

/* What to put before a command that people copy: "redis-cli -h HOST -p PORT" and what else it
 * needs, for set->sentinel[i] or the instance's Redis. */
enum { CLI_REDIS = -1 };
const char *cause_cli(const struct cause *, int i);

/* What cause_said() is about. */
enum cause_error {
	ERROR_NONE,
	ERROR_PASSWORD,
	ERROR_ACL,
	ERROR_FULL,
	ERROR_PROTECTED,
	ERROR_LOADING,
	ERROR_BUSY,
	ERROR_REFUSED,
	ERROR_NO_SENTINEL, /* only of a Sentinel: a Redis answers there */
	ERROR_TLS,
	ERROR_TWIN, /* another entry leads to a Sentinel with this id */
	ERROR_OTHER,
};
enum cause_error cause_error(const struct cause *);

/* The error of svipd's connection to a Sentinel or the local Redis, or else that of a new one, made
 * as a test; "": none. */
const char *cause_said(const struct cause *);
enum conn_error cause_conn_error(const struct cause *); /* its code */

/* ---- causes.c ---- */

/* Calls `found` for every cause that applies, in the table's order. */
void causes_each(const struct report *, void (*found)(const struct cause *));
void causes_insert(struct causes *, const struct cause *); /* behind those that are as bad */
/* The first row that applies to that Sentinel or peer. */
bool causes_first(const struct report *, enum cause_about, int index, struct cause *);
/* The row with that function, if it applies. */
bool causes_look(const struct report *, cause_look *, int index, struct cause *);

/* ---- forecast.c ---- */

/* How the master that most Sentinels report answers them. The flags hold for most of them. */
struct forecast {
	int sentinel;     /* one that answers svipd */
	int quorum;       /* the largest that any of them has */
	bool lost;        /* no good reply to PING */
	bool errors;      /* but error replies */
	bool rejected;    /* to INFO, too */
	bool failing;     /* any of them is failing over */
	svip_ms answered; /* when any of them last had a good reply */
	svip_ms left_ms;  /* until all of them see it down; negative: since */
};
void forecast_of(const struct report *, int index, struct forecast *);
/* For an instance whose master is lost: "Sentinel fails over in about 20 s". fault: what svipd
 * itself may request a failover for. *blocked: there will be none; then forecast_next() says what
 * to do. */
const char *forecast_text(const struct cause *, enum trigger_kind fault, bool *blocked);
/* What auto-failover does about a fault of the master's node; NULL: nothing, so far. */
const char *forecast_automatic(const struct cause *);
const char *forecast_next(const struct cause *);

/* ---- cause_outage.c ---- */

struct outage {
	enum {
		EFFECT_DOWN,
		EFFECT_UNHELD,
		EFFECT_MAYBE_DOWN,
		EFFECT_NO_FAILOVER,
		EFFECT_CONSENT
	} effect;
	struct cause cause;        /* the root, as a cause of the instance */
	uint32_t nodes, sentinels; /* a bit each: their causes are part of it */
	bool shared;               /* the text applies to other instances, too */
	bool unsure;               /* a node that isn't heard may hold */
};
/* False: the VIP is held with a lease, and the master isn't known to be dead. */
bool outage_find(const struct report *, int index, struct outage *);
/* The next step when the Sentinels disagree; it changes when they have for long. */
const char *outage_split_next(const struct report *, int index);

/* ---- cause_holder.c ---- */

int cause_master_node(const struct report *, int index); /* where the master runs; -1: not known */

/* ---- cause_max_loss.c ---- */

/* Returns true if the master is down, and max-data-loss keeps every replica from Sentinel. */
bool cause_max_loss_forbids(const struct cause *);
const char *cause_max_loss_way_out(const struct cause *); /* a clause with the command */

/* ---- the rows' functions ---- */

/* causes.c */
cause_look cause_state;
/* cause_holder.c */
cause_look cause_host_down, cause_master_dead, cause_auth_pass;
/* cause_login.c: of a Sentinel, or the local Redis */
cause_look cause_password, cause_tls;
/* cause_node.c */
cause_look cause_config_disk, cause_change_waits;
cause_look cause_maintenance, cause_observe, cause_unreadable, cause_file_waits, cause_removed,
    cause_away, cause_other_cluster, cause_router, cause_config_unsafe, cause_config_differs,
    cause_other_key, cause_peer_refused, cause_peer_silent, cause_peer_deaf;
/* routes.c */
cause_look cause_route;
/* cause_sentinel.c */
cause_look cause_sentinel_name, cause_no_sentinel, cause_sentinel_acl, cause_sentinel_protected,
    cause_sentinel_silent, cause_sentinel_twin, cause_sentinel_waits, cause_sentinel_unknown,
    cause_sentinel_missing, cause_unknown_master, cause_sentinel_fault;
/* cause_master.c */
cause_look cause_master_loopback, cause_master_virtual, cause_master_stranger, cause_redis_port,
    cause_redis_apart, cause_not_announced, cause_host_name, cause_stranger, cause_replica_virtual,
    cause_dead_replicas;
/* cause_failover.c */
cause_look cause_auto_failover_paused, cause_auto_failover_back_off, cause_auto_failover_failed,
    cause_failover_pending, cause_failover_timeout, cause_cancel_permission;
/* cause_max_loss.c */
cause_look cause_max_loss, cause_max_loss_exceeded, cause_max_loss_blocked,
    cause_max_loss_unenforced;
/* cause_clients.c */
cause_look cause_clients, cause_fence_rules, cause_standby;
/* cause_mover.c */
cause_look cause_mover, cause_mover_check;

/* certificates.c */
cause_look cause_certificate_expiry;
/* write_pause.c */
cause_look cause_writes_paused;
/* cause_track.c */
cause_look cause_track_script;
/* cause_readiness.c */
cause_look cause_readiness_writes, cause_readiness_sentinels, cause_readiness_commands,
    cause_readiness_replicas, cause_readiness_unknown, cause_sentinel_full;
/* cause_redis.c */
cause_look cause_redis_says, cause_redis_breaks, cause_redis_replica, cause_no_interface,
    cause_ipv6, cause_conflict;

#endif
