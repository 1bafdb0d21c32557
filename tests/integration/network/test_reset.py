# SPDX-License-Identifier: BSD-2-Clause
"""Clients' connections are reset before the addresses go: an idle client hears of the move, and nobody else of anything."""

import contextlib
import json
import os
import re
import resource
import select
import signal
import socket
import time

import pytest
from automatic import firewall
from cluster import HEARTBEAT_PORT, Instance
from connections import PORT, _many, accepting, connected, resets, server, was_reset
from netns import Child, eventually, ip, now, within
from preload import no_asan, preload
from vips import BOTH, OTHER, VIP, VIP6

SOON = 1.0  # a reset takes some milliseconds; a machine that is busy, longer
pytestmark = pytest.mark.ports(PORT)


def planned(c, instance=None):
    """A planned failover away from h1; returns the new holder."""
    if instance is None:
        return c.fail_over("h1")
    c.wait_replicas("h1")
    c.sentinel_failover(instance=instance)
    return c.wait_settled(but=["h1"], instance=instance)


def took(c):
    """How long h1's resets took, in ms, when they are told."""
    found = eventually(lambda: re.search(r"client connections reset, in (\d+) ms", c.hosts["h1"].log()), "it is told")
    return int(found[1])


def gone(c, vip=VIP):
    """When h1's hold ended."""
    return next(h.end for h in c.observer.holds(vip) if h.host == "h1")


@pytest.mark.quick
@pytest.mark.auto_failover_off
def test_an_idle_subscriber_is_reset_in_a_planned_failover(make_cluster, record):
    c = make_cluster(instances=BOTH)
    for name in ("h2", "h3"):  # they get no list of h1's clients, so only h1 can reset them
        firewall(c, name, f"tcp dport {HEARTBEAT_PORT} drop")
    idle = {vip: c.subscriber(vip) for vip in (VIP, VIP6)}
    own = c.subscriber("10.77.0.11")
    planned(c)
    for vip, subscriber in idle.items():
        eventually(subscriber.ended, f"the subscriber of {vip} hears of the move")
        record("reset before the address has gone", (gone(c, vip) - subscriber.ended()) * 1000)
    assert resets(c, "h1") >= 2
    record("time of the resets", took(c))
    assert own.ended() is None, "a connection to the host's own address is none of svipd's"


def test_connections_that_sockets_for_both_families_have_are_reset(make_cluster):
    c = make_cluster(instances=BOTH)
    with contextlib.closing(server(c, "h1", dual=True)) as listener:
        ends = {a: connected(c, listener, a) for a in (VIP, VIP6, "10.77.0.11", "fd77::11")}
        assert ends[VIP][1].getsockname()[0] == f"::ffff:{VIP}"
        planned(c)
        for a in (VIP, VIP6):
            within(SOON, lambda a=a: was_reset(ends[a][0]), f"the connection to {a} is reset")
        assert not was_reset(ends["10.77.0.11"][0]) and not was_reset(ends["fd77::11"][0])
        ends["10.77.0.11"][0].send(b"x")
        assert ends["10.77.0.11"][1].recv(1) == b"x", "it is as it was"
        assert listener.fileno() != -1 and connected(c, listener, "10.77.0.11"), "the listener is as it was"


@pytest.mark.ci
def test_another_instances_connections_are_not_touched(make_cluster):
    first, second = Instance(), Instance("other", 6380, (OTHER,))
    c = make_cluster(instances=[first, second])
    with contextlib.closing(server(c, "h1")) as listener:
        moves, stays = connected(c, listener, VIP), connected(c, listener, OTHER)
        planned(c, first)
        within(SOON, lambda: was_reset(moves[0]), "the one that moved is reset")
        time.sleep(0.5)
        assert not was_reset(stays[0])
        assert c.holders(OTHER) == {"h1"} and resets(c, "h1", second) == 0


@pytest.mark.auto_failover_off
def test_a_stop_resets(cluster):
    idle = cluster.subscriber()
    cluster.stop_svipd("h1")
    within(SOON, idle.ended, "the subscriber hears of it")
    assert "client connections reset" in cluster.hosts["h1"].log()


def test_a_restart_within_the_lease_resets_nothing(make_cluster):
    c = make_cluster(lease=3.0)
    idle = c.subscriber()
    c.end("h1", "svipd", signal.SIGKILL)
    c.start_svipd("h1")
    c.wait_holder("h1")
    time.sleep(0.5)
    assert idle.ended() is None and resets(c, "h1") == 0


