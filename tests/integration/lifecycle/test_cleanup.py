# SPDX-License-Identifier: BSD-2-Clause
"""What an svipd leaves on its host: the next one with the same pid file finds it, whatever its configuration is; what others have stays."""

import os
import re
import shutil
import signal

import netns
import pytest
from cluster import REPO, Instance, program
from initscript import Init
from netns import end_process, eventually, ip

VIP, SECOND = "10.77.0.50", "10.77.0.51"
GONE = 4194304  # no process has this number: the kernel's limit


def tables(c, name="h1"):
    """Names of svipd's tables, each with how many there are; without those of a self-test that runs."""
    found = re.findall(r"^table \w+ (svipd-.*)$", netns.run(c.hosts[name].ns, "nft", "list", "tables"), re.M)
    return {t: found.count(t) for t in found if not t.startswith("svipd-check-")}


def addresses(c, name="h1"):
    return [v for v in (VIP, SECOND) if f" {v}/" in netns.run(c.hosts[name].ns, "ip", "-4", "addr")]


def is_reached(c, vip=VIP):
    """By a client that has forgotten whose it was."""
    client = c.hosts["client"].ns
    eventually(lambda: vip in addresses(c), c.describe)
    ip("neigh flush all", ns=client)
    return " 3 received" in netns.run(client, "ping", "-c3", "-i.1", "-W1", vip, check=False)


def clean(c, pidfile="svipd.pid", conf="svipd.conf"):
    """svipd -c; its exit status, and what it says."""
    host = c.hosts["h1"]
    return netns.run(host.ns, "sh", "-c", '"$@" 2>&1; echo $?', "sh", program("svipd"), "-c", "-f", str(host.dir / conf),
                     "-p", str(host.dir / pidfile))


def add_by_hand(c, vip=VIP):
    c.observer.excuse("h1", vip, "another program's")
    ip(f"addr add {vip}/32 dev eth0", ns=c.hosts["h1"].ns)


@pytest.fixture
def one(make_cluster):
    """A single host that holds two addresses; a lease that outlasts what a test looks at."""
    return make_cluster(hosts=1, sentinels=["h1"], lease=10.0, instances=[Instance(vips=(VIP, SECOND))])


def again(c, sig, text):
    c.end("h1", "svipd", sig)
    c.write_config("h1", text)
    c.start_svipd("h1")


@pytest.mark.ci
def test_what_the_one_before_had_is_found_whatever_it_was(one):
    c, ns = one, one.hosts["h1"].ns
    assert tables(c) == {"svipd-test": 3}
    netns.run(ns, "nft", f"add table inet svipd-check-{GONE}; add table arp svipd-check-{os.getpid()}")

    again(c, signal.SIGKILL, c.config([Instance(vips=(VIP,))], cluster='"renamed"'))
    assert tables(c) == {"svipd-renamed": 3} and SECOND not in addresses(c)
    assert is_reached(c)
    left = netns.run(ns, "nft", "list", "tables")
    assert f"check-{GONE}" not in left and f"check-{os.getpid()}" in left, "a self-test's, of a process that has ended"

    ip("link add v0 type veth peer name v1", "link set v0 up", "link set v1 up", ns=ns)
    again(c, signal.SIGUSR2, c.config([Instance(vips=(VIP,))]).replace('"eth0"', '"v0"'))
    assert tables(c) == {"svipd-test": 3}
    eventually(lambda: "v0" in netns.run(ns, "ip", "-o", "addr", "show", "to", VIP), "held on the other interface")
    assert "eth0" not in netns.run(ns, "ip", "-o", "addr", "show", "to", VIP)

    again(c, signal.SIGKILL, c.config(observe='"on"'))
    assert tables(c) == {} and addresses(c) == []


@pytest.mark.auto_failover_off
@pytest.mark.parametrize("end", [signal.SIGTERM, signal.SIGKILL], ids=["stopped", "killed"])
def test_what_another_program_holds_beside_one_that_observes_stays(one, end):
    c = one
    again(c, signal.SIGUSR2, c.config(observe='"on"'))
    add_by_hand(c)
    assert is_reached(c)
    c.end("h1", "svipd", end)
    assert clean(c).endswith("0\n"), "as the unit does it"
    assert addresses(c) == [VIP] and is_reached(c)


