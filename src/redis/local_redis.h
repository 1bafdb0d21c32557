/* SPDX-License-Identifier: BSD-2-Clause */
/* Asks the Redis of this node for its ROLE, for each instance, and has it keep writes waiting or
 * end clients' connections when told to. Reports; decides nothing. */
#ifndef REDIS_LOCAL_REDIS_H
#define REDIS_LOCAL_REDIS_H

#include <ev.h>
#include <svip/settings.h>

#include "net/conn_error.h"
#include "wire/replication_reply.h"

struct local_redis;

/* Called from the event loop. text: "", or what is wrong, clean; not kept. */
struct local_redis_owner {
	/*
	 * An answer, or why there is none (fault other than REPLY_FINE; master is false then).
	 * asked: when it was asked; without a connection: now. The owner may call
	 * local_redis_poll() in it.
	 */
	void (*role)(int instance, svip_ms asked, bool master, enum reply_fault, enum conn_error,
	    const char *text);
	/* Redis' answer to an order about writes, or why there is none. ms: as ordered; 0: to give
	 * them back; -1: it was only asked whether such orders would be followed. */
	void (*writes)(int instance, svip_ms ms, enum reply_fault, const char *text);
	/* Redis has ended n connections, or refuses that; n -1: it was only asked. */
	void (*ended)(int instance, int n, enum reply_fault, const char *text);
	/* Redis' answer to local_redis_demote(). tried: only the permission was checked. */
	void (*demoted)(int instance, bool tried, enum reply_fault, const char *text);
	/* An attempt to connect has ended, or a connection was lost. yes: nobody listens there
	 * (ECONNREFUSED). */
	void (*refused)(int instance, bool yes);
};

/* The settings must stay until local_redis_follow() gives others. NULL: no memory. */
struct local_redis *local_redis_init(
    struct ev_loop *, const struct settings *, const struct local_redis_owner *);

/* Adds an instance; its number is the caller's to choose. The host is numeric. */
void local_redis_add(struct local_redis *, int instance, const struct svip_host *);
/* Asks whether Redis would pause writes, close connections and accept REPLICAOF for this user:
 * owner->writes() and ended() with -1, and demoted(). That changes nothing. New connections and
 * settings do it by themselves, so that a missing permission is reported before it matters. */
void local_redis_try(struct local_redis *, int instance);
void local_redis_remove(struct local_redis *, int instance);
/* Connects to this host instead, if it is another one. */
void local_redis_move(struct local_redis *, int instance, const struct svip_host *);
void local_redis_follow(struct local_redis *, const struct settings *);

void local_redis_poll(struct local_redis *, int instance); /* asks now */

/*
 * Clients' writes wait (CLIENT PAUSE ms WRITE, Redis 6.2), for that long at most, or are given back
 * (CLIENT UNPAUSE). Reads and replication go on. But PUBLISH waits like a write, and each Sentinel
 * sends a PUBLISH every 2 s. The Sentinel's later commands on the same connection then wait, too,
 * even its PINGs and its orders to Redis. 0: sent, the answer follows; -ENOTCONN, -ENOBUFS.
 */
int local_redis_hold_writes(struct local_redis *, int instance, svip_ms ms);
int local_redis_give_writes_back(struct local_redis *, int instance);
/* The same pause, for a caller that needs no answer. The owner hears only of a refusal. */
int local_redis_guard_writes(struct local_redis *, int instance, svip_ms ms);
/*
 * For a kernel that doesn't reset connections: Redis ends those that clients have to the
 * instance's addresses and its port (CLIENT KILL LADDR, Redis 6.2). Waits for the answer outside
 * the loop, for ms at most (0: not at all). 0; -ENOTCONN; -ETIMEDOUT: it may come later.
 */
int local_redis_end(struct local_redis *, int instance, const struct set_instance *, svip_ms ms);

enum local_redis_info {
	INFO_REPLICATION,
	INFO_CONFIG, /* and min-replicas-to-write, if that is in use */
	INFO_ALL,    /* a plain INFO */
};
/* The answer, or why there is none. */
typedef void local_redis_told(int instance, svip_ms asked, const struct replication_info *,
    enum reply_fault, const char *text);
/* 0: sent, the answer follows; -ENOTCONN, -ENOBUFS. */
int local_redis_info(struct local_redis *, int instance, enum local_redis_info, local_redis_told *);

/* Does what Sentinel does to a former master (sentinelSendSlaveOf()): REPLICAOF and, if that is
 * accepted, CONFIG REWRITE and CLIENT KILL, so that clients look the master up again. Returns the
 * same. */
int local_redis_demote(struct local_redis *, int instance, const struct svip_host *master);

/* Closes the replicas' connections, which aborts a full resynchronisation. They reconnect within a
 * second. Returns the same. */
int local_redis_drop_replicas(struct local_redis *, int instance);

/* ---- replica-priority ---- */

enum local_redis_result {
	CONFIG_DONE,
	CONFIG_NO_ANSWER, /* the connection has ended, or Redis is loading or busy: ask again */
	CONFIG_DENIED,    /* by an ACL */
	CONFIG_RENAMED,
	CONFIG_FAILED,
};
/* value: the priority, for local_redis_get_priority(). */
typedef void local_redis_configured(
    int instance, enum local_redis_result, int value, const char *text);
/* CONFIG GET, SET and REWRITE. 0: sent, the answer follows; -ENOTCONN, -ENOBUFS. */
int local_redis_get_priority(struct local_redis *, int instance, local_redis_configured *);
int local_redis_set_priority(struct local_redis *, int instance, int, local_redis_configured *);
int local_redis_rewrite(struct local_redis *, int instance, local_redis_configured *);
/* CONFIG_DENIED or CONFIG_RENAMED if that was the answer to one of these since local_redis_try(),
 * which tests the first two; else CONFIG_DONE. */
enum local_redis_result local_redis_config_access(const struct local_redis *, int instance);

/* ---- the connection ---- */

/* Redis had no append-only file when it was last asked. */
bool local_redis_volatile(const struct local_redis *, int instance);

/* eager: after a lost connection or a failed attempt the next attempt begins within
 * LOCAL_REDIS_EAGER_MS, unless Redis has refused the password. */
enum { LOCAL_REDIS_EAGER_MS = 50 };
void local_redis_eager(struct local_redis *, int instance, bool eager);

/* Why it can't be asked now: "connecting", "refused", "auth-refused", …; NULL: it can. */
const char *local_redis_trouble(const struct local_redis *, int instance);

#endif
