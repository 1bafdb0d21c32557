# SPDX-License-Identifier: BSD-2-Clause
"""The fence seen from outside: the last answer of a holder that was killed or stopped, against its lease's end; hands on
the packet filter; a kernel without it.

SVIP_FENCE_RUNS: how often each (3).
"""

import contextlib
import itertools
import os
import re
import signal
import statistics
import time

import netns
import pytest
from cluster import Instance
from lastword import KINDS, LastWord
from netns import eventually, ip, now
from preload import no_asan, preload
from restarts import lease_end

VIP = "10.77.0.50"
RUNS = int(os.environ.get("SVIP_FENCE_RUNS", "3"))
LATEST = {"nftables": 0.020, "lifetime": 2.2}


# How quickly svipd's clock goes, seen from the kernel's, which a time service may slew by a tenth.
SLOW_KERNEL, QUICK_KERNEL = 1 / 0.9, 1 / 1.1


@pytest.fixture(scope="module")
def slewed(tmp_path_factory):
    """slewed(rate): a context in which what is started sees clocks that are slewed."""
    inside = preload(tmp_path_factory, "slew")
    return lambda rate: contextlib.nullcontext() if rate == 1 else inside(SLEW=rate)


def ends():
    """How a holder falls silent: by each fence, stopped and killed, its clock true and slewed; half of them only where time is no matter."""
    for i, (fence, sig, slow) in enumerate(itertools.product(LATEST, (signal.SIGSTOP, signal.SIGKILL), (False, True))):
        marks = [no_asan] * slow
        yield pytest.param(fence, sig, SLOW_KERNEL if slow else 1, marks=marks, id=f"{fence}-{sig.name}-{'slewed' if slow else 'true'}")


@pytest.mark.ci("nftables-SIGKILL-true", "nftables-SIGSTOP-slewed", "lifetime-SIGKILL-true")
@pytest.mark.auto_failover_off
@pytest.mark.parametrize("fence, sig, rate", ends())
def test_the_last_answer_is_no_later_than_the_fence_allows(make_cluster, record, fence, sig, slewed, rate):
    c = make_cluster(settings={"fence": f'"{fence}"'}, probe=False, start=False)
    with slewed(rate):
        c.start()
    c.wait_holder("h1")
    client, late = c.hosts["client"], {kind: [] for kind in KINDS}
    word = c.add(LastWord(client, VIP, c.hosts["h1"].mac))
    for run in range(RUNS):
        eventually(lambda: all(t and now() - t < 0.1 for t in word.last().values()),
                   lambda: f"h1 answers each kind of question: {word.last()}\n{c.describe()}")
        before = lease_end(c, "h1", rate) or 0
        eventually(lambda: (lease_end(c, "h1", rate) or 0) > before + 0.01, "h1 has recorded a renewal", every=0.02)
        time.sleep(0.05 + 0.037 * (run % 10))  # anywhere between two renewals
        if sig == signal.SIGKILL:
            c.end("h1", "svipd", sig)
        else:
            c.signal("h1", sig)
        end = lease_end(c, "h1", rate)
        assert end < now() + c.lease + 0.01
        time.sleep(max(0, end - now() + LATEST[fence] + 0.3))  # who waits for a lock of the kernel dies late
        assert lease_end(c, "h1", rate) == pytest.approx(end, abs=0.001), "the record was read before the signal took effect"
        for kind, t in word.last().items():
            late[kind].append((t - end) * rate)
        if sig == signal.SIGKILL:
            with slewed(rate):
                c.start_svipd("h1")
        else:
            c.signal("h1", signal.SIGCONT)
        c.wait_holder("h1")
    for kind, found in late.items():
        record(f"{kind} after the lease's end, {fence}, {sig.name}", statistics.median(found) * 1000,
               worst=round(max(found) * 1000, 3), best=round(min(found) * 1000, 3), n=len(found))
    worst = {kind: max(found) for kind, found in late.items()}
    assert max(worst.values()) <= LATEST[fence], worst
    assert min(min(found) for found in late.values()) > -c.lease, "it did answer while it held"


