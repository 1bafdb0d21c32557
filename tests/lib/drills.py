# SPDX-License-Identifier: BSD-2-Clause
"""Steps that several tests play on other kernels and kinds of interface. They make no claim about speed, because they run in an emulator."""

import contextlib
import signal

from netns import eventually, ip, now
from resp import Resp


def wait_ready(c, name):
    done = c.svipctl(name, "wait-ready", "60", timeout=90)
    assert done.returncode == 0, done.stdout + done.stderr


def hand_over(c, holder, writer):
    """A handover loses no write and resets an idle client. Returns the new holder."""
    wait_ready(c, holder)
    idle, since = c.subscriber(), now()
    writer.wait_writing()
    c.handover(holder)
    new = c.wait_settled(but=[holder])
    writer.wait_writing()
    eventually(idle.ended, "the idle client is reset")
    with c.redis(new) as r:
        assert writer.missing(r, since) == []
    return new


def serves(c, name):
    """Whether a client gets an answer if it sends its packets for the VIP to this host."""
    vip, ns = c.all_vips()[0], c.hosts["client"].ns
    ip(f"neigh replace {vip} lladdr {c.hosts[name].mac} dev eth0 nud permanent", ns=ns)
    try:
        with Resp(vip, 6379, ns=ns, timeout=1) as r:
            return r.call("PING") == "PONG"
    except OSError:
        return False
    finally:
        ip(f"neigh del {vip} dev eth0", ns=ns)


@contextlib.contextmanager
def fenced(c, holder):
    """In this block, the holder's lease has ended but it has kept the address, so that only the packet filter silences it. The cluster's
    prober reports any answer. Every svipd is frozen, because a new holder's announcement would make a bond forget the VIP."""
    vip = c.all_vips()[0]
    assert serves(c, holder)
    for name in c.nodes:
        c.signal(name, signal.SIGSTOP)
    ip(f"addr replace {vip} dev eth0 valid_lft 60 preferred_lft 0 {'nodad' if ':' in vip else ''}", ns=c.hosts[holder].ns)
    eventually(lambda: not c.holders(), "the lease ends")
    yield
    assert not serves(c, holder)
    assert f" {vip}/" in ip("addr show dev eth0", ns=c.hosts[holder].ns)
    for name in c.nodes:
        c.signal(name, signal.SIGCONT)
    c.wait_settled()
