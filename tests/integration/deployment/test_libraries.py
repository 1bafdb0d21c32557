# SPDX-License-Identifier: BSD-2-Clause
"""Client libraries from Debian and npm when the master moves: the claims and the tables in doc/CLIENTS.md.

Each program in lib/libraries takes an address, "writer" or "subscriber", and options as source code in its language.
It counts up the key, or subscribes to the channel, that is named like its library, and tries again after an error.
A writer prints "ok VALUE" or "error TEXT" for each call. Redis itself tells who is back.
"""

import os
import re
import shutil
import sys
import time

import netns
import pytest
import redis
from automatic import call, info, make_automatic
from cluster import REPO
from netns import eventually, now
from servers import built

pytestmark = [pytest.mark.soak, pytest.mark.skipif(not all(map(shutil.which, ("node", "php", "ruby"))), reason="./bootstrap soak-deps")]

VIP = "10.77.0.50"
HERE = REPO / "tests/lib/libraries"
PROGRAMS = {"redis-py": [sys.executable, HERE / "redis-py.py"], "ioredis": ["node", HERE / "node.js", "ioredis"],
            "node-redis": ["node", HERE / "node.js", "node-redis"], "phpredis": ["php", HERE / "phpredis.php"],
            "ruby-redis": ["ruby", HERE / "ruby-redis.rb"]}


def start(c, library, role, options=""):
    host, key = c.hosts["client"], f"{library}-{role}"
    host.procs[key] = netns.spawn(host.ns, [*PROGRAMS[library], VIP, role, options], host.dir / f"{key}.log",
                                  env={**os.environ, "NODE_PATH": str(built("soak/node_modules"))}, cwd=host.dir)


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
        options = {"redis-py": "socket_keepalive=True, socket_keepalive_options={TCP_KEEPIDLE: 3}",
                   "ioredis": "keepAlive: 3000", "node-redis": "socket: { keepAliveInitialDelay: 3000 }",
                   "phpredis": "Redis::OPT_TCP_KEEPALIVE => 1"}
    else:
        options = {"redis-py": "health_check_interval=1", "phpredis": "Redis::OPT_TCP_KEEPALIVE => 1"}
    for library in options:
        start(c, library, "subscriber", options[library])
    back = back_after_a_power_loss(c, [(library, "subscriber") for library in options], 15)
    assert {library for library, _ in back} == (set(options) if advised else set())


def test_the_socket_timeout_of_redis_py_breaks_an_idle_subscriber(make_cluster):
    c = make_cluster(settings={"auto-failover": "on"})
    start(c, "redis-py", "subscriber", "socket_timeout=1")
    eventually(lambda: "TimeoutError" in c.hosts["client"].log("redis-py-subscriber"), "it fails although Redis is well")


def read_advice():
    """The options that turn resending off, as the page prints them. A library whose cell is empty needs none."""
    section = (REPO / "doc/CLIENTS.md").read_text().split("## A retry can apply a write twice")[1].split("\n## ")[0]
    return {library: re.search(rf"^\|[^|]*\b{library}\b.*\|(.*)\|$", section, re.M)[1].strip(" `")
            for library in PROGRAMS}


def read_replies(c, library, role="writer"):
    """The counter as each call has returned it, or None for an error."""
    log = c.hosts["client"].log(f"{library}-{role}")
    return [int(value) if value else None for value in re.findall(r"^(?:ok (\d+)|error .*)\n", log, re.M)]


def has_counted_twice(c, library):
    """One fault loses at most one reply. So the counter may skip one value, but only where a call has failed."""
    limit = 1
    last = 0
    for value in read_replies(c, library):
        if value is None:
            limit = 2
        elif value > last + limit:
            return True
        else:
            last, limit = value, 1
    return False


def wait_served(c, libraries=PROGRAMS):
    before = {library: len(read_replies(c, library)) for library in libraries}

    def list_waiting():
        return [library for library in libraries if not any(read_replies(c, library)[before[library]:])]
    eventually(lambda: not list_waiting(), lambda: f"{list_waiting()} are served", patience=40)


def start_writers(c, options):
    for library in options:
        start(c, library, "writer", options[library])
    wait_served(c, options)
    time.sleep(3)  # the list of connections is shared


def hand_over(c):
    c.handover("h1")


def crash(c):
    c.kill_redis("h1")


