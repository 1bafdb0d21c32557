/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Carries what each node knows of its Redis from before that started (struct dataset_past). A node
 * sends that record (PROTOCOL.md) only while its Redis has not followed the master since its
 * start.
 */
#ifndef CLUSTER_PAST_SHARE_H
#define CLUSTER_PAST_SHARE_H

#include <svip/heartbeat.h>

#include "dataset.h"

struct past_report {
	struct dataset_past past;
	svip_ms since, at; /* when it was first and last heard, or sent; 0: there is none */
};

/* Sends this node's report, which expires unless that is repeated with each sample. */
void past_share_send(int instance, const struct dataset_past *);
/* Takes an accepted heartbeat. */
void past_share_heard(int node, const struct heartbeat *);

/* Returns the report of any node; all zero if there is no recent one. */
struct past_report past_share_get(int instance, int node);

#endif
