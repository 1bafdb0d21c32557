# SPDX-License-Identifier: BSD-2-Clause
"""Sentinel remembers every replica that ever connected. The dead ones must not get in the way."""

import pytest
from cluster import SENTINEL_PORT
from netns import eventually

pytestmark = pytest.mark.alone


def causes(c, name):
    return {cause["cause"]: cause for cause in c.status(name)["causes"]}


def has_settled_on(c, sentinel, master):
    view = c.sentinel_view(sentinel)
    return view is not None and view["flags"] == ["master"] and view["addr"] == master


def start_without_listing_replicas(c):
    """Cluster.start() waits for each Sentinel's list of replicas, which a busy one cannot give in time."""
    sentinels, c.sentinels = c.sentinels, []
    c.start(svipd=False)
    c.sentinels = sentinels
    for start in c.start_sentinel, c.start_svipd:
        for name in c.nodes:
            start(name)


def make_reporting_cluster(make_cluster, dead):
    """A cluster whose Sentinels list that many dead replicas, once status has reported them."""
    lines = "".join(f"sentinel known-replica mymaster 127.0.0.1 {10000 + i}\n" for i in range(dead))
    c = make_cluster(start=False, sentinel=lines, lease=3.0, down_after=3000)
    start_without_listing_replicas(c)

    def find_full_report():
        cause = causes(c, "h1").get("dead-replicas")
        return cause and f"lists {dead} dead replicas" in cause["text"] and cause
    cause = eventually(find_full_report, lambda: f"status reports all: {causes(c, 'h1')}", every=0.5, patience=90)
    assert "Reset the Sentinels" in cause["next"]
    assert cause["text"].endswith("keeps reconnecting to them"), "it promises nothing about failovers"
    assert "OPERATE.md" in c.svipctl("h1", "status").stdout
    assert not any("exceeds svipd" in c.hosts[name].log() for name in c.nodes), "no reply was too large"
    return c


def hand_over(c):
    """Returns the new master, which has every write that was confirmed."""
    c.wait_calm()  # a reset does not end a TILT that the load has caused
    c.wait_sentinels()
    c.wait_holder("h1")
    c.wait_peers()
    writer = c.writer()
    done = c.svipctl("h1", "handover", "mymaster", "--now", timeout=40)
    assert done.returncode == 0, done.stdout + done.stderr
    new = c.wait_settled(but=["h1"])
    writer.wait_writing()
    with c.redis(new) as r:
        assert writer.lost(r) == 0
    return new


def has_relearnt_all(c, sentinel):
    view = c.sentinel_view(sentinel)
    return view is not None and (view["replicas"], view["sentinels"]) == (len(c.nodes) - 1, len(c.sentinels))


def reset_sentinels(c, master):
    """As in OPERATE.md: one at a time, beginning with the one that status names, and with no failover running."""
    text = eventually(lambda: causes(c, master).get("dead-replicas"), "status names one", every=0.5)["text"]
    for name in c.sentinels:
        eventually(lambda: has_settled_on(c, name, master), c.describe, patience=30)
    for name in sorted(c.sentinels, key=lambda name: c.address(name) not in text):
        with c.redis(name, SENTINEL_PORT) as s:
            s.sock.settimeout(60)  # it may be busy with the dead ones
            assert s.call("SENTINEL", "RESET", "*") == 1
        eventually(lambda: has_relearnt_all(c, name), c.describe, patience=30)
    for name in c.nodes:
        eventually(lambda: "dead-replicas" not in causes(c, name), "the warning ends", every=0.5, patience=40)


def test_a_handover_works_among_120_dead_replicas_and_a_reset_ends_the_warning(make_cluster):
    c = make_reporting_cluster(make_cluster, 120)
    new = hand_over(c)
    reset_sentinels(c, new)


def test_3000_dead_replicas_are_reported_and_a_handover_works_after_the_advised_reset(make_cluster):
    """Each Sentinel can need half a core for reconnecting. RACES.md says that a handover may fail until the reset."""
    c = make_reporting_cluster(make_cluster, 3000)
    reset_sentinels(c, "h1")
    hand_over(c)
