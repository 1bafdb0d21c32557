# SPDX-License-Identifier: BSD-2-Clause
"""A virtual address among the host's own: it is never the first one nor a source, takes none of them with it, and leaves no route."""

import fcntl
import json
import re
import signal
import socket
import struct
import subprocess

import netns
import pytest
from cluster import Instance
from netns import eventually, ip, now

SIOCGIFADDR = 0x8915
OWN, VIP = "10.77.0.11", "10.77.0.50"
BEYOND = ("10.77.0.12", "192.0.2.1")  # a neighbour, and who is behind the gateway
GATEWAY = "route replace default via 10.77.0.99 dev eth0"


def inet(c, name="h1", family=4):
    """The addresses of eth0, in the kernel's order: "10.77.0.11/24 global"."""
    links = json.loads(netns.run(c.hosts[name].ns, "ip", "-j", f"-{family}", "addr", "show", "dev", "eth0"))
    return [f"{a['local']}/{a['prefixlen']} {a['scope']}" for link in links for a in link.get("addr_info", [])]


def routes(c, name="h1"):
    """Those of the main table, without what is over: the kernel uses it no more, and lists it for half a minute. Nor the link's own."""
    said = [netns.run(c.hosts[name].ns, "ip", f"-{family}", "route") for family in (4, 6)]
    return sorted(line.strip() for text in said for line in text.splitlines() if "expires -" not in line and "fe80" not in line)


def first_address(c, name="h1"):
    """What scripts take for the host's address: hostname -I, and what ifconfig asks for."""
    with netns.inside(c.hosts[name].ns), socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as s:
        said = fcntl.ioctl(s, SIOCGIFADDR, struct.pack("16sH14x", b"eth0", socket.AF_INET))
    return {netns.run(c.hosts[name].ns, "hostname", "-I").split()[0], socket.inet_ntoa(said[20:24])}


def sources(c, name="h1", to=BEYOND):
    """Where this host's own connections come from."""
    def source(address):
        with netns.inside(c.hosts[name].ns), socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as s:
            s.connect((address, 9))
            return s.getsockname()[0]
    return {source(a) for a in to}


def wide(text):
    """A configuration with the subnet's prefix behind each virtual address."""
    return re.sub(r'"(10\.[0-9.]+5\d)"', r'"\1/24"', re.sub(r'"(fd[0-9a-f]+::5\d)"', r'"\1/64"', text))


def outcome(c, name, *argv):
    """The exit status of a program there, and its last words."""
    with netns.inside(c.hosts[name].ns):
        done = subprocess.run(argv, text=True, capture_output=True, timeout=60)
    return done.returncode, (done.stdout + done.stderr)[-500:]


def test_the_hosts_own_address_stays_the_first_one_and_the_source_whatever_becomes_of_it(make_cluster):
    """As with a restart of the network, or DHCP: both go, and the own one comes back last. Clients notice nothing."""
    c = make_cluster(instances=[Instance(vips=[VIP, "fd77::50"])], lease=3.0, start=False)
    for name in c.nodes:
        ip(GATEWAY, ns=c.hosts[name].ns)
        c.write_config(name, wide(c.config()))
    before = inet(c), inet(c, family=6), routes(c)
    c.start()
    c.wait_holder("h1")
    c.wait_peers()
    writer, subscriber = c.writer(timeout=3), c.subscriber()

    def well():
        return inet(c) == [f"{OWN}/24 global", f"{VIP}/32 global"] and sources(c) == {OWN}

    eventually(well, lambda: f"{inet(c)} {sources(c)}")
    assert first_address(c) == {OWN}
    assert routes(c) == before[2]
    begun = now()
    for _ in range(3):
        ip(f"addr del {VIP}/32 dev eth0", f"addr del {OWN}/24 dev eth0", f"addr add {OWN}/24 dev eth0", GATEWAY, ns=c.hosts["h1"].ns)
        eventually(well, lambda: f"{inet(c)} {sources(c)}")
        assert first_address(c) == {OWN}
    writer.wait_writing()
    assert writer.outage(begun)[0] < 3 and subscriber.ended() is None, c.svipctl("h1", "history").stdout
    c.sentinel_failover(via="h2")
    new = c.wait_settled(but=["h1"])
    eventually(lambda: (inet(c), inet(c, family=6), routes(c)) == before, lambda: f"{inet(c)} {inet(c, family=6)} {routes(c)}")
    assert first_address(c, new) == {c.hosts[new].ip4}


