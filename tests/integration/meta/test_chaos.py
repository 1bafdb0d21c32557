# SPDX-License-Identifier: BSD-2-Clause
"""A short round of chaos (tests/chaos), always the same plan; and the checker, which must find what is wrong with a record.

SVIP_CHAOS_SECONDS (20) and SVIP_CHAOS_SEED: another round. `make chaos` runs longer ones.
"""

import json
import os
import shutil
import time
from pathlib import Path
from types import SimpleNamespace

import pytest
from netns import eventually, now

import chaos
import plan
from checker import Checker
from nemesis import Nemesis

SECONDS = float(os.environ.get("SVIP_CHAOS_SECONDS", "20"))
SEED = int(os.environ.get("SVIP_CHAOS_SEED", "70"))
VIP = "10.77.0.50"


@pytest.mark.ci
@pytest.mark.usefixtures("namespaces")
def test_a_round_of_chaos_shows_no_violation(tmp_path):
    found = chaos.one(plan.shape(SEED), SECONDS, tmp_path)
    keep = os.environ.get("SVIP_KEEP")
    if found and keep:
        shutil.copytree(tmp_path, Path(keep) / f"chaos-{SEED}", dirs_exist_ok=True)
    assert not found, f"seed {SEED}: {found[0][1]}"


@pytest.mark.usefixtures("namespaces")
def test_a_second_holder_by_hand_is_found_with_its_story(tmp_path):
    shape = plan.Shape(0, 3, (), ("h1", "h2", "h3"), plan.INSTANCES[:1], 4, 1.0, 3000, "lifetime")
    path = tmp_path / "second.jsonl"

    def second_holder(c, nemesis):
        time.sleep(c.bound)  # what was before the record began could have been said by anybody
        c.end("h2", "svipd")
        begun = now()
        c.add_vip("h2")
        eventually(lambda: any(a["host"] == "h2" and a["t"] > begun for a in c.prober().answers(VIP)), "h2 answers")
        c.delete_vip("h2")
        c.start_svipd("h2")

    chaos.Round(0, 0.1, path, faults=[], shape=shape).run(during=second_holder)
    told = []
    found = [text for _, text in chaos.verdict(path, told.append, most=1)]
    assert any("two holders" in text and "h2 has 10.77.0.50" in text for text in found), found
    assert any(text.startswith("no word: h2 holds 10.77.0.50") for text in found), found
    assert not any("h1 holds" in text or "h3 holds" in text for text in found), found
    assert any("address    h2 10.77.0.50 add" in line for line in told), told
    assert any("Again: tests/chaos/run -n -s 0" in line for line in told)


@pytest.mark.usefixtures("namespaces")
def test_an_outage_of_the_sentinels_alone_is_judged_and_costs_nothing(tmp_path):
    shape = plan.Shape(0, 3, (), ("h1", "h2", "h3"), plan.INSTANCES[:1], 4, 2.0, 3000, "auto")
    path = tmp_path / "outage.jsonl"
    chaos.Round(0, 9, path, faults=[plan.Fault(0, 2.0, "sentinel outage", 6.0, {"spared": "h2"})], shape=shape).run()
    checker = Checker.of_file(path)
    assert checker.check() == []
    assert checker.figures.sums["seconds in which an address had to be kept without a majority"] > 4


# ---- records made up ----

