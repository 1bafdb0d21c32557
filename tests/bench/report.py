# SPDX-License-Identifier: BSD-2-Clause
"""Results as tables of Markdown and as timelines in SVG. Only reads records; measures nothing."""

import math
import statistics
from html import escape
from pathlib import Path

from scenes import SCENES
from twins import verdict
from ways import TIMINGS, WAYS

BEGIN, END = "<!-- tests/bench: begin -->", "<!-- tests/bench: end -->"
HEADLINES = {"power": "the master's host loses power", "reboot": "the master's host reboots", "manager-kill": "svipd or keepalived is killed"}
PATH = {"svipd": "svipd", "floor": "the floor: an address added, one gratuitous ARP", "keepalived": "keepalived, VRRPv3"}


# ---- numbers ----

def line(r):
    """A result in a few words, while it runs."""
    if r["bench"] == "scale":
        return f"{r['who']:11} scale          {r['instances']} on {r['nodes']}: " + ", ".join(f"{role} {r[role]['cpu']} %" for role in ("holder", "backup"))
    if r["bench"] == "hostile":
        return f"hostile     {r['attack']}: {r['ms']} ms, {r['cpu']} % of a core"
    if r["bench"] in ("chaos", "coverage"):
        return f"{r['bench']:11} {r}"
    who = f"{r['who']:11}"
    if r["bench"] == "path":
        return f"{who} path           take {middle(r['take'], 2)} ms, release {middle(r['release'], 2)} ms"
    if r["bench"] == "scene":
        return f"{who} {r['scene']:14} {r['timing']:7} outage {r['outage']} ms, two holders {r['two']} ms, lost {r['lost']}, told {r['told']} ms"
    if r["bench"] == "twin":
        return f"{who} seed {r['seed']:<9} {', '.join(map(str, r['situation'].values()))}: outage {r['outage']} ms, lost {r['lost']}"
    if r["bench"] == "steady":
        return f"{who} steady         {r['cpu']} s a minute, {r['wakes']} wake-ups a second, {r['kib']} KiB, {r['packets']} packets a second"
    if r["bench"] == "load":
        return (f"{who} {r['scene']:14} {'loaded' if r['loaded'] else 'idle'}: outage {r['outage']} ms, {r['after_word']} ms after the word, "
                f"{r['needless']} needless moves, lost {r['lost']}")
    return f"{who} {r['scene']:14} failed: {r['error'][-300:]}"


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


def scene_table(rows, title, value, show):
    """The median of a figure for each scene and way. value(record): None where it does not apply."""
    ways = [w for w in WAYS if any(r["who"] == w and value(r) is not None for r in rows)]
    text = ""
    for scene in SCENES:
        found = [[value(r) for r in rows if (r["scene"], r["who"]) == (scene, w) and value(r) is not None] for w in ways]
        name = f"[{SCENES[scene][1]}](bench/{scene}.svg)" if title.startswith("outage") else SCENES[scene][1]
        if any(found):
            text += f"| {name} | {' | '.join(show(statistics.median(some)) if some else '–' for some in found)} |\n"
    return text and f"| {title} | {' | '.join(ways)} |\n|---|{'---:|' * len(ways)}\n{text}\n"


def outage(r):
    return math.inf if r["outage"] is None else r["outage"]


def scene_runs(records, **fields):
    fields = {"bench": "scene", "timing": "default", **fields}
    return [r for r in records if all(r.get(key) == value for key, value in fields.items())]


def median_outage(runs):
    return seconds(statistics.median(map(outage, runs))) if runs else "–"


def scene_tables(records):
    def told(r):
        """A subscriber whose master stayed has nothing to notice."""
        return r["told"] if r["told"] is not None else math.inf if r["moved"] else None

    rows = scene_runs(records)
    if not rows:
        return ""
    return ("### Sentinel with its defaults\n\n" + scene_table(rows, "outage, s", outage, seconds)
            + scene_table(rows, "acknowledged writes lost", lambda r: r["lost"], number)
            + scene_table(rows, "two holders, s", lambda r: r["two"], lambda ms: seconds(ms) if ms else "0")
            + scene_table(rows, "an idle subscriber notices after, s", told, seconds))


