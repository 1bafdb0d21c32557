# SPDX-License-Identifier: BSD-2-Clause
"""Who connects in the moment between two holders: told at once that nobody is there, by the old one's own address."""

import contextlib
import errno
import os
import select
import socket
import statistics
import struct
import threading
import time

import netns
import pytest
from cluster import Instance
from fakesentinel import Fickle
from netns import Child, eventually, ip, now
from observer import set_receive_buffer

VIP, VIP6 = "10.77.0.50", "fd77::50"
BOTH = [Instance(vips=(VIP, VIP6))]
PORT = 7000  # of Listener: Redis doesn't accept while it is promoted, and a full backlog is silent, too
MOVES = int(os.environ.get("SVIP_MOVES", "2"))
RESET = struct.pack("ii", 1, 0)  # SO_LINGER: no TIME_WAIT, there would be too many
pytestmark = pytest.mark.ports(PORT)


# ---- what leaves a host ----

class Tap:
    """What a host's eth0 sends, as dicts with t and

    error    "host unreachable" in text, from, to: addresses; about: that of the quoted packet's target; mac: where it goes
    source   an IP packet or ARP or ND from this address
    """

    def __init__(self, host):
        self._child = Child(host.ns, lambda child: _tap(child, bytes.fromhex(host.mac.replace(":", ""))), realtime=20)
        self._child.fetch()  # it listens

    def errors(self, since=0.0):
        return [r for r in self._child.fetch() if "error" in r and r["t"] > since]

    def sources(self, since):
        return {r["source"] for r in self._child.fetch() if "source" in r and r["t"] > since}

    def kill(self):
        self._child.kill()


def _text(address):
    return socket.inet_ntop(socket.AF_INET if len(address) == 4 else socket.AF_INET6, address)


def _read(frame):
    kind = frame[12:14]
    if kind == b"\x08\x06":
        return {"source": _text(frame[28:32])}
    if kind == b"\x08\x00":
        if frame[14] == 0x45 and frame[23] == 1 and frame[34] == 3:
            return {"error": f"{frame[34]}/{frame[35]}", "from": _text(frame[26:30]), "to": _text(frame[30:34]),
                    "about": _text(frame[58:62]), "mac": frame[:6].hex(":")}
        return {"source": _text(frame[26:30])}
    if kind == b"\x86\xdd":
        if frame[20] == 58 and frame[54] == 1:
            return {"error": f"{frame[54]}/{frame[55]}", "from": _text(frame[22:38]), "to": _text(frame[38:54]),
                    "about": _text(frame[86:102]), "mac": frame[:6].hex(":")}
        return {"source": _text(frame[22:38])}
    return None


def _tap(child, own):
    sock = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(3))
    set_receive_buffer(sock, 16 << 20)
    sock.bind(("eth0", 3))
    sock.setblocking(False)
    child.watch(sock)
    while child.wait() is not None:
        with contextlib.suppress(OSError):  # nothing more; ENETDOWN
            while True:
                frame = sock.recv(256)
                record = _read(frame) if frame[6:12] == own else None
                if record:
                    child.records.append({"t": now(), **record})


# ---- who accepts, and who connects ----

class Listener:
    """Accepts whatever comes to a host, and lets go of it."""

    def __init__(self, host):
        netns.run(host.ns, "sysctl", "-qw", "net.core.somaxconn=65535")
        self._child = Child(host.ns, _listen)
        self._child.fetch()

    def kill(self):
        self._child.kill()


def _listen(child):
    sock = socket.create_server(("::", PORT), family=socket.AF_INET6, backlog=65535, dualstack_ipv6=True)
    sock.setblocking(False)
    child.watch(sock)
    while child.wait() is not None:
        with contextlib.suppress(OSError):
            while True:
                sock.accept()[0].close()


class Connector:
    """Connects again and again, a new connection each time, some 3000 times a second; {"t", "took", "error"} of failures, of what took
    longer than 5 ms, and of one in 50 ms."""

    def __init__(self, ns, vip):
        self._child = Child(ns, lambda child: _connect_again(child, vip))

    def tries(self, since=0.0):
        return [r for r in self._child.fetch() if r["t"] > since]

    def wait_connected(self):
        start = now()
        eventually(lambda: any(not r["error"] for r in self.tries(start)), "somebody can connect")

    def kill(self):
        self._child.kill()


def _socket(vip):
    sock = socket.socket(socket.AF_INET6 if ":" in vip else socket.AF_INET)
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, RESET)
    return sock


def _connect_again(child, vip):  # in a thread of its own: connect() has to block
    def loop():
        said = 0
        while True:
            sock, start, error = _socket(vip), now(), 0
            try:
                sock.connect((vip, PORT))
            except OSError as e:
                error = e.errno
            took = now() - start
            sock.close()
            if error or took > 0.005 or start - said > 0.05:
                said = start
                child.records.append({"t": start, "took": took, "error": error})
            time.sleep(0.0002)  # else it takes a core

    threading.Thread(target=loop, daemon=True).start()
    while child.wait() is not None:
        pass


