# SPDX-License-Identifier: BSD-2-Clause
"""auto-failover with Sentinel's default timings: each trigger, and each situation in which svipd must not ask."""
import functools
import re
import shutil
import signal
import time

import pytest
from automatic import DEFAULTS, ON, QUIET, assert_nothing_lost, call, causes, failovers, firewall, make_automatic, moves_once, replaced_on_request, requests, stays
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


def test_the_next_node_asks_if_the_first_does_not(auto):
    c = auto()
    c.write_config("h2", c.config(auto_failover='"off"'))
    assert c.svipctl("h2", "reload").returncode == 0
    c.power_off("h1")
    moves_once(c, "h3", "host-down")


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


def test_a_redis_that_crashes_right_after_the_start_is_replaced(make_cluster):
    c = make_cluster(settings=ON, settle=False, **DEFAULTS)
    c.wait_holder("h1")
    c.status("h1")         # svipd has sent what it had to send, ...
    call(c, "h1", "PING")  # ... and Redis has answered it
    c.kill_redis("h1")
    replaced_on_request(c)


def test_redis_and_svipd_crash_together(auto):
    c = auto()
    c.end("h1", "svipd")
    c.kill_redis("h1")
    moves_once(c, "h2", "redis-down")


def test_the_replica_with_the_most_data_is_promoted(auto):
    c = auto()
    c.cut("h1", "h2")
    with c.redis("h1") as r:
        r.call("SET", "last", "write")
        assert r.call("WAIT", 1, 2000) == 1
    c.power_off("h1")
    assert replaced_on_request(c) == "h3"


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


def test_a_promoted_node_that_cannot_hold_hands_over(auto):
    c = auto()
    with c.redis("h2") as r:
        r.call("CONFIG", "SET", "replica-priority", 1)
    c.svipctl("h2", "maintenance", "on")
    time.sleep(1.1)
    c.sentinel_failover(via="h3")
    eventually(lambda: requests(c, "h3"), "a failover is requested", patience=45)
    c.wait_settled(but=["h2"])
    # h2 has the first turn. While it waits for a Sentinel that takes h1 for a master, the others' turns come, too.
    may_ask = c.nodes if "still reports the replica" in c.hosts["h2"].log() else ["h2"]
    assert requests(c, "h3") in [[(node, "cannot-hold")] for node in may_ask]
    assert failovers(c) == 2


def test_roles_swapped_by_hand(auto):
    c = auto()
    writer = c.writer()
    with c.redis("h1") as old, c.redis("h2") as new:
        old.call("CLIENT", "PAUSE", 500, "WRITE")
        time.sleep(0.2)
        new.call("REPLICAOF", "NO", "ONE")
        old.call("REPLICAOF", c.address("h2"), 6379)
    assert_nothing_lost(c, writer, moves_once(c, "h1", "redis-replica"))


def test_a_firewall_on_the_holder(auto):
    c = auto()
    wait_probed(c)
    firewall(c, "h1", f"ip daddr {c.all_vips()[0]} drop")
    moves_once(c, "h1", "clients-blocked")


def test_a_failover_that_does_not_help_is_not_repeated(auto):
    c = auto()
    wait_probed(c)
    for node in c.nodes:
        firewall(c, node, f"ip daddr {c.all_vips()[0]} drop")
    new = c.wait_settled(but=["h1"], patience=30)
    eventually(lambda: "auto-failover-back-off" in causes(c, new), "it backs off", patience=30)
    time.sleep(QUIET)
    assert failovers(c) == 1
    c.svipctl("h1", "auto-failover", "resume")
    eventually(lambda: failovers(c) == 2, "it tries again", patience=30)


# ---- svipd must not ask ----

def test_not_for_a_slow_redis(auto):
    c = auto()
    c.signal("h1", signal.SIGSTOP, "redis-6379")
    stays(c)
    c.signal("h1", signal.SIGCONT, "redis-6379")
    stays(c, 2)


