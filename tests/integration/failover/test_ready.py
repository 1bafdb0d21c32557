# SPDX-License-Identifier: BSD-2-Clause
"""`svipctl wait-ready`: whether this host can be taken down now."""

import signal
import subprocess

import pytest
from diagnoses import verdict
from netns import eventually

pytestmark = pytest.mark.auto_failover_off  # unless a test sets the key


@pytest.mark.quick
def test_a_healthy_cluster_is_ready_and_maintenance_is_not(cluster):
    c = cluster
    assert [verdict(c, name, 20) for name in c.nodes] == [None] * 3
    text = c.svipctl("h1", "wait-ready", timeout=80).stdout
    assert text.startswith("ready: mymaster") and "svipctl handover --all" in text, "handover-on-stop is off"
    for bad in ("-1", "5s", "", "99999999999999999999"):
        assert c.svipctl("h1", "wait-ready", "--", bad).returncode == 2
    c.svipctl("h2", "maintenance", "on")
    eventually(lambda: c.peer("h1", "h2")["maintenance"], "h1 knows of the maintenance")
    assert [verdict(c, "h1", 20), verdict(c, "h2")] == [None, "node-unfit"], "a handover would be steered to h3"
    c.svipctl("h3", "maintenance", "on")
    eventually(lambda: verdict(c, "h1") == "node-unfit", "no other node is left")


def test_replicas_are_judged_by_their_offsets(make_cluster):
    """With these timeouts neither Sentinel nor the master notices the frozen replica during the test."""
    c = make_cluster(down_after=60000, redis="repl-timeout 60\n")
    assert verdict(c, "h1", 20) is None
    c.signal("h2", signal.SIGSTOP, "redis-6379")
    assert [verdict(c, "h1", 20), verdict(c, "h2")] == [None, "replica-behind"], "a handover would be steered to h3"
    with c.redis("h1") as r:
        assert r.call("INFO", "replication").count("state=online") == 2
    assert verdict(c, "h3", 10) is None
    with c.redis("h1") as r:
        r.call("CONFIG", "SET", "min-replicas-to-write", "1")
    eventually(lambda: verdict(c, "h3") == "min-replicas", "h3 is the last replica in sync")
    c.signal("h2", signal.SIGCONT, "redis-6379")
    assert verdict(c, "h1", 30) is None


def test_it_waits_for_a_host_that_boots(cluster):
    c = cluster
    c.power_off("h3")
    eventually(lambda: verdict(c, "h1") == verdict(c, "h2") == "sentinel-majority", "one Sentinel would be left")
    done = c.svipctl("h3", "wait-ready", "0")
    assert done.returncode == 1 and "svipd.sock" in done.stderr
    with c.begin_svipctl("h3", "wait-ready", "60", stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as begun:
        c.boot("h3")
        text = begun.communicate(timeout=80)[0]
    assert begun.returncode == 0, text
    assert verdict(c, "h1", 30) is None
    c.handover("h1")
