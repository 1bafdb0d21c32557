# SPDX-License-Identifier: BSD-2-Clause
"""The two ways of "Leaving svipd" in doc/MIGRATE.md, as printed, with the Debian package."""

import shutil
import time

import pytest
from netns import now
from servers import REDIS_PASSWORD, built, debians, needs_systemd, recipes

pytestmark = [pytest.mark.soak, pytest.mark.auto_failover_off, needs_systemd]

KEEPALIVED = """
vrrp_script master {
    script "/etc/keepalived/is-master"
    interval 1
}
vrrp_instance redis {
    interface eth0
    virtual_router_id 50
    priority %d
    virtual_ipaddress {
        10.77.0.50
    }
    track_script {
        master
    }
}
"""


@pytest.mark.parametrize("way", ["static", "keepalived"])
def test_clients_pause_briefly_and_nothing_fails_over(make_cluster, record, way):
    pause, standby, static, keepalived, purge = (r.replace("10.0.0.", "10.77.0.") for r in recipes("MIGRATE.md", "Leaving svipd"))
    c, hosts = debians(make_cluster)
    for number, host in enumerate(hosts.values()):
        shutil.copy(built("deb/svipd_*.deb"), host.path("/root/svipd.deb"))
        host.sh("apt-get install -y ./svipd.deb")
        host.configure_svipd()
        host.sh("chown svipd: /etc/svipd/*; service svipd start")
        host.path("/etc/keepalived/keepalived.conf").write_text(KEEPALIVED % (100 + number))  # the master has the lowest priority
        check = host.path("/etc/keepalived/is-master")
        check.write_text(f"#!/bin/sh\nREDISCLI_AUTH={REDIS_PASSWORD} redis-cli role | grep -qx master\n")
        check.chmod(0o755)
    hosts["h1"].sh("svipctl wait-ready 90")
    writer, since = c.writer(), now()

    hosts["h2"].sh(pause)
    for name in ("h2", "h3"):
        hosts[name].sh(standby)
    hosts["h1"].sh(static if way == "static" else keepalived)
    for name in ("h2", "h3") if way == "keepalived" else ():
        hosts[name].sh("systemctl enable --now keepalived")
    for host in hosts.values():
        host.sh(purge)
    time.sleep(6)  # beyond any lifetime of the address, and keepalived's election

    writer.wait_writing()
    gap = writer.outage(since)[0]
    record("longest pause", gap * 1000)
    assert gap < 2 and (c.holders(), c.named(), c.epoch()) == ({"h1"}, "h1", 0)
    with c.redis("h1") as r:
        assert writer.lost(r) == 0
    for host in hosts.values():
        assert host.sh("ls /etc/svipd; nft list tables; ls -d /var/lib/svipd 2>/dev/null || :").split() == ["redis.password", "sentinel.password"]
