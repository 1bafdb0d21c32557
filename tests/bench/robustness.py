# SPDX-License-Identifier: BSD-2-Clause
"""The benchmark's parts that other tools measure: chaos and coverage. This only runs them and reads their results."""

import os
import re
import subprocess

from cluster import REPO

ROUND = 90  # seconds


def failure(output):
    return {"bench": "error", "error": output[-2000:]}


def chaos(seconds, jobs, out, write):
    """Each job has seeds of its own, the same in every run. Its whole output stays in the output directory."""
    jobs = min(jobs, 2 * os.cpu_count())  # with more of these large clusters the observers starve
    logs = [out / f"chaos-{job}.log" for job in range(jobs)]
    started = []
    for job, log in enumerate(logs):
        with open(log, "w") as file:
            started.append(subprocess.Popen([REPO / "tests/chaos/run", "-s", str(1000 * (job + 1)), "-t", str(seconds / jobs),
                                             "-r", str(ROUND), "-o", out / "chaos"], stdout=file, stderr=subprocess.STDOUT))
    for process, log in zip(started, logs):
        process.wait()
        found = re.search(r"^(\d+) rounds, .*, ([\d.]+) s each: (?:no violation|VIOLATIONS with seeds (.*))$", log.read_text(), re.M)
        write({"bench": "chaos", "rounds": int(found[1]), "seconds": round(int(found[1]) * float(found[2])),
               "violations": len((found[3] or "").split())} if found else failure(log.read_text()))


def coverage(out, write):
    """In a build of its own."""
    build = out.resolve() / "coverage"
    build.mkdir(exist_ok=True)
    done = subprocess.run(["sh", "-c", f'"$0" --enable-coverage && make -j {2 * os.cpu_count()} coverage',
                           os.path.relpath(REPO / "configure", build)], cwd=build, text=True, capture_output=True)
    rows = re.findall(r"^(?:src/(\w+)|the whole) .* ([\d.]+) % .* ([\d.]+) %$", done.stdout, re.M)
    for part, lines, branches in rows:
        write({"bench": "coverage", "part": part or "all", "lines": float(lines), "branches": float(branches)})
    if done.returncode != 0 or not rows:
        write(failure(done.stdout + done.stderr))
