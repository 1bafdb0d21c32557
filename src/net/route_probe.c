/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Looks up a route like `ip route get`. The kernel answers that without the RTNL lock
 * (RTNL_FLAG_DOIT_UNLOCKED, since Linux 4.14), so the event loop may ask. Must send no other
 * request.
 */
#include "route_probe.h"

#include <libmnl/libmnl.h>
#include <linux/rtnetlink.h>
#include <unistd.h>

#include "netlink.h"
#include "wire/nl_msg.h"

int
route_probe(const struct svip_addr *addr, int vrf)
{
	const struct rtmsg question = { .rtm_family = addr->family == 4 ? AF_INET : AF_INET6,
		.rtm_dst_len = addr->family == 4 ? 32 : 128 };
	_Alignas(8) char buf[1024];
	struct nlmsghdr *out = nl_put(buf, RTM_GETROUTE, 0, 1, &question, sizeof(question));
	const struct nlattr *attr[NL_TYPES];
	const struct nlmsghdr *answer;
	const struct rtmsg *route;
	const void *in = buf;
	int fd = netlink_open(NETLINK_ROUTE, 0, 0), n, ifindex;

	if (fd < 0)
		return 0;
	mnl_attr_put(out, RTA_DST, svip_addr_len(addr), addr->bytes);
	if (vrf != 0)
		mnl_attr_put_u32(out, RTA_OIF, (uint32_t)vrf);
	n = netlink_send(fd, buf, out->nlmsg_len) ?: netlink_read(fd, buf, sizeof(buf));
	close(fd);
	answer = n > 0 ? nl_next(&in, &(size_t){ (size_t)n }) : NULL;
	if (answer == NULL || answer->nlmsg_type != RTM_NEWROUTE)
		return 0;
	route = nl_read(answer, sizeof(*route), attr);
	if (route != NULL && route->rtm_type == RTN_LOCAL)
		return ROUTE_PROBE_LOCAL;
	return route != NULL && nl_get(attr[RTA_OIF], &ifindex, sizeof(ifindex)) ? ifindex : 0;
}
