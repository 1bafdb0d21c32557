# SPDX-License-Identifier: BSD-2-Clause
"""Behind load balancers: the fenced port, and passthrough balancers, for which the VIP is local on every host."""

import signal
import socket
import subprocess
import time

import netns
import pytest
from automatic import call, firewall
from balancer import FRONT, VIP, VIP6, Fronted, fronted
from cluster import REPO, Instance, program
from netns import eventually, ip, now
from prose import unwrap_prose
from resp import Resp


def connect(c, address, port=FRONT, source="client"):
    return Resp(address, port, ns=c.hosts[source].ns, timeout=2)


def gets(c, address, port=FRONT, source="client"):
    """What a new client gets."""
    try:
        with connect(c, address, port, source) as r:
            return r.call("PING")
    except ConnectionRefusedError:
        return "refused"
    except OSError:
        return "nothing"


def only_at(c, holder, port=FRONT):
    """The port works there and is refused elsewhere: in both families, from outside and from the host itself."""
    def found():
        return {(n, a, s): gets(c, a, port, s) for n in c.nodes for a in (c.hosts[n].ip4, c.hosts[n].ip6) for s in ("client", n)}
    eventually(lambda: all(got == ("PONG" if n == holder else "refused") for (n, *_), got in found().items()),
               lambda: f"only {holder} serves: {found()}", every=0.2)


def test_the_fenced_port_follows_a_handover_and_resets_idle_clients(make_cluster):
    c = fronted(make_cluster, lease=2.0, down_after=3000)
    netns.run(c.hosts["h2"].ns, "sysctl", "-qw", "net.ipv4.ip_forward=1")  # a standby must not pass clients on
    ip(f"route add {VIP} via {c.address('h1')}", ns=c.hosts["h2"].ns)
    only_at(c, "h1")
    idle = c.subscriber(c.address("h1"), FRONT)
    eventually(idle.subscribed, "it has subscribed")
    c.handover("h1")
    only_at(c, c.wait_settled(but=["h1"]))
    assert idle.ended()


@pytest.mark.ci
def test_the_fenced_port_closes_with_the_lease_of_a_frozen_svipd(make_cluster):
    c = fronted(make_cluster)
    old = [connect(c, a, source=s) for a in (c.hosts["h1"].ip4, c.hosts["h1"].ip6) for s in ("client", "h1")]
    assert all(r.call("PING") == "PONG" for r in old)
    c.signal("h1", signal.SIGSTOP)
    time.sleep(c.lease + 0.1)
    for r in old:
        with pytest.raises(ConnectionResetError):
            r.call("SET", "late", "1")
    only_at(c, None)
    with c.redis("h1") as r:
        assert r.call("GET", "late") is None
    c.signal("h1", signal.SIGCONT)
    only_at(c, "h1")


def test_a_master_that_is_cut_off_takes_no_write_at_the_fenced_port_after_its_lease(make_cluster, record):
    c = fronted(make_cluster, settings={"hold-writes": "off"})  # Only the fence stops the writes.
    front, direct = (c.writer(c.address("h1"), port, rate=50, timeout=0.5) for port in (FRONT, 6379))
    c.cut("h1", ["h2", "h3"])
    cut = now()
    only_at(c, c.wait_settled(but=["h1"]))
    direct.wait_writing()  # the old master itself goes on
    last = front.acks()[-1][1] - cut
    record("last write at the fenced port after the cut", 1000 * last)
    assert last < c.lease + 0.06


def test_the_fenced_port_survives_a_restart_a_reload_and_a_flushed_ruleset(make_cluster):
    c = fronted(make_cluster, lease=4.0, down_after=5000)
    ns = c.hosts["h1"].ns
    with connect(c, c.address("h1")) as r:
        assert r.call("PING") == "PONG"
        c.end("h1", "svipd", signal.SIGUSR2)
        assert r.call("PING") == "PONG"
        c.start_svipd("h1")
        assert r.call("PING") == "PONG"
        assert c.svipctl("h1", "reload").returncode == 0
        assert r.call("PING") == "PONG"
    netns.run(ns, "nft", "-c", "-f", "-", text=netns.run(ns, "nft", "list", "ruleset"))  # a saved copy is valid
    for name in c.nodes:
        netns.run(c.hosts[name].ns, "nft", "flush", "ruleset")
    only_at(c, "h1")
    for c.port in (FRONT + 1, None):
        for name in c.nodes:
            c.write_config(name)
            assert c.svipctl(name, "reload").returncode == 0
        only_at(c, None)
        only_at(c, "h1" if c.port else None, FRONT + 1)
    assert c.observer.moves(VIP) == ["h1"]


