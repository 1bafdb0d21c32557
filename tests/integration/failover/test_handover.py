# SPDX-License-Identifier: BSD-2-Clause
"""Handing a master over: no acknowledged write is lost, and what can't work leaves everything as it was."""

import json
import os
import signal
import subprocess
import time

import netns
import pytest
from cluster import SENTINEL_PORT, program, server
from handovers import handover, refused, set_priority, steps
from hostnames import HOSTNAMES, by_names, monitor_by_name, start_announced
from netns import eventually, now
from resp import pairs

pytestmark = pytest.mark.auto_failover_off  # unless a test sets the key

VIP = "10.77.0.50"
MOVES = int(os.environ.get("SVIP_MOVES", "2"))  # of each kind
STEPS = ["checking", "holding-writes", "catching-up", "asked", "moving", "done"]


def writes_waited(answer):
    """ms from the order to hold them until another host holds."""
    at = {s["step"]: s["after_ms"] for s in answer["steps"]}
    return at["done"] - at["holding-writes"]


def unmoved(c, writer, since, longest):
    """h1 holds as ever, and no write has waited longer than that."""
    writer.wait_writing()
    assert c.holders() == {"h1"} and c.named() == "h1"
    assert writer.outage(since)[0] < longest, writer.outage(since)


def test_handovers_there_and_back_lose_nothing(cluster, record):
    c, last = cluster, "h1"
    writer = c.writer()
    for _ in range(2 * MOVES):
        c.wait_sentinels(patience=60)
        c.wait_peers()
        asked = now()
        status, answer = handover(c, last)
        assert (status, answer["ok"], steps(answer)) == (0, True, STEPS), answer
        assert "priority 1" not in str(answer["steps"]), "a healthy cluster is not steered"
        new = c.wait_settled(but=[last])
        writer.wait_writing()
        record("outage of a writer", writer.outage(asked)[0] * 1000)
        record("writes held", writes_waited(answer))
        last = new
    with c.redis(last) as r:
        assert writer.lost(r) == 0


def test_it_is_refused_where_it_can_not_work(cluster):
    c, since = cluster, now()
    writer = c.writer(timeout=5)
    assert refused(c, "h1", "no such instance", instance="other")["error"] == "unknown-name"
    assert c.svipctl("h1", "handover", "mymaster", "61").returncode == 2
    set_priority(c, 0, "h2")
    c.svipctl("h3", "maintenance", "on")
    eventually(lambda: c.peer("h1", "h3")["maintenance"], "h1 hears of the maintenance")
    refused(c, "h1", "10.77.0.13:6379, which is on a node that could not hold the VIP: maintenance is on there")
    c.stop_svipd("h3")
    refused(c, "h1", "VIP: its svipd is ")  # stopping; on a slow machine it isn't heard by now
    eventually(lambda: c.peer("h1", "h3")["state"] != "alive", "h1 misses h3")
    refused(c, "h1", "VIP: its svipd is not responding")
    for name in ("h2", "h3"):
        c.end(name, "sentinel")
    eventually(lambda: not c.instance("h1")["holding"], "no majority, no holder")
    assert refused(c, "h1", "")["error"] == "not-holder"
    for name in ("h2", "h3"):
        c.start_sentinel(name)
    c.wait_holder("h1")
    unmoved(c, writer, since, 20)


def test_the_lowest_priority_alone_counts(cluster):
    c = cluster
    writer = c.writer()
    set_priority(c, 10, "h3")
    c.stop_svipd("h2")
    eventually(lambda: c.peer("h1", "h2")["state"] != "alive", "h1 misses h2")
    status, answer = handover(c, "h1")
    assert status == 0, answer
    assert c.wait_settled(but=["h1"]) == "h3"
    writer.wait_writing()
    with c.redis("h3") as r:
        assert writer.lost(r) == 0


@pytest.mark.redis7
def test_a_backup_is_no_replica(cluster):
    """redis-cli --replica, as --rdb, reads from the master as replicas do and listens nowhere. Sentinel remembers it for good."""
    c, client = cluster, cluster.hosts["client"]
    for name in c.sentinels:
        with c.redis(name, SENTINEL_PORT) as s:
            s.call("SENTINEL", "DEBUG", "info-period", "200")
    c._spawn(client, "backup", [server("cli"), "-h", c.address("h1"), "--replica"])

    def remembered(name):
        with c.redis(name, SENTINEL_PORT) as s:
            return "0" in [pairs(r)["port"] for r in s.call("SENTINEL", "REPLICAS", "mymaster")]
    eventually(lambda: all(map(remembered, c.sentinels)), "Sentinels have seen the backup")
    status, answer = handover(c, "h1")
    assert (status, steps(answer)) == (0, STEPS), answer
    new = c.wait_settled(but=["h1"])
    text = netns.run(c.hosts["h2"].ns, program("svipctl"), "config", "generate", "--sentinel", f"{c.address('h2')}:26379")
    assert c.address("h3") in text and c.address("client") not in text
    client.procs.pop("backup").wait(20)  # its master has been demoted
    c.wait_sentinels()
    assert all(map(remembered, c.sentinels)), "it is still there"
    status, answer = handover(c, new)
    assert status == 0, answer


