# SPDX-License-Identifier: BSD-2-Clause
"""A cluster without a shared link: every host has its own subnet, and the switch's namespace routes between them."""

import netns
from cluster import Cluster, Instance
from netns import ip

VIP, VIP6 = "10.99.0.50", "fd99::50"


class Subnets(Cluster):
    """The VIPs are on lo. Nothing tells the router where they are: that is left to the test."""

    def __init__(self, settings=None, instances=None, **options):
        super().__init__(instances=instances or [Instance(vips=(VIP, VIP6))],
                         settings={"multicast": '"off"', "ttl-min": "254", **(settings or {})}, **options)
        for number, host in enumerate(self.hosts.values(), 1):
            host.ip4, host.router4 = f"10.0.{number}.11", f"10.0.{number}.1"
            host.ip6, host.router6 = f"fd00:{number}::11", f"fd00:{number}::1"

    def _address(self, host):
        super()._address(host)
        ip(*(f"route replace default via {router}" for router in (host.router4, host.router6)), ns=host.ns)

    def up(self):
        super().up()
        netns.run(self.switch, "sysctl", "-qw", "net.ipv4.ip_forward=1", "net.ipv6.conf.all.forwarding=1")
        for host in self.hosts.values():
            ip(f"link set {host.name} nomaster", f"addr add {host.router4}/24 dev {host.name}",
               f"addr add {host.router6}/64 dev {host.name} nodad", ns=self.switch)

    def config(self, instances=None, **settings):
        return super().config(instances, **settings).replace('interface = "eth0"', 'interface = "lo"')

    def silence(self, name):
        """The host's packets no longer reach the router, which still sees a carrier. The host runs on."""
        self._nft("table inet silence { chain in { type filter hook prerouting priority raw;", f'iifname "{name}" drop', "}; }")

    def routed_to(self, vip=VIP):
        """The host that the router forwards the address to, or None."""
        route = netns.run(self.switch, "ip", "-6" if ":" in vip else "-4", "route", "show", vip)
        return next((name for name in self.nodes if f" dev {name} " in route), None)