@pytest.mark.auto_failover_off
def test_a_virtual_address_alone_in_its_subnet_has_a_route_until_the_host_has_one(make_cluster):
    c = make_cluster(instances=[Instance(vips=["10.88.0.50", "fd88::50"])], start=False)
    ns = c.hosts["h1"].ns
    for name in c.nodes:
        c.write_config(name, wide(c.config()))
    before = routes(c)
    c.start()
    c.wait_holder("h1")

    def here():
        return [line for line in routes(c) if "88.0.0" in line or "fd88" in line]

    eventually(lambda: len(here()) == 2, lambda: f"{routes(c)}")
    assert sources(c, to=("10.88.0.1",)) == {"10.88.0.50"} and sources(c, to=BEYOND[:1]) == {OWN}
    ip("addr add 10.88.0.11/24 dev eth0", "addr add fd88::11/64 dev eth0 nodad", ns=ns)
    eventually(lambda: len(here()) == 2 and "metric 21474" not in str(here()), lambda: f"{here()}")
    assert sources(c, to=("10.88.0.1",)) == {"10.88.0.11"}
    ip("addr del 10.88.0.11/24 dev eth0", "addr del fd88::11/64 dev eth0", ns=ns)
    eventually(lambda: sources(c, to=("10.88.0.1",)) == {"10.88.0.50"}, "the route is back")
    assert c.stop_svipd("h1") == 0
    eventually(lambda: routes(c) == before, lambda: f"{routes(c)}")


@pytest.mark.ci
def test_a_virtual_address_that_is_removed_takes_none_of_the_hosts_with_it(cluster):
    """Added by hand before the host's own, it is the first one of the subnet. The kernel's default takes the others away with that."""
    c = cluster
    for name, own in (("h1", OWN), ("h2", "10.77.0.12")):
        ns = c.hosts[name].ns
        c.observer.excuse(name, VIP, "by hand")
        knob = "/proc/sys/net/ipv4/conf/eth0/promote_secondaries"
        assert netns.run(ns, "cat", knob).strip() == "0"
        c.signal(name, signal.SIGSTOP)
        ip(f"addr del {own}/24 dev eth0", f"addr add {VIP}/24 dev eth0", f"addr add {own}/24 dev eth0", ns=ns)
        assert f"{own}/24 global" in inet(c, name)
        c.signal(name, signal.SIGCONT)
        eventually(lambda: f"{VIP}/24 global" not in inet(c, name), lambda: f"{inet(c, name)}")
        assert f"{own}/24 global" in inet(c, name)
        assert netns.run(ns, "cat", knob).strip() == "0"


def test_an_interface_is_known_by_any_name_and_can_be_flushed_and_what_silences_it_is_told(make_cluster):
    c = make_cluster(start=False)
    script = c.dir / "notify"
    script.write_text('#!/bin/sh\necho "interface=$SVIPD_INTERFACE"\n')
    script.chmod(0o755)
    c.settings["notify"] = f'"{script}"'
    for name in c.nodes:
        ip("link property add dev eth0 altname lan0", ns=c.hosts[name].ns)
        c.write_config(name, c.config().replace('"eth0"', '"lan0"'))
    c.start()
    c.wait_holder("h1")
    eventually(lambda: "interface=eth0" in c.hosts["h1"].log(), "the script gets the primary name")
    assert "interface=lan0" not in c.hosts["h1"].log()
    ns = c.hosts["h1"].ns
    assert outcome(c, "h1", "ip", "-4", "addr", "flush", "dev", "eth0") == (0, "")
    ip(f"addr add {OWN}/24 dev eth0", ns=ns)
    eventually(lambda: inet(c) == [f"{OWN}/24 global", f"{VIP}/32 global"], lambda: f"{inet(c)}")

    def setting(value):
        netns.run(ns, "sh", "-c", f"echo {value} >/proc/sys/net/ipv4/conf/all/arp_ignore")

    def asked():
        return any(a["t"] > since + 0.5 and a["kind"] == "answer" for a in c.children[0].answers(VIP))

    for value in (3, 2, 1):
        setting(value)
        since = now()
        eventually(asked, f"who asks is answered with arp_ignore = {value}")
    setting(8)
    eventually(lambda: "arp_ignore is 8 now" in c.hosts["h1"].log(), "it is told")
    assert "ARP requests for virtual addresses on lan0" in " ".join(c.svipctl("h1", "check").stdout.split())
