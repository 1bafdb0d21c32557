/* SPDX-License-Identifier: BSD-2-Clause */
/* With auto-failover: pauses a local master that may have been replaced, and demotes one that has
 * been. protect/protect.h decides when. */
#ifndef PROTECT_PROTECT_WATCH_H
#define PROTECT_PROTECT_WATCH_H

#include <svip/types.h>

void protect_watch_check(int instance); /* call a few times a second, and after events */
bool protect_watch_alert(int instance, svip_ms now); /* a pause may begin or end soon */

#endif
