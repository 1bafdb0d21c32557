# SPDX-License-Identifier: BSD-2-Clause
"""Connections whose destination is translated on the holder: a container's published port (DNAT), the host's own address, REDIRECT. They end with
the hold as others do, though neither the virtual address nor one of this host's sockets may be in them any more."""

import contextlib
import json
import resource
import select
import signal
import socket
import threading
import time

import netns
import pytest
from cluster import Cluster
from connections import PORT as MANY, _accept, _many, was_reset
from handovers import handover
from nat import NAT, SOON, TICK, container, fence_of, publish, wait_fenced
from netns import Child, eventually, inside, now, within
from resp import Resp
from restarts import lease_end
from vips import BOTH, VIP, VIP6

# Ports of the host. "container" is what Docker, Podman and Kubernetes' hostPort make.
TRANSLATED = {"container": 7001, "masqueraded": 7002, "own address": 7003, "redirect": 7004}
PROXY = 7005  # a program of the host's that connects on to the container, as Docker's userland proxy does
REDIS = """
table inet redis {
    chain pre {
        type nat hook prerouting priority -100;
        fib daddr type local tcp dport 6379 dnat ip to 172.17.0.2
        fib daddr type local tcp dport 6379 dnat ip6 to fd17::2
    }
    chain out {
        type nat hook output priority -100;
        ip daddr != 127.0.0.0/8 fib daddr type local tcp dport 6379 dnat ip to 172.17.0.2
    }
}
"""
pytestmark = pytest.mark.ports(f"{{ 7000, 7001, 7002, 7003, 7004, {PROXY}, {MANY} }}")


class Contained(Cluster):
    """Each host's Redis is in a container."""

    def up(self):
        super().up()
        for name in self.nodes:
            publish(self, name, REDIS)

    def start_redis(self, name, instance=None):
        self._redis_lines = f"replica-announce-ip {self.hosts[name].ip4}\nreplica-announce-port 6379\n"
        super().start_redis(name, instance)

    def _spawn(self, host, key, argv, **kw):
        if not key.startswith("redis"):
            super()._spawn(host, key, argv, **kw)
            return
        host.procs[key] = netns.spawn(container(self, host.name), argv, host.dir / f"{key}.log")

    def redis(self, name, port=6379):
        return Resp("127.0.0.1", port, ns=container(self, name)) if port == 6379 else super().redis(name, port)


class Servers:
    """On a host and in its container: they send back what they hear."""

    def __init__(self, c, name):
        self.host = c.hosts[name].ns
        self.near, self.beyond = [], {}  # connections; of the proxy's: the other half
        self.listeners = [self._listen(ns, 7000) for ns in (self.host, container(c, name))]
        self.proxy = self._listen(self.host, PROXY)
        self.running = True
        self.thread = threading.Thread(target=self._run)

    @staticmethod
    def _listen(ns, port):
        with inside(ns):
            return socket.create_server(("::", port), family=socket.AF_INET6, dualstack_ipv6=True)

    def _run(self):
        while self.running:
            for sock in select.select([self.proxy, *self.listeners, *self.near, *self.beyond], [], [], 0.02)[0]:
                if sock in self.listeners:
                    self.near.append(sock.accept()[0])
                elif sock == self.proxy:
                    a = sock.accept()[0]
                    with inside(self.host):
                        b = socket.create_connection(("172.17.0.2", 7000))
                    self.beyond.update({a: b, b: a})
                elif sock in self.near or sock in self.beyond:
                    self._pass_on(sock)

    def _pass_on(self, sock):
        data = b""
        with contextlib.suppress(OSError):
            data = sock.recv(100)
        if data:
            with contextlib.suppress(OSError):
                self.beyond.get(sock, sock).send(data)
            return
        if sock in self.near:
            self.near.remove(sock)
        for end in {sock, self.beyond.pop(sock, sock)}:
            self.beyond.pop(end, None)
            end.close()

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.running = False
        self.thread.join()


