/* SPDX-License-Identifier: BSD-2-Clause */
/* What the main process knows, in one place: the settings in force, the core, and beside it a slot
 * for each instance. */
#ifndef NODE_CONTEXT_H
#define NODE_CONTEXT_H

#include <ev.h>
#include <svip/core.h>
#include <svip/settings.h>

#include "ipc/history.h"
#include "ipc/slot.h"
#include "os/realtime.h"

/* How the command line has it. */
struct daemon_options {
	const char *file;   /* configuration */
	const char *socket; /* control socket */
	const char *pidfile;
	bool foreground, test, clean;
	bool level_given; /* -l: the file's log-level doesn't count */
	enum set_loglevel level;
	uint64_t id; /* of this svipd among those of this host: daemonise_id() */
};

enum phase {
	PHASE_RUNNING,
	PHASE_HANDING_OVER, /* all masters; it stops when they have moved */
	PHASE_STOPPING,     /* everything is let go */
	PHASE_LEAVING,      /* everything stays for a successor */
};

struct context {
	struct ev_loop *loop;
	/* what is in force; while there are two, both together (conf/change.h) */
	struct settings *set;
	struct settings *next;  /* while there are two: the one to come; else NULL */
	unsigned settings_made; /* changes when the settings in force, or their instances, do */
	/* FILE, when it waits until all nodes have it (reconfig/pending.h); else NULL */
	struct settings *file;
	struct daemon_options options;
	struct core core;
	struct slot slot[SVIP_INSTANCES_MAX]; /* of the core's instance with the same number */
	struct trouble trouble[SVIP_INSTANCES_MAX];
	struct history history;
	struct sentinels *sentinels; /* connections to them, */
	struct redis_server *redis;  /* and to each instance's Redis on this host */
	/* why a Sentinel would refuse a new connection; empty: it wouldn't, or wasn't asked */
	char sentinel_login[SVIP_SENTINELS_MAX][SVIP_TEXT_MAX];
	enum conn_error sentinel_login_code[SVIP_SENTINELS_MAX];
	struct realtime steady;
	enum phase phase;
};

struct context *context_get(void);

/* The kernel has confirmed the instance's addresses, and the lease is good at this moment. */
bool context_holds(int instance);
bool context_holds_any(void);

#endif
