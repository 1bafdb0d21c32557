# SPDX-License-Identifier: BSD-2-Clause
"""The dry run and "From a client-reconfig-script" of doc/MIGRATE.md, on hosts where Sentinel's
script has moved the VIP so far."""

import re

import pytest
from automatic import call
from migrations import begin_dry_run, check_reboot_and_failover, wait_output
from netns import eventually
from procedures import CONF, PREAMBLE, read_section
from readme_steps import at_a_terminal
from servers import debians, needs_systemd, write

pytestmark = [pytest.mark.soak, needs_systemd]

VIP = "10.77.0.50"
SENTINEL_CONF = "/etc/redis/sentinel.conf"
# Unlike svipd, such scripts usually give the VIP the prefix length of the subnet.
SCRIPT = f"""#!/bin/sh
if ip -o addr show dev eth0 | grep -qF " $6/"; then
    ip addr add {VIP}/24 dev eth0
    arping -q -c 1 -U -I eth0 {VIP}
else
    ip addr del {VIP}/24 dev eth0
fi
exit 0
"""
# Debian's unit lets no script change an address.
SENTINEL_UNIT = f"""[Service]
Type=notify
User=redis
AmbientCapabilities=CAP_NET_ADMIN CAP_NET_RAW
ExecStart=/usr/bin/redis-sentinel {SENTINEL_CONF} --supervised systemd --daemonize no
"""
AT_BOOT = f"""[Service]
Type=oneshot
ExecStart=ip addr add {VIP}/24 dev eth0
[Install]
WantedBy=multi-user.target
"""


def edit_sentinel_conf(host, expression):
    host.sh(f"systemctl stop redis-sentinel; sed -i '{expression}' {SENTINEL_CONF}\n"
            "systemctl start redis-sentinel")


def install_script(host):
    write(host.path("/usr/local/bin/move-vip"), SCRIPT, mode=0o755)
    write(host.path("/etc/systemd/system/redis-sentinel.service"), SENTINEL_UNIT)
    write(host.path("/etc/systemd/system/vip.service"), AT_BOOT)
    host.sh("systemctl daemon-reload")
    edit_sentinel_conf(host, "$a sentinel client-reconfig-script mymaster /usr/local/bin/move-vip")


def test_svipd_takes_the_vip_over_from_a_script(make_cluster):
    c, hosts = debians(make_cluster)
    h1, h2, h3 = hosts.values()
    call(c, "h2", "CONFIG", "SET", "replica-priority", 1)
    for host in hosts.values():
        install_script(host)
    h1.sh("systemctl start vip")
    c.wait_holder("h1")

    begin_dry_run(c, hosts)
    c.observer.excuse("h2", VIP, "the scripts do not wait for each other")
    c.sentinel_failover(via="h2", patience=60)
    assert c.wait_settled(but=["h1"]) == "h2"
    h2.sh("systemctl enable vip")
    wait_output(h2, "svipctl why", "would hold")
    wait_output(h3, "svipctl --cluster history -v", rf"-> master \S+ 1 \S+ s {c.address('h2')}")
    eventually(lambda: all(call(c, name, "ROLE")[1:4:2] == [c.address("h2"), "connected"]
                           for name in ("h1", "h3")), "the failover is over", patience=90)
    writer = c.writer(rate=50, timeout=0.3)

    section = read_section("From a client-reconfig-script")
    line, = re.findall("delete the line `(.*?)`", section)
    ask_quorum, show_holder = re.findall("`((?:sentinel_cli|svipctl) [^`]*)`", section)
    for host in hosts.values():
        edit_sentinel_conf(host, f"/^{line} /d")
        eventually(lambda: "OK 3 usable" in at_a_terminal(
            host, f"{PREAMBLE}\n{ask_quorum}", "Redis", "Sentinel"), "the Sentinel is back")
    for host in hosts.values():
        host.sh(f"sed -i /^observe/d {CONF}")
    for host in h1, h3, h2:
        host.sh("systemctl restart svipd")
    eventually(lambda: c.instance("h2")["holding"], "svipd has the VIP")
    assert h1.sh(show_holder).count("* master") == 1
    h2.sh("systemctl disable vip")

    assert (c.holders(), c.epoch()) == ({"h2"}, 1)
    assert re.findall(rf"{VIP}/\d+", h2.sh("ip addr")) == [f"{VIP}/32"]
    check_reboot_and_failover(c, hosts, writer)
    for host in hosts.values():
        assert "move-vip" not in host.path(SENTINEL_CONF).read_text()
