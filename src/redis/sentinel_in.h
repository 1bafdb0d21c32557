/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What the files sentinel*.c share: one struct for each configured Sentinel. Nobody else includes
 * this.
 *
 * sentinel.c          the set: instances, setup, status
 * sentinel_conn.c     what all connections to one Sentinel share
 * sentinel_poll.c     polls, their replies, the spare connection
 * sentinel_pubsub.c   events, and whether all earlier ones have come
 * sentinel_ask.c      other commands to one Sentinel
 * sentinel_members.c  which Sentinels a Sentinel knows
 * sentinel_name.c     whether a name leads to one Sentinel
 */
#ifndef REDIS_SENTINEL_IN_H
#define REDIS_SENTINEL_IN_H

#include "net/resolver.h"
#include "os/log.h"
#include "rkeep.h"
#include "sentinel.h"

enum {
	QUERIES = 2,        /* connections for polls: the main one and the spare */
	POLLS_OUT_MAX = 12, /* questions without an answer about one instance on one connection */
	HINT_GAP_MS = 2,    /* minimum interval between polls triggered by events */
	LAG_MIN_MS = 250,   /* or 1.5 polls if longer: a slower reply opens the spare connection */
	CALM_MS = 5000,     /* the spare is closed after this long without a slow reply */
	COMMAND_MIN_MS = 2000,  /* or two leases if longer: a slower reply closes the connection */
	PING_MS = 1000,         /* probe of the connection for events */
	KNOWN_FIRST_MS = 10000, /* a Sentinel finds the others in the seconds after its start */
	KNOWN_EVERY_MS = 60000,
	SAY_MS = 600000,         /* between two warnings of one kind */
	SAY_DOWN_MS = 10000,     /* initial interval of warnings that it does not answer */
	RESOLVE_AGAIN_MS = 2000, /* between two look-ups */
	ID_MAX = 41,
};

/* The last two answers of one connection, if they named two masters. */
struct disagreement {
	bool set;
	uint64_t epoch;
	uint64_t master, addr; /* svip_host_id() */
	svip_ms asked;
};

/* One instance at one Sentinel. */
struct track {
	unsigned wanted;  /* bit for each connection: to be asked */
	int out[QUERIES]; /* questions without an answer */
	struct disagreement odd[QUERIES];
	int from;      /* connection of the last view */
	svip_ms heard; /* when it came; 0: none yet */
	bool calm;     /* the last view named another node, as a living master, and no failover */
	uint64_t mine; /* the epoch at which it named this node; 0: another one */
	struct sentinel_ping ping; /* as of the last view */
};

struct query {
	struct server *server;
	int n;
	struct rkeep keep;
	bool old;     /* opened before the last reload, which may have changed the user */
	bool starved; /* instances had to wait for room */
	int next;     /* instance to begin with */
	/* The answer to SENTINEL MASTER, until that for the address comes. */
	struct sentinel_master half;
	enum reply_fault half_fault;
	char half_text[REPLY_TEXT_MAX];
	svip_ms half_asked;
	svip_ms alive; /* the process at the other end has been running since then at least */
};

/* Sentinels that only one side has. */
struct odd {
	int n;
	struct svip_host host[SENTINEL_ODD_MAX]; /* the first of them */
};

/* A name with several addresses, and who answers there. */
struct name_check {
	struct rconn *conn; /* NULL: not under way */
	int at, first;      /* index of the address asked now; the first to answer, -1: none yet */
	char id[ID_MAX];    /* who answered first */
	char found[REPLY_TEXT_MAX];
	char why[REPLY_TEXT_MAX]; /* why the name is refused; empty: it isn't */
	svip_ms again;
};

struct server {
	struct sentinels *set;
	int index;
	unsigned lists; /* the lists that it is in, a bit each */
	struct svip_host host;
	char text[SVIP_TEXT_MAX];
	char id[ID_MAX];

	bool numeric;
	struct resolver *resolver;
	int n_addrs;
	struct svip_addr addr[RESOLVER_ADDRESSES_MAX];
	int good;   /* index of the address that worked last */
	bool stale; /* look the name up again */
	svip_ms looked_up;
	char lookup_error[REPLY_TEXT_MAX]; /* empty: none */
	struct name_check name;

	struct query query[QUERIES];
	int current; /* the connection that views come from; it is up if any is */
	struct ev_timer soon, lag;
	svip_ms hinted, lagged;
	svip_ms replied, rtt_ms;
	bool said_up; /* as logged */

	struct rkeep sub;
	bool listening;
	svip_ms pinged;
	svip_ms named; /* when it last began to name this node at a new epoch */

	svip_ms ifcache_next;
	int known_turn;     /* instance to ask about next */
	uint64_t known_tag; /* of the instance that the findings are about; 0: none */
	struct odd unknown, missing;
	struct log_limit known_limit, news_limit, log_limit;

	/* for each instance; most of it is never touched, and so takes no memory */
	struct track track[SVIP_INSTANCES_MAX];
};

struct instance_name {
	char name[SVIP_NAME_MAX];
	uint32_t serial; /* never used twice; 0: no instance has this number */
};

struct sentinels {
	struct ev_loop *loop;
	const struct sentinel_owner *owner;
	const struct settings *conf; /* the active settings */
	svip_ms command_ms;          /* a connection on which an answer takes longer is closed */
	struct ev_timer tick;
	unsigned ticks;
	int n_servers;
	struct server *server[SVIP_SENTINELS_MAX];
	int instances_end; /* no instance has this number or a greater one */
	struct instance_name instance[SVIP_INSTANCES_MAX];
	uint32_t last_serial;
};

/* sentinel_conn.c */
uint64_t sentinel_tag(const struct sentinels *, int instance);
int sentinel_of_tag(const struct sentinels *, uint64_t tag); /* -1: gone */
/* Helpers for an rkeep whose ctx is the server: choose its address, handle "up", handle "down". */
bool sentinel_where(struct rkeep *, struct rconn_conf *);
void sentinel_greet(struct rkeep *);
void sentinel_where_failed(struct rkeep *, bool was_up);
void sentinel_session(struct server *); /* calls session(), and listening() if events come */

/* sentinel_poll.c */
void sentinel_poll_init(struct server *);
void sentinel_poll_hint(struct server *, int instance);
void sentinel_poll_timing(struct sentinels *);

/* sentinel_pubsub.c */
void sentinel_pubsub_init(struct server *);
void sentinel_ping(struct server *, svip_ms now); /* unless one is unanswered */

/* sentinel_name.c */
void sentinel_name_tick(struct server *, svip_ms now);

/* sentinel_members.c */
void sentinel_members_tick(struct server *, struct rkeep *, svip_ms now);

#endif
