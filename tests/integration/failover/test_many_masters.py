# SPDX-License-Identifier: BSD-2-Clause
"""Many masters start on one host or leave it at once, and that must not overload the servers."""
import re
import signal

import pytest
from cluster import SENTINEL_PORT, Instance
from netns import eventually, within
from preload import preload

MASTERS = 30
SYNC_MS = 35  # Sentinel syncs up to three times for each rewrite of its file


@pytest.mark.alone
@pytest.mark.parametrize("event", ["stop", "power"])
def test_a_slow_disk_puts_no_sentinel_into_tilt(make_cluster, tmp_path_factory, event):
    """A Sentinel that stalls must be svipd's fault, so no other test may compete with these 90 servers for the CPU."""
    c = make_cluster(instances=[Instance(f"m{i}", 7000 + i, [f"10.77.0.{100 + i}"]) for i in range(MASTERS)],
                     start=False, probe=False, lease=2, down_after=60000, failover_timeout=180000, log_level="info")
    delay = c.dir / "sync-delay"
    with preload(tmp_path_factory, "slowsync")(SLOW_SYNC=delay):
        c.start(svipd=False)
    for node in c.nodes:
        c.start_svipd(node)
    for instance in c.instances:
        c.wait_holder("h1", instance=instance)
    c.await_offsets()
    delay.write_text(str(SYNC_MS))
    if event == "stop":
        c.signal("h1", signal.SIGTERM)
    else:
        c.power_off("h1")

    def logged(word):
        return [node for node in c.sentinels if word in c.hosts[node].log("sentinel")]
    eventually(lambda: logged("+tilt") or all(set(c.holders(vip)) - {"h1"} for vip in c.all_vips()), "all VIPs have moved", patience=50, every=0.5)
    assert logged("+tilt") == [] and logged("-failover-abort") == []
    assert c.requested_failovers() == MASTERS
    if event == "power":
        assert min(c.hosts[node].log("sentinel").count("+elected-leader") for node in ("h2", "h3")) >= MASTERS // 3
    if event == "stop":
        assert c.hosts["h1"].procs.pop("svipd").wait(20) == 0
        # A new holder's last report of its Redis may be from before the promotion.
        assert [line for node in c.nodes for line in c.hosts[node].log().splitlines() if "outage" in line and "is a replica" in line] == []


def test_the_check_of_empty_masters_does_not_flood_them_with_reconnections(make_cluster):
    """Without Sentinels, the check at svipd's start lasts for 1,000 ticks. All masters together may disconnect once in each."""
    c = make_cluster(instances=[Instance(f"m{i}", 7000 + i, [f"10.77.0.{100 + i}"]) for i in range(8)],
                     start=False, probe=False, down_after=60000, log_level="info")
    c.start(svipd=False)
    for node in c.sentinels:
        c.end(node, "sentinel")
    for node in c.nodes:
        c.start_svipd(node)
    samples = [None]

    def count_reconnections(instance):
        with c.redis("h1", instance.port) as r:
            return int(re.search(r"sync_partial_ok:(\d+)", r.call("INFO", "stats"))[1])

    def have_ended():
        samples.append([count_reconnections(instance) for instance in c.instances])
        return min(samples[-1]) > 0 and samples[-1] == samples[-2]
    eventually(have_ended, lambda: f"every master has disconnected its replicas, and has stopped that: {samples[-2:]}", patience=30, every=2)
    replicas = len(c.nodes) - 1
    assert sum(samples[-1]) <= 1100 * replicas
    for node in c.sentinels:
        c.start_sentinel(node)
    for instance in c.instances:
        c.wait_holder("h1", instance=instance)


def test_the_warning_of_a_missing_sentinel_does_not_wait_for_its_masters_turn(make_cluster):
    """Each of the masters has its turn once a minute. The warning is about the one that has just had it."""
    masters = [Instance(f"m{i}", 7000 + i, [f"10.77.0.{100 + i}"]) for i in range(4)]
    c = make_cluster(instances=masters, probe=False)
    c.end("h3", "sentinel")
    with c.redis("h1", SENTINEL_PORT) as sentinel:
        sentinel.call("SENTINEL", "RESET", "m1")

    def is_missing():
        return any(sentinel["missing"] for sentinel in c.status("h2")["sentinels"])
    eventually(is_missing, "svipd notices", patience=70)
    c.start_sentinel("h3")
    within(35, lambda: not is_missing(), "the warning ends")
