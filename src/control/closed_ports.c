/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Compares the sockets of the VIPs with their open ports. Must not count a connection that this
 * host has made from a VIP.
 */
#include "closed_ports.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>

#include "net/tcp_list.h"
#include "os/clock.h"
#include "os/cpu_budget.h"

enum {
	AGAIN_MS = 1000, /* the least time between two scans */
	/* That time after a scan has found nothing: only a dry run admits new such connections. */
	CALM_MS = 30000,
};

struct vip_address {
	struct svip_addr addr; /* first, so that svip_addr_order() sorts these */
	int instance;
};

static struct {
	const struct report *report;
	struct vip_address vip[SVIP_INSTANCES_MAX * SVIP_ADDRESSES_MAX];
	size_t n_vips;
	bool listens[UINT16_MAX + 1];
	struct svip_ports used[SVIP_INSTANCES_MAX];
	bool found;
	unsigned made; /* the snapshot's, at the last scan */
	svip_ms next;
} scan;

static void
on_listener(void *ctx, const struct diag_info *info)
{
	scan.listens[ntohs(info->socket.id.idiag_sport)] = true;
}

static void
on_connection(void *ctx, const struct diag_info *info)
{
	const struct svip_addr local = diag_local(&info->socket);
	const uint16_t port = ntohs(info->socket.id.idiag_sport);
	const struct vip_address *vip =
	    bsearch(&local, scan.vip, scan.n_vips, sizeof(*vip), svip_addr_order);

	/* Nothing listens at the local port of an outgoing connection. */
	if (vip == NULL || !scan.listens[port] ||
	    svip_ports_has(&scan.report->slot[vip->instance].ports.open, port))
		return;
	svip_ports_add(&scan.used[vip->instance], port);
	scan.found = true;
}

static void
scan_sockets(const struct report *r)
{
	const uint64_t begin_us = clock_work_us();

	scan.report = r;
	scan.n_vips = 0;
	scan.found = false;
	memset(scan.listens, 0, sizeof(scan.listens));
	CORE_EACH(i, r->core) {
		const struct set_instance *conf = r->slot[i].conf;

		scan.used[i] = (struct svip_ports){ .n = 0 };
		for (int k = 0; k < conf->n_addresses; k++)
			scan.vip[scan.n_vips++] = (struct vip_address){ conf->address[k], i };
	}
	qsort(scan.vip, scan.n_vips, sizeof(scan.vip[0]), svip_addr_order);
	(void)tcp_list(TCP_LISTEN, NULL, 0, on_listener, NULL);
	(void)tcp_list(TCP_ESTABLISHED, NULL, 0, on_connection, NULL);
	scan.made = r->snapshot->made;
	scan.next =
	    r->now + max_ms(scan.found ? AGAIN_MS : CALM_MS, cpu_budget_scan_pause_ms(begin_us));
}

void
closed_ports_find(const struct report *r, int instance, struct svip_ports *used)
{
	if (r->now >= scan.next || r->snapshot->made != scan.made)
		scan_sockets(r);
	svip_ports_merge(used, &scan.used[instance]);
}