@pytest.mark.parametrize("port, settings, says", [
    (6379, {}, 'is also the Redis port of vip "mymaster"'),
    (26379, {}, "is also a Sentinel's port"),
    (8386, {}, "is also the port of svipd's peers"),
    (9478, {"metrics_listen": '"0.0.0.0:9478"'}, "is also the port of metrics-listen"),
    (70000, {}, "is not a whole number from 1 to 65535"),
    (FRONT, {"fence": "lifetime"}, "needs nftables"),
    (None, {"fence": "lifetime", "fence_action": "reset"}, "needs nftables"),
])
def test_a_setting_that_cannot_work_is_refused(make_cluster, port, settings, says):
    c = make_cluster(kind=Fronted, probe=False, start=False)
    c.port = port
    with netns.inside(c.hosts["h1"].ns):
        done = subprocess.run([program("svipd"), "-t", "-f", c.write_config("h1", c.config(**settings))],
                              capture_output=True, text=True, timeout=10)
    assert done.returncode != 0 and says in done.stdout + done.stderr


# ---- passthrough ----

def passthrough(make_cluster, agent, **options):
    """The client sends the VIPs' packets to h1. agent: a route makes them local on every host."""
    c = make_cluster(probe=False, start=False, instances=[Instance(vips=(VIP, VIP6))], **options)
    ip(f"route add {VIP} via {c.hosts['h1'].ip4}", f"route add {VIP6} via {c.hosts['h1'].ip6}", ns=c.hosts["client"].ns)
    for name in c.nodes if agent else ():
        ip(*(f"route add local {vip} dev eth0 proto 66" for vip in (VIP, VIP6)), ns=c.hosts[name].ns)
    c.start()
    c.wait_holder("h1")
    c.wait_peers()
    return c


@pytest.mark.auto_failover_off
@pytest.mark.parametrize("action, agent", [("reset", True), ("reset", False), ("drop", True)])
def test_old_connections_are_reset_after_the_lease_only_if_asked_for(make_cluster, action, agent):
    c = passthrough(make_cluster, agent, settings={"fence-action": action})
    soon, late = ([connect(c, vip, 6379) for vip in (VIP, VIP6)] for _ in range(2))
    assert all(r.call("PING") == "PONG" for r in soon + late)
    ns = c.hosts["h1"].ns
    netns.run(ns, "nft", "-c", "-f", "-", text=netns.run(ns, "nft", "list", "ruleset"))
    c.end("h1", "svipd")
    time.sleep(c.lease + 0.1)
    for clients in (soon, late):
        for r in clients:
            with pytest.raises(ConnectionResetError if action == "reset" else socket.timeout):
                r.call("SET", "late", "1")
        eventually(lambda: "10.99." not in netns.run(ns, "ip", "addr") and VIP6 not in netns.run(ns, "ip", "addr"),
                   "the addresses have expired")
    assert gets(c, VIP, 6379) == "nothing"
    with c.redis("h1") as r:
        assert r.call("GET", "late") is None


def test_a_vip_that_is_local_on_every_host_raises_no_alarm_and_stays_fenced(make_cluster):
    c = passthrough(make_cluster, True, lease=2.0, down_after=3000)
    for _ in range(12):  # three probes that time out take 10 s
        time.sleep(1)
        assert gets(c, VIP, 6379) == "PONG"
        assert not [x for n in c.nodes for x in c.status(n)["causes"] if x["severity"] == "critical" or x["cause"] == "clients"]
    ip(f"route replace {VIP} via {c.address('h2')}", ns=c.hosts["client"].ns)
    assert gets(c, VIP, 6379) == "nothing"


def test_the_client_check_goes_through_the_fenced_port(make_cluster):
    c = fronted(make_cluster, lease=2.0, down_after=3000)
    eventually(lambda: c.instance("h2")["clients"]["word"] == "reachable", lambda: c.instance("h2")["clients"])
    netns.run(c.hosts["h1"].ns, "nft", "-f", "-",
              text=f"table ip wall {{ chain in {{ type filter hook prerouting priority raw; tcp dport {FRONT} drop; }}; }}\n")
    eventually(lambda: f"the holder's fenced port {FRONT}" in c.svipctl("h2", "health").stdout, "it is noticed", every=1, patience=40)


def test_the_fenced_port_bypasses_bind_and_only_a_rule_for_the_vip_limits_its_sources(make_cluster):
    page = unwrap_prose((REPO / "doc/NETWORKS.md").read_text())
    assert "even from a network that Redis' own `bind` leaves out" in page
    assert f"must name that address and port, and not port {FRONT}" in page
    c = fronted(make_cluster, lease=2.0)
    public = "10.77.0.111"
    ip(f"addr add {public}/24 dev eth0", ns=c.hosts["h1"].ns)
    call(c, "h1", "CONFIG", "SET", "bind", f"{c.address('h1')} 127.0.0.1 {VIP}")
    assert (gets(c, public, 6379), gets(c, public)) == ("refused", "PONG")

    strangers = f"ip saddr != {{ {', '.join(map(c.address, c.nodes))} }}"
    firewall(c, "h1", f"{strangers} tcp dport {FRONT} drop")
    assert gets(c, public) == "PONG"
    firewall(c, "h1", f"{strangers} ip daddr {VIP} tcp dport 6379 drop")
    assert (gets(c, public), gets(c, public, source="h2")) == ("nothing", "PONG")
