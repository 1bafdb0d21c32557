/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What surveys have learnt about a master and its replicas, kept from one survey to the next. So
 * settings are read rarely, and a failover still knows how its dead master was set up, and the
 * replicas that only that master listed. The connections are kept too, so a query can outlast the
 * survey that has sent it.
 */
#ifndef CLUSTER_ROSTER_H
#define CLUSTER_ROSTER_H

#include "redis/info_query.h"
#include "redis/probe.h"
#include "redis_record.h"
#include "replica.h"

/* A query that is repeated. All zero: never sent. */
struct query {
	svip_ms sent;     /* when it was last sent */
	svip_ms finished; /* the value of `sent` for the last query that was answered or failed */
	bool good;        /* that reply could be read */
};

struct roster_entry {
	struct roster_entry *next;
	struct roster *of;
	struct probe probe; /* its ctx is this entry */
	struct info_style style;
	struct query asked;
	bool surveyed;     /* a replica that the present survey needs */
	bool acknowledges; /* as its master last listed it */
	svip_ms refused;   /* since when a replica has refused the login; 0: it does not */
	svip_ms thorough;  /* the roster's, as of its last query, which may outlast that survey */
	svip_ms priority_since, offset_since;
	struct replica answer; /* its host and, for a replica, its last answer */
	struct profile profile;
	struct redis_record *record;  /* gets its answers; NULL for a replica on another host */
	struct durability_watch disk; /* of a replica */
	struct user_list *users;      /* NULL: unknown */
	svip_ms listed;               /* when its master or a Sentinel last listed it */
	svip_ms evicted;              /* when its count of evicted keys was last seen to rise */
	svip_ms login_failed;         /* likewise for its count of failed logins */
	uint64_t linked_run;          /* the run id with which it was last seen linked */
	uint64_t unlinked_run; /* the run id with which it was last seen before its first link */
	uint64_t own_errors;   /* the part of its unexpected_error_replies from before that link */
	svip_ms read;          /* when all its settings were last asked for */
	/* Sets of enum profile_setting: */
	unsigned needed;  /* to understand its last INFO */
	unsigned current; /* asked for with the present query */
	unsigned denied;  /* it has refused to show them */
	svip_ms denied_until;
};

/* All zero: empty. */
struct roster {
	int instance;
	struct roster_entry master, *replicas;
	svip_ms thorough; /* when survey_thoroughly() was called for the present survey, or 0 */
	unsigned surveys; /* that have ended */
};

/* Empties the master's entry if it is about another host. */
void roster_change_master(struct roster *, const struct svip_host *);
/* Returns a replica's entry, or NULL. */
struct roster_entry *roster_find(const struct roster *, const struct svip_host *);
/* Notes that a replica is listed now, and returns its entry. NULL: out of memory. */
struct roster_entry *roster_note(struct roster *, const struct svip_host *, svip_ms now);
/* Forgets the replicas that have not been listed for a while. Call it while the master answers. */
void roster_prune(struct roster *, svip_ms now);
void roster_retry_denied(struct roster *);
/* Closes the connections on which no reply is awaited. */
void roster_close_idle(struct roster *);
/* Closes an entry's connection, and forgets its last query and answer. */
void roster_forget_query(struct roster_entry *);
void roster_clear(struct roster *);

/* Updates a profile from a reply to INFO that has just arrived. `now` is when it was asked for. */
void roster_read_info(struct roster_entry *, const struct redisReply *, svip_ms now);
/* Updates what depends on a replica's link. Call it after roster_read_info(). */
void roster_read_link(struct roster_entry *, const struct replication_info *);
/* Returns true if a Redis that is or was a replica may have rejected commands of its master. */
bool roster_has_rejected(const struct roster *, const struct replication_info *);

/*
 * Sends INFO on the entry's connection, with the queries for the settings that are `needed` and not
 * `current`. Adds the other settings if a thorough survey has yet to read them. Omits what the
 * server has lately denied. `local`: the server is this node's own.
 */
void roster_ask(struct roster_entry *, bool local, rconn_answer *on_info, uint64_t tag);

/* Returns a setting as config_value_number() does. */
int roster_number(const struct roster_entry *, enum profile_setting);

#endif
