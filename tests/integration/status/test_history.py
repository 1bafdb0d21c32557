# SPDX-License-Identifier: BSD-2-Clause
"""`history` has one line for each move, on every node, and keeps them across restarts."""

import json
import time

import pytest

from cluster import program
from netns import eventually


def moves(c, name):
    said = json.loads(c.svipctl(name, "-j", "history").stdout)["moves"]
    return [(m["from"] and c.host_of(m["from"]), c.host_of(m["to"]), m["why"], m["gap_ms"]) for m in said]


def last(c, name, *want):
    eventually(lambda: [m[:3] for m in moves(c, name)[-1:]] == [want], lambda: f"{name}: {want}: {moves(c, name)}")
    return moves(c, name)[-1][3]


def agreed(c, names):
    eventually(lambda: all(moves(c, n) == moves(c, names[0]) != [] for n in names), lambda: f"one story: {[moves(c, n) for n in names]}")
    return moves(c, names[0])


def stored(c, name):
    path = c.hosts[name].dir / "svipd.conf.history"
    eventually(lambda: path.exists() and len(json.loads(path.read_text())["moves"]) == len(moves(c, name)), "it is stored")
    return path


def test_each_move_is_one_line_with_its_cause_and_survives_a_restart(make_cluster):
    c = make_cluster(down_after=3000)  # with 1000 Sentinel may fail over twice
    c.handover("h1")
    second = c.wait_settled(but=["h1"])
    for name in c.nodes:
        assert last(c, name, "h1", second, "switchover") >= 0
    c.wait_sentinels()
    lost = time.monotonic()
    c.power_off(second)
    third = c.wait_settled(but=[second], patience=60)
    outage = time.monotonic() - lost
    alive = [n for n in c.nodes if n != second]
    for name in alive:
        assert c.down_after <= last(c, name, second, third, "host-down") <= outage * 1000 + 2000
    other = next(n for n in alive if n != third)
    eventually(lambda: c.peer(other, second)["host_down"], c.describe)
    said = c.svipctl(other, "--cluster", "history").stdout
    assert "! " not in said + c.svipctl(other, "history").stdout, "problems belong to status"
    assert f"{c.address(second)}: host unreachable" in said and "firewall" not in said and "REQUESTED" not in said, said
    before = agreed(c, alive)
    stored(c, other)
    c.end(other, "svipd")
    c.start_svipd(other)
    c.boot(second)
    c.wait_peers()
    assert moves(c, other) == before
    eventually(lambda: moves(c, second) == before, lambda: f"the others tell it: {moves(c, second)}, not {before}")
    text = c.svipctl(other, "history").stdout
    print(text)
    assert "EPOCH" not in text and "EPOCH" in c.svipctl(other, "history", "-v").stdout
    everywhere = c.svipctl(other, "--cluster", "history").stdout
    for said in (text, everywhere):
        lines = [line.split()[1:5] for line in said.splitlines() if "mymaster" in line]
        assert lines[1:] == [["mymaster", c.address("h1"), c.address(second), "handover"],
                             ["mymaster", c.address(second), c.address(third), "host-down"]], said


def test_a_move_names_the_node_that_requested_it(make_cluster):
    c = make_cluster(settings={"auto-failover": '"on"'}, down_after=30000, failover_timeout=180000)
    eventually(lambda: all(c.instance(n)["master_offset"] is not None for n in c.nodes), "all know the master's offset")
    c.power_off("h1")
    new = c.wait_settled(but=["h1"], patience=30)
    for name in ("h2", "h3"):
        last(c, name, "h1", new, "host-down")
        move = json.loads(c.svipctl(name, "-j", "history").stdout)["moves"][-1]
        assert c.host_of(move["requested_by"]) in ("h2", "h3") and move["trigger"] == "host-down"
        text = c.svipctl(name, "history").stdout
        print(text)
        assert text.splitlines()[0].endswith("REQUESTED BY") and text.endswith(f"  {move['requested_by']}\n")
    c.boot("h1")
    c.wait_sentinels()
    c.sentinel_failover()
    newest = c.wait_settled(but=[new], patience=60)
    for name in c.nodes:
        last(c, name, new, newest, "switchover")
        assert "requested" not in c.svipctl(name, "why").stdout
        assert ["trigger" in m for m in json.loads(c.svipctl(name, "-j", "history").stdout)["moves"]] == [False, True, False]


@pytest.mark.auto_failover_off
def test_an_outage_is_a_line_and_a_lost_heartbeat_is_none(cluster):
    c = cluster
    before = agreed(c, c.nodes)
    c.cut("h1", "h3")
    eventually(lambda: c.instance("h3")["holder"] is None, c.describe)
    c.heal()
    c.wait_peers()
    assert moves(c, "h3") == before
    c.stop_svipd("h1")
    time.sleep(1)
    c.start_svipd("h1")
    c.wait_holder("h1")
    for name in c.nodes:
        assert last(c, name, "h1", "h1", "svipd-stopped") >= 1000
    c.wait_sentinels()
    c.kill_redis("h1")
    last(c, "h3", "h1", c.wait_settled(but=["h1"]), "redis-down")


@pytest.mark.ci
def test_a_file_that_cannot_be_read_is_kept(cluster):
    c = cluster
    path = stored(c, "h2")
    for text in ('{"format":1,"mov', '{"format":2,"moves":[]}'):
        c.stop_svipd("h2")
        path.write_text(text)
        c.start_svipd("h2")
        eventually(lambda: (kept := path.with_name(path.name + "~")).exists() and kept.read_text() == text, "it is moved aside")
        last(c, "h2", None, "h1", "svipd-started")  # from its peers
        stored(c, "h2")


@pytest.mark.auto_failover_off
def test_the_file_and_the_peers_of_0_3_0_still_work(make_cluster):
    try:
        program("svipd", "0.3.0")
    except FileNotFoundError as error:
        pytest.skip(str(error))
    c = make_cluster(start=False)
    c.hosts["h3"].release = "0.3.0"
    c.start()
    c.wait_holder("h1")
    c.wait_peers()
    c.wait_sentinels()
    c.handover("h1")
    new = c.wait_settled(but=["h1"])
    last(c, "h3", "h1", new, "switchover")
    stored(c, "h3")
    for release in None, "0.3.0", None:
        c.end("h3", "svipd")
        c.hosts["h3"].release = release
        c.start_svipd("h3")
        c.wait_peers()
        if not release:
            agreed(c, c.nodes)
        eventually(lambda: [m[:3] for m in moves(c, "h3")].count(("h1", new, "switchover")) == 1, lambda: f"{moves(c, 'h3')}")
        stored(c, "h3")
