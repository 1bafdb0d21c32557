/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Finds the ports at which a held VIP has connections, but would refuse new ones. Such connections
 * are older than the rules, and their clients are locked out when they next connect.
 */
#ifndef CONTROL_CLOSED_PORTS_H
#define CONTROL_CLOSED_PORTS_H

#include "diagnosis/report.h"

/*
 * Adds those ports to `used`, for connections that end in a socket of this host. The result may be
 * a second old, or older if the host has so many connections that a scan exceeds its CPU budget.
 */
void closed_ports_find(const struct report *, int instance, struct svip_ports *used);

#endif
