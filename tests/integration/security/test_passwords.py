# SPDX-License-Identifier: BSD-2-Clause
"""Masters on the same hosts whose passwords differ."""

import json

import pytest
from cluster import Instance
from configs import apply, wait_in_force
from diagnoses import causes, verdict
from handovers import handover
from netns import eventually
from web import LISTEN, wait_passing

QUEUES = Instance("queues", 6380, ("10.77.0.51",))


def on_all(c, port, *command):
    answers = []
    for name in c.nodes:
        with c.redis(name, port) as r:
            answers.append(r.call(*command))
    return answers


@pytest.mark.ci
def test_the_advised_password_of_a_block_serves_every_connection_to_its_master(make_cluster):
    c = make_cluster(start=False, probe=False, instances=[Instance(), QUEUES], settings=LISTEN, lease=4.0)
    c.start(svipd=False)
    for port, word in ((6379, "first"), (6380, "second")):
        on_all(c, port, "ACL", "SETUSER", "svipd", "on", f">{word}", "+@all")
    c.settings["redis-user"] = '"svipd"'
    c.settings["redis-password-file"] = f'"{c.write_key("first", name="common.password")}"'
    for name in c.nodes:
        c.start_svipd(name)
    c.wait_peers()
    advice = 'vip "queues": redis-password-file = '
    eventually(lambda: advice in causes(c, "h2").get("redis-password", {}).get("next", ""), lambda: f"the advice: {causes(c, 'h2')}")

    own = c.write_key("second", name="queues.password")
    status, answer = apply(c, "h2", c.config().replace('vip "queues" {', f'vip "queues" {{\n\tredis-password-file = "{own}"'))
    assert status == 0, answer
    wait_in_force(c, c.nodes)
    assert [verdict(c, name, 40) for name in c.nodes] == [None] * 3
    for port in (6379, 6380):
        on_all(c, port, "ACL", "LOG", "RESET")
    wait_passing(c, "/replica/queues", ["h2", "h3"], 30)
    status, answer = handover(c, "h2", "--now", "--to", c.address("h3"), instance="queues")
    assert status == 0, answer
    c.wait_holder("h3", instance=QUEUES)
    assert c.svipctl("h1", "check", timeout=30).stdout
    assert on_all(c, 6379, "ACL", "LOG") + on_all(c, 6380, "ACL", "LOG") == [[]] * 6, "no login has failed"

    c.write_key("third", name="queues.password")
    assert c.svipctl("h1", "reload").returncode == 0
    shown = c.svipctl("h1", "-j", "config", "diff", c.address("h2")).stdout
    assert [d["key"] for d in json.loads(shown)["nodes"][0]["differences"]] == ['vip "queues": redis-password'] and "third" not in shown
