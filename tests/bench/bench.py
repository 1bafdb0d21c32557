# SPDX-License-Identifier: BSD-2-Clause
"""svipd beside the ways that people use instead, on the same hosts in network namespaces, in one run and by turns.

    run --jobs 8                            the tables of doc/RESULTS.md
    run --runs 1 --only svipd --scenario planned
    run --parts chaos,coverage              other parts

Every result becomes a line of JSON in bench.jsonl in the output folder at once. --report FILE puts the figures between the markers of
a Markdown file and draws the timelines into the folder bench beside it; --readme FILE does so with the headline figures. Needs root.
"""

import argparse
import contextlib
import json
import os
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import hostile
import report
import robustness
import scale
import scenes
import steady
import takeover
import twins
from ways import TIMINGS, WAYS

PARTS = ("path", "scenes", "twins", "steady", "scale", "load", "hostile", "chaos", "coverage")
USUAL = ("path", "scenes", "twins", "steady", "scale", "hostile")
OURS = ("svipd", "fast")
SWEEP, SWEPT = ("kill", "power"), ("svipd", "haproxy")  # the scenes and the ways that are tried with shorter timeouts
LOAD, LOADED = ("planned", "kill"), ("svipd", "keepalived", "tuned")  # the scenes and the ways that are tried under load


def arguments():
    p = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("--runs", type=int, default=3, metavar="N", help="of each scene with svipd, and with shorter timeouts (3)")
    p.add_argument("--other-runs", type=int, default=1, metavar="N", help="of each scene with the other ways (1)")
    p.add_argument("--crashes", type=int, default=50, metavar="N", help="runs of svipd's crash scene, for its percentiles (50)")
    p.add_argument("--situations", type=int, default=60, metavar="N", help="random ones for the twins, with seeds from 1 (60)")
    p.add_argument("--only", default=",".join(WAYS), metavar="WAY,...", help="some of " + ", ".join(WAYS))
    p.add_argument("--scenario", metavar="SCENE,...", help="some of " + ", ".join(scenes.SCENES) + "; and nothing else")
    p.add_argument("--timing", default=",".join(TIMINGS), metavar="TIMING,...", help="of Sentinel: some of " + ", ".join(TIMINGS))
    p.add_argument("--parts", default=",".join(USUAL), metavar="PART,...", help=f"some of {', '.join(PARTS)} ({','.join(USUAL)})")
    p.add_argument("--skip", default="", metavar="PART,...", help="parts to leave out")
    p.add_argument("--takes", type=int, default=200, metavar="N", help="of the path (200)")
    p.add_argument("--seconds", type=int, default=30, metavar="N", help="of the steady cost (30)")
    p.add_argument("--sizes", default="1000x3", metavar="INSTANCESxNODES,...", help="of the scale part (1000x3)")
    p.add_argument("--chaos", type=int, default=3600, metavar="N", help="seconds of chaos, shared among the jobs (3600)")
    p.add_argument("--jobs", type=int, default=1, metavar="N", help="clusters at the same time (1); more is noise for all")
    p.add_argument("-o", "--out", default="bench", metavar="DIR", help="the output folder (bench)")
    p.add_argument("--report", metavar="FILE", help="a Markdown file with the two markers; else bench.md in the output folder")
    p.add_argument("--readme", metavar="FILE", help="a Markdown file with the two markers, for the headline figures")
    p.add_argument("--only-report", action="store_true", help="run nothing; report what is in the output folder")
    p.add_argument("--one", nargs=4, help=argparse.SUPPRESS)
    p.add_argument("--twin", nargs=2, metavar=("SEED", "svipd|alone"), help="run one of the twins, and print its record")
    args = p.parse_args()
    args.only, args.timing = args.only.split(","), args.timing.split(",")
    args.skip = args.skip.split(",") if args.skip else []
    args.parts = ["scenes"] if args.scenario else args.parts.split(",")
    args.skip += [part for part in PARTS if part not in args.parts]
    args.scenario = args.scenario.split(",") if args.scenario else list(scenes.SCENES)
    for given, known in ((args.only, WAYS), (args.scenario, scenes.SCENES), (args.skip + args.parts, PARTS), (args.timing, TIMINGS)):
        for name in given:
            if name not in known:
                p.error(f"{name}: not one of {', '.join(known)}")
    return args


