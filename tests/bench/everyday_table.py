# SPDX-License-Identifier: BSD-2-Clause
"""Reads what "What happens when" of doc/FAILOVER.md promises, and finds the entries that the records of everyday.py
contradict. It measures nothing."""

import math
import re
import statistics
from typing import Any, NamedTuple

from cluster import REPO
from everyday import EVENTS
from prose import unwrap_prose

PAGE = REPO / "doc/FAILOVER.md"
LISTS = REPO / "tests/bench/MEASUREMENTS.md"  # has the waits on other hosts
ROUNDING = 1 / 6  # the share by which a figure may be off, as in tests/scenario/test_everyday.c
NOISE = 0.2       # seconds by which it may be off besides
ENDLESS = "0 s for the first 60 s; then until a replica takes over or svipd is back"
RECOMMENDED_LIST = "\n**With all [recommended settings]"  # the beginning of the second list
LOSSES = {"nothing": (0, 0), "the lag": (0, 0.1), "about 1 s": (0.5, 1.5)}  # in seconds of writes

Record = dict[str, Any]


class Entry(NamedTuple):
    event: str    # a key of EVENTS
    hosts: str    # a key of KINDS
    setting: str  # that of the last column, which promises only a wait; or empty
    wait: str
    action: str = ""
    loss: str = ""


def match_text(pattern: str, text: str) -> re.Match[str]:
    found = re.match(pattern, text)
    if not found:
        raise SystemExit(f'bench: {PAGE}: "{text}" does not match {pattern}: reword it, or extend {__file__}')
    return found


def find_event(title: str) -> str:
    """The beginning of a row's first cell suffices, if no other begins like it."""
    names = [name for name, event in EVENTS.items() if event.title.startswith(title)]
    if len(names) != 1:
        raise SystemExit(f'bench: {PAGE}: "{title}" names {len(names)} events: give it one in EVENTS of everyday.py')
    return names[0]


def apply_list(text: str, hosts: str, entries: list[Entry]) -> list[Entry]:
    """Returns the entries for other hosts. Those that the list in `text` names have its wait, and promise no action,
    because svipd and Sentinel may then act at about the same time."""
    waits = {}  # by event or by setting
    for line in re.findall(r"(?m)^- .*", text):
        names, wait = match_text(r"- (.+?): (\d.*? s)\b", line).groups()
        for title, setting in re.findall(r"\*(.+?)\*|`(.+?)`", names):
            waits[setting or find_event(title)] = wait
    return [entry._replace(hosts=hosts, wait=waits[name], action="") if (name := entry.setting or entry.event) in waits
            else entry._replace(hosts=hosts) for entry in entries]


def read_promises() -> str:
    """Returns the table, and the lists that amend it."""
    return "\n".join(page.read_text().partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
                     for page, heading in ((PAGE, "What happens when"), (LISTS, "Waits on other hosts")))


def read_entries(promises: str) -> list[Entry]:
    """Each other kind of hosts has a list below the table. The last column is not played with the recommended
    settings, to keep the run short."""
    section = unwrap_prose(promises)
    entries = []
    for line in re.findall(r"(?m)^\| .*", section)[1:]:
        title, action, wait, loss, other = (cell.strip() for cell in line.split("|")[1:-1])
        entries.append(Entry(find_event(title), "table", "", wait, action, loss))
        if other:
            entries.append(Entry(find_event(title), "table", *match_text(r"`(.+?)`: (.+? s)\b", other).groups()))
    typical, _, recommended = section.partition(RECOMMENDED_LIST)
    return (entries + apply_list(typical, "typical", entries)
            + apply_list(recommended, "recommended", [entry for entry in entries if not entry.setting]))


def select_runs(entry: Entry, records: list[Record]) -> list[Record]:
    return [r for r in records if r["bench"] == "everyday" and (r["event"], r["hosts"], r["setting"]) == entry[:3]]


def find_median(runs: list[Record], field: str) -> float:
    """Returns seconds. A time that is None has never come."""
    return statistics.median(math.inf if run[field] is None else run[field] / 1000 for run in runs)


def fits_time(cell: str, seconds: float) -> bool:
    if cell == ENDLESS:
        return seconds == math.inf
    low, high = match_text(r"(?:([\d.]+) to )?([\d.]+) s$", cell).groups()
    return float(low or high) * (1 - ROUNDING) - NOISE <= seconds <= float(high) * (1 + ROUNDING) + NOISE


def fits_action(cell: str, run: Record) -> bool:
    """Any of the cell's triggers will do."""
    named = re.findall(r"`([a-z-]+)`", cell)
    return run["action"] in cell and (run["triggers"] in [[name] for name in named] if named else not run["triggers"])


def judge_entry(entry: Entry, runs: list[Record]) -> list[str]:
    """Says what is off. Times count by their median, because a busy machine delays single runs. The action and the
    loss must be right in every run, but an action with a condition only in most."""
    found = []
    if not fits_time(entry.wait, wait := find_median(runs, "outage")):
        found.append(f'clients wait for {"ever" if wait == math.inf else f"{wait:.1f} s"}, not "{entry.wait}"')
    if (delay := re.search(r"after (\d+ s)", entry.action)) and not fits_time(delay[1], find_median(runs, "released")):
        found.append(f"the VIP is not released {delay[0]}")
    others = [run for run in runs if entry.action and not fits_action(entry.action, run)]
    if " if " not in entry.action or 2 * len(others) >= len(runs):
        found += [f'the action is "{run["action"]}" ({", ".join(run["triggers"]) or "no trigger"})' for run in others]
    for run in runs:
        found += [" ".join(problem.split())[:100] for problem in run["problems"]]
        if entry.setting:
            continue
        low, high = LOSSES[match_text("|".join(LOSSES), entry.loss)[0]]
        if not low <= run["lost_span"] / 1000 <= high:
            found.append(f'{run["lost_span"]} ms of writes are lost, not "{entry.loss}"')
    return list(dict.fromkeys(found))