def story(*more, sentinels=("h1", "h2", "h3"), until=20.0):
    """A record in which all Sentinels name h1 from 0 on, and h1 holds from 1 on; with more lines of (t, kind, fields).
    ("switch": this Sentinel names another host from t on. "without": no lines of this kind. Times below 0 are there for the
    witnesses: each has seen something.)"""
    without = {line[2]["lines"] for line in more if line[1] == "without"}
    silent = {(line[2]["sentinel"], line[0]) for line in more if line[1] == "silence"}
    turn = {line[2]["sentinel"]: line for line in more if line[1] == "switch"}

    def named(sentinel, t):
        switch = turn.get(sentinel)
        return f"10.77.0.1{switch[2]['host'][1] if switch and t >= switch[0] else 1}"
    hosts = {f"h{i}": [f"10.77.0.{10 + i}"] for i in (1, 2, 3)}
    lines = [{"kind": "setup", "t": 0.0, "seed": 0, "seconds": 0, "command": "", "shape": "", "lease": 1.0, "guard": 0.06,
              "sentinels": sentinels, "nodes": list(hosts), "macs": {"aa": "h1", "cc": "h3"}, "addresses": {**hosts, "client": ["10.77.0.99"]},
              "instances": [{"name": "mymaster", "port": 6379, "vips": [VIP]}]}]
    lines += [{"kind": "sentinel", "instance": "mymaster", "sentinel": s, "address": named(s, t), "asked": 0.1 + t,
               "heard": 0.1 + t, "before": t - 0.9 if (s, t) in silent else 0.09 + t if t else None} for s in sentinels for t in range(int(until))]
    lines += [{"kind": "address", "t": 1.0, "host": "h1", "vip": VIP, "what": "add"}, {"kind": "end", "t": until}]
    lines += [{"kind": "acks", "t": 0.0, "writer": 0, "vip": VIP, "acks": [[0, -1.6, -1.5]]},
              {"kind": "quiet", "t": -2.0, "until": -1.0}, {"kind": "settle", **settle(-1.5, ["h1"])[2], "t": -1.5},
              {"kind": "probe", "t": 1.5, "answer": answer(1.5, "aa", 1)[2]["answer"]}]
    lines += [{"kind": kind, "t": t, **fields} for t, kind, fields in more if kind not in ("switch", "silence", "without")]
    lines = [line for line in lines if line["kind"] not in without]
    lines.sort(key=lambda x: (x["kind"] == "end", x.get("heard", x.get("t", 0))))
    found = {}
    for line in json.loads(json.dumps(lines)):
        found.setdefault(line["kind"], []).append(line)
    return found


def gone(t, host="h1"):
    return (t, "address", {"host": host, "vip": VIP, "what": "del"})


def down(t, host, state="down", key="sentinel"):
    return (t, "process", {"host": host, "key": key, "state": state})


def names(t, sentinel, host):
    return (t, "switch", {"sentinel": sentinel, "host": host})


def silence(t, sentinel):
    """This Sentinel was not seen in the second before t."""
    return (t, "silence", {"sentinel": sentinel})


def cut(t, *pairs):
    return (t, "paths", {"from": t, "closed": [list(p) for p in pairs]})


def settle(t, holders, role="master"):
    return (t, "settle", {"instance": "mymaster", "named": "h1", "down": False, "agreed": True, "role": role,
                          "holders": {VIP: holders}})


def answer(t, mac, number, kind="answer"):
    return (t, "probe", {"answer": {"t": t, "vip": VIP, "mac": mac, "kind": kind, "probe": number}})


def add(t, host):
    return (t, "address", {"host": host, "vip": VIP, "what": "add"})


def renew(t, lag_ms):
    return (t, "address", {"host": "h1", "vip": VIP, "what": "renew", "lag_ms": lag_ms})


def fence(t, until, host="h1"):
    return (t, "address", {"host": host, "vip": VIP, "what": "fence", "until": until})


def writes(*times):
    return (0.0, "acks", {"writer": 0, "vip": VIP, "acks": [[n + 1, t, t] for n, t in enumerate(times)]})


def without(kind):
    return (0.0, "without", {"lines": kind})


ALONE = [(a, b) for x in ("h2", "h3") for a, b in (("h1", x), (x, "h1"))]
QUIET = (2.0, "quiet", {"until": 20.0})


def told(host, *lines, **more):
    """lines: (t, number of the new holder)"""
    moves = [{"t": t, "name": "mymaster", "from": None, "to": f"10.77.0.1{to}", "why": "unknown", "epoch": 1, **more} for t, to in lines]
    return (19.0, "history", {"host": host, "strict": True, "moves": moves})


MOVED = (*(names(5, s, "h2") for s in ("h1", "h2", "h3")), gone(5.5), add(7, "h2"))