def apart(way, scene, *options):
    """A run in a process of its own: its record, or one with an error."""
    done = subprocess.run([sys.executable, __file__, *options], text=True, capture_output=True, stdin=subprocess.DEVNULL)
    with contextlib.suppress(ValueError, IndexError):
        return json.loads(done.stdout.splitlines()[-1])
    return {"bench": "error", "who": way, "scene": scene, "error": (done.stderr or done.stdout)[-2000:]}


def one(way, scene, timing, loaded="idle"):
    return apart(way, scene, "--one", way, scene, timing, loaded)


def twin(seed, who):
    return apart(who, f"seed {seed}", "--twin", str(seed), who)


def runs(args, way, scene, timing):
    if not scenes.applies(way, scene):
        return 0
    if timing != "default":
        return args.runs if scene in SWEEP and way in SWEPT else 0
    return args.crashes if (way, scene) == ("svipd", "kill") else args.runs if way in OURS else args.other_runs


def main():
    args = arguments()
    if args.one:
        way, scene, timing, loaded = args.one
        print(json.dumps(scenes.run(way, scene, timing, loaded == "loaded")), flush=True)
        return 0
    if args.twin:
        print(json.dumps(twins.run(int(args.twin[0]), args.twin[1] == "svipd")), flush=True)
        return 0
    if os.geteuid() != 0:
        sys.exit("bench: this makes network namespaces: run it as root")
    out = Path(args.out)
    out.mkdir(parents=True, exist_ok=True)
    results = out / "bench.jsonl"
    errors = 0

    def write(record):
        nonlocal errors
        record = {"when": round(time.time(), 1), "load": round(os.getloadavg()[0], 1), **record}
        with open(results, "a") as f:
            print(json.dumps(record), file=f)
        if record["bench"] == "error":
            errors += 1
        print(report.line(record), flush=True)

    if not args.only_report:
        if "path" not in args.skip:
            takeover.measure(args.takes, write)
        if "scenes" not in args.skip:
            each = [(way, scene, timing) for timing in args.timing for scene in args.scenario for way in args.only]
            todo = [x for _, x in sorted(((i, x) for x in each for i in range(runs(args, *x))), key=lambda run: run[0])]
            with ThreadPoolExecutor(args.jobs) as pool:
                for record in pool.map(lambda x: one(*x), todo):
                    write(record)
        if "twins" not in args.skip:
            with ThreadPoolExecutor(args.jobs) as pool:
                for record in pool.map(lambda x: twin(*x), [(s + 1, who) for s in range(args.situations) for who in ("svipd", "alone")]):
                    write(record)
        if "steady" not in args.skip:
            steady.measure(args.seconds, write)
        if "scale" not in args.skip:
            scale.measure(20, write, [tuple(map(int, size.split("x"))) for size in args.sizes.split(",")])
        if "load" not in args.skip:
            for _ in range(args.runs):
                for x in [(w, s, "3s", how) for s in LOAD for w in args.only if w in LOADED for how in ("idle", "loaded")]:
                    record = one(*x)
                    write({**record, "bench": "load"} if record["bench"] == "scene" else record)
        if "hostile" not in args.skip:
            hostile.measure(args.runs, write)
        if "chaos" not in args.skip:
            robustness.chaos(args.chaos, args.jobs, out, write)
        if "coverage" not in args.skip:
            robustness.coverage(out, write)
    records = [json.loads(text) for text in results.read_text().splitlines()]
    text = report.markdown(records, (Path(args.report).resolve().parent if args.report else out) / "bench")
    if args.report:
        report.put(Path(args.report), text)
    else:
        (out / "bench.md").write_text(text)
    if args.readme:
        report.put(Path(args.readme), report.headline(records))
    print(text)
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
