/* SPDX-License-Identifier: BSD-2-Clause */
/* Addresses for the host names by which Sentinel or a master knows a Redis. */
#ifndef RUNTIME_HOST_NAMES_H
#define RUNTIME_HOST_NAMES_H

#include <svip/types.h>

/*
 * Replaces a host name by its address if that is known. Returns false while the lookup is running.
 * A name that does not resolve is left as it is, and retried in the background. Never blocks.
 */
bool host_names_resolve(struct svip_host *);

/* Like host_names_resolve(), but accepts the address from any earlier lookup. */
void host_names_recall(struct svip_host *);

/* Like host_names_recall(), but starts no lookup, and keeps no room for a name that is new. */
void host_names_peek(struct svip_host *);

/* Points *addr to the addresses from the last lookup of the name that succeeded, however old, and
 * repeats the lookup in the background when that is due. Returns how many there are. */
int host_names_last(const char *name, const struct svip_addr **addr);

/* Makes host_names_resolve() look every name up again: an address may have changed. */
void host_names_forget(void);

#endif
