# SPDX-License-Identifier: BSD-2-Clause
"""What befalls a cluster, and what its client feels: one way, one scene, one record. All times in it are ms after the event."""

import contextlib
import shutil
import signal
import subprocess
import time

from automatic import break_replication, call
from netns import end_process, now, spawn
from resp import RespError
from ways import VIP, WAYS, Svipd, manager_signal

RATE, TIMEOUT = 200, 0.1    # of the client: writes a second at best, and how long it waits for anything
GIVE_UP = 30                # seconds after Sentinel could have acted: an outage that lasts longer is for ever
WATCH = 15                  # seconds for which a scene is watched at least, unless the master must move
AWAY = 10                   # a partition or a reboot outlasts down-after-milliseconds by so many seconds
CALM = 10                   # seconds of load before the event in which an address shouldn't move
SERVED = 20                 # ms between two acknowledgements up to which a client is served


class Ordered:
    """A command that was begun, and ends with the cluster at the latest."""

    def __init__(self, process):
        self.process = process

    def kill(self):
        self.process.kill()
        self.process.wait()


def kill(c):
    c.kill_redis("h1")


def power(c):
    c.power_off("h1")


def restart(c):
    """systemd restarts Redis after 100 ms. Its snapshot is from before the client's first write."""
    c.kill_redis("h1")
    time.sleep(0.1)
    c.start_redis("h1")


def slow_restart(c):
    """Long enough for svipd to take Redis for dead."""
    c.kill_redis("h1")
    time.sleep(3)
    c.start_redis("h1")


def fall_behind(c):
    for name in ("h2", "h3"):
        break_replication(c, name)


def directory(c, name):
    return c.hosts[name].dir / "redis-6379.d"


def restart_empty(c, name, sync_delay):
    """The replica starts without data, and its first synchronisation is so many seconds away."""
    call(c, "h1", "CONFIG", "SET", "repl-diskless-sync-delay", sync_delay)
    c.kill_redis(name)
    shutil.rmtree(directory(c, name) / "appendonlydir", ignore_errors=True)
    (directory(c, name) / "dump.rdb").unlink(missing_ok=True)
    c.start_redis(name)


def rebuild(c):
    for name in ("h2", "h3"):
        restart_empty(c, name, 60)


def short_cut(c):
    c.isolate("h1")
    time.sleep(5)
    c.heal()


def cold_start(c):
    """The replicas lose power first, and are back first."""
    for name in ("h2", "h3"):
        c.power_off(name)
    time.sleep(1)
    c.power_off("h1")
    for name in ("h2", "h3"):
        c.boot(name)
    time.sleep(10)
    c.boot("h1")


def planned(c):
    if isinstance(c, Svipd):
        c.add(Ordered(c.begin_svipctl("h1", "handover", c.instances[0].name, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)))
    else:
        c.sentinel_failover(via="h2")


def partition(c):
    c.isolate("h1")


def partition_old(c):
    c.isolate("h1", keep=["client"])


def shut_down(c):
    """In the order of the units: the manager, then Sentinel and Redis, which saves its data."""
    for key in dict.fromkeys((c.manager, "sentinel", f"redis-{c.instances[0].port}")):
        if key in c.hosts["h1"].procs:
            c.end("h1", key, signal.SIGTERM, 90)
    c.power_off("h1")


def manager_kill(c):
    manager_signal(c, signal.SIGKILL)


def sentinels_down(c):
    for name in ("h2", "h3"):
        c.end(name, "sentinel", signal.SIGTERM)


# name -> (event, title, what ends it later, whether Sentinel must name another master)
SCENES = {
    "kill": (kill, "Redis crashes", None, True),
    "restart": (restart, "Redis crashes and is restarted", None, False),
    "restart-behind": (slow_restart, "Redis is down for 3 s, replicas behind", None, False),
    "restart-empty": (slow_restart, "Redis is down for 3 s, replicas empty", None, False),
    "cut": (short_cut, "a cut of 5 s", None, False),
    "cold-start": (cold_start, "cold start, the master 10 s late", None, False),
    "power": (power, "power loss", None, True),
    "partition": (partition, "partition", lambda c: c.heal(), True),
    "partition-old": (partition_old, "partition, client on the old master's side", lambda c: c.heal(), True),
    "reboot": (shut_down, "reboot", lambda c: c.boot("h1"), True),
    "planned": (planned, "planned switchover", None, True),
    "manager-kill": (manager_kill, "the manager is killed", None, False),
    "sentinels-down": (sentinels_down, "two Sentinels are down", None, False),
}
BEFORE = {"restart-behind": fall_behind, "restart-empty": rebuild}  # 3 s before the event
AOF = ("restart-behind", "restart-empty", "cold-start")  # so that waiting for the master keeps all data


def applies(way, scene):
    return scene != "manager-kill" or WAYS[way].manager is not None