@pytest.mark.ci
@pytest.mark.auto_failover_off
def test_a_restarted_svipd_resets_if_the_master_has_moved_meanwhile(make_cluster):
    c = make_cluster(lease=20.0)
    idle = c.subscriber()
    c.wait_replicas("h1")
    c.end("h1", "svipd", signal.SIGUSR2)
    c.sentinel_failover()
    eventually(lambda: c.named() not in ("h1", None), "another master is named")
    c.start_svipd("h1")
    eventually(lambda: "master -> backup" in c.hosts["h1"].log(), "h1 releases")
    assert "resuming the previous process's lease" in c.hosts["h1"].log()
    took(c)
    eventually(idle.ended, "the subscriber hears of the move")


@pytest.mark.auto_failover_off
def test_a_carrier_that_comes_back_finds_the_connections_as_they_were(make_cluster):
    """Without a link no reset would arrive, and the client would wait at a connection that nobody knows."""
    c = make_cluster(down_after=5000)
    c.subscriber()
    ip("link set h1 down", ns=c.switch)
    eventually(lambda: c.instance("h1")["reason"] == "link-down", "the loss is noticed")
    ip("link set h1 up", ns=c.switch)
    c.wait_holder("h1")
    assert resets(c, "h1") == 0
    with c.redis("h1") as r:
        assert r.call("PUBLISH", "quiet", "word") == 1, "the subscriber is still known"


@pytest.mark.parametrize("where", ["file", "block"])
def test_off_leaves_connections_alone(make_cluster, where):
    c = make_cluster(start=False, settings={"reset-connections": '"off"' if where == "file" else '"on"'})
    for name in c.nodes:
        text = c.config()
        c.write_config(name, text if where == "file" else text.replace("interface =", 'reset-connections = "off"\n\tinterface ='))
    c.start()
    c.wait_holder("h1")
    c.wait_peers()
    idle = c.subscriber()
    planned(c)
    time.sleep(1)
    assert idle.ended() is None and resets(c, "h1") == 0
    assert "client connections reset" not in c.hosts["h1"].log()


def test_a_reload_turns_it_on(make_cluster):
    c = make_cluster(settings={"reset-connections": '"off"'})
    idle = c.subscriber()
    for name in c.nodes:
        c.write_config(name, c.config(reset_connections='"on"'))
        assert c.svipctl(name, "reload").returncode == 0
    planned(c)
    eventually(idle.ended, "the subscriber hears of the move")


@pytest.mark.parametrize("fence", ["nftables", "lifetime"])
def test_who_comes_back_at_once_is_not_left_behind(make_cluster, record, fence):
    """With the packet filter nobody who comes back within the very millisecond of his reset is idle at the old host afterwards. Without it
    nothing keeps new connections out between the last look and the removal: a few may be, and are counted here."""
    c, n = make_cluster(settings={"fence": f'"{fence}"'}), 50
    accepting(c, "h1")
    clients = c.add(Child(c.hosts["client"].ns, lambda child: _come_back(child, n)))

    def who(what):
        return {r["n"] for r in clients.fetch() if r["what"] == what}

    eventually(lambda: len(who("there")) == n, "all are connected")
    planned(c)
    eventually(lambda: len(who("back") | who("refused")) == n, "each has been reset")
    assert resets(c, "h1") >= n
    time.sleep(1)
    left = n - len(who("refused"))
    record("of 50 that came back at once, idle at the old host", left)
    assert left == 0 or fence == "lifetime"


def _come_back(child, n):
    """Each connects again as soon as it is reset, until that can't be done any more."""
    poll, clients = select.epoll(), {}

    def connect(i, what):
        try:
            sock = socket.create_connection((VIP, PORT), 0.2 if what == "back" else 5)
        except OSError:
            what = "refused"
        else:
            clients[sock.fileno()] = (i, sock)
            poll.register(sock, select.EPOLLIN)
        child.records.append({"what": what, "n": i, "t": now()})

    for i in range(n):
        connect(i, "there")
    while child.wait(0) is not None:
        for fd, _ in poll.poll(0.02):
            i, sock = clients.pop(fd)
            poll.unregister(fd)
            sock.close()
            connect(i, "back")


def test_the_self_test_proves_it(cluster):
    done = cluster.svipctl("h1", "-j", "check")
    row = next(r for r in json.loads(done.stdout)["checks"] if r["name"] == "sock-destroy")
    assert row["verdict"] == "ok", row


