# SPDX-License-Identifier: BSD-2-Clause
"""Client libraries from Debian and npm when the master's host loses power: the claim and the table in doc/CLIENTS.md.

Each program in lib/libraries takes an address, "writer" or "subscriber", and options as JSON. It counts up the key, or subscribes to the
channel, that is named like its library, and tries again after an error. Redis itself tells who is back.
"""

import json
import os
import shutil
import socket
import sys
import time

import netns
import pytest
from cluster import REPO
from netns import eventually, now
from servers import built

pytestmark = [pytest.mark.soak, pytest.mark.skipif(not all(map(shutil.which, ("node", "php", "ruby"))), reason="./bootstrap soak-deps")]

VIP = "10.77.0.50"
HERE = REPO / "tests/lib/libraries"
PROGRAMS = {"redis-py": [sys.executable, HERE / "redis-py.py"], "ioredis": ["node", HERE / "node.js", "ioredis"],
            "node-redis": ["node", HERE / "node.js", "node-redis"], "phpredis": ["php", HERE / "phpredis.php"],
            "ruby-redis": ["ruby", HERE / "ruby-redis.rb"]}


def start(c, library, role, options=None):
    host, key = c.hosts["client"], f"{library}-{role}"
    host.procs[key] = netns.spawn(host.ns, [*PROGRAMS[library], VIP, role, json.dumps(options or {})], host.dir / f"{key}.log",
                                  env={**os.environ, "NODE_PATH": str(built("soak/node_modules"))})


def progress(c, name):
    with c.redis(name) as r:
        return {(library, role): int(r.call("GET", library) or 0) if role == "writer" else r.call("PUBSUB", "NUMSUB", library)[1]
                for library in PROGRAMS for role in ("writer", "subscriber")}


def back_after_a_power_loss(c, clients, patience):
    """Seconds from the new holder's VIP, for each (library, role) that comes back."""
    eventually(lambda: all(progress(c, "h1")[client] for client in clients), lambda: progress(c, "h1"), patience=60)
    time.sleep(3)  # the list of connections is shared
    c.power_off("h1")
    time.sleep(0.5)
    before = {name: progress(c, name) for name in ("h2", "h3")}
    new = c.wait_settled(but=["h1"], patience=60)
    since, back = c.observer.holds(VIP)[-1].start, {}
    while len(back) < len(clients) and now() < since + patience:
        for client, count in progress(c, new).items():
            if count > before[new][client]:
                back.setdefault(client, now() - since)
        time.sleep(0.05)
    return back


def test_all_come_back_with_their_defaults(make_cluster, record):
    c = make_cluster(lease=2.0, down_after=30000, settings={"auto-failover": "on"})
    clients = [(library, role) for library in PROGRAMS for role in ("writer", "subscriber")]
    for client in clients:
        start(c, *client)
    back = back_after_a_power_loss(c, clients, 20)
    for client, seconds in back.items():
        record(f"VIP until the {client[1]} of {client[0]} is back", seconds * 1000)
    assert set(back) == set(clients) and max(back.values()) < 5, back


@pytest.mark.parametrize("advised", [True, False], ids=["as advised", "settings that only look right"])
def test_subscribers_that_tickles_miss_need_a_keepalive(make_cluster, advised):
    c = make_cluster(lease=2.0, down_after=30000, settings={"auto-failover": "on", "reset-connections": "off"})
    if advised:
        netns.run(c.hosts["client"].ns, "sysctl", "-qw", "net.ipv4.tcp_keepalive_time=5", "net.ipv4.tcp_keepalive_intvl=2")
        options = {"redis-py": {"socket_keepalive": True, "socket_keepalive_options": [(socket.TCP_KEEPIDLE, 3)]},
                   "ioredis": {"keepAlive": 3000}, "node-redis": {"socket": {"keepAliveInitialDelay": 3000}},
                   "phpredis": {"OPT_TCP_KEEPALIVE": 1}}
    else:
        options = {"redis-py": {"health_check_interval": 1}, "phpredis": {"OPT_TCP_KEEPALIVE": 1}}
    for library in options:
        start(c, library, "subscriber", options[library])
    back = back_after_a_power_loss(c, [(library, "subscriber") for library in options], 15)
    assert {library for library, _ in back} == (set(options) if advised else set())


def test_the_socket_timeout_of_redis_py_breaks_an_idle_subscriber(make_cluster):
    c = make_cluster(settings={"auto-failover": "on"})
    start(c, "redis-py", "subscriber", {"socket_timeout": 1})
    eventually(lambda: "TimeoutError" in c.hosts["client"].log("redis-py-subscriber"), "it fails although Redis is well")
