/* SPDX-License-Identifier: BSD-2-Clause */
/* What clients get at the virtual addresses. Each node that doesn't hold one connects to it now and
 * then, as a client would, and tells the others what came of it. It also says whether clients could
 * connect here if this node held. Nothing is decided by it: no lease, no letting go, no taking. */
#ifndef NODE_CLIENT_PROBE_H
#define NODE_CLIENT_PROBE_H

#include "ipc/client_status.h"

void client_probe_tick(void); /* with each heartbeat */
void client_probe_soon(void); /* looks at all instances anew */
void client_probe_say(struct heartbeat *);
void client_probe_heard(int node, const struct heartbeat *); /* one that the core has accepted */
void client_probe_forget(int instance);                      /* it is about to be removed */

#endif
