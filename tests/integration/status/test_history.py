# SPDX-License-Identifier: BSD-2-Clause
"""`history` has one line for each move, on every node, and keeps them across restarts."""

import json
import re
import signal
import time

import pytest

from automatic import DEFAULTS, ON, call, make_automatic
from cluster import RELEASES, Instance, program
from netns import eventually, now
from restarts import replace, restart


def moves(c, name):
    said = json.loads(c.svipctl(name, "-j", "history").stdout)["moves"]
    return [(m["from"] and c.host_of(m["from"]), c.host_of(m["to"]), m["why"], m["gap_ms"]) for m in said]


def newest(c, name):
    return json.loads(c.svipctl(name, "-j", "history").stdout)["moves"][-1]


def release_or_skip(release):
    try:
        program("svipd", release)
    except FileNotFoundError as error:
        pytest.skip(str(error))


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
    assert f"{c.address(second)}: host unreachable" in said and "firewall" not in said, said
    assert "requested_by" not in newest(c, other)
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
        lines = [line.split()[1:4] for line in said.splitlines() if re.match(r"\d\d:", line)]
        assert lines[1:] == [[c.address("h1"), c.address(second), "handover"], [c.address(second), c.address(third), "host-down"]], said


@pytest.mark.parametrize("fault", [pytest.param("handover", marks=pytest.mark.ci), "crash", "hang"])
def test_the_outage_is_the_one_that_a_client_had(make_cluster, fault):
    """The stories compare the two figures closely. Here they only have to be of the same order."""
    c = make_automatic(make_cluster)
    writer = c.writer()
    begun = now()
    if fault == "crash":
        c.kill_redis("h1")
    elif fault == "hang":
        c.signal("h1", signal.SIGSTOP, "redis-6379")
    else:
        c.handover("h1")
    new = c.wait_settled(but=["h1"], patience=60)
    writer.wait_writing()
    for name in c.nodes:
        eventually(lambda: (m := newest(c, name))["to"] == c.address(new) and m["outage_bound"] is None, lambda: f"{newest(c, name)}")
    text, move, had_ms = c.svipctl("h3", "history").stdout, newest(c, "h3"), writer.outage(begun)[0] * 1000
    print(text, move, had_ms)
    assert move["gap_ms"] < move["outage_ms"] < had_ms + 1500
    assert re.search(rf"{c.address('h1')} +{c.address(new)} ", text), "FROM and TO are whole"
    if fault == "hang":
        c.signal("h1", signal.SIGCONT, "redis-6379")
        assert move["outage_ms"] > c.down_after and "redis-hung" in text


@pytest.mark.auto_failover_off
@pytest.mark.parametrize("release", RELEASES)
def test_a_mixed_cluster_measures_the_whole_outage_and_keeps_it(make_cluster, release):
    release_or_skip(release)
    c = make_cluster(start=False)
    c.hosts["h1"].release = release
    c.start()
    holder = "h1"
    for _ in range(2):
        c.wait_holder(holder)
        c.wait_peers()
        c.wait_sentinels()
        c.handover(holder)
        old, holder = holder, c.wait_settled(but=[holder])
        for name in c.nodes:
            last(c, name, old, holder, "switchover")
        for name in "h2", "h3":
            eventually(lambda: newest(c, name)["outage_bound"] is None, lambda: f"{newest(c, name)}")
    eventually(lambda: "unwritable_ms" in stored(c, "h2").read_text(), "the measurement is stored")
    for version in release, None:
        replace(c, "h2", version)
        c.wait_peers()
        last(c, "h2", old, holder, "switchover")
    eventually(lambda: (m := newest(c, "h2"))["outage_bound"] is None and m["outage_ms"] > m["gap_ms"], lambda: f"{newest(c, 'h2')}")
    assert "svipd.conf.history" not in c.hosts["h2"].log()


def test_a_move_names_the_node_that_requested_it(make_cluster):
    c = make_cluster(settings={"auto-failover": '"on"'}, down_after=30000, failover_timeout=180000)
    eventually(lambda: all(c.instance(n)["master_offset"] is not None for n in c.nodes), "all know the master's offset")
    c.power_off("h1")
    new = c.wait_settled(but=["h1"], patience=30)
    for name in ("h2", "h3"):
        last(c, name, "h1", new, "host-down")
        move = json.loads(c.svipctl(name, "-j", "history").stdout)["moves"][-1]
        assert c.host_of(move["requested_by"]) in ("h2", "h3") and move["trigger"] == "host-down"
        assert re.search(f"requested by +{move['requested_by']}", c.svipctl(name, "history", "-v").stdout)
    c.boot("h1")
    c.wait_sentinels()
    c.sentinel_failover()
    latest = c.wait_settled(but=[new], patience=60)
    for name in c.nodes:
        last(c, name, new, latest, "switchover")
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


