# SPDX-License-Identifier: BSD-2-Clause
"""Idle TCP connections, and whether they have been reset."""

import contextlib
import errno
import select
import socket

from netns import PATIENCE, Child, eventually, inside, now
from vips import VIP

PORT = 7777
SHARED = 3.0  # a list is sent within a second; on a busy machine, later
TOLD = 5.0    # within the first three rounds


def server(c, name, dual=False, backlog=64):
    """A listener on all addresses of a host; dual: one socket for IPv4 and IPv6."""
    with inside(c.hosts[name].ns):
        return socket.create_server(("::" if dual else "", PORT), family=socket.AF_INET6 if dual else socket.AF_INET,
                                    backlog=backlog, dualstack_ipv6=dual)


def connected(c, listener, address):
    """An idle connection from the client's host, and the listener's end of it."""
    with inside(c.hosts["client"].ns):
        client = socket.create_connection((address, PORT), 3)
    near, _ = listener.accept()
    client.setblocking(False)
    return client, near


def was_reset(sock):
    """True: by a reset. False: it is idle and alive."""
    try:
        data = sock.recv(1)
    except BlockingIOError:
        return False
    except OSError as error:
        return error.errno == errno.ECONNRESET
    raise AssertionError(f"neither reset nor alive: {data!r}")


def resets(c, name, instance=None):
    return c.instance(name, instance)["resets"]


def _many(child, n):
    """That many idle connections; notes how many are there, and when each was reset."""
    poll, socks, told = select.epoll(), [], 0
    while child.wait(0) is not None:
        while len(socks) < n and len(socks) < told + 500:
            with contextlib.suppress(OSError):
                socks.append(socket.create_connection((VIP, PORT), 3))
                poll.register(socks[-1], select.EPOLLIN)
        if len(socks) > told:
            told = len(socks)
            child.records.append({"what": "there", "n": told, "t": now()})
        for fd, _ in poll.poll(0.02):
            poll.unregister(fd)
            child.records.append({"what": "reset", "t": now()})


def accepting(c, name):
    """A program that accepts at all addresses of a host, and waits."""
    eventually(c.add(Child(c.hosts[name].ns, _accept)).fetch, "it listens")


def _accept(child):
    """Accepts, and keeps what it gets."""
    listener, socks = socket.create_server(("", PORT), backlog=4096), []
    listener.setblocking(False)
    child.watch(listener)
    child.records.append({"what": "listens", "t": now()})
    while (ready := child.wait()) is not None:
        with contextlib.suppress(BlockingIOError):
            while ready:
                socks.append(listener.accept()[0])


def idle(c, address=VIP, host="client", port=6379):
    with inside(c.hosts[host].ns):
        sock = socket.create_connection((address, port), 3)
    sock.setblocking(False)
    return sock


def wait_reset(*socks, patience=PATIENCE):
    for sock in socks:
        eventually(lambda sock=sock: was_reset(sock), f"{sock} is reset", patience=patience)
