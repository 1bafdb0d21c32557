# SPDX-License-Identifier: BSD-2-Clause
"""Changes that the kernel doesn't tell, as the buffer for its notifications is full."""

import contextlib
import json
import signal
import socket
import struct
import time

import netns
import pytest
from announcements import OURS, announced, assert_only_put_back, copies, prober_of, transitions
from netns import eventually, ip, now
from preload import preload
from vips import VIP

RTM_NEWADDR, RTM_DELADDR = 20, 21


def address_message(kind, flags, index, address, prefix=32):
    body = struct.pack("=BBBBI", socket.AF_INET, prefix, 0, 0, index)
    body += struct.pack("=HH", 8, 2) + address + struct.pack("=HH", 8, 1) + address
    return struct.pack("=IHHII", 16 + len(body), kind, 1 | flags, 0, 0) + body


def send_batches(sock, messages, size=100):
    for i in range(0, len(messages), size):
        sock.send(b"".join(messages[i:i + size]))
        with contextlib.suppress(BlockingIOError):  # errors, should there be any
            while True:
                assert not sock.recv(65536, socket.MSG_DONTWAIT)


@pytest.fixture
def make_deaf(make_cluster, tmp_path_factory):
    """As make_cluster; svipd's buffers for the kernel's notifications are small."""
    def make(**options):
        with preload(tmp_path_factory, "small_rcvbuf")():
            return make_cluster(**options)
    return make


def lost(ns):
    """How many notifications about addresses and links the host's programs have lost."""
    sockets = [line.split() for line in netns.run(ns, "cat", "/proc/net/netlink").splitlines()[1:]]
    return sum(int(s[8]) for s in sockets if s[1] == "0" and s[3] != "00000000")


def lose_notifications(c, name, change):
    """Floods a host with changes of addresses, quicker than svipd can read them, and makes one more change near the end.

    change(index of eth0) -> a message. The many addresses make every look at all of them slow. A short stop makes
    sure that the buffer is full; then svipd reads while more is being lost, which the kernel doesn't tell again.
    """
    ns = c.hosts[name].ns
    ip(*(f"link add many{i} up type bridge" for i in range(9)), ns=ns)
    index = {x["ifname"]: x["ifindex"] for x in json.loads(netns.run(ns, "ip", "-j", "link"))}
    with netns.inside(ns):
        sock = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, 0)

    def add(link, number):
        return address_message(RTM_NEWADDR, 0x400 | 0x100, index[f"many{link}"], struct.pack("!I", number))

    with sock:
        send_batches(sock, [add(i % 8, 0x0a500000 + i) for i in range(8000)])
        time.sleep(2)
        flood = []
        for i in range(4500):
            flood += [add(8, 0x0a600000 + i), address_message(RTM_DELADDR, 0, index["many8"], struct.pack("!I", 0x0a600000 + i))]
        before = lost(ns)
        c.signal(name, signal.SIGSTOP)
        send_batches(sock, flood[:1000])
        c.signal(name, signal.SIGCONT)
        send_batches(sock, flood[1000:7000] + [change(index["eth0"])] + flood[7000:])
    assert lost(ns) > before
    eventually(lambda: "netlink: notifications were lost" in c.hosts[name].log(), "svipd has noticed")


def test_an_address_deleted_among_lost_notifications_is_put_back(make_deaf, record):
    c = make_deaf(lease=3.0)
    before = {n: transitions(c, n) for n in c.nodes}
    lose_notifications(c, "h1", lambda eth0: address_message(RTM_DELADDR, 0, eth0, socket.inet_aton(VIP)))
    eventually(lambda: c.holders() == {"h1"} and len(c.observer.moves(VIP)) > 1, lambda: c.describe())
    holds = c.observer.holds(VIP)
    gap = max(b.start - a.end for a, b in zip(holds, holds[1:]))
    record("deleted among lost notifications: gap of the address", gap * 1000)
    assert gap < c.lease + 1, "a renewal puts it back at the latest"
    time.sleep(1)
    assert c.holders() == {"h1"}
    assert_only_put_back(c, before)


@pytest.mark.auto_failover_off
def test_a_copy_added_among_lost_notifications_is_removed(make_deaf):
    c = make_deaf(lease=3.0)
    before = {n: transitions(c, n) for n in c.nodes}
    lose_notifications(c, "h1", lambda eth0: address_message(RTM_NEWADDR, 0x400, eth0, socket.inet_aton(VIP), 24))
    eventually(lambda: copies(c, "h1") == OURS[:1], lambda: f"{copies(c, 'h1')}")
    assert_only_put_back(c, before)


def test_a_link_that_goes_down_among_lost_notifications_is_noticed(make_deaf):
    c = make_deaf(lease=3.0)
    # struct ifinfomsg: IFF_UP taken away
    lose_notifications(c, "h1", lambda eth0: struct.pack("=IHHIIBxHiII", 32, 16, 1, 0, 0, socket.AF_UNSPEC, 0, eth0, 0, 1))
    # Among so many changes the kernel may not tell at once that the address has gone: that is in the log then.
    eventually(lambda: (i := c.instance("h1"))["state"] == "fault" and i["reason"] == "link-down", lambda: c.describe())
    new = c.wait_settled(but=["h1"])
    c.link("h1", True)
    c.wait_peers()
    assert c.holders() == {new}


def test_a_mac_that_changes_among_lost_notifications_is_announced(make_deaf):
    c = make_deaf(lease=3.0)
    mac = "02:77:00:00:01:01"
    prober_of(c).know({mac: "h1"})
    since = now()
    # struct ifinfomsg and IFLA_ADDRESS
    lose_notifications(c, "h1", lambda eth0: struct.pack("=IHHIIBxHiII", 44, 16, 1, 0, 0, socket.AF_UNSPEC, 0, eth0, 0, 0)
                       + struct.pack("=HH", 10, 1) + bytes.fromhex(mac.replace(":", "")) + bytes(2))
    eventually(lambda: any(a["mac"] == mac for a in announced(c, VIP, "h1", since)), "the new MAC is announced")
    assert set(c.observer.moves(VIP)) == {"h1"}  # which may have let go while it was stopped
