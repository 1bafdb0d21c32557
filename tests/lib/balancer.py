# SPDX-License-Identifier: BSD-2-Clause
"""Clusters behind a load balancer."""

from cluster import Cluster, Instance
from netns import ip

FRONT = 16379
VIP, VIP6 = "10.99.0.50", "fd99::50"  # routed nowhere


class Fronted(Cluster):
    """The VIPs are on lo, behind a fenced port."""
    port = FRONT

    def __init__(self, **options):
        super().__init__(instances=[Instance(vips=(VIP, VIP6))], **options)

    def config(self, *args, **settings):
        line = f"\tfenced-port = {self.port}\n" if self.port else ""
        return super().config(*args, **settings).replace('"eth0"\n', '"lo"\n' + line)


def fronted(make_cluster, **options):
    c = make_cluster(kind=Fronted, probe=False, start=False, **options)
    for name in c.nodes:  # as in any real network, the VIP has a route
        ip("route add default via 10.77.0.99", "route add ::/0 via fd77::99", ns=c.hosts[name].ns)
    c.start()
    c.wait_holder("h1")
    c.wait_peers()
    return c
