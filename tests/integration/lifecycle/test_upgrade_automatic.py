# SPDX-License-Identifier: BSD-2-Clause
"""Upgrades from a release, with auto-failover on: its state files count, and a mixed cluster fails over."""

import json
import re
import time

import pytest
from automatic import (DEFAULTS, ON, assert_nothing_lost, break_replication, causes, failovers, mend_replication, priority, requests,
                       shut_down, stays, wait_sentinel_gives_up)
from cluster import RELEASES, program
from configs import apply, in_force, quoted
from netns import eventually, ip, now
from restarts import GOES_ON, replace

LEASE = 4.0  # longer than a start on a slow machine
soak = pytest.mark.soak


@pytest.fixture(params=RELEASES)
def old(request):
    """A release that is there."""
    try:
        program("svipd", request.param)
    except FileNotFoundError as error:
        pytest.skip(str(error))
    return request.param


def make_released(make_cluster, old, **options):
    return make_cluster(**{**DEFAULTS, "lease": LEASE, **options}, release=old, settings=ON)


def state_file(c, name, suffix):
    return c.hosts[name].dir / f"svipd.conf.{suffix}"


def priority_records(c, name):
    try:
        return state_file(c, name, "priorities").read_text().splitlines()[1:]
    except FileNotFoundError:
        return []


def wait_paused(c, paused):
    eventually(lambda: all(("auto-failover-paused" in causes(c, n)) == paused for n in c.nodes),
               lambda: f"paused is {paused}: {[causes(c, n) for n in c.nodes]}")


def assert_no_request_failed(writer):
    numbers = [number for number, _, _ in writer.acks()]
    assert numbers == list(range(numbers[0], numbers[-1] + 1)), "a request has failed"


def change_to(c, name, release):
    """Restarts svipd as that release, which must accept the state files of the other."""
    before = len(c.hosts[name].log())
    replace(c, name, release)
    c.wait_peers()
    said = c.hosts[name].log()[before:]
    assert not re.search(r"svipd\.conf\.(inforce|before|next|sentinels|history|priorities)", said), said


def push(c, text, names):
    for name in names:
        c.write_config(name, text)
        assert c.svipctl(name, "reload").returncode == 0


def has_longer_lease(c, name):
    return 'lease = "5000ms"' in state_file(c, name, "inforce").read_text()


def wait_longer_lease(c):
    eventually(lambda: in_force(c, c.nodes) and all(has_longer_lease(c, n) for n in c.nodes), c.describe, patience=60)


def moves(c, name):
    """The hosts that the VIP came to, by this node's history."""
    return [c.host_of(m["to"]) for m in json.loads(c.svipctl(name, "-j", "history").stdout)["moves"]]


def hand_over(c, holder):
    """Returns the new holder, when every node has stored the move."""
    c.wait_sentinels()
    before = {n: moves(c, n) for n in c.nodes}
    c.handover(holder)
    new = c.wait_settled(but=[holder])

    def stored(name):
        file = state_file(c, name, "history")
        return file.exists() and [c.host_of(m["to"]) for m in json.loads(file.read_text())["moves"]] == moves(c, name) != before[name]
    for name in c.nodes:
        eventually(lambda: stored(name), lambda: f"{name} has stored the move: {moves(c, name)}")
    c.wait_sentinels()
    return new


@pytest.mark.ci(f"{RELEASES[-1]}-holder first")
@pytest.mark.parametrize("holder_first", [True, pytest.param(False, marks=soak)], ids=["holder first", "holder last"])
def test_an_upgrade_and_a_downgrade_cause_no_failover_and_keep_the_history(make_cluster, old, holder_first):
    c = make_released(make_cluster, old)
    writer, holder = c.writer(timeout=3), "h1"
    for done, release in enumerate((None, old), 1):
        holder = hand_over(c, holder)  # by the version that is about to be replaced
        writer.wait_writing()
        begun, idle, resumed = now(), c.subscriber(), c.hosts[holder].log().count(GOES_ON)
        for name in sorted(c.nodes, key=lambda n: n == holder, reverse=holder_first):
            assert all(state_file(c, name, suffix).exists() for suffix in ("inforce", "sentinels"))
            history = moves(c, name)
            change_to(c, name, release)
            eventually(lambda: moves(c, name) == history, lambda: f"{name} shows {history}: {moves(c, name)}")
            writer.wait_writing()
        assert c.hosts[holder].log().count(GOES_ON) == resumed + 1
        numbers = [number for number, asked, _ in writer.acks() if asked > begun]
        assert numbers == list(range(numbers[0], numbers[-1] + 1)), "a request has failed"
        assert idle.ended() is None and c.holders() == {holder} and failovers(c) == done
        for name in c.nodes:
            assert not any(c.status(name)["heartbeats"]["refused"].values())
    assert_nothing_lost(c, writer, holder)


