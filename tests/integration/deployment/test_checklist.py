# SPDX-License-Identifier: BSD-2-Clause
"""What the checklist in doc/OPERATE.md says about the gateway."""

import re
import shutil

import netns
import pytest
from cluster import REPO
from diagnoses import flat
from netns import eventually, ip
from procedures import CONF, Host, begin, read_section
from servers import needs_systemd, write
from upkeep import GUIDE, check_failover, restart_cluster

CHECKLIST = read_section("Checklist for production")


class RoutedHost(Host):
    """It has the script that the package installs, and the client's host as its gateway."""

    def _install_svipd(self, settings):
        super()._install_svipd(settings)
        script = (REPO / "etc/track-gateway").read_text()
        write(self.usr / "libexec/svipd/track-gateway", script, mode=0o755)
        (self.root / "etc/alternatives").mkdir(exist_ok=True)
        (self.root / "etc/alternatives/awk").symlink_to("/usr/bin/mawk")
        self.change_route("add")

    def change_route(self, verb):
        ip(f"route {verb} default via {self.c.address('client')}", ns=self.host.ns)


@pytest.mark.soak
@pytest.mark.root
@needs_systemd
def test_a_holder_without_a_default_route_hands_over_to_a_host_that_has_one(make_cluster):
    line, = re.findall("`(track-script = .*?)`", CHECKLIST)
    c, *hosts = begin(make_cluster, "redis", GUIDE, kind=RoutedHost)
    h1, h2, h3 = hosts
    writer = c.writer(rate=20)
    h1.sh(f"sed '/^vip /i {line}' {CONF} >new.conf")
    h1.type("svipctl config apply new.conf")
    h2.change_route("del")
    h2.reports("no default route")
    h1.change_route("del")
    assert c.wait_settled(but=["h1"], patience=120) == "h3"
    for host in h1, h2:
        host.change_route("add")
    for host in hosts:
        host.type("svipctl wait-ready 300")
    restart_cluster(c, hosts)
    check_failover(c, hosts, writer)


@pytest.mark.soak
@pytest.mark.root
@needs_systemd
def test_the_script_checks_only_the_route_under_the_packaged_unit(make_cluster):
    assert "cannot ping, and then checks only the route" in (REPO / "doc/svipd.conf.5").read_text()
    assert "packaged systemd unit" in (REPO / "etc/track-gateway").read_text()
    line, = re.findall("`(track-script = .*?)`", CHECKLIST)
    c, h1, *_ = begin(make_cluster, "redis", GUIDE, kind=RoutedHost)
    netns.run(h1.host.ns, "sysctl", "-qw", "net.ipv4.ping_group_range=0 65535")
    ip("route replace default via 10.77.0.250", ns=h1.host.ns)  # Nobody has that address.
    # As on Debian 13, this ping has no file capability.
    shutil.copyfile(shutil.which("ping"), h1.path("/run/ping"))
    h1.sh("chmod 755 /run/ping; mount --bind /run/ping /usr/bin/ping; systemctl restart svipd")
    unprivileged = "setpriv --reuid nobody --regid nogroup --clear-groups --no-new-privs"
    assert "no answer from gateway" in h1.sh(f"{unprivileged} /usr/libexec/svipd/track-gateway || :")

    h1.type("svipctl wait-ready 300")
    h1.sh(f"sed '/^vip /i {line}' {CONF} >new.conf")
    h1.type("svipctl config apply new.conf")
    eventually(lambda: "eth0; cannot run ping" in flat(h1.sh("svipctl status mymaster")),
               lambda: h1.sh("svipctl status mymaster"), every=0.5)
    assert c.holders() == {"h1"} and c.epoch() == 0
