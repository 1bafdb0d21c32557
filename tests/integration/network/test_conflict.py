# SPDX-License-Identifier: BSD-2-Clause
"""Other hosts with the same address: seen, told, answered, or yielded to."""

import json
import socket
import socketserver
import struct
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import netns
import pytest
from announcements import announced, prober_of, transitions, wait_announced
from cluster import program
from netns import PATIENCE, eventually, ip, now
from vips import BOTH, VIP, VIP6


@pytest.mark.quick
def test_a_stranger_with_the_addresses_is_seen_counted_shown_and_answered(make_cluster, record):
    c = make_cluster(extra=["stranger"], instances=BOTH)
    mac = c.hosts["stranger"].mac
    for vip in (VIP, VIP6):
        c.observer.excuse("stranger", vip, "a stranger")
        since = now()
        before = c.instance("h1")["conflicts"]
        c.add_vip("stranger", vip)
        i = eventually(lambda: (x := c.instance("h1"))["conflicts"] > before and x, f"{vip}: svipd's probe is answered")
        record(f"a stranger with {vip}: until it is seen", (now() - since) * 1000)
        assert i["conflict"] == f"{vip} at {mac}"
        eventually(lambda: announced(c, vip, "h1", since), f"{vip} is announced again")
        text = c.svipctl("h1", "status").stdout
        assert "another host answered for an address" in text and f"{vip} at {mac}" in " ".join(text.split())
        c.delete_vip("stranger", vip)
    log = c.hosts["h1"].log()
    assert f"mymaster: another host answers for {VIP} at {mac}" in log
    assert set(c.observer.moves(VIP)) == {"h1", "stranger"} and transitions(c, "h1")[-1][1] == "master"
    time.sleep(1.5)
    count = c.instance("h1")["conflicts"]
    time.sleep(2.5)
    assert c.instance("h1")["conflicts"] == count, "no more of them once it has gone"


@pytest.mark.ci
@pytest.mark.parametrize("vip, check", [(VIP, "on"), (VIP6, "off")])
def test_wait_ready_fails_on_every_host_from_the_first_start_until_the_stranger_has_gone(make_cluster, vip, check):
    c = make_cluster(extra=["stranger"], instances=BOTH, start=False, probe=False, settings={"client-check": check})
    c.start(svipd=False)
    c.observer.excuse("stranger", vip, "a stranger")
    c.add_vip("stranger", vip)
    for name in "h2", "h3":
        c.start_svipd(name)
    eventually(lambda: all(c.instance(name)["failover"]["checked_ms"] is not None for name in ("h2", "h3")),
               "the standbys lack nothing but a holder", patience=60)
    with ThreadPoolExecutor() as pool:
        waits = pool.map(lambda name: c.svipctl(name, "wait-ready", "15", timeout=40), c.nodes)
        c.start_svipd("h1")
        for done in waits:
            assert done.returncode == 1, done
            assert f"{c.hosts['stranger'].mac}, answers for {vip}" in " ".join(done.stdout.split()), done
    c.delete_vip("stranger", vip)
    for name in c.nodes:
        done = c.svipctl(name, "wait-ready", "90", timeout=110)
        assert done.returncode == 0, done


def claim_arp(mac, vip, vlan=None):
    """A gratuitous ARP request, perhaps of a VLAN."""
    m = bytes.fromhex(mac.replace(":", ""))
    a = socket.inet_aton(vip)
    tag = struct.pack("!HH", 0x8100, vlan) if vlan is not None else b""
    return b"\xff" * 6 + m + tag + b"\x08\x06" + struct.pack("!HHBBH", 1, 0x0800, 6, 4, 1) + m + a + bytes(6) + a


def claims(c, name, seconds, per_second, mac=None, vip=VIP, vlan=None):
    """Sends foreign claims from a host."""
    with netns.inside(c.hosts[name].ns):
        sock = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, 0)
    with sock:
        sock.bind(("eth0", 0))
        end = now() + seconds
        while now() < end:
            sock.send(claim_arp(mac or c.hosts[name].mac, vip, vlan))
            time.sleep(1 / per_second)


