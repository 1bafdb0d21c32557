/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The main process's global state: the active settings, the core, and a slot for each instance.
 */
#ifndef RUNTIME_CONTEXT_H
#define RUNTIME_CONTEXT_H

#include <ev.h>
#include <svip/core.h>
#include <svip/settings.h>

#include "ipc/history.h"
#include "os/realtime.h"
#include "status/slot.h"

/* The command-line options. */
struct daemon_options {
	const char *file;   /* configuration */
	const char *socket; /* control socket */
	const char *pidfile;
	bool foreground, test, clean, password_files;
	bool level_given; /* -l was given, and overrides log-level in the file */
	enum set_loglevel level;
	/* Distinguishes this svipd from others on the same host (daemonise_id()). */
	uint64_t id;
};

enum phase {
	PHASE_RUNNING,
	PHASE_HANDING_OVER, /* handing over all masters, and stopping afterwards */
	PHASE_STOPPING,     /* releasing all addresses */
	PHASE_LEAVING,      /* exiting, but leaving the addresses for the next process */
};

struct context {
	struct ev_loop *loop;
	/*
	 * The active settings. While the old and the new configuration are both active during a
	 * change (the joint phase), these are the two merged (conf/change.h).
	 */
	struct settings *set;
	struct settings *next;  /* the new settings in a joint phase; otherwise NULL */
	unsigned settings_made; /* changes whenever the active settings or instances do */
	/* A changed file that waits until all nodes have it (reconfig/pending.h), or NULL. */
	struct settings *file;
	bool reload_failed;           /* the last reload was refused */
	bool reload_has_used_address; /* by svipctl, because another machine uses a new address */
	struct daemon_options options;
	struct core core;
	struct slot slot[SVIP_INSTANCES_MAX]; /* indexed like core.inst */
	struct slot_errors errors[SVIP_INSTANCES_MAX];
	struct history history;
	struct sentinels *sentinels; /* connections to the Sentinels */
	struct redis_server *redis;  /* connections to each instance's local Redis */
	/*
	 * The error of the last test login at each Sentinel; empty if it worked or was not tried.
	 */
	char sentinel_login[SVIP_SENTINELS_MAX][SVIP_TEXT_MAX];
	enum conn_error sentinel_login_code[SVIP_SENTINELS_MAX];
	struct realtime steady;
	enum phase phase;
};

struct context *context_get(void);

static inline struct slot *
slot_of(int instance)
{
	return &context_get()->slot[instance];
}

/*
 * Returns true if the kernel has confirmed the instance's addresses and the lease is still valid.
 */
bool context_holds(int instance);
bool context_holds_any(void);

/* Returns the instance's master, as the Sentinels report it. */
struct master_view context_master(int instance, svip_ms now);
bool context_may_be_replaced(int instance); /* tracker_may_replace_me(), as of now */

#endif
