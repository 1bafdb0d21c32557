/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What surveys have learnt about a master and its replicas, kept from one survey to the next. So
 * settings are read rarely, and a failover still knows how its dead master was set up, and the
 * replicas that only that master listed.
 */
#ifndef CLUSTER_ROSTER_H
#define CLUSTER_ROSTER_H

#include "redis/rconn.h"
#include "replica.h"

struct roster_entry {
	struct roster_entry *next;
	struct roster *of;
	struct replica answer; /* its host and, for a replica, its last answer */
	struct profile profile;
	svip_ms listed;  /* when its master or a Sentinel last listed it */
	svip_ms evicted; /* when its count of evicted keys was last seen to rise */
	svip_ms read;    /* when all its settings were last asked for */
	unsigned denied; /* a bit for each setting that it has refused to show */
	svip_ms denied_until;
};

/* All zero: empty. */
struct roster {
	struct roster_entry master, *replicas;
	enum masterauth masterauth; /* of the local Redis */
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
void roster_clear(struct roster *);

/* Updates a profile from a reply to INFO. */
void roster_read_info(struct roster_entry *, const struct redisReply *, svip_ms now);

/* The settings that tell whether a server would accept writes, as bits of enum profile_setting. */
enum { ROSTER_WRITES = 1 << PROFILE_SAVE | 1 << PROFILE_STOP_WRITES | 1 << PROFILE_MIN_REPLICAS };

/* Returns the bits of all settings, or 0 if they have just been read. `local`: this node's Redis. */
unsigned roster_all_settings(const struct roster_entry *, bool local, svip_ms now);

/*
 * Queues the queries for these settings, except those that the server has lately denied. Returns
 * false if none is left. The callback `told` must pass each reply to roster_read_setting().
 */
bool roster_ask_settings(
    struct roster_entry *, struct rconn *, rconn_answer *told, unsigned settings, svip_ms now);
void roster_read_setting(
    struct roster_entry *, struct rconn *, uint64_t tag, const struct redisReply *, svip_ms now);

/* Returns a setting as config_value_number() does. The entry may be NULL. */
int roster_number(const struct roster_entry *, enum profile_setting);

#endif
