# SPDX-License-Identifier: BSD-2-Clause
"""The key `route`: routes that come and go with the addresses, and the host's routes that a release would delete."""

import json
import signal
import socket

import netns
import pytest
from cluster import Cluster, Instance, program
from netns import eventually, ip

VIP, VIP6, GATEWAY, GATEWAY6 = "10.88.0.50", "fd88::50", "10.88.0.1", "fd88::1"
REPLIES = f"default via {GATEWAY} table 100"


class SecondLink(Cluster):
    """The VIPs are the only addresses of eth1."""

    def __init__(self, routes=(), instances=None, lease=2.0, **options):
        super().__init__(instances=instances or [Instance(vips=(VIP, VIP6))], lease=lease, **options)
        self.routes = routes
        self.settings["client-check"] = '"off"'

    def up(self):
        super().up()
        ip("link add br1 type bridge", "link set br1 up", f"addr add {GATEWAY}/24 dev br1", "link set lo up",
           "addr add 10.99.0.9/32 dev lo", ns=self.switch)
        for name in self.nodes:
            ip(f"link add {name}.1 master br1 up type veth peer name eth1 netns {self.hosts[name].ns}", ns=self.switch)
            ip("link set eth1 up", ns=self.hosts[name].ns)

    def config(self, instances=None, **settings):
        text = super().config(instances, **settings).replace(f'"{VIP}"', f'"{VIP}/24"').replace(f'"{VIP6}"', f'"{VIP6}/64"')
        line = "\n\troute = { " + ", ".join(f'"{r}"' for r in self.routes) + " }" if self.routes else ""
        return text.replace('interface = "eth0"', 'interface = "eth1"' + line)

    def reload(self, name, routes):
        self.routes = routes
        self.write_config(name)
        done = self.svipctl(name, "reload")
        assert done.returncode == 0, done.stdout + done.stderr


def table(c, name, *selector):
    """Routes of both families, as "DESTINATION GATEWAY"; by default svipd's."""
    return sorted(f"{r['dst']} {r.get('gateway', '')}".strip() for family in ("-4", "-6") for r in json.loads(
        netns.run(c.hosts[name].ns, "ip", "-j", family, "route", "show", "table", "all", *(selector or ("proto", "83")))))


def wait_table(c, name, *routes):
    eventually(lambda: table(c, name) == sorted(routes), lambda: f"{name} has {routes}, not {table(c, name)}")


def rows(c, name, row):
    return [r for r in json.loads(c.svipctl(name, "-j", "check", timeout=30).stdout)["checks"] if r["name"] == row]


def served(c):
    """A client beyond the gateway gets an answer."""
    try:
        with netns.inside(c.switch), socket.create_connection((VIP, 6379), 2, ("10.99.0.9", 0)) as s:
            s.send(b"PING\r\n")
            return b"PONG" in s.recv(9)
    except OSError:
        return False


@pytest.mark.auto_failover_off
def test_routes_follow_the_address_and_serve_clients_in_a_second_hold(make_cluster):
    c = make_cluster(kind=SecondLink, probe=False, routes=[REPLIES, f"default via {GATEWAY6} src {VIP6} table 1000", "10.5.0.0/16"])
    all_three = f"default {GATEWAY}", f"default {GATEWAY6}", "10.5.0.0/16"
    for name in c.nodes:
        ip(f"rule add from {VIP} table 100", ns=c.hosts[name].ns)
    wait_table(c, "h1", *all_three)
    assert served(c) and table(c, "h2") == []
    assert c.stop_svipd("h1") == 0
    assert table(c, "h1") == []
    c.start_svipd("h1")
    c.wait_holder("h1")
    eventually(lambda: served(c), "the second hold serves")
    c.handover("h1")
    wait_table(c, c.wait_settled(but=["h1"]), *all_three)
    wait_table(c, "h1")
    assert "can't be" not in c.hosts["h1"].log()


@pytest.mark.quick
def test_a_route_is_restored_and_a_restart_or_reload_touches_only_what_has_changed(make_cluster):
    c = make_cluster(kind=SecondLink, probe=False, lease=6.0, routes=[REPLIES, f"fd05::/32 via {GATEWAY6}"])
    host, both = c.hosts["h1"], (f"default {GATEWAY}", f"fd05::/32 {GATEWAY6}")
    wait_table(c, "h1", *both)
    host.procs["monitor"] = netns.spawn(host.ns, ["ip", "-o", "monitor", "route"], host.dir / "monitor.log")
    ip("route flush table 100", "route del fd05::/32", ns=host.ns)
    wait_table(c, "h1", *both)
    eventually(lambda: "was removed; restored" in host.log(), "the log tells")
    seen = len(host.log("monitor"))
    c.end("h1", "svipd", signal.SIGUSR2)
    c.start_svipd("h1")
    c.reload("h1", [REPLIES, f"10.6.0.0/16 via {GATEWAY} metric 7"])
    wait_table(c, "h1", f"default {GATEWAY}", f"10.6.0.0/16 {GATEWAY}")
    eventually(lambda: "10.6.0.0" in host.log("monitor"), "the monitor has seen it")
    assert "Deleted default" not in host.log("monitor")[seen:]
    c.reload("h1", [])
    wait_table(c, "h1")
    assert c.observer.moves(VIP) == ["h1"]


