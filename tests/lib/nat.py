# SPDX-License-Identifier: BSD-2-Clause
"""A container behind a published port."""

import netns
from netns import eventually, ip

SOON = 1.0   # a reset takes some milliseconds; a machine that is busy, longer
TICK = 0.02  # of the packet filter's clock
NAT = """
table inet published {
    chain pre {
        type nat hook prerouting priority -100;
        fib daddr type local tcp dport { 7001, 7002 } dnat ip to 172.17.0.2:7000
        fib daddr type local tcp dport { 7001, 7002 } dnat ip6 to [fd17::2]:7000
        ip daddr 10.77.0.50 tcp dport 7003 dnat ip to OWN4:7000
        ip6 daddr fd77::50 tcp dport 7003 dnat ip6 to [OWN6]:7000
        tcp dport 7004 redirect to :7000
    }
    chain post {
        type nat hook postrouting priority 100;
        oifname "docker0" meta l4proto tcp ct original proto-dst 7002 masquerade
        iifname "docker0" oifname != "docker0" masquerade
    }
}
"""


def container(c, name):
    return c.hosts[name].ns + "c"


def publish(c, name, more=""):
    """A container on that host, as a namespace behind an interface of its own, and its published ports."""
    host, ns = c.hosts[name], container(c, name)
    netns.add_namespaces(ns)
    for n in (host.ns, ns):
        netns.run(n, "sysctl", "-qw", "net.ipv6.conf.default.accept_dad=0")
    ip(f"link add docker0 type veth peer name eth0 netns {ns}", "link set docker0 up", "addr add 172.17.0.1/24 dev docker0",
       "addr add fd17::1/64 dev docker0 nodad", ns=host.ns)
    ip("link set lo up", "link set eth0 up", "addr add 172.17.0.2/24 dev eth0", "addr add fd17::2/64 dev eth0 nodad",
       "route add default via 172.17.0.1", "route add default via fd17::1", ns=ns)
    netns.run(host.ns, "sysctl", "-qw", "net.ipv4.ip_forward=1", "net.ipv6.conf.all.forwarding=1")
    netns.run(host.ns, "nft", "-f", "-", text=NAT.replace("OWN4", host.ip4).replace("OWN6", host.ip6) + more)


def fence_of(c, name):
    return netns.run(c.hosts[name].ns, "nft", "list", "table", "inet", "svipd-test")


def wait_fenced(c, name):
    eventually(lambda: "ct status" in fence_of(c, name), "svipd has seen that connections are tracked")
