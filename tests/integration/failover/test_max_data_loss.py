# SPDX-License-Identifier: BSD-2-Clause
"""max-data-loss with real servers. tests/scenario/test_max_loss.c has the single rules."""
import pytest
from automatic import break_replication, call, causes, make_automatic
from netns import eventually

pytestmark = pytest.mark.auto_failover_off  # the test sets the key

REPLICAS = ("h2", "h3")


def priorities(c):
    return [call(c, node, "CONFIG", "GET", "replica-priority")[1] for node in REPLICAS]


def test_only_an_operator_promotes_a_replica_beyond_the_bound(make_cluster):
    c = make_automatic(make_cluster, {"max-data-loss": '"2s"'}, down_after=6000)
    for node in REPLICAS:
        break_replication(c, node)
    eventually(lambda: "max-data-loss-exceeded" in causes(c, "h2"), "status warns while the master is well")
    eventually(lambda: priorities(c) == ["0", "0"], "both replicas are blocked")

    c.power_off("h1")
    eventually(lambda: any("-failover-abort-no-good-slave" in c.hosts[node].log("sentinel") for node in REPLICAS),
               "Sentinel finds no replica")
    assert priorities(c) == ["0", "0"] and "max-data-loss" in causes(c, "h2")

    done = c.svipctl("h2", "handover", "--force")
    assert done.returncode == 0, done.stdout + done.stderr
    eventually(lambda: priorities(c) == ["100", "100"], "both priorities are restored")
    assert c.holders() in ({"h2"}, {"h3"})
