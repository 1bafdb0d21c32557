# SPDX-License-Identifier: BSD-2-Clause
"""Moves a master again and again under constant writes, to find the slow handovers that a median hides. It must not change any
timer of the running servers, because those decide which handovers are slow."""

import random
import re
import time

import logs
import scenes
from automatic import call
from everyday_hosts import RECOMMENDED
from netns import now
from ways import Svipd

SERIES = 10    # moves of one cluster
CLUSTERS = 5   # at most so many run at a time, so that the slowest move is not that of an overloaded machine
PERIOD = 10    # seconds between a master's pings to its replicas, and between Sentinel's polls of them
PATIENCE = 90  # seconds for a handover, and for the cluster to be ready again


class Recommended(Svipd):
    """With the recommended settings of doc/OPERATE.md."""

    keys = {**Svipd.keys, **RECOMMENDED.svipd}

    def __init__(self):
        super().__init__(redis=RECOMMENDED.redis, hurry=False)
        self.failover_timeout = RECOMMENDED.failover_timeout


def count_full_syncs(c):
    return sum(int(re.search(r"^sync_full:(\d+)", call(c, name, "INFO", "stats"), re.M)[1]) for name in c.nodes)


def wait_ready(c):
    """Returns the holder, once both replicas follow it and it could hand over."""
    holder = c.wait_settled(PATIENCE)
    c.wait_replicas(holder, PATIENCE)
    done = c.svipctl(holder, "wait-ready", str(PATIENCE), timeout=PATIENCE + 10)
    assert done.returncode == 0, done.stdout + done.stderr
    return holder


def measure(count, write, folder):
    """Writes a record for each move. Its figures cover the time from the command until the cluster is ready again."""
    with Recommended() as c, logs.kept(c, folder) as note:
        c.start()
        holder = wait_ready(c)
        writer = c.writer(rate=scenes.RATE, timeout=scenes.TIMEOUT)
        for number in range(1, count + 1):
            since, old, syncs = now(), holder, count_full_syncs(c)
            time.sleep(random.uniform(0, PERIOD))
            note(f"move {number} begins on {old}")
            t0 = now()
            done = c.svipctl(old, "handover", c.instances[0].name, timeout=PATIENCE)
            holder = wait_ready(c)
            writer.wait_writing()
            outage = scenes.outage(writer, t0, now())
            with c.redis(holder) as r:
                lost = writer.lost(r, since)
            failed = done.returncode != 0 or holder == old
            write({"bench": "move", "logs": folder.name, "move": number, "outage": outage, "lost": lost,
                   "full_syncs": count_full_syncs(c) - syncs, "problems": [done.stdout + done.stderr] if failed else []})
        assert not c.problems(), c.problems()
