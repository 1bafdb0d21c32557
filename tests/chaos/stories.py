# SPDX-License-Identifier: BSD-2-Clause
"""Compares each node's `svipctl history` with what the witnesses saw. Adds one kind of line to the record:

    history   host, t, moves: as in svipctl's JSON, with t in place of time_us. strict: findings are violations

one story   At the end all nodes have the same lines.
no more     The host that a line names had the address by then, unless the line only reports a loss.
no less     Each change of holder has a line, if the new holder kept the address and its svipd for STORED seconds.
requested   A line's request is in a log, for an earlier epoch, and is blamed for no other line.

Findings are violations with SVIP_SOAK, as in `./bootstrap soak`. Otherwise they are only counted.
"""

import json
import os
import re
import subprocess
import time

from netns import now

AGREE = 15.0  # for the nodes to exchange their records
STORED = 8.0  # until a hold is noticed, and its record is on the disk
EARLY = 5.0   # a node announces its hold before the kernel has added the address


def _ask(c, host):
    try:
        return json.loads(c.svipctl(host, "-j", "history").stdout)["moves"]
    except (ValueError, KeyError, subprocess.TimeoutExpired):
        return None


def collect(c, record):
    """When all is healed."""
    end = now() + AGREE
    while True:
        said = {host: moves for host in c.nodes if (moves := _ask(c, host)) is not None}
        if now() > end or all(a == b for a in said.values() for b in said.values()):
            break
        time.sleep(0.5)
    shift = time.time() - now()
    for host, moves in said.items():
        record.note("history", host=host, t=now(), strict=bool(os.environ.get("SVIP_SOAK")),
                    moves=[{"t": m.pop("time_us") / 1e6 - shift, **m} for m in moves])


def _line(m):
    return f"{m['name']} {m['from']} -> {m['to']} at epoch {m.get('epoch')} ({m['why']})"


def _no_more(checker, moves):
    for m in moves:
        vips = checker.instances[m["name"]]["vips"]
        if m.get("loss") not in ("lost", "unrelated") and not any(
                h.vip in vips and h.host == checker.host_of[m["to"]] and h.start <= m["t"] + EARLY for h in checker.holds):
            yield m["t"], f"no such hold: {_line(m)}"


def _no_less(checker, moves):
    copied = checker._faults("hand copies")
    for name, instance in checker.instances.items():
        holds = [h for h in checker.holds if h.vip == instance["vips"][0] and not any(a <= h.start <= b for a, b in copied)]
        for before, h in zip(holds, holds[1:]):
            until = h.start + STORED
            if h.host == before.host or (h.end or checker.end) < until or any(a < until and b > h.start for a, b in checker._down(h.host, "svipd")):
                continue
            if not any(m["name"] == name and checker.host_of[m["to"]] == h.host and before.start <= m["t"] <= until for m in moves):
                yield h.start, f"no line for {name} {before.host} -> {h.host}"


def _requested(checker, moves):
    logged = {}
    for x in checker.lines.get("log", []):
        if m := re.search(r"(\S+): auto-failover: (\S+) requested a failover: trigger=(\S+) epoch=(\d+)", x["line"]):
            logged.setdefault(m.groups()[:3], set()).add(int(m[4]))
    for m in sorted((m for m in moves if "trigger" in m), key=lambda m: m["epoch"]):
        epochs = logged.get((m["name"], m["requested_by"], m["trigger"]), set())
        if earlier := [e for e in epochs if e < m["epoch"]]:
            epochs.remove(max(earlier))
        else:
            yield m["t"], f"no such request: {m['trigger']} by {m['requested_by']} for {_line(m)}"


def check(checker):
    """Returns violations as (time, text), and adds to the checker's figures."""
    told = checker.lines.get("history", [])
    if not told:
        return []
    first, found = told[0], []
    for other in told[1:]:
        odd = [m for m in first["moves"] + other["moves"] if m not in first["moves"] or m not in other["moves"]]
        found += [(m["t"], f"{first['host']} and {other['host']} differ about {_line(m)}") for m in odd[:1]]
    for one in told:
        for rule in _no_more, _no_less, _requested:
            found += rule(checker, one["moves"])
    found = sorted({(t, "history: " + text) for t, text in found})
    checker.figures.count("lines of history", [m["why"] for m in first["moves"]])
    checker.figures.count("verdicts on loss", [m["loss"] for m in first["moves"] if "loss" in m])
    checker.figures.add("findings about the history", len(found))
    return found if first["strict"] else []
