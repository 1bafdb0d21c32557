# SPDX-License-Identifier: BSD-2-Clause
"""svipd beside the ways that people use instead, on the same hosts in network namespaces, in one run and by turns.

    run --jobs 10                           the tables of doc/RESULTS.md
    run --runs 1 --only svipd --scenario planned
    run --parts fleet --fleet 20            one part
    run --parts moves --jobs 5              the slowest of 100 planned moves
    run --parts everyday --jobs 8           the entries of "What happens when" in doc/FAILOVER.md that are off
    run --parts sequences --seeds 7,12      some twins again

Every result is appended to bench.jsonl in the output folder at once, and the clusters' logs are kept in logs/ there. What is measured
again replaces its earlier results in the report. --report FILE puts the main figures between the markers of a Markdown file and draws the
timelines into the folder bench beside it; --measurements FILE does so with the others, and --readme FILE with the headline figures.
Needs root.
"""

import argparse
import math
import os
import random
import sys
import time
from pathlib import Path

import baseline
import everyday
import everyday_table
import fleet
import hostile
import jobs
import large
import moves
import progress
import report
import request_cost
import robustness
import scale
import scenes
import sequences
import steady
import takeover
import twins
from jobs import Job
from ways import TIMINGS, WAYS

ALONE = ("path", "request", "steady", "scale", "fleet", "hostile", "large", "load", "chaos", "coverage")  # these need the machine to themselves
SHARED = ("scenes", "twins", "sequences")  # these mostly wait, and share one pool
PARTS = ALONE + ("moves", "everyday") + SHARED  # those two have small pools of their own
USUAL = tuple(part for part in PARTS if part not in ("load", "chaos", "coverage"))
OURS = ("svipd", "fast")
SWEEP, SWEPT = ("kill", "power"), ("svipd", "haproxy")  # the scenes and the ways that are tried with shorter timeouts
LOAD, LOADED = ("planned", "kill"), ("svipd", "keepalived", "tuned")  # the scenes and the ways that are tried under load
TWINS = ("svipd", "alone")
BIG_CLUSTERS = 2  # at most so many with a gigabyte in each Redis run at a time, so that each memory test has a core
LIMIT = 200  # seconds for one scene or twin


def numbers(text):
    return [int(word) for word in text.split(",")]


def sizes(text):
    return [(int(instances), int(nodes)) for instances, nodes in (size.split("x") for size in text.split(","))]


