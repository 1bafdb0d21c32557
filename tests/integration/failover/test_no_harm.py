# SPDX-License-Identifier: BSD-2-Clause
"""auto-failover must not lose what waiting for Sentinel would have kept. Sentinel has its default timings."""
import functools
import shutil
import signal
import time

import pytest
from automatic import (assert_nothing_lost, break_replication, call, declines, failovers, firewall, info, make_automatic, moves_once,
                       stays, wait_demoted_by_svipd)
from cluster import Instance, server
from handovers import handover
from netns import eventually, within
from resp import RespError

pytestmark = pytest.mark.auto_failover_off  # unless a test sets the key

AOF = "appendonly yes\nrepl-diskless-sync-delay 1\n"
SLOW_RESTART = {"expedite-failover": '"30s"'}  # only the comparison of the data can lead to a failover


@pytest.fixture
def auto(make_cluster):
    return functools.partial(make_automatic, make_cluster)


def fill(c, n=200):
    call(c, "h1", "MSET", *(x for i in range(n) for x in (f"old:{i}", i)))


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


def erase(c, node):
    directory = c.hosts[node].dir / "redis-6379.d"
    shutil.rmtree(directory / "appendonlydir", ignore_errors=True)
    (directory / "dump.rdb").unlink(missing_ok=True)


# ---- replicas that lack the data ----

@pytest.mark.redis7
@pytest.mark.parametrize("replicas, words", [("behind", "bytes behind"), ("rebuilt", "no replica is eligible")])
def test_a_restart_is_waited_for_if_no_replica_has_the_data(auto, replicas, words):
    c = auto(redis=AOF)
    fill(c)
    writer = c.writer()
    for node in "h2", "h3":
        if replicas == "behind":
            break_replication(c, node)
            continue
        call(c, "h1", "CONFIG", "SET", "repl-diskless-sync-delay", 60)
        stop_redis(c, node)
        erase(c, node)
        c.start_redis(node)
    time.sleep(3)
    c.kill_redis("h1")
    declines(c, "h1", words)
    c.start_redis("h1")
    c.wait_holder("h1")
    assert_nothing_lost(c, writer, "h1")
    assert call(c, "h1", "EXISTS", "old:0") == 1 and failovers(c) == 0


def test_a_dead_host_is_not_replaced_by_replicas_that_are_behind(auto):
    c = auto()
    c.writer()
    for node in "h2", "h3":
        break_replication(c, node)
    time.sleep(3)
    c.power_off("h1")
    declines(c, "h2", "bytes behind")


def test_a_master_that_went_on_without_its_svipd_is_not_replaced(auto):
    c = auto()
    for node in "h2", "h3":
        firewall(c, node, f"ip saddr {c.address('h1')} udp dport 8386 drop")
    time.sleep(3.5)
    c.power_off("h1")
    declines(c, "h2", "does not know the master's last replication offset")


def test_nothing_is_requested_after_a_cold_start(auto):
    c = auto()
    for node in c.nodes:
        c.power_off(node)
    for node in "h2", "h3":
        c.boot(node)
    time.sleep(8)
    declines(c, "h2", "does not know the master's last replication offset")


# ---- restarts ----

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


def test_keys_that_a_stale_replica_still_has_are_not_lost_data(auto):
    c = auto(SLOW_RESTART, redis=AOF)
    fill(c)
    eventually(lambda: call(c, "h2", "DBSIZE") == 200, "replicated")
    break_replication(c, "h2")
    call(c, "h1", "FLUSHALL")
    time.sleep(3)
    c.kill_redis("h1")
    c.start_redis("h1")
    stays(c, 4)
    assert c.holders() == {"h1"}


def test_a_stale_replica_is_better_than_an_empty_master(auto):
    c = auto(redis="repl-diskless-sync-delay 5\n")
    fill(c)
    c.writer()
    time.sleep(0.5)
    for node in "h2", "h3":
        break_replication(c, node)
    time.sleep(3)
    c.kill_redis("h1")
    declines(c, "h1", "bytes behind")
    erase(c, "h1")
    c.start_redis("h1")
    assert call(c, moves_once(c, "h1", "redis-restarted"), "EXISTS", "old:0") == 1


def test_a_restarted_master_serves_soon_if_no_failover_can_follow(auto):
    c = auto(SLOW_RESTART, redis="repl-diskless-sync-delay 5\n")
    fill(c)
    for node in "h2", "h3":
        c.svipctl(node, "maintenance", "on")
    time.sleep(1)
    c.kill_redis("h1")
    erase(c, "h1")
    c.start_redis("h1")
    within(20, lambda: "no failover has replaced" in c.hosts["h1"].log(), "it gives up well before 30 s")
    c.wait_holder("h1")
    assert failovers(c) == 0


def test_a_redis_that_is_loading_is_down(auto):
    c = auto(redis="save 3600 1\nloading-process-events-interval-bytes 1024\n")
    call(c, "h1", "MSET", *(x for i in range(500) for x in (f"old:{i}", f"{i * 7919 ** 9}")))
    call(c, "h1", "CONFIG", "SET", "key-load-delay", 20000)
    call(c, "h1", "CONFIG", "REWRITE")
    stop_redis(c, "h1")
    c.start_redis("h1")
    moves_once(c, "h1", "redis-down")