def test_ten_thousand_connections_are_reset_and_the_address_goes_within_the_lease(make_cluster, record):
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    n = min(10000, hard - 100)
    c = make_cluster(lease=2.0)
    accepting(c, "h1")
    clients = c.add(Child(c.hosts["client"].ns, lambda child: _many(child, n)))
    eventually(lambda: any(r["what"] == "there" and r["n"] == n for r in clients.fetch()), f"{n} connections", patience=60)
    planned(c)
    time_of = took(c)
    count = resets(c, "h1")

    def heard():
        return [r["t"] for r in clients.fetch() if r["what"] == "reset"]

    eventually(lambda: len(heard()) >= min(count, n), lambda: f"{count} resets have arrived: {len(heard())}")
    times = heard()
    record("connections reset", count)
    record("time of the resets", time_of)
    assert count >= n or "no time to reset" in c.hosts["h1"].log()
    record("from the first reset to the last", (times[-1] - times[0]) * 1000)
    record("from the first reset to the address's end", (gone(c) - times[0]) * 1000)
    assert time_of < 300 + 700, "what it may, and what a busy machine adds"
    assert gone(c) - times[0] < 2.0, "the lease"


# ---- a kernel without it ----

@pytest.fixture
def without(tmp_path_factory):
    """What is started can't end connections."""
    with preload(tmp_path_factory, "nodestroy")():
        yield


def row_of(c, name="h1"):
    return next(r for r in json.loads(c.svipctl(name, "-j", "check").stdout)["checks"] if r["name"] == "sock-destroy")


@pytest.mark.auto_failover_off
@no_asan
def test_where_the_kernel_cant_redis_ends_its_clients_connections(make_cluster, without, record):
    c = make_cluster(instances=BOTH)
    idle = {vip: c.subscriber(vip) for vip in (VIP, VIP6)}
    own = c.subscriber("10.77.0.11")
    row = row_of(c)
    assert row["verdict"] == "degraded" and "CONFIG_INET_DIAG_DESTROY" in row["remedy"], row
    assert "the local Redis closes client connections instead" in row["detail"], row
    # svipd waits for 20 ms, and a busy machine can keep Redis from the processor for longer.
    with contextlib.suppress(PermissionError):
        os.sched_setscheduler(c.hosts["h1"].procs["redis-6379"].pid, os.SCHED_FIFO, os.sched_param(1))
    planned(c)
    for vip, subscriber in idle.items():
        eventually(subscriber.ended, f"the subscriber of {vip} hears of the move")
        record("ended before the address has gone", (gone(c, vip) - subscriber.ended()) * 1000)
    assert own.ended() is None
    eventually(lambda: resets(c, "h1") >= 2, "both are counted")  # and what other nodes tried as clients
    assert re.search(r"\d client connections closed by the local Redis", c.hosts["h1"].log())
    assert c.instance("h1")["reset_error"] == "Operation not supported"


@no_asan
def test_where_neither_can_it_is_told_and_the_address_moves_all_the_same(make_cluster, without):
    c = make_cluster(start=False)
    password = c.write_key("secret", name="password")
    text = c.config(redis_user='"svipd"', redis_password_file=f'"{password}"')
    for name in c.nodes:
        c.write_config(name, text)
    c.start()
    for name in c.nodes:
        with c.redis(name) as r:
            r.call("ACL", "SETUSER", "svipd", "on", ">secret", "+role", "+client|pause", "+client|unpause", "+auth", "+ping", "+info")
    c.wait_holder("h1")
    idle = c.subscriber()
    eventually(lambda: "Redis can't close them either" in row_of(c)["detail"], lambda: str(row_of(c)))
    assert "client|kill" in row_of(c)["remedy"] and "NOPERM" in row_of(c)["detail"]
    eventually(lambda: "Redis can't close them either" in row_of(c, "h3")["detail"], lambda: str(row_of(c, "h3")))
    with c.redis("h3") as r:
        r.call("ACL", "SETUSER", "svipd", "+client|kill")
    eventually(lambda: "closes client connections instead" in row_of(c, "h3")["detail"], lambda: f"the remedy helps: {row_of(c, 'h3')}")
    planned(c)
    time.sleep(0.5)
    assert idle.ended() is None
    assert "can't be reset: Operation not supported" in c.hosts["h1"].log()
    assert (resets(c, "h1"), c.instance("h1")["reset_error"]) == (0, "Operation not supported")
