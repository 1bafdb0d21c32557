/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Parses the replies that show whether a failover would work: Sentinel's about its next election,
 * and Redis' about refused writes. Does no I/O, and validates as sentinel_reply.h describes.
 */
#ifndef WIRE_READINESS_REPLY_H
#define WIRE_READINESS_REPLY_H

#include "sentinel_reply.h"

/* SENTINEL MASTER name. */
struct readiness_monitor {
	int quorum, down_after_ms, failover_timeout_ms;
	int replicas;            /* including those that SENTINEL REPLICAS omits */
	char failover_state[32]; /* empty if this Sentinel runs no failover */
};
enum reply_fault readiness_reply_monitor(const struct redisReply *, struct readiness_monitor *);

/* SENTINEL SENTINELS name: the other Sentinels, as one of them sees them. */
struct readiness_voters {
	int n;
	struct readiness_voter {
		struct sentinel_other who;
		bool down;
		uint64_t voted_epoch; /* the epoch of its last known vote */
	} voter[REPLY_SENTINELS_MAX];
};
enum reply_fault readiness_reply_voters(const struct redisReply *, struct readiness_voters *);

/* The errors with which a master refuses writes (processCommand() in Redis' server.c). */
enum readiness_refusal { REFUSAL_MISCONF, REFUSAL_OOM, REFUSAL_NOREPLICAS, REFUSALS };

/* The fields of INFO that show whether a Redis refuses or loses writes. Missing fields are 0. */
struct readiness_writes {
	uint64_t refused[REFUSALS];      /* errors since Redis started; Redis 6.2 and later */
	uint64_t used_memory, maxmemory; /* used_memory: only what counts against maxmemory */
	uint64_t client_buffers; /* the part of used_memory that clients take, not replicas */
	bool cannot_pause;       /* Redis is older than 6.2, and lacks CLIENT PAUSE WRITE */
	bool noeviction, aof_error;
	char policy[24];   /* maxmemory_policy */
	uint64_t evicted;  /* evicted_keys */
	uint64_t rejected; /* replicated commands that have failed: unexpected_error_replies */
	uint64_t denied;   /* commands that an ACL has refused */
	uint64_t failed_logins;
	/* Redis' own FAILOVER command is under way: it pauses writes, and refuses REPLICAOF. */
	bool in_failover;
	uint64_t clients, blocked_clients, maxclients;
	uint64_t largest_input; /* bytes of the largest query buffer of the last seconds */
	uint64_t time_us;       /* its wall clock; Redis 6.2 and later */
	uint64_t port;          /* on which it listens; its TLS port only if it has no other */
};
void readiness_reply_writes(const struct redisReply *, struct readiness_writes *);

/*
 * Joins the strings of an array, such as ACL USERS, with spaces. Returns the length, or -1 for any
 * other reply. Like snprintf(), it writes no more than `size` bytes, and the text is complete only
 * if the length is below that.
 */
int readiness_reply_words(const struct redisReply *, char *out, size_t size);

/* Returns true if the reply says that the command does not exist. */
bool readiness_reply_unknown_command(const struct redisReply *);

#endif
