/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Finds out whether the master on another host is loading its data. Sentinel does not tell, because
 * it takes LOADING for a good answer, and that host's svipd may not have started yet.
 */
#ifndef NODE_LOAD_PROBE_H
#define NODE_LOAD_PROBE_H

#include "redis/probe.h"

/* All zero: stopped. */
struct load_probe {
	struct probe probe;
	bool running;
	svip_ms asked;
	bool loading;   /* the last PING was answered with LOADING */
	svip_ms unseen; /* when it last had any other result, or could not be sent */
};

/* Sends the next PING when it is due. Call it several times a second. */
void load_probe_poll(struct load_probe *, int instance, const struct svip_host *, svip_ms now);
/* Closes the connection, and records that no load was seen at that time. */
void load_probe_stop(struct load_probe *, svip_ms unseen);

#endif