def test_a_flood_of_foreign_claims_is_counted_but_answered_once(make_cluster):
    c = make_cluster(extra=["stranger"], probe=False)
    claims(c, "stranger", 0.2, 100, vlan=20)
    time.sleep(0.1)
    i = c.instance("h1")
    assert i["conflicts"] == 0, "the same address in another VLAN of a trunk is another one"
    claims(c, "stranger", 0.1, 10, vlan=0)
    eventually(lambda: c.instance("h1")["conflicts"] > 0, "a tag may have a priority alone")
    i = c.instance("h1")
    claims(c, "stranger", 5, 500, "02:66:00:00:00:01")
    j = c.instance("h1")
    assert j["conflicts"] - i["conflicts"] > 500, "each frame counts"
    assert j["conflict"] == f"{VIP} at 02:66:00:00:00:01"
    # RFC 5227: one defence in ten seconds. What is left of the holder's first burst comes beside it.
    assert j["announcements"] - i["announcements"] <= 2 * 5
    assert c.hosts["h1"].log().count("another host answers for") <= 2
    assert j["state"] == "master" and c.observer.moves(VIP) == ["h1"]


def test_status_names_the_port_behind_which_the_other_host_is(make_cluster):
    """The network's bridge knows it, so svipctl is asked there, about an svipd whose interface that bridge would be."""
    c = make_cluster(extra=["stranger"], probe=False)
    claims(c, "stranger", 0.2, 50, "02:66:00:00:00:01")
    eventually(lambda: c.instance("h1")["conflicts"] > 0, "the claims are heard")
    answer = json.dumps(c.status("h1")).replace('"eth0"', '"br0"').encode() + b"\n"
    path = str(c.dir / "bridge.sock")

    class Answer(socketserver.StreamRequestHandler):
        def handle(self):
            self.rfile.readline()
            self.wfile.write(answer)

    with socketserver.UnixStreamServer(path, Answer) as server:
        threading.Thread(target=server.handle_request, daemon=True).start()
        text = netns.run(None, "ip", "netns", "exec", c.switch, program("svipctl"), "-s", path, "status")
    assert "port stranger of br0" in " ".join(text.split()), text


def second_interface(c, name, mac):
    """A second interface of a host on the same network."""
    ip(f"link add {name}b type veth peer name eth1 address {mac} netns {c.hosts[name].ns}", f"link set {name}b master br0 up",
       ns=c.switch)
    ip("link set eth1 up", ns=c.hosts[name].ns)


def test_the_address_on_another_interface_of_a_backup_is_removed_and_the_holder_stays(cluster):
    c = cluster
    second_interface(c, "h2", "02:77:00:00:02:02")
    prober_of(c).know({"02:77:00:00:02:02": "h2"})
    for line in (f"addr add {VIP}/24 dev eth1", f"addr add {VIP}/32 dev lo"):
        c.observer.excuse("h2", VIP, "by hand")
        n = len(c.observer.holds(VIP))
        ip(line, ns=c.hosts["h2"].ns)
        eventually(lambda: len(c.observer.holds(VIP)) > n and c.holders() == {"h1"}, lambda: c.describe())
    assert all(h.end - h.start < 2 for h in c.observer.holds(VIP) if h.excuse)
    assert [h.host for h in c.observer.holds(VIP) if not h.excuse] == ["h1"]


def test_the_address_on_another_interface_of_a_host_without_svipd_is_a_conflict(cluster):
    c = cluster
    second_interface(c, "h2", "02:77:00:00:02:02")
    prober_of(c).know({"02:77:00:00:02:02": "h2"})
    assert c.stop_svipd("h2") == 0
    c.observer.excuse("h2", VIP, "by hand")
    ip(f"addr add {VIP}/32 dev eth1", ns=c.hosts["h2"].ns)
    # With two interfaces on one network either answers.
    eventually(lambda: c.instance("h1")["conflict"] in (f"{VIP} at 02:77:00:00:02:02", f"{VIP} at {c.hosts['h2'].mac}"),
               lambda: c.instance("h1")["conflict"])
    c.observer.excuse("h2", VIP, "left over")
    c.start_svipd("h2")
    eventually(lambda: c.holders() == {"h1"}, lambda: c.describe())


def test_a_second_interface_of_the_holder_on_the_same_network_is_no_conflict(cluster):
    """It answers for every address of its host (arp_ignore = 0)."""
    c = cluster
    second_interface(c, "h1", "02:77:00:00:02:01")
    prober_of(c).know({"02:77:00:00:02:01": "h1"})
    time.sleep(3.5)
    i = c.instance("h1")
    assert (i["conflicts"], i["conflict"]) == (0, None)
    assert "another host answers" not in c.hosts["h1"].log()


# ---- on-conflict = yield-and-fault ----

YIELD = {"on-conflict": '"yield-and-fault"'}


