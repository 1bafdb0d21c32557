# SPDX-License-Identifier: BSD-2-Clause
"""A VIP leads only to its Redis: the holder refuses new TCP connections at other ports, unless `ports` opens them."""

import collections
import contextlib
import errno
import json
import signal
import socket
import struct
import threading

import netns
import pytest
from certificates import Authority, block
from cluster import SENTINEL_PORT, Cluster, Instance
from nat import container, publish
from netns import eventually, inside, ip
from preload import no_asan, preload
from resp import Resp
from restarts import GOES_ON, replace
from vips import BOTH, OTHER, VIP, VIP6

OPEN, REFUSED, SILENT = "open", "refused", "silent"
WEB, TLS = 8080, 6390


def knock(c, address, port, host="client", patience=3.0):
    """What a new connection from that host gets."""
    with inside(c.hosts[host].ns), socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET) as sock:
        sock.settimeout(patience)
        return {0: OPEN, errno.ECONNREFUSED: REFUSED}.get(sock.connect_ex((address, port)), SILENT)


def listen(ns, port=WEB):
    """Some other server of the host, at all addresses."""
    with inside(ns):
        return socket.create_server(("::", port), family=socket.AF_INET6, dualstack_ipv6=True, backlog=4096)


def connect(c, address, port):
    with inside(c.hosts["client"].ns):
        return socket.create_connection((address, port), 3)


def carries_data(client, server):
    with server.accept()[0] as near:
        client.sendall(b"x")
        near.sendall(near.recv(1))
        return client.recv(1) == b"x"


def set_ports(c, name, value):
    c.ports = value
    c.write_config(name)
    assert c.svipctl(name, "reload").returncode == 0


def warnings(c, name="h1"):
    return [x for x in c.status(name)["problems"] if x["cause"] == "closed-port"]


def notes(c, name="h1"):
    rows = json.loads(c.svipctl(name, "-j", "check", timeout=60).stdout)["checks"]
    return {row["name"]: row["detail"] for row in rows if row.get("note")}


def with_tls(make_cluster, redis="", **options):
    """A cluster that has not been started. Its Redis can have a port for TLS beside the plain one."""
    c = make_cluster(start=False, redis=redis + "tls-cert-file ../host.crt\ntls-key-file ../host.key\ntls-auth-clients no\n", **options)
    authority = Authority(c.dir, "ca")
    authority.sign("svipd")
    for name in c.nodes:
        authority.sign("host", f"IP:{c.address(name)}", folder=c.hosts[name].dir)
    return c


def started(c):
    c.start()
    c.wait_holder("h1")
    return c


@contextlib.contextmanager
def knocking(c, *ports):
    """Connects to these ports of the VIP in turn, and counts the results for each."""
    seen, done = {port: collections.Counter() for port in ports}, threading.Event()

    def work():
        for _ in range(20000):
            for port in ports:
                seen[port][knock(c, VIP, port, patience=0.2)] += 1
            if done.wait(0.001):
                return
    thread = threading.Thread(target=work)
    thread.start()
    try:
        yield seen
    finally:
        done.set()
        thread.join()


def restart(c):
    resumed = c.hosts["h1"].log().count(GOES_ON)
    replace(c, "h1", None)
    eventually(lambda: c.instance("h1")["redis_master"], c.describe)
    assert c.hosts["h1"].log().count(GOES_ON) == resumed + 1


class Contained(Cluster):
    """Redis is in a container, and its two ports are published."""

    def up(self):
        super().up()
        rule = f"fib daddr type local tcp dport {{ 6379, {TLS} }} dnat ip to 172.17.0.2"
        publish(self, "h1", f"table inet redis {{\n chain pre {{\n type nat hook prerouting priority -100;\n {rule}\n }}\n"
                            f" chain out {{\n type nat hook output priority -100;\n {rule}\n }}\n}}\n")

    def _spawn(self, host, key, argv, **kw):
        if key.startswith("redis"):
            host.procs[key] = netns.spawn(container(self, host.name), argv, host.dir / f"{key}.log")
        else:
            super()._spawn(host, key, argv, **kw)

    def redis(self, name, port=6379):
        return Resp("127.0.0.1", port, ns=container(self, name)) if port == 6379 else super().redis(name, port)


# ---- the default ----

