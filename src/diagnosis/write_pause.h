/* SPDX-License-Identifier: BSD-2-Clause */
/* Whether this node has paused a master's writes, for whichever reason. */
#ifndef DIAGNOSIS_WRITE_PAUSE_H
#define DIAGNOSIS_WRITE_PAUSE_H

#include "report.h"

/* Returns the time until the instance's current CLIENT PAUSE expires, or 0 if there is none. svipd
 * may end the pause earlier, or renew it. */
svip_ms write_pause_left_ms(const struct report *, int instance);

/* How an operator ends the pause of a master that is cut off, which has no time limit. */
#define WRITE_PAUSE_END                                                                            \
	"only if the other hosts are off and stay off, let clients write at this host's own address: «svipctl auto-failover pause»"

#endif
