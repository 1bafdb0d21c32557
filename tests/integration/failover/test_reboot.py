# SPDX-License-Identifier: BSD-2-Clause
"""Rolling reboots of three hosts with a real systemd, the distribution's units for Redis and Sentinel, and all default timings."""

import time

import pytest
from netns import eventually, now
from outages import FailoverWatch
from servers import needs_systemd, servers

GAP_MAX = 2.0  # without the time that Sentinel takes. The default lease: none may have to run out

pytestmark = [pytest.mark.root, needs_systemd]


def check_writes(c, writer, since, failovers, record):
    writer.wait_writing()
    gap = failovers.outage_besides(writer, since)
    record("longest gap between two writes", writer.outage(since)[0] * 1000)
    record("of it, besides Sentinel's failover", gap * 1000)
    with c.redis(c.wait_settled()) as r:
        assert writer.lost(r) == 0
    assert gap < GAP_MAX


def test_three_holders_in_a_row_are_rebooted_without_any_care(make_cluster, record):
    """Each is shut down 3 s after the previous one came back: only handover-on-stop and the unit's ordering protect the clients."""
    c, hosts = servers(make_cluster, handover_on_stop="on")
    failovers, writer, since = c.add(FailoverWatch(c)), c.writer(), now()
    for _ in range(3):
        name = c.wait_settled()
        host, boots = hosts[name], hosts[name].boots
        host.systemctl("--no-block", "reboot")
        eventually(lambda: host.boots > boots and c.status(name), f"{name} is back", every=0.3, patience=150)
        assert c.holders() != {name}
        time.sleep(3)
    assert c.epoch() >= 3
    check_writes(c, writer, since, failovers, record)
