# SPDX-License-Identifier: BSD-2-Clause
"""The network's tricks: carriers and links that flap, hands that take addresses away and change them, a hundred addresses."""

import signal
import time

import netns
import pytest
from announcements import OURS, announced, assert_only_put_back, copies, prober_of, transitions, wait_announced
from cluster import Instance
from netns import eventually, ip, now
from vips import BOTH, VIP, VIP6

# ---- carriers and links ----

def pull(c, name, out):
    """The other end of a host's eth0 goes down or up: a carrier lost or found."""
    ip(f"link set {name} {'down' if out else 'up'}", ns=c.switch)


def down(c, name, out):
    """Administratively, from inside: the kernel takes the IPv6 addresses away."""
    c.link(name, not out)


@pytest.mark.parametrize("take_away", [pull, down])
def test_a_short_loss_of_the_holders_link_ends_with_its_addresses_back_and_announced(make_cluster, take_away):
    c = make_cluster(instances=BOTH, down_after=5000)
    take_away(c, "h1", True)
    eventually(lambda: transitions(c, "h1")[-1][1:] == ("fault", "link-down"), "the loss is noticed")
    time.sleep(0.3)
    up = now()
    take_away(c, "h1", False)
    c.wait_holder("h1")
    wait_announced(c, "h1", up)
    eventually(lambda: copies(c, "h1") == OURS, lambda: f"{copies(c, 'h1')}")
    for vip in (VIP, VIP6):
        assert c.observer.moves(vip) == ["h1", "h1"], "nobody else took"
        eventually(lambda: any(a["t"] > up and a["kind"] == "answer" and a["host"] == "h1" for a in prober_of(c).answers(vip)),
                   f"{vip} answers again")


@pytest.mark.parametrize("take_away", [pull, down])
def test_a_link_that_flaps_at_once_ends_with_the_addresses_back_and_announced(make_cluster, take_away):
    """The kernel may tell both changes in one breath, or a carrier's none; it has taken the IPv6 address all the same."""
    c = make_cluster(instances=BOTH, down_after=5000)
    for _ in range(10):
        up = now()
        take_away(c, "h1", True)
        take_away(c, "h1", False)
        c.wait_holder("h1")
    if take_away is down:
        wait_announced(c, "h1", up)
    eventually(lambda: copies(c, "h1") == OURS, lambda: f"{copies(c, 'h1')}")
    for vip in (VIP, VIP6):
        assert set(c.observer.moves(vip)) == {"h1"}, "nobody else took"
    eventually(lambda: c.instance("h1")["state"] == "master", "master again")


@pytest.mark.ci("pull")
@pytest.mark.parametrize("take_away", [pull, down])
def test_a_long_loss_of_the_holders_link_moves_the_addresses(make_cluster, take_away):
    c = make_cluster(instances=BOTH)
    take_away(c, "h1", True)
    new = c.wait_settled(but=["h1"])
    i = c.instance("h1")
    assert (i["state"], i["reason"], i["holding"]) == ("fault", "link-down", False)
    assert copies(c, "h1") == []
    take_away(c, "h1", False)
    c.wait_peers()
    eventually(lambda: c.instance("h1")["state"] == "backup", "h1 is backup")
    assert (c.holders(VIP), c.holders(VIP6)) == ({new}, {new})
    for vip in (VIP, VIP6):
        assert c.observer.moves(vip) == ["h1", new]


@pytest.mark.parametrize("take_away", [pull, down])
def test_a_backup_whose_link_is_lost_can_take_afterwards(make_cluster, take_away):
    c = make_cluster(hosts=2, sentinels=["h1", "h2", "client"], instances=BOTH, down_after=5000, lease=3.0)
    take_away(c, "h2", True)
    eventually(lambda: c.instance("h2")["state"] == "fault", "h2 is in fault")
    take_away(c, "h2", False)
    c.wait_peers()
    assert c.observer.moves(VIP) == ["h1"], "the holder was not disturbed"
    c.wait_replicas("h1")
    c.wait_sentinels()
    since = now()
    c.sentinel_failover(via="client")
    c.wait_holder("h2")
    wait_announced(c, "h2", since)


