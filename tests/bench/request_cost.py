# SPDX-License-Identifier: BSD-2-Clause
"""What one request costs while nothing fails: at each tool's address, and on a direct connection to a cluster without any tool.
The clusters take short turns on one core, so that a disturbance affects all alike. Nothing observes them meanwhile."""

import csv
import os
import resource
from collections.abc import Callable, Collection
from contextlib import ExitStack

import cost
from netns import eventually, run
from resp import Resp
from ways import WAYS, RedisPy, Way

OF = ("svipd", "keepalived", "haproxy")
BUSY = 50, 20000  # connections and requests of a turn that measures CPU time
SINGLE = 1, 4000  # the same for latency


def reaches_master(c: Way) -> bool:
    """Tries once for each Redis, because HAProxy uses all of them until its first checks."""
    for _ in c.nodes:
        with Resp(c.target, 6379, ns=c.hosts["client"].ns, timeout=1) as r:
            if r.call("ROLE")[0] != "master":
                return False
    return True


def start(c: Way) -> None:
    c.start()
    c.observer.kill()
    run(c.switch, "nft", "flush", "ruleset")  # the harness's rules would be part of every request
    eventually(lambda: reaches_master(c), f"{c.title} leads to the master")


def servers(c: Way) -> list[int]:
    """Returns the processes through which a request passes."""
    proxy = [c.manager_host().procs["haproxy"].pid] if c.name == "haproxy" else []
    return [c.hosts["h1"].procs["redis-6379"].pid, *proxy]


def cpu_seconds(c: Way) -> float:
    clients = resource.getrusage(resource.RUSAGE_CHILDREN)
    return clients.ru_utime + clients.ru_stime + sum(map(cost.processor_seconds, servers(c)))


def requests_per_second(c: Way, connections: int, count: int) -> float:
    out = run(c.hosts["client"].ns, "redis-benchmark", "-h", c.target, "-t", "get", "-c", str(connections), "-n", str(count), "--csv")
    return float(next(csv.DictReader(out.splitlines()))["rps"])


def turn(c: Way) -> tuple[float, float]:
    """Returns the CPU time and the mean round trip of a request, in microseconds."""
    before = cpu_seconds(c)
    requests_per_second(c, *BUSY)
    cpu = (cpu_seconds(c) - before) / BUSY[1]
    return round(1e6 * cpu, 2), round(1e6 / requests_per_second(c, *SINGLE), 2)


def measure(turns: int, write: Callable[[dict], None], only: Collection[str]) -> None:
    """Hands a record for each way to write(), with the figures of all turns in their order."""
    ways = {"direct": RedisPy, **{name: WAYS[name] for name in OF if name in only}}
    core = {min(os.sched_getaffinity(0))}
    os.sched_setaffinity(0, core)  # every process inherits it, and HAProxy starts only one thread
    with ExitStack() as stack:
        clusters = {name: stack.enter_context(way()) for name, way in ways.items()}
        for c in clusters.values():
            start(c)
        rounds = [{name: turn(c) for name, c in clusters.items()} for _ in range(turns)]
    for name in clusters:
        cpu, latency = zip(*(figures[name] for figures in rounds))
        write({"bench": "request", "who": name, "cpu": cpu, "latency": latency})