def crash_table(records):
    some = [outage(r) for r in scene_runs(records, who="svipd", scene="kill")]
    if not some:
        return ""
    cells = " | ".join(map(seconds, (min(some), statistics.median(some), percentile(some, 0.95), max(some))))
    return ("### Spread\n\n| svipd, outage, s | runs | shortest | median | 95 % | longest |\n|---|---:|---:|---:|---:|---:|\n"
            f"| {SCENES['kill'][1]} | {len(some)} | {cells} |\n\n")


def sweep_table(records):
    columns = list(dict.fromkeys((r["scene"], r["who"]) for r in records if r["bench"] == "scene" and r["timing"] != "default"))
    if not columns:
        return ""
    text = "### Outage by down-after-milliseconds\n\n| ms | " + " | ".join(f"{SCENES[s][1]}: {w}, s" for s, w in columns) + " |\n"
    text += "|---:" * (len(columns) + 1) + "|\n"
    for timing, ms in TIMINGS.items():
        text += f"| {ms} | " + " | ".join(median_outage(scene_runs(records, scene=s, who=w, timing=timing)) for s, w in columns) + " |\n"
    return text + "\n"


def twins_table(records):
    """The last run of each seed. Those that ended worse, or open, are listed."""
    runs = {(r["seed"], r["who"]): r for r in records if r["bench"] == "twin"}
    pairs = [(r, runs[seed, "alone"]) for (seed, who), r in sorted(runs.items()) if who == "svipd" and (seed, "alone") in runs]
    if not pairs:
        return ""
    text = ("### Random situations, against Sentinel alone\n\n| situations | in all | better | the same | worse | open "
            "| with more writes lost | most writes more |\n|---|---:|---:|---:|---:|---:|---:|---:|\n")
    for title, requested in (("svipd requested a failover", True), ("it requested none", False)):
        some = [pair for pair in pairs if pair[0]["requested"] == requested]
        found = [verdict(*pair) for pair in some]
        more = [a["lost"] - b["lost"] for a, b in some if None not in (a["lost"], b["lost"]) and a["lost"] > b["lost"]]
        cells = len(some), *map(found.count, ("better", "same", "worse", "open")), len(more), max(more, default=0)
        text += f"| {title} | {' | '.join(map(str, cells))} |\n"
    listed = ""
    for ours, alone in (pair for pair in pairs if verdict(*pair) in ("worse", "open")):
        s = ours["situation"]
        listed += (f"| {ours['seed']} | {s['fault']} | {s['h2']}, {s['h3']} | {s['persistence']} | {'yes' if ours['requested'] else 'no'} | "
                   f"{number(ours['lost'])} | {number(alone['lost'])} | {seconds(ours['outage'])} | {seconds(alone['outage'])} |\n")
    return text + "\n" + (listed and "| worse or open: seed | fault | replicas | persistence | requested | writes lost | alone | outage, s | alone |\n"
                          f"|---:|---|---|---|---|---:|---:|---:|---:|\n{listed}\n")


def headline(records):
    """The table of the README."""
    def cell(runs):
        if not runs:
            return "–"
        time, lost = median_outage(runs), statistics.median([r["lost"] for r in runs if r["lost"] is not None] or [0])
        return time + " s" * (time != "never") + (f", {lost:.0f} writes lost" if lost else "")

    text = "| outage, with Sentinel's default timings | svipd | keepalived | Sentinel-aware client |\n|---|---|---|---|\n"
    for scene in ("kill", "restart", "restart-empty", "power", "reboot", "planned", "manager-kill"):
        cells = (cell(scene_runs(records, scene=scene, who=who)) for who in ("svipd", "keepalived", "redis-py"))
        text += f"| {HEADLINES.get(scene, SCENES[scene][1])} | {' | '.join(cells)} |\n"
    return text


