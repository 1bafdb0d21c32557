# SPDX-License-Identifier: BSD-2-Clause
"""auto-failover must not lose what waiting for Sentinel would have kept. Sentinel has its default timings."""
import functools
import signal
import time

import pytest
from automatic import (
    assert_nothing_lost,
    break_replication,
    call,
    failovers,
    firewall,
    info,
    make_automatic,
    moves_once,
    stays,
    wait_demoted_by_svipd,
)
from cluster import SENTINEL_PORT
from netns import eventually, within
from resp import RespError

pytestmark = pytest.mark.auto_failover_off  # unless a test sets the key

AOF = "appendonly yes\nrepl-diskless-sync-delay 1\n"
SLOW_RESTART = {"expedite-failover": '"30s"'}  # only the comparison of the data can lead to a failover


@pytest.fixture
def auto(make_cluster):
    return functools.partial(make_automatic, make_cluster)


def role(c, node):
    try:
        return call(c, node, "ROLE")[0]
    except (OSError, RespError):
        return None


def is_paused(c, node):
    """A write from the node itself gets no answer, while a read does."""
    with c.redis(node) as r:
        r.sock.settimeout(0.4)
        r.call("PING")
        try:
            r.call("SET", "probe", 1)
        except TimeoutError:
            return True
    return False


def stop_redis(c, node):
    c.end(node, "redis-6379", signal.SIGTERM, timeout=30)


# ---- restarts ----

@pytest.mark.ci
def test_a_master_is_not_replaced_by_replicas_that_write_their_first_append_only_file(auto):
    c = auto(redis=AOF + "repl-diskless-load swapdb\n")  # otherwise Valkey 9.1 uses the received dump as that file
    call(c, "h1", "MSET", *(word for i in range(1000) for word in (f"old:{i}", i)))
    for node in ("h2", "h3"):
        assert c.svipctl(node, "wait-ready", timeout=70).returncode == 0
    for node in ("h2", "h3"):
        call(c, node, "CONFIG", "SET", "rdb-key-save-delay", 120000)
        call(c, node, "REPLICAOF", "NO", "ONE")
        call(c, node, "REPLICAOF", c.address("h1"), 6379)
    for node in ("h2", "h3"):
        eventually(lambda: "first append-only file" in c.svipctl(node, "-j", "wait-ready", "0").stdout, f"{node} is not ready")
    c.kill_redis("h1")
    eventually(lambda: "may be writing its first append-only file" in c.hosts["h1"].log(), "svipd waits for the master")
    c.start_redis("h1")
    assert c.wait_settled() == "h1" and failovers(c) == 0


@pytest.mark.parametrize("event", ["svipd", "connection"])
def test_a_former_master_that_has_diverged_is_not_ahead(auto, event):
    c = auto(settings={"hold-writes": '"off"'})  # so that it can diverge
    call(c, "h1", "CONFIG", "SET", "masteruser", "nobody")
    call(c, "h1", "CONFIG", "SET", "masterauth", "outdated")
    c.isolate("h1")
    call(c, "h1", "SET", "diverged", "x" * 100000)
    new = c.wait_settled(but=["h1"])
    c.heal()
    eventually(lambda: role(c, "h1") == "slave", "the former master is demoted")
    eventually(lambda: int(info(c, new)["uptime_in_seconds"]) > 10, "Redis is not young")
    if event == "svipd":
        c.end(new, "svipd", signal.SIGUSR2)
        c.start_svipd(new)
    else:
        call(c, new, "CLIENT", "KILL", "TYPE", "normal")
    time.sleep(4)
    assert failovers(c) == 1 and "less data" not in c.hosts[new].log()


def test_keys_that_expired_during_a_restart_are_not_lost_data(auto):
    c = auto(SLOW_RESTART, redis=AOF)
    for i in range(100):
        call(c, "h1", "SET", f"session:{i}", 1, "PX", 1500)
    time.sleep(0.5)
    c.kill_redis("h1")
    time.sleep(1.5)
    c.start_redis("h1")
    stays(c, 4)
    assert c.holders() == {"h1"} and "less data" not in c.hosts["h1"].log()