# ---- time ----

def test_short_cuts_do_not_add_up_to_a_failover(auto):
    c = auto({"auto-failover-after": '"6s"'})
    for _ in range(3):
        c.isolate("h1")
        time.sleep(3)
        c.heal()
        c.wait_peers()
        c.wait_holder("h1")
    assert failovers(c) == 0


def test_a_sentinel_that_cannot_fail_over_is_not_waited_for_for_ever(auto):
    c = auto(down_after=2000)
    for node in c.nodes:  # it has voted, and starts nothing for six minutes
        with c.redis(node, 26379) as r:
            r.call("SENTINEL", "IS-MASTER-DOWN-BY-ADDR", c.address("h1"), 6379, 1, "f" * 40)
    c.power_off("h1")
    moves_once(c, "h2", "host-down", patience=40)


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
def test_the_pause_ends_with_the_cut(auto):
    c = auto({"auto-failover-after": '"60s"'})
    writer = c.writer()
    c.isolate("h1")
    eventually(lambda: is_paused(c, "h1"), "writes are paused")
    c.heal()
    within(8, lambda: not is_paused(c, "h1"), "writes resume")  # at the latest, the pause would end after 20 s
    c.wait_holder("h1")
    assert_nothing_lost(c, writer, "h1")


def test_the_pause_never_makes_sentinel_fail_over(auto):
    c = auto({"auto-failover-after": '"60s"'}, down_after=6000)
    for node in c.nodes:
        firewall(c, node, "udp dport 8386 drop")
    c.end("h1", "sentinel")
    firewall(c, "h1", "tcp sport 26379 drop")  # the Sentinels still reach Redis
    eventually(lambda: is_paused(c, "h1"), "writes are paused")
    eventually(lambda: not is_paused(c, "h1"), "writes resume")
    stays(c, 5)
    assert "+sdown master" not in c.hosts["h2"].log("sentinel")


def test_no_pause_while_all_peers_are_heard(auto):
    c = auto()
    for node in c.nodes:
        c.end(node, "sentinel")
    time.sleep(3)
    assert not is_paused(c, "h1")


@pytest.mark.ci("redis")
@pytest.mark.parametrize("how", ["redis", "host"])
def test_a_former_master_that_starts_again_is_demoted_by_svipd(auto, how):
    c = auto()
    c.kill_redis("h1") if how == "redis" else c.power_off("h1")
    c.wait_settled(but=["h1"])
    c.start_redis("h1") if how == "redis" else c.boot("h1")
    wait_demoted_by_svipd(c)


def test_a_redis_that_once_crashed_as_master_gets_the_vip_when_it_is_promoted_again(auto):
    c = auto()
    c.kill_redis("h1")
    new = c.wait_settled(but=["h1"])
    c.start_redis("h1")
    eventually(lambda: role(c, "h1") == "slave" and info(c, "h1")["master_link_status"] == "up", "it is in sync", patience=30)
    assert c.svipctl(new, "wait-ready", timeout=70).returncode == 0
    status, answer = handover(c, new, "--to", c.address("h1"))
    assert status == 0 and c.holders() == {"h1"}, answer
    assert "cannot-hold" not in c.hosts[new].log() and failovers(c) == 2


def test_an_unrelated_redis_is_never_demoted(auto):
    c = auto()
    c.kill_redis("h1")
    new = c.wait_settled(but=["h1"])
    other = next(n for n in ("h2", "h3") if n != new)
    directory = c.hosts[other].dir
    c._spawn(c.hosts[other], "unrelated", [server("server"), "--port", "7000", "--dir", str(directory), "--save", "", "--protected-mode", "no"])
    c.stop_svipd(other)
    c.write_config(other, c.config(instances=[Instance(port=7000)]))
    c.start_svipd(other)
    eventually(lambda: ":7000: connected" in c.hosts[other].log(), "svipd takes it for its own")
    time.sleep(3)
    with c.redis(other, 7000) as r:
        assert r.call("ROLE")[0] == "master"


def test_a_stop_while_auto_failover_is_paused_does_not_promote_a_replica_that_is_behind(auto):
    c = auto(redis=AOF)
    writer = c.writer()
    assert c.svipctl("h1", "auto-failover", "pause").returncode == 0
    for node in "h2", "h3":
        break_replication(c, node)
    time.sleep(3)
    stop_redis(c, "h1")
    eventually(lambda: "refused" in c.svipctl("h1", "-j", "status").stdout, "svipd knows")
    assert c.stop_svipd("h1", timeout=90) == 0
    assert failovers(c) == 0
    c.start_redis("h1")
    c.start_svipd("h1")
    assert_nothing_lost(c, writer, "h1")


def test_the_last_node_to_stop_requests_no_failover(auto):
    c = auto()
    for node in "h2", "h3":
        c.stop_svipd(node)
    c.stop_svipd("h1")
    assert "will try again" not in c.hosts["h1"].log() and failovers(c) == 0