def steady_table(records):
    rows = {r["who"]: r for r in records if r["bench"] == "steady"}
    if not rows:
        return ""
    text = ("### Idle cost\n\n| the holder's manager | seconds | CPU, s a minute | private memory, KiB | PSS, KiB | wake-ups a second | packets a second |\n"
            "|---|---:|---:|---:|---:|---:|---:|\n")
    for who, r in rows.items():
        text += f"| {WAYS[who].title} | {r['seconds']:.0f} | {r['cpu']:.2f} | {r['kib']} | {r['pss']} | {r['wakes']:.0f} | {r['packets']:.0f} |\n"
    return text + "\n"


def scale_table(records):
    """The last run of each size."""
    rows = {(r["nodes"], r["instances"]): r for r in records if r["bench"] == "scale"}
    if not rows:
        return ""
    text = ("### Many instances\n\n| nodes | instances | CPU, % of a core: holder | backup | private memory, KiB: holder | backup | wake-ups a second: holder "
            "| backup | packets a second: holder | backup | slowest Sentinel's answer, ms | one moves, ms | all move, ms: first | median | last |\n"
            "|---:|---:|---:|---:|---:|---:|---:|---:|---:|---:|---:|---:|---:|---:|---:|\n")
    for (nodes, instances), r in sorted(rows.items()):
        def both(key, digits):
            return f"{r['holder'][key]:.{digits}f} | {r['backup'][key]:.{digits}f} | "

        def move(key, count):
            return middle([m[key] for m in r["moves"] if m["of"] == count and m[key] is not None], 1)
        text += (f"| {nodes} | {instances} | {both('cpu', 2)}{both('kib', 0)}{both('wakes', 0)}{both('packets', 0)}{number(r['holder']['asked'], 2)} "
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


def markdown(records, out):
    """The whole section; draws the timelines into out/."""
    loads = sorted(r["load"] for r in records)
    failed = [r for r in records if r["bench"] == "error"]
    text = ""
    if loads:
        text += f"Load of the machine in this run: {loads[0]} to {loads[-1]}. {len(failed)} runs failed and aren't counted.\n\n"
    text += scene_tables(records) + twins_table(records) + crash_table(records) + sweep_table(records) + path_table(records) + steady_table(records)
    text += scale_table(records) + load_table(records) + hostile_table(records) + chaos_table(records) + coverage_table(records)
    draw_all(records, Path(out))
    return text.rstrip("\n") + "\n"


def put(path, text):
    """Replaces what stands between the markers."""
    old = path.read_text()
    head, found, rest = old.partition(BEGIN)
    _, end, tail = rest.partition(END)
    if not found or not end:
        raise SystemExit(f"bench: {path} has no markers")
    path.write_text(head + BEGIN + "\n" + text + END + tail)


# ---- timelines ----

COLOURS = {"h1": "#4878a8", "h2": "#d8963c", "h3": "#7f6aa8"}
LEFT, WIDTH, ROW, TOP = 190, 720, 46, 62
NOISE = 60  # ms that no client minds and a busy machine makes


def draw_all(records, out):
    for scene in SCENES:
        rows = []
        for way in WAYS:
            some = [r for r in records if r["bench"] == "scene" and (r["scene"], r["who"], r["timing"]) == (scene, way, "default")]
            some = [r for r in some if "gone" in r] or some
            if some:
                rows.append(sorted(some, key=lambda r: math.inf if r["outage"] is None else r["outage"])[len(some) // 2])
        if rows:
            out.mkdir(parents=True, exist_ok=True)
            (out / f"{scene}.svg").write_text(draw(scene, rows))


def merged(spans):
    joined = []
    for a, b in spans:
        if joined and a - joined[-1][1] < NOISE:
            joined[-1][1] = b
        else:
            joined.append([a, b])
    return joined


def last_change(r):
    """When nothing new happens any more, in ms."""
    spans = r["served"]
    times = [t for a, b in zip(spans, spans[1:]) if b[0] - a[1] > 200 for t in (a[1], b[0])] + [span[0] for span in spans[:1]]
    times += [t for span in r.get("gone", []) for t in span]
    times += [t for h in r["holds"] for t in h[1:] if t is not None] + [r["word"] or 0]
    return max(times)


def draw(scene, rows):
    """One run of each way, that with the median outage."""
    end = max(2000, min(max(last_change(r) for r in rows) + 1500, max(r["watched"] for r in rows)))
    x = lambda ms: LEFT + WIDTH * (min(max(ms, -1000), end) + 1000) / (end + 1000)  # noqa: E731
    height = TOP + ROW * len(rows) + 62
    svg = [f'<svg xmlns="http://www.w3.org/2000/svg" width="{LEFT + WIDTH + 30}" height="{height}" font-family="sans-serif" font-size="12">',
           '<rect width="100%" height="100%" fill="white"/>',
           f'<text x="10" y="20" font-size="15" font-weight="bold">{escape(SCENES[scene][1])}</text>',
           '<text x="10" y="40">Time 0 is the event; dashed: a majority of Sentinels names the new master. '
           'Of each way the run with the median outage.</text>']

    def bar(a, b, y, h, colour, title):
        svg.append(f'<rect x="{x(a):.1f}" y="{y}" width="{max(0.8, x(b) - x(a)):.1f}" height="{h}" fill="{colour}"><title>{escape(title)}</title></rect>')

    for i, r in enumerate(rows):
        y = TOP + ROW * i
        outage = "never served again" if r["outage"] is None else f"{r['outage']:.0f} ms out" if r["outage"] > NOISE else "no outage"
        svg.append(f'<text x="10" y="{y + 12}" font-weight="bold">{escape(WAYS[r["who"]].title)}</text>')
        svg.append(f'<text x="10" y="{y + 27}" fill="#555">{outage}, {r["lost"]} lost</text>')
        bar(-1000, r["watched"], y, 14, "#f2c6c2", "writes are not served")
        for a, b in merged(r["served"]):
            bar(a, b, y, 14, "#7fb77e", f"writes are acknowledged, {a:.0f} to {b:.0f} ms")
        for a, b in merged(r.get("gone", [])):
            bar(a, b, y, 14, "#c0392b", f"writes are acknowledged and lost, {a:.0f} to {b:.0f} ms")
        for host, a, b in r["holds"]:
            lane = y + 17 + 6 * (int(host[1:]) - 1)
            bar(a, r["watched"] if b is None else b, lane, 5, COLOURS.get(host, "#999"), f"{host} has the address")
        if r["word"]:
            svg.append(f'<line x1="{x(r["word"]):.1f}" x2="{x(r["word"]):.1f}" y1="{y - 4}" y2="{y + 36}" stroke="black" stroke-dasharray="3 2"/>')
    bottom = TOP + ROW * len(rows)
    svg.append(f'<line x1="{x(0):.1f}" x2="{x(0):.1f}" y1="{TOP - 8}" y2="{bottom}" stroke="#c0392b"/>')
    step = next(s for s in (500, 1000, 2000, 5000, 10000) if end / s <= 12)
    for t in range(0, int(end) + 1, step):
        svg.append(f'<line x1="{x(t):.1f}" x2="{x(t):.1f}" y1="{bottom}" y2="{bottom + 4}" stroke="#555"/>')
        svg.append(f'<text x="{x(t):.1f}" y="{bottom + 17}" text-anchor="middle" fill="#555">{t / 1000:g} s</text>')
    legend = [("#7fb77e", "writes acknowledged"), ("#c0392b", "acknowledged and lost"), ("#f2c6c2", "not served"), *((c, f"{h} has the address") for h, c in COLOURS.items())]
    at = 10
    for colour, text in legend:
        svg.append(f'<rect x="{at}" y="{bottom + 32}" width="12" height="12" fill="{colour}"/><text x="{at + 17}" y="{bottom + 42}">{text}</text>')
        at += 30 + round(6.3 * len(text))
    return "\n".join([*svg, "</svg>"]) + "\n"
