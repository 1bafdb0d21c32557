# SPDX-License-Identifier: BSD-2-Clause
"""Other shapes: two instances, both families, two nodes with a witness, IPv6 alone, one node."""

import time

import pytest
from automatic import call, priority
from cluster import SENTINEL_PORT, Instance
from netns import within

VIP, VIP6 = "10.77.0.50", "fd77::50"
FIRST, SECOND = Instance(), Instance("second", 6380, ("10.77.0.51",))


@pytest.mark.ci
def test_two_instances_move_apart(make_cluster):
    c = make_cluster(instances=[FIRST, SECOND])
    c.sentinel_failover(via="h2", instance=SECOND)
    new = c.wait_settled(but=["h1"], instance=SECOND)
    assert c.observer.moves(VIP) == ["h1"], "the other one stays"
    c.writer(SECOND.vips[0], SECOND.port)
    c.kill_redis("h1", FIRST)
    c.wait_settled(but=["h1"], instance=FIRST)
    assert c.holders(SECOND.vips[0]) == {new}
    assert [i["name"] for i in c.status("h2")["instances"]] == ["mymaster", "second"]


def test_both_families_move_together(make_cluster):
    c = make_cluster(instances=[Instance(vips=(VIP, VIP6))])
    writer = c.writer(VIP6)
    assert set(c.instance("h1")["addresses"]) == {VIP + "/32", VIP6 + "/128"}
    c.sentinel_failover(via="h2")
    new = c.wait_settled(but=["h1"])
    writer.wait_writing()
    c.delete_vip(new, VIP6)
    c.wait_holder(new)
    c.link(new, False)
    within(c.bound, lambda: new not in c.holders(VIP) | c.holders(VIP6), f"{new} has let both go")
    c.wait_settled(but=[new])


def test_two_nodes_and_a_third_sentinel_on_the_clients_host(make_cluster):
    c = make_cluster(hosts=2, sentinels=["h1", "h2", "client"])
    c.writer()
    c.power_off("h1")
    c.wait_holder("h2", patience=40)
    c.boot("h1")
    c.wait_peers()
    time.sleep(1)
    assert c.holders() == {"h2"}


def test_two_nodes_cut_apart_leave_the_address_with_the_witness_side(make_cluster):
    c = make_cluster(hosts=2, sentinels=["h1", "h2", "client"])
    c.isolate("h1")
    c.wait_holder("h2", patience=40)
    c.heal()
    c.wait_peers()
    time.sleep(1)
    assert c.holders() == {"h2"}


@pytest.mark.quick
def test_ipv6_alone(make_cluster):
    c = make_cluster(family=6, instances=[Instance(vips=(VIP6,))], settings={"multicast": '"off"'})
    writer = c.writer(VIP6)
    c.power_off("h1")
    c.wait_settled(but=["h1"])
    writer.wait_writing()
    assert c.status("h2")["node"] == "fd77::12"


def test_one_node_with_one_sentinel(make_cluster):
    c = make_cluster(hosts=1, settings={"on-quorum-loss": '"release"'})
    c.end("h1", "sentinel")
    c.wait_holder(None, deadline=c.bound + 2)
    c.start_sentinel("h1")
    c.wait_holder("h1")


@pytest.mark.parametrize("settings", [{"multicast": '"off"'}, {"unicast": "off"}], ids=["unicast", "multicast"])
def test_one_way_of_sending_heartbeats_is_enough(make_cluster, settings):
    c = make_cluster(settings=settings)
    c.sentinel_failover(via="h2")
    c.wait_settled(but=["h1"])


@pytest.mark.ci
def test_the_sentinels_watch_groups_on_different_hosts(make_cluster):
    other = Instance("other", 6379, ("10.77.0.51",))
    c = make_cluster(start=False, probe=False, hosts=4, sentinels=["h1", "h2", "h3"], settings={"max-data-loss": '"6s"'})
    c.start(svipd=False)
    call(c, "h3", "REPLICAOF", "NO", "ONE")
    call(c, "h4", "REPLICAOF", c.address("h3"), 6379)
    for name in c.sentinels:
        with c.redis(name, SENTINEL_PORT) as sentinel:
            sentinel.call("SENTINEL", "RESET", "mymaster")
            sentinel.call("SENTINEL", "MONITOR", "other", c.address("h3"), 6379, 2)
    for name in c.nodes:
        c.write_config(name, c.config(instances=[FIRST, other]))
        c.start_svipd(name)
    for name in c.nodes:
        done = c.svipctl(name, "wait-ready", "60", timeout=80)
        assert done.returncode == 0 and "belongs to another master" in " ".join(done.stdout.split()), done.stdout
    c.writer()
    time.sleep(10)  # more than max-data-loss
    assert [priority(c, name) for name in ("h2", "h4")] == [100, 100]
    call(c, "h4", "REPLICAOF", c.address("h3"), 1)
    assert c.svipctl("h4", "wait-ready", "0", timeout=20).returncode == 1, "its own group still counts"
