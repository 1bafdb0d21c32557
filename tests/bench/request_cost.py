# SPDX-License-Identifier: BSD-2-Clause
"""What one request costs while nothing fails: at each tool's address, and on a direct connection to a cluster without any tool.
The clusters take short turns on one core, so that a disturbance affects all alike. Nothing observes them meanwhile."""

import os
import resource
import socket
import statistics
import time
from collections.abc import Callable, Collection
from contextlib import ExitStack

import cost
from netns import eventually, inside, run
from resp import Resp
from ways import WAYS, RedisPy, Way

OF = ("svipd", "keepalived", "haproxy")
CONNECTIONS, REQUESTS = 50, 10000  # in one turn, for the CPU time
ROUND_TRIPS = 500                  # in one turn, for the latency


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


def benchmark_seconds(c: Way, requests: int) -> float:
    before = cpu_seconds(c)
    run(c.hosts["client"].ns, "redis-benchmark", "-h", c.target, "-t", "get", "-c", str(CONNECTIONS), "-n", str(requests), "-q")
    return cpu_seconds(c) - before


def cpu_us(c: Way) -> float:
    """Returns the CPU time of one request, without what it takes to start the client and to connect."""
    return 1e6 * (benchmark_seconds(c, CONNECTIONS + REQUESTS) - benchmark_seconds(c, CONNECTIONS)) / REQUESTS


def round_trip_us(c: Way) -> float:
    """Returns the median on a single connection. The histogram of redis-benchmark is too coarse for that."""
    times = []
    with inside(c.hosts["client"].ns), socket.create_connection((c.target, 6379), timeout=5) as connection:
        for _ in range(ROUND_TRIPS):
            began = time.perf_counter()
            connection.sendall(b"GET key\r\n")
            reply = connection.recv(100)
            times.append(time.perf_counter() - began)
            assert reply == b"$-1\r\n", reply
    return 1e6 * statistics.median(times)


def measure(turns: int, write: Callable[[dict], None], only: Collection[str]) -> None:
    """Hands a record for each way to write(), with the figures of all turns in their order."""
    ways = {"direct": RedisPy, **{name: WAYS[name] for name in OF if name in only}}
    core = {min(os.sched_getaffinity(0))}
    os.sched_setaffinity(0, core)  # every process inherits it, and HAProxy starts only one thread
    with ExitStack() as stack:
        clusters = {name: stack.enter_context(way()) for name, way in ways.items()}
        for c in clusters.values():
            start(c)
        rounds = [{name: (round(cpu_us(c), 2), round(round_trip_us(c), 2)) for name, c in clusters.items()} for _ in range(turns)]
    for name in clusters:
        cpu, latency = zip(*(figures[name] for figures in rounds))
        write({"bench": "request", "who": name, "cpu": cpu, "latency": latency})
