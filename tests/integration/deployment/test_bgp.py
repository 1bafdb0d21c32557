# SPDX-License-Identifier: BSD-2-Clause
"""The VIP on lo, announced to a router by BIRD or FRR with the example files from etc/."""

import re
import shutil
import signal
import time
from pathlib import Path

import netns
import pytest
from cluster import REPO, program
from netns import PATIENCE, eventually, ip, now, within
from routed import VIP, VIP6, Subnets
from servers import built

pytestmark = [pytest.mark.root, pytest.mark.auto_failover_off]  # unless a test sets the key

ETC = REPO / "etc"
FRR = Path("/usr/lib/frr")

needs_bird = pytest.mark.skipif(not shutil.which("bird"), reason="bird2 isn't installed")
SPEAKERS = [pytest.param("bird", marks=needs_bird),
            pytest.param("frr", marks=[needs_bird, pytest.mark.skipif(not (FRR / "bgpd").exists(), reason="frr isn't installed")]),
            pytest.param("frr10", marks=[needs_bird, pytest.mark.soak])]


def example(name, host):
    return (ETC / name).read_text().replace("10.0.1.1", host.router4).replace("fd00:1::1", host.router6)


def run_bird(host, ns, text):
    (host.dir / "bird.conf").write_text("log stderr all;\n" + text)
    host.procs["bird"] = netns.spawn(ns, ["bird", "-f", "-c", str(host.dir / "bird.conf"), "-s", str(host.dir / "bird.ctl")],
                                     host.dir / "bird.log")


def run_frr(host, root=None, bfd=True):
    """Runs this machine's FRR, or the one in another Debian's `root`. `bfd`: whether the router runs BFD."""
    place = host.dir / "frr"
    place.mkdir()
    place.chmod(0o777)  # the user frr has another id in each root
    text = example("frr.conf", host)
    (place / "frr.conf").write_text(text if bfd else re.sub(r"^ neighbor \S+ bfd\n", "", text, flags=re.M))  # as the example says
    (place / "vtysh.conf").touch()
    enter = []
    if root:
        # FRR 10 also keeps files in /run/frr and /var/lib/frr. The mounts end with the process.
        mounts = 'for d in run/frr var/lib/frr; do mkdir -p "$0/$d"; mount --bind "$1" "$0/$d"; done; mount --rbind /dev "$0/dev"; mount -t proc proc "$0/proc"'
        enter = ["unshare", "-m", "sh", "-ec", f'{mounts}; shift; exec chroot "$0" "$@"', str(root), str(place)]
    inside = "/run/frr" if root else place
    for daemon, more in [("mgmtd", [])] * bool(root) + [("zebra", []), ("bfdd", [] if root else ["--bfdctl", f"{place}/bfd"]), ("bgpd", [])]:
        host.procs[daemon] = netns.spawn(
            host.ns, [*enter, str(FRR / daemon), *["--config_file=/dev/null"] * (not root), f"--pid_file={inside}/{daemon}.pid",
                      f"--socket={inside}/zserv", f"--vty_socket={inside}", "--vty_port=0", "--log=stdout", *more], host.dir / f"{daemon}.log")
        eventually((place / f"{daemon}.vty").exists, lambda: f"{daemon} listens: {host.log(daemon)}")
    said = netns.run(host.ns, *enter, "sh", "-c", 'vtysh --vty_socket="$0" --config_dir="$0" -f "$0/frr.conf" 2>&1 && echo accepted', str(inside),
                     check=False, timeout=60)
    if not said.endswith("accepted\n"):
        rejected = re.findall(r"^line \d+: .*", said, re.M)
        assert not root and rejected and all("redistribute local" in line for line in rejected), said


def ask_router(c, *words):
    return netns.run(c.switch, "birdc", "-s", str(c.hosts["client"].dir / "bird.ctl"), *words, check=False)


def updates(c):
    """How many announcements and withdrawals the router has received."""
    return sum(int(n) for n in re.findall(r"Import (?:updates|withdraws): +(\d+)", ask_router(c, "show protocols all")))


def with_bgp(make_cluster, speaker, bfd=True, router="connect delay time 1; connect retry time 1; error wait time 1, 2;", **options):
    """The router accepts every route, and offers graceful restart and long timers: the examples must not rely on it."""
    c = make_cluster(kind=Subnets, start=False, probe=False, **{"lease": 2.0, "down_after": 2000, "settings": {"auto-failover": "off"}, **options})
    text = "router id 10.0.0.1;\nprotocol device { }\n"
    text += "".join(f"protocol kernel {{ ipv{family} {{ export all; }}; }}\n" for family in (4, 6))
    text += 'protocol bfd { interface "*" { interval 300 ms; }; }\n' * bfd
    for host in (c.hosts[name] for name in c.nodes):
        ip(f"addr add 10.255.0.{host.name[1:]}/32 dev lo", ns=host.ns)  # a loopback address, as such hosts often have
        for family, address in ((4, host.ip4), (6, host.ip6)):
            text += (f"protocol bgp {{ local as 65000; neighbor {address} as 65001; bfd {'on' if bfd else 'off'}; graceful restart on;"
                     f" {router} ipv{family} {{ import all; export none; }}; }}\n")
        if speaker == "bird":
            run_bird(host, host.ns, example("bird.conf", host))
        else:
            run_frr(host, built("soak/frr10").resolve() if speaker == "frr10" else None, bfd)
    run_bird(c.hosts["client"], c.switch, text)
    c.start()
    c.wait_holder("h1")
    c.wait_peers()
    eventually(lambda: ask_router(c, "show protocols").count("Established") == 6, lambda: ask_router(c, "show protocols"), every=0.3, patience=40)
    eventually(lambda: not bfd or ask_router(c, "show bfd sessions").count(" Up ") == 6, "BFD is up", every=0.3)
    wait_routed(c, "h1")
    return c