STORIES = {
    "all well": ((), None),
    "one history": ((*MOVED, told("h1", (1, 1), (7, 2)), told("h2", (1, 1), (7, 2))), None),
    "two histories": ((*MOVED, told("h1", (1, 1), (7, 2)), told("h2", (7, 2))), "history: h1 and h2 differ"),
    "a history without a move": ((*MOVED, told("h1", (1, 1))), "history: no line"),
    "a history with a move too many": ((told("h1", (1, 1), (7, 2)),), "history: no such hold"),
    "a history with a request of nobody": ((told("h1", (1, 1), trigger="host-down", requested_by="10.77.0.12"),), "history: no such request"),
    "one Sentinel dead": ((down(5, "h2"),), None),
    "two Sentinels dead, held on": ((down(5, "h2"), down(6, "h3")), "no word"),
    "two Sentinels dead, let go": ((down(5, "h2"), down(6, "h3"), gone(7.05)), None),
    "two Sentinels dead, let go late": ((down(5, "h2"), down(6, "h3"), gone(7.3)), "no word"),
    "two Sentinels dead, let go, the observer was told later": (
        (down(5, "h2"), down(6, "h3"), renew(2, 0), renew(7.3, 200), gone(7.3)), None),
    "two Sentinels dead, let go late, the observer was told late long before": (
        (down(5, "h2"), down(6, "h3"), renew(2, 200), renew(3, 0), renew(7.3, 0), gone(7.3)), "no word"),
    "two Sentinels stopped and going on in time": (
        (down(5, "h2"), down(6, "h3", "stopped"), down(6.9, "h3", "up")), None),
    "one Sentinel names another": ((names(5, "h2", "h2"),), None),
    "two Sentinels name another, held on": ((names(5, "h2", "h2"), names(5, "h3", "h2")), "no word"),
    "two Sentinels name another, let go": ((names(5, "h2", "h2"), names(5, "h3", "h2"), gone(6.1)), None),
    "two Sentinels name another, one after the other": ((names(5, "h2", "h2"), names(8, "h3", "h3"), gone(9.1)), None),
    "cut off, held on": ((cut(5, *ALONE),), "no word"),
    "cut off, let go": ((cut(5, *ALONE), gone(6.1)), None),
    "cut off one way, held on": ((cut(5, *[p for p in ALONE if p[0] == "h1"]),), "no word"),
    "cut off for a moment": ((cut(5, *ALONE), cut(5.9)), None),
    "two Sentinels killed and back without a word for h1": (
        (down(5, "h2"), down(6, "h3"), names(7, "h2", "h2"), names(7, "h3", "h2"), down(7, "h2", "up"), down(7, "h3", "up")), "no word"),
    "a Sentinel that was not seen may have said anything": (
        (down(5, "h2"), names(6, "h3", "h2"), silence(7, "h3"), gone(8)), None),
    "a Sentinel that was seen has said what it said": ((down(5, "h2"), names(6, "h3", "h2"), gone(8)), "no word"),
    "let go within a larger guard": (
        (down(5, "h2"), down(6, "h3"), (0.5, "guard", {"host": "h1", "seconds": 2.2}), gone(9.2)), None),
    "let go later than the larger guard": (
        (down(5, "h2"), down(6, "h3"), (0.5, "guard", {"host": "h1", "seconds": 2.2}), gone(9.4)), "no word"),
    "two Sentinels dead, the packet filter shuts": ((down(5, "h2"), down(6, "h3"), fence(2, 7.05)), None),
    "two Sentinels dead, the packet filter shuts late": ((down(5, "h2"), down(6, "h3"), fence(2, 7.3)), "no word"),
    "a host that nobody names": ((gone(5), add(6, "h3")), "no word: h3"),
    "two": ((add(6, "h3"),), "two holders"),
    "two, behind a packet filter that was shut": ((fence(2, 5.5), add(6, "h3")), "no word: h3"),
    "two, behind a packet filter that was open": ((fence(2, 6.5), add(6, "h3")), "two holders"),
    "two, for the filter of the first is gone": (
        (fence(2, 5.5), add(6, "h3"), (6.5, "address", {"host": "h1", "what": "table", "there": False}), fence(7, 8)), "no word: h3"),
    "the observer was deaf": (((5.0, "address", {"what": "lost"}),), "lost notifications"),
    "two answer": ((add(1.0, "h3"), answer(6, "aa", 9), answer(6.001, "cc", 9)), "h1 and h3 both answer"),
    "one answers without holding": ((answer(6, "cc", 9),), "h3 answers for 10.77.0.50 at 6.000000 without"),
    "one announces without holding": ((answer(6, "cc", 9, "announce"),), "h3 announces for 10.77.0.50 at 6.000000 without"),
    "one that had let go answers": ((gone(5), answer(5.1, "aa", 9)), "without holding it"),
    "one that had let go answers on a slow line": (
        (gone(5), answer(5.4, "aa", 9), (2.0, "slow", {"host": "h1", "until": 7.0, "late": 0.5})), None),
    "one answers whose set another hand has just emptied": (
        (fence(2, 5), answer(5.12, "aa", 9), (5.0, "fault", {"n": 9, "what": "hand flushes h1: nft flush set inet svipd-test alive4",
                                                           "phase": "begin", "done": 5.02}), fence(5.25, 9)), None),
    "a stranger answers": ((answer(6, "ee", 9),), "ee answers"),
    "recovered": ((QUIET, settle(3, []), settle(9, []), settle(12, ["h1"])), None),
    "not recovered": ((QUIET, settle(3, []), settle(9, []), settle(14, []), settle(15, ["h1"])), "recovery"),
    "not ready yet": ((QUIET, settle(3, [], "slave"), settle(14, []), settle(19, ["h1"])), None),
    "never ready": ((QUIET, settle(3, [], "slave"), settle(19, [], "slave")), "recovery"),
    "healed, and not settled": ((QUIET, settle(3, ["h1"]), settle(19, [])), "recovery"),
    "held, by another than who is named": ((QUIET, settle(3, ["h2"]), settle(9, ["h2"]), settle(14, ["h2"]), settle(19, ["h2"])), "recovery"),
    "served": ((QUIET, settle(3, ["h1"]), settle(14, ["h1"]), writes(4)), None),
    "held, but not served": ((QUIET, settle(3, ["h1"]), settle(14, ["h1"]), writes(2.5, 13.5)), "service"),
    **{f"no {kind}": ((without(kind),), f"not whole: the record has no {what}") for kind, what in (
        ("end", "end"), ("probe", "answer for"), ("acks", "acknowledged write"), ("settle", "look at mymaster"),
        ("sentinel", "word of h1"), ("quiet", "look at mymaster"))},
    "an end by itself": (((4.0, "ailment", {"text": "redis has ended by itself"}),), "ailment"),
}


