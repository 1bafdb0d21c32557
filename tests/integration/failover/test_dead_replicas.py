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


@pytest.mark.parametrize("dead", [120, 3000])
def test_a_handover_works_among_dead_replicas_and_status_suggests_a_reset(make_cluster, dead):
    """With 3,000, each Sentinel can need half a core for reconnecting. On two slow cores, the test then meets a limit of RARE.md."""
    lines = "".join(f"sentinel known-replica mymaster 127.0.0.1 {10000 + i}\n" for i in range(dead))
    c = make_cluster(sentinel=lines, lease=3.0, down_after=3000)
    writer = c.writer()
    cause = eventually(lambda: causes(c, "h1").get("dead-replicas"), "status reports them", every=0.5, patience=30)
    assert f"lists {dead} dead replicas" in cause["text"] and "Reset the Sentinels" in cause["next"]
    assert cause["text"].endswith("keeps reconnecting to them"), "it promises nothing about failovers"
    assert "OPERATE.md" in c.svipctl("h1", "status").stdout
    assert not any("exceeds svipd" in c.hosts[name].log() for name in c.nodes), "no reply was too large"

    done = c.svipctl("h1", "handover", "mymaster", "--now", timeout=40)
    assert done.returncode == 0, done.stdout + done.stderr
    new = c.wait_settled(but=["h1"])
    writer.wait_writing()
    with c.redis(new) as r:
        assert writer.lost(r) == 0

    for name in c.sentinels:
        eventually(lambda: has_settled_on(c, name, new), c.describe, patience=30)
        with c.redis(name, SENTINEL_PORT) as s:
            s.call("SENTINEL", "RESET", "mymaster")
    eventually(lambda: "dead-replicas" not in causes(c, new), "the warning ends", every=0.5, patience=40)