def test_a_stop_stores_when_the_vip_was_last_held(make_cluster):
    c = make_cluster()
    path = stored(c, "h2")
    time.sleep(5)
    before = json.loads(path.read_text())["last_held_us"]["mymaster"]
    assert c.stop_svipd("h2") == 0
    assert json.loads(path.read_text())["last_held_us"]["mymaster"] > before


def test_an_outage_of_all_hosts_has_a_bound(make_cluster):
    began = now()
    c = make_cluster(redis="appendonly yes\n")
    for name in c.nodes:
        stored(c, name)
    off = max(c.power_off(name) for name in c.nodes)
    time.sleep(10)
    for name in c.nodes:
        c.boot(name)
    booted = now()
    c.wait_settled(patience=60)
    outage = now() - off
    for name in c.nodes:
        eventually(lambda: "gap_max_ms" in newest(c, name), lambda: f"{name} has a bound: {moves(c, name)}")
        assert booted - off <= newest(c, name)["gap_max_ms"] / 1000 <= now() - began
    print(c.svipctl("h2", "history").stdout, outage)


@pytest.mark.ci
def test_refused_writes_and_a_reset_of_the_sentinels_are_shared_with_the_last_release(make_cluster):
    release_or_skip(RELEASES[-1])
    c = make_cluster(**DEFAULTS, settings=ON, redis="appendonly yes\nmin-replicas-to-write 1\n")
    replace(c, "h3", RELEASES[-1])
    c.wait_peers()
    writer = c.writer()
    for name in "h2", "h3":
        call(c, name, "CONFIG", "SET", "replica-priority", 0)  # so that h1 stays the master
    call(c, "h1", "CONFIG", "SET", "repl-diskless-sync", "yes")  # the default only since Redis 7.0
    call(c, "h1", "CONFIG", "SET", "repl-diskless-sync-delay", 5)
    call(c, "h1", "CONFIG", "REWRITE")
    killed = c.kill_redis("h1")
    c.wait_holder(None)
    c.start_redis("h1")
    c.wait_holder("h1")
    writer.wait_writing(patience=30)
    outage = min(asked for _, asked, _ in writer.acks() if asked > killed) - killed
    for name in "h1", "h2":
        eventually(lambda: abs((m := newest(c, name))["gap_ms"] + m.get("refused_ms", 0) - outage * 1000) < 1500,
                   lambda: f"{name} tells {outage} s: {newest(c, name)}")
    refused = newest(c, "h1")["refused_ms"]
    assert 3000 < refused <= newest(c, "h1")["outage_ms"]

    good = {name: (c.hosts[name].dir / "sentinel.d/sentinel.conf").read_text() for name in c.sentinels}
    wrong = {name: "".join(line.replace(c.address("h1"), c.address("h2")) if line.startswith("sentinel monitor") else line
                           for line in text.splitlines(True) if "known-replica" not in line) for name, text in good.items()}
    restart(c, c.sentinels, wrong)
    eventually(lambda: "sentinels-reset" in [x["cause"] for x in c.status("h2")["causes"]], c.describe, patience=30)
    restart(c, c.sentinels, good)
    c.wait_holder("h1", patience=30)
    for name in "h1", "h2":
        last(c, name, "h1", "h1", "sentinels-reset")
    shown = agreed(c, ["h1", "h2"])
    print(c.svipctl("h2", "history").stdout, outage)

    def same_lines(name):
        eventually(lambda: [(m[:2], m[3]) for m in moves(c, name)] == [(m[:2], m[3]) for m in moves(c, "h1")], lambda: f"{moves(c, name)}")

    same_lines("h3")
    assert "last_held_us" in json.loads(stored(c, "h2").read_text())
    for release in RELEASES[-1], None:
        replace(c, "h2", release)
        c.wait_peers()
        same_lines("h2")
    assert [m[:3] for m in agreed(c, ["h1", "h2"])] == [m[:3] for m in shown] and "svipd.conf.history" not in c.hosts["h2"].log()
    assert json.loads(c.svipctl("h1", "-j", "history").stdout)["moves"][-2]["refused_ms"] >= refused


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


@pytest.mark.ci
def test_a_change_of_the_vip_is_not_blamed_on_the_sentinels(make_cluster):
    c = make_cluster()
    before = len(agreed(c, c.nodes))
    for n, vips in enumerate((["10.77.0.50", "10.77.0.60"], ["10.77.0.60"], ["10.77.0.50"]), 1):
        assert c.svipctl("h1", "wait-ready", timeout=80).returncode == 0
        new = c.dir / "new.conf"
        new.write_text(c.config([Instance(vips=vips)]))
        done = c.svipctl(c.nodes[n - 1], "config", "apply", str(new), timeout=60)
        assert done.returncode == 0, done
        eventually(lambda: [m[:3] for m in agreed(c, c.nodes)[before:]] == [("h1", "h1", "reconfigured")] * n,
                   lambda: [moves(c, name) for name in c.nodes])