@pytest.mark.quick
def test_only_the_ports_of_its_own_redis_answer_at_a_vip(make_cluster):
    c = make_cluster(hosts=1, instances=[*BOTH, Instance("other", 6380, (OTHER,))])
    for host in "client", "h1":
        for vip, own, foreign in (VIP, 6379, 6380), (VIP6, 6379, 6380), (OTHER, 6380, 6379):
            assert [knock(c, vip, port, host) for port in (own, foreign, SENTINEL_PORT)] == [OPEN, REFUSED, REFUSED], (host, vip)
        for address in c.hosts["h1"].ip4, c.hosts["h1"].ip6:
            assert knock(c, address, SENTINEL_PORT, host) == OPEN
    assert [i["ports"] for i in c.status("h1")["instances"]] == [[6379], [6380]]
    assert "ports:    other: only 6380 is open at the VIP\n" in c.svipctl("h1", "status").stdout
    assert "only 6379 is open" in c.svipctl("h1", "status", "mymaster").stdout
    assert "ct" not in netns.run(c.hosts["h1"].ns, "nft", "list", "ruleset").split()  # which would turn conntrack on


@pytest.mark.ci
def test_icmp_udp_and_outgoing_connections_are_left_alone(make_cluster):
    c = make_cluster(hosts=1, instances=BOTH)
    with listen(c.hosts["client"].ns) as far:
        for vip, client, family in (VIP, c.hosts["client"].ip4, socket.AF_INET), (VIP6, c.hosts["client"].ip6, socket.AF_INET6):
            echo, protocol = (8, socket.IPPROTO_ICMP) if family == socket.AF_INET else (128, socket.IPPROTO_ICMPV6)
            with inside(c.hosts["client"].ns):
                sender, pinger = socket.socket(family, socket.SOCK_DGRAM), socket.socket(family, socket.SOCK_RAW, protocol)
            with inside(c.hosts["h1"].ns):
                receiver = socket.socket(family, socket.SOCK_DGRAM)
                outgoing = socket.create_connection((client, WEB), 3, (vip, 0))
            with sender, pinger, receiver, outgoing:
                receiver.bind((vip, WEB))
                receiver.settimeout(3)
                sender.sendto(b"x", (vip, WEB))
                assert receiver.recv(1) == b"x"
                pinger.connect((vip, 0))
                pinger.settimeout(3)
                pinger.send(struct.pack("!BBH4x", echo, 0, 0xffff - (echo << 8)))
                eventually(lambda: pinger.recv(100)[20 if family == socket.AF_INET else 0] in (0, 129), "an echo reply")
                set_ports(c, "h1", None)  # svipd looks at the connections again
                assert not warnings(c)
                assert carries_data(outgoing, far)


def checksum(data):
    total = sum(struct.unpack(f"!{len(data) // 2}H", data))
    return 0xffff - (total % 0xffff or 0xffff)


def syn_packets(c, shape, source_port, port):
    """A SYN from the client to the VIP, in IP packets of an unusual shape. It has 12 bytes of data, to fill a second fragment."""
    family = socket.AF_INET if shape == "ipv4-fragments" else socket.AF_INET6
    ends = b"".join(socket.inet_pton(family, a) for a in ((c.hosts["client"].ip4, VIP) if family == socket.AF_INET else (c.hosts["client"].ip6, VIP6)))

    def segment(check):
        return struct.pack("!HHIIBBHHH12x", source_port, port, 1, 0, 5 << 4, 0x02, 1000, check, 0)

    def ipv6(next_header, payload):
        return struct.pack("!IHBB", 6 << 28, len(payload), next_header, 64) + ends + payload
    tcp = segment(checksum(ends + struct.pack("!HH", socket.IPPROTO_TCP, 32) + segment(0)))
    if shape == "ipv4-fragments":  # the first one ends before the flags
        return [struct.pack("!BBHHHBBH", 0x45, 0, 0, port, where, 64, socket.IPPROTO_TCP, 0) + ends + part
                for where, part in ((0x2000, tcp[:8]), (1, tcp[8:]))]
    if shape == "ipv6-fragments":
        return [ipv6(socket.IPPROTO_FRAGMENT, struct.pack("!BxHI", socket.IPPROTO_TCP, where, port) + part)
                for where, part in ((1, tcp[:24]), (24, tcp[24:]))]
    return [ipv6(socket.IPPROTO_DSTOPTS, struct.pack("!BBBB4x", socket.IPPROTO_TCP, 0, 1, 4) + tcp)]


