# SPDX-License-Identifier: BSD-2-Clause
"""Results as tables of Markdown. Only reads records; measures nothing."""

import math
import statistics
from collections import Counter
from pathlib import Path

import everyday
import everyday_table
import fleet
import large
from baseline import VERSION
from everyday_hosts import KINDS
from prose import fill_prose
from scenes import SCENES
from timelines import draw_all
from twins import verdict
from ways import TIMINGS, WAYS

BEGIN, END = "<!-- tests/bench: begin -->", "<!-- tests/bench: end -->"
# The rows of the README, by scene. It has no legend, so each title must explain itself.
HEADLINES = {"kill": "the master's Redis is killed",
             "restart": "Redis without `appendonly` is killed and restarted",
             "power": "the master's host loses power",
             "reboot": "the master's host reboots",
             "planned": "planned switchover"}
PATH = {"svipd": "svipd", "floor": "the floor: an address added, one gratuitous ARP", "keepalived": "keepalived, VRRPv3"}


# ---- numbers ----

def number(x, digits=0):
    return "never" if x == math.inf else "–" if x is None else f"{x:.{digits}f}"


def middle(values, digits=0):
    return number(statistics.median(values) if values else None, digits)


def spread(values, digits=0):
    """Median and range; None among the values means never."""
    some = sorted(math.inf if v is None else v for v in values)
    if not some:
        return "–"
    median, low, high = statistics.median(some), some[0], some[-1]
    return number(median, digits) + ("" if low == high else f" ({number(low, digits)} to {number(high, digits)})")


def percentile(values, share):
    return sorted(values)[min(len(values) - 1, int(len(values) * share))]


# ---- tables ----

def row(*cells):
    return f"| {' | '.join(map(str, cells))} |\n"


def head(*titles, texts=1):
    """The first so many columns hold text, the others numbers."""
    return row(*titles) + "|---" * texts + "|---:" * (len(titles) - texts) + "|\n"


def path_table(records):
    """The last run of each."""
    rows = {r["who"]: r for r in records if r["bench"] == "path"}
    if "floor" not in rows:
        return ""
    text = "### Takeover latency\n\n"
    for kind, title in (("take", "deciding packet to first announcement"), ("release", "deciding packet to the address gone")):
        base = rows["floor"][kind]
        text += f"| ms, {title} | times | median | 95 % | 99 % | slowest | to the floor: median | 95 % | 99 % |\n|---|---:|---:|---:|---:|---:|---:|---:|---:|\n"
        for who in (w for w in PATH if w in rows):
            v = rows[who][kind]
            some, least = ([percentile(x, share) for share in (0.5, 0.95, 0.99)] for x in (v, base))
            text += (f"| {PATH[who]} | {len(v)} | " + " | ".join(f"{t:.2f}" for t in some) + f" | {max(v):.1f} | "
                     + " | ".join(f"{a / b:.1f}" for a, b in zip(some, least)) + " |\n")
        text += "\n"
    return text


def seconds(ms):
    return "never" if ms == math.inf else f"{ms / 1000:.2f}" if ms < 1000 else f"{ms / 1000:.1f}"


def scene_table(rows, title, value, show, summarize=statistics.median):
    """One figure for each scene and way, summarized over its runs. value(record): None where it does not apply. Rows of zeros are left out."""
    ways = [w for w in WAYS if any(r["who"] == w and value(r) is not None for r in rows)]
    text = ""
    for scene in SCENES:
        found = [[value(r) for r in rows if (r["scene"], r["who"]) == (scene, w) and value(r) is not None] for w in ways]
        name = f"[{SCENES[scene][1]}](bench/{scene}.svg)" if title.startswith("outage") else SCENES[scene][1]
        cells = [show(summarize(some)) if some else "–" for some in found]
        if set(cells) - {"0", "–"}:
            text += row(name, *cells)
    return text and f"| {title} | {' | '.join(ways)} |\n|---|{'---:|' * len(ways)}\n{text}\n"


def outage(r):
    return math.inf if r["outage"] is None else r["outage"]


def scene_runs(records, **fields):
    fields = {"bench": "scene", "timing": "default", **fields}
    return [r for r in records if all(r.get(key) == value for key, value in fields.items())]


def median_outage(runs):
    return seconds(statistics.median(map(outage, runs))) if runs else "–"