def test_two_at_once_are_one(make_cluster):
    c = make_cluster(down_after=5000)  # a replica that is stopped stays one
    writer = c.writer()
    c.signal("h2", signal.SIGSTOP, "redis-6379")  # so that the first one takes its time
    try:
        for _ in range(3):  # it catches up for 2 s: a slow machine may ask too late
            seen = c.hosts["h1"].log().count("handover: catching-up")
            first = c.begin_svipctl("h1", "handover", "mymaster", "--now", stdout=subprocess.PIPE, stderr=subprocess.PIPE)
            eventually(lambda: c.hosts["h1"].log().count("handover: catching-up") > seen, "the first one has begun")
            answer = handover(c, "h1", "--now")[1]
            if answer["error"] != "handover-failed":
                break
            first.communicate(timeout=20)
        assert answer["error"] == "handover-running" and "in progress" in answer["message"], answer
        followed = c.svipctl("h1", "handover", "mymaster", "progress")
        out, err = first.communicate(timeout=20)
    finally:
        c.signal("h2", signal.SIGCONT, "redis-6379")
    assert (first.returncode, followed.returncode, err) == (1, 1, "")
    assert out == followed.stdout
    assert [line.split()[2] for line in out.splitlines() if " ms  " in line and " waiting " not in line] == STEPS[:3] + ["failed"]
    writer.wait_writing()


def test_a_redis_that_dies_ends_it(make_cluster):
    c = make_cluster(down_after=5000)  # a replica that is stopped stays one
    c.writer()
    c.signal("h2", signal.SIGSTOP, "redis-6379")
    try:
        first = c.begin_svipctl("h1", "-j", "handover", "mymaster", "--now", stdout=subprocess.PIPE)
        eventually(lambda: "handover: catching-up" in c.hosts["h1"].log(), "it has begun")
        c.kill_redis("h1")
        answer = json.loads(first.communicate(timeout=20)[0])
    finally:
        c.signal("h2", signal.SIGCONT, "redis-6379")
    assert not answer["ok"] and "cannot query the master" in answer["message"]
    c.wait_settled(but=["h1"])


# ---- handover-on-stop ----

@pytest.mark.quick
def test_a_stop_hands_over(make_cluster, record):
    c = make_cluster(settings={"handover-on-stop": '"on"'})
    writer = c.writer()
    asked = now()
    assert c.stop_svipd("h1") == 0
    assert "handover: done" in c.hosts["h1"].log("svipd")
    new = c.wait_settled(but=["h1"])
    writer.wait_writing()
    record("outage of a writer", writer.outage(asked)[0] * 1000)
    with c.redis(new) as r:
        assert writer.lost(r) == 0
    standby = "h3" if new == "h2" else "h2"
    seen = len(c.hosts[standby].log())
    assert c.stop_svipd(standby) == 0
    assert "handover" not in c.hosts[standby].log()[seen:], "a standby has nothing to hand over"


def test_leaving_and_interrupting_hand_nothing_over(make_cluster):
    c = make_cluster(settings={"handover-on-stop": '"on"'})
    c.end("h1", "svipd", signal.SIGUSR2)
    c.start_svipd("h1")
    c.wait_holder("h1")
    c.end("h1", "svipd", signal.SIGINT)
    assert ": handover: " not in c.hosts["h1"].log()
    assert c.named() == "h1"


# ---- expedite-failover ----

def test_a_redis_that_is_gone_is_not_waited_for(make_cluster, record):
    c = make_cluster(down_after=20000, settings={"expedite-failover": '"300ms"'})
    writer = c.writer()
    killed = c.kill_redis("h1")
    new = c.wait_settled(but=["h1"])
    writer.wait_writing()
    record("outage of a writer", writer.outage(killed)[0] * 1000)
    log = c.hosts["h1"].log()
    assert "reason=redis-gone" in log and log.count("is asked to fail over at once") == c.requested_failovers() == 1
    c.start_redis("h1")
    c.wait_replicas(new, patience=40)
    time.sleep(1)
    assert c.holders() == {new}


