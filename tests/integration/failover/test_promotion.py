# SPDX-License-Identifier: BSD-2-Clause
"""take-at = "promotion": the address is there before a majority names the new master, never twice, and only if all agree."""

import pytest
from handovers import set_priority
from netns import eventually

VIP = "10.77.0.50"


@pytest.fixture
def early(make_cluster):
    return make_cluster(settings={"take-at": '"promotion"'}, down_after=5000)  # else a busy machine may cause another failover


def moved(c, poller, since, but, record):
    """Waits for the move; returns the new holder, and by how much it was earlier than the majority's word, in ms."""
    new = c.wait_settled(but=[but])
    named = poller.majority_since(c.address(new), since)
    first = next(h for h in c.observer.holds(VIP) if h.start > since)
    record("event to address", (first.start - since) * 1000)
    record("event to majority", (named - since) * 1000)
    assert first.end is None, "the majority has made a lease of it, without a gap"
    return new, (named - first.start) * 1000


def test_a_killed_master_moves_the_address_before_a_majority_names_the_new_one(early, record):
    c = early
    poller, writer = c.poller(), c.writer()
    killed = c.kill_redis("h1")
    new, earlier = moved(c, poller, killed, "h1", record)
    writer.wait_writing()
    record("outage of a writer", writer.outage(killed)[0] * 1000)
    assert earlier > 0
    assert "mymaster: backup -> master reason=all-granted" in c.hosts[new].log()
    eventually(lambda: c.instance(new)["reason"] in ("all-yielded", "quorum-confirmed"), "a lease like any other")
    with c.redis(new) as r:
        assert writer.lost(r) == 0


@pytest.mark.quick
def test_a_planned_failover_moves_it_at_the_promotion_and_loses_nothing(early, record):
    c = early
    poller, writer = c.poller(), c.writer()
    asked = c.sentinel_failover(via="h2")
    new, _ = moved(c, poller, asked, "h1", record)
    writer.wait_writing()
    record("outage of a writer", writer.outage(asked)[0] * 1000)
    with c.redis(new) as r:
        assert writer.lost(r) == 0


def test_where_a_node_is_missing_it_waits_for_the_majority(early):
    c = early
    set_priority(c, 0, "h3")  # never chosen
    c.stop_svipd("h3")
    poller = c.poller()
    killed = c.kill_redis("h1")
    new = c.wait_settled(but=["h1"])
    named = poller.majority_since(c.address(new), killed)
    assert c.observer.holds(VIP)[-1].start > named - 0.05
    assert "all-granted" not in c.hosts[new].log()