@pytest.mark.ci
def test_a_pause_and_a_half_pushed_change_outlast_the_upgrade(make_cluster, old):
    c = make_released(make_cluster, old)
    writer, pushed = c.writer(timeout=3), c.config(lease='"5s"')
    assert c.svipctl("h1", "auto-failover", "pause").returncode == 0
    wait_paused(c, True)
    push(c, pushed, ["h1", "h2"])
    for name in c.nodes:
        replace(c, name, None)
        wait_paused(c, True)
    assert c.status("h1")["file"] and not any(has_longer_lease(c, n) for n in c.nodes)
    push(c, pushed, ["h3"])
    wait_longer_lease(c)
    assert c.svipctl("h1", "auto-failover", "resume").returncode == 0
    wait_paused(c, False)
    assert c.observer.moves(c.all_vips()[0]) == ["h1"] and failovers(c) == 0
    assert_nothing_lost(c, writer, "h1")


def test_a_pause_still_prevents_a_failover_after_an_upgrade_and_a_downgrade(make_cluster, old):
    c = make_released(make_cluster, old)
    writer = c.writer(timeout=3)
    assert c.svipctl("h1", "auto-failover", "pause").returncode == 0
    wait_paused(c, True)
    for name, release in [(n, r) for r in (None, old) for n in c.nodes] + [("h2", None)]:
        change_to(c, name, release)
        wait_paused(c, True)
        writer.wait_writing()
    assert_no_request_failed(writer)
    c.await_offsets()
    c.kill_redis("h1")
    stays(c)
    assert c.svipctl("h2", "auto-failover", "resume").returncode == 0
    c.wait_settled(but=["h1"])
    assert failovers(c) == c.requested_failovers() == 1


@pytest.mark.ci
def test_a_release_reads_the_whole_history_of_this_version(make_cluster, old):
    """No other svipd runs by then, so the moves can only come from the file."""
    c = make_released(make_cluster, None)
    c.writer()
    holder = hand_over(c, "h1")
    c.kill_redis(holder)
    new = c.wait_settled(but=[holder])
    file = state_file(c, new, "history")
    eventually(lambda: json.loads(file.read_text())["moves"][-1].get("trigger") == "redis-down", file.read_text)
    for name in c.nodes:
        c.end(name, "svipd")
    text = file.read_text()
    written = json.loads(text)["moves"]
    assert len(written) >= 3 and any(m.get("handover") == "operator" and m.get("unwritable_ms") for m in written)
    for name in c.sentinels:
        c.end(name, "sentinel")  # or svipd would take the VIP, and add a move

    def read_by(release):
        file.write_text(text)
        c.hosts[new].release = release
        c.start_svipd(new)
        eventually(lambda: len(moves(c, new)) == len(written), lambda: f"{release} shows {written}: {moves(c, new)}")
        shown = json.loads(c.svipctl(new, "-j", "history").stdout)["moves"]
        c.end(new, "svipd")
        return shown

    assert read_by(old) == read_by(None)
    assert "svipd.conf.history" not in c.hosts[new].log()


def test_a_change_in_its_joint_phase_outlasts_an_upgrade_and_a_downgrade(make_cluster, old):
    """It adds a node that never runs, so it cannot finish by itself."""
    c = make_released(make_cluster, old)
    writer, absent = c.writer(timeout=3), "10.77.0.77"
    time.sleep(LEASE + 3)  # a new process does not count Sentinels that have just started, and the absent node yields nothing
    push(c, c.config(nodes=quoted([*map(c.address, c.nodes), absent])), c.nodes)
    eventually(lambda: all(c.status(n)["change"] and state_file(c, n, "next").exists() for n in c.nodes), c.describe)
    for name, release in [(n, None) for n in c.nodes] + [("h3", old)]:
        change_to(c, name, release)
        assert c.status(name)["change"] and state_file(c, name, "next").exists()
    status, answer = apply(c, "h2", c.config(lease='"5s"'), "--absent-ok", absent)
    assert status == 0, answer
    wait_longer_lease(c)
    assert c.observer.moves(c.all_vips()[0]) == ["h1"] and failovers(c) == 0
    assert_nothing_lost(c, writer, "h1")


IN_CI = ("redis", "h1"), ("host", "h2 h3")
MIXES = [pytest.param(crash, upgraded, marks=pytest.mark.ci if (crash, upgraded) in IN_CI else soak)
         for crash in ("redis", "host") for upgraded in ("h1", "h2", "h1 h2", "h2 h3")]


