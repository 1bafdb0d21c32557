# SPDX-License-Identifier: BSD-2-Clause
"""The kernel is made to probe a silent peer's neighbour entry, so that TCP does not back off during an outage."""

import json

import netns
import pytest
from cluster import Instance
from netns import eventually, ip

pytestmark = pytest.mark.auto_failover_off


def read_entry(c, host, peer):
    listed = json.loads(netns.run(c.hosts[host].ns, "ip", "-j", "neigh", "show", c.address(peer), "nud", "all"))
    return listed[0] if listed else {"state": []}


def has_failed(c, host, peer):
    return read_entry(c, host, peer)["state"] in (["FAILED"], ["INCOMPLETE"])


def keep_entries_fresh(c, host, family):
    """The kernel itself then probes no entry for hours, so only svipd can have done that."""
    ip(f"ntable change name {'arp' if family == 4 else 'ndisc'}_cache dev eth0 base_reachable 36000000 delay_probe 36000000",
       ns=c.hosts[host].ns)


def set_entry(c, host, peer, how):
    ip(f"neigh replace {c.address(peer)} dev eth0 lladdr {c.hosts[peer].mac} {how}", ns=c.hosts[host].ns)


def cut_all_hosts(c):
    c.cut(list(c.hosts), list(c.hosts))


@pytest.mark.ci
@pytest.mark.parametrize("family", [4, 6])
def test_only_an_entry_that_the_kernel_has_learnt_is_probed(make_cluster, family):
    c = make_cluster(family=family, instances=[Instance(vips=("10.77.0.50" if family == 4 else "fd77::50",))])
    c.wait_peers()
    marks = {"h1": "nud permanent", "h2": "nud reachable extern_learn", "h3": "nud reachable protocol zebra"}
    # Each host has one entry with a mark, and one without.
    marked, plain = {"h1": "h2", "h2": "h3", "h3": "h1"}, {"h1": "h3", "h2": "h1", "h3": "h2"}
    for host in c.nodes:
        keep_entries_fresh(c, host, family)
        set_entry(c, host, plain[host], "nud reachable")
        set_entry(c, host, marked[host], marks[host])
    before = {host: read_entry(c, host, marked[host]) for host in c.nodes}
    cut_all_hosts(c)
    eventually(lambda: all(has_failed(c, host, plain[host]) for host in c.nodes), "the plain entries have failed", 30)
    for host in c.nodes:
        after = read_entry(c, host, marked[host])
        assert after.pop("state")[0] in ("PERMANENT", "REACHABLE", "STALE", "DELAY"), host
        assert after == {key: value for key, value in before[host].items() if key != "state"}
    assert read_entry(c, "h1", "h2")["state"] == ["PERMANENT"]
    c.heal()
    c.wait_peers()


def test_a_node_that_only_observes_probes_nothing(make_cluster):
    c = make_cluster()
    c.stop_svipd("h2")
    c.write_config("h2", c.config(observe="on"))
    c.start_svipd("h2")
    eventually(lambda: all(p["state"] == "alive" for p in c.status("h2")["peers"]), "h2 hears its peers")
    for host in ("h2", "h3"):
        keep_entries_fresh(c, host, 4)
        set_entry(c, host, "h1", "nud reachable")
    cut_all_hosts(c)
    eventually(lambda: has_failed(c, "h3", "h1"), "the other node's entry has failed", 30)
    assert read_entry(c, "h2", "h1")["state"][0] in ("REACHABLE", "STALE", "DELAY")
