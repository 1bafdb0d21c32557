# SPDX-License-Identifier: BSD-2-Clause
"""A leader that still waits for a replica after its failover."""
import pytest

from automatic import break_replication, call, info, make_automatic
from cluster import SENTINEL_PORT
from netns import eventually
from resp import pairs

TIMEOUT = 170000  # not the default, which svipd would also set if it had forgotten the value


def ask(c, node, subcommand):
    with c.redis(node, SENTINEL_PORT) as s:
        return s.call("SENTINEL", subcommand, "mymaster")


def fail_over_without_h3(c):
    """The Sentinel on h3 promotes h2, and then waits for the replica on h3, which cannot log in."""
    call(c, "h3", "CONFIG", "SET", "replica-priority", 0)
    break_replication(c, "h3")
    eventually(lambda: any(pairs(r)["slave-priority"] == "0" for r in ask(c, "h3", "REPLICAS")), "the leader cannot choose h3", patience=20)
    c.sentinel_failover(via="h3")
    assert c.wait_settled(but=["h1"]) == "h2"


def wait_ended_by_svipd(c, master):
    """Waits until every Sentinel has switched to this master, and has its own failover-timeout, also in its file."""
    def state(node):
        said = pairs(ask(c, node, "MASTER"))
        saved = f"failover-timeout mymaster {TIMEOUT}\n" in (c.hosts[node].dir / "sentinel.d/sentinel.conf").read_text()
        return c.host_of(said["ip"]), said["flags"], int(said["failover-timeout"]), saved

    running = [n for n in c.sentinels if c.running(n, "sentinel")]
    eventually(lambda: all(state(n) == (master, "master", TIMEOUT, True) for n in running),
               lambda: f"no leader waits: {[state(n) for n in running]}", patience=30)
    assert "+failover-end-for-timeout" in c.hosts["h3"].log("sentinel")
    assert any("ending that wait" in c.hosts[n].log() for n in c.nodes)
    assert not any("+reset-master" in c.hosts[n].log("sentinel") for n in c.sentinels)


@pytest.mark.ci
def test_the_wait_for_a_replica_that_cannot_log_in_is_ended_and_the_timeout_is_restored(make_cluster):
    c = make_automatic(make_cluster, failover_timeout=TIMEOUT)
    fail_over_without_h3(c)
    wait_ended_by_svipd(c, "h2")
    replica = info(c, "h3")
    assert (replica["master_host"], replica["master_link_status"]) == (c.address("h2"), "down")
    assert c.observer.moves(c.all_vips()[0]) == ["h1", "h2"]


@pytest.mark.ci
def test_the_old_master_returns_although_the_first_leader_has_not_finished(make_cluster):
    """Of the two Sentinels that are left, one lists the dead master as a replica, and would miss the second failover."""
    c = make_automatic(make_cluster, failover_timeout=TIMEOUT)
    assert c.svipctl("h1", "auto-failover", "pause").returncode == 0  # or svipd would end the wait before the second fault
    fail_over_without_h3(c)
    call(c, "h2", "SET", "kept", "yes")
    eventually(lambda: info(c, "h1").get("master_link_status") == "up" and call(c, "h1", "GET", "kept"), "h1 follows h2", patience=40)
    eventually(lambda: all(pairs(r)["role-reported"] == "slave" for r in ask(c, "h1", "REPLICAS")), "h1 is listed as a replica", patience=20)
    assert pairs(ask(c, "h3", "MASTER"))["failover-state"] == "reconf_slaves"

    c.power_off("h2")
    c.svipctl("h1", "auto-failover", "resume")
    assert c.wait_settled(but=["h2"]) == "h1"
    wait_ended_by_svipd(c, "h1")
    assert call(c, "h1", "GET", "kept") == "yes"
