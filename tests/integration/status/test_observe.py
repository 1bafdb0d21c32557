# SPDX-License-Identifier: BSD-2-Clause
"""The dry run, beside what holds the address today: svipd decides, touches nothing, and says where the two disagree."""

import json

import pytest
from netns import eventually

VIP = "10.77.0.50"
# Sentinel's client-reconfig-script as people have it.
SCRIPT = f"""#!/bin/sh
if ip -4 -o addr show dev eth0 | grep -q " $6/"; then
	ip addr add {VIP}/32 dev eth0 scope host
else
	ip addr del {VIP}/32 dev eth0
fi
exit 0
"""


def words(c, name):
    steps = json.loads(c.svipctl(name, "-j", "history").stdout)["steps"]
    return [s["step"] for s in steps if "agrees" in s["step"]]


@pytest.mark.ci
def test_history_says_where_todays_holder_disagrees(make_cluster, tmp_path):
    script = tmp_path / "reconfigure"
    script.write_text(SCRIPT)
    script.chmod(0o755)
    c = make_cluster(start=False, settings={"observe": "on", "notify": '"/bin/true"'}, sentinel=f"sentinel client-reconfig-script mymaster {script}\n")
    for name in c.nodes:
        c.observer.excuse(name, VIP, "not svipd's")
    c.add_vip("h1")
    c.start()
    eventually(lambda: c.instance("h1")["state"] == "master", c.describe)
    c.wait_peers()
    assert [words(c, n) for n in c.nodes] == [[], [], []], "svipd would do as the script does"
    for name in c.nodes:
        done = c.svipctl(name, "health")
        assert done.returncode == 1 and done.stdout.startswith("SVIPD WARNING: observe is on"), done.stdout

    c.sentinel_failover(via="h2")
    new = c.wait_named("h1")
    eventually(lambda: c.instance(new)["state"] == "master" and c.holders() == {new}, c.describe)
    for name in c.nodes:
        eventually(lambda: words(c, name)[-1:] in ([], ["agrees"]), lambda: f"{name}: {words(c, name)}")

    # The script has forgotten a host.
    c.observer.excuse("h1", VIP, "by hand")
    c.add_vip("h1")
    eventually(lambda: words(c, "h1")[-1:] == ["disagrees-here"], lambda: f"{words(c, 'h1')}")
    assert "the program that manages the address disagrees: it is here" in " ".join(c.svipctl("h1", "why").stdout.split())
    assert "disagrees" in c.svipctl("h1", "status").stdout
    c.delete_vip("h1")
    eventually(lambda: words(c, "h1")[-1:] == ["agrees"], lambda: f"{words(c, 'h1')}")
    c.delete_vip(new)
    eventually(lambda: words(c, new)[-1:] == ["disagrees-missing"], lambda: f"{words(c, new)}")
    assert "disagrees-missing" in c.svipctl("h3", "--cluster", "history", "-v").stdout
    assert not any("script /bin/true" in c.hosts[n].log() for n in c.nodes), "a script may move an address, too"
