# SPDX-License-Identifier: BSD-2-Clause
"""The runbook's steps for a master whose svipd has paused it, because the other hosts are lost."""

import pytest
from automatic import call
from netns import eventually
from procedures import begin, fill, on_hosts, served


@on_hosts
@pytest.mark.parametrize("ends_pause_first", [False, True])
def test_a_master_that_is_the_only_survivor_serves_again(make_cluster, product, ends_pause_first):
    c, h1, h2, h3 = begin(make_cluster, product)
    keys = fill(c, "h1", "before")
    h2.switch_off()
    h3.switch_off()
    h1.reports("has paused writes")
    h1.reports("Most hosts are lost for good")

    if ends_pause_first:
        h1.type("svipctl auto-failover pause")
        eventually(lambda: call(c, "h1", "SET", "direct", 1) == "OK", "a client writes without the VIP")

    own = {"10.0.0.12": c.address("h1"), "10.0.0.11": c.address("h2")}
    h1.follows("Most hosts are lost for good", own=own)
    for command in "svipd -c", "ip addr replace 10.0.0.50/32 dev eth0", "arping -U -c 3 -I eth0 10.0.0.50":
        h1.type(command)
    assert served(c, *keys) == "h1"
    fill(c, "h1", "alone")