def test_a_new_mac_is_announced_for_both_families_by_the_holder_alone(make_cluster):
    c = make_cluster(instances=BOTH)
    new = {"h1": "02:77:00:00:01:01", "h2": "02:77:00:00:01:02"}
    prober_of(c).know({mac: name for name, mac in new.items()})
    since = now()
    ip(f"link set eth0 address {new['h2']}", ns=c.hosts["h2"].ns)
    ip(f"link set eth0 address {new['h1']}", ns=c.hosts["h1"].ns)
    wait_announced(c, "h1", since)
    time.sleep(1.5)
    for vip in (VIP, VIP6):
        told = [a for a in announced(c, vip, "h1", since) if a["mac"] == new["h1"]]
        assert len(told) >= 2, f"a burst, not one frame: {told}"
        assert not announced(c, vip, "h2", 0.0), "a backup says nothing"
        assert c.observer.moves(vip) == ["h1"]
    assert transitions(c, "h1")[-1][1] == "master"


# ---- hands on the addresses ----


def settled(c):
    """transitions() of all hosts, once each has heard the Sentinels."""
    eventually(lambda: [(c.instance(n) or {}).get("state") for n in c.nodes] == ["master", "backup", "backup"], c.describe)
    return {n: transitions(c, n) for n in c.nodes}


def test_an_address_deleted_a_hundred_times_is_put_back_a_hundred_times(make_cluster, record):
    c = make_cluster(instances=BOTH, lease=3.0)
    before = settled(c)
    for i in range(100):
        vip = (VIP, VIP6)[i % 2]
        n = len(c.observer.moves(vip))
        c.delete_vip("h1", vip)
        eventually(lambda: len(c.observer.moves(vip)) == n + 1 and c.holders(vip) == {"h1"},
                   lambda: f"{vip} is put back for the {i + 1}th time\n{c.describe()}", every=0.002)
    for vip in (VIP, VIP6):
        holds = c.observer.holds(vip)
        gaps = [b.start - a.end for a, b in zip(holds, holds[1:])]
        assert len(gaps) == 50
        record(f"deleted by hand: gap of {vip}", sorted(gaps)[25] * 1000)
        assert max(gaps) < 1, f"at once: {max(gaps)}"
    assert_only_put_back(c, before)
    assert copies(c, "h1") == OURS


def test_an_address_deleted_without_a_pause_is_there_in_the_end(make_cluster):
    c = make_cluster(instances=BOTH, lease=3.0)
    before = settled(c)
    lines = [f"addr del {VIP}/32 dev eth0", f"addr del {VIP6}/128 dev eth0"] * 500
    ip(*lines, ns=c.hosts["h1"].ns, check=False)
    eventually(lambda: copies(c, "h1") == OURS, lambda: f"{copies(c, 'h1')}\n{c.describe()}")
    time.sleep(1)
    assert_only_put_back(c, before)
    assert copies(c, "h1") == OURS


OWN = ["addr replace 10.77.0.11/24 dev eth0", "addr replace fd77::11/64 dev eth0 nodad"]


@pytest.mark.ci("flush")
@pytest.mark.parametrize("lines", [
    ["addr flush dev eth0", *OWN],
    ["addr flush dev eth0 scope host", "addr flush dev eth0 scope global deprecated", *OWN],
    ["addr flush dev eth0 permanent", *OWN],
    [f"addr change {VIP}/32 dev eth0 valid_lft forever preferred_lft forever",
     f"addr change {VIP6}/128 dev eth0 valid_lft forever preferred_lft forever"],
    [f"addr change {VIP}/32 dev eth0 valid_lft 1 preferred_lft 1", f"addr change {VIP6}/128 dev eth0 valid_lft 1 preferred_lft 1"],
    [f"addr replace {VIP}/24 dev eth0", f"addr replace {VIP6}/64 dev eth0 nodad"],
    [f"addr del {VIP}/32 dev eth0", f"addr add {VIP}/24 dev eth0",
     f"addr del {VIP6}/128 dev eth0", f"addr add {VIP6}/64 dev eth0"],
    [f"addr del {VIP}/32 dev eth0", f"addr add {VIP}/32 dev eth0 scope global label eth0:vip",
     f"addr del {VIP6}/128 dev eth0", f"addr add {VIP6}/128 dev eth0 home"],
    [f"addr del {VIP}/32 dev eth0", f"addr add {VIP}/32 dev eth0 scope link metric 50 noprefixroute",
     f"addr del {VIP6}/128 dev eth0", f"addr add {VIP6}/128 dev eth0 metric 50 noprefixroute"],
    [f"addr del {VIP}/32 dev eth0", f"addr add {VIP}/32 dev lo", f"addr del {VIP6}/128 dev eth0", f"addr add {VIP6}/128 dev lo"],
], ids=["flush", "flush-by-scope", "flush-permanent", "endless", "short", "second-prefix", "other-prefix", "scope-and-label",
        "metric", "other-interface"])
