# SPDX-License-Identifier: BSD-2-Clause
"""Chaos, round after round, each with a seed of its own: see tests/chaos/plan.py. Needs root.

    run [-1 | -u] [-a | -n] [-s SEED] [-t SECONDS] [-r SECONDS] [-o DIRECTORY] [-b N] [-p]

-1  one fault after the other, each when all is well again: what each costs. Else many at once, at random
-u  mostly upgrades to this version from the releases, and back, among failovers (./bootstrap released)
-a  with auto-failover, and a down-after-milliseconds of 30000 or 5000: the default
-n  without auto-failover, and a down-after-milliseconds of 1000

-s  the first round's seed (at random); the next have the following numbers
-t  for how long in all (90): the last round begins before
-r  how long a round is (90, or -t when that is less; with -1: -t)
-o  where the records go (./chaos)
-b  N busy processes take the processors' time meanwhile (0)
-p  only print the plan
"""

import argparse
import os
import random
import signal
import subprocess
import sys
from pathlib import Path

import chaos
import plan
from checker import Figures
from netns import now


def main():
    p = argparse.ArgumentParser(usage=__doc__)
    p.add_argument("-s", type=int, default=random.randrange(1, 1 << 20))
    p.add_argument("-t", type=float, default=90)
    p.add_argument("-r", type=float)
    p.add_argument("-o", default="chaos")
    p.add_argument("-b", type=int, default=0)
    p.add_argument("-1", action="store_true", dest="alone")
    p.add_argument("-p", action="store_true")
    p.add_argument("-u", action="store_true")
    p.add_argument("-a", action="store_true", default=True)
    p.add_argument("-n", action="store_false", dest="a")
    a = p.parse_args()
    length = min(a.r or (a.t if a.alone else 90), a.t)
    if a.p:
        shape = plan.shape(a.s, a.alone, a.u, a.a)
        print(shape, *plan.faults(shape, length)[0], sep="\n")
        return 0
    if os.geteuid() != 0:
        sys.exit("chaos makes network namespaces: run it as root")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    chaos.programs()
    Path(a.o).mkdir(parents=True, exist_ok=True)
    end, seed, bad, total = now() + a.t, a.s, [], Figures()
    busy = [subprocess.Popen([sys.executable, "-c", "while True: pass"], start_new_session=True) for _ in range(a.b)]
    try:
        while seed == a.s or now() + 1 < end:
            if chaos.one(plan.shape(seed, a.alone, a.u, a.a), length, a.o, lambda line: print(line, flush=True), total):
                bad.append(seed)
            seed += 1
    finally:
        for process in busy:
            process.kill()
    if seed > a.s + 1:
        print("all rounds:", *total.lines(), sep="\n  ")
    print(f"{seed - a.s} rounds, seeds {a.s} to {seed - 1}, {length:g} s each: "
          + (f"VIOLATIONS with seeds {' '.join(map(str, bad))}" if bad else "no violation"))
    return 1 if bad else 0


sys.exit(main())
