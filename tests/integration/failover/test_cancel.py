# SPDX-License-Identifier: BSD-2-Clause
"""A real Sentinel gives up a failover that svipd cancels, and gets its failover-timeout back."""
import pytest
from automatic import assert_nothing_lost, call, make_automatic
from cluster import SENTINEL_PORT
from handovers import handover
from netns import eventually
from resp import pairs


def monitors(c):
    """Returns each Sentinel's flags and failover-timeout for the master."""
    found = []
    for name in c.sentinels:
        with c.redis(name, SENTINEL_PORT) as s:
            master = pairs(s.call("SENTINEL", "MASTER", "mymaster"))
        found.append((master["flags"], master["failover-timeout"]))
    return found


def let_sentinel_promote(c, allowed):
    """Sentinel sends SLAVEOF, and svipd REPLICAOF."""
    for name in c.nodes:
        call(c, name, "ACL", "SETUSER", "default", "+slaveof" if allowed else "-slaveof")


@pytest.mark.quick
def test_a_handover_that_no_replica_obeys_is_cancelled(make_cluster):
    c = make_automatic(make_cluster, failover_timeout=123456)
    writer = c.writer()
    let_sentinel_promote(c, False)
    status, answer = handover(c, "h1", "--now")
    assert status == 1 and "the failover was cancelled: no replica has been promoted" in answer["message"], answer
    eventually(lambda: monitors(c) == [("master", "123456")] * 3, lambda: f"all is as before: {monitors(c)}")
    assert_nothing_lost(c, writer, "h1")

    let_sentinel_promote(c, True)
    status, answer = handover(c, "h1", "--now")
    assert status == 0, answer
    assert_nothing_lost(c, writer, c.wait_settled(but=["h1"]))
    assert c.requested_failovers() == 2