def scene_tables(records):
    rows = scene_runs(records)
    if not rows:
        return ""
    return ("### Sentinel with its defaults\n\n" + scene_table(rows, "outage, s", outage, seconds)
            + scene_table(rows, "acknowledged writes lost, in the worst run", lambda r: r["lost"], number, max)
            + scene_table(rows, "two holders in the worst run, s", lambda r: r["two"], lambda ms: seconds(ms) if ms else "0", max))


def subscriber_table(records):
    def told(r):
        """A subscriber whose master stayed has nothing to notice. Nor has one while svipd waits for the moment of a handover."""
        return max(0, r["told"] - (r["waited"] or 0)) if r["told"] is not None else math.inf if r["moved"] else None

    text = scene_table(scene_runs(records), "an idle subscriber notices after, s", told, lambda ms: seconds(ms) if ms >= 5 else "0")
    return text and "### Subscribers\n\n" + text


def spread_table(records):
    text = ""
    for scene, what, value in (("kill", "outage", outage), *((scene, what, value) for scene in ("planned", "reboot") for what, value in (
            ("outage", outage), ("wait before it, while clients are served", lambda r: r["waited"])))):
        some = [value(r) for r in scene_runs(records, who="svipd", scene=scene) if value(r) is not None]
        if some:
            text += row(f"{SCENES[scene][1]}: {what}", len(some),
                        *map(seconds, (min(some), statistics.median(some), percentile(some, 0.95), max(some))))
    return text and f"### Spread\n\n{head('svipd, s', 'runs', 'shortest', 'median', '95 %', 'longest')}{text}\n"


def moves_table(records):
    rows = [r for r in records if r["bench"] == "move"]
    if not rows:
        return ""
    return ("### Planned moves at random moments, with the recommended settings\n\n"
            + head("moves", "failed", "outage, s: median", "slowest", "full resynchronisations", "writes lost", texts=0)
            + row(len(rows), sum(bool(r["problems"]) for r in rows), median_outage(rows), f"{max(map(outage, rows)) / 1000:.2f}",
                  sum(r["full_syncs"] for r in rows), sum(r["lost"] for r in rows)) + "\n")


def tabulate_tuned_crashes(records: list[everyday_table.Record]) -> str:
    runs = everyday_table.select_runs(everyday_table.Entry("segfault", "recommended", "", ""), records)
    if not runs:
        return ""
    return ("### A crash with 1 GB under systemd, after `svipctl tune`\n\n"
            + head("runs", "outage, s: median", "slowest", "writes lost", texts=0)
            + row(len(runs), median_outage(runs), seconds(max(map(outage, runs))), sum(r["lost"] for r in runs)) + "\n")


def compare_everyday(records: list[everyday_table.Record]) -> str:
    """The measured waits of "What happens when", and a line for each of its entries that is off."""
    if not any(r["bench"] == "everyday" for r in records):
        return ""
    entries = everyday_table.read_entries(everyday_table.read_promises())
    waits: dict[str, dict[str, str]] = {}
    off = []
    for entry in entries:
        if runs := everyday_table.select_runs(entry, records):
            name = everyday.EVENTS[entry.event].title + (entry.setting and f", with `{entry.setting}`")
            waits.setdefault(name, {})[entry.hosts] = spread([round(outage(r) / 1000, 1) for r in runs], 1)
            if found := everyday_table.judge_entry(entry, runs):
                where = "" if entry.hosts == "table" else f", on {KINDS[entry.hosts].title}"
                off.append(f"- {name}{where}: {'; '.join(found)}.\n")
    text = "### What happens when\n\n" + head("outage, s: median and range", *(kind.title for kind in KINDS.values()))
    text += "".join(row(name, *(wait.get(kind, "–") for kind in KINDS)) for name, wait in waits.items())
    text += f"\nEntries played: {sum(map(len, waits.values()))} of {len(entries)}. Entries that are off: {len(off)}.\n"
    return text + "\n" + "".join(off) + "\n" * bool(off)


def sweep_table(records):
    columns = list(dict.fromkeys((r["scene"], r["who"]) for r in records if r["bench"] == "scene" and r["timing"] != "default"))
    if not columns:
        return ""
    text = "### Outage by down-after-milliseconds\n\n| ms | " + " | ".join(f"{SCENES[s][1]}: {w}, s" for s, w in columns) + " |\n"
    text += "|---:" * (len(columns) + 1) + "|\n"
    for timing, ms in TIMINGS.items():
        text += f"| {ms} | " + " | ".join(median_outage(scene_runs(records, scene=s, who=w, timing=timing)) for s, w in columns) + " |\n"
    return text + "\n"