@pytest.mark.ci
def test_fragments_and_extension_headers_reach_only_an_open_port(make_cluster):
    c = make_cluster(hosts=1, instances=BOTH)
    # Otherwise the client would reset the half-open connections, which it does not know.
    netns.run(c.hosts["client"].ns, "nft", "-f", "-", text="table inet t {\n chain in {\n type filter hook input priority 0;\n tcp dport 4000-4002 drop\n }\n}\n")
    for source_port, shape in enumerate(("ipv4-fragments", "ipv6-fragments", "ipv6-options"), 4000):
        family, vip = (socket.AF_INET, VIP) if shape == "ipv4-fragments" else (socket.AF_INET6, VIP6)
        assert knock(c, vip, 6379) == OPEN
        for port in SENTINEL_PORT, 6379:
            with inside(c.hosts["client"].ns), socket.socket(family, socket.SOCK_RAW, socket.IPPROTO_RAW) as raw:
                for packet in syn_packets(c, shape, source_port, port):
                    raw.sendto(packet, (vip, 0))

        def half_open():
            return netns.run(c.hosts["h1"].ns, "ss", "-Htn", "state", "syn-recv", f"dport = :{source_port}")
        eventually(lambda: ":6379 " in half_open(), f"{shape}: the open port answers")
        assert f":{SENTINEL_PORT} " not in half_open(), shape


@pytest.mark.ci
def test_a_standby_forwards_connections_to_the_holders_ports(make_cluster):
    c = make_cluster()
    set_ports(c, "h1", WEB)
    netns.run(c.hosts["h2"].ns, "sysctl", "-qw", "net.ipv4.ip_forward=1")
    ip(f"route add {VIP} via {c.hosts['h2'].ip4}", ns=c.hosts["client"].ns)
    with listen(c.hosts["h1"].ns):
        assert [knock(c, VIP, WEB, host) for host in ("client", "h2")] == [OPEN, OPEN]


# ---- Redis' own ports ----

@pytest.mark.ci
def test_the_tls_port_is_open_throughout_a_takeover_and_follows_config_set(make_cluster):
    c = started(with_tls(make_cluster, f"tls-port {TLS}\n"))
    eventually(lambda: c.svipctl("h1", "wait-ready").returncode == 0, c.describe)
    with knocking(c, TLS, SENTINEL_PORT) as seen:
        c.handover("h1")
        new = c.wait_settled(but=["h1"])
        eventually(lambda: knock(c, VIP, TLS) == OPEN, "the client reaches the new holder")
    assert not seen[TLS][REFUSED] and not seen[SENTINEL_PORT][OPEN], seen
    with c.redis(new) as r:
        r.call("CONFIG", "SET", "tls-port", TLS + 1)
    eventually(lambda: knock(c, VIP, TLS + 1) == OPEN, "the new port opens")
    with listen(c.hosts[new].ns, TLS):
        assert knock(c, VIP, TLS) == REFUSED
    assert c.instance(new)["ports"] == [6379, TLS + 1]


@pytest.mark.ci
def test_the_plain_port_is_open_if_svipd_uses_tls(make_cluster):
    c = with_tls(make_cluster, f"tls-port {TLS}\n", hosts=1, settings={"redis": TLS, "announce": '"10.77.0.11:6379"'})
    c.write_config("h1", c.config() + block(c, **{"with": "redis"}))
    started(c)
    with c.redis("h1") as r:
        r.call("CONFIG", "SET", "port", 6400)
    eventually(lambda: c.instance("h1")["ports"] == [6379, TLS, 6400], c.describe)


