# SPDX-License-Identifier: BSD-2-Clause
"""Sentinels that start anew, with their state or with an older one; a Redis that isn't ready yet."""

import signal
import time

import pytest
from netns import eventually, now
from restarts import restart


@pytest.mark.ci
def test_a_sentinel_that_comes_back_with_old_state_makes_no_second_holder(cluster):
    """It is one of those that had named the new master, and stands on the old one's side now. The checkers say whether two answered."""
    files = {n: (cluster.hosts[n].dir / "sentinel.d/sentinel.conf").read_text() for n in cluster.sentinels}
    cluster.isolate("h1")
    new = cluster.wait_settled(but=["h1"])
    other = ({"h2", "h3"} - {new}).pop()
    time.sleep(2)
    cluster.cut_exactly({(a, b) for a in ("h1", other) for b in (new,)} | {(new, a) for a in ("h1", other)})
    restart(cluster, [other], files)
    time.sleep(6)
    cluster.heal()
    cluster.wait_settled()


def test_nobody_notices_that_all_sentinels_are_restarted(make_cluster):
    """They count at once, for every node agrees."""
    cluster = make_cluster(lease=3.0)
    subscriber = cluster.subscriber()
    since, seen = now(), len(cluster.hosts["h1"].log())
    restart(cluster, cluster.sentinels)
    time.sleep(2 * cluster.lease)
    assert cluster.holders() == {"h1"}
    assert " master -> " not in cluster.hosts["h1"].log()[seen:]
    assert subscriber.ended() is None
    assert not [h for h in cluster.observer.holds("10.77.0.50") if h.end and h.end > since]


def test_a_cold_start_with_a_host_missing_waits_once(make_cluster, record):
    """The second wait would begin when the Sentinels count, and last as long as the first."""
    c = make_cluster(lease=2.0)
    wait = 2.0 * 1.02 + 2.2  # with the guard of a node that was never heard
    for name in ("h3", "h2", "h1"):
        c.power_off(name)
    c.boot("h1")
    c.boot("h2")
    start = now()
    c.wait_settled(patience=60)
    took = c.observer.holds("10.77.0.50")[-1].start - start
    record("cold start with a host missing", took * 1000)
    assert wait - 1 < took < 2 * wait - 1


def test_a_svipd_that_is_killed_right_after_a_failover_keeps_the_address(make_cluster):
    """Sentinels don't tell then how long they have been running."""
    c = make_cluster(lease=2.0)
    new = c.fail_over("h1")
    since = now()
    c.end(new, "svipd", signal.SIGKILL)
    c.start_svipd(new)
    time.sleep(4 * c.lease)
    assert c.holders() == {new}
    assert not [h for h in c.observer.holds("10.77.0.50") if h.end and h.end > since]


@pytest.mark.auto_failover_off
def test_a_redis_that_still_loads_is_no_master(cluster):
    port = cluster.instances[0].port
    redis = cluster.redis("h1", port)
    for i in range(200):
        redis.call("SET", f"k{i}", "v")
    redis.call("SAVE")
    conf = cluster.hosts["h1"].dir / f"redis-{port}.d/redis.conf"
    conf.write_text(conf.read_text() + "\nkey-load-delay 40000\nloading-process-events-interval-bytes 1024\n")
    cluster.stop_svipd("h1")
    cluster.kill_redis("h1")
    cluster.start_redis("h1")
    cluster.start_svipd("h1")
    eventually(lambda: "loading" in cluster.svipctl("h1", "-j", "status").stdout, lambda: cluster.describe())
    assert "h1" not in cluster.holders()
    cluster.wait_settled()
