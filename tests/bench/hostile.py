# SPDX-License-Identifier: BSD-2-Clause
"""How soon an address moves while strangers do their worst: members of the control socket's group on every node, and a host of the same
network that floods it with forged heartbeats. Between these are moves that nobody disturbs, so that the machine's noise falls on all
alike."""

import contextlib
import resource
import socket
import struct
import sys
import time

import cost
from cluster import HEARTBEAT_PORT
from netns import end_process, eventually, spawn
from scale import Many, announced

GROUP = "239.192.83.86"


# ---- the attackers; each is a process of its own ----

def connect(path):
    """A connection, or None while the queue is full."""
    sock = socket.socket(socket.AF_UNIX)
    sock.setblocking(False)
    try:
        sock.connect(path)
        return sock
    except OSError:
        sock.close()


def connections(*paths):
    """10,000 at a time, as far as they are let in. Each asks for something, and is made again when svipd closes it."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (10100, 10100))
    socks = [None] * 10000
    while True:
        for i, sock in enumerate(socks):
            try:
                if sock is None:
                    socks[i] = sock = connect(paths[i % len(paths)])
                    if sock:
                        sock.send(b"status\n")
                elif not sock.recv(1 << 16):
                    raise ConnectionError
            except BlockingIOError:
                pass
            except OSError:
                sock.close()
                socks[i] = None


def hurry(*paths):
    """One after the other as quickly as can be: asks, and doesn't wait for the answer."""
    while True:
        for path in paths:
            with contextlib.suppress(OSError), connect(path) or contextlib.nullcontext() as sock:
                if sock:
                    sock.send(b"status\n")


def readers(*paths):
    """Ask for all that is long, and read a byte a second of it."""
    socks = {}
    while True:
        for i in range(20 * len(paths)):
            with contextlib.suppress(BlockingIOError):
                try:
                    if not socks.get(i):
                        socks[i] = connect(paths[i % len(paths)])
                        if socks[i]:
                            socks[i].send(b"events\n" if i % 2 else b"history\n" * 500)
                    elif not socks[i].recv(1):
                        socks.pop(i).close()
                except ConnectionError:
                    socks.pop(i).close()
        time.sleep(1)


def lines(*paths):
    """Megabytes without a line's end."""
    socks, block = {}, b"x" * (1 << 20)
    while True:
        for i in range(20 * len(paths)):
            try:
                socks[i] = socks.get(i) or connect(paths[i % len(paths)])
                if socks[i]:
                    socks[i].send(block)
            except BlockingIOError:
                pass
            except OSError:
                socks.pop(i).close()


def heartbeats(address, *targets, tag=bytes(32), spoof=False):
    """Sends one that this host has heard to each node, as quickly as can be. tag: put in the place of its own; None: its own is kept.
    spoof: from another node's address."""
    ear = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    ear.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    ear.bind((GROUP, HEARTBEAT_PORT))
    ear.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, socket.inet_aton(GROUP) + socket.inet_aton(address))
    heard = ear.recv(2000)
    forged = heard[:-32] + (tag or heard[-32:])
    out = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_RAW)
    udp = struct.pack("!HHHH", HEARTBEAT_PORT, HEARTBEAT_PORT, 8 + len(forged), 0) + forged
    packets = []
    for i, target in enumerate(targets):
        source = targets[i - 1] if spoof else address
        packets.append((struct.pack("!BBHHHBBH4s4s", 0x45, 0, 0, 0, 0, 255, 17, 0, *map(socket.inet_aton, (source, target))) + udp, (target, 0)))
    while True:
        for packet in packets:
            out.sendto(*packet)


def recorded(*hosts):
    heartbeats(*hosts, tag=None)


def spoofed(*hosts):
    heartbeats(*hosts, tag=None, spoof=True)


ATTACKS = {
    None: "nobody",
    connections: "10,000 connections to the control socket",
    hurry: "connections one after the other, without a pause",
    readers: "slow readers of long answers",
    lines: "megabytes without a line's end",
    heartbeats: "forged heartbeats, as many as can be",
    recorded: "true ones, recorded",
    spoofed: "true ones, recorded, from the nodes' own addresses",
}


# An attacker in the network has all of one core, as the interrupts of a real card would; but svipd comes first there, too.
A_CORE = ("sh", "-c", 'echo -20 >/proc/self/autogroup; exec taskset -c 0 nice -n -20 "$@"', "sh")


# ---- the measurement ----

def attack(c, what, *how):
    """Starts an attacker. how: a command that starts one in the network. The local ones have no rights but the socket's group."""
    client, log = c.hosts["client"], c.dir / "attack.log"
    if what in (heartbeats, recorded, spoofed):
        return spawn(client.ns, [*how, sys.executable, __file__, what.__name__, client.ip4, *(c.hosts[n].ip4 for n in c.nodes)], log)
    member = ["setpriv", "--reuid=12345", "--regid=nogroup", "--clear-groups"]
    return spawn(None, [*member, sys.executable, __file__, what.__name__, *(c.hosts[n].socket for n in c.nodes)], log)


def move(c, node, epoch):
    """ms from the second of three Sentinels' word to the first announcement; None: none came."""
    out = c.dir / f"arp{epoch}"
    tap = spawn(c.hosts[node].ns, ["tcpdump", "-ttnli", "eth0", "-Q", "out", "-B", "8192", "arp"], out)
    eventually(lambda: "listening" in out.read_text(), "tcpdump listens")
    word, vip = c.move(node, epoch, 1), c.names[0].vips[0]
    with contextlib.suppress(AssertionError):
        eventually(lambda: announced(out.read_text(), {vip}), "it is announced", every=0.1)
    end_process(tap)
    seen = announced(out.read_text(), {vip})
    return round((seen[vip] - word) * 1000, 2) if seen else None


def measure(runs, write, only=ATTACKS):
    with Many(1, 3) as c:
        c.start()
        eventually(lambda: c.held("h1"), "h1 holds")
        time.sleep(3)
        epoch = 0
        for _ in range(runs):
            for what in only:
                epoch += 1
                node = c.nodes[epoch % 3]
                group = c.hosts[node].procs["svipd"].pid
                attacker = attack(c, what, *A_CORE) if what else None
                time.sleep(0.5)
                before = cost.sample(group)
                ms = move(c, node, epoch)
                spent = cost.between(before, cost.sample(group))
                if attacker:
                    assert attacker.poll() is None, (c.dir / "attack.log").read_text()[-2000:]
                    end_process(attacker)
                write({"bench": "hostile", "attack": ATTACKS[what], "ms": ms, "cpu": round(spent["cpu"], 1)})
                time.sleep(1)


if __name__ == "__main__":
    globals()[sys.argv[1]](*sys.argv[2:])
