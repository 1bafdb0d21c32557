# SPDX-License-Identifier: BSD-2-Clause
"""Clusters whose interfaces are bonds, VLANs or in a VRF."""

import json
import subprocess

import netns
import pytest
from cluster import Cluster
from netns import ip


def need_links(*kinds):
    """Skips the test unless the kernel has these drivers, as Debian's has. Loading the bonding driver must not make a bond0."""
    script = "modprobe -q bonding max_bonds=0; ip link add under type veth"
    for number, kind in enumerate(kinds):
        script += f" && ip link add link under name tried{number} type {kind}"
    tried = subprocess.run(["unshare", "-n", "sh", "-c", script], capture_output=True, text=True, timeout=60)
    if "Unknown device type" in tried.stderr:
        pytest.skip(f"this kernel lacks one of {kinds}; `soak kernel` runs the test")
    assert tried.returncode == 0, tried.stderr


class Bonded(Cluster):
    """Each node has the cards p0 and p1 in a bond. eth0 is that bond, or with `vlan` a VLAN on it."""

    def __init__(self, mode, vlan, **options):
        need_links("bond", "vlan id 7")
        super().__init__(**options)
        self.mode, self.vlan, self.bond = mode, vlan, "trunk" if vlan else "eth0"

    def second_mac(self, name):
        """The MAC that is not the bond's. In balance-alb, it belongs to whichever card is not the active one."""
        return self.hosts[name].mac.replace("02:77:00", "02:77:01")

    def up(self):
        super().up()
        for name, host in self.hosts.items():
            lines = ["addr flush dev eth0", "link set eth0 down"]
            if name in self.nodes:
                ip(f"link add {name}b type veth peer name p1 address {self.second_mac(name)} netns {host.ns}",
                   f"link set {name}b master br0 up", ns=self.switch)
                ip(*lines, "link set eth0 name p0", ns=host.ns)
                lines = [f"link add {self.bond} type bond mode {self.mode} miimon 100",
                         f"link set p0 master {self.bond}", f"link set p1 master {self.bond}"]
            elif self.vlan:
                ip(*lines, "link set eth0 name trunk", ns=host.ns)
                lines = []
            if self.vlan:
                lines += ["link set trunk up", "link add link trunk name eth0 type vlan id 7"]
            ip(*lines, "link set eth0 up", ns=host.ns)
            self._address(host)

    def _link_info(self, name, device):
        return json.loads(netns.run(self.hosts[name].ns, "ip", "-d", "-j", "link", "show", device))[0]["linkinfo"]

    def active_card(self, name):
        return int(self._link_info(name, self.bond)["info_data"]["active_slave"][1])

    def set_cable(self, name, card, up):
        """Plugs or pulls a cable, and waits until the bond has noticed."""
        state = "up" if up else "down"
        ip(f"link set {name}{'b' * card} {state}", ns=self.switch)
        netns.eventually(lambda: self._link_info(name, f"p{card}")["info_slave_data"]["mii_status"] == state.upper(),
                         f"the bond of {name} takes p{card} to be {state}")


class InVrf(Cluster):
    """eth0 is a VLAN with the clients' networks, 10.78.0.0/24 and fd78::/64. On the nodes it is in a VRF, and they talk outside of that."""

    def __init__(self, **options):
        need_links("vrf table 10", "vlan id 7")
        super().__init__(**options)

    def up(self):
        super().up()
        for name, host in self.hosts.items():
            ip4, ip6 = host.ip4.replace("77", "78"), host.ip6.replace("77", "78")
            ip("link set eth0 down", "link set eth0 name trunk up", ns=host.ns)
            ip("link add link trunk name eth0 type vlan id 7", ns=host.ns)
            if name in self.nodes:
                ip("link add blue up type vrf table 10", "link set eth0 master blue", ns=host.ns)
                netns.run(host.ns, "sysctl", "net.ipv4.tcp_l3mdev_accept=1")
            else:
                host.ip4, host.ip6 = ip4, ip6
            ip("link set eth0 up", f"addr add {ip4}/24 dev eth0", f"addr add {ip6}/64 dev eth0 nodad", ns=host.ns)