@pytest.mark.ci
@pytest.mark.parametrize("name", STORIES)
def test_the_checker_judges_a_story(name):
    lines, expected = STORIES[name]
    found = [text for _, text in Checker(story(*lines)).check()]
    if expected is None:
        assert found == []
    else:
        assert found and any(expected in text for text in found), found


def fault(t, n, what, phase="begin"):
    return (t, "fault", {"n": n, "what": what, "phase": phase, "done": t})


WELL = [(0.2, "health", {"host": h, "instance": "mymaster", **what}) for h in ("h1", "h2", "h3")
        for what in ({"role": "master" if h == "h1" else "slave"}, {"down": False, "epoch": 1})]
STEADY = tuple(x / 10 for x in range(10, 50))


@pytest.mark.ci
@pytest.mark.parametrize("more,expected", [
    ((), None),
    ((gone(9), add(9.5, "h1")), "consent: h1 doesn't hold"),
    ((gone(9), (9.2, "health", {"host": "h2", "instance": "mymaster", "role": "master"})), None),
    ((down(9, "h3", key="svipd"), gone(10)), None),
    ((down(9, "h3", key="svipd"),), "no word"),
    ((fault(9, 0, "oneway h3"), cut(9, ("h3", "h1"))), "no word"),
], ids=["kept", "a gap", "another master", "a node is missing", "kept though one is missing", "kept though one is not heard"])
def test_without_sentinels_consent_is_needed_and_is_enough(more, expected):
    lines = story(*WELL, down(5, "h2"), down(6, "h3"), *more)
    lines["setup"][0]["consent"] = True
    found = [text for _, text in Checker(lines).check()]
    assert len(found) == bool(expected) and all(expected in text for text in found), found


@pytest.mark.ci
def test_outages_and_lost_writes_are_counted_for_each_kind_of_fault():
    lines = story(fault(5, 0, "redis kill redis-6379 h1"), fault(7, 0, "redis kill", "end"), fault(6, 1, "svipd pause svipd h3"),
                  fault(6.2, 1, "svipd pause", "end"), fault(9, 2, "redis kill redis-6379 h2"), fault(9.5, 2, "redis kill", "end"),
                  writes(*STEADY, 5.1, 8.0, *(x / 10 for x in range(81, 201))),
                  (20.0, "lost", {"writer": 0, "lost": [41, 43]}))  # acknowledged at 5.1 and 8.1
    checker = Checker(lines)
    assert checker.check() == []
    rows = {kind: row for kind, *row in checker.figures.table()}
    assert rows["redis kill"] == [2, 1, pytest.approx(2.9), pytest.approx(2.9), 1]
    assert rows["svipd pause"] == [1, 0, 0.0, 0.0, 0]
    assert checker.figures.sums["of these lost"] == 2


