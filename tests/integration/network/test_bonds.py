# SPDX-License-Identifier: BSD-2-Clause
"""Hosts with two network cards in a bond. `soak kernel` runs these tests in an emulator."""

import time

import netns
import pytest
from announcements import transitions
from cluster import Instance
from drills import fenced, hand_over
from netns import eventually, ip, within
from observer import Prober
from stacked import Bonded
from vips import VIP, VIP6

BURST = 10  # seconds for which a new holder announces
ALB_DELAY = 2  # seconds after which a balance-alb bond corrects its neighbours' caches

pytestmark = pytest.mark.root


def make_bonded(make_cluster, mode, vlan, vip):
    """The prober has a host of its own, because the answers to it would correct the client's cache."""
    c = make_cluster(kind=Bonded, mode=mode, vlan=vlan, instances=[Instance(vips=[vip])], extra=["witness"], probe=False)
    macs = {mac: name for name in c.hosts for mac in (c.hosts[name].mac, c.second_mac(name))}
    prober = c.add(Prober(c.hosts["witness"], [vip], macs, period=0.2))
    eventually(prober.answers, "the prober gets an answer")
    return c


@pytest.mark.parametrize("mode, vlan, vip", [("active-backup", True, VIP), ("balance-alb", False, VIP), ("balance-alb", True, VIP6)])
def test_a_handover_a_lost_cable_and_the_fence_work_on_a_bond(make_cluster, mode, vlan, vip):
    c = make_bonded(make_cluster, mode, vlan, vip)
    writer = c.writer(rate=10, timeout=0.5)
    holder = hand_over(c, "h1", writer)
    before, card = transitions(c, holder), c.active_card(holder)
    c.set_cable(holder, card, False)
    writer.wait_writing()
    time.sleep(c.bound)
    c.set_cable(holder, card, True)
    writer.wait_writing()
    assert transitions(c, holder) == before
    with fenced(c, holder):
        c.set_cable(holder, 1 - card, False)
        time.sleep(ALB_DELAY + 1)
    writer.wait_writing()


def test_neighbours_of_a_balance_alb_bond_leave_a_card_that_has_lost_its_cable(make_cluster):
    c = make_bonded(make_cluster, "balance-alb", True, VIP)
    client, second = c.hosts["client"], c.second_mac("h1")
    time.sleep(BURST)  # those announcements would correct the caches, too

    # The bond repeats its answer to a new neighbour, unless ARP requests keep postponing that.
    asker = Prober(client, [c.address("h1")], {}, period=3600)
    try:
        eventually(lambda: len(asker.answers()) > 1, "the bond sends ARP replies of its own")
    finally:
        asker.kill()

    before = transitions(c, "h1")
    for address in (VIP, c.address("h1")):
        ip(f"neigh replace {address} lladdr {second} dev eth0 nud reachable", ns=client.ns)
    for name in ("h2", "h3"):
        ip(f"neigh replace {c.address('h1')} lladdr {second} dev eth0 nud reachable", ns=c.hosts[name].ns)
    c.set_cable("h1", 1 - c.active_card("h1"), False)
    within(3, lambda: second not in netns.run(client.ns, "ip", "-4", "neigh"), "the client has the MAC of the working card")
    time.sleep(c.bound)
    assert transitions(c, "h1") == before

    c.observer.excuse("client", VIP, "the probes must still find a silent host with the address")
    c.add_vip("client")
    eventually(lambda: "another host answers" in c.hosts["h1"].log(), "the conflict is found")