def connect_all(ns, vips, seconds):
    """Connections to all of these at once; returns [(errno or 0 or None: not ended, seconds)]."""
    with netns.inside(ns):
        socks = [_socket(vip) for vip in vips]
    poll, began, ended = select.poll(), {}, {}
    for sock, vip in zip(socks, vips):
        sock.setblocking(False)
        began[sock.fileno()] = now()
        rc = sock.connect_ex((vip, PORT))
        if rc not in (0, errno.EINPROGRESS):
            ended[sock.fileno()] = rc, 0.0
        poll.register(sock, select.POLLOUT)
    limit = now() + seconds
    by_fd = {s.fileno(): s for s in socks}
    while len(ended) < len(socks) and now() < limit:
        for fd, _ in poll.poll(20):
            poll.unregister(fd)
            ended.setdefault(fd, (by_fd[fd].getsockopt(socket.SOL_SOCKET, socket.SO_ERROR), now() - began[fd]))
    results = [ended.get(s.fileno(), (None, seconds)) for s in socks]
    for sock in socks:
        sock.close()
    return results


def warm(c, name):
    """The client's caches have the virtual addresses at this host, whatever they hear."""
    ip(*(f"neigh replace {vip} lladdr {c.hosts[name].mac} dev eth0 nud permanent" for vip in (VIP, VIP6)),
       ns=c.hosts["client"].ns)


def alone(make_cluster, settings=None, **options):
    """One host, which holds as long as its Sentinel runs; nobody else could take over."""
    settings = {"on-quorum-loss": '"release"', **(settings or {})}
    c = make_cluster(start=False, probe=False, hosts=1, instances=BOTH, settings=settings, **options)
    c.start()
    c.wait_holder("h1")
    return listening(c)


def listening(c):
    """Every host accepts; the client believes the addresses at h1."""
    for name in c.nodes:
        c.add(Listener(c.hosts[name]))
    warm(c, "h1")
    return c


def wait_gone(c, name, since):
    """When the host let go of both addresses."""
    def ends():
        found = [h.end for vip in (VIP, VIP6) for h in c.observer.holds(vip) if h.host == name and h.end and h.end > since]
        return max(found) if len(found) == 2 else None
    end = eventually(ends, f"{name} lets go", every=0.002)
    # What the observer knows of the packet filter's clock may be some milliseconds early.
    eventually(lambda: not c.instance(name)["holding"], f"svipd on {name} says so, too", every=0.002)
    return end


@pytest.mark.ci
@pytest.mark.parametrize("fence", ["nftables", "lifetime"])
def test_who_connects_after_the_drop_is_told_at_once_by_the_own_address(make_cluster, record, fence):
    c = alone(make_cluster, settings={"fence": f'"{fence}"'})
    tap, client, h1 = c.add(Tap(c.hosts["h1"])), c.hosts["client"], c.hosts["h1"]
    since = now()
    c.end("h1", "sentinel")  # svipd goes on, and tells those who have to try twice
    gone = wait_gone(c, "h1", since)
    for vip in (VIP, VIP6):
        (error, took), = connect_all(client.ns, [vip], 5)
        assert error == errno.EHOSTUNREACH, (vip, error and os.strerror(error))
        record(f"connect() until told, IPv{6 if ':' in vip else 4}", took * 1000)
    errors = tap.errors(gone)
    assert {(e["error"], e["from"], e["to"], e["about"], e["mac"]) for e in errors} == {
        ("3/1", h1.ip4, client.ip4, VIP, client.mac), ("1/3", h1.ip6, client.ip6, VIP6, client.mac)}
    assert not tap.sources(gone) & {VIP, VIP6}, "nothing in their name"


def test_five_hundred_at_once_are_all_told(make_cluster, record):
    c = alone(make_cluster)
    tap, since = c.add(Tap(c.hosts["h1"])), now()
    c.end("h1", "sentinel")  # svipd goes on, and tells those who have to try twice
    gone = wait_gone(c, "h1", since)
    results = connect_all(c.hosts["client"].ns, [VIP, VIP6] * 250, 5)
    assert {error for error, _ in results} == {errno.EHOSTUNREACH}
    record("500 connect() at once, the slowest", max(took for _, took in results) * 1000)
    assert not tap.sources(gone) & {VIP, VIP6}


def test_no_more_than_two_thousand_a_second_are_told(make_cluster):
    c = make_cluster(start=False, probe=False, hosts=1, instances=BOTH, settings={"on-quorum-loss": '"release"'})
    c.start()
    c.wait_holder("h1")
    warm(c, "h1")
    tap, client, since = c.add(Tap(c.hosts["h1"])), c.hosts["client"], now()
    c.end("h1", "sentinel")  # nobody names it any more
    gone = wait_gone(c, "h1", since)
    while now() < gone + 2.5:
        connect_all(client.ns, [VIP] * 300, 0.05)
    assert len(tap.errors(gone)) <= 2000 * (1 + int(now() - gone))
    time.sleep(1)
    assert connect_all(client.ns, [VIP], 5)[0][0] == errno.EHOSTUNREACH, "another second"