def flood(c):
    """redis-benchmark with all it has, from the client's host, again after each connection that broke."""
    hammer = f"while :; do redis-benchmark -h {c.target} -l -q -c 50 -P 16 -t set,get -d 512; sleep 0.05; done"
    return spawn(c.hosts["client"].ns, ["sh", "-c", hammer], "/dev/null")


def run(way, scene, timing, loaded=False):
    """The record of one run. RuntimeError or AssertionError when it couldn't be done. loaded: while redis-benchmark does its worst."""
    event, _, later, moves = SCENES[scene]
    with WAYS[way](timing, aof=scene in AOF) as c:
        c.start()
        with c.redis("h1") as r:
            r.call("SAVE")
        writer = c.writer(c.target, rate=RATE, timeout=TIMEOUT) if way != "redis-py" else c.writer(rate=RATE, timeout=TIMEOUT)
        poller = c.poller(period=0.02)
        time.sleep(1)  # HAProxy takes every server for a master until its first checks
        subscriber = c.subscriber(c.target)
        hammer = flood(c) if loaded else None
        if scene in BEFORE:
            BEFORE[scene](c)
        calm = now()
        time.sleep(CALM if loaded else 3)
        assert subscriber.ended() is None, "the subscriber was cut off before the event"
        t0 = now()
        event(c)
        if later:
            time.sleep(c.down_after / 1000 + AWAY)
            later(c)
        _wait_over(c, writer, t0, moves)
        if hammer:
            end_process(hammer)
        record = _record(c, way, scene, t0, writer, poller, subscriber)
        return {**record, "timing": timing, "loaded": loaded, "needless": sum(calm < h.start < t0 for h in c.observer.holds(VIP))}


def _wait_over(c, writer, t0, moves):
    """Until there is one master and writes have gone on for five seconds, or nothing more is to be expected."""
    end = max(now(), t0 + c.down_after / 1000) + GIVE_UP
    settled = now()
    while now() < end and (not moves and now() < t0 + WATCH or now() < settled + 5):
        time.sleep(0.5)
        if writer.outage(now() - 1)[0] > 0.5 or not one_master(c) or moves and _master(c) == "h1":
            settled = now()


def _master(c):
    """By a majority of the Sentinels that run."""
    names = [view["addr"] for view in c.views().values()]
    return next((name for name in names if 2 * names.count(name) > len(names)), None)


def one_master(c):
    """No failover is under way: the one Redis that takes writes is the one that a majority names."""
    masters = []
    for name in (n for n in c.nodes if c.running(n, f"redis-{c.instances[0].port}")):
        with contextlib.suppress(OSError, RespError), c.redis(name) as r:
            masters += [name] * (r.call("ROLE")[0] == "master")
    return masters == [_master(c)]


def two_holders(holds, since):
    """Seconds in which more than one host had the address."""
    ends = [(h.end if h.end is not None else now(), -1) for h in holds] + [(h.start, 1) for h in holds]
    total, count, last = 0.0, 0, 0.0
    for t, step in sorted(ends):
        if count > 1:
            total += max(0.0, t - max(last, since))
        count, last = count + step, t
    return total


def _spans(times, t0):
    """[[from, to]] in ms in which acknowledgements came without a pause."""
    spans = []
    for t in times:
        ms = round((t - t0) * 1000, 1)
        if spans and ms - spans[-1][1] <= SERVED:
            spans[-1][1] = ms
        else:
            spans.append([ms, ms])
    return spans


def _record(c, way, scene, t0, writer, poller, subscriber):
    end = now()
    times = [a[2] for a in writer.acks() if a[2] > t0 - 1]
    length = writer.outage(t0, end)[0]
    never = not times or end - times[-1] > 1
    master = _master(c)
    new = master and poller.majority_since(c.hosts[master].ip4, t0)
    holds = [] if way in ("haproxy", "redis-py") else c.observer.holds(VIP)
    lost = arrived = None
    gone = []
    with contextlib.suppress(OSError, RespError), c.redis(master) as r:
        missing = set(writer.missing(r))
        lost = len(missing)
        gone = [a[2] for a in writer.acks() if a[0] in missing]
        arrived = next((a[2] for a in writer.acks() if new and a[1] > new and a[0] not in missing), None)
    told = subscriber.ended()

    def ms(t):
        return t and round((t - t0) * 1000, 1)
    return {
        "bench": "scene", "who": way, "scene": scene,
        "outage": None if never else round(length * 1000, 1),
        "word": ms(new),
        "after_word": arrived and round((arrived - new) * 1000, 1),
        "two": round(two_holders(holds, t0) * 1000, 1) if way not in ("haproxy", "redis-py") else None,
        "lost": lost, "acked": len(writer.acks()),
        "told": None if told is None or told < t0 else ms(told), "moved": master != "h1",
        "watched": ms(end),
        "served": _spans(times, t0), "gone": _spans(gone, t0),
        "holds": [[h.host, ms(max(h.start, t0 - 1)), ms(h.end) if h.end else None] for h in holds if not h.end or h.end > t0 - 1],
    }
