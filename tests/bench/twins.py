# SPDX-License-Identifier: BSD-2-Clause
"""Does auto-failover do harm? A seed draws a situation, which is played on two clusters: one with svipd, and one without, whose
client asks the Sentinels."""

import contextlib
import random
import signal
import time
from typing import NamedTuple

import logs
from automatic import break_replication, call
from netns import now
from resp import RespError
from scenes import RATE, TIMEOUT, directory, one_master, restart_empty, shut_down, spans
from ways import RedisPy, Svipd

KEYS = 1000       # that are written and saved before anything happens
WATCH = 55        # seconds after the fault: Sentinel's own failover is over by then, ...
RECOVERY = 25     # ... or so many after the fault's end
GAP = 0.5         # seconds without an acknowledgement that count as an outage
CALM = 8          # seconds of good service with one master that end a run sooner
SAME_WRITES = RATE * 1.2  # differences up to about a second's writes, ...
SAME_SECONDS = 5          # ... and up to this much outage, count as the same


def stop_redis(c, name):
    c.end(name, "redis-6379", signal.SIGTERM, 30)


def loading(c, name):
    """Restarted, and 15 s pass until it has read its files."""
    stop_redis(c, name)
    with open(directory(c, name) / "redis.conf", "a") as conf:
        conf.write(f"key-load-delay {15_000_000 // KEYS}\nloading-process-events-interval-bytes 1024\n")
    c.start_redis(name)


def after(seconds, begin, end):
    def fault(c):
        begin(c)
        time.sleep(seconds)
        end(c)
    return fault


REPLICAS = {
    "in sync": lambda c, name: None,
    "behind": break_replication,
    "empty": lambda c, name: restart_empty(c, name, 25),
    "loading": loading,
    "stopped": stop_redis,
    "without svipd": lambda c, name: c.running(name) and c.stop_svipd(name),
    "in maintenance": lambda c, name: c.running(name) and c.svipctl(name, "maintenance", "on"),
}
FAULTS = {
    "Redis is restarted": after(0.5, lambda c: stop_redis(c, "h1"), lambda c: c.start_redis("h1")),
    "Redis is killed and restarted": after(0.5, lambda c: c.kill_redis("h1"), lambda c: c.start_redis("h1")),
    "Redis is killed": lambda c: c.kill_redis("h1"),
    "a cut of 1.5 s": after(1.5, lambda c: c.isolate("h1"), lambda c: c.heal()),
    "a cut of 6 s": after(6, lambda c: c.isolate("h1"), lambda c: c.heal()),
    "a cut of 6 s with the client": after(6, lambda c: c.isolate("h1", keep=["client"]), lambda c: c.heal()),
    "a reboot": after(10, shut_down, lambda c: c.boot("h1")),
    "power is off for 10 s": after(10, lambda c: c.power_off("h1"), lambda c: c.boot("h1")),
    "power loss": lambda c: c.power_off("h1"),
}


class Situation(NamedTuple):
    persistence: str
    h2: str
    h3: str
    preferred: bool  # h2 has the better replica-priority
    fault: str
    spoilt: float    # seconds from the replicas' troubles to the fault


def draw(seed):
    rng = random.Random(seed)
    states = ["in sync", "in sync", *REPLICAS]
    return Situation(rng.choice(["aof", "aof", "rdb", "rdb", "none"]), rng.choice(states), rng.choice(states), rng.random() < 0.3,
                     rng.choice(list(FAULTS)), rng.choice([0.7, 2, 6, 6]))


def prepare(c, persistence):
    with c.redis("h1") as r:
        for i in range(KEYS):
            r.call("SET", f"kept:{i}", "x" * 40)
        r.call("WAIT", 2, 1000)
    for name in c.nodes:
        if persistence == "none":
            call(c, name, "CONFIG", "SET", "save", "")
            call(c, name, "CONFIG", "REWRITE")
            (directory(c, name) / "dump.rdb").unlink(missing_ok=True)
        else:
            call(c, name, "SAVE")


def watch(c, writer, t0, seconds):
    """Waits until the cluster has served well for so many seconds, or nothing more is to be expected."""
    calm, end = now(), max(t0 + WATCH, now() + RECOVERY)
    while now() < min(end, calm + seconds):
        time.sleep(1)
        if writer.outage(now() - 1)[0] > GAP or not one_master(c):
            calm = now()


def play(automatic, persistence, before, fault, folder, calm=CALM):
    """Plays before(cluster) and fault(cluster, note) under a client, and keeps the logs in the folder. Returns the figures of one of
    the twins. Writes count as lost only if a master is there to ask."""
    with (Svipd if automatic else RedisPy)(aof=persistence == "aof") as c, logs.kept(c, folder) as note:
        c.start()
        if automatic:
            c.wait_holder("h1")
        prepare(c, persistence)
        writer = c.writer(rate=RATE, timeout=TIMEOUT)
        time.sleep(1)
        before(c)
        note("the first fault begins: time 0")
        t0 = now()
        fault(c, note)
        watch(c, writer, t0, calm)
        times = [t0, *(at for _, _, at in writer.acks() if at > t0), now()]
        gaps = [(a - t0, b - t0) for a, b in zip(times, times[1:]) if b - a > GAP]
        note("not served: " + (", ".join(f"{a:.2f} to {b:.2f} s" for a, b in gaps) or "never"))
        lost, master = None, c.named() or "h1"
        with contextlib.suppress(OSError, RespError), c.redis(master) as r:
            missing, old = set(writer.missing(r)), KEYS - r.call("EXISTS", *(f"kept:{i}" for i in range(KEYS)))
            lost = len(missing) + old
            note(f"{master} lacks {old} old keys, and the writes acknowledged in these spans of ms: "
                 f"{spans([at for number, _, at in writer.acks() if number in missing], t0)}")
        return {"who": "svipd" if automatic else "alone", "lost": lost, "outage": round(1000 * sum(b - a for a, b in gaps)),
                "requested": c.requested_failovers() > 0, "problems": c.problems()}


def run(seed, automatic, folder):
    """Returns the record of one of the twins."""
    situation = draw(seed)

    def before(c):
        if situation.preferred:
            call(c, "h2", "CONFIG", "SET", "replica-priority", 10)
            call(c, "h2", "CONFIG", "REWRITE")
        REPLICAS[situation.h2](c, "h2")
        REPLICAS[situation.h3](c, "h3")
        time.sleep(situation.spoilt)
    found = play(automatic, situation.persistence, before, lambda c, note: FAULTS[situation.fault](c), folder)
    return {"bench": "twin", "seed": seed, "situation": situation._asdict(), **found}


def verdict(ours, alone):
    """Data comes before time. What a twin without a master will lose is not known. Two holders, or a program that has
    died, are worse than any figure."""
    if ours["problems"]:
        return "worse"
    if (ours["lost"] is None) != (alone["lost"] is None):
        return "open"
    lost = (ours["lost"] or 0) - (alone["lost"] or 0)
    longer = (ours["outage"] - alone["outage"]) / 1000
    for difference, same in ((lost, SAME_WRITES), (longer, SAME_SECONDS)):
        if abs(difference) > same:
            return "worse" if difference > 0 else "better"
    return "same"