def situation_text(s):
    return f"{s['fault']}; replicas: {s['h2']}{' (preferred)' * s['preferred']}, {s['h3']}"


def sequence_text(s):
    return ("; ".join(f"at {f['at']:g} s on {f['host']}: {f['kind']} ({f['seconds']:g} s)" for f in s["faults"])
            + "; min-replicas-to-write 1" * s["min_replicas"])


def twins_table(records, kind, what, describe, details):
    """Counts the verdicts, and lists the pairs that ended worse or open. Without details, it lists only those with a problem."""
    runs = {(r["seed"], r["who"]): r for r in records if r["bench"] == kind}
    pairs = [(r, runs[seed, "alone"]) for (seed, who), r in sorted(runs.items()) if who == "svipd" and (seed, "alone") in runs]
    if not pairs:
        return ""
    text = f"### Random {what}, against Sentinel alone\n\n"
    text += head(what, "in all", "better", "the same", "worse", "open", "with more writes lost", "most writes more")
    for title, requested in (("svipd requested a failover", True), ("it requested none", False)):
        some = [pair for pair in pairs if pair[0]["requested"] == requested]
        found = [verdict(*pair) for pair in some]
        more = [a["lost"] - b["lost"] for a, b in some if None not in (a["lost"], b["lost"]) and a["lost"] > b["lost"]]
        text += row(title, len(some), *map(found.count, ("better", "same", "worse", "open")), len(more), max(more, default=0))
    listed = ""
    for ours, alone in (pair for pair in pairs if verdict(*pair) in ("worse", "open") and (details or pair[0]["problems"])):
        problems = "".join(f". **{' '.join(problem.split())[:100]}**" for problem in ours["problems"])
        listed += row(f"{verdict(ours, alone)}: {ours['seed']}", describe(ours["situation"]) + problems, ours["situation"]["persistence"],
                      "yes" if ours["requested"] else "no", number(ours["lost"]), number(alone["lost"]), seconds(ours["outage"]),
                      seconds(alone["outage"]))
    titles = "seed", "faults", "persistence", "requested", "writes lost", "alone", "outage, s", "alone"
    return text + "\n" + (listed and head(*titles, texts=4) + listed + "\n")


def large_table(records):
    def yes(value):
        return {True: "yes", False: "no", None: "–"}[value]

    rows = sorted((r for r in records if r["bench"] == "large"), key=lambda r: (list(large.SCENES).index(r["scene"]), large.OF.index(r["who"])))
    if not rows:
        return ""
    text = "### A large and busy cluster\n\n" + head("scene", "tool", "master moved", "VIP moved", "MB", "outage, s", "acknowledged writes lost",
                                                    "writes a second", "afterwards", texts=4)
    for r in rows:
        text += row(large.SCENES[r["scene"]][1], r["who"], yes(r["moved"]), yes(r["vip_moved"]), r["megabytes"], seconds(outage(r)), r["lost"],
                    r["rate"], r["rate_after"])
    return text + "\n"


def fleet_table(records):
    rows = [r for r in records if r["bench"] == "fleet"]
    if not rows:
        return ""
    text = "### Many instances with real servers\n\n" + head(
        "event", "tool", "added to each fsync, ms", "instances", "moved", "VIPs that accept writes", "moved after, s: first", "median", "last",
        "longest pause of writes, s", "Sentinels in TILT", "failovers aborted", texts=2)
    for r in rows:
        times = (seconds(math.inf if r[key] is None else r[key]) for key in ("first", "median", "last"))
        text += row(fleet.EVENTS[r["event"]][1], "svipd" if r["who"] == "svipd" else "Sentinel alone", r["sync_ms"], r["instances"], r["moved"],
                    number(r["serving"]), *times, seconds(r["paused"]) if r["paused"] else "–", r["tilts"], r["aborted"])
    for r in (r for r in rows if "holder" in r):
        text += "\n" + head(f"svipd, idle with {r['instances']} instances", "CPU, % of a core", "private memory, KiB")
        text += "".join(row(role, number(r[role]["cpu"], 2), r[role]["kib"]) for role in ("holder", "backup"))
    return text + "\n"