@pytest.mark.parametrize("crash, upgraded", MIXES)
def test_a_mixed_cluster_fails_over_once_when_the_master_crashes(make_cluster, old, crash, upgraded):
    upgraded = upgraded.split()
    c = make_released(make_cluster, old, down_after=30000)
    for name in upgraded:
        change_to(c, name, None)
    writer = c.writer()
    eventually(lambda: all(c.instance(n)["master_offset"] is not None for n in upgraded), "they know the master's offset")
    replicated = writer.acks()[-1][0]
    with c.redis("h1") as r:
        r.call("SET", "mark", "1")
        assert r.call("WAIT", "2", "10000") == 2
    if crash == "redis":
        c.kill_redis("h1")
    else:
        c.power_off("h1")
    new = c.wait_settled(but=["h1"], patience=60)
    writer.wait_writing()
    eventually(lambda: requests(c, new), "svipd has requested the failover")
    if crash == "redis":
        c.start_redis("h1")
    else:
        c.boot("h1")
    with c.hurried():
        c.wait_replicas(new, patience=40)
    c.wait_peers()
    assert failovers(c) == 1 and c.observer.moves(c.all_vips()[0]) == ["h1", new]
    with c.redis(new) as r:
        assert [number for number in writer.missing(r) if number <= replicated] == []


@pytest.mark.ci
def test_a_block_passes_through_an_upgrade_and_a_downgrade(make_cluster, old):
    """First under a client; then while the master is down."""
    c = make_cluster(**{**DEFAULTS, "lease": LEASE}, release=old, settings={**ON, "max-data-loss": '"2s"'}, redis="appendonly yes\n")
    writer, replicas = c.writer(timeout=3), ("h2", "h3")

    def wait_priority(value, *names):
        eventually(lambda: all(priority(c, n) == value for n in names), f"{names} have priority {value}")

    def change_blocked(name, release):
        restored = c.hosts[name].log().count("restored")
        change_to(c, name, release)
        time.sleep(2)
        assert priority(c, name) == 0 and c.hosts[name].log().count("restored") == restored

    break_replication(c, "h3")
    change_to(c, "h3", None)
    wait_priority(0, "h3")  # by the samples of the older release
    for release in (None, old):
        for name in ("h2", "h1"):
            change_to(c, name, release)
            writer.wait_writing()
        assert [priority(c, n) for n in c.nodes] == [100, 100, 0]
    change_blocked("h3", old)
    mend_replication(c, "h3")
    wait_priority(100, "h3")
    c.wait_replicas("h1")
    eventually(lambda: all(priority_records(c, n) == [] for n in c.nodes), "the older release removes the block's record")
    assert_no_request_failed(writer)

    for name in replicas:
        break_replication(c, name)
    eventually(lambda: "max-data-loss-exceeded" in causes(c, "h1"), "both replicas lack too much")
    c.kill_redis("h1")
    wait_priority(0, *replicas)
    for name, release in (("h2", None), ("h3", None), ("h3", old)):
        change_blocked(name, release)
    c.start_redis("h1")
    for name in replicas:
        mend_replication(c, name)
    wait_priority(100, *replicas)
    c.wait_holder("h1")
    assert_nothing_lost(c, writer, "h1")


@pytest.mark.ci
@pytest.mark.parametrize("is_upgrade", [True, False], ids=["upgrade", "downgrade"])
def test_the_note_of_a_stop_outlasts_a_change_of_release_before_the_boot(make_cluster, old, is_upgrade):
    before, after = (old, None) if is_upgrade else (None, old)
    c = make_released(make_cluster, before, down_after=5000, redis="appendonly yes\n")
    writer, replicas = c.writer(), ("h2", "h3")
    writer.wait_writing()
    for name in (*replicas, "h1"):
        shut_down(c, name)
        c.hosts[name].release = after
    for name in replicas:
        c.boot(name)
    wait_sentinel_gives_up(c, replicas)
    eventually(lambda: "max-data-loss" in causes(c, "h2"), "status says why clients wait")
    c.boot("h1")
    c.wait_holder("h1", patience=60)
    eventually(lambda: not list(c.dir.glob("*/svipd.conf.stale")), "the notes are removed", patience=60)
    assert_nothing_lost(c, writer, "h1")


def test_hosts_with_two_addresses_hand_over_throughout_an_upgrade_and_back(make_cluster, old):
    """`nodes` has other addresses than Sentinel. A release may not tell its peers by which one its Redis is known."""
    c = make_released(make_cluster, old, start=False)
    second = {name: c.address(name).replace("10.77.", "10.78.") for name in c.nodes}
    nodes = "{ " + ", ".join(f'"{address}"' for address in second.values()) + " }"
    for name in c.nodes:
        ip(f"addr add {second[name]}/24 dev eth0", ns=c.hosts[name].ns)
        c.write_config(name, c.config(nodes=nodes, announce=f'"{c.address(name)}"'))
    c.start()
    writer = c.writer(timeout=3)
    holder = "h1"
    for names, release in (("h1",), None), (("h2",), None), (("h3",), None), (("h1", "h3"), old):
        for name in names:
            change_to(c, name, release)
        c.wait_sentinels()
        c.handover(holder)
        holder = c.wait_settled(but=[holder])
    assert_nothing_lost(c, writer, holder)
