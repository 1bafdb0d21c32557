/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Answers address probes without any privilege, by having the kernel resolve their targets. The
 * kernel keeps only one answer for an address, and trusts it for up to 45 s (RFC 4861 section
 * 6.3.2). So address_probe.h is more exact.
 */
#ifndef PROBE_ADDRESS_RESOLVE_H
#define PROBE_ADDRESS_RESOLVE_H

#include "address_probe.h"

/*
 * Sends an empty UDP datagram to the discard port of each target, and reads the neighbour table.
 * It ignores the probes' frames, and those probes that have an error. IPv6 targets must be in a
 * subnet of their link, because the kernel would route the datagram otherwise.
 */
void address_resolve_run(struct address_probe *, int n);

#endif
