# SPDX-License-Identifier: BSD-2-Clause
"""Many instances with auto-failover and real servers: a Redis for each instance on each host, and three Sentinels that monitor them
all. Measures svipd's idle cost, and how soon all masters have moved after their host has lost power or its svipd is stopped."""

import contextlib
import re
import signal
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
GIVE_UP = 75  # seconds after the event
EVENTS = {"power": (lambda c: c.power_off("h1"), "power loss"), "stop": (lambda c: c.signal("h1", signal.SIGTERM), "svipd is stopped")}


def make(way, count, slow_disk):
    return way(instances=[Instance(f"m{i}", 7000 + i, [f"10.77.{100 + i // 250}.{1 + i % 250}"]) for i in range(count)], hurry=False,
               slow_disk=slow_disk)


def start(c):
    c.up()
    c.observer.kill()  # a Python that hears of every renewal costs more than svipd
    run(c.hosts["client"].ns, "ip", "route", "add", "10.77.0.0/16", "dev", "eth0")
    c.start()
    c.wait_calm()  # so many processes that start can stall a Sentinel, which then would do nothing for 30 s


def held(c, node):
    shown = run(c.hosts[node].ns, "ip", "-o", "-4", "addr", "show", "dev", "eth0")
    return len(set(re.findall(r"inet ([\d.]+)", shown)) & set(c.all_vips()))


def settle(c):
    eventually(lambda: held(c, "h1") == len(c.instances), lambda: f"h1 holds all addresses, not {held(c, 'h1')}", patience=60)
    time.sleep(SETTLE)


def idle_cost(c, seconds, note):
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


def longest_pause(c):
    """Returns the most ms that a handover took from pausing writes to its end, by svipd's log. None: there was no handover."""
    began, spans = {}, []
    for name, step, ms in re.findall(r"(\S+): handover: (holding-writes|waiting|done|failed) after (\d+) ms", c.hosts["h1"].log()):
        if step == "holding-writes":
            began[name] = int(ms)
        elif name in began:
            spans.append(int(ms) - began.pop(name))
    return max(spans, default=None)


def move_all(c, event, note):
    """An instance has moved when its VIP is announced by another host. Without svipd, it has moved when the Sentinels name another."""
    count, out = len(c.instances), c.hosts["client"].dir / "arp.log"
    others = " or ".join(f"ether src {c.hosts[node].mac}" for node in ("h2", "h3"))
    tap = spawn(c.hosts["client"].ns, ["tcpdump", "-ttnli", "eth0", "-B", "8192", f"arp and ({others})"], out)

    def moved():
        return announced(out.read_text(), set(c.all_vips())) if c.manager else switched(c)
    try:
        eventually(lambda: "listening" in out.read_text(), "tcpdump listens")
        logged = {node: len(c.hosts[node].log("sentinel")) for node in c.sentinels}
        note(f"h1: {EVENTS[event][1]}")
        t0 = time.time()
        EVENTS[event][0](c)
        while len(moved()) < count and time.time() < t0 + GIVE_UP:
            time.sleep(0.5)
    finally:
        end_process(tap)
    times = sorted(round(1000 * (when - t0)) for when in moved().values())
    times += [None] * (count - len(times))
    since = [c.hosts[node].log("sentinel")[length:] for node, length in logged.items()]
    return {"moved": count - times.count(None), "first": times[0], "median": times[count // 2], "last": times[-1],
            "tilts": sum("+tilt" in log for log in since), "aborted": sum(log.count("-failover-abort-") for log in since),
            "paused": longest_pause(c),
            "requested": c.requested_failovers(), "serving": sum(accepts_writes(c, i) for i in c.instances) if c.manager else None}


def measure(count, seconds, who, event, sync_ms, folder):
    """Returns the record of a cluster with "svipd", or of one with Sentinel "alone". Each fsync of its servers takes sync_ms longer."""
    with make(Svipd if who == "svipd" else RedisPy, count, sync_ms > 0) as c, logs.kept(c, folder) as note:
        start(c)
        if who == "svipd":
            settle(c)
        idle = idle_cost(c, seconds, note) if (who, event, sync_ms) == ("svipd", "power", 0) else {}
        c.delay_syncs(sync_ms)
        return {"bench": "fleet", "who": who, "event": event, "sync_ms": sync_ms, "instances": count, **idle, **move_all(c, event, note)}
