# SPDX-License-Identifier: BSD-2-Clause
"""Measures the price of waiting for a master that restarts, with both values of expedite-failover side by side. Prints the rows of the
table in MEASUREMENTS.md: the median outage of three runs."""

import multiprocessing
import statistics
import time

import scenes
from netns import now
from ways import Svipd

VALUES = ("300ms", "20s")
DOWNTIMES = {"is back after 1.5 s": 1.5, "is back after 12 s": 12, "stays down": None}
RUNS = 3
WATCH = 28  # seconds after the crash


def measure_outage(value, downtime):
    class Configured(Svipd):
        keys = {**Svipd.keys, "expedite-failover": f'"{value}"'}

    with Configured(aof=True) as c:
        c.start()
        c.wait_settled()
        writer = c.writer(rate=scenes.RATE, timeout=scenes.TIMEOUT)
        time.sleep(scenes.CALM)
        crashed = now()
        c.kill_redis("h1")
        if downtime is not None:
            time.sleep(downtime)
            c.start_redis("h1")
        time.sleep(crashed + WATCH - now())
        writer.wait_writing()
        assert not c.problems(), c.problems()
        return scenes.outage(writer, crashed, now())


def main():
    with multiprocessing.Pool(len(VALUES), maxtasksperchild=1) as pool:
        for name, downtime in DOWNTIMES.items():
            runs = [pool.starmap(measure_outage, [(value, downtime) for value in VALUES]) for _ in range(RUNS)]
            print(f"| {name} |", *(f"{statistics.median(outages) / 1000:.1f} s |" for outages in zip(*runs)), flush=True)


if __name__ == "__main__":
    main()