@pytest.mark.ci
@pytest.mark.parametrize("kind, redis", [(Cluster, ""), (Cluster, 'rename-command CONFIG ""\n'), (Contained, "")], ids=["asked", "hidden", "contained"])
def test_a_restart_of_svipd_neither_refuses_redis_clients_nor_admits_others(make_cluster, kind, redis):
    """Redis is stopped at one of the restarts, to prolong the time in which svipd has not heard from it."""
    c = started(with_tls(make_cluster, f"tls-port {TLS}\n{redis}", hosts=1, kind=kind, lease=6.0, down_after=30000))
    assert ("redis-ports" in notes(c)) == bool(redis)
    with listen(c.hosts["h1"].ns), knocking(c, 6379, TLS, WEB, SENTINEL_PORT) as seen:
        for _ in range(3):
            restart(c)
        c.signal("h1", signal.SIGSTOP, "redis-6379")
        replace(c, "h1", None)
        meanwhile = knock(c, VIP, TLS, patience=0.2)
        c.signal("h1", signal.SIGCONT, "redis-6379")
        eventually(lambda: (knock(c, VIP, TLS), knock(c, VIP, WEB)) == (OPEN, REFUSED), c.describe)
    assert meanwhile == (SILENT if kind is Contained else OPEN)
    assert not seen[6379][REFUSED] and not seen[TLS][REFUSED] and not seen[WEB][OPEN] and not seen[SENTINEL_PORT][OPEN], seen
    assert c.instance("h1")["ports"] == [6379, TLS]


@pytest.mark.ci
def test_the_ports_of_client_check_and_fenced_port_are_open(make_cluster):
    c = make_cluster(hosts=1, settings={"client-check": 6400})
    with listen(c.hosts["h1"].ns, 6400), listen(c.hosts["h1"].ns, 6401):
        assert [knock(c, VIP, port) for port in (6400, 6401)] == [OPEN, REFUSED]
        c.write_config("h1", c.config().replace("\tinterface", "\tclient-check = 6401\n\tfenced-port = 16379\n\tinterface"))
        assert c.svipctl("h1", "reload").returncode == 0
        assert [knock(c, VIP, port) for port in (6400, 6401, 16379)] == [REFUSED, OPEN, OPEN]
    assert [knock(c, c.address("h1"), 16379, host) for host in ("client", "h1")] == [OPEN, OPEN]


# ---- the key, and the warning ----

@pytest.mark.quick
@pytest.mark.ports("all")
def test_a_reload_closes_a_port_and_status_warns_while_it_has_connections(make_cluster):
    c = make_cluster(hosts=1, instances=BOTH)
    assert c.instance("h1")["ports"] == "all" and knock(c, VIP, SENTINEL_PORT) == OPEN
    with listen(c.hosts["h1"].ns) as server, listen(c.hosts["h1"].ns, 22), connect(c, VIP, WEB) as old, connect(c, VIP6, 22):
        assert not warnings(c)
        set_ports(c, "h1", "{ 443 }")
        assert [knock(c, vip, WEB) for vip in (VIP, VIP6)] == [REFUSED, REFUSED]
        warning, = warnings(c)
        assert "closed ports 22, 8080," in warning["text"] and "ports = { 22, 443, 8080 }" in warning["next"], warning
        set_ports(c, "h1", "{ 22, 443 }")
        assert "closed port 8080," in warnings(c)[0]["text"]
        assert c.instance("h1")["ports"] == [22, 443, 6379] and knock(c, VIP6, 22) == OPEN
        assert carries_data(old, server)
        eventually(lambda: not warnings(c), c.describe)
    assert c.observer.moves(VIP) == ["h1"]


@pytest.mark.ci
def test_a_dry_run_warns_of_the_clients_that_its_end_would_lock_out(make_cluster):
    c = make_cluster(hosts=1, start=False, settings={"observe": "on"})
    c.observer.excuse("h1", VIP, "not svipd's")
    c.add_vip("h1")
    c.start(svipd=False)
    with listen(c.hosts["h1"].ns), connect(c, VIP, WEB), connect(c, VIP, 6379):
        c.start_svipd("h1")
        warning, = eventually(lambda: c.status("h1") and warnings(c), c.describe)
        assert "at port 8080, which svipd will close when the dry run ends" in warning["text"], warning
        assert "ports = { 8080 }" in warning["next"] and knock(c, VIP, WEB) == OPEN
        set_ports(c, "h1", WEB)
        eventually(lambda: not warnings(c), c.describe)