@pytest.mark.ci
def test_a_killed_holder_falls_silent_whatever_name_its_interface_has_or_gets(make_cluster):
    """Since Linux 6.16 a filter for what leaves an interface knows only the interface's own name, and goes when that changes."""
    c = make_cluster(probe=False, start=False)
    for name in c.nodes:
        ip("link property add dev eth0 altname lan0", ns=c.hosts[name].ns)
        c.write_config(name, c.config().replace('"eth0"', '"lan0"'))
    c.start()
    c.wait_holder("h1")
    ip("link set eth0 name wan0", ns=c.hosts["h1"].ns, check=False)  # while it is up only since Linux 6.2
    word = c.add(LastWord(c.hosts["client"], VIP, c.hosts["h1"].mac))
    eventually(lambda: all(word.last().values()), "h1 answers each kind of question")
    c.end("h1", "svipd", signal.SIGKILL)
    end = lease_end(c, "h1")
    time.sleep(max(0, end - now()) + 0.5)
    assert {kind: t - end for kind, t in word.last().items() if t > end + LATEST["nftables"]} == {}


@no_asan
def test_a_lease_is_good_for_all_of_its_time_though_the_kernel_counts_quickly(make_cluster, record, slewed):
    """The Sentinels' last word is good for 4 s. Told of it once, the kernel would end it 0.8 s before."""
    c = make_cluster(lease=4.0, probe=False, start=False, settings={"on-quorum-loss": '"release"'})
    with slewed(QUICK_KERNEL):
        c.start()
    c.wait_holder("h1")
    word, ends = c.add(LastWord(c.hosts["client"], VIP, c.hosts["h1"].mac)), []
    eventually(lambda: all(word.last().values()), "h1 answers each kind of question")
    for name in c.nodes:
        c.signal(name, signal.SIGSTOP, "sentinel")
    eventually(lambda: ends.append(lease_end(c, "h1", QUICK_KERNEL)) or ends[-1] is None, "h1 has let go")
    left = {kind: (ends[-2] - t) * QUICK_KERNEL for kind, t in word.last().items()}
    record("lease left at the last answer", max(left.values()) * 1000)
    assert max(left.values()) < 0.5, left
    assert "another program removed it" not in c.hosts["h1"].log(), "its lifetime is one of these spans, too"


# ---- hands on the packet filter ----

OURS = ["table inet svipd-test", "table arp svipd-test", "table netdev svipd-test"]

def tables(c, name):
    """svipd's tables, without those of a self-test."""
    found = netns.run(c.hosts[name].ns, "nft", "list", "tables").split("\n")
    return [line for line in found if line and "svipd-check" not in line]


def rules(c, name):
    """What is in them, without what comes and goes: elements with time-outs."""
    found = []
    for table in OURS:
        text = netns.run(c.hosts[name].ns, "nft", "-s", "list", *table.split(), check=False)
        found += [line for line in text.split("\n") if "elements" not in line or line.strip() == FENCED]
    return found


FENCED = "elements = { 10.77.0.50 }"


@pytest.mark.quick
@pytest.mark.auto_failover_off
def test_the_tables_are_there_and_go_with_a_clean_stop(cluster):
    assert sorted(tables(cluster, "h1")) == sorted(OURS) == sorted(tables(cluster, "h2"))
    text = netns.run(cluster.hosts["h1"].ns, "nft", "list", "table", "inet", "svipd-test")
    assert "svipd: drops traffic for virtual addresses of test" in text, "a sysadmin sees whose it is"
    cluster.stop_svipd("h1")
    assert tables(cluster, "h1") == []
    cluster.end("h2", "svipd", signal.SIGKILL)
    assert sorted(tables(cluster, "h2")) == sorted(OURS), "who was killed leaves them"
    cluster.start_svipd("h2")
    cluster.stop_svipd("h2")
    assert tables(cluster, "h2") == [], "and its successor takes them over"


@pytest.mark.parametrize("hand", ["flush ruleset", "delete table netdev svipd-test", "flush set inet svipd-test alive4",
                                  "flush chain inet svipd-test in",
                                  "delete table arp svipd-test"])
