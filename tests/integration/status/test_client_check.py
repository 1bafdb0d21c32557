# SPDX-License-Identifier: BSD-2-Clause
"""What clients get at the address, as every node tells it."""

import contextlib
import errno
import socket
from pathlib import Path

import netns
import pytest
from automatic import causes, make_automatic, stays
from netns import eventually

VIP = "10.77.0.50"


def clients(c, name):
    return c.instance(name)["clients"]


def bind(c, name, *more):
    """Redis of this host listens at its own address, and at these."""
    with c.redis(name) as r:
        r.call("CONFIG", "SET", "bind", " ".join([c.address(name), "127.0.0.1", *more]))


@pytest.mark.auto_failover_off
def test_whether_clients_get_there_is_known_on_all_nodes(cluster):
    c = cluster
    eventually(lambda: all(clients(c, n)["reachable"] for n in c.nodes), c.describe)
    eventually(lambda: c.svipctl("h2", "health").returncode == 0, c.describe)
    with c.redis("h1") as r:
        assert r.call("INFO", "stats").count("rejected_connections:0") == 1
    bind(c, "h2")
    eventually(lambda: "if this node held" in c.svipctl("h2", "status").stdout.replace("\n  ", " "), c.describe, patience=25)
    assert c.svipctl("h2", "health").returncode == 1, "a standby that can't serve is a warning"
    bind(c, "h1")
    eventually(lambda: "clients are refused at 10.77.0.50" in c.svipctl("h1", "why").stdout.replace("\n", " "), c.describe, patience=25)
    assert c.svipctl("h1", "health").returncode == 2
    eventually(lambda: not clients(c, "h3")["reachable"], c.describe, patience=30)
    bind(c, "h1", VIP)
    eventually(lambda: clients(c, "h1")["reachable"], c.describe, patience=30)


@pytest.mark.parametrize("rule", ["drop", "reject with tcp reset"])
@pytest.mark.auto_failover_off
def test_a_firewall_on_the_holder_is_seen(cluster, rule):
    c = cluster
    eventually(lambda: all(clients(c, n)["reachable"] for n in c.nodes), c.describe)
    for line in ("add table inet host", "add chain inet host input { type filter hook input priority 0; }",
                 f"add rule inet host input ip daddr {VIP} tcp dport 6379 {rule}"):
        netns.run(c.hosts["h1"].ns, "nft", line)
    eventually(lambda: clients(c, "h1")["reachable"] is False, c.describe, patience=40)
    assert "can't connect to 10.77.0.50 as a client" in c.svipctl("h1", "status").stdout.replace("\n  ", " ")
    eventually(lambda: c.svipctl("h3", "health").returncode == 2, c.describe)
    eventually(lambda: "clients-lost" in c.svipctl("h3", "history", "-v").stdout, "the history has it")
    assert c.holders() == {"h1"}, "nothing is decided by it"


def use_up_ports(c, name, stack):
    """Connects to the VIP until the host has no local port left for that, as an application with a leak does."""
    with netns.inside(c.hosts[name].ns):
        Path("/proc/sys/net/ipv4/ip_local_port_range").write_text("20000 20039")
        for _ in range(41):
            try:
                stack.enter_context(socket.create_connection((VIP, 6379), timeout=5))
            except OSError as error:
                assert error.errno == errno.EADDRNOTAVAIL
                return
    pytest.fail("the ports have not run out")


@pytest.mark.ci
def test_standbys_without_local_ports_do_not_replace_the_master(make_cluster):
    c = make_automatic(make_cluster)
    eventually(lambda: all(clients(c, n)["reachable"] for n in c.nodes), c.describe)
    with contextlib.ExitStack() as stack:
        for name in "h2", "h3":
            use_up_ports(c, name, stack)
        eventually(lambda: clients(c, "h1")["reachable"] is not True, c.describe, patience=30)
        stays(c, 10)
        for name in c.nodes:
            assert clients(c, name)["reachable"] is None and "clients" not in causes(c, name)
        assert "Cannot assign requested address" in c.hosts["h2"].log()