@pytest.mark.ci
@pytest.mark.parametrize("more,what", [
    ((), "named, nothing broken there, not held"),
    ((down(5, "h1", key="svipd"),), "named, but svipd is down there"),
    ((down(5, "h1", key="redis-6379"),), "named, but Redis is down there"),
    (((5.0, "health", {"host": "h1", "instance": "mymaster", "role": "slave"}),), "named, but Redis says there that it is no master"),
    (tuple((5.0, "health", {"host": h, "instance": "mymaster", "down": True, "epoch": 1}) for h in ("h1", "h2")),
     "named, but no majority sees it up with one epoch"),
    ((cut(5, *ALONE),), "named, but cut off from a majority"),
    (((5.0, "log", {"host": "h1", "line": "info: mymaster: init -> waiting reason=guard-unknown epoch=1 waited_ms=9"}),),
     "named, but it can't know yet how long the others wait for it"),
    ((names(5, "h2", "h2"), names(5, "h3", "h3")), "nobody is named by a majority"),
    ((add(5, "h1"), cut(5, ("h1", "client"))), "held, but the client is cut off"),
    ((add(5, "h1"), down(5, "h1", key="redis-6379")), "held, but Redis is down there"),
    ((add(5, "h1"), (4.9, "slow", {"host": "h1", "until": 12, "late": 1})), "held, but its line is slow"),
    (((4.9, "slow", {"host": "h1", "until": 12, "late": 1}),), "named, but its line is slow"),
    ((add(5, "h1"), (5.0, "log", {"host": "h1", "line": "info: mymaster: Sentinel is failing over: writes paused for at most 5000 ms"})),
     "held, but writes wait for a failover"),
    ((add(5, "h1"), (5.0, "log", {"host": "h1", "line": "info: mymaster: Sentinel is failing over: writes paused for at most 5000 ms"}),
      (5.5, "log", {"host": "h1", "line": "info: mymaster: writes resumed"})), "held"),
    ((add(5, "h1"),), "held"),
    ((fault(5, 0, "svipd upgrade svipd h1"), fault(12, 0, "svipd upgrade", "end")), "named, but svipd is down there"),
    ((add(5, "h1"), (5.0, "health", {"host": "h1", "instance": "mymaster", "role": "slave"})), "held, but Redis is a replica there"),
    ((fault(5, 0, "svipd maintenance h1"), fault(12, 0, "svipd maintenance", "end")), "named, but in maintenance"),
    ((fault(5, 0, "svipd maintenance h2"), fault(12, 0, "svipd maintenance", "end")), "named, nothing broken there, not held"),
    ((fault(5, 0, "loss 60 %"), fault(12, 0, "loss", "end")), "named, but 30 % of the packets or more are lost"),
    ((fault(5, 0, "loss 15 %"), fault(12, 0, "loss", "end")), "named, nothing broken there, not held"),
])
def test_an_outage_is_explained_by_what_was_broken(more, what):
    checker = Checker(story(*WELL, gone(4.99), *more, writes(*STEADY, *(x / 10 for x in range(95, 201)))))
    checker.check()
    assert max(checker.figures.parts, key=checker.figures.parts.get) == what, checker.figures.parts
    assert bool(checker.long) == (what in ("held", "held, but Redis is a replica there", "named, nothing broken there, not held"))


@pytest.mark.ci
@pytest.mark.parametrize("fault", [(cut(3, *ALONE), cut(5)), (down(3, "h1", key="svipd"), down(5, "h1", "up", "svipd"))])
@pytest.mark.parametrize("connected,waited,riddle", [(5.5, 3.4, False), (5.1, 3.8, True), (6.5, 3.4, True)])
def test_the_wait_for_an_older_lease_begins_when_svipd_has_connected(fault, connected, waited, riddle):
    held = connected + waited
    line = f"info: mymaster: waiting -> master reason=quorum-confirmed epoch=1 waited_ms={waited * 1000:.0f}"
    take = (held + 0.3, "log", {"host": "h1", "line": line})
    checker = Checker(story(*WELL, gone(3), *fault, add(held, "h1"), take, writes(*(x / 10 for x in range(201) if not 3 < x / 10 < held))))
    checker.check()
    assert bool(checker.long) == riddle, checker.long