def test_another_hand_is_noticed_and_mended_and_nobody_feels_it(make_cluster, hand):
    cluster = make_cluster(probe=not hand.startswith("flush set"))  # ARP is answered while only IP is shut
    ns, writer = cluster.hosts["h1"].ns, cluster.writer()
    want, gaps = rules(cluster, "h1"), []
    assert want.count(f"\t\t{FENCED}") == 4, "fenced in three tables, and the ARP table leaves it to the netdev table"
    for _ in range(3):
        since = now()
        netns.run(ns, "nft", hand)
        eventually(lambda: rules(cluster, "h1") == want, "the tables are back")
        time.sleep(0.3)
        writer.wait_writing()
        gaps.append(writer.outage(since)[0])
    flushed = hand.startswith("flush set")  # then the next renewal, or a repair, lets the address through again
    assert flushed or "another program has changed or removed the tables" in cluster.hosts["h1"].log()
    assert flushed or "an address was lost" not in cluster.hosts["h1"].log(), "a renewal may have come first"
    assert cluster.instance("h1")["holding"]
    assert set(cluster.observer.moves(VIP)) == {"h1"}
    assert statistics.median(gaps) < (0.5 if flushed else 0.25), "a lost SYN or segment at most, or two"
    cluster.end("h1", "svipd", signal.SIGKILL)
    cluster.wait_holder(None, deadline=cluster.bound)


@pytest.mark.ci
def test_nft_loads_what_it_shows(make_cluster):
    """People save their ruleset with svipd's tables in it. Of a file with one line that it doesn't understand nft loads nothing."""
    c = make_cluster(hosts=1, sentinels=["h1"], settings={"cluster": f'"{63 * "c"}"'})
    ns = c.hosts["h1"].ns
    netns.run(ns, "nft", "add table ip mine; add chain ip mine in; add rule ip mine in ct state new drop")
    saved = eventually(lambda: "translated" in (shown := netns.run(ns, "nft", "list", "ruleset")) and shown, "all rules that there are")
    netns.run(ns, "nft", "-c", "-f", "-", text="flush ruleset\n" + saved)


@pytest.mark.ci
def test_an_address_added_by_hand_where_it_does_not_belong_answers_nobody(cluster):
    """Not even in the moment before svipd takes it away: its svipd can't, here."""
    cluster.signal("h2", signal.SIGSTOP)
    cluster.observer.excuse("h2", VIP, "by hand")
    ip(f"addr add {VIP}/32 dev eth0 valid_lft 60 preferred_lft 60", ns=cluster.hosts["h2"].ns)
    client, mac = cluster.hosts["client"], cluster.hosts["h2"].mac
    ip(f"neigh replace {VIP} lladdr {mac} dev eth0 nud permanent", ns=client.ns)
    lost = netns.run(client.ns, "ping", "-c", "5", "-i", "0.1", "-W", "1", VIP, check=False)
    assert " 0 received" in lost
    ip(f"neigh del {VIP} dev eth0", ns=client.ns)
    assert {a["host"] for a in cluster.prober().answers(VIP) if a["t"] > now() - 1} <= {"h1"}
    cluster.signal("h2", signal.SIGCONT)
    eventually(lambda: cluster.observer.holders(VIP) == {"h1"}, "svipd removes it")


@pytest.mark.ci
def test_what_is_only_forwarded_passes(cluster):
    """h2 is a router between the client and the holder: its packet filter is not for this traffic."""
    client, h2 = cluster.hosts["client"], cluster.hosts["h2"]
    netns.run(h2.ns, "sysctl", "-qw", "net.ipv4.ip_forward=1")
    ip(f"neigh replace {VIP} lladdr {h2.mac} dev eth0 nud permanent", ns=client.ns)
    got = netns.run(client.ns, "ping", "-c", "3", "-i", "0.1", "-W", "1", VIP, check=False)
    assert " 3 received" in got


