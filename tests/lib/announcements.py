# SPDX-License-Identifier: BSD-2-Clause
"""What the network and the hosts' interfaces show of a virtual address."""

import json
import re

import netns
from netns import PATIENCE, eventually
from observer import Prober
from vips import VIP, VIP6

OURS = [(f"{VIP}/32", "eth0", "global", "", "ends", ""), (f"{VIP6}/128", "eth0", "global", "", "ends", "")]


def prober_of(c):
    return next(child for child in c.children if isinstance(child, Prober))


def announced(c, vip, host, since):
    """Announcements by a host after a time, at the client."""
    return [a for a in prober_of(c).answers(vip) if a["kind"] == "announce" and a["t"] > since and a["host"] == host]


def wait_announced(c, host, since, vips=(VIP, VIP6), patience=PATIENCE):
    for vip in vips:
        eventually(lambda: announced(c, vip, host, since), lambda: f"{host} announces {vip}\n{c.describe()}", patience=patience)


def transitions(c, name):
    """(from, to, reason) of each change of state in a host's log."""
    return re.findall(r"mymaster: (\w+) -> (\w+) reason=([\w-]+)", c.hosts[name].log())


def copies(c, name):
    """Every copy of the VIPs: (address/prefix, interface, scope, other end, "endless" or not, "preferred" or not)."""
    found = []
    for link in json.loads(netns.run(c.hosts[name].ns, "ip", "-j", "addr")):
        for a in link["addr_info"]:
            if a["local"] in (VIP, VIP6):
                found.append((f"{a['local']}/{a['prefixlen']}", link["ifname"], a["scope"], a.get("address", ""),
                              "endless" if a["valid_life_time"] == 2 ** 32 - 1 else "ends",
                              "source" if a["family"] == "inet6" and a["preferred_life_time"] else ""))
    return sorted(found)


def assert_only_put_back(c, before):
    """Nothing but the addresses has moved: no state changed anywhere, nobody else took."""
    for name in c.nodes:
        assert transitions(c, name) == before[name]
    for vip in c.all_vips():
        assert set(c.observer.moves(vip)) == {"h1"}
