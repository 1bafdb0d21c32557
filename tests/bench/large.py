# SPDX-License-Identifier: BSD-2-Clause
"""A large and busy cluster: much data on each host, an append-only file, and redis-benchmark. One cluster is filled once, and then
goes through all scenes."""

import contextlib
import os
import threading
import time
import traceback

import logs
import scenes
from automatic import call, info
from netns import end_process, eventually, now, spawn
from ways import SYNC_DELAY, VIP, WAYS, Svipd

OF = ("svipd", "keepalived", "redis-py")
VALUE = 1000    # bytes, of the keys that fill the cluster
BATCH = 5000    # of these keys in one script
WARM = 3        # seconds of load before each event
PATIENCE = 150  # seconds for a rewrite or a synchronisation
# With Redis's default buffers a replica could never catch up under this load. Rewrites happen only where a scene asks for one.
# Attempts to compress the random values would take most of the time of every snapshot.
REDIS = "repl-backlog-size 256mb\nclient-output-buffer-limit replica 2gb 0 0\nauto-aof-rewrite-percentage 0\nrdbcompression no\n"
FILL = "for i = ARGV[1], ARGV[1] + ARGV[2] - 1 do redis.call('SET', 'fill:' .. i, ARGV[3]) end"


def fill(c, megabytes):
    with c.redis("h1") as r:
        r.sock.settimeout(PATIENCE)
        for first in range(0, megabytes * 10**6 // VALUE, BATCH):
            r.call("EVAL", FILL, 0, first, BATCH, os.urandom(VALUE))
            r.call("WAIT", 2, 0)


@contextlib.contextmanager
def flood(c):
    """Runs redis-benchmark at the VIP, or at the master that the Sentinels name if there is none. It starts again when it has ended
    with an error, and when the Sentinels name another master."""
    over = threading.Event()

    def supervise():
        client = c.hosts["client"]
        while not over.wait(0.1):
            master = scenes.named(c)
            address = VIP if c.manager else c.address(master or "h1")
            process = spawn(client.ns, ["redis-benchmark", "-h", address, *"-l --csv -t set -n 1000000000 -c 20 -P 16 -d 100 -r 100000".split()],
                            client.dir / "redis-benchmark.log")
            while not over.wait(0.25) and process.poll() is None and scenes.named(c) in (master, None):
                pass
            end_process(process)
    thread = threading.Thread(target=supervise, daemon=True)
    thread.start()
    try:
        yield
    finally:
        over.set()
        thread.join()


def write_rate(c, master, wait):
    """Returns the commands a second that the master has carried out during wait()."""
    def count():
        return now(), int(info(c, master)["total_commands_processed"])
    t, before = count()
    wait()
    u, after = count()
    return round((after - before) / (u - t))


def running(c):
    return [name for name in c.nodes if c.running(name, "redis-6379")]


def wait_quiet(c, master):
    """Waits until all replicas have caught up, and no Redis rewrites its file."""
    def quiet():
        with c.redis(master) as r:
            r.call("SET", "mark", 1)
            if r.call("WAIT", len(running(c)) - 1, 1000) < len(running(c)) - 1:
                return False
        return all(info(c, name)[key] == "0" for name in running(c) for key in ("aof_rewrite_in_progress", "aof_rewrite_scheduled"))
    eventually(quiet, "all replicas have caught up, and no rewrite runs", patience=PATIENCE, every=0.3)


def rewrite(c, master):
    def over():
        found = info(c, master)
        return found["aof_rewrite_in_progress"] == found["aof_rewrite_scheduled"] == "0" and found
    call(c, master, "BGREWRITEAOF")
    assert eventually(over, "the rewrite ends", patience=PATIENCE, every=0.3)["aof_last_bgrewrite_status"] == "ok", "the rewrite has failed"


def resync(c, master):
    """Lasts until the replica has loaded the master's snapshot."""
    before, replica = int(info(c, master)["sync_full"]), next(name for name in c.nodes if name != master)
    scenes.restart_empty(c, replica, SYNC_DELAY)
    eventually(lambda: info(c, replica)["master_link_status"] == "up", f"{replica} is synchronised", patience=PATIENCE, every=0.3)
    assert int(info(c, master)["sync_full"]) > before, "there was no full synchronisation"


# name -> (event, title, whether the master must move). The Redis that was killed stays down, so these two come last.
SCENES = {
    "rewrite": (rewrite, "the master rewrites its AOF", False),
    "resync": (resync, "a replica is synchronised in full", False),
    "planned": (scenes.planned, "planned switchover", True),
    "kill": (lambda c, master: c.kill_redis(master), "Redis is killed", True),
    "power": (lambda c, master: c.power_off(master), "power loss", True),
}


def play(c, scene, note):
    """Returns the figures of one scene. The rate is that during the event if the master must stay, else that before it."""
    event, _, moves = SCENES[scene]
    old = eventually(lambda: scenes.one_master(c) and scenes.named(c), "there is one master", patience=60)
    wait_quiet(c, old)
    c.wait_sentinels()
    epoch, writer = c.epoch(), c.writer(rate=scenes.RATE, timeout=scenes.TIMEOUT)
    with contextlib.ExitStack() as stack:
        stack.callback(writer.kill)
        stack.enter_context(flood(c))
        time.sleep(1)
        rate = write_rate(c, old, lambda: time.sleep(WARM))
        assert rate > 2 * scenes.RATE, f"redis-benchmark does not write: {rate} commands a second"
        note(f"{scene} begins; the master is {old}")
        t0 = now()
        if moves:
            event(c, old)
            scenes.wait_over(c, writer, t0, old, calm=3)
        else:
            rate = write_rate(c, old, lambda: event(c, old))
        end, new = now(), scenes.named(c)
        outage = scenes.outage(writer, t0, end)
        after = write_rate(c, new, lambda: time.sleep(1))
        with c.redis(new) as r:
            r.sock.settimeout(20)
            lost = writer.lost(r)
        note(f"{scene} is over; the master is {new}")
    changes = [t for hold in c.observer.holds(VIP) for t in (hold.start, hold.end) if t and t > t0]
    return {"outage": outage, "lost": lost, "rate": rate, "rate_after": after, "seconds": round(end - t0, 1),
            "moved": new != old or c.epoch() != epoch, "vip_moved": bool(changes) if c.manager else None}


def fault(c, scene, found):
    """Returns what must not have happened in a scene, or None."""
    if not SCENES[scene][2] and (found["moved"] or found["vip_moved"]):
        return "the master or the VIP has moved, though nothing had failed"
    if SCENES[scene][2] and not found["moved"]:
        return "the master has not moved"
    if isinstance(c, Svipd) and scene in ("rewrite", "resync", "planned") and found["lost"]:
        return f"{found['lost']} acknowledged writes were lost"
    return None


def measure(way, megabytes, write, folder):
    """Hands a record for each scene to write(). A scene that fails does not keep the next from being tried."""
    with WAYS[way](aof=True, redis=REDIS) as c, logs.kept(c, folder) as note:
        c.start()
        note("filling")
        fill(c, megabytes)
        for scene in SCENES:
            try:
                found = play(c, scene, note)
                write({"bench": "large", "who": way, "scene": scene, "megabytes": megabytes, **found})
                error = fault(c, scene, found)
            except Exception:
                error = traceback.format_exc()
            if error:
                write({"bench": "error", "error": f"{scene}: {error}"})
        if isinstance(c, Svipd):
            assert not c.problems(), c.problems()