def test_who_does_not_hold_is_silent_and_so_is_who_held_eleven_seconds_ago(make_cluster):
    c = make_cluster(probe=False, instances=BOTH)
    tap1, tap2 = c.add(Tap(c.hosts["h1"])), c.add(Tap(c.hosts["h2"]))
    client = listening(c).hosts["client"]
    warm(c, "h2")
    assert {e for e, _ in connect_all(client.ns, [VIP, VIP6], 0.4)} == {None}
    warm(c, "h1")
    assert {e for e, _ in connect_all(client.ns, [VIP, VIP6], 5)} == {0}, "the holder"
    since = now()
    c.sentinel_failover(via="h2")
    gone = wait_gone(c, "h1", since)
    for after in 0, 6:
        time.sleep(max(0, gone + after - now()))
        # On a busy machine it may be the second attempt of connect(2) that is answered.
        assert {e for e, _ in connect_all(client.ns, [VIP, VIP6], 5)} == {errno.EHOSTUNREACH}, after
    time.sleep(max(0, gone + 11 - now()))
    assert {e for e, _ in connect_all(client.ns, [VIP, VIP6], 0.4)} == {None}
    assert not tap2.errors() and len(tap1.errors()) >= 4
    assert not tap1.sources(gone) & {VIP, VIP6}


def test_who_holds_again_serves_at_once_and_says_nothing(make_cluster):
    c = alone(make_cluster)
    tap, client = c.add(Tap(c.hosts["h1"])), c.hosts["client"]
    since = now()
    c.link("h1", False)
    wait_gone(c, "h1", since)
    c.link("h1", True)
    c.wait_holder("h1")

    def silent():
        again = now()
        assert {e for e, _ in connect_all(client.ns, [VIP, VIP6] * 50, 5)} == {0}
        time.sleep(0.05)  # answers come a little later
        return not tap.errors(again)
    # For a moment svipd can't know which of the SYNs it hears came before the addresses. A connection that is there ignores the answer.
    assert any(silent() for _ in range(3))


def test_no_connect_hangs_while_a_host_loses_and_takes_the_addresses_again(make_cluster):
    """Linux makes the route of a new IPv6 address when a worker has the time: nobody may hear of it before."""
    c = make_cluster(start=False, probe=False, hosts=1, extra=["s1"], sentinels=["s1"], instances=BOTH, lease=0.5)
    c.start_redis("h1")
    c.add(Fickle(c.hosts["s1"].ns, "mymaster", [c.address("h1"), "10.77.0.200"], 4))
    c.start_svipd("h1")
    c.add(Listener(c.hosts["h1"]))
    warm(c, "h1")
    connectors = [c.add(Connector(c.hosts["client"].ns, vip)) for vip in (VIP, VIP6)]
    eventually(lambda: len(c.observer.moves(VIP)) > 20, lambda: c.describe(), every=0.5, patience=60)
    for connector in connectors:
        tries = connector.tries()
        assert {t["error"] for t in tries} == {0, errno.EHOSTUNREACH}
        took = sorted(t["took"] for t in tries)
        assert took[-4] < 0.8 and took[-1] < 3.5, "a few may have been kept from the processor, as below"


@pytest.mark.parametrize("vip", [VIP, VIP6], ids=["IPv4", "IPv6"])
def test_no_connect_hangs_across_planned_failovers(make_cluster, record, vip):
    c = make_cluster(probe=False, instances=BOTH, failover_timeout=4000)
    for name in c.nodes:
        c.add(Listener(c.hosts[name]))
    connectors = [c.add(Connector(c.hosts["client"].ns, vip)) for _ in range(2)]
    holder, longest = "h1", []
    for _ in range(MOVES):
        for connector in connectors:
            connector.wait_connected()
        since = now()
        new = c.fail_over(holder)
        for connector in connectors:
            connector.wait_connected()
        tries = [t for connector in connectors for t in connector.tries(since)]
        longest.append(max(t["took"] for t in tries))
        record("longest connect()", longest[-1] * 1000)
        record("told EHOSTUNREACH", sum(t["error"] == errno.EHOSTUNREACH for t in tries))
        c.wait_replicas(new, patience=90)
        holder = new
    # Who is kept from the processor in the midst of connect() doesn't hear that nobody is there, and tries again after a second.
    assert statistics.median_low(longest) < 0.2 and max(longest) < 1.5, longest


def test_a_client_on_the_old_holders_own_host_gets_to_the_new_one(make_cluster):
    """It connects from the virtual address itself, again at once, and that goes just then."""
    c = make_cluster(probe=False, instances=BOTH, failover_timeout=4000)
    for name in c.nodes:
        c.add(Listener(c.hosts[name]))
    connectors = [c.add(Connector(c.hosts["h1"].ns, vip)) for vip in (VIP, VIP6) * 4]
    for connector in connectors:
        connector.wait_connected()
    c.fail_over("h1")
    for connector in connectors:
        connector.wait_connected()
