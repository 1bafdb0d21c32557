# SPDX-License-Identifier: BSD-2-Clause
"""What befalls a cluster, and what its client feels: one way, one scene, one record. All times in it are ms after the event."""

import contextlib
import os
import random
import resource
import shutil
import signal
import subprocess
import time

import logs
from automatic import break_replication, call, info
from netns import end_process, eventually, now, spawn
from resp import RespError
from ways import VIP, WAYS, Svipd, Way, manager_signal

RATE, TIMEOUT = 200, 0.1    # of the client: writes a second at best, and how long it waits for anything
GIVE_UP = 30                # seconds after Sentinel could have acted: an outage that lasts longer is for ever
WATCH = 15                  # seconds for which a scene is watched at least, unless the master must move
AWAY = 10                   # a partition or a reboot outlasts down-after-milliseconds by so many seconds
CALM = 10                   # seconds of load before the event in which an address shouldn't move
INFO_PERIOD = 10            # seconds between Sentinel's polls of a replica
LOADING = 15                # seconds that a restarted replica needs for its snapshot
RESET_LOAD = 20             # seconds that the master needs for its snapshot after a reset
SAVING = 40                 # seconds that a replica needs to write its snapshot
SLOW_DATA = 3               # seconds that each save and each load takes after add_slow_data()
LEAD = 3                    # seconds for which the client writes between the preparations and the event
STALL = 10                  # seconds for which the storage stalls
SERVED = 20                 # ms between two acknowledgements up to which a client is served
MEGABYTES = 1000            # in each Redis after fill_memory()
NETWORK_DOWN = 15           # seconds for which the switch forwards nothing
NO_MEMCHECK = "crash-memcheck-enabled no\n"
# What `svipctl tune` changes in a redis.conf with the defaults of Redis 7.
RECOMMENDED = NO_MEMCHECK + "min-replicas-to-write 1\nreplica-ignore-disk-write-errors yes\n"


class Ordered:
    """A command that was begun, and ends with the cluster at the latest."""

    def __init__(self, process):
        self.process = process

    def kill(self):
        self.process.kill()
        self.process.wait()


def kill(c):
    c.kill_redis("h1")


def fill_memory(c: Way) -> None:
    """Redis' memory test takes as long for zeros as for any data, and zeros need no network and no disk."""
    with c.redis("h1") as r:
        r.sock.settimeout(60)
        for i in range(MEGABYTES):
            r.call("SETRANGE", f"big:{i}", 10**6 - 1, "x")
        assert r.call("WAIT", 2, 50000) == 2, "the replicas have not received the data"


def segfault(c: Way) -> None:
    """Returns when Redis has ended. It dumps no core: a limit of 1, unlike 0, also holds if core_pattern is a pipe."""
    resource.prlimit(c.hosts["h1"].procs["redis-6379"].pid, resource.RLIMIT_CORE, (1, 1))
    status = c.end("h1", "redis-6379", signal.SIGSEGV, 120)
    assert status == -signal.SIGSEGV, f"Redis has not crashed, but ended with {status}"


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


