# SPDX-License-Identifier: BSD-2-Clause
"""What svipd costs with many instances and nodes, and how soon the addresses of one instance, or of all, move. Three Sentinels that
serve any number of masters (sentinels.c), one real Redis a node; nothing fails: the Sentinels name another node from one moment on."""

import re
import subprocess
import time
from contextlib import suppress

import cost
from cluster import Cluster, Instance
from netns import end_process, eventually, run, spawn
from takeover import compile_helper

SENTINELS = ("s1", "s2", "s3")


class Many(Cluster):
    """A cluster of very many instances, all of the same Redis."""

    def __init__(self, instances, nodes, release=None):
        super().__init__(hosts=nodes, extra=SENTINELS, sentinels=SENTINELS, lease=2.0, log_level="warning", redis="tcp-backlog 4096\n",
                         release=release)
        self.count = instances
        self.names = [Instance(f"m{i}", vips=[f"10.77.{100 + i // 250}.{1 + i % 250}"]) for i in range(instances)]
        self.told = {}

    def start(self):
        self.up()
        self.observer.kill()  # a Python that hears of every renewal costs more than svipd
        helper = compile_helper(self.dir, "sentinels")
        for i, name in enumerate(SENTINELS):
            self.told[name] = subprocess.Popen(["chrt", "-f", "1", "ip", "netns", "exec", self.hosts[name].ns, helper, str(i + 1), str(self.count),
                                                self.address("h1")], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        for name in self.nodes:
            self.start_redis(name)
            subprocess.run(["chrt", "-f", "-p", "1", str(self.hosts[name].procs["redis-6379"].pid)], check=True)
        text = self.config(self.names)
        for name in self.nodes:
            self.write_config(name, text)
            self.start_svipd(name)

    def held(self, node):
        return run(self.hosts[node].ns, "ip", "-o", "-4", "addr", "show", "dev", "eth0").count("inet 10.77.1")

    def move(self, node, epoch, some):
        """Makes the node the master of the first `some` instances. Returns when the second of the three Sentinels was told (seconds of
        the epoch)."""
        with self.redis(node) as r:
            r.call("REPLICAOF", "NO", "ONE")
        for name in self.nodes if some == self.count else ():
            if name != node:
                with self.redis(name) as r:
                    r.call("REPLICAOF", self.address(node), "6379")
        time.sleep(1.5)
        times = []
        for child in self.told.values():
            times.append(time.time())
            child.stdin.write(f"{self.address(node)} {epoch} {some}\n")
            child.stdin.flush()
            assert child.stdout.readline() == "told\n"
        return times[1]

    def round_trip(self, node):
        """ms of the last question to each Sentinel, the slowest."""
        some = re.findall(r'"rtt_ms": ?([\d.]+)', self.svipctl(node, "-j", "sentinels").stdout)
        return max(map(float, some), default=None)

    def close(self):
        for child in self.told.values():
            child.kill()
            child.wait()
        super().close()


def announced(text, known):
    """{address: when its first announcement left}, by tcpdump's lines."""
    found = {}
    for line in text.splitlines():
        # A question about a neighbour, "who-has OTHER tell ADDRESS", is no announcement.
        if m := re.match(r"([\d.]+) ARP, (?:Request who-has ([\d.]+) (?:\(.*\) )?tell \2,|Announcement ([\d.]+)|Reply ([\d.]+) is-at)", line):
            found.setdefault(m[2] or m[3] or m[4], float(m[1]))
    return {a: t for a, t in found.items() if a in known}


def moves(c):
    """One instance from h1 to h2 and back, often, as it may meet a round of polls; then all of them."""
    found = []
    turns = [("h2", 1), ("h1", 1)] * 4 + [(node, c.count) for node in ("h2", "h1", "h2") if c.count > 1]
    for turn, (node, some) in enumerate(turns):
        if turn > 0 and turns[turn - 1][1] > 1:
            time.sleep(12)  # announcements end
        due = {i.vips[0] for i in c.names[:some]}
        out = c.dir / f"arp{turn}"
        tap = spawn(c.hosts[node].ns, ["tcpdump", "-ttnli", "eth0", "-Q", "out", "-B", "8192", "arp"], out)
        eventually(lambda: "listening" in out.read_text(), "tcpdump listens")
        word = c.move(node, turn + 1, some)
        with suppress(AssertionError):
            eventually(lambda: due <= announced(out.read_text(), due).keys(), "all are announced", every=0.2)
        time.sleep(0.5)
        end_process(tap)
        seen = sorted(t - word for t in announced(out.read_text(), due).values())
        found.append({"of": some, "n": len(seen), "first": round(1000 * seen[0], 2) if seen else None,
                      "median": round(1000 * seen[len(seen) // 2], 2) if seen else None,
                      "last": round(1000 * seen[-1], 2) if len(seen) == len(due) else None})
        eventually(lambda: c.held(node) >= some, f"{node} holds {some}")
    return found


def measure(instances, nodes, seconds, release=None):
    """Returns the record of one size. release: the folder of another svipd, of which only the idle cost is measured."""
    with Many(instances, nodes, release) as c:
        c.start()
        eventually(lambda: c.held("h1") >= instances, lambda: f"h1 holds all of {instances}: {c.held('h1')}", patience=60)
        time.sleep(12)  # announcements end
        roles = {"holder": "h1", "backup": "h2"}
        found = cost.watch({role: c.hosts[node].procs["svipd"].pid for role, node in roles.items()}, seconds)
        for role, node in roles.items():
            found[role]["asked"] = c.round_trip(node)
        return {"bench": "scale", "instances": instances, "nodes": nodes, **found, "moves": [] if release else moves(c)}
