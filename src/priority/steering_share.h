/* SPDX-License-Identifier: BSD-2-Clause */
/* The request by which a node asks the others to make Sentinel promote a certain replica. */
#ifndef PRIORITY_STEERING_SHARE_H
#define PRIORITY_STEERING_SHARE_H

#include <stdint.h>

/* Makes this node's request, or withdraws it with run_id 0. */
void steering_share_request(int instance, uint64_t epoch, uint64_t run_id);

/*
 * Returns the run id that the node wants promoted, and sets *epoch. Returns 0 if it has no request.
 */
uint64_t steering_share_requested(int instance, int node, uint64_t *epoch);

#endif
