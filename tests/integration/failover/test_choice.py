# SPDX-License-Identifier: BSD-2-Clause
"""svipd chooses the new master, and moves whenever a better host exists. Sentinel has its default timings."""
import functools
import signal
import time

import pytest
from automatic import (assert_nothing_lost, break_replication, call, info, make_automatic, mend_replication, moves_once, replaced_on_request,
                       requests, stays, wait_demoted_by_svipd)
from handovers import handover, refused
from netns import eventually

pytestmark = pytest.mark.auto_failover_off  # unless a test sets the key


@pytest.fixture
def auto(make_cluster):
    return functools.partial(make_automatic, make_cluster)


def by_run_id(c):
    """The replicas; Sentinel prefers the first."""
    return sorted(("h2", "h3"), key=lambda node: info(c, node)["run_id"])


def priorities_return(c, **expected):
    def same(node):
        value = str(expected.get(node, 100))
        saved = [line.split()[1] for line in (c.hosts[node].dir / "redis-6379.d/redis.conf").read_text().splitlines()
                 if line.startswith("replica-priority")]
        return call(c, node, "CONFIG", "GET", "replica-priority")[1] == value and set(saved) <= {value}
    eventually(lambda: same("h2") and same("h3"), "every priority is as it was")


@pytest.mark.ci("crash")
@pytest.mark.parametrize("how", ["crash", "stop"])
def test_a_node_in_maintenance_is_passed_over(auto, how):
    c = auto()
    bad, good = by_run_id(c)
    c.svipctl(bad, "maintenance", "on")
    eventually(lambda: c.peer("h1", bad)["maintenance"], "h1 knows of it")
    writer = c.writer()
    c.kill_redis("h1") if how == "crash" else c.stop_svipd("h1")
    assert replaced_on_request(c) == good
    assert_nothing_lost(c, writer, good, but=2 if how == "crash" else 0)
    priorities_return(c)


def test_a_preferred_replica_that_is_behind_is_passed_over(auto):
    c = auto()
    call(c, "h2", "CONFIG", "SET", "replica-priority", 10)
    break_replication(c, "h2")
    writer = c.writer()
    time.sleep(3)
    c.kill_redis("h1")
    assert moves_once(c, "h1", "redis-down") == "h3"
    assert_nothing_lost(c, writer, "h3", but=2)
    mend_replication(c, "h2")  # It is blocked until it has caught up.
    priorities_return(c, h2=10)


@pytest.mark.quick
def test_the_operator_names_the_target(auto):
    c = auto()
    other, target = by_run_id(c)
    writer = c.writer()
    refused(c, other, "knows no replica at 10.77.0.99", "--to", "10.77.0.99")
    refused(c, "h1", "runs the master already", "--to", c.address("h1"))
    c.svipctl(target, "maintenance", "on")
    eventually(lambda: c.peer("h1", target)["maintenance"], "h1 knows of it")
    refused(c, "h1", "maintenance is on there", "--to", c.address(target))
    c.svipctl(target, "maintenance", "off")
    eventually(lambda: not c.peer("h1", target)["maintenance"], "h1 knows of it")
    status, answer = handover(c, other, "--to", c.address(target), "--now")
    assert status == 0 and c.wait_settled(but=["h1"]) == target, answer
    assert_nothing_lost(c, writer, target)
    priorities_return(c)


@pytest.mark.ci
def test_a_master_that_hangs_is_replaced_only_by_force(auto):
    c = auto()
    c.signal("h1", signal.SIGSTOP, "redis-6379")
    try:
        answer = refused(c, "h1", "")  # the connection's timeout and the handover's are equally long
        assert "cannot query the master" in answer["message"] or "no answer from the master" in answer["message"]
        assert "--force" in answer["next"]
        status, answer = handover(c, "h2", "--force")
        assert status == 0 and "will be lost" in str(answer["steps"]), answer
    finally:
        c.signal("h1", signal.SIGCONT, "redis-6379")
    c.wait_settled(but=["h1"])
    wait_demoted_by_svipd(c)


def test_a_host_that_is_heard_but_hears_nothing_is_replaced(auto):
    c = auto()
    writer = c.writer()
    c.cut(["h2", "h3", "client"], "h1", oneway=True)
    assert_nothing_lost(c, writer, moves_once(c, "h2", "host-down"), but=2)


def break_snapshots(c, node):
    (c.hosts[node].dir / "redis-6379.d/dump.rdb").unlink(missing_ok=True)
    (c.hosts[node].dir / "redis-6379.d/dump.rdb").mkdir()
    call(c, node, "BGSAVE")
    eventually(lambda: info(c, node)["rdb_last_bgsave_status"] == "err", "the snapshot has failed")


@pytest.mark.redis7
@pytest.mark.parametrize("replicas", ["would accept writes", "may refuse writes"])
def test_a_master_that_cannot_write_hands_over_unless_all_have_that_trouble(auto, replicas):
    c = auto()
    writer = c.writer()
    everywhere = replicas == "may refuse writes"
    for node in reversed(c.nodes):
        call(c, node, "CONFIG", "SET", "save", "3600 1")
        # By default a replica with a disk error aborts at the next write from its master.
        call(c, node, "CONFIG", "SET", "replica-ignore-disk-write-errors", "yes")
        if node != "h1":  # its INFO reports the failed snapshot all the same
            call(c, node, "CONFIG", "SET", "stop-writes-on-bgsave-error", "no")
        # With that setting on, Redis 7.0 refuses Sentinel's PING, too. So svipd is only kept from reading it.
        if node != "h1" and everywhere:
            call(c, node, "ACL", "SETUSER", "default", "-config|get")
        break_snapshots(c, node)
    if everywhere:
        eventually(lambda: "cannot write to its disk either" in c.hosts["h1"].log(), "it says why it stays")
        stays(c, 1)
    else:
        new = c.wait_settled(but=["h1"], patience=30)
        assert requests(c, "h1") == [("h1", "cannot-write")]
        assert_nothing_lost(c, writer, new)