def request_table(records):
    """Each turn is compared with the direct connection's turn of the same round."""
    rows = {r["who"]: r for r in records if r["bench"] == "request"}
    if "direct" not in rows:
        return ""
    text = "### Cost of a request\n\n" + head("connection", "CPU, µs", "relative (quartiles)", "round trip, µs", "relative (quartiles)")
    for who, r in rows.items():
        cells = []
        for key in ("cpu", "latency"):
            ratios = [a / b for a, b in zip(r[key], rows["direct"][key])]
            relative = f"{middle(ratios, 2)} ({percentile(ratios, 0.25):.2f} to {percentile(ratios, 0.75):.2f})"
            cells += [middle(r[key], 1), "1" if who == "direct" else relative]
        text += row(who, *cells)
    return text + "\n"


def headline(records):
    """The table of the README, with the better of the two keepalived setups, and the figures for a short timeout."""
    def cell(runs):
        if not runs:
            return "–"
        time, lost = median_outage(runs), [r["lost"] for r in runs if r["lost"] is not None] or [0]
        loss = f", {'up to ' * (min(lost) < max(lost))}{max(lost)} writes lost" if max(lost) else ""
        return time + " s" * (time != "never") + loss

    text = "| outage, with Sentinel's default timings | svipd | keepalived, tuned | Sentinel-aware client |\n|---|---|---|---|\n"
    for scene, event in HEADLINES.items():
        cells = (cell(scene_runs(records, scene=scene, who=who)) for who in ("svipd", "tuned", "redis-py"))
        text += f"| {event} | {' | '.join(cells)} |\n"
    short = [scene_runs(records, scene="power", who=who, timing="5s") for who in ("svipd", "haproxy")]
    if all(short):
        text += ("\nBy default, Sentinel waits for 30 s before it replaces a master. If you have "
                 "already shortened that to 5 s, svipd gains little after a power loss: clients "
                 "wait for {} with svipd, and for {} with HAProxy in front of Redis.\n"
                 ).format(*(median_outage(runs) + " s" for runs in short))
    return text


def title(who):
    return f"svipd {who}" if who == VERSION else WAYS[who].title


def steady_table(records):
    rows = {r["who"]: r for r in records if r["bench"] == "steady"}
    if not rows:
        return ""
    text = ("### Idle cost\n\n| the holder's manager | seconds | CPU, s a minute | private memory, KiB | PSS, KiB | wake-ups a second | packets a second |\n"
            "|---|---:|---:|---:|---:|---:|---:|\n")
    for who, r in sorted(rows.items(), key=lambda item: item[0] not in ("svipd", VERSION)):
        text += f"| {title(who)} | {r['seconds']:.0f} | {r['cpu'] * 60 / 100:.3f} | {r['kib']} | {r['pss']} | {r['wakes']:.0f} | {round(r['packets'])} |\n"
    return text + "\n"


def scale_table(records):
    rows = {(r["nodes"], r["instances"], title(r["who"])): r for r in records if r["bench"] == "scale"}
    if not rows:
        return ""
    text = ("### Many instances\n\n| version | nodes | instances | CPU, % of a core: holder | backup | private memory, KiB: holder | backup | wake-ups a second: holder "
            "| backup | packets a second: holder | backup | slowest Sentinel's answer, ms | one moves, ms | all move, ms: first | median | last |\n"
            "|---|---:|---:|---:|---:|---:|---:|---:|---:|---:|---:|---:|---:|---:|---:|---:|\n")
    for (nodes, instances, who), r in sorted(rows.items()):
        def both(key, digits):
            return f"{r['holder'][key]:.{digits}f} | {r['backup'][key]:.{digits}f} | "

        def move(key, count):
            return middle([m[key] for m in r["moves"] if m["of"] == count and m[key] is not None], 1)
        text += (f"| {who} | {nodes} | {instances} | {both('cpu', 2)}{both('kib', 0)}{both('wakes', 0)}{both('packets', 0)}{number(r['holder']['asked'], 2)} "
                 f"| {move('last', 1)} | {move('first', instances)} | {move('median', instances)} | {move('last', instances)} |\n")
    return text + "\n"