@pytest.mark.parametrize("slow", [False, True])
def test_not_for_blocked_heartbeats(auto, slow):
    c = auto()
    for node in c.nodes:
        firewall(c, node, "udp dport 8386 drop")
    if slow:
        c.signal("h1", signal.SIGSTOP, "redis-6379")
    stays(c)
    c.signal("h1", signal.SIGCONT, "redis-6379")


def test_not_for_blocked_heartbeats_where_nodes_never_reach_the_vip(make_cluster):
    c = make_cluster(down_after=30000, lease=2.0, settings=ON, start=False)
    c.start(svipd=False)
    firewall(c, "h1", f"meta l4proto tcp ip daddr {c.all_vips()[0]} ip saddr != {c.address('client')} reject with tcp reset")
    for node in c.nodes:
        c.start_svipd(node)
    eventually(lambda: all("clients" in causes(c, n) for n in ("h2", "h3")), "the nodes know that they do not reach it")
    stays(c, 5)
    for node in c.nodes:
        firewall(c, node, "udp dport 8386 drop")
    stays(c)


def test_not_for_restarts_of_svipd(auto):
    c = auto()
    for sig in signal.SIGUSR2, signal.SIGKILL:
        c.end("h1", "svipd", sig)
        time.sleep(0.3)
        c.start_svipd("h1")
        stays(c, 3)
    stays(c, 3)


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


def test_not_for_a_lost_connection_to_redis(auto):
    c = auto()
    with c.redis("h1") as r:
        r.call("CLIENT", "KILL", "TYPE", "normal")
    stays(c, 3)
    assert "master -> " not in c.hosts["h1"].log()


def test_not_under_observe(make_cluster):
    c = make_cluster(down_after=30000, settings={**ON, "observe": '"on"'}, start=False)
    c.start(svipd=False)
    for node in c.nodes:
        c.start_svipd(node)
    time.sleep(10)  # nodes that have just started wait anyway
    c.power_off("h1")
    stays(c)


@pytest.mark.parametrize("others", [["h1"], ["h1", "h3"]])
def test_not_from_a_node_that_is_cut_off(auto, others):
    c = auto()
    c.cut("h2", others)
    stays(c)
    assert c.holders() == {"h1"}


def test_not_without_a_majority_of_the_sentinels(auto):
    c = auto()
    for node in "h2", "h3":
        c.signal(node, signal.SIGSTOP, "sentinel")
    c.kill_redis("h1")
    stays(c)
    for node in "h2", "h3":
        c.signal(node, signal.SIGCONT, "sentinel")


def test_not_when_sentinel_is_about_to(auto):
    c = auto(down_after=3000, failover_timeout=4000)
    c.power_off("h1")
    new = c.wait_settled(but=["h1"], patience=40)
    assert requests(c, new) == []


def test_not_while_a_failover_is_under_way(auto):
    c = auto()
    c.sentinel_failover(via="h3")
    c.kill_redis("h1")
    new = c.wait_settled(but=["h1"])
    time.sleep(QUIET)
    assert failovers(c) == 1 and requests(c, new) == []


def test_not_if_no_other_node_could_serve(auto):
    c = auto()
    for node in "h2", "h3":
        c.svipctl(node, "maintenance", "on")
    time.sleep(1)
    c.kill_redis("h1")
    stays(c, 4)
    assert "auto-failover-failed" in causes(c, "h1")
    for node in "h2", "h3":
        c.svipctl(node, "maintenance", "off")
    replaced_on_request(c)


def test_not_while_paused_on_any_node(auto):
    c = auto()
    assert c.svipctl("h3", "auto-failover", "pause").returncode == 0
    c.end("h2", "svipd")  # it learns of the pause again
    c.start_svipd("h2")
    eventually(lambda: all("auto-failover-paused" in causes(c, n) for n in c.nodes), "all are paused")
    c.kill_redis("h1")
    stays(c)
    assert c.holders() == {"h1"}
    assert c.svipctl("h2", "auto-failover", "resume").returncode == 0
    moves_once(c, "h1", "redis-down")


def test_not_for_redis_if_expedite_failover_is_off(auto):
    c = auto({"expedite-failover": '"off"'})
    c.kill_redis("h1")
    stays(c)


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