def test_a_redis_that_is_loading_is_down(auto):
    c = auto(redis="save 3600 1\nloading-process-events-interval-bytes 1024\n")
    call(c, "h1", "MSET", *(x for i in range(500) for x in (f"old:{i}", f"{i * 7919 ** 9}")))
    call(c, "h1", "CONFIG", "SET", "key-load-delay", 20000)
    call(c, "h1", "CONFIG", "REWRITE")
    stop_redis(c, "h1")
    c.start_redis("h1")
    moves_once(c, "h1", "redis-down")


# ---- a master that may be replaced ----

@pytest.mark.quick
def test_a_master_that_is_cut_off_takes_no_writes_and_is_demoted_on_its_return(auto):
    c = auto()
    direct = c.writer(vip=c.address("h1"))
    c.isolate("h1")
    eventually(lambda: is_paused(c, "h1"), "writes are paused")
    new = c.wait_settled(but=["h1"])
    c.heal()
    wait_demoted_by_svipd(c)
    with c.redis(new) as r:
        assert direct.lost(r) <= 2


@pytest.mark.ci
def test_the_pause_outlasts_sentinels_timeout_but_not_svipd(auto):
    c = auto(down_after=6000)
    c.isolate("h1")
    eventually(lambda: is_paused(c, "h1"), "writes are paused")
    eventually(lambda: "+sdown slave" in c.hosts["h1"].log("sentinel"), "Sentinel's timeout has passed")
    assert is_paused(c, "h1")
    c.end("h1", "svipd")
    eventually(lambda: not is_paused(c, "h1"), "the pause expires")


@pytest.mark.ci
def test_the_pause_ends_with_the_cut(auto):
    c = auto({"auto-failover-after": '"60s"'})
    writer = c.writer()
    c.isolate("h1")
    eventually(lambda: is_paused(c, "h1"), "writes are paused")
    c.heal()
    within(8, lambda: not is_paused(c, "h1"), "writes resume")
    c.wait_holder("h1")
    assert_nothing_lost(c, writer, "h1")


def test_sentinel_replaces_a_paused_master_whose_svipd_alone_is_cut_off(auto):
    c = auto({"auto-failover-after": '"60s"'}, down_after=6000)
    direct = c.writer(vip=c.address("h1"))
    for node in c.nodes:
        firewall(c, node, "udp dport 8386 drop")
    c.end("h1", "sentinel")
    firewall(c, "h1", "tcp sport 26379 drop")  # the Sentinels still reach Redis
    eventually(lambda: is_paused(c, "h1"), "writes are paused")
    new = c.wait_settled(but=["h1"], patience=60)
    with c.redis(new) as r:
        assert direct.lost(r) == 0


@pytest.mark.ci("redis")
@pytest.mark.parametrize("how", ["redis", "host"])
def test_a_former_master_that_starts_again_is_demoted_by_svipd(auto, how):
    c = auto()
    c.kill_redis("h1") if how == "redis" else c.power_off("h1")
    c.wait_settled(but=["h1"])
    c.start_redis("h1") if how == "redis" else c.boot("h1")
    wait_demoted_by_svipd(c)


def test_the_last_node_to_stop_requests_no_failover(auto):
    c = auto()
    for node in "h2", "h3":
        c.stop_svipd(node)
    c.stop_svipd("h1")
    assert "will try again" not in c.hosts["h1"].log() and failovers(c) == 0


def test_a_master_in_maintenance_hands_over_although_its_leader_waits_for_a_replica(auto):
    """The leader would wait for h3 for three minutes."""
    c = auto(redis=AOF)
    writer = c.writer()
    assert c.svipctl("h2", "maintenance", "on").returncode == 0
    break_replication(c, "h3")
    time.sleep(4)
    c.isolate("h1")
    eventually(lambda: role(c, "h2") == "master", "the replica with the data is promoted")
    c.heal()
    eventually(lambda: c.holders() == {"h1"} and c.epoch() == 2, "the master is handed back", patience=60)
    assert_nothing_lost(c, writer, "h1")
    for node in c.nodes:
        with c.redis(node, SENTINEL_PORT) as s:
            eventually(lambda: "180000" in s.call("SENTINEL", "MASTER", "mymaster"), "failover-timeout is restored")