def connect(c, address, port):
    """A connection from the client's host, over which something has gone both ways."""
    with inside(c.hosts["client"].ns):
        sock = socket.create_connection((address, port), 3)
    sock.send(b"?")
    assert sock.recv(1) == b"?"
    sock.setblocking(False)
    return sock


def connections(c, ports):
    return {(what, vip): connect(c, vip, port) for what, port in ports.items() for vip in (VIP, VIP6)}


def chat(socks, until):
    """Asks over each again and again: when the last question was asked that had an answer, and who was reset."""
    last, asked, reset = {}, {}, set()
    while now() < until:
        for key in socks.keys() - reset:
            try:
                if key in asked:
                    assert socks[key].recv(1) == b"?"
                    last[key] = asked.pop(key)
                asked[key] = now()
                socks[key].send(b"?")
            except BlockingIOError:
                pass
            except OSError:
                reset.add(key)
        time.sleep(0.002)
    return last, reset


@pytest.mark.ci("SIGKILL")
@pytest.mark.auto_failover_off
@pytest.mark.parametrize("sig", [signal.SIGKILL, signal.SIGSTOP], ids=["SIGKILL", "SIGSTOP"])
def test_nothing_is_answered_after_the_leases_end(make_cluster, sig):
    """Whatever it was translated to, and whatever has become of svipd."""
    c = make_cluster(instances=BOTH)
    publish(c, "h1")
    wait_fenced(c, "h1")
    with Servers(c, "h1"):
        socks = connections(c, {**TRANSLATED, "proxy": PROXY})
        if sig == signal.SIGKILL:
            c.end("h1", "svipd", sig)
        else:
            c.signal("h1", sig)
        end = lease_end(c, "h1")
        last, reset = chat(socks, end + 2.5)  # by then the addresses have gone, too, and the packets are only forwarded
        for key, t in last.items():
            assert end - 0.5 < t < end + TICK, f"{key}: {(t - end) * 1000:.0f} ms after the lease's end"
        # The proxy's sockets, and those that a REDIRECT leads to, have the virtual address itself: nobody may speak for them any more.
        assert {key for key in socks if key[0] not in ("proxy", "redirect")} <= reset, "who goes on is told"
    if sig == signal.SIGSTOP:
        c.signal("h1", signal.SIGCONT)


@pytest.mark.ci
def test_who_only_listens_is_reset_when_the_address_moves(make_cluster, record):
    """On both sides: a server must not keep somebody who has gone. Others go on."""
    c = make_cluster(instances=BOTH)
    publish(c, "h1")
    wait_fenced(c, "h1")
    with Servers(c, "h1") as servers:
        socks = connections(c, {**TRANSLATED, "proxy": PROXY})
        own = connect(c, "10.77.0.11", 7001)
        assert len(servers.near) == len(socks) + 1
        c.wait_replicas("h1")
        c.sentinel_failover()
        eventually(lambda: "h1" not in c.holders(), "h1 lets go", every=0.001)
        gone = now()
        for key, sock in socks.items():
            within(SOON, lambda sock=sock: was_reset(sock), f"{key} hears of the move", every=0.001)
        record("all have heard of it, after the address's end", (now() - gone) * 1000)
        eventually(lambda: len(servers.near) == 1, "the servers hear of it, too")
        own.send(b"!")
        eventually(lambda: own.recv(1) == b"!", "a connection to the host's own address is as it was")
    eventually(lambda: c.instance("h1")["resets"] >= len(socks), "all are counted")


