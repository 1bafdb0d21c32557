/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What HTTP health checks are answered from. The main process writes it into shared memory when
 * something changes; the control process reads it at each request, without asking. It holds times
 * of clock_ms(), not verdicts, so it expires by itself when the main process hangs.
 */
#ifndef IPC_ENDPOINT_H
#define IPC_ENDPOINT_H

#include <svip/types.h>

/* A replica that has lagged too much keeps failing its health check for this many seconds. */
enum { ENDPOINT_RECOVER_S = 10 };

#define ENDPOINT_LAG_UNKNOWN SVIP_NEVER

/* What the local Redis is. */
enum endpoint_role {
	/* It has not been compared yet with the master that the Sentinels report. */
	ENDPOINT_UNKNOWN,
	/* No majority of the Sentinels agrees on a master. */
	ENDPOINT_NO_MASTER,
	/* It is a master, or the Sentinels report it as the master. */
	ENDPOINT_MASTER,
	ENDPOINT_SILENT, /* it doesn't answer INFO */
	ENDPOINT_LOADING,
	/* Its replication id is not that of the master that the Sentinels report. */
	ENDPOINT_STRAY,
	ENDPOINT_FOLLOWS,
};

/* How far a replica is behind, now and in the last seconds. All zeros: never measured. */
struct endpoint_lag {
	bool known;
	/* The replica has all the data that the master had at this time. */
	svip_ms synced;
	struct {
		svip_ms second, lag_ms;
	} worst[ENDPOINT_RECOVER_S + 1];
};

/* Records that at `now` the replica has all the data that the master had at `synced`. */
void endpoint_lag_note(struct endpoint_lag *, svip_ms synced, svip_ms now);

/*
 * Return the current lag, and the worst lag of the last ENDPOINT_RECOVER_S seconds including now.
 * Both return ENDPOINT_LAG_UNKNOWN if it was not measured.
 */
svip_ms endpoint_lag_ms(const struct endpoint_lag *, svip_ms now);
svip_ms endpoint_worst_lag_ms(const struct endpoint_lag *, svip_ms now);

struct endpoint {
	char name[SVIP_NAME_MAX]; /* empty: no instance */
	/* When this node's lease of the VIP ends; SVIP_LONG_AGO if it does not hold the VIP. */
	svip_ms held_until;
	int reason;      /* enum core_reason */
	bool not_master; /* the local Redis is a replica, or nobody listens there */
	enum endpoint_role role;
	struct endpoint_lag lag;
	svip_ms peer_lag_ms; /* the least endpoint_worst_lag_ms() among the other nodes */
};

struct endpoints {
	_Atomic svip_ms valid_until; /* later than this, the main process counts as hung */
	_Atomic int end;             /* no entry has this index or a greater one */
	struct {
		/* A sequence counter, which is odd while the entry is being written. */
		_Atomic unsigned version;
		struct endpoint e;
	} entry[SVIP_INSTANCES_MAX];
};

/*
 * Publishes an entry. *version is the caller's private copy of the entry's sequence counter,
 * initially 0, because the main process never reads shared memory.
 */
void endpoint_put(struct endpoints *, int instance, unsigned *version, const struct endpoint *);

/*
 * Reads an instance's entry. Returns 0, -ENOENT for an unknown name, or -EAGAIN if the main process
 * stalled while writing it.
 */
int endpoint_get(const struct endpoints *, const char *name, struct endpoint *);

#endif