@pytest.mark.ci
@pytest.mark.parametrize("watched,found", [(18.0, False), (19.8, True)])
def test_answers_are_judged_only_while_renewals_were_recorded(watched, found):
    lines = story(fence(18, 19), answer(19.5, "aa", 2))
    lines["end"][0]["watched"] = watched
    assert any("without holding it" in text for _, text in Checker(lines).check()) == found


@pytest.mark.ci
@pytest.mark.parametrize("fetched,riddle", [(15.1, False), (19.0, True)])
def test_no_outage_is_seen_after_the_writes_were_fetched(fetched, riddle):
    checker = Checker(story(*WELL, writes(*(x / 10 for x in range(151))), (0.0, "lost", {"writer": 0, "lost": [], "fetched": fetched})))
    checker.check()
    assert bool(checker.long) == riddle, checker.long


@pytest.mark.ci
@pytest.mark.parametrize("more,why,riddle", [
    ((), "reason unknown", True),
    (((5.0, "log", {"host": "h1", "line": "info: mymaster: master -> backup reason=newer-epoch epoch=2 waited_ms=9"}),),
     "reason newer-epoch", True),
    (((5.0, "log", {"host": "h1", "line": "info: mymaster: master -> fault reason=link-down epoch=2 waited_ms=9"}),),
     "reason link-down", False),
    (((5.6, "log", {"host": "h1", "line": "info: mymaster: master -> fault reason=link-down epoch=2 waited_ms=9"}),),
     "reason link-down", False),
    ((cut(4, ("h1", "client")), (5.3, "paths", {"from": 4.7, "closed": []})), "for it was cut off", False),
    ((cut(4, ("h1", "client")), (4.8, "paths", {"from": 4.7, "closed": []})), "reason unknown", True),
    ((down(4, "h1", key="svipd"),), "for svipd was down", False),
    ((cut(4, ("h1", "client")),), "for it was cut off", False),
    (((4.99, "power", {"host": "h1"}),), "for the power was gone", False),
])
def test_a_subscriber_that_nobody_told_is_a_riddle_unless_svipd_could_not(more, why, riddle):
    checker = Checker(story(gone(5), *more, (2.0, "idle", {"vip": VIP, "host": "h1", "what": "begin"}),
                            (9.0, "idle", {"vip": VIP, "host": "h1", "what": "unnoticed"})))
    checker.check()
    assert checker.figures.words["idle subscribers"] == {"subscribed": 1, f"not told, {why}": 1}
    assert any("subscriber" in text for _, text in checker.long) == riddle


@pytest.mark.ci
def test_a_seed_is_a_plan():
    for seed in range(30):
        shape = plan.shape(seed)
        assert shape == plan.shape(seed)
        faults, quiet = plan.faults(shape, 200)
        assert (faults, quiet) == plan.faults(shape, 200)
        assert all(not any(a <= f.at < b for a, b in quiet) for f in faults)
        assert any(f.at + f.lasts > g.at for f, g in zip(faults, faults[1:])), "faults overlap"


class Paper:
    """A cluster of which nothing is there but svipd.conf of one host, and who was started with which."""

    def __init__(self, instances):
        self.instances, self.nodes, self.sentinels, self.switch = instances, ["h1"], [], None
        self.hosts = {"h1": SimpleNamespace(name="h1", on=True, procs={}, dir=Path("/nonexistent"))}
        self.file, self.started, self.answers = "right", [], True

    def config(self, **settings):
        return f"{settings}" if settings else "right"

    def write_config(self, _, text=None):
        self.file = self.config() if text is None else text

    def boot(self, *_):
        self.started.append(self.file)
        self.hosts["h1"].on = True

    def start_svipd(self, _, wait):
        self.started.append(self.file)

    def power_off(self, _):
        self.hosts["h1"].on = False

    def running(self, *_):
        return True

    def signal(self, *_):
        pass

    def svipctl(self, *_):
        return SimpleNamespace(returncode=0 if self.answers else 1)


def nemesis_on_paper():
    shape = plan.Shape(0, 1, (), (), plan.INSTANCES[:1], 4, 1.0, 3000, "auto")
    c = Paper([chaos.Instance(*i) for i in shape.instances])
    nemesis = Nemesis(c, shape, [], SimpleNamespace(note=lambda *_, **__: None))
    nemesis.begun = now()
    return c, nemesis