def test_ten_thousand_connections_to_a_container_are_reset(make_cluster, record):
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    n = min(10000, hard - 100)
    c = make_cluster()
    publish(c, "h1", f"add rule inet published pre fib daddr type local tcp dport {MANY} dnat ip to 172.17.0.2")
    wait_fenced(c, "h1")
    eventually(c.add(Child(container(c, "h1"), _accept)).fetch, "it listens")
    clients = c.add(Child(c.hosts["client"].ns, lambda child: _many(child, n)))

    def heard():
        return [r["t"] for r in clients.fetch() if r["what"] == "reset"]

    eventually(lambda: any(r["what"] == "there" and r["n"] == n for r in clients.fetch()), f"{n} connections", patience=60)
    c.wait_replicas("h1")
    c.sentinel_failover()
    eventually(lambda: len(heard()) == n, lambda: f"all are reset: {len(heard())}")
    gone, new = (c.observer.holds(VIP)[0].end, c.wait_settled(but=["h1"]))
    record("the first is reset after the address's end", (min(heard()) - gone) * 1000)
    record("the last", (max(heard()) - gone) * 1000)
    record("nobody has the address", (next(h.start for h in c.observer.holds(VIP) if h.host == new) - gone) * 1000)


def test_connections_are_not_tracked_for_svipds_sake(cluster):
    """Only once somebody else does it, also when he comes later than svipd; and the self-test tells."""
    def row():
        done = cluster.svipctl("h1", "-j", "check")
        return next(r for r in json.loads(done.stdout)["checks"] if r["name"] == "translated")

    def tracked():
        return int(netns.run(cluster.hosts["h1"].ns, "cat", "/proc/sys/net/netfilter/nf_conntrack_count"))

    assert "no address translation" in row()["detail"]
    assert "ct" not in fence_of(cluster, "h1").split() and tracked() == 0
    publish(cluster, "h1")
    wait_fenced(cluster, "h1")
    with Servers(cluster, "h1"):
        sock = connect(cluster, VIP, 7001)
        eventually(lambda: "also blocks NAT connections to the VIP (1 now)" in row()["detail"], row)
        sock.close()
    netns.run(cluster.hosts["h1"].ns, "nft", "flush", "ruleset")
    eventually(lambda: "table inet svipd-test" in netns.run(cluster.hosts["h1"].ns, "nft", "list", "tables"), "made again")
    publish_again = NAT.replace("OWN4", "10.77.0.11").replace("OWN6", "fd77::11")
    netns.run(cluster.hosts["h1"].ns, "nft", "-f", "-", text=publish_again)
    wait_fenced(cluster, "h1")


def test_a_redis_in_a_container_is_handed_over_and_no_write_is_lost(make_cluster, record):
    c = make_cluster(kind=Contained, instances=BOTH)
    for name in c.nodes:
        wait_fenced(c, name)
    writers = [c.writer(), c.writer(VIP6)]
    idle = [c.subscriber(), c.subscriber(VIP6)]
    # A container of another host talks to the address where it is.
    neighbour = {a: Resp(a, 6379, ns=container(c, "h2")) for a in (VIP, VIP6)}
    for _ in range(3):
        assert all(r.call("PING") == "PONG" for r in neighbour.values())
        time.sleep(c.lease / 2)
    for _ in range(2):
        last = c.wait_settled()
        c.wait_sentinels(patience=60)
        c.wait_peers()
        asked = now()
        status, answer = handover(c, last)
        assert (status, answer["ok"]) == (0, True), answer
        new = c.wait_settled(but=[last])
        for writer in writers:
            writer.wait_writing()
            record("outage of a writer", writer.outage(asked)[0] * 1000)
        for client in idle:
            within(SOON, client.ended, "who is subscribed hears of it")
    with c.redis(new) as r:
        assert [w.lost(r) for w in writers] == [0, 0]


def test_a_writer_that_is_cut_off_with_the_old_holder_is_not_served_on(make_cluster):
    c = make_cluster(kind=Contained)
    wait_fenced(c, "h1")
    writer, idle = c.writer(), c.subscriber()
    c.isolate("h1", keep=["client"])
    within(c.bound + 1, lambda: "h1" not in c.holders(), "h1 lets go")
    gone = next(h.end for h in c.observer.holds(VIP) if h.host == "h1")
    within(SOON, idle.ended, "who is subscribed hears of it")
    time.sleep(1)
    assert not [asked for _, asked, _ in writer.acks() if asked > gone + TICK], "answered by whom?"