@pytest.mark.auto_failover_off
def test_the_hosts_own_route_to_the_same_destination_is_left_alone(make_cluster):
    c = make_cluster(kind=SecondLink, probe=False)
    ns = c.hosts["h1"].ns
    ip("route add default via 10.77.0.1", "route add default via fd77::1", ns=ns)
    own = table(c, "h1", "proto", "boot")
    c.reload("h1", [f"default via {GATEWAY}", f"default via {GATEWAY6}"])
    wait_table(c, "h1", f"default {GATEWAY}")
    assert GATEWAY in netns.run(ns, "ip", "route", "get", "10.99.0.9")
    assert table(c, "h1", "proto", "boot") == own
    c.stop_svipd("h1")
    assert table(c, "h1", "proto", "boot") == own == ["default 10.77.0.1", "default fd77::1"]


@pytest.mark.parametrize("by", ["clean", "start"])
def test_what_a_killed_svipd_has_left_is_removed(make_cluster, by):
    c = make_cluster(kind=SecondLink, probe=False, routes=["10.5.0.0/16 via 10.77.0.1"])
    host = c.hosts["h1"]
    wait_table(c, "h1", "10.5.0.0/16 10.77.0.1")
    c.end("h1", "svipd")
    if by == "clean":
        netns.run(host.ns, program("svipd"), "-c", "-f", str(host.dir / "svipd.conf"), "-p", str(host.dir / "svipd.pid"))
    else:
        c.kill_redis("h1")
        c.wait_settled(but=["h1"])
        assert table(c, "h1") != []
        c.start_svipd("h1")
    wait_table(c, "h1")


def test_a_route_of_two_instances_stays_while_one_of_them_holds(make_cluster):
    c = make_cluster(kind=SecondLink, probe=False, routes=["10.5.0.0/16 via 10.77.0.1"],
                     instances=[Instance(vips=(VIP,)), Instance("other", 6380, ("10.88.0.51",))])
    wait_table(c, "h1", "10.5.0.0/16 10.77.0.1")
    c.handover("h1")
    wait_table(c, c.wait_settled(but=["h1"]), "10.5.0.0/16 10.77.0.1")
    assert table(c, "h1") != [] and "10.77.0.1\" removed" not in c.hosts["h1"].log()


def test_a_refused_route_is_reported_and_costs_neither_the_address_nor_other_routes(make_cluster):
    c = make_cluster(kind=SecondLink, probe=False, routes=["10.5.0.0/16 via 10.66.0.1", REPLIES])
    eventually(lambda: '"10.5.0.0/16 via 10.66.0.1" can\'t be added' in c.svipctl("h1", "health").stdout, c.describe)
    assert "onlink" in rows(c, "h1", "route")[0]["remedy"]
    wait_table(c, "h1", f"default {GATEWAY}")
    ip("route add 10.66.0.0/24 dev eth0", ns=c.hosts["h1"].ns)
    wait_table(c, "h1", f"default {GATEWAY}", "10.5.0.0/16 10.66.0.1")
    eventually(lambda: "10.66.0.1" not in c.svipctl("h1", "health").stdout, c.describe)
    assert c.observer.moves(VIP) == ["h1"]


@pytest.mark.auto_failover_off
def test_check_warns_of_routes_that_a_release_would_delete_and_its_remedy_works(make_cluster):
    c = make_cluster(kind=SecondLink, probe=False)
    for name in c.nodes:
        ip(f"route add {REPLIES} dev eth1 onlink", "route add 10.4.0.0/16 via 10.77.0.1", ns=c.hosts[name].ns)
    ip(f"route add 10.5.0.0/16 via 10.77.0.1 src {VIP}", ns=c.hosts["h1"].ns)
    ip("addr add 10.88.0.13/24 dev eth1", ns=c.hosts["h3"].ns)
    at_risk = {name: [r["remedy"].split('"')[3] for r in rows(c, name, "routes")] for name in c.nodes}
    assert at_risk == {"h1": [f"{REPLIES} onlink", f"10.5.0.0/16 via 10.77.0.1 dev eth0 src {VIP}"], "h2": [f"{REPLIES} onlink"], "h3": []}
    c.reload("h1", at_risk["h1"])
    assert rows(c, "h1", "routes") == []
    c.stop_svipd("h1")
    assert table(c, "h1", "proto", "boot") == ["10.4.0.0/16 10.77.0.1"]  # the warning was right
    c.start_svipd("h1")
    wait_table(c, "h1", f"default {GATEWAY}", "10.5.0.0/16 10.77.0.1")
