# SPDX-License-Identifier: BSD-2-Clause
"""Many instances with auto-failover and real servers: a Redis for each instance on each host, and three Sentinels that monitor them
all. Measures svipd's idle cost, and how soon all masters have moved after their host has lost power."""

import contextlib
import re
import time
from collections import Counter

import cost
import logs
from cluster import Instance
from netns import end_process, eventually, run, spawn
from resp import Resp, RespError
from scale import announced
from ways import RedisPy, Svipd

MOST = 1000   # instances
SETTLE = 12   # seconds until the announcements of the start have ended
GIVE_UP = 75  # seconds after the power loss


def make(way, count):
    return way(instances=[Instance(f"m{i}", 7000 + i, [f"10.77.{100 + i // 250}.{1 + i % 250}"]) for i in range(count)], hurry=False)


def start(c):
    c.up()
    c.observer.kill()  # a Python that hears of every renewal costs more than svipd
    run(c.hosts["client"].ns, "ip", "route", "add", "10.77.0.0/16", "dev", "eth0")
    c.start()
    c.wait_calm()  # so many processes that start can stall a Sentinel, which then would do nothing for 30 s


def held(c, node):
    shown = run(c.hosts[node].ns, "ip", "-o", "-4", "addr", "show", "dev", "eth0")
    return len(set(re.findall(r"inet ([\d.]+)", shown)) & set(c.all_vips()))


def idle_cost(c, seconds, note):
    eventually(lambda: held(c, "h1") == len(c.instances), lambda: f"h1 holds all addresses, not {held(c, 'h1')}", patience=60)
    time.sleep(SETTLE)
    groups = {role: c.hosts[node].procs["svipd"].pid for role, node in (("holder", "h1"), ("backup", "h2"))}
    note(f"idle for {seconds} s; the process groups are {groups}")
    found = cost.watch(groups, seconds)
    assert c.requested_failovers() == 0 and held(c, "h1") == len(c.instances), "a master has moved while nothing happened"
    return found


def switched(c):
    """Returns {instance: the time of day at which both remaining Sentinels had logged its new master}."""
    found, count = {}, Counter()
    for node in ("h2", "h3"):
        lines = re.findall(r"^\d+:X (.+)(\.\d+) . \+switch-master (\S+)", c.hosts[node].log("sentinel"), re.M)
        for name, (second, fraction) in {name: when for *when, name in reversed(lines)}.items():
            found[name] = max(found.get(name, 0), time.mktime(time.strptime(second, "%d %b %Y %H:%M:%S")) + float(fraction))
            count[name] += 1
    return {name: when for name, when in found.items() if count[name] == 2}


def accepts_writes(c, instance):
    with contextlib.suppress(OSError, RespError), Resp(instance.vips[0], instance.port, ns=c.hosts["client"].ns, timeout=1) as r:
        return r.call("SET", "moved", 1) == "OK"
    return False


def power_loss(c, note):
    """An instance has moved when its VIP is announced by another host. Without svipd, it has moved when the Sentinels name another."""
    count, out = len(c.instances), c.hosts["client"].dir / "arp.log"
    others = " or ".join(f"ether src {c.hosts[node].mac}" for node in ("h2", "h3"))
    tap = spawn(c.hosts["client"].ns, ["tcpdump", "-ttnli", "eth0", "-B", "8192", f"arp and ({others})"], out)

    def moved():
        return announced(out.read_text(), set(c.all_vips())) if c.manager else switched(c)
    try:
        eventually(lambda: "listening" in out.read_text(), "tcpdump listens")
        note("h1 loses power")
        t0 = time.time()
        c.power_off("h1")
        while len(moved()) < count and time.time() < t0 + GIVE_UP:
            time.sleep(0.5)
    finally:
        end_process(tap)
    times = sorted(round(1000 * (when - t0)) for when in moved().values())
    times += [None] * (count - len(times))
    return {"moved": count - times.count(None), "first": times[0], "median": times[count // 2], "last": times[-1],
            "requested": c.requested_failovers(), "serving": sum(accepts_writes(c, i) for i in c.instances) if c.manager else None}


def measure(count, seconds, automatic, folder):
    """Returns the record of a cluster with svipd, or of one with Sentinel alone."""
    who = "svipd" if automatic else "alone"
    with make(Svipd if automatic else RedisPy, count) as c, logs.kept(c, folder) as note:
        start(c)
        idle = idle_cost(c, seconds, note) if automatic else {}
        return {"bench": "fleet", "who": who, "instances": count, **idle, **power_loss(c, note)}
