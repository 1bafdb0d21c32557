/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * expedite-failover without auto-failover: a holder whose Redis refuses connections releases the
 * addresses and asks Sentinel to fail over, without checking the replicas first (svipd.conf(5)).
 */
#ifndef FAILOVER_EXPEDITE_FAILOVER_H
#define FAILOVER_EXPEDITE_FAILOVER_H

#include <stdbool.h>

/*
 * Notes the result of an attempt to connect to the local Redis. Once connections have been refused
 * for long enough, releases the addresses and requests the failover.
 */
void expedite_failover_refused(int instance, bool refused);

#endif