def load_table(records):
    rows = [r for r in records if r["bench"] == "load"]
    if not rows:
        return ""
    text = ("### Under load\n\n| ms | runs | outage | Sentinel's majority to a write that is kept | two holders | needless moves in 10 s before | acknowledged writes "
            "lost |\n|---|---:|---|---|---|---:|---|\n")
    for scene, who, loaded in dict.fromkeys((r["scene"], r["who"], r["loaded"]) for r in sorted(rows, key=lambda r: list(SCENES).index(r["scene"]))):
        some = [r for r in rows if (r["scene"], r["who"], r["loaded"]) == (scene, who, loaded)]
        text += (f"| {WAYS[who].title}, {SCENES[scene][1]}, {'under load' if loaded else 'no load'} | {len(some)} | {spread([r['outage'] for r in some])} | "
                 f"{spread([r['after_word'] for r in some if r['word']])} | {spread([r['two'] for r in some])} | {sum(r['needless'] for r in some)} | "
                 f"{spread([r['lost'] for r in some if r['lost'] is not None])} |\n")
    return text + "\n"


def hostile_table(records):
    rows = [r for r in records if r["bench"] == "hostile"]
    if not rows:
        return ""
    text = "### Under attack\n\n| attack | runs | Sentinel's majority to the announcement, ms | the new holder's CPU, % of a core |\n|---|---:|---|---|\n"
    for attack in dict.fromkeys(r["attack"] for r in rows):
        some = [r for r in rows if r["attack"] == attack]
        text += f"| {attack} | {len(some)} | {spread([r['ms'] for r in some], 1)} | {spread([r['cpu'] for r in some], 1)} |\n"
    return text + "\n"


def chaos_table(records):
    rows = [r for r in records if r["bench"] == "chaos"]
    if not rows:
        return ""
    cells = " | ".join(str(sum(r[key] for r in rows)) for key in ("seconds", "rounds", "violations"))
    return f"### Chaos, with auto-failover\n\n| seconds | clusters | clusters with a violation |\n|---:|---:|---:|\n| {cells} |\n\n"


def coverage_table(records):
    rows = {r["part"]: r for r in records if r["bench"] == "coverage"}
    if not rows:
        return ""
    return (f"### Coverage by the unit tests and the simulator\n\n| % | {' | '.join(rows)} |\n|---|{'---:|' * len(rows)}\n"
            + "".join(f"| {key} | " + " | ".join(f"{r[key]:.0f}" for r in rows.values()) + " |\n" for key in ("lines", "branches")) + "\n")


def preface(records):
    """Says under which load the machine was, what was repeated, and what is missing from the tables."""
    loads = sorted(r["load"] for r in records)
    failed, skipped = ([r["job"] for r in records if r["bench"] == kind] for kind in ("error", "skipped"))
    text = f"The machine's load was between {loads[0]} and {loads[-1]}." if loads else ""
    repeated = Counter({r["job"]: r["earlier"] for r in records if r["earlier"]}.values())
    total = sum(repeated.values())
    if total:
        text += f" The benchmark repeated {total} job{'s' * (total != 1)}"
        if 0 < repeated["failed"] < total:
            text += f", {repeated['failed']} of them"
        text += " after a failed attempt." if repeated["failed"] else "."
    if failed:
        text += f" These jobs ended with an error: {'; '.join(failed)}."
    if skipped:
        parts = Counter(job.split()[0] for job in skipped)
        text += f" Runs left out for lack of time: {', '.join(f'{count} of `{part}`' for part, count in parts.items())}."
    if any(r["bench"] == "baseline" and not r["present"] for r in records):
        text += f" svipd {VERSION} was not measured, because its commit is not in this copy of the source."
    return text.lstrip() + "\n\n"


def markdown(records, out):
    """The tables that help to choose a tool; draws the timelines into out/."""
    draw_all(records, Path(out))
    return (scene_tables(records) + tabulate_tuned_crashes(records)).rstrip("\n") + "\n"


def further_tables(records, details=True):
    """All other tables. The details are for developers: single seeds."""
    text = preface(records) + moves_table(records)
    text += twins_table(records, "twin", "situations", situation_text, details)
    text += twins_table(records, "sequence", "sequences", sequence_text, details)
    tables = (steady_table, subscriber_table, large_table, spread_table, sweep_table, path_table, request_table, scale_table, fleet_table,
              load_table, hostile_table, chaos_table, coverage_table, compare_everyday)
    return (text + "".join(table(records) for table in tables)).rstrip("\n") + "\n"


def put(path, text):
    """Replaces what stands between the markers, and fills the new prose."""
    old = path.read_text()
    top, found, rest = old.partition(BEGIN)
    _, end, tail = rest.partition(END)
    if not found or not end:
        raise SystemExit(f"bench: {path} has no markers")
    path.write_text(top + BEGIN + "\n" + fill_prose(text) + END + tail)