def test_an_interface_of_many_that_comes_again_makes_the_tables_once(make_cluster):
    """Once for each instance took so long that the kernel ended svipd (RLIMIT_RTTIME)."""
    many = [Instance(f"m{i}", vips=(f"10.78.0.{i + 1}",)) for i in range(100)]
    c = make_cluster(start=False, probe=False, hosts=1, sentinels=["h1"], instances=many)
    ns = c.hosts["h1"].ns
    anew = ["link add v0 type veth peer name v1", "link set v1 up", "link set v0 up"]
    ip(*anew, ns=ns)
    c.write_config("h1", c.config().replace('interface = "eth0"', 'interface = "v0"'))
    c.start_svipd("h1")
    eventually(lambda: "self-test: " in c.hosts["h1"].log(), "no more tables of the self-test")
    monitor = netns.spawn(ns, ["nft", "monitor"], c.hosts["h1"].dir / "monitor.log")
    try:
        eventually(lambda: (netns.run(ns, "nft", "add table ip seen"), netns.run(ns, "nft", "delete table ip seen"),
                            "seen" in c.hosts["h1"].log("monitor"))[-1], "the monitor listens")
        ip("link del v0", *anew, ns=ns)
        eventually(lambda: c.hosts["h1"].log().count("v0 is up") == 2 * len(many), "all have seen it")
        eventually(lambda: "out-v0" in netns.run(ns, "nft", "list", "table", "netdev", "svipd-test"), "fenced again")
        netns.run(ns, "nft", "add table ip last")
        eventually(lambda: "last" in c.hosts["h1"].log("monitor"), "the monitor has told all")
    finally:
        netns.end_process(monitor, signal.SIGTERM)
    assert c.hosts["h1"].log("monitor").count("add chain inet svipd-test in ") < 10


# ---- no nftables ----

@pytest.fixture(scope="module")
def without(tmp_path_factory):
    """A context in which what is started has no nftables."""
    return preload(tmp_path_factory, "nonft")


@pytest.fixture(scope="module")
def half(tmp_path_factory):
    """A context in which what is started can't set up tables while the file c.dir / "half" is there."""
    return preload(tmp_path_factory, "halfnft")


@pytest.mark.ci
@no_asan
def test_a_slow_transaction_does_not_make_the_self_test_miss_nftables(make_cluster, tmp_path_factory):
    with preload(tmp_path_factory, "slownft")():
        c = make_cluster(hosts=1, lease=4.0, probe=False)
    eventually(lambda: "self-test: " in c.hosts["h1"].log(), "the self-test has ended")
    assert "nftables missing" not in c.hosts["h1"].log()


def test_the_vip_moves_and_is_fenced_on_this_kernel_and_check_says_how(make_cluster):
    """`soak kernel` runs this on Linux 5.10, in an emulator."""
    c = make_cluster(lease=4.0, down_after=30000)
    old = tuple(map(int, re.findall(r"\d+", os.uname().release)[:2])) < (5, 16)
    assert c.status("h1")["fence"] == "nftables"
    assert ("by nftables transactions" in " ".join(c.svipctl("h1", "check", timeout=60).stdout.split())) == old
    writer = c.writer()
    c.signal("h1", signal.SIGSTOP)  # only the kernel can end its lease now
    new = c.wait_settled(but=["h1"], patience=90)
    c.signal("h1", signal.SIGCONT)
    writer.wait_writing(patience=60)
    assert c.observer.moves(VIP) == ["h1", new]


@pytest.mark.ci
@no_asan
def test_without_nftables_the_lifetime_serves_and_the_others_wait_for_it(make_cluster, without):
    c = make_cluster(settle=False, start=False)
    c.start(svipd=False)
    with without():
        c.start_svipd("h1")
    for name in ("h2", "h3"):
        c.start_svipd(name)
    c.wait_holder("h1")
    assert (c.status("h1")["fence"], c.status("h1")["guard_ms"]) == ("lifetime", 2200)
    assert (c.status("h2")["fence"], c.status("h2")["guard_ms"]) == ("nftables", 60)
    eventually(lambda: c.peer("h2", "h1")["guard_ms"] == 2200, "h2 knows")
    check = c.svipctl("h1", "check")
    assert check.returncode == 1 and "degraded  nftables" in check.stdout
    c.signal("h1", signal.SIGSTOP)
    new = c.fail_over("h1")
    gone = c.observer.holds(VIP)[0].end
    assert gone < c.observer.holds(VIP)[-1].start and new != "h1"
    c.signal("h1", signal.SIGCONT)


@no_asan
def test_a_late_node_takes_nothing_before_all_know_it(make_cluster, without):
    c = make_cluster(settle=False, start=False)
    c.start(svipd=False)
    with without():
        c.start_svipd("h1")
    c.start_svipd("h2")
    eventually(lambda: c.instance("h1")["reason"] == "guard-unknown", lambda: f"h3 hasn't heard it\n{c.describe()}")
    time.sleep(c.bound + 2.2)
    assert c.holders() == set()
    assert "h3" in c.svipctl("h1", "why").stdout or "10.77.0.13" in c.svipctl("h1", "why").stdout
    c.start_svipd("h3")
    c.wait_holder("h1")


