# SPDX-License-Identifier: BSD-2-Clause
"""What the list of client connections costs the holder: tests/bench/run scan [SECONDS [CONNECTIONS...]], as root, with
$SVIPD and $SVIPCTL.

Each namespace gets a TCP table of its own (Linux 6.1), so the figures leave out the clients' sockets and other programs'."""

import os
import signal
import socket
import struct
import sys
import time
from pathlib import Path

import netns
from cluster import Cluster

EACH = 5000  # connections for each process, which has both ends
BUCKETS = 262144  # the kernel's choice for 16 to 32 GB


def hold(c, port, n):
    """Forks a process that keeps n idle connections to the VIP. Returns its pid once they are open."""
    ready, tell = os.pipe()
    pid = os.fork()
    if pid != 0:
        os.close(tell)
        assert os.read(ready, 1), "the connections are open"
        os.close(ready)
        return pid
    try:
        with netns.inside(c.hosts["h1"].ns):
            listener = socket.create_server(("", port))
        ends = []
        with netns.inside(c.hosts["client"].ns):
            for _ in range(n):
                client = socket.create_connection((c.instances[0].vips[0], port))
                client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                ends += [client, listener.accept()[0]]
        os.write(tell, b".")
        signal.pause()
    finally:
        os._exit(0)


def control_ms(c):
    """CPU time of the holder's control process and its supervisor."""
    tasks = [Path("/proc", pid) for pid in netns.run(None, "ip", "netns", "pids", c.hosts["h1"].ns).split()]
    return sum(int((t / "schedstat").read_text().split()[0]) for t in tasks
               if t.exists() and (t / "comm").read_text() == "svipd-office\n") / 1e6


def main(seconds=30, *counts):
    if os.readlink("/proc/self/ns/net") == os.readlink(f"/proc/{os.getppid()}/ns/net"):
        os.execvp("unshare", ["unshare", "-n", sys.executable, *sys.argv])
    Path("/proc/sys/net/ipv4/tcp_child_ehash_entries").write_text(str(BUCKETS))
    holders, have = [], 0
    with Cluster(lease=5.0, down_after=30000) as c:
        try:
            c.ports = "all"
            c.start()
            c.wait_holder("h1")
            for count in counts or (0, 1000, 10000, 100000):
                while have < count:
                    n = min(EACH, count - have)
                    holders.append(hold(c, 7000 + len(holders), n))
                    have += n
                time.sleep(3)
                before = control_ms(c)
                time.sleep(seconds)
                print(f"{count} connections: {(control_ms(c) - before) / seconds / 10:.2f} % of a core", flush=True)
        finally:
            for pid in holders:
                os.kill(pid, signal.SIGKILL)
                os.waitpid(pid, 0)


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