def arguments():
    p = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("--runs", type=int, default=3, metavar="N",
                   help="of each scene with svipd or a shorter timeout, and of each everyday event (3)")
    p.add_argument("--other-runs", type=int, default=1, metavar="N", help="of each scene with the other ways (1)")
    p.add_argument("--crashes", type=int, default=50, metavar="N",
                   help="runs of svipd's scene kill, for its percentiles (50)")
    p.add_argument("--moves", type=int, default=100, metavar="N", help="planned ones at random moments, for the slowest (100)")
    p.add_argument("--situations", type=int, default=60, metavar="N", help="random ones for the twins, with seeds from 1 (60)")
    p.add_argument("--sequences", type=int, default=30, metavar="N", help="random sequences of faults, with seeds from 1 (30)")
    p.add_argument("--seeds", type=numbers, metavar="N,...", help="only these situations and sequences")
    p.add_argument("--only", default=",".join(WAYS), metavar="WAY,...", help="some of " + ", ".join(WAYS))
    p.add_argument("--scenario", metavar="SCENE,...", help="some of " + ", ".join(scenes.SCENES) + "; and nothing else")
    p.add_argument("--events", default=",".join(everyday.EVENTS), metavar="EVENT,...",
                   help="of the part everyday: some of " + ", ".join(everyday.EVENTS))
    p.add_argument("--timing", default=",".join(TIMINGS), metavar="TIMING,...", help="of Sentinel: some of " + ", ".join(TIMINGS))
    p.add_argument("--parts", default=",".join(USUAL), metavar="PART,...", help=f"some of {', '.join(PARTS)} ({','.join(USUAL)})")
    p.add_argument("--skip", default="", metavar="PART,...", help="parts to leave out")
    p.add_argument("--takes", type=int, default=200, metavar="N", help="of the path (200)")
    p.add_argument("--turns", type=int, default=25, metavar="N", help="in which the cost of a request is measured (25)")
    p.add_argument("--seconds", type=int, default=20, metavar="N", help="for which an idle cost is measured (20)")
    p.add_argument("--sizes", type=sizes, default="1000x3", metavar="INSTANCESxNODES,...", help="of the scale part (1000x3)")
    p.add_argument("--fleet", type=int, default=100, metavar="N", help="instances with real servers (100)")
    p.add_argument("--fleet-events", default=",".join(fleet.EVENTS), metavar="EVENT,...", help="some of " + ", ".join(fleet.EVENTS))
    p.add_argument("--sync-delays", type=numbers, default="0,10", metavar="MS,...", help="added to each fsync of those servers (0,10)")
    p.add_argument("--megabytes", type=int, default=1000, metavar="N", help="on each host of the large cluster (1000)")
    p.add_argument("--baseline", type=Path, metavar="DIR", help=f"where svipd and svipctl {baseline.VERSION} are, or will be built with "
                   "the same arguments to configure (in baseline, beside svipd)")
    p.add_argument("--no-baseline", action="store_true", help=f"do not compare the idle cost with that of {baseline.VERSION}")
    p.add_argument("--chaos", type=int, default=3600, metavar="N", help="seconds of chaos, shared among the jobs (3600)")
    p.add_argument("--jobs", type=int, default=1, metavar="N", help="clusters at the same time (1); more is noise for all")
    p.add_argument("--minutes", type=float, default=math.inf, metavar="N", help="end within this time, by leaving out the last "
                   "repetitions and seeds; the report says how many")
    p.add_argument("-o", "--out", type=Path, default="bench", metavar="DIR", help="the output folder (bench)")
    p.add_argument("--report", metavar="FILE", help="a Markdown file with the two markers; bench.md in the output folder has more details")
    p.add_argument("--measurements", metavar="FILE", help="a Markdown file with the two markers, for the tables that --report leaves out")
    p.add_argument("--readme", metavar="FILE", help="a Markdown file with the two markers, for the headline figures")
    p.add_argument("--only-report", action="store_true", help="run nothing; report what is in the output folder")
    p.add_argument("--job", help=argparse.SUPPRESS)
    p.add_argument("--number", help=argparse.SUPPRESS)
    args = p.parse_args()
    args.only, args.timing, args.fleet_events = args.only.split(","), args.timing.split(","), args.fleet_events.split(",")
    args.events = args.events.split(",")
    args.skip = args.skip.split(",") if args.skip else []
    args.parts = ["scenes"] if args.scenario else args.parts.split(",")
    args.scenario = args.scenario.split(",") if args.scenario else list(scenes.SCENES)
    for given, known in ((args.only, WAYS), (args.scenario, scenes.SCENES), (args.skip + args.parts, PARTS), (args.timing, TIMINGS),
                         (args.fleet_events, fleet.EVENTS), (args.events, everyday.EVENTS)):
        for name in given:
            if name not in known:
                p.error(f"{name}: not one of {', '.join(known)}")
    if args.moves < 1:
        p.error(f"--moves {args.moves}: not a positive number; --skip moves leaves that part out")
    if not 1 <= args.fleet <= fleet.MOST:
        p.error(f"--fleet {args.fleet}: not between 1 and {fleet.MOST}")
    args.parts = [part for part in args.parts if part not in args.skip]
    return args


# ---- which jobs there are ----

def runs(args, way, scene, timing):
    if not scenes.applies(way, scene):
        return 0
    if timing != "default":
        return args.runs if scene in SWEEP and way in SWEPT else 0
    return args.crashes if (way, scene) == ("svipd", "kill") else args.runs if way in OURS else args.other_runs


def lone_jobs(args):
    """Each limit is about three times what the job takes on two idle cores."""
    compared = not args.no_baseline and {"steady", "scale"} & set(args.parts)
    each = {
        "path": [Job("path", 60 + 2 * args.takes)],
        "request": [Job("request", 120 + 12 * args.turns)],
        "steady": [Job("steady", 200 + args.seconds)],
        "scale": [Job(f"scale {who}", (240 + args.seconds) * len(args.sizes)) for who in ["svipd"] + [baseline.VERSION] * bool(compared)],
        "fleet": [Job(f"fleet {who} {event} {ms}", 300 + args.fleet + args.seconds) for event in args.fleet_events for ms in args.sync_delays
                  for who in TWINS if who == "svipd" or event == "power" and "redis-py" in args.only],
        "hostile": [Job("hostile", 60 + 80 * args.runs)],
        "large": [Job(f"large {way}", 360 + args.megabytes / 4) for way in large.OF if way in args.only],
        "load": [Job(f"load {way} {scene} {how}", LIMIT, i) for i in range(args.runs) for scene in LOAD for way in LOADED
                 if way in args.only for how in ("idle", "loaded")],
        "chaos": [Job("chaos", 600 + args.chaos)],
        "coverage": [Job("coverage", 7200)],
    }
    return [Job("baseline", 900)] * bool(compared) + [job for part in ALONE if part in args.parts for job in each[part]]


def move_jobs(args):
    """A job's number is the count of the moves before its series."""
    return [Job("moves", 100 + 60 * moves.SERIES, before) for before in range(0, args.moves, moves.SERIES) if "moves" in args.parts]


def everyday_jobs(args: argparse.Namespace) -> list[Job]:
    """Each round is shuffled, because the rows whose hosts boot a systemd stand together, and are the busiest."""
    entries = everyday_table.read_entries(everyday_table.read_promises()) if "everyday" in args.parts else []
    return [Job(f"everyday {entry.event} {entry.hosts} {entry.setting}".strip(), 2 * LIMIT, i)
            for i in range(args.runs) for entry in random.Random(i).sample(entries, len(entries))
            if entry.event in args.events]