@no_asan
@pytest.mark.parametrize("fence", ["required", "nftables"])
def test_who_demands_nftables_holds_nothing_without(make_cluster, without, fence):
    c = make_cluster(settle=False, start=False, settings={"fence": f'"{fence}"'})
    c.start(svipd=False)
    with without(), contextlib.ExitStack() as stack:
        if fence == "required":
            stack.enter_context(pytest.raises(AssertionError, match="fence = .required. needs it"))
        c.start_svipd("h1")
    if fence == "required":
        c.hosts["h1"].procs.pop("svipd")
        conf = str(c.hosts["h1"].dir / "svipd.conf")
        eventually(lambda: not netns.run(None, "pgrep", "-f", conf, check=False), "its office has ended, too")
        return
    for name in ("h2", "h3"):
        c.start_svipd(name)
    eventually(lambda: c.instance("h1")["state"] == "fault", "a fault")
    assert c.instance("h1")["reason"] == "address-refused" and c.holders() == set()


def test_tables_that_were_left_do_not_stop_one_that_goes_without(make_cluster):
    """Nothing would let through in them what is held."""
    c = make_cluster(hosts=1, sentinels=["h1"])
    c.end("h1", "svipd", signal.SIGKILL)
    assert sorted(tables(c, "h1")) == sorted(OURS)
    time.sleep(c.lease + 0.3)
    c.write_config_anew("h1", c.config(fence='"lifetime"'))
    c.start_svipd("h1")
    c.wait_holder("h1")
    assert tables(c, "h1") == []
    got = netns.run(c.hosts["client"].ns, "ping", "-c", "3", "-i", "0.1", "-W", "1", VIP, check=False)
    assert " 3 received" in got


@no_asan
def test_who_is_fenced_otherwise_than_the_one_before_takes_nothing_over(make_cluster, without):
    """The others count on 60 ms until they have heard of 2.2 s."""
    c = make_cluster(lease=4.0)  # longer than a start on a slow machine
    c.end("h1", "svipd", signal.SIGKILL)
    netns.run(c.hosts["h1"].ns, "nft", "flush", "ruleset")
    with without():
        c.start_svipd("h1")
    assert "used different fencing" in c.hosts["h1"].log() and "resuming the previous" not in c.hosts["h1"].log()
    eventually(lambda: c.instance("h1")["holding"], lambda: f"earned anew\n{c.describe()}")


@pytest.mark.ci
@no_asan
def test_what_cannot_be_fenced_is_not_held(make_cluster, half, monkeypatch):
    """Another hand breaks the tables and they can't be made again, though their sets go on."""
    c = make_cluster(start=False, hosts=1, sentinels=["h1"])
    monkeypatch.setenv("SVIP_HALFNFT", str(c.dir / "half"))
    c.start(svipd=False)
    with half():
        c.start_svipd("h1")
    c.wait_holder("h1")
    (c.dir / "half").touch()
    netns.run(c.hosts["h1"].ns, "nft", "flush chain inet svipd-test in")
    eventually(lambda: c.instance("h1")["reason"] == "address-refused", lambda: f"refused\n{c.describe()}")
    for _ in range(15):  # longer than until the next try
        assert not c.instance("h1")["holding"]
        time.sleep(0.1)
    (c.dir / "half").unlink()
    c.wait_holder("h1")
    assert "drop" in netns.run(c.hosts["h1"].ns, "nft", "list chain inet svipd-test in")


@no_asan
def test_tables_that_stay_as_they_were_stay_open(make_cluster, half, monkeypatch):
    c = make_cluster(start=False, hosts=1, sentinels=["h1"])
    monkeypatch.setenv("SVIP_HALFNFT", str(c.dir / "half"))
    c.start(svipd=False)
    with half():
        c.start_svipd("h1")
    c.wait_holder("h1")
    (c.dir / "half").touch()
    c.signal("h1", signal.SIGHUP)
    eventually(lambda: "the rules are unchanged" in c.hosts["h1"].log(), "a reload can't change it")
    time.sleep(c.lease + 0.5)
    assert c.instance("h1")["holding"]
    for table in OURS:
        assert VIP in netns.run(c.hosts["h1"].ns, "nft", "list", "set", *table.split()[1:], "alive4"), table
