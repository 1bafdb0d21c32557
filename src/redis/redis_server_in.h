/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What the files redis_server*.c share: one struct for each instance's Redis. Nobody else includes
 * this.
 *
 * redis_server.c          the set and its connections
 * redis_server_poll.c     ROLE and INFO
 * redis_server_command.c  commands that pause, disconnect or demote
 * redis_server_config.c   CONFIG, and what its last replies have shown
 * redis_server_try.c      harmless commands that test the permissions
 */
#ifndef REDIS_REDIS_SERVER_IN_H
#define REDIS_REDIS_SERVER_IN_H

#include "info_query.h"
#include "os/log.h"
#include "redis_server.h"
#include "repl_pings.h"
#include "rkeep.h"

struct link {
	struct redis_server *set; /* NULL: no instance has this number */
	int instance;
	uint64_t id; /* the instance's id in the settings */
	struct svip_host host;
	struct rkeep keep;
	struct repl_pings pings;
	struct info_style style;
	int out;
	svip_ms role_asked; /* when the last ROLE was sent */
	bool again;         /* a poll was requested while too many were pending */
	/* Whether Redis was last logged as connected, and whether anything has been logged yet. */
	bool said_up, said;
	struct log_limit limit;
	enum reply_fault fault; /* what was wrong with the last ROLE reply, or the connection */
	bool info_denied;       /* this login may not send INFO */
	bool loaded;            /* Redis has finished loading; checked on each connection */
	bool loading_hidden;    /* the last INFO persistence was forbidden */
	bool aof_wanted;        /* the next ROLE comes with INFO persistence */
	svip_ms port_due;       /* when ROLE next comes with the query for the other port */
	int min_replicas;       /* min-replicas-to-write, as last read */
	enum redis_server_result config_access;
	bool rewrite_failed;
	int rewrites; /* config_reply_rewrites() after that failure; -1: not read yet */
	struct reply_upstream upstream; /* from the last reply to ROLE */
	/*
	 * The next two fields are reset with each connection, because Redis may have restarted.
	 */
	bool replica;                    /* by the last reply to ROLE */
	char run_id[REPLICATION_ID_MAX]; /* empty until INFO server has been read */
};

struct redis_server {
	struct ev_loop *loop;
	const struct settings *conf; /* the active settings */
	struct ev_timer tick;
	const struct redis_server_owner *owner;
	struct link link[SVIP_INSTANCES_MAX]; /* by instance */
};

static inline const struct set_auth *
redis_server_auth(const struct link *l)
{
	const struct settings *conf = l->set->conf;

	for (int i = 0; i < conf->n_instances; i++) {
		if (conf->instance[i].id == l->id)
			return set_redis_auth(conf, &conf->instance[i]);
	}
	return &conf->redis_auth;
}

/* Logs a change of the connection's state. */
void redis_server_log_state(struct link *, bool up, const char *word, const char *error);

/* Sends ROLE, and before it INFO persistence while Redis may be loading. */
void redis_server_ask_role(struct link *);
/* Sends the regular ROLE if the last one is at least `age_ms` old. */
void redis_server_poll_role(struct link *, svip_ms age_ms, svip_ms now);

/* Queues the query for the owner's other_port(), if it is due. */
void redis_server_read_other_port(struct link *);
/* Queues the query for link.min_replicas. Returns 0, -ENOTCONN or -ENOBUFS. */
int redis_server_read_min_replicas(struct link *);
/* Update link.config_access and link.rewrite_failed from a reply, which may be NULL. */
void redis_server_note_config_access(struct link *, const struct redisReply *);
void redis_server_note_rewrite(struct link *, const struct redisReply *);

/* Handles a reply to CLIENT KILL LADDR. The tag is true if it only tested the permission. */
rconn_answer redis_server_on_kill_reply;
/* Handles a reply to REPLICAOF of which only the permission matters. */
rconn_answer redis_server_on_replicaof_tried;

#endif
