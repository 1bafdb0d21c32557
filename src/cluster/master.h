/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * All that the main process keeps about one master, apart from the core's state and the slot, which
 * the control process sees. Each member belongs to the module that defines its type. An instance
 * begins with all zero. This header must know every feature's type, although the features are above
 * cluster (tests/lint/layers.sh).
 */
#ifndef CLUSTER_MASTER_H
#define CLUSTER_MASTER_H

#include "failover/expedite.h"
#include "failover/failover_pace.h"
#include "failover/remote_master.h"
#include "failover/request.h"
#include "history/loss_watch.h"
#include "history/move_log.h"
#include "history/outage_log.h"
#include "login_check.h"
#include "past_share.h"
#include "pause.h"
#include "priority/doubt_watch.h"
#include "priority/max_loss_watch.h"
#include "priority/relink.h"
#include "priority/steering.h"
#include "protect/repoint.h"
#include "protect/restart_check.h"
#include "readiness/readiness_watch.h"
#include "readiness/replica_lag.h"
#include "remote_check.h"
#include "roster.h"
#include "sample.h"
#include "target_share.h"

struct master {
	/* cluster */
	struct sampler sampler;
	svip_ms polled; /* when poller.c last asked the local Redis */
	bool is_source; /* timeline_share_is_source(), as poller.c last saw it */
	/*
	 * The master's offsets as this node has read them, for reports. A failover must use only
	 * the slot's timeline, because the master's node knows which samples a peer can have there.
	 */
	struct timeline observed;
	struct surveyor *survey; /* NULL while there is none */
	struct roster roster;
	struct remote_check_settings remote_check;
	svip_ms run_id_due; /* the earliest time for the next attempt to read the run id */
	svip_ms login_due;  /* the next test login at the local Redis */
	struct shown_certificates certificates;

	/* failover; the pointers are NULL until they are needed */
	struct suspect_probes *probes;
	struct failover *failover;
	struct request_watch *request;
	struct request_timeout timeout[SVIP_SENTINELS_MAX];
	struct remote_master remote;
	struct expedite expedite;
	enum pace_stage pace;

	/* protect */
	struct pause pause;
	struct restart_check restart, remote_restart;
	struct repoint repoint;

	/* history */
	struct move_log moves;
	struct outage_log outages;
	struct loss_watch loss;

	/* node; NULL without such a script */
	struct mover_runner *mover;
	struct track_runner *track;

	/* readiness */
	struct readiness_watch readiness;
	struct replica_lag lag;
	struct peer_lag {
		svip_ms lag_ms, until;
	} peer_lag[SVIP_NODES_MAX];

	/* priority */
	struct steering steering;
	struct relink relink;
	struct target_report report, peer_report[SVIP_NODES_MAX];
	struct max_loss_watch max_loss;
	struct doubt_watch doubt;
	struct past_report past[SVIP_NODES_MAX];
};

struct master *master_of(int instance);

/* Forgets everything. Its connections, probes and scripts must have been stopped. */
void master_clear(int instance);

#endif
