# SPDX-License-Identifier: BSD-2-Clause
"""Failovers among servers that load, are busy or stall. Sentinel has its default timings."""
import os
import random
import signal
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from automatic import assert_nothing_lost, break_replication, call, failovers, info, make_automatic, wait_streaming
from netns import eventually, within


def restart_redis(c, node, after=0, pause=0):
    time.sleep(after)
    c.end(node, "redis-6379", signal.SIGTERM, timeout=30)
    time.sleep(pause)
    c.start_redis(node)


def load_slowly(c, node, seconds):
    for i in range(1000):
        call(c, "h1", "SET", f"old:{i}", os.urandom(50).hex())
    wait_streaming(c)
    call(c, node, "CONFIG", "SET", "loading-process-events-interval-bytes", 1024)
    call(c, node, "CONFIG", "SET", "key-load-delay", seconds * 1000)
    call(c, node, "CONFIG", "REWRITE")


@pytest.mark.ci
@pytest.mark.redis7
def test_a_replica_that_was_loading_follows_the_new_master(make_cluster):
    c = make_automatic(make_cluster, redis="save 3600 1\n")
    load_slowly(c, "h3", 10)
    restart_redis(c, "h3")
    time.sleep(1.5)
    c.kill_redis("h1")
    eventually(lambda: info(c, "h3")["loading"] == "0", "h3 has loaded")
    eventually(lambda: info(c, "h3")["master_host"] == c.address("h2"), "h3 follows h2")
    assert "which is no longer the master" in c.hosts["h3"].log()


@pytest.mark.ci
@pytest.mark.redis7
def test_a_master_that_loads_more_than_the_replicas_have_is_waited_for(make_cluster):
    c = make_automatic(make_cluster, {"max-data-loss": '"60s"'}, redis='appendonly yes\nsave ""\n')
    load_slowly(c, "h1", 6)
    for node in ("h2", "h3"):
        break_replication(c, node)
    for i in range(100):
        call(c, "h1", "SET", f"new:{i}", 1)
    time.sleep(1)
    restart_redis(c, "h1", pause=1)
    assert c.wait_settled() == "h1" and failovers(c) == 0
    assert call(c, "h1", "EXISTS", "new:99") == 1


@pytest.mark.ci
def test_a_leader_that_has_stalled_is_reset(make_cluster):
    c = make_automatic(make_cluster)
    writer = c.writer()
    for node in ("h2", "h3"):  # so that the failover cannot be complete before the stall
        call(c, node, "ACL", "SETUSER", "default", "-slaveof")
    with c.begin_svipctl("h1", "handover", "mymaster", "--now") as handover:
        leader = eventually(lambda: [n for n in c.sentinels if "+elected-leader" in c.hosts[n].log("sentinel")], "an election")[0]
        c.signal(leader, signal.SIGSTOP, "sentinel")
        time.sleep(3)
        c.signal(leader, signal.SIGCONT, "sentinel")
        within(15, lambda: "+reset-master" in c.hosts[leader].log("sentinel"), "a reset, long before TILT ends")
        assert handover.wait(30) == 1
    assert_nothing_lost(c, writer, "h1")


@pytest.mark.parametrize("seed", range(20))
def test_nothing_is_lost_when_redis_is_restarted_on_all_hosts_at_once(make_cluster, seed):
    draw = random.Random(seed).uniform
    c = make_automatic(make_cluster, redis="appendonly yes\n" if seed % 2 else "save 3600 1\n")
    writer = c.writer()
    writer.wait_writing()
    with ThreadPoolExecutor() as pool:  # a server ends with the thread that has started it
        for restart in [pool.submit(restart_redis, c, node, draw(0, 0.4), draw(0.1, 1.5)) for node in c.nodes]:
            restart.result()
        time.sleep(6)
        assert_nothing_lost(c, writer, c.wait_settled())
        for node in c.nodes:
            c.kill_redis(node)


@pytest.mark.redis7
def test_a_replica_that_returns_after_the_new_master_has_freed_its_backlog_follows_it(make_cluster):
    c = make_automatic(make_cluster, failover_timeout=180000)
    call(c, "h1", "SET", "kept", "yes")
    eventually(lambda: call(c, "h2", "GET", "kept") and call(c, "h3", "GET", "kept"), "the replicas have the key")
    call(c, "h2", "CONFIG", "SET", "repl-backlog-ttl", 1)
    call(c, "h3", "SAVE")
    c.kill_redis("h3")
    c.kill_redis("h1")
    eventually(lambda: c.holders() == {"h2"}, "h2 has the VIP", patience=60)
    eventually(lambda: info(c, "h2")["repl_backlog_active"] == "0", "h2 frees its backlog")
    eventually(lambda: all("+switch-master" in c.hosts[n].log("sentinel") for n in c.sentinels), "the leader has finished", patience=60)

    c.start_redis("h3")
    eventually(lambda: "pointing it at" in c.hosts["h3"].log(), "svipd repoints h3", patience=30)
    eventually(lambda: info(c, "h3")["master_link_status"] == "up", "h3 follows h2", patience=30)
    assert call(c, "h3", "GET", "kept") == "yes"


def test_no_node_waits_on_a_connection_that_only_a_saving_child_keeps_open(make_cluster):
    """Redis 7.0 tells a killed client nothing while a forked child has the socket."""
    c = make_automatic(make_cluster)
    call(c, "h1", "MSET", *(word for i in range(100) for word in (f"old:{i}", i)))
    for name in "h2", "h3":
        eventually(lambda: call(c, name, "DBSIZE") == 100, f"{name} has the keys")
        call(c, name, "CONFIG", "SET", "rdb-key-save-delay", 300000)
        call(c, name, "BGSAVE")
    c.kill_redis("h1")
    c.wait_settled(but=["h1"])
    time.sleep(3)  # longer than svipd waits for a reply
    for name in "h2", "h3":
        assert call(c, name, "INFO", "persistence").count("rdb_bgsave_in_progress:1")
        assert "no answer to a command" not in c.hosts[name].log()
