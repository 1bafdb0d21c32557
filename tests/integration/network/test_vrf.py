# SPDX-License-Identifier: BSD-2-Clause
"""The clients' network is in a VRF. `soak kernel` runs this test in an emulator."""

import time

import netns
import pytest
from cluster import HEARTBEAT_PORT, Instance
from connections import SHARED
from drills import fenced, hand_over, wait_ready
from netns import eventually
from stacked import InVrf

pytestmark = pytest.mark.root


@pytest.mark.parametrize("vip", ["10.78.0.50", "fd78::50"])
def test_a_vip_in_a_vrf_is_checked_moved_and_fenced(make_cluster, vip):
    c = make_cluster(kind=InVrf, instances=[Instance(vips=[vip])])
    writer = c.writer(rate=10, timeout=0.5)
    wait_ready(c, "h1")  # a VIP that no client check reaches is never ready

    # Only the probe of the VIP tells the standbys that a holder without heartbeats still serves.
    netns.run(c.switch, "nft", f"add rule bridge svt loss iifname h1 udp dport {HEARTBEAT_PORT} drop")
    time.sleep(6)
    c.heal()
    assert c.requested_failovers() == 0

    with fenced(c, "h1"):
        pass
    holder = hand_over(c, c.wait_settled(), writer)

    idle = c.subscriber()
    time.sleep(SHARED)
    wait_ready(c, holder)
    c.power_off(holder)
    c.wait_settled(but=[holder])
    eventually(idle.ended, "the dead host's idle client is reset")
