# SPDX-License-Identifier: BSD-2-Clause
"""What the manual says about the place of svipd's ACL user, and about multicast."""

import re

import netns
import pytest
from cluster import REPO, SENTINEL_PORT, server
from netns import eventually

PASSWORD = "a-password-of-this-test"


@pytest.mark.redis7
@pytest.mark.parametrize("kind", ["server", "sentinel"])
def test_a_server_starts_again_only_if_the_acl_line_is_where_the_manual_puts_it(make_cluster, kind):
    c = make_cluster(hosts=1, start=False, probe=False)
    host, sentinel = c.hosts["h1"], kind == "sentinel"
    user = re.findall(r"^user svipd .*\n", (REPO / "doc/svipd.conf.5").read_text(), re.M)[sentinel].replace("PASSWORD", PASSWORD)
    port, main, other = SENTINEL_PORT if sentinel else 6379, host.dir / "main.conf", host.dir / "other.conf"

    def starts(*commands):
        """Runs the server once, and has it rewrite its file. Returns whether it has started, and knows the user in the end."""
        process = netns.spawn(host.ns, [server("server"), str(main), *["--sentinel"] * sentinel], host.dir / "server.log")

        def answers():
            with c.redis("h1", port) as r:
                return r.call("PING")
        try:
            eventually(lambda: process.poll() is not None or answers(), "it answers or exits")
            if process.poll() is not None:
                return False
            with c.redis("h1", port) as r:
                for command in (*commands, "SENTINEL FLUSHCONFIG" if sentinel else "CONFIG REWRITE"):
                    assert r.call(*command.split()) == "OK"
                return r.call("AUTH", "svipd", PASSWORD) == "OK"
        finally:
            netns.end_process(process)

    def two_starts(in_main, in_other, *commands):
        main.write_text(f"port {port}\nprotected-mode no\ndir {host.dir}\n{in_main}")
        other.write_text(in_other)
        return starts(*commands), starts()

    create = user.replace("user", "ACL SETUSER", 1)
    assert two_starts(user, "") == (True, True)
    assert two_starts("", "", create) == (True, True)
    assert two_starts(f"aclfile {other}\n", user) == (True, True)
    assert two_starts(f"aclfile {other}\n", "", create, "ACL SAVE") == (True, True)
    assert two_starts(f"aclfile {other}\n{user}", "") == (False, False)
    assert two_starts(f"include {other}\n", user) == (True, False)


@pytest.mark.parametrize("family", [4, 6])
def test_the_manual_names_the_multicast_group_that_svipd_joins(make_cluster, family):
    section = (REPO / "doc/NETWORKS.md").read_text().split("## Ports")[1].split("\n## ")[0]
    group, = re.findall(r"\b239\.[\d.]+\d" if family == 4 else r"\bff15::[\da-f:]+", section)
    c = make_cluster(hosts=2, family=family, start=False, probe=False)
    c.start_svipd("h1")
    eventually(lambda: group in netns.run(c.hosts["h1"].ns, "ip", "maddr", "show", "dev", "eth0").split(), f"svipd has joined {group}")
