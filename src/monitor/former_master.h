/* SPDX-License-Identifier: BSD-2-Clause */
/* With auto-failover: pauses a local master that may have been replaced, and demotes one that has
 * been. failover/write_guard.h decides when. */
#ifndef MONITOR_FORMER_MASTER_H
#define MONITOR_FORMER_MASTER_H

#include <svip/types.h>

void former_master_check(int instance); /* call a few times a second, and after events */
bool former_master_alert(int instance, svip_ms now); /* a pause may begin or end soon */

#endif