def add_slow_data(c: Way, rate: int = RATE) -> None:
    """Every Redis gets data on its disk that takes seconds to save and to load. It sleeps after each key, so it is as
    unresponsive as with millions of keys, but leaves the processors to the other clusters. The keys are few,
    because a busy machine lengthens each sleep, so the client must add none (`tally`). `rate` is that of the client."""
    call(c, "h1", "MSET", *(word for i in range(300) for word in (f"old:{i}", os.urandom(500).hex())))
    keys = call(c, "h1", "DBSIZE")
    aof = info(c, "h1")["aof_enabled"] == "1"
    commands = LEAD * rate if aof else 0  # a load sleeps after each of these, too

    def is_idle(name: str) -> bool:
        state = info(c, name)
        return state["aof_rewrite_in_progress"] == state["aof_rewrite_scheduled"] == "0"

    for name in c.nodes:
        eventually(lambda: call(c, name, "DBSIZE") >= keys and is_idle(name), f"{name} has the data")
        call(c, name, "BGREWRITEAOF" if aof else "SAVE")
        eventually(lambda: is_idle(name), f"{name} has written the data")
        call(c, name, "CONFIG", "SET", "rdb-key-save-delay", SLOW_DATA * 10**6 // keys)
        call(c, name, "CONFIG", "SET", "key-load-delay", SLOW_DATA * 10**6 // (keys + commands))
        call(c, name, "CONFIG", "SET", "loading-process-events-interval-bytes", 1024)
        call(c, name, "CONFIG", "REWRITE")


def restart_cleanly(c: Way) -> None:
    """Redis answers nobody while it writes its final snapshot."""
    c.end("h1", "redis-6379", signal.SIGTERM)
    c.start_redis("h1")


def restart_all(c):
    """As a tool does it that works on all hosts in parallel. Each Redis saves its data and is down for a second. The master is 0.4 s
    ahead, so the replicas stop at about the time when svipd asks for a failover."""
    c.end("h1", "redis-6379", signal.SIGTERM)
    time.sleep(0.4)
    for name in ("h2", "h3"):
        c.signal(name, signal.SIGTERM, "redis-6379")
    time.sleep(0.6)
    c.start_redis("h1")
    time.sleep(0.4)
    for name in ("h2", "h3"):
        start_when_ended(c, name)


def start_when_ended(c, name):
    c.hosts[name].procs["redis-6379"].wait(30)
    c.start_redis(name)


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


def rebuild_late(c):
    """The master has served for longer than max-data-loss by the time of the event."""
    time.sleep(8)
    rebuild(c)


def load_slowly(c):
    """h3 restarts, and answers LOADING for a while. It does so again after a full synchronisation."""
    call(c, "h1", "MSET", *(word for i in range(5000) for word in (f"old:{i}", os.urandom(50).hex())))
    time.sleep(1)
    delay_us = LOADING * 10**6 // call(c, "h3", "DBSIZE")
    c.end("h3", "redis-6379", signal.SIGTERM)
    with open(directory(c, "h3") / "redis.conf", "a") as conf:
        conf.write(f"key-load-delay {delay_us}\nloading-process-events-interval-bytes 1024\n")
    c.start_redis("h3")


def prepare_long_load(c):
    """The master saves a snapshot that it will load slowly at its next start."""
    call(c, "h1", "MSET", *(word for i in range(5000) for word in (f"old:{i}", os.urandom(50).hex())))
    call(c, "h1", "SAVE")
    delay_us = RESET_LOAD * 10**6 // call(c, "h1", "DBSIZE")
    with open(directory(c, "h1") / "redis.conf", "a") as conf:
        conf.write(f"key-load-delay {delay_us}\nloading-process-events-interval-bytes 1024\n")


def reset(c):
    """The host is back at once, as a container is."""
    c.power_off("h1")
    time.sleep(0.5)
    c.boot("h1")


def save_slowly(c):
    """Both replicas begin a snapshot that outlasts the failover, so the one that is promoted has a forked child."""
    call(c, "h1", "MSET", *(word for i in range(1000) for word in (f"old:{i}", i)))
    time.sleep(1)
    for name in ("h2", "h3"):
        call(c, name, "CONFIG", "SET", "rdb-key-save-delay", SAVING * 10**6 // call(c, name, "DBSIZE"))
        call(c, name, "BGSAVE")


def stall(c):
    """Shared storage loses a member together with the master's host."""
    c.delay_syncs(1000 * STALL)
    c.power_off("h1")
    time.sleep(STALL)
    c.delay_syncs(0)


def short_cut(c):
    c.isolate("h1")
    time.sleep(5)
    c.heal()


def stop_switch(c: Way) -> None:
    """The links keep their carrier, as those of virtual machines do."""
    c.cut(c.hosts, c.hosts)
    time.sleep(NETWORK_DOWN)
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


def planned(c, master="h1"):
    if isinstance(c, Svipd):
        c.add(Ordered(c.begin_svipctl(master, "handover", c.instances[0].name, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)))
    else:
        c.sentinel_failover(via=next(name for name in c.nodes if name != master))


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
    "kill": (kill, "Redis is killed", None, True),
    "kill-saving": (kill, "Redis is killed while the replicas save", None, True),
    "segfault": (segfault, "Redis crashes with 1 GB", None, True),
    "segfault-untested": (segfault, "Redis crashes with 1 GB, crash-memcheck-enabled no", None, True),
    "restart": (restart, "Redis is killed and restarted", None, False),
    "restart-clean": (restart_cleanly, f"Redis is restarted, and saves and loads for {SLOW_DATA} s each", None, False),
    "restart-behind": (slow_restart, "Redis is down for 3 s, replicas behind", None, False),
    "restart-empty": (slow_restart, "Redis is down for 3 s, replicas empty", None, False),
    "restart-all": (restart_all, "Redis is restarted on all hosts at once", None, False),
    "away-empty": (power, "power is off for 40 s, replicas empty", lambda c: c.boot("h1"), False),
    "cut": (short_cut, "a cut of 5 s", None, False),
    "network": (stop_switch, f"the whole network is down for {NETWORK_DOWN} s, recommended settings", None, False),
    "cold-start": (cold_start, "cold start, the master 10 s late", None, False),
    "reset": (reset, f"the master's host is reset, and loads for {RESET_LOAD} s", None, False),
    "power": (power, "power loss", None, True),
    "power-loading": (power, "power loss while a replica loads, min-replicas-to-write", None, True),
    "power-stall": (stall, f"power loss, and the storage stalls for {STALL} s", None, True),
    "partition": (partition, "partition", lambda c: c.heal(), True),
    "partition-old": (partition_old, "partition, client on the old master's side", lambda c: c.heal(), True),
    "reboot": (shut_down, "reboot", lambda c: c.boot("h1"), True),
    "planned": (planned, "planned switchover", None, True),
    "planned-saving": (planned, "planned switchover while the replicas save", None, True),
    "manager-kill": (manager_kill, "the manager is killed, and nothing restarts it", None, False),
    "sentinels-down": (sentinels_down, "two Sentinels are down", None, False),
}
BIG = ("segfault", "segfault-untested")  # these need 3 GB, and a core for the memory test
# What happens 3 s before the event.
BEFORE = {"restart-behind": fall_behind, "restart-empty": rebuild, "away-empty": rebuild_late,
          "power-loading": load_slowly, "kill-saving": save_slowly, "planned-saving": save_slowly,
          "reset": prepare_long_load, "restart-clean": add_slow_data, **dict.fromkeys(BIG, fill_memory)}
AOF = ("restart-behind", "restart-empty", "away-empty", "cold-start")  # so that waiting for the master keeps all data
OPTIONS = {"power-loading": {"redis": "min-replicas-to-write 1\n"}, "power-stall": {"slow_disk": True},
           "segfault-untested": {"redis": NO_MEMCHECK}, "network": {"redis": RECOMMENDED}}  # of Way
ANNOUNCED = ("planned", "planned-saving", "reboot")  # svipd goes on serving until the moment suits Sentinel


def applies(way, scene):
    return scene != "manager-kill" or WAYS[way].manager is not None


def flood(c):
    """redis-benchmark with all it has, from the client's host, again after each connection that broke."""
    hammer = f"while :; do redis-benchmark -h {c.target} -l -q -c 50 -P 16 -t set,get -d 512; sleep 0.05; done"
    return spawn(c.hosts["client"].ns, ["sh", "-c", hammer], "/dev/null")


def run(way, scene, timing, folder, loaded=False):
    """The record of one run, whose logs are kept in the folder. RuntimeError or AssertionError when it couldn't be done.
    loaded: while redis-benchmark does its worst."""
    event, _, later, moves = SCENES[scene]
    with WAYS[way](timing, aof=scene in AOF, **OPTIONS.get(scene, {})) as c, logs.kept(c, folder) as note:
        c.start()
        with c.redis("h1") as r:
            r.call("SAVE")
        writer = c.writer(rate=RATE, timeout=TIMEOUT, tally=event is restart_cleanly)
        poller = c.poller(period=0.02)
        time.sleep(1)  # HAProxy takes every server for a master until its first checks
        subscriber = c.subscriber(c.target)
        hammer = flood(c) if loaded else None
        if scene in BEFORE:
            BEFORE[scene](c)
        if isinstance(c, Svipd) and scene in ANNOUNCED:
            time.sleep(random.uniform(0, INFO_PERIOD))  # else every run would meet Sentinel's timers at the same point
        calm = now()
        time.sleep(CALM if loaded else LEAD)
        assert subscriber.ended() is None, "the subscriber was cut off before the event"
        note("the event begins: time 0")
        t0 = now()
        event(c)
        if later:
            time.sleep(c.down_after / 1000 + AWAY)
            later(c)
        wait_over(c, writer, t0, "h1" if moves else None)
        assert event is not planned or named(c) != "h1", "the switchover has not taken place"
        if hammer:
            end_process(hammer)
        record = _record(c, way, scene, t0, writer, poller, subscriber)
        return {**record, "timing": timing, "loaded": loaded, "needless": sum(calm < h.start < t0 for h in c.observer.holds(VIP))}


def wait_over(c, writer, t0, old, calm=5):
    """Waits until there is one master and writes have gone on for `calm` seconds, or nothing more is to be expected. old: the host
    that must not be the master any more, if there is one."""
    end = max(now(), t0 + c.down_after / 1000) + GIVE_UP
    settled = now()
    while now() < end and (not old and now() < t0 + WATCH or now() < settled + calm):
        time.sleep(0.5)
        if writer.outage(now() - 1)[0] > 0.5 or not one_master(c) or old and named(c) == old:
            settled = now()


def named(c):
    """Returns the host that a majority of the running Sentinels names, or None."""
    names = [view["addr"] for view in c.views().values()]
    return next((name for name in names if 2 * names.count(name) > len(names)), None)


def one_master(c):
    """No failover is under way: the one Redis that takes writes is the one that a majority names."""
    masters = []
    for name in (n for n in c.nodes if c.running(n, f"redis-{c.instances[0].port}")):
        with contextlib.suppress(OSError, RespError), c.redis(name) as r:
            masters += [name] * (r.call("ROLE")[0] == "master")
    return masters == [named(c)]


def two_holders(holds, since):
    """Seconds in which more than one host had the address."""
    ends = [(h.end if h.end is not None else now(), -1) for h in holds] + [(h.start, 1) for h in holds]
    total, count, last = 0.0, 0, 0.0
    for t, step in sorted(ends):
        if count > 1:
            total += max(0.0, t - max(last, since))
        count, last = count + step, t
    return total


def spans(times, t0):
    """[[from, to]] in ms in which acknowledgements came without a pause."""
    found = []
    for t in times:
        ms = round((t - t0) * 1000, 1)
        if found and ms - found[-1][1] <= SERVED:
            found[-1][1] = ms
        else:
            found.append([ms, ms])
    return found


def outage(writer, t0, end):
    """Returns the longest gap between two acknowledged writes in ms, or None if writes have not resumed."""
    times = [a[2] for a in writer.acks() if a[2] > t0 - 1]
    return round(writer.outage(t0, end)[0] * 1000, 1) if times and end - times[-1] <= 1 else None


def _pause_begins(times, holds, t0):
    """Returns when the old master acknowledged its last write before another host took the address, or None."""
    taken = min((h.start for h in holds if h.start > t0 and h.host != "h1"), default=None)
    return taken and max([t0, *(t for t in times if t < taken)])


def _record(c, way, scene, t0, writer, poller, subscriber):
    end = now()
    times = [a[2] for a in writer.acks() if a[2] > t0 - 1]
    master = named(c)
    new = master and poller.majority_since(c.hosts[master].ip4, t0)
    holds = [] if way in ("haproxy", "redis-py") else c.observer.holds(VIP)
    lost = arrived = None
    gone = []
    with contextlib.suppress(OSError, RespError), c.redis(master or "h1") as r:
        missing = set(writer.missing(r))
        lost = len(missing)
        gone = [a[2] for a in writer.acks() if a[0] in missing]
        arrived = next((a[2] for a in writer.acks() if new and a[1] > new and a[0] not in missing), None)
    told = subscriber.ended()

    def ms(t):
        return t and round((t - t0) * 1000, 1)
    return {
        "bench": "scene", "who": way, "scene": scene,
        "outage": outage(writer, t0, end),
        "waited": ms(_pause_begins(times, holds, t0)) if isinstance(c, Svipd) and scene in ANNOUNCED else None,
        "word": ms(new),
        "after_word": arrived and round((arrived - new) * 1000, 1),
        "two": round(two_holders(holds, t0) * 1000, 1) if way not in ("haproxy", "redis-py") else None,
        "lost": lost, "acked": len(writer.acks()),
        "told": None if told is None or told < t0 else ms(told), "moved": master != "h1",
        "watched": ms(end),
        "served": spans(times, t0), "gone": spans(gone, t0),
        "holds": [[h.host, ms(max(h.start, t0 - 1)), ms(h.end) if h.end else None] for h in holds if not h.end or h.end > t0 - 1],
    }