def shared_jobs(args):
    """All series advance at the same pace: the first run of every scene comes first, and a shortage of time shortens each alike."""
    placed = []
    if "scenes" in args.parts:
        for x in ((way, scene, timing) for timing in args.timing for scene in args.scenario for way in args.only):
            count = runs(args, *x)
            placed += [(i / count, Job("scenes " + " ".join(x), LIMIT, i)) for i in range(count)]
    for part, count in (("twins", args.situations), ("sequences", args.sequences)):
        seeds = (args.seeds or range(1, count + 1)) if part in args.parts else ()
        placed += [(i / len(seeds), Job(f"{part} {seed} {who}", LIMIT)) for i, seed in enumerate(seeds) for who in TWINS]
    return [job for _, job in sorted(placed, key=lambda pair: pair[0])]


def is_big(job: Job) -> bool:
    return any(word in scenes.BIG for word in job.name.split())


def plan_pools(args: argparse.Namespace) -> list[tuple[list[Job], int]]:
    """Returns the jobs of each pool, and how many of them run at a time."""
    events, shared = everyday_jobs(args), shared_jobs(args)
    pools = [(move_jobs(args), moves.CLUSTERS),
             ([job for job in shared + events if is_big(job)], BIG_CLUSTERS),
             ([job for job in events if not is_big(job)], everyday.CLUSTERS),
             ([job for job in shared if not is_big(job)], args.jobs)]
    return [(pool, min(args.jobs, most)) for pool, most in pools]


# ---- one job, in its own process ----

def work(args, write):
    part, *what = args.job.split()
    numbered = part in ("scenes", "load", "moves", "everyday")
    folder = args.out / "logs" / "-".join([part, *what, *[args.number] * numbered]).replace("-=-", "=")
    release = (args.baseline or baseline.default_folder()).resolve()
    compared = baseline.present(release) and not args.no_baseline
    if part == "baseline":
        write({"bench": "baseline", "who": baseline.VERSION, "present": baseline.build(release)})
    elif part == "path":
        takeover.measure(args.takes, write)
    elif part == "request":
        request_cost.measure(args.turns, write, args.only)
    elif part == "steady":
        steady.measure(args.seconds, write, args.only, release if compared else None)
    elif part == "scale":
        for size in args.sizes if what == ["svipd"] or compared else ():
            write({"who": what[0], **scale.measure(*size, args.seconds, None if what == ["svipd"] else release)})
    elif part == "fleet":
        write(fleet.measure(args.fleet, args.seconds, what[0], what[1], int(what[2]), folder))
    elif part == "hostile":
        hostile.measure(args.runs, write)
    elif part == "large":
        large.measure(what[0], args.megabytes, write, folder)
    elif part == "load":
        write({**scenes.run(what[0], what[1], "3s", folder, what[2] == "loaded"), "bench": "load"})
    elif part == "chaos":
        robustness.chaos(args.chaos, args.jobs, args.out, write)
    elif part == "coverage":
        robustness.coverage(args.out, write)
    elif part == "moves":
        moves.measure(min(moves.SERIES, args.moves - int(args.number)), write, folder)
    elif part == "everyday":
        write(everyday.play_event(what[0], what[1], " ".join(what[2:]), folder))
    elif part == "scenes":
        write(scenes.run(*what, folder))
    else:
        write({"twins": twins, "sequences": sequences}[part].run(int(what[0]), what[1] == "svipd", folder))


# ---- the whole ----

def measure(args, results):
    """Returns the number of errors."""
    if os.geteuid() != 0:
        sys.exit("bench: this makes network namespaces: run it as root")
    args.out.mkdir(parents=True, exist_ok=True)
    runner = jobs.Runner(results, 60 * args.minutes, lambda record: print(time.strftime("%T"), progress.line(record), flush=True))
    pools = plan_pools(args)  # a page that cannot be read must end the run before it has taken an hour
    for job in lone_jobs(args):
        runner.do(job)
    for pool, width in pools:
        runner.pool(pool, width)
    return runner.errors


def main():
    args = arguments()
    if args.job:
        jobs.serve(lambda write: work(args, write))
        return 0
    results = args.out / "bench.jsonl"
    errors = 0 if args.only_report else measure(args, results)
    if not results.exists():
        sys.exit(f"bench: {results} does not exist: nothing has been measured into this folder")
    records = jobs.read(results)
    text = report.markdown(records, args.out / "bench") + "\n" + report.further_tables(records)
    (args.out / "bench.md").write_text(text)
    if args.report:
        report.put(Path(args.report), report.markdown(records, Path(args.report).resolve().parent / "bench"))
    if args.measurements:
        report.put(Path(args.measurements), report.further_tables(records, details=False))
    if args.readme:
        report.put(Path(args.readme), report.headline(records))
    print(text)
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