def lose_replies(c):
    """The master's host dies when both replicas have a write of each client whose reply has not arrived."""
    def is_ahead(name, library):
        return int(call(c, name, "GET", library)) > max(filter(None, read_replies(c, library)))
    c.cut("h1", "client", oneway=True)
    time.sleep(0.5)  # the clients print the replies that came before the cut
    eventually(lambda: all(is_ahead(name, library) for name in ("h2", "h3") for library in PROGRAMS),
               "both replicas have the unanswered writes")
    c.power_off("h1")


def find_doubling_libraries(c, options, fault):
    start_writers(c, options)
    fault(c)
    c.wait_settled(but=["h1"], patience=60)
    wait_served(c)
    return {library for library in PROGRAMS if has_counted_twice(c, library)}


@pytest.mark.parametrize("fault", [hand_over, crash, lose_replies])
def test_with_the_printed_options_clients_are_served_again_and_no_write_counts_twice(make_cluster, fault):
    assert find_doubling_libraries(make_automatic(make_cluster), read_advice(), fault) == set()


def test_with_the_defaults_a_write_whose_reply_is_lost_counts_twice(make_cluster):
    doubling = find_doubling_libraries(make_automatic(make_cluster), dict.fromkeys(PROGRAMS, ""), lose_replies)
    assert "ioredis" in doubling and not doubling & {"node-redis", "phpredis"}
    assert ("redis-py" in doubling) == (redis.VERSION >= (6,))
    # ruby-redis 5 gives up before the new master is there.
    if netns.run(None, "ruby", "-rredis", "-e", "print Redis::VERSION").startswith("4."):
        assert "ruby-redis" in doubling


@pytest.mark.auto_failover_off
def test_phpredis_stays_disconnected_without_a_new_connect(make_cluster):
    c, once = make_cluster(down_after=30000), ("phpredis", "writer-connecting-once")
    start(c, *once)
    start_writers(c, {"phpredis": ""})
    eventually(lambda: any(read_replies(c, *once)), "it is served")
    # phpredis does reconnect after a call that has lost its reply, so Redis must die between two calls.
    client = c.hosts["client"]
    (client.dir / "hold").touch()
    eventually(lambda: "held" in client.log("-".join(once)), "it has no call under way")
    c.kill_redis("h1")
    (client.dir / "hold").unlink()
    eventually(lambda: read_replies(c, *once).count(None) >= 3, "its own attempts to reconnect have failed")
    c.start_redis("h1")
    wait_served(c, ["phpredis"])
    before = len(read_replies(c, *once))
    eventually(lambda: len(read_replies(c, *once)) >= before + 20, "it makes further calls")
    assert not any(read_replies(c, *once)[before:])


def test_node_redis_survives_uncaught_rejections_only_with_a_handler(make_cluster):
    c, bare, handled = make_automatic(make_cluster), "careless-writer", "careless-writer-with-handler"
    client = c.hosts["client"]
    for role in bare, handled:
        start(c, "node-redis", role)
    eventually(lambda: all(any(read_replies(c, "node-redis", role)) for role in (bare, handled)), "both are served")
    call(c, "h1", "CLIENT", "PAUSE", 60000, "WRITE")
    eventually(lambda: int(info(c, "h1")["blocked_clients"]) >= 2, "both wait for a reply")
    crash(c)
    c.wait_settled(but=["h1"], patience=60)
    eventually(lambda: client.procs[f"node-redis-{bare}"].poll() is not None, "the one without a handler ends")
    del client.procs[f"node-redis-{bare}"]  # Its end is expected.
    eventually(lambda: None in (replies := read_replies(c, "node-redis", handled)) and replies[-1],
               "the other is served again after an error", patience=40)


def test_a_timeout_frees_writers_that_tickles_miss(make_cluster):
    """Their requests are acknowledged but not answered when the host dies, so TCP has nothing to send again."""
    # node-redis would also pass without its option, because it has a keepalive by default.
    timeouts = {"redis-py": "socket_timeout=3", "ioredis": "socketTimeout: 3000",
                "node-redis": "socket: { keepAliveInitialDelay: 3000 }", "phpredis": "Redis::OPT_READ_TIMEOUT => 3"}
    c, advice = make_automatic(make_cluster, {"reset-connections": "off"}), read_advice()
    start_writers(c, {library: f"{timeout}, {advice[library]}" for library, timeout in timeouts.items()})
    call(c, "h1", "CLIENT", "PAUSE", 60000, "WRITE")
    eventually(lambda: int(info(c, "h1")["blocked_clients"]) >= len(timeouts), "the writers wait")
    time.sleep(0.5)  # longer than a delayed ACK
    c.power_off("h1")
    c.wait_settled(but=["h1"], patience=60)
    wait_served(c, timeouts)
