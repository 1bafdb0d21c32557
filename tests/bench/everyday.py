# SPDX-License-Identifier: BSD-2-Clause
"""Plays the events of "What happens when" in doc/FAILOVER.md on real servers, and records what follows. It does not
know what should follow: everyday_table.py compares the records with the page."""

import random
import re
import signal
import time
from pathlib import Path
from typing import Any, Callable, NamedTuple

import logs
import moves
import scenes
from automatic import call, firewall, info
from cluster import HEARTBEAT_PORT
from everyday_hosts import Booted, Hosts, SmallDisk, Tuned
from netns import now, run
from observer import Writer
from ways import VIP

CLUSTERS = 8  # at most so many run at a time, so that the waits are not those of an overloaded machine
RATE = 50     # writes a second: few, so that most of a load is spent on the keys of add_slow_data()
ABSENT = 20   # seconds for which both standbys are off
SETTLED = 15  # seconds for which a standing fault has lasted when the event comes


def type_on_master(command: str) -> Callable[[Booted], str]:
    return lambda c: c.servers["h1"].sh(command)


def break_replication(c: Hosts) -> None:
    scenes.fall_behind(c)
    time.sleep(SETTLED)


def block_heartbeats(c: Hosts) -> None:
    firewall(c, "h1", f"udp dport {HEARTBEAT_PORT} drop")
    time.sleep(SETTLED)


def cut_briefly(c: Hosts) -> None:
    """The kernel ends the cut, because on a busy machine a second run of nft would come after the lease's end."""
    run(c.switch, "nft", "-f", "-", text="""
        table bridge brief {
            set ports { type ifname; flags timeout; elements = { h1 timeout 1s }; }
            chain forward { type filter hook forward priority 0; iifname @ports drop; oifname @ports drop; }
        }
        """)


def fill_disk(c: SmallDisk) -> None:
    """Without an append-only file, nothing happens until the next snapshot."""
    c.fill_disk()
    if info(c, "h1")["aof_enabled"] == "0":
        call(c, "h1", "BGSAVE")


def lose_standbys(c: Hosts) -> None:
    for name in ("h2", "h3"):
        lost = c.power_off(name)
    time.sleep(max(0, lost + ABSENT - now()))
    for name in ("h2", "h3"):
        c.boot(name)


class Event(NamedTuple):
    title: str  # the first cell of its row
    play: Callable[[Any], object]
    hosts: type[Hosts] = Hosts
    prepare: Callable[[Any], None] | None = None
    redis: str = ""  # further lines of redis.conf
    data: Callable[[Any], None] | None = lambda c: scenes.add_slow_data(c, RATE)


EVENTS = {
    "handover": Event("You run `svipctl handover`", lambda c: c.handover("h1")),
    "reboot": Event("You reboot the host", lambda c: c.servers["h1"].reboot(), Booted),
    "svipd-restart": Event("You restart svipd", type_on_master("systemctl restart svipd"), Booted),
    "svipd-stop": Event("You stop svipd while no replica is in sync", type_on_master("systemctl stop svipd"), Booted,
                        break_replication),
    "redis-restart": Event("You restart Redis, which saves for 3 s and loads for 3 s",
                           type_on_master("systemctl restart redis-server"), Booted),
    "kill": Event("Redis is killed, and stays down", scenes.kill),
    "kill-restart-small": Event("A small Redis with `appendonly` is killed, and is back at once", scenes.restart,
                                redis="appendonly yes\n", data=None),
    "kill-restart": Event("Redis without `appendonly` is killed, and is back at once",
                          type_on_master("systemctl kill -s KILL redis-server"), Booted, redis="appendonly no\n"),
    "kill-unheard": Event("Redis is killed while heartbeats are blocked", scenes.kill, prepare=block_heartbeats),
    "segfault": Event("Redis crashes with 1 GB", scenes.segfault, data=scenes.fill_memory),
    "hang": Event("Redis hangs", lambda c: c.signal("h1", signal.SIGSTOP, "redis-6379")),
    "power": Event("The host loses power", scenes.power),
    "cut": Event("Its network fails for 1 s", cut_briefly),
    "partition": Event("It is cut off from the standbys, but not from clients", lambda c: c.cut("h1", ["h2", "h3"])),
    "disk-full": Event("Its disk is full", fill_disk, SmallDisk),
    "svipd-crash-restart": Event("svipd is killed, and systemd restarts it",
                                 type_on_master("systemctl kill -s KILL svipd"), Booted),
    "svipd-crash": Event("svipd is killed, and stays down", scenes.manager_kill),
    "standby": Event("One standby dies", lambda c: c.power_off("h3")),
    "standbys": Event(f"Both standbys are off for {ABSENT} s", lose_standbys),
    "sentinels": Event("Two Sentinels stop", scenes.sentinels_down),
}
# The recommended settings of Redis' unit change these events, so there systemd restarts Redis after the signal.
SIGNALS = {"segfault": "SEGV", "kill-restart-small": "KILL"}


