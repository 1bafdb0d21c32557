# SPDX-License-Identifier: BSD-2-Clause
"""The advice of the note on a risky setting works under a real systemd."""

import re

import pytest
from automatic import assert_nothing_lost
from cluster import REPO
from diagnoses import causes, flat
from servers import needs_systemd, servers, write

pytestmark = [pytest.mark.root, needs_systemd]


def test_the_advice_against_on_quorum_loss_hold_ends_the_note(make_cluster):
    c, hosts = servers(make_cluster, "repl-diskless-sync-delay 0\n", on_quorum_loss="hold")
    writer = c.writer()
    advice = causes(c, "h1")["config-warning"]["next"]
    named = re.search(r'restart svipd as described under "(.*)" in (\S+)', advice)
    assert named and "reload" not in advice, advice
    section = (REPO / "doc" / named[2]).read_text().split(f"# {named[1]}\n")[1].split("\n## ")[0]
    restart = re.search(r"`(runuser [^`]*systemctl restart svipd)`", flat(section))[1]

    for host in hosts.values():
        # These hosts lack the distribution's rules for PAM, which runuser needs.
        write(host.path("/etc/pam.d/runuser"),
              "auth sufficient pam_rootok.so\nsession required pam_permit.so\n")
        host.sh("sed -i /^on-quorum-loss/d /etc/svipd/svipd.conf")
    assert "needs a restart" in hosts["h1"].sh("svipctl reload 2>&1 || :")
    for host in hosts.values():
        host.sh(restart)
    c.wait_peers()
    for name, host in hosts.items():
        host.sh("svipctl wait-ready 90")
        assert not {"config-warning", "config-differs", "reload-failed"} & set(causes(c, name))
    c.handover("h1")
    assert_nothing_lost(c, writer, c.wait_settled(but=["h1"]))