@pytest.mark.ci
def test_the_file_is_not_broken_while_svipd_is_still_starting():
    c, nemesis = nemesis_on_paper()
    c.answers = False
    nemesis.do(plan.Fault(0, 0, "svipd reload", 60, {"host": "h1", "instance": 0, "what": "wrong"}))
    assert c.file == "right" and not nemesis.active


@pytest.mark.ci
@pytest.mark.parametrize("what", ["wrong", "refused"])
@pytest.mark.parametrize("after", ["power", "revive", None])
def test_no_svipd_is_started_with_a_file_that_was_refused(what, after):
    c, nemesis = nemesis_on_paper()
    nemesis.do(plan.Fault(0, 0, "svipd reload", 60, {"host": "h1", "instance": 0, "what": what}))
    assert c.file != "right" and len(nemesis.active) == 1
    if after == "power":
        nemesis.do(plan.Fault(1, 0, "power", 60, {"host": "h1", "instance": 0, "without": False}))
    elif after == "revive":
        nemesis.start_program("h1", "svipd")
    nemesis.undo_all()
    assert c.file == "right" and not nemesis.active
    assert c.started == ([] if after is None else ["right"])


# ---- auto-failover ----

def request(read=10.1, trigger="host-down", promoted=True):
    """h2 has its Sentinel replace h1 at 10.1, which chooses h3. read: when svipd's lines about it were read."""
    return [(read, "log", {"host": "h2", "line": f"mymaster: auto-failover: replacing the master 10.77.0.11:6379: trigger={trigger}: x"}),
            (read, "log", {"host": "h2", "line": "mymaster: auto-failover: moving after 100 ms: 10.77.0.12:26379 fails over"}),
            (10.1, "request", {"host": "h2", "instance": "mymaster", "master": "10.77.0.11", "selected": 10.2,
                               "replica": "10.77.0.13", "promoted": promoted})]


WRITES = (2.0, "acks", {"writer": 0, "vip": VIP, "acks": [[n, 2 + n / 10, 2 + n / 10] for n in range(1, 170)]})


def leader(t, host):
    return (t, "leader", {"host": host, "instance": "mymaster", "master": "10.77.0.11", "until": t + 1})


@pytest.mark.ci
@pytest.mark.parametrize("more, want", [
    ([WRITES], ["needless"]),
    ([], []),
    ([WRITES, down(9.7, "h1", key="redis-6379")], []),
    ([WRITES, cut(8.0, ("h1", "h2"), ("h1", "h3")), cut(10.5)], []),
    ([leader(10.1, "h2"), leader(10.6, "h3")], ["two leaders"]),
    ([leader(10.1, "h2"), leader(11.6, "h3")], []),
    ([leader(10.1, "h2"), down(10.3, "h2", key="sentinel"), leader(10.6, "h3")], []),
    ([leader(10.1, "h2"), leader(10.6, "h3"), cut(9.0, ("h3", "h2"))], []),
])
@pytest.mark.parametrize("read", [10.1, 16.0], ids=["log read at once", "log read late"])
def test_needless_failovers_and_second_leaders_are_found(more, want, read):
    found = [text.split(":")[0] for _, text in Checker(story(*request(read), *more)).check()]
    assert [x for x in found if x in ("needless", "two leaders")] == want


def data(t, host, role, gained=(), dropped=()):
    return (t, "data", {"asked": t, "host": host, "instance": "mymaster", "role": role,
                        "writers": [{"writer": 0, "gained": gained, "dropped": dropped}]})


def promoted_with(last):
    return data(10.4, "h3", "master", [[1, last]])


def redis(t, host, state):
    return down(t, host, state, "redis-6379")