@pytest.mark.ci
@pytest.mark.ports(7001)
def test_a_published_port_counts_by_its_number_at_the_vip(make_cluster):
    """7001 and 7002 both lead to the container's port 7000."""
    c = make_cluster(hosts=1, instances=BOTH, start=False)
    publish(c, "h1")
    started(c)
    with listen(container(c, "h1"), 7000) as server, connect(c, VIP, 7001) as old:
        for vip in VIP, VIP6:
            assert [knock(c, vip, port) for port in (7001, 7002)] == [OPEN, REFUSED]
        assert knock(c, c.address("h1"), 7002) == OPEN
        set_ports(c, "h1", 7000)
        assert knock(c, VIP, 7001) == REFUSED
        eventually(lambda: warnings(c), c.describe)
        assert "closed port 7001," in warnings(c)[0]["text"]
        assert carries_data(old, server)
        set_ports(c, "h1", 7001)
        assert not warnings(c)


@pytest.mark.ci
def test_the_ports_of_a_thousand_vips_fit_into_the_tables(make_cluster):
    c = make_cluster(hosts=1, lease=4.0)
    more = [Instance(f"m{i}", 10000 + i, [f"10.78.{i // 250}.{1 + i % 250}", f"fd78::{i + 1:x}"]) for i in range(1000)]
    c.ports = "{ 22, 443 }"
    c.write_config("h1", c.config(c.instances + more))
    assert c.svipctl("h1", "reload").returncode == 0
    eventually(lambda: c.instance("h1", more[-1])["ports"] == [22, 443, 10999], "the tables have been made")
    assert "fd78::3e8 . 10999" in netns.run(c.hosts["h1"].ns, "nft", "list", "set", "inet", "svipd-test", "ports6")
    eventually(lambda: [knock(c, VIP, port) for port in (6379, SENTINEL_PORT)] == [OPEN, REFUSED], c.describe)
    assert c.observer.moves(VIP) == ["h1"]


# ---- other programs, and other kernels ----

@pytest.mark.ci
def test_the_ports_are_closed_again_after_other_programs_have_changed_the_ruleset(make_cluster):
    c = make_cluster(hosts=1, instances=BOTH, lease=4.0)
    ns = c.hosts["h1"].ns
    saved = netns.run(ns, "nft", "list", "ruleset")
    for change in "flush ruleset", "flush set inet svipd-test ports4", f"add element inet svipd-test all-ports6 {{ {VIP6} }}", "flush ruleset\n" + saved:
        netns.run(ns, "nft", "-f", "-", text=change + "\n")
        eventually(lambda: [knock(c, vip, port) for vip in (VIP, VIP6) for port in (6379, SENTINEL_PORT)] == [OPEN, REFUSED] * 2, change)


@pytest.mark.ci
@no_asan
@pytest.mark.parametrize("lack, fence, reason", [("nonft", "lifetime", "needs nftables"), ("noreject", "nftables", "the kernel refuses")], ids=["nonft", "noreject"])
def test_check_says_that_the_ports_are_open_if_the_kernel_cannot_close_them(make_cluster, tmp_path_factory, lack, fence, reason):
    c = make_cluster(hosts=1, start=False, lease=3.0)
    c.start(svipd=False)
    with preload(tmp_path_factory, lack)():
        c.start_svipd("h1")
    c.wait_holder("h1")
    assert knock(c, VIP, SENTINEL_PORT) == OPEN
    assert c.status("h1")["fence"] == fence and c.instance("h1")["ports"] == "all"
    assert "all ports of the VIP are open" in notes(c)["ports"] and reason in notes(c)["ports"]


@pytest.mark.ci
def test_check_notes_servers_that_listen_everywhere_without_a_password(make_cluster):
    c = make_cluster(hosts=1, redis="user svipd on >secret +@all\n", start=False)
    password = c.dir / "password"
    password.write_text("secret\n")
    password.chmod(0o600)
    c.settings |= {"redis-user": '"svipd"', "redis-password-file": f'"{password}"'}
    started(c)
    assert {"redis-exposed", "sentinel-exposed"} == {name for name in notes(c) if "exposed" in name or name == "ports"}
    with c.redis("h1") as r:
        for key, safe, unsafe in ("bind", c.address("h1"), "* -::*"), ("requirepass", "other", ""):
            r.call("CONFIG", "SET", key, safe)
            assert "redis-exposed" not in notes(c), key
            r.call("CONFIG", "SET", key, unsafe)
            assert "redis-exposed" in notes(c), key
