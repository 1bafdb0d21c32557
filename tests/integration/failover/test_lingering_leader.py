# SPDX-License-Identifier: BSD-2-Clause
"""A second fault while the leader of the first failover still waits for a replica."""
import pytest

from automatic import break_replication, call, info, make_automatic
from cluster import SENTINEL_PORT
from netns import eventually
from resp import pairs


def ask(c, node, subcommand):
    with c.redis(node, SENTINEL_PORT) as s:
        return s.call("SENTINEL", subcommand, "mymaster")


@pytest.mark.ci
def test_the_old_master_returns_although_the_first_leader_has_not_finished(make_cluster):
    """Of the two Sentinels that are left, one lists the dead master as a replica, and then misses the second failover."""
    c = make_automatic(make_cluster)
    call(c, "h3", "CONFIG", "SET", "replica-priority", 0)
    break_replication(c, "h3")
    eventually(lambda: any(pairs(r)["slave-priority"] == "0" for r in ask(c, "h3", "REPLICAS")), "the leader cannot choose h3", patience=20)
    c.sentinel_failover(via="h3")
    assert c.wait_settled(but=["h1"]) == "h2"
    call(c, "h2", "SET", "kept", "yes")
    eventually(lambda: info(c, "h1").get("master_link_status") == "up" and call(c, "h1", "GET", "kept"), "h1 follows h2")
    eventually(lambda: all(pairs(r)["role-reported"] == "slave" for r in ask(c, "h1", "REPLICAS")), "h1 is listed as a replica", patience=20)
    assert pairs(ask(c, "h3", "MASTER"))["failover-state"] == "reconf_slaves"

    c.power_off("h2")
    assert c.wait_settled(but=["h2"]) == "h1"
    assert c.hosts["h3"].log("sentinel").count("+reset-master") == 1
    assert call(c, "h1", "GET", "kept") == "yes"
