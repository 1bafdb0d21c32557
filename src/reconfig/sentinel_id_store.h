/* SPDX-License-Identifier: BSD-2-Clause */
/* Keeps across restarts which Sentinel this node takes to be at each entry of `sentinels`. */
#ifndef RECONFIG_SENTINEL_ID_STORE_H
#define RECONFIG_SENTINEL_ID_STORE_H

void sentinel_id_store_start(int from); /* reads them from FILE.sentinels, from this entry on */
void sentinel_id_store_tick(void);      /* with each heartbeat: writes them if they have changed */

#endif