def test_another_svipds_is_left_alone_also_when_that_is_dead(make_cluster):
    """Two on one host, both with the cluster's name from the same example."""
    pair = [Instance("one", 6379, (VIP,)), Instance("two", 6380, (SECOND,))]
    c = make_cluster(hosts=1, sentinels=["h1"], lease=10.0, instances=pair, start=False)
    host = c.hosts["h1"]
    c.write_config("h1", c.config(pair[:1]))
    (host.dir / "beside.conf").write_text(c.config(pair[1:], port="8390"))
    c.start()
    argv = [program("svipd"), "-n", "-f", str(host.dir / "beside.conf"), "-p", str(host.dir / "beside.pid"), "-s", str(host.dir / "beside.sock")]

    beside = netns.spawn(host.ns, argv, host.dir / "beside.log")
    eventually(lambda: addresses(c) == [VIP, SECOND], lambda: f"both hold\n{host.log('beside')}")
    name = next(t for t in tables(c) if t != "svipd-test")
    assert tables(c) == {"svipd-test": 3, name: 3} and is_reached(c) and is_reached(c, SECOND)

    for pidfile in ("third.pid", "svipd.pid"):
        assert re.search("another pid file runs here|already running", said := clean(c, pidfile)) and said.endswith("1\n"), said
    end_process(beside)
    again(c, signal.SIGKILL, c.config(pair[:1], cluster='"renamed"'))
    assert tables(c) == {"svipd-renamed": 3, name: 3} and SECOND in addresses(c)
    beside = netns.spawn(host.ns, argv, host.dir / "beside.log")
    eventually(lambda: "resuming the previous process's lease" in host.log("beside"), lambda: host.log("beside"))
    end_process(beside)
    said = clean(c, "third.pid", "beside.conf")
    assert name in said and said.endswith("1\n") and SECOND in addresses(c), "the pid file tells whose it is"
    assert clean(c, "beside.pid", "beside.conf").endswith("0\n")
    assert tables(c) == {"svipd-renamed": 3} and addresses(c) == [VIP]


SAVE = r"nft list ruleset | sed '/^table [a-z]* svipd-/,/^}/d'"  # svipd(8)


@pytest.mark.auto_failover_off
def test_a_ruleset_that_was_saved_with_svipds_tables_does_no_lasting_harm(one):
    """It is loaded at a boot, and nobody runs who would let anything through."""
    c, host = one, one.hosts["h1"]
    assert SAVE in (REPO / "doc/svipd.8").read_text(), "it is what people are told"
    netns.run(host.ns, "nft", "add table ip mine; add chain ip mine in; add rule ip mine in counter drop")
    every, others = (netns.run(host.ns, "sh", "-c", line) for line in ("nft list ruleset", SAVE))
    assert "svipd" not in others and "table ip mine {" in others
    for text, says in ((every, True), (others, False)):
        (c.dir / "nftables.conf").write_text(text)
        said = netns.run(None, "unshare", "-m", "sh", "-c", 'mount --bind "$1" /etc/nftables.conf && "$2" -s "$3" check', "sh",
                         str(c.dir / "nftables.conf"), program("svipctl"), host.socket, check=False)
        assert says == ("saved-ruleset" in said), said
    c.stop_svipd("h1")

    def boot():
        """After the lease that was saved with it."""
        netns.run(host.ns, "nft", "-f", "-", text="flush ruleset\n" + re.sub(r"expires \w+", "expires 10ms", every))
        assert tables(c) == {"svipd-test": 3}
    boot()
    add_by_hand(c)
    assert not is_reached(c)
    assert clean(c).endswith("0\n")
    assert tables(c) == {} and is_reached(c)
    c.delete_vip("h1")
    boot()
    c.write_config("h1", c.config(cluster='"renamed"'))
    c.start_svipd("h1")
    assert tables(c) == {"svipd-renamed": 3} and is_reached(c)
    netns.run(host.ns, "nft", "-c", "-f", "-", text="flush ruleset\n" + others)


# ---- a host's whole life with svipd ----

NETWORK = "ip -o addr; ip rule; ip -4 route show table all; ip -6 route show table all; nft list ruleset"


def network(c):
    """The lines of all addresses, routes, rules for them, and the packet filter."""
    return netns.run(c.hosts["h1"].ns, "sh", "-c", NETWORK).splitlines()


@pytest.mark.ci
@pytest.mark.auto_failover_off
@pytest.mark.root
def test_a_host_is_after_svipd_as_it_was_before(make_cluster, slow_first_process):
    c = make_cluster(hosts=1, sentinels=["h1"], start=False, instances=[Instance(vips=(VIP, "fd77::50"))])
    ns = c.hosts["h1"].ns
    netns.run(ns, "nft", "add table ip mine; add chain ip mine in; add rule ip mine in counter drop")
    c.start(svipd=False)
    before = network(c)
    c.write_config("h1")
    shutil.chown(c.hosts["h1"].dir, "nobody", "nogroup")
    init = c.add(Init(c))

    def start(**settings):
        c.write_config("h1", c.config(**settings))
        assert init("start") == 0, init.said
    start()
    c.wait_holder("h1")
    assert network(c) != before
    os.kill(init.pid(), signal.SIGKILL)
    start(cluster='"renamed"')
    c.wait_holder("h1")
    c.write_config("h1", c.config(observe="on"))
    assert init("restart") == 0, init.said
    os.kill(init.pid(), signal.SIGKILL)
    start(cluster='"third"')
    c.wait_holder("h1")
    os.kill(init.pid(), signal.SIGKILL)
    (c.hosts["h1"].dir / "svipd.conf").unlink()  # whoever removes the package may have done that before
    assert init("stop") == 0
    eventually(lambda: network(c) == before, lambda: set(network(c)) ^ set(before))  # the self-test's addresses have a second