def wait_yielded(c, name, patience=PATIENCE):
    eventually(lambda: (c.instance(name)["state"], c.instance(name)["reason"]) == ("fault", "conflict"),
               lambda: f"{name} has yielded\n{c.describe()}", patience=patience)


@pytest.mark.auto_failover_off
def test_a_holder_yields_to_a_stranger_and_comes_back_after_a_long_silence(make_cluster, record):
    c = make_cluster(extra=["stranger"], instances=BOTH, settings=YIELD)
    mac = c.hosts["stranger"].mac
    c.observer.excuse("stranger", VIP, "a stranger")
    since = now()
    c.add_vip("stranger")
    wait_yielded(c, "h1")
    held = c.observer.holds(VIP)[0]
    record("a stranger: until the holder has yielded", (held.end - since) * 1000)
    assert held.end - since > 2, "not for a stray frame"
    assert (c.holders(VIP), c.holders(VIP6)) == ({"stranger"}, set()), "all addresses of the instance go"
    assert announced(c, VIP, "h1", since), "it has defended the address at first"
    i = c.instance("h1")
    assert i["conflict"] == f"{VIP} at {mac}" and not i["holding"]
    assert f"another host answers for {VIP} at {mac}" in i["why"] and "on-conflict" in i["why"]
    assert mac in c.svipctl("h1", "why", "mymaster").stdout
    time.sleep(3)
    assert c.instance("h1")["conflicts"] > i["conflicts"], "it goes on asking"
    assert c.named() == "h1" and c.holders(VIP) == {"stranger"}, "nobody else takes"
    silent = now()
    c.delete_vip("stranger")
    c.wait_holder("h1", patience=40)
    back = c.observer.holds(VIP)[-1].start
    record("the stranger has gone: until the holder is back", (back - silent) * 1000)
    assert back - silent > 28
    wait_announced(c, "h1", back - 0.1)
    assert [h.host for h in c.observer.holds(VIP)] == ["h1", "stranger", "h1"]
    assert ("master", "fault", "conflict") in transitions(c, "h1")


def test_stray_claims_are_not_yielded_to(make_cluster):
    c = make_cluster(extra=["stranger"], probe=False, settings=YIELD)
    for _ in range(2):
        claims(c, "stranger", 1.2, 50, "02:66:00:00:00:01")
        time.sleep(6)
    assert c.instance("h1")["conflicts"] > 20
    assert c.observer.moves(VIP) == ["h1"]
    assert transitions(c, "h1")[-1][1] == "master"


def test_a_reload_that_says_defend_ends_a_yield(make_cluster):
    c = make_cluster(extra=["stranger"], settings=YIELD)
    c.observer.excuse("stranger", VIP, "a stranger")
    c.add_vip("stranger")
    wait_yielded(c, "h1")
    for name in c.nodes:
        c.write_config(name, c.config(on_conflict='"defend"'))
        done = c.svipctl(name, "reload")
        assert done.returncode == 0, done.stdout + done.stderr
    eventually(lambda: c.holders() == {"h1", "stranger"}, lambda: f"h1 holds again\n{c.describe()}")
    time.sleep(6)
    assert c.holders() == {"h1", "stranger"}


def test_a_failover_after_the_stranger_has_gone_ends_a_yield(make_cluster):
    c = make_cluster(extra=["stranger"], settings=YIELD)
    c.observer.excuse("stranger", VIP, "a stranger")
    c.add_vip("stranger")
    wait_yielded(c, "h1")
    c.delete_vip("stranger")
    c.wait_sentinels()
    c.sentinel_failover(via="h2")
    new = c.wait_settled(but=["h1"])
    eventually(lambda: c.instance("h1")["state"] == "backup", lambda: c.describe())
    assert c.observer.moves(VIP) == ["h1", "stranger", new]


def test_an_interface_made_again_while_yielded_is_watched(make_cluster):
    c = make_cluster(extra=["stranger"], settings={**YIELD, "unicast": "off"}, down_after=5000)
    c.observer.excuse("stranger", VIP, "a stranger")
    c.add_vip("stranger")
    wait_yielded(c, "h1")
    c.link("h1", False)
    eventually(lambda: c.instance("h1")["reason"] == "link-down", lambda: c.describe())
    c.link("h1", True)
    wait_yielded(c, "h1")
    before = c.instance("h1")["conflicts"]
    eventually(lambda: c.instance("h1")["conflicts"] > before + 1, "it asks again")
    assert c.holders() == {"stranger"}
