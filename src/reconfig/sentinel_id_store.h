/* SPDX-License-Identifier: BSD-2-Clause */
/* Stores the Sentinel id pinned for each entry of `sentinels`, so that it survives a restart. */
#ifndef RECONFIG_SENTINEL_ID_STORE_H
#define RECONFIG_SENTINEL_ID_STORE_H

/* Loads the ids from FILE.sentinels, for the entries from index `from` on. */
void sentinel_id_store_start(int from);
/* Writes the ids if they have changed. Call it with each heartbeat. */
void sentinel_id_store_tick(void);

#endif
