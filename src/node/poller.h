/* SPDX-License-Identifier: BSD-2-Clause */
/* The one schedule on which the local Redis is polled. Every feature gets these replies. */
#ifndef NODE_POLLER_H
#define NODE_POLLER_H

#include "svip/types.h"

/* Sends INFO if that is due. Call it a few times a second. */
void poller_check(int instance, svip_ms now);

#endif
