# SPDX-License-Identifier: BSD-2-Clause
"""svipd is installed beside servers that are in use. A healthy master moves for a missing VIP only if that VIP has had a holder."""

import itertools
import json
import re
import time

import netns
import pytest
from automatic import DEFAULTS, ON, failovers, requests
from cluster import RELEASES, Instance, program
from netns import eventually

MOVED_BY = 17  # seconds after its start, svipd would have requested a failover, even as the last in turn
NO_HOLDER_YET = "waits: the VIP is not known to have had a holder yet"
FIRST, SECOND = Instance(), Instance("second", 6380, ["10.77.0.51"])


def start_servers(make_cluster, instances):
    """The first master is on h1. Any second one is on another host."""
    c = make_cluster(**DEFAULTS, instances=instances, start=False)
    c.start(svipd=False)
    for instance in instances[1:]:
        c.sentinel_failover(instance=instance)
        c.wait_named("h1", instance=instance)
        c.wait_sentinels()
    return c


def read_unwrapped(c, name, command):
    return " ".join(c.svipctl(name, command).stdout.split())


def history_file(c, name):
    return c.hosts[name].dir / "svipd.conf.history"


def boot_without_svipd_on_h1(c):
    for name in c.nodes:
        c.boot(name, programs=False)
        c.start_redis(name)
        c.start_sentinel(name)
    for name in ("h2", "h3"):
        c.hosts[name].release = None
        c.start_svipd(name)


def cut_power_once_stored(c):
    for name in c.nodes:
        eventually(lambda: history_file(c, name).exists() and json.loads(history_file(c, name).read_text())["moves"],
                   f"{name} has stored a move")
    for name in c.nodes:
        c.power_off(name)


@pytest.mark.parametrize("order, gap", [
    pytest.param("h2-h3-h1", MOVED_BY, marks=pytest.mark.ci),
    *(pytest.param("-".join(order), 60, marks=pytest.mark.soak) for order in itertools.permutations(("h1", "h2", "h3")))])
def test_svipd_may_be_started_on_the_hosts_in_any_order(make_cluster, order, gap):
    c = start_servers(make_cluster, [FIRST, SECOND])
    masters, before = {i: c.named(i) for i in c.instances}, failovers(c)
    writers = {i: c.writer(vip=c.address(host), port=i.port, rate=20, timeout=5) for i, host in masters.items()}
    for turn, name in enumerate(order.split("-")):
        time.sleep(gap if turn > 0 else 0)
        c.start_svipd(name)
    for instance, host in masters.items():
        c.wait_holder(host, instance=instance)
        writers[instance].wait_writing()
        numbers = [number for number, _, _ in writers[instance].acks()]
        assert numbers == list(range(numbers[0], numbers[-1] + 1)), "a request has failed"
    assert failovers(c) == before


@pytest.mark.ci("ipv6")
@pytest.mark.parametrize("fault", ["interface", "ipv6"])
def test_a_node_that_cannot_hold_at_its_first_start_keeps_the_master(make_cluster, fault):
    """Without IPv6, the node tries to add the address again and again. Its peers must not take that for a hold."""
    c = start_servers(make_cluster, [Instance(vips=["fd77::50"])])
    if fault == "interface":
        c.write_config("h1", c.config().replace('"eth0"', '"ens9"'))
    else:
        netns.run(c.hosts["h1"].ns, "sysctl", "-qw", "net.ipv6.conf.eth0.disable_ipv6=1")
    for name in reversed(c.nodes):
        c.start_svipd(name)
    time.sleep(MOVED_BY + 5)
    assert failovers(c) == 0
    for name in c.nodes:
        assert NO_HOLDER_YET in read_unwrapped(c, name, "why")
    c.handover("h1")
    c.wait_settled(but=["h1"])


@pytest.mark.ci("this")
@pytest.mark.parametrize("release", ["this", *RELEASES])
def test_a_stored_history_lets_the_master_move_after_a_power_cut(make_cluster, release):
    release = None if release == "this" else release
    try:
        program("svipd", release)
    except FileNotFoundError as error:
        pytest.skip(str(error))
    c = make_cluster(**DEFAULTS, release=release, settings=ON)
    cut_power_once_stored(c)
    boot_without_svipd_on_h1(c)
    new = c.wait_settled(but=["h1"], patience=60)
    eventually(lambda: [trigger for _, trigger in requests(c, new)] == ["svipd-down"], lambda: requests(c, new))


def test_a_quiet_master_moves_although_a_busy_one_has_filled_the_history(make_cluster):
    c = make_cluster(**DEFAULTS, instances=[FIRST, SECOND])
    for name in c.nodes:
        eventually(lambda: history_file(c, name).exists() and len(json.loads(history_file(c, name).read_text())["last_held_us"]) == 2,
                   f"{name} has stored both holders")
    cut_power_once_stored(c)
    for name in c.nodes:
        stored = json.loads(history_file(c, name).read_text())
        move = next(move for move in stored["moves"] if move["name"] == SECOND.name)
        stored.update(moves=[{**move, "time_us": move["time_us"] + n} for n in range(1000)], masters=[])
        history_file(c, name).write_text(json.dumps(stored))
    boot_without_svipd_on_h1(c)
    for instance in c.instances:
        c.wait_settled(but=["h1"], patience=60, instance=instance)


def test_without_a_stored_history_status_offers_the_handover(make_cluster):
    c = make_cluster(**DEFAULTS)
    cut_power_once_stored(c)
    for name in c.nodes:
        history_file(c, name).unlink()
    boot_without_svipd_on_h1(c)
    time.sleep(MOVED_BY)
    assert failovers(c) == 0
    assert re.search("or move the master, .*will refuse writes: svipctl handover mymaster",
                     read_unwrapped(c, "h2", "status"))
    c.handover("h2")
    c.wait_settled(but=["h1"])
