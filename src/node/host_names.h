/* SPDX-License-Identifier: BSD-2-Clause */
/* Addresses for the host names by which Sentinel or a master knows a Redis. */
#ifndef NODE_HOST_NAMES_H
#define NODE_HOST_NAMES_H

#include <svip/types.h>

/* Puts the address in place of a name, once it is known. False: it is being looked up. A name
 * without an address stays, and is retried in the background. Never waits for a name server. */
bool host_names_resolve(struct svip_host *);

void host_names_forget(void); /* all: an address may have changed */

#endif