def choose_event(name: str, kind: str) -> Event:
    if kind != "recommended" or name not in SIGNALS:
        return EVENTS[name]
    command = f"systemctl kill --kill-who=main -s {SIGNALS[name]} redis-server"
    # `tune` leaves Redis with its snapshots, unless the event itself asks for the append-only file.
    redis = "appendonly no\n" + EVENTS[name].redis
    return EVENTS[name]._replace(hosts=Tuned, play=type_on_master(command), redis=redis)


def record_outcome(c: Hosts, writer: Writer, t0: float) -> dict[str, Any]:
    """Times are in ms. `action` is in the words of the page, and `released` is when the first hold ended.
    `lost_span` is the time in which the lost writes were made, because a busy machine lowers the client's rate."""
    outage = scenes.outage(writer, t0, now())
    master = scenes.named(c)
    with c.redis(master) as redis:
        missing = set(writer.missing(redis))
    lost = [answered for number, _, answered in writer.acks() if number in missing]
    log = "".join(c.hosts[name].log() for name in c.nodes)
    released = min((hold.end - t0 for hold in c.observer.holds(VIP) if hold.end and hold.end > t0), default=None)
    if c.requested_failovers():
        action = "Hands over" if "the replicas have all acknowledged writes" in log else "Fails over"
    elif master != "h1":
        action = "Waits for Sentinel"
    else:
        action = "Keeps the VIP" if released is None else "Releases the VIP"
    return {"action": action, "triggers": sorted(set(re.findall(r"requested a failover: trigger=([a-z-]+)", log))),
            "released": released and round(released * 1000), "outage": outage, "lost": len(lost),
            "lost_span": round((lost[-1] - lost[0]) * 1000 + 1000 / RATE) if lost else 0,
            "problems": c.problems()}


def play_event(name: str, kind: str, setting: str, folder: Path) -> dict[str, Any]:
    """Returns the record of one run, whose logs are kept in the folder."""
    event = choose_event(name, kind)
    with event.hosts(kind, setting, event.redis) as c, logs.kept(c, folder) as note:
        try:
            c.start()
            # svipd disconnects the replicas while it checks a Redis that has just started, so a write could get NOREPLICAS.
            c.wait_holder("h1", 60)
            c.wait_replicas("h1", 60)
            if event.data:
                event.data(c)
            assert moves.wait_ready(c) == "h1", "the master has moved before the event"
            time.sleep(random.uniform(0, scenes.INFO_PERIOD))  # so that each run meets Sentinel's timers elsewhere
            writer = c.writer(rate=RATE, timeout=scenes.TIMEOUT, tally=True, realtime=1)
            if event.prepare:
                event.prepare(c)
            time.sleep(scenes.LEAD)
            note("the event begins: time 0")
            t0 = now()
            event.play(c)
            scenes.wait_over(c, writer, t0, None)
        finally:
            c.collect_logs()
        return {"bench": "everyday", "event": name, "hosts": kind, "setting": setting, "logs": folder.name,
                **record_outcome(c, writer, t0)}
