# SPDX-License-Identifier: BSD-2-Clause
"""auto-failover with Sentinel's default timings: the triggers with a real Redis and kernel. tests/scenario has the rules in full."""
import functools
import re
import shutil
import signal
import time

import pytest
from automatic import assert_nothing_lost, call, firewall, make_automatic, moves_once, replaced_on_request, stays
from cluster import SENTINEL_PORT
from netns import eventually

pytestmark = pytest.mark.auto_failover_off  # unless a test sets the key


@pytest.fixture
def auto(make_cluster):
    return functools.partial(make_automatic, make_cluster)


def wait_probed(c):
    """The other nodes have reached the VIP as clients."""
    eventually(lambda: c.instance("h1")["clients"]["reachable"], "the VIP is reachable")
    time.sleep(1)


# ---- triggers ----

@pytest.mark.quick
def test_a_dead_host_is_replaced_and_everybody_says_why(auto):
    c = auto()
    c.power_off("h1")
    moves_once(c, "h2", "host-down")
    for node in "h2", "h3":
        assert f"{c.address('h2')} requested" in c.instance(node)["why"] and "heartbeats" in c.instance(node)["why"]
        assert re.search(rf"auto-failover +host-down.*\n +requested by +{c.address('h2')}", c.svipctl(node, "history", "-v").stdout)
    assert 'svipd_vip_auto_failovers_total{vip="mymaster",trigger="host-down"} 1' in c.svipctl("h2", "metrics").stdout
    assert 'trigger="host-down"} 0' in c.svipctl("h3", "metrics").stdout


@pytest.mark.quick
def test_a_crashed_redis_is_replaced_and_the_script_is_told(auto):
    c = auto()
    out, script = c.hosts["h1"].dir / "told", c.dir / "notify"
    script.write_text(f'#!/bin/sh\necho "$3 $SVIPD_REASON" >>{out}\n')
    script.chmod(0o755)
    c.write_config("h1", c.config(notify=f'"{script}"'))
    assert c.svipctl("h1", "reload").returncode == 0
    c.kill_redis("h1")
    moves_once(c, "h1", "redis-down")
    assert "FAILOVER redis-down\n" in out.read_text()


def test_the_replica_with_the_most_data_is_promoted(auto):
    c = auto()
    c.cut("h1", "h2")
    with c.redis("h1") as r:
        r.call("SET", "last", "write")
        assert r.call("WAIT", 1, 2000) == 1
    c.power_off("h1")
    assert replaced_on_request(c) == "h3"


def test_a_hidden_replica_with_priority_0_counts_for_min_replicas_to_write(auto):
    c = auto()
    for node in c.nodes:
        call(c, node, "CONFIG", "SET", "min-replicas-to-write", 1)
    call(c, "h3", "CONFIG", "SET", "replica-priority", 0)
    call(c, "h3", "CONFIG", "SET", "replica-announced", "no")
    for node in c.sentinels:
        with c.redis(node, SENTINEL_PORT) as sentinel:
            eventually(lambda: len(sentinel.call("SENTINEL", "REPLICAS", "mymaster")) == 1, "Sentinel hides h3", patience=30)
    c.kill_redis("h1")
    assert replaced_on_request(c) == "h2"
    assert "would refuse writes" not in c.hosts["h1"].log()
    c.writer()


@pytest.mark.ci("True")
@pytest.mark.parametrize("snapshot", [True, False])
def test_a_redis_that_restarts_with_less_data_is_replaced(auto, snapshot):
    c = auto({"expedite-failover": '"5s"'}, redis="repl-diskless-sync-delay 1\n")
    with c.redis("h1") as r:
        for node in c.nodes:  # left by the first synchronisation
            (c.hosts[node].dir / "redis-6379.d/dump.rdb").unlink(missing_ok=True)
        if snapshot:
            r.call("SAVE")
    writer = c.writer()
    time.sleep(0.5)
    c.kill_redis("h1")
    time.sleep(0.1)
    c.start_redis("h1")
    new = moves_once(c, "h1", "redis-restarted")
    assert_nothing_lost(c, writer, new, but=2)  # replication is asynchronous
    with c.redis("h1") as r:
        assert r.call("ROLE")[0] == "slave"


@pytest.mark.ci("killed")
@pytest.mark.parametrize("sig", [signal.SIGKILL, signal.SIGSTOP], ids=["killed", "stopped"])
def test_another_node_conducts_the_handover_when_svipd_is_gone(auto, sig):
    c = auto()
    writer = c.writer(vip=c.address("h1"))  # still served while the VIP is down
    if sig == signal.SIGKILL:
        c.end("h1", "svipd")
    else:
        c.signal("h1", sig)
    new = moves_once(c, "h2", "svipd-down")
    with c.redis(new) as r:
        assert not writer.lost(r)
    if sig == signal.SIGSTOP:
        c.signal("h1", signal.SIGCONT)


def test_a_firewall_on_the_holder(auto):
    c = auto()
    wait_probed(c)
    firewall(c, "h1", f"ip daddr {c.all_vips()[0]} drop")
    moves_once(c, "h1", "clients-blocked")


# ---- svipd must not ask ----

def test_not_for_a_redis_that_restarts_with_all_its_data(auto):
    c = auto({"expedite-failover": '"5s"'})
    writer = c.writer()
    with c.redis("h1") as r:
        r.call("CONFIG", "SET", "save", "3600 1")
    c.end("h1", "redis-6379", signal.SIGTERM)
    c.start_redis("h1")
    stays(c)
    assert_nothing_lost(c, writer, "h1")


@pytest.mark.redis7
@pytest.mark.parametrize("lost", [False, True])
def test_an_append_only_file_is_trusted_unless_it_is_lost(auto, lost):
    c = auto({"expedite-failover": '"5s"'}, redis="appendonly yes\nrepl-diskless-sync-delay 1\n")
    writer = c.writer()
    time.sleep(0.5)
    c.kill_redis("h1")
    if lost:
        shutil.rmtree(c.hosts["h1"].dir / "redis-6379.d/appendonlydir")
    time.sleep(0.1)
    c.start_redis("h1")
    if lost:
        assert_nothing_lost(c, writer, moves_once(c, "h1", "redis-restarted"), but=2)
    else:
        stays(c, 4)
        assert_nothing_lost(c, writer, "h1")


def test_without_the_key_status_warns_of_a_restart(make_cluster):
    c = make_cluster(down_after=30000)
    eventually(lambda: "auto-failover" in c.svipctl("h1", "status").stdout, "status warns")
    assert c.svipctl("h1", "health").returncode == 0
    assert c.svipctl("h1", "auto-failover", "pause").returncode == 1
    with c.redis("h1") as r:
        r.call("CONFIG", "SET", "appendonly", "yes")
    eventually(lambda: not c.instance("h1")["restart_risk"], "the warning ends")
    c.power_off("h1")
    stays(c)
