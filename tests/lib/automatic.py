# SPDX-License-Identifier: BSD-2-Clause
"""Clusters with auto-failover and Sentinel's default timings, and what their failovers leave behind."""
import json
import re
import signal
import time

import netns
from cluster import Cluster
from netns import eventually

ON = {"auto-failover": '"on"'}
DEFAULTS = {"down_after": 30000, "failover_timeout": 180000, "lease": 2.0, "log_level": "info"}
QUIET = 7  # seconds: the evidence, and the turns of all nodes


def make_automatic(make_cluster, settings=None, **options):
    """A cluster in which every node knows the master's offset, and the replicas have reached it."""
    c = make_cluster(**{**DEFAULTS, **options}, settings={**ON, **(settings or {})})
    for node in c.nodes:
        eventually(lambda: c.instance(node)["master_offset"] is not None, f"{node} knows the master's offset")
    wait_streaming(c)
    return c


def wait_streaming(c):
    """After a synchronisation, the master may hold back its writes until the replica's next acknowledgement, for up to a second."""
    roles = {node: call(c, node, "ROLE") for node in c.nodes if c.running(node, "redis-6379")}
    offset = max(role[1] for role in roles.values() if role[0] == "master")
    for node in (node for node, role in roles.items() if role[0] == "slave" and role[3] == "connected"):
        eventually(lambda: call(c, node, "ROLE")[4] >= offset, f"{node} has reached offset {offset}")


def failovers(c):
    """How many failovers the Sentinels have led."""
    return sum(c.hosts[n].log("sentinel").count("+elected-leader") for n in c.sentinels)


def requests(c, node):
    """(node that asked, trigger), by this node's history."""
    steps = json.loads(c.svipctl(node, "-j", "history").stdout)["steps"]
    return [(c.host_of(s["requested_by"]), s["trigger"]) for s in steps if s["step"] == "auto-failover"]


def causes(c, node):
    return [x["cause"] for x in c.status(node)["causes"]]


def firewall(c, node, rule):
    netns.run(c.hosts[node].ns, "nft", "-f", "-",
              text=f"table inet admin {{\n chain input {{\n type filter hook input priority 0;\n {rule}\n }}\n}}\n")


def call(c, node, *words):
    with c.redis(node) as r:
        return r.call(*words)


def info(c, node):
    return dict(line.split(":", 1) for line in call(c, node, "INFO").splitlines() if ":" in line)


def break_replication(c, node):
    """As after half a password change: the replica keeps its data, and falls behind."""
    call(c, node, "CONFIG", "SET", "masteruser", "nobody")
    call(c, node, "CONFIG", "SET", "masterauth", "outdated")
    call(c, node, "CLIENT", "KILL", "TYPE", "master")


def mend_replication(c, node, password=""):
    call(c, node, "CONFIG", "SET", "masteruser", "")
    call(c, node, "CONFIG", "SET", "masterauth", password)


def priority(c, node):
    return int(call(c, node, "CONFIG", "GET", "replica-priority")[1])


def saved_priority(c, node):
    """The priority with which Redis would start."""
    saved = re.findall(r"^replica-priority (\d+)", (c.hosts[node].dir / "redis-6379.d/redis.conf").read_text(), re.M)
    return int(saved[-1]) if saved else 100


def replaced_on_request(c):
    """Waits until h1 has been replaced, which Sentinel must not have decided by itself. Returns the new holder."""
    new = c.wait_settled(but=["h1"])
    assert failovers(c) == c.requested_failovers() == 1
    return new


def wait_demoted_by_svipd(c, node="h1"):
    """Sentinel would demote it too, 8 s later."""
    assert eventually(lambda: c.demoted_by(node), f"Redis on {node} is demoted")[0] == "svipd", c.demoted_by(node)


def moves_once(c, by, trigger, patience=30):
    new = c.wait_settled(but=["h1"], patience=patience)
    eventually(lambda: requests(c, new) == [(by, trigger)], lambda: f"one request: {requests(c, new)}")
    time.sleep(2)
    assert failovers(c) == c.requested_failovers() == 1 and c.holders() == {new}
    eventually(lambda: "auto-failover: done" in c.hosts[by].log(), "the node that asked sees the outcome")
    return new


def stays(c, seconds=QUIET):
    time.sleep(seconds)
    assert failovers(c) == 0


def assert_nothing_lost(c, writer, master, but=0):
    writer.wait_writing()
    with c.redis(master) as r:
        assert writer.lost(r) <= but


def shut_down(c: Cluster, name: str) -> None:
    assert c.stop_svipd(name, timeout=100) == 0
    for program in "sentinel", "redis-6379":
        c.end(name, program, signal.SIGTERM)
    c.power_off(name)


def wait_sentinel_gives_up(c: Cluster, names: tuple[str, ...]) -> None:
    eventually(
        lambda: any("-failover-abort-no-good-slave" in c.hosts[n].log("sentinel") for n in names),
        "Sentinel finds no replica",
        patience=60,
    )


def wait_priority(c: Cluster, names: tuple[str, ...], value: int) -> None:
    eventually(
        lambda: all(priority(c, name) == value for name in names),
        f"{names} have priority {value}",
        patience=60,
    )
