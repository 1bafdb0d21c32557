# SPDX-License-Identifier: BSD-2-Clause
"""Does auto-failover do harm when faults follow each other? A seed draws two or three, each on another host, which twins.py plays with
and without svipd. The first strikes the master. The others tend to fall into the failover that svipd then requests."""

import random
import signal
import time
from typing import NamedTuple

import twins
from automatic import call
from netns import now
from scenes import start_when_ended

CALM = 12  # seconds of good service that end a run: more than Sentinel's period of INFO, after which it may still act


def _terminate(key):
    """Does not wait for the end, which would delay the next fault."""
    return lambda c, name: c.signal(name, signal.SIGTERM, key)


def _start_sentinel(c, name):
    c.hosts[name].procs["sentinel"].wait(30)
    c.start_sentinel(name)


class Kind(NamedTuple):
    begin: object   # begin(cluster, host's name); None for a cut, which play() makes
    end: object
    lengths: tuple  # seconds, all below down-after-milliseconds
    noticed: float  # seconds after which svipd asks for a failover if this strikes the master


KINDS = {
    "Redis stops": Kind(_terminate("redis-6379"), start_when_ended, (0.5, 1, 3, 12), 0.3),
    "Redis is killed": Kind(lambda c, name: c.kill_redis(name), lambda c, name: c.start_redis(name), (0.1, 1, 3, 12), 0.3),
    "power is off": Kind(lambda c, name: c.power_off(name), lambda c, name: c.boot(name), (5, 10, 15), 2.5),
    "cut off": Kind(None, None, (3, 5, 8), 2.5),
    "Sentinel stops": Kind(_terminate("sentinel"), _start_sentinel, (1, 8), 0),
}


class Fault(NamedTuple):
    at: float
    host: str
    kind: str
    seconds: float


def draw(seed):
    """Returns (persistence, min-replicas-to-write, faults)."""
    rng = random.Random(f"sequence {seed}")

    def fault(at, host, kinds):
        kind = rng.choice(kinds)
        return Fault(round(at, 2), host, kind, rng.choice(KINDS[kind].lengths))
    first = fault(0, "h1", [name for name, kind in KINDS.items() if kind.noticed])
    faults = [first]
    for host in rng.sample(["h2", "h3"], rng.randint(1, 2)):
        if len(faults) == 2 and rng.random() < 0.4:  # one cause strikes both replicas
            faults.append(faults[1]._replace(host=host))
        else:
            at = KINDS[first.kind].noticed + rng.uniform(-0.1, 0.9) if rng.random() < 0.75 else rng.uniform(0.1, 7)
            faults.append(fault(at, host, list(KINDS)))
    return rng.choice(["aof", "aof", "rdb"]), rng.randint(0, 1), sorted(faults)


def play(c, faults, note):
    t0, cut = now(), set()
    for at, ends, fault in sorted((f.at + ends * f.seconds, ends, f) for f in faults for ends in (False, True)):
        time.sleep(max(0, t0 + at - now()))
        note(f"{fault.host}: {fault.kind}: {'ends' if ends else 'begins'}")
        kind = KINDS[fault.kind]
        if kind.begin:
            (kind.end if ends else kind.begin)(c, fault.host)
        else:
            cut ^= {fault.host}
            c.cut_exactly([(a, b) for a in c.hosts for b in c.hosts if a != b and {a, b} & cut])


def run(seed, automatic, folder):
    """Returns the record of one of the twins."""
    persistence, min_replicas, faults = draw(seed)

    def before(c):
        for name in c.nodes:
            call(c, name, "CONFIG", "SET", "min-replicas-to-write", min_replicas)
            call(c, name, "CONFIG", "REWRITE")
        time.sleep(3)
    found = twins.play(automatic, persistence, before, lambda c, note: play(c, faults, note), folder, CALM)
    return {"bench": "sequence", "seed": seed, **found,
            "situation": {"persistence": persistence, "min_replicas": min_replicas, "faults": [f._asdict() for f in faults]}}
