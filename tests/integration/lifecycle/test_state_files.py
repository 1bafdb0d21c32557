# SPDX-License-Identifier: BSD-2-Clause
"""Stale, truncated or cloned state files on one host never cost another host its address."""

import re
import time

import netns
import pytest
from netns import eventually

VIP = "10.77.0.50"
NO_SENTINELS = """table inet fw { chain out { type filter hook output priority 0;
    meta skuid nobody tcp dport 26379 drop; }; }
"""


def stale(text):
    """As from a backup that is older than the Sentinels."""
    return re.sub(r" ([0-9a-f]{16}) ", lambda m: f" {m[1][::-1]} ", text)


def swapped(text):
    """As from a host where the same entries lead to other Sentinels."""
    ids = re.findall(r" [0-9a-f]{16} ", text)
    turned = iter(ids[1:] + ids[:1])
    return re.sub(r" [0-9a-f]{16} ", lambda _: next(turned), text)


DAMAGE = {
    "stale": stale,
    "stale-waiting": lambda text: stale(text).replace("counts", "waits"),
    "swapped": swapped,
    "cut-in-a-word": lambda text: stale(text)[:-4],
    "cut-in-an-id": lambda text: text[:-16],
}


@pytest.mark.parametrize("reachable", [False, True], ids=["firewalled", "open"])
def test_a_standby_with_wrong_state_files_leaves_the_holder_alone(make_cluster, reachable):
    c = make_cluster(lease=2.0, down_after=3000)
    c.wait_holder("h1")
    c.wait_peers()
    h1, h3 = c.hosts["h1"], c.hosts["h3"]
    path = h3.dir / "svipd.conf.sentinels"
    good = eventually(lambda: (text := path.read_text()).count(" counts\n") == 3 and text, "all ids are stored")
    if not reachable:
        netns.run(h3.ns, "nft", "-f", "-", text=NO_SENTINELS)
    for name, damage in DAMAGE.items():
        c.stop_svipd("h3")
        path.write_text(damage(good))
        (h3.dir / "svipd.holds").write_bytes((h1.dir / "svipd.holds").read_bytes())
        c.start_svipd("h3")
        eventually(lambda: c.peer("h1", "h3")["state"] == "alive", c.describe)
        time.sleep(1.5)  # several heartbeats
        assert not any(s["waits_for"] for s in c.status("h1")["sentinels"]), name
        assert c.holders() == {"h1"}, name
    assert "svipd.conf.sentinels:4: damaged" in h3.log()
    if not reachable:
        netns.run(h3.ns, "nft", "delete table inet fw")
    eventually(lambda: path.read_text() == good, path.read_text)
    assert c.instance("h1")["state"] == "master" and c.observer.moves(VIP) == ["h1"]