def test_a_redis_that_hangs_or_has_too_many_clients_is_not_gone(make_cluster):
    c = make_cluster(down_after=20000, settings={"expedite-failover": '"200ms"'})
    with c.redis("h1") as r:
        r.call("CONFIG", "SET", "maxclients", "1")
        time.sleep(2)
        r.call("CONFIG", "SET", "maxclients", "10000")
    c.signal("h1", signal.SIGSTOP, "redis-6379")
    time.sleep(2)
    c.signal("h1", signal.SIGCONT, "redis-6379")
    c.writer()
    assert "redis-gone" not in c.hosts["h1"].log() and c.named() == "h1"


# ---- what Sentinel does and says ----


def test_replicas_and_masters_may_be_known_by_name(make_cluster, monkeypatch, tmp_path):
    """h2 alone can be chosen. That the other node could not take the addresses doesn't matter."""
    c = make_cluster(start=False, sentinel=HOSTNAMES)
    by_names(c, monkeypatch, tmp_path)
    c.start(svipd=False)
    monitor_by_name(c)
    start_announced(c)
    c.wait_peers()
    c.stop_svipd("h3")
    eventually(lambda: c.peer("h1", "h3")["state"] != "alive", "h1 misses h3")
    status, answer = handover(c, "h1")
    assert (status, steps(answer)) == (0, STEPS), answer


def test_a_replica_that_is_known_twice_is_not_promoted(make_cluster, monkeypatch, tmp_path):
    """Sentinel would promote the one entry, and make the other one, the same Redis, its replica: there would be no master."""
    c = make_cluster(start=False, sentinel=HOSTNAMES + "sentinel known-replica mymaster h2.example 6379\n")
    by_names(c, monkeypatch, tmp_path)
    c.start(svipd=False)
    start_announced(c)
    refused(c, "h1", "10.77.0.12:6379 twice")


def test_a_replica_that_its_own_sentinel_also_knows_by_loopback_is_not_promoted(cluster):
    """That Sentinel has once run with a packaged file. It would demote the new master, whichever Sentinel had promoted it."""
    c = cluster
    c.end("h2", "sentinel")
    with open(c.hosts["h2"].dir / "sentinel.d/sentinel.conf", "a") as conf:
        conf.write("sentinel known-replica mymaster 127.0.0.1 6379\n")
    c.start_sentinel("h2")
    eventually(lambda: "no: listed-twice" in c.svipctl("h1", "members").stdout, c.describe, patience=30)
    assert "Reset the Sentinels" in refused(c, "h1", "listed twice", "--to", c.address("h2"))["next"]


def test_a_sentinel_in_tilt_is_passed_over(cluster):
    """It would answer OK, and fail over when TILT ends."""
    c = cluster
    writer = c.writer()
    c.signal("h1", signal.SIGSTOP, "sentinel")
    time.sleep(3)
    c.signal("h1", signal.SIGCONT, "sentinel")
    eventually(lambda: "+tilt" in c.hosts["h1"].log("sentinel"), "it is in TILT")
    c.wait_holder("h1")
    time.sleep(2)
    status, answer = handover(c, "h1", "--now")
    assert (status, steps(answer)) == (0, STEPS), answer
    assert "10.77.0.11:26379" not in answer["steps"][3]["text"]
    new = c.wait_settled(but=["h1"])
    writer.wait_writing()
    with c.redis(new) as r:
        assert writer.lost(r) == 0


def test_a_replica_that_is_not_announced_is_waited_for_unless_its_priority_is_0(make_cluster):
    """Sentinel doesn't tell of it, and promotes it all the same."""
    c = make_cluster(down_after=5000)
    writer = c.writer(timeout=10)

    def heard(word):
        def told(name):
            with c.redis(name, SENTINEL_PORT) as s:
                return any(word in (info or "") for _, info in s.call("SENTINEL", "INFO-CACHE", "mymaster")[1])
        return all(map(told, c.sentinels))

    def stopped(check):
        c.signal("h2", signal.SIGSTOP, "redis-6379")
        try:
            check()
        finally:
            c.signal("h2", signal.SIGCONT, "redis-6379")
        writer.wait_writing()

    with c.redis("h2") as r:
        r.call("CONFIG", "SET", "replica-announced", "no")
        with c.hurried():
            eventually(lambda: heard("replica_announced:0"), "Sentinels have heard of it", every=0.2)
        stopped(lambda: refused(c, "h1", "the replica 10.77.0.12:6379 is ", "--now"))
        r.call("CONFIG", "SET", "replica-priority", "0")
        with c.hurried():
            eventually(lambda: heard("slave_priority:0"), "Sentinels have heard of its priority", every=0.2)

    def moved():
        status, answer = handover(c, "h1", "--now")
        assert (status, steps(answer)) == (0, STEPS), answer
    stopped(moved)
