# SPDX-License-Identifier: BSD-2-Clause
"""Measures the pause of writes in each kind of handover, side by side with the baseline release. Prints the rows of the table in
MEASUREMENTS.md. It must not change any timer of the running servers, because those decide how long a pause is."""

import multiprocessing
import random
import statistics
import sys
import time
from typing import NamedTuple, Optional

import baseline
import moves
import scenes
from netns import now
from ways import Svipd

KINDS = ("planned", "--now", "stop")
SERIES = 10   # handovers of one cluster
CLUSTERS = 4  # for each kind and release; two of each release run at a time


class Handover(NamedTuple):
    pause: float     # seconds between two acknowledged writes
    duration: float  # seconds until the command has ended, or svipd has exited
    leader_on_target: bool


def count_elections(c: Svipd, host: str) -> int:
    return c.hosts[host].log("sentinel").count("+elected-leader")


def hand_over(c: Svipd, kind: str, holder: str) -> None:
    if kind == "stop":
        assert c.stop_svipd(holder, timeout=moves.PATIENCE) == 0
        return
    done = c.svipctl(holder, "handover", c.instances[0].name, *[kind] * (kind != "planned"), timeout=moves.PATIENCE)
    assert done.returncode == 0, done.stdout + done.stderr


def measure_series(kind: str, release: Optional[str]) -> list[Handover]:
    series = []
    with Svipd(aof=True, hurry=False, release=release, keys={"auto-failover": "on"}) as c:
        c.start()
        holder = moves.wait_ready(c)
        writer = c.writer(rate=scenes.RATE, timeout=scenes.TIMEOUT)
        for _ in range(SERIES):
            time.sleep(random.SystemRandom().uniform(0, moves.PERIOD))
            old, elections, began = holder, {host: count_elections(c, host) for host in c.nodes}, now()
            hand_over(c, kind, old)
            duration = now() - began
            if kind == "stop":
                c.start_svipd(old)
            holder = moves.wait_ready(c)
            writer.wait_writing()
            assert holder != old
            series.append(Handover(scenes.outage(writer, began, now()) / 1000, duration, count_elections(c, holder) > elections[holder]))
        with c.redis(holder) as r:
            assert writer.lost(r) == 0
        assert not c.problems(), c.problems()
    return series


def format_row(kind: str, old: list[Handover], new: list[Handover]) -> str:
    sides = (old, new)
    pauses = [statistics.median(h.pause for h in side) for side in sides]
    cells = (" / ".join(f"{pause:.2f}" for pause in pauses), f"{pauses[1] / pauses[0]:.2f}",
             " / ".join(str(sum(h.pause > 1 for h in side)) for side in sides),
             " / ".join(f"{statistics.median(h.duration for h in side):.1f}" for side in sides),
             " / ".join(str(sum(h.leader_on_target for h in side)) for side in sides))
    return f"| {kind} | {' | '.join(cells)} |"


def main() -> None:
    release = baseline.default_folder().resolve()
    if not baseline.build(release):
        sys.exit(f"pauses: svipd {baseline.VERSION} cannot be built, because its commit is not in this copy of the source")
    with multiprocessing.Pool(4, maxtasksperchild=1) as pool:
        for kind in KINDS:
            series = pool.starmap(measure_series, [(kind, str(release)), (kind, None)] * CLUSTERS, chunksize=1)
            print(format_row(kind, sum(series[0::2], []), sum(series[1::2], [])), flush=True)


if __name__ == "__main__":
    main()
