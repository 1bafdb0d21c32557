# SPDX-License-Identifier: BSD-2-Clause
"""What clients get at the address, as every node tells it."""

import contextlib
import errno
import shutil
import socket
import sys
import time
from pathlib import Path

import netns
import pytest
from automatic import causes, firewall, make_automatic, stays
from cluster import Instance
from netns import eventually, ip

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


def wait_ready(c):
    for name in c.nodes:
        done = c.svipctl(name, "wait-ready", "60", timeout=80)
        assert done.returncode == 0, done.stdout
        assert c.svipctl(name, "health").returncode == 0


@pytest.mark.ci
@pytest.mark.auto_failover_off
def test_a_probe_through_the_vips_interface_outweighs_the_subnet_of_another(make_cluster):
    vip = "10.200.0.50"
    c = make_cluster(start=False, probe=False, instances=[Instance(vips=[vip])])
    for name in c.nodes:
        ip("link add mgmt type bridge", "link set mgmt up", f"addr add 10.129.0.1{name[1:]}/9 dev mgmt",
           f"route add {vip}/32 dev eth0", ns=c.hosts[name].ns)
    c.start()
    wait_ready(c)
    assert not any("wrong-interface" in causes(c, name) for name in c.nodes)


@pytest.mark.auto_failover_off
def test_a_vip_that_only_clients_may_reach_needs_the_check_off(make_cluster):
    c = make_cluster()
    firewall(c, "h1", f"ip daddr {VIP} ip saddr {{ {c.address('h2')}, {c.address('h3')} }} drop")
    eventually(lambda: "client-check = off" in " ".join(c.svipctl("h1", "status").stdout.split()), c.describe, patience=40)
    for name in c.nodes:
        c.write_config(name, c.config(client_check="off"))
        assert c.svipctl(name, "reload").returncode == 0
    wait_ready(c)


PROXY = """
import pathlib, socket, sys
with socket.create_server(("", 6400)) as s:
    for _ in range(1000):
        with s.accept()[0] as client:
            if client.recv(100) and pathlib.Path(sys.argv[1]).exists():
                client.sendall(b"+PONG\\r\\n")
                client.recv(100)
                print("answered", flush=True)
"""


@pytest.mark.ci
def test_a_proxy_that_hangs_up_on_ping_is_at_fault_only_if_it_has_answered_before(make_cluster):
    c = make_cluster(start=False, settings={"client-check": "6400"})
    answers = c.dir / "answers"
    c._spawn(c.hosts["h1"], "proxy", [sys.executable, "-c", PROXY, str(answers)])
    c.start()
    wait_ready(c)
    assert clients(c, "h1")["reachable"]
    answers.touch()
    eventually(lambda: "answered" in c.hosts["h1"].log("proxy"), "a node gets an answer")
    answers.unlink()
    eventually(lambda: clients(c, "h1")["reachable"] is False, c.describe, patience=30)


@pytest.mark.parametrize("check", [pytest.param("check", marks=pytest.mark.ci), ""], ids=["hangs-up", "retries"])
def test_a_proxy_that_has_never_had_a_backend_is_at_fault(make_cluster, check):
    program = shutil.which("haproxy") or shutil.which("haproxy", path="/usr/sbin")
    if program is None:
        pytest.skip("haproxy is not installed")
    c = make_cluster(start=False, settings={"client-check": "6400"})
    conf = c.dir / "haproxy.cfg"
    conf.write_text(f"global\n maxconn 50\nlisten redis\n bind :6400\n timeout connect 1s\n server local 127.0.0.1:6390 {check}\n")
    c._spawn(c.hosts["h1"], "proxy", [program, "-db", "-f", str(conf)])
    c.start()
    eventually(lambda: all(clients(c, n)["reachable"] is False for n in c.nodes), c.describe, patience=40)
    eventually(lambda: c.svipctl("h1", "health").returncode == 2, c.describe)
    assert "backend" in c.svipctl("h1", "status").stdout
    time.sleep(2)
    assert "outage:" not in c.hosts["h1"].log(), "a proxy that admits only the applications looks the same"
    assert c.holders() == {"h1"}