def test_what_network_managers_do_to_the_addresses_is_undone(make_cluster, lines):
    c = make_cluster(instances=BOTH, lease=3.0)
    before = settled(c)
    for i in range(4):
        # Otherwise an address is back before the next line comes; so it is in the odd rounds.
        if i % 2 == 0:
            c.signal("h1", signal.SIGSTOP)
        ip(*lines, ns=c.hosts["h1"].ns, check=i % 2 == 0)
        c.signal("h1", signal.SIGCONT)
        eventually(lambda: copies(c, "h1") == OURS, lambda: f"as it was: {copies(c, 'h1')}\n{c.describe()}")
        time.sleep(0.3)
    time.sleep(1.5)
    assert copies(c, "h1") == OURS
    assert c.instance("h1")["state"] == "master"
    assert_only_put_back(c, before)


# ---- many addresses ----

MANY = [f"10.77.1.{i}" for i in range(50)] + [f"fd77::1:{i:x}" for i in range(50)]


def all_or_none(c, name, vips):
    """A host's holds come and go as one: they overlap, and a second hold begins after the first has ended for all."""
    rounds = {}
    for vip in vips:
        for i, h in enumerate(h for h in c.observer.holds(vip) if h.host == name):
            rounds.setdefault(i, []).append(h)
    for holds in rounds.values():
        assert len(holds) == len(vips)
        first_end = min(h.end or float("inf") for h in holds)
        assert max(h.start for h in holds) < first_end, "all of them, before the first one goes"
    return rounds


def test_a_hundred_addresses_move_all_or_none(make_cluster, record):
    c = make_cluster(instances=[Instance(vips=MANY)])
    for _ in range(2):
        old = c.holders(MANY[0]).copy().pop()
        c.wait_sentinels()
        since = now()
        c.sentinel_failover(via="h2")
        new = c.wait_settled(but=[old])
        gone, come = ([h for v in MANY for h in c.observer.holds(v) if h.host == n] for n in (old, new))
        last_end = max(h.end for h in gone if h.end)
        starts = sorted(h.start for h in come if h.start > since)
        assert len(starts) == len(MANY) and last_end < starts[0], "none before all are gone"
        record("a hundred addresses: first to last", (starts[-1] - starts[0]) * 1000)
        for vip in (MANY[0], MANY[49], MANY[50], MANY[99]):
            eventually(lambda: announced(c, vip, new, since), f"{new} announces {vip}")
    for name in c.nodes:
        all_or_none(c, name, MANY)


@pytest.mark.auto_failover_off
def test_a_hundred_addresses_of_which_the_kernel_refuses_some_are_not_held_at_all(make_cluster):
    c = make_cluster(hosts=2, sentinels=["h1", "h2", "client"], instances=[Instance(vips=MANY)])
    knob = "/proc/sys/net/ipv6/conf/eth0/disable_ipv6"
    netns.run(c.hosts["h2"].ns, "sh", "-c", f"echo 1 >{knob}")
    c.sentinel_failover(via="client")
    eventually(lambda: (c.instance("h2")["state"], c.instance("h2")["reason"]) == ("fault", "address-refused"),
               lambda: c.describe())
    time.sleep(2.5)  # some attempts
    assert c.instance("h2")["holding"] is False
    left = netns.run(c.hosts["h2"].ns, "ip", "-j", "addr")
    assert not any(v in left for v in MANY), "none of them stays"
    assert not any(a["kind"] == "announce" and a["host"] == "h2" for v in MANY[:2] for a in prober_of(c).answers(v))
    netns.run(c.hosts["h2"].ns, "sh", "-c", f"echo 0 >{knob}")
    c.wait_holder("h2")