# Write n was acknowledged at n / 10.
ACKNOWLEDGED = [writes(*(n / 10 for n in range(1, 91))), data(8.95, "h1", "master", [[1, 89]])]
CRASH = redis(9, "h1", "down")
LOSSES = {
    "the replica has all": ([CRASH, promoted_with(90)], False),
    "it lacks the last second": ([CRASH, promoted_with(80)], False),
    "it lacks three seconds": ([CRASH, promoted_with(60)], True),
    "it lacks a second, and the kill was slow": (
        [(7.0, "fault", {"n": 0, "what": "redis kill redis-6379 h1", "phase": "begin", "done": 9.0}), CRASH, promoted_with(60)], False),
    "it is empty": ([CRASH, data(10.4, "h3", "master")], True),
    "it has the latest writes, but not old ones": ([CRASH, data(10.4, "h3", "master", [[1, 20], [30, 90]])], True),
    "it had them, and dropped them": ([CRASH, data(8.9, "h3", "slave", [[1, 88]]), data(10.4, "h3", "master", [], [[1, 88]])], True),
    "the master never had them": ([CRASH, data(8.97, "h1", "master", [], [[20, 30]]), data(10.4, "h3", "master", [[1, 19], [31, 90]])], False),
    "the master came back with all": ([CRASH, redis(9.5, "h1", "up"), data(9.7, "h1", "master"), promoted_with(60)], True),
    "the master was loading, and had all": ([CRASH, redis(9.5, "h1", "up"), data(13, "h1", "master"), promoted_with(60)], True),
    "the master came back with less": (
        [CRASH, redis(9.5, "h1", "up"), data(9.7, "h1", "master", [], [[40, 89]]), promoted_with(60)], False),
    "the master came back with less, and was seen late": (
        [CRASH, redis(9.5, "h1", "up"), data(11, "h1", "master", [], [[40, 89]]), promoted_with(60)], False),
    "the master came back with less, but more than the replica": (
        [CRASH, redis(9.5, "h1", "up"), data(9.7, "h1", "master", [], [[60, 89]]), promoted_with(30)], True),
    "it lacks what was written behind a cut": ([cut(6.5, *ALONE), promoted_with(60)], False),
    "it lacks what was written long before a cut": ([cut(6.5, *ALONE), promoted_with(30)], True),
    "the better replica died after the request": ([CRASH, fault(10.15, 0, "redis kill redis-6379 h2"), promoted_with(60)], False),
    "the replica was restarted after its promotion": (
        [CRASH, redis(10.3, "h3", "down"), redis(10.35, "h3", "up"), promoted_with(60)], False),
}


@pytest.mark.ci
@pytest.mark.parametrize("name", LOSSES)
def test_a_requested_failover_may_lose_only_the_last_writes(name):
    more, harm = LOSSES[name]
    found = [text for _, text in Checker(story(*request(), *ACKNOWLEDGED, *more)).check() if text.startswith("harm")]
    assert len(found) == harm, found


@pytest.mark.ci
def test_what_an_operators_failover_loses_is_not_held_against_svipd():
    ordered = fault(10.1, 0, "sentinel failover mymaster by h2")
    assert Checker(story(request()[2], ordered, *ACKNOWLEDGED, CRASH, promoted_with(10))).check() == []


@pytest.mark.usefixtures("namespaces")
def test_a_real_request_is_recognised_and_its_loss_is_judged(tmp_path):
    """The checker knows svipd's requests by the words in its log: this fails when they change."""
    shape = plan.Shape(1, 3, (), ("h1", "h2", "h3"), plan.INSTANCES[:1], 4, 2.0, 5000, "auto", auto=True)
    path = tmp_path / "crash.jsonl"
    chaos.Round(1, 11, path, faults=[plan.Fault(0, 4.0, "redis kill", 6.0, {"host": "h1", "instance": 0})], shape=shape).run()
    checker = Checker.of_file(path)
    assert checker.check() == []
    assert checker.figures.sums["automatic failovers whose loss was judged"] >= 1


@pytest.mark.ci
def test_a_requested_failover_is_told_from_a_later_one_of_the_sentinel_itself():
    selected = "+selected-slave slave 10.77.0.1{0}:6379 10.77.0.1{0} 6379 @ mymaster 10.77.0.11 6379"
    lines = ["Executing user requested FAILOVER of 'mymaster'", "+try-failover master mymaster 10.77.0.11 6379", selected.format(2),
             "-failover-abort-slave-timeout master mymaster 10.77.0.11 6379", "+try-failover master mymaster 10.77.0.11 6379",
             selected.format(3), selected.format(3).replace("selected", "promoted")]
    [found] = chaos.requests("".join(f"7:X 01 Jan 2026 12:00:0{i}.000 # {line}\n" for i, line in enumerate(lines)))
    assert (found["master"], found["replica"], found["promoted"]) == ("10.77.0.11", "10.77.0.12", False)
    assert found["selected"] - found["t"] == pytest.approx(2)


@pytest.mark.usefixtures("namespaces")
def test_a_round_of_chaos_without_auto_failover(tmp_path):
    found = chaos.one(plan.shape(SEED, auto=False), SECONDS, tmp_path)
    assert not found, f"seed {SEED}: {found[0][1]}"