def wait_routed(c, name, patience=PATIENCE):
    eventually(lambda: c.routed_to(VIP) == c.routed_to(VIP6) == name, f"both addresses are routed to {name}", every=0.05, patience=patience)


def restart(c, name):
    c.end(name, "svipd", signal.SIGUSR2)
    c.start_svipd(name)
    c.wait_peers()
    time.sleep(1.5)  # the new process knows the others' versions now, and has placed the address accordingly


@pytest.mark.parametrize("own", [False, True], ids=["alone", "beside a loopback address"])
def test_a_restart_does_not_delete_the_address_from_lo(make_cluster, own):
    c = make_cluster(kind=Subnets, probe=False, lease=3.0)
    host = c.hosts["h1"]
    host.procs["monitor"] = netns.spawn(host.ns, ["ip", "-o", "monitor", "address"], host.dir / "monitor.log")
    eventually(lambda: VIP in host.log("monitor"), "a renewal is seen")
    if own:
        ip("addr add 10.255.0.1/32 dev lo", ns=host.ns)
    restart(c, "h1")
    assert c.holders(VIP) == {"h1"}
    assert not re.findall(f"Deleted.*(?:{VIP}|{VIP6}).*", host.log("monitor"))


@pytest.mark.parametrize("where", ["h2", "client"])
@pytest.mark.parametrize("routed", [False, True], ids=["one subnet", "several"])
def test_a_generated_file_lets_heartbeats_cross_routers_only_where_there_are_some(make_cluster, routed, where):
    c = make_cluster(start=False, probe=False, **({"kind": Subnets} if routed else {}))
    c.start(svipd=False)
    text = netns.run(c.hosts[where].ns, program("svipctl"), "config", "generate", "--sentinel", c.address("h1"))
    assert re.findall(r"^(multicast|ttl-min) ", text, re.M) == ["multicast", "ttl-min"] * routed
    text = text.replace("CHANGE-ME", VIP).replace('"/etc/svipd/key"', f'"{c.dir}/key"')
    for name in c.nodes:
        c.write_config(name, 'user = "nobody"\n' + text)
        c.start_svipd(name)
    c.wait_peers()


@pytest.mark.parametrize("speaker", SPEAKERS)
def test_the_route_follows_a_handover_and_nothing_else_is_announced(make_cluster, speaker):
    c = with_bgp(make_cluster, speaker)
    writer = c.writer()
    before = updates(c)
    restart(c, "h1")  # with renewals, and a self-test
    assert updates(c) == before > 0
    assert set(re.findall(r"^(\S+/\d+) ", ask_router(c, "show route"), re.M)) == {f"{VIP}/32", f"{VIP6}/128"}
    c.handover("h1")
    wait_routed(c, c.wait_settled(but=["h1"]))
    writer.wait_writing()


@needs_bird
def test_the_track_script_notices_a_dead_routing_daemon(make_cluster):
    c = with_bgp(make_cluster, "bird")

    def check():
        return netns.run(c.hosts["h2"].ns, "sh", "-c", 'sh "$0"; echo $?', str(ETC / "track-bgp"))
    assert check() == "0\n"
    c.end("h2", "bird")
    eventually(lambda: check() == "no BGP connection: is the routing daemon running?\n1\n", check)


@pytest.mark.parametrize("bfd", [True, False], ids=["BFD", "hold time"])
@pytest.mark.parametrize("speaker", SPEAKERS)
def test_the_router_drops_the_route_of_a_silent_holder(make_cluster, record, speaker, bfd):
    """Of two routes the router prefers that of h1, which has the lowest router id."""
    c = with_bgp(make_cluster, speaker, bfd)
    writer = c.writer()
    began = now()
    c.silence("h1")
    within(5 if bfd else 20, lambda: c.routed_to() != "h1", "the route is dropped", every=0.05)  # 5 s: before the hold time
    wait_routed(c, c.wait_settled(but=["h1"]))
    writer.wait_writing()
    record(f"outage of a writer, {speaker}, {'BFD' if bfd else 'hold time'}", writer.outage(began)[0] * 1000)


@pytest.mark.parametrize("blip, auto", [(1.2, "on"), pytest.param(8, "off", marks=pytest.mark.soak)])
@pytest.mark.parametrize("speaker", SPEAKERS)
def test_the_route_is_back_soon_after_a_blip(make_cluster, record, speaker, blip, auto):
    """The router has the manual's setting. It is passive, so the timers of the examples decide."""
    router = re.search("`(error wait time [^`]+)`", (REPO / "doc/NETWORKS.md").read_text())[1]
    c = with_bgp(make_cluster, speaker, router=f"passive on; {router};", lease=4.0, down_after=30000,
                 settings={"auto-failover": auto, "auto-failover-after": "4s"})  # a busy machine stretches the blip
    writer, began = c.writer(), now()
    c.silence("h1")
    eventually(lambda: c.routed_to() is None, "BFD has noticed", every=0.05)
    time.sleep(max(0, began + blip - now()))
    netns.run(c.switch, "nft", "delete table inet silence")
    wait_routed(c, "h1")
    writer.wait_writing()
    record(f"outage of a writer, {speaker}, blip of {blip} s", writer.outage(began)[0] * 1000)
    assert c.epoch() == 0
