/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The main process's part in sending tickle ACKs, which make a previous holder's clients reset
 * their connections. Only this process has the raw sockets.
 */
#ifndef NODE_TICKLE_REQUEST_H
#define NODE_TICKLE_REQUEST_H

#include "vip/tickle.h"

/*
 * Allows tickle ACKs for the instance, for a limited time and number. Call it when a newly acquired
 * VIP is first announced. Makes no system call.
 */
void tickle_request_allow(int instance);

/* Sends each of these n tickle ACKs that passes the checks. The array may be in
 * memory that the control process writes. */
void tickle_request_run(const struct tickle *, int n);

#endif
